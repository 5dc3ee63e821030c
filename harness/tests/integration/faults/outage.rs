//! Node outages (stop, freeze, disconnect) and API server outages.

use super::support::{
    Outcome, check, cluster_test, heal_from_journal, healed, inject, outage_of, proven, reaches, reaches_again,
    run_pods,
};
use gauntlet_cluster::traffic::DialOutcome;
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_faults::kinds::api_outage::StopApi;
use gauntlet_faults::kinds::node_outage::Outage;
use gauntlet_faults::paths::NoAnswerBefore;
use gauntlet_recording::Proof;
use live_test::Failed;
use std::net::SocketAddr;
use std::time::Duration;

const PODS: [(&str, &str); 2] = [("a", "node-1"), ("client", "node-2")];

async fn check_frozen_node(fault_context: &FaultContext) -> Outcome {
    run_pods(fault_context, &PODS).await?;
    an_outage_of_an_unreachable_node_proves_nothing(fault_context).await?;
    another_process_heals_a_frozen_node(fault_context).await
}

async fn check_api_server_outage(fault_context: &FaultContext) -> Outcome {
    run_pods(fault_context, &PODS).await?;
    pods_answer_without_the_api_server(fault_context).await?;
    another_process_brings_the_api_server_back(fault_context).await
}

async fn pods_answer_without_the_api_server(fault_context: &FaultContext) -> Outcome {
    check(dial_api(fault_context).await? == DialOutcome::Open, "a pod does not reach the API server")?;
    let outage = proven(fault_context, StopApi::new(vec![])).await?;
    check(reaches(fault_context, "client", "a").await?, "a pod does not answer without the API server")?;
    let dialled = dial_api(fault_context).await?;
    check(
        dialled == DialOutcome::Refused,
        format!("a connection from a pod to the API server is not refused: {dialled:?}"),
    )?;
    healed(outage).await?;
    check(dial_api(fault_context).await? == DialOutcome::Open, "a pod does not reach the API server again")
}

/// A connection from a pod to the Service `kubernetes`.
async fn dial_api(fault_context: &FaultContext) -> Result<DialOutcome, Failed> {
    let to = SocketAddr::from(([10, 96, 0, 1], 443));
    let traffic = fault_context.cluster.traffic()?;
    Ok(traffic.dial("default", "client", to, Duration::from_secs(2)).await?)
}

async fn another_process_brings_the_api_server_back(fault_context: &FaultContext) -> Outcome {
    drop(inject(fault_context, StopApi::new(vec![])).await?);
    heal_from_journal(fault_context).await?;
    Ok(fault_context.cluster.access().version().await.map(drop)?)
}

async fn an_outage_is_proven_and_healed(fault_context: &FaultContext, outage: Outage) -> Outcome {
    run_pods(fault_context, &PODS).await?;
    let outage = proven(fault_context, outage_of("node-1", outage)).await?;
    check(!reaches(fault_context, "client", "a").await?, "a pod of a node out of service answers")?;
    healed(outage).await?;
    reaches_again(fault_context, "client", "a").await
}

/// Freezes a node that is already frozen. The second fault must get no proof of its effect.
async fn an_outage_of_an_unreachable_node_proves_nothing(fault_context: &FaultContext) -> Outcome {
    let first = proven(fault_context, outage_of("node-1", Outage::Freeze)).await?;
    let second = inject(fault_context, outage_of("node-1", Outage::Freeze)).await?;
    let effect = second.prove_effect().await;
    let vacuous = matches!(&effect, Proof::Missing(why) if why.is::<NoAnswerBefore>());
    check(vacuous, format!("a vacuous outage has a proof: {effect:?}"))?;
    second.heal().await?;
    healed(first).await
}

async fn another_process_heals_a_frozen_node(fault_context: &FaultContext) -> Outcome {
    drop(inject(fault_context, outage_of("node-1", Outage::Freeze)).await?);
    check(!reaches(fault_context, "client", "a").await?, "a pod of a frozen node answers")?;
    heal_from_journal(fault_context).await?;
    check(reaches(fault_context, "client", "a").await?, "the pod does not answer again")
}

/// The proof of each node outage waits for 20 s, so tests with two outages are slow.
pub fn tests() -> Vec<live_test::Test> {
    vec![
        cluster_test(
            module_path!(),
            "frozen_nodes_prove_no_second_outage_and_are_healed_by_any_process",
            check_frozen_node,
        )
        .slow(),
        cluster_test(module_path!(), "stopped_nodes_are_healed_with_proof", async |context| {
            an_outage_is_proven_and_healed(context, Outage::Stop).await
        }),
        cluster_test(module_path!(), "disconnected_nodes_are_healed_with_proof", async |context| {
            an_outage_is_proven_and_healed(context, Outage::Disconnect).await
        })
        .slow(),
        cluster_test(module_path!(), "api_servers_are_stopped_and_healed_with_proof", check_api_server_outage).slow(),
    ]
}
