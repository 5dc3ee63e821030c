//! Checks third-party crates against the lists of `deny.toml`, without needing `cargo deny`, and that each is compiled
//! only once.

use std::collections::BTreeSet;
use std::process::Command;
use test_servers::stdout_of;

use serde_json::Value;

use super::root;

/// The quoted texts of a list in `deny.toml`, each on a line of its own.
fn listed(configuration: &str, list: &str) -> Vec<String> {
    let (_, entries) = configuration.split_once(&format!("\n{list} = [\n")).expect("deny.toml has the list");
    let (entries, _) = entries.split_once("\n]").expect("the list ends");
    let quoted = entries.lines().filter(|line| !line.trim_start().starts_with('#'));
    quoted.filter_map(|line| line.split('"').nth(1)).map(str::to_owned).collect()
}

/// Whether the `accepted` licences satisfy a licence expression. `OR` (or the older `/`) needs one of its sides, and
/// `AND` needs both.
fn is_accepted(expression: &str, accepted: &[String]) -> bool {
    let text = expression.replace('/', " OR ").replace('(', " ( ").replace(')', " ) ").replace(" WITH ", "+");
    alternatives(&mut text.split_whitespace().peekable(), accepted)
}

type Tokens<'a> = std::iter::Peekable<std::str::SplitWhitespace<'a>>;

fn alternatives(tokens: &mut Tokens<'_>, accepted: &[String]) -> bool {
    let mut any = requirements(tokens, accepted);
    while tokens.next_if_eq(&"OR").is_some() {
        any |= requirements(tokens, accepted);
    }
    any
}

fn requirements(tokens: &mut Tokens<'_>, accepted: &[String]) -> bool {
    let mut all = licence(tokens, accepted);
    while tokens.next_if_eq(&"AND").is_some() {
        all &= licence(tokens, accepted);
    }
    all
}

fn licence(tokens: &mut Tokens<'_>, accepted: &[String]) -> bool {
    match tokens.next() {
        Some("(") => {
            let inner = alternatives(tokens, accepted);
            tokens.next_if_eq(&")").is_some() && inner
        }
        Some(name) => accepted.contains(&name.replace('+', " WITH ")),
        None => false,
    }
}

fn dependencies_have_accepted_licences_and_sources() {
    let configuration = std::fs::read_to_string(root().join("deny.toml")).unwrap();
    let accepted = listed(&configuration, "allow");
    let banned = listed(&configuration, "deny");
    let cargo = std::env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned());
    let target = ["--filter-platform", "x86_64-unknown-linux-gnu"];
    let output = stdout_of(Command::new(cargo).args(["metadata", "--format-version", "1", "--locked"]).args(target));
    let metadata: Value = serde_json::from_str(&output).unwrap();
    let packages = metadata["packages"].as_array().unwrap();
    assert!(packages.len() > 100, "the dependencies were not found");
    for package in packages {
        let name = package["name"].as_str().unwrap();
        let license = package["license"].as_str().unwrap_or("no licence");
        assert!(is_accepted(license, &accepted), "{name}: {license} is not accepted by deny.toml");
        assert!(!banned.iter().any(|banned| banned == name), "{name} is banned by deny.toml");
        let source = package["source"].as_str();
        let is_known = source.is_none_or(|source| source == "registry+https://github.com/rust-lang/crates.io-index");
        assert!(is_known, "{name} comes from {source:?}");
    }
}

/// Every crate that `cargo` compiles for these arguments, with its features.
fn compiled(arguments: &[&str]) -> BTreeSet<String> {
    let cargo = std::env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned());
    let tree = ["tree", "--locked", "--prefix=none", "--format={p} {f}"];
    let output = stdout_of(Command::new(cargo).args(tree).args(arguments).current_dir(root()));
    output.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

fn tests_compile_nothing_again_that_the_program_has_compiled() {
    let program = compiled(&["--edges=no-dev"]);
    let tests = compiled(&["--workspace"]);
    assert!(program.len() > 100, "the dependencies were not found");
    let again: Vec<&String> = program.difference(&tests).collect();
    assert!(again.is_empty(), "tests have further features of these; give them to the program, too: {again:#?}");
}

fn licence_expressions_are_understood() {
    let accepted = ["MIT", "ISC", "Apache-2.0 WITH LLVM-exception"].map(str::to_owned);
    for (expression, expected) in [
        ("MIT", true),
        ("GPL-3.0", false),
        ("GPL-3.0 OR MIT", true),
        ("Apache-2.0/MIT", true),
        ("MIT AND GPL-3.0", false),
        ("(GPL-3.0 OR MIT) AND ISC", true),
        ("Apache-2.0 WITH LLVM-exception", true),
        ("Apache-2.0", false),
    ] {
        assert_eq!(is_accepted(expression, &accepted), expected, "{expression}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        dependencies_have_accepted_licences_and_sources,
        tests_compile_nothing_again_that_the_program_has_compiled,
        licence_expressions_are_understood,
    ]
}
