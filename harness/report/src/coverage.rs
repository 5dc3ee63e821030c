//! Builds the table that shows how each workload was tested, and the list of things that were not tested.

use crate::model::RunModel;
use gauntlet_findings::Outcome;
use gauntlet_findings::words::list;
use gauntlet_recording::CheckResult;
use gauntlet_recording::coverage::{self, Coverage, Data, Gap, Program, Requests};
use std::collections::{BTreeMap, BTreeSet};

pub const COLUMNS: [&str; 5] = ["workload", "image", "requests", "data", "faults"];

/// A row for each workload; none if no scenario has run on a cluster.
pub fn rows(run: &RunModel) -> Vec<[String; 5]> {
    let row = |(name, coverage): (String, Coverage)| {
        [
            name,
            listed(coverage.programs.iter().copied().map(program)),
            requests(&coverage.requests).to_owned(),
            data(&coverage.data).to_owned(),
            listed(coverage.faults.iter().map(String::as_str).map(fault)),
        ]
    };
    workloads(run).into_iter().map(row).collect()
}

/// A note that explains why a workload's data is shown as `verified` although no client wrote to the workload, as
/// happens in a backup test. `None` if there is no such workload.
pub fn verified_without_writes(run: &RunModel) -> Option<String> {
    let is_unwritten = |coverage: &Coverage| coverage.requests.iter().all(|sent| *sent > Requests::Writes);
    let names: Vec<String> = workloads(run)
        .into_iter()
        .filter(|(_, coverage)| is_unwritten(coverage) && coverage.data.last() == Some(&Data::Verified))
        .map(|(name, _)| name)
        .collect();
    let meaning = "`verified` means that the data stored before the backup or the fault was read back afterwards";
    (!names.is_empty()).then(|| format!("No client wrote to {}. There, {meaning}.", list(&names)))
}

/// Lists the *gaps*: the things that the run did not test. There is one sentence for each reason. Gaps do not affect
/// the exit code.
pub fn gaps(run: &RunModel) -> Vec<String> {
    let mut names: BTreeMap<Gap, Vec<String>> = BTreeMap::new();
    for (name, workload) in workloads(run) {
        workload.gaps.iter().for_each(|gap| names.entry(*gap).or_default().push(name.clone()));
    }
    let checks = run.outcomes.iter().flat_map(|outcome| untested_checks(&outcome.observations.checks));
    let reasons: BTreeSet<String> = checks.map(untested).collect();
    names.into_iter().map(|(kind, names)| gap(kind, &names.join(", "))).chain(reasons).collect()
}

/// The checks to list as gaps. These are the skipped checks and, if any check failed, also the checks that report
/// something as untested. The failure would otherwise hide them.
fn untested_checks(checks: &[CheckResult]) -> impl Iterator<Item = &CheckResult> {
    let has_failed = checks.iter().any(CheckResult::is_failed);
    let is_skipped = |result: &CheckResult| result.confirmed_outcome() == Some(Outcome::Skipped);
    checks.iter().filter(move |check| is_skipped(check) || (has_failed && coverage::is_untested(&check.check)))
}

/// The coverage of each workload, by name. If two workloads have the same name, their keys are `namespace/name`.
fn workloads(run: &RunModel) -> BTreeMap<String, Coverage> {
    let all = coverage::merged(run.outcomes.iter().flat_map(|outcome| &outcome.observations.coverage));
    let name = |entry: &Coverage| match all.iter().filter(|coverage| coverage.workload == entry.workload).count() {
        1 => entry.workload.clone(),
        _ => format!("{}/{}", entry.namespace, entry.workload),
    };
    all.iter().map(|coverage| (name(coverage), coverage.clone())).collect()
}

fn listed<'a>(words: impl Iterator<Item = &'a str>) -> String {
    let words: Vec<&str> = words.collect();
    if words.is_empty() { "none".to_owned() } else { words.join(", ") }
}

fn program(program: Program) -> &'static str {
    match program {
        Program::Real => "original",
        Program::Packaged => "replaced",
        Program::Stub => "stub",
    }
}

