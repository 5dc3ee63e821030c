//! What an experiment names under `before`. If one entry finds that the faults could prove nothing, none is injected.

use super::facts;
use super::running::RunningExperiment;
use super::samplers::{self, Moment};
use super::stage::Stage;
use crate::experiments::recorder::Recorder;
use crate::experiments::replacement::{helm, immutable};
use crate::experiments::schedule::{Precondition, Schedule};
use futures::FutureExt;
use gauntlet_checks::experiment::NamedCheck;
use gauntlet_checks::experiment::terms::Terms;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_model::Situation;
use std::collections::BTreeSet;
use tokio::sync::watch;

/// Takes the entries that need no clients, and returns whether the experiment can go on.
pub(super) async fn without_clients(ctx: &ScenarioContext, entry: &Schedule) -> Result<bool, Error> {
    for precondition in &entry.before {
        let is_met = match precondition.value {
            Precondition::ReleaseAccepted => immutable::release_accepted(ctx, &entry.promise).await?,
            Precondition::HelmTestsPass => helm::tests_pass(ctx).await?,
            Precondition::Check(check) if check.definition().reads.is_empty() => {
                ctx.view().complete().await;
                let recorder = Recorder::new(ctx, facts::of_deployment(ctx));
                decide(&recorder, begin(&recorder, &entry.promise), check).await?
            }
            Precondition::Check(_) => true,
        };
        if !is_met {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Takes the other entries, and returns whether a fault can follow.
pub(super) async fn with_clients(experiment: &RunningExperiment<'_>, entry: &Schedule) -> Result<bool, Error> {
    for check in Vec::from_iter(entry.checks_before()) {
        let sources: BTreeSet<_> = check.definition().reads.iter().copied().collect();
        if sources.is_empty() {
            continue;
        }
        let stage = Stage { experiment, interval: begin(&experiment.recorder, &entry.promise) };
        let moments = watch::Sender::new(Moment::Recovered);
        if !samplers::beside(
            stage,
            &sources,
            &[],
            &moments,
            decide(&experiment.recorder, stage.interval, check).boxed(),
        )
        .await?
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Begins an interval without faults.
fn begin(recorder: &Recorder<'_>, promise: &str) -> usize {
    let within = recorder.facts.deployment.contract.steady_state.within.0;
    let interval = recorder.begin(Terms::new(promise, Situation::NoFault, within));
    recorder.healed(interval);
    recorder.recovered(interval, true);
    interval
}

async fn decide(recorder: &Recorder<'_>, interval: usize, check: NamedCheck) -> Result<bool, Error> {
    recorder.pose(interval, [check]);
    Ok(!recorder.decide(interval).await?.ends_experiment)
}
