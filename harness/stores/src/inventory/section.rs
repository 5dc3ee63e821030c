//! What a contract declares about the application's data.

use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::model::ManifestName;
use gauntlet_model::contract::reference::{OverlayFilter, Ref};
use gauntlet_model::contract::section::{Entry, SectionEntry};
use gauntlet_model::contract::store::Store;
use serde::Deserialize;

/// A part of the application's data that may be lost, or that backups leave out on purpose.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct DataDeclaration {
    /// The workload of the store's servers.
    pub workload: Ref,
    /// The name that a result prints, such as `shop/public.sessions`, `db0/cart:*` or `ORDERS`. `*` stands for any
    /// text, and the name of a database or a stream covers everything in it.
    pub name: String,
    /// Which requirement is waived for this data.
    pub is: Declared,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// Which requirement is waived for a part of the data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Declared {
    /// The data is a cache or a queue. It may shrink or vanish during an experiment, and needs no backup.
    Transient,
    /// Backups leave the data out on purpose. It must still survive every experiment.
    NotBackedUp,
}

impl SectionEntry for DataDeclaration {
    const KEY: &'static str = "data";
    const DESCRIPTION: &'static str = "The parts of the application's data that may be lost, or need no backup.";
}

impl Entry for DataDeclaration {
    fn promise(&self) -> Option<&Ref> {
        None
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn manifest_names(&self) -> Vec<ManifestName> {
        vec![ManifestName::Workload(self.workload.clone())]
    }
}

/// The name patterns of those `data` entries that belong to this store and whose `is` is one of `declared`.
pub fn patterns(deployment: OverlayContract<'_>, store: &Store, declared: &[Declared]) -> Vec<String> {
    let entries = deployment.entries::<DataDeclaration>();
    let matching = entries.filter(|entry| store.runs_in(&entry.workload) && declared.contains(&entry.is));
    matching.map(|entry| entry.name.clone()).collect()
}
