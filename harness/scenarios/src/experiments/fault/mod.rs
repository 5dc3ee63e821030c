//! The faults that an experiment can name. Each has one row in the table below: its key and settings, its kind, and
//! what is injected for it.
//!
//! - `table`: the macro that defines a row; `injection`: what is injected
//! - `settings`, `target`: the settings and the targets of a fault, as written in a file
//! - [`victims`], `resolved`: the pods, nodes and workloads that those targets select on a cluster
//! - each other module prepares one family of faults

mod containers;
pub mod dns;
mod drains;
pub mod files;
mod injection;
mod jobs;
pub mod releases;
mod resolved;
mod settings;
mod table;
mod target;
mod traffic;
pub mod victims;
pub mod volumes;

pub use containers::main_container;
pub use injection::{Injection, Work};
pub use resolved::{ResolvedTargets, Site};
pub use settings::{
    BadRelease, Calls, CallsAre, ClockSkew, CpuStress, DamagedFiles, MemoryStress, Partition, Pause, Sidecar,
};
pub use target::{Target, Targets};

use crate::experiments::autoscaler::{load, measured, scale_down, thresholds};
use crate::experiments::certificate;
use gauntlet_checks::experiment::Shape;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_faults::api_outage::ApiOutage;
use gauntlet_faults::crash::CrashContainer;
use gauntlet_faults::cron_job::StartCronJob;
use gauntlet_faults::full_volume::VolumesFull;
use gauntlet_faults::load::LoadPods;
use gauntlet_faults::member_files::MemberFilesDamaged;
use gauntlet_faults::outage::{NodeOutage, Outage};
use gauntlet_faults::pause::PauseProcess;
use gauntlet_faults::replace::{KillPods, RollingRestart, StopPods};
use gauntlet_faults::skew::SkewClock;
use gauntlet_faults::stress::StressContainer;
use gauntlet_faults::traffic::DisturbTraffic;
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use gauntlet_model::proposal::flow;
use serde_json::{Value, json};
use settings::Settings;
use table::{Hits, Kind, ON_NODES, ON_PODS, ON_WORKLOADS, OTHER, faults};

