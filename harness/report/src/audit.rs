//! The results of an audit, rendered as a text matrix, as JUnit and as an HTML report. An audit tests the checks
//! themselves, as in mutation testing. It runs scenarios on the healthy deployment, which should pass, and on
//! *mutants*: deliberately broken variants of the deployment. A mutant is *killed* if a check detects it.

use crate::junit::{case_with_status, serialize};
use crate::wrap::fitting;
use askama::Template;
use gauntlet_findings::ExitCode;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::words::plural;
use gauntlet_recording::shard::{Inputs, Shard};
use quick_junit::{NonSuccessKind, TestCaseStatus, TestSuite};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

/// The result of a scenario on a mutant or on the healthy deployment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Grade {
    /// The expected check detected the mutant.
    Killed,
    /// Only other checks detected the mutant.
    KilledByAnother,
    Survived,
    /// The healthy deployment passed.
    Passed,
    /// The healthy deployment failed.
    FalseAlarm,
    /// The scenario was skipped on the healthy deployment. A scenario that is skipped on a mutant is graded `Unclear`.
    Skipped,
    /// The run was inconclusive.
    Unclear,
}

impl Grade {
    /// The word that is printed for this grade.
    pub fn word(self) -> &'static str {
        match self {
            Self::Killed => "killed",
            Self::KilledByAnother => "by another",
            Self::Survived => "survived",
            Self::Passed => "passed",
            Self::FalseAlarm => "false alarm",
            Self::Skipped => "skipped",
            Self::Unclear => "unclear",
        }
    }

    fn exit(self) -> ExitCode {
        match self {
            Self::Killed | Self::Passed | Self::Skipped => ExitCode::Passed,
            Self::Survived | Self::FalseAlarm => ExitCode::Failed,
            Self::KilledByAnother | Self::Unclear => ExitCode::Inconclusive,
        }
    }
}

/// One scenario on one deployment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Audited {
    pub scenario: String,
    /// The mutant's name, without the `SCENARIO/` prefix; `None` for the healthy deployment.
    pub mutant: Option<String>,
    pub grade: Grade,
    /// The checks that detected the mutant, or why the run was inconclusive. May be empty.
    pub why: String,
    /// Duration of the run that included the scenario.
    pub took: Duration,
    /// The id of that run, which names its report directory. `None` if it did not start.
    pub run: Option<String>,
}

impl Audited {
    /// `SCENARIO/MUTANT`, or the scenario alone.
    pub fn name(&self) -> String {
        self.mutant.as_ref().map_or_else(|| self.scenario.clone(), |mutant| format!("{}/{mutant}", self.scenario))
    }

    /// Formats the result as one line for logs. An unexpected result gets a second line with the path of the run's
    /// directory in `reports`.
    pub fn log_entry(&self, reports: &Path) -> String {
        let took = HumanDuration(Duration::from_secs(self.took.as_secs()));
        let line = fitting(format!("{:11} {}  {took}  {}", self.grade.word(), self.name(), self.why).trim_end());
        match self.run.as_ref().filter(|_| self.grade.exit() != ExitCode::Passed) {
            Some(run) => format!("{line}\n{:11} report: {}", "", reports.join(run).display()),
            None => line,
        }
    }
}

/// The audit's exit code. A surviving mutant or a false alarm fails the audit, even if other results are inconclusive.
pub fn exit_code(results: &[Audited]) -> ExitCode {
    let has = |exit| results.iter().any(|audited| audited.grade.exit() == exit);
    if has(ExitCode::Failed) {
        ExitCode::Failed
    } else if results.is_empty() || has(ExitCode::Inconclusive) {
        ExitCode::Inconclusive
    } else {
        ExitCode::Passed
    }
}

