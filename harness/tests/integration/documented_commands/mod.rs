//! Runs the `$ gauntlet …` commands in the `console` blocks of README.md and `docs/`, and compares what they print with
//! what the pages show. Each distinct command is one test, however many pages show it.

mod examples;
mod output;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use live_test::Test;

use self::examples::{Example, examples_in, starts_cluster};
use crate::support::{Place, Retained, copy_directory, finish, markdown_files, root};

/// The directories that have the inputs of the commands.
const INPUTS: [&str; 3] = ["docs", "scenarios", "harness/tests"];

/// Runs a command with a shell, and returns standard output and standard error in the order in which they were written.
/// The command runs in a copy of the inputs, so that it prints the paths that a user sees and leaves no files behind.
fn output_of(command: &str) -> String {
    let place = Place::new();
    let _retained = Retained(&place);
    let checkout = place.path("gauntlet");
    for directory in INPUTS {
        copy_directory(&root().join(directory), &checkout.join(directory));
    }
    // This marks the top of the repository, below which kustomize and Helm may read.
    std::fs::create_dir(checkout.join(".git")).unwrap();
    let mut shell = Command::new("sh");
    shell
        .arg("-c")
        .arg(format!("exec 2>&1; gauntlet() {{ \"$0\" \"$@\"; }}; {command}"))
        .arg(env!("CARGO_BIN_EXE_gauntlet"))
        .current_dir(checkout)
        .env("GAUNTLET_STATE_DIR", place.path("state"))
        .env("GAUNTLET_PULL", "never")
        .env_remove("RUST_LOG");
    finish(&mut shell).stdout
}

fn assert_prints_what_is_shown(command: &str, examples: &[(PathBuf, Example)]) {
    if starts_cluster(command) {
        live_test::require_root();
    }
    let printed = output_of(command);
    let mismatch = |(page, example): &(PathBuf, Example)| {
        let problem = output::compare(&example.output, &printed).err()?;
        Some(format!("{}:{}: {problem}", page.display(), example.line))
    };
    let mismatches: Vec<String> = examples.iter().filter_map(mismatch).collect();
    assert!(mismatches.is_empty(), "{}\n\n`{command}` printed:\n{printed}", mismatches.join("\n\n"));
}

/// Each command, with the pages that show it.
fn examples_by_command(root: &Path) -> BTreeMap<String, Vec<(PathBuf, Example)>> {
    let mut commands: BTreeMap<String, Vec<(PathBuf, Example)>> = BTreeMap::new();
    for file in markdown_files(&root.join("docs")).into_iter().chain([root.join("README.md")]) {
        let page = file.strip_prefix(root).unwrap();
        for example in examples_in(&std::fs::read_to_string(&file).unwrap_or_default()) {
            commands.entry(example.command.clone()).or_default().push((page.to_owned(), example));
        }
    }
    commands
}

fn the_documentation_has_commands_to_test() {
    assert!(!examples_by_command(&root()).is_empty());
}

fn test_of(command: String, examples: Vec<(PathBuf, Example)>) -> Test {
    let name = command.clone();
    let test = Test::new(module_path!(), &name, move || assert_prints_what_is_shown(&command, &examples));
    if starts_cluster(&name) { test.slow() } else { test }
}

pub fn tests() -> Vec<Test> {
    let commands = examples_by_command(&root()).into_iter().map(|(command, examples)| test_of(command, examples));
    let own = live_test::tests![the_documentation_has_commands_to_test];
    live_test::concat([commands.collect(), own, examples::tests(), output::tests()])
}
