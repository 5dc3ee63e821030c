//! Decides which objects to roll out to turn the deployment on a reused cluster into the new one. If the result could
//! differ from a fresh deployment, gives the reason instead.

use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::images;
use gauntlet_manifests::digest::hash_objects;
use gauntlet_manifests::nested;
use gauntlet_manifests::pod_template::spec_path;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Kinds of workloads whose controller replaces a deleted pod.
const CONTROLLERS: [&str; 3] = ["Deployment", "StatefulSet", "DaemonSet"];

/// Kinds of workloads that must be recreated to run again.
const TASKS: [&str; 3] = ["Job", "CronJob", "Pod"];

const CONFIGURATION: [&str; 2] = ["ConfigMap", "Secret"];

/// Besides workloads and configuration, the only kinds that can be updated on a reused cluster. For most other kinds,
/// the old version has lasting effects. For example, open connections survive a change to a Service or a NetworkPolicy,
/// and running pods survive a change to admission rules.
const SAFE_TO_UPDATE: [&str; 2] = ["PodDisruptionBudget", "Ingress"];

/// What is deployed on a cluster, as digests by name.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Contents {
    /// The settings that cannot change on a running cluster, each with its digest. Only the first changed setting is
    /// reported, so a setting is listed before the settings that are derived from it.
    pub fixed: Vec<(String, String)>,
    pub images: BTreeMap<String, String>,
    pub objects: BTreeMap<String, Entry>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    /// An object with only its type, namespace and name.
    pub reference: Value,
    pub digest: String,
    pub is_of_chart: bool,
    /// Whether the object is a store's workload. Changing a store needs a new cluster, because a store reads some of
    /// its settings only when it first starts without data.
    pub is_store: bool,
}

impl Entry {
    pub fn new(object: &Value, is_of_chart: bool, is_store: bool) -> Self {
        let metadata = json!({"namespace": object["metadata"]["namespace"], "name": object["metadata"]["name"]});
        let reference = json!({"apiVersion": object["apiVersion"], "kind": object["kind"], "metadata": metadata});
        Self { reference, digest: hash_objects(std::slice::from_ref(object)), is_of_chart, is_store }
    }
}

/// The steps of a rollout, in their order.
#[derive(Default)]
pub struct Changes {
    /// Objects that the new deployment no longer has, and workloads that must be recreated.
    pub deleted: Vec<Value>,
    pub applied: Vec<Value>,
    /// Workloads that only need new pods.
    pub restarted: Vec<Value>,
}

impl Changes {
    /// Computes the changes that turn `before` into `after`, whose objects are `objects`.
    ///
    /// # Errors
    /// The reason why a new cluster is needed.
    pub fn between(before: &Contents, after: &Contents, objects: &[Value]) -> Result<Self, String> {
        if let Some((name, _)) = after.fixed.iter().find(|entry| !before.fixed.contains(entry)) {
            return Err(format!("{name} has changed"));
        }
        let is_edited = |name: &String| before.objects.get(name) != after.objects.get(name);
        let entries = || before.objects.iter().chain(&after.objects);
        let edited: Vec<&Value> =
            entries().filter(|(name, _)| is_edited(name)).map(|(_, entry)| &entry.reference).collect();
        let removed = before.objects.iter().filter(|(name, _)| !after.objects.contains_key(*name));
        let mut changes =
            Self { deleted: removed.map(|(_, entry)| entry.reference.clone()).collect(), ..Self::default() };
        for object in objects {
            let is_edited = is_edited(&name_of(object));
            let is_outdated = images::names(object).any(|image| before.images.get(image) != after.images.get(image))
                || edited.iter().any(|edited| uses(object, edited));
            if is_outdated && !is_edited && has_kind(object, &CONTROLLERS) {
                changes.restarted.push(object.clone());
            } else if is_outdated || is_edited {
                changes.deleted.extend(spec_path(object).map(|_| object.clone()));
                changes.applied.push(object.clone());
            }
        }
        let names = changes.names();
        let mut touched = entries().filter(|(name, _)| names.contains(*name));
        let obstacle = touched
            .find_map(|(name, entry)| Some(format!("{name} has changed, {}", changes.obstacle(entry, objects)?)));
        obstacle.map_or(Ok(changes), Err)
    }

    /// Why a change of this object needs a new cluster, as the end of a sentence. `None` if it can be rolled out.
    fn obstacle(&self, entry: &Entry, objects: &[Value]) -> Option<&'static str> {
        let object = &entry.reference;
        let is_among = |others: &[Value]| others.iter().any(|other| name_of(other) == name_of(object));
        if entry.is_store {
            Some("and the data of that store would be those of the old version")
        } else if entry.is_of_chart && !is_among(&self.restarted) {
            Some("and Helm has to install it")
        } else if has_kind(object, &[CONTROLLERS, TASKS].concat()) && !is_among(objects) {
            Some("and what it did would stay without it")
        } else if has_kind(object, &CONFIGURATION) {
            // The old version of a workload may have used an object that is now removed, such as a ConfigMap with a
            // hash suffix.
            let is_superseded =
                is_among(&self.deleted) && self.deleted.iter().any(|object| has_kind(object, &CONTROLLERS));
            let is_unused = !is_superseded && !objects.iter().any(|workload| uses(workload, object));
            is_unused.then_some("and it is not known which pods read it")
        } else {
            let is_known = has_kind(object, &[&CONTROLLERS[..], &TASKS, &SAFE_TO_UPDATE].concat());
            (!is_known).then_some("which may have no effect on running pods")
        }
    }

    pub fn objects(&self) -> impl Iterator<Item = &Value> {
        self.deleted.iter().chain(&self.applied).chain(&self.restarted)
    }

    pub fn names(&self) -> BTreeSet<String> {
        self.objects().map(name_of).collect()
    }
}

