//! NetworkPolicies that keep the members of a store from each other.

use super::{Server, Siblings};
use crate::{Lint, Problem, SET_BY_CONTROLLERS};
use gauntlet_core::connections::policies::{End, Policies};
use gauntlet_core::connections::{Peer, declared};
use gauntlet_core::contract::network::Protocol;
use gauntlet_core::expectation::{ANSWERS, Expectation};
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_core::{address, findings};

findings! {
    PeerBlocked { program: String, workload: String, port: u16, by: String } = "peers-blocked"
        => format!("{program} calls its peers in {workload} on port {port}, which is blocked by {by}");
}

/// Warnings, since other manifests may supply a policy.
pub fn blocked<'a>(lint: &Lint<'a, '_>, workload: &Workload<'a>) -> Vec<(Expectation, Problem)> {
    let own: Vec<&Server<'_>> = lint.servers.iter().filter(|it| it.runs_in(workload)).collect();
    if own.is_empty() || lint.has_other_policies() || lint.manifests.by_kind("NetworkPolicy").any(tells_pods_apart) {
        return vec![];
    }
    let policies = Policies::from_objects(lint.manifests.all.iter().map(|manifest| &manifest.object));
    let from = End::from_workload(workload);
    let mut problems = Vec::new();
    for callee in &lint.servers {
        let to = callee.container.workload;
        for &port in &callee.needs.peer_ports {
            if let Some(caller) = own.iter().find(|caller| calls(caller, callee, port))
                && let Some(by) = policies.denial(&from, &End::from_workload(to), port, Protocol::Tcp)
                && !is_reported(lint.manifests, workload, port)
            {
                let program = caller.needs.program.to_owned();
                let finding = PeerBlocked { program, workload: to.name.to_owned(), port, by };
                problems.push((ANSWERS, Problem::warning(format!("{} {port}", to.name), finding)));
            }
        }
    }
    problems
}

/// Whether a policy has labels that differ among the pods of a StatefulSet.
fn tells_pods_apart(policy: &Manifest) -> bool {
    let text = policy.object["spec"].to_string();
    SET_BY_CONTROLLERS[..2].iter().any(|prefix| text.contains(prefix))
}

fn calls(caller: &Server<'_>, callee: &Server<'_>, port: u16) -> bool {
    let from = caller.container.workload;
    if callee.runs_in(from) && from.replicas() < 2 {
        return false;
    }
    let follows = |(host, called): &(String, u16)| {
        let names = address::service_names(host, from.namespace);
        let is_named = |service: &Manifest| {
            let mut names =
                names.iter().filter(|it| (it.service, it.namespace) == (service.name(), service.namespace()));
            let set = callee.container.workload.name;
            names.any(|it| it.pod.is_none_or(|pod| pod.rsplit_once('-').is_some_and(|(name, _)| name == set)))
        };
        *called == port && callee.container.manifests.services(callee.container.workload).any(is_named)
    };
    let is_sibling = std::ptr::eq(caller.container.spec, callee.container.spec);
    (is_sibling && caller.needs.siblings != Siblings::Unrelated) || caller.needs.follows.as_ref().is_some_and(follows)
}

/// Whether the rule about the addresses in settings has this call already.
fn is_reported(manifests: &Manifests<'_>, caller: &Workload<'_>, port: u16) -> bool {
    let caller = Peer::from_manifest(caller.manifest);
    let graph = declared::graph(manifests);
    graph.edges().iter().any(|it| it.from == caller && it.port == Some(port) && !it.obstacles.is_empty())
}
