//! Canary releases of Argo Rollouts behind Traefik.

use super::model::{Only, Ref};
use crate::duration::HumanDuration;
use crate::yaml::Located;
use serde::Deserialize;

/// The shares of requests that a new version gets while it is released.
#[derive(Debug, Clone, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Canary {
    /// The name of the Rollout.
    pub rollout: Located<String>,
    /// The namespace of the Rollout.
    pub namespace: Ref,
    /// The new version's share of the requests, in percent: during each pause, analysis and experiment, and last when
    /// the release is complete.
    pub weights: Vec<u8>,
    /// The time limit for the whole release, including its pauses.
    pub within: HumanDuration,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: Only,
}
