//! What a finding means for the check that made it.

use serde::{Deserialize, Serialize};

/// The outcome of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    Passed,
    Failed,
    /// Probably a failure. It is reported and decides nothing; a run with `--strict` records it as a failure.
    Warning,
    /// The outcome could not be determined.
    Inconclusive,
    /// No person has confirmed the promise, so what was seen is reported and decides nothing.
    Unconfirmed,
    /// Failed, as expected. It decides nothing.
    ExpectedFailure,
    /// A stub ran, and only the real program could decide: it is reported and decides nothing.
    Skipped,
}
