//! Generates values for Secrets that the manifests use but do not define. The values must be valid for the programs
//! that read them: a user name is short, a port is a number, and a certificate covers every host name of its pods.

use crate::contract::prerequisites::SecretValue;
use gauntlet_manifests::{Manifests, list};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The value that is generated for every user name, database name and bucket name.
const NAME: &str = "gauntlet";

/// Known servers: the words that identify one in a variable's name, its URL scheme and its port.
const SERVERS: [(&[&str], &str, u16); 6] = [
    (&["redis", "valkey"], "redis", 6379),
    (&["nats"], "nats", 4222),
    (&["mysql", "mariadb"], "mysql", 3306),
    (&["mongo"], "mongodb", 27017),
    (&["amqp", "rabbit"], "amqp", 5672),
    (&["postgres", "pg", "database", "db"], "postgres", 5432),
];

/// The maximum number of pods of one StatefulSet whose host names a certificate lists individually.
const MAX_NAMED_PODS: u64 = 16;

/// The form of a generated password. It has 32 characters, because MySQL's replication accepts no longer password.
pub const PASSWORD: SecretValue = SecretValue::RandomHex(16);

/// The form of a generated value if neither its key nor the variables that read it reveal its purpose.
pub const TOKEN: SecretValue = SecretValue::RandomHex(32);

/// The contract's entry for a key of a Secret.
pub fn value(manifests: &Manifests<'_>, secret: (&str, &str), key: &str) -> Value {
    match form(manifests, secret, key) {
        SecretValue::Literal(text) => json!({"literal": text}),
        SecretValue::RandomHex(bytes) => json!({"random-hex": bytes}),
    }
}

/// Generates a value for the setting `name`, which is not stored in a Secret.
pub fn setting(name: &str) -> String {
    literal(name, &|_| "localhost".to_owned()).unwrap_or_else(|| NAME.to_owned())
}

/// Chooses a literal or a random value for a key of a Secret. The names of the environment variables that read the key,
/// such as `DB_USER`, are considered before the key itself, because they usually say more about its purpose.
pub fn form(manifests: &Manifests<'_>, (namespace, secret): (&str, &str), key: &str) -> SecretValue {
    let workloads = manifests.users_of_secret(namespace, secret).into_iter();
    let variables =
        workloads.flat_map(|workload| workload.all_containers()).flat_map(|container| list(container, "env"));
    let holds_key = |variable: &&Value| {
        let source = &variable["valueFrom"]["secretKeyRef"];
        source["name"] == secret && source["key"] == key
    };
    let names: Vec<&str> =
        variables.filter(holds_key).filter_map(|variable| variable["name"].as_str()).chain([key]).collect();
    let host = |port: u16| {
        let mut services = manifests.in_namespace("Service", namespace);
        let found = services
            .find(|service| list(&service.object["spec"], "ports").any(|service_port| service_port["port"] == port));
        found.map_or("localhost", |service| service.name()).to_owned()
    };
    let is_password = names.iter().any(|name| name.to_lowercase().contains("pass"));
    match names.iter().find_map(|name| literal(name, &host)) {
        Some(text) => SecretValue::Literal(text),
        None if is_password => PASSWORD,
        None => TOKEN,
    }
}

/// A fixed value for a setting that cannot be random, judging by the last word of its name, as in `DB_USER`. `host`
/// returns the host name of the server on a port.
fn literal(name: &str, host: &dyn Fn(u16) -> String) -> Option<String> {
    let words = words(name);
    let name_mentions =
        |keywords: &[&str]| words.iter().any(|word| keywords.iter().any(|keywords| word.starts_with(keywords)));
    let server = SERVERS.iter().find(|(keywords, ..)| name_mentions(keywords));
    let (scheme, port) = server.map_or(("http", 80), |(_, scheme, port)| (*scheme, *port));
    // The prefix `pg` is dropped, so that `PGUSER` is treated like `USER`.
    Some(match words.last()?.trim_start_matches("pg") {
        "db" | "database" if scheme == "redis" => "0".to_owned(),
        "user" | "username" | "superuser" | "login" | "role" | "owner" | "name" | "db" | "database" | "dbname"
        | "dbuser" | "schema" | "bucket" => NAME.to_owned(),
        "url" | "endpoint" if name_mentions(&["s3", "aws"]) => "https://s3.example.com".to_owned(),
        "host" | "hostname" if name_mentions(&["s3"]) => "s3.example.com".to_owned(),
        "port" => port.to_string(),
        "host" | "hostname" | "server" => host(port),
        "addr" | "address" => format!("{}:{port}", host(port)),
        "url" | "uri" | "dsn" | "endpoint" => format!("{scheme}://{}:{port}", host(port)),
        "email" | "mail" => format!("{NAME}@example.com"),
        "enabled" | "disabled" | "debug" => "false".to_owned(),
        "args" | "opts" | "options" | "flags" => String::new(),
        "memory" | "maxmemory" | "bytes" => (256 << 20).to_string(),
        "dockerconfigjson" => r#"{"auths":{}}"#.to_owned(),
        "dockercfg" | "json" => "{}".to_owned(),
        "sslmode" => "disable".to_owned(),
        "region" => "us-east-1".to_owned(),
        "size" | "count" | "limit" | "timeout" | "seconds" | "connections" => "10".to_owned(),
        _ => return None,
    })
}

