//! Finds pods that keep old settings: a release has changed a ConfigMap or Secret that the pods read, but has not
//! restarted the pods.

use super::configuration::Configuration;
use gauntlet_checks::releases::{KeptWorkload, KeyUse};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_manifests::list;
use kube::ResourceExt;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Parts of the annotations that ask a controller to restart a workload when its settings change.
const RELOADERS: [&str; 3] = ["reloader.stakater.com/", "wave.pusher.com/", "configmap.fabric8.io/"];

/// The use of a ConfigMap or Secret by a pod.
#[derive(Debug)]
struct Use<'a> {
    kind: &'static str,
    name: &'a str,
    /// The key that is used; `None` means all keys.
    key: Option<&'a str>,
    /// The keys that have no effect, because `env` overrides them.
    overridden: Vec<&'a str>,
    through: KeyUse,
}

impl Use<'_> {
    fn reads(&self, key: &str) -> bool {
        self.key.is_none_or(|used_key| used_key == key) && !self.overridden.contains(&key)
    }
}

/// Whether a pod of the workload from `before` still runs.
pub fn has_old_pod(workload: &WorkloadRef, before: &Snapshot, now: &Snapshot) -> bool {
    let mut staying = workload.pods(now).filter(|pod| pod.metadata.deletion_timestamp.is_none());
    staying.any(|pod| workload.pods(before).any(|old| old.uid() == pod.uid()))
}

/// Returns `None` if the workload keeps old pods on purpose, through its update strategy or the strategy's
/// `partition`.
pub fn kept_workload(workload: &WorkloadRef, before: &Configuration, now: &Configuration) -> Option<KeptWorkload> {
    let object = now.workload(workload);
    let is_manual = object["spec"]["updateStrategy"]["type"] == "OnDelete";
    if is_manual || !before.changed_template(now, workload).is_empty() {
        return None;
    }
    let mut stale: BTreeMap<(KeyUse, String), BTreeSet<String>> = BTreeMap::new();
    for used in uses(&object["spec"]["template"]["spec"]) {
        let Use { kind, name, through, .. } = used;
        let changed = before.changed_keys(now, [kind, &workload.namespace, name]);
        for changed in changed.into_iter().filter(|key| used.reads(key)) {
            stale.entry((through, format!("{kind} {name}"))).or_default().insert(changed);
        }
    }
    let WorkloadRef { kind, name, .. } = workload.clone();
    Some(KeptWorkload { kind, name, reloader: reloader(object), changed: Vec::from_iter(stale) })
}

fn reloader(workload: &Value) -> Option<String> {
    let places = [workload, &workload["spec"]["template"]].into_iter();
    let mut annotations = places.filter_map(|place| place["metadata"]["annotations"].as_object()).flatten();
    let found = annotations.find(|(key, value)| RELOADERS.iter().any(|part| key.contains(part)) && **value != "false");
    found.map(|(key, _)| key.clone())
}

fn uses(spec: &Value) -> Vec<Use<'_>> {
    let mut uses = Vec::new();
    for container in list(spec, "initContainers").chain(list(spec, "containers")) {
        for (kind, key_ref, object_ref) in
            [("ConfigMap", "configMapKeyRef", "configMapRef"), ("Secret", "secretKeyRef", "secretRef")]
        {
            let single = list(container, "env").map(|variable| (&variable["valueFrom"][key_ref], vec![]));
            let whole = list(container, "envFrom").map(|import| (&import[object_ref], overridden(container, import)));
            for (source, overridden) in single.chain(whole) {
                let key = source["key"].as_str();
                let through = KeyUse::Variable;
                uses.extend(source["name"].as_str().map(|name| Use { kind, name, key, overridden, through }));
            }
        }
    }
    for volume in list(spec, "volumes") {
        for (through, path) in mounts(spec, volume) {
            for part in list(&volume["projected"], "sources").chain([volume]) {
                for (kind, source) in [("ConfigMap", &part["configMap"]), ("Secret", &part["secret"])] {
                    let Some(name) = source["name"].as_str().or(source["secretName"].as_str()) else { continue };
                    let of_key = |key| Use { kind, name, key, overridden: vec![], through };
                    uses.extend(keys_at(source, path).into_iter().map(of_key));
                }
            }
        }
    }
    uses
}

/// The keys of an `envFrom` entry that have no effect, because `env` sets the same variables without referring to them.
fn overridden<'a>(container: &'a Value, import: &Value) -> Vec<&'a str> {
    let values = || list(container, "env").filter_map(|variable| variable["value"].as_str());
    let names = list(container, "env").filter_map(|variable| variable["name"].as_str());
    let overriding_names = names.filter(|name| !values().any(|value| value.contains(&format!("$({name})"))));
    overriding_names.filter_map(|name| name.strip_prefix(import["prefix"].as_str().unwrap_or_default())).collect()
}

