//! Cordons, uncordons and drains nodes and evicts pods, as `kubectl` does. Also reads the heartbeats of nodes.

use crate::access::{Access, WithApiContext, error_message, run_of};
use crate::progress::{Progress, Waiting};
use crate::ready::is_finished;
use crate::view::{Snapshot, View};
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::error::WithContext;
use gauntlet_recording::timeline::Action;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{Node, Pod};
use kube::api::{Api, EvictParams, ListParams};
use kube::{Resource, ResourceExt};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// The longest delay before a refused eviction is retried; any change to the PDBs triggers a retry at once.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// # Errors
/// The API request failed.
pub async fn list(access: &Access) -> Result<Vec<Node>, Error> {
    let nodes: Api<Node> = Api::all(access.client.clone());
    Ok(nodes.list(&ListParams::default()).await.with_context(|| "cannot list the cluster's nodes")?.items)
}

/// # Errors
/// The API request failed.
pub async fn cordon(access: &Access, node: &str) -> Result<(), Error> {
    let nodes: Api<Node> = Api::all(access.client.clone());
    nodes.cordon(node).await.map(drop).with_api_context(|| format!("cannot cordon {node}"))
}

/// # Errors
/// The API request failed.
pub async fn uncordon(access: &Access, node: &str) -> Result<(), Error> {
    let nodes: Api<Node> = Api::all(access.client.clone());
    nodes.uncordon(node).await.map(drop).with_api_context(|| format!("cannot uncordon {node}"))
}

/// # Errors
/// The API request failed.
pub async fn is_cordoned(access: &Access, node: &str) -> Result<bool, Error> {
    let nodes: Api<Node> = Api::all(access.client.clone());
    let node = nodes.get(node).await.with_context(|| format!("cannot get node {node}"))?;
    Ok(node.spec.and_then(|spec| spec.unschedulable).unwrap_or(false))
}

/// Whether the node's `Ready` condition is true.
pub fn is_ready(snapshot: &Snapshot, node: &str) -> bool {
    snapshot.nodes.iter().any(|other| other.name_any() == node && crate::remote::nodes::is_ready(other))
}

/// A node's last lease renewal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Heartbeat {
    /// The time of the last renewal, in RFC 3339 format. Empty if the lease was never renewed.
    pub renewed: String,
    /// How often a healthy node renews its lease: a quarter of the lease duration, as kubelets do.
    pub due_every: Duration,
}

/// # Errors
/// The node has no lease, or the API request failed.
pub async fn heartbeat(access: &Access, node: &str) -> Result<Heartbeat, Error> {
    let leases: Api<Lease> = Api::namespaced(access.client.clone(), "kube-node-lease");
    let lease = leases.get(node).await.with_context(|| format!("cannot get the lease of node {node}"))?;
    let spec = lease.spec.unwrap_or_default();
    let lease_seconds = spec.lease_duration_seconds.and_then(|seconds| u32::try_from(seconds).ok()).unwrap_or(40);
    let renewed = spec.renew_time.map(|time| time.0.to_string()).unwrap_or_default();
    Ok(Heartbeat { renewed, due_every: Duration::from_secs(lease_seconds.into()) / 4 })
}

/// The result of one eviction request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Eviction {
    Granted,
    /// A PDB does not allow the eviction now (status 429), or the pod has more than one PDB.
    Refused {
        why: String,
    },
    /// The pod no longer exists.
    Gone,
    /// The API server is overloaded (status 429), and asks for a retry after the delay `again`.
    Busy {
        again: Duration,
    },
}

/// Requests the eviction of a pod once.
///
/// # Errors
/// The request failed in a way that no variant of [`Eviction`] describes.
pub async fn evict(access: &Access, namespace: &str, pod: &str) -> Result<Eviction, Error> {
    request_eviction(access, namespace, pod, &EvictParams::default()).await
}

/// Requests an eviction as a server-side dry run, which returns the API server's answer without evicting the pod.
pub async fn evict_in_dry_run(access: &Access, namespace: &str, pod: &str) -> Result<Eviction, Error> {
    let mut params = EvictParams::default();
    params.post_options.dry_run = true;
    request_eviction(access, namespace, pod, &params).await
}