/// Names the most thorough kind of request that a workload received.
fn requests(sent: &BTreeSet<Requests>) -> &'static str {
    match sent.first() {
        Some(Requests::Records | Requests::Jobs | Requests::Writes) => "writes",
        Some(Requests::Urls) => "reads",
        Some(Requests::Probes) => "health checks",
        Some(Requests::Connections) => "TCP only",
        None => "none",
    }
}

/// The text in the column `data`. If a workload has several results, the last one in the order of `Data` is shown: for
/// example, `lost` takes precedence over `verified`.
fn data(results: &BTreeSet<Data>) -> &'static str {
    match results.last() {
        None => "-",
        Some(Data::NotVerified | Data::NoVolume | Data::FilesOnly | Data::LossNotJudged) => "not tested",
        Some(Data::Verified) if results.contains(&Data::LossNotJudged) => "partly verified",
        Some(Data::Verified) => "verified",
        Some(Data::Wrong) => "wrong",
        Some(Data::Lost) => "lost",
    }
}

/// Translates a kind of fault to its key in experiment files, such as `kill-pods` to `kill`. If several keys inject the
/// same kind of fault, returns a word that covers all of these keys.
fn fault(kind: &str) -> &str {
    match kind {
        "kill-pods" => "kill",
        "stop-pods" => "stop",
        "crash-container" => "crash",
        "pause-process" => "pause",
        "rolling-restart" => "restart",
        "full-volumes" => "fill-volumes-of",
        "load-pods" => "cpu-load",
        "failing-release" => "bad-release",
        "failing-migration" => "fail-migrations",
        "stress-container" => "stress",
        "traffic" => "network",
        other => other,
    }
}

fn gap(gap: Gap, workloads: &str) -> String {
    match gap {
        Gap::Stub => format!("stubs ran in place of the programs of {workloads}"),
        Gap::NoDriver => format!("Gauntlet cannot write to {workloads}, so it may not notice data loss there"),
        Gap::NoRecords => format!("no data was written through {workloads}, because no contract has `records`"),
    }
}

/// The sentence that lists a check as a gap.
fn untested(result: &CheckResult) -> String {
    match result.check.promise.as_str() {
        // The hints of an inconclusive check were already printed during the run, so the first line is enough.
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
            [(Data::FilesOnly, "verified"), (Data::LossNotJudged, "partly verified"), (Data::Lost, "lost")]
        {
            let run = run_with([db("a", other, "kill-pods"), db("a", Data::Verified, "drain")]);
            assert_eq!(rows(&run), [["db", "original", "none", expected, "drain, kill"]]);
        }
    }

    #[test]
    fn verified_data_is_explained_if_no_client_wrote() {
        let restored = db("a", Data::Verified, "wipe");
        let written = Coverage { requests: [Requests::Writes].into(), ..restored.clone() };
        assert_eq!(verified_without_writes(&run_with([restored.clone(), written])), None);
        let note = verified_without_writes(&run_with([restored.clone(), restored])).unwrap();
        assert!(note.starts_with("No client wrote to db."), "{note}");
    }

    #[test]
    fn many_faults_are_wrapped_within_their_column() {
        let faults = ["drain", "crash-container", "kill-pods", "node-outage", "rolling-restart", "traffic"];
        let busy = Coverage { faults: faults.map(str::to_owned).into(), ..db("a", Data::Verified, "") };
        let terminal = crate::table::render(&run_with([busy.clone(), busy]), std::path::Path::new("r"), false);
        let first = "  db        original  none      verified  crash, drain, kill, node-outage,";
        assert!(terminal.contains(first) && terminal.contains(&format!("\n{:42}restart, network\n", "")), "{terminal}");
    }

    #[test]
    fn every_report_has_the_table_and_counts_the_gaps() {
        let without_driver = Coverage { gaps: [Gap::NoDriver].into(), ..db("b", Data::FilesOnly, "kill") };
        let run = run_with([db("a", Data::Verified, "kill"), without_driver]);
        let terminal = crate::table::render(&run, std::path::Path::new("r"), false);
        assert!(terminal.ends_with("1 inconclusive, 1 skipped, 1 part not tested\n"), "{terminal}");
        for report in [terminal, crate::markdown::render(&run), crate::html::render(&run).unwrap()] {
            for expected in ["a/db", "not tested", "cannot write to b/db"] {
                assert!(report.contains(expected), "{expected:?} is not in\n{report}");
            }
        }
    }
}
