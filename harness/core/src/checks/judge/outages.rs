//! When a workload is allowed not to answer, and with it those that call it.

use super::tolerance::Failover;
use super::{Data, FOLLOWS_STORE_WITHIN, Hit, Judgement, SETTLES_WITHIN_US, hits};
use crate::checks::input::Model;
use crate::duration::micros;
use crate::interval::{FaultInterval, Impact, Target};
use crate::words::{list, was};
use gauntlet_histories::checkers::{TimeWindow, availability};
use gauntlet_histories::history::History;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A node may learn of the deletion of a pod this much sooner than Gauntlet.
const NOTICED_WITHIN_US: u64 = 1_000_000;

/// A shorter time without a success, in which nothing failed either, is no outage.
pub(super) const PAUSE_US: u64 = 2_000_000;

/// The times in which a store did not serve Gauntlet's own client, by the key of each of its workloads.
pub(super) type StoreOutages = BTreeMap<String, Vec<TimeWindow>>;

/// What others may expect of a workload, and what it needs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Role {
    /// The keys of the workloads that it calls.
    pub calls: BTreeSet<String>,
    /// Set if its pods are not interchangeable, as those of a store.
    pub failover: Option<Failover>,
    /// The keys of all workloads of its store, if that has several.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub members: BTreeSet<String>,
}

/// The causes for which an outage is tolerated. Each includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Tolerable {
    Nothing,
    /// A fault takes the network, the DNS or the disk space of the server, or of something that it calls.
    Impairment,
    /// A fault takes the server's only replica, or something that it calls is allowed to be down.
    Downtime,
    /// The server is a store that fails over.
    Failover,
    /// The requests go to one particular pod, and a fault hits any of the workload's.
    LossOfMember,
}

/// A time in which requests need not be served.
#[derive(Debug, Clone, Copy)]
pub(super) struct ToleratedOutage<'a> {
    pub window: TimeWindow,
    pub fault: &'a FaultInterval,
    target: &'a Target,
}

impl ToleratedOutage<'_> {
    /// `db-0 was killed`
    pub fn reason(&self) -> String {
        let Target { pods, impact, .. } = self.target;
        format!("{} {} {}", list(pods), was(pods.len() as u64), impact.participle())
    }
}

impl Judgement {
    /// An outage of one shard or stream counts as one of its store.
    pub(super) fn store_outages<'h>(&self, histories: impl Fn(&str) -> Option<&'h History>) -> StoreOutages {
        let always = TimeWindow {
            from_us: self.faults.iter().map(|fault| fault.window.from_us).min().unwrap_or(0),
            to_us: u64::MAX,
        };
        let mut outages = StoreOutages::new();
        for writer in &self.writers {
            let (Data::Store(store), Some(history)) = (&writer.data, histories(&writer.client)) else { continue };
            // That client uses each server, so its failures do not show that the others cannot serve.
            if store.model == Model::Deliveries {
                continue;
            }
            let gaps = availability::outages(history, always, false, |_| true).into_iter().map(|(_, gap)| gap);
            let long = gaps.filter(|gap| gap.length_us() > PAUSE_US);
            let windows: Vec<TimeWindow> =
                long.map(|gap| TimeWindow { from_us: gap.from_us, to_us: gap.to_us }).collect();
            for workload in store.members.iter().chain([&store.workload]) {
                outages.entry(workload.clone()).or_default().extend(&windows);
            }
        }
        outages
    }

    /// The tolerated outages of these workloads.
    pub(super) fn tolerated_outages(
        &self,
        servers: &BTreeSet<String>,
        tolerable: Tolerable,
        outages: &StoreOutages,
    ) -> Vec<ToleratedOutage<'_>> {
        let answering = self.with_members(servers);
        let callees = self.with_members(&self.callees(servers));
        let unknown = Role::default();
        let mut tolerated_outages = Vec::new();
        for workload in answering.union(&callees) {
            let is_callee = !answering.contains(workload);
            let tolerable = if is_callee && tolerable >= Tolerable::Downtime { Tolerable::Failover } else { tolerable };
            let Role { failover, members, .. } = self.workloads.get(workload).unwrap_or(&unknown);
            let has_others = tolerable == Tolerable::Failover && !members.is_empty() && members.is_subset(servers);
            for hit in hits(&self.faults, workload, members).into_iter().filter(|hit| hit.target.key() == *workload) {
                let is_last = !has_others && leaves_no_replica(&hit);
                let followed = is_callee.then(|| outages.get(workload).map_or(&[][..], Vec::as_slice));
                let windows = downtimes(&hit, tolerable, *failover, followed, is_last).into_iter();
                tolerated_outages.extend(windows.map(|window| ToleratedOutage {
                    window,
                    fault: hit.fault,
                    target: hit.target,
                }));
            }
        }
        tolerated_outages
    }

    /// These workloads, and the others of their stores.
    fn with_members(&self, workloads: &BTreeSet<String>) -> BTreeSet<String> {
        let roles = workloads.iter().filter_map(|workload| self.workloads.get(workload));
        roles.flat_map(|role| &role.members).chain(workloads).cloned().collect()
    }

    /// The workloads that these call, directly or through others.
    fn callees(&self, callers: &BTreeSet<String>) -> BTreeSet<String> {
        let mut callees = BTreeSet::new();
        let mut open: Vec<&String> = callers.iter().collect();
        while let Some(caller) = open.pop() {
            let calls = self.workloads.get(caller).into_iter().flat_map(|role| &role.calls);
            open.extend(calls.filter(|callee| callees.insert((*callee).clone())));
        }
        callees
    }
}

