//! The exit codes that scripts rely on.

use serde::{Deserialize, Serialize};

/// The exit codes of `gauntlet`. The numbers are part of the interface.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum ExitCode {
    /// Every scenario passed or was skipped with a reason.
    Passed = 0,
    /// At least one check failed.
    Failed = 1,
    /// Invalid input: nothing was started.
    BadInput = 2,
    /// Nothing was shown to fail, but not everything could be judged.
    Inconclusive = 3,
    /// Stopped by the user, after cleaning up.
    Interrupted = 130,
}

impl ExitCode {
    pub fn code(self) -> u8 {
        self as u8
    }
}
