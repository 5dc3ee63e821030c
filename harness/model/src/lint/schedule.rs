//! CronJob schedules that never fire.

use super::{Lint, Problem};
use gauntlet_findings::built_in_check::{BuiltInCheck, STARTS};
use gauntlet_findings::findings;
use gauntlet_manifests::Manifest;

findings! {
    NeverRuns { schedule: String } = "never-runs" => format!("it never runs: no date matches the schedule {schedule}");
}

impl<'a> Lint<'a, '_> {
    pub(super) fn schedule(&self, job: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let schedule = job.object["spec"]["schedule"].as_str().filter(|schedule| never_occurs(schedule));
        let problem = |schedule: &str| Problem::new(schedule, NeverRuns { schedule: schedule.to_owned() });
        schedule.map(|schedule| (STARTS, problem(schedule))).into_iter().collect()
    }
}

/// The most days that each month can have, from January to December.
const DAYS: [u32; 12] = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

const NAMES: [&str; 12] = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/// Whether the schedule names only impossible dates, such as 30 February. A schedule that also names a day of the week
/// does fire, because cron runs a job when either day matches. Rejecting invalid schedules is left to the API server.
fn never_occurs(schedule: &str) -> bool {
    let fields: Vec<&str> = schedule.split_whitespace().filter(|field| !field.contains('=')).collect();
    let [_, _, days, months, "*" | "?"] = fields[..] else { return false };
    let first_day = days.split(',').map(|part| bounds(part, |day| day.parse().ok()).map_or(1, |(from, _)| from)).min();
    let longest = |part: &str| {
        let (from, to) = bounds(part, month).unwrap_or((1, 12));
        (1..).zip(DAYS).filter(|(month, _)| (from..=to).contains(month)).map(|(_, days)| days).max()
    };
    let longest = months.split(',').filter_map(longest).max();
    first_day.zip(longest).is_some_and(|(first, longest)| first > longest)
}

/// The first and last value of `5`, `5-7` or `5-7/2`; `None` for a wildcard.
fn bounds(part: &str, number: impl Fn(&str) -> Option<u32>) -> Option<(u32, u32)> {
    let (range, step) = part.split_once('/').map_or((part, None), |(range, step)| (range, Some(step)));
    let (from, to) = range.split_once('-').map_or((range, None), |(from, to)| (from, Some(to)));
    let from = number(from)?;
    let default_end = if step.is_some() { u32::MAX } else { from };
    Some((from, to.and_then(number).unwrap_or(default_end)))
}

fn month(text: &str) -> Option<u32> {
    let named = || (1..).zip(NAMES).find(|(_, name)| text.eq_ignore_ascii_case(name)).map(|(month, _)| month);
    text.parse().ok().or_else(named)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn impossible_dates_never_occur() {
        for schedule in ["0 0 30 2 *", "0 0 31 FEB,APR *", "0 0 31 4 ?", "TZ=UTC 0 0 30,31 2 *", "0 0 30-31 2 *"] {
            assert!(never_occurs(schedule), "{schedule}");
        }
        for schedule in
            ["0 0 29 2 *", "0 0 31 * *", "0 0 31 1-4 *", "0 0 30 2 MON", "0 0 */5 2 *", "@daily", "0 0 31 2/1 *", "x"]
        {
            assert!(!never_occurs(schedule), "{schedule}");
        }
    }
}