/// Formats one line per scenario, followed by totals. Each line has the number of mutants with each grade, and how
/// often the healthy deployment passed.
pub fn matrix(results: &[Audited]) -> String {
    let mut scenarios: BTreeMap<&str, Vec<&Audited>> = BTreeMap::new();
    for audited in results {
        scenarios.entry(&audited.scenario).or_default().push(audited);
    }
    let width = scenarios.keys().map(|name| name.len()).max().unwrap_or(0).max("scenario".len());
    let mut text = format!("{:width$}  killed  by another  survived  unclear  healthy\n", "scenario");
    for (scenario, scenario_results) in scenarios {
        let count = |grade, of_mutants| {
            scenario_results
                .iter()
                .filter(|audited| audited.grade == grade && audited.mutant.is_some() == of_mutants)
                .count()
        };
        let [killed, by_another, survived, unclear] =
            [Grade::Killed, Grade::KilledByAnother, Grade::Survived, Grade::Unclear].map(|grade| count(grade, true));
        let healthy_runs = scenario_results
            .iter()
            .filter(|audited| audited.mutant.is_none() && audited.grade != Grade::Skipped)
            .count();
        let healthy = match (healthy_runs, count(Grade::FalseAlarm, false)) {
            (0, _) => "not run".to_owned(),
            (_, 0) => format!("{} of {healthy_runs} passed", count(Grade::Passed, false)),
            (_, alarms) => format!("{} in {}", plural(alarms, "false alarm"), plural(healthy_runs, "run")),
        };
        // Writing to a string does not fail.
        let _ = writeln!(text, "{scenario:width$}  {killed:6}  {by_another:10}  {survived:8}  {unclear:7}  {healthy}");
    }
    text + &summary(results)
}

fn summary(results: &[Audited]) -> String {
    let count = |grade| results.iter().filter(|audited| audited.grade == grade).count();
    let mutants = results.iter().filter(|audited| audited.mutant.is_some()).count();
    let healthy = match mutants == results.len() {
        true => "the healthy deployment was not run".to_owned(),
        false => format!("{} on the healthy deployment", plural(count(Grade::FalseAlarm), "false alarm")),
    };
    format!(
        "{}: {} killed by the expected check, {} by another, {} survived; {healthy}; {} unclear",
        plural(mutants, "mutant"),
        count(Grade::Killed),
        count(Grade::KilledByAnother),
        count(Grade::Survived),
        count(Grade::Unclear)
    )
}

/// Renders JUnit XML with a test case for each mutant, and for each run of a scenario on the healthy deployment.
pub fn junit(system: &str, results: &[Audited]) -> Result<String, String> {
    let mut suite = TestSuite::new(format!("gauntlet.audit.{system}"));
    for audited in results {
        let mut status = match audited.grade.exit() {
            ExitCode::Passed if audited.grade == Grade::Skipped => TestCaseStatus::skipped(),
            ExitCode::Passed => TestCaseStatus::success(),
            ExitCode::Failed => TestCaseStatus::non_success(NonSuccessKind::Failure),
            _ => TestCaseStatus::non_success(NonSuccessKind::Error),
        };
        if !matches!(audited.grade, Grade::Killed | Grade::Passed) {
            status.set_message(format!("{} {}", audited.grade.word(), audited.why).trim_end().to_owned());
        }
        suite.add_test_case(case_with_status(&format!("audit.{system}"), &audited.name(), status, audited.took));
    }
    serialize([suite])
}

/// The results that a shard of an audit saves for `gauntlet merge`.
#[derive(Debug, Serialize, Deserialize)]
pub struct AuditShard {
    pub system: String,
    pub shard: Shard,
    pub inputs: Inputs,
    /// One result for each planned attempt. Attempts that never ran are graded `Unclear`.
    pub results: Vec<Audited>,
}

#[derive(Template)]
#[template(path = "audit.html")]
struct Page<'a> {
    system: &'a str,
    word: &'static str,
    summary: String,
    /// Each result with the verdict (`passed`, `failed` or `inconclusive`) that selects its colour.
    results: Vec<(&'static str, &'a Audited)>,
}

