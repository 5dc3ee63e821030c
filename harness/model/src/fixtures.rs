//! Objects and models for tests.

use crate::Contract;
use crate::proposal::Model;
use gauntlet_manifests::{Manifest, built_in_kinds, yaml};
use serde_json::{Value, json};

pub fn parsed(text: &str) -> Vec<Manifest> {
    let manifest = |object| Manifest { object, file: "deploy/all.yaml".to_owned() };
    yaml::parse_all("all.yaml", text).unwrap().into_iter().map(manifest).collect()
}

/// An object in the default namespace, with the `apiVersion` of its kind.
pub fn object(kind: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": api_version(kind), "kind": kind, "metadata": {"name": name}, "spec": spec})
}

/// A workload whose pods have this spec, and its name as their label `app`.
pub fn workload(kind: &str, name: &str, pod: Value) -> Value {
    object(kind, name, json!({"template": {"metadata": {"labels": {"app": name}}, "spec": pod}}))
}

pub fn api_version(kind: &str) -> &'static str {
    built_in_kinds::all().iter().rfind(|known| known.name == kind).map_or("v1", |known| known.api_version)
}

/// The model of these manifests on a simulated cluster, with a contract that has these entries.
pub fn model(entries: &str, text: &str) -> Model {
    let contract = Contract::parse("system.yaml", &format!("overlays: {{live: {{path: a}}}}\n{entries}")).unwrap();
    Model::new(contract.for_overlay(None).unwrap(), &parsed(text), true, &[]).unwrap()
}
