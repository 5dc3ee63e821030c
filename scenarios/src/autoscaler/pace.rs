//! Whether autoscalers add pods as fast as the contract says, and no faster. Without such a promise nothing is checked:
//! that would only test the cluster's controller.

use super::target::{Target, merged, micros, timed_out};
use crate::workload::now_us;
use gauntlet_cluster::startup::Workload;
use gauntlet_cluster::view::View;
use gauntlet_core::scaling::is_disabled;
use gauntlet_core::scaling::up::{OffPace, ScaleUp};
use gauntlet_core::{Finding, names};
use gauntlet_engine::ScenarioContext;
use std::convert::Infallible;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// How many pods a workload was to have, and since when.
pub struct Course {
    began: Instant,
    steps: Mutex<Vec<(Duration, u32)>>,
}

impl Course {
    pub fn begin() -> Self {
        Self { began: Instant::now(), steps: Mutex::default() }
    }

    /// The time since it began.
    pub fn now(&self) -> Duration {
        self.began.elapsed()
    }

    /// Notes every change, for as long as it is polled. That begins before the load, since an autoscaler has added pods by the time that
    /// the load is proven.
    pub async fn follow(&self, view: &View, workload: Workload) -> Infallible {
        let mut changes = view.changes();
        loop {
            self.note(view, &workload);
            if changes.changed().await.is_err() {
                return std::future::pending().await;
            }
        }
    }

    fn note(&self, view: &View, workload: &Workload) {
        let wanted = workload.counts(&view.snapshot()).and_then(|(_, wanted)| u32::try_from(wanted).ok());
        let mut steps = self.steps();
        if let Some(wanted) = wanted.filter(|wanted| steps.last().is_none_or(|(_, last)| last != wanted)) {
            steps.push((self.now(), wanted));
        }
    }

    fn steps(&self) -> MutexGuard<'_, Vec<(Duration, u32)>> {
        self.steps.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records whether the pace up to now is the promised one. At the time `loaded` the autoscaler had seen the load.
    pub fn check_pace(&self, ctx: &ScenarioContext, target: &Target, loaded: Duration) {
        let promised = target.promised_rules(ctx.deployment(), "scaleUp");
        let Some((promise, rules)) = promised.filter(|(_, rules)| !is_disabled(rules)) else { return };
        let mut check = target.check(ctx, names::SCALE_UP_PACE);
        check.promise = promise.to_owned();
        self.note(ctx.view(), &target.workload());
        let rules = ScaleUp::of(&merged(&target.scale_up, rules));
        let (steps, most, now) = (self.steps().clone(), target.most.unsigned_abs(), self.now());
        ctx.record(match rules.judge(&steps, most, loaded, now) {
            // Its next step may still come in time. The check of the maximum says that nobody waited for it.
            None if steps.last().is_none_or(|(_, pods)| *pods < most) => return,
            None => check.held(Finding::AsExpected),
            Some(OffPace::TooFast { pods, allowed }) => check.broken(Finding::AddedTooFast { pods, allowed }),
            Some(OffPace::TooSlow { before, pods, due, after, at }) => {
                let at_ms = now_us().saturating_sub(micros(now - at)) / 1000;
                check.broken(timed_out(after, format!("from {before} to {pods}, promised {due}"))).at(at_ms)
            }
        });
    }
}
