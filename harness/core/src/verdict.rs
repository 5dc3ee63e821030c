//! Proofs and results of one scenario, and the verdict that follows from them.
//!
//! [`Observations::judge`] is the only way to `passed`: it wants every fault proven to have taken effect, proven to be
//! healed, and its load clean without it, and at least one check that held or whose failure is accepted. Whatever is missing
//! makes it inconclusive.

use crate::capability::Capability;
use crate::check::{Check, CheckResult, Metric, Outcome, Situation};
use crate::finding::{Finding, NotObserved};
use crate::proof::{Observed, Proof};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

/// What the same load came to without the fault.
#[derive(Debug, Clone, Default, PartialEq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Control {
    #[default]
    NotRun,
    Clean {
        finding: Finding,
    },
    NotClean {
        /// Whose history shows it, where it is one.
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
            Proof::Shown(Observed::Recorded(text)) => Self::Clean { finding: Finding::message(text) },
            Proof::Shown(observed) => Self::Clean { finding: Finding::Observed { observed: Box::new(observed) } },
            Proof::Missing(why) => Self::NotClean { client: None, finding: Finding::message(why) },
        }
    }
}

/// One fault of a scenario: its kind, and a number that no other fault of the scenario has, such as `hold-container-1`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, JsonSchema, Serialize, Deserialize)]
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
#[derive(Debug, Clone, PartialEq, JsonSchema, Serialize, Deserialize)]
pub struct FaultRecord {
    pub id: FaultId,
    /// What was done to what, as the fault says it: `kill cordum/cordum-redis-2 redis and keep it down`.
    pub description: String,
    /// The disturbance was really there.
    pub effect: Proof,
    /// The disturbance is really gone.
    pub healed: Proof,
    /// The same load without the fault was clean.
    pub control: Control,
}

impl FaultRecord {
    /// A fault of which nothing has been shown.
    pub fn new(id: FaultId, description: impl Into<String>, control: Control) -> Self {
        let (effect, healed) = (Proof::not_looked_at(), Proof::not_looked_at());
        Self { id, description: description.into(), effect, healed, control }
    }

    fn gaps(&self) -> impl Iterator<Item = Reason> + '_ {
        let claims = [
            (Claim::Effect, self.effect.is_shown()),
            (Claim::Healed, self.healed.is_shown()),
            (Claim::Control, self.control.is_clean()),
        ];
        let gaps = claims.into_iter().filter(|(_, is_shown)| !is_shown);
        gaps.map(|(claim, _)| Reason::Unproven { fault: self.id.clone(), claim })
    }
}

/// What has to be proven of every fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Claim {
    /// It took effect.
    Effect,
    Healed,
    /// The same load without it was clean.
    Control,
}

/// Everything that a scenario saw and that bears on its verdict.
#[derive(Debug, Clone, Default, PartialEq, JsonSchema, Serialize, Deserialize)]
pub struct Observations {
    pub faults: Vec<FaultRecord>,
    pub checks: Vec<CheckResult>,
    /// The scenario injects no fault by design: its checks decide alone.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub without_fault: bool,
    /// Metrics that belong to no check.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub metrics: Vec<Metric>,
    /// Ids of expectations that were looked at and are switched off: no check of them is among the `checks`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub disabled: BTreeSet<String>,
    /// What the scenario needs of a cluster, and only a try could tell that this one does not have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lacking: Option<Capability>,
    /// Why there is nothing in the deployment that the scenario could try, where only the running deployment tells.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inapplicable: Option<String>,
}

/// Proof that a verdict went through [`Observations::judge`]; it cannot be made in any other way, except by reading the
/// events of a run again.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct Passed {
    held: usize,
}

impl Passed {
    /// How many checks held.
    pub fn held(&self) -> usize {
        self.held
    }
}

/// What a scenario came to.
#[derive(Debug, Clone, PartialEq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "verdict")]
pub enum Verdict {
    Passed(Passed),
    /// Promises were broken while every fault was proven: those of the checks that are broken.
    Failed,
    /// It could not be told.
    Inconclusive {
        reasons: Vec<Reason>,
    },
    Skipped {
        reason: SkipReason,
    },
}

/// Why a verdict is inconclusive.
#[derive(Debug, Clone, PartialEq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Reason {
    /// A claim about a fault has no proof; the fault's record says why.
    Unproven {
        fault: FaultId,
        claim: Claim,
    },
    /// No fault was injected, so nothing was tried.
    NoFault,
    NoCheck,
    /// No person has confirmed any of the promises that were checked.
    NothingConfirmed,
    /// A check whose outcome is unknown.
    Undecided {
        check: Check,
    },
    /// Something kept Gauntlet from doing its work.
    Error {
        message: String,
    },
}

