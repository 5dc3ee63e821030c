//! Proofs that a fault took effect, that it was healed, or that the clients had no errors before it was injected.

use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_findings::words::seconds;
use serde::{Deserialize, Serialize};
use std::fmt;

findings! {
    NotChecked = "not-checked" => "never checked";
    pub NotRecorded = "not-recorded" => "the state before the fault was not recorded";
    #[derive(Deserialize)]
    pub WaitedInVain { awaited: String, after_us: u64, last_seen: String } = "waited-in-vain"
        => format!("waited {} for {awaited}; last seen: {last_seen}", seconds(*after_us));
}

/// What was observed in support of a claim about a fault, or why it could not be shown.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Proof {
    Shown(Finding),
    Missing(Finding),
}

impl Proof {
    /// The initial state of every proof: not checked yet.
    pub fn unchecked() -> Self {
        Self::Missing(NotChecked.into())
    }

    pub fn is_shown(&self) -> bool {
        matches!(self, Self::Shown(_))
    }
}

impl From<Result<Finding, Finding>> for Proof {
    fn from(observed: Result<Finding, Finding>) -> Self {
        observed.map_or_else(Self::Missing, Self::Shown)
    }
}

impl fmt::Display for Proof {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Shown(finding) | Self::Missing(finding)) = self;
        finding.fmt(f)
    }
}
