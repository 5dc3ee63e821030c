//! Whether a CronJob has the settings that the contract promises.

use gauntlet_findings::finding::OtherValue;
use gauntlet_recording::{Check, CheckResult};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The actual value of one of the CronJob's settings, and the value that the contract promises.
#[derive(Serialize, Deserialize)]
pub struct Setting {
    pub check: Check,
    pub expected: Value,
    pub found: Value,
}

impl Setting {
    pub fn check(&self) -> CheckResult {
        let finding = OtherValue { expected: self.expected.to_string(), found: self.found.to_string() };
        if self.expected == self.found { self.check.passed(finding) } else { self.check.failed(finding) }
    }
}
