//! Finds the proxies in front of stores, such as HAProxy or PgBouncer, and the primaries to which they lead.
//!
//! The manifests can only suggest that a workload is a proxy. Gauntlet then connects to each suggested port and checks
//! which server answers. This ensures that it never writes through a proxy to a store outside the deployment.

use super::access::distinct_causes;
use super::candidates::{STARTS_WITHIN, is_same_protocol};
use super::described::{self, NoAnswer};
use crate::clients::tool::ToolPod;
use crate::clients::{Client, admission, inferred};
use crate::driver::proxies::suggested;
use crate::driver::survey::{Role, Server};
use crate::driver::{self, Members, addresses};
use gauntlet_checks::kinds::SERVICE_ANSWERS;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::live::LiveContext;
use gauntlet_findings::{Error, built_in_check, findings};
use gauntlet_manifests::settings::Settings;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::Situation;
use gauntlet_model::contract::store::{Proxy, Store};
use gauntlet_recording::{Check, CheckResult, Subject};
use k8s_openapi::api::core::v1::Service;
use kube::ResourceExt;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};

findings! {
    ProxyCloses { workload: String, store: String, answer: String } = "proxy-closes"
        => format!("{workload} is a proxy of {store}, and closes every connection without an answer: {answer}");
    ProxyRefuses { workload: String, store: String, answer: String } = "proxy-refuses"
        => format!("nothing is written through {workload}: it looks like a proxy of {store}, but answers: {answer}")
        => "{finding}";
    ProxyMixesRoles { endpoint: String } = "proxy-mixes-roles"
        => format!("{endpoint} balances connections across a primary and other servers, so it is only safe for reads")
        => "{finding}";
}

/// If a proxy's settings contain one of these words, the proxy may be rejecting Gauntlet's client on purpose, for
/// example because the client lacks TLS or has the wrong address.
const ACCESS_CONTROL_WORDS: [&str; 4] = ["ssl", "tls", "reject", "rbac"];

/// How many connections are opened to each port. If a proxy chooses randomly between two servers, ten connections reach
/// both servers in 99.8 % of runs.
const CONNECTIONS: usize = 10;

/// A port of a proxy at which only primaries have answered.
pub(super) struct Reached {
    pub proxy: Proxy,
    /// The uid of the pod of each of those primaries.
    pub primaries: BTreeSet<Option<String>>,
}

impl Reached {
    pub fn leads_to(&self, server: &Server) -> bool {
        self.primaries.contains(&server.pod.uid())
    }
}

/// The proxies that lead only to servers in `group`. Returns at most one proxy for each Service.
pub(super) fn of_store(reached: &[Reached], group: &[Server], store: &Store) -> Vec<Proxy> {
    let leads_only_to_group =
        |port: &&Reached| group.iter().filter(|server| port.leads_to(server)).count() == port.primaries.len();
    let mut proxies: Vec<Proxy> = reached.iter().filter(leads_only_to_group).map(|port| port.proxy.clone()).collect();
    // The store's own client may already connect to the proxy.
    let is_own_service =
        |service: &str| store.endpoints.iter().any(|endpoint| endpoint.split(['.', ':']).next() == Some(service));
    proxies.retain(|proxy| !is_own_service(&proxy.service));
    proxies.dedup_by(|later, earlier| later.service == earlier.service);
    proxies
}

/// Whether the manifests suggest a proxy in front of this store.
pub fn may_have_proxy(ctx: &LiveContext, store: &Store) -> bool {
    let deployed = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&deployed);
    let Some(store_workload) = manifests.workloads.iter().find(|workload| store.runs_in(workload.name)) else {
        return false;
    };
    let hosts: Vec<String> = manifests.services(store_workload).map(|service| service.name().to_owned()).collect();
    let programs = driver::for_store(store).proxy_programs();
    let in_namespace = manifests.workloads.iter().filter(|workload| workload.namespace == store_workload.namespace);
    let mut others = in_namespace.filter(|workload| workload.is_serving() && !store.runs_in(workload.name));
    others.any(|workload| !suggested(&manifests, workload, programs, store.port.value, &hosts).is_empty())
}

