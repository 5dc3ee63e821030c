//! Confirms on a cluster that inferred stores are what they looked like in the manifests.
//! Clients use only those that are.

use super::section::SECTION;
use crate::clients::tool::ToolPod;
use crate::clients::{Client, inferred};
use crate::driver;
use futures::future::{BoxFuture, try_join_all};
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::images::has_stand_in;
use gauntlet_core::contract::store::{Inferred, Store};
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_core::{Error, Finding, findings};
use gauntlet_engine::ScenarioContext;
use gauntlet_engine::confirmed::{Confirmed, Unusable};
use gauntlet_proposal::infer_stores;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

findings! {
    StoreReplaced = "store-replaced" => "a stand-in runs in its place";
    StoreIsNew = "store-is-new" => "the release that runs does not have it";
    StoreMoved = "store-moved" => "the release that runs does not have it at the same address";
    StoreReadOnly = "store-read-only" => "it is read-only";
    WriteRefused { protocol: &'static str, has_tls: bool, answer: String } = "write-refused" => match has_tls {
        true => format!("its settings have TLS, which clients use only with `clientTls` in a contract: {answer}"),
        false => format!("it accepts no write from Gauntlet's client of {protocol}: {answer}"),
    };
}

/// A server without a readiness probe is ready before it has created its database.
const STARTS_WITHIN: Duration = Duration::from_secs(30);

/// Longer than the agent tries to log in, so that its reason is reported.
const ANSWERS_WITHIN: Duration = Duration::from_secs(45);

/// Prints the names of a container's processes, with nothing but a shell.
const PROCESSES: &str = r#"for it in /proc/[0-9]*/comm; do read -r name < "$it" && echo "$name"; done; true"#;

/// Tries a write on each inferred store.
pub fn confirm(ctx: &ScenarioContext) -> BoxFuture<'_, Result<Confirmed, Error>> {
    Box::pin(async move {
        let mut contract = ctx.deployment().contract.clone();
        let planned = std::mem::take(&mut contract.stores);
        let asked: Vec<_> = planned.iter().map(|store| confirmed(ctx, store)).collect();
        let answers = try_join_all(asked).await?;
        contract.stores.extend(answers.iter().flatten().cloned());
        let refused = planned.iter().zip(answers).filter_map(|(store, answer)| Some((store, answer.err()?)));
        let unusable = refused.map(|(store, why)| (store.clone(), or_replica(why, store, &contract.stores))).collect();
        Ok(Confirmed { contract: Arc::new(contract), unusable })
    })
}

/// Replicas often have a workload of their own, beside that of their primary.
fn or_replica(why: Unusable, store: &Store, usable: &[Store]) -> Unusable {
    let has_primary = usable.iter().any(|it| driver::for_store(it).protocol() == driver::for_store(store).protocol());
    match why {
        Unusable::Untestable(why) if has_primary && why.is::<StoreReadOnly>() => Unusable::Replica(why),
        other => other,
    }
}

/// Why a write has failed, from the agent's error.
fn refusal(protocol: &'static str, signs: &Inferred, error: &str) -> Finding {
    let causes = error.rsplit("agent: ").next().unwrap_or_default().trim().split(": ");
    // Some clients repeat an error as its own cause.
    let mut seen = BTreeSet::new();
    let answer = causes.filter(|cause| seen.insert(*cause)).collect::<Vec<_>>().join(": ");
    match ["read only replica", "read-only"].iter().any(|words| answer.contains(words)) {
        true => StoreReadOnly.into(),
        false => WriteRefused { protocol, has_tls: signs.has_tls, answer }.into(),
    }
}

