//! Test helpers: a cluster, pods on it, and connectivity checks.

use gauntlet_cluster::poll::{Pace, poll_with};
use gauntlet_cluster::progress::Quiet;
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::traffic::DialOutcome;
use gauntlet_cluster::view::View;
use gauntlet_cluster::{Cluster, Provider, not_yet, ready};
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_faults::kinds::node_outage::{NodeOutage, Outage};
use gauntlet_faults::open_faults::heal_all;
use gauntlet_faults::pods::ContainerId;
use gauntlet_faults::{Disturbance, Injected, Journal};
use gauntlet_provider_embedded::Embedded;
use gauntlet_recording::Proof;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::PostParams;
use live_test::{Failed, Test};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

pub type Outcome = Result<(), Failed>;

/// Timeout for operations that are quick on an idle machine.
pub const DEADLINE: Duration = Duration::from_secs(60);

/// Creates a test that gets its own cluster. The cluster's id is the first word of `name`.
pub fn cluster_test(
    module: &str,
    name: &'static str,
    test: impl AsyncFnOnce(&FaultContext) -> Outcome + Send + 'static,
) -> Test {
    Test::new(module, name, move || {
        live_test::require_cluster();
        live_test::require_program("redis-server");
        tokio::runtime::Runtime::new()?.block_on(on_a_cluster(name, test))
    })
}

async fn on_a_cluster(name: &str, test: impl AsyncFnOnce(&FaultContext) -> Outcome) -> Outcome {
    let directory = tempfile::tempdir()?;
    // Node agents need `host_access`, because they look up the pods' processes on the host.
    let provider =
        Embedded { state_dir: directory.path().join("state"), host_access: true, ideal: true, ..Embedded::default() };
    let id = name.split('_').next().unwrap_or(name);
    let cluster: Arc<dyn Cluster> = provider.launch(ClusterSpec::bare(id, 2)).await?.into();
    let fault_context = FaultContext {
        cluster: cluster.clone(),
        view: Arc::new(View::watch(cluster.access())),
        journal: Arc::new(Journal::open(&directory.path().join("journal.jsonl"))?),
        progress: Arc::new(Quiet),
    };
    let outcome = test(&fault_context).await;
    drop(fault_context);
    cluster.shutdown().await?;
    outcome
}

/// Creates a pod with this spec in the namespace `default`.
pub async fn run_pod(fault_context: &FaultContext, name: &str, spec: Value) -> Outcome {
    let pod = serde_json::from_value(json!({"metadata": {"name": name}, "spec": spec}))?;
    let pods: Api<Pod> = Api::namespaced(fault_context.cluster.access().client.clone(), "default");
    Ok(pods.create(&PostParams::default(), &pod).await.map(drop)?)
}

/// Runs Redis pods on the named nodes; "" means any node.
pub async fn run_pods(fault_context: &FaultContext, placed: &[(&str, &str)]) -> Outcome {
    for (name, node) in placed {
        let mut spec = json!({"containers": [{"name": "c", "image": "redis:7", "ports": [{"containerPort": 6379}],
            "readinessProbe": {"tcpSocket": {"port": 6379}, "periodSeconds": 1}}]});
        if !node.is_empty() {
            spec["nodeName"] = (*node).into();
        }
        run_pod(fault_context, name, spec).await?;
    }
    await_ready(fault_context, "default", placed.len()).await
}

/// Waits until this many pods of a namespace are ready.
pub async fn await_ready(fault_context: &FaultContext, namespace: &str, expected: usize) -> Outcome {
    let all = fault_context.view.until("the pods", DEADLINE, &Quiet, |snapshot| {
        let pods = snapshot.pods.iter().filter(|pod| pod.metadata.namespace.as_deref() == Some(namespace));
        let count = pods.filter(|pod| ready::is_ready(pod)).count();
        if count == expected { Ok(()) } else { Err(not_yet!("{count} are ready")) }
    });
    Ok(all.await?)
}

/// The container of a test pod in the namespace `default`.
pub fn container_of(pod: &str) -> ContainerId {
    ContainerId::new("default", pod, "c")
}

/// Whether a pod reaches another's port.
pub async fn reaches(fault_context: &FaultContext, from: &str, to: &str) -> Result<bool, Failed> {
    let pods = fault_context.view.snapshot().pods;
    let target = pods.iter().find(|pod| pod.metadata.name.as_deref() == Some(to));
    let address = target.and_then(|pod| pod.status.as_ref()?.pod_ip.clone()).ok_or("the pod has no address")?;
    let to = std::net::SocketAddr::new(address.parse()?, 6379);
    let dialled = fault_context.cluster.traffic()?.dial("default", from, to, Duration::from_secs(2)).await?;
    Ok(dialled == DialOutcome::Open)
}

/// Waits until a pod reaches another's port: a restarted container may not be listening yet.
pub async fn reaches_again(fault_context: &FaultContext, from: &str, to: &str) -> Outcome {
    let look = async || match reaches(fault_context, from, to).await {
        Ok(false) => Err("no connection"),
        ended => Ok(ended.map(drop)),
    };
    let what = format!("{from} to reach {to} again");
    poll_with(Pace::Every(Duration::from_millis(100)), &Quiet, &what, DEADLINE, look).await?
}

pub fn shown(diagnostics: &Proof) -> Outcome {
    println!("{diagnostics:?}");
    match diagnostics {
        Proof::Shown(_) => Ok(()),
        Proof::Missing(why) => Err(format!("not shown: {why:?}").into()),
    }
}

pub fn check(holds: bool, otherwise: impl Into<String>) -> Outcome {
    if holds { Ok(()) } else { Err(otherwise.into().into()) }
}

pub async fn inject(ctx: &FaultContext, disturbance: impl Disturbance + 'static) -> Result<Injected, Failed> {
    Ok(Injected::new(ctx, Arc::new(disturbance)).await?)
}

/// Injects a disturbance that must take effect.
pub async fn proven(ctx: &FaultContext, disturbance: impl Disturbance + 'static) -> Result<Injected, Failed> {
    let injected = inject(ctx, disturbance).await?;
    shown(&injected.prove_effect().await)?;
    Ok(injected)
}

/// Heals a disturbance, which must then be proven to be gone.
pub async fn healed(injected: Injected) -> Outcome {
    injected.heal().await?;
    shown(&injected.prove_healing().await)
}

/// Heals every fault that the journal has as open, as another process would.
pub async fn heal_from_journal(fault_context: &FaultContext) -> Outcome {
    let errors = heal_all(&fault_context.journal, fault_context.cluster.as_ref()).await;
    check(errors.is_empty(), format!("{errors:?}"))
}

pub fn outage_of(node: &str, outage: Outage) -> NodeOutage {
    NodeOutage::new(vec![node.to_owned()], outage)
}
