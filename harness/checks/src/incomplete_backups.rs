//! Whether a backup Job that cannot save everything fails, and leaves no file that could be mistaken for a backup.

use gauntlet_findings::words::{list, seconds};
use gauntlet_findings::{Outcome, findings};
use gauntlet_recording::{Check, CheckResult};
use serde::{Deserialize, Serialize};

findings! {
    BackupJobEnded { end: JobEnd, files: LeftFiles } = "backup-job-ended" => {
        let end = match end {
            JobEnd::Succeeded => "reported success".to_owned(),
            JobEnd::Failed { message } => format!("failed ({message})"),
            JobEnd::Running { after_us } => format!("had not finished after {}", seconds(*after_us)),
        };
        match files {
            LeftFiles::Listed { names } if names.is_empty() => format!("the job {end} and left no backup files"),
            LeftFiles::Listed { names } => format!("the job {end} and left the backup files {}", list(names)),
            LeftFiles::Unknown { message } => format!("the job {end}; its files could not be listed: {message}"),
        }
    };
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum JobEnd {
    Succeeded,
    Failed { message: String },
    Running { after_us: u64 },
}

/// The Job's files that are named like backups.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum LeftFiles {
    Listed { names: Vec<String> },
    Unknown { message: String },
}

#[derive(Debug, Serialize, Deserialize)]
pub struct IncompleteBackup {
    pub check: Check,
    pub end: JobEnd,
    pub files: LeftFiles,
}

impl IncompleteBackup {
    pub fn check(&self) -> CheckResult {
        let outcome = match (&self.end, &self.files) {
            (JobEnd::Succeeded, _) => Outcome::Failed,
            (_, LeftFiles::Unknown { .. }) => Outcome::Inconclusive,
            (_, LeftFiles::Listed { names }) if names.is_empty() => Outcome::Passed,
            (_, LeftFiles::Listed { .. }) => Outcome::Failed,
        };
        self.check.with_outcome(outcome, BackupJobEnded { end: self.end.clone(), files: self.files.clone() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_backup_neither_succeeds_nor_looks_like_one() {
        let failed = JobEnd::Failed { message: "W".into() };
        let running = JobEnd::Running { after_us: 1 };
        let nothing = LeftFiles::Listed { names: vec![] };
        let something = LeftFiles::Listed { names: vec!["r.rdb".to_owned()] };
        for (end, files, expected) in [
            (&JobEnd::Succeeded, &nothing, Outcome::Failed),
            (&JobEnd::Succeeded, &something, Outcome::Failed),
            (&failed, &nothing, Outcome::Passed),
            (&failed, &something, Outcome::Failed),
            (&running, &nothing, Outcome::Passed),
            (&running, &something, Outcome::Failed),
            (&failed, &LeftFiles::Unknown { message: "w".into() }, Outcome::Inconclusive),
        ] {
            let input = IncompleteBackup { check: Check::new("s", "c", "p"), end: end.clone(), files: files.clone() };
            assert_eq!(input.check().outcome, expected, "{input:?}");
        }
    }
}
