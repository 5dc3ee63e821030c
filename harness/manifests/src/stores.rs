//! Recognises well-known stores by their images, ports, commands and settings, and determines how they replicate and
//! which quorum they need. This includes kinds of stores for which Gauntlet has no driver.

use super::container::Container;
use super::settings::Settings;
use super::workload::{Workload, container_ports};
use super::{Manifests, arguments, image};
use serde_json::Value;

/// The kind of store that a workload is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Known {
    RedisCluster,
    /// One server, or a primary with replicas.
    Redis,
    /// Redis Sentinels, which elect the primary; also when Redis runs in the same pod.
    Sentinels,
    JetStream,
    /// A database in which a single server has all the data.
    Primary,
    /// Any other store that needs a majority of its members, such as etcd or ZooKeeper.
    Voting,
    /// A store whose members each hold a share of the replicated data, such as Cassandra.
    Copies,
    /// A store with voting members whose number cannot be determined, with the reason.
    Unclear(String),
}

/// A store that was recognised.
pub struct Found<'a> {
    pub known: Known,
    /// The container that runs the store.
    pub container: &'a Value,
}

/// The image names of stores that need a majority of their members. Such a member is called a *voter* here.
const VOTING: [&str; 13] = [
    "etcd",
    "zookeeper",
    "consul",
    "rabbitmq",
    "vault",
    "cockroach",
    "mongo",
    "mongodb",
    "redpanda",
    "rqlite",
    "mariadb-galera",
    "galera",
    "percona-xtradb-cluster",
];
const KAFKA: [&str; 4] = ["kafka", "kafka-native", "cp-kafka", "cp-server"];
const SEARCH: [&str; 2] = ["elasticsearch", "opensearch"];
const COPIES: [&str; 2] = ["cassandra", "scylla"];
const POSTGRES: [&str; 6] = ["postgres", "postgresql", "postgresql-repmgr", "patroni", "spilo", "timescaledb"];

/// Options that configure the peers of a Raft group.
const RAFT_OPTIONS: [&str; 4] = ["initial.cluster", "bootstrap.expect", "raft.addr", "raft.path"];

/// Sets of ports on which only voters listen: those of ZooKeeper, ClickHouse Keeper, Consul, Galera and RabbitMQ.
const VOTING_PORTS: [[u16; 2]; 5] = [[2888, 3888], [9181, 9234], [8300, 8301], [4567, 4568], [4369, 25672]];

/// Programs that start a voter.
const VOTING_PROGRAMS: [&str; 6] = [
    "zkServer.sh",
    "zookeeper-server-start",
    "zookeeper-server-start.sh",
    "start-zookeeper",
    "clickhouse-keeper",
    "rabbitmq-server",
];

/// Returns the last part of the container's image name, such as `redis` for `quay.io/acme/redis:7`.
pub fn program(container: &Value) -> &str {
    image::program(container["image"].as_str().unwrap_or_default())
}

/// Returns the kind of store that a workload runs and the container that runs it, or `None` if the workload is not a
/// known store.
pub fn recognise<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>) -> Option<Found<'a>> {
    if !matches!(workload.kind, "Deployment" | "StatefulSet") {
        return None;
    }
    let settings = Settings::from_workload(manifests, workload);
    let mut found: Vec<Found<'a>> = Vec::new();
    for (index, container) in workload.containers().enumerate() {
        // An application's cache sidecar is not a store of the system.
        let may_be_store = index == 0 || workload.kind == "StatefulSet" || is_reached(manifests, workload, container);
        let server = Container { manifests, workload, spec: container };
        if let Some(known) = may_be_store.then(|| recognise_container(&server, &settings)).flatten() {
            found.push(Found { known, container });
        }
    }
    let has_sentinels = found.iter().any(|found| found.known == Known::Sentinels);
    let first = found.into_iter().next();
    let first = first.map(|found| Found { known: if has_sentinels { Known::Sentinels } else { found.known }, ..found });
    first.or_else(|| {
        let container = workload.containers().next()?;
        let votes = RAFT_OPTIONS.iter().any(|option| settings.has(option));
        let container = voter(manifests, workload).or(votes.then_some(container))?;
        Some(Found { known: Known::Voting, container })
    })
}

/// Finds a container whose command or ports show that it is a voting member of a store, whatever its image is called.
fn voter<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>) -> Option<&'a Value> {
    let votes_on = |ports: Vec<(String, u16)>| {
        VOTING_PORTS.iter().any(|set| set.iter().all(|wanted| ports.iter().any(|(_, port)| port == wanted)))
    };
    let votes = |spec: &&Value| {
        let container = Container { manifests, workload, spec };
        let has = |option: &str| container.arguments().any(|argument| argument.contains(option));
        container.starts(&VOTING_PROGRAMS)
            || has("--replSet")
            || (container.starts(&["cockroach"]) && has("--join"))
            || votes_on(container_ports(spec).collect())
    };
    let by_services = || workload.containers().next().filter(|_| votes_on(manifests.ports(workload)));
    workload.containers().find(votes).or_else(by_services)
}

/// A workload's main container: its store, or else the first.
pub fn main_container<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>) -> Option<&'a Value> {
    recognise(manifests, workload).map(|found| found.container).or_else(|| workload.containers().next())
}

/// Whether a Service targets a port of the container.
fn is_reached<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>, container: &Value) -> bool {
    let sent: Vec<u16> = manifests.sent_ports(workload);
    container_ports(container).any(|(_, port)| sent.contains(&port))
}

