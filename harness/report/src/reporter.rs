//! Feeds events to all reporters while a run is in progress. The reporters share one run model.

use crate::model::RunModel;
use gauntlet_recording::event::{Consumer, Record};
use std::path::PathBuf;

/// Produces one report.
pub trait Reporter: Send {
    /// Handles an event as it happens. `run` already includes it.
    fn event(&mut self, _record: &Record, _run: &RunModel) {}

    /// Called once after the last event.
    fn finish(&mut self, run: &RunModel) -> Result<(), String>;
}

/// A function is a report that needs only the finished run.
impl<F: FnMut(&RunModel) -> Result<(), String> + Send> Reporter for F {
    fn finish(&mut self, run: &RunModel) -> Result<(), String> {
        self(run)
    }
}

/// Writes a file when the run has finished.
pub fn to_file(path: PathBuf, render: impl Fn(&RunModel) -> Result<String, String> + Send) -> impl Reporter {
    move |run: &RunModel| -> Result<(), String> {
        std::fs::write(&path, render(run)?).map_err(|error| format!("cannot write {}: {error}", path.display()))
    }
}

/// All reports of a run.
#[derive(Default)]
pub struct Reporters {
    run: RunModel,
    reporters: Vec<Box<dyn Reporter>>,
}

impl Reporters {
    pub fn new(reporters: Vec<Box<dyn Reporter>>) -> Self {
        Self { run: RunModel::default(), reporters }
    }
}

impl Consumer for Reporters {
    fn consume(&mut self, record: &Record) {
        self.run.add(record);
        for reporter in &mut self.reporters {
            reporter.event(record, &self.run);
        }
    }

    /// Finishes every report, even if one fails.
    fn finish(&mut self) -> Result<(), String> {
        let errors = self.reporters.iter_mut().filter_map(|reporter| reporter.finish(&self.run).err());
        let errors: Vec<String> = errors.collect();
        if errors.is_empty() { Ok(()) } else { Err(errors.join("; ")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_recording::Event;
    use std::sync::{Arc, Mutex};

    struct Full(Arc<Mutex<u32>>);

    impl Reporter for Full {
        fn event(&mut self, _: &Record, run: &RunModel) {
            assert!(run.interrupted, "the model is ahead of the reports");
        }

        fn finish(&mut self, _: &RunModel) -> Result<(), String> {
            *self.0.lock().unwrap() += 1;
            Err("no space left".to_owned())
        }
    }

    #[test]
    fn every_report_is_finished_even_if_one_fails() {
        let finished = Arc::new(Mutex::new(0));
        let mut reporters = Reporters::new(vec![Box::new(Full(finished.clone())), Box::new(Full(finished.clone()))]);
        reporters.consume(&Record::new(1, Event::Interrupted));
        assert_eq!(reporters.finish(), Err("no space left; no space left".to_owned()));
        assert_eq!(*finished.lock().unwrap(), 2);
    }
}
