//! Turns a fault of a schedule and its victims into faults on the cluster.
//!
//! - `traffic`, [`dns`], [`files`], [`releases`], [`volumes`]: those of one kind
//! - `work`: what a fault does after its injection

pub mod dns;
pub mod files;
pub mod releases;
mod traffic;
pub mod volumes;
mod work;

pub(super) use work::Work;

use super::stage::Stage;
use super::victims::{self, Victim};
use crate::autoscaler::{self, load, scale_down, thresholds};
use crate::certificate;
use crate::mistake;
use crate::schedule::{Calls, CallsAre, Fault, Pause, Step, Target};
use gauntlet_chaos::api_outage::ApiOutage;
use gauntlet_chaos::cordon::Cordon;
use gauntlet_chaos::cron_job::StartCronJob;
use gauntlet_chaos::full_volume::VolumesFull;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_chaos::load::LoadPods;
use gauntlet_chaos::member_files::MemberFilesDamaged;
use gauntlet_chaos::mistake::Mistake;
use gauntlet_chaos::outage::{NodeOutage, Outage};
use gauntlet_chaos::pause::PauseProcess;
use gauntlet_chaos::replace::{KillPods, PodId, RollingRestart, StopPods};
use gauntlet_chaos::traffic::DisturbTraffic;
use gauntlet_clients::Client;
use gauntlet_clients::tool::ToolPod;
use gauntlet_cluster::nodes;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::contract::cause::Cause;
use gauntlet_core::{Capability, Error};
use gauntlet_engine::ScenarioContext;
use gauntlet_proposal::flow;
use kube::ResourceExt;
use serde_json::json;
use std::collections::BTreeSet;

type Parts = Vec<Box<dyn gauntlet_chaos::Fault>>;

fn boxed<F: gauntlet_chaos::Fault + 'static>(faults: impl IntoIterator<Item = F>) -> Parts {
    faults.into_iter().map(|fault| Box::new(fault) as Box<dyn gauntlet_chaos::Fault>).collect()
}

/// What a cluster must be able to do for the fault.
pub fn needs(fault: &Fault) -> Option<Capability> {
    match fault {
        Fault::Kill(_) | Fault::Stop(_) | Fault::Restart(_) | Fault::Reapply | Fault::Upgrade => None,
        Fault::StartCronJob(_) => Some(StartCronJob::NEEDS),
        Fault::BadRelease(_) | Fault::FailMigrations => None,
        Fault::Hold(_) | Fault::HoldSidecar(_) => Some(HoldContainer::NEEDS),
        Fault::Pause(_) => Some(PauseProcess::NEEDS),
        Fault::DamageFiles(_) => Some(MemberFilesDamaged::NEEDS),
        Fault::FillVolumesOf(_) => Some(VolumesFull::NEEDS),
        Fault::StopNodeOf(_) | Fault::FreezeNodeOf(_) | Fault::IsolateNodeOf(_) => Some(NodeOutage::NEEDS),
        Fault::Mistake(_) | Fault::RenewCertificate(_) => None,
        Fault::CpuLoad(_) | Fault::ModerateCpuLoad(_) | Fault::LoadBelowTarget(_) => Some(LoadPods::NEEDS),
        Fault::DrainNodeOf(_) | Fault::ExhaustPdbs => Some(Capability::DrainNodes),
        Fault::Calls(Calls { are: CallsAre::Delayed(_), .. }) => Some(Capability::DelayTraffic),
        Fault::Calls(_) | Fault::DnsOutage => Some(DisturbTraffic::NEEDS),
        Fault::Cut(_) | Fault::CutFromPeers(_) | Fault::CutFromClients(_) => Some(DisturbTraffic::NEEDS),
        Fault::ApiOutage | Fault::ApiOutageAfterKill(_) => Some(ApiOutage::NEEDS),
    }
}

