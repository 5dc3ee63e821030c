//! Tests a new cluster with a pod that runs `agent self-test`, so that a problem of the machine is not mistaken for a
//! defect of the deployment.

use crate::agent_pod::{self, AGENT_LABEL};
use crate::images::PROGRAM;
use crate::poll::NotYet;
use crate::progress::Progress;
use crate::provider::Cluster;
use crate::view::{Snapshot, View};
use crate::{apply, not_yet, ready, runtime_error};
use gauntlet_findings::Error;
use serde_json::{Value, json};
use std::time::Duration;

/// The message that describes what a successful self-test has verified.
pub const PROOF: &str = "a pod started, wrote to a volume, watched the API, resolved a name and reached a Service";

/// The pod uses an existing namespace, because a new one would take seconds to delete.
const NAMESPACE: &str = "kube-system";
const NAME: &str = "gauntlet-self-test";
const CONTAINER: &str = "agent";
const PORT: u16 = 8080;
const MOUNT: &str = "/volume";

/// Longer than the agent's own timeout for a step, so that the agent can report which step failed.
const ENDS_WITHIN: Duration = Duration::from_secs(180);

/// The kind of volume that the self-test's pod writes to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Volume {
    EmptyDir,
    /// A PVC of the default storage class.
    Pvc,
}

impl Volume {
    /// The kind of volume to test. A PVC is tested only if the objects have one.
    pub fn needed_by(objects: &[Value]) -> Self {
        let pvcs = |object: &Value| {
            object["kind"] == "PersistentVolumeClaim" || object["spec"]["volumeClaimTemplates"][0].is_object()
        };
        if objects.iter().any(pvcs) { Self::Pvc } else { Self::EmptyDir }
    }
}

/// Runs the self-test's pod, and removes it again if it has succeeded. The cluster must have no other users.
///
/// # Errors
/// A step of the test failed, or the pod did not run. The error says which.
pub async fn run(cluster: &dyn Cluster, view: &View, volume: Volume, progress: &dyn Progress) -> Result<(), Error> {
    let access = cluster.access();
    let mut objects = supporting_objects(volume);
    objects.push(pod(cluster, volume));
    let test = async {
        apply::apply(access, NAME, objects.clone()).await?;
        view.until("the self-test", ENDS_WITHIN, progress, outcome).await??;
        apply::delete(access, &objects).await?;
        view.until("the end of the self-test", ENDS_WITHIN, progress, removal).await?;
        cluster.forget_activity().await
    };
    test.await.map_err(|error| error.doing("the cluster has failed its self-test"))
}

/// Returns `Ok` with the test's result once the pod has finished. Until then, returns `Err` with a description of the
/// pod's state.
fn outcome(snapshot: &Snapshot) -> Result<Result<(), Error>, NotYet> {
    let pod = ready::find(&snapshot.pods, (NAMESPACE, NAME)).ok_or_else(|| not_yet!("its pod does not exist"))?;
    if let Some(error) = runtime_error::of_node(pod) {
        return Ok(Err(error));
    }
    let Some(end) = ready::terminations(pod, CONTAINER).next() else {
        return Err(NotYet(ready::pod_problem(pod).unwrap_or_else(|| "its pod runs".to_owned())));
    };
    if end.exit_code == 0 {
        return Ok(Ok(()));
    }
    let why = end.message.as_deref().or(end.reason.as_deref()).unwrap_or("it gave no reason");
    Ok(Err(Error::harness(format!("its pod exited with code {}: {}", end.exit_code, why.trim()))))
}

fn removal(snapshot: &Snapshot) -> Result<(), NotYet> {
    match ready::find(&snapshot.pods, (NAMESPACE, NAME)) {
        Some(_) => Err(not_yet!("its pod still exists")),
        None => Ok(()),
    }
}

fn object(api_version: &str, kind: &str, mut fields: Value) -> Value {
    fields["apiVersion"] = api_version.into();
    fields["kind"] = kind.into();
    fields["metadata"] = json!({"namespace": NAMESPACE, "name": NAME, "labels": {AGENT_LABEL: NAME}});
    fields
}

/// The pod's Service, its PVC, and its right to watch Roles.
fn supporting_objects(volume: Volume) -> Vec<Value> {
    const RBAC: &str = "rbac.authorization.k8s.io";
    let rule = json!({"apiGroups": [RBAC], "resources": ["roles"], "verbs": ["watch"]});
    let binding = json!({
        "roleRef": {"apiGroup": RBAC, "kind": "Role", "name": NAME},
        "subjects": [{"kind": "ServiceAccount", "namespace": NAMESPACE, "name": NAME}],
    });
    let service = json!({"selector": {AGENT_LABEL: NAME}, "ports": [{"port": PORT}], "publishNotReadyAddresses": true});
    let pvc = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}});
    let mut objects = vec![
        object("v1", "ServiceAccount", json!({})),
        object(&format!("{RBAC}/v1"), "Role", json!({"rules": [rule]})),
        object(&format!("{RBAC}/v1"), "RoleBinding", binding),
        object("v1", "Service", json!({"spec": service})),
    ];
    objects.extend((volume == Volume::Pvc).then(|| object("v1", "PersistentVolumeClaim", json!({"spec": pvc}))));
    objects
}

fn pod(cluster: &dyn Cluster, volume: Volume) -> Value {
    let mut container = agent_pod::container(CONTAINER, cluster.agent_image());
    container["command"] = json!([PROGRAM, "agent", "self-test", NAME, PORT.to_string(), MOUNT]);
    container["volumeMounts"] = json!([{"name": "volume", "mountPath": MOUNT}]);
    container["terminationMessagePolicy"] = "FallbackToLogsOnError".into();
    // Set limits, so that the test also covers the runtime's use of cgroup controllers.
    container["resources"] = json!({"requests": {"cpu": "100m"}, "limits": {"cpu": "1", "memory": "256Mi"}});
    let volume = match volume {
        Volume::EmptyDir => json!({"name": "volume", "emptyDir": {}}),
        Volume::Pvc => json!({"name": "volume", "persistentVolumeClaim": {"claimName": NAME}}),
    };
    let mut spec = json!({
        "serviceAccountName": NAME,
        "restartPolicy": "Never",
        "terminationGracePeriodSeconds": 0,
        "securityContext": agent_pod::security(),
        "containers": [container],
        "volumes": [volume],
    });
    if let Some(node) = cluster.reserved_node() {
        spec["affinity"] = agent_pod::on_node(node);
        spec["tolerations"] = json!([{"operator": "Exists"}]);
    }
    object("v1", "Pod", json!({"spec": spec}))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;

    fn outcome_in(state: Value) -> Result<Result<(), Error>, NotYet> {
        let status = json!({"containerStatuses": [{"name": CONTAINER, "state": state}]});
        let pod = serde_json::from_value(object("v1", "Pod", json!({"status": status}))).unwrap();
        outcome(&Snapshot { pods: vec![Arc::new(pod)], ..Snapshot::default() })
    }

    #[test]
    fn only_a_pod_that_has_succeeded_proves_the_cluster() {
        assert_eq!(outcome_in(json!({"terminated": {"exitCode": 0}})), Ok(Ok(())));
        assert!(outcome_in(json!({"running": {}})).is_err());
        let failed = outcome_in(json!({"terminated": {"exitCode": 1, "message": "cannot resolve a name"}}));
        assert!(failed.unwrap().unwrap_err().message.contains("cannot resolve a name"));
    }
}
