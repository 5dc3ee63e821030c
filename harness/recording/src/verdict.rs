//! The proofs and check results of one scenario, and the verdict that follows from them.
//!
//! Only [`Observations::judge`] can produce the verdict `passed`. It requires all of the following:
//!
//! - Every fault is proven to have taken effect, and to have been healed.
//! - Every fault has a clean *control*: the same load had no errors without the fault.
//! - At least one check passed, gave a warning, or failed as expected.
//!
//! If one of these is missing, the verdict is inconclusive, unless a failure has already been proven.

mod proven;

use crate::cause::Explanation;
use crate::check::{Check, CheckResult, Metric};
use crate::coverage::Coverage;
use crate::interval::FaultInterval;
use crate::proof::Proof;
use crate::search::{Found, Searched};
use gauntlet_findings::Outcome;
use gauntlet_findings::finding::Finding;
use gauntlet_model::capability::Capability;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The result of the control: the same load without the fault.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Control {
    #[default]
    NotRun,
    Clean {
        finding: Finding,
    },
    NotClean {
        /// The client whose history shows the problem, if there is one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        client: Option<String>,
        finding: Finding,
    },
}

impl Control {
    pub fn is_clean(&self) -> bool {
        matches!(self, Self::Clean { .. })
    }
}

impl From<Proof> for Control {
    fn from(proof: Proof) -> Self {
        match proof {
            Proof::Shown(finding) => Self::Clean { finding },
            Proof::Missing(finding) => Self::NotClean { client: None, finding },
        }
    }
}

/// One fault of a scenario: its kind, and a number that no other fault of the scenario has, such as
/// `crash-container-1`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct FaultId(String);

impl FaultId {
    pub fn new(kind: &str, number: usize) -> Self {
        Self(format!("{kind}-{number}"))
    }
}

impl fmt::Display for FaultId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A fault with the three proofs that it needs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct FaultRecord {
    pub id: FaultId,
    /// What the fault does and to what, in the imperative.
    pub description: String,
    /// When the fault was injected, in milliseconds since 1970.
    #[serde(default)]
    pub at_ms: u64,
    /// What the fault hit, and for how long.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub interval: Option<FaultInterval>,
    /// Proof that the fault took effect.
    pub effect: Proof,
    /// When the fault's healing began, in milliseconds since 1970. Absent if the scenario ended before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub healing_ms: Option<u64>,
    /// Proof that the fault is healed.
    pub healed: Proof,
    /// The same load without the fault was clean.
    pub control: Control,
}

impl FaultRecord {
    /// A fault record without proofs yet.
    pub fn new(id: FaultId, description: impl Into<String>, control: Control) -> Self {
        Self {
            id,
            description: description.into(),
            at_ms: 0,
            interval: None,
            healing_ms: None,
            effect: Proof::unchecked(),
            healed: Proof::unchecked(),
            control,
        }
    }

    fn missing_proofs(&self) -> impl Iterator<Item = Reason> + '_ {
        let claims = [
            (Claim::Effect, self.effect.is_shown()),
            (Claim::Healed, self.healed.is_shown()),
            (Claim::Control, self.control.is_clean()),
        ];
        let missing_proofs = claims.into_iter().filter(|(_, is_shown)| !is_shown);
        missing_proofs.map(|(claim, _)| Reason::Unproven { fault: self.id.clone(), claim })
    }
}

/// A claim that must be proven for every fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Claim {
    /// The fault took effect.
    Effect,
    Healed,
    /// The same load without the fault was clean.
    Control,
}

/// Everything that a scenario saw and that bears on its verdict.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Observations {
    pub faults: Vec<FaultRecord>,
    pub checks: Vec<CheckResult>,
    /// The scenario injects no fault by design: its checks decide alone.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub without_fault: bool,
    /// Metrics that belong to no check.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub metrics: Vec<Metric>,
    /// A required capability that the cluster turned out to lack at run time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lacking: Option<Capability>,
    /// Why the scenario does not apply to the deployment, if that is only known at run time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inapplicable: Option<Finding>,
    /// What is known of the causes of failed checks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub explanations: Vec<Explanation>,
    /// Errors that ended the scenario early, or left a fault in place. Earlier observations remain valid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<String>,
    /// What the scenario has tested of each workload.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub coverage: Vec<Coverage>,
    /// Set if these are the observations of a finding of a search.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub found: Option<Box<Found>>,
    /// Set if these are the observations of all rounds of a search together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub searched: Option<Box<Searched>>,
}

/// Proof that a verdict came from [`Observations::judge`]. The only other way to construct it is to deserialize a run's
/// events.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Passed {
    checks: usize,
}

/// A scenario's verdict.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::IntoStaticStr)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case", tag = "verdict")]
#[strum(serialize_all = "lowercase")]
pub enum Verdict {
    Passed(Passed),
    /// At least one check has failed, and the faults up to then were proven. A search fails with its findings.
    Failed,
    /// Neither a pass nor a failure could be established.
    Inconclusive {
        reasons: Vec<Reason>,
    },
    Skipped {
        reason: SkipReason,
    },
}

