//! Simulated cluster delays. Durations are derived from a seed, and each pod's delays are recorded so that a failure
//! can be traced to them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

/// Derives durations from a seed. The same seed and label always give the same duration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DelaySampler {
    pub seed: u64,
}

impl DelaySampler {
    /// A uniformly distributed duration within these limits.
    pub fn uniform(self, label: &str, shortest: Duration, longest: Duration) -> Duration {
        shortest + longest.saturating_sub(shortest).mul_f64(self.fraction(label))
    }

    /// A duration within these limits, skewed towards the shortest: the mean is at a third of the range.
    pub fn skewed_short(self, label: &str, shortest: Duration, longest: Duration) -> Duration {
        shortest + longest.saturating_sub(shortest).mul_f64(self.fraction(label).powi(2))
    }

    /// A deterministic value from 0 to 1.
    fn fraction(self, label: &str) -> f64 {
        // FNV-1a over the label, then the finaliser of splitmix64: the standard hasher may change with its release.
        let hash = label
            .bytes()
            .fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3));
        let z = (self.seed ^ hash).wrapping_add(0x9e37_79b9_7f4a_7c15);
        let z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        // 53 bits: the precision of an `f64`.
        ((z ^ (z >> 31)) >> 11) as f64 / (1_u64 << 53) as f64
    }
}

/// A delay that affected a pod.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Delay {
    pub kind: DelayKind,
    /// The affected image, DNS name or pod.
    pub of: String,
    pub ms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DelayKind {
    /// A container waited until its image was on the node.
    ImagePull,
    /// DNS returned a stale cached answer of this age.
    DnsCache,
    /// NetworkPolicies began to allow traffic from the pod only this long after the pod started.
    PolicyAdmission,
    /// The pod's node waited this long before it started the pod.
    PodStart,
}

impl Delay {
    pub fn new(kind: DelayKind, of: &str, duration: Duration) -> Self {
        Self { kind, of: of.to_owned(), ms: u64::try_from(duration.as_millis()).unwrap_or(u64::MAX) }
    }
}

/// The delays of each pod, keyed by the pod's namespace and name.
type ByPod = BTreeMap<(String, String), Vec<Delay>>;

/// The simulated delays that each pod has *met*, that is, had to wait for. Clones share the same data.
#[derive(Clone, Debug, Default)]
pub struct MetDelays {
    by_pod: Arc<Mutex<ByPod>>,
}

impl MetDelays {
    /// Records a delay for a pod. If the same delay recurs, the longest duration is kept.
    pub fn note(&self, namespace: &str, pod: &str, delay: Delay) {
        let mut by_pod = self.by_pod.lock();
        let delays = by_pod.entry((namespace.to_owned(), pod.to_owned())).or_default();
        match delays.iter_mut().find(|known| (known.kind, &known.of) == (delay.kind, &delay.of)) {
            Some(known) => known.ms = known.ms.max(delay.ms),
            None => delays.push(delay),
        }
    }

    /// Forgets the delays of an earlier pod with this name.
    pub fn forget(&self, namespace: &str, pod: &str) {
        self.by_pod.lock().remove(&(namespace.to_owned(), pod.to_owned()));
    }

    /// A pod's delays, in order of first occurrence.
    pub fn for_pod(&self, namespace: &str, pod: &str) -> Vec<Delay> {
        self.by_pod.lock().get(&(namespace.to_owned(), pod.to_owned())).cloned().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn times_follow_from_seed_and_label_and_stay_within_their_limits() {
        let shortest = Duration::from_millis(50);
        let longest = Duration::from_millis(1200);
        let drawn = |seed| -> Vec<Duration> {
            (0..100).map(|n| DelaySampler { seed }.uniform(&format!("pod-{n}"), shortest, longest)).collect()
        };
        assert_eq!(drawn(1), drawn(1));
        assert_ne!(drawn(1), drawn(2));
        assert!(drawn(1).iter().all(|time| (shortest..=longest).contains(time)));
        assert!(drawn(1).iter().collect::<BTreeSet<_>>().len() > 90);
        assert_eq!(DelaySampler::default().uniform("a", longest, shortest), longest);
    }

    #[test]
    fn mostly_short_averages_a_third_of_the_range() {
        let longest = Duration::from_secs(1);
        let all = (0..1000).map(|n| DelaySampler { seed: 7 }.skewed_short(&n.to_string(), Duration::ZERO, longest));
        let average = all.sum::<Duration>() / 1000;
        assert!((Duration::from_millis(290)..Duration::from_millis(380)).contains(&average), "{average:?}");
    }

    #[test]
    fn repeated_delays_keep_the_longest_duration() {
        let met = MetDelays::default();
        let delay = |of: &str, ms| Delay { kind: DelayKind::DnsCache, of: of.into(), ms };
        for (of, ms) in [("db", 5), ("cache", 9), ("db", 7), ("db", 6)] {
            met.note("shop", "web", delay(of, ms));
        }
        assert_eq!(met.clone().for_pod("shop", "web"), [delay("db", 7), delay("cache", 9)]);
        assert_eq!(met.for_pod("shop", "other"), []);
        met.forget("shop", "web");
        assert_eq!(met.for_pod("shop", "web"), []);
    }
}
