//! Samples the status of stores.

use super::Cue;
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

pub(super) async fn follow(cue: Cue<'_>, store: &StoreFacts, detail: Detail) -> Result<(), Error> {
    let experiment = cue.stage.experiment;
    let mut entries = experiment.ctx.overlay_contract().stores();
    let Some(entry) = entries.find(|entry| entry.name.value == store.name) else { return Ok(()) };
    let question =
        Question { detail, ..Question::new(Members::new(experiment.ctx, entry)?).through(&experiment.fleet) };
    let sample = async || {
        let silent: Vec<String> = cue.stage.read(|reader| {
            let in_place = reader.faults().filter(|fault| fault.healing_us.is_none());
            in_place
                .filter_map(|fault| Hit::new(reader.recording, store, fault))
                .flat_map(|hit| hit.silent().to_vec())
                .collect()
        });
        let sample = question.without(&silent).sample().await;
        experiment.recorder.write(|recording| recording.stores.entry(store.name.clone()).or_default().push(sample));
        Ok(())
    };
    sample().await?;
    cue.repeat(sample).await
}
