//! Tests the GitHub action. Its shell steps run against a fake `gauntlet`, and download releases from a local server.

use crate::support::http::Server;
use crate::support::{Ended, Place, assert_says, finish, root, text_of};
use gauntlet_manifests::yaml;
use serde_json::Value;
use std::path::PathBuf;
use std::process::Command;

const ACTION: &str = ".github/actions/run/action.yml";

pub fn parsed(file: &str) -> Value {
    yaml::parse(file, &text_of(file)).unwrap_or_else(|problem| panic!("{problem}"))
}

/// A directory in which the action finds a `gauntlet` that prints its arguments, and a `sudo` that refuses.
fn runner() -> Place {
    let place = Place::new();
    // Write the script from a child process. If this process wrote it, a concurrent fork could inherit the open file,
    // and executing the script would fail with "Text file busy".
    let script = r#"mkdir -p gauntlet/bin && cd gauntlet/bin && ln -s /bin/false sudo
        printf '%s\n' '#!/bin/sh' 'printf "%s|" "$@"' > gauntlet && chmod +x gauntlet"#;
    shell(&place, script);
    place
}

fn shell(place: &Place, script: &str) {
    assert!(Command::new("sh").args(["-ec", script]).current_dir(place.directory.path()).status().unwrap().success());
}

/// Runs a shell step of the action, with the defaults for the other inputs.
fn action_step(place: &Place, step: &str, inputs: &[(&str, &str)]) -> Ended {
    finish(&mut step_command(place, step, inputs))
}

fn step_command(place: &Place, step: &str, inputs: &[(&str, &str)]) -> Command {
    let mut command = Command::new("bash");
    command.arg(root().join(".github/actions/run/steps.sh")).arg(step).current_dir(place.directory.path());
    for (name, input) in parsed(ACTION)["inputs"].as_object().expect("the action has inputs") {
        let value = inputs.iter().find(|input| input.0 == name.as_str()).map(|input| input.1);
        command.env(format!("INPUT_{}", name.to_uppercase()), value.or(input["default"].as_str()).unwrap_or_default());
    }
    command.env("PATH", format!("{}:/usr/bin:/bin", place.path("gauntlet/bin").display()));
    command.envs([("RUNNER_TEMP", "."), ("CLUSTER", "embedded"), ("GITHUB_PATH", "path")]);
    command.envs([("GITHUB_OUTPUT", "outputs"), ("GITHUB_STEP_SUMMARY", "summary")]);
    command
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
        ("run", "", "", "run|--report|out|--summary|summary|", "cluster=embedded"),
        ("merge", "", "", "merge|./gauntlet/shards|--report|out|--summary|summary|", "artifact=gauntlet"),
    ] {
        let place = runner();
        let inputs = [("command", command), ("args", args), ("shard", shard), ("report", "out")];
        action_step(&place, "plan", &inputs).assert_code(0);
        let outputs = std::fs::read_to_string(place.path("outputs")).unwrap();
        assert!(outputs.lines().any(|line| line == output), "{outputs}");
        assert_eq!(action_step(&place, "run", &inputs).stdout, expected);
        assert_known(expected);
    }
}

/// This `sudo` keeps no variable, whatever its options say, and logs its arguments.
fn the_action_keeps_the_environment_of_the_job_under_any_sudo() {
    let place = runner();
    let script = r#"cd gauntlet/bin && rm sudo
        printf '%s\n' '#!/bin/sh' 'echo "$@" >> sudo.log' 'while [ "${1#-}" != "$1" ]; do shift; done' \
            'exec env -i PATH=/usr/bin:/bin USER=root "$@"' > sudo
        printf '%s\n' '#!/bin/sh' 'echo 1001' > id
        printf '%s\n' '#!/bin/bash' 'exec env' > gauntlet
        chmod +x sudo id"#;
    shell(&place, script);
    assert_eq!(action_step(&place, "plan", &[]).code, 0);
    for step in ["run", "clean"] {
        let mut command = step_command(&place, step, &[]);
        command.env("HOME", place.path("home")).env("USER", "runner");
        command.env("REGISTRY_KEY", "two 'secret'\nlines").env("dashed-name", "$HOME");
        let expected = ["REGISTRY_KEY=two 'secret'\nlines\n", "dashed-name=$HOME\n", "gauntlet/bin:", "USER=root\n"];
        assert_says(&finish(&mut command), 0, &expected);
    }
    assert!(!std::fs::read_to_string(place.path("sudo.log")).unwrap().contains("secret"));
}

fn the_action_refuses_invalid_inputs() {
    for wrong in [("args", "app 'open"), ("shard", "2"), ("command", "walk")] {
        assert_eq!(action_step(&runner(), "plan", &[wrong, ("args", "app")]).code, 2, "{wrong:?}");
    }
}

