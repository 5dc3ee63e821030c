//! Provides the volumes that kind lacks: volumes that several nodes share, and volumes of a cloud's storage classes.
//! Each such volume is a directory in one Docker volume that every node mounts. A provisioner pod creates these
//! directories; it runs the same code as the provisioner of embedded clusters.

use crate::outage::run_docker;
use gauntlet_cluster::access::Access;
use gauntlet_cluster::images::PROGRAM;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::progress::Logged;
use gauntlet_cluster::remote::nodes::CONTROL_PLANE;
use gauntlet_cluster::view::{Snapshot, View};
use gauntlet_cluster::{apply, not_yet, ready};
use gauntlet_embedded::{LOCAL_PROVISIONER, PROVISIONER, provisioner_arguments};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::list;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt};
use serde_json::{Value, json};
use std::path::Path;
use std::time::Duration;

/// Where the nodes and the provisioner see the Docker volume.
const ROOT: &str = "/var/gauntlet-volumes";

const NAME: &str = "gauntlet-provisioner";

const NAMESPACE: &str = "kube-system";

/// Where the node images of the kind project run their provisioner.
const LOCAL_PROVISIONER_NAMESPACE: &str = "local-path-storage";

/// Creates the cluster's Docker volume, and adds a mount of it to every node in `config`. A host directory is not used,
/// because a user other than root could not remove the files that pods create there.
pub async fn share(docker: &Path, cluster: &str, config: &mut Value) -> Result<(), Error> {
    run_docker(docker, &["volume", "create", cluster]).await?;
    // kind can mount only host paths, not named Docker volumes, so look up the volume's path.
    let path = run_docker(docker, &["volume", "inspect", "--format", "{{.Mountpoint}}", cluster]).await?;
    for node in config["nodes"].as_array_mut().into_iter().flatten() {
        let mount = json!({"hostPath": path.trim(), "containerPath": ROOT});
        node["extraMounts"] = list(node, "extraMounts").cloned().chain([mount]).collect();
    }
    Ok(())
}

/// Removes the cluster's Docker volume, if it exists.
pub async fn remove(docker: &Path, cluster: &str) -> Result<(), Error> {
    run_docker(docker, &["volume", "rm", "--force", cluster]).await.map(drop)
}

/// Starts the provisioner, and waits until it runs.
pub async fn serve(access: &Access, run: &str, image: &str, within: Duration) -> Result<(), Error> {
    let local_namespace = Api::<Namespace>::all(access.client.clone()).get_opt(LOCAL_PROVISIONER_NAMESPACE).await;
    // If the node image has no local-path provisioner, Gauntlet's provisioner also serves the local-path class.
    let serves_local = local_namespace.with_context(|| "cannot look for kind's provisioner of volumes")?.is_none();
    apply::apply(access, run, objects(image, serves_local)).await?;
    let provisioner_is_ready = |snapshot: &Snapshot| {
        let pod = snapshot.pods.iter().find(|pod| pod.name_any().starts_with(NAME));
        let pod = pod.ok_or_else(|| not_yet!("it has no pod"))?;
        let problem = || NotYet(ready::pod_problem(pod).unwrap_or_else(|| "its pod is not ready".to_owned()));
        ready::is_ready(pod).then_some(()).ok_or_else(problem)
    };
    View::watch(access).until("the provisioner of volumes to run", within, &Logged, provisioner_is_ready).await?;
    Ok(())
}

fn objects(image: &str, serves_local: bool) -> Vec<Value> {
    let metadata = json!({"name": NAME, "namespace": NAMESPACE});
    let labels = json!({"app.kubernetes.io/name": NAME});
    let pod = json!({
        "serviceAccountName": NAME,
        "nodeSelector": {CONTROL_PLANE: ""},
        "tolerations": [{"operator": "Exists"}],
        "containers": [{
            "name": "provisioner",
            "image": image,
            "imagePullPolicy": "IfNotPresent",
            "command": [PROGRAM],
            "args": provisioner_arguments(ROOT, serves_local),
            "securityContext": {"runAsUser": 0, "runAsGroup": 0},
            "volumeMounts": [{"name": "volumes", "mountPath": ROOT}],
        }],
        "volumes": [{"name": "volumes", "hostPath": {"path": ROOT, "type": "DirectoryOrCreate"}}],
    });
    let resources = [
        "persistentvolumes",
        "persistentvolumeclaims",
        "persistentvolumeclaims/status",
        "storageclasses",
        "events",
        "services",
        "services/status",
    ];
    vec![
        json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}),
        json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": NAME},
            "rules": [{"apiGroups": ["", "storage.k8s.io"], "resources": resources, "verbs": ["*"]}]}),
        json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": {"name": NAME},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": NAME},
            "subjects": [{"kind": "ServiceAccount", "name": NAME, "namespace": NAMESPACE}]}),
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata,
            "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}}),
    ]
}

/// Assigns Gauntlet's provisioner to the storage classes that nothing else on the cluster would serve. The manifests
/// are assumed to include a class's provisioner if its name appears in a CSIDriver, or in a container's arguments or
/// environment variables.
pub fn adopt_classes(objects: &mut [Value]) {
    let drivers = objects.iter().filter(|object| object["kind"] == "CSIDriver");
    let containers = objects.iter().flat_map(gauntlet_cluster::images::containers);
    let settings = containers.flat_map(|container| [&container["args"], &container["env"]]);
    let driver_and_container_text: String = drivers.chain(settings).map(Value::to_string).collect();
    let is_served = |name: &str| {
        [LOCAL_PROVISIONER, "kubernetes.io/no-provisioner"].contains(&name) || driver_and_container_text.contains(name)
    };
    for class in objects.iter_mut().filter(|object| object["kind"] == "StorageClass") {
        if !class["provisioner"].as_str().is_none_or(is_served) {
            class["provisioner"] = PROVISIONER.into();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_classes_that_nothing_else_serves_are_adopted() {
        for (provisioner, is_adopted) in [
            ("nfs.csi.k8s.io", true),
            (LOCAL_PROVISIONER, false),
            ("kubernetes.io/no-provisioner", false),
            ("driver.example", false),
            ("example/files", false),
        ] {
            let mut objects = [
                json!({"kind": "StorageClass", "provisioner": provisioner}),
                json!({"kind": "CSIDriver", "metadata": {"name": "driver.example"}}),
                json!({"kind": "Pod", "spec": {"containers": [{"args": ["-provisioner=example/files"]}]}}),
            ];
            adopt_classes(&mut objects);
            assert_eq!(objects[0]["provisioner"], if is_adopted { PROVISIONER } else { provisioner });
        }
    }
}
