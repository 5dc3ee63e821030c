//! Finds out which stores a cluster has. Queries the servers of all candidates, groups the servers that list each other
//! as peers, and tries a write on each group. Clients use only the stores that accept the write.

use super::access::{distinct_causes, hint_at_credentials, log_in, unverified_certificates};
use super::candidates::{self, ANSWERS_WITHIN, STARTS_WITHIN, is_manager, is_same_protocol};
use super::joining::{self, StoreReadOnly};
use super::proxies::{self, Reached};
use super::splits::{self, Split};
use super::warnings;
use crate::clients::tool::ToolPod;
use crate::clients::{Client, inferred};
use crate::confirmed::{Confirmed, Unusable};
use crate::driver::survey::{Role, Server, StoreWithoutPvc, may_appear, untestable};
use crate::driver::{self, Members, addresses};
use futures::future::try_join_all;
use gauntlet_cluster::live::LiveContext;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::yaml::Located;
use gauntlet_model::contract::candidate::Redundancy;
use gauntlet_model::contract::store::Store;
use gauntlet_model::proposal::add_default_objective;
use k8s_openapi::api::core::v1::Service;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use parking_lot::Mutex;
use serde_json::json;
use std::collections::BTreeSet;
use std::sync::Arc;

findings! {
    ServerSilent { pod: String, answer: String } = "server-silent"
        => format!("{pod} did not answer a query about its role: {answer}");
    ManagerSilent { workload: String, why: Finding } = "manager-silent"
        => format!("{workload} may manage its failover, but cannot be queried: {why}");
    WriteRefused { protocol: &'static str, answer: String } = "write-refused"
        => format!("it accepts no write from Gauntlet's {protocol} client: {answer}");
}

/// A store with its default objective.
type Described = (Store, Option<Redundancy>);

/// Whether the cluster may have a store or a proxy that the contract does not list.
pub fn is_needed(ctx: &LiveContext) -> bool {
    let mut stores = ctx.overlay_contract().stores();
    may_appear(ctx.overlay_contract()) || stores.any(|store| store.is_inferred() || proxies::may_have_proxy(ctx, store))
}

/// Returns the contract with the stores that were found running on the cluster.
///
/// # Errors
/// The cluster does not answer, or a client does not start.
pub async fn confirm(ctx: &LiveContext) -> Result<Confirmed, Error> {
    let mut remarks = Vec::from_iter(candidates::transient_servers(ctx));
    let mut contract = candidates::all(ctx)?;
    let ctx = &LiveContext { contract: Arc::new(contract.clone()), ..ctx.clone() };
    let suggested: Vec<Store> = contract.stores.extract_if(.., |store| store.is_inferred()).collect();
    let is_listed = |name: &str| suggested.iter().all(|store| store.name.value != name);
    contract.objectives.failover.retain(|objective| is_listed(&objective.store));
    contract.objectives.consensus.retain(|objective| is_listed(&objective.store));
    let services = services(ctx).await?;
    let (servers, mut unusable) = survey(ctx, suggested, &services).await?;
    remarks.extend(unverified_certificates(&servers));
    let listed_servers = proxies::listed_servers(ctx).await?;
    let (proxy_ports, results) =
        proxies::find(ctx, &[servers.clone(), listed_servers.clone()].concat(), &services).await?;
    let (servers, splits) = await_connections(ctx, servers, &services, &proxy_ports).await;
    let pods = ctx.view().snapshot().pods;
    let mut groups = joining::with_strays(joining::groups(servers, &services), &pods, &services);
    for listed in &mut contract.stores {
        let replicas: Vec<_> = groups.extract_if(.., |group| are_replicas(ctx, group, listed, &services)).collect();
        listed.others = joining::parts(replicas.iter().flatten());
        let members = listed_servers.iter().filter(|server| server.store.name == listed.name);
        listed.proxies = proxies::of_store(&proxy_ports, &Vec::from_iter(members.cloned()), listed);
    }
    let outcomes: Vec<_> = groups.iter().map(|group| confirmed(ctx, group, &services, &splits, &unusable)).collect();
    let outcomes = try_join_all(outcomes).await?;
    for (group, found) in groups.iter().zip(outcomes) {
        match found {
            Ok((mut store, redundancy)) => {
                store.inferred.get_or_insert_default().stated_primary =
                    warnings::stated_primary(ctx, &store, &services);
                store.proxies = proxies::of_store(&proxy_ports, group, &store);
                let added = redundancy.map(|redundancy| add_default_objective(&mut contract, &store.name, &redundancy));
                added.transpose().map_err(|problems| Error::harness(problems.to_string()))?;
                contract.stores.push(store);
            }
            Err(why) => unusable.push((joining::joined(&joining::sorted(group, &services)), why)),
        }
    }
    unusable.retain(|(store, _)| !is_manager(store));
    unusable.iter_mut().for_each(|(store, why)| *why = reclassify_as_replica(why.clone(), store, &contract.stores));
    Ok(Confirmed { contract: Arc::new(contract), unusable, results, remarks })
}

/// Whether all servers of `group` are replicas of `listed`, a store that the contract lists as a single server.
fn are_replicas(ctx: &LiveContext, group: &[Server], listed: &Store, services: &[Service]) -> bool {
    let listed_pods = Members::new(ctx, listed).map(|members| members.pods());
    let is_replica = |server: &Server| server.answer.role == Role::Replica && is_same_protocol(&server.store, listed);
    ctx.overlay_contract().listed_stores().any(|other| other.name == listed.name)
        && group.iter().all(is_replica)
        && listed_pods.is_ok_and(|pods| pods.len() == 1 && joining::follows_another(group, &pods, services))
}

/// Treats a read-only store as a replica if another store with the same protocol is usable. This guess is needed
/// because a replica does not always report its primary.
fn reclassify_as_replica(why: Unusable, store: &Store, usable: &[Store]) -> Unusable {
    let has_primary = usable.iter().any(|other| is_same_protocol(other, store));
    match why {
        Unusable::Untestable(why) if has_primary && why.is::<StoreReadOnly>() => Unusable::Replica(why),
        other => other,
    }
}

fn namespace<'a>(ctx: &'a LiveContext, store: &Store) -> Option<&'a str> {
    ctx.overlay_contract().workload(&store.workload).map(|workload| workload.namespace.as_str())
}

