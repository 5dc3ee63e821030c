//! How long rules and DNS take to follow a change.

use embedded_apimachinery::delays::DelaySampler;
use std::time::Duration;

/// Propagation delays of network rules and DNS, as on real clusters. Zero by default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Delays {
    /// Rules of Services change at most once in this time.
    pub min_sync_period: Duration,
    /// The longest time from a change of endpoints until the rules follow, once `min_sync_period` has passed. Each
    /// update draws its own latency, of at least a quarter of this.
    pub sync_latency: Duration,
    /// The longest time from a pod's start until policies admit it as a peer; each pod draws its own delay. Until then
    /// its connections to pods that are restricted are refused.
    pub peer_delay: Duration,
    /// How long DNS caches an answer, including NXDOMAIN.
    pub dns_cache: Duration,
    /// The random source for the delays of pods and of updates.
    pub draw: DelaySampler,
}
