//! The check of a single action, such as a command or a rollback, that either succeeds or fails with a reason.

use gauntlet_findings::finding::{AsExpected, Finding};
use gauntlet_recording::check::{Check, CheckResult, Metric};
use serde::{Deserialize, Serialize};

/// The recorded outcome of an action.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StepResult {
    pub check: Check,
    /// Why the action failed; `None` if it succeeded.
    pub failure: Option<Finding>,
    /// The action's duration, which is reported only if the action succeeded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub took: Option<Metric>,
}

impl StepResult {
    pub fn new(check: Check, failure: Option<Finding>) -> Self {
        Self { check, failure, took: None }
    }

    pub fn check(&self) -> CheckResult {
        match &self.failure {
            None => self.took.iter().cloned().fold(self.check.passed(AsExpected), CheckResult::with),
            Some(finding) => self.check.failed(finding.clone()),
        }
    }
}
