//! The faults that a search may draw on a deployment. Does no I/O.
//!
//! The search uses faults that leave every disk intact, since a deployment should survive any number of them.

use gauntlet_faults::Fault;
use gauntlet_faults::kinds::calls::{Calls, CallsAre};
use gauntlet_faults::kinds::crash::Crash;
use gauntlet_faults::kinds::drain::DrainNodeOf;
use gauntlet_faults::kinds::kill::Kill;
use gauntlet_faults::kinds::node_outage::StopNodeOf;
use gauntlet_faults::kinds::partition::PartitionFromPeers;
use gauntlet_faults::kinds::pause::Pause;
use gauntlet_faults::kinds::restart::Restart;
use gauntlet_faults::kinds::start_cron_job::StartCronJob;
use gauntlet_faults::kinds::stop::Stop;
use gauntlet_faults::target::{Target, Targets};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_model::Capability;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Each packet of a slow call is delayed by this time.
const DELAY: HumanDuration = HumanDuration::from_secs(2);

/// What a search needs to know about a deployment and its cluster. Workloads are named as in an experiment file.
#[derive(Debug, Clone, Default)]
pub struct SearchSpace {
    pub workloads: BTreeMap<String, Workload>,
    /// Which workloads call which, as pairs of (caller, callee).
    pub calls: BTreeSet<(String, String)>,
    /// The backup CronJobs that the search may trigger.
    pub backups: Vec<String>,
    pub capabilities: BTreeSet<Capability>,
    /// The number of nodes that may be disturbed.
    pub nodes: usize,
}

/// A long-running workload.
#[derive(Debug, Clone, Default)]
pub struct Workload {
    /// The number of the workload's pods, or of the members of its store.
    pub pods: usize,
    /// The name of the store that the workload runs or manages.
    pub store: Option<String>,
    /// Whether the workload holds the data of a store that can replace its primary.
    pub fails_over: bool,
    /// Whether a rolling restart replaces the workload's pods.
    pub rolls: bool,
    /// Whether a drain evicts the workload's pods.
    pub moves: bool,
    /// The highest restart count among the workload's containers.
    pub restarts: usize,
    /// The time from the creation of a pod until it is ready.
    pub starts_in: Duration,
    /// The longest time after which one of the workload's probes gives up.
    pub longest_timeout: Duration,
}

/// What a fault does to a workload. Faults with the same effect tend to show the same defects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// Pods end without warning, and new ones start.
    Crash,
    /// Pods shut down gracefully, and new ones start.
    Stop,
    /// Callers get no proper answer for a while.
    Outage,
    /// Members do not reach each other.
    Partition,
    Backup,
}

impl Effect {
    pub fn starts_pods(self) -> bool {
        matches!(self, Self::Crash | Self::Stop)
    }
}

/// A site is what a search draws before it picks a fault: an effect on one workload, such as a crash of `db`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Site {
    pub effect: Effect,
    /// `None` stands for the cluster's DNS.
    pub workload: Option<String>,
}

impl SearchSpace {
    /// The faults that the cluster can inject, by their sites. Each has one pod as its target.
    pub fn faults(&self) -> BTreeMap<Site, Vec<Fault>> {
        let mut all: Vec<(Effect, Option<&String>, Fault)> = vec![(Effect::Outage, None, Fault::DnsOutage)];
        for (name, workload) in &self.workloads {
            all.extend(self.on_pods(name, workload).into_iter().map(|(effect, fault)| (effect, Some(name), fault)));
        }
        for (from, to) in &self.calls {
            for are in [CallsAre::Refused, CallsAre::Unanswered, CallsAre::Delayed(DELAY)] {
                let calls = Calls::new(from.clone(), to.clone(), vec![], are);
                all.push((Effect::Outage, Some(to), Fault::Calls(calls)));
            }
        }
        all.extend(self.backups.iter().map(|name| (Effect::Backup, Some(name), StartCronJob(name.clone()).into())));
        all.retain(|(.., fault)| fault.needs().is_none_or(|need| self.capabilities.contains(&need)));
        let mut sites: BTreeMap<Site, Vec<Fault>> = BTreeMap::new();
        for (effect, workload, fault) in all {
            sites.entry(Site { effect, workload: workload.cloned() }).or_default().push(fault);
        }
        sites
    }

    fn on_pods(&self, name: &str, workload: &Workload) -> Vec<(Effect, Fault)> {
        let one = || Targets::from(Target::One(name.to_owned()));
        let has_peers = workload.store.is_some() && workload.pods > 1;
        let faults = [
            (true, Effect::Crash, Kill(one()).into()),
            (true, Effect::Stop, Stop(one()).into()),
            (workload.rolls, Effect::Stop, Restart(one()).into()),
            (workload.moves && self.nodes > 1, Effect::Stop, DrainNodeOf(one()).into()),
            (true, Effect::Outage, Crash(one()).into()),
            (true, Effect::Outage, Fault::Pause(Pause { of: one(), process: None })),
            (self.nodes > 1, Effect::Outage, StopNodeOf(one()).into()),
            (has_peers, Effect::Partition, PartitionFromPeers(one()).into()),
        ];
        faults.into_iter().filter(|(applies, ..)| *applies).map(|(_, effect, fault)| (effect, fault)).collect()
    }

    /// The workloads that a fault targets. A DNS outage targets all workloads.
    pub fn targets_of<'a>(&'a self, fault: &'a Fault) -> Vec<&'a str> {
        match fault {
            Fault::DnsOutage => self.workloads.keys().map(String::as_str).collect(),
            _ => fault.workloads(),
        }
    }

    /// Whether the two names are the same workload, or two workloads of the same store.
    pub fn are_peers(&self, one: &str, other: &str) -> bool {
        let store = |name: &str| self.workloads.get(name).and_then(|workload| workload.store.as_ref());
        one == other || (store(one).is_some() && store(one) == store(other))
    }
}

/// Whether one step may have both faults. A step may have only one fault on nodes. It cannot combine that fault with a
/// DNS outage, because proving the DNS outage needs a running node.
pub fn may_share_step(one: &Fault, other: &Fault) -> bool {
    let needs_nodes = |fault: &Fault| fault.nodes().is_some() || matches!(fault, Fault::DnsOutage);
    !(needs_nodes(one) && needs_nodes(other))
}
