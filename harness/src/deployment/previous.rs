//! Loads the previous release that `--from` names. It uses the stubs and prerequisites of the new release's contract,
//! so that the two releases differ only in their manifests.

use super::revision::Checkout;
use super::{ensure_renderer, inputs, is_found, overlay, overlays};
use crate::cli::RunArgs;
use gauntlet_cluster::chart::{Settings, is_chart, is_remote};
use gauntlet_cluster::startup::{WorkloadRef, workloads};
use gauntlet_core::{Contract, Error, suggest};
use gauntlet_engine::system::System;
use serde_json::Value;
use std::path::Path;
use std::sync::Arc;

/// Loads `from`, which is another overlay of the same contract, other manifests, another version of a chart, or a git
/// revision.
pub async fn load(from: &str, system: &System, arguments: &RunArgs) -> Result<System, Error> {
    let has_contract = system.contract.is_written();
    let settings =
        |version: Option<&str>| Settings { version: version.map(str::to_owned), ..arguments.chart.settings() };
    if has_contract && system.contract.overlays.contains_key(from) {
        overlays::renderable(system.at_overlay(from), arguments.no_install).await
    } else if has_contract && is_found(from) {
        load_with_contract(Path::new(from), None, system, arguments.no_install).await
    } else if is_found(from) {
        inputs::load(&[from.to_owned()], &settings(None), arguments).await
    } else if arguments.deployments.iter().filter(|path| is_remote(Path::new(path))).count() == 1 {
        inputs::load(&arguments.deployments, &settings(Some(from)), arguments).await
    } else {
        at_revision(from, system, arguments).await
    }
}

/// Loads the same inputs and values files from a git revision.
async fn at_revision(from: &str, system: &System, arguments: &RunArgs) -> Result<System, Error> {
    let path = system.directory.join(&overlay(&system.contract, Some(&system.overlay))?.overlay.path.value);
    let checkout = Checkout::create(from, &path)?.map_err(|why| {
        let overlays = system.contract.overlays.keys().map(String::as_str).filter(|_| system.contract.is_written());
        let error = Error::input(format!("--from: `{from}` is not a directory, a file, an overlay or a git revision"));
        suggest::sentence(from, overlays).into_iter().fold(error, Error::hint).hint(why)
    })?;
    let old = checkout.version_of(&path)?;
    let previous = if system.contract.is_written() {
        load_with_contract(&old, Some(&checkout), system, arguments.no_install).await
    } else {
        let inputs = arguments.deployments.iter().map(|input| checkout.version_or_current(Path::new(input)));
        let inputs: Vec<String> = inputs.map(|input| input.display().to_string()).collect();
        let values = arguments.chart.values.iter().map(|file| checkout.version_or_current(file)).collect();
        inputs::load(&inputs, &Settings { values, ..arguments.chart.settings() }, arguments).await
    };
    let mut previous = previous.map_err(|error| error.doing(format!("--from: cannot read the revision {from}")))?;
    // Loading may have recorded the repository's `HEAD`, which is the commit of the new release, not of this one.
    previous.commit = None;
    Ok(previous)
}

/// Returns the system with the manifests at `path` in place of its overlay. If `path` is a chart, it is rendered with
/// the overlay's values files. With a `checkout`, these files are taken from that revision.
async fn load_with_contract(
    path: &Path,
    checkout: Option<&Checkout>,
    system: &System,
    no_install: bool,
) -> Result<System, Error> {
    ensure_renderer(path, no_install).await?;
    let mut settings = if is_chart(path) { overlays::settings(system)? } else { Settings::default() };
    if let Some(checkout) = checkout {
        settings.values = settings.values.iter().map(|file| checkout.version_or_current(file)).collect();
    }
    let read = overlays::read(system, path, &settings).await?;
    let old: Vec<Value> = read.manifests.into_iter().map(|manifest| manifest.object).collect();
    let mut previous = system.at_overlay(&system.overlay);
    previous.contract = Arc::new(contract_before(&previous.contract, &old, &system.render().await?.objects));
    Ok(previous.with_objects(old, read.by))
}

/// The contract without the workloads that only the `new` manifests have.
fn contract_before(contract: &Contract, old: &[Value], new: &[Value]) -> Contract {
    let old = workloads(old);
    let new = workloads(new);
    let mut before = contract.clone();
    before.workloads.retain(|workload| {
        let identity = (workload.kind.as_str(), workload.namespace.as_str(), workload.name.as_str());
        let is_same_workload =
            |found: &WorkloadRef| (found.kind.as_str(), found.namespace.as_str(), found.name.as_str()) == identity;
        old.iter().any(is_same_workload) || !new.iter().any(is_same_workload)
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
    fn the_previous_release_has_the_stubs_of_the_contract_and_no_workload_that_is_new() {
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
