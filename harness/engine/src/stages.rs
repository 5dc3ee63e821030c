//! Reports the stages of a run, and the progress of what is awaited, as events.

use crate::bus::Emitter;
use gauntlet_cluster::Progress;
use gauntlet_findings::Error;
use gauntlet_recording::event::{Event, Stage};
use gauntlet_recording::timeline::Action;
use std::time::{Duration, Instant};

impl Emitter {
    /// Runs `work`, and emits the start and the finish of its stage.
    ///
    /// # Errors
    /// The error of `work`, which is also emitted as an event.
    pub(crate) async fn stage<T>(
        &self,
        stage: Stage,
        detail: impl Into<String>,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let started = Instant::now();
        self.emit(Event::StageStarted { stage, detail: detail.into() });
        let value = work.await.inspect_err(|error| self.error(stage, error))?;
        self.emit(Event::StageFinished { stage, took_ms: elapsed_ms(started) });
        Ok(value)
    }
}

pub(crate) fn elapsed_ms(started: Instant) -> u64 {
    u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX)
}

impl Progress for Emitter {
    fn waiting(&self, what: &str, last_seen: &str, waited: Duration, deadline: Duration) {
        let ms = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        self.emit(Event::Waiting {
            scenario: self.scenario.clone(),
            what: what.to_owned(),
            last_seen: last_seen.to_owned(),
            waited_ms: ms(waited),
            deadline_ms: ms(deadline),
        });
    }

    fn note(&self, text: &str) {
        Emitter::note(self, text);
    }

    fn acted(&self, action: &Action) {
        self.emit(Event::Action { scenario: self.scenario.clone(), action: action.clone() });
    }
}
