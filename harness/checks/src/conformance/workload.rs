//! Compares the workloads in the manifests with the contract: their kinds, replicas, ports, Services, spread over nodes
//! and security contexts.

use super::{Comparison, Context, rights};
use gauntlet_findings::built_in_check;
use gauntlet_manifests::list;
use gauntlet_manifests::pod_template::{KINDS, service_account};
use gauntlet_manifests::workload::Workload;
use gauntlet_model::Situation;
use gauntlet_model::connections::declared;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::workload::{Security, WorkloadEntry};
use gauntlet_recording::check::{Check, CheckResult, Subject};
use gauntlet_recording::check_kinds;
use gauntlet_recording::property::{ABSENT, Compared, PropertyDifference};
use serde_json::Value;

check_kinds! {
    REPLICAS = "replicas", "{subject} has the promised number of replicas",
        "{subject} is not deployed as promised: {finding}";
    SECURITY = "security", "{subject} has the promised security settings",
        "{subject} is not deployed as promised: {finding}";
    WORKLOAD = "workload", "the workload {subject} is configured as promised",
        "{subject} is not deployed as promised: {finding}";
}

pub fn check(context: &Context<'_>) -> Vec<CheckResult> {
    let listed = context.deployment.workloads().flat_map(|workload| check_workload(context, workload));
    listed.chain(check_unlisted(context)).chain(check_other_overlays(context)).collect()
}

/// Whether the entry has the namespace and the name of this workload.
fn is_entry_of(entry: &WorkloadEntry, found: &Workload<'_>) -> bool {
    (entry.namespace.as_str(), entry.name.as_str()) == (found.namespace, found.name)
}

/// Finds workloads that are deployed in this overlay, although the contract lists them only for other overlays. Returns
/// a failed result for each, if the workload's promise also applies to this overlay.
fn check_other_overlays(context: &Context<'_>) -> Vec<CheckResult> {
    let deployment = context.deployment;
    let mut results = Vec::new();
    for found in &context.manifests.workloads {
        if deployment.listed_workloads().any(|workload| is_entry_of(workload, found)) {
            continue;
        }
        let is_promised = |entry: &&WorkloadEntry| {
            let promise = entry.promise.as_ref();
            promise.is_some_and(|promise| deployment.promises().any(|known| known.id.value == promise.value))
        };
        let mut elsewhere = deployment.contract.workloads.iter().filter(|entry| is_entry_of(entry, found));
        let Some(listed) = elsewhere.find(|entry| entry.kind.as_str() == found.kind && is_promised(entry)) else {
            continue;
        };
        let overlays: Vec<String> = listed.overlays.iter().map(|overlay| overlay.value.clone()).collect();
        let deployed = format!("in {}", deployment.overlay_name);
        let mut comparison = Comparison::default();
        comparison.expect(
            found.kind,
            false,
            format!("only in {}", gauntlet_findings::words::list(&overlays)),
            deployed,
        );
        results.extend(context.result(WORKLOAD, Subject::workload(found.name), listed.promise.as_ref(), comparison));
    }
    results
}

/// Checks the workloads that the contract does not list, if the contract states security settings for such workloads.
fn check_unlisted(context: &Context<'_>) -> Vec<CheckResult> {
    let all = declared::workloads(context.manifests).into_iter();
    let is_listed = |found: &Workload<'_>| context.deployment.listed_workloads().any(|entry| is_entry_of(entry, found));
    let unlisted: Vec<Workload<'_>> = all.filter(|found| !is_listed(found)).collect();
    let mut results = Vec::new();
    for promised in context.deployment.security_of_unlisted() {
        results.extend(unlisted.iter().filter_map(|found| check_security(context, promised, found)));
    }
    results
}

pub fn mismatches(context: &Context<'_>) -> Vec<(String, PropertyDifference)> {
    let named = context.deployment.listed_workloads().flat_map(|promised| {
        let comparison = fewer_replicas(context, promised).unwrap_or_else(|| absent(context, promised));
        comparison.differences.into_iter().map(|difference| (promised.name.value.clone(), difference))
    });
    named.collect()
}

