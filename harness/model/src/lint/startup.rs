//! Finds the network calls that must succeed before a pod can become ready. These are calls that a script waits for, as
//! in `until nc -z db 5432`, and calls whose failure fails an init container or a probe.

use super::Lint;
use super::commands::{OWN_NAMESPACE, with_variables};
use crate::connections::mentions::Mention;
use gauntlet_manifests::address::Address;
use gauntlet_manifests::arguments;
use gauntlet_manifests::shell::{self, Token};
use gauntlet_manifests::workload::{PROBES, Workload};
use serde_json::Value;
use std::collections::BTreeMap;

/// Name prefixes of programs that fail unless they reach the address in their arguments.
const CLIENTS: [&str; 18] = [
    "curl",
    "dockerize",
    "etcdctl",
    "flyway",
    "getent",
    "git",
    "liquibase",
    "mariadb",
    "migrate",
    "mongo",
    "mysql",
    "nc",
    "nslookup",
    "pg_",
    "psql",
    "redis-cli",
    "wait",
    "wget",
];

impl<'a> Lint<'a, '_> {
    /// The addresses that a workload's commands and probes must reach before its pods can become ready.
    pub(super) fn calls_at_start(&self, workload: &Workload<'a>) -> Vec<Mention> {
        let mut found = Vec::new();
        for container in workload.all_containers() {
            let name = container["name"].as_str().unwrap_or_default();
            let variables = self.manifests.environment(workload.namespace, container);
            if variables.keys().any(|name| name.to_lowercase().ends_with("_proxy")) {
                continue;
            }
            let is_init_container = !workload.containers_and_sidecars().any(|other| std::ptr::eq(other, container));
            let main_command = [("command", container, is_init_container || !workload.is_serving())];
            let probes = PROBES.map(|probe| (probe, &container[probe]["exec"], true));
            for (place, source, must_succeed) in main_command.into_iter().chain(probes) {
                let commands = required_commands(source, &variables, must_succeed);
                found.extend(commands.iter().filter_map(|command| target(command, &variables)).map(|(host, port)| {
                    Mention {
                        host,
                        port,
                        setting: format!("{place} of {name}"),
                        is_certain: true,
                        may_be_shared: false,
                    }
                }));
            }
        }
        found
    }
}

/// The commands, each as an argv, whose failure makes `source` hang or fail. `source` is a container or a probe's
/// action, with its `command` and `args`. `must_succeed` is whether the exit code of `source` matters, as for an init
/// container or a probe.
fn required_commands(source: &Value, variables: &BTreeMap<String, String>, must_succeed: bool) -> Vec<Vec<String>> {
    let argv: Vec<&str> = arguments(source).collect();
    let Some(script) = shell::script(&argv) else {
        let command = argv.iter().map(|word| with_variables(word, variables)).collect();
        return Vec::from_iter(must_succeed.then_some(command));
    };
    let is_strict = script.contains("set -e") || argv.iter().any(|word| word.starts_with("-e"));
    let script = with_variables(&script.replace(OWN_NAMESPACE, ""), variables).replace("|| exit 1", "&& exit 1");
    let tokens = shell::tokens(&script);
    let may_give_up = ["break", "exit 0", "return"].iter().any(|end| script.contains(end));
    let mut found = if may_give_up { vec![] } else { shell::awaited(&tokens) };
    // A pipe, `||` or `set +e` can hide the failure of a command.
    if !script.contains('|') && !script.contains("set +e") {
        let statements = decisive_statements(&tokens, must_succeed, is_strict);
        found.extend(
            statements.into_iter().flat_map(|statement| statement.split(|token| *token == Token::Joint)).map(words_of),
        );
    }
    found.into_iter().map(|command| command.into_iter().map(str::to_owned).collect()).collect()
}

/// Returns the statements whose failure makes the script fail. `is_strict` means that the shell exits at the first
/// failure, as with `set -e`.
fn decisive_statements(tokens: &[Token], must_succeed: bool, is_strict: bool) -> Vec<&[Token]> {
    const COMPOUND: [&str; 7] = ["if", "for", "while", "until", "case", "{", "function"];
    let all: Vec<&[Token]> =
        tokens.split(|token| *token == Token::End).filter(|statement| !statement.is_empty()).collect();
    let fails = |statement: &[Token]| words_of(statement).ends_with(&["exit", "1"]);
    let begins = |statement: &[Token], any: &[&str]| words_of(statement).first().is_some_and(|word| any.contains(word));
    // A retry loop followed by `exit 1`: the script fails if every attempt does.
    if all.first().is_some_and(|statement| begins(statement, &["for"]))
        && all.last().is_some_and(|statement| fails(statement))
    {
        return all;
    }
    let is_plain = |statement: &&&[Token]| {
        !begins(statement, &COMPOUND) && statement.iter().all(|token| matches!(token, Token::Word(_) | Token::Joint))
    };
    let decides = |(at, statement): &(usize, &&[Token])| {
        let is_chain = statement.contains(&Token::Joint);
        fails(statement) || (is_strict && !is_chain) || (at + 1 == all.len() && (must_succeed || is_chain))
    };
    all.iter().take_while(is_plain).enumerate().filter(decides).map(|(_, statement)| *statement).collect()
}

fn words_of(tokens: &[Token]) -> Vec<&str> {
    tokens.iter().filter_map(|token| if let Token::Word(word) = token { Some(word.as_str()) } else { None }).collect()
}

/// The host and the port that a client program calls.
fn target(command: &[String], variables: &BTreeMap<String, String>) -> Option<(String, Option<u16>)> {
    let is_number = |word: &str| word.trim_end_matches('s').parse::<u16>().is_ok();
    let is_prefix =
        |word: &&str| ["do", "if", "exec", "timeout"].contains(word) || is_number(word) || word.contains('=');
    let words = command.iter().map(String::as_str).skip_while(is_prefix).take_while(|word| !word.contains(['<', '>']));
    let words: Vec<&str> = words.flat_map(|word| word.splitn(if word.starts_with('-') { 2 } else { 1 }, '=')).collect();
    let (program, arguments) = words.split_first()?;
    let program = program.rsplit('/').next().filter(|name| CLIENTS.iter().any(|client| name.starts_with(client)))?;
    let option_value =
        |options: &[&str]| arguments.windows(2).find(|pair| options.contains(&pair[0])).map(|pair| pair[1]);
    let addresses = || arguments.iter().filter_map(|argument| Address::parse(argument));
    let explicit_address =
        addresses().find(Address::has_known_scheme).or_else(|| addresses().rfind(|address| address.port.is_some()));
    let libpq_host =
        variables.get("PGHOST").map(String::as_str).filter(|_| program.starts_with("pg_") || program == "psql");
    let (host, port) = if let Some(address) = explicit_address {
        (address.host, address.port_or_default())
    } else if let Some(host) = option_value(&["-h", "--host"]).or(libpq_host) {
        (host, option_value(&["-p", "-P", "--port"]).and_then(|port| port.parse().ok()))
    } else if program.starts_with("nc") {
        let pair = arguments.windows(2).find(|pair| !pair[0].starts_with('-') && is_number(pair[1]))?;
        (pair[0], pair[1].parse().ok())
    } else if ["nslookup", "getent"].contains(&program) {
        (*arguments.last()?, Some(LOOKUP))
    } else {
        return None;
    };
    let host = Address::parse(host)?.host;
    (host.starts_with(char::is_alphabetic) && host != "localhost").then(|| (host.to_owned(), port))
}

/// The placeholder port for a name that is resolved but not connected to.
pub(super) const LOOKUP: u16 = 0;
