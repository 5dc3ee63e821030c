//! Resolves what a run deploys: a bundled system, a directory with a contract, or manifests without one. The three
//! differ only in how they are read. The model of the system is then built in the same way for each.
//!
//! - [`images`]: replaces images as `--image` and `--stubs` ask
//! - `inputs`: reads the manifests on the command line; [`overlays`]: reads the manifests that a contract names
//! - [`manifests`]: manifests as objects, each with its file; [`manifest_files`]: which files hold them
//! - [`namespace`]: advice on `--namespace` for objects that set none
//! - [`near_misses`]: files that are not read because of their names
//! - [`own_tests`]: the user's tests
//! - `previous`: the release from which an upgrade starts; `new_build`: which of the `given_values` it does not get
//! - [`repository`]: the applications of a repository, including those that Flux and Argo CD declare
//! - `requests`: the URLs of `--get`
//! - [`revision`]: the files of a git revision
//! - [`selection`]: the applications that a run deploys; `unread`: needed applications that could not be read
//! - `sources`: the files that manifests are rendered from; [`kustomization`]: the files that a kustomization names

mod given_values;
pub mod images;
mod inputs;
pub mod kustomization;
pub mod manifest_files;
pub mod manifests;
pub mod namespace;
pub mod near_misses;
mod new_build;
pub mod overlays;
pub mod own_tests;
mod previous;
pub mod repository;
mod requests;
pub mod revision;
pub mod selection;
mod sources;
mod unread;

use crate::cli::RunArgs;
use gauntlet_cluster::chart::{is_chart, is_remote};
use gauntlet_cluster::host;
use gauntlet_cluster::notice::notice;
use gauntlet_cluster::render::is_kustomization;
use gauntlet_cluster::render::references::References;
use gauntlet_engine::system::System;
use gauntlet_findings::{Error, built_in_check, findings, suggest};
use gauntlet_manifests::node_count;
use gauntlet_model::Contract;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::expected_failure::ExpectedFailure;
use gauntlet_model::lint::expected_finding::ExpectedFinding;
use gauntlet_scenarios::registry;
use gauntlet_systems as systems;
use manifests::STANDARD_INPUT;
use std::path::Path;
use std::sync::Arc;

findings! {
    NodesNeeded { nodes: u8 } = "nodes-needed"
        => format!("its pods need {nodes} nodes to be restarted and drained; use --nodes to test with fewer");
}

/// Loads the deployment that the arguments select. `pulls_images` says whether the nodes of the run's clusters pull
/// their own images, as those of kind and of existing clusters do.
///
/// # Errors
/// The deployment does not exist or cannot be read.
pub async fn chosen(arguments: &RunArgs, pulls_images: bool) -> Result<System, Error> {
    let mut system = named(arguments).await?.modelled(!pulls_images, &registry::sections()).await?;
    system.check_replacements(!pulls_images)?;
    check_names(&system).await?;
    system.remarks.extend(unread::remarks(unread::of_overlay(&system.left_out), &arguments.expect_failure)?);
    let nodes = node_count::nodes_needed(&system.render().await?.objects);
    let has_size = arguments.nodes.is_some()
        || system.overlay_contract().is_some_and(|deployment| deployment.overlay.nodes.is_some());
    if !has_size && u64::from(nodes) > node_count::MIN_NODES {
        system.remarks.push(NodesNeeded { nodes }.into());
    }
    system.is_strict = arguments.strict;
    system.selection.clone_from(&arguments.only);
    if let Some(from) = &arguments.from {
        let (previous, remark) = Box::pin(previous::load(from, &system, arguments)).await?;
        system.remarks.extend(remark);
        system.previous = Some(as_previous(previous, arguments, pulls_images).await?);
    }
    requests::check(&system, &arguments.get).await?;
    let system = requests::with_urls(system, &arguments.get)?;
    let overlays = [Some(&system), system.previous.as_deref()].into_iter().flatten();
    let overlays =
        overlays.filter_map(|overlay| Some(overlay.directory.join(&overlay.overlay_contract()?.overlay.path.value)));
    // `--load-restrictor` also affects the overlays of a repository, which the contract does not list. Their
    // directories are those of the source files with `has_patches`, which is set for every kustomization.
    let overlays = overlays.chain(
        system
            .sources
            .iter()
            .filter_map(|source| Some(Path::new(&source.file).parent()?.into()).filter(|_| source.has_patches)),
    );
    arguments.render.check(overlays.chain(system.mutant.clone()).chain(arguments.from.iter().map(Into::into)))?;
    Ok(system)
}

/// Prepares the release from which an upgrade starts. Its model comes from its own manifests, and its clients send the
/// same requests as those of the new release.
async fn as_previous(release: System, arguments: &RunArgs, pulls_images: bool) -> Result<Arc<System>, Error> {
    let release = release.modelled(!pulls_images, &registry::sections()).await?;
    release.check_replacements(!pulls_images)?;
    requests::with_urls(release, &arguments.get).map(Arc::new)
}

/// Checks that the objects which a modelled system's contract refers to exist.
///
/// # Errors
/// The contract names a Service, a port, a Secret or a workload that does not exist.
pub async fn check_names(system: &System) -> Result<(), Error> {
    gauntlet_model::proposal::check_names(
        overlay(&system.contract, Some(&system.overlay))?,
        &system.all_objects().await?,
    )
    .map_err(|problems| Error::input(format!("the contract cannot be used:\n{problems}")))
}

fn is_found(input: &str) -> bool {
    Path::new(input).exists() || is_remote(Path::new(input))
}