faults! {
    |site, ctx, resolved|

    /// Kills the processes of these pods with SIGKILL, and then deletes the pods.
    Kill(pods: Targets): ON_PODS.has(Effect::Replaced).at_once()
        => Injection::of([KillPods::new(resolved.pods())]);
    /// Deletes these pods with their grace period.
    Stop(pods: Targets): ON_PODS.has(Effect::Replaced).at_once()
        => Injection::of([StopPods::new(resolved.pods())]);
    /// Kills the main container of these pods, and keeps it down.
    Crash(pods: Targets): ON_PODS.has(Effect::Down).needs(CrashContainer::NEEDS)
        => Injection::of(containers::crashed(site, None));
    /// Kills another container of some pods, and keeps it down.
    CrashSidecar(sidecar: Sidecar): ON_PODS.needs(CrashContainer::NEEDS)
        => Injection::of(containers::crashed(site, Some(&sidecar.container)));
    /// Pauses one process with SIGSTOP.
    Pause(pause: Pause): ON_PODS.has(Effect::Silent).needs(PauseProcess::NEEDS)
        => Injection::of(containers::paused(site, pause));
    /// Keeps threads busy in the cgroup of a container, so that its CPU limit throttles it.
    StressCpu(cpu: CpuStress): ON_PODS.needs(StressContainer::NEEDS)
        => Injection::of(containers::stressed(site, cpu.stress().map_err(Error::harness)?));
    /// Takes memory in the cgroup of a container, which is OOM-killed if that exceeds its limit.
    StressMemory(memory: MemoryStress): ON_PODS.needs(StressContainer::NEEDS)
        => Injection::of(containers::stressed(site, memory.stress().map_err(Error::harness)?));
    /// Shifts the wall clock of the processes of a container.
    SkewClock(skew: ClockSkew): ON_PODS.needs(SkewClock::NEEDS)
        => Injection::of(containers::skewed(site, skew.offset_ms().map_err(Error::harness)?));
    /// Flips bits in the files of a minority of a StatefulSet's members. Healing repairs those that do not get ready.
    DamageFiles(damage: DamagedFiles): ON_PODS.needs(MemberFilesDamaged::NEEDS)
        => Injection::of(files::damaged(ctx, damage, &resolved.victims)?);
    /// Fills the volumes of these workloads.
    FillVolumesOf(workloads: Targets): ON_WORKLOADS.has(Effect::VolumesFull).needs(VolumesFull::NEEDS)
        => Injection::of(volumes::filled(ctx, &resolved.workloads).await?);
    /// Powers off the nodes of these pods.
    StopNodeOf(pods: Targets): ON_NODES.has(Effect::Down).needs(NodeOutage::NEEDS)
        => Injection::of([NodeOutage::new(resolved.nodes.clone(), Outage::Stop)]);
    /// Freezes the nodes of these pods.
    FreezeNodeOf(pods: Targets): ON_NODES.has(Effect::Silent).needs(NodeOutage::NEEDS)
        => Injection::of([NodeOutage::new(resolved.nodes.clone(), Outage::Freeze)]);
    /// Takes the nodes of these pods off the network.
    IsolateNodeOf(pods: Targets): ON_NODES.has(Effect::Silent).needs(NodeOutage::NEEDS)
        => Injection::of([NodeOutage::new(resolved.nodes.clone(), Outage::Disconnect)]);
    /// Cordons the nodes of these pods, and checks that they can be drained.
    DrainNodeOf(pods: Targets): ON_NODES.has(Effect::Evicted).needs(Capability::DrainNodes)
        => drains::drained(ctx, &resolved.nodes).await?;
    /// Evicts pods until each PDB refuses one more, and checks that they return.
    ExhaustPdbs: OTHER.has(Effect::Evicted).at_once().needs(Capability::DrainNodes)
        => Injection::default().then(Work::Exhaustion);
    /// Drops all packets between some pods and others.
    Partition(sides: Partition): ON_PODS.needs(DisturbTraffic::NEEDS)
        => Injection::of([traffic::partition(ctx, sides, resolved)?]);
    /// Partitions these pods from the others of their workload and from what it calls, but not from its clients.
    PartitionFromPeers(pods: Targets): ON_PODS.has(Effect::CutFromPeers).needs(DisturbTraffic::NEEDS)
        => Injection::of([traffic::partition_from_peers(ctx, &resolved.victims).await?]);
    /// Partitions these pods from all pods but those of their workload.
    PartitionFromClients(pods: Targets): ON_PODS.has(Effect::CutFromClients).needs(DisturbTraffic::NEEDS)
        => Injection::of([traffic::partition_from_clients(site)]);
    /// Disturbs the calls of one workload to another.
    Calls(calls: Calls): OTHER.has(Effect::CallsDisturbed).needs(calls.are.needs())
        => Injection::of([traffic::disturbed(ctx, calls)?]);
    /// Names do not resolve.
    DnsOutage: OTHER.needs(DisturbTraffic::NEEDS)
        => Injection::of([dns::unresolved(ctx).await?]);
    /// The API server is down. Nothing but `wait` can happen meanwhile.
    ApiOutage: OTHER.has(Effect::ApiDown).needs(ApiOutage::NEEDS)
        => Injection::of([ApiOutage::new(vec![])]);
    /// The API server goes down right after these pods were killed, so that controllers have to catch up afterwards.
    ApiOutageAfterKill(pods: Targets): ON_PODS.has(Effect::ApiDown).needs(ApiOutage::NEEDS)
        => Injection::of([ApiOutage::new(resolved.pods())]);
    /// The autoscalers of these workloads see a high CPU usage, and add pods. Healing removes the added pods.
    CpuLoad(workloads: Targets): ON_WORKLOADS.has(Effect::HighLoad).needs(LoadPods::NEEDS)
        => Injection::of(measured(ctx, &resolved.workloads).await?.iter().map(load::fault));
    /// Like `cpu-load`, with a usage that adds only a few pods. Healing scales down to the autoscaler's minimum.
    ModerateCpuLoad(workloads: Targets): ON_WORKLOADS.has(Effect::ModerateLoad).needs(LoadPods::NEEDS)
        => Injection::of(measured(ctx, &resolved.workloads).await?.iter().map(scale_down::fault));
    /// The autoscalers of these workloads see a usage just below the targets that the contract promises.
    LoadBelowTarget(workloads: Targets): ON_WORKLOADS.has(Effect::LowLoad).needs(LoadPods::NEEDS)
        => Injection::of(
            measured(ctx, &resolved.workloads).await?.iter().filter_map(|hpa| thresholds::fault(ctx, hpa))
        );
    /// Replaces the certificate in this Secret. If Gauntlet did not issue it, an extra certificate is appended instead.
    RenewCertificate(secret: String): OTHER.has(Effect::Renewed).at_once()
        => Injection::of(certificate::secrets::renewed(ctx, secret).await?);
    /// Begins a rolling restart of these workloads.
    Restart(workloads: Targets): ON_WORKLOADS.has(Effect::RolledOut).at_once()
        => Injection::of([RollingRestart::new(resolved.workloads.clone())]);
    /// Applies the deployed release again, and checks that it comes up.
    Reapply: OTHER.has(Effect::RolledOut).at_once()
        => Injection::of([releases::reapplied(ctx)]).then(Work::Release);
    /// Runs `helm rollback` to the revision before the last `reapply`, and checks that it comes up.
    HelmRollback: OTHER.has(Effect::RolledOut).at_once()
        => Injection::of([releases::rolled_back(ctx)?]).then(Work::Release);
    /// Rolls the release out over that of `--from`, and checks that it comes up.
    Upgrade: OTHER.has(Effect::Upgraded).at_once()
        => Injection::of([releases::upgrade(ctx).await?]).then(Work::Upgrade);
    /// Rolls out a release with a defect. Healing rolls the Deployments back.
    BadRelease(release: BadRelease): ON_WORKLOADS.has(Effect::BadRelease)
        => releases::failing(ctx, &resolved.workloads, release.defect);
    /// Lets the database migrations of a new release fail halfway.
    FailMigrations: OTHER.has(Effect::BadRelease)
        => releases::migrations(ctx);
    /// Starts a Job from this CronJob, and waits for its end.
    StartCronJob(name: String): OTHER.at_once().needs(StartCronJob::NEEDS)
        => jobs::started(ctx, name)?;
}

