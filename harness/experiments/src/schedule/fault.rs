//! The faults that a schedule can name.

use super::target::{Target, Targets};
use gauntlet_chaos::release::Defect;
use gauntlet_core::contract::cause::Cause;
use gauntlet_core::contract::objective::Percent;
use gauntlet_core::duration::HumanDuration;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// What is done, and to whom.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub enum Fault {
    /// Kills the processes of these pods with SIGKILL, and then deletes the pods.
    Kill(Targets),
    /// Deletes these pods with their grace period.
    Stop(Targets),
    /// Kills the main container of these pods, and keeps it down.
    Hold(Targets),
    /// Kills another container of some pods, and keeps it down.
    HoldSidecar(Sidecar),
    /// Pauses one process with SIGSTOP.
    Pause(Pause),
    /// Flips bits in the files of a minority of a StatefulSet's members. Healing repairs those that do not get ready.
    DamageFiles(DamagedFiles),
    /// Fills the volumes of these workloads.
    FillVolumesOf(Targets),
    /// Powers off the nodes of these pods.
    StopNodeOf(Targets),
    /// Freezes the nodes of these pods.
    FreezeNodeOf(Targets),
    /// Takes the nodes of these pods off the network.
    IsolateNodeOf(Targets),
    /// Cordons the nodes of these pods, and checks that they can be drained.
    DrainNodeOf(Targets),
    /// Evicts pods until each PDB refuses one more, and checks that they return.
    ExhaustPdbs,
    /// Drops all packets between some pods and others.
    Cut(Cut),
    /// Cuts these pods off from the others of their workload and from what it calls, but not from its clients.
    CutFromPeers(Targets),
    /// Cuts these pods off from all pods but those of their workload.
    CutFromClients(Targets),
    /// Disturbs the calls of one workload to another.
    Calls(Calls),
    /// Names do not resolve.
    DnsOutage,
    /// The API server is down. Nothing but `wait` can happen meanwhile.
    ApiOutage,
    /// The same, right after these pods were killed, so that controllers have to catch up afterwards.
    ApiOutageAfterKill(Targets),
    /// The autoscalers of these workloads see a high CPU usage, and add pods. Healing removes those.
    CpuLoad(Targets),
    /// The same with a usage that adds only a few pods. Healing leaves the autoscaler's minimum.
    ModerateCpuLoad(Targets),
    /// The autoscalers of these workloads see a usage just below the targets that the contract promises.
    LoadBelowTarget(Targets),
    /// Gives fields of one object wrong values. Healing restores them.
    Mistake(Box<Cause>),
    /// Replaces the certificate in this Secret. One that the run has not issued gets a further certificate at its end.
    RenewCertificate(String),
    /// Begins a rolling restart of these workloads.
    Restart(Targets),
    /// Applies the deployed release again, and checks that it comes up.
    Reapply,
    /// Rolls the release out over that of `--from`, and checks that it comes up.
    Upgrade,
    /// Rolls out a release with a defect. Healing restores the Deployments.
    BadRelease(BadRelease),
    /// Lets the database migrations of a new release fail halfway.
    FailMigrations,
    /// Starts a Job from this CronJob, and waits for its end.
    StartCronJob(String),
}

/// One container in each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "HeldSidecar")]
pub struct Sidecar {
    /// The pods.
    pub of: Targets,
    /// The name of the container.
    pub container: String,
}

/// One process in the main container of each of some pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "PausedProcess")]
pub struct Pause {
    /// The pods.
    pub of: Targets,
    /// The name of the program or script. Defaults to the container's first process that is no shell or init.
    pub process: Option<String>,
}

/// Files on the claims of some members.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DamagedFiles {
    /// The members.
    pub of: Targets,
    /// A pattern for the end of their paths, such as `*.wal`. Of more than 16 files, the newest are damaged.
    pub named: String,
}

/// The two sides of a cut.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CutSides")]
pub struct Cut {
    /// The pods that are cut off.
    pub of: Targets,
    /// The pods that they cannot reach. None is on both sides.
    pub from: Targets,
}

impl Cut {
    /// The workload that has all pods of both sides, and so needs more than one.
    pub(super) fn only_workload(&self) -> Option<&str> {
        let targets = || self.of.0.iter().chain(&self.from.0);
        targets().find_map(Target::workload).filter(|name| targets().all(|target| target.is_within(name)))
    }
}

/// A release that has to be rolled back.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BadRelease {
    /// The Deployments.
    pub of: Targets,
    /// What its pods lack: their `image`, `program` or `settings`. With `unnoticed` they start.
    #[schemars(with = "String")]
    pub defect: Defect,
}

/// The calls from all pods of one workload to all pods of another, also those that start meanwhile.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Calls {
    /// The workload that calls.
    pub from: String,
    /// The workload that is called.
    pub to: String,
    /// The ports of its pods. Defaults to all that they declare.
    #[serde(default)]
    pub ports: Vec<u16>,
    /// What happens to them.
    pub are: CallsAre,
}

