//! The simulated delays with which nftables rules and DNS answers reflect a change in the cluster.

use embedded_apimachinery::delays::DelaySampler;
use std::time::Duration;

/// Propagation delays of network rules and DNS, as on real clusters. Zero by default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Delays {
    /// Rules of Services change at most once in this time.
    pub min_sync_period: Duration,
    /// The upper bound of the time from a change of endpoints until the rules of Services reflect it. Each update gets
    /// a random latency between a quarter of this value and this value, and also waits for `min_sync_period`.
    pub sync_latency: Duration,
    /// The upper bound of the random time from a pod's start until the NetworkPolicies that select it as a peer allow
    /// its traffic. Until then, connections that only such a policy would allow are refused.
    pub peer_delay: Duration,
    /// How long DNS caches an answer, including NXDOMAIN.
    pub dns_cache: Duration,
    /// The random source for the delays of pods and of updates.
    pub draw: DelaySampler,
}
