//! Recognises the three kinds of Redis in manifests, and finds their passwords.

use super::settings::NODE_TIMEOUT_MS;
use crate::driver::recognition::{ServerSignature, UNKNOWN_PRIMARY, failover, members, no_password};
use crate::driver::stated::Stated;
use gauntlet_manifests::container::{ConfigValue, Container};
use gauntlet_manifests::settings::Settings;
use gauntlet_manifests::workload::container_ports;
use gauntlet_model::contract::candidate::{Candidate, Redundancy};
use serde_json::json;

pub(super) const SERVER: ServerSignature = ServerSignature {
    programs: &["redis-server", "valkey-server", "keydb-server"],
    names: &["redis", "redis-cluster", "valkey"],
    probes: &["redis-cli", "valkey-cli"],
    port: 6379,
};

pub(super) const SENTINEL: ServerSignature = ServerSignature {
    programs: &["redis-sentinel", "valkey-sentinel", "redis-server", "valkey-server"],
    names: &["sentinel", "redis-sentinel", "valkey-sentinel"],
    probes: &[],
    port: 26379,
};

pub fn recognise(server: &Container<'_>) -> Option<Candidate> {
    if is_sentinel(server) {
        return sentinel_candidate(server);
    }
    let mut candidate = SERVER.candidate(server)?;
    let settings = Settings::from_workload(server.manifests, server.workload);
    let directive = |name| settings.directive(name).map(str::to_owned).or_else(|| server.option(name)?.text);
    let is = |name, value: &str| directive(name).as_deref() == Some(value);
    let append_only = is("appendonly", "yes") && !is("appendfsync", "no");
    candidate.kind = json!({"redis": {"appendOnly": append_only}});
    candidate.password = password(server);
    candidate.cli = cli(server, &candidate);
    let pods = server.workload.replicas();
    let sentinel = sentinel_of(server);
    // `settings` covers the whole workload, so check that this server itself reads the cluster setting.
    let server_reads_setting = Stated::from_server(server).has("cluster-enabled");
    if (is("cluster-enabled", "yes") && server_reads_setting)
        || server.variable(&["REDIS_NODES", "VALKEY_NODES"]).is_some()
    {
        let timeout_ms =
            directive("cluster-node-timeout").and_then(|timeout| timeout.parse().ok()).unwrap_or(NODE_TIMEOUT_MS);
        as_cluster(server, &mut candidate, append_only, timeout_ms);
    } else if let Some(sentinel) =
        sentinel.filter(|sentinel| pods > 1 || sentinel.workload.name != server.workload.name)
    {
        with_sentinel(&sentinel, &mut candidate, append_only, pods.saturating_sub(1));
    } else if pods > 1 {
        // Without Sentinel or cluster mode the roles are fixed, and by convention the first pod is the primary.
        candidate.endpoints = members(server, candidate.port).into_iter().flatten().take(1).collect();
        candidate.doubt = Some(UNKNOWN_PRIMARY.to_owned());
        candidate.obstacle = candidate.doubt.clone().filter(|_| candidate.endpoints.is_empty());
    } else if !append_only {
        let why = "without `appendonly yes`, or with `appendfsync no`, it may lose acknowledged writes, \
                   so nothing is promised";
        candidate.doubt = Some(why.to_owned());
    }
    if directive("tls-port").is_some() {
        candidate.doubt = Some("its settings have tls-port: add `clientTls`, then uncomment this entry".to_owned());
    } else if candidate.password.is_none() && directive("requirepass").is_some() {
        candidate.doubt = Some(no_password("requirepass"));
    }
    Some(candidate)
}

fn sentinel_candidate(sentinel: &Container<'_>) -> Option<Candidate> {
    let mut candidate = SENTINEL.candidate(sentinel)?;
    candidate.inferred.is_manager = true;
    candidate.kind = json!({"redis": {"appendOnly": false}});
    candidate.password = password(sentinel);
    candidate.cli = cli(sentinel, &candidate);
    Some(candidate)
}

fn as_cluster(server: &Container<'_>, candidate: &mut Candidate, append_only: bool, timeout_ms: u64) {
    let Container { manifests, workload, .. } = *server;
    let jobs = manifests.workloads.iter().filter(|job| job.kind == "Job" && job.namespace == workload.namespace);
    let mut jobs = jobs.map(|job| (job.name, Settings::from_workload(manifests, job)));
    let job = jobs.find(|(_, script)| script.text.contains("cluster create") && script.text.contains(workload.name));
    let stated = job.as_ref().and_then(|(_, script)| script.word_after("cluster-replicas")?.parse::<u16>().ok());
    let pods = workload.replicas();
    let replicas = u64::from(stated.unwrap_or(1));
    let primaries = pods / (replicas + 1);
    if primaries < 3 || !pods.is_multiple_of(replicas + 1) {
        candidate.doubt = Some(format!("{pods} members are not three or more primaries with {replicas} replicas each"));
    }
    candidate.kind = json!({
        "redis-cluster": {
            "primaries": primaries,
            "replicasPerPrimary": replicas,
            "nodeTimeoutMs": timeout_ms,
            "appendOnly": append_only,
        },
    });
    candidate.init_job = job.map(|(name, _)| name.to_owned());
    if let Some(members) = members(server, candidate.port) {
        candidate.endpoints = members;
    }
    candidate.redundancy = Some(cluster_failover(timeout_ms));
}