/// Renders an HTML report with every result, unexpected results first.
pub fn html(system: &str, all: &[Audited]) -> Result<String, String> {
    let word = |exit| match exit {
        ExitCode::Passed => "passed",
        ExitCode::Failed => "failed",
        _ => "inconclusive",
    };
    let mut results: Vec<_> = all.iter().map(|audited| (word(audited.grade.exit()), audited)).collect();
    results.sort_by_key(|(word, audited)| (*word, audited.name()));
    crate::html::render_page(&Page { system, word: word(exit_code(all)), summary: summary(all), results })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn audited(scenario: &str, mutant: Option<&str>, grade: Grade) -> Audited {
        let scenario = scenario.to_owned();
        let mutant = mutant.map(str::to_owned);
        Audited { scenario, mutant, grade, why: String::new(), took: Duration::ZERO, run: None }
    }

    #[test]
    fn the_log_has_one_short_line_and_names_the_report_of_an_unexpected_result() {
        for (grade, further) in [(Grade::Killed, &[][..]), (Grade::Unclear, &["            report: reports/run-1"])] {
            let why = "a long reason\n".repeat(50);
            let run = Some("run-1".to_owned());
            let entry =
                Audited { why, run, ..audited("pod.kill", Some("lock"), grade) }.log_entry(Path::new("reports"));
            let lines: Vec<&str> = entry.lines().collect();
            assert!(
                lines[0].contains("pod.kill/lock") && lines[0].chars().count() <= crate::wrap::LOG_WIDTH,
                "{entry}"
            );
            assert_eq!(&lines[1..], further);
        }
    }

    #[test]
    fn the_matrix_has_a_line_for_each_scenario() {
        let all = [
            audited("redis.failover", None, Grade::Passed),
            audited("redis.failover", None, Grade::Passed),
            audited("redis.failover", Some("no-replicas"), Grade::Killed),
            audited("redis.failover", Some("slow"), Grade::KilledByAnother),
            audited("pod.kill", None, Grade::FalseAlarm),
            audited("pod.kill", Some("lock"), Grade::Survived),
            audited("release.upgrade", None, Grade::Skipped),
            audited("release.upgrade", Some("renamed"), Grade::Unclear),
        ];
        let expected = "\
scenario         killed  by another  survived  unclear  healthy
pod.kill              0           0         1        0  1 false alarm in 1 run
redis.failover        1           1         0        0  2 of 2 passed
release.upgrade       0           0         0        1  not run
4 mutants: 1 killed by the expected check, 1 by another, 1 survived; 1 false alarm on the healthy deployment; 1 unclear";
        assert_eq!(matrix(&all), expected);
        let only_mutants = summary(&[audited("pod.kill", Some("lock"), Grade::Killed)]);
        assert!(only_mutants.contains("the healthy deployment was not run"), "{only_mutants}");
    }

    #[test]
    fn an_audit_passes_when_the_expected_checks_killed_all_mutants_and_nothing_else_failed() {
        for (grades, expected) in [
            (&[][..], ExitCode::Inconclusive),
            (&[Grade::Passed, Grade::Killed], ExitCode::Passed),
            (&[Grade::Killed, Grade::KilledByAnother], ExitCode::Inconclusive),
            (&[Grade::Unclear, Grade::Survived], ExitCode::Failed),
            (&[Grade::FalseAlarm, Grade::Killed], ExitCode::Failed),
        ] {
            let all: Vec<Audited> = grades.iter().map(|grade| audited("a.b", None, *grade)).collect();
            assert_eq!(exit_code(&all), expected, "{grades:?}");
        }
    }

    #[test]
    fn a_survivor_is_a_failure_in_junit() {
        let all = [audited("a.b", Some("m"), Grade::Survived), audited("a.b", None, Grade::Passed)];
        let text = junit("shop", &all).unwrap();
        assert!(text.contains(r#"<failure message="survived""#), "{text}");
        assert!(text.contains(r#"name="a.b/m""#) && text.contains(r#"tests="2""#), "{text}");
    }
}
