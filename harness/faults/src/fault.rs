//! The table of all faults that an experiment can name.

use crate::kind::{Hits, Injection, Kind, Properties, Site};
use crate::kinds::{
    api_outage, bad_release, calls, crash, damage_files, dns_outage, drain, fail_migrations, fill_volumes, kill, load,
    node_outage, partition, pause, release, renew_certificate, restart, skew_clock, start_cron_job, stop, stress,
};
use crate::target::{Target, Targets};
use gauntlet_checks::experiment::Shape;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use gauntlet_model::proposal::flow;
use serde_json::{Value, json};

/// Declares the enum [`Fault`]. A row is `Key(KEYS)`, or `Key = KIND` for a fault that is only a word.
macro_rules! faults {
    ($($(#[$doc:meta])+ $name:ident $(($keys:ty))? $(= $word:path)?,)+) => {
        /// The kind of fault, and its target.
        #[derive(Debug, Clone, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
        #[serde(deny_unknown_fields, rename_all = "kebab-case")]
        pub enum Fault {
            $($(#[$doc])+ $name $(($keys))?,)+
        }

        impl Fault {
            pub fn kind(&self) -> &dyn Kind {
                match self {
                    $($(Self::$name(keys) => keys as &$keys,)? $(Self::$name => &$word,)?)+
                }
            }

            /// Mutable access to the fault's [`Self::pods`] or [`Self::whole_workloads`].
            pub fn targets_mut(&mut self) -> Option<&mut Targets> {
                match self {
                    $($(Self::$name(keys) => <$keys>::targets_mut(keys),)?)+
                    _ => None,
                }
            }
        }

        $($(impl From<$keys> for Fault {
            fn from(keys: $keys) -> Self {
                Self::$name(keys)
            }
        })?)+
    };
}

faults! {
    /// Kills the processes of these pods with SIGKILL, and then deletes the pods.
    Kill(kill::Kill),
    /// Deletes these pods with their grace period.
    Stop(stop::Stop),
    /// Kills the main container of these pods, and keeps it down.
    Crash(crash::Crash),
    /// Kills another container of some pods, and keeps it down.
    CrashSidecar(crash::CrashSidecar),
    /// Pauses one process with SIGSTOP.
    Pause(pause::Pause),
    /// Keeps threads busy in the cgroup of a container, so that its CPU limit throttles it.
    StressCpu(stress::StressCpu),
    /// Takes memory in the cgroup of a container, which is OOM-killed if that exceeds its limit.
    StressMemory(stress::StressMemory),
    /// Shifts the wall clock of the processes of a container.
    SkewClock(skew_clock::SkewClock),
    /// Flips bits in the files of a minority of a StatefulSet's members. Healing repairs those that do not get ready.
    DamageFiles(damage_files::DamageFiles),
    /// Fills the volumes of these workloads.
    FillVolumesOf(fill_volumes::FillVolumesOf),
    /// Powers off the nodes of these pods.
    StopNodeOf(node_outage::StopNodeOf),
    /// Freezes the nodes of these pods.
    FreezeNodeOf(node_outage::FreezeNodeOf),
    /// Takes the nodes of these pods off the network.
    IsolateNodeOf(node_outage::IsolateNodeOf),
    /// Cordons the nodes of these pods, and checks that they can be drained.
    DrainNodeOf(drain::DrainNodeOf),
    /// Evicts pods until each PDB refuses one more, and checks that they return.
    ExhaustPdbs = drain::ExhaustPdbs,
    /// Drops all packets between some pods and others.
    Partition(partition::Partition),
    /// Partitions these pods from the others of their workload and from what it calls, but not from its clients.
    PartitionFromPeers(partition::PartitionFromPeers),
    /// Partitions these pods from all pods but those of their workload.
    PartitionFromClients(partition::PartitionFromClients),
    /// Disturbs the calls of one workload to another.
    Calls(calls::Calls),
    /// Names do not resolve.
    DnsOutage = dns_outage::DnsOutage,
    /// The API server is down. Its step can only wait meanwhile.
    ApiOutage = api_outage::ApiOutage,
    /// The API server goes down right after these pods were killed, so that controllers have to catch up afterwards.
    ApiOutageAfterKill(api_outage::ApiOutageAfterKill),
    /// The autoscalers of these workloads see a high CPU usage, and add pods. Healing removes the added pods.
    CpuLoad(load::CpuLoad),
    /// Like `cpu-load`, with a usage that adds only a few pods. Healing scales down to the autoscaler's minimum.
    ModerateCpuLoad(load::ModerateCpuLoad),
    /// The autoscalers of these workloads see a usage just below the targets that the contract promises.
    LoadBelowTarget(load::LoadBelowTarget),
    /// Replaces the certificate in this Secret. If Gauntlet did not issue it, an extra certificate is appended instead.
    RenewCertificate(renew_certificate::RenewCertificate),
    /// Begins a rolling restart of these workloads.
    Restart(restart::Restart),
    /// Applies the deployed release again, and checks that it comes up.
    Reapply = release::Reapply,
    /// Runs `helm rollback` to the revision before the last `reapply`, and checks that it comes up.
    HelmRollback = release::HelmRollback,
    /// Rolls the release out over that of `--from`, and checks that it comes up.
    Upgrade = release::Upgrade,
    /// Rolls out a release with a defect. Healing rolls the Deployments back.
    BadRelease(bad_release::BadRelease),
    /// Lets the database migrations of a new release fail halfway.
    FailMigrations = fail_migrations::FailMigrations,
    /// Starts a Job from this CronJob, and waits for its end.
    StartCronJob(start_cron_job::StartCronJob),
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
        self.properties().needs
    }

    /// Whether the fault stays in place until it is healed.
    pub fn lasts(&self) -> bool {
        self.properties().lasts
    }

    /// What decides whether a check has something to judge after this fault.
    pub fn shape(&self) -> Shape {
        let own = || self.own_targets().into_iter().flat_map(|targets| &targets.0);
        let hits_sentinels = own().any(|target| matches!(target, Target::MostSentinels(_)));
        Shape {
            effect: if hits_sentinels { Effect::SentinelsDown } else { self.properties().effect },
            is_on_nodes: self.nodes().is_some(),
            is_abrupt: matches!(self, Self::Kill(_)),
            hits_majority: own().any(|target| matches!(target, Target::All(_) | Target::Majority(_))),
            spares_primary: own().all(|target| matches!(target, Target::Replica(_))),
        }
    }

    pub fn properties(&self) -> Properties {
        self.kind().properties()
    }

    /// Builds the parts to inject for this fault.
    ///
    /// # Errors
    /// The deployment has nothing that the fault could hit, or the cluster does not respond.
    pub async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let injection = self.kind().prepare(site).await?;
        if injection.parts.is_empty() && injection.work.is_none() {
            return Err(Error::harness(format!("the deployment has nothing that {} could hit", flow(&json!(self)))));
        }
        Ok(injection)
    }

    /// The targets that the fault hits, without the other side of a partition.
    pub fn own_targets(&self) -> Option<&Targets> {
        self.kind().targets()
    }

    /// All targets that the fault names, including the other side of a network partition.
    pub fn targets(&self) -> impl Iterator<Item = &Target> {
        self.own_targets().into_iter().chain(self.kind().other_side()).flat_map(|targets| &targets.0)
    }

    /// The workloads that the fault names.
    pub fn workloads(&self) -> Vec<&str> {
        self.targets().filter_map(Target::workload).chain(self.kind().workloads()).collect()
    }

    /// The targets whose pods the fault hits, directly or through their nodes.
    pub fn pods(&self) -> Option<&Targets> {
        self.own_targets().filter(|_| self.properties().hits != Hits::Workloads)
    }

    /// Like [`Self::pods`], but mutable.
    pub fn pods_mut(&mut self) -> Option<&mut Targets> {
        self.pods()?;
        self.targets_mut()
    }

    /// The targets whose nodes the fault hits.
    pub fn nodes(&self) -> Option<&Targets> {
        self.own_targets().filter(|_| self.properties().hits == Hits::Nodes)
    }

    /// The targets that the fault hits as whole workloads.
    pub fn whole_workloads(&self) -> Option<&Targets> {
        self.own_targets().filter(|_| self.properties().hits == Hits::Workloads)
    }

    /// Whether the API server may be unreachable during the fault.
    pub fn is_api_outage(&self) -> bool {
        self.properties().effect == Effect::ApiDown
    }

    pub fn is_node_outage(&self) -> bool {
        self.nodes().is_some() && matches!(self.properties().effect, Effect::Down | Effect::Silent)
    }

    pub fn is_load(&self) -> bool {
        matches!(self.properties().effect, Effect::HighLoad | Effect::ModerateLoad | Effect::LowLoad)
    }

    /// Whether the fault keeps the main process of its pods from running.
    pub fn suspends(&self) -> bool {
        self.properties().suspends
    }

    pub fn is_damage(&self) -> bool {
        matches!(self, Self::DamageFiles(_))
    }

    /// Whether one pod cannot have both faults at once.
    pub fn excludes(&self, other: &Self) -> bool {
        (self.suspends() && other.suspends()) || matches!((self, other), (Self::SkewClock(_), Self::SkewClock(_)))
    }
}
