//! Tests of proposed quorums.

use super::{deployment, pdb, proposed, store};

#[test]
fn quorums_of_known_stores_are_recognised() {
    let cluster = "[\"--cluster-enabled\", \"yes\", \"--cluster-node-timeout\", \"5000\"]";
    for (image, replicas, args, quorum) in [
        ("redis:7", 6, cluster, Some(4)),
        ("redis:7", 1, "[]", None),
        ("redis:7", 2, "[\"--replicaof\", \"db-0\", \"6379\"]", Some(1)),
        ("nats:2.10", 3, "[\"-js\"]", Some(2)),
        ("nats:2.10", 3, "[]", None),
        ("postgres:16", 3, "[]", Some(1)),
        ("postgres:16", 1, "[]", None),
        ("quay.io/coreos/etcd:v3.5", 5, "[]", Some(3)),
        ("example.com/own:1", 3, "[\"--initial-cluster=a,b,c\"]", Some(2)),
        ("example.com/own:1", 3, "[]", None),
        ("bitnami/mariadb-galera:11", 3, "[]", Some(2)),
        ("mariadb:11", 3, "[]", Some(1)),
        ("mariadb:11", 3, "[\"--wsrep-on=ON\"]", Some(2)),
        ("cassandra:5", 3, "[]", Some(2)),
        ("cassandra:5", 6, "[]", Some(5)),
        ("docker.elastic.co/elasticsearch/elasticsearch:8.13.0", 3, "[]", Some(2)),
        ("opensearchproject/opensearch:2", 3, "[]", Some(2)),
        ("redis:7", 3, "[redis-sentinel, /etc/s.conf]", Some(2)),
    ] {
        let (text, contract) = proposed(&store("db", image, replicas, args, ""));
        let found = contract.quorums.first().map(|quorum| quorum.min_ready.value);
        assert_eq!(found, quorum, "{image} with {replicas} and {args}\n{text}");
    }
}

#[test]
fn a_quorum_that_a_pdb_undercuts_is_omitted_with_a_reason() {
    let (text, contract) = proposed(&store("db", "etcd:3", 3, "[]", &pdb("db", "maxUnavailable: 2")));
    assert!(contract.quorums.is_empty(), "{text}");
    assert!(text.contains("# left out: a PodDisruptionBudget allows its ready pods to drop to 1"), "{text}");
}

/// The StatefulSet `db`, with three replicas and these containers.
fn with_containers(containers: &str) -> String {
    let main = "[{name: main, image: \"x\", args: [], ports: [{containerPort: 6379}]}]";
    store("db", "x", 3, "[]", "").replace(main, containers)
}

#[test]
fn a_store_is_found_behind_a_sidecar_and_by_its_variables() {
    let kafka = |env: &str| format!("[{{name: k, image: \"confluentinc/cp-kafka:7\", env: [{env}]}}]");
    let roles = "{name: KAFKA_PROCESS_ROLES, value: \"broker,controller\"}";
    let voters = |voters: &str| format!("{roles}, {{name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: \"{voters}\"}}");
    let search =
        |roles: &str| format!("[{{name: e, image: elasticsearch:8, env: [{{name: node.roles, value: \"{roles}\"}}]}}]");
    let exporter = "{name: exporter, image: oliver006/redis_exporter:v1}";
    let rabbit = format!("[{exporter}, {{name: rabbit, image: \"rabbitmq:3\"}}]");
    let watched = "[{name: r, image: redis:7}, {name: s, image: redis:7, command: [redis-sentinel, /s.conf]}]";
    let left_out = |why: &str| Err(format!("# left out: {why}"));
    for (containers, expected) in [
        (kafka(roles), Ok(2)),
        (kafka(&voters("0@db-0:9093,1@db-1:9093,2@db-2:9093")), Ok(2)),
        (kafka(&voters("0@db-0:9093")), left_out("its settings name 1 voters and it has 3 pods")),
        (kafka("{name: KAFKA_PROCESS_ROLES, value: broker}"), left_out("the required number of brokers depends")),
        (kafka(""), left_out("the required number of brokers depends")),
        (search("data"), left_out("its nodes do not vote")),
        (search("master,data"), Ok(2)),
        (rabbit, Ok(2)),
        (watched.to_owned(), Ok(2)),
    ] {
        let (text, contract) = proposed(&with_containers(&containers));
        match expected {
            Ok(least) => assert_eq!(contract.quorums[0].min_ready.value, least, "{text}"),
            Err(comment) => {
                assert!(text.contains(&comment), "{comment} is not in\n{text}");
                assert!(contract.quorums.is_empty(), "{text}");
            }
        }
    }
}

