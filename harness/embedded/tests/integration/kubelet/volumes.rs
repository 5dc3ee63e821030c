//! Tests of volume mounts, ownership, attachment and limits.

use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use embedded_apimachinery::object;
use embedded_apimachinery::resource::{
    CONFIG_MAPS, NODES, PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS, SECRETS,
};
use embedded_node::runtime::MountKind;
use serde_json::{Value, json};

use super::fakes::{NODE, OTHER_NODE, TestNode, container_status_field, node_test, phase};

async fn configuration_is_read_only_whatever_its_mount_says(node: TestNode) {
    node.store.add(&CONFIG_MAPS, "ns", json!({"metadata": {"name": "c"}, "data": {"a": "1"}}));
    node.store.add(&SECRETS, "ns", json!({"metadata": {"name": "s"}, "data": {"a": "MQ=="}}));
    let label = json!({"path": "name", "fieldRef": {"fieldPath": "metadata.name"}});
    let volumes = [
        ("config", json!({"configMap": {"name": "c"}})),
        ("secret", json!({"secret": {"secretName": "s"}})),
        ("downward", json!({"downwardAPI": {"items": [label]}})),
        ("projected", json!({"projected": {"sources": [{"configMap": {"name": "c"}}]}})),
        ("own", json!({"emptyDir": {}})),
    ];
    node.create(&["run"], |spec| {
        let named = |(name, source): &(&str, Value)| {
            let mut volume = source.clone();
            volume["name"] = (*name).into();
            volume
        };
        let mount =
            |(name, _): &(&str, Value)| json!({"name": name, "mountPath": format!("/{name}"), "readOnly": false});
        spec["volumes"] = volumes.iter().map(named).collect();
        spec["containers"][0]["volumeMounts"] = volumes.iter().map(mount).collect();
    });
    node.pod(object::pod_is_ready).await;
    let config = &node.runtime.configs()[0];
    let read_only = |name: &str| {
        let target = Path::new("/").join(name);
        config.mounts.iter().find(|mount| mount.target == target).map(|mount| mount.read_only)
    };
    assert_eq!(volumes.map(|(name, _)| read_only(name)), [true, true, true, true, false].map(Some));
}

async fn fs_group_leaves_host_path_volumes_as_they_are(node: TestNode) {
    let path = pvc(&node, "ReadWriteOnce");
    std::fs::write(path.join("file"), "").unwrap();
    std::fs::set_permissions(path.join("file"), std::fs::Permissions::from_mode(0o600)).unwrap();
    let look = || ["", "file"].map(|name| std::fs::metadata(path.join(name)).map(|m| (m.gid(), m.mode())).unwrap());
    let before = look();
    node.create(&["run"], |spec| {
        spec["securityContext"] = json!({"fsGroup": 2000});
        mount_pvc(spec);
    });
    node.pod(object::pod_is_ready).await;
    assert_eq!(look(), before);
}

/// Makes PVC `data` with a provisioned volume, whose directory is returned.
pub fn pvc(node: &TestNode, access_mode: &str) -> PathBuf {
    let path = node.provisioned.path().join("v");
    std::fs::create_dir(&path).unwrap();
    let spec = json!({"hostPath": {"path": path}, "accessModes": [access_mode]});
    let volume = json!({"metadata": {"name": "pv"}, "spec": spec});
    node.store.add(&PERSISTENT_VOLUMES, "", volume);
    let pvc = json!({"metadata": {"name": "data"}, "spec": {"volumeName": "pv"}, "status": {"phase": "Bound"}});
    node.store.add(&PERSISTENT_VOLUME_CLAIMS, "ns", pvc);
    path
}

/// Mounts the PVC `data` at `/data` in the pod's container.
pub fn mount_pvc(spec: &mut Value) {
    spec["volumes"] = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    spec["containers"][0]["volumeMounts"] = json!([{"name": "data", "mountPath": "/data"}]);
}

