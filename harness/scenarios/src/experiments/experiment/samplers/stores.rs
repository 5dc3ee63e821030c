//! Samples the status of stores.

use super::Cue;
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::experiment::stage::Stage;
use gauntlet_checks::experiment::Source;
use gauntlet_checks::experiment::facts::{Election, StoreFacts};
use gauntlet_checks::experiment::store::Hit;
use gauntlet_findings::Error;
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::{Detail, Question};
use std::collections::BTreeSet;

/// The stores that these sources cover, each with what its members are asked.
pub(super) fn sampled<'a>(
    stage: Stage<'a>,
    sources: &BTreeSet<Source>,
) -> impl Iterator<Item = (&'a StoreFacts, Detail)> {
    let facts = &stage.experiment.recorder.facts;
    facts.stores.iter().filter_map(move |store| {
        let is_subject = facts.subject.as_ref().is_none_or(|name| *name == store.name);
        let detail = match store.election.filter(|_| is_subject)? {
            Election::BySentinels if sources.contains(&Source::Sentinels) => Detail::Full,
            _ if sources.contains(&Source::Settings) && !store.settings.is_empty() => Detail::Values,
            Election::ByPrimaries if sources.contains(&Source::Shards) => Detail::Members,
            _ if sources.contains(&Source::Stores) => Detail::Members,
            _ => return None,
        };
        Some((store, detail))
    })
}

/// Samples a store at the full rate until the interval is over.
pub(super) async fn follow(cue: Cue<'_>, store: &StoreFacts, detail: Detail) -> Result<(), Error> {
    let experiment = cue.stage.experiment;
    let count = |change: i32| *experiment.followed.lock().entry(store.name.clone()).or_default() += change;
    count(1);
    sample(experiment, store, detail).await?;
    cue.repeat(|| sample(experiment, store, detail)).await?;
    count(-1);
    Ok(())
}

/// Takes one sample of each replicated store that no interval follows.
pub(super) async fn of_others(experiment: &RunningExperiment<'_>) {
    let is_followed = |store: &StoreFacts| experiment.followed.lock().get(&store.name).is_some_and(|count| *count > 0);
    for store in experiment.recorder.facts.stores.iter().filter(|store| store.election.is_some()) {
        if !is_followed(store) {
            sample(experiment, store, Detail::Members).await.ok();
        }
    }
}

async fn sample(experiment: &RunningExperiment<'_>, store: &StoreFacts, detail: Detail) -> Result<(), Error> {
    let Some(entry) = experiment.ctx.overlay_contract().store(&store.name) else { return Ok(()) };
    let question =
        Question { detail, ..Question::new(Members::new(experiment.ctx, entry)?).through(&experiment.fleet) };
    let silent: Vec<String> = experiment.recorder.write(|recording| {
        let in_place = recording.faults.iter().filter(|fault| fault.healing_us.is_none());
        in_place.filter_map(|fault| Hit::new(recording, store, fault)).flat_map(|hit| hit.silent().to_vec()).collect()
    });
    let sample = question.without(&silent).sample().await;
    experiment.recorder.write(|recording| {
        // A sample that a later one has overtaken may have hung on a fault, and would put old news after new.
        let samples = recording.stores.entry(store.name.clone()).or_default();
        if samples.last().is_none_or(|last| last.asked_us <= sample.asked_us) {
            samples.push(sample);
        }
    });
    Ok(())
}
