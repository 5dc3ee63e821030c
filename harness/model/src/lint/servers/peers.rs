//! NetworkPolicies that block traffic between the members of a store.

use super::{Server, Siblings};
use crate::connections::Peer;
use crate::connections::policies::End;
use crate::contract::network::Protocol;
use crate::lint::{Lint, Problem};
use gauntlet_findings::built_in_check::{ANSWERS, BuiltInCheck};
use gauntlet_findings::findings;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, address};

findings! {
    PeerBlocked { program: String, workload: String, port: u16, by: String } = "peers-blocked"
        => format!("{program} calls its peers in {workload} on port {port}, which is blocked by {by}");
}

pub fn blocked<'a>(lint: &Lint<'a, '_>, workload: &Workload<'a>) -> Vec<(BuiltInCheck, Problem)> {
    let own_servers: Vec<&Server<'_>> = lint.servers.iter().filter(|server| server.runs_in(workload)).collect();
    if own_servers.is_empty() || lint.has_other_policies() || !lint.doubts.by_pod.is_empty() {
        return vec![];
    }
    let from = End::from_workload(workload);
    let mut problems = Vec::new();
    for callee in &lint.servers {
        let to = callee.container.workload;
        for &port in &callee.needs.peer_ports {
            if let Some(caller) = own_servers.iter().find(|caller| calls(caller, callee, port))
                && let Some(by) = lint.policies.denial(&from, &End::from_workload(to), port, Protocol::Tcp)
            {
                let program = caller.needs.program.to_owned();
                let finding = PeerBlocked { program, workload: to.name.to_owned(), port, by: by.clone() };
                let problem = Problem::new(format!("{} {port}", to.name), finding)
                    .error_if(lint.is_denial_certain(workload, &Peer::from_manifest(to.manifest)))
                    .caused_by(lint.denied(workload, &Peer::from_manifest(to.manifest), Some(port), by));
                problems.push((ANSWERS, problem));
            }
        }
    }
    problems
}

/// Whether `caller` connects to `callee` on this port, either because both are replicas of one workload, or because
/// `caller` replicates from or monitors `callee`.
fn calls(caller: &Server<'_>, callee: &Server<'_>, port: u16) -> bool {
    let from = caller.container.workload;
    if callee.runs_in(from) && from.replicas() < 2 {
        return false;
    }
    let follows = |(host, called): &(String, u16)| {
        let names = address::service_names(host, from.namespace);
        let is_followed_service = |service: &Manifest| {
            let mut names =
                names.iter().filter(|name| (name.service, name.namespace) == (service.name(), service.namespace()));
            let callee_workload = callee.container.workload.name;
            names.any(|address| {
                address.pod.is_none_or(|pod| pod.rsplit_once('-').is_some_and(|(name, _)| name == callee_workload))
            })
        };
        *called == port && callee.container.manifests.services(callee.container.workload).any(is_followed_service)
    };
    let is_sibling = std::ptr::eq(caller.container.spec, callee.container.spec);
    (is_sibling && caller.needs.siblings != Siblings::Unrelated) || caller.needs.follows.as_ref().is_some_and(follows)
}
