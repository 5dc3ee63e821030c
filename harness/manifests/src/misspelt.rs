//! Recognises an `apiVersion` or a `kind` that no cluster serves, and tells it from that of a custom resource.

use super::{built_in_kinds, is_of_kubernetes};
use crate::dns;
use gauntlet_findings::suggest;
use serde_json::Value;

/// The labels that people add to, or leave out of, the name of a built-in group.
const FILLERS: [&str; 6] = ["api", "com", "core", "io", "k8s", "kubernetes"];

/// Says what to write instead, if no cluster serves the object's `apiVersion` and `kind`.
///
/// Returns `None` if some cluster might: for a custom resource, even one with the name of a built-in kind, and for a
/// kind that only some versions of Kubernetes have.
pub fn advice(object: &Value) -> Option<String> {
    let api_version = object["apiVersion"].as_str()?;
    let kind = object["kind"].as_str()?;
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let known: Vec<&built_in_kinds::Kind> =
        built_in_kinds::all().iter().filter(|known| known.name.eq_ignore_ascii_case(kind)).collect();
    if known.iter().any(|known| known.api_version == api_version && known.name == kind) {
        return None;
    }
    // Kubernetes refuses a CustomResourceDefinition whose group has no dot, or is not a DNS name.
    let may_be_custom = group.contains('.') && dns::is_subdomain(group) && !is_of_kubernetes(group);
    let likeness = |known: &&&built_in_kinds::Kind| {
        (known.api_version == api_version, known.group() == group, known.is_current, known.api_version)
    };
    let Some(meant) = known.iter().max_by_key(likeness) else {
        if is_of_kubernetes(group) {
            return advice_on_kind(api_version, kind);
        }
        return (!may_be_custom)
            .then(|| "the group of a custom resource is a domain name, such as example.com".to_owned());
    };
    if may_be_custom && !resembles(group, meant.group()) {
        return None;
    }
    if group == meant.group() && kind == meant.name && !meant.is_everywhere && version.contains("v1") {
        return None;
    }
    let mut changes = Vec::new();
    if api_version != meant.api_version {
        changes.push(format!("`apiVersion: {}`", meant.api_version));
    }
    if kind != meant.name {
        changes.push(format!("`kind: {}`", meant.name));
    }
    Some(format!("write {}", changes.join(" and ")))
}

/// Advice for an unknown kind in a built-in group, unless a later release of Kubernetes might have added that kind.
fn advice_on_kind(api_version: &str, kind: &str) -> Option<String> {
    let siblings = built_in_kinds::all().iter().filter(|known| known.api_version == api_version);
    if let Some(meant) = suggest::misspelt(kind, &Vec::from_iter(siblings.map(|known| known.name))) {
        return Some(format!("write `kind: {meant}`"));
    }
    let is_name = kind.chars().all(|letter| letter.is_ascii_alphanumeric());
    (!is_name).then(|| "a kind has only ASCII letters and digits".to_owned())
}

/// Whether a group that could be an operator's is a slip for the built-in group `meant`.
fn resembles(group: &str, meant: &str) -> bool {
    // Projects of the Kubernetes community use this domain for their own kinds.
    if group.ends_with(".x-k8s.io") {
        return false;
    }
    let has_no_word_of_its_own =
        group.split('.').all(|label| FILLERS.contains(&label) || meant.split('.').any(|known| known == label));
    has_no_word_of_its_own || group.ends_with(".k8s.io") || is_slip(group, meant)
}

/// Whether two different names of groups are at most two edits apart.
pub fn is_slip(group: &str, meant: &str) -> bool {
    group != meant && strsim::osa_distance(group, meant) <= 2
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn advice_for(api_version: &str, kind: &str) -> Option<String> {
        advice(&json!({"apiVersion": api_version, "kind": kind}))
    }

    #[test]
    fn a_built_in_kind_in_a_wrong_group_or_version_gets_its_own() {
        for (written, kind, meant) in [
            ("app/v1", "StatefulSet", "apps/v1"),
            ("Apps/v1", "Deployment", "apps/v1"),
            ("apps/V1", "Deployment", "apps/v1"),
            ("apps/v2", "Deployment", "apps/v1"),
            ("apps", "Deployment", "apps/v1"),
            ("v1", "Deployment", "apps/v1"),
            ("apps.k8s.io/v1", "DaemonSet", "apps/v1"),
            ("apps/v1", "Service", "v1"),
            ("core/v1", "Secret", "v1"),
            ("extensions/v1beta1", "Ingress", "networking.k8s.io/v1"),
            ("networking.io/v1", "Ingress", "networking.k8s.io/v1"),
            ("network.k8s.io/v1", "Ingress", "networking.k8s.io/v1"),
            ("networking.k8s.oi/v1", "Ingress", "networking.k8s.io/v1"),
            ("rbac.authorization/v1", "RoleBinding", "rbac.authorization.k8s.io/v1"),
            ("autoscaling.k8s.io/v2", "HorizontalPodAutoscaler", "autoscaling/v2"),
        ] {
            assert_eq!(advice_for(written, kind), Some(format!("write `apiVersion: {meant}`")), "{written} {kind}");
        }
        assert_eq!(advice_for("v1", "Configmap").unwrap(), "write `kind: ConfigMap`");
        assert_eq!(advice_for("apps/v1", "Deploymnet").unwrap(), "write `kind: Deployment`");
        assert!(advice_for("v1", "Ｐｏｄ").unwrap().contains("ASCII"));
        assert!(advice_for("cert-manager/v1", "Certificate").unwrap().contains("domain name"));
    }

    #[test]
    fn what_some_cluster_serves_is_no_slip() {
        for (api_version, kind) in [
            ("serving.knative.dev/v1", "Service"),
            ("apps.kruise.io/v1beta1", "StatefulSet"),
            ("batch.volcano.sh/v1alpha1", "Job"),
            ("projectcalico.org/v3", "NetworkPolicy"),
            ("networking.gke.io/v1", "Ingress"),
            ("ipam.cluster.x-k8s.io/v1beta1", "IPAddress"),
            ("autoscaling.k8s.io/v1", "VerticalPodAutoscaler"),
            ("gateway.networking.k8s.io/v1", "HTTPRoute"),
            ("resource.k8s.io/v1beta1", "ResourceClaim"),
            ("admissionregistration.k8s.io/v1", "AKindOfALaterRelease"),
        ] {
            assert_eq!(advice_for(api_version, kind), None, "{api_version} {kind}");
        }
        for known in built_in_kinds::all() {
            assert_eq!(advice_for(known.api_version, known.name), None, "{}", known.name);
        }
    }
}
