//! Warnings about what this cluster accepts and, unlike Kubernetes, does not carry out.

use embedded_apimachinery::GroupResource;
use embedded_apimachinery::object::bool_at;
use embedded_apimachinery::resource::{MUTATING_WEBHOOK_CONFIGURATIONS, PODS, VALIDATING_WEBHOOK_CONFIGURATIONS};
use serde_json::Value;

use crate::admission::pod_template;

const WEBHOOKS: &str = "this cluster calls no webhooks";
const SHARED_PROCESSES: &str = "this cluster ignores shareProcessNamespace: each container sees only its own processes";

/// One warning for each such feature that an object uses.
pub fn warnings(id: &GroupResource, object: &Value) -> impl Iterator<Item = &'static str> {
    let pod = if *id == PODS { Some(object) } else { pod_template(id, object) };
    let features = [
        (WEBHOOKS, [MUTATING_WEBHOOK_CONFIGURATIONS, VALIDATING_WEBHOOK_CONFIGURATIONS].contains(id)),
        (SHARED_PROCESSES, pod.is_some_and(|pod| bool_at(pod, "/spec/shareProcessNamespace"))),
    ];
    features.into_iter().filter_map(|(warning, is_used)| is_used.then_some(warning))
}

#[cfg(test)]
mod tests {
    use embedded_apimachinery::resource::{CRON_JOBS, DEPLOYMENTS};
    use serde_json::json;

    use super::*;

    #[test]
    fn only_features_in_use_are_warned_about() {
        let sharing = |shares: bool| json!({"spec": {"shareProcessNamespace": shares}});
        let workload = |pod: Value| json!({"spec": {"template": pod}});
        for (id, object, expected) in [
            (MUTATING_WEBHOOK_CONFIGURATIONS, json!({}), vec![WEBHOOKS]),
            (PODS, sharing(true), vec![SHARED_PROCESSES]),
            (PODS, sharing(false), vec![]),
            (DEPLOYMENTS, workload(sharing(true)), vec![SHARED_PROCESSES]),
            (CRON_JOBS, json!({"spec": {"jobTemplate": workload(sharing(true))}}), vec![SHARED_PROCESSES]),
            (GroupResource::new("example.com", "things"), workload(sharing(true)), vec![]),
        ] {
            assert_eq!(warnings(&id, &object).collect::<Vec<_>>(), expected, "{id} {object}");
        }
    }
}