/// The default failover objective of a cluster with this node timeout.
pub(super) fn cluster_failover(timeout_ms: u64) -> Redundancy {
    // Keep `atMost` at or above 2 × timeout + 2 s, so that it does not cut the budget of a long node timeout.
    let at_most = timeout_ms.saturating_mul(2).saturating_add(2_000).div_ceil(1_000).clamp(15, 86_400);
    let budget = json!({"nodeTimeoutFactor": 2, "plus": "2s", "atMost": format!("{at_most}s")});
    failover(budget, 1, "60s")
}

fn with_sentinel(sentinel: &Container<'_>, candidate: &mut Candidate, append_only: bool, replicas: u64) {
    let endpoints =
        SENTINEL.candidate(sentinel).map(|candidate| members(sentinel, candidate.port).unwrap_or(candidate.endpoints));
    candidate.kind = json!({"redis-sentinel": {"replicas": replicas, "appendOnly": append_only}});
    candidate.endpoints = endpoints.unwrap_or_default();
    candidate.is_indirect = true;
    candidate.obstacle = match replicas {
        0 => Some("Sentinel may move its primary to another workload".to_owned()),
        _ => candidate.endpoints.is_empty().then(|| "no Service routes to its Sentinels".to_owned()),
    };
    candidate.redundancy = Some(sentinel_failover());
}

/// The default failover objective: twice Sentinel's default `down-after-milliseconds`.
pub(super) fn sentinel_failover() -> Redundancy {
    failover(json!({"atMost": "60s"}), 1, "2m")
}

pub(super) fn is_sentinel(container: &Container<'_>) -> bool {
    let ports: Vec<u16> = container_ports(container.spec).map(|(_, port)| port).collect();
    container.starts(&SENTINEL.programs[..2])
        || container.arguments().flat_map(str::split_whitespace).any(|word| word == "--sentinel")
        || SENTINEL.names[1..].contains(&container.image())
        || (ports.contains(&SENTINEL.port) && !ports.contains(&SERVER.port))
}

/// Finds the Sentinel that watches this server. Looks in the server's pod first. Then looks in workloads that run no
/// Redis server, and whose settings name one of this server's Services.
pub(super) fn sentinel_of<'a>(server: &Container<'a>) -> Option<Container<'a>> {
    let Container { manifests, workload, .. } = *server;
    let hosts: Vec<&str> = manifests.services(workload).map(|service| service.name()).collect();
    let others = manifests.workloads.iter().filter(|other| {
        let has_server = || {
            Container::all(manifests, other)
                .any(|container| !is_sentinel(&container) && SERVER.candidate(&container).is_some())
        };
        let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '-';
        let names_host =
            || Settings::from_workload(manifests, other).text.split(is_separator).any(|word| hosts.contains(&word));
        other.namespace == workload.namespace && other.is_serving() && !has_server() && names_host()
    });
    [workload].into_iter().chain(others).flat_map(|workload| Container::all(manifests, workload)).find(is_sentinel)
}

pub(super) fn password(server: &Container<'_>) -> Option<ConfigValue> {
    let from_variable = || server.variable(&["REDIS_PASSWORD", "VALKEY_PASSWORD", "REDISCLI_AUTH", "AUTH"]);
    server.option("requirepass").or_else(from_variable).filter(|password| password.text.as_deref() != Some(""))
}

/// The command that queries the server. It reads the password inside the container, so that no command line contains
/// it.
fn cli(server: &Container<'_>, candidate: &Candidate) -> Vec<String> {
    let is_valkey = server.starts(&["valkey-server"]) || server.image() == "valkey";
    let program = if is_valkey { "valkey-cli" } else { "redis-cli" };
    let port = candidate.port.to_string();
    let script =
        candidate.password.as_ref().map(|password| format!(r#"REDISCLI_AUTH={} exec "$0" "$@""#, password.shell));
    let shell = script.iter().flat_map(|script| ["sh", "-c", script.as_str()]);
    shell.chain([program, "-p", &port]).map(str::to_owned).collect()
}
