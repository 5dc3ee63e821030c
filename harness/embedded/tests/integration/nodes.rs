//! Tests how Kubernetes reacts when nodes are stopped, frozen, disconnected and brought back, and tests the metrics of
//! nodes. Needs root, `runc` and `nft`.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use crate::support::client::Client;
use crate::support::{DEADLINE, Sandbox};
use gauntlet_embedded::network_faults::{Dial, DialResult};
use gauntlet_embedded::{Config, Handle, admin, launch};
use live_test::{Failed, Test};
use serde_json::{Value, json};

type Outcome = Result<(), Failed>;

const PODS: &str = "/api/v1/namespaces/default/pods";
const SETS: &str = "/apis/apps/v1/namespaces/default/statefulsets";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/default/deployments";
const SLICES: &str = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";
const AUTOSCALERS: &str = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
const POD_METRICS: &str = "/apis/metrics.k8s.io/v1beta1/namespaces/default/pods";
const NODE: &str = "/api/v1/nodes/node-1";

/// Short, so that tests do not wait long for a node to count as lost.
const GRACE_SECONDS: u32 = 5;
const POLL: Duration = Duration::from_millis(50);

pub fn tests() -> Vec<Test> {
    let tests = [
        cluster_test("pods_of_a_stopped_node_move_or_stay_as_their_kind_demands", pods_move_or_stay),
        cluster_test("a_node_that_was_stopped_starts_its_pods_anew", pods_are_started_anew),
        cluster_test("a_node_that_was_frozen_goes_on_where_it_stood", pods_go_on),
        cluster_test("a_node_that_was_partitioned_runs_on_and_ends_what_was_replaced", pods_run_on_alone),
        cluster_test("containers_do_not_inherit_the_users_session_keyring", keyring_is_the_clusters),
        cluster_test("an_autoscaler_adds_a_pod_only_where_cpu_is_really_used", measured_use_scales),
    ];
    tests.into_iter().map(Test::slow).collect()
}

fn cluster_test<F: Future<Output = Outcome> + 'static>(name: &str, test: fn(TestContext) -> F) -> Test {
    Test::new(module_path!(), name, move || {
        live_test::require_cluster();
        live_test::require_program("redis-server");
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(async {
            let sandbox = Sandbox::new()?;
            let config = Config {
                node_grace_seconds: Some(GRACE_SECONDS),
                ..Config { nodes: Config::new("a", 3).nodes, ..sandbox.config("a") }
            };
            let cluster = launch(config, DEADLINE).await?;
            let ctx = TestContext {
                client: Client::new(cluster.kubeconfig()).await?,
                root: root_of(&sandbox, &cluster),
                admin: admin::Client::new(cluster.admin_socket()),
            };
            let outcome = test(ctx).await;
            cluster.stop(DEADLINE).await?;
            outcome
        })
    })
}

/// The directory of the pods' files as the cluster's server sees it.
fn root_of(sandbox: &Sandbox, cluster: &Handle) -> PathBuf {
    let pods = sandbox.config("a").paths().nodes().join("pods");
    PathBuf::from(format!("/proc/{}/root{}", cluster.info().pid, pods.display()))
}

struct TestContext {
    client: Client,
    root: PathBuf,
    admin: admin::Client,
}

impl TestContext {
    /// Polls an object or list until `find` returns a value.
    async fn until<T>(&self, what: &str, path: &str, find: impl Fn(&Value) -> Option<T>) -> Result<T, Failed> {
        let mut last = Value::Null;
        let found = async {
            loop {
                last = self.client.get(path).await?;
                if let Some(found) = find(&last) {
                    return Ok(found);
                }
                tokio::time::sleep(POLL).await;
            }
        };
        match tokio::time::timeout(DEADLINE, found).await {
            Ok(found) => found,
            Err(_) => Err(format!("not in time: {what}; last seen: {last:#}").into()),
        }
    }

    async fn pod(&self, what: &str, name: &str, wanted: impl Fn(&Value) -> bool) -> Result<Value, Failed> {
        self.until(what, PODS, |list| {
            let mut items = list["items"].as_array()?.iter();
            items.find(|pod| text(pod, "/metadata/name") == name && wanted(pod)).cloned()
        })
        .await
    }