/// Queries the servers of each store that is listed in the contract and may have a proxy. A server that does not answer
/// is left out here, since the store's status checks report it.
pub(super) async fn listed_servers(ctx: &LiveContext) -> Result<Vec<Server>, Error> {
    let mut servers = Vec::new();
    for store in ctx.overlay_contract().listed_stores().filter(|store| may_have_proxy(ctx, store)) {
        let members = Members::new(ctx, store)?;
        for pod in members.pods() {
            let what = format!("{} to report its role", pod.name_any());
            let ask = || driver::for_store(store).survey().ask(members, &pod);
            if let Ok(answer) = ctx.poll_until(&what, STARTS_WITHIN, ask).await {
                servers.push(Server { store: store.clone(), pod, answer });
            }
        }
    }
    Ok(servers)
}

/// Asks the ports of all suggested proxies which servers answer there. The results say what is wrong with a proxy.
pub(super) async fn find(
    ctx: &LiveContext,
    servers: &[Server],
    services: &[Service],
) -> Result<(Vec<Reached>, Vec<CheckResult>), Error> {
    let deployed = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&deployed);
    let is_store = |workload: &Workload<'_>| servers.iter().any(|server| server.store.workload.value == workload.name);
    let mut reached = Vec::new();
    let mut results = Vec::new();
    for workload in manifests.workloads.iter().filter(|workload| workload.is_serving() && !is_store(workload)) {
        let is_in_namespace = |server: &&Server| server.pod.namespace().as_deref() == Some(workload.namespace);
        let primaries: Vec<&Server> =
            servers.iter().filter(is_in_namespace).filter(|server| server.answer.role == Role::Primary).collect();
        let mut asked_protocols = BTreeSet::new();
        for Server { store, pod, .. } in &primaries {
            let selecting = services.iter().filter(|service| addresses::selects(service, pod));
            let hosts: Vec<String> = selecting.map(ResourceExt::name_any).collect();
            let driver = driver::for_store(store);
            let found = suggested(&manifests, workload, driver.proxy_programs(), store.port.value, &hosts);
            let ports: Vec<Proxy> = found.into_iter().map(|suggestion| suggestion.proxy).collect();
            if !ports.is_empty() && workload.initial_replicas() > 0 && asked_protocols.insert(driver.protocol()) {
                admission::admit(ctx, &[], vec![inferred::target(&manifests, workload)]).await?;
                match ask(ctx, store, &primaries, &ports, &mut results).await? {
                    Ok(ports) => reached.extend(ports),
                    Err(answers) => {
                        let settings = Settings::from_workload(&manifests, workload).text;
                        results.push(judge_silent_proxy(
                            &check(ctx, &ports[0]),
                            store,
                            workload.name,
                            &settings,
                            &answers,
                        ));
                    }
                }
            }
        }
    }
    Ok((reached, results))
}

fn check(ctx: &LiveContext, proxy: &Proxy) -> Check {
    ctx.check(SERVICE_ANSWERS, built_in_check::SERVES.id)
        .when(Situation::NoFault)
        .about(Subject::client(&proxy.service))
}

/// The result for a proxy at whose ports no server answered; `answers` has what happened instead. The result is only a
/// warning if the proxy may serve other clients, since a connection pooler can have its own users and databases.
fn judge_silent_proxy(
    check: &Check,
    store: &Store,
    workload: &str,
    settings: &str,
    answers: &[NoAnswer],
) -> CheckResult {
    let may_reject_client = ACCESS_CONTROL_WORDS.iter().any(|word| settings.to_lowercase().contains(word));
    let is_certain = answers.iter().all(|answer| answer.is_closed) && !settings.is_empty() && !may_reject_client;
    let workload = workload.to_owned();
    let store = store.name.value.clone();
    let answer = answers.iter().map(|answer| distinct_causes(&answer.why.to_string())).collect::<Vec<_>>().join("; ");
    match is_certain {
        true => check.failed(ProxyCloses { workload, store, answer }),
        false => check.warning(ProxyRefuses { workload, store, answer }),
    }
}