/// The Services in the namespaces of the stores and candidates.
async fn services(ctx: &LiveContext) -> Result<Vec<Service>, Error> {
    let namespaces: BTreeSet<&str> =
        ctx.overlay_contract().stores().filter_map(|store| namespace(ctx, store)).collect();
    let mut services = Vec::new();
    for namespace in namespaces {
        let listed =
            Api::<Service>::namespaced(ctx.access().client.clone(), namespace).list(&ListParams::default()).await;
        services.extend(listed.with_context(|| format!("cannot list the Services of {namespace}"))?);
    }
    Ok(services)
}

/// Queries all servers. Returns the servers that answer, and the candidates whose servers do not.
async fn survey(
    ctx: &LiveContext,
    candidates: Vec<Store>,
    services: &[Service],
) -> Result<(Vec<Server>, Vec<(Store, Unusable)>), Error> {
    let asked: Vec<_> = candidates.iter().map(|candidate| servers_of(ctx, candidate, services)).collect();
    let answers = try_join_all(asked).await?;
    let mut servers = Vec::new();
    let mut unusable = Vec::new();
    for (candidate, answer) in candidates.into_iter().zip(answers) {
        match answer {
            Ok(found) => servers.extend(found),
            Err(why) => unusable.push((candidate, why)),
        }
    }
    Ok((servers, unusable))
}

