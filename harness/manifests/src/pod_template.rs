//! Finds the pod template in each kind of object.

use serde_json::Value;

/// The kinds of workloads.
pub const KINDS: [&str; 5] = ["Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob"];

/// The place of the pod template in an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// In the template of the Jobs of a CronJob.
    CronJob,
    /// In the template of the Jobs of KEDA's ScaledJob.
    ScaledJob,
    /// In `spec.template`, as in Deployments and most other controllers.
    Controller,
    /// A pod is its own template.
    Pod,
}

impl Place {
    pub const ALL: [Self; 4] = [Self::CronJob, Self::ScaledJob, Self::Controller, Self::Pod];

    /// The place of the pod template in an object of this kind. The caller must know that the kind has a pod template.
    pub fn for_kind(kind: &str) -> Self {
        match kind {
            "CronJob" => Self::CronJob,
            "ScaledJob" => Self::ScaledJob,
            "Pod" => Self::Pod,
            _ => Self::Controller,
        }
    }

    /// Returns the first place in `among` at which the object has a pod template. The object's kind is ignored, so this
    /// also works for custom resources.
    pub fn find(object: &Value, among: &[Self]) -> Option<Self> {
        among.iter().copied().find(|place| place.template(object)["spec"]["containers"].is_array())
    }

    /// The JSON pointer to the pod spec.
    pub const fn spec_path(self) -> &'static str {
        match self {
            Self::CronJob => "/spec/jobTemplate/spec/template/spec",
            Self::ScaledJob => "/spec/jobTargetRef/template/spec",
            Self::Controller => "/spec/template/spec",
            Self::Pod => "/spec",
        }
    }

    /// The JSON pointer to the template, which has the pods' `metadata` and `spec`.
    pub fn path(self) -> &'static str {
        self.spec_path().strip_suffix("/spec").unwrap_or_default()
    }

    /// The template; null if the object has none there.
    pub fn template(self, object: &Value) -> &Value {
        // Rules ask for this very often, and parsing a pointer costs more than following it.
        match self {
            Self::CronJob => &object["spec"]["jobTemplate"]["spec"]["template"],
            Self::ScaledJob => &object["spec"]["jobTargetRef"]["template"],
            Self::Controller => &object["spec"]["template"],
            Self::Pod => object,
        }
    }
}

/// Returns the JSON pointer to the object's pod spec if Gauntlet may modify pods of this kind for a run. These kinds
/// are [`KINDS`], Pod, ReplicaSet and Argo's Rollout.
pub fn spec_path(object: &Value) -> Option<&'static str> {
    let kind = object["kind"].as_str()?;
    let is_rollout = kind == "Rollout" && object["apiVersion"] == "argoproj.io/v1alpha1";
    (KINDS.contains(&kind) || ["Pod", "ReplicaSet"].contains(&kind) || is_rollout)
        .then(|| Place::for_kind(kind).spec_path())
}

/// The ServiceAccount of the pods with this spec, as the API server chooses it: `serviceAccountName`,
/// or else its deprecated alias `serviceAccount`, or else `default`. An empty name counts as none.
pub fn service_account(spec: &Value) -> &str {
    let mut named = ["serviceAccountName", "serviceAccount"].into_iter().filter_map(|key| spec[key].as_str());
    named.find(|name| !name.is_empty()).unwrap_or("default")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_account_is_the_named_one_or_its_alias_or_the_default() {
        for (spec, expected) in [
            (json!({"serviceAccountName": "new", "serviceAccount": "old"}), "new"),
            (json!({"serviceAccountName": "", "serviceAccount": "old"}), "old"),
            (json!({"serviceAccountName": ""}), "default"),
            (json!({}), "default"),
        ] {
            assert_eq!(service_account(&spec), expected, "{spec}");
        }
    }

    #[test]
    fn the_kind_and_the_shape_lead_to_the_same_template() {
        let pod = json!({"spec": {"containers": []}});
        for (kind, spec) in [
            ("Pod", pod["spec"].clone()),
            ("Deployment", json!({"template": pod})),
            ("CronJob", json!({"jobTemplate": {"spec": {"template": pod}}})),
            ("ScaledJob", json!({"jobTargetRef": {"template": pod}})),
        ] {
            let object = json!({"spec": spec});
            assert_eq!(Place::find(&object, &Place::ALL), Some(Place::for_kind(kind)));
            assert_eq!(*Place::for_kind(kind).template(&object), pod, "{kind}");
        }
    }
}
