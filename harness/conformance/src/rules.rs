//! Rules around the workloads: disruption budgets, autoscalers, room in quotas, and default limits.

use super::{Comparison, Context, identity};
use gauntlet_core::check::{Check, CheckResult, Subject};
use gauntlet_core::contract::policy::{Autoscaler, Budget, Disruption, Limits, Resources};
use gauntlet_core::manifests::budget::allowance;
use gauntlet_core::manifests::{Manifest, list};
use gauntlet_core::property::or_absent;
use gauntlet_core::{check_kinds, findings};
use gauntlet_lint::{RoomAtMaximum, default_of, room_at_maximum};
use serde_json::Value;
use std::cmp::Ordering;

check_kinds! {
    AUTOSCALER = "autoscaler", "autoscaler of {subject} as promised",
        "{subject} is not deployed as promised: {finding}";
    DEFAULT_LIMITS = "default-limits", "default limits of {subject} as promised",
        "{subject} is not deployed as promised: {finding}";
    DISRUPTION_BUDGET = "disruption-budget", "disruption budget of {subject} as promised",
        "{subject} is not deployed as promised: {finding}";
    QUOTA_AT_MAXIMUM = "quota-at-maximum", "quota at maximum of {subject} as promised",
        "{subject} is not deployed as promised: {finding}";
}

findings! {
    QuotaUseUnknown = "quota-use-unknown"
        => "the manifests do not determine the use: the quota has scopes, the namespace has a DaemonSet, \
            or a container has neither an amount nor a default";
}

pub fn check(context: &Context<'_>) -> Vec<CheckResult> {
    let deployment = context.deployment;
    let budgets = deployment.budgets().filter_map(|budget| {
        let subject = Subject::object(&budget.name.value);
        context.result(DISRUPTION_BUDGET, subject, Some(&budget.promise), compare_budget(context, budget))
    });
    let autoscalers = deployment.autoscalers().filter_map(|scaler| {
        let subject = Subject::workload(&scaler.workload.value);
        context.result(AUTOSCALER, subject, scaler.promise.as_ref(), compare_autoscaler(context, scaler))
    });
    let limits = deployment.limits().filter_map(|limits| {
        let subject = Subject::object(&limits.namespace.value);
        context.result(DEFAULT_LIMITS, subject, limits.promise.as_ref(), compare_limits(context, limits))
    });
    let room = context.manifests.by_kind("ResourceQuota").flat_map(|quota| {
        let entries = deployment.objects().filter(|it| !it.absent && it.kind.value == quota.kind());
        let own = entries.filter(|entry| {
            identity::objects(deployment, context.manifests, entry).into_iter().any(|it| std::ptr::eq(it, quota))
        });
        // Accepted failures refer to a quota by its name in the contract.
        match own.map(|entry| entry.name.as_deref()).max() {
            Some(name) => at_maximum(context, quota, name.unwrap_or(quota.name())),
            None => vec![],
        }
    });
    budgets.chain(autoscalers).chain(room).chain(limits).collect()
}

/// The budget that selects the workload must allow the promised evictions at its start, and no more at any other size.
fn compare_budget(context: &Context<'_>, promised: &Budget) -> Comparison {
    let Some(workload) = context.manifests.workloads.iter().find(|it| it.name == promised.workload.value) else {
        return Comparison::missing("workload");
    };
    let budgets = context.manifests.by_kind("PodDisruptionBudget").filter(|budget| {
        let selector = &budget.object["spec"]["selector"];
        budget.namespace() == workload.namespace && selector.is_object() && workload.is_selected(selector)
    });
    let budgets: Vec<&Manifest> = budgets.collect();
    if budgets.is_empty() && !context.manifests.has("PodDisruptionBudget", workload.namespace, &promised.name.value) {
        return Comparison::missing("PodDisruptionBudget");
    }
    let mut comparison = Comparison::default();
    comparison.expect("selector", !budgets.is_empty(), format!("to select pods of {}", workload.name), "no match");
    let Some(found) = budgets.first() else { return comparison };
    // The API refuses to evict a pod that has several.
    let names: Vec<&str> = budgets.iter().map(|it| it.name()).collect();
    comparison.expect("budgets of its pods", names.len() == 1, "one", names.join(", "));
    let (property, expected, looser) = match promised.allows {
        Disruption::MinAvailable(pods) => ("minAvailable", u64::from(pods), Ordering::Less),
        Disruption::MaxUnavailable(pods) => ("maxUnavailable", u64::from(pods), Ordering::Greater),
    };
    let at = |replicas: u64| {
        let (stated, pods) = allowance(found, replicas)?;
        Some(if stated == property { pods } else { replicas.saturating_sub(pods) })
    };
    comparison.number(property, expected, at(workload.replicas()));
    for size in context.manifests.sizes(workload).into_iter().filter(|size| at(*size) != at(workload.replicas())) {
        let holds = at(size).is_some_and(|pods| pods.cmp(&expected) != looser);
        comparison.expect(format!("{property} at {size} replicas"), holds, expected.to_string(), or_absent(at(size)));
    }
    comparison
}

