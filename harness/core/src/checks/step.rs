//! The check of an action that either succeeds or says why it has not, such as a command or a rollback.

use crate::check::{Check, CheckResult, Metric};
use crate::finding::{AsExpected, Finding};
use serde::{Deserialize, Serialize};

/// How an action has ended.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StepResult {
    pub check: Check,
    /// `None` if it has succeeded.
    pub failure: Option<Finding>,
    /// Its duration, which is reported only if it has succeeded.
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
