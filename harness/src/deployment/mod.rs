//! Resolves what a run deploys: a bundled system, a folder with a contract, or manifests without one.
//!
//! - [`images`]: images and stand-ins that the command line chooses
//! - [`manifests`]: manifests as objects, each with its file
//! - [`namespace`]: advice on `--namespace` for objects that set none
//! - `previous`: manifests from before an upgrade, deployed by the contract of the new ones
//! - `requests`: the URLs of `--get`
//! - [`revision`]: the files of a git revision
//! - `sources`: the files that manifests are rendered from; [`kustomization`]: those of a kustomization

pub mod images;
pub mod kustomization;
pub mod manifests;
pub mod namespace;
mod previous;
mod requests;
pub mod revision;
mod sources;

use crate::cli::RunArgs;
use gauntlet_cluster::chart::{Settings, is_chart, is_remote};
use gauntlet_cluster::host;
use gauntlet_cluster::render::{Rendered, is_kustomization};
use gauntlet_core::accepted::Accepted;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::workload::WorkloadEntry;
use gauntlet_core::error::WithContext;
use gauntlet_core::manifests::apart;
use gauntlet_core::manifests::{Manifest, Manifests, lines};
use gauntlet_core::{Contract, Error, Finding, expectation, findings, suggest};
use gauntlet_engine::phases::Inputs;
use gauntlet_engine::system::System;
use gauntlet_proposal::{DefaultContract, Source, default_contract};
use gauntlet_systems as systems;
use manifests::{Read, STANDARD_INPUT};
use namespace::namespace_advice;
use revision::Checkout;
use scenarios::registry;
use std::path::Path;
use std::sync::Arc;

findings! {
    OtherNamespace { namespace: String } = "other-namespace"
        => format!("objects refer to others in another namespace: {}", namespace_advice(namespace));
    NodesNeeded { nodes: u8 } = "nodes-needed"
        => format!("its pods need {nodes} nodes to be restarted and drained; use --nodes to test with fewer");
}

/// Loads the deployment that the arguments select. `pulls_images` is whether the run's clusters have nodes of their
/// own, which pull images.
///
/// # Errors
/// The deployment does not exist or cannot be read.
pub async fn chosen(arguments: &RunArgs, pulls_images: bool) -> Result<System, Error> {
    let mut system = named(arguments, pulls_images).await?;
    system.is_strict = arguments.strict;
    system.errors_at_most = arguments.errors_at_most;
    system.has_selection = !arguments.only.is_empty();
    if let Some(from) = &arguments.from {
        let previous = previous(from, &system, arguments, pulls_images).await?;
        system.previous = Some(Arc::new(requests::with_urls(previous, &arguments.get)?));
    }
    check_tests(&system)?;
    requests::check(&system, &arguments.get).await?;
    let system = requests::with_urls(system, &arguments.get)?;
    let overlays = [Some(&system), system.previous.as_deref()].into_iter().flatten();
    let overlays = overlays.filter_map(|it| Some(it.folder.join(&it.deployment()?.overlay.path.value)));
    arguments.render.check(overlays.chain(system.mutant.clone()).chain(arguments.from.iter().map(Into::into)))?;
    Ok(system)
}

/// Checks that each name under `scenarios` of a test selects a scenario in which it can run.
fn check_tests(system: &System) -> Result<(), Error> {
    let infos = registry::all().into_iter().map(|scenario| scenario.info());
    let known: Vec<&str> = infos.filter(|info| info.may_inject_faults()).map(|info| info.name).collect();
    for test in &system.contract.tests {
        if let Some(part) = test.scenarios.iter().find(|part| !known.iter().any(|name| name.contains(part.as_str()))) {
            let test = test.name.as_str();
            let part = part.as_str();
            let error = Error::input(format!("the test {test}: no scenario with a fault has `{part}` in its name"));
            return Err(gauntlet_core::suggest::sentence(part, known.iter().copied())
                .into_iter()
                .fold(error, Error::hint));
        }
    }
    Ok(())
}

