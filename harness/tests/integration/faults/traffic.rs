//! Traffic that is partitioned or degraded.

use super::support::{Outcome, check, cluster_test, healed, inject, proven, reaches, run_pods, text};
use gauntlet_cluster::traffic::{Effect, Party, TrafficFault};
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_faults::open_faults::heal_all;
use gauntlet_faults::paths::NoAnswerBefore;
use gauntlet_faults::traffic::DisturbTraffic;
use gauntlet_recording::Proof;

async fn all(fault_context: &FaultContext) -> Outcome {
    run_pods(fault_context, &[("a", ""), ("b", ""), ("client", "")]).await?;
    a_partition_is_proven_and_healed(fault_context).await?;
    a_partition_of_an_unreachable_path_proves_nothing(fault_context).await?;
    loss_is_proven_by_what_it_dropped(fault_context).await?;
    a_delay_is_proven_by_how_long_it_took(fault_context).await?;
    another_process_heals_what_is_left(fault_context).await
}

fn pod(name: &str) -> Party {
    Party::pod("default", name)
}

pub async fn a_partition_is_proven_and_healed(fault_context: &FaultContext) -> Outcome {
    let partition = proven(fault_context, DisturbTraffic::partition(vec![pod("a")], vec![pod("b")])).await?;
    check(!reaches(fault_context, "a", "b").await?, "a still reaches b")?;
    check(
        reaches(fault_context, "client", "a").await? && reaches(fault_context, "client", "b").await?,
        "the client was partitioned too",
    )?;
    healed(partition).await?;
    check(reaches(fault_context, "a", "b").await?, "a does not reach b again")
}

/// Partitions a path that is already partitioned. The second fault must get no proof of its effect, because a timeout
/// proves nothing if the path did not answer beforehand.
async fn a_partition_of_an_unreachable_path_proves_nothing(fault_context: &FaultContext) -> Outcome {
    let first = inject(fault_context, DisturbTraffic::partition(vec![pod("a")], vec![pod("b")])).await?;
    first.prove_effect().await;
    let one_way = TrafficFault {
        from: vec![pod("a")],
        to: vec![pod("b")],
        both_ways: false,
        ports: vec![],
        effect: Effect::Partition,
    };
    let second = inject(fault_context, DisturbTraffic::new(one_way)).await?;
    let effect = second.prove_effect().await;
    let vacuous = matches!(&effect, Proof::Missing(why) if why.is::<NoAnswerBefore>());
    check(vacuous, format!("a vacuous partition has a proof: {effect:?}"))?;
    second.heal().await.map_err(text)?;
    healed(first).await
}

pub async fn loss_is_proven_by_what_it_dropped(fault_context: &FaultContext) -> Outcome {
    let fault = TrafficFault {
        from: vec![pod("a")],
        to: vec![pod("b")],
        both_ways: true,
        ports: vec![6379],
        effect: Effect::Loss { percent: 20 },
    };
    let lossy = proven(fault_context, DisturbTraffic::new(fault)).await?;
    healed(lossy).await
}

async fn a_delay_is_proven_by_how_long_it_took(fault_context: &FaultContext) -> Outcome {
    let fault = TrafficFault {
        from: vec![pod("a")],
        to: vec![pod("b")],
        both_ways: false,
        ports: vec![],
        effect: Effect::Delay { ms: 200 },
    };
    let late = proven(fault_context, DisturbTraffic::new(fault)).await?;
    healed(late).await
}

pub async fn another_process_heals_what_is_left(fault_context: &FaultContext) -> Outcome {
    drop(inject(fault_context, DisturbTraffic::partition(vec![pod("a")], vec![pod("b")])).await?);
    check(!reaches(fault_context, "a", "b").await?, "a still reaches b")?;
    let errors = heal_all(&fault_context.journal, fault_context.cluster.as_ref()).await;
    check(errors.is_empty(), format!("{errors:?}"))?;
    check(reaches(fault_context, "a", "b").await?, "a does not reach b again")
}

pub fn tests() -> Vec<live_test::Test> {
    vec![cluster_test(module_path!(), "traffic_is_partitioned_degraded_and_healed_with_proof", all)]
}