fn recognise_container(server: &Container<'_>, settings: &Settings) -> Option<Known> {
    let Container { workload, spec: container, .. } = *server;
    match program(container) {
        _ if server.starts(&VOTING_PROGRAMS) => Some(Known::Voting),
        _ if is_proxy(server) => None,
        "redis-sentinel" | "valkey-sentinel" => Some(Known::Sentinels),
        "redis" | "valkey" if is_sentinel(container) => Some(Known::Sentinels),
        "redis" | "redis-cluster" | "valkey" if settings.text.contains("cluster-enabled yes") => {
            Some(Known::RedisCluster)
        }
        "redis" | "valkey" => Some(Known::Redis),
        "nats" => settings.is_jetstream().then_some(Known::JetStream),
        "mariadb" => Some(if settings.has("wsrep") { Known::Voting } else { Known::Primary }),
        _ if is_postgres(container) => Some(Known::Primary),
        name if VOTING.contains(&name) => Some(Known::Voting),
        name if KAFKA.contains(&name) => Some(kafka(settings, workload.replicas())),
        name if SEARCH.contains(&name) => Some(search(settings)),
        name if COPIES.contains(&name) => Some(Known::Copies),
        _ => None,
    }
}

/// Whether the container runs a store's image only as a proxy, such as `etcd grpc-proxy`.
fn is_proxy(container: &Container<'_>) -> bool {
    let subcommands: &[&str] = match container.image() {
        "etcd" => &["grpc-proxy", "gateway"],
        "vault" => &["agent", "proxy"],
        _ => &[],
    };
    let mut words = container.arguments().flat_map(str::split_whitespace);
    container.starts(&["mongos"]) || words.any(|word| subcommands.contains(&word))
}

/// Whether a container runs a server of a known store.
pub fn is_store(container: &Value) -> bool {
    const OTHERS: [&str; 9] =
        ["redis", "redis-sentinel", "redis-cluster", "valkey", "nats", "mariadb", "mysql", "percona", "memcached"];
    let program = program(container);
    is_postgres(container) || [&OTHERS[..], &VOTING, &KAFKA, &COPIES].iter().any(|known| known.contains(&program))
}

/// Whether a container runs a PostgreSQL.
fn is_postgres(container: &Value) -> bool {
    let program = program(container);
    // Spilo has an image for each release, such as `spilo-17`.
    POSTGRES.contains(&program) || program.starts_with("spilo-")
}

/// Returns the URL scheme and default port with which clients connect to a Redis or NATS container. Returns `None` for
/// a Sentinel, since it may direct clients to a server in another pod.
pub fn protocol(container: &Value) -> Option<(&'static str, u16)> {
    match program(container) {
        "redis" | "valkey" if is_sentinel(container) => None,
        "redis" | "valkey" => Some(("redis", 6379)),
        "nats" => Some(("nats", 4222)),
        _ => None,
    }
}

fn is_sentinel(container: &Value) -> bool {
    let command_line = arguments(container).collect::<Vec<&str>>().join(" ");
    ["redis-sentinel", "valkey-sentinel", "--sentinel"].iter().any(|word| command_line.contains(word))
}

/// Decides whether the pods of a Kafka workload vote. Kafka's controllers vote, and its brokers do not.
fn kafka(settings: &Settings, members: u64) -> Known {
    let broker_reason = "the required number of brokers depends on the replication factor of their topics, \
                  which manifests do not specify";
    let are_controllers = settings.value("process.roles").map(|roles| roles.contains("controller"));
    let voters = settings.value("controller.quorum.voters").map(|voters| voters.matches('@').count() as u64);
    match (are_controllers, voters) {
        (Some(false), _) => Known::Unclear(broker_reason.to_owned()),
        (_, Some(voters)) if voters != 0 && voters != members => Known::Unclear(format!(
            "its settings name {voters} voters and it has {members} pods, so the number of voting pods is unknown"
        )),
        (Some(true), _) | (_, Some(_)) => Known::Voting,
        (None, None) if settings.has("controller.quorum.bootstrap.servers") => Known::Voting,
        (None, None) => Known::Unclear(broker_reason.to_owned()),
    }
}

/// Decides whether the pods of an Elasticsearch or OpenSearch workload vote. They do, unless their settings exclude the
/// master role.
fn search(settings: &Settings) -> Known {
    let votes = |roles: &str| roles.trim().is_empty() || roles.contains("master") || roles.contains("cluster.manager");
    let is_non_voting = settings.value("node.roles").is_some_and(|roles| !votes(roles))
        || settings.value("node.master").is_some_and(|value| value.contains("false"));
    match is_non_voting {
        true => Known::Unclear("its nodes do not vote, and the number of data replicas is not specified".to_owned()),
        false => Known::Voting,
    }
}

/// Returns three values for a store with `replicas` members: the smallest number of members with which this kind of
/// store can survive the loss of one, the number of members that must stay available, and a sentence that says why.
pub fn quorum(known: &Known, replicas: u64, program: &str) -> (u64, u64, String) {
    let majority = replicas / 2 + 1;
    match known {
        Known::Redis | Known::Primary => (2, 1, "one server has the data".to_owned()),
        Known::RedisCluster => {
            (3, majority, format!("a majority of {replicas} members must be available to agree on a failover"))
        }
        Known::Sentinels => (3, majority, format!("a majority of {replicas} sentinels must agree on a failover")),
        Known::JetStream | Known::Voting | Known::Unclear(_) => {
            (3, majority, format!("a majority of {replicas} members of {program} must agree"))
        }
        // Data placement is unknown, so two lost members may hold two of a row's three copies.
        Known::Copies => {
            (3, replicas.saturating_sub(1), "a majority of the usual three copies must be available".to_owned())
        }
    }
}
