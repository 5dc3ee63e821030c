//! What dumps leave out. Several CronJobs may share a store, but together they have to save it. Pure.

use gauntlet_core::{Finding, findings, words};

findings! {
    #[derive(serde::Deserialize)]
    pub DumpOfNothing { cron_job: String } = "dump-of-nothing"
        => format!("the dump of {cron_job} has none of the data that the store held when the job began");
    #[derive(serde::Deserialize)]
    pub NotInDump { cron_job: String, parts: Vec<String> } = "not-in-dump"
        => format!("the dump of {cron_job} leaves out {}", words::list(parts));
    pub InNoDump { cron_jobs: Vec<String>, parts: Vec<String> } = "in-no-dump"
        => format!("the dumps of {} all leave out {}", words::list(cron_jobs), words::list(parts));
}

/// Those of the `parts` that each of these CronJobs was found to leave out. One that was not judged may save any.
pub fn common(mut parts: Vec<String>, cron_jobs: &[String], found: &[Finding]) -> Vec<String> {
    let leaves_out = |name: &String, part: &String| {
        found.iter().any(|finding| {
            finding.read::<DumpOfNothing>().is_some_and(|it| it.cron_job == *name)
                || finding.read::<NotInDump>().is_some_and(|it| it.cron_job == *name && it.parts.contains(part))
        })
    };
    parts.retain(|part| cron_jobs.iter().all(|name| leaves_out(name, part)));
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_is_unsaved_only_if_every_cron_job_has_left_it_out() {
        let names = |text: &str| text.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        let found: [Finding; 3] = [
            NotInDump { cron_job: "first".into(), parts: names("b c") }.into(),
            NotInDump { cron_job: "second".into(), parts: names("a c") }.into(),
            DumpOfNothing { cron_job: "empty".into() }.into(),
        ];
        for (cron_jobs, expected) in [("first second", "c"), ("first empty", "b c"), ("empty unjudged", "")] {
            assert_eq!(common(names("a b c"), &names(cron_jobs), &found), names(expected), "{cron_jobs}");
        }
    }
}
