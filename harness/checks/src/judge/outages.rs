//! Computes tolerated outages: when a workload, and the workloads that call it, are allowed not to respond.

use super::tolerance::Failover;
use super::{Data, FOLLOWS_STORE_WITHIN, Hit, Judgement, SETTLES_WITHIN_US, hits};
use crate::input::Model;
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::{list, was};
use gauntlet_histories::checkers::{TimeWindow, availability};
use gauntlet_histories::history::History;
use gauntlet_recording::interval::{FaultInterval, Impact, Target};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A node may learn of a pod's deletion before Gauntlet does, so a tolerated outage begins this long before the
/// recorded start of its fault.
const NOTICED_WITHIN_US: u64 = 1_000_000;

/// A period without a success is not an outage if it is shorter than this and no request failed in it.
pub(super) const PAUSE_US: u64 = 2_000_000;

/// The periods in which a store did not serve Gauntlet's own client. The map has an entry for each workload of the
/// store, under the workload's key.
pub(super) type StoreOutages = BTreeMap<String, Vec<TimeWindow>>;

/// A workload's place in the deployment: which workloads it calls, and how it fails over.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Role {
    /// The workloads that this workload calls, each as `NAMESPACE/NAME`.
    pub calls: BTreeSet<String>,
    /// Set if the workload's pods are not interchangeable, as in a store with a primary.
    pub failover: Option<Failover>,
    /// All workloads of the store that this workload belongs to, in the same form, if the store has several.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub members: BTreeSet<String>,
}

/// The causes for which an outage is tolerated. Each variant also tolerates the causes of all variants above it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Tolerable {
    Nothing,
    /// A fault impairs the network, DNS or disk space of the server, or of a workload that the server calls.
    Impairment,
    /// A fault takes down the server's only replica, or a workload that the server calls is allowed to be down.
    Downtime,
    /// The server is a store that fails over.
    Failover,
    /// The requests go to one particular pod, and a fault hits any pod of its workload.
    LossOfMember,
}

/// A window in which requests may fail, with the fault that is the reason.
#[derive(Debug, Clone, Copy)]
pub(super) struct ToleratedOutage<'a> {
    pub window: TimeWindow,
    pub fault: &'a FaultInterval,
    target: &'a Target,
    /// Whether the target neither serves the requests nor is called by a workload that does. It then matters only
    /// because it belongs to the same store as such a workload, as a replica in a separate StatefulSet does.
    pub is_of_other_member: bool,
}

impl ToleratedOutage<'_> {
    /// Why the outage is tolerated, such as `db-0 was killed`.
    pub fn reason(&self) -> String {
        let Target { pods, impact, .. } = self.target;
        format!("{} {} {}", list(pods), was(pods.len() as u64), impact.participle())
    }
}

impl Judgement {
    /// The periods in which each store did not serve Gauntlet's own client. An outage of one shard or stream counts as
    /// an outage of the whole store.
    pub(super) fn store_outages<'h>(&self, histories: impl Fn(&str) -> Option<&'h History>) -> StoreOutages {
        let since_first_fault = TimeWindow {
            from_us: self.faults.iter().map(|fault| fault.window.from_us).min().unwrap_or(0),
            to_us: u64::MAX,
        };
        let mut outages = StoreOutages::new();
        for writer in &self.writers {
            let (Data::Store(store), Some(history)) = (&writer.data, histories(&writer.client)) else { continue };
            // A client that tests deliveries uses every server, so its failures do not show that the remaining servers
            // are down.
            if store.model == Model::Deliveries {
                continue;
            }
            // Nor do the failures of a client that goes through a proxy, since the proxy may be at fault.
            if self.demands.iter().any(|demand| demand.client == writer.client && demand.proxy.is_some()) {
                continue;
            }
            // `false`: look at the client as a whole, and not at each of its workers.
            let gaps =
                availability::outages(history, since_first_fault, false, |_| true).into_iter().map(|(_, gap)| gap);
            let long = gaps.filter(|gap| gap.length_us() > PAUSE_US);
            let windows: Vec<TimeWindow> =
                long.map(|gap| TimeWindow { from_us: gap.from_us, to_us: gap.to_us }).collect();
            for workload in store.members.iter().chain([&store.workload]) {
                outages.entry(workload.clone()).or_default().extend(&windows);
            }
        }
        outages
    }

    /// Returns the outages that are tolerated for requests to `servers`. They follow from faults on the servers, on the
    /// workloads that the servers call, and on other members of the stores among those workloads.
    pub(super) fn tolerated_outages(
        &self,
        servers: &BTreeSet<String>,
        tolerable: Tolerable,
        outages: &StoreOutages,
    ) -> Vec<ToleratedOutage<'_>> {
        let answering = self.with_members(servers);
        let called = self.callees(servers);
        let callees = self.with_members(&called);
        let default_role = Role::default();
        let mut tolerated_outages = Vec::new();
        for workload in answering.union(&callees) {
            let is_callee = !answering.contains(workload);
            let tolerable = if is_callee && tolerable >= Tolerable::Downtime { Tolerable::Failover } else { tolerable };
            let Role { failover, members, .. } = self.workloads.get(workload).unwrap_or(&default_role);
            let has_other_members =
                tolerable == Tolerable::Failover && !members.is_empty() && members.is_subset(servers);
            for hit in hits(&self.faults, workload, members).into_iter().filter(|hit| hit.target.key() == *workload) {
                let hits_last_pod = !has_other_members && leaves_no_replica(&hit);
                let store_outages = is_callee.then(|| outages.get(workload).map_or(&[][..], Vec::as_slice));
                let windows = downtimes(&hit, tolerable, *failover, store_outages, hits_last_pod).into_iter();
                tolerated_outages.extend(windows.map(|window| ToleratedOutage {
                    window,
                    fault: hit.fault,
                    target: hit.target,
                    is_of_other_member: !servers.contains(workload) && !called.contains(workload),
                }));
            }
        }
        tolerated_outages
    }

    /// These workloads, plus the other workloads of the stores that they belong to.
    fn with_members(&self, workloads: &BTreeSet<String>) -> BTreeSet<String> {
        let roles = workloads.iter().filter_map(|workload| self.workloads.get(workload));
        roles.flat_map(|role| &role.members).chain(workloads).cloned().collect()
    }

    /// The workloads that `callers` call, directly or indirectly.
    fn callees(&self, callers: &BTreeSet<String>) -> BTreeSet<String> {
        let mut callees = BTreeSet::new();
        let mut unvisited: Vec<&String> = callers.iter().collect();
        while let Some(caller) = unvisited.pop() {
            let calls = self.workloads.get(caller).into_iter().flat_map(|role| &role.calls);
            unvisited.extend(calls.filter(|callee| callees.insert((*callee).clone())));
        }
        callees
    }
}

