//! The documents that `--output json` prints for runs, comparisons, rechecks and audits.
//! `docs/reference/json-output.md` describes their fields.

use crate::audit::Audited;
use crate::conclusion;
use crate::diff::is_worse;
use crate::model::{RunModel, ScenarioOutcome};
use gauntlet_checks::recheck::Recheck;
use gauntlet_findings::ExitCode;
use gauntlet_recording::check::pairs;
use gauntlet_recording::{CheckResult, Observations, Verdict};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::Path;

/// The result of a run or a search. `directory` is the run's directory.
pub fn run(run: &RunModel, directory: &Path) -> Value {
    let header = run.header.as_ref();
    let not_run = Verdict::error("the run ended before this scenario had a result");
    let unjudged = run.unjudged().into_iter().map(|name| ScenarioOutcome {
        scenario: name.to_owned(),
        verdict: not_run.clone(),
        observations: Observations::default(),
        metrics: vec![],
        took_ms: 0,
        rerun: run.rerun().unwrap_or_default(),
        diagnostics: None,
    });
    let mut scenarios: Vec<Value> = run.outcomes.iter().map(|outcome| scenario(run, outcome)).collect();
    scenarios.extend(unjudged.map(|outcome| scenario(run, &outcome)));
    let errors = run.errors.iter().map(|error| json!({"message": error.message, "hints": error.hints}));
    json!({
        "id": header.map(|header| header.run.as_str()),
        "status": conclusion::status(run),
        "exit_code": run.finished.map(|finished| finished.exit.code()),
        "system": header.map(|header| &header.system),
        "overlay": header.map(|header| &header.overlay),
        "seed": header.map(|header| header.seed.0),
        "duration_ms": run.finished.map(|finished| finished.took_ms),
        "directory": directory.display().to_string(),
        "rerun": run.rerun(),
        "counts": {
            "passed": run.count("passed"),
            "failed": run.count("failed"),
            "skipped": run.count("skipped"),
            "inconclusive": run.count("inconclusive") + run.unjudged().len(),
        },
        "scenarios": scenarios,
        "warnings": run.warnings(),
        "notes": run.caveats(),
        "errors": Vec::from_iter(errors),
    })
}

fn scenario(run: &RunModel, outcome: &ScenarioOutcome) -> Value {
    let observations = &outcome.observations;
    json!({
        "name": outcome.scenario,
        "status": outcome.verdict.word(),
        "duration_ms": outcome.took_ms,
        "reasons": outcome.reasons(run),
        "faults": Vec::from_iter(observations.faults.iter().map(|fault| &fault.description)),
        "checks": Vec::from_iter(observations.checks.iter().map(check)),
        "metrics": outcome.metrics,
        "schedule": observations.found.as_ref().map(|found| &found.file),
        "diagnostics": outcome.diagnostics,
        "rerun": outcome.rerun,
    })
}

fn check(result: &CheckResult) -> Value {
    json!({
        "id": result.check.id.to_string(),
        "title": result.check.title(),
        "promise": result.check.promise,
        "status": result.outcome,
        "code": result.finding.code,
        "message": result.finding.to_string(),
    })
}

/// The scenarios of two runs, each with the checks whose status differs.
pub fn diff(before: &RunModel, after: &RunModel) -> Value {
    let names: BTreeSet<&str> =
        before.outcomes.iter().chain(&after.outcomes).map(|outcome| outcome.scenario.as_str()).collect();
    let scenarios = names.into_iter().map(|name| compared(name, before.outcome(name), after.outcome(name)));
    json!({
        "before": before.header.as_ref().map(|header| header.run.as_str()),
        "after": after.header.as_ref().map(|header| header.run.as_str()),
        "regressed": is_worse(before, after),
        "scenarios": Vec::from_iter(scenarios),
    })
}