/// Logs in to a candidate, and asks each of its pods for its role and peers.
async fn servers_of(
    ctx: &LiveContext,
    planned: &Store,
    services: &[Service],
) -> Result<Result<Vec<Server>, Unusable>, Error> {
    let found = match candidates::running(ctx, planned).await? {
        Ok(candidate) => logged_in(ctx, with_addresses(ctx, candidate, services)).await?,
        Err(why) => Err(why),
    };
    let store = match found {
        Ok(store) => store,
        Err(why) => return Ok(Err(why)),
    };
    let members = Members::new(ctx, &store)?;
    let mut servers = Vec::new();
    for pod in inferred::pods(ctx, &store) {
        let what = format!("{} to say what it is", pod.name_any());
        let asked =
            ctx.poll_until(&what, STARTS_WITHIN, || driver::for_store(&store).survey().ask(members, &pod)).await;
        match asked {
            Ok(answer) => servers.push(Server { store: store.clone(), pod, answer }),
            Err(late) => {
                let why = ServerSilent { pod: pod.name_any(), answer: distinct_causes(&late.last_seen.to_string()) };
                return Ok(Err(Unusable::Untestable(hint_at_credentials(why.into(), &store))));
            }
        }
    }
    Ok(Ok(servers))
}

/// Returns the candidate with credentials that its server accepts. A candidate without such credentials is still usable
/// if all its servers are replicas that have the same users as their primary.
async fn logged_in(ctx: &LiveContext, candidate: Store) -> Result<Result<Store, Unusable>, Error> {
    let why = match log_in(ctx, &candidate).await? {
        Ok(store) => return Ok(Ok(store)),
        Err(why) => why,
    };
    let survey = driver::for_store(&candidate).survey();
    let members = Members::new(ctx, &candidate)?;
    for pod in inferred::pods(ctx, &candidate) {
        if !survey.replicas_share_credentials()
            || !survey.ask(members, &pod).await.is_ok_and(|answer| answer.role == Role::Replica)
        {
            return Ok(Err(Unusable::Untestable(why)));
        }
    }
    Ok(Ok(candidate))
}

/// If the manifests show no endpoint for a candidate, uses the addresses of its pods.
fn with_addresses(ctx: &LiveContext, mut candidate: Store, services: &[Service]) -> Store {
    let is_nearby = |service: &&Service| service.namespace().as_deref() == namespace(ctx, &candidate);
    let nearby: Vec<Service> = services.iter().filter(is_nearby).cloned().collect();
    if candidate.endpoints.is_empty() {
        let port = candidate.port.value;
        let pods = inferred::pods(ctx, &candidate);
        let pod_addresses =
            pods.iter().filter_map(|pod| addresses::by_name(pod, port, &nearby).or(addresses::by_ip(pod, port)));
        candidate.endpoints = pod_addresses.map(Located::nowhere).collect();
    }
    candidate.inferred.get_or_insert_default().services = nearby.iter().map(|service| json!(service)).collect();
    candidate
}

/// Describes the store that a group of servers forms, or why clients cannot use it. `silent` are the candidates that
/// did not answer.
async fn confirmed(
    ctx: &LiveContext,
    group: &[Server],
    services: &[Service],
    splits: &[Split],
    silent: &[(Store, Unusable)],
) -> Result<Result<Described, Unusable>, Error> {
    if let Some(split) = splits.iter().find(|split| group.iter().any(|server| split.has(server))) {
        return Ok(Err(Unusable::Split(split.finding.clone())));
    }
    let pods = ctx.view().snapshot().pods;
    if joining::follows_another(group, &pods, services) {
        return Ok(Err(Unusable::Replica(StoreReadOnly.into())));
    }
    if let Some(why) = silent_manager(ctx, group, silent) {
        return Ok(Err(Unusable::Untestable(why)));
    }
    let services = joining::own_services(group, &pods, services);
    let described = match joining::describe(group, &services) {
        Err(Unusable::Untestable(why)) if group.len() > 1 && !why.is::<StoreWithoutPvc>() => {
            let what = format!("the servers of {} to form a store", group[0].store.name.value);
            let formed = ctx.poll_until(&what, STARTS_WITHIN, || describe_again(ctx, group, &services)).await;
            formed.map_err(|late| late.last_seen)
        }
        described => described,
    };
    Ok(match described {
        Ok((store, redundancy)) => probe_write(ctx, store).await?.map(|store| (store, redundancy)),
        Err(why) => Err(why),
    })
}

