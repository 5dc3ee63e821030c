//! Interprets the Helm hook annotations of an object. Does no I/O.

pub use gauntlet_manifests::sync::HELM_HOOK as HOOK;
use gauntlet_manifests::sync::{HELM_DELETE_POLICY as DELETE_POLICY, annotation_items};
use serde_json::Value;

pub fn is_hook(object: &Value) -> bool {
    !annotation_items(object, HOOK).is_empty()
}

/// Whether `helm install` creates the object.
pub fn is_installed(object: &Value) -> bool {
    !is_hook(object)
        || annotation_items(object, HOOK).iter().any(|event| ["pre-install", "post-install"].contains(event))
}

/// Whether `helm test` creates the object.
pub fn is_test(object: &Value) -> bool {
    annotation_items(object, HOOK).iter().any(|event| ["test", "test-success"].contains(event))
}

/// Whether the object is a hook that has finished or been deleted by the time Helm succeeds.
pub fn is_transient(object: &Value) -> bool {
    let ends = object["kind"] == "Job" || object["kind"] == "Pod";
    is_hook(object) && (ends || annotation_items(object, DELETE_POLICY).contains(&"hook-succeeded"))
}

/// Keeps Helm from deleting a failed hook together with its log. The delete policy `hook-failed` is replaced by `kept`,
/// which Helm ignores. Simply removing the policy could make Helm's default policy apply.
pub(super) fn keep_if_failed(object: &mut Value) {
    let policies = annotation_items(object, DELETE_POLICY);
    if policies.contains(&"hook-failed") {
        object["metadata"]["annotations"][DELETE_POLICY] = policies.join(",").replace("hook-failed", "kept").into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn hook(kind: &str, events: Option<&str>, policy: Option<&str>) -> Value {
        json!({"kind": kind, "metadata": {"annotations": {HOOK: events, DELETE_POLICY: policy}}})
    }

    #[test]
    fn events_and_policies_decide_when_a_hook_exists() {
        for (object, expected) in [
            (hook("Job", None, None), [true, false, false]),
            (hook("Job", Some("pre-upgrade, post-install"), None), [true, false, true]),
            (hook("Pod", Some("test-success"), None), [false, true, true]),
            (hook("StatefulSet", Some("pre-install"), None), [true, false, false]),
            (hook("DaemonSet", Some("pre-install"), Some("hook-succeeded")), [true, false, true]),
        ] {
            assert_eq!([is_installed(&object), is_test(&object), is_transient(&object)], expected, "{object}");
        }
    }

    #[test]
    fn a_failed_hook_is_kept_and_its_other_policies_stay() {
        for (policy, expected) in [(None, None), (Some("hook-failed, hook-succeeded"), Some("kept,hook-succeeded"))] {
            let mut object = hook("Job", Some("test"), policy);
            keep_if_failed(&mut object);
            assert_eq!(object, hook("Job", Some("test"), expected));
        }
    }
}
