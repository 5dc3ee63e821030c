//! Tests of the stores that are recognised in manifests, for `init` and for runs without a contract.

use super::SECTION;
use crate::driver;
use gauntlet_checks::judge::Persistence;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::Manifest;
use gauntlet_model::Contract;
use gauntlet_model::contract::model::LoadRestrictor;
use gauntlet_model::proposal::{Model, Source, propose};

const SOURCE: Source<'static> = Source {
    name: "shop",
    overlay: "base",
    path: "../deploy",
    values: &[],
    definitions: "crds/custom-resources.yaml",
    restrictor: LoadRestrictor::RootOnly,
};

fn manifests(text: &str) -> Vec<Manifest> {
    let objects = gauntlet_manifests::yaml::parse_all("m", text).unwrap();
    objects.into_iter().map(|object| Manifest { object, file: "deploy/all.yaml".to_owned() }).collect()
}

/// The proposed YAML and the contract parsed from it.
fn proposed(text: &str) -> (String, Contract) {
    let text = propose(SOURCE, &manifests(text), &[SECTION]).text;
    match Contract::parse_with("system.yaml", &text, &[SECTION]) {
        Ok(contract) => (text, contract),
        Err(problems) => panic!("{problems}\n{text}"),
    }
}

fn store(name: &str, image: &str, replicas: u64, args: &str, further: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {{name: {name}, namespace: db}}\nspec:\n  \
         replicas: {replicas}\n  selector: {{matchLabels: {{app: {name}}}}}\n  template:\n    \
         metadata: {{labels: {{app: {name}}}}}\n    spec:\n      containers: [{{name: main, image: \"{image}\", \
         args: {args}, ports: [{{containerPort: 6379}}]}}]\n---\n{{apiVersion: v1, kind: Service, metadata: \
         {{name: {name}, namespace: db}}, spec: {{selector: {{app: {name}}}, ports: [{{port: 6379}}]}}}}\n{further}"
    )
}

#[test]
fn a_store_that_clients_cannot_use_as_it_is_stays_a_comment() {
    let cluster = "[\"--cluster-enabled\", \"yes\"]";
    let locked = "[\"--cluster-enabled\", \"yes\", \"--tls-port\", \"6379\"]";
    for (image, replicas, args, why) in [
        ("redis:7", 6, cluster, None),
        ("redis:7", 6, locked, Some("its settings have tls-port")),
        ("redis:7", 4, cluster, Some("4 members are not three or more primaries with 1 replicas each")),
        ("bitnami/redis:7", 6, cluster, None),
        ("redis:7", 3, "[]", Some("cannot determine which member is the primary")),
    ] {
        let (text, contract) = proposed(&store("db", image, replicas, args, ""));
        assert_eq!(contract.stores.is_empty(), why.is_some(), "{text}");
        if let Some(why) = why {
            assert!(text.contains(&format!("# left out: {why}")), "{why} is not in\n{text}");
        }
        let promised = contract.unconfirmed_promises().any(|id| id == "failover.db");
        assert_eq!(promised, why.is_none(), "a comment promises nothing\n{text}");
    }
}

#[test]
fn a_failover_may_take_as_long_as_its_node_timeout_needs() {
    for (timeout, longest) in
        [("", 32), (", \"--cluster-node-timeout\", \"5000\"", 15), (", \"--cluster-node-timeout\", \"15000\"", 32)]
    {
        let (text, contract) =
            proposed(&store("db", "redis:7", 6, &format!("[\"--cluster-enabled\", \"yes\"{timeout}]"), ""));
        let [failover] = &contract.objectives.failover[..] else { panic!("one failover\n{text}") };
        assert_eq!(failover.budget.at_most, HumanDuration::from_secs(longest), "{text}");
    }
}

/// A single server with the given environment and, maybe, a PVC.
fn single(image: &str, args: &str, env: &str, has_pvc: bool) -> String {
    let pvc = "  volumeClaimTemplates: [{metadata: {name: data}, spec: {resources: {requests: {storage: 1Gi}}}}]\n---";
    let text = store("db", image, 1, args, "").replace("name: main,", &format!("name: main, env: [{env}],"));
    if has_pvc { text.replacen("---", pvc, 1) } else { text }
}

#[test]
fn a_single_server_promises_to_keep_data_only_where_it_can() {
    let password = "{name: POSTGRES_PASSWORD, value: x}";
    let log = "[\"--appendonly\", \"yes\"]";
    for (image, args, env, has_pvc, why) in [
        ("postgres:16.3", "[]", password, true, None),
        ("postgres:16.3", "[]", password, false, Some("it has no PVC")),
        ("postgres:16.3", "[]", "", true, Some("the manifests do not specify its POSTGRES_PASSWORD")),
        ("postgres:16.3", "[]", "{name: POSTGRES_HOST_AUTH_METHOD, value: trust}", true, None),
        ("redis:7", log, "", true, None),
        ("redis:7", "[--appendonly, \"yes\", --appendfsync, \"no\"]", "", true, Some("without `appendonly yes`")),
        ("redis:7", log, "", false, Some("it has no PVC")),
        ("redis:7", "[\"--save\", \"\", \"--appendonly\", \"no\"]", "", true, Some("without `appendonly yes`")),
    ] {
        let (text, contract) = proposed(&single(image, args, env, has_pvc));
        let promised = contract.unconfirmed_promises().any(|id| id == "store.db");
        assert_eq!((promised, contract.stores.len()), (why.is_none(), usize::from(why.is_none())), "{text}");
        assert!(why.is_none_or(|why| text.contains(&format!("# left out: {why}"))), "{why:?} is not in\n{text}");
    }
}

#[test]
fn clients_log_in_to_a_database_as_the_manifests_say() {
    let of_secret = "{name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: login, key: word}}}";
    let secret = "---\n{apiVersion: v1, kind: Secret, metadata: {name: login, namespace: db}, stringData: {word: x}}\n";
    let plain = "{name: POSTGRES_PASSWORD, value: x}";
    for (env, further, database, user, (name, key, is_there)) in [
        (plain.to_owned(), "", "postgres", "postgres", ("db-gauntlet", "password", false)),
        (
            format!("{plain}, {{name: POSTGRES_DB, value: shop}}"),
            "",
            "shop",
            "postgres",
            ("db-gauntlet", "password", false),
        ),
        (format!("{of_secret}, {{name: POSTGRES_USER, value: me}}"), "", "me", "me", ("login", "word", false)),
        (of_secret.to_owned(), secret, "postgres", "postgres", ("login", "word", true)),
    ] {
        let (text, contract) = proposed(&format!("{}{further}", single("postgres:16.3", "[]", &env, true)));
        let [store] = &contract.stores[..] else { panic!("one store\n{text}") };
        let written: serde_json::Value = gauntlet_manifests::yaml::parse("system.yaml", &text).unwrap();
        assert_eq!(written["stores"][0]["kind"], serde_json::json!({"postgres": {"database": database, "user": user}}));
        let password = store.password.as_ref().unwrap();
        let found = (password.secret.as_str(), password.key.as_str(), password.in_manifests);
        assert_eq!(found, (name, key, is_there), "{text}");
    }
}

/// Three Patroni servers, a Service for the primary, and a PgBouncer that connects to `pooled_host`.
fn replicated(image: &str, selector: &str, pooled_host: &str) -> String {
    let password = "{name: PATRONI_SUPERUSER_PASSWORD, value: x}, {name: PATRONI_SCOPE, value: db-leader}";
    let servers = store("db", image, 3, "[]", "").replace("name: main,", &format!("name: main, env: [{password}],"));
    let servers = servers.replace("6379", "5432");
    format!(
        "{servers}---\n{{apiVersion: v1, kind: Service, metadata: {{name: db-leader, namespace: db}}, \
         spec: {{{selector} ports: [{{port: 5432}}]}}}}\n---\n{{apiVersion: v1, kind: Service, \
         metadata: {{name: pool, namespace: db}}, spec: {{selector: {{app: pool}}, ports: [{{port: 5432}}]}}}}\n\
         ---\n{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: pool, namespace: db}}, spec: {{selector: \
         {{matchLabels: {{app: pool}}}}, template: {{metadata: {{labels: {{app: pool}}}}, spec: {{containers: \
         [{{name: pool, image: 'edoburu/pgbouncer:1', env: [{{name: DB_HOST, value: {pooled_host}}}]}}]}}}}}}}}\n"
    )
}

#[test]
fn clients_of_a_replicated_database_connect_to_its_primary() {
    let of_role = "selector: {app: db, role: master},";
    for (image, selector, pooled_host, endpoint) in [
        ("patroni:3", of_role, "db-leader.db.svc", Some("pool.db.svc:5432")),
        ("patroni:3", of_role, "elsewhere", Some("db-leader.db.svc:5432")),
        ("patroni:3", "", "elsewhere", Some("db-leader.db.svc:5432")),
        ("patroni:3", "selector: {app: db, role: replica},", "elsewhere", None),
        ("postgres:16", of_role, "elsewhere", None),
    ] {
        let text = replicated(image, selector, pooled_host);
        let (proposal, contract) = proposed(&text);
        let run = inferred(&text);
        for contract in [&contract, &run] {
            let found =
                contract.stores.first().and_then(|store| store.endpoints.first()).map(|endpoint| endpoint.as_str());
            assert_eq!(found, endpoint, "{image}, {selector}, {pooled_host}\n{proposal}");
        }
        assert_eq!(contract.objectives.failover.len(), usize::from(endpoint.is_some()), "{proposal}");
    }
}

fn inferred(text: &str) -> Contract {
    let empty = Contract::empty("shop", "live", "deploy").unwrap();
    Model::new(empty.for_overlay(None).unwrap(), &manifests(text), true, &[SECTION]).unwrap().contract
}

#[test]
fn a_port_or_a_program_makes_a_candidate_whatever_the_image_is_called() {
    for (args, port, expected) in [
        ("[]", "5432", Some("postgres")),
        ("[]", "3306", Some("mysql")),
        ("[]", "2379", Some("etcd")),
        ("[etcd, grpc-proxy, start]", "2379", None),
        ("[-js]", "4222", Some("nats")),
        ("[]", "4222", Some("nats")),
        ("[valkey-server]", "7000", Some("redis")),
        ("[mariadbd]", "6379", Some("mysql")),
        ("[]", "8080", None),
    ] {
        let contract = inferred(&single("example.com/own:1", args, "", true).replace("6379", port));
        assert_eq!(
            contract.stores.first().map(|store| driver::for_store(store).protocol()),
            expected,
            "{args} on {port}"
        );
    }
}

#[test]
fn only_a_store_with_a_pvc_must_keep_its_data() {
    for image in ["postgres", "mariadb", "etcd", "redis"] {
        for has_pvc in [true, false] {
            let contract = inferred(&single(image, "[--appendonly, 'yes']", "", has_pvc));
            let deployment = contract.for_overlay(None).unwrap();
            let store = &contract.stores[0];
            let persistence = driver::for_store(store).tolerance(deployment, store).persistence;
            assert_eq!(persistence != Persistence::Never, has_pvc, "{image}");
        }
    }
}

#[test]
fn a_service_that_leads_outside_is_no_endpoint() {
    let text = single("postgres", "[]", "", true).replace("spec: {selector", "spec: {type: ExternalName, selector");
    let store = inferred(&text).stores.remove(0);
    assert!(store.endpoints.is_empty());
    assert_eq!(store.inferred.unwrap().obstacle.as_deref(), Some("no Service routes to it"));
}

#[test]
fn stores_with_members_get_an_objective_and_an_endpoint_for_each() {
    let sentinel = "6379}]}, {name: s, image: own, args: [--sentinel], ports: [{containerPort: 26379}]}]\n";
    for (text, last) in [
        (single("nats", "[-js]", "", true), "db-2.db.db.svc:6379"),
        (single("etcd", "[]", "", true), "db-2.db.db.svc:6379"),
        (single("redis", "[]", "", true).replace("6379}]}]\n", sentinel), "db-2.db.db.svc:26379"),
    ] {
        let text = text.replace("replicas: 1", "replicas: 3\n  serviceName: db");
        let text = text.replace("spec: {selector", "spec: {clusterIP: None, selector");
        for contract in [inferred(&text), proposed(&text).1] {
            assert_eq!(contract.stores[0].endpoints[2].value, last);
            assert_eq!(contract.objectives.failover.len() + contract.objectives.consensus.len(), 1, "{text}");
        }
    }
}

#[test]
fn the_promise_of_a_store_stays_unconfirmed_while_its_objective_is() {
    let pvc = "  serviceName: db\n  volumeClaimTemplates: [{metadata: {name: data}}]\n  template:";
    for (image, replicas, args, id) in
        [("redis:7", 6, "[--cluster-enabled, 'yes']", "failover.db"), ("nats:2", 3, "[-js]", "consensus.db")]
    {
        let headless = store("db", image, replicas, args, "").replace("{selector:", "{clusterIP: None, selector:");
        let (text, _) = proposed(&headless.replace("  template:", pvc));
        let objective = |is_unconfirmed: bool| format!("promise: {id}, unconfirmed: {is_unconfirmed}");
        assert!(text.contains(&objective(true)), "{text}");
        let confirmed = text.replace("unconfirmed: true", "unconfirmed: false");
        let is_unconfirmed =
            |text: &str| Contract::parse_with("system.yaml", text, &[SECTION]).unwrap().is_unconfirmed(id);
        assert!(!is_unconfirmed(&confirmed), "{id}");
        assert!(is_unconfirmed(&confirmed.replace(&objective(false), &objective(true))), "{id}");
    }
}
