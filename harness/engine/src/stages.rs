//! Reports the stages of a run, and the progress of what is awaited, as events.

use crate::bus::Emitter;
use gauntlet_cluster::Progress;
use gauntlet_findings::Error;
use gauntlet_recording::event::{Event, Stage};
use gauntlet_recording::timeline::Action;
use std::time::{Duration, Instant};

/// Emits the start, finish and error events of stages.
pub struct Stages<'a> {
    pub emitter: &'a Emitter,
}

impl Stages<'_> {
    /// # Errors
    /// The error of `work`, which is also emitted as an event.
    pub async fn stage<T>(
        &self,
        stage: Stage,
        detail: impl Into<String>,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let started = Instant::now();
        self.emitter.emit(Event::StageStarted { stage, detail: detail.into() });
        match work.await {
            Ok(value) => {
                self.emitter.emit(Event::StageFinished { stage, took_ms: elapsed_ms(started) });
                Ok(value)
            }
            Err(error) => {
                let message = error.message.clone();
                let hints = error.hints.clone();
                self.emitter.emit(Event::Error { stage, message, hints });
                Err(error)
            }
        }
    }
}

pub(crate) fn elapsed_ms(started: Instant) -> u64 {
    u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX)
}

/// Emits progress reports as events.
pub(crate) struct EventProgress {
    pub emitter: Emitter,
    pub scenario: Option<String>,
}

impl Progress for EventProgress {
    fn waiting(&self, what: &str, last_seen: &str, waited: Duration, deadline: Duration) {
        let ms = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        self.emitter.emit(Event::Waiting {
            scenario: self.scenario.clone(),
            what: what.to_owned(),
            last_seen: last_seen.to_owned(),
            waited_ms: ms(waited),
            deadline_ms: ms(deadline),
        });
    }

    fn note(&self, text: &str) {
        self.emitter.emit(Event::Note { scenario: self.scenario.clone(), text: text.to_owned() });
    }

    fn acted(&self, action: &Action) {
        self.emitter.emit(Event::Action { scenario: self.scenario.clone(), action: action.clone() });
    }
}