fn the_action_refuses_a_report_directory_that_the_repository_has_prepared() {
    live_test::require_program("git");
    for script in ["ln -s /etc out", "mkdir -p out/reports && ln -s /etc out/reports/a && git init -q && git add out"] {
        let place = runner();
        shell(&place, script);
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

fn the_outputs_of_the_action_describe_the_run() {
    let reports = "report-directory=out/new\njunit-file=out/new/junit.xml\n";
    for (code, verdict, expected_reports) in
        [(0, "passed", reports), (1, "failed", reports), (3, "inconclusive", reports), (2, "inconclusive", "")]
    {
        let place = runner();
        place.write("out/earlier/junit.xml", "");
        let writes = if expected_reports.is_empty() { "" } else { "mkdir out/new; touch out/new/junit.xml" };
        shell(&place, &format!("printf '%s\\n' '#!/bin/sh' '{writes}' 'exit {code}' > gauntlet/bin/gauntlet"));
        assert_eq!(action_step(&place, "plan", &[("report", "out")]).code, 0);
        assert_eq!(action_step(&place, "run", &[("report", "out")]).code, code);
        let outputs = std::fs::read_to_string(place.path("outputs")).unwrap();
        assert!(outputs.ends_with(&format!("exit-code={code}\nverdict={verdict}\n{expected_reports}")), "{outputs}");
    }
}

/// Serves the files below a directory on loopback, and returns the server's URL.
fn serve(directory: PathBuf) -> String {
    let answer = move |path: &str, _: &str| match std::fs::read(directory.join(path.trim_start_matches('/'))) {
        Ok(body) => ("200 OK".to_owned(), body),
        Err(_) => ("404 Not Found".to_owned(), vec![]),
    };
    Server::start(answer).url
}

/// A script that packs the fake `gauntlet` into release archives, with the file names that `packaging/release` uses.
const RELEASE: &str = r#"mkdir -p "$release"
    for archive in gauntlet-linux-amd64.tar.gz gauntlet-linux-arm64.tar.gz; do
      tar --create --gzip --file "$release/$archive" --directory gauntlet/bin gauntlet
      (cd "$release" && sha256sum "$archive" > "$archive.sha256")
    done
    rm gauntlet/bin/gauntlet
    cd "$release""#;

fn the_action_installs_a_release_only_if_its_checksum_matches() {
    live_test::require_program("curl");
    let current = concat!("v", env!("CARGO_PKG_VERSION"));
    for (version, damage, code, expected) in [
        ("", "", 0, "--version|"),
        (current, "", 0, "--version|"),
        (current, "for archive in *.gz; do echo >> $archive; done", 2, "does not match its published checksum"),
        (current, "rm *.sha256", 2, "cannot download"),
        ("v0.0.0", "", 2, "cannot download"),
        ("../main", "", 2, "'version' must be a release"),
    ] {
        let place = runner();
        shell(&place, &format!("release=server/owner/name/releases/download/{current}\n{RELEASE}\n{damage}"));
        let mut step = step_command(&place, "install_release", &[("version", version), ("repository", "owner/name")]);
        step.env("GITHUB_SERVER_URL", serve(place.path("server"))).env("no_proxy", "127.0.0.1");
        assert_says(&finish(&mut step), code, &[expected]);
        assert_eq!(place.path("gauntlet/bin/gauntlet").exists(), code == 0, "{version} {damage}");
    }
}

/// The owner of an action can move a tag to other code, but cannot change a commit.
fn other_actions_are_pinned_to_a_commit_with_the_version_in_a_comment() {
    let workflows = std::fs::read_dir(root().join(".github/workflows")).unwrap();
    for file in workflows.map(|entry| entry.unwrap().path()).chain([root().join(ACTION)]) {
        let text = std::fs::read_to_string(&file).unwrap();
        let used = text.lines().filter_map(|line| line.trim_start_matches([' ', '-']).strip_prefix("uses: "));
        for action in used.filter(|action| !action.starts_with("./")) {
            let pinned = action.split_once('@').and_then(|(_, reference)| reference.split_once(" # v"));
            let commit = pinned.map_or("", |(commit, _)| commit);
            let is_commit = commit.len() == 40 && commit.bytes().all(|digit| digit.is_ascii_hexdigit());
            assert!(is_commit, "{}: {action}", file.display());
        }
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        the_action_passes_its_arguments_unexpanded,
        the_action_keeps_the_environment_of_the_job_under_any_sudo,
        the_action_refuses_invalid_inputs,
        the_action_refuses_a_report_directory_that_the_repository_has_prepared,
        the_history_of_the_action_drops_its_oldest_run,
        the_outputs_of_the_action_describe_the_run,
        the_action_installs_a_release_only_if_its_checksum_matches,
        other_actions_are_pinned_to_a_commit_with_the_version_in_a_comment,
    ]
}
