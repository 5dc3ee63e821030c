//! Nodes that are stopped, frozen, disconnected and brought back.

use embedded_apimachinery::object;
use embedded_apimachinery::resource::PODS;
use serde_json::{Value, json};

use super::fakes::{NODE, TestNode, container_status_field, node_test, phase};

fn restarts(pod: &Value) -> Option<i64> {
    object::int_at(pod, "/status/containerStatuses/0/restartCount")
}

/// Marks the pod not ready, as the node controller does when heartbeats stop.
fn mark_unready(node: &TestNode) {
    node.store.edit(&PODS, "ns", "p", |pod| {
        for condition in pod["status"]["conditions"].as_array_mut().unwrap() {
            if condition["type"] == "Ready" {
                condition["status"] = "False".into();
            }
        }
    });
}

async fn stopping_a_node_kills_containers_without_a_status_update(node: TestNode) {
    let before = node.run(&["run"], |_| {}).await;
    node.agent.stop_node(NODE).await.unwrap();
    assert_eq!(node.runtime.asked(), ["start c-0", "signal 9 c-0", "remove c-0"]);
    assert_eq!(*node.pod(|_| true).await, *before, "the pod's status was updated");
    // The address stays taken: packets to it are lost rather than refused.
    assert_eq!(node.network.attached.lock().len(), 1);
    node.delete(0);
    node.agent.stop_node(NODE).await.unwrap();
    assert!(node.agent.freeze_node(NODE).await.unwrap_err().contains("is stopped"));
    assert!(node.agent.crash("ns", "p", "c").await.unwrap_err().contains("no node runs pod ns/p"));
    assert!(node.agent.stop_node("other").await.unwrap_err().contains("no node \"other\""));
    assert!(object::is_deleting(node.pod(|_| true).await.as_ref()), "a pod was removed although its kubelet is down");
}

async fn pods_of_a_node_that_comes_back_are_started_anew(node: TestNode) {
    node.create(&["run"], |spec| {
        spec["initContainers"] = json!([{"name": "i", "image": "busybox:1", "command": ["exit", "0"]}]);
        spec["volumes"] = json!([{"name": "data", "emptyDir": {}}, {"name": "conf", "downwardAPI": {"items": []}}]);
    });
    let before = node.pod(object::pod_is_ready).await;
    let volumes = node.directory.path().join(object::uid(&before)).join("volumes");
    std::fs::write(volumes.join("data/kept"), "").unwrap();
    node.agent.stop_node(NODE).await.unwrap();
    assert!(volumes.join("data/kept").exists() && !volumes.join("conf").exists());
    mark_unready(&node);
    node.agent.return_node(NODE).await.unwrap();
    let pod = node.pod(|pod| object::pod_is_ready(pod) && restarts(pod) == Some(1)).await;
    assert_eq!(container_status_field(&pod, "/lastState/terminated/reason"), "Unknown");
    assert_eq!(object::int_at(&pod, "/status/containerStatuses/0/lastState/terminated/exitCode"), Some(255));
    assert_eq!(object::int_at(&pod, "/status/initContainerStatuses/0/restartCount"), Some(1));
    assert!(volumes.join("data/kept").exists() && volumes.join("conf").exists());
    assert_eq!(node.calls("start"), ["start i-0", "start c-0", "start i-1", "start c-1"]);
    assert_eq!(node.network.attached.lock().len(), 1, "the old network is still there");
    assert_eq!(node.times("SandboxChanged"), 1);
}

async fn a_pod_that_never_restarts_has_failed_when_its_node_comes_back(node: TestNode) {
    node.run(&["run"], |spec| spec["restartPolicy"] = "Never".into()).await;
    node.agent.stop_node(NODE).await.unwrap();
    node.agent.return_node(NODE).await.unwrap();
    let pod = node.pod(|pod| phase(pod) == "Failed").await;
    assert_eq!(container_status_field(&pod, "/state/terminated/reason"), "Unknown");
}

async fn pods_deleted_while_a_node_was_off_go_when_it_comes_back(node: TestNode) {
    node.run(&["run"], |_| {}).await;
    node.agent.stop_node(NODE).await.unwrap();
    node.delete(30);
    node.agent.return_node(NODE).await.unwrap();
    node.gone().await;
    node.agent.stop().await;
    assert_eq!(node.directory.path().read_dir().unwrap().count(), 0, "files of the pod are left");
}

async fn pods_forgotten_while_a_node_was_off_leave_nothing_there(node: TestNode) {
    node.run(&["run"], |_| {}).await;
    node.agent.stop_node(NODE).await.unwrap();
    node.force_delete();
    node.gone().await;
    node.agent.return_node(NODE).await.unwrap();
    assert_eq!(node.directory.path().read_dir().unwrap().count(), 0, "files of the pod are left");
    assert!(node.network.attached.lock().is_empty());
}

async fn termination_resumes_after_power_loss(node: TestNode) {
    node.run(&["stubborn"], |_| {}).await;
    node.delete(600);
    while !node.runtime.asked().contains(&"signal 15 c-0".to_owned()) {
        tokio::task::yield_now().await;
    }
    node.agent.stop_node(NODE).await.unwrap();
    assert!(node.runtime.asked().contains(&"signal 9 c-0".to_owned()));
    assert!(object::is_deleting(node.pod(|_| true).await.as_ref()));
    node.agent.return_node(NODE).await.unwrap();
    node.gone().await;
}

