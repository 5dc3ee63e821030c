//! Repository conventions that a test can check: allowed dependencies between crates, and a doc comment on every
//! module. [`dependencies`] checks third-party crates, [`documents`] the form of the documentation,
//! [`cycles`] imports between modules.

mod cycles;
mod dependencies;
mod documents;
mod layout;
mod nightly;
mod scenario_pages;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::support::{files_below, root, text_of};

/// The crates that have only data and pure functions.
const PURE_CRATES: [&str; 8] = [
    "harness/checks",
    "harness/embedded/api-formats",
    "harness/embedded/traffic",
    "harness/findings",
    "harness/histories",
    "harness/manifests",
    "harness/model",
    "harness/recording",
];

/// The crates of the harness from the bottom up. Each may depend only on those before it.
const LAYERS: [&str; 12] = [
    "findings",
    "histories",
    "manifests",
    "model",
    "recording",
    "checks",
    "machine",
    "cluster",
    "stores",
    "faults",
    "engine",
    "scenarios",
];

/// The directories with the sources of the scenarios, and of the stores that only they use.
const SCENARIO_SOURCES: [&str; 2] = ["harness/stores/src", "harness/scenarios/src"];

/// Names of our own crates that a manifest, or a part of it, depends on.
fn own_dependencies(manifest: &str) -> Vec<String> {
    let is_own = |name: &&str| {
        let is_listed = ["gauntlet", "stub-support", "test-servers"].contains(name);
        is_listed || ["gauntlet-", "embedded-"].iter().any(|start| name.starts_with(start)) || name.ends_with("-stubs")
    };
    let names = manifest.lines().filter_map(|line| line.split(['.', ' ', '=']).next());
    names.filter(is_own).map(str::to_owned).collect()
}

fn manifest(crate_directory: &str) -> String {
    text_of(&format!("{crate_directory}/Cargo.toml"))
}

fn crates_depend_only_on_what_the_architecture_allows() {
    let up_to = |top: &str| -> Vec<String> {
        let count = LAYERS.iter().position(|layer| *layer == top).unwrap() + 1;
        LAYERS[..count].iter().map(|layer| format!("gauntlet-{layer}")).collect()
    };
    // The directory, the highest layer that it may use, and the further crates.
    let layers = LAYERS.map(|layer| {
        let further: &[&str] = match layer {
            "manifests" => &["gauntlet-api-formats"],
            "machine" => &["embedded-sandbox", "embedded-transfer"],
            "cluster" => &["embedded-processes", "embedded-traffic", "embedded-transfer"],
            _ => &[],
        };
        (format!("harness/{layer}"), up_to(layer), further)
    });
    let others: [(&str, &str, &[&str]); 6] = [
        ("report", "checks", &[]),
        ("systems", "machine", &[]),
        ("agent", "recording", &["embedded-processes", "embedded-traffic", "embedded-transfer"]),
        ("cluster/providers/embedded", "cluster", &["gauntlet-embedded"]),
        ("cluster/providers/kind", "cluster", &["gauntlet-embedded"]),
        ("cluster/providers/kubeconfig", "cluster", &[]),
    ];
    let others = others.map(|(directory, top, further)| (format!("harness/{directory}"), up_to(top), further));
    let apart: [(&str, &[&str]); 11] = [
        // `embedded/traffic` defines network faults as plain data, so that all providers can share them.
        ("harness/embedded/traffic", &["gauntlet-api-formats"]),
        ("harness/embedded/processes", &[]),
        ("harness/embedded/api-formats", &[]),
        ("harness/embedded/sandbox", &[]),
        (
            "scenarios/stubs",
            &["gauntlet-agent", "cordum-stubs", "gorax-stubs", "kosmos-stubs", "nexus-stubs", "volundr-stubs"],
        ),
        ("scenarios/stubs/support", &["gauntlet-agent"]),
        ("scenarios/systems/cordum/stubs", &["gauntlet-agent", "stub-support"]),
        ("scenarios/systems/gorax/stubs", &["gauntlet-agent", "stub-support"]),
        ("scenarios/systems/kosmos/stubs", &["gauntlet-agent", "stub-support"]),
        ("scenarios/systems/nexus/stubs", &["gauntlet-agent", "stub-support"]),
        ("scenarios/systems/volundr/stubs", &["gauntlet-agent", "stub-support"]),
    ];
    let apart = apart.map(|(directory, further)| (directory.to_owned(), vec![], further));
    for (directory, below, further) in layers.into_iter().chain(others).chain(apart) {
        let is_allowed = |name: &String| below.contains(name) || further.contains(&name.as_str());
        let manifest = manifest(&directory);
        let (building, testing) = manifest.split_once("[dev-dependencies]").unwrap_or((&manifest, ""));
        for dependency in own_dependencies(building) {
            assert!(is_allowed(&dependency), "{directory} must not depend on {dependency}");
        }
        // Unit tests may read the bundled systems, and what the agent has recorded.
        for dependency in own_dependencies(testing) {
            let is_for_tests = dependency == "gauntlet-systems" || up_to("checks").contains(&dependency);
            assert!(
                is_allowed(&dependency) || is_for_tests,
                "{directory} must not depend on {dependency} in its tests"
            );
        }
    }
}

