//! `stop-node-of`, `freeze-node-of` and `isolate-node-of`: take nodes out of service until healed.
//!
//! Two observations prove the outage, since either alone could have another cause: the nodes' leases are overdue, and
//! connections to their pods, which responded before, time out. A node's status proves nothing, since a node that is
//! down cannot update it. A node is back when it is ready and its containers have restarted (after a power-off) or are
//! still running (otherwise). Pods that were deleted during the outage must also have stopped responding.

use crate::disturbance::{FaultContext, Proven, recorded};
use crate::kind::{Hits, Injection, Kind, Properties, Site, targets_in};
use crate::paths::{Connections, Path, Target, address, connections, paths, unanswered};
use crate::target::Targets;
use crate::{Disturbance, dialling};
use async_trait::async_trait;
use futures::future::{join_all, try_join_all};
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::nodes::{self, Heartbeat};
use gauntlet_cluster::poll::{NotYet, Pace};
use gauntlet_cluster::ready::{ip_of, is_running, node_of};
use gauntlet_cluster::running::statuses;
use gauntlet_cluster::traffic::{self, DialOutcome, Party, TrafficFault};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, not_yet};
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::{list, seconds};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::node_count::ZONE;
use gauntlet_model::Capability;
use gauntlet_recording::interval::Impact;
use gauntlet_stores::clients::Client;
use gauntlet_stores::clients::tool::ToolPod;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::OnceLock;
use std::time::Duration;
use tokio::time::Instant;

findings! {
    NodesOut { nodes: Vec<String>, us: u64, connections: Connections } = "nodes-out"
        => format!("{} renewed no lease for {}, and {}", list(nodes), seconds(*us), unanswered(connections));
    NodesBack { nodes: Vec<String>, containers: NodeContainers } = "nodes-back"
        => format!("{} renewed the lease; {}", list(nodes), node_containers(*containers));
    NodesStartContainers { nodes: Vec<String>, last_seen: String } = "nodes-start-containers"
        => format!("containers start again on {}, but {last_seen}", list(nodes));
    LeasesNotRenewed { nodes: Vec<String> } = "leases-not-renewed"
        => format!("no lease is renewed by {}", nodes.join(" or "));
    LeaseRenewed { node: String, at: String } = "lease-renewed" => format!("the lease of {node} was renewed at {at}");
}

/// How long a restored node may take to report ready and run its pods.
const BACK_WITHIN: Duration = Duration::from_secs(120);

/// Declares a kind of fault that takes nodes out of service.
macro_rules! outage {
    ($name:ident, $outage:expr, $effect:expr) => {
        #[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
        #[serde(transparent)]
        pub struct $name(pub Targets);

        #[async_trait]
        impl Kind for $name {
            targets_in!(0);

            fn properties(&self) -> Properties {
                Properties::new(Hits::Nodes).has($effect).needs(Capability::StopNode)
            }

            async fn before_step<'a>(&self, ctx: &'a LiveContext) -> Result<Option<ToolPod<'a>>, Error> {
                start_witness(ctx).await
            }

            async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
                Ok(Injection::of([NodeOutage::new(site.chosen.nodes.clone(), $outage)]))
            }
        }
    };
}

outage!(StopNodeOf, Outage::Stop, Effect::Down);
outage!(FreezeNodeOf, Outage::Freeze, Effect::Silent);
outage!(IsolateNodeOf, Outage::Disconnect, Effect::Silent);

/// The proof needs a client's pod on another node, which sees that the node stops responding. That pod stays.
async fn start_witness(ctx: &LiveContext) -> Result<Option<ToolPod<'_>>, Error> {
    if ctx.endpoints.is_empty() {
        ToolPod::client(ctx, &Client::Services).await?;
    }
    Ok(None)
}

/// An outage of one or more nodes at once.
#[derive(Serialize, Deserialize)]
pub struct NodeOutage {
    /// The names of the nodes; never empty.
    nodes: Vec<String>,
    outage: Outage,
    #[serde(skip)]
    before: OnceLock<Before>,
}

