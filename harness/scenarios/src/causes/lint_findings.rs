//! Uses lint findings to explain failed checks. Locates the manifest field that a finding is about, and selects the
//! findings that may explain a failed drain or a Service that does not answer.

use super::calls;
use super::fields::{spec_field, with_value};
use super::suspects::FailedCheck;
use crate::clients::checks::SERVICE_ANSWERS;
use crate::experiments::eviction::DRAIN_COMPLETES;
use crate::inspections::deployment::InManifests;
use gauntlet_checks::experiment::quorums::QUORUM_KEPT;
use gauntlet_findings::built_in_check::DRAINS;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::Manifest;
use gauntlet_manifests::field::Field;
use gauntlet_model::lint::LintFinding;
use gauntlet_recording::cause::Cause;
use serde_json::Value;

findings! {
    LintFindingIn { object: String, finding: Finding } = "lint-finding-in" => format!("{object}: {finding}");
}

/// Maps the code of a lint finding to the keys of `spec` that the finding is about. A finding needs an entry here only
/// if it does not name the field itself.
const SPEC_KEYS_BY_CODE: [(&[&str], &[&str]); 4] = [
    (&["no-eviction", "no-eviction-at-minimum", "no-quorum"], &["minAvailable", "maxUnavailable"]),
    (
        &["selects-none", "two-pdbs", "uncounted-pods", "selects-unrelated-workload", "selects-other-release"],
        &["selector", "podSelector"],
    ),
    (&["replicas-beside-autoscaler"], &["replicas"]),
    (&["pvc-held-in-update", "directory-shared-in-update", "no-place-for-surge"], &["strategy"]),
];

/// If the failed check lists problems in the manifests, returns the manifest field of each problem as a cause.
pub(super) fn in_manifests(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let Some(InManifests { findings }) = failed_check.result.finding.read() else { return vec![] };
    let causes_for = |manifest: &&Manifest| {
        let found = findings.get(&format!("{} {}", manifest.kind(), manifest.name())).into_iter().flatten();
        let cause = |finding| {
            calls::denied(failed_check, manifest, finding).unwrap_or_else(|| Cause::at(field_of(manifest, finding)))
        };
        found.map(cause).collect::<Vec<Cause>>()
    };
    failed_check.manifests.all.iter().flat_map(causes_for).collect()
}

/// The PDB that has blocked a drain, or has allowed a store to lose its quorum.
pub(super) fn pdb_causes(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    if failed_check.result.check.is(QUORUM_KEPT) {
        let is_member =
            |name: &str| failed_check.result.check.subject_name().split(", ").any(|subject| subject == name);
        return matching(failed_check, |finding| {
            finding.problem.kind.code == "no-quorum" && is_member(&finding.problem.about)
        });
    }
    if !failed_check.result.check.is(DRAIN_COMPLETES) {
        return vec![];
    }
    let blocking_pdb = failed_check.result.finding.values.get("pdb");
    let is_about_blocking_pdb = |finding: &LintFinding<'_>| {
        finding.breaks == DRAINS && blocking_pdb.is_none_or(|name| *name == finding.manifest.name())
    };
    let mut causes = matching(failed_check, is_about_blocking_pdb);
    let pdb = failed_check
        .manifests
        .by_kind("PodDisruptionBudget")
        .find(|pdb| blocking_pdb.is_some_and(|name| *name == pdb.name()));
    causes.extend(pdb.filter(|_| causes.is_empty()).map(|pdb| Cause::at(spec_field(pdb, SPEC_KEYS_BY_CODE[0].1))));
    causes
}

/// The lint findings about a Service that does not answer, and about the Ingresses and Gateway API routes that lead to
/// that Service.
pub(super) fn service_causes(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let Some(service) = failed_check.service.filter(|_| failed_check.result.check.is(SERVICE_ANSWERS)) else {
        return vec![];
    };
    let endpoint = failed_check
        .failure
        .endpoints
        .iter()
        .find(|endpoint| endpoint.name == failed_check.result.check.subject_name());
    let is_outside = endpoint.is_some_and(|endpoint| endpoint.is_outside());
    matching(failed_check, |finding| {
        let is_route = ["Ingress", "HTTPRoute", "GRPCRoute"].contains(&finding.manifest.kind());
        std::ptr::eq(finding.manifest, service)
            || (is_outside && is_route && finding.problem.about.split(' ').next() == Some(service.name()))
    })
}

/// The lint errors and warnings that `accepts` selects, as possible causes.
pub(super) fn matching(failed_check: &FailedCheck<'_>, accepts: impl Fn(&LintFinding<'_>) -> bool) -> Vec<Cause> {
    let cause = |LintFinding { manifest, problem, .. }: LintFinding<'_>| {
        let object = format!("{} {}", manifest.kind(), manifest.name());
        let field = field_of(manifest, &problem.kind);
        Cause::guess(LintFindingIn { object, finding: problem.kind }, field)
    };
    let found = gauntlet_model::lint::check(failed_check.failure.manifests, &[], gauntlet_stores::stores::needs);
    found.findings.into_iter().filter(accepts).map(cause).collect()
}

/// Finds the field that the finding names, or else a field that contains one of the finding's values. Falls back to the
/// whole object.
fn field_of(manifest: &Manifest, finding: &Finding) -> Field {
    if let Some((_, keys)) = SPEC_KEYS_BY_CODE.iter().find(|(codes, _)| codes.contains(&finding.code.as_str())) {
        return spec_field(manifest, keys);
    }
    let text = |key: &str| {
        finding.values.get(key).map(|value| value.as_str().map_or_else(|| value.to_string(), str::to_owned))
    };
    if let Some(path) =
        text("field").or_else(|| Some(named_path(finding.values.get("message").and_then(Value::as_str)?)?.to_owned()))
    {
        return Field::new(manifest, path);
    }
    // A finding's value may name an object as `Kind name`, while the manifest has only the name. So compare only the
    // value's last word.
    let exact = ["key", "port", "object", "pvc", "volume", "service", "path"].into_iter().filter_map(text);
    let exact =
        exact.into_iter().find_map(|value| with_value(manifest, &|written| value.rsplit(' ').next() == Some(written)));
    let call = || {
        text("call").and_then(|call| {
            with_value(manifest, &|written| written.contains(call.split([' ', ':']).next().unwrap_or(&call)))
        })
    };
    exact.or_else(call).unwrap_or_else(|| Field::new(manifest, ""))
}

/// Extracts the first field path, such as `spec.selector`, from an error message of the Kubernetes API.
pub(super) fn named_path(message: &str) -> Option<&str> {
    let mut words = message.split([' ', '"', ',', ':', '(']).map(|word| word.trim_start_matches(['[', '.']));
    words.find(|word| ["spec.", "metadata.", "data."].iter().any(|start| word.starts_with(start)))
}
