//! What a test needs beyond a cluster and the deployment. Where something is missing, the test is inconclusive.

use gauntlet_model::Capability;
use serde::{Deserialize, Serialize};

/// The conditions without which the steps of an experiment would fail for a reason other than the deployment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ExperimentNeeds")]
pub struct Needs {
    /// What the cluster must allow, for example `drain-nodes` for a command that drains one. Faults need no entry.
    #[serde(default)]
    pub cluster: Vec<Capability>,
    /// Programs on this machine, for `run`.
    #[serde(default)]
    pub programs: Vec<String>,
    /// Names of entries in the contract's `images` whose real program must run, and not a stub.
    #[serde(default)]
    pub images: Vec<String>,
}
