//! Tests that Gauntlet finds defects in an application's code. Each patch in `tests/programs/defects` plants a defect
//! in the example service, and names the check that must find it.

use crate::support::{Ended, Place, finish, in_harness};
use live_test::Test;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;
use test_servers::stdout_of;

/// The scenarios that find the defects, and one scenario that stops a node.
const SCENARIOS: &str = "dependency,dns.outage,disk.full,pod.kill,release.restart,node.loss";

/// A Docker image of the example service. The image is removed on drop.
struct Image(String);

impl Image {
    fn build(place: &Place, tag: &str, patch: Option<&Path>) -> Self {
        let directory = place.path("example");
        stdout_of(Command::new("cp").arg("-r").arg(in_harness("../docs/example")).arg(&directory));
        if let Some(patch) = patch {
            stdout_of(Command::new("patch").args(["--strip=1", "--input"]).arg(patch).current_dir(&directory));
        }
        let compile = "--edition 2024 -C target-feature=+crt-static -o visits main.rs";
        let name = format!("visits:{tag}");
        stdout_of(Command::new("rustc").args(compile.split(' ')).current_dir(&directory));
        stdout_of(Command::new("docker").args(["build", "--tag", &name]).arg(&directory));
        Self(name)
    }
}

impl Drop for Image {
    fn drop(&mut self) {
        let _ = Command::new("docker").args(["rmi", &self.0]).output();
    }
}

/// Returns how the run has ended, and the ids of its failed checks.
fn run(tag: &str, patch: Option<&Path>, arguments: &[&str]) -> (Ended, Vec<String>) {
    live_test::require_root();
    live_test::require_program("docker");
    live_test::require_program("patch");
    let place = Place::new();
    let image = Image::build(&place, tag, patch);
    let mut command = place.command(&["run", "--image", &format!("visits={}", image.0)]);
    command.arg(in_harness("tests/programs")).args(arguments).arg("--report").arg(place.path("reports"));
    let ended = finish(&mut command);
    (ended, broken_checks(&place.path("reports")))
}

fn broken_checks(reports: &Path) -> Vec<String> {
    let runs = std::fs::read_dir(reports).into_iter().flatten().flatten();
    let events: String = runs.filter_map(|run| std::fs::read_to_string(run.path().join("events.jsonl")).ok()).collect();
    let events: Vec<Value> = events.lines().map(|line| serde_json::from_str(line).expect("an event")).collect();
    let checks = events.iter().filter_map(|event| event["observations"]["checks"].as_array()).flatten();
    checks
        .filter(|check| check["outcome"] == "failed")
        .filter_map(|check| check["id"].as_str())
        .map(str::to_owned)
        .collect()
}

fn planted(patch: PathBuf) -> Test {
    let text = std::fs::read_to_string(&patch).expect("the patch is readable");
    let field =
        |name| text.lines().find_map(|line| line.strip_prefix(name)).expect("the patch has its header").to_owned();
    let check = field("Check: ");
    let overlay = field("Overlay: ");
    let name = patch.file_stem().expect("it has a name").to_string_lossy().into_owned();
    Test::new(module_path!(), &format!("{name} is found by {check}"), move || {
        let (scenario, _) = check.split_once('/').expect("the id of a check begins with its scenario");
        let (Ended { code, stdout, stderr }, failed) =
            run(&name, Some(&patch), &["--overlay", &overlay, "--only", scenario]);
        assert!(code == 1 && failed.contains(&check), "exit code {code}, failed: {failed:?}\n{stdout}{stderr}");
    })
}

fn the_correct_service_passes() {
    run("correct", None, &["--only", SCENARIOS]).0.assert_code(0);
}

/// These tests run alone, because Docker builds change the host's network, and other tests assert that it is unchanged.
pub fn tests() -> Vec<Test> {
    let entries = std::fs::read_dir(in_harness("tests/programs/defects")).expect("the directory is there");
    let mut patches: Vec<PathBuf> = entries.map(|entry| entry.expect("the directory is readable").path()).collect();
    patches.sort();
    let correct = live_test::tests![the_correct_service_passes];
    patches.into_iter().map(planted).chain(correct).map(|test| test.slow().alone()).collect()
}
