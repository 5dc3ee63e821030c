//! Detects unavailability caused by stale DNS: clients still resolved a member's previous address. Answers are cached
//! (by CoreDNS for up to 30 s), and a StatefulSet pod is recreated with the same name and a new address.

use super::availability::Gap;
use crate::history::{History, Observation};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The IP address that a pod has had since `since_us`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PodAddress {
    pub pod: String,
    /// `None` while the pod is not ready.
    pub address: Option<String>,
    /// Microseconds since 1970.
    pub since_us: u64,
}

/// How long a cache can return the old address after the new pod is ready, in microseconds: 30 s, plus a slow lookup.
const CACHED_AT_MOST_US: u64 = 35_000_000;

/// If stale answers caused a gap, the gap ends within this many microseconds of the last such answer. Clients need time
/// to give up on the old address.
const SERVED_WITHIN_US: u64 = 10_000_000;

/// What the stale answers for one DNS name contributed to a gap. Times are in microseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stale<'a> {
    pub name: &'a str,
    /// For how long the name was stale while its pod was ready.
    pub us: u64,
    /// The longest gap that would have remained without the stale answers. A pod that is recreated twice leaves two
    /// such gaps.
    pub remaining_us: u64,
}

/// Finds the DNS name whose stale answers explain the largest part of `gap`. A name qualifies only if it was stale
/// until shortly before the gap ended. `pods` must be in chronological order.
pub fn stalest<'a>(history: &'a History, pods: &[PodAddress], gap: &Gap) -> Option<Stale<'a>> {
    // For each name and each time that its pod became ready, the time of the last stale answer.
    let mut last_stale_answers: BTreeMap<&str, BTreeMap<u64, u64>> = BTreeMap::new();
    for observation in &history.observations {
        let Observation::Lookup { name, addresses, at_us } = observation else { continue };
        let pod = pods.iter().rfind(|pod| Some(pod.pod.as_str()) == name.split('.').next() && pod.since_us <= *at_us);
        let Some(PodAddress { address: Some(address), since_us, .. }) = pod else { continue };
        if !addresses.contains(address) && (gap.from_us..=gap.to_us).contains(at_us) {
            let last_us = last_stale_answers.entry(name).or_default().entry(*since_us).or_default();
            *last_us = (*last_us).max(*at_us);
        }
    }
    last_stale_answers
        .iter()
        .filter_map(|(name, periods)| stale(name, periods, gap))
        .min_by_key(|stale| stale.remaining_us)
}

/// Attributes part of `gap` to stale answers for `name`. `periods` maps the start of each period of stale answers to
/// its end. `None` if DNS caching does not explain the gap.
fn stale<'a>(name: &'a str, periods: &BTreeMap<u64, u64>, gap: &Gap) -> Option<Stale<'a>> {
    let mut stale_us = 0;
    let mut longest_other_us = 0;
    let mut previous_end_us = gap.from_us;
    for (ready_us, until_us) in periods {
        if until_us - ready_us > CACHED_AT_MOST_US {
            return None;
        }
        let from_us = (*ready_us).max(previous_end_us);
        stale_us += until_us - from_us;
        longest_other_us = longest_other_us.max(from_us - previous_end_us);
        previous_end_us = *until_us;
    }
    let to_reconnect_us = gap.to_us - previous_end_us;
    (to_reconnect_us <= SERVED_WITHIN_US).then_some(Stale {
        name,
        us: stale_us,
        remaining_us: longest_other_us + to_reconnect_us,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000;

    fn pod(address: Option<&str>, since_us: u64) -> PodAddress {
        PodAddress { pod: "db-0".into(), address: address.map(str::to_owned), since_us }
    }

    #[test]
    fn a_name_is_stale_while_its_pod_is_ready_at_another_address() {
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
            assert_eq!(stalest(&history, &pods, &gap).map(|stale| stale.us), expected, "{name} at {at_us}");
        }
    }

    #[test]
    fn only_a_cached_answer_whose_expiry_ends_the_gap_explains_it() {
        let pods = [pod(Some("10.0.0.2"), 5 * SECOND)];
        for (why, wrong_until, gap_until, expected) in [
            ("clients are served once it expires", 30, 33, Some(25)),
            ("the store stays down", 22, 40, None),
            ("the name never resolves again", 90, 90, None),
        ] {
            let lookup = |at| Observation::Lookup { name: "db-0.db".into(), addresses: vec![], at_us: at * SECOND };
            let history = History { observations: (0..=wrong_until).map(lookup).collect(), ..History::default() };
            let gap = Gap { from_us: 0, to_us: gap_until * SECOND, untried_us: 0 };
            assert_eq!(stalest(&history, &pods, &gap).map(|stale| stale.us / SECOND), expected, "{why}");
        }
    }

    #[test]
    fn stale_answers_join_the_gaps_of_a_pod_that_is_recreated_twice() {
        let pods = [(34, None), (43, Some("b")), (55, None), (65, Some("c"))]
            .map(|(since, address)| pod(address, since * SECOND));
        let lookup = |at| Observation::Lookup { name: "db-0.db".into(), addresses: vec![], at_us: at * SECOND };
        let history = History { observations: (35..=86).map(lookup).collect(), ..History::default() };
        let gap = Gap { from_us: 34 * SECOND, to_us: 88 * SECOND, untried_us: 0 };
        let expected = Stale { name: "db-0.db", us: 32 * SECOND, remaining_us: 13 * SECOND };
        assert_eq!(stalest(&history, &pods, &gap), Some(expected));
    }
}
