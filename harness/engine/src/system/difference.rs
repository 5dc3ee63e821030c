//! What differs between the previous release and the one under test, as the user gave them.

use super::System;
use crate::updates;
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::images;
use gauntlet_model::contract::workload::ImageSource;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Labels that only name the release. On an object itself, unlike on its pod template, they change nothing that runs.
const VERSION_LABELS: [&str; 3] = ["helm.sh/chart", "app.kubernetes.io/version", "chart"];

/// A field of a release: the name of its object, and its JSON pointer.
pub type Field = (String, String);

/// The changes that an upgrade makes. Values other than images are never named: they may be secret.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Difference {
    /// Each as `OLD to NEW`.
    pub images: Vec<String>,
    /// The objects that are new, removed, or changed in more than their images.
    pub objects: Vec<String>,
}

impl Difference {
    pub(crate) fn between(previous: &System, next: &System) -> Self {
        let of_charts = previous.charts().into_iter().flat_map(|chart| &chart.objects);
        let of_applications =
            previous.known_objects().iter().filter(|old| updates::is_pruned(old, &previous.inputs, &next.inputs));
        let pruned: BTreeSet<String> = of_charts.chain(of_applications).map(name_of).collect();
        let is_pruned = |object: &String| pruned.contains(object);
        Self::new(&as_run(previous), &as_run(next), &previous.random_fields, is_pruned)
    }

    /// `random` are fields that differ whenever the release is rendered. A removed object counts if it `is_pruned`.
    fn new(old: &[Value], new: &[Value], random: &BTreeSet<Field>, is_pruned: impl Fn(&String) -> bool) -> Self {
        let [old_names, new_names] = [old, new].map(|objects| BTreeSet::from_iter(objects.iter().map(name_of)));
        let [old, new] = [old, new].map(fields);
        let mut images = BTreeSet::new();
        let mut objects = BTreeSet::new();
        for field in changed(&old, &new).difference(random) {
            let (object, pointer) = field;
            if pointer.strip_prefix("/metadata/labels/").is_some_and(|label| VERSION_LABELS.contains(&label)) {
                continue;
            }
            let texts = old.get(field).and_then(|old| old.as_str()).zip(new.get(field).and_then(|new| new.as_str()));
            if let Some((old, new)) = texts.filter(|_| is_image(pointer)) {
                images.insert(format!("{old} to {new}"));
            } else if !old_names.contains(object) {
                objects.insert(format!("{object} (new)"));
            } else if new_names.contains(object) {
                objects.insert(object.clone());
            } else if is_pruned(object) {
                objects.insert(format!("{object} (removed)"));
            }
        }
        Self { images: images.into_iter().collect(), objects: objects.into_iter().collect() }
    }

    pub fn is_empty(&self) -> bool {
        self.images.is_empty() && self.objects.is_empty()
    }
}

/// A system's objects, with the images that `--image` and the contract put in place of theirs.
fn as_run(system: &System) -> Vec<Value> {
    let mut replacements = system.contract.images.clone();
    replacements.retain(|image| matches!(image.runs, ImageSource::Image(_)));
    let given = system.given.as_deref().unwrap_or_else(|| system.known_objects());
    images::listening([given, &system.later_hooks()].concat(), &replacements)
}

/// The fields that have different values in two renderings.
pub fn changed_fields(one: &[Value], other: &[Value]) -> BTreeSet<Field> {
    changed(&fields(one), &fields(other))
}

/// The images that objects name, in containers and in custom resources.
pub fn images_of(objects: &[Value]) -> BTreeMap<Field, String> {
    let named = fields(objects).into_iter().filter(|((_, pointer), _)| is_image(pointer));
    named.filter_map(|(field, value)| Some((field, value.as_str()?.to_owned()))).collect()
}

fn is_image(pointer: &str) -> bool {
    pointer.starts_with("/spec/") && (pointer.ends_with("/image") || pointer.ends_with("/imageName"))
}

fn changed(old: &BTreeMap<Field, &Value>, new: &BTreeMap<Field, &Value>) -> BTreeSet<Field> {
    old.keys().chain(new.keys()).filter(|field| old.get(field) != new.get(field)).cloned().collect()
}

/// The strings, numbers and booleans of objects.
fn fields(objects: &[Value]) -> BTreeMap<Field, &Value> {
    let mut found = BTreeMap::new();
    for object in objects {
        let name = name_of(object);
        let mut unvisited = vec![(String::new(), object)];
        while let Some((pointer, value)) = unvisited.pop() {
            match value {
                Value::Null => {}
                Value::Object(map) => {
                    unvisited.extend(map.iter().map(|(key, inner)| (format!("{pointer}/{key}"), inner)))
                }
                Value::Array(items) => {
                    unvisited.extend(items.iter().enumerate().map(|(at, inner)| (format!("{pointer}/{at}"), inner)));
                }
                _ => drop(found.insert((name.clone(), pointer), value)),
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn job(name: &str, image: &str, token: &str) -> Value {
        json!({"kind": "Job", "metadata": {"name": name}, "spec": {"image": image, "token": token}})
    }

    #[test]
    fn images_are_named_and_other_values_are_not() {
        let old = [job("migrate", "shop:1", "a"), job("seed", "shop:1", "a"), job("purge", "shop:1", "a")];
        let new = [job("migrate", "shop:2", "a"), job("seed", "shop:1", "b"), job("warm", "shop:2", "a")];
        let difference = Difference::new(&old, &new, &BTreeSet::new(), |_| true);
        assert_eq!(difference.images, ["shop:1 to shop:2"]);
        assert_eq!(difference.objects, ["Job purge (removed)", "Job seed", "Job warm (new)"]);
    }

    #[test]
    fn a_new_version_label_is_a_difference_only_if_it_replaces_pods() {
        let web = |own: &str, of_pods: &str| {
            let template = json!({"metadata": {"labels": {"helm.sh/chart": of_pods}}});
            let metadata = json!({"name": "web", "labels": {"helm.sh/chart": own}});
            [json!({"kind": "Deployment", "metadata": metadata, "spec": {"template": template}})]
        };
        for (new, is_empty) in [(web("2", "1"), true), (web("2", "2"), false)] {
            assert_eq!(Difference::new(&web("1", "1"), &new, &BTreeSet::new(), |_| true).is_empty(), is_empty);
        }
    }

    #[test]
    fn random_values_and_objects_that_stay_behind_are_no_difference() {
        let rendered = |token| [job("seed", "shop:1", token), job("purge", "shop:1", "")];
        let random = changed_fields(&rendered("a"), &rendered("b"));
        assert!(Difference::new(&rendered("a"), &rendered("c")[..1], &random, |_| false).is_empty());
    }
}
