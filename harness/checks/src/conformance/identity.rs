//! Finds the objects in the manifests that a contract entry refers to. If no object has the entry's name, an object
//! with the same purpose can match, such as a PDB that selects the same pods.

use super::matching::Matching;
use super::promql;
use gauntlet_manifests::selector::selects;
use gauntlet_manifests::{Manifest, Manifests, dns, entries, list, target_port};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::object::ObjectFields;
use gauntlet_model::contract::policy::{Alert, Discovery, Ingress, Monitoring, Target};
use serde_json::{Value, json};

/// Kinds whose names do not matter, because no other object refers to them. Each kind is listed with the field of its
/// `spec` that selects its target.
const TARGET_FIELDS: [(&str, &str); 6] = [
    ("HorizontalPodAutoscaler", "scaleTargetRef"),
    ("NetworkPolicy", "podSelector"),
    ("PodDisruptionBudget", "selector"),
    ("PodMonitor", "selector"),
    ("SecurityPolicy", "targetRefs"),
    ("ServiceMonitor", "selector"),
];

/// Returns the objects that an entry under the contract's `objects` refers to. Objects are matched by name. If no
/// object has the entry's name, an object with another name matches if it has the target that the entry states: for
/// example, a PDB with the same selector. An object whose name appears in another entry never matches in this way.
pub fn objects<'a>(
    deployment: OverlayContract<'_>,
    manifests: &Manifests<'a>,
    entry: &ObjectFields,
) -> Vec<&'a Manifest> {
    let kind = entry.kind.as_str();
    let by_name: Vec<_> = manifests
        .by_kind(kind)
        .filter(|manifest| entry.refers_to(kind, manifest.namespace(), manifest.name()))
        .collect();
    let Some(name) = entry.name.as_deref().filter(|_| by_name.is_empty() && !entry.absent) else { return by_name };
    let serves_purpose = |found: &&Manifest| {
        let entries_named = |name| {
            deployment
                .objects()
                .filter(move |entry| entry.name.is_some() && entry.refers_to(kind, found.namespace(), name))
        };
        let mut promised = entries_named(name).flat_map(|entry| [&entry.has, &entry.exactly]);
        let has_fields = |fields: Value| Matching::new(manifests, found).matches("", &fields, &found.object);
        let has_same_target = match kind {
            "LimitRange" | "ResourceQuota" => entry.namespace.is_some(),
            "RoleBinding" | "ClusterRoleBinding" => promised.any(|fields| {
                fields["roleRef"]["name"].is_string() && has_fields(json!({"roleRef": fields["roleRef"]}))
            }),
            "Ingress" => {
                let entries = deployment.ingresses().filter(|ingress| ingress.name.value == name);
                entries.flat_map(|entry| ingresses(manifests, entry)).any(|ingress| std::ptr::eq(ingress, *found))
            }
            _ => TARGET_FIELDS.into_iter().find(|(known, _)| *known == kind).is_some_and(|(_, field)| {
                promised.any(|fields| {
                    !fields["spec"][field].is_null() && has_fields(json!({"spec": {field: fields["spec"][field]}}))
                })
            }),
        };
        has_same_target
            && entry.refers_to(kind, found.namespace(), name)
            && entries_named(found.name()).next().is_none()
    };
    manifests.by_kind(kind).filter(serves_purpose).collect()
}

/// Returns the Ingresses that an entry refers to. If several have the entry's name, those that serve the entry's host
/// are preferred. If none has that name, returns the Ingresses that serve the entry's host and lead to one of its
/// workloads.
pub fn ingresses<'a>(manifests: &Manifests<'a>, entry: &Ingress) -> Vec<&'a Manifest> {
    let rules = |ingress| rules_for(ingress, entry.host.as_deref());
    let (named, mut others): (Vec<_>, Vec<_>) =
        manifests.by_kind("Ingress").partition(|ingress| ingress.name() == entry.name.value);
    if !named.is_empty() {
        let for_host: Vec<_> = named.iter().copied().filter(|ingress| !rules(ingress).is_empty()).collect();
        return if for_host.is_empty() { named } else { for_host };
    }
    let is_routed = |name: &str| entry.routes.iter().any(|route| route.workload.value == name);
    let routed = manifests.workloads.iter().filter(|workload| is_routed(workload.name));
    let services: Vec<_> = routed
        .flat_map(|workload| manifests.services(workload))
        .map(|service| (service.namespace(), service.name()))
        .collect();
    others.retain(|ingress| {
        let paths = rules(ingress).into_iter().flat_map(|rule| list(&rule["http"], "paths"));
        let mut backends = paths.filter_map(|path| path["backend"]["service"]["name"].as_str());
        backends.any(|name| services.contains(&(ingress.namespace(), name)))
    });
    others
}

