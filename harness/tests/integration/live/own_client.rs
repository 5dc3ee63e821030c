//! Tests clients that users write: the example in `docs/mongodb`, and shell scripts that violate the client protocol or
//! store nothing.

use crate::support::{Place, assert_says, in_harness};
use gauntlet_cluster::host::apt;
use serde_json::json;
use std::process::Command;
use std::sync::LazyLock;

/// A client script that keeps each value in a file, and so answers reads correctly.
const STORE: &str = r#"case $line in *'"write"'*) field value >"/history/$(field key)"; respond ;;
    *) respond ", \"value\": \"$(cat "/history/$(field key)")\"" ;; esac"#;

/// Runs an experiment whose client executes `script` for each request, and asserts the exit code and the output. In the
/// script, `$count` is the number of requests that the client process has received.
fn assert_script(script: &str, code: i32, texts: &[&str]) -> Place {
    live_test::require_root();
    let script = format!(
        r#"field() {{ echo "$line" | sed -E "s/.*\"$1\":\"?([^\",}}]*).*/\1/"; }}
        respond() {{ echo "{{\"id\": $(field id), \"outcome\": \"ok\"$1}}"; }}
        count=0; while read -r line; do count=$((count + 1)); {script}; done"#
    );
    let password = json!({"name": "WORD", "valueFrom": {"secretKeyRef": {"name": "login", "key": "password"}}});
    let container = json!({"image": "busybox", "command": ["sh", "-c", script], "env": [password]});
    let client = json!({"name": "script", "workload": "idle", "container": container});
    let contract = json!({"name": "own", "overlays": {"all": {"path": "all.yaml"}}, "clients": [client]});
    let place = Place::with_files(&[
        ("all.yaml", include_str!("own_client.yaml")),
        ("system.yaml", &contract.to_string()),
        ("kill.yaml", "steps: [{faults: [{kill: idle}], meanwhile: [{wait: 15s}]}]"),
    ]);
    let ended = place.gauntlet(&["run", ".", "--schedule", "kill.yaml"]);
    assert_says(&ended, code, texts);
    assert!(!ended.words().contains("correct-horse"), "{}", ended.words());
    place
}

/// Asserts that `gauntlet check` reaches this verdict again for the only run in the test's directory.
fn assert_rechecked(place: &Place, verdict: &str) {
    let report = place.only_run("reports");
    assert_says(&place.gauntlet(&["check", &report.display().to_string()]), 0, &[&format!("{verdict}, as before")]);
}

fn a_client_that_stores_nothing_fails() {
    assert_rechecked(&assert_script("respond", 1, &["records of script were lost"]), "failed");
}

fn a_client_that_prints_nonsense_is_inconclusive() {
    assert_script("echo hello", 3, &["with `hello`"]);
}

fn a_client_that_crashes_during_the_experiment_is_inconclusive_with_its_redacted_last_lines() {
    let script = format!(r#"[ $count = 150 ] && echo "cannot use $WORD" >&2 && exit 7; {STORE}"#);
    assert_script(&script, 3, &["it ended (exit status: 7)", "its last lines: cannot use"]);
}

fn a_client_that_hangs_during_the_experiment_is_inconclusive() {
    let script = format!("[ $count = 150 ] && echo waiting >&2 && sleep 600; {STORE}");
    assert_rechecked(&assert_script(&script, 3, &["within 30s; its last lines: waiting"]), "inconclusive");
}

fn assert_example(overlay: &str, code: i32, texts: &[&str]) -> Place {
    static ARCHIVE: LazyLock<String> = LazyLock::new(|| {
        let archive = format!("{}/mongodb.tar", env!("CARGO_TARGET_TMPDIR"));
        tokio::runtime::Runtime::new().unwrap().block_on(apt::install(&["mmdebstrap"])).unwrap();
        assert!(Command::new(in_harness("../docs/mongodb/build-image")).arg(&archive).status().unwrap().success());
        archive
    });
    live_test::require_root();
    let example = in_harness("../docs/mongodb").display().to_string();
    let schedule = format!("{example}/partition.yaml");
    let place = Place::new();
    let run = ["run", &example, "--overlay", overlay, "--schedule", &schedule, "--image-archive", &ARCHIVE];
    assert_says(&place.gauntlet(&[&run[..], &["--verbose"]].concat()), code, texts);
    place
}

fn writes_of_a_majority_survive_a_partition_of_the_primary() {
    // An outage shows that the partition hit the primary, since isolating another member causes none.
    assert_rechecked(&assert_example("majority", 0, &["tolerated outage (documents)"]), "passed");
}

fn writes_of_one_member_are_rolled_back_after_a_partition_of_the_primary() {
    assert_rechecked(&assert_example("w1", 1, &["records of documents were lost"]), "failed");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        a_client_that_stores_nothing_fails,
        a_client_that_prints_nonsense_is_inconclusive,
        #[slow]
        a_client_that_crashes_during_the_experiment_is_inconclusive_with_its_redacted_last_lines,
        #[slow]
        a_client_that_hangs_during_the_experiment_is_inconclusive,
        #[slow]
        writes_of_a_majority_survive_a_partition_of_the_primary,
        #[slow]
        writes_of_one_member_are_rolled_back_after_a_partition_of_the_primary,
    ]
}