async fn frozen_node_does_nothing_until_resumed(node: TestNode) {
    let before = node.run(&["run"], |_| {}).await;
    node.agent.freeze_node(NODE).await.unwrap();
    node.agent.freeze_node(NODE).await.unwrap();
    assert!(node.agent.crash("ns", "p", "c").await.unwrap_err().contains("is frozen"));
    mark_unready(&node);
    node.agent.return_node(NODE).await.unwrap();
    // The kubelet corrects the status, and nothing was restarted.
    let after = node.pod(object::pod_is_ready).await;
    assert_eq!((restarts(&after), object::uid(&after)), (Some(0), object::uid(&before)));
    assert_eq!(node.runtime.asked(), ["start c-0", "freeze c-0", "freeze c-0", "thaw c-0"]);
}

async fn frozen_node_applies_changes_when_resumed(node: TestNode) {
    node.run(&["run"], |_| {}).await;
    node.agent.freeze_node(NODE).await.unwrap();
    node.force_delete();
    node.gone().await;
    node.create(&["run"], |_| {});
    assert_eq!(node.runtime.asked(), ["start c-0", "freeze c-0"]);
    node.agent.return_node(NODE).await.unwrap();
    node.pod(object::pod_is_ready).await;
    node.agent.stop().await;
    let asked = node.runtime.asked();
    assert_eq!(asked.iter().filter(|asked| *asked == "remove c-0").count(), 2, "{asked:?}");
    assert_eq!(asked[2], "thaw c-0", "those deleted by force go on, too");
}

async fn a_frozen_node_can_be_stopped(node: TestNode) {
    node.run(&["run"], |_| {}).await;
    node.agent.freeze_node(NODE).await.unwrap();
    node.agent.stop_node(NODE).await.unwrap();
    assert!(node.runtime.asked().contains(&"signal 9 c-0".to_owned()));
    node.agent.return_node(NODE).await.unwrap();
    node.pod(|pod| object::pod_is_ready(pod) && restarts(pod) == Some(1)).await;
}

async fn disconnected_node_keeps_running_and_catches_up(node: TestNode) {
    let before = node.run(&["run"], |_| {}).await;
    let events = node.events();
    node.agent.disconnect_node(NODE).await.unwrap();
    node.agent.disconnect_node(NODE).await.unwrap();
    assert!(node.agent.freeze_node(NODE).await.unwrap_err().contains("disconnected"));
    // The kubelet restarts the container without reporting it.
    node.agent.crash("ns", "p", "c").await.unwrap();
    node.agent.release("ns", "p", "c").await;
    while !node.runtime.asked().contains(&"start c-1".to_owned()) {
        tokio::task::yield_now().await;
    }
    assert_eq!(*node.pod(|_| true).await, *before, "the pod's status was updated");
    assert_eq!(node.events(), events);
    mark_unready(&node);
    node.agent.return_node(NODE).await.unwrap();
    let after = node.pod(|pod| object::pod_is_ready(pod) && restarts(pod) == Some(1)).await;
    assert_eq!(object::uid(&after), object::uid(&before));

    node.agent.disconnect_node(NODE).await.unwrap();
    node.delete(30);
    let asked = node.runtime.asked();
    node.agent.crash("ns", "p", "other").await.unwrap_err();
    assert_eq!(node.runtime.asked(), asked, "the kubelet has heard of the deletion");
    assert!(object::is_deleting(node.pod(|_| true).await.as_ref()));
    node.agent.return_node(NODE).await.unwrap();
    node.gone().await;
    assert!(node.runtime.asked().contains(&"signal 15 c-1".to_owned()));
}

async fn reconnected_node_stops_replaced_pods_and_starts_new_ones(node: TestNode) {
    node.run(&["run"], |_| {}).await;
    node.agent.disconnect_node(NODE).await.unwrap();
    node.force_delete();
    node.gone().await;
    node.create(&["run"], |_| {});
    assert_eq!(node.runtime.asked(), ["start c-0"]);
    node.agent.return_node(NODE).await.unwrap();
    node.pod(object::pod_is_ready).await;
    node.agent.stop().await;
    let removed = node.runtime.asked().iter().filter(|asked| *asked == "remove c-0").count();
    assert_eq!(removed, 2, "{:?}", node.runtime.asked());
    assert!(node.network.attached.lock().is_empty());
}

pub fn tests() -> Vec<live_test::Test> {
    vec![
        node_test(stopping_a_node_kills_containers_without_a_status_update),
        node_test(pods_of_a_node_that_comes_back_are_started_anew),
        node_test(a_pod_that_never_restarts_has_failed_when_its_node_comes_back),
        node_test(pods_deleted_while_a_node_was_off_go_when_it_comes_back),
        node_test(pods_forgotten_while_a_node_was_off_leave_nothing_there),
        node_test(termination_resumes_after_power_loss),
        node_test(frozen_node_does_nothing_until_resumed),
        node_test(frozen_node_applies_changes_when_resumed),
        node_test(a_frozen_node_can_be_stopped),
        node_test(disconnected_node_keeps_running_and_catches_up),
        node_test(reconnected_node_stops_replaced_pods_and_starts_new_ones),
    ]
}
