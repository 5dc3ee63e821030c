//! Runs a backup Job in a situation in which it cannot take a complete backup. Judges how the Job ended, and which
//! files it left.

use crate::backups::names;
use crate::backups::take::{self, Entry, Target};
use gauntlet_cluster::jobs::{self, Ended};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::{list, seconds};
use gauntlet_findings::{Error, Outcome, findings};
use gauntlet_recording::{Check, CheckResult};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

findings! {
    BackupJobEnded { end: JobEnd, files: LeftFiles } = "backup-job-ended"
        => format!("{end}{}", left_files(files));
}

/// Runs a backup that may fail, as a Job of this name with at most one retry. Returns how the Job ended, and the files
/// and directories on the PVC, except those of earlier backups. If the Job does not end in time, it is deleted, and
/// `None` is returned for its end.
///
/// # Errors
/// The Job cannot be created or deleted, or the PVC cannot be listed.
pub async fn attempt(
    ctx: &ScenarioContext,
    target: Target<'_>,
    name: &str,
) -> Result<(Option<Ended>, Vec<Entry>), Error> {
    let before = named_like_backups(&target.patterns(), &take::list(ctx, target).await?);
    let job = at_most_one_retry(take::job(ctx, target, name).await?);
    let ended = take::run(ctx, target, name, job).await?;
    if ended.is_none() {
        jobs::delete(ctx.access(), target.namespace(), name).await?;
    }
    let mut entries = take::list(ctx, target).await?;
    entries.retain(|entry| !before.contains(&entry.path));
    Ok((ended, entries))
}

/// Returns the paths that match a backup's file name patterns, including those of empty files.
pub fn named_like_backups(patterns: &[String], entries: &[Entry]) -> BTreeSet<String> {
    let fits = |entry: &&Entry| patterns.iter().any(|pattern| names::time_in(pattern, &entry.path).is_some());
    entries.iter().filter(fits).map(|entry| entry.path.clone()).collect()
}

/// Judges a Job that could not save everything. The Job must not succeed, and must not leave files that could be
/// mistaken for a backup. `ended` is `None` if the Job exceeded the time limit `within`. `left` holds the Job's files
/// that are named like backups, or the reason why they could not be listed.
pub fn incomplete(
    check: &Check,
    ended: Option<&Ended>,
    left: Result<BTreeSet<String>, String>,
    within: Duration,
) -> CheckResult {
    let end = match ended {
        Some(ended) if ended.succeeded => JobEnd::Succeeded,
        Some(ended) => JobEnd::Failed { message: ended.why.clone() },
        None => JobEnd::Running { after_us: micros(within) },
    };
    let files = match left {
        Ok(names) => LeftFiles::Listed { names: names.into_iter().collect() },
        Err(message) => LeftFiles::Unknown { message },
    };
    let outcome = match (&end, &files) {
        (JobEnd::Succeeded, _) => Outcome::Failed,
        (_, LeftFiles::Unknown { .. }) => Outcome::Inconclusive,
        (_, LeftFiles::Listed { names }) if names.is_empty() => Outcome::Passed,
        (_, LeftFiles::Listed { .. }) => Outcome::Failed,
    };
    check.with_outcome(outcome, BackupJobEnded { end, files })
}

/// Kubernetes' default for `backoffLimit`.
const RETRIES_BY_DEFAULT: i64 = 6;

/// Limits a Job to one retry: the second attempt sees the leftovers of the first, and a third would show nothing new.
fn at_most_one_retry(mut job: Value) -> Value {
    let retries = job["spec"]["backoffLimit"].as_i64().unwrap_or(RETRIES_BY_DEFAULT);
    job["spec"]["backoffLimit"] = json!(retries.min(1));
    job
}

/// How a Job ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum JobEnd {
    #[error("the job reported success")]
    Succeeded,
    #[error("the job failed ({message})")]
    Failed { message: String },
    #[error("the job had not finished after {}", seconds(*.after_us))]
    Running { after_us: u64 },
}

/// Files that were left behind.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum LeftFiles {
    Listed {
        names: Vec<String>,
    },
    /// The files could not be listed.
    Unknown {
        message: String,
    },
}

fn left_files(files: &LeftFiles) -> String {
    match files {
        LeftFiles::Listed { names } if names.is_empty() => " and left no backup files".to_owned(),
        LeftFiles::Listed { names } => format!(" and left the backup files {}", list(names)),
        LeftFiles::Unknown { message } => format!("; its files could not be listed: {message}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_that_does_not_try_again_is_left_alone() {
        for (own, expected) in [(json!(0), 0), (json!(1), 1), (json!(2), 1), (Value::Null, 1)] {
            let job = at_most_one_retry(json!({"spec": {"backoffLimit": own}}));
            assert_eq!(job["spec"]["backoffLimit"], expected);
        }
    }

    fn entry(path: &str, size: u64) -> Entry {
        Entry { path: path.into(), directory: false, size }
    }

    #[test]
    fn an_incomplete_backup_neither_succeeds_nor_looks_like_one() {
        let ended = |succeeded| Ended { succeeded, why: "W".into(), started: String::new(), ended: String::new() };
        let check = Check::new("s", "incomplete", "p");
        let nothing = Ok(BTreeSet::new());
        let something = Ok(BTreeSet::from(["r.rdb".to_owned()]));
        for (ended, left, expected) in [
            (Some(ended(true)), &nothing, Outcome::Failed),
            (Some(ended(true)), &something, Outcome::Failed),
            (Some(ended(false)), &nothing, Outcome::Passed),
            (Some(ended(false)), &something, Outcome::Failed),
            (None, &nothing, Outcome::Passed),
            (None, &something, Outcome::Failed),
            (Some(ended(false)), &Err("w".to_owned()), Outcome::Inconclusive),
        ] {
            let result = incomplete(&check, ended.as_ref(), left.clone(), Duration::from_secs(1));
            assert_eq!(result.outcome, expected, "{ended:?} {left:?}");
        }
    }

    #[test]
    fn names_of_backups_count_even_where_nothing_is_in_them() {
        let patterns = ["n-{time}/A.s".to_owned()];
        let time = "20260213T120003Z";
        let entries = [entry(&format!("n-{time}/A.s"), 0), entry(&format!(".n-{time}/A.s"), 9), entry("other", 1)];
        assert_eq!(named_like_backups(&patterns, &entries), BTreeSet::from([format!("n-{time}/A.s")]));
    }
}
