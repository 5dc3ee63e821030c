//! Reads an overlay of a contract.

use super::manifests::{self, Read};
use super::{ensure_renderer, overlay, revision, sources};
use crate::cli::RunArgs;
use gauntlet_cluster::chart::{Settings, is_chart};
use gauntlet_cluster::host;
use gauntlet_cluster::notice::notice;
use gauntlet_cluster::overlay::{chart_settings, check_keys};
use gauntlet_cluster::render::is_kustomization;
use gauntlet_engine::system::System;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::lines;
use gauntlet_systems as systems;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Loads the system `name`, which has a contract, with the overlay or the mutant that the arguments select.
pub async fn load(name: &str, arguments: &RunArgs) -> Result<System, Error> {
    let found = systems::load(name, &gauntlet_scenarios::registry::sections())?;
    let mutant = arguments.mutant.as_deref().map(|id| systems::mutant(&found.directory, id)).transpose()?;
    let mutant_overlay = mutant.as_ref().and_then(|mutant| mutant.overlay.as_deref());
    let overlay = overlay(&found.contract, arguments.overlay.as_deref().or(mutant_overlay))?.overlay_name.to_owned();
    let mut system = System::new(found.contract, found.directory, overlay, mutant.map(|mutant| mutant.directory));
    arguments.chart.check(&[path(&system)?])?;
    system.chart_settings = arguments.chart.settings();
    system.restrictor = arguments.render.restrictor();
    system.commit = revision::head(Path::new(name));
    let mut system = renderable(system, arguments.no_install).await?;
    system.sources = source_files(&system).await?.into();
    Ok(system)
}

/// Makes sure that this machine has the program that renders the system's overlay, and returns the system.
///
/// # Errors
/// A program is missing, and cannot or must not be installed; or a directory of plain manifests cannot be read.
pub async fn renderable(mut system: System, no_install: bool) -> Result<System, Error> {
    let overlay = overlay(&system.contract, Some(&system.overlay))?.overlay;
    let path = path(&system)?;
    if path.is_dir() && !is_kustomization(&path) && !is_chart(&path) {
        check_keys(&path, overlay)?;
        let read = read(&system, &path, &Settings::default()).await?;
        let definitions = [&read.replaced[..], &read.manifests].concat();
        Arc::make_mut(&mut system.contract).origin.twins = gauntlet_model::lint::twins::definitions(&definitions);
        return Ok(system.with_objects(read.manifests.into_iter().map(|manifest| manifest.object).collect(), read.by));
    }
    // An overlay whose `rendered` key names a rendered copy of its manifests needs neither kustomize nor Helm. A mutant
    // (an overlay with a deliberate defect) never has such a copy.
    if overlay.rendered.is_none() || system.mutant.is_some() {
        ensure_renderer(&path, no_install).await?;
    } else if overlay.has_chart
        && let Err(error) = host::ensure_helm(no_install).await
    {
        notice(format!("the rendered copy is applied in place of the chart: {}", error.message));
    }
    Ok(system)
}

/// Reads the manifests at `path` with the namespace and the load restrictor of the system's overlay.
pub(super) async fn read(system: &System, path: &Path, settings: &Settings) -> Result<Read, Error> {
    let overlay = overlay(&system.contract, Some(&system.overlay))?.overlay;
    let here = std::env::current_dir().with_context(|| "cannot find the current directory")?;
    let namespace = overlay.namespace.as_ref().map(|namespace| namespace.as_str());
    let read = manifests::read(path, &here, settings, namespace, system.restrictor_of_overlay()).await?;
    if read.manifests.is_empty() {
        return Err(Error::input(format!("{} has no Kubernetes objects", path.display())));
    }
    Ok(read)
}

/// The Helm settings of the system's overlay, combined with those of the command line.
pub(super) fn settings(system: &System) -> Result<Settings, Error> {
    let overlay = overlay(&system.contract, Some(&system.overlay))?.overlay;
    Ok(chart_settings(&system.directory, overlay, &system.chart_settings))
}

fn path(system: &System) -> Result<PathBuf, Error> {
    let overlay = overlay(&system.contract, Some(&system.overlay))?.overlay;
    Ok(system.mutant.clone().unwrap_or_else(|| system.directory.join(&overlay.path.value)))
}

async fn source_files(system: &System) -> Result<Vec<lines::Source>, Error> {
    let path = path(system)?;
    let mut known = vec![];
    // Only Helm knows which template an object comes from. If the chart does not render, that is reported later.
    if is_chart(&path)
        && let Ok(read) = read(system, &path, &settings(system)?).await
    {
        known = read.manifests;
    }
    Ok(sources::from_inputs(&[path], &known))
}
