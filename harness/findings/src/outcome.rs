//! What a finding means for the check that made it.

use serde::{Deserialize, Serialize};

/// The outcome of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    Passed,
    Failed,
    /// A probable defect. A warning is reported but does not affect the verdict; a run with `--strict` records it as a
    /// failure.
    Warning,
    /// The outcome could not be determined.
    Inconclusive,
    /// The check failed, but is listed as an expected failure, so it does not affect the verdict.
    ExpectedFailure,
    /// The check could not be applied, for example because a stub ran in place of the real program. It is reported but
    /// does not affect the verdict.
    Skipped,
}