/// Creates pod `ns/q` with the spec of `pod`, on the given node.
fn create_like(node: &TestNode, pod: &Value, on: &str) {
    let mut spec = pod["spec"].clone();
    spec["nodeName"] = on.into();
    let second = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "q"}, "spec": spec});
    node.store.add(&PODS, "ns", second);
}

async fn an_ephemeral_volume_is_mounted_once_the_pod_owns_its_pvc(node: TestNode) {
    let path = node.provisioned.path().join("v");
    let volume = json!({"metadata": {"name": "pv"}, "spec": {"hostPath": {"path": path}}});
    node.store.add(&PERSISTENT_VOLUMES, "", volume);
    let pvc = json!({"metadata": {"name": "p-data"}, "spec": {"volumeName": "pv"}, "status": {"phase": "Bound"}});
    node.store.add(&PERSISTENT_VOLUME_CLAIMS, "ns", pvc);
    node.create(&["run"], |spec| {
        mount_pvc(spec);
        spec["volumes"] = json!([{"name": "data", "ephemeral": {"volumeClaimTemplate": {}}}]);
    });
    let refusal = node.event("FailedMount").await;
    assert!(refusal.ends_with("PVC ns/p-data was not created for pod ns/p (pod is not owner)"), "{refusal}");
    let pod = node.pod(|_| true).await;
    node.store.edit(&PERSISTENT_VOLUME_CLAIMS, "ns", "p-data", |pvc| {
        pvc["metadata"]["ownerReferences"] =
            json!([{"kind": "Pod", "name": object::name(&pod), "uid": object::uid(&pod), "controller": true}]);
    });
    node.pod(object::pod_is_ready).await;
    let config = &node.runtime.configs()[0];
    let mount = config.mounts.iter().find(|mount| mount.target == Path::new("/data")).unwrap();
    assert_eq!(mount.kind, MountKind::Bind { source: path });
}

async fn a_pod_starts_once_its_volume_is_free(node: TestNode) {
    pvc(&node, "ReadWriteOncePod");
    let first = node.run(&["run"], mount_pvc).await;
    create_like(&node, &first, NODE);
    let expected = "Multi-Attach error for volume \"pv\" Volume is already used by pod(s) p";
    assert_eq!(node.event("FailedAttachVolume").await, expected);
    assert_eq!(node.runtime.configs().len(), 1);
    node.force_delete();
    node.pod_named("q", object::pod_is_ready).await;
}

