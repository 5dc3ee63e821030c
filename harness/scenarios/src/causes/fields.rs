//! Locates fields of manifests, by value or by container.

use gauntlet_manifests::field::Field;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, list};
use gauntlet_recording::cause::Cause;
use serde_json::Value;

/// Finds the first field whose value, as text, satisfies `accepts`. Does not search `metadata`, `kind` or labels.
pub(super) fn with_value(manifest: &Manifest, accepts: &dyn Fn(&str) -> bool) -> Option<Field> {
    let fields = manifest.object.as_object()?.iter().filter(|(key, _)| !["metadata", "kind"].contains(&key.as_str()));
    let (path, value) = fields.into_iter().find_map(|(key, value)| find(key.clone(), value, accepts))?;
    // Drop the path to the pod's spec, which tells the reader nothing.
    let path = path.rsplit_once("template.spec.").map_or(path.as_str(), |(_, inside)| inside);
    Some(Field::new(manifest, path).with_value(value))
}

/// For each of the workloads that has a field with exactly this value, a cause at that field.
pub(super) fn references_to(workloads: &[Workload<'_>], name: &str) -> Vec<Cause> {
    let fields = workloads.iter().filter_map(|workload| with_value(workload.manifest, &|value| value == name));
    fields.map(Cause::at).collect()
}

fn find<'a>(path: String, value: &'a Value, accepts: &dyn Fn(&str) -> bool) -> Option<(String, &'a Value)> {
    match value {
        Value::Object(fields) => {
            let mut others = fields.iter().filter(|(key, _)| !["labels", "matchLabels"].contains(&key.as_str()));
            others.find_map(|(key, field)| find(format!("{path}.{key}"), field, accepts))
        }
        Value::Array(items) => items.iter().enumerate().find_map(|(at, item)| {
            let name = item["name"].as_str().filter(|name| !name.contains('.')).map_or(at.to_string(), str::to_owned);
            find(format!("{path}[{name}]"), item, accepts)
        }),
        Value::String(text) => accepts(text).then_some((path, value)),
        Value::Number(number) => accepts(&number.to_string()).then_some((path, value)),
        _ => None,
    }
}

/// The field of the object's `spec` for the first of `keys` that is set. If none is set, uses the first key.
pub(super) fn spec_field(manifest: &Manifest, keys: &[&str]) -> Field {
    let spec = &manifest.object["spec"];
    let key = keys.iter().find(|key| !spec[**key].is_null()).or(keys.first()).copied().unwrap_or_default();
    Field::new(manifest, format!("spec.{key}")).with_value(&spec[key])
}

/// A field of a container. `path` has the field's keys, separated by dots.
pub(super) fn container_field(workload: &Workload<'_>, container: &Value, path: &str) -> Field {
    let is_init =
        list(workload.spec(), "initContainers").any(|init_container| init_container["name"] == container["name"]);
    let list_name = if is_init { "initContainers" } else { "containers" };
    let name = container["name"].as_str().unwrap_or_default();
    let value = path.split('.').fold(container, |value, key| &value[key]);
    Field::new(workload.manifest, format!("{list_name}[{name}].{path}")).with_value(value)
}

/// The container's innermost volume mount that contains this path.
pub(super) fn mount_of<'a>(container: &'a Value, path: &str) -> Option<&'a Value> {
    let mount_path = |mount: &'a Value| mount["mountPath"].as_str().unwrap_or_default();
    let covering =
        list(container, "volumeMounts").filter(|mount| std::path::Path::new(path).starts_with(mount_path(mount)));
    covering.max_by_key(|mount| mount_path(mount).len())
}

/// Whether the data on a volume survives the deletion of its pod, as it does on a PVC or a `hostPath` volume.
pub(super) fn outlasts_pod(workload: &Workload<'_>, volume: &Value) -> bool {
    let pod_volume = list(workload.spec(), "volumes").find(|declared| declared["name"] == *volume);
    // In a StatefulSet, an entry of `volumeClaimTemplates` overrides a pod volume of the same name.
    list(&workload.manifest.object["spec"], "volumeClaimTemplates")
        .any(|template| template["metadata"]["name"] == *volume)
        || pod_volume.is_some_and(|declared| {
            ["emptyDir", "ephemeral", "configMap", "secret", "projected"].iter().all(|key| declared[*key].is_null())
        })
}
