//! Observes how pods terminate during a rollout. Requests through a Service only rarely reach a pod that stops serving
//! too early, so a second client sends its requests directly to one pod.

mod pods;

use super::{Cue, Moment};
use crate::clients::allowance::{self, Server};
use crate::clients::client::SERVICES;
use crate::clients::{Fleet, Load};
use futures::StreamExt;
use gauntlet_checks::direct_requests::REQUESTS_PER_SECOND;
use gauntlet_checks::experiment::pods::DIRECT;
use gauntlet_checks::experiment::recording::{self, DirectPod};
use gauntlet_checks::shutdowns::Termination;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::images::is_substitute;
use gauntlet_cluster::ready::{is_ready, port_of};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::{Snapshot, pod_changes};
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::kinds::restart::GONE_WITHIN;
use gauntlet_findings::Error;
use gauntlet_manifests::certificate::ServerCertificate;
use gauntlet_manifests::endpoint::{self, Endpoint};
use gauntlet_manifests::selector;
use gauntlet_model::Situation;
use gauntlet_model::contract::objective::Percent;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use pods::{Terminations, reduced};
use serde_json::{Value, json};
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::sync::watch;

pub(super) async fn follow(cue: Cue<'_>) -> Result<(), Error> {
    let ctx = cue.stage.experiment.ctx;
    let (sender, terminations) = watch::channel(Terminations::default());
    let mut changes = pod_changes(ctx.access());
    let follow = async {
        while let Some(pod) = changes.next().await {
            sender.send_modify(|observed| observed.observe(pod, now_us()));
        }
    };
    let before = ctx.view().snapshot();
    let work = async {
        let Some(direct) = direct_requests(&cue, &before, &terminations).await? else { return Ok(()) };
        let pods = ends(ctx, &before, terminations.clone()).await;
        cue.stage.observe(|observed| observed.terminations = Some(recording::Terminations { direct, pods }));
        Ok(())
    };
    tokio::select! {
        () = follow => Err(Error::harness("the watch of the pods ended during the restart")),
        done = work => done,
    }
}

/// One pod of a Service.
struct Member<'a> {
    service: &'a Endpoint,
    pod: Arc<Pod>,
    /// The same request as for the Service, but sent to the pod's own address.
    direct: Endpoint,
}

impl<'a> Member<'a> {
    /// Chooses a ready pod behind the endpoint. Returns `None` if the endpoint has fewer than two replicas, is not
    /// served by a real program, or is allowed to fail some requests.
    fn for_endpoint(ctx: &ScenarioContext, service: &'a Endpoint, snapshot: &Snapshot) -> Option<Self> {
        let promised = allowance::promised_errors(ctx, service, &Situation::Restarted, true);
        let allowed = promised.unwrap_or_else(|| allowance::default_errors(ctx, Some(service)));
        if service.replicas < 2 || allowed != Percent(0.0) || Server::for_endpoint(ctx, service) != Server::Program {
            return None;
        }
        let members = endpoint::members(ctx.deployed_objects(), std::slice::from_ref(service)).pop()?;
        let ready =
            snapshot.pods.iter().filter(|pod| is_ready(pod) && pod.namespace().as_ref() == Some(&service.namespace));
        let pod =
            ready.filter(|pod| selector::carries(pod.labels(), &service.labels)).max_by_key(|pod| pod.name_any())?;
        let address = pod.status.as_ref()?.pod_ip.clone()?;
        let socket = SocketAddr::new(address.parse().ok()?, port_of(pod, &members.port)?.try_into().ok()?);
        let (scheme, rest) = service.url.split_once("://")?;
        let direct = Endpoint {
            name: format!("{} ({})", service.name, pod.name_any()),
            url: format!("{scheme}://{socket}{}", rest.find('/').map_or("", |at| &rest[at..])),
            address: Some(address),
            ends_at_failure: true,
            certificate: ServerCertificate::Any,
            requests_per_second: Some(REQUESTS_PER_SECOND),
            ..service.clone()
        };
        Some(Self { service, pod: pod.clone(), direct })
    }
}

/// Sends requests to one pod of each Service until the recovery. Returns those that have begun to terminate, or `None`
/// if the interval has ended without a recovery.
async fn direct_requests(
    cue: &Cue<'_>,
    before: &Snapshot,
    terminations: &watch::Receiver<Terminations>,
) -> Result<Option<Vec<DirectPod>>, Error> {
    let ctx = cue.stage.experiment.ctx;
    let members: Vec<Member<'_>> =
        ctx.endpoints.iter().filter_map(|endpoint| Member::for_endpoint(ctx, endpoint, before)).collect();
    if members.is_empty() {
        return Ok(cue.reach(Moment::Recovered).await.then(Vec::new));
    }
    let probing = ctx.with_endpoints(members.iter().map(|member| member.direct.clone()).collect());
    let fleet =
        Fleet::requesting(&probing, &format!("pods-{}", cue.stage.interval), Load::USUAL, probing.endpoints.to_vec())
            .await?;
    let has_recovered = cue.reach(Moment::Recovered).await;
    let history = fleet.finish_without_series().await?.by_client.remove(SERVICES);
    cue.stage.experiment.recorder.histories.lock().extend(history.map(|history| (DIRECT.to_owned(), history)));
    let terminating = members.into_iter().filter_map(|Member { service, pod, direct }| {
        Some(DirectPod {
            service: service.name.clone(),
            promise: allowance::promise(ctx, service, &Situation::Restarted).to_owned(),
            endpoint: direct.name,
            pod: pod.name_any(),
            begun_us: terminations.borrow().for_pod(&pod)?.begun_us,
        })
    });
    Ok(has_recovered.then(|| terminating.collect()))
}

/// Waits until a pod of each workload has terminated, and returns the terminations. Containers that run a substitute,
/// such as a stub, are left out.
async fn ends(
    ctx: &ScenarioContext,
    before: &Snapshot,
    mut terminations: watch::Receiver<Terminations>,
) -> Vec<(String, Vec<Termination>)> {
    let is_real = |container: &Value| !is_substitute(container, &ctx.overlay_contract().contract.images);
    let has_program =
        |pod: &Pod| pod.spec.iter().flat_map(|spec| &spec.containers).any(|container| is_real(&json!(container)));
    let workload_ends = |workload: &WorkloadRef, observed: &Terminations| -> Vec<Termination> {
        workload.pods(before).filter(|pod| has_program(pod)).filter_map(|pod| observed.for_pod(pod).cloned()).collect()
    };
    let workloads: Vec<&WorkloadRef> = ctx.workloads.iter().filter(|workload| workload.is_serving()).collect();
    let are_decided = |observed: &Terminations| {
        workloads
            .iter()
            .map(|workload| workload_ends(workload, observed))
            .all(|pods| pods.is_empty() || pods.iter().any(Termination::has_ended))
    };
    // Pods that still run after the timeout are reported without a pass or a failure.
    drop(tokio::time::timeout(GONE_WITHIN, terminations.wait_for(are_decided)).await);
    let observed = terminations.borrow();
    workloads
        .iter()
        .map(|workload| (workload.name.clone(), reduced(workload_ends(workload, &observed), is_real)))
        .collect()
}
