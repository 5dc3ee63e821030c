//! Combines every kind of fault with every selector.

use super::testing::step;
use gauntlet_faults::Fault;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// What the selector of a kind of fault stands for.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Hits {
    Pods,
    Nodes,
    Workloads,
    Object,
    EndOfCalls,
    Nothing,
}

/// Each kind as it is written, with `X` for its selector.
pub(super) const KINDS: [(Hits, &[&str]); 6] = [
    (
        Hits::Pods,
        &[
            "kill: X",
            "stop: X",
            "crash: X",
            "crash-sidecar: {of: X, container: proxy}",
            "pause: {of: X}",
            "stress-cpu: {of: X, workers: 1}",
            "stress-memory: {of: X, size: 1Gi}",
            "skew-clock: {of: X, offset: 1h}",
            "damage-files: {of: X, named: wal}",
            "partition: {of: X, from: db}",
            "partition-from-peers: X",
            "partition-from-clients: X",
            "api-outage-after-kill: X",
        ],
    ),
    (Hits::Nodes, &["stop-node-of: X", "freeze-node-of: X", "isolate-node-of: X", "drain-node-of: X"]),
    (
        Hits::Workloads,
        &[
            "fill-volumes-of: X",
            "cpu-load: X",
            "moderate-cpu-load: X",
            "load-below-target: X",
            "restart: X",
            "bad-release: {of: X, defect: image}",
        ],
    ),
    (Hits::Object, &["renew-certificate: X", "start-cron-job: X"]),
    (Hits::EndOfCalls, &["calls: {from: X, to: db, are: reset}", "calls: {from: web, to: X, are: reset}"]),
    (
        Hits::Nothing,
        &["exhaust-pdbs", "dns-outage", "api-outage", "reapply", "helm-rollback", "upgrade", "fail-migrations"],
    ),
];

const WORKLOADS: [&str; 7] =
    ["web", "$all", "$each", "$each-application", "$replicated", "$workers", "$durable-stores"];
const NODES: [&str; 7] = ["a", "$all", "$each", "$each-with-quorum", "$busiest", "$busiest-zone", "$other-member"];
const ROLES: [&str; 6] = ["one", "all", "majority", "primary", "replica", "each"];

/// Asserts that the fault is accepted if `reason` is empty, and otherwise refused with that reason.
fn assert_answer(kind: &str, selector: &str, reason: &str) {
    let fault = format!("{{{}}}", kind.replace('X', selector));
    let problem = step(&fault).problem(0).unwrap_or_default();
    assert!(problem.contains(reason) && problem.is_empty() == reason.is_empty(), "{fault}: {problem}");
}

fn kinds_that_hit(wanted: &[Hits]) -> Vec<(Hits, &'static str)> {
    let rows = KINDS.iter().filter(|(hits, _)| wanted.contains(hits));
    rows.flat_map(|(hits, kinds)| kinds.iter().map(|kind| (*hits, *kind))).collect()
}

#[test]
fn the_table_has_every_kind() {
    let keys = |form: &Value| match form["const"].as_str() {
        Some(word) => vec![word.to_owned()],
        None => form["properties"].as_object().unwrap().keys().cloned().collect(),
    };
    let schema = json!(schemars::schema_for!(Fault));
    let known: BTreeSet<String> = schema["oneOf"].as_array().unwrap().iter().flat_map(keys).collect();
    let written = KINDS.iter().flat_map(|(_, kinds)| *kinds);
    assert_eq!(written.map(|kind| kind.split(':').next().unwrap().to_owned()).collect::<BTreeSet<_>>(), known);
}

#[test]
fn every_kind_takes_every_role_of_every_set_of_workloads() {
    for (hits, kind) in kinds_that_hit(&[Hits::Pods, Hits::Nodes, Hits::Workloads]) {
        for (role, name) in ROLES.into_iter().flat_map(|role| WORKLOADS.map(|name| (role, name))) {
            let reason = match role {
                "majority" | "primary" | "replica" | "each" if hits == Hits::Workloads => "hits whole workloads",
                "all" | "majority" | "each" if kind.starts_with("damage-files") => "only on a minority",
                _ => "",
            };
            assert_answer(kind, &format!("{{{role}: {name}}}"), reason);
        }
    }
}

#[test]
fn nodes_and_pods_are_named_where_a_kind_hits_them() {
    for (hits, kind) in kinds_that_hit(&[Hits::Pods, Hits::Nodes, Hits::Workloads]) {
        let (for_node, for_pod) = match hits {
            Hits::Nodes => ("", ""),
            Hits::Pods => ("only for faults on nodes", ""),
            _ => ("hits whole workloads", "hits whole workloads"),
        };
        NODES.iter().for_each(|name| assert_answer(kind, &format!("{{node: {name}}}"), for_node));
        ["web-0", "$member"].iter().for_each(|name| assert_answer(kind, &format!("{{pod: {name}}}"), for_pod));
        assert_answer(kind, "$busiest", "no placeholder for a workload");
    }
    assert_answer("stop-node-of: X", "{node: $workers}", "no placeholder for a node");
    assert_answer("crash: X", "{most-sentinels: $all}", "`$store` or the name");
}

#[test]
fn objects_and_ends_of_calls_are_named_or_all_or_each() {
    for (_, kind) in kinds_that_hit(&[Hits::Object, Hits::EndOfCalls]) {
        ["web", "$all", "$each"].iter().for_each(|name| assert_answer(kind, name, ""));
        assert_answer(kind, "$workers", "those are $all, $each");
    }
    for (_, kind) in kinds_that_hit(&[Hits::EndOfCalls]) {
        ["{all: web}", "{all: $each}", "[web, {all: db}]"].iter().for_each(|name| assert_answer(kind, name, ""));
        assert_answer(kind, "{primary: db}", "hits whole workloads");
        assert_answer(kind, "[web, $all]", "the only target");
    }
}
