//! Data stores recognised by their images and settings: their quorums, and the connection settings for their clients.

mod patroni;
mod postgres;

use super::DRAIN;
use super::row::Row;
use crate::Contract;
use crate::manifests::settings::Settings;
use crate::manifests::stores::{self, Found, Known, init_job, known, main, program, quorum};
use crate::manifests::workload::Workload;
use crate::manifests::{Manifest, Manifests, budget, list, target_port};
use postgres::Login;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// No store has more members, and a manifest may state any number.
const MOST_MEMBERS: u64 = 1_000;

/// The default `cluster-node-timeout`, after which Redis Cluster nodes consider a peer failed.
pub const NODE_TIMEOUT_MS: u64 = 15_000;

/// JetStream's default `sync_interval`: how often it syncs to disk.
pub const SYNC_INTERVAL: &str = "2m";

/// The proposed entries for stores.
#[derive(Default)]
pub struct Proposed {
    pub stores: Vec<Row>,
    pub quorums: Vec<Row>,
    pub failover: Vec<Row>,
    pub consensus: Vec<Row>,
    /// Prerequisites that clients need.
    pub secrets: Vec<Row>,
    /// The id and text of each promise.
    pub promises: Vec<(String, String)>,
}

pub fn propose(manifests: &Manifests<'_>) -> Proposed {
    let mut proposed = Proposed::default();
    for workload in &manifests.workloads {
        if let Some(found) = known(manifests, workload) {
            proposed.quorum(manifests, workload, &found);
            proposed.store(manifests, workload, &found);
        }
    }
    proposed
}

/// Patroni-managed PostgreSQL clusters as contract entries without promises, and the Secrets that their clients need.
pub fn replicated(manifests: &Manifests<'_>) -> (Vec<Value>, Vec<Value>) {
    let mut proposed = Proposed::default();
    for workload in &manifests.workloads {
        let found = known(manifests, workload).filter(|found| stores::is_postgres(found.container));
        if let Some(found) = found.filter(|found| patroni::decides(workload, found.container)) {
            proposed.postgres(manifests, workload, &found);
        }
    }
    let without_promise = |row: Row| {
        let mut value = row.into_value();
        if let Some(fields) = value.as_object_mut() {
            fields.remove("promise");
        }
        value
    };
    let stores = proposed.stores.into_iter().filter(Row::is_on).map(without_promise);
    (stores.collect(), proposed.secrets.into_iter().map(Row::into_value).collect())
}

/// Contract endpoints for the Services of stores whose protocol clients support.
pub fn endpoints(manifests: &Manifests<'_>) -> Vec<Value> {
    let mut asked = Vec::new();
    for workload in manifests.workloads.iter().filter(|workload| workload.is_serving()) {
        let uses_tls = Settings::of(manifests, workload).has("tls");
        for container in workload.containers() {
            let Some((scheme, port)) = stores::protocol(container).filter(|_| !uses_tls) else { continue };
            let of = |service: &Manifest| {
                let mut ports = list(&service.object["spec"], "ports");
                let outside = ports.find(|it| workload.port(target_port(it)) == Some(port))?["port"].as_u64()?;
                let is_unique = manifests.of_kind("Service").filter(|it| it.name() == service.name()).count() == 1;
                let url = format!("{scheme}://{}.{}.svc:{outside}", service.name(), service.namespace());
                is_unique.then(|| json!({"url": url}))
            };
            asked.extend(manifests.services(workload).filter_map(of));
        }
    }
    asked
}

/// Namespaces and names of the Services whose pods are servers of a known store. Clients of such stores retry by
/// themselves.
pub fn services_of_stores(objects: &[Value]) -> BTreeSet<(String, String)> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::of(&manifests);
    let stores = manifests.workloads.iter().filter(|workload| is_store(&manifests, workload));
    let services = stores.flat_map(|workload| manifests.services(workload).collect::<Vec<&Manifest>>());
    services.map(|service| (service.namespace().to_owned(), service.name().to_owned())).collect()
}

