//! Tests of the kubelet against an in-memory store of API objects, with a fake runtime and network.

mod containers;
mod fakes;
mod nodes;
mod volumes;

use std::time::{Duration, Instant};

use embedded_apimachinery::object;
use embedded_apimachinery::resource::{CONFIG_MAPS, PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS};
use embedded_node::runtime::session::ExecOptions;
use serde_json::json;

use fakes::{NODE_ADDRESS, POD_ADDRESS, TestNode, container_status_field, node_test, phase};

fn address(octets: [u8; 4]) -> String {
    std::net::IpAddr::from(octets).to_string()
}

async fn a_pod_runs_on_its_own_address_and_says_so(node: TestNode) {
    let pod = node.run(&["run"], |_| {}).await;
    assert_eq!(phase(&pod), "Running");
    assert_eq!(object::str_at(&pod, "/status/podIP"), address(POD_ADDRESS));
    assert_eq!(object::str_at(&pod, "/status/hostIP"), address(NODE_ADDRESS));
    let mut reasons: Vec<String> = node.events().into_iter().map(|(reason, _)| reason).collect();
    reasons.sort();
    assert_eq!(reasons, ["Created", "Pulled", "Started"]);
}

async fn pods_on_the_hosts_network_have_their_nodes_address_and_name(node: TestNode) {
    let pod = node.run(&["run"], |spec| spec["hostNetwork"] = true.into()).await;
    assert_eq!(object::str_at(&pod, "/status/podIP"), address(NODE_ADDRESS));
    let config = &node.runtime.configs()[0];
    assert_eq!((config.netns.to_str(), config.hostname.as_str()), (Some("/netns/node-1"), fakes::NODE));
    assert!(node.network.attached.lock().is_empty());
}

async fn a_container_is_restarted_at_once_and_then_backs_off(node: TestNode) {
    node.create(&["exit", "1"], |_| {});
    let pod = node.pod(|pod| container_status_field(pod, "/state/waiting/reason") == "CrashLoopBackOff").await;
    let uid = object::uid(&pod);
    assert_eq!(
        container_status_field(&pod, "/state/waiting/message"),
        format!("back-off 10s restarting failed container=c pod=p_ns({uid})")
    );
    assert_eq!(object::int_at(&pod, "/status/containerStatuses/0/restartCount"), Some(1));
    assert_eq!(container_status_field(&pod, "/lastState/terminated/reason"), "Error");
    assert_eq!(phase(&pod), "Running");
}

async fn a_program_that_cannot_be_started_is_a_run_that_failed(node: TestNode) {
    node.create(&["refuse"], |spec| spec["restartPolicy"] = "Never".into());
    let pod = node.pod(|pod| phase(pod) == "Failed").await;
    assert_eq!(container_status_field(&pod, "/state/terminated/reason"), "StartError");
    assert_eq!(container_status_field(&pod, "/state/terminated/message"), "no such program");
    assert_eq!(object::int_at(&pod, "/status/containerStatuses/0/state/terminated/exitCode"), Some(128));
    assert!(node.events().contains(&("Failed".into(), "Error: no such program".into())));
}

async fn init_containers_run_one_after_the_other_before_the_rest(node: TestNode) {
    node.create(&["run"], |spec| {
        let init = |name: &str| json!({"name": name, "image": "busybox:1", "command": ["exit", "0"]});
        let sidecar = json!({"name": "side", "image": "busybox:1", "command": ["run"], "restartPolicy": "Always"});
        spec["initContainers"] = json!([init("one"), sidecar, init("two")]);
    });
    node.pod(object::pod_is_ready).await;
    assert_eq!(node.calls("start"), ["start one-0", "start side-0", "start two-0", "start c-0"]);
}

async fn container_ignoring_sigterm_is_killed_after_the_grace_period(node: TestNode) {
    node.create(&["stubborn"], |spec| {
        spec["containers"][0]["lifecycle"] = json!({"preStop": {"exec": {"command": ["exit", "0"]}}});
    });
    node.pod(object::pod_is_ready).await;
    let asked = Instant::now();
    node.delete(1);
    node.gone().await;
    assert!(asked.elapsed() >= Duration::from_secs(1), "gone after {:?}", asked.elapsed());
    assert_eq!(node.runtime.asked(), ["start c-0", "exec c-0 exit 0", "signal 15 c-0", "signal 9 c-0", "remove c-0"]);
    assert!(node.network.attached.lock().is_empty());
}

async fn forced_deletion_skips_the_grace_period(node: TestNode) {
    node.run(&["stubborn"], |_| {}).await;
    node.force_delete();
    node.agent.stop().await;
    assert!(node.runtime.asked().contains(&"signal 9 c-0".to_owned()));
    assert!(node.network.attached.lock().is_empty());
    assert_eq!(node.directory.path().read_dir().unwrap().count(), 0, "files of the pod are left");
}