/// The system with the source overlay of its first migration as the previous release. Unchanged without a migration,
/// or with `--from`.
///
/// # Errors
/// That overlay, or what the steps apply, needs a program that is missing and cannot or must not be installed;
/// or it does not render.
pub async fn with_migration(mut system: System, no_install: bool) -> Result<System, Error> {
    let migration = system.deployment().and_then(|deployment| deployment.migrations().next());
    let Some(migration) = migration.filter(|_| system.previous.is_none()) else { return Ok(system) };
    let from = migration.from.as_str();
    for path in system.step_paths().into_iter().chain([overlay(&system.contract, Some(from))?.overlay.path.as_str()]) {
        ensure_renderer(&system.folder.join(path), no_install).await?;
    }
    let previous = system.at_overlay(from);
    previous.render().await?;
    (system.previous, system.is_previous_implied) = (Some(Arc::new(previous)), true);
    Ok(system)
}

/// The release that is deployed before: another overlay of the same contract, other manifests, or a git revision.
async fn previous(from: &str, system: &System, arguments: &RunArgs, pulls_images: bool) -> Result<System, Error> {
    let has_contract = !system.contract.promises.is_empty();
    let is_overlay = has_contract && system.contract.overlays.contains_key(from);
    let settings =
        |version: Option<&str>| Settings { version: version.map(str::to_owned), ..arguments.chart.settings() };
    let previous = match (is_overlay, is_found(from)) {
        (true, _) => system.at_overlay(from),
        (false, true) if has_contract => {
            previous::by_contract(Path::new(from), None, system, arguments.no_install).await?
        }
        (false, true) => without_contract(&[from.to_owned()], &settings(None), arguments, pulls_images).await?,
        (false, false) if arguments.deployments.iter().filter(|it| is_remote(Path::new(it))).count() == 1 => {
            without_contract(&arguments.deployments, &settings(Some(from)), arguments, pulls_images).await?
        }
        (false, false) => at_revision(from, system, arguments, pulls_images).await?,
    };
    previous.render().await?;
    Ok(previous)
}

/// The same inputs and files of values, as a git revision has them.
async fn at_revision(from: &str, system: &System, arguments: &RunArgs, pulls_images: bool) -> Result<System, Error> {
    let path = system.folder.join(&overlay(&system.contract, Some(&system.overlay))?.overlay.path.value);
    let checkout = Checkout::create(from, &path)?.map_err(|why| {
        let overlays = system.contract.overlays.keys().map(String::as_str).filter(|_| system.has_own_contract());
        let error = Error::input(format!("--from: `{from}` is not a folder, a file, an overlay or a git revision"));
        suggest::sentence(from, overlays).into_iter().fold(error, Error::hint).hint(why)
    })?;
    let old = checkout.version_of(&path)?;
    let previous = if system.has_own_contract() {
        previous::by_contract(&old, Some(&checkout), system, arguments.no_install).await
    } else {
        let inputs = arguments.deployments.iter().map(|input| checkout.version_or_current(Path::new(input)));
        let inputs: Vec<String> = inputs.map(|input| input.display().to_string()).collect();
        let values = arguments.chart.values.iter().map(|file| checkout.version_or_current(file)).collect();
        without_contract(&inputs, &Settings { values, ..arguments.chart.settings() }, arguments, pulls_images).await
    };
    previous.map_err(|error| error.doing(format!("--from: cannot read the revision {from}")))
}

fn is_found(input: &str) -> bool {
    Path::new(input).exists() || is_remote(Path::new(input))
}

async fn named(arguments: &RunArgs, pulls_images: bool) -> Result<System, Error> {
    let known = arguments.deployments.iter().find(|named| systems::is_known(named));
    let named = known.or(arguments.deployments.first()).unwrap_or(&arguments.system);
    if arguments.deployments.is_empty() || known.is_some() {
        if arguments.deployments.len() > 1 {
            return Err(Error::input(format!("{named} is a system with a contract, which is deployed alone"))
                .hint("add the other manifests to its overlay"));
        }
        if let Some(option) = arguments.chart.given() {
            return Err(Error::input(format!("{option} is for Helm charts, and {named} is a system with a contract")));
        }
        if arguments.namespace.is_some() {
            return Err(Error::input(format!(
                "--namespace is for manifests alone, and {named} has its namespaces in its contract"
            )));
        }
        return with_contract(named, arguments).await;
    }
    if let Some(named) = arguments.deployments.iter().find(|it| *it != STANDARD_INPUT && !is_found(it)) {
        return Err(unknown(named));
    }
    for (option, is_given) in [("--overlay", arguments.overlay.is_some()), ("--mutant", arguments.mutant.is_some())] {
        if is_given {
            return Err(Error::input(format!("{option} is for systems with a contract, and {named} has none"))
                .hint("name the folder of the overlay itself"));
        }
    }
    arguments.chart.check(&arguments.deployments)?;
    without_contract(&arguments.deployments, &arguments.chart.settings(), arguments, pulls_images).await
}