    async fn node_is(&self, status: &str, taints: &[(&str, &str)]) -> Outcome {
        let what = format!("node-1 has Ready={status} and taints {taints:?}");
        self.until(&what, NODE, |node| {
            let found = node["spec"]["taints"].as_array().cloned().unwrap_or_default();
            let found = found.iter().map(|taint| (text(taint, "/key").to_owned(), text(taint, "/effect").to_owned()));
            let wanted = taints.iter().map(|(key, effect)| (format!("node.kubernetes.io/{key}"), (*effect).to_owned()));
            // Two controllers set the taints, in any order.
            (condition(node, "Ready") == status && BTreeSet::from_iter(found) == wanted.collect()).then_some(())
        })
        .await
    }

    /// The number of lines of a file in a pod's volume.
    fn lines(&self, pod: &Value, file: &str) -> usize {
        let path = self.root.join(text(pod, "/metadata/uid")).join("volumes").join(file);
        fs::read_to_string(path).map_or(0, |text| text.lines().count())
    }

    async fn dial(&self, from: &str, to: &Value) -> Result<DialResult, Failed> {
        let to = format!("{}:6379", text(to, "/status/podIP")).parse()?;
        let dial = Dial { namespace: "default".into(), pod: from.into(), to, within_ms: 1500 };
        Ok(self.admin.dial(dial).await?)
    }
}

fn text<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

fn condition<'a>(object: &'a Value, kind: &str) -> &'a str {
    let conditions = object.pointer("/status/conditions").and_then(Value::as_array);
    let found = conditions.into_iter().flatten().find(|condition| condition["type"] == kind);
    found.map_or("", |condition| text(condition, "/status"))
}

fn is_ready(pod: &Value) -> bool {
    condition(pod, "Ready") == "True"
}

fn is_deleting(pod: &Value) -> bool {
    !text(pod, "/metadata/deletionTimestamp").is_empty()
}

fn check(holds: bool, otherwise: impl Into<String>) -> Outcome {
    if holds { Ok(()) } else { Err(otherwise.into().into()) }
}

/// A pod template that prefers node-1 and is evicted a second after the node is lost.
fn template(app: &str) -> Value {
    let term = json!({"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["node-1"]}]});
    let tolerated = |key: &str| {
        json!({"key": format!("node.kubernetes.io/{key}"), "operator": "Exists", "effect": "NoExecute",
            "tolerationSeconds": 1})
    };
    json!({
        "metadata": {"labels": {"app": app}},
        "spec": {
            "affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [
                {"weight": 100, "preference": term}]}},
            "tolerations": [tolerated("unreachable"), tolerated("not-ready")],
            "containers": [{"name": "c", "image": "registry.k8s.io/pause:3.10"}],
        },
    })
}

fn workload(app: &str) -> Value {
    json!({"metadata": {"name": app}, "spec": {
        "replicas": 1, "serviceName": app, "selector": {"matchLabels": {"app": app}}, "template": template(app)}})
}

/// A pod on node-1. At each start it appends a line to a file on disk and to a file in memory. It then appends a line
/// to another file ten times a second.
fn noting_pod() -> Value {
    let script = "echo >> /memory/runs; echo >> /disk/runs; while :; do echo >> /disk/beats; sleep 0.1; done";
    json!({"metadata": {"name": "noting"}, "spec": {
        "nodeName": "node-1",
        "containers": [{"name": "c", "image": "redis:7", "command": ["sh", "-c", script], "volumeMounts": [
            {"name": "disk", "mountPath": "/disk"}, {"name": "memory", "mountPath": "/memory"}]}],
        "volumes": [{"name": "disk", "emptyDir": {}}, {"name": "memory", "emptyDir": {"medium": "Memory"}}]}})
}

fn redis_pod(name: &str, node: &str) -> Value {
    json!({"metadata": {"name": name}, "spec": {"nodeName": node, "containers": [{"name": "c", "image": "redis:7",
        "readinessProbe": {"tcpSocket": {"port": 6379}, "periodSeconds": 1}}]}})
}