/// Returns a failed result for each workload that has fewer replicas than promised. A workload is left out if its
/// promise is unconfirmed, or is listed under `expectedFailures`.
pub fn too_few_replicas(context: &Context<'_>) -> Vec<CheckResult> {
    let OverlayContract { contract, overlay_name, .. } = context.deployment;
    let failed = context.deployment.workloads().filter_map(|promised| {
        let Comparison { properties, differences } = fewer_replicas(context, promised)?;
        let replicas_promise =
            promised.replicas_promise.as_ref().filter(|_| promised.replicas_in.contains_key(overlay_name));
        let promise = replicas_promise
            .or(promised.promise.as_ref())
            .map_or(built_in_check::STARTS.id, |promise| promise.as_str());
        let is_tolerated = contract.is_unconfirmed(promise)
            || contract.expected_failures.iter().any(|accepted| accepted.promise.value == promise);
        let check = Check::new(context.scenario, REPLICAS, promise).when(Situation::NoFault);
        let check = check.about(Subject::workload(promised.name.as_str()));
        (!differences.is_empty() && !is_tolerated).then(|| check.failed(Compared { properties, differences }))
    });
    failed.collect()
}

/// Compares a workload's replicas with the promised number. The comparison has a difference only if the manifests have
/// fewer replicas. Returns `None` if the manifests lack the workload.
fn fewer_replicas(context: &Context<'_>, promised: &WorkloadEntry) -> Option<Comparison> {
    let mut workloads = context.manifests.workloads.iter();
    let found = workloads.find(|found| is_entry_of(promised, found) && found.kind == promised.kind.as_str())?;
    let expected = u64::from(context.deployment.replicas(promised));
    let replicas = found.initial_replicas();
    let mut comparison = Comparison::default();
    if matches!(found.kind, "Deployment" | "StatefulSet") && replicas < expected {
        comparison.equal("replicas", expected, Some(replicas));
    }
    Some(comparison)
}

fn check_workload(context: &Context<'_>, promised: &WorkloadEntry) -> Vec<CheckResult> {
    let name = promised.name.as_str();
    let mut same_name = context.manifests.workloads.iter().filter(|found| is_entry_of(promised, found));
    let Some(found) = same_name.next().filter(|found| found.kind == promised.kind.as_str()) else {
        let comparison = absent(context, promised);
        return context
            .result(WORKLOAD, Subject::workload(name), promised.promise.as_ref(), comparison)
            .into_iter()
            .collect();
    };
    let mut inventory = inventory(context, promised, found);
    let mut results = Vec::new();
    let is_replicated = matches!(found.kind, "Deployment" | "StatefulSet");
    if is_replicated {
        let overridden = promised.replicas_in.contains_key(context.deployment.overlay_name);
        let expected = u64::from(context.deployment.replicas(promised));
        match promised.replicas_promise.as_ref().filter(|_| overridden) {
            Some(promise) => {
                let mut replicas = Comparison::default();
                replicas.equal("replicas", expected, Some(found.initial_replicas()));
                results.extend(context.result(REPLICAS, Subject::workload(name), Some(promise), replicas));
            }
            None if !overridden && may_have_more(context, promised) && found.initial_replicas() > expected => {}
            None => inventory.equal("replicas", expected, Some(found.initial_replicas())),
        }
    }
    results.extend(context.result(WORKLOAD, Subject::workload(name), promised.promise.as_ref(), inventory));
    results
        .extend(context.deployment.security_of(promised).and_then(|promised| check_security(context, promised, found)));
    results
}

/// Whether the contract allows more replicas: it states no number, or it has an autoscaler without a stated minimum.
fn may_have_more(context: &Context<'_>, promised: &WorkloadEntry) -> bool {
    let mut scalers = context.deployment.autoscalers();
    promised.replicas.is_none()
        || scalers.any(|scaler| scaler.workload.name.value == promised.name.value && scaler.min_replicas.is_none())
}