async fn a_hook_that_hangs_does_not_keep_a_pod_from_ending(node: TestNode) {
    node.create(&["run"], |spec| {
        spec["containers"][0]["lifecycle"] = json!({"postStart": {"exec": {"command": ["hang"]}}});
    });
    node.pod(|pod| !object::str_at(pod, "/status/podIP").is_empty()).await;
    node.delete(5);
    node.gone().await;
    assert!(node.runtime.asked().contains(&"signal 15 c-0".to_owned()));
}

async fn a_dead_container_is_stopped_as_any_other_and_started_again(node: TestNode) {
    node.create(&["run"], |spec| {
        let probe = json!({"exec": {"command": ["exit", "1"]}, "failureThreshold": 1, "periodSeconds": 1});
        spec["containers"][0]["livenessProbe"] = probe;
        spec["containers"][0]["lifecycle"] = json!({"preStop": {"exec": {"command": ["exit", "0"]}}});
    });
    node.pod(|pod| object::int_at(pod, "/status/containerStatuses/0/restartCount") == Some(1)).await;
    let asked = node.runtime.asked();
    assert_eq!(
        asked[..6],
        ["start c-0", "exec c-0 exit 1", "exec c-0 exit 0", "signal 15 c-0", "remove c-0", "start c-1"]
    );
    assert!(node.events().contains(&("Killing".into(), "Container c failed liveness probe, will be restarted".into())));
}

async fn a_container_whose_readiness_probe_fails_again_is_not_ready(node: TestNode) {
    volumes::pvc(&node, "ReadWriteOnce");
    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let socket = json!({"host": "127.0.0.1", "port": server.local_addr().unwrap().port()});
    node.create(&["run"], |spec| {
        let probe = json!({"tcpSocket": socket, "failureThreshold": 1, "periodSeconds": 1});
        spec["containers"][0]["readinessProbe"] = probe;
        spec["volumes"] = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    });
    node.pod(object::pod_is_ready).await;
    drop(server);
    let pod = node.pod(|pod| !object::pod_is_ready(pod)).await;
    let ready = object::condition(&pod, "Ready").unwrap();
    assert_eq!(ready["status"], "False");
    assert_eq!(ready["message"], "containers with unready status: [c]");
    assert_eq!(node.runtime.asked(), ["start c-0"], "the container was restarted");
}

async fn crashed_containers_stay_down_until_they_are_released(node: TestNode) {
    node.run(&["run"], |_| {}).await;
    node.agent.crash("ns", "p", "c").await.unwrap();
    let pod = node.pod(|pod| container_status_field(pod, "/state/terminated/reason") == "Error").await;
    assert_eq!(object::int_at(&pod, "/status/containerStatuses/0/state/terminated/exitCode"), Some(137));
    // Any change makes the kubelet look at the pod again: it must leave the container alone.
    node.agent.crash("ns", "p", "c").await.unwrap();
    assert_eq!(node.calls("start").len(), 1);
    node.agent.release("ns", "p", "c").await;
    node.pod(object::pod_is_ready).await;
    let down_for = std::time::Duration::from_secs(60);
    assert!(node.agent.kill("ns", "p", "earlier", down_for).await.unwrap_err().contains("has been replaced"));
    assert_eq!(node.agent.kill("ns", "p", object::uid(&pod), down_for).await, Ok(1));
    node.pod(|pod| !object::pod_is_ready(pod)).await;
    assert_eq!(node.agent.kill("ns", "p", object::uid(&pod), down_for).await, Ok(0), "it has started again");
    assert!(node.agent.crash("ns", "p", "other").await.unwrap_err().contains("has no container other"));
    assert!(node.agent.crash("ns", "q", "c").await.unwrap_err().contains("no node runs pod ns/q"));
}

#[tokio::main(flavor = "current_thread")]
async fn attaching_to_an_exited_container_fails() {
    for (word, stdin, is_attachable) in [("run", false, true), ("exit", false, false), ("exit", true, false)] {
        let node = TestNode::start();
        node.create(&[word, "0"], |spec| {
            spec["restartPolicy"] = "Never".into();
            spec["containers"][0]["stdin"] = stdin.into();
        });
        let pod = node.pod(|pod| ["Running", "Succeeded"].contains(&phase(pod))).await;
        let attached = node.agent.attach(&pod, ExecOptions::default()).await;
        let ended = "unable to upgrade connection: container c not found in pod p_ns";
        let expected = if is_attachable { None } else { Some(ended) };
        assert_eq!(attached.err().map(|status| status.message).as_deref(), expected, "{word}, stdin: {stdin}");
    }
}