#[test]
fn the_container_of_a_store_is_the_one_that_does_the_work() {
    let containers = "[{name: exporter, image: x}, {name: rabbit, image: rabbitmq:3, ports: [{containerPort: 5672}]}]";
    assert_eq!(proposed(&with_containers(containers)).1.workloads[0].container.as_deref(), Some("rabbit"));
}

#[test]
fn an_applications_own_cache_is_no_store_unless_a_service_reaches_it() {
    let cached = |service: &str| {
        let web = deployment("web", "replicas: 3,")
            .replace("}]}]}}", "}]}, {name: c, image: redis:7, ports: [{containerPort: 6379}]}]}}");
        let service = format!(
            "---\n{{apiVersion: v1, kind: Service, metadata: {{name: web, namespace: a}}, \
             spec: {{selector: {{app: web}}, ports: [{{port: {service}}}]}}}}\n"
        );
        proposed(&format!("{web}{service}")).1.quorums.len()
    };
    assert_eq!((cached("80"), cached("6379")), (0, 1));
}

#[test]
fn plain_stores_are_probed_with_their_own_protocol() {
    let asked = |image: &str, args: &str, port: u16| {
        let text = store("db", image, 1, args, "").replace("port: 6379", &format!("port: {port}"));
        let contract = super::with_stubs(&text).0;
        contract.endpoints.first().map(|endpoint| endpoint.url.as_ref().unwrap().value.clone())
    };
    assert_eq!(asked("redis:7", "[]", 6379).as_deref(), Some("redis://db.db.svc:6379"));
    assert_eq!(asked("redis:7", "[redis-sentinel, /etc/s.conf]", 26379), None);
    assert_eq!(asked("nats:2.10", "[]", 4222).as_deref(), Some("nats://db.db.svc:4222"));
    // These get no endpoint: a Service for another port, a server that is replaced by a stub, and a server that uses
    // TLS.
    assert_eq!(asked("nats:2.10", "[]", 8222), None);
    assert_eq!(asked("bitnami/redis:7", "[]", 6379), None);
    assert_eq!(asked("redis:7", "[--tls-port, '6379']", 6379), None);
}

#[test]
fn the_headless_service_of_a_store_gets_requests_only_if_it_has_no_other() {
    let server = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: db, namespace: db}, \
        spec: {selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, \
        spec: {containers: [{name: db, image: 'redis:7', ports: [{containerPort: 6379}]}]}}}}\n";
    let service = |name: &str, cluster_ip: &str, port: u16| {
        format!(
            "---\n{{apiVersion: v1, kind: Service, metadata: {{name: {name}, namespace: db}}, \
             spec: {{clusterIP: '{cluster_ip}', selector: {{app: db}}, ports: [{{port: {port}}}]}}}}\n"
        )
    };
    for (other_port, expected) in [(6379, "redis://other.db.svc:6379"), (9121, "redis://peers.db.svc:6379")] {
        let text = [server.to_owned(), service("peers", "None", 6379), service("other", "", other_port)].concat();
        let contract = super::with_stubs(&text).0;
        let urls = contract.endpoints.iter().map(|endpoint| endpoint.url.as_ref().unwrap().value.as_str());
        assert_eq!(Vec::from_iter(urls), [expected]);
    }
}