/// The windows in which this hit makes an outage tolerable.
///
/// `store_outages` is `Some` if the requests do not go to the hit workload itself, but to a workload that calls it. It
/// then holds the periods in which the hit store did not serve Gauntlet's own client. `hits_last_pod` is true if the
/// hit takes down the last pod that the requests can reach.
fn downtimes(
    hit: &Hit<'_>,
    tolerable: Tolerable,
    failover: Option<Failover>,
    store_outages: Option<&[TimeWindow]>,
    hits_last_pod: bool,
) -> Vec<TimeWindow> {
    let impact = hit.target.impact;
    let whole_window = hit.target.window.widened(NOTICED_WITHIN_US, SETTLES_WITHIN_US);
    let is_tolerated = (tolerable >= Tolerable::Impairment && matches!(impact, Impact::Impaired | Impact::Partitioned))
        || (tolerable >= Tolerable::Downtime && hits_last_pod)
        || (tolerable >= Tolerable::LossOfMember && hit.target.replicas > 1);
    match (failover.filter(|_| tolerable >= Tolerable::Failover), store_outages) {
        _ if is_tolerated => vec![whole_window],
        (None, _) => vec![],
        (Some(failover), _) if hit.lost > failover.spare => vec![whole_window],
        (Some(_), Some(outages)) => adaptation_windows(hit, outages, whole_window),
        (Some(failover), None) if impact.is_absence() => {
            let loss = TimeWindow { to_us: hit.fault.effective_us, ..whole_window };
            let comeback = TimeWindow { from_us: hit.fault.window.to_us, ..whole_window };
            vec![loss.widened(0, micros(failover.within)), comeback]
        }
        (Some(_), None) => vec![whole_window],
    }
}

/// Returns the windows in which a store's callers may fail after a hit on a member that the store can do without. The
/// callers get time to adapt after the member is lost, after it returns, and after each of the store's `outages` that
/// overlaps the window `near`.
fn adaptation_windows(hit: &Hit<'_>, outages: &[TimeWindow], near: TimeWindow) -> Vec<TimeWindow> {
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

/// Whether the fault leaves the workload without a replica, regardless of pod placement and rollout strategy.
fn leaves_no_replica(hit: &Hit<'_>) -> bool {
    let target = hit.target;
    match target.impact {
        Impact::Stopped => target.replicas <= 1 && target.remaining == 0,
        _ => hit.lost >= target.replicas && !is_lost_together(target),
    }
}

/// Whether the workload has several replicas and lost all of them together: they were all on the lost node or in the
/// lost zone, or they were all stopped at once.
pub(super) fn is_lost_together(target: &Target) -> bool {
    match target.impact {
        Impact::Stopped => target.replicas > 1 && target.remaining == 0,
        _ if target.spans_failure_domains => false,
        impact => impact.is_of_node() && target.replicas > 1 && target.pods.len() >= target.replicas,
    }
}
