//! Tests the lint findings that depend on what each kind of store needs from its manifests.

use gauntlet_manifests::{Manifest, yaml};

/// A Deployment with a headless Service, the PVC `data`, and the ConfigMap `files`.
fn server(name: &str, spec: &str, container: &str) -> String {
    let volumes = "[{name: data, persistentVolumeClaim: {claimName: data}}, {name: files, configMap: {name: files}}]";
    format!(
        "---\n{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: {name}}}, spec: {{{spec}, template: \
         {{metadata: {{labels: {{app: {name}}}}}, spec: {{volumes: {volumes}, \
         containers: [{{name: c, {container}}}]}}}}}}}}\n\
         ---\n{{apiVersion: v1, kind: Service, metadata: {{name: {name}}}, \
         spec: {{clusterIP: None, selector: {{app: {name}}}}}}}\n"
    )
}

/// The server `db` with two mounted files: `used.conf`, which contains `file`, and `other.conf`, which no command
/// refers to.
fn configured(container: &str, file: &str) -> String {
    let data = serde_json::json!({"used.conf": file, "other.conf": "cluster-enabled yes"});
    let db = server("db", "replicas: 3", &format!("{container}, volumeMounts: [{{name: files, mountPath: /c}}]"));
    format!("{db}---\n{{apiVersion: v1, kind: ConfigMap, metadata: {{name: files}}, data: {data}}}\n")
}

/// Lints the manifests in `text`, and returns the field `value` of each finding that has this `code`.
fn found(text: &str, code: &str, value: &str) -> String {
    let manifests = Manifest::rendered(&yaml::parse_all("m", text).unwrap());
    let all = gauntlet_model::lint::check(&manifests, &[], super::needs)
        .findings
        .into_iter()
        .map(|finding| finding.problem.kind);
    let values =
        all.filter(|finding| finding.code == code).map(|finding| finding.values[value].to_string().replace('"', ""));
    values.collect::<Vec<_>>().join(" ")
}

fn policy(ingress: &str) -> String {
    format!(
        "---\n{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: p}}, \
         spec: {{podSelector: {{}}, ingress: [{ingress}]}}}}\n"
    )
}