const LOST: [(&str, &str); 2] = [("unreachable", "NoSchedule"), ("unreachable", "NoExecute")];

async fn pods_move_or_stay(ctx: TestContext) -> Outcome {
    let service = json!({"metadata": {"name": "web"}, "spec": {"clusterIP": "None", "selector": {"app": "web"},
        "ports": [{"port": 80}]}});
    ctx.client.post("/api/v1/namespaces/default/services", service).await?;
    let mut deployment = workload("app");
    deployment["spec"].as_object_mut().map(|spec| spec.remove("serviceName"));
    ctx.client.post(DEPLOYMENTS, deployment).await?;
    for set in ["web", "db"] {
        ctx.client.post(SETS, workload(set)).await?;
    }
    let on_node_1 = |pod: &Value| is_ready(pod) && text(pod, "/spec/nodeName") == "node-1";
    let web = ctx.pod("web-0 to run", "web-0", on_node_1).await?;
    let db = ctx.pod("db-0 to run", "db-0", on_node_1).await?;
    let app = ctx
        .until("the Deployment's pod to run", PODS, |list| {
            let mut items = list["items"].as_array()?.iter();
            items.find(|pod| text(pod, "/metadata/labels/app") == "app" && on_node_1(pod)).cloned()
        })
        .await?;

    ctx.admin.stop_node("node-1").await?;
    ctx.node_is("Unknown", &LOST).await?;
    ctx.pod("web-0 to be called unready", "web-0", |pod| !is_ready(pod)).await?;
    let unready = |list: &Value| {
        let slices = list["items"].as_array()?.iter();
        let web = slices.filter(|slice| text(slice, "/metadata/labels/kubernetes.io~1service-name") == "web");
        let endpoints: Vec<&Value> =
            web.flat_map(|slice| slice["endpoints"].as_array().into_iter().flatten()).collect();
        (!endpoints.is_empty() && endpoints.iter().all(|e| e["conditions"]["ready"] == false)).then_some(())
    };
    ctx.until("the Service to have no ready endpoint", SLICES, unready).await?;

    // A Deployment replaces a terminating pod; a StatefulSet does not until the pod is known to be dead.
    ctx.until("a replacement of the Deployment's pod", PODS, |list| {
        let items = list["items"].as_array()?;
        let apps = || items.iter().filter(|pod| text(pod, "/metadata/labels/app") == "app");
        let old = apps().any(|pod| pod["metadata"]["uid"] == app["metadata"]["uid"] && is_deleting(pod));
        (old && apps().any(|pod| is_ready(pod) && text(pod, "/spec/nodeName") != "node-1")).then_some(())
    })
    .await?;
    let stays = |old: &Value| {
        let uid = old["metadata"]["uid"].clone();
        move |pod: &Value| pod["metadata"]["uid"] == uid && is_deleting(pod)
    };
    ctx.pod("web-0 to be terminating", "web-0", stays(&web)).await?;
    ctx.pod("db-0 to be terminating", "db-0", stays(&db)).await?;

    // A force deletion declares the pod dead; so does the out-of-service taint on its node.
    let elsewhere = |pod: &Value| is_ready(pod) && text(pod, "/spec/nodeName") != "node-1";
    ctx.client.delete(&format!("{PODS}/web-0?gracePeriodSeconds=0")).await?;
    ctx.pod("a successor of web-0", "web-0", elsewhere).await?;
    ctx.pod("db-0 to be terminating still", "db-0", stays(&db)).await?;
    let mut taints = ctx.client.get(NODE).await?["spec"]["taints"].clone();
    let out = json!({"key": "node.kubernetes.io/out-of-service", "value": "nodeshutdown", "effect": "NoExecute"});
    taints.as_array_mut().ok_or("no taints")?.push(out);
    ctx.client.patch(NODE, json!({"spec": {"taints": taints}})).await?;
    ctx.pod("a successor of db-0", "db-0", elsewhere).await?;
    ctx.client.patch(NODE, json!({"spec": {"taints": null}})).await?;

    ctx.admin.return_node("node-1").await?;
    ctx.node_is("True", &[]).await?;
    ctx.until("the Deployment's old pod to be gone", PODS, |list| {
        let mut items = list["items"].as_array()?.iter();
        items.all(|pod| pod["metadata"]["uid"] != app["metadata"]["uid"]).then_some(())
    })
    .await?;
    let left: Vec<bool> =
        [&web, &db, &app].map(|pod| ctx.root.join(text(pod, "/metadata/uid")).exists()).into_iter().collect();
    check(left.iter().all(|left| !left), format!("files of web-0, db-0 and the Deployment's pod are left: {left:?}"))
}

