//! Pod Security Admission: checks pods against the standard that their namespace's labels select.
//!
//! - [`policy`]: the labels; [`checks`]: the rules
//!
//! Only pods are rejected. Workloads get warnings, and `audit` violations are logged.

mod checks;
mod policy;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use embedded_apimachinery::resource::{NAMESPACES, PODS};
use embedded_apimachinery::{Result, Status, object};
use serde_json::Value;

use super::{Operation, Request, pod_template};
use checks::{Violation, describe, violations};
use policy::{Level, Policy, Standard};

pub fn check(request: &Request<'_>, object: &Value) -> Result<()> {
    let id = &request.resource.id;
    let subresource = match request.operation {
        Operation::Create => "",
        Operation::Update { subresource } => subresource,
    };
    if *id == NAMESPACES && subresource.is_empty() {
        return check_namespace(request, object);
    }
    let is_pod = *id == PODS && matches!(subresource, "" | "ephemeralcontainers" | "resize");
    let template = if is_pod { Some(object) } else { pod_template(id, object).filter(|_| subresource.is_empty()) };
    let Some(pod) = template else { return Ok(()) };
    if is_pod && request.current.is_some_and(|current| !is_significant(current, object)) {
        return Ok(());
    }
    let Some(namespace) = request.server.find(&NAMESPACES, "", request.namespace) else { return Ok(()) };
    let (policy, _) = Policy::of(&object::labels(&namespace));
    let [audited, refused, warned] = by_mode(&policy, pod);
    if let Some(text) = audited {
        tracing::info!("{id} {}/{} would {text}", request.namespace, object::name(object));
    }
    if is_pod && let Some(text) = refused {
        let why = text.replacen("violate", "violates", 1);
        return Err(Status::forbidden(id, object::name(object), &why));
    }
    request.warnings.extend(warned.map(|text| format!("would {text}")));
    Ok(())
}

/// The pod's violation messages for `audit`, `enforce` and `warn`.
fn by_mode(policy: &Policy, pod: &Value) -> [Option<String>; 3] {
    [policy.audit, policy.enforce, policy.warn].map(|standard| {
        let found = violations(standard, &pod["metadata"], &pod["spec"]);
        (!found.is_empty()).then(|| format!("violate PodSecurity \"{standard}\": {}", describe(&found)))
    })
}

/// Whether a pod update needs to be checked again: little more than images may change.
fn is_significant(current: &Value, changed: &Value) -> bool {
    let images = |pod: &Value| -> Vec<(String, String)> {
        let lists = ["/spec/initContainers", "/spec/containers", "/spec/ephemeralContainers"];
        let containers = lists.into_iter().flat_map(|list| object::list_at(pod, list));
        let text = |container: &Value, field: &str| object::str_at(container, field).to_owned();
        containers.map(|container| (text(container, "/name"), text(container, "/image"))).collect()
    };
    images(current) != images(changed)
}

/// Validates a namespace's labels, and warns about existing pods that violate a stricter standard.
fn check_namespace(request: &Request<'_>, namespace: &Value) -> Result<()> {
    let (new, causes) = Policy::of(&object::labels(namespace));
    let (old, old_causes) = request.current.map(|current| Policy::of(&object::labels(current))).unwrap_or_default();
    let name = object::name(namespace);
    if !causes.is_empty() && causes != old_causes {
        return Err(Status::invalid("", "Namespace", name, causes));
    }
    let (is, was) = (new.enforce, old.enforce);
    let relaxed = is.version == was.version && is.level <= was.level;
    if request.current.is_none() || is.level == Level::Privileged || relaxed {
        return Ok(());
    }
    let (pods, _) = request.server.store.list(&PODS, Some(name));
    let found = pods.iter().map(|pod| (object::name(pod), violations(is, &pod["metadata"], &pod["spec"])));
    request.warnings.extend(warnings_of(name, is, found));
    Ok(())
}

/// One warning for all pods that violate the same rules.
fn warnings_of<'a>(
    namespace: &str,
    standard: Standard,
    pods: impl Iterator<Item = (&'a str, Vec<Violation>)>,
) -> Vec<String> {
    let mut by_reasons = BTreeMap::<String, Vec<&str>>::new();
    for (name, found) in pods.filter(|(_, found)| !found.is_empty()) {
        let reasons: Vec<&str> = found.iter().map(|violation| violation.reason).collect();
        by_reasons.entry(reasons.join(", ")).or_default().push(name);
    }
    if by_reasons.is_empty() {
        return Vec::new();
    }
    let line = |(reasons, names): (String, Vec<&str>)| {
        let first = names.iter().min().copied().unwrap_or_default();
        match names.len() - 1 {
            0 => format!("{first}: {reasons}"),
            1 => format!("{first} (and 1 other pod): {reasons}"),
            others => format!("{first} (and {others} other pods): {reasons}"),
        }
    };
    let mut lines: Vec<String> = by_reasons.into_iter().map(line).collect();
    lines.sort();
    let head =
        format!("existing pods in namespace \"{namespace}\" violate the new PodSecurity enforce level \"{standard}\"");
    std::iter::once(head).chain(lines).collect()
}
