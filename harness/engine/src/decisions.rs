//! Reports or discards each of a scenario's [trials](crate::trials), as the scenario decides. A trial is one of the
//! experiments that a scenario such as a search runs.

use crate::plan::Planned;
use crate::shared::Shared;
use crate::trials::{Decision, Trial, Trials};
use gauntlet_recording::Verdict;
use gauntlet_recording::event::Event;

/// Passes the result of a finished trial to its scenario.
pub(crate) fn hand_over(shared: &Shared, planned: &Planned, trials: &dyn Trials, trial: Trial) {
    let Trial { name, verdict, took_ms, .. } = trial.clone();
    // A trial that was aborted by the end of the run has no meaningful verdict, unless it had already failed.
    let was_aborted = shared.why_ended().is_some() && verdict != Verdict::Failed;
    shared.emitter.emit(Event::TrialFinished { scenario: name.clone(), verdict, took_ms });
    let decisions = if was_aborted { vec![Decision::Discard(name)] } else { trials.learn(trial) };
    decisions.into_iter().for_each(|decision| carry_out(shared, planned, decision));
}

pub(crate) fn carry_out(shared: &Shared, planned: &Planned, decision: Decision) {
    match decision {
        Decision::Discard(scenario) => {
            shared.discard_files(&scenario);
            shared.emitter.emit(Event::TrialDiscarded { scenario });
        }
        Decision::Report { trial, schedule } => report(shared, planned, *trial, schedule),
    }
}

fn report(shared: &Shared, planned: &Planned, trial: Trial, schedule: Option<String>) {
    let Trial { name, verdict, mut observations, took_ms, diagnostics } = trial;
    let options = &shared.options;
    let mut rerun = options.rerun.run(options.seed);
    if let Some((found, text)) = observations.found.as_ref().zip(schedule) {
        let path = options.directory.path().join(&found.file);
        match std::fs::write(&path, options.redactor.lines(&text)) {
            Ok(()) => rerun = options.rerun.schedule(&path, planned.repetition_seed(options.seed)),
            Err(error) => observations.errors.push(format!("cannot write {}: {error}", path.display())),
        }
    }
    shared.judged(&name, verdict.clone());
    shared.emitter.emit(Event::ScenarioFinished { scenario: name, verdict, observations, took_ms, rerun, diagnostics });
}
