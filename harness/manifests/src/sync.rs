//! Determines when Argo CD applies an object during a sync, and when it deletes a hook. The rules come from "Sync
//! Phases and Waves" and "Helm Hooks" in Argo CD's user guide.

use crate::digest::hash_objects;
use serde_json::Value;
use std::collections::BTreeSet;

const HOOK: &str = "argocd.argoproj.io/hook";
const WAVE: &str = "argocd.argoproj.io/sync-wave";
const DELETE_POLICY: &str = "argocd.argoproj.io/hook-delete-policy";
/// The annotation that makes an object a Helm hook. Its value lists the events, such as `pre-install`, at which Helm
/// creates the object.
pub const HELM_HOOK: &str = "helm.sh/hook";
const HELM_WEIGHT: &str = "helm.sh/hook-weight";
pub const HELM_DELETE_POLICY: &str = "helm.sh/hook-delete-policy";

/// A generated name has at most this many characters of the `generateName` prefix, followed by `SUFFIX_LENGTH` further
/// characters. The API server uses the same lengths.
const PREFIX_LENGTH: usize = 58;
const SUFFIX_LENGTH: usize = 5;

/// The phases of a sync that succeeds, in their order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum SyncPhase {
    Before,
    #[default]
    Main,
    After,
}

/// One sync wave within one phase. Argo CD waits until the objects of a step are healthy before it begins the next
/// step.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Step {
    pub phase: SyncPhase,
    pub wave: i64,
}

fn annotation<'a>(object: &'a Value, name: &str) -> Option<&'a str> {
    object["metadata"]["annotations"][name].as_str()
}

/// The items of an annotation whose value is a comma-separated list.
pub fn annotation_items<'a>(object: &'a Value, name: &str) -> Vec<&'a str> {
    annotation(object, name).into_iter().flat_map(|text| text.split(',')).map(str::trim).collect()
}

/// Whether an object has a hook or a wave of Argo CD, and so is meant to be synced by it.
pub fn is_annotated(object: &Value) -> bool {
    [HOOK, WAVE].iter().any(|name| annotation(object, name).is_some())
}

/// Whether Argo CD treats the object as a hook. Helm hooks count too.
pub fn is_hook(object: &Value) -> bool {
    annotation(object, HOOK).is_some() || annotation(object, HELM_HOOK).is_some_and(|events| events != "crd-install")
}

/// The wave of an object. An annotation that is not a number is ignored.
pub fn wave(object: &Value) -> i64 {
    [WAVE, HELM_WEIGHT].iter().find_map(|name| annotation(object, name)?.parse().ok()).unwrap_or(0)
}

/// Returns the steps in which a successful sync applies the object. There are none for a skipped object, and several
/// for a hook that runs in several phases.
pub fn steps(object: &Value) -> BTreeSet<Step> {
    let events = match annotation(object, HOOK) {
        Some(_) => annotation_items(object, HOOK),
        None if is_hook(object) => annotation_items(object, HELM_HOOK),
        None => vec!["Sync"],
    };
    let phases = events.into_iter().filter_map(|event| match event {
        "PreSync" | "pre-install" | "pre-upgrade" => Some(SyncPhase::Before),
        "Sync" => Some(SyncPhase::Main),
        "PostSync" | "post-install" | "post-upgrade" => Some(SyncPhase::After),
        _ => None,
    });
    phases.map(|phase| Step { phase, wave: wave(object) }).collect()
}

fn has_policy(hook: &Value, policy: &str, helm_policy: &str) -> bool {
    annotation_items(hook, DELETE_POLICY).contains(&policy)
        || annotation_items(hook, HELM_DELETE_POLICY).contains(&helm_policy)
}

/// Whether the object is a hook that is deleted once the whole sync has succeeded.
pub fn is_deleted_afterwards(object: &Value) -> bool {
    is_hook(object) && has_policy(object, "HookSucceeded", "hook-succeeded")
}