/// The mounts of a volume through which a pod may not see a changed file, each with its `subPath`.
fn mounts<'a>(spec: &'a Value, volume: &Value) -> Vec<(KeyUse, Option<&'a str>)> {
    let mut found = Vec::new();
    let mut running_readers = 0;
    let mut is_read_at_start = false;
    let init_containers =
        list(spec, "initContainers").map(|container| (container, container["restartPolicy"] == "Always"));
    for (container, keeps_running) in init_containers.chain(list(spec, "containers").map(|container| (container, true)))
    {
        for mount in list(container, "volumeMounts").filter(|mount| mount["name"] == volume["name"]) {
            match mount["subPath"].as_str() {
                Some(path) => found.push((KeyUse::SubPath, Some(path))),
                None if keeps_running => running_readers += 1,
                None => is_read_at_start = true,
            }
        }
    }
    match running_readers {
        0 if is_read_at_start => found.push((KeyUse::InitContainer, None)),
        1 => found.push((KeyUse::Volume, None)),
        // If several running containers mount the volume, one is usually a sidecar that watches the files and makes the
        // application reload them.
        _ => {}
    }
    found
}

/// The keys whose files are at or below `path` in the volume. A `path` of `None` is the volume's root. In the result,
/// `None` stands for all keys.
fn keys_at<'a>(source: &'a Value, path: Option<&'a str>) -> Vec<Option<&'a str>> {
    if source["items"].is_null() {
        return vec![path];
    }
    let is_there = |file: &str| path.is_none_or(|path| std::path::Path::new(file).starts_with(path));
    list(source, "items")
        .filter(|item| item["path"].as_str().is_some_and(is_there))
        .map(|item| item["key"].as_str())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome::{self, Failed, Passed, Skipped, Warning};
    use serde_json::json;

    /// The outcome if the key `a` of the ConfigMap `web` changes, and its key `b` does not.
    fn outcome(template: &Value) -> Outcome {
        let [before, now] = ["old", "new"].map(|value| {
            let objects = [
                ("ConfigMap", json!({"data": {"a": value, "b": ""}})),
                ("Deployment", json!({"spec": {"template": template}})),
            ];
            Configuration(objects.map(|(kind, object)| ([kind, "shop", "web"].map(str::to_owned), object)).into())
        });
        let check = gauntlet_recording::Check::new("release.upgrade", "settings", "upgrades");
        let workloads = Vec::from_iter(kept_workload(&WorkloadRef::new("Deployment", "shop", "web"), &before, &now));
        gauntlet_checks::releases::KeptPods { check, workloads }.check()[0].outcome
    }

    #[test]
    fn a_change_is_missed_by_pods_that_read_its_key_once() {
        let variable = |key| json!({"env": [{"valueFrom": {"configMapKeyRef": {"name": "web", "key": key}}}]});
        let mount = |name: &str, path: Option<&str>| json!({"volumeMounts": [{"name": name, "subPath": path}]});
        let overriding = |prefix: &str, value: &str| {
            let imports = json!([{"prefix": prefix, "configMapRef": {"name": "web"}}]);
            json!({"envFrom": imports, "env": [{"name": "a", "value": value}]})
        };
        let renamed = json!({"configMap": {"name": "web", "items": [{"key": "a", "path": "etc/x"}]}});
        let volumes = json!([
            {"name": "all", "configMap": {"name": "web"}},
            {"name": "some", "projected": {"sources": [renamed]}},
        ]);
        for (mut spec, expected) in [
            (json!({"containers": [variable("a")]}), Failed),
            (json!({"containers": [variable("b")]}), Passed),
            (json!({"containers": [{"envFrom": [{"configMapRef": {"name": "web"}}]}]}), Failed),
            (json!({"containers": [{"envFrom": [{"secretRef": {"name": "web"}}]}]}), Passed),
            (json!({"containers": [overriding("", "fixed")]}), Passed),
            (json!({"containers": [overriding("", "$(a)/more")]}), Failed),
            (json!({"containers": [overriding("WEB_", "fixed")]}), Failed),
            (json!({"containers": [mount("all", Some("a"))]}), Failed),
            (json!({"containers": [mount("all", Some("b"))]}), Passed),
            (json!({"containers": [mount("some", Some("etc"))]}), Failed),
            (json!({"containers": [mount("some", Some("a"))]}), Passed),
            (json!({"initContainers": [mount("all", None)]}), Failed),
            (json!({"containers": [mount("all", None)]}), Warning),
            (json!({"containers": [mount("all", None), mount("all", None)]}), Passed),
        ] {
            spec["volumes"] = volumes.clone();
            assert_eq!(outcome(&json!({"spec": spec})), expected, "{spec}");
        }
    }

    #[test]
    fn a_restart_that_is_left_to_a_controller_is_not_judged() {
        let spec = json!({"containers": [{"envFrom": [{"configMapRef": {"name": "web"}}]}]});
        for (value, expected) in [("true", Skipped), ("false", Failed)] {
            let metadata = json!({"annotations": {"reloader.stakater.com/auto": value}});
            assert_eq!(outcome(&json!({"metadata": metadata, "spec": spec})), expected);
        }
    }
}
