//! Merges findings that have the same cause: problems that one change would fix are reported together.

use super::LintFinding;
use gauntlet_findings::words;
use std::collections::{BTreeMap, BTreeSet};

/// The most objects that a message lists.
const MAX_LISTED_OBJECTS: usize = 6;

/// What several problems within one namespace may have in common.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    /// This object, port or key does not exist, or no pods have these labels.
    Missing(String),
    /// Ingress rules close this port of a workload's pods.
    Ingress { workload: String, port: Option<u64> },
    /// The caller's egress rules do not allow this target.
    Egress { rules: String, target: String },
}

/// Keeps the most severe finding of each cause, and lists the other affected objects in its message. Errors of
/// different built-in checks are not merged, because `--expect-failure` may cover one of the checks and not the other.
pub fn one_per_cause(findings: Vec<LintFinding<'_>>) -> Vec<LintFinding<'_>> {
    let mut numbered: Vec<(usize, LintFinding<'_>)> = findings.into_iter().enumerate().collect();
    numbered.sort_by_key(|(_, finding)| finding.problem.is_warning);
    let mut kept: Vec<(usize, LintFinding<'_>, Vec<String>)> = Vec::new();
    // The positions in `kept` of the findings that may explain one another.
    let mut related: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    let mut listed = BTreeSet::new();
    for (at, finding) in numbered {
        let LintFinding { manifest, problem, .. } = &finding;
        let object = format!("{} {}", manifest.kind(), manifest.name());
        let subject = problem.cause.clone().ok_or_else(|| object.clone());
        let candidates = related.entry((manifest.namespace(), subject)).or_default();
        let Some(first) = candidates.iter().copied().find(|first| explains(&kept[*first].1, &finding)) else {
            candidates.push(kept.len());
            kept.push((at, finding, vec![]));
            continue;
        };
        if !std::ptr::eq(kept[first].1.manifest, finding.manifest) && listed.insert((first, object.clone())) {
            kept[first].2.push(object);
        }
    }
    kept.sort_by_key(|(at, ..)| *at);
    kept.into_iter().map(|(_, finding, others)| with_affected_objects(finding, others)).collect()
}

/// Whether `other` repeats `first` or has the same cause, so that it can be merged into `first`.
fn explains(first: &LintFinding<'_>, other: &LintFinding<'_>) -> bool {
    let is_repeated = std::ptr::eq(first.manifest, other.manifest) && first.problem == other.problem;
    let has_cause = first.problem.cause.is_some() && first.problem.cause == other.problem.cause;
    (is_repeated || has_cause)
        && first.manifest.namespace() == other.manifest.namespace()
        && (other.problem.is_warning || first.breaks == other.breaks)
}

fn with_affected_objects(mut finding: LintFinding<'_>, mut others: Vec<String>) -> LintFinding<'_> {
    if others.is_empty() {
        return finding;
    }
    let kind = &mut finding.problem.kind;
    kind.values.insert("also".to_owned(), others.clone().into());
    if others.len() > MAX_LISTED_OBJECTS {
        let rest = others.split_off(MAX_LISTED_OBJECTS);
        others.push(format!("{} more", rest.len()));
    }
    kind.message += &format!("; the same cause affects {}", words::list(&others));
    finding
}
