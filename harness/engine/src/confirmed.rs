//! Which of the stores that were inferred from manifests clients can use on a cluster.

use gauntlet_core::contract::store::Store;
use gauntlet_core::{Contract, Finding};
use std::sync::Arc;

gauntlet_core::check_kinds! {
    pub ONE_SYSTEM = "one-system", "the servers of {subject} form one system",
        "the servers of {subject} do not form one system";
}

/// What a cluster has shown of the inferred stores.
pub struct Confirmed {
    /// The contract with only the stores that clients can use, as they run.
    pub contract: Arc<Contract>,
    pub unusable: Vec<(Store, Unusable)>,
}

impl Confirmed {
    /// The contract with all stores that run, whether clients can use them or not.
    pub(crate) fn with_unusable(&self) -> Contract {
        let running = self.unusable.iter().filter(|(_, why)| !matches!(why, Unusable::Absent(_)));
        let mut contract = Contract::clone(&self.contract);
        contract.stores.extend(running.map(|(store, _)| store.clone()));
        contract
    }

    /// As [`Self::with_unusable`], with a store for each workload of members.
    pub(crate) fn by_workload(&self) -> Contract {
        let mut contract = self.with_unusable();
        for store in contract.stores.clone() {
            for part in &store.others {
                let mut own = Store { cli: part.cli.clone(), ..store.clone() };
                own.workload.value.clone_from(&part.workload);
                own.inferred.get_or_insert_default().credentials.clone_from(&part.credentials);
                contract.stores.push(own);
            }
        }
        contract
    }
}

/// Why clients do not use an inferred store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unusable {
    /// No server of that kind runs there.
    Absent(Finding),
    /// It only has a copy of the data of another store, of which it is no known member.
    Replica(Finding),
    /// It is such a store, and its data cannot be tested.
    Untestable(Finding),
    /// Its servers do not form one system, which fails every scenario that would have tested it.
    Split(Finding),
}

impl std::fmt::Display for Unusable {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (Self::Absent(why) | Self::Replica(why) | Self::Untestable(why) | Self::Split(why)) = self;
        write!(f, "{why}")
    }
}
