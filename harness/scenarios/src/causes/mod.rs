//! Finds the causes of failed checks. Each rule is a pure function that reads what was observed, and returns a cause
//! only if the observations point to one. A rule that infers the cause from the manifests returns a guess, which
//! reports call a possible cause.
//!
//! - `suspects`: the workloads and pods that a failed check is about
//! - `fields`: finds a field by its value
//! - `loss`: which writes were lost, in relation to the fault
//! - `data`: why those writes were lost
//! - `lint_findings`: lint findings that explain a failure, such as a PDB that blocks a drain
//! - `containers`: probes, memory, files and missing objects
//! - `calls`: network policies, names and permissions
//! - `requests`: requests that failed while pods were replaced
//! - `releases`: refused upgrades, stale settings and regenerated Secrets

mod calls;
mod containers;
mod data;
mod fields;
mod lint_findings;
mod loss;
mod releases;
mod requests;
mod suspects;
#[cfg(test)]
mod tests;

use gauntlet_engine::failure::Failure;
use gauntlet_manifests::Manifests;
use gauntlet_recording::cause::{Cause, Explanation};
use suspects::FailedCheck;

/// All rules, the most specific first.
const RULES: &[fn(&FailedCheck<'_>) -> Vec<Cause>] = &[
    lint_findings::in_manifests,
    lint_findings::pdb_causes,
    lint_findings::service_causes,
    data::not_kept,
    data::not_passed_on,
    releases::refused,
    releases::stale,
    releases::regenerated,
    releases::held_volume,
    containers::missing_object,
    containers::out_of_memory,
    containers::unwritable,
    calls::failed,
    containers::probes,
    requests::without_pods,
    requests::to_unready_pods,
    requests::to_terminating_pods,
];

/// Explains each failed check. A check is left out if it has no cause, no lost writes and no relevant logs.
pub fn explain(failure: Failure<'_>) -> Vec<Explanation> {
    let manifests = Manifests::new(failure.manifests);
    let results = failure.observations.checks.iter().filter(|result| result.is_failed());
    let explanations = results.map(|result| {
        let failed_check = FailedCheck::new(failure, &manifests, result);
        let mut causes: Vec<Cause> = RULES.iter().flat_map(|rule| rule(&failed_check)).collect();
        causes.dedup();
        Explanation {
            check: result.check.clone(),
            lost: loss::described(&failed_check),
            causes,
            logs: failed_check.logs(),
        }
    });
    explanations
        .filter(|explanation| {
            explanation.lost.is_some() || !explanation.causes.is_empty() || !explanation.logs.is_empty()
        })
        .collect()
}
