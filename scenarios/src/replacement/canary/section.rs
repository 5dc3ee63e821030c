//! Canary releases of Argo Rollouts behind Traefik.

use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::reference::{OverlayFilter, Ref};
use gauntlet_core::contract::section::Entry;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::yaml::Located;
use serde::Deserialize;

/// The shares of requests that a new version gets while it is released.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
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
    pub overlays: OverlayFilter,
}

impl Entry for Canary {
    const KEY: &'static str = "canaries";
    const DESCRIPTION: &'static str = "Canary releases of Argo Rollouts.";

    fn promise(&self) -> Option<&Ref> {
        Some(&self.promise)
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn namespace(&self) -> Option<&Ref> {
        Some(&self.namespace)
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        if self.weights.is_empty() || self.weights.iter().any(|weight| *weight > 100) {
            let hint = "list the share at each pause and at the end, such as `[10, 50, 100]`";
            validation.add_hinted(&self.rollout, "`weights` needs percentages from 0 to 100", hint);
        }
    }
}
