//! Which of a server's databases the application uses. Pure.

use crate::driver::restore::{Contents, Databases};
use gauntlet_core::contract::store::Store;
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::manifests::container::Container;
use gauntlet_core::manifests::{Manifests, list};
use std::collections::BTreeSet;

/// What may be names of databases in the variables of a store's callers. If it has none, as behind a proxy, those of
/// all other workloads.
pub fn named(manifests: &Manifests<'_>, store: &Store) -> BTreeSet<String> {
    let serving = manifests.workloads.iter().filter(|it| it.is_serving());
    let (members, others): (Vec<_>, Vec<_>) = serving.partition(|it| store.runs_in(it.name));
    let hosts: Vec<&str> = members.into_iter().flat_map(|it| manifests.services(it)).map(|it| it.name()).collect();
    let containers = others.into_iter().flat_map(|it| Container::all(manifests, it));
    named_for(&hosts, &containers.map(|it| variables(&it)).collect::<Vec<_>>())
}

fn variables(container: &Container<'_>) -> Vec<(String, String)> {
    let plain = container.manifests.environment(container.workload.namespace, container.spec);
    let listed = list(container.spec, "env").filter_map(|it| it["name"].as_str());
    let names = listed.chain(plain.keys().map(String::as_str)).chain(["DATABASE_URL"]);
    names.filter_map(|name| Some((name.to_owned(), container.variable(&[name])?.text?))).collect()
}

fn named_for(hosts: &[&str], containers: &[Vec<(String, String)>]) -> BTreeSet<String> {
    let has_host =
        |value: &str| value.split(|it: char| !it.is_alphanumeric() && it != '-').any(|it| hosts.contains(&it));
    let mut of_callers = BTreeSet::new();
    let mut of_all = BTreeSet::new();
    for variables in containers {
        let is_caller = variables.iter().any(|(_, value)| has_host(value));
        for (variable, value) in variables {
            let Some(name) = database_in(variable, value) else { continue };
            of_all.insert(name.to_owned());
            if has_host(value) || (is_caller && !value.contains("://")) {
                of_callers.insert(name.to_owned());
            }
        }
    }
    if of_callers.is_empty() { of_all } else { of_callers }
}

fn database_in<'a>(variable: &str, value: &'a str) -> Option<&'a str> {
    if let Some((scheme, rest)) = value.split_once("://") {
        return rest.split('?').next()?.rsplit_once('/').map(|(_, name)| name).filter(|_| !scheme.starts_with("http"));
    }
    let variable = variable.to_uppercase().replace('_', "");
    let is_name = ["DB", "DATABASE", "DBNAME", "DATABASENAME"].iter().any(|end| variable.ends_with(end));
    value.split(' ').find_map(|word| word.strip_prefix("dbname=")).or(is_name.then_some(value))
}

/// Whether a database has tables beside Gauntlet's.
pub fn has_tables(database: &Snapshot) -> bool {
    matches!(database, Snapshot::Tables(dump) if dump.dataset_len() < dump.relations.len())
}

/// The databases with the best evidence. Exporters name the built-in one too, so it counts only with tables.
pub fn used(held: &Contents, known: Databases<'_>, named: &BTreeSet<String>) -> Vec<String> {
    let evidence = |name: &String| {
        let has_tables = has_tables(&held[name]);
        let counts = has_tables || name != known.built_in;
        let is_named = counts && named.contains(name);
        [is_named, is_named || has_tables, is_named || (counts && name == known.configured), counts]
    };
    let best = held.keys().map(evidence).max();
    held.keys().filter(|name| Some(evidence(name)) == best).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_databases_of_other_servers_count_only_if_no_caller_is_known() {
        let variable = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        let containers =
            [vec![variable("DB_HOST", "one"), variable("DB_NAME", "shop")], vec![variable("DSN", "mysql://two/money")]];
        for (host, expected) in [("one", &["shop"][..]), ("two", &["money"]), ("three", &["money", "shop"])] {
            assert_eq!(Vec::from_iter(named_for(&[host], &containers)), expected, "{host}");
        }
    }

    #[test]
    fn a_database_is_named_by_an_address_or_by_a_variable_for_it() {
        for (variable, value, expected) in [
            ("URL", "jdbc:postgresql://db:5432/shop?sslrootcert=/ca", Some("shop")),
            ("DSN", "host=db dbname=shop", Some("shop")),
            ("DB_NAME", "shop", Some("shop")),
            ("DB_USER", "shop", None),
            ("URL", "https://example.com/shop", None),
        ] {
            assert_eq!(database_in(variable, value), expected, "{value}");
        }
    }

    #[test]
    fn callers_know_better_than_tables_and_tables_better_than_the_settings_of_the_server() {
        let table = json!({"schema": "", "in_dataset": false, "definition": "",
            "contents": {"rows": {"count": 0, "digest": ""}}});
        for (with_tables, named, expected) in [
            ("", "", "app"),
            ("", "postgres", "app"),
            ("shop", "", "shop"),
            ("postgres", "", "postgres"),
            ("app shop", "", "app"),
            ("app", "shop", "shop"),
        ] {
            let database = |name: &str| {
                let relations = if with_tables.contains(name) { json!({"t": table}) } else { json!({}) };
                (name.to_owned(), serde_json::from_value(json!({"tables": {"relations": relations}})).unwrap())
            };
            let held = ["app", "postgres", "shop"].map(database).into();
            let known = Databases { configured: "app", built_in: "postgres" };
            assert_eq!(used(&held, known, &[named.to_owned()].into()), [expected], "{with_tables}, {named}");
        }
    }
}
