//! Which of a server's databases the application uses. Pure.

use crate::driver::restore::{Contents, Databases};
use gauntlet_core::contract::store::Store;
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::manifests::container::Container;
use gauntlet_core::manifests::{Manifests, list};
use std::collections::BTreeSet;

/// What may be names of databases in the variables of the workloads beside a store.
pub fn named(manifests: &Manifests<'_>, store: &Store) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    let others = manifests.workloads.iter().filter(|it| it.is_serving() && !store.runs_in(it.name));
    for container in others.flat_map(|it| Container::all(manifests, it)) {
        let plain = manifests.environment(container.workload.namespace, container.spec);
        let listed = list(container.spec, "env").filter_map(|it| it["name"].as_str());
        for variable in listed.chain(plain.keys().map(String::as_str)).chain(["DATABASE_URL"]) {
            let value = container.variable(&[variable]).and_then(|it| it.text);
            names.extend(value.and_then(|value| database_in(variable, &value).map(str::to_owned)));
        }
    }
    names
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
