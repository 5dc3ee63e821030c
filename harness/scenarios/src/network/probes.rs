//! Computes the probes that each pod of the network matrix runs, including the control probes, which show that a target
//! answers at all. Does no I/O.

use super::members::Members;
use super::plan::{DestinationKind, Plan, Planned, ProbeIdentity};
use super::prober::Member;
use super::sweeps::{ProbeRequests, Sweep};
use super::targets::{self, Resolved};
use gauntlet_cluster::images;
use gauntlet_cluster::probe::Target;
use gauntlet_manifests::workload::container_ports;
use gauntlet_model::connections::policies::End;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::network::{Expected, Network};
use gauntlet_recording::matrix::judge::ControlProbes;
use gauntlet_recording::matrix::{NotProbed, ProbeResult};
use serde_json::Value;
use std::collections::BTreeMap;

/// A matrix whose members are all deployed.
pub struct MatrixProbePlan<'a> {
    pub network: &'a Network,
    pub plan: &'a Plan,
    pub members: &'a Members,
    pub resolved: &'a [Resolved],
}

impl MatrixProbePlan<'_> {
    /// Every probe of a cell: the index of the probing member, that member, the target, and the index of the target's
    /// member if it is one.
    pub fn probes(&self, cell: &Planned) -> Vec<(usize, &Member, Target, Option<usize>)> {
        let resolved = &self.resolved[cell.destination];
        let mut probes = Vec::new();
        for (prober, member) in self.members.probers(&self.plan.sources[cell.source].who) {
            for way in targets::ways_from(resolved, prober, member, cell.port) {
                probes.push((prober, member, targets::target(way, cell.port, cell.protocol), way.pod));
            }
        }
        probes
    }

    /// The destination of a probe as policies see it. `reached` is its index among the members, if it is one.
    pub fn end(&self, cell: &Planned, reached: Option<usize>) -> End {
        let resolved = &self.resolved[cell.destination];
        let member = reached.or(resolved.behind.first().copied()).and_then(|index| self.members.all.get(index));
        member.map_or_else(|| resolved.end.clone(), Member::end)
    }

    /// The probes of all cells.
    pub fn everything(&self) -> ProbeRequests {
        let mut requests = ProbeRequests::new();
        for (prober, _, target, _) in self.plan.cells.iter().flat_map(|cell| self.probes(cell)) {
            requests.entry(prober).or_default().insert(target);
        }
        requests
    }

    /// Lists the control probes, which show that a target answers at all. Each source probes the targets that it may
    /// reach, and each pod probes itself. A pod without policies probes the targets that are not pods, except Services
    /// whose pods have restricted ingress.
    pub fn controls(&self, judged: &[Planned]) -> ProbeRequests {
        let mut requests = ProbeRequests::new();
        for cell in judged.iter().filter(|cell| matches!(cell.expected, Expected::Allowed(_))) {
            for (prober, _, target, _) in self.probes(cell) {
                requests.entry(prober).or_default().insert(target);
            }
        }
        for (index, destination) in self.plan.destinations.iter().enumerate() {
            let resolved = &self.resolved[index];
            let needs_foreign_probe = match &destination.what {
                DestinationKind::Pods(_) => false,
                DestinationKind::Service { workload, .. } => !self.network.restricts_ingress(workload),
                DestinationKind::Dns
                | DestinationKind::ApiServer
                | DestinationKind::Nodes
                | DestinationKind::Outside(_) => true,
            };
            for (port, protocol) in destination.ports.iter().copied() {
                for way in &resolved.ways {
                    if let Some(pod) = way.pod.filter(|pod| self.members.can_probe(*pod)) {
                        requests.entry(pod).or_default().insert(targets::target(way, port, protocol));
                    }
                    if needs_foreign_probe {
                        for (foreign_prober, _) in self.members.probers(&ProbeIdentity::Foreign) {
                            requests.entry(foreign_prober).or_default().insert(targets::target(way, port, protocol));
                        }
                    }
                }
            }
        }
        requests
    }

    /// The probes to retry with a longer timeout. An allowed probe is retried if it timed out or was refused, since
    /// policies admit new pods with a delay. An allowed or denied probe is also retried if its host name did not
    /// resolve.
    pub fn retry_candidates(&self, judged: &[Planned], sweep: &Sweep) -> ProbeRequests {
        let mut requests = ProbeRequests::new();
        for cell in judged {
            let retry_on = match cell.expected {
                Expected::Allowed(_) => {
                    [ProbeResult::Refused, ProbeResult::Timeout, ProbeResult::Unresolved].as_slice()
                }
                Expected::Denied(_) => &[ProbeResult::Unresolved],
                Expected::Open(_) => &[],
            };
            for (prober, _, target, _) in self.probes(cell) {
                if retry_on.contains(&sweep.result(prober, &target)) {
                    requests.entry(prober).or_default().insert(target);
                }
            }
        }
        requests
    }

    /// Collects for each target the results of its control probes, from `before` and `after` the probes of the matrix.
    pub fn control_probes(&self, before: &Sweep, after: &Sweep) -> BTreeMap<Target, ControlProbes> {
        let before = answered(before);
        let after = answered(after);
        let mut controls: BTreeMap<Target, ControlProbes> = BTreeMap::new();
        for (index, destination) in self.plan.destinations.iter().enumerate() {
            let resolved = &self.resolved[index];
            for (port, protocol) in destination.ports.iter().copied() {
                let behind = resolved.behind.iter().filter_map(|pod| self.members.all.get(*pod));
                let behind: Vec<Target> = behind.map(|member| Target::new(&member.address, port, protocol)).collect();
                for way in &resolved.ways {
                    let target = targets::target(way, port, protocol);
                    // If no control probe reached a Service, for example because policies deny all sources, use the
                    // control probes of the pods behind that Service.
                    let result_in = |sweep: &BTreeMap<Target, ProbeResult>| {
                        std::iter::once(&target).chain(&behind).find_map(|target| sweep.get(target).copied())
                    };
                    controls
                        .insert(target.clone(), ControlProbes { before: result_in(&before), after: result_in(&after) });
                }
            }
        }
        controls
    }

    /// Why a cell has no probes even though all probe pods run: either the source is also the destination, or the
    /// destination is a Service that does not expose this port.
    pub fn not_probed(&self, cell: &Planned) -> Option<NotProbed> {
        let resolved = &self.resolved[cell.destination];
        let has_prober = self.members.probers(&self.plan.sources[cell.source].who).next().is_some();
        let is_offered = resolved.ways.iter().any(|way| way.offers(cell.port));
        if !resolved.ways.is_empty() && !is_offered {
            return Some(NotProbed::PortNotOffered);
        }
        let is_itself = has_prober && is_offered && self.probes(cell).is_empty();
        is_itself.then_some(NotProbed::SourceIsDestination)
    }
}

