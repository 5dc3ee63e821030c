//! Mistakes that the lint rules find: their fields, and those that explain a drain or a Service that has failed.

use super::calls;
use super::fields::{spec_field, with_value};
use super::suspects::Broken;
use gauntlet_clients::checks::SERVICE_ANSWERS;
use gauntlet_core::cause::Cause;
use gauntlet_core::expectation::DRAINS;
use gauntlet_core::manifests::Manifest;
use gauntlet_core::manifests::field::Field;
use gauntlet_core::{Finding, findings};
use gauntlet_experiments::drain::floor::QUORUM_KEPT;
use gauntlet_experiments::eviction::DRAIN_COMPLETES;
use gauntlet_inspections::deployment::InManifests;
use gauntlet_lint::Mistake;
use serde_json::Value;

findings! {
    MistakeIn { object: String, mistake: Finding } = "mistake-in" => format!("{object}: {mistake}");
}

/// The keys of `spec` that mistakes are about whose values name no field, by their codes.
const KEYS: [(&[&str], &[&str]); 4] = [
    (&["no-eviction", "no-eviction-at-minimum", "no-quorum"], &["minAvailable", "maxUnavailable"]),
    (
        &["selects-none", "two-budgets", "uncounted-pods", "selects-unrelated-workload", "selects-other-release"],
        &["selector", "podSelector"],
    ),
    (&["replicas-beside-autoscaler"], &["replicas"]),
    (&["claim-held-in-update", "directory-shared-in-update", "no-place-for-surge"], &["strategy"]),
];

/// The fields of the mistakes that a check has listed.
pub(super) fn in_manifests(broken: &Broken<'_>) -> Vec<Cause> {
    let Some(InManifests { mistakes }) = broken.result.finding.read() else { return vec![] };
    let causes_for = |manifest: &&Manifest| {
        let found = mistakes.get(&format!("{} {}", manifest.kind(), manifest.name())).into_iter().flatten();
        let cause = |mistake| {
            calls::denied(broken, manifest, mistake).unwrap_or_else(|| Cause::at(field_of(manifest, mistake)))
        };
        found.map(cause).collect::<Vec<Cause>>()
    };
    broken.manifests.all.iter().flat_map(causes_for).collect()
}

/// The budget that has refused a drain, or has given up a quorum.
pub(super) fn budget_causes(broken: &Broken<'_>) -> Vec<Cause> {
    if broken.result.check.is(QUORUM_KEPT) {
        let is_member = |name: &str| broken.result.check.subject_name().split(", ").any(|it| it == name);
        return matching(broken, |it| it.problem.kind.code == "no-quorum" && is_member(&it.problem.about));
    }
    if !broken.result.check.is(DRAIN_COMPLETES) {
        return vec![];
    }
    let named = broken.result.finding.values.get("budget");
    let is_meant = |it: &Mistake<'_>| it.breaks == DRAINS && named.is_none_or(|name| *name == it.manifest.name());
    let mut causes = matching(broken, is_meant);
    let budget =
        broken.manifests.by_kind("PodDisruptionBudget").find(|it| named.is_some_and(|name| *name == it.name()));
    causes.extend(budget.filter(|_| causes.is_empty()).map(|it| Cause::at(spec_field(it, KEYS[0].1))));
    causes
}

/// The mistakes of a Service that does not answer, and of the routes that lead to it.
pub(super) fn service_causes(broken: &Broken<'_>) -> Vec<Cause> {
    let Some(service) = broken.service.filter(|_| broken.result.check.is(SERVICE_ANSWERS)) else { return vec![] };
    let endpoint = broken.failure.endpoints.iter().find(|it| it.name == broken.result.check.subject_name());
    let is_outside = endpoint.is_some_and(|it| it.is_outside());
    matching(broken, |it| {
        let is_route = ["Ingress", "HTTPRoute", "GRPCRoute"].contains(&it.manifest.kind());
        std::ptr::eq(it.manifest, service)
            || (is_outside && is_route && it.problem.about.split(' ').next() == Some(service.name()))
    })
}

/// The accepted ones of all mistakes and warnings.
pub(super) fn matching(broken: &Broken<'_>, accepts: impl Fn(&Mistake<'_>) -> bool) -> Vec<Cause> {
    let cause = |Mistake { manifest, problem, .. }: Mistake<'_>| {
        let object = format!("{} {}", manifest.kind(), manifest.name());
        let field = field_of(manifest, &problem.kind);
        Cause::new(MistakeIn { object, mistake: problem.kind }, field)
    };
    let found = gauntlet_lint::check(broken.failure.manifests, &[], gauntlet_stores::stores::needs);
    found.mistakes.into_iter().filter(accepts).map(cause).collect()
}

/// The field that the mistake names, or that has one of its values. Without one, the whole object.
fn field_of(manifest: &Manifest, mistake: &Finding) -> Field {
    if let Some((_, keys)) = KEYS.iter().find(|(codes, _)| codes.contains(&mistake.code.as_str())) {
        return spec_field(manifest, keys);
    }
    let text = |key: &str| mistake.values.get(key).map(|it| it.as_str().map_or_else(|| it.to_string(), str::to_owned));
    if let Some(path) =
        text("field").or_else(|| Some(named_path(mistake.values.get("message").and_then(Value::as_str)?)?.to_owned()))
    {
        return Field::new(manifest, path);
    }
    // An object is named with its kind.
    let exact = ["key", "port", "object", "claim", "volume", "service", "path"].into_iter().filter_map(text);
    let exact = exact.into_iter().find_map(|value| with_value(manifest, &|it| value.rsplit(' ').next() == Some(it)));
    let call = || {
        text("call")
            .and_then(|call| with_value(manifest, &|it| it.contains(call.split([' ', ':']).next().unwrap_or(&call))))
    };
    exact.or_else(call).unwrap_or_else(|| Field::new(manifest, ""))
}

/// The first path of a field in a message of the API.
pub(super) fn named_path(message: &str) -> Option<&str> {
    let mut words = message.split([' ', '"', ',', ':', '(']).map(|word| word.trim_start_matches(['[', '.']));
    words.find(|word| ["spec.", "metadata.", "data."].iter().any(|start| word.starts_with(start)))
}