async fn request_eviction(
    access: &Access,
    namespace: &str,
    pod: &str,
    params: &EvictParams,
) -> Result<Eviction, Error> {
    let pods: Api<Pod> = Api::namespaced(access.client.clone(), namespace);
    match pods.evict(pod, params).await {
        Ok(_) => Ok(Eviction::Granted),
        Err(kube::Error::Api(status)) if is_refused_by_pdb(&status) => {
            let causes = status.details.iter().flat_map(|details| &details.causes).map(|cause| cause.message.clone());
            let why: Vec<String> = std::iter::once(status.message.clone()).chain(causes).collect();
            Ok(Eviction::Refused { why: why.join(" ") })
        }
        // Two PDBs for one pod are a defect of the deployment: the pod's node can never be drained.
        Err(kube::Error::Api(status)) if status.message.contains("more than one PodDisruptionBudget") => {
            Ok(Eviction::Refused { why: status.message.clone() })
        }
        Err(kube::Error::Api(status)) if status.code == 429 => {
            let retry_after_seconds = status.details.as_ref().map_or(0, |details| details.retry_after_seconds);
            Ok(Eviction::Busy { again: Duration::from_secs(retry_after_seconds.clamp(1, 10).into()) })
        }
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(Eviction::Gone),
        Err(error) => Err(Error::harness(format!("cannot evict {namespace}/{pod}: {}", error_message(&error)))),
    }
}

/// Whether a 429 response comes from a PDB. An overloaded API server also returns 429, but only a PDB gives the cause
/// `DisruptionBudget` (`DisruptionBudgetCause` in `policy/v1`).
fn is_refused_by_pdb(status: &kube::core::Status) -> bool {
    let mut causes = status.details.iter().flat_map(|details| &details.causes);
    status.code == 429 && causes.any(|cause| cause.reason == "DisruptionBudget")
}

/// The result of a drain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DrainOutcome {
    Empty(Drained),
    /// The drain timed out or gave up. `left` names the remaining pods, and says why an eviction was refused.
    Late {
        left: String,
    },
}

/// What a drain did.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Drained {
    /// Pods that were evicted, as `namespace/name`.
    pub evicted: Vec<String>,
    /// How often an eviction was refused by a PDB.
    pub refusals: u64,
}

/// Evicts every pod from a cordoned node, and waits until the pods are gone. DaemonSet pods and mirror pods stay, as
/// with `kubectl drain --ignore-daemonsets`. After a refused eviction, the drain gives up early if `is_hopeless`
/// returns true for the current state of the cluster.
///
/// # Errors
/// The API server failed or stayed overloaded, so the result says nothing about the node.
pub async fn empty(
    access: &Access,
    view: &View,
    node: &str,
    deadline: Duration,
    is_hopeless: impl Fn(&Snapshot) -> bool + Sync,
    progress: &dyn Progress,
) -> Result<DrainOutcome, Error> {
    let mut drained = Drained::default();
    let mut busy_retry_after = None;
    let mut waiting = Waiting::start(format!("node {node} to be empty"), deadline, progress);
    let until = waiting.until();
    let work = async {
        let mut granted = BTreeSet::new();
        let mut changes = view.changes();
        view.complete().await;
        let at_start = pods_to_evict(&view.snapshot().pods, node);
        loop {
            changes.mark_unchanged();
            let mut left = pods_to_evict(&view.snapshot().pods, node);
            // `kubectl drain` lists the pods once, so it does not evict a replacement that returns to the node.
            left.retain(|pod| !tolerates_cordon(pod) || at_start.iter().any(|first| first.uid() == pod.uid()));
            if left.is_empty() {
                return Ok(None);
            }
            let refused = evict_all(access, &left, &mut granted, &mut drained, progress).await?;
            busy_retry_after = refused.busy;
            let refused = refused.by_pdbs;
            waiting.seen(&describe(&left, &refused));
            if !refused.is_empty() && is_hopeless(&view.snapshot()) {
                return Ok(Some(describe(&left, &refused)));
            }
            let retry_after = match busy_retry_after {
                Some(retry_after) => retry_after,
                None if refused.is_empty() => deadline,
                None => RETRY_AFTER,
            };
            let _ = tokio::time::timeout(retry_after, changes.changed()).await;
        }
    };
    match tokio::time::timeout_at(until, work).await {
        Ok(Ok(None)) => Ok(DrainOutcome::Empty(drained)),
        Ok(Ok(Some(left))) => Ok(DrainOutcome::Late { left }),
        Ok(Err(error)) => Err(error),
        Err(_) if busy_retry_after.is_some() => Err(Error::harness(format!(
            "the API server was too busy to evict all pods from {node} within {}",
            HumanDuration(deadline)
        ))
        .hint("run again when the cluster is under less load")),
        Err(_) => Ok(DrainOutcome::Late { left: waiting.timeout_message() }),
    }
}