/// The state of the nodes before the outage.
struct Before {
    /// One per node, in the same order.
    heartbeats: Vec<Heartbeat>,
    /// The connections to the nodes' pods that got a response. A *path* is one such connection, from a pod to a port.
    paths: Vec<Path>,
    /// The destination address of each path, in the same order.
    addresses: Vec<Option<IpAddr>>,
    /// The containers that ran on the nodes: for each pod, its uid and the ids of its containers.
    containers: Containers,
    /// Whether the nodes are cordoned and have no pods to probe. Their leases are then the only proof of the outage.
    is_drained: bool,
}

/// The uid and the container ids of each pod, keyed by the pod's namespace and name.
type Containers = BTreeMap<(String, String), (String, Vec<String>)>;

impl NodeOutage {
    pub fn new(nodes: Vec<String>, outage: Outage) -> Self {
        Self { nodes, outage, before: OnceLock::new() }
    }

    async fn observe_before(&self, ctx: &FaultContext) -> Result<Before, Error> {
        ctx.view.complete().await;
        let snapshot = ctx.view.snapshot();
        let fault = partition_from_other_nodes(&snapshot, &self.nodes);
        let paths = dialling::answered(ctx, paths(&snapshot, &fault)).await;
        let mut stopped = snapshot.nodes.iter().filter(|node| self.nodes.contains(&node.name_any()));
        let is_cordoned = stopped.all(|node| node.spec.as_ref().is_some_and(|spec| spec.unschedulable == Some(true)));
        Ok(Before {
            is_drained: is_cordoned && paths.is_empty(),
            heartbeats: heartbeats(ctx, &self.nodes).await?,
            addresses: paths.iter().map(|path| address(&snapshot, &path.to)).collect(),
            paths,
            containers: containers(&snapshot, &self.nodes),
        })
    }

    /// The nodes that renewed their lease between `last` and `now`, with the renewal time.
    fn renewed<'a>(&'a self, last: &[Heartbeat], now: &'a [Heartbeat]) -> Vec<(&'a str, &'a str)> {
        let all = self.nodes.iter().zip(last.iter().zip(now));
        all.filter(|(_, (last, now))| last.renewed != now.renewed)
            .map(|(node, (_, now))| (node.as_str(), now.renewed.as_str()))
            .collect()
    }

    /// Checks that the nodes are ready, that their containers have restarted or kept running as `judge` expects, and
    /// that pods which were deleted during the outage no longer accept connections.
    async fn check_returned(&self, ctx: &FaultContext, before: &Before) -> Result<NodeContainers, NotYet> {
        let now = heartbeats(ctx, &self.nodes).await?;
        if self.renewed(&before.heartbeats, &now).len() < self.nodes.len() {
            return Err(not_yet!("its lease is not renewed"));
        }
        let snapshot = ctx.view.snapshot();
        if let Some(node) = self.nodes.iter().find(|node| !nodes::is_ready(&snapshot, node)) {
            return Err(not_yet!("{node} is not ready"));
        }
        let shown = judge(self.outage, &before.containers, &containers(&snapshot, &self.nodes))?;
        let paths_to_deleted_pods = paths_to_deleted_pods(&snapshot, before);
        let seen = dialling::dial_all(ctx, &paths_to_deleted_pods, dialling::SILENT_FOR).await;
        match paths_to_deleted_pods.iter().zip(seen).find(|(_, seen)| matches!(seen, Ok(DialOutcome::Open))) {
            Some((path, _)) => Err(not_yet!("{path} is answered by a pod that no longer exists in the API")),
            None => Ok(shown),
        }
    }

    /// The paths whose target pods still exist with the same uid.
    fn left(&self, snapshot: &Snapshot, before: &Before) -> Vec<Path> {
        let now = containers(snapshot, &self.nodes);
        let stayed = |path: &&Path| match &path.to {
            Target::Pod { namespace, name } => {
                let key = (namespace.clone(), name.clone());
                now.get(&key).zip(before.containers.get(&key)).is_some_and(|(now, before)| now.0 == before.0)
            }
            Target::Address(_) => false,
        };
        before.paths.iter().filter(stayed).cloned().collect()
    }
}

