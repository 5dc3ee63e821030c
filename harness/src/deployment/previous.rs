//! Loads the previous release that `--from` names. It uses the stubs and prerequisites of the new release's contract,
//! so that the two releases differ only in their manifests.

use super::given_values::{Given, GivenValues};
use super::revision::Checkout;
use super::{ensure_renderer, inputs, is_found, new_build, overlay, overlays};
use crate::cli::RunArgs;
use gauntlet_cluster::chart::{Settings, is_chart, is_remote};
use gauntlet_cluster::startup::{WorkloadRef, workloads};
use gauntlet_engine::system::System;
use gauntlet_engine::system::difference::{changed_fields, images_of};
use gauntlet_findings::{Error, Finding, findings, suggest};
use gauntlet_model::Contract;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

findings! {
    ValuesWithheld { keys: Vec<String> } = "values-withheld"
        => format!("the previous release keeps its own {}; --from-set gives it other values", keys.join(", "));
}

/// Where the manifests of the previous release are.
enum Source {
    /// Another overlay of the same contract.
    Overlay(String),
    /// Manifests that take the place of the contract's overlay.
    WithContract(PathBuf),
    Inputs(Vec<String>),
}

/// Loads `from`, which is another overlay of the same contract, other manifests, another version of a chart, or a git
/// revision. Also returns a remark on the values that were kept from it.
pub async fn load(from: &str, system: &System, arguments: &RunArgs) -> Result<(System, Option<Finding>), Error> {
    let has_contract = system.contract.is_written();
    let path = system.directory.join(&overlay(&system.contract, Some(&system.overlay))?.overlay.path.value);
    if has_contract && system.contract.overlays.contains_key(from) {
        let source = Source::Overlay(from.to_owned());
        return with_own_build(&source, arguments.chart.settings(), |_| None, system, arguments).await;
    }
    let settings = if has_contract { overlays::settings(system)? } else { arguments.chart.settings() };
    if is_found(from) {
        let source = if has_contract { Source::WithContract(from.into()) } else { Source::Inputs(vec![from.into()]) };
        let own_version = |file: &Path| counterpart(file, &path, Path::new(from));
        return with_own_build(&source, Settings { version: None, ..settings }, own_version, system, arguments).await;
    }
    if arguments.deployments.iter().filter(|path| is_remote(Path::new(path))).count() == 1 {
        let settings = Settings { version: Some(from.to_owned()), ..settings };
        return with_own_build(&Source::Inputs(arguments.deployments.clone()), settings, |_| None, system, arguments)
            .await;
    }
    let checkout = Checkout::create(from, &path)?.map_err(|why| {
        let overlays = system.contract.overlays.keys().map(String::as_str).filter(|_| has_contract);
        let error = Error::input(format!("--from: `{from}` is not a directory, a file, an overlay or a git revision"));
        suggest::sentence(from, overlays).into_iter().fold(error, Error::hint).hint(why)
    })?;
    let old = checkout.version_of(&path)?;
    let source = if has_contract {
        Source::WithContract(old)
    } else {
        let inputs = arguments.deployments.iter().map(|input| checkout.version_or_current(Path::new(input)));
        Source::Inputs(inputs.map(|input| input.display().to_string()).collect())
    };
    let own_version = |file: &Path| checkout.version_of(file).ok();
    let loaded = with_own_build(&source, settings, own_version, system, arguments).await;
    let (mut previous, remark) =
        loaded.map_err(|error| error.doing(format!("--from: cannot read the revision {from}")))?;
    // Loading may have recorded the repository's `HEAD`, which is the commit of the new release, not of this one.
    previous.commit = None;
    Ok((previous, remark))
}

/// For a file in the directory `new`, the file at the same place in the directory `old`, if that is another one.
fn counterpart(file: &Path, new: &Path, old: &Path) -> Option<PathBuf> {
    let file = file.canonicalize().ok()?;
    let found = old.join(file.strip_prefix(new.canonicalize().ok()?).ok()?);
    (found.canonicalize().ok()? != file).then_some(found)
}

/// Loads the previous release with the `settings` of the new one, except for the values that name the new build. A
/// values file is replaced by its `own_version`, if the previous release has one.
async fn with_own_build(
    source: &Source,
    mut settings: Settings,
    own_version: impl Fn(&Path) -> Option<PathBuf>,
    system: &System,
    arguments: &RunArgs,
) -> Result<(System, Option<Finding>), Error> {
    let own_files: Vec<Option<PathBuf>> = settings.values.iter().map(|file| own_version(file)).collect();
    for (file, own) in settings.values.iter_mut().zip(&own_files) {
        *file = own.clone().unwrap_or_else(|| file.clone());
    }
    let values = GivenValues::read(settings);
    let without = async |left_out: &[Given]| {
        let mut settings = values.without(left_out);
        settings.set.extend(arguments.from_set.iter().cloned());
        Box::pin(read(source, settings, system, arguments)).await
    };
    let first = without(&[]).await?;
    let objects = first.all_objects().await?;
    if first.charts().is_empty() {
        if !arguments.from_set.is_empty() {
            return Err(Error::input("--from-set is for Helm charts, and the previous release is not one"));
        }
        return Ok((first, None));
    }
    let given = values.all(|file| own_files[file].is_none());
    let images_without = async |left_out: &[Given]| Ok(images_of(&without(left_out).await?.all_objects().await?));
    let withheld = new_build::values(&given, &images_of(&objects), images_without).await?;
    let mut previous = if withheld.is_empty() { first } else { without(&withheld).await? };
    let again = without(&withheld).await?.all_objects().await?;
    previous.random_fields = changed_fields(&previous.all_objects().await?, &again);
    let keys: BTreeSet<String> = withheld.into_iter().map(|value| value.key).collect();
    Ok((previous, (!keys.is_empty()).then(|| ValuesWithheld { keys: keys.into_iter().collect() }.into())))
}

async fn read(source: &Source, settings: Settings, system: &System, arguments: &RunArgs) -> Result<System, Error> {
    match source {
        Source::Overlay(name) => {
            let mut previous = system.at_overlay(name);
            previous.chart_settings = settings;
            overlays::renderable(previous, arguments.no_install).await
        }
        Source::Inputs(paths) => inputs::load(paths, &settings, arguments).await,
        Source::WithContract(path) => {
            ensure_renderer(path, arguments.no_install).await?;
            let settings = if is_chart(path) { settings } else { Settings::default() };
            let read = overlays::read(system, path, &settings).await?;
            let old: Vec<Value> = read.manifests.into_iter().map(|manifest| manifest.object).collect();
            let mut previous = system.at_overlay(&system.overlay);
            previous.contract = Arc::new(contract_before(&previous.contract, &old, &system.render().await?.objects));
            Ok(previous.with_objects(old, read.by))
        }
    }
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
    use gauntlet_model::contract::workload::ImageSource;
    use serde_json::json;

    const SHOP: &str = "
name: shop
overlays: {production: {path: deploy, default: true}}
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