fn compared(name: &str, before: Option<&ScenarioOutcome>, after: Option<&ScenarioOutcome>) -> Value {
    let [old, new] = [before, after]
        .map(|outcome| outcome.map(|outcome| outcome.observations.checks.as_slice()).unwrap_or_default());
    let outcome = |result: &CheckResult| result.outcome;
    let changed = pairs(old, new).into_iter().filter(|(old, new)| old.map(outcome) != new.map(outcome));
    json!({
        "name": name,
        "before": before.map(side),
        "after": after.map(side),
        "changed_checks": Vec::from_iter(changed.map(|(old, new)| change(old, new))),
    })
}

/// A scenario in one of the two compared runs.
fn side(outcome: &ScenarioOutcome) -> Value {
    json!({"status": outcome.verdict.word(), "duration_ms": outcome.took_ms, "metrics": outcome.metrics})
}

fn change(before: Option<&CheckResult>, after: Option<&CheckResult>) -> Value {
    json!({"before": before.map(check), "after": after.map(check)})
}

/// The output of a recheck: each scenario's recorded result and its new result. `errors` names the scenarios that could
/// not be rechecked.
pub fn recheck(all: &[Recheck], errors: &[String]) -> Value {
    let scenario = |recheck: &Recheck| {
        let changed = recheck.rows.iter().filter(|row| row.differs());
        json!({
            "name": recheck.scenario,
            "changed": recheck.differs(),
            "before": recheck.old.word(),
            "after": recheck.new.word(),
            "changed_checks": Vec::from_iter(changed.map(|row| change(row.old.as_ref(), Some(&row.new)))),
            "not_rechecked": Vec::from_iter(recheck.kept.iter().map(check)),
        })
    };
    json!({
        "changed": all.iter().any(Recheck::differs),
        "scenarios": Vec::from_iter(all.iter().map(scenario)),
        "errors": errors,
    })
}

/// The results of an audit.
pub fn audit(system: &str, all: &[Audited], exit: ExitCode) -> Value {
    let result = |audited: &Audited| {
        json!({
            "scenario": audited.scenario,
            "mutant": audited.mutant,
            "grade": audited.grade,
            "message": audited.why,
            "run": audited.run,
        })
    };
    json!({"system": system, "exit_code": exit.code(), "results": Vec::from_iter(all.iter().map(result))})
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{header, judged, model};
    use gauntlet_findings::Outcome;
    use gauntlet_recording::Event;

    fn run_with(outcome: Outcome, exit: ExitCode) -> RunModel {
        model([header(&["a"]), judged("a", outcome), Event::RunFinished { exit, took_ms: 1 }])
    }

    #[test]
    fn a_run_and_its_checks_have_a_status() {
        for (outcome, exit, of_run, of_check) in [
            (Outcome::Passed, ExitCode::Passed, "passed", "passed"),
            (Outcome::ExpectedFailure, ExitCode::Passed, "passed", "expected-failure"),
            (Outcome::Failed, ExitCode::Failed, "failed", "failed"),
            (Outcome::Passed, ExitCode::Interrupted, "inconclusive", "passed"),
        ] {
            let document = run(&run_with(outcome, exit), Path::new("r"));
            assert_eq!(document["status"], of_run);
            assert_eq!(document["exit_code"], exit.code());
            assert_eq!(document["scenarios"][0]["checks"][0]["status"], of_check);
        }
    }

    #[test]
    fn a_scenario_of_a_killed_run_is_inconclusive() {
        let document = run(&model([header(&["a"])]), Path::new("r"));
        assert_eq!(document["scenarios"][0]["status"], "inconclusive");
        assert_eq!(document["counts"]["inconclusive"], 1);
    }

    #[test]
    fn a_diff_lists_only_the_checks_that_changed() {
        let passed = run_with(Outcome::Passed, ExitCode::Passed);
        assert_eq!(diff(&passed, &passed)["scenarios"][0]["changed_checks"], json!([]));
        let document = diff(&passed, &run_with(Outcome::Failed, ExitCode::Failed));
        assert_eq!(document["regressed"], true);
        assert_eq!(document["scenarios"][0]["changed_checks"][0]["after"]["status"], "failed");
    }
}
