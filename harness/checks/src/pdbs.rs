//! Whether PodDisruptionBudgets refuse the evictions that they have to refuse.

use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};

check_kinds! {
    pub PDB_LIMITS_EVICTIONS = "pdb-limits-evictions", "the PDB {subject} limits evictions",
        "the PDB {subject} does not protect its pods: {finding}";
    pub PDB_PROTECTS_REST = "pdb-protects-rest",
        "the PDB of {subject} protects its remaining pods{during}";
}

findings! {
    UsedUp { granted: usize, refused: String } = "pdb-used-up"
        => format!("the PDB granted {}, and refused the eviction of {refused}", plural(*granted, "eviction"));
    AllMayLeave { workload: String } = "all-may-leave" =>
        format!("the PDB lets all pods of {workload} be evicted at once");
    NotUsedUp { pdb: String, why: String } = "pdb-not-used-up"
        => format!("the PDB {pdb} was not used up: {why}");
    NoPodSelected = "no-pod-selected" => "it selects no pods";
    NoneToSpare { need: String } = "none-to-spare" => format!("no PDB can keep its quorum: {need}");
    NoPdbForQuorum { need: String } = "no-pdb-for-quorum"
        => format!("no PDB selects its pods, so drains may evict all of them at once: {need}")
        => "{subject} may lose its quorum: {finding}";
}

/// A PDB that selects no pod of a workload.
#[derive(Serialize, Deserialize)]
pub struct IdlePdb {
    /// The check, whose subject is the PDB.
    pub check: Check,
    /// Whether the manifests show that the PDB will never select a pod.
    pub is_error: bool,
}

impl IdlePdb {
    pub fn check(&self) -> CheckResult {
        if self.is_error {
            return self.check.failed(NoPodSelected);
        }
        let why = "it selects no pod of a workload that drains evict".to_owned();
        self.check.skipped(NotUsedUp { pdb: self.check.subject_name().to_owned(), why })
    }
}

/// The [`Answers`] for the pods of one PDB. `granted` and `refused` hold the names of pods.
#[derive(Serialize, Deserialize)]
pub struct PdbAnswers {
    pub check: Check,
    pub granted: Vec<String>,
    pub refused: Vec<String>,
    pub unprotected: Option<String>,
    pub obstacle: Option<String>,
}

impl PdbAnswers {
    pub fn check(&self) -> CheckResult {
        let granted = self.granted.len();
        let all_granted = || format!("it let {} go, and no other one was left to evict", plural(granted, "pod"));
        match (&self.unprotected, self.refused.first()) {
            (Some(workload), _) => self.check.warning(AllMayLeave { workload: workload.clone() }),
            (None, Some(pod)) => self.check.passed(UsedUp { granted, refused: pod.clone() }),
            (None, None) => self.check.skipped(NotUsedUp {
                pdb: self.check.subject_name().to_owned(),
                why: self.obstacle.clone().unwrap_or_else(all_granted),
            }),
        }
    }
}

/// Whether the PDBs can protect a store's quorum, as far as can be told before any eviction.
#[derive(Serialize, Deserialize)]
pub struct QuorumCover {
    pub check: Check,
    /// A description of how many pods the store needs, and why.
    pub need: String,
    pub needed: u32,
    pub spare: u32,
    /// Whether no PDB selects the store's pods, although the store could spare a member.
    pub lacks_pdb: bool,
    pub beyond_critical: Option<Finding>,
}

impl QuorumCover {
    pub fn check(&self) -> Option<CheckResult> {
        let need = self.need.clone();
        if self.spare == 0 {
            Some(self.check.skipped(NoneToSpare { need }))
        } else if self.lacks_pdb {
            let hint = format!("add a PodDisruptionBudget with minAvailable: {}", self.needed);
            Some(self.check.warning(Finding::from(NoPdbForQuorum { need }).hint(&hint)))
        } else {
            self.beyond_critical.clone().map(|finding| self.check.warning(finding))
        }
    }
}

/// The answer to an eviction while lost pods have used up the PDB.
#[derive(Serialize, Deserialize)]
pub struct FurtherEviction {
    pub check: Check,
    pub answer: Answer,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Answer {
    Refused,
    Granted(Finding),
    /// The API server was too busy to decide, which says nothing about the PDB.
    None(Finding),
}

impl FurtherEviction {
    pub fn check(&self) -> CheckResult {
        match &self.answer {
            Answer::Refused => self.check.passed(AsExpected),
            Answer::Granted(finding) => self.check.failed(finding.clone()),
            Answer::None(finding) => self.check.inconclusive(finding.clone()),
        }
    }
}