/// Starts the pods whose connections prove the step's faults, and returns the one that has to be removed afterwards.
pub(super) async fn start_witness<'a>(ctx: &'a ScenarioContext, step: &Step) -> Result<Option<ToolPod<'a>>, Error> {
    let faults: Vec<&Fault> = step.faults.iter().map(|timed| &timed.fault).collect();
    // A client on another node has to see that a node stops responding.
    if ctx.endpoints.is_empty() && faults.iter().any(|fault| fault.is_node_outage()) {
        ToolPod::client(ctx, &Client::Services).await?;
    }
    if faults.iter().any(|fault| matches!(fault, Fault::DnsOutage)) {
        dns::start_probe_pod(ctx).await
    } else {
        Ok(None)
    }
}

/// What the targets of a fault stand for.
#[derive(Clone)]
pub(super) struct Aim {
    pub victims: Vec<Victim>,
    /// The pods from which a cut separates them.
    other_side: Vec<Victim>,
    pub nodes: Vec<String>,
    workloads: Vec<WorkloadRef>,
}

impl Aim {
    pub fn new(
        ctx: &ScenarioContext,
        fault: &Fault,
        victims: Vec<Victim>,
        other_side: Vec<Victim>,
    ) -> Result<Self, Error> {
        let named =
            fault.targets().filter_map(|target| if let Target::Node(name) = target { Some(name) } else { None });
        let nodes = named.chain(victims.iter().filter_map(Victim::node)).filter(|_| fault.nodes().is_some());
        let nodes = Vec::from_iter(nodes.cloned().collect::<BTreeSet<String>>());
        let workers = ctx.cluster().workers();
        if let Some(node) = nodes.iter().find(|node| !workers.contains(node)) {
            let hint = format!("the nodes that may are {}", workers.join(", "));
            return Err(Error::harness(format!("{node} is no node that may be disturbed")).hint(hint));
        }
        let workloads =
            fault.workloads().into_iter().map(|name| victims::workload(ctx, name)).collect::<Result<_, _>>()?;
        Ok(Self { victims, other_side, nodes, workloads })
    }

    fn pods(&self) -> Vec<PodId> {
        self.victims.iter().map(|victim| PodId::from_pod(&victim.pod)).collect()
    }
}

/// The parts of the fault, which are injected together, and the work that follows.
pub(super) async fn build(stage: &Stage<'_>, fault: &Fault, aim: &Aim) -> Result<(Parts, Option<Work>), Error> {
    let ctx = stage.ctx;
    // Nodes that are named together stand for a zone. Those of several pods have nothing in common.
    let outage = |outage| match aim.victims.is_empty() {
        true => boxed([NodeOutage::of_zone(aim.nodes.clone(), outage)]),
        false => boxed([NodeOutage::new(aim.nodes.clone(), outage)]),
    };
    let parts = match fault {
        Fault::Kill(_) => boxed([KillPods::new(aim.pods())]),
        Fault::Stop(_) => boxed([StopPods::new(aim.pods())]),
        Fault::Hold(_) => boxed(aim.victims.iter().map(|victim| hold(victim, &main_container(ctx, victim)))),
        Fault::HoldSidecar(sidecar) => boxed(aim.victims.iter().map(|victim| hold(victim, &sidecar.container))),
        Fault::Pause(settings) => boxed(aim.victims.iter().map(|victim| pause(ctx, victim, settings))),
        Fault::DamageFiles(settings) => boxed(files::damaged(ctx, settings, &aim.victims)?),
        Fault::FillVolumesOf(_) => boxed(volumes::filled(ctx, &aim.workloads).await?),
        Fault::StopNodeOf(_) => outage(Outage::Stop),
        Fault::FreezeNodeOf(_) => outage(Outage::Freeze),
        Fault::IsolateNodeOf(_) => outage(Outage::Disconnect),
        Fault::DrainNodeOf(_) => return drain(ctx, &aim.nodes).await,
        Fault::ExhaustPdbs => return Ok((vec![], Some(Work::Exhaustion))),
        Fault::Cut(sides) => boxed([traffic::cut(ctx, sides, aim)?]),
        Fault::CutFromPeers(_) => boxed([traffic::cut_from_peers(ctx, &aim.victims).await?]),
        Fault::CutFromClients(_) => boxed([traffic::cut_from_clients(stage, &aim.victims)]),
        Fault::Calls(calls) => boxed([traffic::disturbed(ctx, calls)?]),
        Fault::DnsOutage => boxed([dns::unresolved(ctx).await?]),
        Fault::ApiOutage | Fault::ApiOutageAfterKill(_) => boxed([ApiOutage::new(aim.pods())]),
        Fault::CpuLoad(_) => boxed(autoscaler::measured(ctx, &aim.workloads).await?.iter().map(load::fault)),
        Fault::ModerateCpuLoad(_) => {
            boxed(autoscaler::measured(ctx, &aim.workloads).await?.iter().map(scale_down::fault))
        }
        Fault::LoadBelowTarget(_) => boxed(
            autoscaler::measured(ctx, &aim.workloads).await?.iter().filter_map(|target| thresholds::fault(ctx, target)),
        ),
        Fault::Mistake(cause) => boxed([own_mistake(ctx, cause).await?]),
        Fault::RenewCertificate(secret) => boxed(certificate::secrets::renewed(ctx, secret).await?),
        Fault::Restart(_) => boxed([RollingRestart::new(aim.workloads.clone())]),
        Fault::Reapply => return Ok((boxed([releases::reapplied(ctx)]), Some(Work::Release))),
        Fault::Upgrade => return Ok((boxed([releases::upgrade(ctx).await?]), Some(Work::Upgrade))),
        Fault::BadRelease(release) => boxed(releases::failing(ctx, &aim.workloads, release.defect)),
        Fault::FailMigrations => boxed(releases::failing_migrations(ctx)),
        Fault::StartCronJob(name) => return start_cron_job(ctx, name),
    };
    if parts.is_empty() {
        return Err(Error::harness(format!("the deployment has nothing that {} could hit", flow(&json!(fault)))));
    }
    Ok((parts, None))
}

