//! Runs a backup Job in a situation in which it cannot take a complete backup. Finds how the Job ended, and which
//! files it left.

use crate::backups::names;
use crate::backups::take::{self, Entry, Target};
use gauntlet_cluster::jobs::{self, Ended};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use serde_json::{Value, json};
use std::collections::BTreeSet;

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

/// Kubernetes' default for `backoffLimit`.
const RETRIES_BY_DEFAULT: i64 = 6;

/// Limits a Job to one retry: the second attempt sees the leftovers of the first, and a third would show nothing new.
fn at_most_one_retry(mut job: Value) -> Value {
    let retries = job["spec"]["backoffLimit"].as_i64().unwrap_or(RETRIES_BY_DEFAULT);
    job["spec"]["backoffLimit"] = json!(retries.min(1));
    job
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
    fn names_of_backups_count_even_where_nothing_is_in_them() {
        let patterns = ["n-{time}/A.s".to_owned()];
        let time = "20260213T120003Z";
        let entries = [entry(&format!("n-{time}/A.s"), 0), entry(&format!(".n-{time}/A.s"), 9), entry("other", 1)];
        assert_eq!(named_like_backups(&patterns, &entries), BTreeSet::from([format!("n-{time}/A.s")]));
    }
}
