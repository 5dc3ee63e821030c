//! Promises about the system's volumes, independent of their provisioner.

use gauntlet_manifests::yaml::Located;
use gauntlet_model::contract::check::Validation;
use gauntlet_model::contract::reference::{OverlayFilter, Ref};
use gauntlet_model::contract::section::{Entry, SectionEntry};
use serde::Deserialize;

/// PVCs whose volumes are bound to a node. The loss of a node or a zone tests that.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct VolumePromise {
    /// Names of PVCs; `*` stands for anything.
    pub pvcs: Vec<Located<String>>,
    /// The namespace of the PVCs.
    pub namespace: Ref,
    /// A volume is on one node, and its pods run only there.
    pub bound_to_node: bool,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

impl SectionEntry for VolumePromise {
    const KEY: &'static str = "volumes";
    const DESCRIPTION: &'static str = "What the volumes of PVCs must do.";
}

impl Entry for VolumePromise {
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
        self.pvcs.iter().for_each(|pvc| validation.not_empty(pvc));
        if !self.bound_to_node {
            let problem = "this entry promises nothing about its volumes";
            validation.add_hinted(&self.namespace, problem, "set `boundToNode: true`, or remove it");
        }
        if self.pvcs.is_empty() {
            validation.add(&self.namespace, "these volumes have no PVCs");
        }
    }
}
