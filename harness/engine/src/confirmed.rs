//! Which of the stores that were inferred from manifests clients can use on a cluster.

use gauntlet_core::contract::store::Store;
use gauntlet_core::{Contract, Finding};
use std::sync::Arc;

/// What a cluster has shown of the inferred stores.
pub struct Confirmed {
    /// The contract with only the stores that clients can use, as they run.
    pub contract: Arc<Contract>,
    pub unusable: Vec<(Store, Unusable)>,
}

/// Why clients do not use an inferred store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unusable {
    /// No server of that kind runs there.
    Absent(Finding),
    /// It only has a copy of the data, as it refuses writes while another store of its kind accepts them.
    Replica(Finding),
    /// It is such a store, and its data cannot be tested.
    Untestable(Finding),
}