/// Finds the ports of one workload at which only these primaries answer, using the credentials of `store`. If no server
/// answers at any port, the inner error says what happened at each port.
async fn ask(
    ctx: &LiveContext,
    store: &Store,
    primaries: &[&Server],
    ports: &[Proxy],
    results: &mut Vec<CheckResult>,
) -> Result<Result<Vec<Reached>, Vec<NoAnswer>>, Error> {
    let tool = ToolPod::client(ctx, &Client::Store(store)).await?;
    let mut pods_by_id = BTreeMap::new();
    for server in primaries.iter().filter(|server| is_same_protocol(&server.store, store)) {
        let Some(address) = described::address(Members::new(ctx, &server.store)?, &server.pod) else { continue };
        // Another store of the same protocol may refuse these credentials.
        if let Ok(Some(id)) = described::server_id(&tool, store, &address).await {
            pods_by_id.insert(id, server.pod.uid());
        }
    }
    if pods_by_id.is_empty() {
        return Ok(Ok(vec![]));
    }
    let last_failures = Mutex::new(Vec::new());
    let ask_all = async || {
        let mut answered = Vec::new();
        let mut failures = Vec::new();
        for proxy in ports {
            match ids_at(&tool, store, &proxy.endpoint).await {
                Ok(ids) => answered.push((proxy, ids)),
                Err(failure) => failures.push(failure),
            }
        }
        *last_failures.lock() = failures;
        if answered.is_empty() { Err("no server answers".to_owned()) } else { Ok(answered) }
    };
    // A proxy is often ready before its health checks have found the primary.
    let what = format!("{} to lead to a server", ports[0].workload);
    let Ok(answered) = ctx.poll_until(&what, STARTS_WITHIN, ask_all).await else {
        return Ok(Err(last_failures.into_inner()));
    };
    let mut reached = Vec::new();
    for (proxy, ids) in answered {
        let primaries: BTreeSet<_> = ids.iter().filter_map(|id| pods_by_id.get(id).cloned()).collect();
        if primaries.len() == ids.len() {
            reached.push(Reached { proxy: proxy.clone(), primaries });
        } else if !primaries.is_empty() {
            results.push(check(ctx, proxy).warning(ProxyMixesRoles { endpoint: proxy.endpoint.clone() }));
        }
    }
    Ok(Ok(reached))
}

/// The ids of the servers that answer new connections to an address.
async fn ids_at(tool: &ToolPod<'_>, store: &Store, address: &str) -> Result<BTreeSet<String>, NoAnswer> {
    let mut ids = BTreeSet::new();
    for _ in 0..CONNECTIONS {
        let id = described::server_id(tool, store, address).await?;
        ids.insert(id.ok_or_else(|| Unanswered::Unexpected("no server of the store answers".to_owned()))?);
    }
    Ok(ids)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_without_a_server_fails_unless_it_may_serve_other_clients() {
        let store = "{name: db, kind: etcd, workload: db, port: 1, endpoints: []}";
        let store: Store = gauntlet_manifests::yaml::parse("store", store).unwrap();
        for (settings, is_closed, fails) in [
            ("server db db:6379 check", true, true),
            ("bind :6379 ssl crt /tls", true, false),
            ("DB_HOST=db", false, false),
        ] {
            let check = Check::new("a", SERVICE_ANSWERS, "p");
            let result = judge_silent_proxy(
                &check,
                &store,
                "front",
                settings,
                &[NoAnswer { is_closed, why: Unanswered::Failed("broken pipe".to_owned()) }],
            );
            assert_eq!(result.is_failed(), fails, "{settings}");
        }
    }
}
