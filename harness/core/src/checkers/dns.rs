//! Detects unavailability caused by stale DNS: clients still resolved a member's previous address. Answers are cached
//! (by CoreDNS for up to 30 s), and a StatefulSet pod is recreated with the same name and a new address.

use super::availability::Gap;
use crate::history::{History, Observation};
use serde::{Deserialize, Serialize};

/// A pod's address from a point in time on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PodAddress {
    pub pod: String,
    /// `None` while it is not ready.
    pub address: Option<String>,
    /// Microseconds since 1970.
    pub since_us: u64,
}

/// How long after its pod is ready a wrong answer can come from a cache, in microseconds: 30 s, and a slow lookup.
const CACHED_AT_MOST_US: u64 = 35_000_000;

/// How soon after the last stale answer a gap ends if that was its cause, in microseconds: clients need time to give up
/// on the old address.
const SERVED_WITHIN_US: u64 = 10_000_000;

/// The DNS name that was stale for longest within `gap` while its pod was ready, and for how many microseconds. It must
/// have been stale until shortly before the gap ended. `pods` must be in chronological order.
pub fn stalest<'a>(history: &'a History, pods: &[PodAddress], gap: &Gap) -> Option<(&'a str, u64)> {
    let stale = history.observations.iter().filter_map(|observation| {
        let Observation::Lookup { name, addresses, at_us } = observation else { return None };
        let pod = pods.iter().rfind(|it| Some(it.pod.as_str()) == name.split('.').next() && it.since_us <= *at_us)?;
        let is_wrong = !addresses.contains(pod.address.as_ref()?) && (gap.from_us..=gap.to_us).contains(at_us);
        let is_cause = at_us - pod.since_us <= CACHED_AT_MOST_US && at_us + SERVED_WITHIN_US >= gap.to_us;
        (is_wrong && is_cause).then(|| (name.as_str(), at_us - pod.since_us.max(gap.from_us)))
    });
    stale.max_by_key(|(_, us)| *us)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_stale_while_its_pod_is_ready_at_another_address() {
        let pod = |address: Option<&str>, since_us| PodAddress {
            pod: "db-0".into(),
            address: address.map(str::to_owned),
            since_us,
        };
        let pods = [pod(Some("10.0.0.1"), 0), pod(None, 10), pod(Some("10.0.0.2"), 14)];
        let gap = Gap { from_us: 10, to_us: 45, untried_us: 0 };
        for (name, addresses, at_us, expected) in [
            ("db-0.db", &["10.0.0.1"][..], 40, Some(26)),
            ("db-0.db", &[], 40, Some(26)),
            ("db-0.db", &["10.0.0.2"], 40, None),
            // The pod was not back yet.
            ("db-0.db", &["10.0.0.1"], 12, None),
            // Clients were served again.
            ("db-0.db", &["10.0.0.1"], 50, None),
            ("db.shop", &["10.96.0.7"], 40, None),
        ] {
            let addresses = addresses.iter().map(|address| (*address).to_owned()).collect();
            let observations = vec![Observation::Lookup { name: name.into(), addresses, at_us }];
            let history = History { observations, ..History::default() };
            assert_eq!(stalest(&history, &pods, &gap).map(|(_, us)| us), expected, "{name} at {at_us}");
        }
    }

    #[test]
    fn only_a_cached_answer_whose_expiry_ends_the_gap_explains_it() {
        const SECOND: u64 = 1_000_000;
        let pods = [PodAddress { pod: "db-0".into(), address: Some("10.0.0.2".into()), since_us: 5 * SECOND }];
        for (why, wrong_until, gap_until, expected) in [
            ("clients are served once it expires", 30, 33, Some(25)),
            ("the store stays down", 22, 40, None),
            ("the name never resolves again", 90, 90, None),
        ] {
            let lookup = |at| Observation::Lookup { name: "db-0.db".into(), addresses: vec![], at_us: at * SECOND };
            let history = History { observations: (0..=wrong_until).map(lookup).collect(), ..History::default() };
            let gap = Gap { from_us: 0, to_us: gap_until * SECOND, untried_us: 0 };
            assert_eq!(stalest(&history, &pods, &gap).map(|(_, us)| us / SECOND), expected, "{why}");
        }
    }
}