async fn pods_are_started_anew(ctx: TestContext) -> Outcome {
    ctx.client.post(PODS, noting_pod()).await?;
    ctx.client.post(PODS, redis_pod("caller", "node-2")).await?;
    ctx.client.post(PODS, redis_pod("called", "node-1")).await?;
    let before = ctx.pod("the pod to run", "noting", is_ready).await?;
    ctx.pod("the caller to run", "caller", is_ready).await?;
    let called = ctx.pod("the called to run", "called", is_ready).await?;
    check(ctx.dial("caller", &called).await? == DialResult::Open, "the pods do not reach each other")?;
    ctx.until("a run to be noted", PODS, |_| (ctx.lines(&before, "disk/runs") == 1).then_some(())).await?;

    ctx.admin.stop_node("node-1").await?;
    // The node controller may have changed the conditions by now.
    let now = ctx.pod("the pod's object", "noting", |_| true).await?;
    let of_kubelet = |pod: &Value| [&pod["status"]["phase"], &pod["status"]["containerStatuses"]].map(Value::clone);
    check(of_kubelet(&now) == of_kubelet(&before), "the pod's status changed although its node is off")?;
    let beats = ctx.lines(&before, "disk/beats");
    check(ctx.dial("caller", &called).await? == DialResult::Timeout, "a dead pod responds")?;
    check(ctx.lines(&before, "disk/beats") == beats, "a dead container goes on")?;
    check(ctx.client.get(&format!("{PODS}/noting/log")).await.is_err(), "a kubelet without power serves logs")?;

    ctx.admin.return_node("node-1").await?;
    let restarts = |pod: &Value| pod["status"]["containerStatuses"][0]["restartCount"] == 1;
    let after = ctx.pod("the pod to run anew", "noting", |pod| is_ready(pod) && restarts(pod)).await?;
    check(after["metadata"]["uid"] == before["metadata"]["uid"], "it is another pod")?;
    let last = &after["status"]["containerStatuses"][0]["lastState"]["terminated"];
    check(last["exitCode"] == 255 && last["reason"] == "Unknown", format!("the end of the first run is {last}"))?;
    ctx.until("another run to be noted", PODS, |_| (ctx.lines(&after, "disk/runs") == 2).then_some(())).await?;
    check(ctx.lines(&after, "memory/runs") == 1, "memory was not lost, or not written again")?;
    let called = ctx.pod("the called to run anew", "called", |pod| is_ready(pod) && restarts(pod)).await?;
    check(ctx.dial("caller", &called).await? == DialResult::Open, "the pods do not reach each other any more")
}

async fn pods_go_on(ctx: TestContext) -> Outcome {
    ctx.client.post(PODS, noting_pod()).await?;
    ctx.client.post(PODS, redis_pod("caller", "node-2")).await?;
    ctx.client.post(PODS, redis_pod("called", "node-1")).await?;
    let before = ctx.pod("the pod to run", "noting", is_ready).await?;
    ctx.pod("the caller to run", "caller", is_ready).await?;
    let called = ctx.pod("the called to run", "called", is_ready).await?;
    ctx.until("a beat", PODS, |_| (ctx.lines(&before, "disk/beats") > 0).then_some(())).await?;

    ctx.admin.freeze_node("node-1").await?;
    let beats = ctx.lines(&before, "disk/beats");
    check(ctx.dial("caller", &called).await? == DialResult::Timeout, "a frozen pod responds")?;
    ctx.node_is("Unknown", &LOST).await?;
    ctx.pod("the pod to be called unready", "noting", |pod| !is_ready(pod)).await?;
    check(ctx.lines(&before, "disk/beats") == beats, "a frozen container keeps running")?;

    ctx.admin.return_node("node-1").await?;
    ctx.node_is("True", &[]).await?;
    let after = ctx.pod("the pod to be called ready again", "noting", is_ready).await?;
    let containers = |pod: &Value| pod["status"]["containerStatuses"][0]["containerID"].clone();
    check(containers(&after) == containers(&before), "it is another container")?;
    ctx.until("the next beat", PODS, |_| (ctx.lines(&before, "disk/beats") > beats).then_some(())).await?;
    let called = ctx.pod("the called to be ready again", "called", is_ready).await?;
    check(ctx.dial("caller", &called).await? == DialResult::Open, "the pods do not reach each other any more")
}

