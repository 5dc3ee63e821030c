//! The redirect from HTTP to HTTPS: decides when ingress-nginx redirects, and checks whether a response is such a
//! redirect. Does no I/O.
//!
//! Rule: kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations, "Server-side HTTPS enforcement
//! through redirect".

use super::proxy::{PLAIN_PORT, Response};
use super::table::{Annotations, Route, boolean, means_no};
use gauntlet_findings::{Finding, findings};

findings! {
    RedirectedElsewhere { location: String } = "redirected-elsewhere"
        => format!("plain HTTP is redirected to {location:?}, which is not HTTPS");
    NotRedirected { status: u16 } = "not-redirected"
        => format!("plain HTTP is answered with {status} and not redirected to HTTPS");
}

/// Either annotation requests the redirect.
pub const ANNOTATIONS: [&str; 2] = ["force-ssl-redirect", "ssl-redirect"];

/// The nginx directive that redirects plain HTTP, for the route's `location` block.
pub fn directive(route: &Route) -> Option<String> {
    let is_forced = boolean(&route.annotations, "force-ssl-redirect") == Some(true);
    let is_on_by_default = route.is_tls && boolean(&route.annotations, "ssl-redirect") != Some(false);
    (is_forced || is_on_by_default)
        .then(|| format!("      if ($server_port = {PLAIN_PORT}) {{ return 308 https://$host$request_uri; }}\n"))
}

/// Whether an annotation requests the redirect. If the controller only redirects by default, the redirect is not
/// checked.
pub fn is_wanted(wanted: &Annotations) -> bool {
    ANNOTATIONS.iter().any(|name| wanted.get(*name).is_some_and(|value| !means_no(value)))
}

/// What is wrong with the response to a plain HTTP request. Any redirect to HTTPS is accepted, whether it comes from
/// the controller or from the application.
pub fn mistake(answer: &Response) -> Option<Finding> {
    let status = answer.status;
    let location = answer.location.as_deref().unwrap_or_default();
    match status {
        301 | 302 | 303 | 307 | 308 if location.starts_with("https://") => None,
        301 | 302 | 303 | 307 | 308 => Some(Finding::from(RedirectedElsewhere { location: location.to_owned() })),
        _ => Some(Finding::from(NotRedirected { status })),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspections::ingress::table::routes;
    use crate::inspections::ingress::table::tests::{path, shop};
    use serde_json::{Value, json};

    #[test]
    fn the_controller_redirects_where_it_is_forced_to_or_has_a_certificate() {
        for (forced, usual, is_tls, expected) in [
            (None, None, true, true),
            (None, None, false, false),
            (Some("true"), None, false, true),
            (Some("true"), Some("false"), true, true),
            (None, Some("false"), true, false),
            (Some("yes"), Some("false"), true, false),
            (Some("false"), None, true, true),
            (None, Some("true"), false, false),
        ] {
            let mut routes = routes(&shop(&Value::Null, &json!([path("/", "Prefix", "web")])));
            let pairs = [("force-ssl-redirect", forced), ("ssl-redirect", usual)];
            let pairs = pairs.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?.to_owned())));
            routes[0].annotations = pairs.collect();
            routes[0].is_tls = is_tls;
            assert_eq!(directive(&routes[0]).is_some(), expected, "{forced:?} {usual:?} {is_tls}");
        }
    }

    #[test]
    fn a_redirect_is_wanted_where_an_annotation_asks_for_it() {
        for (name, value, expected) in [
            ("force-ssl-redirect", "true", true),
            ("force-ssl-redirect", "yes", true),
            ("ssl-redirect", "true", true),
            ("ssl-redirect", "false", false),
            ("enable-cors", "true", false),
        ] {
            assert_eq!(is_wanted(&[(name.to_owned(), value.to_owned())].into()), expected, "{name} {value}");
        }
    }

    #[test]
    fn only_a_redirect_to_https_will_do() {
        let elsewhere = |location: &str| Some(Finding::from(RedirectedElsewhere { location: location.to_owned() }));
        let answered = |status: u16| Some(Finding::from(NotRedirected { status }));
        for (status, location, expected) in [
            (308, Some("https://shop.example/"), None),
            (301, Some("https://shop.example/"), None),
            (308, Some("http://www.shop.example/"), elsewhere("http://www.shop.example/")),
            (302, Some("/login"), elsewhere("/login")),
            (200, None, answered(200)),
            (404, None, answered(404)),
        ] {
            let answer = serde_json::from_value(json!({"status": status, "location": location})).unwrap();
            assert_eq!(mistake(&answer), expected, "{status} {location:?}");
        }
    }
}
