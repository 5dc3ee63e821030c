//! Traffic that is partitioned or degraded.

use super::support::{Outcome, check, cluster_test, heal_from_journal, healed, inject, proven, reaches, run_pods};
use gauntlet_cluster::traffic::{Effect, Party, TrafficFault};
use gauntlet_faults::disturbance::FaultContext;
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

/// An effect on all traffic from the pod `a` to the pod `b`.
fn one_way(effect: Effect) -> TrafficFault {
    let pod = |name: &str| vec![Party::pod("default", name)];
    TrafficFault { from: pod("a"), to: pod("b"), both_ways: false, ports: vec![], effect }
}

/// A partition between the pods `a` and `b`.
pub fn partition() -> DisturbTraffic {
    DisturbTraffic::partition(vec![Party::pod("default", "a")], vec![Party::pod("default", "b")])
}

pub async fn a_partition_is_proven_and_healed(fault_context: &FaultContext) -> Outcome {
    let partitioned = proven(fault_context, partition()).await?;
    check(!reaches(fault_context, "a", "b").await?, "a still reaches b")?;
    check(
        reaches(fault_context, "client", "a").await? && reaches(fault_context, "client", "b").await?,
        "the client was partitioned too",
    )?;
    healed(partitioned).await?;
    check(reaches(fault_context, "a", "b").await?, "a does not reach b again")
}

/// Partitions a path that is already partitioned. The second fault must get no proof of its effect, because a timeout
/// proves nothing if the path did not answer beforehand.
async fn a_partition_of_an_unreachable_path_proves_nothing(fault_context: &FaultContext) -> Outcome {
    let first = inject(fault_context, partition()).await?;
    first.prove_effect().await;
    let second = inject(fault_context, DisturbTraffic::new(one_way(Effect::Partition))).await?;
    let effect = second.prove_effect().await;
    let vacuous = matches!(&effect, Proof::Missing(why) if why.is::<NoAnswerBefore>());
    check(vacuous, format!("a vacuous partition has a proof: {effect:?}"))?;
    second.heal().await?;
    healed(first).await
}

pub async fn loss_is_proven_by_what_it_dropped(fault_context: &FaultContext) -> Outcome {
    let fault = TrafficFault { both_ways: true, ports: vec![6379], ..one_way(Effect::Loss { percent: 20 }) };
    let lossy = proven(fault_context, DisturbTraffic::new(fault)).await?;
    healed(lossy).await
}

async fn a_delay_is_proven_by_how_long_it_took(fault_context: &FaultContext) -> Outcome {
    let late = proven(fault_context, DisturbTraffic::new(one_way(Effect::Delay { ms: 200 }))).await?;
    healed(late).await
}

pub async fn another_process_heals_what_is_left(fault_context: &FaultContext) -> Outcome {
    drop(inject(fault_context, partition()).await?);
    check(!reaches(fault_context, "a", "b").await?, "a still reaches b")?;
    heal_from_journal(fault_context).await?;
    check(reaches(fault_context, "a", "b").await?, "a does not reach b again")
}

pub fn tests() -> Vec<live_test::Test> {
    vec![cluster_test(module_path!(), "traffic_is_partitioned_degraded_and_healed_with_proof", all)]
}
