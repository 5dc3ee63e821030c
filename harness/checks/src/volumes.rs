//! Whether a program keeps its files on its PVC, and whether a bound volume keeps its pod on its node.

use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::check_kinds;
use gauntlet_recording::coverage::ContainerFile;
use gauntlet_recording::{Check, CheckResult};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

check_kinds! {
    pub VOLUMES_BOUND_TO_NODE = "volumes-bound-to-node", "the volumes {subject} keep their pods on one node",
        "the volumes {subject} do not keep their pods on one node: {finding}";
}

findings! {
    VolumeMoved { node: String } = "volume-moved" => format!("a pod took the volume to another node, {node}");
    PvcUsed { mounted: String } = "pvc-used"
        => format!("there are files in {mounted}; their content is not checked");
    PvcUnused { workload: String, directory: String, mounted: String } = "pvc-unused" => format!(
        "{workload} writes to {directory}, which is on no PVC, while its PVC at {mounted} stays empty"
    );
}

/// Directories, at any depth, whose files are not meant to last.
const SCRATCH_DIRECTORIES: [&str; 9] = ["__pycache__", ".cache", "cache", "conf", "dev", "etc", "log", "logs", "run"];
const SCRATCH_EXTENSIONS: [&str; 3] = ["conf", "lock", "pid"];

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
    /// Adds the files of a container that may write to PVCs at these paths.
    pub fn add(&mut self, pvcs: &[String], files: &[ContainerFile]) {
        for pvc in pvcs {
            *self.pvcs.entry(pvc.clone()).or_default() |= files.iter().any(|file| file.mount == *pvc);
        }
        for file in files.iter().filter(|file| file.is_new && !pvcs.contains(&file.mount) && !is_scratch(&file.path)) {
            let directory = Path::new(&file.path).parent().unwrap_or(Path::new("/"));
            self.elsewhere.entry(directory.display().to_string()).or_default().insert(file.path.clone());
        }
    }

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

/// Whether the path is a temporary file. A file directly in `/tmp` is temporary, but a subdirectory of `/tmp` may hold
/// real data: Kafka and ZooKeeper keep their data there by default.
fn is_scratch(path: &str) -> bool {
    let (directory, name) = path.rsplit_once('/').unwrap_or(("", path));
    directory.ends_with("/tmp")
        || directory.split('/').any(|part| SCRATCH_DIRECTORIES.contains(&part) || part.starts_with("hsperfdata_"))
        || name.rsplit_once('.').is_some_and(|(_, extension)| SCRATCH_EXTENSIONS.contains(&extension))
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
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Replacement {
    KeptByVolume,
    /// The pod was scheduled to this node.
    Moved(String),
    /// The pod stays off other nodes for this reason, which says nothing about the volume.
    KeptOtherwise(String),
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome;

    #[test]
    fn an_empty_pvc_is_a_warning_only_if_data_is_written_elsewhere() {
        let journal = ("/", "/data/db/journal", true);
        for (files, expected) in [
            (vec![], None),
            (vec![journal], Some(Outcome::Warning)),
            (vec![journal, ("/claim", "/claim/seed", false)], Some(Outcome::Passed)),
            (vec![("/claim/hidden", "/claim/hidden/rows", true)], Some(Outcome::Warning)),
            (vec![("/", "/tmp/kafka-logs/meta.properties", true)], Some(Outcome::Warning)),
            (vec![("/site", "/site/index.html", false)], None),
            (vec![("/", "/tmp/ready", true), ("/", "/var/log/web/access", true), ("/", "/web.pid", true)], None),
        ] {
            let file = |&(mount, path, is_new): &(&str, &str, bool)| ContainerFile {
                mount: mount.into(),
                path: path.into(),
                is_new,
            };
            let mut usage = Usage::default();
            usage.add(&["/claim".to_owned()], &files.iter().map(file).collect::<Vec<_>>());
            usage.add(&["/claim".to_owned()], &[]);
            assert_eq!(
                usage.judge(&Check::new("a", crate::kinds::PVC_USED, "p")).map(|result| result.outcome),
                expected,
                "{files:?}"
            );
        }
    }
}
