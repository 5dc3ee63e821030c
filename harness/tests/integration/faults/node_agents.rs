//! Faults injected by node agents, on a cluster that is accessed through the kubeconfig provider.

use super::support::{Outcome, check, cluster_test, container_of, healed, proven, reaches, run_pods};
use super::{containers, overlap, traffic};
use gauntlet_cluster::Provider;
use gauntlet_cluster::images::AGENT_IMAGE;
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_faults::journal::Listed;
use gauntlet_faults::kinds::crash::CrashContainer;
use gauntlet_model::Capability;
use gauntlet_provider_kubeconfig::Kubeconfig;
use kube::config::Kubeconfig as File;

const RUN: &str = "agents";

async fn all(fault_context: &FaultContext) -> Outcome {
    let file = fault_context.cluster.access().kubeconfig.clone();
    let context = File::read_from(&file)?.current_context.ok_or("the kubeconfig has no context")?;
    let provider = Kubeconfig { file, context, node_faults: true, agent_image: AGENT_IMAGE.to_owned() };
    let needs = [Capability::CrashContainer, Capability::ShapeNetwork].into();
    let wanted = ClusterSpec { run: RUN.to_owned(), needs, ..ClusterSpec::bare(format!("{RUN}-1-1"), 2) };
    let cluster = provider.launch(wanted).await?;
    let fault_context = FaultContext { cluster: cluster.into(), ..fault_context.clone() };
    let capabilities = fault_context.cluster.capabilities();
    check(capabilities.contains(&Capability::CrashContainer), format!("{capabilities:?}"))?;
    run_pods(&fault_context, &[("a", ""), ("b", ""), ("client", "")]).await?;
    check(reaches(&fault_context, "a", "b").await?, "a does not reach b")?;
    traffic::a_partition_is_proven_and_healed(&fault_context).await?;
    traffic::loss_is_proven_by_what_it_dropped(&fault_context).await?;
    a_container_is_killed_and_kept_down(&fault_context).await?;
    containers::a_skew_outlasts_a_restart_and_is_healed(&fault_context).await?;
    fault_that_ended_early_is_an_error(&fault_context, &provider).await?;
    traffic::another_process_heals_what_is_left(&fault_context).await?;
    overlap::a_pause_is_proven_and_healed(&fault_context).await?;
    overlap::faults_of_a_killed_pod_are_healed(&fault_context).await?;
    Ok(fault_context.cluster.shutdown().await?)
}

async fn a_container_is_killed_and_kept_down(fault_context: &FaultContext) -> Outcome {
    let crashed = proven(fault_context, CrashContainer::new(container_of("a"))).await?;
    healed(crashed).await
}

/// Removes a network partition early, as a node agent does when the fault's lease expires. Healing must then report an
/// error, because the proof taken at injection does not show how long the fault lasted.
async fn fault_that_ended_early_is_an_error(fault_context: &FaultContext, provider: &Kubeconfig) -> Outcome {
    let fault = traffic::partition();
    let recorded = fault.to_json()?;
    let partition = proven(fault_context, fault).await?;
    let other_process = provider.find(fault_context.cluster.id()).await?.ok_or("the cluster is not found again")?;
    let id = recorded["id"].as_str().ok_or("no fault of traffic")?;
    other_process.traffic()?.restore(id).await?;
    match partition.heal().await {
        Err(error) => check(error.message.contains("was over on"), error.message),
        Ok(diagnostics) => Err(format!("it counts as healed: {diagnostics:?}").into()),
    }
}

pub fn tests() -> Vec<live_test::Test> {
    vec![cluster_test(module_path!(), "agents_inject_faults_that_the_api_cannot", all)]
}
