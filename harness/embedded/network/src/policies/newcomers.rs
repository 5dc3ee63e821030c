//! Simulates the delay until NetworkPolicies allow the traffic of a new pod (pure). On real clusters, the policy agent
//! of each node learns of a new pod from the API, and updates its rules some time after the pod has started.
//!
//! Until this delay is over, the pod is a *newcomer*. Afterwards it is a *peer*: policies that select it allow its
//! traffic.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::time::Duration;

use embedded_apimachinery::delays::DelaySampler;
use tokio::time::Instant;

use super::pods::PodStart;

/// The minimum delay; no policy agent is faster.
const SHORTEST: Duration = Duration::from_millis(50);

/// The newcomers, and the time at which each started pod becomes a peer.
#[derive(Default)]
pub(super) struct Newcomers {
    /// The upper bound of the time from a pod's start until it is a peer. With zero, no pod is ever a newcomer.
    longest: Duration,
    draw: DelaySampler,
    /// The number of started pods for each pod template. A pod's delay is derived from this number instead of its
    /// random name, so that the same seed gives the same delays.
    started: BTreeMap<String, u32>,
    /// When each started pod becomes a peer.
    peer_from: BTreeMap<Ipv4Addr, Instant>,
    addresses: BTreeSet<Ipv4Addr>,
    /// The delays of the pods that started in the last update.
    drawn: BTreeMap<Ipv4Addr, Duration>,
}

impl Newcomers {
    pub fn new(longest: Duration, draw: DelaySampler) -> Self {
        Self { longest, draw, ..Self::default() }
    }

    /// Updates the state from all attached pods. Returns whether the set of newcomers changed.
    pub fn update<'a>(&mut self, pods: impl Iterator<Item = PodStart<'a>>, now: Instant) -> bool {
        if self.longest.is_zero() {
            return false;
        }
        let before = std::mem::take(&mut self.peer_from);
        let mut addresses = BTreeSet::new();
        self.drawn.clear();
        for PodStart { template, address, has_started } in pods {
            let mut peer_from = before.get(&address).copied();
            if has_started && peer_from.is_none() {
                let delay = self.delay(template);
                self.drawn.insert(address, delay);
                peer_from = Some(now + delay);
            }
            self.peer_from.extend(peer_from.map(|from| (address, from)));
            if peer_from.is_none_or(|from| now < from) {
                addresses.insert(address);
            }
        }
        let has_changed = addresses != self.addresses;
        self.addresses = addresses;
        has_changed
    }

    /// Draws the delay for the next pod of a template.
    fn delay(&mut self, template: &str) -> Duration {
        let number = self.started.entry(template.to_owned()).or_default();
        *number += 1;
        self.draw.uniform(&format!("peer {template} {number}"), SHORTEST.min(self.longest), self.longest)
    }

    /// The delay of the pod at this address, if it started in the last update.
    pub fn drawn_delay(&self, address: Ipv4Addr) -> Option<Duration> {
        self.drawn.get(&address).copied()
    }

    /// The addresses that are not peers yet.
    pub fn addresses(&self) -> &BTreeSet<Ipv4Addr> {
        &self.addresses
    }

    /// The time from `now` until the next newcomer becomes a peer; `Duration::MAX` if none has started.
    pub fn next_within(&self, now: Instant) -> Duration {
        let waiting = self.addresses.iter().filter_map(|address| self.peer_from.get(address));
        waiting.map(|from| from.saturating_duration_since(now)).min().unwrap_or(Duration::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONGEST: Duration = Duration::from_millis(1200);
    const POD: Ipv4Addr = Ipv4Addr::new(10, 244, 1, 2);

    fn newcomers(longest: Duration) -> Newcomers {
        Newcomers::new(longest, DelaySampler { seed: 1 })
    }

    fn pod(template: &str, has_started: bool) -> impl Iterator<Item = PodStart<'_>> {
        std::iter::once(PodStart { template, address: POD, has_started })
    }

    #[test]
    fn delays_differ_by_pod_and_are_the_same_in_each_run_with_a_seed() {
        let delays = |longest| -> Vec<Duration> {
            let mut newcomers = newcomers(longest);
            (0..100).map(|_| newcomers.delay("web-")).collect()
        };
        let drawn = delays(LONGEST);
        assert!(drawn.iter().all(|delay| (SHORTEST..=LONGEST).contains(delay)), "{drawn:?}");
        assert!(drawn.iter().collect::<BTreeSet<_>>().len() > 50, "{drawn:?}");
        assert_eq!(drawn, delays(LONGEST));
        assert_eq!(delays(Duration::from_millis(1))[0], Duration::from_millis(1));
    }

    #[test]
    fn a_pod_is_a_peer_some_time_after_its_start() {
        let mut newcomers = newcomers(LONGEST);
        let start = Instant::now();
        let delay = self::newcomers(LONGEST).delay("web-");
        let late = Duration::from_secs(60);
        for (after, has_started, has_changed, is_new, next) in [
            (Duration::ZERO, false, true, true, Duration::MAX),
            (late, true, false, true, delay),
            (late + delay / 2, true, false, true, delay - delay / 2),
            (late + delay, true, true, false, Duration::MAX),
            (late * 2, true, false, false, Duration::MAX),
        ] {
            let now = start + after;
            assert_eq!(newcomers.update(pod("web-", has_started), now), has_changed, "{after:?}");
            assert_eq!(newcomers.addresses().contains(&POD), is_new, "{after:?}");
            assert_eq!(newcomers.next_within(now), next, "{after:?}");
            assert_eq!(newcomers.drawn_delay(POD), (after == late).then_some(delay), "{after:?}");
        }
        assert!(!newcomers.update(std::iter::empty(), start + late * 3));
        assert!(newcomers.update(pod("other", true), start + late * 3), "the address has a new owner");
    }

    #[test]
    fn without_a_delay_there_are_no_newcomers() {
        let mut newcomers = newcomers(Duration::ZERO);
        assert!(!newcomers.update(pod("web-", false), Instant::now()));
        assert!(newcomers.addresses().is_empty());
        assert_eq!(newcomers.next_within(Instant::now()), Duration::MAX);
    }
}
