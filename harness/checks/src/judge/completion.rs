//! Checks that accepted jobs succeed while pods are only shut down gracefully. No other check notices a job that ends
//! in a failed state: the job is not lost, and the request that submitted it succeeded.

use super::outages::{StoreOutages, Tolerable};
use super::{Judgement, SETTLES_WITHIN_US};
use gauntlet_findings::duration::micros;
use gauntlet_findings::findings;
use gauntlet_findings::words::plural;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::checkers::jobs::JobsNotDone;
use gauntlet_recording::interval::{Impact, Target};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

check_kinds! {
    pub JOBS_DONE = "jobs-done", "jobs are accepted and completed in time",
        "{subject} does not complete jobs: {finding}";
}

findings! {
    FailedJobsTolerated { failed: usize } = "failed-jobs-tolerated"
        => format!("{} ended as failed, which is tolerated during the fault", plural(*failed, "job"));
}

/// The share of jobs that may fail, because a pod may be in the middle of some jobs when it is stopped.
const INTERRUPTED_PERCENT: usize = 5;

/// Checks that the jobs of a pipeline end in the state that means success.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Completion {
    /// The check from which the result takes its promise and subject.
    pub check: Check,
    pub client: String,
    pub done_state: String,
    pub done_within: Duration,
}

impl Completion {
    /// Checks `jobs`, each given as its time of acceptance and its final state. `None` if all have succeeded.
    pub(super) fn check(&self, judgement: &Judgement, jobs: &[(u64, &str)]) -> Option<CheckResult> {
        let has_failed = |job: &&(u64, &str)| !job.1.eq_ignore_ascii_case(&self.done_state);
        let windows = self.graceful_shutdown_windows(judgement);
        let judged = || jobs.iter().filter(|(at_us, _)| windows.iter().any(|window| window.contains(*at_us)));
        let check = self.check.named(JOBS_DONE);
        if judged().filter(has_failed).count() * 100 <= judged().count() * INTERRUPTED_PERCENT {
            let failed = jobs.iter().filter(has_failed).count();
            return (failed > 0).then(|| check.skipped(FailedJobsTolerated { failed }));
        }
        let mut states = BTreeMap::<String, u64>::new();
        judged().filter(has_failed).for_each(|(_, state)| *states.entry((*state).to_owned()).or_default() += 1);
        let first_us = judged().filter(has_failed).map(|(at_us, _)| *at_us).min()?;
        Some(
            check.failed(JobsNotDone { of: judged().count() as u64, states, late: 0, limit_us: 0 }).at(first_us / 1000),
        )
    }

    /// Returns the windows in which accepted jobs must succeed. These are the times of graceful shutdowns, without the
    /// times in which a job could also meet an abrupt fault or a tolerated outage. Faults on all workloads are
    /// considered, since any workload may take part in a job.
    fn graceful_shutdown_windows(&self, judgement: &Judgement) -> Vec<TimeWindow> {
        let targets = || judgement.faults.iter().flat_map(|fault| &fault.targets);
        let window_until_settled = |target: &Target| target.window.widened(0, SETTLES_WITHIN_US);
        let downtimes = judgement.tolerated_outages(
            &targets().map(Target::key).collect(),
            Tolerable::Failover,
            &StoreOutages::new(),
        );
        let abrupt = targets().filter(|target| target.impact != Impact::Stopped).map(window_until_settled);
        let tolerated = downtimes.iter().map(|tolerated_outage| tolerated_outage.window).chain(abrupt);
        let tolerated: Vec<TimeWindow> = tolerated.map(|window| window.widened(micros(self.done_within), 0)).collect();
        targets().flat_map(|target| window_until_settled(target).without(&tolerated)).collect()
    }
}
