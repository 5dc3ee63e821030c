//! The CI workflows are consistent with the README, with each other and with the known Kubernetes versions, and the CLI
//! accepts the arguments that they pass. The shell steps of the action run here with a fake program.

#[allow(dead_code)] // not every test uses all of it
mod support;

use gauntlet_core::yaml;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use support::{Ended, Place, ended};

const ACTION: &str = ".github/actions/run/action.yml";
const QUALIFY: &str = ".github/workflows/qualify.yml";
const NIGHTLY: &str = ".github/workflows/nightly.yml";

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

fn text(file: &str) -> String {
    std::fs::read_to_string(root().join(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
}

fn parsed(file: &str) -> Value {
    yaml::parse(file, &text(file)).unwrap_or_else(|problem| panic!("{problem}"))
}

fn keys(value: &Value) -> BTreeSet<String> {
    value.as_object().map(|map| map.keys().cloned().collect()).unwrap_or_default()
}

fn without(mut names: BTreeSet<String>, left_out: &[&str]) -> BTreeSet<String> {
    for name in left_out {
        assert!(names.remove(*name), "there is no `{name}`");
    }
    names
}

/// All steps of all jobs. A job that calls a workflow has none.
fn steps(workflow: &Value) -> Vec<Value> {
    let jobs = workflow["jobs"].as_object().expect("a workflow has jobs");
    jobs.values().filter_map(|job| job["steps"].as_array()).flatten().cloned().collect()
}

/// The inputs that each step of a workflow passes to the action.
fn given(workflow: &Value) -> Vec<Value> {
    let uses_it = |step: &&Value| step["uses"].as_str().is_some_and(|uses| uses.ends_with(".github/actions/run"));
    steps(workflow).iter().filter(uses_it).map(|step| step["with"].clone()).collect()
}

fn workflows() -> Vec<String> {
    let folder = root().join(".github/workflows");
    let files = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    files.map(|file| file.strip_prefix(root()).unwrap().display().to_string()).collect()
}

/// The arguments that a script line passes to `gauntlet`: directly, in a container of its image, or through
/// `.ci/debian`.
fn arguments(line: &str) -> Option<Vec<&str>> {
    let (first, rest) = if let Some(rest) = line.strip_prefix("gauntlet ") {
        (None, rest)
    } else if line.starts_with("docker run ") {
        (None, line.split_once("$TAG\" ")?.1)
    } else {
        (Some("run"), line.split_once(".ci/debian ")?.1.split_once("/gauntlet ")?.1)
    };
    Some(first.into_iter().chain(rest.split_whitespace()).collect())
}

fn inputs_of_the_action() -> BTreeSet<String> {
    keys(&parsed(ACTION)["inputs"])
}

#[test]
fn every_workflow_has_steps_and_read_only_contents_permission() {
    let workflows = workflows();
    assert!(workflows.len() >= 4, "the workflows were not found");
    for name in workflows {
        let workflow = parsed(&name);
        assert_eq!(workflow["permissions"]["contents"], "read", "{name}");
        assert!(!steps(&workflow).is_empty(), "{name}");
    }
}

#[test]
fn continuous_integration_ends_with_the_test_command_of_the_readme() {
    let readme = text("README.md");
    let command = readme.lines().find(|line| line.starts_with("cargo test")).expect("the README has a test command");
    let command = command.split('#').next().unwrap_or_default().trim();
    let script = text(".ci/run");
    assert_eq!(script.lines().last(), Some(command));
    let runs_it = |step: &Value| step["run"].as_str().is_some_and(|run| run.ends_with("bash .ci/run"));
    assert!(steps(&parsed(".github/workflows/ci.yml")).iter().any(runs_it));
}

#[test]
fn the_cli_accepts_the_arguments_in_workflows() {
    let place = Place::new();
    let scripts: Vec<String> = workflows()
        .iter()
        .flat_map(|file| steps(&parsed(file)))
        .filter_map(|step| step["run"].as_str().map(str::to_owned))
        .collect();
    let commands: Vec<Vec<&str>> = scripts
        .iter()
        .flat_map(|script| script.lines())
        .filter_map(|line| arguments(line.trim().trim_start_matches("sudo ")))
        .collect();
    assert!(commands.len() >= 3, "the workflows run the program in a release and at night: {commands:?}");
    for mut command in commands {
        if command[0] == "run" {
            // It finds the deployment and the scenarios, and starts nothing.
            command.push("--list");
        }
        let ended = place.gauntlet(&command);
        assert!(ended.code == 0 && !ended.stdout.is_empty(), "{command:?}: {}", ended.stderr);
    }
}

/// A folder in which the action finds a `gauntlet` that prints its arguments, and a `sudo` that refuses.
fn runner() -> Place {
    let place = Place::new();
    // A child writes them: a file that this process has had open for writing may be busy when it is executed.
    let script = r#"mkdir -p gauntlet/bin && cd gauntlet/bin && ln -s /bin/false sudo
        printf '%s\n' '#!/bin/sh' 'printf "%s|" "$@"' > gauntlet && chmod +x gauntlet"#;
    assert!(Command::new("sh").args(["-ec", script]).current_dir(place.folder.path()).status().unwrap().success());
    place
}

/// Runs a shell step of the action, with the defaults for the other inputs.
fn action_step(place: &Place, step: &str, inputs: &[(&str, &str)]) -> Ended {
    let mut command = Command::new("bash");
    command.arg(root().join(".github/actions/run/steps.sh")).arg(step).current_dir(place.folder.path());
    for (name, input) in parsed(ACTION)["inputs"].as_object().expect("the action has inputs") {
        let value = inputs.iter().find(|it| it.0 == name.as_str()).map(|it| it.1);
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

#[test]
fn the_action_passes_its_arguments_unexpanded() {
    for (command, args, shard, expected, output) in [
        (
            "run",
            "'my app'\n--accept \"a=$(id); *\"",
            "",
            "run|my app|--accept|a=$(id); *|--report|out|--summary|summary|",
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

#[test]
fn the_action_refuses_invalid_inputs() {
    for wrong in [("args", ""), ("args", "app 'open"), ("shard", "2"), ("command", "walk")] {
        assert_eq!(action_step(&runner(), "plan", &[wrong, ("args", "app")]).code, 2, "{wrong:?}");
    }
}

#[test]
fn the_history_of_the_action_drops_its_oldest_run() {
    let place = runner();
    let earlier = (0..30).map(|night| format!("gauntlet/history/{night}"));
    for (folder, second) in earlier.chain(["gauntlet-reports/new".to_owned()]).zip(1..) {
        std::fs::create_dir_all(place.path(&folder)).unwrap();
        let events = std::fs::File::create(place.path(&folder).join("events.jsonl")).unwrap();
        events.set_modified(std::time::UNIX_EPOCH + std::time::Duration::from_secs(second)).unwrap();
    }
    let added = action_step(&place, "add_to_history", &[]);
    assert!(added.stdout.starts_with("history|./gauntlet/history|"), "{}", added.stderr);
    assert_known(&added.stdout);
    let has = |run: &str| place.path("gauntlet/history").join(run).join("events.jsonl").is_file();
    assert_eq!(["0", "1", "new"].map(has), [false, true, true]);
}

#[test]
fn tests_of_ordinary_users_get_user_namespaces() {
    for file in [".github/workflows/ci.yml", NIGHTLY] {
        for (name, job) in parsed(file)["jobs"].as_object().expect("a workflow has jobs") {
            let steps = job["steps"].as_array().cloned().unwrap_or_default();
            let first = |words: &str| steps.iter().position(|step| step["run"].to_string().contains(words));
            if let Some(tests) = first("GAUNTLET_REQUIRE_ALL") {
                let allowed = first("kernel.apparmor_restrict_unprivileged_userns=0");
                assert!(allowed.is_some_and(|allowed| allowed < tests), "{file}: {name}");
            }
        }
    }
}

#[test]
fn every_input_of_the_action_is_used() {
    let action = text(ACTION);
    for input in inputs_of_the_action() {
        assert!(action.contains(&format!("inputs.{input} ")), "`{input}` is not used");
    }
}

#[test]
fn workflows_pass_only_inputs_that_the_action_has() {
    let passed = |file: &str| -> BTreeSet<String> { given(&parsed(file)).iter().flat_map(keys).collect() };
    assert_eq!(passed(QUALIFY), without(inputs_of_the_action(), &["report"]));
    assert!(passed(NIGHTLY).is_subset(&inputs_of_the_action()));
}

#[test]
fn nightly_runs_have_shards_and_a_history() {
    let (nightly, known) = (parsed(NIGHTLY), keys(&parsed(QUALIFY)["on"]["workflow_call"]["inputs"]));
    for name in ["overlays", "official-images", "run"] {
        let job = &nightly["jobs"][name];
        assert_eq!(job["uses"], format!("./{QUALIFY}"));
        let passed = keys(&job["with"]);
        assert!(passed.is_subset(&known) && passed.contains("shards") && passed.contains("history"), "{name}");
    }
}

#[test]
fn nightly_runs_all_known_versions() {
    let workflow = parsed(NIGHTLY);
    let matrix = &workflow["jobs"]["run"]["strategy"]["matrix"];
    let listed: BTreeSet<String> =
        matrix["kubernetes"].as_array().expect("a list").iter().map(|it| it.as_str().unwrap().to_owned()).collect();
    assert_eq!(listed, keys(&parsed("kind/images.yaml")["versions"]));
    let more = matrix["include"].as_array().expect("a list");
    let configs = more.iter().map(|it| &it["kind-config"]).chain(matrix["kind-config"].as_array().expect("a list"));
    for config in configs {
        let config = config.as_str().expect("a name");
        assert!(root().join("kind").join(format!("{config}.yaml")).is_file(), "no configuration is called `{config}`");
    }
    assert!(more.iter().all(|it| listed.contains(it["kubernetes"].as_str().unwrap_or_default())), "{more:?}");
}

/// Whether a file has tests that run only on request.
fn has_slow_tests(file: &Path) -> bool {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    text.lines().any(|line| line.trim() == "live_test::only_when_asked();")
}

#[test]
fn nightly_runs_the_slow_tests() {
    let files = |folder: &Path| -> Vec<PathBuf> {
        std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
    };
    let mut programs = files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests"));
    programs.retain(|path| has_slow_tests(path) || files(path).iter().any(|file| has_slow_tests(file)));
    assert!(programs.len() >= 2, "{programs:?}");
    let steps = steps(&parsed(NIGHTLY));
    let scripts: Vec<&str> = steps.iter().filter_map(|step| step["run"].as_str()).collect();
    for program in programs {
        let option = format!("--test {} ", program.file_stem().expect("a name").display());
        let runs_it = |script: &&str| script.contains(&option) && script.contains("-- --include-ignored");
        assert!(scripts.iter().any(runs_it), "no nightly step runs the slow tests of {}", program.display());
    }
}

#[test]
fn verdicts_are_published_where_systems_are_run() {
    let publishes = |step: &Value| {
        let uses = step["uses"].as_str().unwrap_or_default();
        uses.starts_with("mikepenz/action-junit-report@")
            && step["if"].as_str().is_some_and(|condition| condition.starts_with("always()"))
            && step["with"]["report_paths"] == "gauntlet-reports/*/junit.xml"
    };
    for job in ["run", "merge"] {
        assert!(parsed(QUALIFY)["jobs"][job]["steps"].as_array().expect("a list").iter().any(publishes), "{job}");
    }
    assert_eq!(parsed(ACTION)["inputs"]["report"]["default"], "gauntlet-reports");
}

#[test]
fn the_package_loads_its_apparmor_profile_only_where_the_parser_knows_its_rules() {
    let text = |file: &str| std::fs::read_to_string(root().join(file)).unwrap();
    let (profile, package) = (text("packaging/apparmor"), text("packaging/deb"));
    let abi = profile.lines().find_map(|line| line.strip_prefix("abi <")?.strip_suffix(">,")).unwrap();
    let condition = format!("[ -e /etc/apparmor.d/{abi} ]; then\n  cp /usr/share/gauntlet/apparmor");
    assert!(package.contains(&condition), "{condition}");
}

#[test]
fn a_release_is_tried_as_users_get_it() {
    let steps = steps(&parsed(".github/workflows/release.yml"));
    let scripts: Vec<&str> = steps.iter().filter_map(|step| step["run"].as_str()).collect();
    let says = |words: &str| scripts.iter().any(|script| script.contains(words));
    assert!(says("apt-get install --yes --no-install-recommends ./packages/gauntlet_*.deb"), "{scripts:#?}");
    assert!(says("cd /\ngauntlet list --system cordum"), "{scripts:#?}");
    assert!(says("docker run --rm --privileged"), "{scripts:#?}");
    for file in ["packaging/deb", "packaging/Dockerfile", "kind/Dockerfile"] {
        assert!(says(file) && root().join(file).is_file(), "{file}");
    }
}

#[test]
fn every_night_all_bundled_systems_are_audited() {
    let workflow = parsed(NIGHTLY);
    for job in ["audit", "merge-audit"] {
        let audited = workflow["jobs"][job]["strategy"]["matrix"]["system"].as_array().expect("a list");
        let audited: BTreeSet<String> = audited.iter().map(|it| it.as_str().unwrap().to_owned()).collect();
        assert_eq!(audited, gauntlet_systems::names().unwrap().into_iter().collect(), "{job}");
    }
}

/// Overlays that follow their document to the letter and are meant to fail, with the reason.
const FAILING_OVERLAYS: [(&str, &str); 3] = [
    (
        "gorax/printed",
        "its policy blocks the ingress, scrapes, DNS and the database; scenarios/tests/e2e.rs asserts that",
    ),
    ("guestbook/tutorial", "it has the findings 1 to 5, such as a Redis without a volume"),
    ("kosmos/printed", "its policies block DNS, scrapes and the route; scenarios/tests/e2e.rs asserts that"),
];

#[test]
fn every_night_all_bundled_overlays_are_run() {
    let workflow = parsed(NIGHTLY);
    let matrix = workflow["jobs"]["overlays"]["strategy"]["matrix"]["include"].as_array().expect("a list");
    let name = |it: &Value| format!("{}/{}", it["system"].as_str().unwrap(), it["overlay"].as_str().unwrap());
    let listed: BTreeSet<String> = matrix.iter().map(name).collect();
    let mut bundled = BTreeSet::new();
    for system in gauntlet_systems::names().unwrap() {
        let contract = gauntlet_systems::load(&system, &scenarios::registry::sections()).unwrap().contract;
        bundled.extend(contract.overlays.keys().map(|overlay| format!("{system}/{overlay}")));
    }
    assert_eq!(listed, without(bundled, &FAILING_OVERLAYS.map(|(overlay, _)| overlay)));
}
