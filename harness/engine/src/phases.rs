//! The order in which a deployment is applied: each phase is up before the next begins, so that an operator and its
//! webhooks run before the objects that need them.

use gauntlet_core::manifests::{Manifest, custom};
use serde_json::Value;
use std::collections::BTreeMap;

/// For objects of several inputs, the index of the first input that has an object of each kind and name.
pub type Inputs = BTreeMap<(String, String), usize>;

/// Kinds that put a Service in the way of the API's requests.
const INTERCEPTING: [&str; 2] = ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"];

/// The objects in phases, of which there is at least one. Each input is a phase, except that namespaces come first. The
/// custom resources of an input that also has webhooks are a further one.
pub(crate) fn split(objects: &[Value], inputs: &Inputs) -> Vec<Vec<Value>> {
    let manifests = Manifest::rendered(objects);
    let input = |it: &Manifest| match it.kind() {
        "Namespace" => 0,
        kind => inputs.get(&(kind.to_owned(), it.name().to_owned())).copied().unwrap_or(0),
    };
    let is_webhook =
        |it: &&Manifest| INTERCEPTING.contains(&it.kind()) || it.object["spec"]["conversion"]["strategy"] == "Webhook";
    let hooked: Vec<usize> = manifests.iter().filter(is_webhook).map(input).collect();
    let resources = custom::active(&manifests, true);
    let mut phases = BTreeMap::from([((0, false), Vec::new())]);
    for manifest in &manifests {
        let is_later = hooked.contains(&input(manifest)) && resources.iter().any(|it| std::ptr::eq(*it, manifest));
        phases.entry((input(manifest), is_later)).or_default().push(manifest.object.clone());
    }
    phases.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn later_inputs_and_resources_behind_webhooks_wait() {
        let object =
            |version: &str, kind: &str| json!({"apiVersion": version, "kind": kind, "metadata": {"name": "a"}});
        let mut definition = object("apiextensions.k8s.io/v1", "CustomResourceDefinition");
        definition["spec"] = json!({"group": "example.com", "names": {"kind": "Db"}});
        let objects = [
            definition,
            object("example.com/v1", "Db"),
            object("v1", "Namespace"),
            object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration"),
        ];
        let second = ["Db", "Namespace"].map(|kind| ((kind.to_owned(), "a".to_owned()), 1));
        for (objects, inputs, expected) in [
            (&objects[..3], Inputs::new(), vec![3]),
            (&objects[..3], second.into(), vec![2, 1]),
            (&objects[..], Inputs::new(), vec![3, 1]),
            (&[], Inputs::new(), vec![0]),
        ] {
            assert_eq!(split(objects, &inputs).iter().map(Vec::len).collect::<Vec<_>>(), expected);
        }
    }
}
