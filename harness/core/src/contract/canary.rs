//! Canary releases of Argo Rollouts behind Traefik.

use super::model::{Only, Ref};
use crate::duration::HumanDuration;
use crate::yaml::Located;
use serde::Deserialize;

/// The shares of requests that a new version gets while it is released.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Canary {
    /// The name of the Rollout.
    pub rollout: Located<String>,
    /// The namespace of the Rollout.
    pub namespace: Ref,
    /// In percent: during each pause, analysis and experiment, and last when the release is complete.
    pub weights: Vec<u8>,
    /// The time limit for the whole release, including its pauses.
    pub within: HumanDuration,
    pub promise: Ref,
    #[serde(default)]
    pub overlays: Only,
}
