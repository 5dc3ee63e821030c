//! Experiments as files, without a cluster: `explain` prints those that are built in, and a wrong one is refused.

use crate::manifests::{WEB, ends};
use crate::support::Place;

fn a_copy_of_a_built_in_experiment_runs_as_a_schedule() {
    let place = Place::new();
    for scenario in ["redis.failover", "nats.peer-loss", "node.loss"] {
        std::fs::write(place.path("copy.yaml"), place.gauntlet(&["explain", scenario]).stdout).unwrap();
        ends(&place, "run cordum --schedule copy.yaml --list", 0, "experiment.custom");
    }
}

fn explain_names_the_closest_scenario_and_those_that_are_files() {
    let place = Place::new();
    ends(&place, "explain redis.failovr", 2, "redis.failover");
    ends(&place, "explain network.matrix", 2, "these scenarios are files: node.loss");
}

fn a_check_or_a_placeholder_that_does_not_fit_is_bad_input() {
    let failover = "forEach: {store: {has: [failover]}}, ";
    for (keys, step, says) in [
        ("", "{faults: [{kill: $store}]}", "`$store` needs `forEach`"),
        ("before: [members-agree], ", "{faults: [{kill: web}]}", "needs `voters` under `forEach.store.has`"),
        (failover, "{faults: [{kill: $store}], checks: [replica-takeover]}", "needs one of these faults: `hold`"),
        (failover, "{faults: [{hold: web}], checks: [replica-takeover]}", "on `$store` or on a `node`"),
        (failover, "{faults: [{hold: $store, for: 1s}], checks: [one-primary]}", "without `id` or times"),
        (failover, "{faults: [{hold: $store}], checks: [members-catch-up]}", "needs `voters`"),
        (failover, "{faults: [{kill: {most-sentinels: web}}]}", "only for `hold`"),
        (failover, "{faults: [{hold: {replica: $store}}], checks: [replica-takeover]}", "the target `{primary"),
        (failover, "{faults: [{hold: {primary: $store}}], checks: [primary-rejoins]}", "`replica-takeover` beside it"),
        (failover, "{faults: [{kill: {pod: $store}}]}", "does not fit here"),
        ("forEach: {store: {has: [failover, voters]}}, ", "{faults: [{kill: $store}]}", "exclude each other"),
        ("", "{faults: [{freeze-node-of: {node: a}}], checks: [volumes-stay-bound]}", "`stop-node-of` a `node`"),
        ("", "{faults: [{kill: [web, {each: web}]}]}", "the only target of its fault"),
        ("", "{faults: [{stop-node-of: {node: $any}}]}", "`$any` is no placeholder"),
    ] {
        let file = format!("experiments: [{{name: own, {keys}steps: [{step}]}}]");
        let place = Place::with_files(&[("web.yaml", WEB), ("own.yaml", &file)]);
        let output = ends(&place, "run web.yaml --schedule own.yaml --list", 2, says);
        assert!(output.contains("own.yaml:1:"), "{output}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_copy_of_a_built_in_experiment_runs_as_a_schedule,
        explain_names_the_closest_scenario_and_those_that_are_files,
        a_check_or_a_placeholder_that_does_not_fit_is_bad_input,
    ]
}
