//! Describes what a run tested and the most important limitation of its verdict. Reports begin with both.

use crate::model::RunModel;
use crate::{coverage, promises, times};
use gauntlet_findings::Outcome;
use gauntlet_findings::words::plural;
use gauntlet_recording::Verdict;
use gauntlet_recording::verdict::{Reason, SkipReason};
use std::collections::BTreeSet;

/// Labelled facts about the run, such as its commit and date. The system and the overlay come first. Unknown values are
/// left out.
pub fn tested(run: &RunModel) -> Vec<(&'static str, String)> {
    let Some(header) = &run.header else { return vec![] };
    let on_cluster = |text: String| run.has_cluster().then_some(text);
    let replaced = run.contents.as_ref().and_then(|contents| {
        let count = contents.containers.saturating_sub(contents.real_containers);
        on_cluster(format!("{count} of {}", plural(contents.containers, "container")))
    });
    let all = [
        ("system", Some(header.system.clone())),
        ("overlay", Some(header.overlay.clone())),
        ("mutant", header.mutant.clone()),
        ("commit", header.commit.as_ref().map(ToString::to_string)),
        ("Kubernetes", run.kubernetes.as_ref().map(|version| format!("{version}, {}", header.provider))),
        ("date", Some(date(run.started_ms))),
        ("images replaced in", replaced),
        ("shard", header.part_of.as_ref().map(|whole| whole.shard.to_string())),
    ];
    all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
}

/// Formats a Unix time in milliseconds, as in `2026-03-01 02:17 UTC`.
pub fn date(at_ms: u64) -> String {
    times::utc(at_ms, "%Y-%m-%d %H:%M")
}

/// The number of scenarios that apply to the deployment and have a verdict.
pub fn applicable_count(run: &RunModel) -> usize {
    run.outcomes.len() - skipped(run, |reason| matches!(reason, SkipReason::NotApplicable { .. }))
}

pub(crate) fn skipped(run: &RunModel, predicate: impl Fn(&SkipReason) -> bool) -> usize {
    run.outcomes
        .iter()
        .filter(|outcome| matches!(&outcome.verdict, Verdict::Skipped { reason } if predicate(reason)))
        .count()
}

fn lacks_capability(reason: &SkipReason) -> bool {
    matches!(reason, SkipReason::MissingCapabilities { .. } | SkipReason::Unsuited { .. })
}

/// The scenarios that are inconclusive because the cluster lacks what they need.
pub(crate) fn unsupported(run: &RunModel) -> BTreeSet<&str> {
    let is_unsupported = |verdict: &Verdict| match verdict {
        Verdict::Inconclusive { reasons } => {
            matches!(&reasons[..], [Reason::NotRun { reason }] if lacks_capability(reason))
        }
        _ => false,
    };
    let outcomes = run.outcomes.iter().filter(|outcome| is_unsupported(&outcome.verdict));
    outcomes.map(|outcome| promises::base_name(&outcome.scenario)).collect()
}

/// The most important limitation of the verdict. In order of priority: scenarios that did not run, programs that were
/// replaced, and promises that were not checked.
pub fn main_limit(run: &RunModel) -> Option<String> {
    not_run(run).or_else(|| substituted(run)).or_else(|| not_judged(run))
}

fn not_run(run: &RunModel) -> Option<String> {
    let sentence = |(count, why): (usize, &str)| format!("{} did not run: {why}", plural(count, "scenario"));
    let skipped_as = |wanted: SkipReason| skipped(run, |reason| *reason == wanted);
    let shard = run.header.as_ref()?.part_of.as_ref().map(|whole| whole.shard);
    let never_reached = [
        (run.unjudged().len(), "the run ended early"),
        (skipped_as(SkipReason::NotStarted), "the deployment does not come up"),
        (skipped_as(SkipReason::Stopped), "the run stopped at the first scenario that did not pass"),
        (skipped_as(SkipReason::OverBudget), "--budget left no time"),
    ];
    if run.interrupted {
        Some("the run was interrupted".to_owned())
    } else if let Some(scenarios) = never_reached.into_iter().find(|(count, _)| *count > 0) {
        Some(sentence(scenarios))
    } else if let Some(shard) = shard.filter(|shard| shard.of > 1) {
        Some(format!("this is only shard {shard}; `gauntlet merge` combines the results of all shards"))
    } else if !run.has_cluster() {
        Some("no cluster was started, so none of the deployment's programs ran".to_owned())
    } else {
        let count = skipped(run, lacks_capability) + unsupported(run).len();
        (count > 0).then(|| sentence((count, "this cluster does not support what they need")))
    }
}

fn substituted(run: &RunModel) -> Option<String> {
    let header = run.header.as_ref()?;
    let contents = run.contents.as_ref()?;
    if header.is_of_manifests_only() {
        return Some("only the manifests were tested: stubs ran in place of the deployment's own programs".to_owned());
    }
    let substituted_count = contents.containers - contents.real_containers;
    let what = if header.stubs.is_empty() { "packaged programs" } else { "stubs or packaged programs" };
    (substituted_count > 0).then(|| {
        format!(
            "{what} ran in {substituted_count} of {}, in place of their images",
            plural(contents.containers, "container")
        )
    })
}

fn not_judged(run: &RunModel) -> Option<String> {
    let expected_failures =
        BTreeSet::from_iter(run.checks_with(Outcome::ExpectedFailure).map(|result| result.check.promise.as_str()));
    let promises = promises::judge_all(run);
    let unchecked_count = promises.iter().filter(|promise| promise.is_of_overlay() && !promise.is_judged()).count();
    let count_sentence =
        |count: usize, noun: &str, what: &str| (count > 0).then(|| format!("{} {what}", plural(count, noun)));
    count_sentence(run.count("inconclusive"), "scenario", "ended as inconclusive")
        .or_else(|| {
            (!expected_failures.is_empty())
                .then(|| format!("failures are expected for {}", Vec::from_iter(expected_failures).join(", ")))
        })
        .or_else(|| coverage::gaps(run).into_iter().next())
        .or_else(|| count_sentence(unchecked_count, "promise", "of the contract remained unchecked"))
        .or_else(|| run.header.iter().flat_map(|header| &header.remarks).next().map(ToString::to_string))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::every_verdict;
    use gauntlet_recording::contents::Contents;

    #[test]
    fn what_did_not_run_limits_a_verdict_more_than_substitutes_and_those_more_than_open_results() {
        let mut run = every_verdict();
        assert!(main_limit(&run).unwrap().starts_with("no cluster was started"));
        run.kubernetes = Some("v1.34.3".to_owned());
        run.contents = Some(Contents { containers: 3, real_containers: 1, ..Contents::default() });
        assert_eq!(main_limit(&run).unwrap(), "packaged programs ran in 2 of 3 containers, in place of their images");
        assert!(tested(&run).contains(&("images replaced in", "2 of 3 containers".to_owned())));
        run.contents = Some(Contents { containers: 3, real_containers: 3, ..Contents::default() });
        assert_eq!(main_limit(&run).unwrap(), "1 scenario ended as inconclusive");
        assert_eq!(applicable_count(&run), 3);
    }
}
