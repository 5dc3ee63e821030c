//! A scenario that consists of trials, each planned with what the earlier ones have shown, as a search does.
//!
//! A trial runs as any scenario, but its verdict goes to the scenario's [`Trials`] and not to the run. Only the trials
//! that are reported get a place in the reports, and the files of the others are removed.

use crate::folder::Folder;
use crate::plan::Planned;
use crate::shared::Shared;
use gauntlet_core::event::Event;
use gauntlet_core::search::Status;
use gauntlet_core::{Observations, Verdict};

/// Plans the trials of a scenario, one at a time. What a trial does is the scenario's [plan](crate::Scenario::plan).
pub trait Trials: Sync {
    /// Makes the next trial the current one, and returns the progress so far. `None` ends the scenario.
    fn advance(&self) -> Option<Status>;

    /// What the current trial does, in one sentence.
    fn purpose(&self) -> String;

    /// Takes the result of the current trial.
    fn learn(&self, trial: Trial) -> Vec<Decision>;

    /// Decides on the trials that are still kept, and judges the scenario as a whole.
    /// `error` is why it has ended early, if it has.
    fn conclude(&self, error: Option<String>) -> (Vec<Decision>, Verdict, Observations);
}

/// A trial that has ended.
#[derive(Debug, Clone)]
pub struct Trial {
    pub name: String,
    pub verdict: Verdict,
    pub observations: Observations,
    pub took_ms: u64,
    /// Folder of the diagnostics, relative to the run's folder.
    pub diagnostics: Option<String>,
}

/// What becomes of a trial. Until that is decided, it is kept.
#[derive(Debug)]
pub enum Decision {
    /// The trial with this name leaves no trace but its events.
    Discard(String),
    /// The trial is a result of the run. `schedule` is the text of the file that its observations name.
    Report { trial: Box<Trial>, schedule: Option<String> },
}

/// Hands a trial that has ended to its scenario.
pub(crate) fn finish(shared: &Shared, planned: &Planned, trials: &dyn Trials, trial: Trial) {
    let Trial { name, verdict, took_ms, .. } = trial.clone();
    // The end of the run says nothing about the trial that it has broken off.
    let is_void = shared.why_ended().is_some() && verdict != Verdict::Failed;
    shared.emitter.emit(Event::TrialFinished { scenario: name.clone(), verdict, took_ms });
    let decisions = if is_void { vec![Decision::Discard(name)] } else { trials.learn(trial) };
    decisions.into_iter().for_each(|decision| carry_out(shared, planned, decision));
}

pub(crate) fn carry_out(shared: &Shared, planned: &Planned, decision: Decision) {
    match decision {
        Decision::Discard(scenario) => {
            shared.collector.discard(&Folder::diagnostics(&scenario));
            // It does not exist if the deployment did not start.
            let _ = std::fs::remove_dir_all(shared.options.folder.scenario(&scenario));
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
        let path = options.folder.path().join(&found.file);
        match std::fs::write(&path, options.redactor.lines(&text)) {
            Ok(()) => rerun = options.rerun.schedule(&path, planned.repetition_seed(options.seed)),
            Err(error) => observations.errors.push(format!("cannot write {}: {error}", path.display())),
        }
    }
    shared.judged(&name, verdict.clone(), &[]);
    shared.emitter.emit(Event::ScenarioFinished { scenario: name, verdict, observations, took_ms, rerun, diagnostics });
}
