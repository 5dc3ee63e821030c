//! Compares two runs: deployment, cluster, verdicts, check results, metrics, phase durations and timelines.
//!
//! - [`timeline`]: events relative to the first fault; [`names`]: pod names that are stable across runs

mod names;
mod timeline;

use crate::model::{RunModel, ScenarioOutcome};
use crate::text::check::word;
use crate::text::metric;
use crate::times::{PHASES, duration};
use gauntlet_findings::terminal::printable;
use gauntlet_findings::words::{number, plural};
use gauntlet_manifests::digest;
use gauntlet_recording::check::pairs;
use gauntlet_recording::event::RunHeader;
use gauntlet_recording::{Metric, Verdict};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use timeline::Side;

/// Renders the differences from `before` to `after`. Identical results are only counted.
pub fn render(before: &RunModel, after: &RunModel) -> String {
    let mut text = headers(before, after);
    let mut names: Vec<&str> = before.outcomes.iter().map(|outcome| outcome.scenario.as_str()).collect();
    let added = after.outcomes.iter().map(|outcome| outcome.scenario.as_str()).filter(|name| !names.contains(name));
    names.extend(added.collect::<Vec<_>>());
    for name in names {
        let _ = writeln!(text, "\n{name}");
        let (Some(old_outcome), Some(new_outcome)) = (before.outcome(name), after.outcome(name)) else {
            let word = |run: &RunModel| run.outcome(name).map_or("not run", |outcome| outcome.verdict.word());
            let _ = writeln!(text, "  verdict: {}, {}", word(before), word(after));
            continue;
        };
        scenario(&mut text, old_outcome, new_outcome);
        times(&mut text, name, before, after);
        if let Some(old) = before.timeline(name)
            && let Some(new) = after.timeline(name)
        {
            let old = Side { timeline: old, results: &old_outcome.observations.checks };
            timeline::render(&mut text, old, Side { timeline: new, results: &new_outcome.observations.checks });
        }
    }
    printable(&text)
}

/// Whether any scenario passed in `before` but not in `after`. A scenario that `after` skipped or did not run counts as
/// not passed.
pub fn is_worse(before: &RunModel, after: &RunModel) -> bool {
    let has_passed = |outcome: &ScenarioOutcome| matches!(outcome.verdict, Verdict::Passed(_));
    let mut passed = before.outcomes.iter().filter(|outcome| has_passed(outcome));
    passed.any(|outcome| !after.outcome(&outcome.scenario).is_some_and(has_passed))
}

/// The ids of both runs, and a line for each input that differs.
fn headers(old_run: &RunModel, new_run: &RunModel) -> String {
    let (Some(before), Some(after)) = (&old_run.header, &new_run.header) else {
        return "a run has no start event\n".to_owned();
    };
    let mut text = format!("{} → {}\n", before.run, after.run);
    let mut write_if_changed = |name: &str, old: &str, new: &str| {
        if old != new {
            let _ = writeln!(text, "  {name}: {old} → {new}");
        }
    };
    write_if_changed("system", &before.system, &after.system);
    write_if_changed("overlay", &before.overlay, &after.overlay);
    let mutant = |header: &RunHeader| header.mutant.clone().unwrap_or("none".to_owned());
    write_if_changed("mutant", &mutant(before), &mutant(after));
    let digests = |run: &RunModel| run.deployed.as_ref().map(|(digest, _)| digest.clone());
    if let Some(old) = digests(old_run)
        && let Some(new) = digests(new_run)
    {
        write_if_changed("digest of the system", digest::abbreviated(&old.system), digest::abbreviated(&new.system));
        write_if_changed("digest of the overlay", digest::abbreviated(&old.overlay), digest::abbreviated(&new.overlay));
    }
    write_if_changed("cluster", &before.provider, &after.provider);
    write_if_changed("seed", &before.seed.to_string(), &after.seed.to_string());
    let programs: BTreeSet<&String> = before.versions.keys().chain(after.versions.keys()).collect();
    for program in programs {
        let version_in = |header: &RunHeader| header.versions.get(program).map_or("none".to_owned(), Clone::clone);
        write_if_changed(program, &version_in(before), &version_in(after));
    }
    text
}

fn scenario(text: &mut String, before: &ScenarioOutcome, after: &ScenarioOutcome) {
    let old = before.verdict.word();
    let new = after.verdict.word();
    let verdict = if old == new { new.to_owned() } else { format!("{old} → {new}") };
    let _ = writeln!(text, "  verdict: {verdict}");
    checks(text, before, after);
    for (old, new) in metric_pairs(&before.metrics, &after.metrics) {
        let name = old.or(new).map_or(String::new(), metric::title);
        let _ = writeln!(text, "  {name}: {}", change(old, new));
    }
    let _ = writeln!(text, "  took: {} → {}", duration(before.took_ms), duration(after.took_ms));
}