/// Failures that the command accepts, given as `PROMISE=REASON`.
///
/// # Errors
/// No promise or expectation has that id, or there is no reason.
pub fn accepted(contract: &Contract, given: &[String]) -> Result<Vec<Accepted>, Error> {
    let ids = contract.promises.iter().map(|promise| promise.id.as_str());
    let known: Vec<&str> = ids.chain(expectation::ALL.map(|expected| expected.id)).collect();
    let accepted = |text: &String| {
        let (id, reason) = text.split_once('=').unwrap_or((text, ""));
        if !known.contains(&id) {
            let error = Error::input(format!("--accept: no promise is called `{id}`"));
            return Err(suggest::sentence(id, known.iter().copied()).into_iter().fold(error, Error::hint));
        }
        if reason.trim().is_empty() {
            return Err(
                Error::input(format!("--accept {id}: a reason is required")).hint(format!("--accept '{id}=REASON'"))
            );
        }
        let promise = contract.promise_of(id);
        if promise != id {
            // It would accept everything else that the promise covers.
            return Err(Error::input(format!("--accept: `{id}` is judged as the promise `{promise}`"))
                .hint("accept that promise, or one check of it under `accepted` in the contract"));
        }
        Ok(Accepted {
            promise: id.to_owned(),
            check: None,
            subject: None,
            cause: None,
            reason: reason.to_owned(),
            link: None,
            until: None,
        })
    };
    given.iter().map(accepted).collect()
}

/// Validates the ids given to `--disable`.
///
/// # Errors
/// An id is not an expectation, or a promise of the contract covers it.
pub fn check_disabled(contract: &Contract, given: &[String]) -> Result<(), Error> {
    for id in given {
        check_expectation(id)?;
        let promise = contract.promise_of(id);
        if promise != id {
            return Err(Error::input(format!("--disable: `{id}` is promised by the contract, as `{promise}`"))
                .hint("take that promise out of the contract, or accept its failures with --accept"));
        }
    }
    Ok(())
}

/// Validates one id given to `--disable`.
///
/// # Errors
/// The id is not an expectation.
pub fn check_expectation(id: &str) -> Result<(), Error> {
    let known = expectation::ALL.map(|expected| expected.id);
    if known.contains(&id) {
        return Ok(());
    }
    let error = Error::input(format!("--disable: `{id}` is not expected of every deployment"));
    Err(suggest::sentence(id, known).into_iter().fold(error, Error::hint))
}

async fn with_contract(name: &str, arguments: &RunArgs) -> Result<System, Error> {
    let found = systems::load(name, &scenarios::registry::sections())?;
    let mutant = arguments.mutant.as_deref().map(|id| systems::mutant(&found.folder, id)).transpose()?;
    let of_mutant = mutant.as_ref().and_then(|mutant| mutant.overlay.as_deref());
    let deployment = overlay(&found.contract, arguments.overlay.as_deref().or(of_mutant))?;
    // Mutants have no rendered copies.
    if let Some(mutant) = &mutant {
        ensure_renderer(&mutant.folder, arguments.no_install).await?;
    }
    if deployment.overlay.rendered.is_none() {
        ensure_renderer(&found.folder.join(&deployment.overlay.path.value), arguments.no_install).await?;
    } else if deployment.overlay.has_chart
        && mutant.is_none()
        && let Err(error) = host::ensure_helm(arguments.no_install).await
    {
        gauntlet_cluster::notice::notice(format!(
            "the rendered copy is applied in place of the chart: {}",
            error.message
        ));
    }
    let overlay = deployment.overlay_name.to_owned();
    let mut system = System::new(found.contract, found.folder, overlay, mutant.map(|mutant| mutant.folder));
    system.restrictor = arguments.render.restrictor();
    system.commit = revision::head(Path::new(name));
    system.sources = sources_of_overlay(&system).await?.into();
    let unlisted = workloads_of_manifests(&system).await?;
    Arc::make_mut(&mut system.contract).workloads.extend(unlisted);
    Ok(system)
}

