//! Known failures, as a contract lists them. [`gauntlet_checks::expected_failure`] applies them to results.

use super::reference::{OverlayFilter, Ref};
use gauntlet_manifests::yaml::Located;
use serde::{Deserialize, Serialize};

/// A known failure. The failure is reported with its reason, and does not affect the verdict.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ExpectedFailureEntry {
    /// The id of a promise, or of a built-in check that no promise covers.
    pub promise: Ref,
    /// Only this check, such as `redis.failover/replica-takeover`. A `*` matches any text.
    pub check: Option<String>,
    /// Only checks with this subject, as reports name it.
    pub subject: Option<String>,
    /// Only failures with this cause.
    pub cause: Option<FailureCause>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
    /// Why the failure is expected, for reports.
    pub reason: Located<String>,
    /// A link to details, such as an issue.
    pub link: Option<String>,
}

/// A cause that a check can prove, so that other failures of the same check still count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FailureCause {
    /// Clients would have been served in time if DNS had not kept the old address of a pod.
    StaleDns,
    /// A ResourceQuota refused pods, and nothing else was wrong with their workload.
    Quota,
}

/// A failure that a run expects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ExpectedFailure {
    /// The id of the promise or built-in check, as it appears in results.
    pub promise: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<FailureCause>,
    pub reason: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
}

impl ExpectedFailure {
    /// Whether the failure shows only in some runs, so that a run without it does not mean that it is fixed.
    pub fn is_intermittent(&self) -> bool {
        self.cause == Some(FailureCause::StaleDns)
    }
}
