//! Reads the manifests that the command line names, which have no contract.

use super::manifests::{self, Read, STANDARD_INPUT};
use super::namespace::{self, namespace_advice};
use super::{ensure_renderer, revision, sources};
use crate::cli::RunArgs;
use gauntlet_cluster::chart::Settings;
use gauntlet_core::error::WithContext;
use gauntlet_core::manifests::Manifests;
use gauntlet_core::{Contract, Error, findings};
use gauntlet_engine::phases::Inputs;
use gauntlet_engine::system::System;
use std::path::{Path, PathBuf};
use std::sync::Arc;

findings! {
    OtherNamespace { namespace: String } = "other-namespace"
        => format!("objects refer to others in another namespace: {}", namespace_advice(namespace));
}

/// The system of these inputs, with an empty contract. The last one names it.
pub async fn load(paths: &[String], settings: &Settings, arguments: &RunArgs) -> Result<System, Error> {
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
    let mut contract = Contract::empty(&read.system_name(), &read.overlay, path)
        .map_err(|problems| Error::input(format!("these manifests cannot be used:\n{problems}")))?;
    let Read { manifests, by, overlay, .. } = read;
    let has_chart = charts.iter().chain(by.chart()).any(|chart| !chart.objects.is_empty());
    contract.overlays.values_mut().for_each(|overlay| overlay.has_chart = has_chart);
    let mut system = System::new(contract, PathBuf::new(), overlay, None);
    let mistakes = gauntlet_lint::mistakes(&Manifests::new(&manifests));
    let suggested = namespace::suggested(mistakes.iter().map(|mistake| &mistake.problem));
    system.remarks.extend(suggested.map(|namespace| OtherNamespace { namespace: namespace.to_owned() }.into()));
    system.inputs = Arc::new(inputs);
    system.earlier_charts = charts;
    system.commit = revision::head(Path::new(path));
    system.sources = sources::from_inputs(&paths.iter().map(Into::into).collect::<Vec<_>>(), &manifests).into();
    Ok(system.with_objects(manifests.into_iter().map(|manifest| manifest.object).collect(), by))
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
