//! Hands a fleet's histories to the judge when the fleet finishes, so that no scenario can leave a history unchecked.
//! The *judge* (`checks/src/judge/`) decides which outages and losses are tolerated.
//!
//! - `data`: what each client wrote, and what its store tolerates
//! - `demands`: the limits of each client's requests
//! - `servers`: which workloads answer a client, and which other workloads they call
//! - `measurements`: metrics of requests that no check covers

mod data;
mod demands;
mod measurements;
mod servers;

pub(super) use data::{is_cache, may_lose_all, promise_to_recover};
pub(super) use servers::is_of_store;

use super::period::{BETWEEN_FAULTS, PLANNED_STEPS, Period};
use super::{Fleet, Histories};
use gauntlet_checks::judge::Judgement;
use gauntlet_cluster::clock::now_us;
use gauntlet_findings::Error;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_model::Situation;
use gauntlet_recording::CheckResult;
use gauntlet_recording::interval::FaultInterval;

impl Fleet<'_> {
    /// Stops the load, lets every client read its data back, and saves and judges the histories.
    /// They are returned for the checks that a scenario adds.
    ///
    /// # Errors
    /// A history could not be fetched. Failed read-backs are recorded in the history instead.
    pub async fn finish(self) -> Result<Histories, Error> {
        let mut histories = self.collect().await?;
        histories.is_failed = self.judge(&histories).await.iter().any(CheckResult::is_failed);
        self.close().await.map(|()| histories)
    }

    async fn judge(&self, histories: &Histories) -> Vec<CheckResult> {
        let ctx = self.ctx;
        let all_faults = ctx.fault_intervals();
        let situation = all_faults.is_empty().then_some(Situation::NoFault);
        let faults = active_since(all_faults, self.started_us);
        let periods = if situation.is_none() { self.state().periods.clone() } else { vec![] };
        let mut judgement = Judgement {
            situations: periods.iter().map(|period| (period.from_us, period.situation.clone())).collect(),
            writers: data::writers(ctx, self, histories, &faults, situation.as_ref()),
            faults,
            ..Judgement::default()
        };
        if !judgement.faults.is_empty() {
            judgement.workloads = servers::roles(ctx).await;
            judgement.completions = data::completions(ctx, &self.clients());
            let parts = self.disturbed_parts(&periods, &judgement.faults);
            judgement.demands = parts.iter().flat_map(|part| part.demands(self)).collect();
            judgement.demands.iter().for_each(|demand| measurements::report(ctx, histories, demand));
        }
        if !ctx.judges_availability() {
            judgement.demands.clear();
        }
        if judgement.clients().is_empty() {
            return vec![];
        }
        histories.check(ctx, judgement).results
    }

    /// Divides the time since the first fault into periods, and returns those whose limits must be checked: periods in
    /// which a fault began, and steps of a user's test that have limits. The time from the first fault to the first
    /// period that the scenario has named is a period too.
    fn disturbed_parts<'p>(&self, periods: &'p [Period], faults: &'p [FaultInterval]) -> Vec<demands::Part<'p>> {
        let stopped_us = self.stopped_us.get().copied().unwrap_or_else(now_us);
        let unnamed_start = faults.first().map(|fault| (fault.window.from_us, None));
        let named_starts = periods.iter().map(|period| (period.from_us, Some(period)));
        let starts: Vec<_> = unnamed_start.into_iter().chain(named_starts).collect();
        let ends = starts.iter().skip(1).map(|(from_us, _)| stopped_us.min(*from_us)).chain([stopped_us]);
        let parts = starts.iter().zip(ends).map(|(&(from_us, period), to_us)| {
            let window = TimeWindow { from_us, to_us };
            let faults = faults.iter().filter(|fault| window.contains(fault.window.from_us)).collect();
            demands::Part { period, window, faults }
        });
        let has_limits = |part: &demands::Part<'_>| match part.period {
            Some(period) if period.situation == BETWEEN_FAULTS => !period.limits.is_empty(),
            Some(period) if period.situation == PLANNED_STEPS => true,
            _ => !part.faults.is_empty(),
        };
        parts.filter(has_limits).collect()
    }
}

/// Returns the faults that were still active at `started_us` or later. Each fault keeps only the targets that were
/// still affected by then.
fn active_since(mut faults: Vec<FaultInterval>, started_us: u64) -> Vec<FaultInterval> {
    faults.retain(|fault| fault.window.to_us >= started_us);
    faults.iter_mut().for_each(|fault| fault.targets.retain(|target| target.window.to_us >= started_us));
    faults
}