/// The pods that a drain of this node has to evict.
pub fn pods_to_evict(pods: &[Arc<Pod>], node: &str) -> Vec<Arc<Pod>> {
    let is_on_node = |pod: &&Arc<Pod>| pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref()) == Some(node);
    let belongs_to_daemon_set = |pod: &Pod| pod.owner_references().iter().any(|owner| owner.kind == "DaemonSet");
    let stays = |pod: &Pod| belongs_to_daemon_set(pod) || pod.annotations().contains_key(MIRROR) || is_finished(pod);
    pods.iter().filter(is_on_node).filter(|pod| !stays(pod)).cloned().collect()
}

/// Whether the scheduler may place the pod on a cordoned node.
fn tolerates_cordon(pod: &Pod) -> bool {
    pod.spec.iter().flat_map(|spec| spec.tolerations.iter().flatten()).any(|toleration| {
        matches!(toleration.key.as_deref().unwrap_or_default(), "" | "node.kubernetes.io/unschedulable")
            && matches!(toleration.effect.as_deref().unwrap_or_default(), "" | "NoSchedule")
    })
}

/// The annotation on mirror pods, which eviction cannot terminate (kubectl's drain, `mirrorPodFilter`).
const MIRROR: &str = "kubernetes.io/config.mirror";

/// Checks that a drain would not permanently delete other users' pods (`kubectl drain` requires `--force` for that).
///
/// # Errors
/// Other users' pods on the node have no controller to recreate them.
pub async fn check_drainable(access: &Access, view: &View, node: &str) -> Result<(), Error> {
    if !access.is_shared {
        return Ok(());
    }
    view.complete().await;
    check_recreatable(&pods_to_evict(&view.snapshot().pods, node), node)
}

/// Whether a controller owns the pod, and so would replace it.
pub fn is_controlled(pod: &Pod) -> bool {
    pod.owner_references().iter().any(|owner| owner.controller == Some(true))
}

fn check_recreatable(pods: &[Arc<Pod>], node: &str) -> Result<(), Error> {
    let is_harness_pod = |pod: &Pod| run_of(pod).is_some();
    let unrecoverable = pods.iter().filter(|pod| !is_controlled(pod) && !is_harness_pod(pod));
    let unrecoverable: Vec<String> =
        unrecoverable.map(|pod| format!("{}/{}", pod.namespace().unwrap_or_default(), pod.name_any())).collect();
    if unrecoverable.is_empty() {
        return Ok(());
    }
    Err(Error::harness(format!(
        "refusing to drain node {node}: no controller would recreate {}",
        unrecoverable.join(", ")
    ))
    .hint("move these pods, or give them a controller"))
}

/// The reasons why evictions were refused in one round of requests.
#[derive(Default)]
struct Refusals {
    by_pdbs: Vec<String>,
    /// The retry delay that an overloaded API server asked for.
    busy: Option<Duration>,
}

/// Requests the eviction of each pod in `left`, unless it was already granted. A refusal for one pod does not stop the
/// requests for the others.
async fn evict_all(
    access: &Access,
    left: &[Arc<Pod>],
    granted: &mut BTreeSet<String>,
    drained: &mut Drained,
    progress: &dyn Progress,
) -> Result<Refusals, Error> {
    let mut refused = Refusals::default();
    for pod in left {
        let Some(uid) = pod.meta().uid.clone() else { continue };
        if granted.contains(&uid) || pod.metadata.deletion_timestamp.is_some() {
            continue;
        }
        let namespace = pod.namespace().unwrap_or_default();
        let name = pod.name_any();
        match evict(access, &namespace, &name).await? {
            Eviction::Granted => {
                granted.insert(uid);
                drained.evicted.push(format!("{namespace}/{name}"));
                progress.acted(&Action::Eviction { namespace, pod: name, granted: true });
            }
            Eviction::Refused { why } => {
                drained.refusals += 1;
                refused.by_pdbs.push(format!("{name}: {why}"));
            }
            Eviction::Busy { again } => refused.busy = Some(again),
            Eviction::Gone => {}
        }
    }
    Ok(refused)
}

