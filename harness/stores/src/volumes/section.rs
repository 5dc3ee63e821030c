//! Promises about the system's volumes, independent of their provisioner.

use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::reference::{OverlayFilter, Ref};
use gauntlet_core::contract::section::Entry;
use gauntlet_core::manifests::selector::Labels;
use gauntlet_core::yaml::Located;
use serde::Deserialize;

/// Claims, and the promises about their volumes. At least one of `shared`, `boundToNode`,
/// `retained` and `closed` is set.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct VolumePromise {
    /// Names of claims; `*` stands for anything.
    pub claims: Vec<Located<String>>,
    /// The namespace of the claims.
    pub namespace: Ref,
    /// Pods on several nodes write to a volume at the same time.
    #[serde(default)]
    pub shared: bool,
    /// A volume is on one node, and its pods run only there.
    #[serde(default)]
    pub bound_to_node: bool,
    /// The data stays when its claim is deleted.
    #[serde(default)]
    pub retained: bool,
    /// A policy keeps other pods of the namespace from mounting them.
    #[serde(default)]
    pub closed: Option<ClosedVolume>,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// The pods that a policy prevents from mounting a volume.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ClosedVolume {
    /// Labels of a pod that must not mount it.
    pub to: Labels,
    /// Labels of a pod that may mount it. This is the control: without it, a refusal would prove nothing.
    pub but_not_to: Labels,
    /// The policy that refuses the pod.
    pub by: Policy,
}

/// The object that a policy engine acts on.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Policy {
    /// The kind of the object.
    pub kind: String,
    /// The name of the object.
    pub name: String,
}

impl Entry for VolumePromise {
    const KEY: &'static str = "volumes";
    const DESCRIPTION: &'static str = "What the volumes of claims must do.";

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
        self.claims.iter().for_each(|claim| validation.not_empty(claim));
        if !self.shared && !self.bound_to_node && !self.retained && self.closed.is_none() {
            validation.add_hinted(
                &self.namespace,
                "this entry promises nothing about its volumes",
                "add `shared: true`, `boundToNode: true`, `retained: true` or `closed`",
            );
        }
        if self.shared && self.bound_to_node {
            validation.add(&self.namespace, "a volume cannot be both `shared` by nodes and `boundToNode`");
        }
        if self.claims.is_empty() {
            validation.add(&self.namespace, "these volumes have no claims");
        }
    }
}
