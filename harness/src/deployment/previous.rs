//! Manifests that `--from` names for a system with a contract. They are deployed with its stand-ins and prerequisites,
//! so that the two releases differ only where their manifests do.

use super::revision::Checkout;
use super::{ensure_renderer, manifests, overlay};
use gauntlet_cluster::chart::{Settings, is_chart};
use gauntlet_cluster::overlay;
use gauntlet_cluster::startup::{WorkloadRef, workloads};
use gauntlet_core::error::WithContext;
use gauntlet_core::{Contract, Error};
use gauntlet_engine::system::System;
use serde_json::Value;
use std::path::Path;
use std::sync::Arc;

/// The system with the manifests at `path` in place of its overlay. A chart gets the values of that overlay, as the
/// `checkout` has them.
///
/// # Errors
/// The manifests cannot be read, or are empty.
pub async fn by_contract(
    path: &Path,
    checkout: Option<&Checkout>,
    system: &System,
    no_install: bool,
) -> Result<System, Error> {
    let from = path.display();
    let overlay = overlay(&system.contract, Some(&system.overlay))?.overlay;
    ensure_renderer(path, no_install).await?;
    let here = std::env::current_dir().with_context(|| "cannot find the current directory")?;
    let values = if is_chart(path) { overlay::values(&system.folder, overlay)? } else { vec![] };
    let values =
        values.iter().map(|file| checkout.map_or_else(|| file.clone(), |it| it.version_or_current(file))).collect();
    let namespace = overlay.namespace.as_ref().map(|it| it.as_str());
    let restrictor = system.restrictor_of_overlay();
    let read = manifests::read(path, &here, &Settings { values, ..Settings::default() }, namespace, restrictor).await?;
    if read.manifests.is_empty() {
        return Err(Error::input(format!("{from} has no Kubernetes objects")));
    }
    let old: Vec<Value> = read.manifests.into_iter().map(|manifest| manifest.object).collect();
    let contract = contract_before(&system.contract, &old, &system.render().await?.objects);
    let mut previous = system.at_overlay(&system.overlay).with_objects(old, read.by);
    previous.contract = Arc::new(contract);
    Ok(previous)
}

/// The contract without the workloads that only the `new` manifests have.
fn contract_before(contract: &Contract, old: &[Value], new: &[Value]) -> Contract {
    let old = workloads(old);
    let new = workloads(new);
    let mut before = contract.clone();
    before.workloads.retain(|it| {
        let place = (it.kind.as_str(), it.namespace.as_str(), it.name.as_str());
        let is_it = |found: &WorkloadRef| (found.kind.as_str(), found.namespace.as_str(), found.name.as_str()) == place;
        old.iter().any(is_it) || !new.iter().any(is_it)
    });
    before
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::contract::workload::ImageSource;
    use serde_json::json;

    const SHOP: &str = "
name: shop
title: A shop
document: none
overlays: {production: {path: deploy, default: true}}
promises: []
prerequisites: {namespaces: [shop]}
images: [{name: shop/web, runs: {listener: [80]}}]
workloads:
  - {name: web, kind: Deployment, namespace: shop, labels: {app: web}}
  - {name: search, kind: Deployment, namespace: shop, labels: {app: search}}
  - {name: made-by-an-operator, kind: StatefulSet, namespace: shop, labels: {app: db}}
";

    #[test]
    fn the_previous_release_has_the_stand_ins_of_the_contract_and_no_workload_that_is_new() {
        let deployment = |name| json!({"kind": "Deployment", "metadata": {"namespace": "shop", "name": name}});
        let old = [deployment("web"), deployment("legacy")];
        let new = [deployment("web"), deployment("search")];
        let contract = Contract::parse("system.yaml", SHOP).unwrap();
        let before = contract_before(&contract, &old, &new);
        let names: Vec<&str> = before.workloads.iter().map(|workload| workload.name.as_str()).collect();
        assert_eq!(names, ["web", "made-by-an-operator"]);
        let runs: Vec<ImageSource> = before.images.into_iter().map(|image| image.runs).collect();
        assert_eq!(runs, [ImageSource::Listener(vec![80])]);
    }
}