/// The comparison for a workload that is missing or of another kind.
fn absent(context: &Context<'_>, promised: &WorkloadEntry) -> Comparison {
    let namespace = promised.namespace.as_str();
    let name = promised.name.as_str();
    let others =
        context.manifests.all.iter().filter(|manifest| (manifest.namespace(), manifest.name()) == (namespace, name));
    let Some(other) = others.map(|manifest| manifest.kind()).find(|kind| KINDS.contains(kind)) else {
        return Comparison::missing(promised.kind.as_str());
    };
    let mut comparison = Comparison::default();
    comparison.equal("kind", promised.kind.as_str(), Some(other));
    comparison
}

/// Compares a workload's ports, its Service and its spread over nodes with its entry in the contract.
fn inventory(context: &Context<'_>, promised: &WorkloadEntry, found: &Workload<'_>) -> Comparison {
    let mut comparison = Comparison::default();
    // A container may listen on a port that it does not list, so the ports that probes and Services use count too.
    let ports = context.manifests.ports(found);
    for port in &promised.ports {
        let number = port.port.value;
        let is_used = ports.iter().any(|(_, known)| *known == number);
        comparison.expect(
            format!("port {number}"),
            is_used,
            "to be used by some container or probe or Service",
            "nothing uses it",
        );
    }
    if let Some(service) = &promised.service {
        let selects_workload = context.manifests.services(found).any(|manifest| manifest.name() == service);
        let expected = format!("to select pods of {}", found.name);
        comparison.expect(format!("Service {service}"), selects_workload, expected, "no match");
    }
    if context.deployment.is_spread(promised) {
        comparison.expect("spread over nodes", is_spread(found), "anti-affinity by node", ABSENT);
    }
    comparison
}

/// Whether pod anti-affinity or a topology spread constraint spreads the workload's own pods over nodes.
fn is_spread(found: &Workload<'_>) -> bool {
    let spec = found.spec();
    let rules = &spec["affinity"]["podAntiAffinity"];
    let required = list(rules, "requiredDuringSchedulingIgnoredDuringExecution");
    let preferred = list(rules, "preferredDuringSchedulingIgnoredDuringExecution").map(|rule| &rule["podAffinityTerm"]);
    let constraints = list(spec, "topologySpreadConstraints");
    let keeps_apart = |rule: &Value| {
        rule["topologyKey"] == "kubernetes.io/hostname"
            && rule["labelSelector"].is_object()
            && found.is_selected(&rule["labelSelector"])
    };
    required.chain(preferred).chain(constraints).any(keeps_apart)
}

fn check_security(context: &Context<'_>, promised: &Security, found: &Workload<'_>) -> Option<CheckResult> {
    let mut comparison = Comparison::default();
    let pod = found.spec();
    let pod_context = &pod["securityContext"];
    for container in found.all_containers() {
        let name = container["name"].as_str().unwrap_or_default();
        // A container's setting overrides the pod's.
        let setting = |key: &str| match &container["securityContext"][key] {
            Value::Null => &pod_context[key],
            container_value => container_value,
        };
        let mut flag =
            |key: &str, expected: bool| comparison.equal(format!("{key} of {name}"), expected, setting(key).as_bool());
        if promised.run_as_non_root {
            flag("runAsNonRoot", true);
        }
        if promised.read_only_root {
            flag("readOnlyRootFilesystem", true);
        }
        if !promised.allow_privilege_escalation {
            flag("allowPrivilegeEscalation", false);
        }
        for (key, id) in [("runAsUser", promised.run_as_user), ("runAsGroup", promised.run_as_group)] {
            let Some(id) = id else { continue };
            comparison.equal(format!("{key} of {name}"), id, setting(key).as_i64());
        }
        if let Some(profile) = &promised.seccomp {
            comparison.equal(format!("seccomp profile of {name}"), profile, setting("seccompProfile")["type"].as_str());
        }
        compare_capabilities(&mut comparison, promised, name, &container["securityContext"]["capabilities"]);
    }
    if let Some(group) = promised.fs_group {
        comparison.equal("fsGroup", group, pod_context["fsGroup"].as_i64());
    }
    if let Some(account) = &promised.service_account {
        comparison.equal("ServiceAccount", account, Some(service_account(pod)));
    }
    compare_account(&mut comparison, context, promised, found);
    context.result(SECURITY, Subject::workload(found.name), promised.promise.as_ref(), comparison)
}