/// Other crates use providers only through traits, so a change to a provider rebuilds only the binary.
fn only_the_binary_and_tests_depend_on_providers() {
    let workspace = manifest(".");
    let (_, members) = workspace.split_once("\nmembers = [").expect("the workspace has members");
    let (members, _) = members.split_once(']').expect("the list ends");
    let knows_provider = |directory: &&str| {
        let manifest = manifest(directory);
        let mut tables = manifest.split("\n[").filter(|table| !table.starts_with("dev-dependencies]"));
        tables.any(|table| own_dependencies(table).iter().any(|name| name.starts_with("gauntlet-provider-")))
    };
    let knowing: Vec<&str> = members.split('"').skip(1).step_by(2).filter(knows_provider).collect();
    assert_eq!(knowing, ["harness"]);
}

fn the_embedded_kubernetes_knows_nothing_of_the_harness() {
    let embedded = root().join("harness/embedded");
    let parts = std::fs::read_dir(&embedded).unwrap().flatten().map(|entry| entry.path());
    let manifests =
        parts.chain([embedded.clone()]).map(|directory| directory.join("Cargo.toml")).filter(|path| path.is_file());
    for path in manifests {
        let text = std::fs::read_to_string(&path).unwrap();
        // The embedded cluster's tests may use `gauntlet-machine`, because they need the Kubernetes binaries.
        let (building, testing) = text.split_once("[dev-dependencies]").unwrap_or((&text, ""));
        let of_tests = own_dependencies(testing).into_iter().filter(|name| name != "gauntlet-machine");
        for dependency in own_dependencies(building).into_iter().chain(of_tests) {
            let is_embedded = dependency.starts_with("embedded-") || dependency == "gauntlet-embedded";
            assert!(
                is_embedded || dependency == "gauntlet-api-formats",
                "{} must not depend on {dependency}",
                path.display()
            );
        }
    }
}

fn pure_crates_do_no_input_or_output() {
    for directory in PURE_CRATES {
        let manifest = manifest(directory);
        for forbidden in ["tokio", "kube", "k8s-openapi", "reqwest", "nix"] {
            let depends = manifest.lines().any(|line| line.split(['.', ' ', '=']).next() == Some(forbidden));
            assert!(!depends, "{directory} must not depend on {forbidden}");
        }
    }
}

/// A source file without its module of tests, in lowercase. Tests may use the bundled systems and the providers.
fn code_of(file: &Path) -> String {
    let text = std::fs::read_to_string(file).unwrap();
    text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default().to_lowercase()
}

fn scenarios_name_no_provider() {
    for file in rust_files(SCENARIO_SOURCES) {
        let code = code_of(&file);
        for name in ["kubeconfig", "provider::"] {
            assert!(!code.contains(name), "{} says `{name}`", file.display());
        }
    }
}

fn harness_and_scenarios_name_no_system() {
    // The other bundled systems are not listed, because their names are ordinary words, such as `catalog`.
    const SYSTEMS: [&str; 5] = ["cordum", "gorax", "kosmos", "nexus", "volundr"];
    let root = root();
    let files = rust_files(["harness"]);
    assert!(files.len() > 50, "the sources were not found");
    for file in files {
        let path = file.strip_prefix(&root).unwrap().display().to_string();
        if path.contains("/tests/") || path.contains("/benches/") || path.ends_with("tests.rs") {
            continue;
        }
        for line in code_of(&file).lines() {
            assert!(!SYSTEMS.iter().any(|name| line.contains(name)), "{path} names a system: {line}");
        }
    }
}

fn only_the_modules_that_escape_control_characters_print() {
    const PRINTING: [&str; 1] = ["report/src/terminal/mod.rs"];
    let crates = ["harness", "harness/faults", "harness/cluster", "harness/engine", "harness/report"];
    let providers = [
        "harness/cluster/providers/embedded",
        "harness/cluster/providers/kind",
        "harness/cluster/providers/kubeconfig",
    ];
    let directories = crates.into_iter().chain(PURE_CRATES).chain(providers).chain(["harness/machine"]);
    let sources = directories.map(|directory| format!("{directory}/src")).chain(SCENARIO_SOURCES.map(str::to_owned));
    for file in rust_files(sources) {
        let prints = ["print!(", "println!("].iter().any(|call| code_of(&file).contains(call));
        let is_allowed = PRINTING.iter().any(|allowed| file.ends_with(allowed));
        assert!(!prints || is_allowed, "{} prints: use `console::print_line` or `notice::notice`", file.display());
    }
}

