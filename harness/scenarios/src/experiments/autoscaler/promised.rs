//! What the contract promises of autoscalers.

use gauntlet_checks::conformance::identity;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::autoscaler::Autoscaler;
use gauntlet_faults::kinds::load::LOADED;
use gauntlet_findings::built_in_check::{self, BuiltInCheck};
use gauntlet_findings::findings;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::contract::object::ObjectFields;
use gauntlet_recording::{Check, CheckKind, Subject};
use serde_json::Value;

findings! {
    pub NoAutoscaler = "no-autoscaler" => "it has no HorizontalPodAutoscaler";
}

/// A check of this autoscaler, under the contract's promise if there is one.
pub fn check_of(ctx: &ScenarioContext, target: &Autoscaler, name: CheckKind) -> Check {
    let promised = ctx.overlay_contract().autoscalers().find(|scaler| scaler.workload.name.value == target.scaled.name);
    let promise = promised.map(|scaler| scaler.promise);
    let check = ctx.check(name, promise.map_or(built_in_check::SCALES.id, |promise| promise.as_str()));
    check.when(LOADED).about(Subject::workload(&target.scaled.name))
}

/// The rules that the contract promises for this autoscaler's `spec.behavior`, and the id of that promise.
/// `direction` is `scaleUp` or `scaleDown`.
pub fn promised_rules<'a>(
    ctx: &'a ScenarioContext,
    target: &Autoscaler,
    direction: &str,
) -> Option<(&'a str, &'a Value)> {
    let deployment = ctx.overlay_contract();
    let all = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&all);
    let names_autoscaler = |entry: &&ObjectFields| {
        let found = identity::objects(deployment, &manifests, entry);
        found.iter().any(|manifest| manifest.name() == target.name && manifest.namespace() == target.scaled.namespace)
    };
    deployment
        .objects()
        .filter(names_autoscaler)
        .find_map(|entry| Some((entry.promise.as_str(), entry.scaling_rules(direction)?)))
}

/// Records a failed check for each promised autoscaler that the deployment lacks.
pub fn record_absent(ctx: &ScenarioContext, name: CheckKind, expected: &BuiltInCheck) {
    let manifests = Manifest::rendered(ctx.deployed_objects());
    let scalers = manifests.iter().filter(|manifest| manifest.kind() == "HorizontalPodAutoscaler");
    let scaled: Vec<&Value> = scalers.map(|scaler| &scaler.object["spec"]["scaleTargetRef"]["name"]).collect();
    let has_keda_scaler = manifests.iter().any(|manifest| manifest.kind() == "ScaledObject");
    if scaled.is_empty() && !has_keda_scaler && ctx.overlay_contract().expects(expected) {
        ctx.record_absent(ctx.check(name, expected.id), NoAutoscaler);
    }
    for promised in ctx.overlay_contract().autoscalers() {
        let workload = promised.workload.name.as_str();
        if scaled.iter().all(|target| **target != workload) {
            let check = ctx.check(name, promised.promise.as_str()).about(Subject::workload(workload));
            ctx.record_absent(check, NoAutoscaler);
        }
    }
}

/// The deployed rules, overridden by the promised ones.
pub fn merged(deployed: &Value, promised: &Value) -> Value {
    let fields = [deployed, promised].into_iter().filter_map(Value::as_object).flatten();
    Value::Object(fields.map(|(name, value)| (name.clone(), value.clone())).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn promised_rules_override_deployed_ones() {
        let deployed = json!({"stabilizationWindowSeconds": 0, "selectPolicy": "Min"});
        let promised = json!({"stabilizationWindowSeconds": 300});
        let expected = json!({"stabilizationWindowSeconds": 300, "selectPolicy": "Min"});
        assert_eq!(merged(&deployed, &promised), expected);
        assert_eq!(merged(&deployed, &Value::Null), deployed);
    }
}