#[test]
fn policies_must_admit_members_to_the_ports_that_their_settings_name() {
    let redis = "image: redis, args: [/c/used.conf]";
    let nats = "image: nats, args: [-c, /c/used.conf]";
    for (container, file, ports) in [
        (redis, "# cluster-enabled yes", ""),
        (redis, "cluster-enabled yes", "6379 16379"),
        (redis, "cluster-enabled yes\ncluster-port 7001", "6379 7001"),
        (redis, "replicaof db-0.db 6379", "6379"),
        ("image: own, command: [redis-sentinel, /c/used.conf]", "", "26379"),
        (nats, "port: 4222", ""),
        (nats, "cluster {\n tls { timeout: 2 }\n listen: 0.0.0.0:7222\n}\nport: 4222", "7222"),
        (nats, r#"{"cluster": {"name": "a", "port": 6222}, "port": 4222}"#, "6222"),
        ("image: nats, args: [--cluster, 'nats://0.0.0.0:6000']", "", "6000"),
        ("image: own, command: [etcd, '--listen-peer-urls=http://${IP}:2390']", "", "2390"),
        ("image: mariadb", "wsrep_cluster_address=gcomm://", "4567"),
        ("image: postgres", "", ""),
    ] {
        let blocked = |ingress| found(&(configured(container, file) + &policy(ingress)), "peers-blocked", "port");
        assert_eq!(blocked(""), ports, "{container} {file}");
        assert_eq!(blocked("{from: [{podSelector: {matchLabels: {app: db}}}]}"), "", "{container} {file}");
    }
}

#[test]
fn replicas_of_another_workload_call_their_primary_and_not_each_other() {
    let text = server("db", "replicas: 1", "image: redis")
        + &server("copies", "replicas: 2", "image: redis, args: [--replicaof, db, '6379']")
        + &policy("");
    assert_eq!(found(&text, "peers-blocked", "workload"), "db");
}

#[test]
fn a_shutdown_must_fit_into_the_grace_period() {
    let asked = "image: nats, lifecycle: {preStop: {exec: {command: [nats-server, -sl=ldm]}}}";
    for (container, file, seconds) in [
        (asked, "lame_duck_duration: 90s", "90"),
        (asked, r#""lame_duck_duration": "30s","#, ""),
        (asked, "", "120"),
        ("image: nats", "lame_duck_duration: 90s", ""),
        ("image: redis", "shutdown-timeout 25", ""),
        ("image: redis, lifecycle: {preStop: {sleep: {seconds: 10}}}", "shutdown-timeout 25", "35"),
    ] {
        assert_eq!(found(&configured(container, file), "long-shutdown", "seconds"), seconds, "{container} {file}");
    }
}

#[test]
fn two_servers_never_share_a_directory() {
    const RECREATE: &str = "strategy: {type: Recreate}";
    for (container, mount, directory) in [
        ("image: postgres, env: [{name: PGDATA, value: /a/pg}]", "/a", "/a/pg"),
        ("image: postgres, env: [{name: PGDATA, value: /a/$(POD)}]", "/a", ""),
        ("image: postgres", "/backups", ""),
        ("image: 'postgres:17'", "/var/lib/postgresql/data", "/var/lib/postgresql/data"),
        ("image: 'postgres:19-alpine'", "/var/lib/postgresql", "/var/lib/postgresql/19/docker"),
        ("image: mysql", "/var/lib/mysql/", "/var/lib/mysql"),
        ("image: redis", "/data", "/data"),
        ("image: redis", "/data, subPathExpr: $(POD)", ""),
        ("image: redis, command: [sleep, 1d]", "/data", ""),
        ("image: nats, args: [-js, -sd, /a]", "/a", "/a/jetstream"),
        ("image: redis, args: [--dir, ./]", "/data", "/data"),
        ("image: redis, command: [sh, -c, 'cd $HOSTNAME; exec redis-server']", "/data", ""),
        ("image: bitnami/postgresql", "/bitnami/postgresql", "/bitnami/postgresql/data"),
        ("image: own, command: [etcd, --data-dir=/a]", "/a", "/a"),
    ] {
        let container = format!("{container}, volumeMounts: [{{name: data, mountPath: {mount}}}]");
        let db = |spec| server("db", spec, &container);
        assert_eq!(found(&db("replicas: 1"), "directory-shared-in-update", "directory"), directory, "{container}");
        assert_eq!(found(&db(RECREATE), "directory-shared-in-update", "directory"), "", "{container}");
        assert_eq!(found(&db("replicas: 2"), "directory-shared", "directory"), directory, "{container}");
        let both = db(RECREATE) + &server("second", RECREATE, &container);
        assert_eq!(found(&both, "directory-shared", "directory"), directory, "{container}");
    }
}

#[test]
fn postgres_from_18_on_refuses_a_volume_at_its_former_directory() {
    const FORMER: &str = "/var/lib/postgresql/data";
    for (container, mount, is_refused) in [
        ("image: 'postgres:18.1-alpine'", FORMER, true),
        ("image: 'docker.io/library/postgres:19beta1'", "/var/lib/postgresql/data/", true),
        ("image: postgres", FORMER, true),
        ("image: 'pgvector/pgvector:0.8.1-pg18', ports: [{containerPort: 5432}]", FORMER, true),
        ("image: 'postgres:18'", "/var/lib/postgresql", false),
        ("image: 'postgres:17.6-alpine3.18'", FORMER, false),
        ("image: 'postgres@sha256:0123'", FORMER, false),
        ("image: 'acme/postgres:18'", FORMER, false),
        ("image: 'postgres:18', env: [{name: PGDATA, value: /var/lib/postgresql/data/pg}]", FORMER, false),
        ("image: 'postgres:18', env: [{name: PGDATA, valueFrom: {secretKeyRef: {name: a, key: b}}}]", FORMER, false),
    ] {
        let db =
            server("db", "replicas: 1", &format!("{container}, volumeMounts: [{{name: data, mountPath: {mount}}}]"));
        assert_eq!(found(&db, "directory-abandoned", "mount") == "/var/lib/postgresql", is_refused, "{container}");
    }
}

#[test]
fn a_shared_pdb_may_grant_all_its_evictions_to_the_voters() {
    let pdb = "---\n{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, \
                  spec: {minAvailable: 3, selector: {}}}";
    for (container, other, expected) in [
        ("image: etcd", "image: tools", "db"),
        ("image: etcd", "image: etcd", ""),
        ("image: etcd, command: [etcd, grpc-proxy, start]", "image: tools", ""),
        ("image: kafka, command: [zookeeper-server-start.sh]", "image: tools", "db"),
    ] {
        let text = server("other", "replicas: 2", other) + &server("db", "replicas: 3", container) + pdb;
        assert_eq!(found(&text, "no-quorum", "workload"), expected, "{container} {other}");
    }
    let clusters = ["a", "b"].map(|name| server(name, "replicas: 3", "image: etcd")).concat() + pdb;
    assert_eq!(found(&clusters, "no-quorum", "workload"), "a b");
}

#[test]
fn a_quorum_is_recognised_whatever_its_image_is_called() {
    let pdb = "---\n{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, \
                  spec: {maxUnavailable: 2, selector: {matchLabels: {app: db}}}}";
    for (container, expected) in [
        ("ports: [{containerPort: 2888}, {containerPort: 3888}]", "db"),
        ("ports: [{containerPort: 2181}]", ""),
        ("command: [sh, -c, 'exec bin/zkServer.sh start-foreground']", "db"),
        ("command: [nats-server, -js, --cluster, 'nats://0.0.0.0:6222']", "db"),
        ("command: [nats-server, --cluster, 'nats://0.0.0.0:6222']", ""),
        ("command: [redis-server, --cluster-enabled, 'yes']", "db"),
    ] {
        let text = server("db", "replicas: 3", &format!("image: own, {container}")) + pdb;
        assert_eq!(found(&text, "no-quorum", "workload"), expected, "{container}");
    }
}
