//! Data stores that are known by their images and settings, how many members of each are a quorum, and what their clients
//! would have to be told.

mod known;
mod patroni;
mod postgres;
mod settings;

pub use known::{Known, known, main};
pub use settings::Settings;

use super::DRAIN;
use super::row::Row;
use crate::lint::MistakeKind;
use crate::manifests::workload::Workload;
use crate::manifests::{Manifest, Manifests, list, target_port};
use known::{Found, program};
use postgres::Login;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The time after which nodes of a Redis Cluster take one for lost when nobody says otherwise.
pub const NODE_TIMEOUT_MS: u64 = 15_000;

/// How often JetStream writes to disk when nobody says otherwise.
pub const SYNC_INTERVAL: &str = "2m";

/// What is guessed of stores.
#[derive(Default)]
pub struct Proposed {
    pub stores: Vec<Row>,
    pub quorums: Vec<Row>,
    pub failover: Vec<Row>,
    pub consensus: Vec<Row>,
    /// Prerequisites that clients need.
    pub secrets: Vec<Row>,
    /// Ids, and what they say.
    pub promises: Vec<(String, String)>,
}

pub fn propose(manifests: &Manifests<'_>) -> Proposed {
    let mut guess = Proposed::default();
    for workload in &manifests.workloads {
        if let Some(found) = known(manifests, workload) {
            guess.quorum(manifests, workload, &found);
            guess.store(manifests, workload, &found);
        }
    }
    guess
}

/// Databases of several PostgreSQL servers of which Patroni makes one the primary, as a contract that promises nothing says them, and
/// Secrets that their clients need. `stands_in` says that images which are not at hand are replaced.
pub fn replicated(manifests: &Manifests<'_>, stands_in: bool) -> (Vec<Value>, Vec<Value>) {
    let mut guess = Proposed::default();
    for workload in &manifests.workloads {
        let found = known(manifests, workload).filter(|found| known::is_postgres(found.container));
        if let Some(found) = found.filter(|found| patroni::decides(workload, found.container)) {
            guess.postgres(manifests, workload, &found, stands_in);
        }
    }
    let without_promise = |row: Row| {
        let mut value = row.into_value();
        if let Some(fields) = value.as_object_mut() {
            fields.remove("promise");
        }
        value
    };
    let stores = guess.stores.into_iter().filter(Row::is_on).map(without_promise);
    (stores.collect(), guess.secrets.into_iter().map(Row::into_value).collect())
}

/// Why a known store cannot go on once its budgets are used up; nothing where it can, or has no budget.
pub fn without_quorum(manifests: &Manifests<'_>, workload: &Workload<'_>) -> Option<MistakeKind> {
    let found = known(manifests, workload).filter(|found| !matches!(found.known, Known::Unclear(_)))?;
    let replicas = workload.replicas();
    let (enough, least, because) = quorum(&found.known, replicas, program(found.container));
    let floor = super::budgets::floor(manifests, workload).filter(|floor| *floor < least && replicas >= enough)?;
    let workload = workload.name.to_owned();
    Some(MistakeKind::NoQuorum { workload, leaving: replicas - floor, replicas, because })
}