/// What happens to calls.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub enum CallsAre {
    /// New connections are refused, and open ones reset.
    Refused,
    /// All packets are dropped.
    Unanswered,
    /// Connections are reset when they are used.
    Reset,
    /// Each packet is delayed by this time.
    Delayed(HumanDuration),
    /// This share of the packets is dropped, from 1% to 100%.
    Lossy(Percent),
}

impl Fault {
    /// Its key in a schedule, such as `kill`.
    pub fn key(&self) -> String {
        match json!(self) {
            Value::Object(entry) => entry.keys().cloned().collect(),
            word => word.as_str().unwrap_or_default().to_owned(),
        }
    }

    /// The targets whose pods it hits.
    pub fn pods(&self) -> Option<&Targets> {
        match self {
            Self::Kill(of) | Self::Stop(of) | Self::Hold(of) => Some(of),
            Self::CutFromPeers(of) | Self::CutFromClients(of) | Self::ApiOutageAfterKill(of) => Some(of),
            Self::Pause(Pause { of, .. }) | Self::Cut(Cut { of, .. }) => Some(of),
            Self::HoldSidecar(Sidecar { of, .. }) | Self::DamageFiles(DamagedFiles { of, .. }) => Some(of),
            _ => self.nodes(),
        }
    }

    /// As [`Self::pods`], to change them.
    pub fn pods_mut(&mut self) -> Option<&mut Targets> {
        match self {
            Self::Kill(of) | Self::Stop(of) | Self::Hold(of) => Some(of),
            Self::CutFromPeers(of) | Self::CutFromClients(of) | Self::ApiOutageAfterKill(of) => Some(of),
            Self::Pause(Pause { of, .. }) | Self::Cut(Cut { of, .. }) => Some(of),
            Self::HoldSidecar(Sidecar { of, .. }) | Self::DamageFiles(DamagedFiles { of, .. }) => Some(of),
            Self::StopNodeOf(of) | Self::FreezeNodeOf(of) | Self::IsolateNodeOf(of) | Self::DrainNodeOf(of) => Some(of),
            _ => None,
        }
    }

    /// Its [`Self::whole_workloads`] or [`Self::pods`], to change them.
    pub(super) fn targets_mut(&mut self) -> Option<&mut Targets> {
        match self {
            Self::Restart(of) | Self::FillVolumesOf(of) | Self::BadRelease(BadRelease { of, .. }) => Some(of),
            Self::CpuLoad(of) | Self::ModerateCpuLoad(of) | Self::LoadBelowTarget(of) => Some(of),
            _ => self.pods_mut(),
        }
    }

    /// The targets whose nodes it hits.
    pub fn nodes(&self) -> Option<&Targets> {
        match self {
            Self::StopNodeOf(of) | Self::FreezeNodeOf(of) | Self::IsolateNodeOf(of) | Self::DrainNodeOf(of) => Some(of),
            _ => None,
        }
    }

    /// The targets that it hits as whole workloads.
    pub fn whole_workloads(&self) -> Option<&Targets> {
        match self {
            Self::Restart(of) | Self::FillVolumesOf(of) | Self::BadRelease(BadRelease { of, .. }) => Some(of),
            Self::CpuLoad(of) | Self::ModerateCpuLoad(of) | Self::LoadBelowTarget(of) => Some(of),
            _ => None,
        }
    }

    pub fn targets(&self) -> impl Iterator<Item = &Target> {
        let other_side = if let Self::Cut(cut) = self { Some(&cut.from) } else { None };
        self.pods().or(self.whole_workloads()).into_iter().chain(other_side).flat_map(|targets| &targets.0)
    }

    /// The workloads that it names.
    pub fn workloads(&self) -> Vec<&str> {
        match self {
            Self::Calls(Calls { from, to, .. }) => vec![from, to],
            Self::StartCronJob(name) => vec![name],
            Self::Mistake(cause) => cause.restarts.iter().map(|name| name.as_str()).collect(),
            _ => self.targets().filter_map(Target::workload).collect(),
        }
    }

    /// Whether it stays in place until it is healed.
    pub fn lasts(&self) -> bool {
        !matches!(
            self,
            Self::Kill(_)
                | Self::Stop(_)
                | Self::Restart(_)
                | Self::ExhaustPdbs
                | Self::Reapply
                | Self::Upgrade
                | Self::StartCronJob(_)
                | Self::RenewCertificate(_)
        )
    }

    /// Whether the API may not answer while it lasts.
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

    /// Whether it keeps the main process of its pods from running.
    pub fn suspends(&self) -> bool {
        matches!(self, Self::Hold(_) | Self::Pause(_))
    }
}