/// Finds a failover manager of this group that did not answer. If it were ignored, its failovers would look like the
/// loss of the primary.
fn silent_manager(ctx: &LiveContext, group: &[Server], silent: &[(Store, Unusable)]) -> Option<Finding> {
    let has = |role: Role| group.iter().any(|server| server.answer.role == role);
    let group_store = &group.first().filter(|_| has(Role::Replica) && !has(Role::Manager))?.store;
    let is_nearby =
        |store: &Store| is_same_protocol(store, group_store) && namespace(ctx, store) == namespace(ctx, group_store);
    silent.iter().find_map(|(store, why)| match why {
        Unusable::Untestable(why) if is_manager(store) && is_nearby(store) => {
            Some(ManagerSilent { workload: store.workload.value.clone(), why: why.clone() }.into())
        }
        _ => None,
    })
}

async fn describe_again(ctx: &LiveContext, group: &[Server], services: &[Service]) -> Result<Described, Unusable> {
    joining::describe(&ask_again(ctx, group).await?, services)
}

/// Gives the servers time to discover each other. Returns their latest answers, and the sets of servers that should be
/// connected but still are not.
async fn await_connections(
    ctx: &LiveContext,
    servers: Vec<Server>,
    services: &[Service],
    proxies: &[Reached],
) -> (Vec<Server>, Vec<Split>) {
    if splits::find(&servers, services, proxies).is_empty() {
        return (servers, vec![]);
    }
    let latest = Mutex::new(servers.clone());
    let poll = async || {
        let now = ask_again(ctx, &servers).await.map_err(|why| why.to_string())?;
        let split = splits::find(&now, services, proxies).into_iter().next();
        *latest.lock() = now;
        split.map_or(Ok(()), |split| Err(split.finding.to_string()))
    };
    // A timeout needs no handling: the latest answers show what was still missing.
    let _ = ctx.poll_until("the servers to form one system", STARTS_WITHIN, poll).await;
    let servers = latest.into_inner();
    let splits = splits::find(&servers, services, proxies);
    (servers, splits)
}

async fn ask_again(ctx: &LiveContext, servers: &[Server]) -> Result<Vec<Server>, Unusable> {
    let mut servers = servers.to_vec();
    for Server { store, pod, answer } in &mut servers {
        let members = Members::new(ctx, store).map_err(|error| untestable(error.message))?;
        // Reload the pod, since a manager may have labelled it with its role by now.
        if let Some(now) = ctx.view().snapshot().pod(members.namespace(), &pod.name_any()) {
            *pod = now.clone();
        }
        *answer = driver::for_store(store).survey().ask(members, pod).await.map_err(untestable)?;
    }
    Ok(servers)
}

/// Returns the store if it accepts a write from Gauntlet's client.
async fn probe_write(ctx: &LiveContext, store: Store) -> Result<Result<Store, Unusable>, Error> {
    let driver = driver::for_store(&store);
    let protocol = driver.protocol();
    let tool = ToolPod::client(ctx, &Client::Store(&store)).await?;
    let members = Members::new(ctx, &store)?;
    let member_addresses: Vec<String> =
        members.pods().iter().filter_map(|pod| addresses::by_ip(pod, members.port(&pod.name_any()))).collect();
    let mut args = vec!["store", protocol, "probe"];
    if driver.follows_addresses() {
        args.extend(member_addresses.iter().map(String::as_str));
    }
    let what = format!("{} to accept a write", store.name.value);
    let probed = ctx.poll_until(&what, STARTS_WITHIN, || tool.exec(&args, ANSWERS_WITHIN)).await;
    Ok(match probed {
        Ok(_) => Ok(store.clone()),
        Err(late) => {
            let why = WriteRefused { protocol, answer: distinct_causes(&late.last_seen.to_string()) };
            Err(Unusable::Untestable(hint_at_credentials(why.into(), &store)))
        }
    })
}