async fn sources_of_overlay(system: &System) -> Result<Vec<lines::Source>, Error> {
    let overlay = overlay(&system.contract, Some(&system.overlay))?.overlay;
    let path = system.mutant.clone().unwrap_or_else(|| system.folder.join(&overlay.path.value));
    let mut known = vec![];
    // Only Helm knows which template an object comes from. If the chart does not render, the run says so.
    if is_chart(&path)
        && let Ok(values) = gauntlet_cluster::overlay::values(&system.folder, overlay)
        && let Ok(here) = std::env::current_dir()
    {
        let settings = Settings { values, ..Settings::default() };
        let namespace = overlay.namespace.as_ref().map(|it| it.as_str());
        known = manifests::read(&path, &here, &settings, namespace, system.restrictor)
            .await
            .map_or(vec![], |read| read.manifests);
    }
    Ok(sources::from_inputs(&[path], &known))
}

/// The unlisted workloads of an overlay for which the contract lists none with long-running pods.
/// Without them, the scenarios that disturb pods would be skipped.
async fn workloads_of_manifests(system: &System) -> Result<Vec<WorkloadEntry>, Error> {
    let listed = overlay(&system.contract, Some(&system.overlay))?;
    if listed.workloads().any(|workload| workload.kind.is_serving()) {
        return Ok(vec![]);
    }
    let manifests = Manifest::rendered(&system.render().await?.objects);
    let name = system.contract.name.as_str();
    let overlay = system.overlay.as_str();
    let source = Source { name, overlay, path: overlay, values: &[], definitions: "", restrictor: system.restrictor };
    let all = contract_of(source, &manifests, false)?.contract.workloads.into_iter();
    let unlisted = all.filter(|workload| listed.workload(&workload.name).is_none());
    Ok(unlisted.map(|workload| WorkloadEntry { is_unlisted: true, ..workload }).collect())
}

fn contract_of(source: Source<'_>, manifests: &[Manifest], is_simulated: bool) -> Result<DefaultContract, Error> {
    default_contract(source, manifests, is_simulated, &registry::sections())
        .map_err(|problems| Error::input(format!("these manifests cannot be used:\n{problems}")))
}

/// The overlay of that name, or the default one.
///
/// # Errors
/// There is no such overlay.
pub fn overlay<'a>(contract: &'a Contract, name: Option<&str>) -> Result<Deployment<'a>, Error> {
    contract.deployment(name).ok_or_else(|| {
        let name = name.unwrap_or("default");
        let error = Error::input(format!("{} has no overlay called `{name}`", contract.name.value));
        let known = contract.overlays.keys().map(String::as_str);
        suggest::sentence(name, known).into_iter().fold(error, Error::hint)
    })
}

/// Makes sure that this machine has the program that renders these manifests, where they need one.
///
/// # Errors
/// The program is missing, and cannot or must not be installed.
pub async fn ensure_renderer(manifests: &Path, no_install: bool) -> Result<(), Error> {
    if is_kustomization(manifests) {
        host::ensure_renderer(no_install).await
    } else if is_chart(manifests) {
        host::ensure_helm(no_install).await
    } else {
        Ok(())
    }
}

/// Reads one input. `settings` are for a chart.
async fn read(path: &str, settings: &Settings, arguments: &RunArgs) -> Result<Read, Error> {
    let namespace = arguments.namespace.as_deref();
    let read = if path == STANDARD_INPUT {
        manifests::read_standard_input(namespace)?.0
    } else {
        ensure_renderer(Path::new(path), arguments.no_install).await?;
        let here = std::env::current_dir().with_context(|| "cannot find the current directory")?;
        manifests::read(Path::new(path), &here, settings, namespace, arguments.render.restrictor()).await?
    };
    if read.manifests.is_empty() {
        return Err(Error::input(format!("{path} has no Kubernetes objects")));
    }
    Ok(read)
}

