//! Rolling updates that cannot start: no old pod may stop before a new one is ready, but the new pod cannot be
//! scheduled next to any old one.

use super::{Lint, Problem};
use gauntlet_findings::built_in_check::{BuiltInCheck, RESTARTS};
use gauntlet_findings::findings;
use gauntlet_manifests::list;
use gauntlet_manifests::node_count::{HOSTNAME, MIN_NODES, ZONE, exclusions};
use gauntlet_manifests::workload::Workload;
use serde_json::Value;

findings! {
    NoPlaceForSurge { place: String, places: u64 } = "no-place-for-surge" => format!(
        "a rolling update needs a spare {place}, because an anti-affinity or a host port keeps the new pod away from \
         the old pods: if the {place} count is {places} or less, the update never ends; set maxUnavailable to 1"
    );
}

/// Reports a rolling update whose surge pod has no free node or zone. This is an error if the pod spec lists the nodes
/// or zones that it accepts. Otherwise the outcome depends on the cluster, and even a small cluster is assumed to have
/// three nodes or zones.
pub(super) fn without_place<'a>(lint: &Lint<'a, '_>, workload: &Workload<'a>) -> Vec<(BuiltInCheck, Problem)> {
    let pods = workload.initial_replicas();
    if pods == 0 || workload.rollout_limits(pods).is_none_or(|limits| limits.unavailable > 0) {
        return vec![];
    }
    let mut rules =
        exclusions(lint.manifests, workload).into_iter().filter(|exclusion| exclusion.excludes_next_revision);
    Vec::from_iter(rules.find_map(|rule| {
        let (key, place) = if rule.is_by_zone { (ZONE, "zone") } else { (HOSTNAME, "node") };
        let accepted_places = named_places(workload.spec(), key);
        let is_full = rule.places >= accepted_places.unwrap_or(MIN_NODES);
        let finding = NoPlaceForSurge { place: place.to_owned(), places: rule.places };
        is_full.then(|| (RESTARTS, Problem::new(place, finding).error_if(accepted_places.is_some())))
    }))
}

/// Returns the number of values of the node label `key` that the pod spec accepts, for example 2 if its node affinity
/// lists two zones. Returns `None` if the spec lists no values.
fn named_places(spec: &Value, key: &str) -> Option<u64> {
    if spec["nodeName"].is_string() || spec["nodeSelector"][key].is_string() {
        return Some(1);
    }
    let required = &spec["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"];
    let named = |term: &Value| {
        let choice = list(term, "matchExpressions")
            .find(|expression| expression["key"] == key && expression["operator"] == "In")?;
        Some(list(choice, "values").count() as u64)
    };
    required["nodeSelectorTerms"].as_array()?.iter().map(named).sum()
}

#[cfg(test)]
mod tests {
    use crate::lint::tests::{found, warned};

    #[test]
    fn a_new_pod_needs_a_place_unless_an_old_one_may_go_first() {
        let apart = |app: &str, more: &str| {
            format!(
                "affinity: {{podAntiAffinity: {{requiredDuringSchedulingIgnoredDuringExecution: [{{{more} \
                 topologyKey: kubernetes.io/hostname, labelSelector: {{matchLabels: {{app: {app}}}}}}}]}}}}"
            )
        };
        for (spec, pod, expected) in [
            ("replicas: 3", apart("web", ""), 1),
            ("replicas: 2", apart("web", ""), 0),
            ("replicas: 4", apart("web", ""), 0),
            ("replicas: 4, strategy: {rollingUpdate: {maxUnavailable: 0}}", apart("web", ""), 1),
            ("replicas: 3, strategy: {rollingUpdate: {maxUnavailable: 1}}", apart("web", ""), 0),
            ("replicas: 3", apart("db", ""), 0),
            ("replicas: 3", apart("web", "matchLabelKeys: [pod-template-hash],"), 0),
            ("replicas: 1", "nodeName: a, containers: [{ports: [{hostPort: 80}]}]".to_owned(), 1),
            ("replicas: 1", "containers: [{ports: [{hostPort: 80}]}]".to_owned(), 0),
        ] {
            let text = format!(
                "{{kind: Deployment, metadata: {{name: web}}, spec: {{{spec}, \
                 template: {{metadata: {{labels: {{app: web}}}}, spec: {{{pod}}}}}}}}}"
            );
            let findings = if pod.contains("nodeName") { found(&text) } else { warned(&text) };
            assert_eq!(findings.len(), expected, "{text}");
        }
    }
}