/// The store as it runs, or why clients cannot use it.
async fn confirmed(ctx: &ScenarioContext, planned: &Store) -> Result<Result<Store, Unusable>, Error> {
    let Some(signs) = &planned.inferred else { return Ok(Ok(planned.clone())) };
    if is_replaced(ctx, planned).await? {
        return Ok(Err(Unusable::Absent(StoreReplaced.into())));
    }
    let pods = inferred::pods(ctx, planned);
    let Some(pod) = pods.first() else { return Ok(Err(Unusable::Absent(StoreIsNew.into()))) };
    let what = format!("{} to accept a write", planned.name.value);
    if let Err(late) = ctx.poll_until(&what, STARTS_WITHIN, || runs_server(ctx, pod, signs)).await {
        return Ok(Err(Unusable::Absent(Finding::quote(late.last_seen))));
    }
    let Some(mut store) = with_live_settings(ctx, planned).await? else {
        return Ok(Err(Unusable::Untestable(StoreMoved.into())));
    };
    if let Some(obstacle) = store.inferred.as_ref().and_then(|it| it.obstacle.as_ref()) {
        return Ok(Err(Unusable::Untestable(Finding::quote(obstacle))));
    }
    let asked = store.clone();
    let driver = driver::for_store(&asked);
    let tool = ToolPod::client(ctx, &Client::Store(&asked)).await?;
    let mut words = vec!["store", driver.protocol(), "probe"];
    let addresses = addresses(&pods, store.port.value);
    if driver.follows_addresses() {
        words.extend(addresses.iter().map(String::as_str));
    }
    Ok(match ctx.poll_until(&what, STARTS_WITHIN, || tool.exec(&words, ANSWERS_WITHIN)).await {
        Ok(probed) => {
            driver.correct(&mut store, &probed).map(|()| store).map_err(|why| Unusable::Untestable(Finding::quote(why)))
        }
        Err(late) => Err(Unusable::Untestable(refusal(driver.protocol(), signs, &late.last_seen))),
    })
}

fn addresses(pods: &[Arc<Pod>], port: u16) -> Vec<String> {
    let ips = pods.iter().filter_map(|pod| pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok());
    ips.map(|ip| std::net::SocketAddr::new(ip, port).to_string()).collect()
}

async fn is_replaced(ctx: &ScenarioContext, store: &Store) -> Result<bool, Error> {
    let all = Manifest::rendered(ctx.rendered_objects().await?);
    let manifests = Manifests::new(&all);
    let image = inferred::server(&manifests, store).and_then(|server| server.spec["image"].as_str());
    Ok(image.is_some_and(|image| has_stand_in(image, &ctx.deployment().contract.images)))
}

/// The store as it is recognised with the cluster's Secrets, which may hold the names of its user and its database.
async fn with_live_settings(ctx: &ScenarioContext, planned: &Store) -> Result<Option<Store>, Error> {
    let all = inferred::live_manifests(ctx, planned).await?;
    let mut contract = ctx.deployment().contract.clone();
    infer_stores(&mut contract, &Manifests::new(&all), &[SECTION]).map_err(|it| Error::harness(it.to_string()))?;
    // During an upgrade, the planned store is that of the next release.
    let is_same = |store: &Store| {
        let stays = |endpoint: &str| planned.endpoints.iter().any(|it| it.value == endpoint);
        store.workload.value == planned.workload.value && store.endpoints.iter().all(|it| stays(it))
    };
    Ok(contract.stores.into_iter().find(is_same).map(|store| Store { name: planned.name.clone(), ..store }))
}

/// A proxy speaks the protocol too, and may lead to a store that the run has not deployed. In an image without a shell,
/// the command or the image has to name the server.
async fn runs_server(ctx: &ScenarioContext, pod: &Pod, signs: &Inferred) -> Result<(), String> {
    let namespace = pod.namespace().unwrap_or_default();
    let name = pod.name_any();
    let place = ContainerRef { namespace: &namespace, pod: &name, container: &signs.container };
    let listed = exec::exec(ctx.access(), place, &["sh", "-c", PROCESSES], ANSWERS_WITHIN).await;
    let programs = signs.programs.join(" or ");
    match listed.ok().filter(exec::Output::success) {
        Some(output) if output.stdout.lines().any(|name| signs.programs.contains(&name)) => Ok(()),
        Some(_) => Err(format!("no {programs} runs in its container {}", signs.container)),
        None if signs.is_named => Ok(()),
        None => Err(format!("its processes cannot be listed, and its command is not {programs}")),
    }
}