/// The rules that receive requests for a host: exact matches, or else wildcard matches. All rules if `host` is `None`.
pub(super) fn rules_for<'a>(ingress: &'a Manifest, host: Option<&str>) -> Vec<&'a Value> {
    let rules_matching = |fits: fn(&str, &str) -> bool| {
        let is_for_host = |rule: &&Value| host.is_none_or(|host| fits(rule["host"].as_str().unwrap_or_default(), host));
        list(&ingress.object["spec"], "rules").filter(is_for_host).collect::<Vec<_>>()
    };
    let exact_matches = rules_matching(str::eq_ignore_ascii_case);
    if exact_matches.is_empty() { rules_matching(dns::matches_host) } else { exact_matches }
}

/// The ServiceMonitors that scrape a target's port, each with the endpoint that does so. A monitor whose name and port
/// name are those in the contract comes first.
pub(super) fn scrapes<'a>(manifests: &Manifests<'a>, target: &Target) -> Vec<(&'a Manifest, &'a Value)> {
    let Some(workload) = manifests.workloads.iter().find(|workload| workload.name == target.workload.value) else {
        return vec![];
    };
    let is_promised = |port: &Value| workload.port(port) == Some(target.port.value);
    let mut found = Vec::new();
    for monitor in manifests.by_kind("ServiceMonitor") {
        let services = manifests.services(workload).filter(|service| is_monitored(service, monitor));
        let ports = services.flat_map(|service| list(&service.object["spec"], "ports"));
        for port in ports.filter(|port| is_promised(target_port(port))) {
            let leads_there = |endpoint: &&Value| match &endpoint["port"] {
                Value::Null => is_promised(&endpoint["targetPort"]),
                name => port["name"] == *name,
            };
            found.extend(
                list(&monitor.object["spec"], "endpoints").filter(leads_there).map(|endpoint| (monitor, endpoint)),
            );
        }
    }
    found.sort_by_key(|(monitor, endpoint)| {
        (monitor.name() != target.name, endpoint["port"] != target.port_name.as_str())
    });
    found
}

/// Whether a ServiceMonitor selects the Service. A ServiceMonitor searches only its own namespace, unless
/// `namespaceSelector` names others.
fn is_monitored(service: &Manifest, monitor: &Manifest) -> bool {
    let spec = &monitor.object["spec"];
    let mut namespaces: Vec<&str> = list(&spec["namespaceSelector"], "matchNames").filter_map(Value::as_str).collect();
    if namespaces.is_empty() {
        namespaces.push(monitor.namespace());
    }
    let labels = entries(&service.object["metadata"]["labels"]).collect();
    (spec["namespaceSelector"]["any"] == true || namespaces.contains(&service.namespace()))
        && spec["selector"].is_object()
        && selects(&spec["selector"], &labels)
}

/// The alerting rule of that name, or else one with the promised expression.
pub(super) fn alert<'a>(manifests: &Manifests<'a>, promised: &Alert) -> Option<&'a Value> {
    let groups = manifests.by_kind("PrometheusRule").flat_map(|rule| list(&rule.object["spec"], "groups"));
    let alerts = groups.flat_map(|group| list(group, "rules")).filter(|rule| rule["alert"].is_string());
    let has_promised_name = |rule: &Value| rule["alert"] == promised.name.as_str();
    let has_promised_expression = |rule: &Value| {
        rule["expr"].as_str().is_some_and(|expression| promql::is_same(expression, &promised.expression))
    };
    let candidates = alerts.filter(|rule| has_promised_name(rule) || has_promised_expression(rule));
    candidates.min_by_key(|rule| (!has_promised_name(rule), rule["labels"]["severity"] != promised.severity.as_str()))
}

/// Returns a copy of the contract's monitoring section, in which each ServiceMonitor and alert is renamed to the name
/// that it has in the manifests.
pub fn monitoring(manifests: &Manifests<'_>, promised: &Monitoring) -> Monitoring {
    let mut found = promised.clone();
    for target in found.targets.iter_mut().filter(|target| target.found_by == Discovery::Monitor) {
        if let Some((monitor, _)) = scrapes(manifests, target).first() {
            monitor.name().clone_into(&mut target.name);
        }
    }
    for promised_alert in &mut found.alerts {
        if let Some(name) = alert(manifests, promised_alert).and_then(|rule| rule["alert"].as_str()) {
            name.clone_into(&mut promised_alert.name);
        }
        if let Some(target) = &mut promised_alert.target
            && let Some(at) = promised.targets.iter().position(|listed| listed.name == target.value)
        {
            target.value.clone_from(&found.targets[at].name);
        }
    }
    found
}
