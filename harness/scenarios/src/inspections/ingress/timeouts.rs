//! Proxy timeouts: checks that, on each route, nginx has the timeouts that the Ingress sets. Pure.
//!
//! ingress-nginx accepts a number of seconds without a unit, and ignores everything else.

use super::table::Annotations;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::pattern;

findings! {
    OtherTimeout { annotation: String, wanted: String, directive: String, found: Option<String> } = "other-timeout" => {
        let found = found.as_deref().unwrap_or("absent");
        format!("{annotation} should be {wanted}, but nginx's {directive} is {found}")
    };
}

/// Annotations, and the directives of nginx that they set.
const TIMEOUTS: [(&str, &str); 3] = [
    ("proxy-connect-timeout", "proxy_connect_timeout"),
    ("proxy-read-timeout", "proxy_read_timeout"),
    ("proxy-send-timeout", "proxy_send_timeout"),
];

fn set_timeouts(wanted: &Annotations) -> impl Iterator<Item = (&'static str, &'static str, &str)> {
    TIMEOUTS.into_iter().filter_map(move |(name, directive)| Some((name, directive, wanted.get(name)?.as_str())))
}

/// The timeout annotations that are set.
pub fn annotations(wanted: &Annotations) -> Vec<&'static str> {
    set_timeouts(wanted).map(|(name, ..)| name).collect()
}

/// The timeouts that differ from the wanted ones. `setting` returns nginx's value of a directive on the route.
pub fn mistakes<'a>(wanted: &Annotations, setting: impl Fn(&str) -> Option<&'a str>) -> Vec<Finding> {
    let differing = set_timeouts(wanted).filter_map(|(name, directive, value)| {
        let found = setting(directive);
        // A wildcard also matches an absent directive.
        let is_match =
            found.map_or(value == "*", |found| pattern::matches(value, found.strip_suffix('s').unwrap_or(found)));
        (!is_match).then(|| {
            Finding::from(OtherTimeout {
                annotation: name.to_owned(),
                wanted: value.to_owned(),
                directive: directive.to_owned(),
                found: found.map(str::to_owned),
            })
        })
    });
    differing.collect()
}

/// Whether nginx lets a WebSocket stay idle for `seconds`. `setting` returns nginx's value of a directive on the route.
pub fn outlasts<'a>(seconds: u64, setting: impl Fn(&str) -> Option<&'a str>) -> bool {
    // The send timeout applies only while data is being sent.
    let time = setting("proxy_read_timeout").and_then(|time| time.strip_suffix('s')?.parse::<u64>().ok());
    time.is_some_and(|time| time > seconds)
}

/// An idle time, in seconds, that is longer than nginx's default timeout of 60 seconds.
pub const IDLE: u64 = 65;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspections::ingress::table::tests::annotations as annotations_from;

    #[test]
    fn nginx_has_to_have_the_times_that_are_wanted() {
        for (value, found, fits) in [
            ("3600", Some("3600s"), true),
            ("3600", Some("60s"), false),
            ("3600s", Some("60s"), false),
            ("*00", Some("3600s"), true),
            ("*00", Some("60s"), false),
            ("3600", None, false),
            ("*", None, true),
        ] {
            let other = Finding::from(OtherTimeout {
                annotation: "proxy-read-timeout".to_owned(),
                wanted: value.to_owned(),
                directive: "proxy_read_timeout".to_owned(),
                found: found.map(str::to_owned),
            });
            let expected = if fits { vec![] } else { vec![other] };
            let mistakes = mistakes(&annotations_from(&[("proxy-read-timeout", value)]), |_| found);
            assert_eq!(mistakes, expected, "{value} {found:?}");
        }
        assert!(mistakes(&annotations_from(&[("enable-cors", "true")]), |_| None).is_empty());
    }

    #[test]
    fn the_read_timeout_limits_idle_time() {
        for (read, expected) in [(Some("3600s"), true), (Some("60s"), false), (None, false)] {
            let setting = |name: &str| if name == "proxy_read_timeout" { read } else { Some("5s") };
            assert_eq!(outlasts(65, setting), expected, "{read:?}");
        }
    }
}
