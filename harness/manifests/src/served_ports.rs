//! The ports that containers serve, whether they declare them or not.

use super::stores::main_container;
use super::workload::{Workload, container_ports};
use super::{Manifest, Manifests};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The ports that a container answers on.
pub fn served_ports<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>, container: &'a Value) -> BTreeSet<u16> {
    let mut ports: BTreeSet<u16> = container_ports(container).map(|(_, port)| port).collect();
    // Ports that no container declares most likely belong to the main container.
    if main_container(manifests, workload) == Some(container) {
        let listed: Vec<u16> = workload.listed_ports().into_iter().map(|(_, port)| port).collect();
        let all = manifests.ports(workload).into_iter().map(|(_, port)| port);
        ports.extend(all.filter(|port| !listed.contains(port)));
    }
    ports
}

/// Identifies a container by the kind, namespace and name of its workload, followed by the container's name.
pub type ContainerId = [String; 4];

/// The ports that each container of these objects serves, as far as the objects show.
pub fn answering_ports(objects: &[Value]) -> BTreeMap<ContainerId, BTreeSet<u16>> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let all = manifests.workloads.iter().chain(manifests.unusable.iter().map(|(workload, _)| workload));
    let containers = all.flat_map(|workload| {
        let named = |container: &'_ Value| {
            let name = container["name"].as_str().unwrap_or_default();
            [workload.kind, workload.namespace, workload.name, name].map(str::to_owned)
        };
        workload
            .all_containers()
            .map(|container| (named(container), served_ports(&manifests, workload, container)))
            .collect::<Vec<_>>()
    });
    containers.collect()
}
