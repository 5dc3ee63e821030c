//! Lists the candidates for stores on a cluster. A candidate is a server that looks like a store, but is not yet
//! confirmed to be one. The list has the servers that the manifests suggest, their failover managers (such as
//! Sentinels), and servers that operators have created.

use super::section::SECTION;
use crate::clients::inferred;
use crate::confirmed::Unusable;
use crate::driver;
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::images::has_stub;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::NotYet;
use gauntlet_findings::words::list;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, custom, stores};
use gauntlet_model::Contract;
use gauntlet_model::contract::store::{Inferred, Store};
use gauntlet_model::proposal::{infer_stores, unlisted_entry};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::json;
use std::time::Duration;

findings! {
    StoreReplaced = "store-replaced" => "a stub runs in its place";
    StoreIsNew = "store-is-new" => "it is not part of the running release";
    StoreMoved = "store-moved" => "it has a different address in the running release";
    TransientServers { pods: Vec<String> } = "transient-servers" => format!(
        "not tested: the data of {}, since Gauntlet cannot tell which pods the operator would create as replacements",
        list(pods)
    );
}

/// How long to retry while a server starts. A server without a readiness probe is ready before it has created its
/// database.
pub(super) const STARTS_WITHIN: Duration = Duration::from_secs(30);

/// The timeout of a command. It is longer than the agent's own timeout for a login, so that the agent's error is
/// reported.
pub(super) const ANSWERS_WITHIN: Duration = Duration::from_secs(45);

/// A script that prints the names of a container's processes. It uses only shell built-ins, since the image may lack
/// `ps`.
const LIST_PROCESSES: &str = r#"for it in /proc/[0-9]*/comm; do read -r name < "$it" && echo "$name"; done; true"#;

/// Whether the candidate is a failover manager, such as a Sentinel, which chooses the primary and stores no data.
pub(super) fn is_manager(candidate: &Store) -> bool {
    candidate.inferred.as_ref().is_some_and(|inference| inference.is_manager)
}

pub(super) fn is_same_protocol(one: &Store, other: &Store) -> bool {
    driver::for_store(one).protocol() == driver::for_store(other).protocol()
}

/// The contract, extended with a store and a workload for each candidate.
pub(super) fn all(ctx: &LiveContext) -> Result<Contract, Error> {
    let planned = ctx.overlay_contract();
    let deployed = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&deployed);
    let mut contract = planned.contract.clone();
    let mut found = recognised(ctx, &manifests)?;
    found.sort_by_key(is_manager);
    for candidate in found {
        let Some(workload) = manifests.workloads.iter().find(|workload| workload.name == candidate.workload.value)
        else {
            continue;
        };
        let is_new = match is_manager(&candidate) {
            true => {
                !planned.listed_stores().any(|store| store.runs_in(workload.name))
                    && contract.stores.iter().any(|store| store.is_inferred() && is_same_protocol(store, &candidate))
            }
            false => ctx.is_created(workload) && !planned.stores().any(|store| store.runs_in(workload.name)),
        };
        if is_new {
            add(ctx, &mut contract, candidate, workload, &manifests)?;
        }
    }
    Ok(contract)
}

fn add<'a>(
    ctx: &LiveContext,
    contract: &mut Contract,
    mut candidate: Store,
    workload: &Workload<'a>,
    manifests: &Manifests<'a>,
) -> Result<(), Error> {
    let is_added = contract.stores.iter().any(|store| store.is_inferred() && store.runs_in(workload.name));
    if ctx.overlay_contract().workload(workload.name).is_none() && !is_added {
        let entry = unlisted_entry(workload, manifests, &[SECTION]);
        contract.workloads.push(entry.map_err(|problem| Error::harness(problem.to_string()))?);
    }
    // Avoid a name clash: a client that is pinned to a pod is named after that pod.
    if workload.kind == "Pod" {
        candidate.name.value.push_str("-store");
    }
    let named = contract.with_free_name(candidate);
    contract.stores.push(named);
    Ok(())
}

/// The contract's stores, and the candidates that these manifests suggest.
fn recognised(ctx: &LiveContext, manifests: &Manifests<'_>) -> Result<Vec<Store>, Error> {
    let mut contract = ctx.overlay_contract().contract.clone();
    infer_stores(&mut contract, manifests, &[SECTION]).map_err(|problems| Error::harness(problems.to_string()))?;
    Ok(contract.stores)
}