/// Why a verdict is inconclusive.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Reason {
    /// A claim about a fault has no proof; the fault's record says why.
    Unproven {
        fault: FaultId,
        claim: Claim,
    },
    /// No fault was injected, so nothing was tested.
    NoFault,
    NoCheck,
    /// No person has confirmed any of the promises that were checked.
    NothingConfirmed,
    /// A check whose outcome is inconclusive.
    Undecided {
        check: Check,
    },
    /// The scenario was asked for by its full name, and would have been skipped.
    NotRun {
        reason: SkipReason,
    },
    /// An error kept Gauntlet from doing its work.
    Error {
        message: String,
    },
}

/// Why a scenario did not run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum SkipReason {
    /// The deployment does not have what the scenario is about.
    NotApplicable { cause: Finding },
    /// All checks were skipped, for these reasons.
    AllChecksSkipped { reasons: Vec<Finding> },
    /// The provider's clusters cannot do what the scenario needs.
    MissingCapabilities { provider: String, capabilities: Vec<MissingCapability> },
    /// The cluster turned out to lack the capability at run time.
    Unsuited { capability: Capability },
    /// The run was set to stop at the first scenario that does not pass, and an earlier scenario did not pass.
    Stopped,
    /// The deployment did not start; the first scenario's result has the details.
    NotStarted,
    /// The scenario would not have ended within the time of `--budget`.
    OverBudget,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct MissingCapability {
    pub capability: Capability,
    /// The provider's explanation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
}

impl Verdict {
    /// An inconclusive verdict caused by an error.
    pub fn error(message: impl Into<String>) -> Self {
        Self::Inconclusive { reasons: vec![Reason::Error { message: message.into() }] }
    }

    /// Adjusts the verdict of a scenario that the user selected by its full name: a skip becomes inconclusive, because
    /// the user expects that scenario to run. A skip that follows from an earlier failure is kept, because that failure
    /// already keeps the run from passing.
    #[must_use]
    pub fn required(self) -> Self {
        match self {
            Self::Skipped { reason: SkipReason::Stopped | SkipReason::NotStarted } => self,
            Self::Skipped { reason } => Self::Inconclusive { reasons: vec![Reason::NotRun { reason }] },
            other => other,
        }
    }

    /// One word, as tables and reports show it.
    pub fn word(&self) -> &'static str {
        self.into()
    }

    /// Errors that kept Gauntlet from judging.
    pub fn errors(&self) -> Vec<Reason> {
        let Self::Inconclusive { reasons } = self else { return vec![] };
        reasons.iter().filter(|reason| matches!(reason, Reason::Error { .. })).cloned().collect()
    }
}

impl Observations {
    /// Derives the verdict from these observations alone.
    pub fn judge(&self) -> Verdict {
        if self.checks.iter().any(|result| self.is_proven_failure(result)) {
            return Verdict::Failed;
        }
        if !self.errors.is_empty() {
            return Verdict::Inconclusive { reasons: self.unproven() };
        }
        let is_failed = self.checks.iter().any(CheckResult::is_failed);
        if let Some(capability) = self.lacking
            && !is_failed
        {
            return Verdict::Skipped { reason: SkipReason::Unsuited { capability } };
        }
        if let Some(cause) = &self.inapplicable
            && !is_failed
            && self.faults.is_empty()
        {
            return Verdict::Skipped { reason: SkipReason::NotApplicable { cause: cause.clone() } };
        }
        let judged = || self.checks.iter().filter(|result| result.confirmed_outcome() != Some(Outcome::Skipped));
        let is_nothing_judged = judged().next().is_none();
        if is_nothing_judged && !self.checks.is_empty() && self.faults.is_empty() {
            return Verdict::Skipped { reason: self.skip_reason() };
        }
        let mut reasons = self.unproven();
        if self.faults.is_empty() && !self.without_fault {
            reasons.push(Reason::NoFault);
        }
        let confirmed = judged().filter(|result| !result.is_unconfirmed()).count();
        if is_nothing_judged {
            reasons.push(Reason::NoCheck);
        } else if confirmed == 0 {
            reasons.push(Reason::NothingConfirmed);
        }
        let inconclusive = self.checks.iter().filter(|result| result.outcome == Outcome::Inconclusive);
        reasons.extend(inconclusive.map(|result| Reason::Undecided { check: result.check.clone() }));
        let checks = self.checks.iter().filter(|result| result.outcome == Outcome::Passed).count();
        if reasons.is_empty() { Verdict::Passed(Passed { checks }) } else { Verdict::Inconclusive { reasons } }
    }

    /// Collects the distinct reasons of the checks, for a scenario in which every check was skipped.
    fn skip_reason(&self) -> SkipReason {
        let mut reasons = Vec::new();
        for result in &self.checks {
            if !reasons.contains(&result.finding) {
                reasons.push(result.finding.clone());
            }
        }
        SkipReason::AllChecksSkipped { reasons }
    }

    /// Returns the scenario's errors, or the missing proofs of its faults if there are no errors. After an error,
    /// missing proofs are only a consequence of that error, so they are not listed.
    pub fn unproven(&self) -> Vec<Reason> {
        if self.errors.is_empty() {
            return self.faults.iter().flat_map(FaultRecord::missing_proofs).collect();
        }
        self.errors.iter().map(|message| Reason::Error { message: message.clone() }).collect()
    }

    /// Returns the metrics of the checks together with the scenario's own, with one entry for each metric name and
    /// subject.
    pub fn all_metrics(&self) -> Vec<Metric> {
        crate::check::metrics(&self.checks, &self.metrics)
    }
}

#[cfg(test)]
#[path = "verdict_tests.rs"]
mod tests;
