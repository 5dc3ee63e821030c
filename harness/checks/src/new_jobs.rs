//! Checks that new jobs succeed after a fault. The checks for lost and duplicated jobs accept any final state, so they
//! would pass even if every job failed.

use super::load::no_history;
use super::recovery::{FAILED_WITHOUT_FAULT_PERCENT, SAMPLE};
use gauntlet_findings::finding::AsExpected;
use gauntlet_histories::checkers::jobs::last_not_done;
use gauntlet_histories::checkers::sentences::Insufficient;
use gauntlet_histories::history::History;
use gauntlet_recording::check::{Check, CheckResult};
use serde::{Deserialize, Serialize};

/// Checks the last jobs of a history, which were accepted after a fault. A successful submission only shows that a job
/// was accepted, not that it ran.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewJobs {
    pub check: Check,
    pub client: String,
    pub done_state: String,
}

impl NewJobs {
    pub fn check(&self, history: Option<&History>) -> CheckResult {
        let Some(history) = history else { return self.check.inconclusive(no_history(&self.client)) };
        match last_not_done(history, &self.done_state, SAMPLE, FAILED_WITHOUT_FAULT_PERCENT) {
            None => self.check.passed(AsExpected),
            Some(finding) if finding.is::<Insufficient>() => self.check.inconclusive(finding),
            Some(finding) => self.check.failed(finding),
        }
    }
}