/// The deployment of these inputs. The last one names it.
async fn without_contract(
    paths: &[String],
    settings: &Settings,
    arguments: &RunArgs,
    pulls_images: bool,
) -> Result<System, Error> {
    let (path, earlier) = paths.split_last().ok_or_else(|| Error::input("no deployment is named"))?;
    let mut inputs = Inputs::new();
    let mut all = Vec::new();
    let mut charts = Vec::new();
    for path in earlier {
        let Read { manifests, by, .. } = read(path, settings, arguments).await?;
        all.push(manifests);
        charts.extend(by.chart().cloned());
    }
    let mut read = read(path, settings, arguments).await?;
    all.push(std::mem::take(&mut read.manifests));
    for (index, manifest) in all.iter().enumerate().flat_map(|(index, all)| all.iter().map(move |it| (index, it))) {
        inputs.entry((manifest.kind().to_owned(), manifest.name().to_owned())).or_insert(index);
    }
    read.manifests = if earlier.is_empty() { all.concat() } else { manifests::last_of_each(all.concat()) };
    let name = read.system_name();
    let Read { manifests, by, overlay, restrictor, .. } = read;
    let source = Source { name: &name, overlay: &overlay, path, values: &[], definitions: "", restrictor };
    let DefaultContract { contract, objects, left_out, mut remarks } = contract_of(source, &manifests, !pulls_images)?;
    let mistakes = gauntlet_lint::mistakes(&Manifests::new(&manifests));
    let suggested = namespace::suggested(mistakes.iter().map(|mistake| &mistake.problem));
    remarks.extend(suggested.map(|namespace| Finding::from(OtherNamespace { namespace: namespace.to_owned() })));
    let nodes = apart::nodes_needed(&objects);
    if arguments.nodes.is_none() && u64::from(nodes) > apart::MIN_NODES {
        remarks.push(Finding::from(NodesNeeded { nodes }));
    }
    let mut system = System::from_rendered(contract, overlay, Rendered { objects, by }, remarks);
    (system.left_out, system.inputs) = (left_out, Arc::new(inputs));
    system.earlier_charts = charts;
    let has_chart = !system.charts().is_empty();
    Arc::make_mut(&mut system.contract).overlays.values_mut().for_each(|overlay| overlay.has_chart = has_chart);
    system.commit = revision::head(Path::new(path));
    system.sources = sources::from_inputs(&paths.iter().map(Into::into).collect::<Vec<_>>(), &manifests).into();
    system.given = Some(manifests.into_iter().map(|manifest| manifest.object).collect());
    Ok(system)
}

/// The error for an unknown deployment. Suggests `--only` if the name matches a scenario.
fn unknown(named: &str) -> Error {
    let error = Error::input(format!("`{named}` is not a folder, a file or a bundled system"));
    if registry::all().iter().any(|scenario| scenario.info().name.contains(named)) {
        return error.hint(format!("to run only the scenarios of that name: --only {named}"));
    }
    let known = systems::names().unwrap_or_default();
    suggest::sentence(named, known.iter().map(String::as_str)).into_iter().fold(error, Error::hint)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_cluster::render::Renderer;
    use serde_json::json;

    #[tokio::test]
    async fn a_contract_without_long_running_pods_gets_the_workloads_of_its_manifests() {
        let text = "name: shop\noverlays: {production: {path: web.yaml}}\npromises: [{id: up, says: It is up}]";
        let labels = json!({"app": "web"});
        let template =
            json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "web", "image": "web"}]}});
        let web = json!({
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": "web", "namespace": "shop"},
            "spec": {"replicas": 2, "selector": {"matchLabels": labels}, "template": template},
        });
        for more in ["", "workloads: [{name: dump, kind: CronJob, labels: {app: dump}}]"] {
            let text = &format!("{text}\n{more}");
            let rendered = Rendered { objects: vec![web.clone()], by: Renderer::File("web.yaml".into()) };
            let system =
                System::from_rendered(registry::parse("c", text).unwrap(), "production".into(), rendered, vec![]);
            let workloads = workloads_of_manifests(&system).await.unwrap();
            let names: Vec<(&str, &str)> =
                workloads.iter().map(|it| (it.namespace.as_str(), it.name.as_str())).collect();
            assert_eq!(names, [("shop", "web")], "{more}");
        }
    }
}