/// The words of `DB_USER`, `db-user` or `dbUser`, in lowercase.
fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut previous = ' ';
    for letter in name.chars() {
        if letter.is_uppercase() && previous.is_lowercase() {
            spaced.push(' ');
        }
        spaced.push(if letter.is_alphanumeric() { letter.to_ascii_lowercase() } else { ' ' });
        previous = letter;
    }
    spaced.split_whitespace().map(str::to_owned).collect()
}

/// The DNS names for a certificate that any pod of the namespace may present: the names of the namespace's Services and
/// pods, and `localhost`.
pub fn dns_names(manifests: &Manifests<'_>, namespace: &str) -> BTreeSet<String> {
    let services = manifests.in_namespace("Service", namespace);
    let mut hosts: Vec<String> =
        services.flat_map(|service| [service.name().to_owned(), format!("*.{}", service.name())]).collect();
    let mut names = BTreeSet::from(["localhost".to_owned(), "127.0.0.1".to_owned()]);
    for stateful_set in
        manifests.workloads.iter().filter(|workload| workload.kind == "StatefulSet" && workload.namespace == namespace)
    {
        let service = stateful_set.manifest.object["spec"]["serviceName"].as_str().filter(|name| !name.is_empty());
        hosts.extend(service.map(|service| format!("*.{service}")));
        // OpenSSL and rustls do not accept a wildcard before a single label, as in `*.db`, so list each pod by name.
        for pod in
            (0..stateful_set.replicas().min(MAX_NAMED_PODS)).map(|ordinal| format!("{}-{ordinal}", stateful_set.name))
        {
            names.extend(service.map(|service| format!("{pod}.{service}")));
            names.insert(pod);
        }
    }
    for host in hosts {
        names.extend(["", ".svc", ".svc.cluster.local"].map(|domain| format!("{host}.{namespace}{domain}")));
        names.insert(host);
    }
    names.extend([".pod", ".pod.cluster.local"].map(|domain| format!("*.{namespace}{domain}")));
    names
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::Manifest;

    fn shop(variable: &str, key: &str) -> Vec<Manifest> {
        let env = json!([{"name": variable, "valueFrom": {"secretKeyRef": {"name": "login", "key": key}}}]);
        let spec = json!({"containers": [{"name": "main", "env": env}]});
        let template = json!({"metadata": {"labels": {"app": "db"}}, "spec": spec});
        let metadata = json!({"name": "db", "namespace": "shop"});
        Manifest::rendered(&[
            json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata,
                "spec": {"serviceName": "peers", "replicas": 2, "template": template}}),
            json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"ports": [{"port": 5432}]}}),
        ])
    }

    #[test]
    fn a_value_has_the_form_that_its_variable_or_key_names() {
        let literal = |text: &str| json!({"literal": text});
        for (variable, key, expected) in [
            ("POSTGRES_USER", "a", literal("gauntlet")),
            ("POSTGRES_DB", "a", literal("gauntlet")),
            ("PGDATABASE", "a", literal("gauntlet")),
            ("A", "adminUser", literal("gauntlet")),
            ("REDIS_DB", "database", literal("0")),
            ("PGPORT", "a", literal("5432")),
            ("DB_HOST", "a", literal("db")),
            ("DATABASE_URL", "a", literal("postgres://db:5432")),
            ("REDIS_ADDR", "a", literal("localhost:6379")),
            ("DB_USER_PASSWORD", "a", json!({"random-hex": 16})),
            ("SUPPORT", "api-key", json!({"random-hex": 32})),
        ] {
            let manifests = shop(variable, key);
            assert_eq!(value(&Manifests::new(&manifests), ("shop", "login"), key), expected, "{variable} {key}");
        }
    }

    #[test]
    fn a_certificate_covers_every_form_of_the_names_of_services_and_pods() {
        let manifests = shop("A", "a");
        let names = dns_names(&Manifests::new(&manifests), "shop");
        for name in [
            "db",
            "db.shop.svc",
            "*.db.shop",
            "*.db.shop.svc",
            "*.peers.shop.svc.cluster.local",
            "db-1",
            "db-1.peers",
            "*.shop.pod.cluster.local",
            "127.0.0.1",
        ] {
            assert!(names.contains(name), "{name} is not among {names:?}");
        }
    }
}
