//! Guesses which objects an operator may create for a custom resource. A match turns failures into inconclusive
//! results, so names must match more closely here than in `lint`, where a match only leaves a reference unchecked.

use super::OperatorAbsent;
use crate::connections::Peer;
use gauntlet_manifests::pod_template::Place;
use gauntlet_manifests::{Manifest, custom};
use serde_json::Value;

/// A kind with one of these endings only configures or installs other objects. Such a resource often has the name of an
/// application, so a matching name would not show that its operator creates anything.
const CONFIGURING_KINDS: [&str; 14] = [
    "Alert",
    "Application",
    "Backup",
    "Config",
    "Dashboard",
    "HelmRelease",
    "Kustomization",
    "Policy",
    "Profile",
    "Project",
    "Repository",
    "Route",
    "Rule",
    "Schedule",
];

/// A resource with one of these fields targets existing objects, and does not create them.
const TARGETS: [&str; 6] = ["podSelector", "routes", "scaleTargetRef", "selector", "targetRefs", "workloadSelector"];

#[derive(Debug, Clone)]
pub(super) struct Resource(Manifest);

impl Resource {
    /// Returns `None` if the resource's operator probably creates nothing that pods use.
    pub fn new(manifest: &Manifest) -> Option<Self> {
        let has_pods = Place::find(&manifest.object, &[Place::Controller]).is_some();
        let is_setting = CONFIGURING_KINDS.iter().any(|ending| manifest.kind().ends_with(ending))
            || TARGETS.iter().any(|field| !manifest.object["spec"][*field].is_null());
        (!custom::is_passive(manifest) && (has_pods || !is_setting)).then(|| Self(manifest.clone()))
    }

    /// Whether the operator may create this object. For a `Pod`, `name` is the value of one of its labels.
    pub fn may_yield(&self, kind: &str, namespace: &str, name: &str) -> bool {
        let Self(custom) = self;
        let delimited = |name: &str| format!("-{}-", name.replace(['.', '_'], "-"));
        let matches_name =
            delimited(name).contains(&delimited(custom.name())) || has_name_field(&custom.object["spec"], "", name);
        let is_related = match kind {
            "CSIDriver" => name.split('.').next() == custom.group().split('.').next(),
            _ if custom.kind().contains("Secret") => kind == "Secret" && matches_name,
            "Service" => matches_name || name.starts_with(&format!("{}-", custom.kind().to_lowercase())),
            _ => matches_name,
        };
        // A resource without a namespace may be cluster-scoped.
        is_related && custom.stated_namespace().is_none_or(|resource_namespace| resource_namespace == namespace)
    }

    pub fn needed_by(&self, workload: &Peer, needs: String) -> OperatorAbsent {
        let Self(custom) = self;
        let resource = format!("{} {}", custom.kind(), custom.name());
        OperatorAbsent { workload: workload.to_string(), needs, resource, group: custom.group().to_owned(), seen: None }
    }
}

/// Whether a field that names an object, such as `secretName`, has the value `name` at any depth. Mappings with a `key`
/// are skipped: they refer to an object that the operator reads and does not create.
fn has_name_field(value: &Value, field: &str, name: &str) -> bool {
    const ENDINGS: [&str; 4] = ["name", "secret", "service", "configmap"];
    match value {
        Value::Array(items) => items.iter().any(|item| has_name_field(item, field, name)),
        Value::Object(fields) => {
            !fields.contains_key("key") && fields.iter().any(|(key, child)| has_name_field(child, key, name))
        }
        text => *text == *name && ENDINGS.iter().any(|ending| field.to_lowercase().ends_with(ending)),
    }
}
