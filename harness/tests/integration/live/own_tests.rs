//! Runs tests that users write: the examples in `docs/own-tests`, and a test with each kind of step on the same
//! deployment.

use crate::support::{Place, assert_says, in_harness, run_as_root};

const EXAMPLES: [&str; 5] = ["cpu-stress", "network-partition", "new-page", "redis-restart", "scale"];

fn deployment() -> String {
    in_harness("../docs/own-tests").display().to_string()
}

fn each_example_passes_as_a_junit_case_of_its_own() {
    live_test::require_root();
    let place = Place::new();
    let ended = place.gauntlet(&["run", &deployment(), "--only", "experiment.custom", "--allow-run"]);
    assert_says(&ended, 0, &["PASSED: 5 passed"]);
    let junit = place.report("junit.xml");
    assert!(junit.contains(r#"tests="5" skipped="0" errors="0" failures="0""#), "{junit}");
    for name in EXAMPLES {
        assert!(junit.contains(&format!(r#"<testcase name="{name}" "#)), "{name}: {junit}");
    }
}

fn steps_pass_and_are_reverted_and_a_failed_one_shows_its_line_and_a_diff() {
    live_test::require_root();
    let place = Place::with_files(&[("steps.yaml", include_str!("own_tests.yaml"))]);
    let ended = place.gauntlet(&["run", &deployment(), "--schedule", "steps.yaml", "--allow-run"]);
    // An experiment ends at its first failed step, so a result for its last step shows that all earlier steps passed.
    let texts = [
        "passed: the step `run kubectl get configmap",
        "passed: the step `error ConfigMap extra` passes",
        "steps.yaml:25: after 1s, Deployment web does not match",
        "--- expected +++ actual - spec.replicas: 5 + spec.replicas: 2",
    ];
    assert_says(&ended, 1, &texts);
    assert_eq!(ended.words().matches("] check failed:").count(), 1, "{}", ended.words());
}

fn a_test_without_its_program_is_inconclusive_unless_the_contract_names_it() {
    let pod = "{apiVersion: v1, kind: Pod, metadata: {name: idle}, spec: {terminationGracePeriodSeconds: 0, \
               containers: [{name: idle, image: busybox, command: [sleep, '600']}]}}";
    let test = "{needs: {programs: [no-such-program]}, steps: [{assert: {resource: {kind: Pod}}}]}";
    let contract = "overlays: {live: {path: pod.yaml}}\n\
                    expectedFailures: [{promise: coverage.complete, subject: accepted, reason: only on Fridays}]";
    let files = [
        ("system.yaml", contract),
        ("pod.yaml", pod),
        ("gauntlet-tests/accepted.yaml", test),
        ("gauntlet-tests/wanted.yaml", test),
        ("gauntlet-tests/wrapped.yaml", "steps: [{run: {command: [sh, -c, no-such-program]}}]"),
    ];
    let ended = run_as_root(&files, ". --only accept,want,wrap --allow-run --parallel 1");
    assert_says(&ended, 3, &["--skip wanted", "only on Fridays", "exit code 127", "2 inconclusive, 1 skipped"]);
}

fn placeholders_stand_for_what_each_fault_can_hit() {
    let steps = "steps:
  - faults: [{stop: $all}]
  - faults: [{kill: {primary: $each}}]
  - faults: [{crash-sidecar: {of: $all, container: proxy}}]
  - faults: [{start-cron-job: $each}]
  - faults: [{restart: $each}]
  - faults: [{damage-files: {of: $all, named: dump.rdb}}]
";
    let files = [("app.yaml", include_str!("placeholders.yaml")), ("steps.yaml", steps)];
    let ended = run_as_root(&files, "app.yaml --schedule steps.yaml --verbose");
    let texts = [
        ", db-0 gracefully",
        "fault: kill and delete db-0",
        "fault: crash the container proxy in the pod default/web-",
        "fault: start the CronJob default/tidy",
        "fault: restart web",
        "fault: restart db",
        "step 6 is not taken: no StatefulSet with PVCs has three or more members",
    ];
    assert_says(&ended, 0, &texts);
    assert_eq!(ended.words().matches("] fault: ").count(), 6, "{}", ended.words());
}

fn a_step_without_faults_has_checks_and_what_they_miss_is_listed() {
    let steps = "steps:
  - {wait: 12s, checks: [none-left-over, members-agree]}
  - exec: {in: db, command: [redis-cli, flushall]}
    checks: [data-kept]
";
    let files = [("app.yaml", include_str!("placeholders.yaml")), ("steps.yaml", steps)];
    let ended = run_as_root(&files, "app.yaml --schedule steps.yaml --verbose");
    assert_says(&ended, 1, &["db has lost data after step 2", "`members-agree` found nothing to judge", "log lines "]);
    assert!(!ended.words().contains("log lines 0") && !ended.words().contains("connections 0"), "{}", ended.words());
}

fn data_kept_fails_a_store_with_a_pvc_that_saves_nothing() {
    let app = include_str!("placeholders.yaml").replace(r#""yes", --appendfsync, always"#, r#""no", --save, """#);
    let steps = "steps: [{faults: [{stop: $all}], checks: [data-kept]}]";
    let ended = run_as_root(&[("app.yaml", &app), ("steps.yaml", steps)], "app.yaml --schedule steps.yaml");
    assert_says(&ended, 1, &["db has lost data"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        each_example_passes_as_a_junit_case_of_its_own,
        #[slow]
        placeholders_stand_for_what_each_fault_can_hit,
        #[slow]
        a_step_without_faults_has_checks_and_what_they_miss_is_listed,
        #[slow]
        data_kept_fails_a_store_with_a_pvc_that_saves_nothing,
        steps_pass_and_are_reverted_and_a_failed_one_shows_its_line_and_a_diff,
        a_test_without_its_program_is_inconclusive_unless_the_contract_names_it,
    ]
}
