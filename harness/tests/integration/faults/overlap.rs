//! Tests process pauses and container crashes, also while another fault kills their pod or stops their node.

use super::support::{Outcome, check, cluster_test, container_of, healed, inject, proven, run_pods, shown};
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_faults::kinds::crash::CrashContainer;
use gauntlet_faults::kinds::kill::{KillPods, KilledAndGone};
use gauntlet_faults::kinds::pause::PauseProcess;
use gauntlet_faults::pods::PodId;
use gauntlet_recording::Proof;

async fn all(fault_context: &FaultContext) -> Outcome {
    let node = fault_context.cluster.workers().first().ok_or("there is no node")?;
    run_pods(fault_context, &[("a", node), ("b", ""), ("client", "")]).await?;
    a_pause_is_proven_and_healed(fault_context).await?;
    faults_of_a_killed_pod_are_healed(fault_context).await?;
    a_crashed_container_is_released_while_its_node_is_off(fault_context, node).await
}

fn pause(process: Option<&str>) -> PauseProcess {
    PauseProcess::new(container_of("b"), process.map(str::to_owned))
}

pub async fn a_pause_is_proven_and_healed(fault_context: &FaultContext) -> Outcome {
    let paused = proven(fault_context, pause(Some("redis-server"))).await?;
    healed(paused).await
}

/// The pods `b` and `client` are gone afterwards.
pub async fn faults_of_a_killed_pod_are_healed(fault_context: &FaultContext) -> Outcome {
    let paused = proven(fault_context, pause(None)).await?;
    let crashed = proven(fault_context, CrashContainer::new(container_of("client"))).await?;
    let snapshot = fault_context.view.snapshot();
    let pods = ["b", "client"].into_iter().filter_map(|name| snapshot.pod("default", name));
    let kill = KillPods::new(pods.map(|pod| PodId::from_pod(pod)).collect());
    let killed = inject(fault_context, kill).await?;
    let effect = killed.prove_effect().await;
    let is_by_signal = matches!(&effect, Proof::Shown(how) if how.is::<KilledAndGone>());
    check(is_by_signal, format!("{effect:?}"))?;
    healed(paused).await?;
    healed(crashed).await
}

async fn a_crashed_container_is_released_while_its_node_is_off(fault_context: &FaultContext, node: &str) -> Outcome {
    let nodes = fault_context.cluster.node_lifecycle()?;
    let crashed = proven(fault_context, CrashContainer::new(container_of("a"))).await?;
    nodes.stop(node).await?;
    crashed.heal().await?;
    nodes.bring_back(node).await?;
    shown(&crashed.prove_healing().await)
}

pub fn tests() -> Vec<live_test::Test> {
    vec![cluster_test(module_path!(), "overlapping_faults_are_healed_with_proof", all)]
}
