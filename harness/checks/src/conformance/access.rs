//! Compares the Ingresses and the monitoring configuration in the manifests with the contract.

use super::{Comparison, Context, identity, promql};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::{Manifest, list, pattern, target_port};
use gauntlet_model::contract::policy::{Alert, Discovery, Ingress, Route, Target};
use gauntlet_recording::check::{CheckResult, Subject};
use gauntlet_recording::check_kinds;
use gauntlet_recording::property::or_absent;
use serde_json::Value;

check_kinds! {
    ALERT = "alert", "the alert {subject} is defined as promised", "{subject} is not deployed as promised: {finding}";
    INGRESS = "ingress", "the Ingress {subject} is configured as promised",
        "{subject} is not deployed as promised: {finding}";
    SCRAPED = "scraped", "{subject} is set up for scraping as promised",
        "{subject} is not deployed as promised: {finding}";
}

pub fn check(context: &Context<'_>) -> Vec<CheckResult> {
    let ingresses = context.deployment.ingresses().filter_map(|ingress| {
        context.result(
            INGRESS,
            Subject::object(&ingress.name.value),
            ingress.promise.as_ref(),
            compare_ingress(context, ingress),
        )
    });
    let monitoring = context.deployment.monitoring().into_iter().flat_map(|monitoring| {
        let promise = monitoring.promise.as_ref();
        let targets = monitoring.targets.iter();
        let targets = targets.filter_map(move |target| {
            context.result(SCRAPED, Subject::entry(target.name.as_str()), promise, compare_target(context, target)?)
        });
        let alerts = monitoring.alerts.iter();
        targets.chain(alerts.filter_map(move |alert| {
            context.result(ALERT, Subject::entry(alert.name.as_str()), promise, compare_alert(context, alert))
        }))
    });
    ingresses.chain(monitoring).collect()
}

fn compare_ingress(context: &Context<'_>, promised: &Ingress) -> Comparison {
    let Some(&found) = identity::ingresses(context.manifests, promised).first() else {
        return Comparison::missing("Ingress");
    };
    let rules = identity::rules_for(found, promised.host.as_deref());
    let spec = &found.object["spec"];
    let mut comparison = Comparison::default();
    if let Some(host) = &promised.host {
        let hosts: Vec<&str> = list(spec, "rules").filter_map(|rule| rule["host"].as_str()).collect();
        let listed = or_absent((!hosts.is_empty()).then(|| hosts.join(", ")));
        comparison.expect("host", !rules.is_empty(), host.as_str(), listed);
    }
    if let Some(secret) = &promised.tls {
        let mut tls = list(spec, "tls").filter_map(|entry| entry["secretName"].as_str());
        comparison.equal("TLS certificate", &secret.value, tls.find(|name| *name == secret.value));
    }
    for route in &promised.routes {
        let mut paths = rules.iter().flat_map(|rule| list(&rule["http"], "paths"));
        let backend = paths.find(|path| path["path"] == route.path.as_str()).map(|path| &path["backend"]["service"]);
        let reaches_workload = backend.is_some_and(|backend| leads_to(context, found, backend, route));
        let expected = format!("{}:{}", route.workload.value, route.port.value);
        let found = or_absent(backend.map(|backend| format!("{}:{}", backend["name"], backend["port"])));
        comparison.expect(format!("route {}", route.path), reaches_workload, expected, found);
    }
    for (annotation, value) in &promised.annotations {
        let found = found.object["metadata"]["annotations"][annotation].as_str();
        let has_value = found.is_some_and(|found| pattern::matches(value, found));
        comparison.expect(annotation, has_value, value.as_str(), or_absent(found));
    }
    comparison
}