/// Compares the Linux capabilities that a container drops and adds with the promise. Inspecting the running pods is not
/// enough: a cluster may withhold a capability that the manifests add.
fn compare_capabilities(comparison: &mut Comparison, promised: &Security, container: &str, found: &Value) {
    let listed = |key| list(found, key).filter_map(Value::as_str);
    let has = |key, capability: &str| listed(key).any(|name| name == capability || name == "ALL");
    let mut forbid = |capability: &str, is_absent: bool| {
        let property = format!("capability {capability} of {container}");
        comparison.expect(property, is_absent, "not allowed", "allowed");
    };
    for capability in promised.drop_capabilities.iter().map(String::as_str) {
        forbid(capability, has("drop", capability));
        listed("add").filter(|added| [*added, "ALL"].contains(&capability)).for_each(|added| forbid(added, false));
    }
    // Kubernetes documents `allowPrivilegeEscalation` as always true for a container with this capability.
    if !promised.allow_privilege_escalation && has("add", "SYS_ADMIN") {
        forbid("SYS_ADMIN", false);
    }
}

/// Compares the pods' access to the Kubernetes API. The account's roles are checked even if these pods mount no token,
/// since any other pod that mounts the account's token gets those roles.
fn compare_account(comparison: &mut Comparison, context: &Context<'_>, promised: &Security, found: &Workload<'_>) {
    let pod = found.spec();
    let account = service_account(pod);
    let account_object = context.object("ServiceAccount", found.namespace, account);
    let mounts_token = pod["automountServiceAccountToken"].as_bool();
    let mounts_token =
        mounts_token.or_else(|| account_object?["automountServiceAccountToken"].as_bool()).unwrap_or(true);
    let roles = rights::bound_roles(context.manifests, found.namespace, account);
    // An account without roles has no use for its token.
    let holds = mounts_token == promised.api_token || (!mounts_token && roles.is_empty());
    comparison.expect("API token", holds, mounted(promised.api_token), mounted(mounts_token));
    if !promised.api_token {
        comparison.expect("roles of its ServiceAccount", roles.is_empty(), "none", roles.join(", "));
    }
}

fn mounted(is_mounted: bool) -> &'static str {
    if is_mounted { "mounted" } else { "not mounted" }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn added_capabilities_must_not_undo_a_promise() {
        for (promise, found, holds) in [
            ("", json!({"add": ["NET_RAW"]}), true),
            ("", json!({"add": ["SYS_ADMIN"]}), false),
            ("", json!({"add": ["ALL"]}), false),
            ("allowPrivilegeEscalation: true", json!({"add": ["SYS_ADMIN"]}), true),
            ("dropCapabilities: [ALL]", json!({"drop": ["ALL"]}), true),
            ("dropCapabilities: [ALL]", json!({"drop": ["NET_RAW"]}), false),
            ("dropCapabilities: [ALL]", json!({"drop": ["ALL"], "add": ["SYS_TIME"]}), false),
            ("dropCapabilities: [NET_RAW]", json!({"drop": ["ALL"], "add": ["CHOWN"]}), true),
            ("dropCapabilities: [NET_RAW]", json!({"drop": ["ALL"], "add": ["NET_RAW"]}), false),
        ] {
            let promised =
                gauntlet_manifests::yaml::parse("system.yaml", &format!("name: a\nrunAsNonRoot: true\n{promise}"))
                    .unwrap();
            let mut comparison = Comparison::default();
            compare_capabilities(&mut comparison, &promised, "web", &found);
            assert_eq!(comparison.differences.is_empty(), holds, "{promise} {found}");
        }
    }
}