/// The host from which a candidate replicates, according to its manifests.
pub(super) fn followed_host(ctx: &LiveContext, candidate: &Store) -> Option<String> {
    let deployed = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&deployed);
    let (host, _) = driver::for_store(candidate).needs(&inferred::server(&manifests, candidate)?)?.follows?;
    Some(host)
}

/// A remark on the servers that run in an operator's transient pods, which belong to no workload.
pub(super) fn transient_servers(ctx: &LiveContext) -> Option<Finding> {
    let namespaces = &ctx.overlay_contract().contract.prerequisites.namespaces;
    let is_server = |pod: &Pod| {
        let object = json!(pod);
        let belongs_to_run = !ctx.access().is_shared
            || namespaces.iter().any(|namespace| object["metadata"]["namespace"] == namespace.value);
        belongs_to_run
            && custom::has_custom_owner(&object)
            && custom::is_transient(&object)
            && stores::is_store(&object["spec"]["containers"][0])
    };
    let snapshot = ctx.view().snapshot();
    let pods: Vec<String> = snapshot.pods.iter().filter(|pod| is_server(pod)).map(|pod| pod.name_any()).collect();
    if pods.is_empty() { None } else { Some(TransientServers { pods }.into()) }
}

/// Checks that the candidate's server runs on the cluster, and returns the candidate with its live settings.
pub(super) async fn running(ctx: &LiveContext, planned: &Store) -> Result<Result<Store, Unusable>, Error> {
    let Some(inference) = &planned.inferred else { return Ok(Ok(planned.clone())) };
    if is_replaced_by_stub(ctx, planned).await? {
        return Ok(Err(Unusable::Absent(StoreReplaced.into())));
    }
    let pods = inferred::pods(ctx, planned);
    let Some(pod) = pods.first() else { return Ok(Err(Unusable::Absent(StoreIsNew.into()))) };
    let what = format!("the server of {} to run", planned.name.value);
    if let Err(late) = ctx.poll_until(&what, STARTS_WITHIN, || runs_server(ctx, pod, inference)).await {
        return Ok(Err(Unusable::Absent(Finding::quote(late.last_seen.to_string()))));
    }
    Ok(with_live_settings(ctx, planned).await?.ok_or_else(|| Unusable::Untestable(StoreMoved.into())))
}

async fn is_replaced_by_stub(ctx: &LiveContext, store: &Store) -> Result<bool, Error> {
    let all = Manifest::rendered(ctx.rendered_objects().await?);
    let manifests = Manifests::new(&all);
    let image = inferred::server(&manifests, store).and_then(|server| server.spec["image"].as_str());
    Ok(image.is_some_and(|image| has_stub(image, &ctx.overlay_contract().contract.images)))
}

/// Recognises the store again with the cluster's live Secrets, which may hold its user name and database name.
async fn with_live_settings(ctx: &LiveContext, planned: &Store) -> Result<Option<Store>, Error> {
    let all = inferred::live_manifests(ctx, planned).await?;
    // In an upgrade test, `planned` describes the next release, so the running store must have the same endpoints.
    let is_unchanged =
        |endpoint: &str| !ctx.has_next_release || planned.endpoints.iter().any(|listed| listed.value == endpoint);
    let is_same = |store: &Store| {
        store.workload.value == planned.workload.value
            && is_manager(store) == is_manager(planned)
            && store.endpoints.iter().all(|endpoint| is_unchanged(endpoint))
    };
    let found = recognised(ctx, &Manifests::new(&all))?.into_iter().find(is_same);
    Ok(found.map(|store| Store { name: planned.name.clone(), ..store }))
}

/// Checks that the pod runs a real server. A proxy speaks the same protocol, but may lead to a store that the run has
/// not deployed. If the image has no shell to list processes with, the command or the image must name the server.
async fn runs_server(ctx: &LiveContext, pod: &Pod, inference: &Inferred) -> Result<(), NotYet> {
    let namespace = pod.namespace().unwrap_or_default();
    let name = pod.name_any();
    let place = ContainerRef { namespace: &namespace, pod: &name, container: &inference.container };
    let listed = exec::exec(ctx.access(), place, &["sh", "-c", LIST_PROCESSES], ANSWERS_WITHIN).await;
    let programs = inference.programs.join(" or ");
    match listed.ok().filter(exec::Output::success) {
        Some(output) if output.stdout.lines().any(|name| inference.programs.contains(&name)) => Ok(()),
        Some(_) => Err(not_yet!("no {programs} runs in its container {}", inference.container)),
        None if inference.is_named => Ok(()),
        None => Err(not_yet!("its processes cannot be listed, and its command is not {programs}")),
    }
}
