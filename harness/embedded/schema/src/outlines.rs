//! Outlines of the built-in kinds that are stored and have no effect, such as webhook configurations. The OpenAPI document here lacks
//! them, and patches need a schema: the fields of the object itself, and the lists that are merged by a key. Values are not checked.

use serde_json::{Map, Value, json};

const ADMISSION: &str = "admissionregistration.k8s.io";
const FLOW_CONTROL: &str = "flowcontrol.apiserver.k8s.io";
const SPEC_AND_STATUS: &[&str] = &["spec", "status"];

/// Group, kind, and the fields beside `metadata`; all are of version `v1`.
const KINDS: [(&str, &str, &[&str]); 9] = [
    (ADMISSION, "MutatingWebhookConfiguration", &["webhooks"]),
    (ADMISSION, "ValidatingWebhookConfiguration", &["webhooks"]),
    (ADMISSION, "ValidatingAdmissionPolicy", SPEC_AND_STATUS),
    (ADMISSION, "ValidatingAdmissionPolicyBinding", &["spec"]),
    ("apiregistration.k8s.io", "APIService", SPEC_AND_STATUS),
    ("certificates.k8s.io", "CertificateSigningRequest", SPEC_AND_STATUS),
    (FLOW_CONTROL, "FlowSchema", SPEC_AND_STATUS),
    (FLOW_CONTROL, "PriorityLevelConfiguration", SPEC_AND_STATUS),
    ("node.k8s.io", "RuntimeClass", &["handler", "overhead", "scheduling"]),
];

/// OpenAPI definitions of these kinds, by name.
pub fn definitions() -> impl Iterator<Item = (String, Value)> {
    KINDS.into_iter().map(|(group, kind, fields)| {
        let mut definition = object(fields.iter().map(|name| (*name, field(kind, name))));
        for name in ["apiVersion", "kind"] {
            definition["properties"][name] = json!({"type": "string"});
        }
        definition["properties"]["metadata"] =
            json!({"$ref": "#/components/schemas/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"});
        definition["x-kubernetes-group-version-kind"] = json!([{"group": group, "version": "v1", "kind": kind}]);
        (format!("{group}.v1.{kind}"), definition)
    })
}

fn field(kind: &str, name: &str) -> Value {
    let conditions = || ("matchConditions", by_name(unchecked(&["name", "expression"])));
    match (kind, name) {
        (_, "webhooks") => {
            let others = unchecked(&[
                "admissionReviewVersions",
                "clientConfig",
                "failurePolicy",
                "matchPolicy",
                "name",
                "namespaceSelector",
                "objectSelector",
                "reinvocationPolicy",
                "rules",
                "sideEffects",
                "timeoutSeconds",
            ]);
            by_name(others.chain([conditions()]))
        }
        ("ValidatingAdmissionPolicy", "spec") => {
            let others =
                unchecked(&["auditAnnotations", "failurePolicy", "matchConstraints", "paramKind", "validations"]);
            object(others.chain([conditions(), ("variables", by_name(unchecked(&["name", "expression"])))]))
        }
        _ => json!({}),
    }
}

/// Fields that may hold anything.
fn unchecked<'a>(names: &'a [&'a str]) -> impl Iterator<Item = (&'a str, Value)> {
    names.iter().map(|name| (*name, json!({})))
}

fn object<'a>(fields: impl Iterator<Item = (&'a str, Value)>) -> Value {
    let properties: Map<String, Value> = fields.map(|(name, schema)| (name.to_owned(), schema)).collect();
    json!({"type": "object", "properties": properties})
}

/// A list of objects with these fields, which patches merge by `name`.
fn by_name<'a>(fields: impl Iterator<Item = (&'a str, Value)>) -> Value {
    json!({
        "type": "array",
        "items": object(fields),
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["name"],
        "x-kubernetes-patch-strategy": "merge",
        "x-kubernetes-patch-merge-key": "name",
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{FieldValidation, Gvk, PatchKind, Schemas, patch};

    /// As on a second `kubectl apply`: fields set by other clients are kept.
    #[test]
    fn webhooks_are_patched_by_their_names() {
        let kind = "ValidatingWebhookConfiguration";
        let schema = Schemas::builtin().kind(&Gvk::new(ADMISSION, "v1", kind)).unwrap();
        let with = |webhooks: Value| json!({"apiVersion": format!("{ADMISSION}/v1"), "kind": kind, "metadata": {"name": "a"}, "webhooks": webhooks});
        let current = with(json!([{"name": "one", "clientConfig": {"caBundle": "QQ=="}}, {"name": "two"}]));
        let change = json!({
            "$setElementOrder/webhooks": [{"name": "one"}, {"name": "two"}],
            "webhooks": [{"name": "one", "clientConfig": {"url": "https://example.com"}}],
        });
        let body = change.to_string().into_bytes();
        let patched = patch::apply(PatchKind::Strategic, &schema, &current, &body, FieldValidation::Strict).unwrap();
        let both = json!({"caBundle": "QQ==", "url": "https://example.com"});
        assert_eq!(patched.object, with(json!([{"name": "one", "clientConfig": both}, {"name": "two"}])));
    }
}