pub(crate) async fn heartbeats(ctx: &FaultContext, names: &[String]) -> Result<Vec<Heartbeat>, Error> {
    let access = ctx.cluster.access();
    try_join_all(names.iter().map(|node| nodes::heartbeat(access, node))).await
}

#[async_trait]
impl Disturbance for NodeOutage {
    fn description(&self) -> String {
        let verb = match self.outage {
            Outage::Stop => "stop",
            Outage::Freeze => "freeze",
            Outage::Disconnect => "disconnect",
        };
        format!("{verb} {}", self.nodes.join(" and "))
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let before = self.observe_before(ctx).await?;
        self.before.get_or_init(|| before);
        let lifecycle = ctx.cluster.node_lifecycle()?;
        let all = self.nodes.iter().map(|node| match self.outage {
            Outage::Stop => lifecycle.stop(node),
            Outage::Freeze => lifecycle.freeze(node),
            Outage::Disconnect => lifecycle.disconnect(node),
        });
        join_all(all).await.into_iter().collect()
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let before = recorded(&self.before)?;
        let connections = if before.is_drained { None } else { Some(connections(&before.paths)?) };
        // Read the leases again now, so that a renewal that was in flight when the outage began is not taken as a sign
        // of life.
        let last = heartbeats(ctx, &self.nodes).await?;
        dialling::silent(ctx, &before.paths).await?;
        // Wait for twice the longest renewal interval, in which a healthy node would certainly renew its lease.
        let silence = before.heartbeats.iter().map(|heartbeat| heartbeat.due_every * 2).max().unwrap_or_default();
        tokio::time::sleep(silence).await;
        let now = heartbeats(ctx, &self.nodes).await?;
        if let Some(&(node, at)) = self.renewed(&last, &now).first() {
            return Err(LeaseRenewed { node: node.to_owned(), at: at.to_owned() }.into());
        }
        let nodes = self.nodes.clone();
        let us = micros(silence);
        Ok(match connections {
            Some(connections) => Finding::from(NodesOut { nodes, us, connections }),
            None => Finding::from(LeasesNotRenewed { nodes }),
        })
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        let lifecycle = cluster.node_lifecycle()?;
        // A node that fails to come back must not block the others.
        let all = join_all(self.nodes.iter().map(|node| lifecycle.bring_back(node))).await;
        all.into_iter().collect()
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let before = recorded(&self.before)?;
        let until = Instant::now() + BACK_WITHIN;
        let names = self.nodes.join(" and ");
        let observe_before = async || self.check_returned(ctx, before).await;
        let what = format!("{names} to be back");
        match ctx.poll(Pace::BackOff, &what, BACK_WITHIN, observe_before).await {
            Ok(containers) => {
                let left = self.left(&ctx.view.snapshot(), before);
                dialling::reconnected(ctx, left, until.saturating_duration_since(Instant::now())).await?;
                Ok(NodesBack { nodes: self.nodes.clone(), containers }.into())
            }
            Err(late) => {
                let now = containers(&ctx.view.snapshot(), &self.nodes);
                // A restarted container proves that the node is back. If other containers stay down, that is a failure
                // of the deployment, which the scenario reports.
                match self.outage == Outage::Stop && any_restarted(&before.containers, &now) {
                    true => Ok(NodesStartContainers { nodes: self.nodes.clone(), last_seen: late.last_seen.0 }.into()),
                    false => Err(late.into()),
                }
            }
        }
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        let impact = if self.outage == Outage::Stop { Impact::PoweredOff } else { Impact::Unreachable };
        self.nodes.contains(node_of(pod)?).then_some(impact)
    }

    fn spans_failure_domains(&self, snapshot: &Snapshot) -> bool {
        let zones = |are_lost: bool| -> BTreeSet<Option<&String>> {
            let nodes = snapshot.nodes.iter().filter(|node| self.nodes.contains(&node.name_any()) == are_lost);
            nodes.map(|node| node.labels().get(ZONE)).collect()
        };
        let lost = zones(true);
        let has_other_zone = zones(false).iter().any(|zone| zone.is_some() && !lost.contains(zone));
        let is_one_zone = lost.len() == 1 && !lost.contains(&None) && has_other_zone;
        self.nodes.len() > 1 && !is_one_zone
    }

