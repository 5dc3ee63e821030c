//! Rate limits: how ingress-nginx interprets `limit-rps`, and whether a burst of requests hits the limit. Does no I/O.

use super::proxy::Burst;
use super::table::{Annotations, Route};
use gauntlet_findings::words::milliseconds;
use gauntlet_findings::{Finding, Outcome, findings};

findings! {
    RequestsRefused { refused: u32, of: u32, within_us: u64, per_second: u32 } = "requests-refused" => {
        let within = milliseconds(*within_us);
        format!("{refused} of {of} requests within {within} were refused; the limit is {per_second} per second")
    };
    SlowRequests { sent: u32, within_us: u64, per_second: u32 } = "slow-requests"
        => format!(
            "none of {sent} requests within {} was refused: they were sent too slowly to exceed \
             {per_second} per second",
            milliseconds(*within_us)
        );
    LimitNotNumber { limit: String } = "limit-not-number"
        => format!("limit-rps is `{limit}`, which is not a number: no request is refused");
    LimitBelowLoad { annotation: String, limit: u32, load: u32 } = "limit-below-load"
        => format!("{annotation} is {limit}, but clients send {load} requests per second");
}

/// The default of `limit-burst-multiplier`.
const DEFAULT_BURST_MULTIPLIER: u32 = 5;

/// The rate to assume if a limit is intended but its value is not a number.
const ASSUMED_RATE: u32 = 50;

/// The highest rate limit that can be tested, because a single client must be able to exceed it.
const MAX_TESTABLE_RATE: u32 = 100;

/// A rate limit per client address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limit {
    /// Requests per second.
    pub rate: u32,
    /// Requests allowed at once beyond the rate.
    burst: u32,
}

/// The limit that the controller sets.
fn effective_limit(annotations: &Annotations) -> Option<Limit> {
    let number = |name: &str| annotations.get(name)?.parse::<u32>().ok();
    let rate = number("limit-rps").filter(|rate| *rate > 0)?;
    Some(Limit {
        rate,
        burst: rate.saturating_mul(number("limit-burst-multiplier").unwrap_or(DEFAULT_BURST_MULTIPLIER)),
    })
}

/// The limit that the author of the annotations intended. If `limit-rps` is not a number, [`ASSUMED_RATE`] is used.
pub fn wanted(annotations: &Annotations) -> Option<Limit> {
    let is_intended = annotations.get("limit-rps").is_some_and(|rate| rate != "0");
    is_intended.then(|| {
        effective_limit(annotations)
            .unwrap_or(Limit { rate: ASSUMED_RATE, burst: ASSUMED_RATE * DEFAULT_BURST_MULTIPLIER })
    })
}

/// Why the controller ignores the limit of an Ingress.
pub fn mistake(deployed: &Annotations) -> Option<Finding> {
    let rate = deployed.get("limit-rps").filter(|rate| rate.parse::<i64>().is_err())?;
    Some(Finding::from(LimitNotNumber { limit: rate.clone() }))
}

/// The finding for a limit that would reject the contract's `load`, in requests per second from one address.
pub fn too_strict(deployed: &Annotations, load: u32) -> Option<Finding> {
    let refuses = |name: &str, seconds: u32| {
        let limit = deployed.get(name)?.parse::<u32>().ok().filter(|limit| *limit > 0)?;
        let is_below = limit < load.saturating_mul(seconds);
        is_below.then(|| Finding::from(LimitBelowLoad { annotation: name.to_owned(), limit, load }))
    };
    refuses("limit-rps", 1).or_else(|| refuses("limit-rpm", 60))
}

/// The most requests per second that clients send to a host. `rates` holds URLs with their requests per second.
pub fn load<'a>(rates: impl Iterator<Item = (&'a str, u32)>, host: &str) -> Option<u32> {
    let is_host = |url: &str| {
        let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
        rest.split(['/', ':']).next().is_some_and(|found| found.eq_ignore_ascii_case(host))
    };
    rates.filter(|(url, _)| is_host(url)).map(|(_, rate)| rate).max()
}

