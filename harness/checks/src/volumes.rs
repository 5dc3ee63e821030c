//! Whether a program keeps its files on its PVC, and whether a bound volume keeps its pod on its node.

use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::{Check, CheckResult};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

findings! {
    VolumeMoved { node: String } = "volume-moved" => format!("a pod took the volume to another node, {node}");
    PvcUsed { mounted: String } = "pvc-used"
        => format!("there are files in {mounted}; their content is not checked");
    PvcUnused { workload: String, directory: String, mounted: String } = "pvc-unused" => format!(
        "{workload} writes to {directory}, which is on no PVC, while its PVC at {mounted} stays empty"
    );
}

#[derive(Serialize, Deserialize)]
pub struct PvcUsage {
    pub check: Check,
    pub usage: Usage,
}

impl PvcUsage {
    pub fn check(&self) -> Option<CheckResult> {
        self.usage.judge(&self.check)
    }
}

/// Where the pods of one workload keep files.
#[derive(Default, Serialize, Deserialize)]
pub struct Usage {
    /// Whether the PVC at each path has files.
    pub pvcs: BTreeMap<String, bool>,
    /// The new files outside the PVCs that may hold data, by directory.
    pub elsewhere: BTreeMap<String, BTreeSet<String>>,
}

impl Usage {
    /// The result for the workload. `None` if the program has written nothing, so that it is unknown where it keeps its
    /// files.
    pub fn judge(&self, check: &Check) -> Option<CheckResult> {
        let pvc = |has_files: bool| {
            self.pvcs.iter().find(|(_, is_used)| **is_used == has_files).map(|(path, _)| path.clone())
        };
        let directory = self.elsewhere.iter().rev().max_by_key(|(_, files)| files.len()).map(|(path, _)| path.clone());
        match pvc(false).zip(directory) {
            Some((mounted, directory)) => {
                Some(check.warning(PvcUnused { workload: check.subject_name().to_owned(), directory, mounted }))
            }
            None => pvc(true).map(|mounted| check.passed(PvcUsed { mounted })),
        }
    }
}

/// What has become of a pod with a bound volume after the loss of its node.
#[derive(Serialize, Deserialize)]
pub struct Scheduled {
    pub check: Check,
    /// The scheduler's decision, or the finding with which the wait for it timed out.
    pub decision: Result<Replacement, Finding>,
}

impl Scheduled {
    pub fn check(&self) -> CheckResult {
        match &self.decision {
            Ok(Replacement::KeptByVolume) => self.check.passed(AsExpected),
            Ok(Replacement::Moved(node)) => self.check.failed(VolumeMoved { node: node.clone() }),
            Ok(Replacement::KeptOtherwise(why)) => self.check.skipped(Finding::quote(why)),
            Err(late) => self.check.inconclusive(late.clone()),
        }
    }
}

/// The scheduler's decision on the pod that replaces a deleted pod and uses its PVC.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Replacement {
    KeptByVolume,
    /// The pod was scheduled to this node.
    Moved(String),
    /// The pod stays off other nodes for this reason, which says nothing about the volume.
    KeptOtherwise(String),
}