/// Lists the check results that differ and counts the rest.
fn checks(text: &mut String, before: &ScenarioOutcome, after: &ScenarioOutcome) {
    let mut unchanged_count = 0;
    for (old, new) in pairs(&before.observations.checks, &after.observations.checks) {
        let old_word = old.map_or("not checked", word);
        let new_word = new.map_or("not checked", word);
        match new.or(old) {
            _ if old_word == new_word => unchanged_count += 1,
            Some(result) => {
                let new_finding = new.map_or(String::new(), |new| format!(": {}", new.finding));
                let _ = writeln!(text, "  {}: {old_word} → {new_word}{new_finding}", result.check.title());
            }
            None => {}
        }
    }
    if unchanged_count > 0 {
        let _ = writeln!(text, "  {} unchanged", plural(unchanged_count, "result"));
    }
}

type MetricPair<'a> = (Option<&'a Metric>, Option<&'a Metric>);

/// Pairs the metrics of both runs by id and subject.
fn metric_pairs<'a>(before: &'a [Metric], after: &'a [Metric]) -> Vec<MetricPair<'a>> {
    let find = |metrics: &'a [Metric], wanted: &Metric| {
        metrics.iter().find(|other| (&other.id, &other.subject) == (&wanted.id, &wanted.subject))
    };
    let old = before.iter().map(|metric| (Some(metric), find(after, metric)));
    let new = after.iter().filter(|metric| find(before, metric).is_none()).map(|metric| (None, Some(metric)));
    old.chain(new).collect()
}

fn change(before: Option<&Metric>, after: Option<&Metric>) -> String {
    let value = |metric: Option<&Metric>| metric.map_or("not measured".to_owned(), metric::value);
    let change = match (before, after) {
        (Some(old), Some(new)) if old.value != 0.0 => {
            format!(" ({:+.0} %)", (new.value - old.value) / old.value * 100.0)
        }
        _ => String::new(),
    };
    format!("{} → {}{change}", value(before), value(after))
}

/// Lists the durations of the phases that both runs have.
fn times(text: &mut String, scenario: &str, before: &RunModel, after: &RunModel) {
    let phases = PHASES.into_iter().filter_map(|phase| {
        let old = before.times.in_phase(scenario, phase)?;
        let new = after.times.in_phase(scenario, phase)?;
        let seconds = |ms: u64| number((ms as f64 / 100.0).round() / 10.0);
        Some(format!("{} {} → {} s", phase.title(), seconds(old), seconds(new)))
    });
    let phases: Vec<String> = phases.collect();
    if !phases.is_empty() {
        let _ = writeln!(text, "  phases: {}", phases.join(", "));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{finished, header, judged, model, observations};
    use gauntlet_findings::Outcome;
    use gauntlet_recording::Subject;
    use gauntlet_recording::verdict::SkipReason;

    #[test]
    fn changes_are_listed_and_identical_results_counted() {
        let mut failed = observations(Outcome::Failed);
        failed.checks[0].metrics[0].value = 18.2;
        let before = model([header(&["a", "b"]), judged("a", Outcome::Passed), judged("b", Outcome::Passed)]);
        let after = model([header(&["a"]), finished("a", failed.judge(), failed)]);
        let text = render(&before, &after);
        for expected in [
            "  verdict: passed → failed\n",
            "  a replica takes over from the lost primary: passed → failed: after 9.1 s",
            "  failover time: 9.1 s → 18.2 s (+100 %)\n",
            "b\n  verdict: passed, not run\n",
        ] {
            assert!(text.contains(expected), "{expected:?} is not in\n{text}");
        }
        assert!(is_worse(&before, &after) && !is_worse(&after, &before));
        let without_a = model([header(&["b"]), judged("b", Outcome::Passed)]);
        assert!(is_worse(&before, &without_a) && !is_worse(&before, &before));
        let skipped = Verdict::Skipped { reason: SkipReason::Stopped };
        let now_skipped = model([header(&["a", "b"]), finished("a", skipped, observations(Outcome::Passed))]);
        assert!(is_worse(&before, &now_skipped));
        let same = render(&before, &before);
        assert!(same.contains("1 result unchanged") && same.contains("verdict: passed\n"), "{same}");
        assert!(!same.contains('\u{1b}'), "escape sequences are escaped");
    }

    #[test]
    fn equal_runs_with_other_victims_do_not_differ() {
        let run_with = |pods: &[(&str, Outcome)]| {
            let mut seen = observations(Outcome::Passed);
            let result = |(pod, outcome): &(&str, Outcome)| {
                let mut result = seen.checks[0].clone();
                (result.check.subject, result.outcome) = (Some(Subject::pod(*pod)), *outcome);
                result
            };
            seen.checks = pods.iter().map(result).collect();
            model([header(&["a"]), finished("a", seen.judge(), seen)])
        };
        let passed = Outcome::Passed;
        let failed = Outcome::Failed;
        let text =
            render(&run_with(&[("r-0", passed), ("r-1", passed)]), &run_with(&[("r-2", passed), ("r-0", passed)]));
        assert!(text.contains("  2 results unchanged\n") && !text.contains("not checked"), "{text}");
        let text = render(&run_with(&[("r-0", passed), ("r-1", passed)]), &run_with(&[("r-0", failed)]));
        assert!(text.contains(": passed → failed: ") && text.contains(": passed → not checked\n"), "{text}");
    }
}