async fn a_dead_node_keeps_its_volumes_until_it_is_declared_out_of_service_and_their_pods_are_gone(node: TestNode) {
    pvc(&node, "ReadWriteOnce");
    let dead = |taint: &str| {
        json!({"metadata": {"name": NODE}, "spec": {"taints": [{"key": taint, "effect": "NoExecute"}]},
            "status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}})
    };
    node.store.add(&NODES, "", dead("node.kubernetes.io/unreachable"));
    let first = node.run(&["run"], mount_pvc).await;
    node.agent.stop_node(NODE).await.unwrap();
    node.delete(0);
    create_like(&node, &first, OTHER_NODE);
    let expected = "Multi-Attach error for volume \"pv\" Volume is already used by pod(s) p";
    assert_eq!(node.event("FailedAttachVolume").await, expected);
    node.store.edit(&NODES, "", NODE, |node| {
        node["spec"] = dead("node.kubernetes.io/out-of-service")["spec"].clone();
    });
    node.force_delete();
    node.pod_named("q", object::pod_is_ready).await;
}

#[tokio::main(flavor = "current_thread")]
async fn syncs_are_observed_for_containers_that_use_a_disk() {
    for (access_mode, is_mounted, expected) in
        [("ReadWriteOnce", true, true), ("ReadWriteOnce", false, false), ("ReadWriteMany", true, false)]
    {
        let node = TestNode::start();
        pvc(&node, access_mode);
        node.create(&["run"], |spec| {
            mount_pvc(spec);
            if !is_mounted {
                spec["containers"][0]["volumeMounts"] = json!([]);
            }
        });
        node.pod(object::pod_is_ready).await;
        let is_observed = node.runtime.configs()[0].syncs.is_some();
        assert_eq!(is_observed, expected, "{access_mode}, mounted: {is_mounted}");
    }
}

async fn without_power_a_node_loses_what_was_not_synced_since_its_pod_was_ready(node: TestNode) {
    let volume = pvc(&node, "ReadWriteOnce");
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let server = json!({"host": "127.0.0.1", "port": socket.local_addr().unwrap().port()});
    node.create(&["run"], |spec| {
        mount_pvc(spec);
        spec["containers"][0]["readinessProbe"] = json!({"tcpSocket": server, "periodSeconds": 1});
    });
    node.pod(|pod| !container_status_field(pod, "/state/running/startedAt").is_empty()).await;
    std::fs::write(volume.join("settings"), "made at the first start").unwrap();
    let _server = socket.listen(1).unwrap();
    node.pod(object::pod_is_ready).await;
    std::fs::write(volume.join("later"), "not synced").unwrap();
    node.agent.stop_node(NODE).await.unwrap();
    let left = ["settings", "later"].map(|name| std::fs::read_to_string(volume.join(name)).unwrap());
    assert_eq!(left, ["made at the first start", ""]);
}

async fn a_volume_of_a_csi_driver_that_is_not_registered_keeps_the_pod_from_starting(node: TestNode) {
    node.create(&["run"], |spec| {
        spec["volumes"] = json!([{"name": "keys", "csi": {"driver": "secrets-store.csi.k8s.io"}}]);
    });
    let expected = "MountVolume.SetUp failed for volume \"keys\" : kubernetes.io/csi: mounter.SetUpAt failed to get \
                    CSI client: driver name secrets-store.csi.k8s.io not found in the list of registered CSI drivers";
    assert_eq!(node.event("FailedMount").await, expected);
    assert!(node.runtime.asked().is_empty());
}

async fn a_pod_that_fills_a_volume_beyond_its_limit_is_evicted(node: TestNode) {
    node.create(&["run"], |spec| {
        spec["volumes"] = json!([{"name": "v", "emptyDir": {"sizeLimit": "64Ki"}}]);
    });
    let pod = node.pod(object::pod_is_ready).await;
    let volume = node.directory.path().join(object::uid(&pod)).join("volumes/v");
    std::fs::write(volume.join("file"), vec![1; 1 << 20]).unwrap();
    let pod = node.pod(|pod| phase(pod) == "Failed").await;
    assert_eq!(object::str_at(&pod, "/status/reason"), "Evicted");
    let message = "Usage of EmptyDir volume \"v\" exceeds the limit \"64Ki\". ";
    assert_eq!(object::str_at(&pod, "/status/message"), message);
    assert!(node.events().contains(&("Evicted".into(), message.into())));
}

async fn a_pod_starts_without_the_config_map_of_a_volume_that_nothing_mounts(node: TestNode) {
    node.run(&["run"], |spec| spec["volumes"] = json!([{"name": "v", "configMap": {"name": "absent"}}])).await;
}

pub fn tests() -> Vec<live_test::Test> {
    let on_one_node = vec![
        node_test(a_pod_starts_without_the_config_map_of_a_volume_that_nothing_mounts),
        node_test(configuration_is_read_only_whatever_its_mount_says),
        node_test(fs_group_leaves_host_path_volumes_as_they_are),
        node_test(an_ephemeral_volume_is_mounted_once_the_pod_owns_its_pvc),
        node_test(a_pod_starts_once_its_volume_is_free),
        node_test(a_dead_node_keeps_its_volumes_until_it_is_declared_out_of_service_and_their_pods_are_gone),
        node_test(without_power_a_node_loses_what_was_not_synced_since_its_pod_was_ready),
        node_test(a_volume_of_a_csi_driver_that_is_not_registered_keeps_the_pod_from_starting),
        node_test(a_pod_that_fills_a_volume_beyond_its_limit_is_evicted),
    ];
    let others = live_test::tests![syncs_are_observed_for_containers_that_use_a_disk];
    live_test::concat([on_one_node, others])
}