/// The name of the rate limit zone, which all paths of an Ingress share.
fn name(route: &Route, limit: Limit) -> String {
    format!("{}.{}-{}", route.namespace, route.ingress, limit.rate)
}

/// The `limit_req_zone` directive, for the `http` block.
pub fn zone(route: &Route) -> Option<String> {
    let limit = effective_limit(&route.annotations)?;
    let name = name(route, limit);
    Some(format!("  limit_req_zone $binary_remote_addr zone={name}:1m rate={}r/s;\n", limit.rate))
}

/// The `limit_req` directive, for the route's `location` block.
pub fn directive(route: &Route) -> Option<String> {
    let limit = effective_limit(&route.annotations)?;
    Some(format!("      limit_req zone={} burst={} nodelay;\n", name(route, limit), limit.burst))
}

impl Limit {
    pub fn new(rate: u32, burst: u32) -> Self {
        Self { rate, burst }
    }

    /// Whether the burst allowance accepts [`Limit::below`] requests at once.
    pub fn has_room(self) -> bool {
        self.below() <= self.burst
    }

    /// Whether one client can send enough requests to exceed the limit.
    pub fn can_be_exceeded(self) -> bool {
        self.rate <= MAX_TESTABLE_RATE && self.burst <= MAX_TESTABLE_RATE * DEFAULT_BURST_MULTIPLIER
    }

    /// A request count below the limit: half of one second's allowance.
    pub fn below(self) -> u32 {
        self.rate.div_ceil(2)
    }

    /// A request count so high that some are refused even if sending them takes seconds.
    pub fn above(self) -> u32 {
        2 * (self.rate + self.burst)
    }

    /// The finding for a burst of `of` requests.
    pub fn seen(self, of: u32, sent: &Burst) -> Finding {
        let within_us = sent.ms.saturating_mul(1000);
        Finding::from(RequestsRefused { refused: sent.refused, of, within_us, per_second: self.rate })
    }