async fn a_container_waits_for_what_its_environment_needs(node: TestNode) {
    node.create(&["run"], |spec| {
        let from = json!({"configMapKeyRef": {"name": "conf", "key": "a"}});
        spec["containers"][0]["env"] = json!([{"name": "A", "valueFrom": from}]);
    });
    let pod =
        node.pod(|pod| container_status_field(pod, "/state/waiting/reason") == "CreateContainerConfigError").await;
    assert_eq!(container_status_field(&pod, "/state/waiting/message"), "configmap \"conf\" not found");
    let conf = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "conf"}, "data": {"a": "1"}});
    node.store.add(&CONFIG_MAPS, "ns", conf);
    node.pod(object::pod_is_ready).await;
    assert!(node.runtime.configs()[0].env.contains(&("A".into(), "1".into())));
}

async fn a_pod_waits_without_complaint_until_its_pvc_is_bound(node: TestNode) {
    let pvc = json!({"metadata": {"name": "data"}, "spec": {}, "status": {"phase": "Pending"}});
    node.store.add(&PERSISTENT_VOLUME_CLAIMS, "ns", pvc);
    node.create(&["run"], volumes::mount_pvc);
    node.pod(|pod| container_status_field(pod, "/state/waiting/reason") == "ContainerCreating").await;
    let path = node.provisioned.path().join("volume");
    std::fs::create_dir(&path).unwrap();
    let volume = json!({"metadata": {"name": "pv"}, "spec": {"hostPath": {"path": path}}});
    node.store.add(&PERSISTENT_VOLUMES, "", volume);
    node.store.edit(&PERSISTENT_VOLUME_CLAIMS, "ns", "data", |pvc| {
        pvc["spec"]["volumeName"] = "pv".into();
    });
    node.store.edit(&PERSISTENT_VOLUME_CLAIMS, "ns", "data", |pvc| {
        pvc["status"]["phase"] = "Bound".into();
    });
    node.pod(object::pod_is_ready).await;
    assert!(node.events().iter().all(|(reason, _)| reason != "FailedMount"));
}

async fn images_that_are_not_here_fail_as_pulls_fail(node: TestNode) {
    node.create(&["run"], |spec| spec["containers"][0]["image"] = "example.invalid/none:1".into());
    let pod = node.pod(|pod| container_status_field(pod, "/state/waiting/reason") == "ImagePullBackOff").await;
    assert!(container_status_field(&pod, "/state/waiting/message").starts_with("Back-off pulling image"));
    assert_eq!(phase(&pod), "Pending");
    assert!(node.runtime.asked().is_empty());
}

async fn a_pull_that_backs_off_is_not_tried_again_because_the_pod_changes(node: TestNode) {
    node.create(&["run"], |spec| spec["containers"][0]["image"] = "example.invalid/none:1".into());
    node.pod(|pod| container_status_field(pod, "/state/waiting/reason") == "ImagePullBackOff").await;
    for change in 0..5 {
        node.store.edit(&PODS, "ns", "p", |pod| {
            pod["metadata"]["annotations"]["change"] = change.to_string().into();
        });
    }
    // The kubelet processes changes in order, so once the pod is gone, it has seen all of the edits above.
    node.delete(0);
    node.gone().await;
    assert_eq!(node.times("Pulling"), 1);
}

pub fn tests() -> Vec<live_test::Test> {
    let own = vec![
        node_test(a_pod_runs_on_its_own_address_and_says_so),
        node_test(pods_on_the_hosts_network_have_their_nodes_address_and_name),
        node_test(a_container_is_restarted_at_once_and_then_backs_off),
        node_test(a_program_that_cannot_be_started_is_a_run_that_failed),
        node_test(init_containers_run_one_after_the_other_before_the_rest),
        node_test(container_ignoring_sigterm_is_killed_after_the_grace_period),
        node_test(forced_deletion_skips_the_grace_period),
        node_test(a_hook_that_hangs_does_not_keep_a_pod_from_ending),
        node_test(a_dead_container_is_stopped_as_any_other_and_started_again),
        node_test(a_container_whose_readiness_probe_fails_again_is_not_ready),
        node_test(crashed_containers_stay_down_until_they_are_released),
        node_test(a_container_waits_for_what_its_environment_needs),
        node_test(a_pod_waits_without_complaint_until_its_pvc_is_bound),
        node_test(images_that_are_not_here_fail_as_pulls_fail),
        node_test(a_pull_that_backs_off_is_not_tried_again_because_the_pod_changes),
    ];
    let others = live_test::tests![attaching_to_an_exited_container_fails];
    live_test::concat([own, others, containers::tests(), nodes::tests(), volumes::tests()])
}