/// Whether a destination must listen on a port because the contract documents that port. If a stub has replaced the
/// workload's image, the port must also be declared in the manifests, since a stub listens only on declared ports.
pub fn must_listen(deployment: OverlayContract<'_>, objects: &[Value], what: &DestinationKind, port: u16) -> bool {
    let (DestinationKind::Pods(ProbeIdentity::Pods(workload)) | DestinationKind::Service { workload, .. }) = what
    else {
        return false;
    };
    let mut documented = deployment.workload(workload).into_iter().flat_map(|workload| &workload.ports);
    let is_documented = documented.any(|documented| documented.port.value == port);
    let workload_objects = objects.iter().filter(|object| object["metadata"]["name"] == workload.as_str());
    let containers: Vec<&Value> = workload_objects.flat_map(images::containers).collect();
    let declares = |container: &&Value| container_ports(container).any(|(_, declared)| declared == port);
    is_documented
        && (containers.iter().any(declares) || !containers.iter().any(|container| images::is_listener(container)))
}

/// The best result for each target in a sweep of control probes, from any source.
fn answered(sweep: &Sweep) -> BTreeMap<Target, ProbeResult> {
    let mut answers = BTreeMap::new();
    for ((_, target), result) in &sweep.seen {
        match result {
            ProbeResult::Open => drop(answers.insert(target.clone(), ProbeResult::Open)),
            ProbeResult::Refused => drop(answers.entry(target.clone()).or_insert(ProbeResult::Refused)),
            ProbeResult::Timeout | ProbeResult::Unresolved | ProbeResult::ProbeFailed => {}
        }
    }
    answers
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::contract::network::Protocol;
    use serde_json::json;

    #[test]
    fn a_program_listens_on_documented_ports_and_a_stub_on_those_of_the_manifests() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let deployment = contract.for_overlay(None).unwrap();
        let program = json!(null);
        let stub = json!(["/gauntlet", "agent", "listener", "6379"]);
        let redis = DestinationKind::Pods(ProbeIdentity::Pods("cordum-redis".into()));
        let foreign = DestinationKind::Pods(ProbeIdentity::Foreign);
        for (what, command, declared, port, expected) in [
            (&redis, &program, 9121, 9121, true),
            (&redis, &program, 9122, 9121, true),
            (&redis, &stub, 9121, 9121, true),
            (&redis, &stub, 9122, 9121, false),
            (&redis, &program, 4444, 4444, false),
            (&foreign, &program, 9121, 9121, false),
        ] {
            let container = json!({"name": "c", "command": command, "ports": [{"containerPort": declared}]});
            let objects = [json!({"kind": "StatefulSet", "metadata": {"name": "cordum-redis"},
                "spec": {"template": {"spec": {"containers": [container]}}}})];
            assert_eq!(must_listen(deployment, &objects, what, port), expected, "{what:?} {command} {declared} {port}");
        }
    }

    #[test]
    fn a_target_is_known_by_its_best_answer() {
        let target = |port| Target::new("10.0.0.1", port, Protocol::Tcp);
        let seen = [
            ((0, target(1)), ProbeResult::Timeout),
            ((1, target(1)), ProbeResult::Open),
            ((2, target(1)), ProbeResult::Refused),
            ((0, target(2)), ProbeResult::Timeout),
        ];
        let sweep = Sweep { seen: seen.into(), errors: vec![] };
        assert_eq!(answered(&sweep), [(target(1), ProbeResult::Open)].into());
    }
}
