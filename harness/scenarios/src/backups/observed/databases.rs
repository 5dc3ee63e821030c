//! Guesses from the workloads' settings which of a server's databases the application uses. The guess is needed when
//! the application has not created any tables yet, so that the data does not show the answer. Does no I/O.

use gauntlet_manifests::Manifests;
use gauntlet_manifests::container::Container;
use gauntlet_model::contract::store::Store;
use gauntlet_stores::credentials::Given;
use gauntlet_stores::driver::restore::Databases;
use regex::Regex;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// Matches a connection string, and captures its scheme, hosts and database. The format of Go's MySQL client, such as
/// `app@tcp(db:3306)/shop`, has no scheme.
static ADDRESS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?:([a-z0-9+]+)://(?:[^[:space:]"']*@)?|@tcp\()([^[:space:]/@"']+)/([[:word:].-]+)"#)
        .expect("it is valid")
});

/// Matches `NAME: VALUE`, `NAME=VALUE` or `--NAME VALUE` with a name such as `DB_NAME`. The captured value is not
/// always a database: it may be the start of a connection string.
static SETTING: LazyLock<Regex> = LazyLock::new(|| {
    let name = "(?:db|database)(?:[_.-]*name)?";
    Regex::new(&format!(r#"(?i-u)(?:{name}["']? *[=:] *|--[\w.-]*{name} +)["']?([\w.:-]+)"#)).expect("it is valid")
});

/// Possible database names in the variables, arguments and files of a store's callers.
pub struct Names {
    /// The names in the callers' connection strings and database settings. If no caller has any, for example because
    /// the store is behind a proxy, the names are taken from all other workloads.
    stated: BTreeSet<String>,
    /// All words in the settings, since a program may use any name for its database setting.
    mentioned: BTreeSet<String>,
}

/// Collects the database names in the settings of all serving workloads other than the store.
pub fn named(manifests: &Manifests<'_>, store: &Store) -> Names {
    let serving = manifests.workloads.iter().filter(|workload| workload.is_serving());
    let (members, others): (Vec<_>, Vec<_>) = serving.partition(|workload| store.runs_in(workload.name));
    let hosts: Vec<&str> =
        members.iter().copied().flat_map(|member| manifests.services(member)).map(|service| service.name()).collect();
    let [servers, others] = [members, others].map(|workloads| {
        let containers = workloads.into_iter().flat_map(|workload| Container::all(manifests, workload));
        containers.map(|container| Given::new(String::new(), &container)).collect::<Vec<_>>()
    });
    names_for(&hosts, &servers, &others)
}

/// Collects database names from the settings of containers. `hosts` are the names of the store's Services. `servers`
/// are the settings of the store's containers, and `others` are those of all other containers.
fn names_for(hosts: &[&str], servers: &[Given], others: &[Given]) -> Names {
    let mut names = Names { stated: BTreeSet::new(), mentioned: BTreeSet::new() };
    let mut from_all_workloads = BTreeSet::new();
    for settings in others {
        let texts: Vec<_> =
            settings.texts().into_iter().map(|(name, text)| (name.to_owned(), settings.expanded(&text))).collect();
        let addresses: Vec<_> = texts.iter().flat_map(|(_, text)| in_addresses(text)).collect();
        let store_databases = addresses.iter().filter(|(host, _)| words(host).any(|word| hosts.contains(&word)));
        let store_databases: Vec<String> = store_databases.map(|(_, name)| name.clone()).collect();
        // If a caller has its own connection string, ignore the variables that it shares with the server, such as
        // `POSTGRES_DB`. The caller may import the server's whole Secret only to get the password.
        let is_relevant = |variable: &&(String, String)| {
            store_databases.is_empty() || servers.iter().all(|server| !server.variables.contains(variable))
        };
        let configured: Vec<String> =
            texts.iter().filter(is_relevant).flat_map(|(name, text)| in_settings(name, text)).collect();
        from_all_workloads.extend(addresses.into_iter().map(|(_, name)| name).chain(configured.clone()));
        if settings.mentions(hosts) {
            names.stated.extend(store_databases.into_iter().chain(configured));
            names.mentioned.extend(texts.iter().flat_map(|(_, text)| words(text)).map(str::to_owned));
        }
    }
    if names.stated.is_empty() {
        names.stated = from_all_workloads;
    }
    names
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|character: char| !character.is_alphanumeric() && character != '-' && character != '_')
}

/// Returns the hosts and the database of each connection string in the text.
fn in_addresses(text: &str) -> Vec<(String, String)> {
    let all = ADDRESS
        .captures_iter(text)
        .filter(|captures| !captures.get(1).is_some_and(|scheme| scheme.as_str().starts_with("http")));
    all.map(|captures| (captures[2].to_owned(), captures[3].to_owned())).collect()
}

/// The database names that a variable or a file configures, given its `name` and its `text`.
fn in_settings(name: &str, text: &str) -> Vec<String> {
    let whole = format!("{name}={text}");
    let lines = whole.lines().filter(|line| !line.trim_start().starts_with('#'));
    let values = lines.flat_map(|line| SETTING.captures_iter(line)).map(|captures| captures[1].to_owned());
    values.filter(|value| !value.contains(':') && value.parse::<u16>().is_err()).collect()
}

/// Returns those of the `databases` that the application most likely uses. The built-in database, such as `postgres`,
/// ranks last even if settings name it, because metrics exporters connect to it too.
pub fn used(databases: &[&String], known: Databases<'_>, names: &Names) -> Vec<String> {
    let evidence = |name: &String| {
        let is_not_built_in = name != known.built_in;
        let is_stated = is_not_built_in && names.stated.contains(name);
        let is_likely = is_not_built_in && (name == known.configured || names.mentioned.contains(name));
        [is_stated, is_stated || is_likely, is_not_built_in]
    };
    let best = databases.iter().copied().map(evidence).max();
    databases.iter().copied().filter(|name| Some(evidence(name)) == best).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn given(items: &[&str]) -> Given {
        Given::from_items(Default::default(), items)
    }

    #[test]
    fn the_databases_of_other_servers_count_only_if_no_caller_is_known() {
        let others = [given(&["DB_HOST=one", "DB_NAME=shop"]), given(&["DSN=mysql://two/money"])];
        for (host, expected) in [("one", &["shop"][..]), ("two", &["money"]), ("three", &["money", "shop"])] {
            assert_eq!(Vec::from_iter(names_for(&[host], &[], &others).stated), expected, "{host}");
        }
    }

    #[test]
    fn a_database_is_named_in_variables_arguments_and_files() {
        let servers = [given(&["POSTGRES_DB=main"])];
        for (items, expected) in [
            (&["URL=jdbc:postgresql://db:5432/shop?sslrootcert=/ca"][..], "shop"),
            (&["DSN=host=db dbname=shop"], "shop"),
            (&["DSN=app:word@tcp(db:3306)/shop"], "shop"),
            (&["DB_NAME=shop"], "shop"),
            (&["NAME=shop", "DB=postgres://app:a/b@db/$(NAME)"], "shop"),
            (&["--host=db", "--database", "shop"], "shop"),
            (&["/app.yaml=store:\n  url: postgres://app@db:5432/shop"], "shop"),
            (&["/app.yaml=host: db\n# database: old\ndatabase: 'shop'"], "shop"),
            (&["POSTGRES_DB=main", "URL=postgres://db/shop"], "shop"),
            (&["POSTGRES_DB=main", "HOST=db"], "main"),
            (&["DB_USER=shop"], ""),
            (&["URL=https://example.com/shop"], ""),
        ] {
            let stated = Vec::from_iter(names_for(&["db"], &servers, &[given(items)]).stated);
            assert_eq!(stated.join(" "), expected, "{items:?}");
        }
    }

    #[test]
    fn callers_know_better_than_the_settings_of_the_server() {
        let databases = ["app", "postgres", "shop"].map(str::to_owned);
        for (named, expected) in [("", "app"), ("DB=postgres", "app"), ("DB=shop", "shop"), ("STORE=shop", "app shop")]
        {
            let known = Databases { configured: "app", built_in: "postgres" };
            let names = names_for(&["one"], &[], &[given(&["HOST=one", named])]);
            assert_eq!(used(&Vec::from_iter(&databases), known, &names).join(" "), expected, "{named}");
        }
    }
}
