//! Damaged files on PVCs.

use super::support::{DEADLINE, Outcome, await_ready, check, cluster_test, heal_from_journal, proven};
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_cluster::progress::Quiet;
use gauntlet_cluster::pvcs::{MOUNT, Pvc};
use gauntlet_cluster::{Access, agent_pod};
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_faults::procedures::truncate::TruncateFile;
use gauntlet_recording::dataset::damage::Damage;
use k8s_openapi::api::core::v1::Node;
use kube::Api;
use serde_json::{Value, json};

const RUN: &str = "test";
const NAMESPACE: &str = "backups";

/// Simulates an interrupted command, which leaves behind a pod that holds the volume on one node. Healing must still
/// work, although the pod that repairs the file is scheduled on the other node.
async fn abandoned(fault_context: &FaultContext) -> Outcome {
    let access = fault_context.cluster.access();
    own_pods::create(access, RUN, objects(), Namespaces::OfRun, DEADLINE, &Quiet).await?;
    await_ready(fault_context, NAMESPACE, 1).await?;
    let pvc = Pvc {
        namespace: NAMESPACE.into(),
        pvc: "data".into(),
        image: "gauntlet.invalid/gauntlet/agent:latest".into(),
        run: RUN.into(),
        security: agent_pod::security(),
        node: None,
    };
    let digest = async || pvc.run_dataset_command(access, &["digest", MOUNT, "dump"]).await;
    schedule_on(access, "node-1", "node-2").await?;
    let before = digest().await?;
    drop(proven(fault_context, TruncateFile::damaged(pvc.clone(), "dump", Damage::Half)).await?);
    schedule_on(access, "node-2", "node-1").await?;
    heal_from_journal(fault_context).await?;
    check(digest().await? == before, "the file is still damaged")
}

async fn schedule_on(access: &Access, node: &str, other: &str) -> Outcome {
    let nodes: Api<Node> = Api::all(access.client.clone());
    nodes.uncordon(node).await?;
    nodes.cordon(other).await?;
    Ok(())
}

/// A PVC, and a pod that writes a file to it and keeps running.
fn objects() -> Vec<Value> {
    let pvc = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}});
    let container = json!({
        "name": "agent", "image": "redis:7", "command": ["sh", "-c", "echo content > /backup/dump; exec sleep 600"],
        "readinessProbe": {"exec": {"command": ["sh", "-c", "test -s /backup/dump"]}, "periodSeconds": 1},
        "volumeMounts": [{"name": "pvc", "mountPath": MOUNT}],
    });
    let pod = json!({
        "nodeSelector": {"kubernetes.io/hostname": "node-1"}, "terminationGracePeriodSeconds": 1,
        "securityContext": agent_pod::security(), "containers": [container],
        "volumes": [{"name": "pvc", "persistentVolumeClaim": {"claimName": "data"}}],
    });
    let metadata = json!({"name": "data", "namespace": NAMESPACE, "labels": {agent_pod::AGENT_LABEL: "pvc-access"}});
    vec![
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}),
        json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": pvc}),
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": pod}),
    ]
}

pub fn tests() -> Vec<live_test::Test> {
    vec![
        cluster_test(module_path!(), "files_are_repaired_although_an_abandoned_pod_holds_their_volume", abandoned)
            .slow(),
    ]
}