/// What clients ask of the Services of stores whose protocol they speak, as a contract says it. `stands_in` says that images which are
/// not at hand are replaced.
pub fn endpoints(manifests: &Manifests<'_>, stands_in: bool) -> Vec<Value> {
    let mut asked = Vec::new();
    for workload in manifests.workloads.iter().filter(|workload| workload.is_serving()) {
        let uses_tls = Settings::of(manifests, workload).has("tls");
        for container in workload.containers() {
            let Some((scheme, port)) = known::protocol(container).filter(|_| !uses_tls) else { continue };
            if stands_in && !super::images::is_at_hand(container["image"].as_str().unwrap_or_default()) {
                continue;
            }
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

/// Services of these objects, by namespace and name, whose pods are servers of a known store: its clients try again by themselves.
pub fn services_of_stores(objects: &[Value]) -> BTreeSet<(String, String)> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::of(&manifests);
    let stores = manifests.workloads.iter().filter(|workload| is_store(&manifests, workload));
    let services = stores.flat_map(|workload| manifests.services(workload).collect::<Vec<&Manifest>>());
    services.map(|service| (service.namespace().to_owned(), service.name().to_owned())).collect()
}

/// Whether its main container is a store: a cache beside an application makes none of it.
pub fn is_store(manifests: &Manifests<'_>, workload: &Workload<'_>) -> bool {
    main(manifests, workload).is_some_and(known::is_store)
}

/// The Job that makes a cluster of the members.
fn init_job<'m, 'a>(manifests: &'m Manifests<'a>, workload: &Workload<'a>) -> Option<&'m Workload<'a>> {
    let jobs = manifests.workloads.iter().filter(|job| job.kind == "Job" && job.namespace == workload.namespace);
    jobs.into_iter().find(|job| {
        let said = Settings::of(manifests, job).text;
        said.contains("cluster create") && said.contains(workload.name)
    })
}

fn replicas_per_primary(manifests: &Manifests<'_>, workload: &Workload<'_>) -> u64 {
    let said = init_job(manifests, workload).map(|job| Settings::of(manifests, job));
    let number = said.as_ref().and_then(|said| said.word_after("cluster-replicas"));
    number.and_then(|number| number.parse().ok()).unwrap_or(1)
}

/// Why no client of ours reaches the real program.
fn replaced(container: &Value) -> Option<String> {
    let image = container["image"].as_str().unwrap_or_default();
    (!super::images::is_at_hand(image)).then(|| {
        format!("a stand-in runs in place of {image}: take that away and the marks off where it can be pulled")
    })
}

/// Why clients of ours cannot use a store as it was guessed.
fn obstacle(settings: &str, container: &Value) -> Option<String> {
    let wanted = ["requirepass", "tls-port", "authorization", "tls {", "tls:"];
    let wants: Vec<&str> = wanted.into_iter().filter(|word| settings.contains(word)).collect();
    replaced(container).or_else(|| {
        (!wants.is_empty()).then(|| {
            format!(
                "its settings have {}: add `password` and `clientTls`, then take the marks off",
                wants.join(" and ")
            )
        })
    })
}

/// Why what a single server acknowledges may go with its pod.
fn forgets(workload: &Workload<'_>, writes_log: bool) -> Option<String> {
    let has_templates = list(&workload.manifest.object["spec"], "volumeClaimTemplates").next().is_some();
    let has_claim = has_templates || workload.needs().iter().any(|needed| needed.kind == "PersistentVolumeClaim");
    match (writes_log, has_claim) {
        (false, _) => {
            Some("without `appendonly yes` it may lose what it acknowledged, so nothing is promised".to_owned())
        }
        (true, false) => Some("it has no volume claim, so its data goes with its pod".to_owned()),
        (true, true) => None,
    }
}

fn keeps(workload: &Workload<'_>) -> String {
    format!("What {} acknowledged stays", workload.name)
}

fn takes_over(workload: &Workload<'_>) -> String {
    format!("A replica of {} takes over from a lost primary, and data stays available", workload.name)
}

/// How clients reach the members of a store.
struct Access {
    port: u16,
    members: Vec<String>,
    /// The Service.
    host: String,
    /// Why they do not.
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
            "StatefulSet" => (0..workload.replicas()).map(|n| format!("{}-{n}.{host}", workload.name)).collect(),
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
        let low = super::budgets::floor(manifests, workload).filter(|floor| *floor < least);
        let unclear = match &found.known {
            Known::Unclear(why) => Some(why.clone()),
            _ => None,
        };
        self.quorums.push(row.off_if(unclear.or_else(|| {
            low.map(|floor| {
                format!("a PodDisruptionBudget lets it go down to {floor}, so one of the two is not what is meant")
            })
        })));
    }

    fn store(&mut self, manifests: &Manifests<'_>, workload: &Workload<'_>, found: &Found<'_>) {
        let (settings, replicas) = (Settings::of(manifests, workload), workload.replicas());
        let append_only = settings.directive("appendonly") == Some("yes");
        let (kind, default_port, objective) = match &found.known {
            Known::RedisCluster { replicas_per_primary } => {
                let timeout = node_timeout_ms(&settings);
                let primaries = replicas / (1 + replicas_per_primary);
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
            Known::Primary if known::is_postgres(found.container) => {
                return self.postgres(manifests, workload, found, true);
            }
            _ => return,
        };
        let is_redis = !matches!(found.known, Known::JetStream);
        let access = Access::of(manifests, workload, default_port);
        let off = obstacle(&settings.text, found.container)
            .or_else(|| contradiction(&found.known, replicas))
            .or(access.off)
            .or_else(|| forgets(workload, append_only || !is_redis).filter(|_| objective.is_none()));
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
            (Some(id), None) => self.promises.push((id, keeps(workload))),
            (Some(id), Some(_)) if is_redis => self.failover(workload, id, node_timeout_ms(&settings)),
            (Some(id), Some(_)) => self.consensus(workload, id),
            (None, _) => {}
        }
    }

    fn postgres(&mut self, manifests: &Manifests<'_>, workload: &Workload<'_>, found: &Found<'_>, stands_in: bool) {
        let access = Access::of(manifests, workload, 5432);
        let login = Login::of(manifests, workload, found.container);
        let is_replicated = patroni::decides(workload, found.container);
        let endpoint = match is_replicated {
            true => patroni::endpoint(manifests, workload, found.container, access.port),
            false => Some(access.host).filter(|_| workload.replicas() == 1),
        };
        let off = replaced(found.container)
            .filter(|_| stands_in)
            .or_else(|| endpoint.is_none().then(|| "which of its members is the primary cannot be told".to_owned()))
            .or(access.off.filter(|_| !is_replicated))
            .or_else(|| forgets(workload, true).filter(|_| !is_replicated))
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
            promise => self.promises.extend(promise.map(|id| (id, keeps(workload)))),
        }
    }

    fn failover_of_postgres(&mut self, manifests: &Manifests<'_>, workload: &Workload<'_>, id: String) {
        let is_synchronous = Settings::of(manifests, workload).has("synchronous.mode: true");
        // Longer than a lease of 30 s and the next look at it, which is what Patroni does when nobody says otherwise.
        let row = Row::new(workload.manifest.origin())
            .with("store", workload.name)
            .with("budget", json!({"atMost": "60s"}))
            .with("plainLossPercent", if is_synchronous { 0 } else { 1 })
            .with("replicatedLoss", 0)
            .with("rejoinWithin", "2m")
            .with("promise", id.clone())
            .with("unconfirmed", true);
        self.promises.push((id, takes_over(workload)));
        self.failover.push(row);
    }

    fn failover(&mut self, workload: &Workload<'_>, id: String, timeout_ms: u64) {
        let says = takes_over(workload);
        // What factor and `plus` come to is not to be cut short, however late a lost node is noticed.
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
        let says =
            format!("{} goes on without one of its members, and acknowledges nothing without most", workload.name);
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

/// After how long without an answer nodes of a Redis Cluster take one for lost.
fn node_timeout_ms(settings: &Settings) -> u64 {
    let stated = settings.directive("cluster-node-timeout").and_then(|text| text.parse().ok());
    stated.unwrap_or(NODE_TIMEOUT_MS)
}

/// From how many members on it has a quorum, how many that is, and why.
fn quorum(known: &Known, replicas: u64, program: &str) -> (u64, u64, String) {
    let most = replicas / 2 + 1;
    match known {
        Known::Redis | Known::Primary => (2, 1, "one server has the data".to_owned()),
        Known::RedisCluster { .. } => {
            (3, most, format!("most of {replicas} members must be there to agree on a failover"))
        }
        Known::Sentinels => (3, most, format!("most of {replicas} sentinels must agree on a failover")),
        Known::JetStream | Known::Voting | Known::Unclear(_) => {
            (3, most, format!("most of {replicas} members of {program} must agree"))
        }
        // Which of them share a row cannot be told, so two that are gone may be two of its three copies.
        Known::Copies => (3, replicas - 1, "most of the three copies that are usual must be there".to_owned()),
    }
}

/// Why the numbers of a store do not make one.
fn contradiction(known: &Known, replicas: u64) -> Option<String> {
    match known {
        Known::RedisCluster { replicas_per_primary } => {
            let each = 1 + *replicas_per_primary;
            let whole = replicas / each >= 3 && replicas.is_multiple_of(each);
            (!whole).then(|| {
                format!("{replicas} members are not three or more primaries with {replicas_per_primary} replicas each")
            })
        }
        Known::Redis if replicas != 1 => Some("who of its members is the primary cannot be told".to_owned()),
        _ => None,
    }
}
