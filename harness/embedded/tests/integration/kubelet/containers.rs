//! Tests of the order in which containers start, stop and restart, and of changes to a running pod.

use embedded_apimachinery::object;
use embedded_apimachinery::resource::PODS;
use embedded_node::runtime::MountKind;
use serde_json::{Value, json};

use super::fakes::{TestNode, container_status_field, node_test, phase};

fn container(name: &str, command: &[&str]) -> Value {
    json!({"name": name, "image": "busybox:1", "command": command})
}

async fn a_container_gets_its_signal_without_waiting_for_the_hook_of_another(node: TestNode) {
    node.create(&["run"], |spec| {
        spec["containers"][0]["lifecycle"] = json!({"preStop": {"sleep": {"seconds": 1}}});
        spec["containers"].as_array_mut().unwrap().push(container("proxy", &["run"]));
        spec["initContainers"] = json!([container("first", &["run"]), container("second", &["run"])]);
        for sidecar in [0, 1] {
            spec["initContainers"][sidecar]["restartPolicy"] = "Always".into();
        }
    });
    node.pod(object::pod_is_ready).await;
    node.delete(30);
    node.gone().await;
    let order = ["proxy", "c", "second", "first"].map(|name| format!("signal 15 {name}-0"));
    assert_eq!(node.calls("signal"), order);
}

async fn a_container_is_neither_probed_nor_ready_during_its_post_start_hook(node: TestNode) {
    node.create(&["run"], |spec| {
        spec["containers"][0]["lifecycle"] = json!({"postStart": {"exec": {"command": ["hang"]}}});
        spec["containers"][0]["readinessProbe"] = json!({"exec": {"command": ["exit", "0"]}});
    });
    let pod = node.pod(|pod| !container_status_field(pod, "/containerID").is_empty()).await;
    assert_eq!((phase(&pod), object::pod_is_ready(&pod)), ("Pending", false));
    node.delete(5);
    node.gone().await;
    assert_eq!(node.calls("exec"), ["exec c-0 hang"]);
}

async fn a_rule_restarts_all_containers_from_the_first_init_container(node: TestNode) {
    node.create(&["run"], |spec| {
        let rule = json!({"action": "RestartAllContainers", "exitCodes": {"operator": "In", "values": [88]}});
        let mut watchdog = container("watchdog", &["exit", "88"]);
        (watchdog["restartPolicy"], watchdog["restartPolicyRules"]) = ("Never".into(), json!([rule]));
        spec["containers"].as_array_mut().unwrap().push(watchdog);
        spec["initContainers"] = json!([container("init", &["exit", "0"])]);
        spec["restartPolicy"] = "Never".into();
    });
    node.pod(|pod| object::int_at(pod, "/status/containerStatuses/0/restartCount") >= Some(1)).await;
    let starts = ["init-0", "c-0", "watchdog-0", "init-1", "c-1"].map(|run| format!("start {run}"));
    assert_eq!(node.calls("start")[..5], starts);
}

async fn a_downward_api_volume_follows_the_pods_labels(node: TestNode) {
    node.create(&["run"], |spec| {
        let labels = json!({"path": "labels", "fieldRef": {"fieldPath": "metadata.labels"}});
        spec["volumes"] = json!([{"name": "pod", "downwardAPI": {"items": [labels]}}]);
        spec["containers"][0]["volumeMounts"] = json!([{"name": "pod", "mountPath": "/pod"}]);
    });
    node.pod(object::pod_is_ready).await;
    // The new image restarts the container, which shows that the kubelet has seen the change.
    node.store.edit(&PODS, "ns", "p", |pod| {
        pod["metadata"]["labels"] = json!({"role": "primary"});
        pod["spec"]["containers"][0]["image"] = "busybox:2".into();
    });
    node.pod(|pod| object::int_at(pod, "/status/containerStatuses/0/restartCount") == Some(1)).await;
    let mount = node.runtime.configs().remove(0).mounts.into_iter().find(|mount| mount.target.ends_with("pod"));
    let Some(MountKind::Bind { source }) = mount.map(|mount| mount.kind) else { panic!("the volume is not mounted") };
    assert_eq!(std::fs::read_to_string(source.join("labels")).unwrap(), "role=\"primary\"");
}

async fn a_sub_path_expression_may_not_be_absolute(node: TestNode) {
    node.create(&["run"], |spec| {
        spec["volumes"] = json!([{"name": "work", "emptyDir": {}}]);
        spec["containers"][0]["env"] = json!([{"name": "PLACE", "value": "/tmp"}]);
        spec["containers"][0]["volumeMounts"] = json!([{"name": "work", "mountPath": "/w", "subPathExpr": "$(PLACE)"}]);
    });
    node.pod(|pod| container_status_field(pod, "/state/waiting/reason") == "CreateContainerConfigError").await;
    assert!(node.runtime.asked().is_empty());
}

async fn a_status_never_shows_a_new_generation_with_the_old_resources_as_final(node: TestNode) {
    node.run(&["run"], |spec| spec["containers"][0]["resources"] = json!({"requests": {"cpu": "1"}})).await;
    node.store.edit(&PODS, "ns", "p", |pod| {
        pod["metadata"]["generation"] = 2.into();
        pod["spec"]["containers"][0]["resources"]["requests"]["cpu"] = "2".into();
    });
    let is_done = |pod: &Value| {
        pod["status"]["observedGeneration"] == 2 && object::condition(pod, "PodResizeInProgress").is_none()
    };
    let pod = node.pod(is_done).await;
    assert_eq!(container_status_field(&pod, "/resources/requests/cpu"), "2");
    assert_eq!(node.calls("start"), ["start c-0"]);
}

pub fn tests() -> Vec<live_test::Test> {
    vec![
        node_test(a_container_gets_its_signal_without_waiting_for_the_hook_of_another),
        node_test(a_container_is_neither_probed_nor_ready_during_its_post_start_hook),
        node_test(a_rule_restarts_all_containers_from_the_first_init_container),
        node_test(a_downward_api_volume_follows_the_pods_labels),
        node_test(a_sub_path_expression_may_not_be_absolute),
        node_test(a_status_never_shows_a_new_generation_with_the_old_resources_as_final),
    ]
}
