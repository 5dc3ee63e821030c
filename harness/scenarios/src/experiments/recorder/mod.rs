//! Keeps the recording of an experiment, and asks checks about it.
//!
//! - `states`: reduces the cluster's objects to the states that checks read
//! - `asking`: asks checks until they are decided, and records their results

mod asking;
mod states;
#[cfg(test)]
mod tests;

pub use asking::Decided;

use gauntlet_checks::disruption::DrainStart;
use gauntlet_checks::experiment::facts::Facts;
use gauntlet_checks::experiment::recording::{Interval, Observed, Recording, Recovery};
use gauntlet_checks::experiment::terms::Terms;
use gauntlet_checks::experiment::{Reader, quorums};
use gauntlet_cluster::clock::now_us;
use gauntlet_engine::ScenarioContext;
use gauntlet_engine::histories::ClientHistories;
use gauntlet_model::Situation;
use parking_lot::Mutex;

pub struct Recorder<'a> {
    ctx: &'a ScenarioContext,
    pub facts: Facts<'a>,
    recording: Mutex<Recording>,
    /// The histories of clients that samplers have run.
    pub histories: Mutex<ClientHistories>,
    questions: Mutex<Vec<asking::Question>>,
    /// Whether the experiment is part of Gauntlet, so that the user has not chosen its checks.
    pub is_built_in: bool,
}

impl<'a> Recorder<'a> {
    pub fn new(ctx: &'a ScenarioContext, facts: Facts<'a>) -> Self {
        let recording = Mutex::default();
        Self { ctx, facts, recording, histories: Mutex::default(), questions: Mutex::default(), is_built_in: false }
    }

    /// Records every change of the cluster until `work` has ended.
    pub async fn beside<T>(&self, work: impl Future<Output = T>) -> T {
        let mut changes = self.ctx.view().changes();
        let mut work = std::pin::pin!(work);
        loop {
            changes.mark_unchanged();
            self.sample_cluster();
            tokio::select! {
                Ok(()) = changes.changed() => {}
                ended = &mut work => return ended,
            }
        }
    }

    pub fn sample_cluster(&self) {
        let state = states::current(self.ctx);
        self.recording.lock().add(state);
    }

    /// Begins an interval, and returns its index.
    pub fn begin(&self, terms: Terms) -> usize {
        self.sample_cluster();
        self.write(|recording| {
            recording.intervals.push(Interval::new(terms, now_us()));
            recording.intervals.len() - 1
        })
    }

    /// Notes that all faults of the interval are healed.
    pub fn healed(&self, interval: usize) {
        self.write(|recording| recording.intervals[interval].healed_us = Some(now_us()));
    }

    /// Notes that the wait for the recovery has ended.
    pub fn recovered(&self, interval: usize, has_recovered: bool) {
        self.sample_cluster();
        let recovery = Recovery { at_us: now_us(), has_recovered };
        self.write(|recording| recording.intervals[interval].recovery = Some(recovery));
    }

    /// Notes that a series of evictions begins.
    pub fn evicting(&self, what: Situation) {
        self.write(|recording| recording.drains.push(DrainStart { at_us: now_us(), what }));
    }

    pub fn write<T>(&self, change: impl FnOnce(&mut Recording) -> T) -> T {
        change(&mut self.recording.lock())
    }

    pub fn observe(&self, interval: usize, change: impl FnOnce(&mut Observed)) {
        self.write(|recording| change(&mut recording.intervals[interval].observed));
    }

    pub fn read<T>(&self, interval: usize, look: impl FnOnce(&Reader<'_>) -> T) -> T {
        self.read_with(interval, None, look)
    }

    fn read_with<T>(
        &self,
        interval: usize,
        histories: Option<&ClientHistories>,
        look: impl FnOnce(&Reader<'_>) -> T,
    ) -> T {
        let recording = self.recording.lock();
        let interval = &recording.intervals[interval];
        look(&Reader { facts: &self.facts, recording: &recording, interval, histories, now_us: now_us() })
    }

    /// Describes a quorum that an eviction has broken, if there is one.
    pub fn lost_quorum(&self) -> Option<String> {
        quorums::lost_quorum(&self.facts, &self.recording.lock())
    }
}
