//! Tests CPU stress, memory stress and clock skew in a container with resource limits, also across container restarts.

use super::support::{DEADLINE, Outcome, check, cluster_test, container_of, healed, inject, proven, run_pod};
use gauntlet_cluster::exec::{ContainerRef, exec};
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::poll_until;
use gauntlet_cluster::progress::Quiet;
use gauntlet_cluster::provider::beyond_api::{Stress, StressRequest, StressState};
use gauntlet_cluster::view::Snapshot;
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_faults::kinds::crash::CrashContainer;
use gauntlet_faults::kinds::skew_clock::{ShiftClock, TimeRead};
use gauntlet_faults::kinds::stress::{LimitExceeded, StressContainer};
use gauntlet_faults::pods::status_of;
use gauntlet_recording::Proof;
use k8s_openapi::jiff::Timestamp;
use serde_json::json;
use std::time::Instant;

const REDIS: ContainerRef<'static> = ContainerRef { namespace: "default", pod: "a", container: "c" };

async fn all(fault_context: &FaultContext) -> Outcome {
    a_program_that_exits_at_the_shifted_time_proves_the_skew(fault_context).await?;
    let container =
        json!({"name": "c", "image": "redis:7", "resources": {"limits": {"cpu": "400m", "memory": "64Mi"}}});
    run_pod(fault_context, "a", json!({"containers": [container]})).await?;
    a_skew_outlasts_a_restart_and_is_healed(fault_context).await?;
    if fault_context.cluster.enforces_limits() {
        cpu_stress_is_throttled(fault_context).await?;
        only_memory_beyond_the_limit_is_an_oom_kill(fault_context).await?;
    }
    Ok(())
}

async fn a_program_that_exits_at_the_shifted_time_proves_the_skew(fault_context: &FaultContext) -> Outcome {
    let command = ["perl", "-e", "select undef, undef, undef, 0.01 while time > $^T - 60"];
    run_pod(fault_context, "b", json!({"containers": [{"name": "c", "image": "redis:7", "command": command}]})).await?;
    let skew = ShiftClock::new(container_of("b"), -3_600_000);
    let skewed = proven(fault_context, skew).await?;
    healed(skewed).await
}

/// Needs Redis in the pod `a`.
pub async fn a_skew_outlasts_a_restart_and_is_healed(fault_context: &FaultContext) -> Outcome {
    let skew = ShiftClock::new(container_of("a"), -3_600_000);
    let skewed = proven(fault_context, skew).await?;
    redis_is_behind_by(fault_context, 3600).await?;
    let crashed = proven(fault_context, CrashContainer::new(container_of("a"))).await?;
    healed(crashed).await?;
    redis_is_behind_by(fault_context, 3600).await?;
    skewed.heal().await?;
    let healed = skewed.prove_healing().await;
    check(matches!(&healed, Proof::Shown(how) if how.is::<TimeRead>()), format!("{healed:?}"))?;
    redis_is_behind_by(fault_context, 0).await
}

async fn redis_is_behind_by(fault_context: &FaultContext, seconds: i64) -> Outcome {
    let look = async || {
        let earliest = Timestamp::now().as_second() - seconds;
        let answer = exec(fault_context.cluster.access(), REDIS, &["redis-cli", "time"], DEADLINE).await;
        let answer = answer.map_err(|error| error.message)?.stdout;
        let time = answer.lines().next().and_then(|line| line.parse().ok());
        time.filter(|time| (earliest..=Timestamp::now().as_second() - seconds).contains(time)).ok_or(answer)
    };
    Ok(poll_until(&Quiet, &format!("Redis to be {seconds} s behind"), DEADLINE, look).await.map(drop)?)
}

fn stressor(stress: Stress) -> StressContainer {
    StressContainer::new(container_of("a"), stress)
}

async fn cpu_stress_is_throttled(fault_context: &FaultContext) -> Outcome {
    let stress = Stress::Cpu { workers: 2 };
    let begun = Instant::now();
    let stressed = proven(fault_context, stressor(stress)).await?;
    let containers = fault_context.cluster.containers()?;
    let look = async || match containers.stress(StressRequest { container: REDIS, stress, is_on: true }).await {
        Ok(StressState::Charged { cpu_ms: 1000.., .. }) => Ok(()),
        other => Err(format!("{other:?}")),
    };
    poll_until(&Quiet, "a second of CPU time", DEADLINE, look).await?;
    check(begun.elapsed().as_secs() >= 2, format!("400m gave a second of CPU time in {:?}", begun.elapsed()))?;
    healed(stressed).await
}

async fn only_memory_beyond_the_limit_is_an_oom_kill(fault_context: &FaultContext) -> Outcome {
    for (bytes, is_fatal) in [(16 << 20, false), (128 << 20, true)] {
        let stressed = inject(fault_context, stressor(Stress::Memory { bytes })).await?;
        let effect = stressed.prove_effect().await;
        let is_expected = matches!(&effect, Proof::Shown(how) if how.is::<LimitExceeded>() == is_fatal);
        check(is_expected, format!("{bytes} bytes: {effect:?}"))?;
        healed(stressed).await?;
    }
    let is_oom_killed = |snapshot: &Snapshot| {
        let status = snapshot.pod("default", "a").and_then(|pod| status_of(pod, "c"));
        let status = json!(status);
        let is_shown = ["state", "lastState"].iter().any(|state| status[state]["terminated"]["reason"] == "OOMKilled");
        is_shown.then_some(()).ok_or_else(|| not_yet!("{status}"))
    };
    Ok(fault_context.view.until("the OOM kill", DEADLINE, &Quiet, is_oom_killed).await?)
}

pub fn tests() -> Vec<live_test::Test> {
    vec![cluster_test(module_path!(), "stress_and_clock_skew_take_effect_and_are_healed", all)]
}