    fn may_lose_logs(&self, pod: &Pod) -> bool {
        self.may_end(pod)
    }

    fn may_end(&self, pod: &Pod) -> bool {
        node_of(pod).is_none_or(|node| self.nodes.contains(node))
    }
}

/// Describes a partition between the other nodes and these `nodes`. It is never injected, and serves only to choose the
/// connections that prove the outage.
fn partition_from_other_nodes(snapshot: &Snapshot, nodes: &[String]) -> TrafficFault {
    let others = snapshot.nodes.iter().map(|other| other.name_any()).filter(|other| !nodes.contains(other));
    TrafficFault {
        from: others.map(Party::node).collect(),
        to: nodes.iter().map(Party::node).collect(),
        both_ways: false,
        ports: vec![],
        effect: traffic::Effect::Partition,
    }
}

/// Returns the paths to pods that have since been deleted, with each pod's former IP address as the target. Addresses
/// that another pod now uses are left out.
fn paths_to_deleted_pods(snapshot: &Snapshot, before: &Before) -> Vec<Path> {
    let is_taken = |address: &IpAddr| snapshot.pods.iter().any(|pod| ip_of(pod) == Some(*address));
    let paths_with_addresses =
        before.paths.iter().zip(&before.addresses).filter_map(|(path, address)| Some((path, (*address)?)));
    paths_with_addresses
        .filter(|(_, address)| !is_taken(address))
        .map(|(path, address)| Path { to: Target::Address(address), ..path.clone() })
        .collect()
}

/// The running containers in the pods of these nodes, excluding terminating pods.
fn containers(snapshot: &Snapshot, nodes: &[String]) -> Containers {
    let mut all = Containers::new();
    for pod in &snapshot.pods {
        if node_of(pod).is_none_or(|node| !nodes.contains(node)) || pod.metadata.deletion_timestamp.is_some() {
            continue;
        }
        let running = statuses(pod).iter().filter(|status| is_running(status));
        let ids = running.filter_map(|status| status.container_id.clone()).collect();
        all.insert((pod.namespace().unwrap_or_default(), pod.name_any()), (pod.uid().unwrap_or_default(), ids));
    }
    all
}

/// Checks the containers of the pods that still exist. If the nodes were stopped, all containers must have restarted.
/// After any other outage, at least one container must have kept running. The others may have exited because of the
/// outage, or been restarted by probes.
fn judge(outage: Outage, before: &Containers, now: &Containers) -> Result<NodeContainers, NotYet> {
    let mut ran_before = 0;
    let mut still_running = 0;
    for (pod, (uid, ids)) in before {
        let Some((_, ids_now)) = now.get(pod).filter(|(now, _)| now == uid) else { continue };
        ran_before += ids.len();
        let name = &pod.1;
        let kept = ids.iter().filter(|id| ids_now.contains(id)).count();
        still_running += kept;
        match outage {
            Outage::Stop if kept > 0 => return Err(not_yet!("a container of {name} survived the node stop")),
            Outage::Stop if ids_now.len() < ids.len() => return Err(not_yet!("{name} does not run again yet")),
            _ => {}
        }
    }
    let gone = before.iter().filter(|(pod, (uid, _))| now.get(*pod).is_none_or(|(now, _)| now != uid)).count();
    if outage != Outage::Stop && ran_before > 0 && still_running == 0 {
        return Err(not_yet!("no container kept running"));
    }
    Ok(NodeContainers { before: ran_before, kept: still_running, pods_gone: gone })
}

/// Whether a remaining pod has new containers, which only a working node can report.
fn any_restarted(before: &Containers, now: &Containers) -> bool {
    before.iter().any(|(pod, (uid, ids))| {
        let stayed = now.get(pod).filter(|(now, _)| now == uid);
        stayed.is_some_and(|(_, now)| now.iter().any(|id| !ids.contains(id)))
    })
}