async fn drain(ctx: &ScenarioContext, nodes: &[String]) -> Result<(Parts, Option<Work>), Error> {
    for node in nodes {
        nodes::check_drainable(ctx.access(), ctx.view(), node).await?;
    }
    Ok((boxed(nodes.iter().map(Cordon::new)), Some(Work::Evictions(nodes.to_vec()))))
}

/// Objects in other namespaces may belong to other users of the cluster.
async fn own_mistake(ctx: &ScenarioContext, cause: &Cause) -> Result<Mistake, Error> {
    let namespace = cause.namespace.as_str();
    if ctx.current_workloads().iter().all(|workload| workload.namespace != namespace) {
        return Err(Error::input(format!(
            "a `mistake` names the namespace {namespace}, which is not the deployment's"
        )));
    }
    mistake::fault(ctx, cause).await
}

fn start_cron_job(ctx: &ScenarioContext, name: &str) -> Result<(Parts, Option<Work>), Error> {
    let WorkloadRef { namespace, name, .. } = victims::workload(ctx, name)?;
    let start = StartCronJob::new(namespace.clone(), name, ctx.run.clone());
    let work = Work::Job { namespace, name: start.job() };
    Ok((boxed([start]), Some(work)))
}

fn hold(victim: &Victim, container: &str) -> HoldContainer {
    HoldContainer::new(&victim.workload.namespace, victim.pod.name_any(), container)
}

fn pause(ctx: &ScenarioContext, victim: &Victim, settings: &Pause) -> PauseProcess {
    let container = main_container(ctx, victim);
    PauseProcess::new(victim.workload.namespace.clone(), victim.pod.name_any(), container, settings.process.clone())
}

/// The one that the target or the model names, or else the first.
fn main_container(ctx: &ScenarioContext, victim: &Victim) -> String {
    if let Some(container) = &victim.container {
        return container.clone();
    }
    let mut containers = victim.pod.spec.iter().flat_map(|spec| &spec.containers).map(|it| it.name.as_str());
    let named = ctx.deployment().workload(&victim.workload.name).map(|workload| workload.main_container());
    let main = containers.clone().find(|container| Some(*container) == named);
    main.or_else(|| containers.next()).unwrap_or_default().to_owned()
}
