//! One cause is one finding: problems that the same change would mend are reported together.

use super::Mistake;
use gauntlet_core::words;

/// The most objects that a message lists.
const LISTED: usize = 6;

/// What several problems within one namespace may have in common.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Cause {
    /// This object, port or key does not exist, or no pods have these labels.
    Missing(String),
    /// Ingress rules close this port of a workload's pods.
    Ingress { workload: String, port: Option<u64> },
    /// Egress rules lack this target.
    Egress { rules: String, target: String },
}

/// Keeps the gravest finding of each cause, and names the objects of the others in its message. Mistakes against
/// different expectations stay apart, since a whole expectation can be accepted.
pub fn one_per_cause(mistakes: Vec<Mistake<'_>>) -> Vec<Mistake<'_>> {
    let mut numbered: Vec<(usize, Mistake<'_>)> = mistakes.into_iter().enumerate().collect();
    numbered.sort_by_key(|(_, finding)| finding.problem.is_warning);
    let mut kept: Vec<(usize, Mistake<'_>, Vec<String>)> = Vec::new();
    for (at, mistake) in numbered {
        let Some((_, first, others)) = kept.iter_mut().find(|(_, first, _)| explains(first, &mistake)) else {
            kept.push((at, mistake, vec![]));
            continue;
        };
        let object = format!("{} {}", mistake.manifest.kind(), mistake.manifest.name());
        if !std::ptr::eq(first.manifest, mistake.manifest) && !others.contains(&object) {
            others.push(object);
        }
    }
    kept.sort_by_key(|(at, ..)| *at);
    kept.into_iter().map(|(_, mistake, others)| naming(mistake, others)).collect()
}

fn explains(first: &Mistake<'_>, other: &Mistake<'_>) -> bool {
    let is_repeated = std::ptr::eq(first.manifest, other.manifest) && first.problem == other.problem;
    let has_cause = first.problem.cause.is_some() && first.problem.cause == other.problem.cause;
    (is_repeated || has_cause)
        && first.manifest.namespace() == other.manifest.namespace()
        && (other.problem.is_warning || first.breaks == other.breaks)
}

fn naming(mut mistake: Mistake<'_>, mut others: Vec<String>) -> Mistake<'_> {
    if others.is_empty() {
        return mistake;
    }
    let finding = &mut mistake.problem.kind;
    finding.values.insert("also".to_owned(), others.clone().into());
    if others.len() > LISTED {
        let rest = others.split_off(LISTED);
        others.push(format!("{} more", rest.len()));
    }
    finding.message += &format!("; the same cause affects {}", words::list(&others));
    mistake
}