/// How a node goes out of service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outage {
    /// Like a power loss: processes die and memory is lost. The node boots when healed.
    Stop,
    /// The node is paused and loses nothing. It resumes when healed.
    Freeze,
    /// The node keeps running but is unreachable. It loses nothing.
    Disconnect,
}

/// The state of containers on nodes that were out of service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct NodeContainers {
    /// How many containers ran before the outage in the pods that still exist.
    pub before: usize,
    /// How many of those containers were not restarted.
    pub kept: usize,
    /// How many pods have left the nodes.
    pub pods_gone: usize,
}

fn node_containers(containers: NodeContainers) -> String {
    let NodeContainers { before, kept, pods_gone } = containers;
    format!("containers restarted: {} of {before}, pods that left: {pods_gone}", before.saturating_sub(kept))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;

    fn pods(all: &[(&str, &str, &[&str])]) -> Containers {
        let pod = |(name, uid, ids): &(&str, &str, &[&str])| {
            let ids = ids.iter().map(|id| (*id).to_owned()).collect();
            (("ns".to_owned(), (*name).to_owned()), ((*uid).to_owned(), ids))
        };
        all.iter().map(pod).collect()
    }

    #[test]
    fn a_stop_replaces_every_container_and_a_freeze_not_all() {
        let before = pods(&[("a", "1", &["x", "y"])]);
        for (outage, now, shown) in [
            (Outage::Stop, pods(&[("a", "1", &["x2", "y2"])]), true),
            (Outage::Stop, pods(&[("a", "1", &["x2"])]), false),
            (Outage::Stop, pods(&[("a", "1", &["x", "y2"])]), false),
            (Outage::Stop, pods(&[]), true),
            (Outage::Freeze, pods(&[("a", "1", &["x", "y"])]), true),
            (Outage::Freeze, pods(&[("a", "1", &["x", "y2"])]), true),
            (Outage::Freeze, pods(&[("a", "1", &["x2", "y2"])]), false),
            (Outage::Disconnect, pods(&[("a", "1", &["x", "y"])]), true),
            (Outage::Disconnect, pods(&[("a", "1", &["x2", "y2"])]), false),
            // A new pod with the same name has another uid, so its containers are ignored.
            (Outage::Freeze, pods(&[("a", "2", &["z"])]), true),
        ] {
            assert_eq!(judge(outage, &before, &now).is_ok(), shown, "{outage:?} {now:?}");
        }
    }

    #[test]
    fn several_nodes_are_one_failure_domain_if_they_share_one_of_several_zones() {
        for (zones, lost, expected) in [
            ([Some("x"), Some("x"), Some("y")], &["a", "b"][..], false),
            ([Some("x"), Some("x"), Some("y")], &["a", "c"], true),
            ([Some("x"), Some("x"), Some("x")], &["a", "b"], true),
            ([None, None, Some("y")], &["a", "b"], true),
            ([None, None, None], &["a"], false),
        ] {
            let node = |(name, zone): (&str, Option<&str>)| {
                let labels = BTreeMap::from_iter(zone.map(|zone| (ZONE, zone)));
                let node = serde_json::json!({"metadata": {"name": name, "labels": labels}});
                Arc::new(serde_json::from_value(node).unwrap())
            };
            let nodes = ["a", "b", "c"].into_iter().zip(zones).map(node).collect();
            let fault = NodeOutage::new(lost.iter().map(|name| (*name).to_owned()).collect(), Outage::Stop);
            let snapshot = Snapshot { nodes, ..Snapshot::default() };
            assert_eq!(fault.spans_failure_domains(&snapshot), expected, "{zones:?} {lost:?}");
        }
    }

    #[test]
    fn a_node_works_again_once_it_has_started_any_container() {
        let before = pods(&[("a", "1", &["x"]), ("b", "2", &["y"])]);
        for (now, expected) in [
            (pods(&[("a", "1", &["x2"]), ("b", "2", &[])]), true),
            (pods(&[("a", "1", &[]), ("b", "2", &[])]), false),
            (pods(&[("a", "1", &["x"])]), false),
            (pods(&[("a", "3", &["z"])]), false),
        ] {
            assert_eq!(any_restarted(&before, &now), expected, "{now:?}");
        }
    }
}