/// When requests need not be served because of this hit. `followed` is set for the callers of the workload, and has
/// the outages of its store. The hit `is_last` if it takes the last pod that the requests can reach.
fn downtimes(
    hit: &Hit<'_>,
    tolerable: Tolerable,
    failover: Option<Failover>,
    followed: Option<&[TimeWindow]>,
    is_last: bool,
) -> Vec<TimeWindow> {
    let impact = hit.target.impact;
    let whole = hit.target.window.widened(NOTICED_WITHIN_US, SETTLES_WITHIN_US);
    let is_tolerated = (tolerable >= Tolerable::Impairment && matches!(impact, Impact::Impaired | Impact::Partitioned))
        || (tolerable >= Tolerable::Downtime && is_last)
        || (tolerable >= Tolerable::LossOfMember && hit.target.replicas > 1);
    match (failover.filter(|_| tolerable >= Tolerable::Failover), followed) {
        _ if is_tolerated => vec![whole],
        (None, _) => vec![],
        (Some(failover), _) if hit.lost > failover.spare => vec![whole],
        (Some(_), Some(outages)) => following(hit, outages, whole),
        (Some(failover), None) if impact.is_absence() => {
            let loss = TimeWindow { to_us: hit.fault.effective_us, ..whole };
            let comeback = TimeWindow { from_us: hit.fault.window.to_us, ..whole };
            vec![loss.widened(0, micros(failover.within)), comeback]
        }
        (Some(_), None) => vec![whole],
    }
}

/// When the callers of a store need not answer, although the store can spare the member that is hit: while they follow
/// its loss, its return, and those `outages` of the store that are `near` the hit.
fn following(hit: &Hit<'_>, outages: &[TimeWindow], near: TimeWindow) -> Vec<TimeWindow> {
    let away = hit.target.window;
    let changes = match hit.target.impact.is_absence() {
        true => vec![
            TimeWindow { to_us: hit.fault.effective_us, ..away },
            TimeWindow { from_us: hit.fault.window.to_us, ..away },
        ],
        false => vec![away],
    };
    let outages = outages.iter().copied().filter(|outage| outage.overlaps(near));
    changes
        .into_iter()
        .chain(outages)
        .map(|window| window.widened(NOTICED_WITHIN_US, micros(FOLLOWS_STORE_WITHIN)))
        .collect()
}

/// Whether no placement and no strategy of rollouts could have kept one of the workload's replicas.
fn leaves_no_replica(hit: &Hit<'_>) -> bool {
    let target = hit.target;
    match target.impact {
        Impact::Stopped => target.replicas <= 1 && target.remaining == 0,
        _ => hit.lost >= target.replicas && !is_lost_together(target),
    }
}

/// Whether several replicas were all on the lost node or in the lost zone, or all stopped at once.
pub(super) fn is_lost_together(target: &Target) -> bool {
    match target.impact {
        Impact::Stopped => target.replicas > 1 && target.remaining == 0,
        _ if target.spans_failure_domains => false,
        impact => impact.is_of_node() && target.replicas > 1 && target.pods.len() >= target.replicas,
    }
}
