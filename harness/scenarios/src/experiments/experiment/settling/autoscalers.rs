//! Takes a load through its course, and records what its autoscalers report.

use super::super::stage::Stage;
use super::workloads;
use crate::experiments::autoscaler::{LONGEST_SCALE_DOWN, recorded};
use futures::future::try_join_all;
use gauntlet_checks::experiment::recording::{AutoscalerStatus, Effect, InjectedFault, Level, LoadedAutoscaler};
use gauntlet_checks::experiment::scaling::ADDED_WITHIN;
use gauntlet_checks::thresholds::Step;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::startup::{Existing, problems};
use gauntlet_faults::autoscaler::{Autoscaler, loaded};
use gauntlet_findings::Error;
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscalerStatus;
use parking_lot::Mutex;
use std::time::Duration;

/// The samples of one level show a decision or its time limit before this.
const SAMPLED_WITHIN: Duration = Duration::from_secs(150);

pub(super) async fn settle(stage: Stage<'_>, fault: &InjectedFault) -> Result<(), Error> {
    let before = stage.read(|reader| reader.before().clone());
    let targets = loaded(stage.experiment.ctx, &workloads(stage, fault)?, &before);
    try_join_all(targets.iter().map(|target| follow(stage, fault.effect, target))).await.map(drop)
}

async fn follow(stage: Stage<'_>, effect: Effect, target: &Autoscaler) -> Result<(), Error> {
    let ctx = stage.experiment.ctx;
    let name = &target.scaled.name;
    let mut seen = recorded(ctx, target, effect);
    seen.course.loaded_us = now_us();
    match effect {
        Effect::HighLoad => {
            stage.until(&format!("{} pods of {name}", seen.maximum), |reader| seen.has_scaled_up(reader)).await?;
            let problems = problems(&[target.workload()], &ctx.view().snapshot(), &Existing::default());
            seen.course.obstacles = problems.into_iter().map(|problem| problem.cause).collect();
        }
        Effect::ModerateLoad => {
            stage.within(&format!("further pods of {name}"), ADDED_WITHIN, |reader| seen.has_added(reader)).await;
            target.scaled.remove_load(ctx.cluster()).await?;
            seen.course.unloaded_us = Some(now_us());
            let what = format!("the autoscaler of {name} to remove pods");
            stage.within(&what, LONGEST_SCALE_DOWN, |reader| seen.has_scaled_down(reader)).await;
            seen.course.wants_no_fewer = target.wants_no_fewer(ctx).await;
        }
        _ => {
            for step in target.promised_steps(ctx) {
                let level = hold_level(stage, target, &seen, step).await?;
                seen.course.levels.push(level);
            }
        }
    }
    seen.course.settled_us = Some(now_us());
    stage.observe(|observed| observed.autoscalers.push((effect, seen)));
    Ok(())
}

/// Sets the usage, and samples the autoscaler's status until it has decided.
async fn hold_level(
    stage: Stage<'_>,
    target: &Autoscaler,
    seen: &LoadedAutoscaler,
    step: Step,
) -> Result<Level, Error> {
    let ctx = stage.experiment.ctx;
    if step.adds {
        ctx.note(format!("pods of {} report {step}", target.scaled.name));
        target.scaled.replace_load(ctx.cluster(), step.cpu, step.memory).await?;
    }
    let level = Mutex::new(Level { step, began_us: now_us(), samples: vec![] });
    let look = async || {
        let status = target.status(ctx).await.map(reduced).map_err(|NotYet(why)| Error::harness(why));
        let mut level = level.lock();
        level.samples.push((now_us(), status));
        stage.read(|reader| seen.decision(reader, &level)).map(drop).map_err(|_| "it has not")
    };
    let decided = ctx.poll_until(&format!("{} to decide at {step}", target.name), SAMPLED_WITHIN, look).await;
    decided.map_err(|late| Error::harness(late.to_string()))?;
    Ok(level.into_inner())
}

fn reduced(status: HorizontalPodAutoscalerStatus) -> AutoscalerStatus {
    let metrics = status.current_metrics.into_iter().flatten().filter_map(|metric| metric.resource);
    let usage = metrics.filter_map(|metric| Some((metric.name, metric.current.average_utilization?.unsigned_abs())));
    AutoscalerStatus {
        usage: usage.collect(),
        reasons: status.conditions.into_iter().flatten().filter_map(|condition| condition.reason).collect(),
        current: status.current_replicas.unwrap_or_default().unsigned_abs(),
        desired: status.desired_replicas.unsigned_abs(),
    }
}
