//! Whether a job runs again after its worker was killed.

use gauntlet_findings::findings;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::checkers::job_runs::InterruptedJobs;
use gauntlet_histories::history::History;
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};

check_kinds! {
    pub INTERRUPTED_RUNS_REPEATED = "interrupted-runs-repeated", "a job is run again after its worker is killed";
}

findings! {
    JobsInterrupted { jobs: InterruptedJobs } = "jobs-interrupted"
        => interrupted_jobs(jobs)
        => "{finding}";
    RunsNotReported = "runs-not-reported"
        => "the status of jobs has no `runs`, which would show that a kill interrupted one";
}

#[derive(Serialize, Deserialize)]
pub struct InterruptedRuns {
    pub check: Check,
    pub client: String,
    pub kills: Vec<TimeWindow>,
    pub done_state: String,
}

impl InterruptedRuns {
    /// `None` if the system does not report runs.
    pub fn jobs(&self, history: Option<&History>) -> Option<InterruptedJobs> {
        let mut jobs = InterruptedJobs::default();
        jobs.add_history(history?, &self.kills, &self.done_state).then_some(jobs)
    }

    pub fn check(&self, history: Option<&History>) -> CheckResult {
        match self.jobs(history) {
            Some(jobs) => self.check.with_outcome(jobs.outcome(), JobsInterrupted { jobs }),
            None => self.check.skipped(RunsNotReported),
        }
    }
}

fn interrupted_jobs(interrupted: &InterruptedJobs) -> String {
    let groups = [
        (interrupted.repeated, "ran again"),
        (interrupted.failed, "failed without another run"),
        (interrupted.skipped, "reported success without another run"),
        (interrupted.unfinished, "did not finish"),
    ];
    let parts: Vec<String> = groups.iter().filter(|(n, _)| *n > 0).map(|(n, what)| format!("{n} {what}")).collect();
    if parts.is_empty() {
        return "no kill interrupted a run".to_owned();
    }
    format!("of the jobs that a kill interrupted, {}", parts.join(", "))
}
