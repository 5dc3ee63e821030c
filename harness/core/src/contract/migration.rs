//! Migrations from one overlay to another that preserve the stores' data.

use super::reference::Ref;
use super::store::{RestoreStep, five_minutes};
use crate::duration::HumanDuration;
use serde::Deserialize;

/// The steps from one overlay to another. Afterwards, each store's data must be in the store of the same name.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Migration {
    /// The overlay that runs.
    pub from: Ref,
    /// The overlay that replaces it.
    pub to: Ref,
    /// The namespace of the objects that the steps name.
    pub namespace: Ref,
    /// The steps, in order.
    pub steps: Vec<RestoreStep>,
    /// How long each step may take.
    #[serde(default = "five_minutes")]
    pub within: HumanDuration,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
}