async fn pods_run_on_alone(ctx: TestContext) -> Outcome {
    ctx.client.post(PODS, noting_pod()).await?;
    for (name, node) in [("caller", "node-2"), ("called", "node-1"), ("neighbour", "node-1")] {
        ctx.client.post(PODS, redis_pod(name, node)).await?;
    }
    let mut deployment = workload("app");
    deployment["spec"].as_object_mut().map(|spec| spec.remove("serviceName"));
    ctx.client.post(DEPLOYMENTS, deployment).await?;
    let before = ctx.pod("the pod to run", "noting", is_ready).await?;
    let caller = ctx.pod("the caller to run", "caller", is_ready).await?;
    let called = ctx.pod("the called to run", "called", is_ready).await?;
    ctx.pod("its neighbour to run", "neighbour", is_ready).await?;
    let of_app = |pod: &&Value| text(pod, "/metadata/labels/app") == "app" && is_ready(pod);
    let app = ctx.until("the Deployment's pod", PODS, |list| list["items"].as_array()?.iter().find(of_app).cloned());
    let app = app.await?;
    check(text(&app, "/spec/nodeName") == "node-1", "the Deployment's pod is on another node")?;

    ctx.admin.disconnect_node("node-1").await?;
    let api = "10.96.0.1:443".parse()?;
    let dial = |from: &str, to| Dial { namespace: "default".into(), pod: from.into(), to, within_ms: 1500 };
    check(ctx.dial("caller", &called).await? == DialResult::Timeout, "a pod that is partitioned responds")?;
    check(ctx.dial("called", &caller).await? == DialResult::Timeout, "a pod that is partitioned reaches others")?;
    check(
        ctx.admin.dial(dial("called", api)).await? == DialResult::Timeout,
        "a pod that is partitioned reaches the API",
    )?;
    check(ctx.admin.dial(dial("caller", api)).await? == DialResult::Open, "others do not reach the API any more")?;
    check(ctx.dial("neighbour", &called).await? == DialResult::Open, "pods of the node do not reach each other")?;
    ctx.node_is("Unknown", &LOST).await?;
    let beats = ctx.lines(&before, "disk/beats");
    let replaced = |pod: &&Value| of_app(pod) && pod["metadata"]["uid"] != app["metadata"]["uid"];
    ctx.until("a replacement", PODS, |list| list["items"].as_array()?.iter().find(replaced).map(drop)).await?;
    ctx.until("the next beat", PODS, |_| (ctx.lines(&before, "disk/beats") > beats).then_some(())).await?;
    check(
        ctx.root.join(text(&app, "/metadata/uid")).exists(),
        "the old pod was removed although its node is disconnected",
    )?;

    ctx.admin.return_node("node-1").await?;
    ctx.node_is("True", &[]).await?;
    let is_old = |pod: &Value| pod["metadata"]["uid"] == app["metadata"]["uid"];
    ctx.until("the old pod to be gone", PODS, |list| (!list["items"].as_array()?.iter().any(is_old)).then_some(()))
        .await?;
    check(!ctx.root.join(text(&app, "/metadata/uid")).exists(), "files of the old pod are left")?;
    let after = ctx.pod("the pod to be called ready again", "noting", is_ready).await?;
    let containers = |pod: &Value| pod["status"]["containerStatuses"][0]["containerID"].clone();
    check(containers(&after) == containers(&before), "it is another container")?;
    check(ctx.lines(&after, "disk/runs") == 1, "it was started again")?;
    check(ctx.dial("caller", &called).await? == DialResult::Open, "the pods do not reach each other any more")
}