fn has_kind(object: &Value, kinds: &[&str]) -> bool {
    kinds.iter().any(|kind| object["kind"] == *kind)
}

/// Whether the pods of a workload use this ConfigMap or Secret.
fn uses(workload: &Value, object: &Value) -> bool {
    let field = if object["kind"] == "Secret" { "secret" } else { "configMap" };
    let spec = spec_path(workload).and_then(|path| workload.pointer(path));
    has_kind(object, &CONFIGURATION) && spec.is_some_and(|spec| refers(spec, field, &object["metadata"]["name"]))
}

/// Whether `value` refers to the object `name`, at any depth, in a field whose key begins with `prefix`. For example,
/// the prefix `secret` matches `secretKeyRef`.
fn refers(value: &Value, prefix: &str, name: &Value) -> bool {
    let mut fields = nested(value).filter_map(Value::as_object).flatten();
    fields.any(|(key, field)| key.starts_with(prefix) && (field == name || field["name"] == *name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn objects() -> Vec<Value> {
        let workload = |kind: &str, name: &str, image: &str, volume: Value| {
            let pod = json!({"containers": [{"image": image}], "volumes": [volume]});
            json!({"kind": kind, "metadata": {"name": name}, "spec": {"template": {"spec": pod}}})
        };
        let plain = |kind: &str, name: &str| json!({"kind": kind, "metadata": {"name": name}});
        vec![
            workload("Deployment", "web", "app", json!({"projected": {"sources": [{"configMap": {"name": "pages"}}]}})),
            workload("Job", "migrate", "app", json!({})),
            workload("StatefulSet", "db", "postgres", json!({"secret": {"secretName": "password"}})),
            workload("Deployment", "chart", "proxy", json!({})),
            plain("ConfigMap", "pages"),
            plain("ConfigMap", "flags"),
            plain("Secret", "password"),
            plain("NetworkPolicy", "deny"),
        ]
    }

    /// The contents of these objects, with a different digest for the setting, image or object named `changed`.
    fn contents(objects: &[Value], changed: &str) -> Contents {
        let digest = |name: &str| (name.to_owned(), (name == changed).to_string());
        let entry = |object: &Value| {
            let name = object["metadata"]["name"].as_str().unwrap();
            (name_of(object), Entry { digest: digest(name).1, ..Entry::new(object, name == "chart", name == "db") })
        };
        let images = ["app", "postgres", "proxy"].map(digest).into();
        Contents { fixed: vec![digest("the program")], images, objects: objects.iter().map(entry).collect() }
    }

    /// The names of what is deleted, applied and restarted.
    fn steps(after: &[Value], changed: &str) -> Result<[String; 3], String> {
        let changes = Changes::between(&contents(&objects(), ""), &contents(after, changed), after)?;
        let names =
            |all: Vec<Value>| all.iter().filter_map(|object| object["metadata"]["name"].as_str()).collect::<String>();
        Ok([changes.deleted, changes.applied, changes.restarted].map(names))
    }

    #[test]
    fn only_what_a_change_affects_is_rolled_out() {
        for (changed, expected) in [
            ("", ["", "", ""]),
            ("app", ["migrate", "migrate", "web"]),
            ("proxy", ["", "", "chart"]),
            ("web", ["web", "web", ""]),
            ("pages", ["", "pages", "web"]),
        ] {
            assert_eq!(steps(&objects(), changed).unwrap(), expected, "{changed}");
        }
    }

    #[test]
    fn pods_have_to_start_without_an_object_that_is_removed() {
        let mut after = objects();
        after.retain(|object| object["metadata"]["name"] != "pages");
        assert_eq!(steps(&after, "").unwrap(), ["pages", "", "web"]);
        after.retain(|object| object["metadata"]["name"] != "flags");
        assert!(steps(&after, "").unwrap_err().contains("which pods read it"));
    }

    #[test]
    fn a_migration_that_is_removed_takes_a_new_cluster() {
        let mut after = objects();
        after.retain(|object| object["metadata"]["name"] != "migrate");
        assert!(steps(&after, "").unwrap_err().contains("would stay"));
    }

    #[test]
    fn a_change_that_may_leave_the_old_version_in_effect_takes_a_new_cluster() {
        for (changed, expected) in [
            ("the program", "the program has changed"),
            ("postgres", "that store"),
            ("password", "that store"),
            ("chart", "Helm"),
            ("flags", "which pods read it"),
            ("deny", "running pods"),
        ] {
            let why = steps(&objects(), changed).unwrap_err();
            assert!(why.contains(expected), "{changed}: {why}");
        }
    }
}