/// Whether an Ingress backend leads, through its Service, to the workload and the port that the contract's route names.
fn leads_to(context: &Context<'_>, ingress: &Manifest, backend: &Value, route: &Route) -> bool {
    let Some(service) = backend["name"].as_str().and_then(|name| context.object("Service", ingress.namespace(), name))
    else {
        return false;
    };
    let workload = context.manifests.workloads.iter().find(|workload| workload.name == route.workload.value);
    let Some(workload) = workload else { return false };
    let selects_workload =
        context.manifests.services(workload).any(|selecting| selecting.object["metadata"] == service["metadata"]);
    let port = list(&service["spec"], "ports").find(|port| match &backend["port"]["name"] {
        Value::Null => port["port"] == backend["port"]["number"],
        name => port["name"] == *name,
    });
    let target = port.map(target_port);
    selects_workload && target.and_then(|target| workload.port(target)) == Some(route.port.value)
}

/// Compares the manifests with the way in which the contract says that Prometheus discovers a target. Returns `None` if
/// that way of discovery needs nothing in the manifests.
fn compare_target(context: &Context<'_>, promised: &Target) -> Option<Comparison> {
    match promised.found_by {
        Discovery::Monitor => Some(compare_monitor(context, promised)),
        Discovery::Annotations => Some(compare_annotations(context, promised)),
        Discovery::Workload => None,
    }
}

/// Compares the `prometheus.io/*` annotations of the workload's pods.
fn compare_annotations(context: &Context<'_>, promised: &Target) -> Comparison {
    let workload = context.manifests.workloads.iter().find(|workload| workload.name == promised.workload.value);
    let Some(workload) = workload else { return Comparison::missing("workload") };
    let mut comparison = Comparison::default();
    let port = promised.port.value.to_string();
    for (name, expected, default) in [
        ("prometheus.io/scrape", "true", None),
        ("prometheus.io/port", port.as_str(), None),
        ("prometheus.io/path", promised.path.as_str(), Some("/metrics")),
    ] {
        comparison.equal(name, expected, workload.annotation(name).or(default));
    }
    comparison
}

/// Checks that a ServiceMonitor selects the workload's Service and scrapes it as promised.
fn compare_monitor(context: &Context<'_>, promised: &Target) -> Comparison {
    let scrapes = identity::scrapes(context.manifests, promised);
    let mut comparison = Comparison::default();
    let expected = format!("to select a Service of {} with port {}", promised.workload.value, promised.port.value);
    comparison.expect("selector", !scrapes.is_empty(), expected, "no match");
    let Some((_, endpoint)) = scrapes.first() else {
        let exists = context.manifests.by_kind("ServiceMonitor").any(|monitor| monitor.name() == promised.name);
        return if exists { comparison } else { Comparison::missing("ServiceMonitor") };
    };
    comparison.equal("path", &promised.path, endpoint["path"].as_str().or(Some("/metrics")));
    if let Some(interval) = promised.interval {
        comparison.equal("interval", interval, duration(&endpoint["interval"]));
    }
    comparison
}

fn compare_alert(context: &Context<'_>, promised: &Alert) -> Comparison {
    let Some(found) = identity::alert(context.manifests, promised) else { return Comparison::missing("alert rule") };
    let mut comparison = Comparison::default();
    let collapse_whitespace = |text: &str| text.split_whitespace().collect::<Vec<&str>>().join(" ");
    let expression = found["expr"].as_str();
    let is_same = expression.is_some_and(|expression| promql::is_same(expression, &promised.expression));
    comparison.expect(
        "expression",
        is_same,
        collapse_whitespace(&promised.expression),
        or_absent(expression.map(collapse_whitespace)),
    );
    comparison.equal("severity", &promised.severity, found["labels"]["severity"].as_str());
    let waits = !found["for"].is_null() && found["for"] != "0";
    let pending_for = if waits { duration(&found["for"]) } else { Some(HumanDuration::default()) };
    comparison.equal("for", promised.pending_for, pending_for);
    comparison
}

fn duration(value: &Value) -> Option<HumanDuration> {
    HumanDuration::parse(value.as_str()?)
}