    /// Judges a burst of [`Limit::above`] requests.
    pub fn judge(self, sent: &Burst) -> (Outcome, Finding) {
        let count = self.above();
        let allowed = u64::from(self.burst) + 1 + u64::from(self.rate) * sent.ms.div_ceil(1000);
        // If the client sent faster than the rate, about as many requests as the rate allows must pass. The comparison
        // below has a margin, because a client that pauses gets fewer requests through.
        let in_time = u64::from(self.rate) * sent.ms / 1000;
        let passed = u64::from(count.saturating_sub(sent.refused));
        match sent.refused {
            _ if u64::from(count) > in_time && 10 * passed < 7 * in_time => (Outcome::Failed, self.seen(count, sent)),
            _ if passed > allowed => (Outcome::Failed, self.seen(count, sent)),
            0 => {
                let within_us = sent.ms.saturating_mul(1000);
                let slow = Finding::from(SlowRequests { sent: count, within_us, per_second: self.rate });
                (Outcome::Inconclusive, slow)
            }
            _ => (Outcome::Passed, self.seen(count, sent)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspections::ingress::nginx::{Tls, configuration};
    use crate::inspections::ingress::table::routes;
    use crate::inspections::ingress::table::tests::{path, shop};
    use serde_json::json;

    #[test]
    fn the_controller_limits_by_numbers_alone() {
        for (rate, multiplier, expected, meant) in [
            ("50", None, Some((50, 250)), Some((50, 250))),
            ("10", Some("2"), Some((10, 20)), Some((10, 20))),
            ("50r/s", None, None, Some((50, 250))),
            ("0", None, None, None),
        ] {
            let mut annotations = Annotations::from([("limit-rps".to_owned(), rate.to_owned())]);
            annotations.extend(multiplier.map(|value| ("limit-burst-multiplier".to_owned(), value.to_owned())));
            let pair = |limit: Limit| (limit.rate, limit.burst);
            assert_eq!(effective_limit(&annotations).map(pair), expected, "{rate}");
            assert_eq!(wanted(&annotations).map(pair), meant, "{rate}");
        }
        assert_eq!(wanted(&Annotations::new()), None);
    }

    #[test]
    fn a_rate_with_a_unit_is_reported_verbatim() {
        let with_unit = Finding::from(LimitNotNumber { limit: "10r/s".to_owned() });
        for (rate, expected) in [("10", None), ("0", None), ("10r/s", Some(with_unit))] {
            assert_eq!(mistake(&Annotations::from([("limit-rps".to_owned(), rate.to_owned())])), expected, "{rate}");
        }
        assert_eq!(mistake(&Annotations::new()), None);
    }

    #[test]
    fn a_limit_below_the_load_of_clients_is_too_strict() {
        for (name, limit, load, below) in [
            ("limit-rps", "5", 50, Some(5)),
            ("limit-rps", "50", 50, None),
            ("limit-rps", "0", 50, None),
            ("limit-rpm", "100", 2, Some(100)),
            ("limit-rpm", "120", 2, None),
        ] {
            let found = too_strict(&Annotations::from([(name.to_owned(), limit.to_owned())]), load);
            let expected =
                below.map(|limit| Finding::from(LimitBelowLoad { annotation: name.to_owned(), limit, load }));
            assert_eq!(found, expected, "{name} {limit} {load}");
        }
        assert_eq!(too_strict(&Annotations::new(), 50), None);
    }

    #[test]
    fn the_load_of_a_host_is_that_of_its_own_urls() {
        let rates =
            [("https://shop.example/cart", 20), ("https://shop.example:443/", 50), ("http://shop.shop.svc", 900)];
        assert_eq!(load(rates.into_iter(), "Shop.example"), Some(50));
        assert_eq!(load(rates.into_iter(), "other.example"), None);
    }

    #[test]
    fn the_paths_of_an_ingress_share_one_count() {
        let annotations = json!({"nginx.ingress.kubernetes.io/limit-rps": "50"});
        let paths = json!([path("/", "Prefix", "web"), path("/api", "Exact", "web")]);
        let mut routes = routes(&shop(&annotations, &paths));
        let text = configuration(&routes, &Tls::default());
        let zone = format!("{}.shop-50", routes[0].namespace);
        assert_eq!(text.matches(&format!("limit_req_zone $binary_remote_addr zone={zone}:1m rate=50r/s;")).count(), 1);
        assert_eq!(text.matches(&format!("limit_req zone={zone} burst=250 nodelay;")).count(), 2);
        routes[1].namespace = "other".into();
        assert_eq!(
            configuration(&routes, &Tls::default()).matches("limit_req_zone").count(),
            2,
            "the same name in another namespace"
        );
    }

    #[test]
    fn a_fast_burst_shows_a_limit_that_is_absent_or_lets_too_little_pass() {
        let limit = Limit { rate: 50, burst: 250 };
        let seen = |refused, within_us| Finding::from(RequestsRefused { refused, of: 600, within_us, per_second: 50 });
        let slow = Finding::from(SlowRequests { sent: 600, within_us: 9_000_000, per_second: 50 });
        for (refused, ms, expected) in [
            (300, 900, (Outcome::Passed, seen(300, 900_000))),
            (0, 900, (Outcome::Failed, seen(0, 900_000))),
            (10, 900, (Outcome::Failed, seen(10, 900_000))),
            (0, 9000, (Outcome::Inconclusive, slow)),
            (1, 9000, (Outcome::Passed, seen(1, 9_000_000))),
            (500, 3500, (Outcome::Failed, seen(500, 3_500_000))),
        ] {
            assert_eq!(limit.judge(&Burst { refused, ms }), expected, "{refused} {ms}");
        }
    }
}