fn compare_autoscaler(context: &Context<'_>, promised: &Autoscaler) -> Comparison {
    let name = promised.workload.as_str();
    let mut scalers = context.manifests.by_kind("HorizontalPodAutoscaler").map(|manifest| &manifest.object["spec"]);
    let Some(found) = scalers.find(|spec| spec["scaleTargetRef"]["name"] == name) else {
        return Comparison::missing("HorizontalPodAutoscaler");
    };
    let mut comparison = Comparison::default();
    let kind = context.deployment.workload(name).map_or("Deployment", |workload| workload.kind.as_str());
    comparison.equal("scaleTargetRef.kind", kind, found["scaleTargetRef"]["kind"].as_str());
    let min = found["minReplicas"].as_u64().unwrap_or(1);
    let max = found["maxReplicas"].as_u64();
    if let Some(expected) = &promised.min {
        comparison.number("minReplicas", u64::from(expected.value), Some(min));
    }
    if let Some(expected) = promised.max {
        comparison.number("maxReplicas", u64::from(expected), max);
    } else {
        let stated = or_absent(max.map(|max| max.to_string()));
        comparison.expect("maxReplicas", max.is_some_and(|max| max > min), format!("> {min}"), stated);
    }
    for (resource, percent) in [("cpu", promised.cpu_percent), ("memory", promised.memory_percent)] {
        let Some(percent) = percent else { continue };
        let mut metrics = list(found, "metrics").map(|metric| &metric["resource"]);
        let target = metrics.find(|metric| metric["name"] == resource).map(|metric| &metric["target"]);
        let found = target.and_then(|target| target["averageUtilization"].as_u64());
        comparison.number(format!("average utilization of {resource} in percent"), u64::from(percent), found);
    }
    comparison
}

/// Whether a quota has room for the maximum of all autoscalers in its namespace at once: one result for each counted
/// resource, under the promise of the first such autoscaler.
fn at_maximum(context: &Context<'_>, quota: &Manifest, name: &str) -> Vec<CheckResult> {
    let deployment = context.deployment;
    let namespace = quota.namespace();
    let is_here = |scaler: &&Autoscaler| {
        deployment.workload(scaler.workload.as_str()).is_some_and(|workload| workload.namespace.value == namespace)
    };
    let promise = deployment.autoscalers().filter(is_here).find_map(|scaler| scaler.promise.as_ref());
    let results = room_at_maximum(context.manifests, quota).into_iter().filter_map(|(counted, room)| {
        let check = context.check(QUOTA_AT_MAXIMUM, Subject::entry(format!("{counted} of {name}")), promise)?;
        let RoomAtMaximum::Known { fits, wanted, allowed } = room else {
            return Some(check.not_judged(QuotaUseUnknown));
        };
        let mut comparison = Comparison::default();
        comparison.expect("use at the autoscalers' maximum", fits, format!("<= {allowed}"), wanted);
        Some(comparison.result(&check))
    });
    results.collect()
}

/// Compares the `resources` that admission gave a container without any with the promised defaults.
pub fn admitted_resources(check: &Check, promised: &Resources, resources: &Value) -> CheckResult {
    let mut comparison = Comparison::default();
    for (property, expected, of, resource) in defaults(promised) {
        comparison.quantity(property, expected, &resources[of][resource]);
    }
    comparison.result(check)
}

/// Each default as its property, its promised amount, and the two keys below a container's `resources`.
fn defaults(expected: &Resources) -> [(&str, &str, &str, &str); 4] {
    [
        ("default CPU request", expected.cpu_request.as_str(), "requests", "cpu"),
        ("default CPU limit", expected.cpu_limit.as_str(), "limits", "cpu"),
        ("default memory request", expected.memory_request.as_str(), "requests", "memory"),
        ("default memory limit", expected.memory_limit.as_str(), "limits", "memory"),
    ]
}

fn compare_limits(context: &Context<'_>, promised: &Limits) -> Comparison {
    let namespace = promised.namespace.as_str();
    let ranges = context.manifests.by_kind("LimitRange").filter(|range| range.namespace() == namespace);
    let items = ranges.flat_map(|range| list(&range.object["spec"], "limits"));
    let items: Vec<&Value> = items.filter(|item| item["type"] == "Container").collect();
    if items.is_empty() {
        return Comparison::missing("LimitRange for containers");
    }
    let mut comparison = Comparison::default();
    for (property, expected, of, resource) in defaults(&promised.default) {
        // Which of several defaults applies is not defined, so all must be as promised.
        let mut found = items.iter().filter_map(|item| default_of(item, of, resource)).peekable();
        if found.peek().is_none() {
            comparison.quantity(property, expected, &Value::Null);
        }
        found.for_each(|found| comparison.quantity(property, expected, found));
    }
    comparison
}