impl Fault {
    /// The fault's key in an experiment, such as `kill`.
    pub fn key(&self) -> String {
        match json!(self) {
            Value::Object(entry) => entry.keys().cloned().collect(),
            word => word.as_str().unwrap_or_default().to_owned(),
        }
    }

    /// The capability that a cluster needs for this fault.
    pub fn needs(&self) -> Option<Capability> {
        self.kind().needs
    }

    /// Whether the fault stays in place until it is healed.
    pub fn lasts(&self) -> bool {
        self.kind().lasts
    }

    /// What decides whether a check has something to judge after this fault.
    pub fn shape(&self) -> Shape {
        let own = || self.own_targets().into_iter().flat_map(|targets| &targets.0);
        let hits_sentinels = own().any(|target| matches!(target, Target::MostSentinels(_)));
        Shape {
            effect: if hits_sentinels { Effect::SentinelsDown } else { self.kind().effect },
            is_on_nodes: self.nodes().is_some(),
            hits_majority: own().any(|target| matches!(target, Target::All(_) | Target::Majority(_))),
            spares_primary: own().all(|target| matches!(target, Target::Replica(_))),
        }
    }

    /// Builds the parts to inject for this fault.
    ///
    /// # Errors
    /// The deployment has nothing that the fault could hit, or the cluster does not respond.
    pub async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let injection = self.injection(site).await?;
        if injection.parts.is_empty() && injection.work.is_none() {
            return Err(Error::harness(format!("the deployment has nothing that {} could hit", flow(&json!(self)))));
        }
        Ok(injection)
    }

    /// The targets whose pods the fault hits, directly or through their nodes.
    pub fn pods(&self) -> Option<&Targets> {
        self.own_targets().filter(|_| self.kind().hits != Hits::Workloads)
    }

    /// Like [`Self::pods`], but mutable.
    pub fn pods_mut(&mut self) -> Option<&mut Targets> {
        self.pods()?;
        self.targets_mut()
    }

    /// The targets whose nodes the fault hits.
    pub fn nodes(&self) -> Option<&Targets> {
        self.own_targets().filter(|_| self.kind().hits == Hits::Nodes)
    }

    /// The targets that the fault hits as whole workloads.
    pub fn whole_workloads(&self) -> Option<&Targets> {
        self.own_targets().filter(|_| self.kind().hits == Hits::Workloads)
    }

    /// All targets that the fault names, including the other side of a network partition.
    pub fn targets(&self) -> impl Iterator<Item = &Target> {
        let other_side = if let Self::Partition(partition) = self { Some(&partition.from) } else { None };
        self.own_targets().into_iter().chain(other_side).flat_map(|targets| &targets.0)
    }

    /// The workloads that the fault names.
    pub fn workloads(&self) -> Vec<&str> {
        match self {
            Self::Calls(Calls { from, to, .. }) => vec![from, to],
            Self::StartCronJob(name) => vec![name],
            _ => self.targets().filter_map(Target::workload).collect(),
        }
    }

    /// Whether the API server may be unreachable during the fault.
    pub fn is_api_outage(&self) -> bool {
        matches!(self, Self::ApiOutage | Self::ApiOutageAfterKill(_))
    }

    pub fn is_node_outage(&self) -> bool {
        matches!(self, Self::StopNodeOf(_) | Self::FreezeNodeOf(_) | Self::IsolateNodeOf(_))
    }

    pub fn is_load(&self) -> bool {
        matches!(self, Self::CpuLoad(_) | Self::ModerateCpuLoad(_) | Self::LoadBelowTarget(_))
    }

    pub fn is_damage(&self) -> bool {
        matches!(self, Self::DamageFiles(_))
    }

    /// Whether one pod cannot have both faults at once.
    pub fn excludes(&self, other: &Self) -> bool {
        (self.suspends() && other.suspends()) || matches!((self, other), (Self::SkewClock(_), Self::SkewClock(_)))
    }

    /// Whether the fault keeps the main process of its pods from running.
    pub fn suspends(&self) -> bool {
        matches!(self, Self::Crash(_) | Self::Pause(_))
    }
}
