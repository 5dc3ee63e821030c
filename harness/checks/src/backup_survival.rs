//! Checks that a failed backup Job leaves the last good backup in place.

use gauntlet_findings::{findings, words};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

check_kinds! {
    pub BACKUP_SURVIVES = "backup-survives", "the last good backup of {subject} survives a failed backup Job",
        "the last good backup of {subject} is gone after a Job that ran{during}: {finding}";
}

findings! {
    BackupUntouched = "backup-untouched" => "its files are unchanged";
    BackupDestroyed { files: Vec<String> } = "backup-destroyed" => format!(
        "the Job deleted or overwrote {}\n\
         hint: write the new backup under a temporary name, and replace or prune earlier ones once it is complete",
        words::list(files)
    );
    BackupOfSameDayOverwritten { files: Vec<String> } = "backup-of-same-day-overwritten" => format!(
        "a failed Job overwrote {}; the next scheduled Job uses another name, but a retry or a manual run does not",
        words::list(files)
    ) => "{finding}";
}

/// The files of a backup at one time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listing {
    /// The path of each file that a restore needs, keyed by a fingerprint of its content.
    pub needed: BTreeMap<String, String>,
    /// The paths that contain a date or time, which a later scheduled Job would not reuse.
    pub dated: BTreeSet<String>,
}

/// The files of a backup before and after a Job that could not reach its store.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Survival {
    pub check: Check,
    pub before: Listing,
    pub after: Listing,
}

impl Survival {
    /// Checks that each file from before the Job still exists. Files are identified by their fingerprint, so a file
    /// that was only renamed, as in a rotation, counts as present.
    pub fn check(&self) -> CheckResult {
        let Self { check, before, after } = self;
        let lost = before.needed.iter().filter(|(fingerprint, _)| !after.needed.contains_key(*fingerprint));
        let files = Vec::from_iter(lost.map(|(_, path)| path.clone()).collect::<BTreeSet<_>>());
        if files.is_empty() {
            check.passed(BackupUntouched)
        } else if !before.dated.is_empty() && before.dated.is_subset(&after.dated) {
            check.warning(BackupOfSameDayOverwritten { files })
        } else {
            check.failed(BackupDestroyed { files })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome::{Failed, Passed, Warning};

    /// One file, with the fingerprint of its content. A name with a digit has a date.
    fn listing((path, fingerprint): (&str, &str)) -> Listing {
        let dated = path.contains(|letter: char| letter.is_ascii_digit()).then(|| path.to_owned());
        Listing { needed: [(fingerprint.to_owned(), path.to_owned())].into(), dated: dated.into_iter().collect() }
    }

    #[test]
    fn a_backup_may_be_renamed_but_neither_deleted_nor_overwritten() {
        for (before, after, expected) in [
            (("latest", "rows"), ("latest", "rows"), Passed),
            (("latest", "rows"), ("previous", "rows"), Passed),
            (("latest", "rows"), ("latest", "nothing"), Failed),
            (("day-1", "rows"), ("day-2", "nothing"), Failed),
            (("day-1", "rows"), ("day-1", "nothing"), Warning),
        ] {
            let check = Check::new("backup.jobs", BACKUP_SURVIVES, "p");
            let survival = Survival { check, before: listing(before), after: listing(after) };
            assert_eq!(survival.check().outcome, expected, "{before:?} {after:?}");
        }
    }
}