/// Whether the object is a hook that is recreated on every sync. Other hooks are updated in place, so a Job among them
/// does not run again.
pub fn is_created_anew(object: &Value) -> bool {
    let has_other_policy = is_deleted_afterwards(object) || has_policy(object, "HookFailed", "hook-failed");
    let is_replaced = has_policy(object, "BeforeHookCreation", "before-hook-creation") || !has_other_policy;
    is_hook(object) && (is_replaced || object["metadata"]["generateName"].is_string())
}

/// Whether the object is a hook that does not outlast the sync: it is deleted afterwards, or it is a Job or a Pod that
/// runs to completion.
pub fn is_transient(object: &Value) -> bool {
    is_deleted_afterwards(object) || (is_hook(object) && (object["kind"] == "Job" || object["kind"] == "Pod"))
}

/// Gives a name to a hook that has only a `generateName`, as Argo CD does before it creates the hook. The name is
/// derived from the hook's content, so that a repeated run gets the same name.
pub fn named(mut object: Value) -> Value {
    let metadata = &object["metadata"];
    if let Some(prefix) = metadata["generateName"].as_str()
        && metadata["name"].as_str().is_none_or(str::is_empty)
        && is_hook(&object)
    {
        let digest = hash_objects(std::slice::from_ref(&object));
        let name: String = prefix.chars().take(PREFIX_LENGTH).chain(digest.chars().rev().take(SUFFIX_LENGTH)).collect();
        object["metadata"]["name"] = name.into();
    }
    object
}

#[cfg(test)]
mod tests {
    use super::SyncPhase::{After, Before, Main};
    use super::*;
    use serde_json::json;

    fn job(annotations: &Value) -> Value {
        json!({"kind": "Job", "metadata": {"annotations": annotations}})
    }

    #[test]
    fn annotations_decide_when_an_object_is_applied() {
        for (annotations, expected) in [
            (json!({WAVE: "-2"}), vec![(Main, -2)]),
            (json!({WAVE: "late"}), vec![(Main, 0)]),
            (json!({HOOK: "PostSync, PreSync", WAVE: "3"}), vec![(Before, 3), (After, 3)]),
            (json!({HOOK: "Skip", HELM_HOOK: "pre-install"}), vec![]),
            (json!({HOOK: "SyncFail,PostDelete"}), vec![]),
            (json!({HELM_HOOK: "pre-install,pre-upgrade", HELM_WEIGHT: "5"}), vec![(Before, 5)]),
            (json!({HELM_HOOK: "crd-install"}), vec![(Main, 0)]),
            (json!({HELM_HOOK: "test"}), vec![]),
        ] {
            let found = Vec::from_iter(steps(&job(&annotations)).iter().map(|step| (step.phase, step.wave)));
            assert_eq!(found, expected, "{annotations}");
        }
    }

    #[test]
    fn policies_decide_when_a_hook_is_deleted() {
        for (annotations, expected) in [
            (json!({HOOK: "Sync"}), [true, false]),
            (json!({HOOK: "Sync", DELETE_POLICY: "HookFailed"}), [false, false]),
            (json!({HOOK: "Sync", HELM_DELETE_POLICY: "before-hook-creation,hook-succeeded"}), [true, true]),
            (json!({DELETE_POLICY: "HookSucceeded"}), [false, false]),
        ] {
            let job = job(&annotations);
            assert_eq!([is_created_anew(&job), is_deleted_afterwards(&job)], expected, "{annotations}");
        }
    }

    #[test]
    fn only_hooks_get_generated_names_and_each_its_own() {
        let name = |annotations: Value| {
            named(json!({"metadata": {"generateName": "seed-", "annotations": annotations}}))["metadata"]["name"].take()
        };
        assert!(name(json!({HOOK: "PreSync"})).as_str().unwrap().starts_with("seed-"));
        assert_ne!(name(json!({HOOK: "PreSync"})), name(json!({HOOK: "PostSync"})));
        assert!(name(json!({WAVE: "1"})).is_null());
    }
}