/// The functions that inject and heal faults must be public for the engine and the interpreter of experiments. So only
/// this test keeps scenarios from calling them.
fn scenarios_leave_injecting_and_healing_to_the_engine() {
    let files = rust_files(SCENARIO_SOURCES);
    let interpreter =
        ["experiment", "schedule"].map(|directory| root().join("harness/scenarios/src/experiments").join(directory));
    let procedures = ["backups", "network"].map(|directory| root().join("harness/scenarios/src").join(directory));
    for file in files.into_iter().filter(|file| !interpreter.iter().any(|directory| file.starts_with(directory))) {
        let text = std::fs::read_to_string(&file).unwrap();
        for call in ["inject(", "heal(", "heal_all(", "_unproven("] {
            assert!(!text.contains(call), "{} calls `{call})`: write the experiment as a file", file.display());
        }
        let is_procedure = procedures.iter().any(|directory| file.starts_with(directory));
        let has_own_fault = text.contains(".with_fault(") || text.contains(".with_faults(");
        assert!(
            is_procedure || !has_own_fault,
            "{} calls `with_fault`: write the experiment as a file",
            file.display()
        );
    }
}

fn every_module_has_a_doc_comment() {
    let mut files = rust_files(["harness", "scenarios"]);
    assert!(files.len() > 50, "the sources were not found");
    files.retain(|file| {
        let text = std::fs::read_to_string(file).unwrap();
        let first = text.lines().next().unwrap_or_default();
        // A line that only repeats the crate's name says nothing.
        !first.starts_with("//! ") || first.split_whitespace().count() < 3
    });
    assert!(files.is_empty(), "no `//!` with a sentence at the top of: {files:#?}");
}

/// The integration tests do not use Rust's test harness, so the compiler silently drops a `#[test]` function there.
fn programs_that_list_their_tests_have_no_test_attribute() {
    let mut files = rust_files(["harness"]);
    files.retain(|file| file.ancestors().any(|directory| directory.ends_with("tests/integration")));
    assert!(!files.is_empty(), "the tests were not found");
    let is_attribute = |line: &str| ["#[test]", "#[tokio::test"].iter().any(|start| line.trim().starts_with(start));
    files.retain(|file| std::fs::read_to_string(file).unwrap().lines().any(is_attribute));
    assert!(files.is_empty(), "these tests never run; list them in their module's `tests()`: {files:#?}");
}

/// All Rust sources below these directories of the repository, except those in `target`. Each must have some.
fn rust_files(directories: impl IntoIterator<Item = impl AsRef<Path>>) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for directory in directories {
        let found = files_below(&root().join(&directory), "rs", &["target"]);
        assert!(!found.is_empty(), "no sources were found in {}", directory.as_ref().display());
        files.extend(found);
    }
    files
}

fn every_code_of_a_finding_is_declared_once() {
    let mut codes: BTreeMap<String, Vec<PathBuf>> = BTreeMap::new();
    for file in rust_files(["harness", "scenarios"]) {
        let text = std::fs::read_to_string(&file).unwrap();
        for block in text.split("\nfindings! {\n").skip(1).filter_map(|rest| rest.split("\n}\n").next()) {
            let quoted = block.split(" = \"").skip(1).filter_map(|rest| rest.split_once('"'));
            for (code, _) in quoted.filter(|(_, rest)| rest.trim_start().starts_with("=>")) {
                codes.entry(code.to_owned()).or_default().push(file.clone());
            }
        }
    }
    assert!(codes.contains_key("timed-out"), "no declaration was found");
    codes.retain(|_, files| files.len() > 1);
    assert!(codes.is_empty(), "declared more than once: {codes:?}");
}

pub fn tests() -> Vec<live_test::Test> {
    let own = live_test::tests![
        crates_depend_only_on_what_the_architecture_allows,
        only_the_binary_and_tests_depend_on_providers,
        the_embedded_kubernetes_knows_nothing_of_the_harness,
        pure_crates_do_no_input_or_output,
        scenarios_name_no_provider,
        harness_and_scenarios_name_no_system,
        only_the_modules_that_escape_control_characters_print,
        scenarios_leave_injecting_and_healing_to_the_engine,
        every_module_has_a_doc_comment,
        programs_that_list_their_tests_have_no_test_attribute,
        every_code_of_a_finding_is_declared_once,
    ];
    live_test::concat([
        own,
        cycles::tests(),
        dependencies::tests(),
        documents::tests(),
        layout::tests(),
        nightly::tests(),
        scenario_pages::tests(),
    ])
}