/// Loads the deployment that the command line names, with or without a contract. Its model is not built yet.
async fn named(arguments: &RunArgs) -> Result<System, Error> {
    let with_contract = arguments.deployments.iter().find(|named| systems::is_known(named));
    let named = with_contract.or(arguments.deployments.first()).map_or(".", String::as_str);
    if with_contract.is_some() {
        if arguments.deployments.len() > 1 {
            return Err(Error::input(format!("{named} is a system with a contract, which is deployed alone"))
                .hint("add the other manifests to its overlay"));
        }
        if arguments.namespace.is_some() {
            return Err(Error::input(format!(
                "--namespace is for manifests alone, and {named} has its namespaces in its contract"
            ))
            .hint("set `namespace` in its overlay"));
        }
        if !arguments.apps.is_empty() {
            return Err(Error::input(format!("--app is for a repository, and {named} is a system with a contract"))
                .hint("name the directory of the repository, or choose a variant of the system with --overlay"));
        }
        return overlays::load(named, arguments).await;
    }
    if let Some(named) = arguments.deployments.iter().find(|path| *path != STANDARD_INPUT && !is_found(path)) {
        let hint = Path::new(&arguments.deployments[0]).is_dir().then(|| format!("for an application: --app {named}"));
        return Err(hint.into_iter().fold(unknown(named), Error::hint));
    }
    for (option, is_given) in [("--overlay", arguments.overlay.is_some()), ("--mutant", arguments.mutant.is_some())] {
        if is_given {
            return Err(Error::input(format!("{option} is for systems with a contract, and {named} has none"))
                .hint("name the directory of the overlay itself"));
        }
    }
    arguments.deployments.iter().flat_map(|input| near_misses::of_contract(Path::new(input))).for_each(notice);
    arguments.chart.check(&arguments.deployments)?;
    inputs::load(&arguments.deployments, &arguments.chart.settings(), arguments).await
}

/// Parses the values of `--expect-failure`. Each has the form `ID=REASON`, where `ID` names a promise, a built-in check
/// or a single lint finding.
///
/// # Errors
/// No promise or built-in check has that id, or there is no reason.
pub fn expected_failures(contract: &Contract, option_values: &[String]) -> Result<Vec<ExpectedFailure>, Error> {
    let ids = contract.promises.iter().map(|promise| promise.id.as_str());
    let known_ids: Vec<&str> = ids.chain(built_in_check::ALL.map(|expected| expected.id)).collect();
    let parse = |text: &String| {
        let (id, reason) = text.split_once('=').unwrap_or((text, ""));
        let entry = |promise: &str, subject: Option<String>| ExpectedFailure {
            promise: promise.to_owned(),
            check: None,
            subject,
            cause: None,
            reason: reason.to_owned(),
            link: None,
        };
        if !known_ids.contains(&id) && id.contains(':') {
            let ExpectedFinding { built_in_check, id, .. } = ExpectedFinding::parse(text)?;
            return Ok(entry(contract.promise_of(built_in_check.id), Some(id)));
        }
        if !known_ids.contains(&id) {
            let error = Error::input(format!("--expect-failure: no promise is called `{id}`"));
            return Err(suggest::sentence(id, known_ids.iter().copied()).into_iter().fold(error, Error::hint));
        }
        if reason.trim().is_empty() {
            return Err(Error::input(format!("--expect-failure {id}: a reason is required"))
                .hint(format!("--expect-failure '{id}=REASON'")));
        }
        let promise = contract.promise_of(id);
        if promise != id {
            // `id` is a built-in check that is reported under one of the contract's promises. Accepting the id would
            // also mark every other failure of that promise as expected.
            return Err(Error::input(format!(
                "--expect-failure: `{id}` is checked as part of the promise `{promise}`"
            ))
            .hint("name that promise, or one check of it under `expectedFailures` in the contract"));
        }
        Ok(entry(id, None))
    };
    option_values.iter().map(parse).collect()
}

/// The overlay of that name, or the default one.
///
/// # Errors
/// There is no such overlay.
pub fn overlay<'a>(contract: &'a Contract, name: Option<&str>) -> Result<OverlayContract<'a>, Error> {
    contract.for_overlay(name).ok_or_else(|| {
        let name = name.unwrap_or("default");
        let error = Error::input(format!("{} has no overlay called `{name}`", contract.name.value));
        let known = contract.overlays.keys().map(String::as_str);
        suggest::sentence(name, known).into_iter().fold(error, Error::hint)
    })
}

/// Makes sure that kustomize or Helm is installed, if these manifests need it for rendering.
///
/// # Errors
/// The program is missing, and cannot or must not be installed.
pub async fn ensure_renderer(manifests: &Path, no_install: bool) -> Result<(), Error> {
    if is_kustomization(manifests) {
        host::ensure_renderer(no_install).await?;
    }
    if References::from_directory(manifests).has_charts() || is_chart(manifests) {
        host::ensure_helm(no_install).await?;
    }
    Ok(())
}

/// The error for an unknown deployment. Suggests `--only` if the name matches a scenario.
fn unknown(name: &str) -> Error {
    let error = Error::input(format!("`{name}` is not a directory, a file or a bundled system"));
    if registry::all().iter().any(|scenario| scenario.info().name.contains(name)) {
        return error.hint(format!("to run only the scenarios of that name: --only {name}"));
    }
    let known = systems::names().unwrap_or_default();
    suggest::sentence(name, known.iter().map(String::as_str)).into_iter().fold(error, Error::hint)
}
