//! Finds the servers of the deployment's stores, the ports on which they listen, and which servers must reach each
//! other.

use gauntlet_engine::ScenarioContext;
use gauntlet_manifests::container::Container;
use gauntlet_manifests::workload::container_ports;
use gauntlet_manifests::{self as manifests, Manifests, replacement};
use gauntlet_model::contract::store::Store;
use gauntlet_stores::confirmed::Unusable;
use gauntlet_stores::driver;
use std::collections::BTreeSet;

/// The pods of one workload of a store.
#[derive(Debug, Clone, Default)]
pub struct Servers {
    pub store: String,
    pub workload: String,
    /// The ports to which clients and other members of the store connect. The ports of sidecars are not included.
    pub ports: BTreeSet<u16>,
    pub peer_ports: BTreeSet<u16>,
    /// The workloads that must reach the peer ports.
    pub peers: BTreeSet<String>,
}

/// The servers of all stores, including stores that clients cannot use or that have no driver.
pub fn find(ctx: &ScenarioContext, manifests: &Manifests<'_>) -> Vec<Servers> {
    let deployment = ctx.overlay_contract();
    let mut all = Vec::new();
    for store in deployment.stores() {
        let roles_change = !store.managers().is_empty() || deployment.consensus(&store.name).is_some();
        all.extend(servers_of_store(store, roles_change, manifests));
    }
    for (store, _) in
        ctx.unusable_stores().iter().filter(|(_, why)| matches!(why, Unusable::Untestable(_) | Unusable::Split(_)))
    {
        // The pods of such a store may be independent servers, so do not require them to reach each other on the client
        // port.
        for mut servers in servers_of_store(store, false, manifests) {
            servers.peer_ports.remove(&store.port.value);
            all.push(servers);
        }
    }
    for workload in &manifests.workloads {
        let is_unusable_store = ctx.unusable_stores().iter().any(|(store, _)| store.runs_in(workload.name));
        let is_known = is_unusable_store || all.iter().any(|servers| servers.workload == workload.name);
        if let Some(found) = manifests::stores::recognise(manifests, workload).filter(|_| !is_known) {
            let ports = container_ports(found.container).filter(|(name, _)| !name.contains("metrics"));
            let ports = ports.map(|(_, port)| port).collect();
            let name = workload.name.to_owned();
            all.push(Servers { store: name.clone(), workload: name, ports, ..Servers::default() });
        }
    }
    // Skip workloads that stand in for an external host (`gauntlet.test/replaces`), such as a managed database. The
    // real host is outside the cluster, where NetworkPolicies do not protect it.
    for workload in manifests.workloads.iter().filter(|workload| replacement::service_of(manifests, workload).is_some())
    {
        all.retain(|servers| servers.workload != workload.name);
    }
    all
}

/// One entry for each workload of a store, including its managers: workloads without data that direct failovers, such
/// as Redis Sentinel. `roles_change` says whether a replica can become the primary.
fn servers_of_store(store: &Store, roles_change: bool, manifests: &Manifests<'_>) -> Vec<Servers> {
    let managers: BTreeSet<String> = store.managers().iter().map(|manager| manager.workload.clone()).collect();
    let members: BTreeSet<String> = store.workloads().map(str::to_owned).chain(managers.clone()).collect();
    let mut all = Vec::new();
    for workload in manifests.workloads.iter().filter(|workload| members.contains(workload.name)) {
        let containers = Container::all(manifests, workload);
        let peer_ports: BTreeSet<u16> =
            containers.flat_map(|container| driver::for_store(store).peer_ports(&container)).collect();
        let has_data = store.runs_in(workload.name);
        let peers = match has_data {
            false => managers.clone(),
            true if roles_change || store.workload.value == workload.name => members.clone(),
            // This replica never becomes the primary, so no other member needs to connect to it.
            true => BTreeSet::new(),
        };
        let ports = peer_ports.iter().copied().chain(has_data.then_some(store.port.value)).collect();
        let workload = workload.name.to_owned();
        all.push(Servers { store: store.name.value.clone(), workload, ports, peer_ports, peers });
    }
    all
}