/// Whether a workload's main container is a store. A cache sidecar does not count.
pub fn is_store(manifests: &Manifests<'_>, workload: &Workload<'_>) -> bool {
    main(manifests, workload).is_some_and(stores::is_store)
}

/// Removes the stores and endpoints of a default contract whose servers are replaced: a listener speaks no protocol.
pub fn remove_replaced(contract: &mut Contract, manifests: &Manifests<'_>, is_replaced: impl Fn(&Value) -> bool) {
    for workload in &manifests.workloads {
        let store = known(manifests, workload).map(|found| found.container);
        if workload.containers().filter(|it| stores::protocol(it).is_some()).chain(store).any(&is_replaced) {
            contract.stores.retain(|store| store.workload.value != workload.name);
            let is_its = |name: &str| manifests.services(workload).any(|service| service.name() == name);
            contract.endpoints.retain(|endpoint| !endpoint.service().is_some_and(is_its));
        }
    }
}

/// Why Gauntlet's clients cannot use a store as proposed.
fn obstacle(settings: &str) -> Option<String> {
    let wanted = ["requirepass", "tls-port", "authorization", "tls {", "tls:"];
    let wants: Vec<&str> = wanted.into_iter().filter(|word| settings.contains(word)).collect();
    let advice = "add `password` and `clientTls`, then uncomment this entry";
    (!wants.is_empty()).then(|| format!("its settings have {}: {advice}", wants.join(" and ")))
}

/// Why a single server may lose acknowledged writes with its pod.
fn data_loss_reason(workload: &Workload<'_>, writes_log: bool) -> Option<String> {
    let has_templates = list(&workload.manifest.object["spec"], "volumeClaimTemplates").next().is_some();
    let has_claim = has_templates || workload.needs().iter().any(|needed| needed.kind == "PersistentVolumeClaim");
    match (writes_log, has_claim) {
        (false, _) => {
            Some("without `appendonly yes`, or with `appendfsync no`, it may lose acknowledged writes, so nothing is promised".to_owned())
        }
        (true, false) => Some("it has no volume claim, so its data is lost with its pod".to_owned()),
        (true, true) => None,
    }
}

fn durability_promise(workload: &Workload<'_>) -> String {
    format!("Writes that {} acknowledged are not lost", workload.name)
}

fn failover_promise(workload: &Workload<'_>) -> String {
    format!("A replica of {} takes over from a lost primary, and data stays available", workload.name)
}

/// How clients reach the members of a store.
struct Access {
    port: u16,
    members: Vec<String>,
    /// The Service.
    host: String,
    /// Why clients cannot reach the members.
    off: Option<String>,
}

impl Access {
    fn of(manifests: &Manifests<'_>, workload: &Workload<'_>, default_port: u16) -> Self {
        let service = manifests.services(workload).next().map(Manifest::name);
        let ports = manifests.ports(workload);
        let port = ports.iter().map(|(_, port)| *port).find(|port| *port == default_port);
        let port = port.or(ports.first().map(|(_, port)| *port)).unwrap_or(default_port);
        let host = format!("{}.{}.svc:{port}", service.unwrap_or(workload.name), workload.namespace);
        let members = match workload.kind {
            "StatefulSet" => {
                (0..workload.replicas().min(MOST_MEMBERS)).map(|n| format!("{}-{n}.{host}", workload.name)).collect()
            }
            _ => vec![host.clone()],
        };
        let off = ports.is_empty().then(|| "its pods list no port".to_owned());
        let off = off.or_else(|| service.is_none().then(|| "no Service leads to it".to_owned()));
        Self { port, members, host, off }
    }
}

impl Proposed {
    fn quorum(&mut self, manifests: &Manifests<'_>, workload: &Workload<'_>, found: &Found<'_>) {
        let replicas = workload.replicas();
        let (enough, least, because) = quorum(&found.known, replicas, program(found.container));
        if replicas < enough {
            return;
        }
        let row = Row::new(workload.manifest.origin())
            .with("workload", workload.name)
            .with("minReady", least)
            .with("because", because)
            .with("promise", DRAIN);
        let low = budget::floor(manifests, workload).filter(|floor| *floor < least);
        let unclear = match &found.known {
            Known::Unclear(why) => Some(why.clone()),
            _ => None,
        };
        self.quorums.push(row.off_if(unclear.or_else(|| {
            low.map(|floor| {
                format!("a PodDisruptionBudget allows its ready pods to drop to {floor}, so either the budget or this quorum is wrong")
            })
        })));
    }

