//! The table of what was tested of each workload, and the gaps below it.

use crate::model::RunModel;
use gauntlet_core::coverage::{self, Coverage, Data, Gap, Program, Requests};
use gauntlet_core::{CheckResult, Outcome};
use std::collections::{BTreeMap, BTreeSet};

pub const COLUMNS: [&str; 5] = ["workload", "program", "requests", "data", "faults"];

/// A row for each workload; none if no scenario has run on a cluster.
pub fn rows(run: &RunModel) -> Vec<[String; 5]> {
    let row = |(name, coverage): (String, Coverage)| {
        [
            name,
            listed(coverage.programs.iter().copied().map(program)),
            listed(coverage.requests.iter().copied().map(requests)),
            data(&coverage.data).to_owned(),
            listed(coverage.faults.iter().map(String::as_str)),
        ]
    };
    workloads(run).into_iter().map(row).collect()
}

/// What was not tested and does not affect the exit code: a sentence for each reason.
pub fn gaps(run: &RunModel) -> Vec<String> {
    let mut names: BTreeMap<Gap, Vec<String>> = BTreeMap::new();
    for (name, workload) in workloads(run) {
        workload.gaps.iter().for_each(|gap| names.entry(*gap).or_default().push(name.clone()));
    }
    let checks = run.outcomes.iter().flat_map(|outcome| open_checks(&outcome.observations.checks));
    let reasons: BTreeSet<String> = checks.map(untested).collect();
    names.into_iter().map(|(kind, names)| gap(kind, &names.join(", "))).chain(reasons).collect()
}

/// A failure outweighs the subjects that its scenario could not test, which would otherwise not be shown.
fn open_checks(checks: &[CheckResult]) -> impl Iterator<Item = &CheckResult> {
    let has_failed = checks.iter().any(CheckResult::is_failed);
    checks
        .iter()
        .filter(move |check| check.outcome == Outcome::Skipped || (has_failed && coverage::is_untested(&check.check)))
}

/// By name, which has the namespace where two are equal.
fn workloads(run: &RunModel) -> BTreeMap<String, Coverage> {
    let all = coverage::merged(run.outcomes.iter().flat_map(|outcome| &outcome.observations.coverage));
    let name = |one: &Coverage| match all.iter().filter(|coverage| coverage.workload == one.workload).count() {
        1 => one.workload.clone(),
        _ => format!("{}/{}", one.namespace, one.workload),
    };
    all.iter().map(|coverage| (name(coverage), coverage.clone())).collect()
}

fn listed<'a>(words: impl Iterator<Item = &'a str>) -> String {
    let words: Vec<&str> = words.collect();
    if words.is_empty() { "none".to_owned() } else { words.join(", ") }
}

fn program(program: Program) -> &'static str {
    match program {
        Program::Real => "real",
        Program::Packaged => "packaged",
        Program::Stub => "stub",
    }
}

fn requests(requests: Requests) -> &'static str {
    match requests {
        Requests::Records => "records",
        Requests::Jobs => "jobs",
        Requests::Writes => "writes",
        Requests::Urls => "URLs",
        Requests::Probes => "probes",
        Requests::Connections => "connections",
    }
}

fn data(seen: &BTreeSet<Data>) -> &'static str {
    match seen.last() {
        None => "-",
        Some(Data::NotVerified) => "not verified",
        Some(Data::NoVolume) => "no volume",
        Some(Data::FilesOnly) => "files only",
        Some(Data::LossNotJudged) => "loss not judged",
        Some(Data::Verified) if seen.contains(&Data::LossNotJudged) => "partly verified",
        Some(Data::Verified) => "verified",
        Some(Data::Wrong) => "wrong",
        Some(Data::Lost) => "lost",
    }
}

fn gap(gap: Gap, workloads: &str) -> String {
    match gap {
        Gap::Stub => format!("stubs ran in place of the programs of {workloads}"),
        Gap::NoDriver => format!("no driver writes to {workloads}, so a loss of data there may go unnoticed"),
        Gap::NoRecords => format!("without `records` in a contract, nothing is written through {workloads}"),
    }
}

fn untested(result: &CheckResult) -> String {
    match result.check.promise.as_str() {
        // Its hints were printed when it was found.
        _ if result.outcome == Outcome::Inconclusive => result.finding.message.lines().take(1).collect(),
        _ if coverage::is_untested(&result.check) => result.finding.to_string(),
        "" => format!("skipped: {}", result.finding),
        promise => format!("skipped: {} ({promise})", result.finding),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::every_verdict;

    fn run_with(entries: [Coverage; 2]) -> RunModel {
        let mut run = every_verdict();
        run.outcomes.iter_mut().zip(entries).for_each(|(outcome, entry)| outcome.observations.coverage = vec![entry]);
        run
    }

    fn db(namespace: &str, data: Data, fault: &str) -> Coverage {
        Coverage {
            namespace: namespace.into(),
            workload: "db".into(),
            programs: [Program::Real].into(),
            data: [data].into(),
            faults: [fault.to_owned()].into(),
            ..Coverage::default()
        }
    }

    #[test]
    fn a_scenario_that_verifies_data_does_not_hide_what_another_found() {
        for (other, expected) in
            [(Data::NotVerified, "verified"), (Data::LossNotJudged, "partly verified"), (Data::Lost, "lost")]
        {
            let run = run_with([db("a", other, "kill"), db("a", Data::Verified, "partition")]);
            assert_eq!(rows(&run), [["db", "real", "none", expected, "kill, partition"]]);
        }
    }

    #[test]
    fn every_report_has_the_table_and_counts_the_gaps() {
        let without_driver = Coverage { gaps: [Gap::NoDriver].into(), ..db("b", Data::FilesOnly, "kill") };
        let run = run_with([db("a", Data::Verified, "kill"), without_driver]);
        let terminal = crate::table::render(&run, std::path::Path::new("r"), false);
        assert!(terminal.ends_with("FAILED: 1 passed, 1 failed, 1 inconclusive, 1 skipped, 1 gap\n"), "{terminal}");
        for report in [terminal, crate::markdown::render(&run), crate::html::render(&run).unwrap()] {
            for expected in ["a/db", "files only", "driver writes to b/db", "1 gap"] {
                assert!(report.contains(expected), "{expected:?} is not in\n{report}");
            }
        }
    }
}