/// Why a scenario did not run.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum SkipReason {
    /// The deployment does not have what the scenario is about.
    NotApplicable { message: String },
    /// Nothing could be judged: only the programs in whose place stand-ins ran could tell, or only more time.
    NotJudged {
        stand_ins: bool,
        /// Jobs that still run.
        #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
        jobs: BTreeSet<String>,
        /// Other reasons.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        reasons: Vec<NotObserved>,
        /// The same in words, as older versions recorded them.
        #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
        others: BTreeSet<String>,
    },
    /// The provider's clusters cannot do what the scenario needs.
    MissingCapabilities { provider: String, capabilities: Vec<MissingCapability> },
    /// A try has shown that the cluster cannot do it.
    Unsuited { capability: Capability },
    /// Everything that the scenario would have judged is switched off.
    Disabled { expectations: BTreeSet<String> },
    /// The run was to end when a scenario did not pass, and one did not.
    Stopped,
    /// The deployment does not come up, which the result of the first scenario says.
    NotStarted,
}

#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct MissingCapability {
    pub capability: Capability,
    /// What the provider says of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
}

impl Verdict {
    /// Something kept Gauntlet from judging.
    pub fn error(message: impl Into<String>) -> Self {
        Self::Inconclusive { reasons: vec![Reason::Error { message: message.into() }] }
    }

    /// One word, as tables and reports show it.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Passed(_) => "passed",
            Self::Failed => "failed",
            Self::Inconclusive { .. } => "inconclusive",
            Self::Skipped { .. } => "skipped",
        }
    }

    /// Errors that kept Gauntlet from judging.
    pub fn errors(&self) -> Vec<Reason> {
        let Self::Inconclusive { reasons } = self else { return vec![] };
        reasons.iter().filter(|reason| matches!(reason, Reason::Error { .. })).cloned().collect()
    }
}

impl Observations {
    /// The verdict that follows, and nothing but what follows.
    pub fn judge(&self) -> Verdict {
        let is_broken = self.checks.iter().any(CheckResult::is_broken);
        // What is broken without a fault needs no proof of one.
        if self.checks.iter().any(|result| result.is_broken() && result.check.situation == Some(Situation::NoFault)) {
            return Verdict::Failed;
        }
        if let (Some(capability), false) = (self.lacking, is_broken) {
            return Verdict::Skipped { reason: SkipReason::Unsuited { capability } };
        }
        if let (Some(message), false, true) = (&self.inapplicable, is_broken, self.faults.is_empty()) {
            return Verdict::Skipped { reason: SkipReason::NotApplicable { message: message.clone() } };
        }
        if self.checks.is_empty() && !self.disabled.is_empty() {
            return Verdict::Skipped { reason: SkipReason::Disabled { expectations: self.disabled.clone() } };
        }
        let judged = || self.checks.iter().filter(|result| result.outcome != Outcome::NotJudged);
        let is_nothing_judged = judged().next().is_none();
        if is_nothing_judged && !self.checks.is_empty() && self.faults.is_empty() {
            return Verdict::Skipped { reason: self.not_judged() };
        }
        let mut reasons: Vec<Reason> = self.faults.iter().flat_map(FaultRecord::gaps).collect();
        if self.faults.is_empty() && !self.without_fault {
            reasons.push(Reason::NoFault);
        }
        let confirmed = judged().filter(|result| result.outcome != Outcome::Unconfirmed).count();
        if is_nothing_judged {
            reasons.push(Reason::NoCheck);
        } else if confirmed == 0 {
            reasons.push(Reason::NothingConfirmed);
        }
        if reasons.is_empty() && is_broken {
            return Verdict::Failed;
        }
        let unknown = self.checks.iter().filter(|result| result.outcome == Outcome::Unknown);
        reasons.extend(unknown.map(|result| Reason::Undecided { check: result.check.clone() }));
        let held = self.checks.iter().filter(|result| result.outcome == Outcome::Held).count();
        if reasons.is_empty() { Verdict::Passed(Passed { held }) } else { Verdict::Inconclusive { reasons } }
    }

    /// Why none of the checks could be judged.
    fn not_judged(&self) -> SkipReason {
        let (mut stand_ins, mut jobs, mut reasons, mut others) = (false, BTreeSet::new(), Vec::new(), BTreeSet::new());
        for result in &self.checks {
            match &result.finding {
                Finding::NotObserved { reason: NotObserved::JobRuns { job, .. } } => {
                    jobs.insert(job.clone());
                }
                Finding::NotObserved {
                    reason: NotObserved::JobWithStandIn { .. } | NotObserved::UndeclaredPorts { .. },
                } => {
                    stand_ins = true;
                }
                Finding::NotObserved { reason } if reasons.contains(reason) => {}
                Finding::NotObserved { reason } => reasons.push(reason.clone()),
                Finding::Message { text } => {
                    others.insert(text.clone());
                }
                _ => stand_ins = true,
            }
        }
        SkipReason::NotJudged { stand_ins, jobs, reasons, others }
    }

    /// The verdict where errors kept Gauntlet from judging, or else the one that follows.
    pub fn judge_with(&self, errors: Vec<Reason>) -> Verdict {
        if errors.is_empty() { self.judge() } else { Verdict::Inconclusive { reasons: errors } }
    }

    /// One metric for each quantity and subject.
    pub fn all_metrics(&self) -> Vec<Metric> {
        crate::check::metrics(&self.checks, &self.metrics)
    }
}

#[cfg(test)]
#[path = "verdict_tests.rs"]
mod tests;
