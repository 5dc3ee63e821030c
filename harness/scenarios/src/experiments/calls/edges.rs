//! Finds the dependencies between workloads, and groups those that can be disrupted at the same time. Does no I/O.

use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_model::connections::{Edge, Peer};
use std::collections::BTreeSet;

/// The calls of one workload to another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dependency {
    pub caller: WorkloadRef,
    pub callee: WorkloadRef,
    /// The ports that are called on the callee's pods. Empty if they are unknown, so that any port may be in use.
    pub ports: BTreeSet<u16>,
}

/// The dependencies between these long-running workloads, in the order of the edges. Calls that already fail, and calls
/// among the pods of one workload, are left out.
pub fn dependencies<'a>(edges: impl Iterator<Item = &'a Edge>, workloads: &[WorkloadRef]) -> Vec<Dependency> {
    let find = |peer: &Peer| {
        let is_peer = |workload: &&WorkloadRef| {
            (&workload.kind, &workload.namespace, &workload.name) == (&peer.kind, &peer.namespace, &peer.name)
        };
        workloads.iter().find(is_peer).filter(|workload| workload.is_serving())
    };
    let mut all: Vec<Dependency> = Vec::new();
    for edge in edges.filter(|edge| edge.obstacles.is_empty() && edge.from != edge.to) {
        let Some((caller, callee)) = find(&edge.from).zip(find(&edge.to)) else { continue };
        match all.iter_mut().find(|known| (&known.caller, &known.callee) == (caller, callee)) {
            Some(known) => known.ports.extend(edge.port),
            None => all.push(Dependency {
                caller: caller.clone(),
                callee: callee.clone(),
                ports: edge.port.into_iter().collect(),
            }),
        }
    }
    all
}

/// Groups the dependencies so that those in one group can be disrupted together. Two dependencies go into different
/// groups if they have the same caller, or if one caller depends on the other, even indirectly. Otherwise, if a caller
/// failed, it would be unclear which disruption was the cause.
pub fn independent(all: &[Dependency]) -> Vec<Vec<Dependency>> {
    let affect =
        |a: &Dependency, b: &Dependency| reaches(all, &a.caller, &b.caller) || reaches(all, &b.caller, &a.caller);
    let mut groups: Vec<Vec<Dependency>> = Vec::new();
    for dependency in all {
        match groups.iter_mut().find(|group| !group.iter().any(|other| affect(dependency, other))) {
            Some(group) => group.push(dependency.clone()),
            None => groups.push(vec![dependency.clone()]),
        }
    }
    groups
}

fn reaches(all: &[Dependency], from: &WorkloadRef, to: &WorkloadRef) -> bool {
    let mut reached = vec![from];
    let mut next = 0;
    while let Some(caller) = reached.get(next).copied() {
        let callees = all.iter().filter(|dependency| dependency.caller == *caller).map(|dependency| &dependency.callee);
        reached.extend(callees.filter(|callee| !reached.contains(callee)).collect::<Vec<_>>());
        next += 1;
    }
    reached.contains(&to)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Finding;

    fn edge(call: &str, port: Option<u16>) -> Edge {
        let peer = |name: &str| Peer { kind: kind(name).into(), namespace: "shop".into(), name: name.into() };
        let (from, to) = call.split_once('>').unwrap();
        Edge { from: peer(from), to: peer(to), port, setting: None, is_observed: false, obstacles: vec![] }
    }

    fn named(group: &[Dependency]) -> String {
        let calls = group.iter().map(|call| format!("from {} to {}", call.caller.name, call.callee.name));
        gauntlet_findings::words::list(&calls.collect::<Vec<_>>())
    }

    fn kind(name: &str) -> &'static str {
        if name == "job" { "Job" } else { "Deployment" }
    }

    fn dependencies_from(edges: &[Edge]) -> Vec<Dependency> {
        dependencies(edges.iter(), &["a", "b", "c", "d", "job"].map(|name| WorkloadRef::new(kind(name), "shop", name)))
    }

    #[test]
    fn only_working_calls_between_two_long_running_workloads_are_dependencies() {
        let blocked = Edge { obstacles: vec![Finding::quote("denied")], ..edge("a>c", Some(1)) };
        let others = ["a>a", "job>a", "a>outside"].map(|call| edge(call, Some(1)));
        let found = dependencies_from(
            &[&[edge("a>b", None), edge("a>b", Some(1)), edge("a>b", Some(2)), blocked], &others[..]].concat(),
        );
        assert_eq!((named(&found), &found[0].ports), ("from a to b".to_owned(), &[1, 2].into()));
    }

    #[test]
    fn dependencies_fail_together_unless_one_caller_depends_on_the_other() {
        for (calls, expected) in [
            ("a>c b>c", &["from a to c and from b to c"][..]),
            ("a>b a>c", &["from a to b", "from a to c"]),
            ("a>b b>c c>d", &["from a to b", "from b to c", "from c to d"]),
            ("a>b b>a c>d", &["from a to b and from c to d", "from b to a"]),
        ] {
            let edges: Vec<Edge> = calls.split(' ').map(|call| edge(call, None)).collect();
            assert_eq!(
                independent(&dependencies_from(&edges)).iter().map(|group| named(group)).collect::<Vec<_>>(),
                expected
            );
        }
    }
}
