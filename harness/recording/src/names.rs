//! Ids of metrics, by which recorded runs are compared. An id never changes once runs have been recorded with it.

pub const ACKNOWLEDGED_WRITES_LOST: &str = "acknowledged-writes-lost";
pub const ACKNOWLEDGEMENTS_FORGOTTEN: &str = "acknowledgements-forgotten";
pub const DRAIN_TIME: &str = "drain-time";
pub const TOLERATED_OUTAGE: &str = "tolerated-outage";
pub const FAILED_REQUESTS: &str = "failed-requests";
pub const FAILOVER_TIME: &str = "failover-time";
pub const FEWEST_READY: &str = "fewest-ready";
pub const LATENCY_P50: &str = "latency-p50";
pub const LATENCY_P95: &str = "latency-p95";
pub const LATENCY_P99: &str = "latency-p99";
pub const LONGEST_UNAVAILABILITY: &str = "longest-unavailability";
pub const POLICY_ENFORCEMENT_TIME: &str = "policy-enforcement-time";
pub const PODS_AT_MOST: &str = "pods-at-most";
pub const PROBES: &str = "probes";
pub const PROBE_TIME: &str = "probe-time";
pub const RECORDS_ACKNOWLEDGED: &str = "records-acknowledged";
pub const REJOIN_TIME: &str = "rejoin-time";
pub const REPLICAS_CURRENT_TIME: &str = "replicas-current-time";
pub const REPLICATED_WRITES_LOST: &str = "replicated-writes-lost";
pub const RESTORE_TIME_AFTER_DELETION: &str = "restore-time-after-deletion";
pub const RESTORE_TIME_AFTER_VOLUME_LOSS: &str = "restore-time-after-volume-loss";
pub const STREAMS_REOPENED: &str = "streams-reopened";
pub const UNSYNCED_WRITES_LOST: &str = "unsynced-writes-lost";
