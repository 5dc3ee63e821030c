//! Records which of the stores inferred from the manifests turn out to be usable by clients on a cluster.

use gauntlet_findings::Finding;
use gauntlet_model::Contract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::CheckResult;
use std::sync::Arc;

gauntlet_recording::check_kinds! {
    pub ONE_SYSTEM = "one-system", "the servers of {subject} form one system",
        "the servers of {subject} do not form one system";
}

/// The result of probing the inferred stores on a cluster.
pub struct Confirmed {
    /// The contract with only the stores that clients can use. Their entries describe what was found on the cluster,
    /// and not what the manifests suggested.
    pub contract: Arc<Contract>,
    pub unusable: Vec<(Store, Unusable)>,
    /// What is wrong with the proxies of the stores.
    pub results: Vec<CheckResult>,
    /// What the stores' clients will not test.
    pub remarks: Vec<Finding>,
}

impl Confirmed {
    /// The contract with all stores that run, whether clients can use them or not.
    pub fn with_unusable(&self) -> Contract {
        let running = self.unusable.iter().filter(|(_, why)| !matches!(why, Unusable::Absent(_)));
        let mut contract = Contract::clone(&self.contract);
        contract.stores.extend(running.map(|(store, _)| store.clone()));
        contract
    }

    /// As [`Self::with_unusable`], but a store whose members span several workloads is listed once per workload.
    pub fn by_workload(&self) -> Contract {
        let mut contract = self.with_unusable();
        for store in contract.stores.clone() {
            for part in &store.others {
                let mut copy = Store { cli: part.cli.clone(), ..store.clone() };
                copy.workload.value.clone_from(&part.workload);
                copy.inferred.get_or_insert_default().credentials.clone_from(&part.credentials);
                contract.stores.push(copy);
            }
        }
        contract
    }
}

/// Why clients do not use an inferred store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unusable {
    /// The workload does not run a server of the inferred kind.
    Absent(Finding),
    /// The server replicates another store, but is not a known member of that store.
    Replica(Finding),
    /// The workload runs the inferred kind of store, but its data cannot be tested.
    Untestable(Finding),
    /// The servers do not form one cluster. This fails every scenario that would have tested the store.
    Split(Finding),
}

impl std::fmt::Display for Unusable {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (Self::Absent(why) | Self::Replica(why) | Self::Untestable(why) | Self::Split(why)) = self;
        write!(f, "{why}")
    }
}
