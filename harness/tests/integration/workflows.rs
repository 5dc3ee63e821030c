//! The shell steps of the action run with a fake program, and the CLI accepts the arguments that they pass.

use crate::support::{Ended, Place, ended, root};
use gauntlet_core::yaml;
use serde_json::Value;
use std::process::Command;

const ACTION: &str = ".github/actions/run/action.yml";

fn text(file: &str) -> String {
    std::fs::read_to_string(root().join(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
}

fn parsed(file: &str) -> Value {
    yaml::parse(file, &text(file)).unwrap_or_else(|problem| panic!("{problem}"))
}

/// A directory in which the action finds a `gauntlet` that prints its arguments, and a `sudo` that refuses.
fn runner() -> Place {
    let place = Place::new();
    // A child writes them: a file that this process has had open for writing may be busy when it is executed.
    let script = r#"mkdir -p gauntlet/bin && cd gauntlet/bin && ln -s /bin/false sudo
        printf '%s\n' '#!/bin/sh' 'printf "%s|" "$@"' > gauntlet && chmod +x gauntlet"#;
    assert!(Command::new("sh").args(["-ec", script]).current_dir(place.directory.path()).status().unwrap().success());
    place
}

/// Runs a shell step of the action, with the defaults for the other inputs.
fn action_step(place: &Place, step: &str, inputs: &[(&str, &str)]) -> Ended {
    let mut command = Command::new("bash");
    command.arg(root().join(".github/actions/run/steps.sh")).arg(step).current_dir(place.directory.path());
    for (name, input) in parsed(ACTION)["inputs"].as_object().expect("the action has inputs") {
        let value = inputs.iter().find(|input| input.0 == name.as_str()).map(|input| input.1);
        command.env(format!("INPUT_{}", name.to_uppercase()), value.or(input["default"].as_str()).unwrap_or_default());
    }
    command.env("PATH", format!("{}:/usr/bin:/bin", place.path("gauntlet/bin").display()));
    command.envs([("RUNNER_TEMP", "."), ("CLUSTER", "embedded"), ("GITHUB_PATH", "path")]);
    command.envs([("GITHUB_OUTPUT", "outputs"), ("GITHUB_STEP_SUMMARY", "summary")]);
    ended(command.output().expect("bash starts"))
}

/// Asserts that the CLI has the command and the options that the fake program has printed.
fn assert_known(printed: &str) {
    let help = Place::new().gauntlet(&[printed.split('|').next().unwrap_or_default(), "--help"]).stdout;
    for option in printed.split('|').filter(|word| word.starts_with("--")) {
        assert!(help.split_whitespace().any(|word| word == option), "{printed}: there is no {option}");
    }
}

fn the_action_passes_its_arguments_unexpanded() {
    for (command, args, shard, expected, output) in [
        (
            "run",
            "'my app'\n--expect-failure \"a=$(id); *\"",
            "",
            "run|my app|--expect-failure|a=$(id); *|--report|out|--summary|summary|",
            "cluster=embedded",
        ),
        ("run", "app --cluster kind", "2/4", "run|app|--cluster|kind|--report|out|--shard|2/4|", "cluster=kind"),
        ("audit", "shop", "2/4", "audit|shop|--report|out|--shard|2/4|", "artifact=gauntlet.shard-2"),
        ("merge", "", "", "merge|./gauntlet/shards|--report|out|--summary|summary|", "artifact=gauntlet"),
    ] {
        let place = runner();
        let inputs = [("command", command), ("args", args), ("shard", shard), ("report", "out")];
        let planned = action_step(&place, "plan", &inputs);
        assert_eq!(planned.code, 0, "{}", planned.stderr);
        let outputs = std::fs::read_to_string(place.path("outputs")).unwrap();
        assert!(outputs.lines().any(|line| line == output), "{outputs}");
        assert_eq!(action_step(&place, "run", &inputs).stdout, expected);
        assert_known(expected);
    }
}

fn the_action_refuses_invalid_inputs() {
    for wrong in [("args", ""), ("args", "app 'open"), ("shard", "2"), ("command", "walk")] {
        assert_eq!(action_step(&runner(), "plan", &[wrong, ("args", "app")]).code, 2, "{wrong:?}");
    }
}

fn the_action_refuses_a_report_directory_that_the_repository_has_prepared() {
    live_test::require_program("git");
    for script in ["ln -s /etc out", "mkdir -p out/reports && ln -s /etc out/reports/a && git init -q && git add out"] {
        let place = runner();
        assert!(
            Command::new("sh").args(["-ec", script]).current_dir(place.directory.path()).status().unwrap().success()
        );
        assert_eq!(action_step(&place, "plan", &[("args", "app"), ("report", "out/reports")]).code, 2, "{script}");
    }
}

fn the_history_of_the_action_drops_its_oldest_run() {
    let place = runner();
    let earlier = (0..30).map(|night| format!("gauntlet/history/{night}"));
    for (directory, second) in earlier.chain(["gauntlet-reports/new".to_owned()]).zip(1..) {
        std::fs::create_dir_all(place.path(&directory)).unwrap();
        let events = std::fs::File::create(place.path(&directory).join("events.jsonl")).unwrap();
        events.set_modified(std::time::UNIX_EPOCH + std::time::Duration::from_secs(second)).unwrap();
    }
    let added = action_step(&place, "add_to_history", &[]);
    assert!(added.stdout.starts_with("history|./gauntlet/history|"), "{}", added.stderr);
    assert_known(&added.stdout);
    let has = |run: &str| place.path("gauntlet/history").join(run).join("events.jsonl").is_file();
    assert_eq!(["0", "1", "new"].map(has), [false, true, true]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        the_action_passes_its_arguments_unexpanded,
        the_action_refuses_invalid_inputs,
        the_action_refuses_a_report_directory_that_the_repository_has_prepared,
        the_history_of_the_action_drops_its_oldest_run,
    ]
}
