//! Builds the entries of a contract's `workloads` list from the manifests.

use super::row::Row;
use super::stores::candidate;
use crate::contract::section::Section;
use crate::contract::workload::{WorkloadEntry, WorkloadKind};
use gauntlet_findings::problem::Problem;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::yaml::Document;
use gauntlet_manifests::{Manifest, Manifests, stores};
use serde_json::{Value, json};

const SCALED_COMMENT: &str = "The autoscaler's minimum replica count.";

/// The workload's entry, with enough for scenarios to find its pods. If `needs_connection_fields` is set or the
/// workload is a store, the entry also has its ports and its Service.
pub fn row<'a>(
    workload: &Workload<'a>,
    manifests: &Manifests<'a>,
    needs_connection_fields: bool,
    sections: &[Section],
) -> Row {
    let server = candidate(manifests, workload, sections).map(|store| Value::from(store.inferred.container));
    let store =
        server.as_ref().or_else(|| stores::recognise(manifests, workload).map(|found| &found.container["name"]));
    let row = basic_row(workload, store);
    if needs_connection_fields || store.is_some() { with_connection_fields(row, workload, manifests) } else { row }
}

/// The entry of a workload that exists in the cluster but not in the manifests.
///
/// # Errors
/// A contract cannot have such an entry.
pub fn unlisted_entry<'a>(
    workload: &Workload<'a>,
    manifests: &Manifests<'a>,
    sections: &[Section],
) -> Result<WorkloadEntry, Box<Problem>> {
    // A contract cannot have the kind `Pod`, so a bare pod's entry is parsed as a StatefulSet.
    let is_pod = workload.kind == "Pod";
    let mut entry_json = row(workload, manifests, true, sections).into_value();
    entry_json["kind"] = if is_pod { "StatefulSet" } else { workload.kind }.into();
    let text = entry_json.to_string();
    let entry: WorkloadEntry = Document::parse(workload.name, &text)?.read()?;
    let kind = if is_pod { WorkloadKind::Pod } else { entry.kind };
    Ok(WorkloadEntry { kind, labels: manifests.stable_labels(workload), is_unlisted: true, ..entry })
}

/// The basic fields of an entry. `store` is the name of the container that runs a store, if any.
fn basic_row(workload: &Workload<'_>, store: Option<&Value>) -> Row {
    let main = store.unwrap_or(&workload.spec()["containers"][0]["name"]);
    // By default, commands in a store's pod run in the container named after the workload.
    let names_container = workload.containers().nth(1).is_some() || store.is_some_and(|name| name != workload.name);
    let replicas = workload.replicas();
    let is_scaled = workload.replicas() != workload.stated_replicas();
    Row::new(workload.manifest.origin())
        .with_question(is_scaled.then_some(SCALED_COMMENT))
        .with("name", workload.name)
        .with("kind", workload.kind)
        .with("namespace", workload.namespace)
        .with("labels", json!(workload.labels()))
        .with("container", if names_container { main.clone() } else { Value::Null })
        .with("replicas", (replicas != 1).then_some(replicas))
}

fn with_connection_fields<'a>(row: Row, workload: &Workload<'a>, manifests: &Manifests<'a>) -> Row {
    let ports = manifests.ports(workload).into_iter().map(|(name, port)| json!({"name": name, "port": port}));
    let ports: Vec<Value> = ports.collect();
    row.with("ports", if ports.is_empty() { Value::Null } else { ports.into() })
        .with("service", manifests.services(workload).next().map(Manifest::name))
}
