//! A mistake in one object, which a fault makes and corrects.

use super::reference::Ref;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// A mistake in one object: strategic merge patches without directives, as `kubectl patch` takes them.
#[derive(Debug, Clone, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Cause {
    /// The kind of the object that gets the mistake.
    pub kind: CauseKind,
    /// The name of the object.
    pub name: Ref,
    /// The namespace of the object.
    pub namespace: Ref,
    /// What is wrong in its `spec`.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub spec: Value,
    /// What is wrong in its labels and annotations.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub metadata: Value,
    /// What is wrong in the `data` of a ConfigMap or a Secret; that of a Secret is in Base64.
    /// `null` stands for a key that is missing.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub data: Value,
    /// Objects that are part of the mistake: they are created before it, and deleted once it is corrected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub creates: Vec<Value>,
    /// A workload that must restart to pick up the mistake: pods of a Deployment or DaemonSet are replaced, and a Job
    /// is rerun. It restarts again once the mistake is corrected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restarts: Option<Ref>,
}

impl Cause {
    /// The patch of the whole object.
    pub fn patch(&self) -> Value {
        let parts = [("metadata", &self.metadata), ("spec", &self.spec), ("data", &self.data)];
        let given = parts.into_iter().filter(|(_, part)| !part.is_null());
        given.map(|(name, part)| (name.to_owned(), part.clone())).collect::<Map<String, Value>>().into()
    }
}

/// The kinds of objects that can have the mistake.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema, strum::IntoStaticStr)]
pub enum CauseKind {
    Deployment,
    StatefulSet,
    DaemonSet,
    Job,
    Service,
    ConfigMap,
    Secret,
    Ingress,
    NetworkPolicy,
    HorizontalPodAutoscaler,
}

impl CauseKind {
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    pub fn runs_pods(self) -> bool {
        matches!(self, Self::Deployment | Self::StatefulSet | Self::DaemonSet | Self::Job)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::yaml;
    use serde_json::json;

    #[test]
    fn patch_contains_only_the_given_fields() {
        let cause = "{kind: Service, name: web, namespace: shop, metadata: {labels: {app: null}}}";
        let cause: Cause = yaml::parse("system.yaml", cause).unwrap();
        assert_eq!(cause.patch(), json!({"metadata": {"labels": {"app": null}}}));
    }
}