    fn store(&mut self, manifests: &Manifests<'_>, workload: &Workload<'_>, found: &Found<'_>) {
        let (settings, replicas) = (Settings::of(manifests, workload), workload.replicas());
        let append_only = syncs_log(&settings);
        let (kind, default_port, objective) = match &found.known {
            Known::RedisCluster { replicas_per_primary } => {
                let timeout = node_timeout_ms(&settings);
                let primaries = replicas / replicas_per_primary.saturating_add(1);
                let kind = json!({"primaries": primaries, "replicasPerPrimary": replicas_per_primary,
                    "nodeTimeoutMs": timeout, "appendOnly": append_only});
                (json!({"redis-cluster": kind}), 6379, Some("failover"))
            }
            Known::Redis => (json!({"redis": {"appendOnly": append_only}}), 6379, None),
            Known::JetStream => {
                let interval = settings.sync_interval().unwrap_or(SYNC_INTERVAL);
                let kind = json!({"servers": replicas, "streamReplicas": replicas.min(3), "streams": [],
                    "syncInterval": interval});
                (json!({"nats-jetstream": kind}), 4222, (replicas >= 3).then_some("consensus"))
            }
            Known::Primary if stores::is_postgres(found.container) => {
                return self.postgres(manifests, workload, found);
            }
            _ => return,
        };
        let is_redis = !matches!(found.known, Known::JetStream);
        let access = Access::of(manifests, workload, default_port);
        let off = obstacle(&settings.text)
            .or_else(|| contradiction(&found.known, replicas))
            .or(access.off)
            .or_else(|| data_loss_reason(workload, append_only || !is_redis).filter(|_| objective.is_none()));
        let promise = off.is_none().then(|| format!("{}.{}", objective.unwrap_or("store"), workload.name));
        let row = Row::new(workload.manifest.origin())
            .with("name", workload.name)
            .with("kind", kind)
            .with("workload", workload.name)
            .with("port", access.port)
            .with("endpoints", access.members)
            .with("cli", if is_redis { json!(["redis-cli", "-p", access.port.to_string()]) } else { Value::Null })
            .with("initJob", init_job(manifests, workload).map(|job| job.name))
            .with("promise", promise.clone());
        self.stores.push(row.off_if(off));
        match (promise, objective) {
            (Some(id), None) => self.promises.push((id, durability_promise(workload))),
            (Some(id), Some(_)) if is_redis => self.failover(workload, id, node_timeout_ms(&settings)),
            (Some(id), Some(_)) => self.consensus(workload, id),
            (None, _) => {}
        }
    }

    fn postgres(&mut self, manifests: &Manifests<'_>, workload: &Workload<'_>, found: &Found<'_>) {
        let access = Access::of(manifests, workload, 5432);
        let login = Login::of(manifests, workload, found.container);
        let is_replicated = patroni::decides(workload, found.container);
        let endpoint = match is_replicated {
            true => patroni::endpoint(manifests, workload, found.container, access.port),
            false => Some(access.host).filter(|_| workload.replicas() == 1),
        };
        let off = endpoint
            .is_none()
            .then(|| "cannot determine which member is the primary".to_owned())
            .or(access.off.filter(|_| !is_replicated))
            .or_else(|| data_loss_reason(workload, true).filter(|_| !is_replicated))
            .or_else(|| login.as_ref().err().cloned());
        let (kind, password, secret) = match login {
            Ok(Login { database, user, password, secret }) => {
                (json!({"postgres": {"database": database, "user": user}}), password, secret)
            }
            Err(_) => (json!({"postgres": {"database": "DATABASE", "user": "USER"}}), Value::Null, None),
        };
        self.secrets.extend(secret.filter(|_| off.is_none()));
        let objective = if is_replicated { "failover" } else { "store" };
        let promise = off.is_none().then(|| format!("{objective}.{}", workload.name));
        let row = Row::new(workload.manifest.origin())
            .with("name", workload.name)
            .with("kind", kind)
            .with("workload", workload.name)
            .with("port", access.port)
            .with("endpoints", json!([endpoint.unwrap_or_else(|| "HOST:5432".to_owned())]))
            .with("password", password)
            .with("promise", promise.clone());
        self.stores.push(row.off_if(off));
        match promise {
            Some(id) if is_replicated => self.failover_of_postgres(manifests, workload, id),
            promise => self.promises.extend(promise.map(|id| (id, durability_promise(workload)))),
        }
    }