fn describe(left: &[Arc<Pod>], refused: &[String]) -> String {
    let names: Vec<String> = left.iter().map(|pod| pod.name_any()).collect();
    match refused.first() {
        None => format!("still there: {}", names.join(", ")),
        Some(why) => format!("still there: {}; refused: {why}", names.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn pod(name: &str, node: &str, owner: &str, phase: &str) -> Arc<Pod> {
        let owner = json!([{"apiVersion": "apps/v1", "kind": owner, "name": "o", "uid": "u"}]);
        let pod = json!({"metadata": {"name": name, "ownerReferences": owner},
            "spec": {"nodeName": node, "containers": []}, "status": {"phase": phase}});
        Arc::new(serde_json::from_value(pod).unwrap())
    }

    #[test]
    fn only_a_toleration_of_its_taint_lets_a_pod_return_to_a_cordoned_node() {
        for (toleration, expected) in [
            (json!({"operator": "Exists"}), true),
            (json!({"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}), true),
            (json!({"operator": "Exists", "effect": "NoExecute"}), false),
            (json!({"key": "gpu", "operator": "Exists"}), false),
        ] {
            let pod = json!({"spec": {"containers": [], "tolerations": [toleration]}});
            assert_eq!(tolerates_cordon(&serde_json::from_value(pod).unwrap()), expected, "{toleration}");
        }
    }

    #[test]
    fn only_a_pdb_refuses() {
        let status = |details: Value| {
            let status = json!({"status": "Failure", "code": 429, "reason": "TooManyRequests", "details": details});
            serde_json::from_value::<kube::core::Status>(status).unwrap()
        };
        assert!(is_refused_by_pdb(&status(json!({"causes": [{"reason": "DisruptionBudget", "message": "m"}]}))));
        assert!(!is_refused_by_pdb(&status(json!({"retryAfterSeconds": 1}))));
    }

    #[test]
    fn a_drain_leaves_mirrors_of_static_pods_alone() {
        let mut mirror = (*pod("kube-proxy", "n1", "Node", "Running")).clone();
        mirror.annotations_mut().insert(MIRROR.to_owned(), "hash".to_owned());
        assert!(pods_to_evict(&[Arc::new(mirror)], "n1").is_empty());
    }

    #[test]
    fn unmanaged_pods_of_other_users_prevent_a_drain() {
        let bare = |labels: Value| {
            let pod = json!({"metadata": {"name": "bare", "namespace": "theirs", "labels": labels}});
            vec![Arc::new(serde_json::from_value::<Pod>(pod).unwrap())]
        };
        let message = check_recreatable(&bare(json!({})), "n1").unwrap_err().message;
        assert_eq!(message, "refusing to drain node n1: no controller would recreate theirs/bare");
        assert!(check_recreatable(&bare(json!({"gauntlet.test/run": "r1"})), "n1").is_ok());
        let mut controlled = (*pod("a", "n1", "ReplicaSet", "Running")).clone();
        controlled.owner_references_mut()[0].controller = Some(true);
        assert!(check_recreatable(&[Arc::new(controlled)], "n1").is_ok());
    }

    #[test]
    fn a_drain_leaves_daemons_finished_pods_and_other_nodes_alone() {
        let pods = [
            pod("a", "n1", "ReplicaSet", "Running"),
            pod("b", "n2", "ReplicaSet", "Running"),
            pod("c", "n1", "DaemonSet", "Running"),
            pod("d", "n1", "Job", "Succeeded"),
        ];
        let names: Vec<String> = pods_to_evict(&pods, "n1").iter().map(|pod| pod.name_any()).collect();
        assert_eq!(names, ["a"]);
    }
}
