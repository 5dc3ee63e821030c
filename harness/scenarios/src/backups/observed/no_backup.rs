//! Decides how to report a Job that has left no backup. Pure.

use gauntlet_findings::{Finding, findings, words};
use gauntlet_recording::check_kinds;

check_kinds! {
    pub BACKUP_NOT_EMPTY = "backup-not-empty", "the backup of {subject} is not empty",
        "a backup of {subject} reported success and is empty: {finding}";
}

findings! {
    pub NoBackup { cron_job: String, why: String } = "no-backup"
        => format!("the CronJob {cron_job} is not a backup: {why}");
    pub FilesWritten { cron_job: String, files: Vec<String> } = "files-written" => match files.is_empty() {
        true => format!("a Job of {cron_job} left no file in a bucket or on a volume that outlasts its pod"),
        false => format!("a Job of {cron_job} left {}", words::list(files)),
    };
    OnlyRows { cron_job: String, why: String } = "only-rows"
        => format!("{cron_job} saves rows, and no backup has the definitions of their tables: {why}");
    MayBeUploaded = "may-be-uploaded" => "the Job left no dump on a volume, but may have sent it elsewhere";
    DumpUnknown { files: Vec<String> } = "dump-unknown"
        => format!("the Job left {}, which may be encrypted: Gauntlet recognises no dump", words::list(files));
}

/// What a Job has left in place of a backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Left {
    /// The Job left no files, or only the listed files, which are too small for a dump.
    Nothing(Vec<String>),
    /// Like `Nothing`, but the Job may have uploaded to a place that Gauntlet cannot read.
    NothingVisible,
    /// The Job left the listed files, and no driver knows their format.
    Unrecognised(Vec<String>),
    /// The Job dumped rows without the definitions of their tables. The text is the server's error from the restore.
    Rows(String),
    /// Gauntlet could not read or restore the Job's files. The finding says why.
    Unreadable(Finding),
}

#[derive(Debug, PartialEq, Eq)]
pub enum Ruling {
    /// The CronJob has another purpose, or its store has another backup. The finding is only a remark.
    Remark(Finding),
    /// The CronJob may be the store's only backup, and Gauntlet cannot tell whether it works.
    Inconclusive(Finding),
    Failed(Finding),
}

/// Decides how to report the Job. `may_be_only_backup` says whether the Job is related to a store that has no other
/// backup.
pub fn ruling(cron_job: &str, is_named_like_backup: bool, may_be_only_backup: bool, left: Left) -> Ruling {
    let cron_job = cron_job.to_owned();
    match left {
        Left::Unreadable(why) if may_be_only_backup => Ruling::Inconclusive(why),
        _ if !(is_named_like_backup && may_be_only_backup) => {
            Ruling::Remark(NoBackup { cron_job, why: left.description() }.into())
        }
        Left::Nothing(files) => Ruling::Failed(FilesWritten { cron_job, files }.into()),
        Left::Rows(why) => Ruling::Failed(OnlyRows { cron_job, why }.into()),
        Left::NothingVisible => Ruling::Inconclusive(MayBeUploaded.into()),
        Left::Unrecognised(files) => Ruling::Inconclusive(DumpUnknown { files }.into()),
        Left::Unreadable(why) => Ruling::Inconclusive(why),
    }
}

impl Left {
    fn description(&self) -> String {
        match self {
            Self::Nothing(files) if files.is_empty() => "it left no file".to_owned(),
            Self::Nothing(files) => format!("it left only {}", words::list(files)),
            Self::NothingVisible => "it left no dump where Gauntlet can look".to_owned(),
            Self::Unrecognised(files) => format!("Gauntlet recognises no dump of a store in {}", words::list(files)),
            Self::Rows(_) => "it left rows without the definitions of their tables".to_owned(),
            Self::Unreadable(why) => why.message.lines().next().unwrap_or_default().to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_without_a_backup_fails_only_if_it_is_called_one_and_its_store_has_no_other() {
        let unreadable = Left::Unreadable(Finding::quote("it needs an extension"));
        for (is_named_like_backup, may_be_only_backup, left, expected) in [
            (true, true, Left::Nothing(vec![]), "Failed"),
            (true, true, Left::Rows(String::new()), "Failed"),
            (true, true, Left::Unrecognised(vec![]), "Inconclusive"),
            (true, true, Left::NothingVisible, "Inconclusive"),
            (false, true, unreadable.clone(), "Inconclusive"),
            (true, false, unreadable, "Remark"),
            (true, false, Left::Nothing(vec![]), "Remark"),
            (false, true, Left::Nothing(vec![]), "Remark"),
            (false, true, Left::Rows(String::new()), "Remark"),
        ] {
            let found = format!("{:?}", ruling("nightly", is_named_like_backup, may_be_only_backup, left.clone()));
            assert!(found.starts_with(expected), "{is_named_like_backup} {may_be_only_backup} {left:?}: {found}");
        }
    }
}
