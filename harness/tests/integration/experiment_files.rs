//! Tests experiment files without a cluster: `explain` prints the built-in ones, and an invalid file is refused.

use crate::manifests::{WEB, ends};
use crate::support::Place;

fn a_copy_of_a_built_in_experiment_runs_as_a_schedule() {
    let place = Place::new();
    for scenario in ["redis.failover", "nats.peer-loss", "node.loss"] {
        std::fs::write(place.path("copy.yaml"), place.gauntlet(&["explain", scenario]).stdout).unwrap();
        let listed = place.gauntlet(&["run", "cordum", "--schedule", "copy.yaml", "--list"]);
        assert_eq!((listed.code, listed.stdout.lines().count()), (0, 1), "{}", listed.words());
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
        ("before: [served-again], ", "{faults: [{kill: web}]}", "under the `checks` of a step"),
        ("checks: [helm-uninstalls], ", "{faults: [reapply]}", "as the last entry of `steps`"),
        (failover, "{faults: [{kill: $store}], checks: [replica-takeover]}", "a fault that keeps a primary away"),
        (failover, "{faults: [{kill: {most-sentinels: web}}]}", "only for `crash`"),
        (failover, "{faults: [{kill: {pod: $store}}]}", "does not fit here"),
        ("forEach: {store: {has: [failover, voters]}}, ", "{faults: [{kill: $store}]}", "exclude each other"),
        ("", "{faults: [{freeze-node-of: {node: a}}], checks: [volumes-stay-bound]}", "a node without power"),
        ("", "{faults: [{kill: [web, {each: web}]}]}", "the only target of its fault"),
        ("", "{faults: [{stop-node-of: {node: $any}}]}", "`$any` is no placeholder"),
    ] {
        let file = format!("{{{keys}steps: [{step}]}}");
        let place = Place::with_files(&[("web.yaml", WEB), ("own.yaml", &file)]);
        let output = ends(&place, "run web.yaml --schedule own.yaml --list", 2, says);
        assert!(output.contains("own.yaml:1:"), "{output}");
    }
}

const CRASH: &str = "steps: [{faults: [{kill: web}]}]";

fn each_file_beside_the_manifests_is_a_scenario_of_its_own() {
    let place = Place::with_files(&[
        ("app/deploy/web.yaml", WEB),
        ("app/gauntlet-tests/crash.yaml", CRASH),
        ("app/gauntlet-tests/scale-out.yml", "steps: [{assert: {file: objects/ready.yaml}}]"),
        ("app/gauntlet-tests/objects/ready.yaml", "{kind: Pod, status: {phase: Running}}"),
    ]);
    let listed = |options: &str| place.run_line(&format!("run {options} --list")).stdout;
    for deployment in ["app", "app/deploy"] {
        assert_eq!(listed(&format!("{deployment} --only experiment.custom")), "crash\nscale-out\n");
    }
    assert_eq!(listed("app --only scale-out"), "scale-out\n");
    assert!(!listed("app --skip experiment.custom").contains("crash"));
    let shards = listed("app --shard 1/2") + &listed("app --shard 2/2");
    assert_eq!(shards.lines().filter(|name| *name == "crash").count(), 1, "{shards}");
    ends(&place, "run app --only scale-uot", 2, "did you mean `scale-out`");
}

fn a_wrong_test_is_bad_input_with_its_file_and_line() {
    for (name, text, says) in [
        ("a", "steps:\n  - wait: 1s\n  - asert: {}", "a.yaml:3:"),
        ("a", "steps: [{faults: [{kill: web}]}]\n---\nsteps:\n  - scale: {workload: wbe, replicas: 1}", "a.yaml:4:"),
        ("a", "steps:\n  - apply: {file: none.yaml}", "a.yaml:2:"),
        ("a", "steps:\n  - run: {command: [ls]}", "add --allow-run"),
        ("a", "steps:\n  - error: {resource: {apiVersion: v1, kind: Pood}}", "did you mean `Pod`?"),
        ("a", "steps:\n  - error: {resource: {kind: Rollout}}", "needs its `apiVersion`"),
        ("a", "{name: b, steps: [await-steady]}\n---\n{name: b, steps: [await-steady]}", "has this name"),
        ("a", "# nothing", "is empty"),
        ("a", WEB, "keep other files in a subdirectory"),
        ("pod.kill", CRASH, "another scenario is called pod.kill"),
    ] {
        let place = Place::with_files(&[("web.yaml", WEB), (&format!("gauntlet-tests/{name}.yaml"), text)]);
        ends(&place, "run web.yaml", 2, says);
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        each_file_beside_the_manifests_is_a_scenario_of_its_own,
        a_wrong_test_is_bad_input_with_its_file_and_line,
        a_copy_of_a_built_in_experiment_runs_as_a_schedule,
        explain_names_the_closest_scenario_and_those_that_are_files,
        a_check_or_a_placeholder_that_does_not_fit_is_bad_input,
    ]
}