/// A session keyring that the cluster created is anonymous, and belongs to the cluster's root user. A keyring inherited
/// from the user would have another name or owner.
async fn keyring_is_the_clusters(ctx: TestContext) -> Outcome {
    use nix::libc::{KEY_SPEC_SESSION_KEYRING, KEYCTL_DESCRIBE, SYS_keyctl};
    let script = format!(
        r#"my $key = "\0" x 200;
        exit 0 if syscall({SYS_keyctl}, {KEYCTL_DESCRIBE}, {KEY_SPEC_SESSION_KEYRING}, $key, 200) < 0 && $!{{ENOSYS}};
        exit($key =~ /^keyring;0;0;\w+;_ses\0/ ? 0 : 1)"#
    );
    let container = json!({"name": "c", "image": "redis:7", "command": ["perl", "-e", script]});
    let pod = json!({"metadata": {"name": "keys"}, "spec": {"restartPolicy": "Never", "containers": [container]}});
    ctx.client.post(PODS, pod).await?;
    let has_ended = |pod: &Value| ["Succeeded", "Failed"].contains(&text(pod, "/status/phase"));
    let ended = ctx.pod("the pod to end", "keys", has_ended).await?;
    check(ended["status"]["phase"] == "Succeeded", "the container has a keyring that the cluster did not create")
}

/// Tests autoscaling on measured CPU usage instead of simulated load: one pod spins, and one sleeps.
async fn measured_use_scales(ctx: TestContext) -> Outcome {
    for (app, script) in [("busy", "while :; do :; done"), ("idle", "exec sleep 600")] {
        let container = json!({"name": "c", "image": "redis:7", "command": ["sh", "-c", script],
            "resources": {"limits": {"cpu": "100m"}}});
        let template = json!({"metadata": {"labels": {"app": app}}, "spec": {"containers": [container]}});
        let spec = json!({"selector": {"matchLabels": {"app": app}}, "template": template});
        ctx.client.post(DEPLOYMENTS, json!({"metadata": {"name": app}, "spec": spec})).await?;
    }
    let has_ready =
        |count: u64| move |deployment: &Value| (deployment["status"]["readyReplicas"] == count).then_some(());
    for app in ["busy", "idle"] {
        ctx.until("the pod to run", &format!("{DEPLOYMENTS}/{app}"), has_ready(1)).await?;
    }
    // A pod's first sample includes the CPU time of its startup, so wait until the idle pod looks idle.
    ctx.until("the use of both pods to be measured", POD_METRICS, |list| {
        (millicores(list, "busy")? > 20 && millicores(list, "idle")? < 5).then_some(())
    })
    .await?;

    for app in ["busy", "idle"] {
        let cpu = json!({"name": "cpu", "target": {"type": "AverageValue", "averageValue": "10m"}});
        let spec = json!({"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": app},
            "maxReplicas": 2, "metrics": [{"type": "Resource", "resource": cpu}]});
        ctx.client.post(AUTOSCALERS, json!({"metadata": {"name": app}, "spec": spec})).await?;
    }
    ctx.until("a second busy pod", &format!("{DEPLOYMENTS}/busy"), has_ready(2)).await?;
    let decided =
        |autoscaler: &Value| (condition(autoscaler, "ScalingActive") == "True").then(|| autoscaler["status"].clone());
    let status = ctx.until("a decision on the idle pod", &format!("{AUTOSCALERS}/idle"), decided).await?;
    check(status["desiredReplicas"] == 1, format!("the idle pod is scaled: {status}"))
}

/// The CPU that a pod with this label uses, from a list of metrics.
fn millicores(list: &Value, app: &str) -> Option<u64> {
    let pod = list["items"].as_array()?.iter().find(|pod| text(pod, "/metadata/labels/app") == app)?;
    let nanocores: u64 = text(pod, "/containers/0/usage/cpu").strip_suffix('n')?.parse().ok()?;
    Some(nanocores / 1_000_000)
}