    fn failover_of_postgres(&mut self, manifests: &Manifests<'_>, workload: &Workload<'_>, id: String) {
        let is_synchronous = Settings::of(manifests, workload).has("synchronous.mode: true");
        // Longer than Patroni's default 30 s lease plus its next check.
        let row = Row::new(workload.manifest.origin())
            .with("store", workload.name)
            .with("budget", json!({"atMost": "60s"}))
            .with("plainLossPercent", if is_synchronous { 0 } else { 1 })
            .with("replicatedLoss", 0)
            .with("rejoinWithin", "2m")
            .with("promise", id.clone())
            .with("unconfirmed", true);
        self.promises.push((id, failover_promise(workload)));
        self.failover.push(row);
    }

    fn failover(&mut self, workload: &Workload<'_>, id: String, timeout_ms: u64) {
        let says = failover_promise(workload);
        // `atMost` must not cap the sum of the factor and `plus`, however long the node timeout is.
        let at_most = timeout_ms.saturating_mul(2).saturating_add(2_000).div_ceil(1_000).max(15);
        let row = Row::new(workload.manifest.origin())
            .with("store", workload.name)
            .with("budget", json!({"nodeTimeoutFactor": 2, "plus": "2s", "atMost": format!("{at_most}s")}))
            .with("plainLossPercent", 1)
            .with("replicatedLoss", 0)
            .with("rejoinWithin", "60s")
            .with("promise", id.clone())
            .with("unconfirmed", true);
        self.promises.push((id, says));
        self.failover.push(row);
    }

    fn consensus(&mut self, workload: &Workload<'_>, id: String) {
        let says = format!(
            "{} keeps serving without one of its members, and acknowledges nothing without a majority",
            workload.name
        );
        let row = Row::new(workload.manifest.origin())
            .with("store", workload.name)
            .with("resume", json!({"elections": 2, "plus": "4s", "atMost": "30s"}))
            .with("restore", json!({"elections": 3, "plus": "4s", "atMost": "40s"}))
            .with("wholeWithin", "90s")
            .with("forgottenAcksWithin", "1s")
            .with("promise", id.clone())
            .with("unconfirmed", true);
        self.promises.push((id, says));
        self.consensus.push(row);
    }
}

/// Whether Redis writes an append-only file and syncs it.
fn syncs_log(settings: &Settings) -> bool {
    settings.directive("appendonly") == Some("yes") && settings.directive("appendfsync") != Some("no")
}

/// The time without a response after which Redis Cluster nodes consider a peer failed.
fn node_timeout_ms(settings: &Settings) -> u64 {
    let stated = settings.directive("cluster-node-timeout").and_then(|text| text.parse().ok());
    stated.unwrap_or(NODE_TIMEOUT_MS)
}

/// Why the replica count does not fit the kind of store.
fn contradiction(known: &Known, replicas: u64) -> Option<String> {
    match known {
        Known::RedisCluster { replicas_per_primary } => {
            let each = replicas_per_primary.saturating_add(1);
            let whole = replicas / each >= 3 && replicas.is_multiple_of(each);
            (!whole).then(|| {
                format!("{replicas} members are not three or more primaries with {replicas_per_primary} replicas each")
            })
        }
        Known::Redis if replicas != 1 => Some("cannot determine which member is the primary".to_owned()),
        _ => None,
    }
}
