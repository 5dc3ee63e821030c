//! Turns a chart into an archive with all of its dependencies. Nothing is written into the chart's directory.

use super::{Remote, Settings, is_remote, metadata, only_file, output};
use crate::render::NotRendered;
use futures::future::BoxFuture;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::grants::readable_trees;
use gauntlet_machine::confinement::{Confined, bytes_of, denied_in, entries, resolve, text_of};
use gauntlet_manifests::{list, yaml};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use tokio::sync::Mutex;

/// The maximum nesting of dependencies in other directories, which guards against cycles.
const MAX_DEPTH: u8 = 8;

/// The subdirectory of Helm's working directory that holds the symlinks to a chart's files.
const LINKED: &str = "chart";

/// A chart's path or name, its repository and its version.
type Source = (PathBuf, Option<String>, Option<String>);

/// Returns the archive of a chart that is in a directory, a file or a repository. The result is cached, since several
/// applications may use the same chart.
pub(super) async fn load(chart: &Path, settings: &Settings) -> Result<Vec<u8>, NotRendered> {
    static LOADED: Mutex<BTreeMap<Source, Result<Vec<u8>, NotRendered>>> = Mutex::const_new(BTreeMap::new());
    let source = (chart.to_owned(), settings.repository.clone(), settings.version.clone());
    if let Some(known) = LOADED.lock().await.get(&source) {
        return known.clone();
    }
    let name = chart.display().to_string();
    let remote =
        Remote { name: &name, repository: settings.repository.as_deref(), version: settings.version.as_deref() };
    let archive = if remote.repository.is_some() || is_remote(chart) {
        remote.pulled().await
    } else if chart.is_dir() {
        packed(chart, MAX_DEPTH).await
    } else {
        bytes_of(chart).map_err(NotRendered::from)
    };
    LOADED.lock().await.insert(source, archive.clone());
    archive
}

/// Packs a chart's directory. If Helm reports missing dependencies, fetches them and packs the chart again.
fn packed(chart: &Path, depth: u8) -> BoxFuture<'_, Result<Vec<u8>, NotRendered>> {
    Box::pin(async move {
        let chart = &resolve(chart)?;
        let helm = Confined::new("helm")?.with_repository();
        let linked = helm.directory().join(LINKED);
        link(chart, &linked)?;
        let error = match package(&helm, chart).await {
            Ok(archive) => return Ok(archive),
            Err(error) => error,
        };
        let Some((_, names)) = error.message.split_once("missing in charts/ directory: ").filter(|_| depth > 0) else {
            return Err(error.into());
        };
        let missing = locked_dependencies(&metadata(&helm, &linked).await?, &lock(chart)?, names);
        for (index, dependency) in missing.into_iter().enumerate() {
            let doing = format!("its dependency {}", dependency["name"].as_str().unwrap_or_default());
            let archive = fetched(chart, dependency, depth).await.map_err(|error| error.doing(doing))?;
            // Use a name that no file of the chart has, so that the write cannot follow a link into the chart's
            // directory.
            let unique = rand::random::<u64>();
            helm.write(&format!("{LINKED}/charts/fetched-{index}-{unique:x}.tgz"), archive)?;
        }
        Ok(package(&helm, chart).await?)
    })
}

/// Fills a directory with links to the parts of a chart. `.git` and what git ignores are left out.
/// `charts` is a real directory, so that missing dependencies can be added to it.
fn link(chart: &Path, directory: &Path) -> Result<(), Error> {
    let doing = || format!("cannot create links to {}", chart.display());
    std::fs::create_dir_all(directory.join("charts")).with_context(doing)?;
    let mut parts = readable_trees(chart);
    while let Some(part) = parts.pop() {
        let link = directory.join(part.strip_prefix(chart).unwrap_or(&part));
        if link.is_dir() {
            parts.extend(entries(&part)?);
            continue;
        }
        std::fs::create_dir_all(link.parent().unwrap_or(directory)).with_context(doing)?;
        std::os::unix::fs::symlink(&part, &link).with_context(doing)?;
    }
    Ok(())
}

/// Packs the chart from the symlinks that [`link`] has created. Error messages name the chart's original paths.
async fn package(helm: &Confined, chart: &Path) -> Result<Vec<u8>, Error> {
    let linked = helm.directory().join(LINKED);
    let arguments: Vec<OsString> = vec!["package".into(), "--destination=archive".into(), linked.clone().into()];
    let Err(error) = output(helm, arguments).await else { return only_file(helm, "archive") };
    let message = error.message.replace(&*linked.to_string_lossy(), &chart.to_string_lossy());
    Err(denied_in(&message).unwrap_or(Error { message, ..error }))
}

/// The chart's lock file; null if it has none.
fn lock(chart: &Path) -> Result<Value, Error> {
    let file = ["Chart.lock", "requirements.lock"].map(|name| chart.join(name)).into_iter().find(|path| path.is_file());
    let Some(file) = file else { return Ok(Value::Null) };
    yaml::parse(&file.display().to_string(), &text_of(&file)?).map_err(|error| Error::input(error.to_string()))
}

/// Returns the chart's dependencies that are listed in the comma-separated `names`, without duplicates. Each has the
/// version from the lock file, or else its declared version.
fn locked_dependencies(metadata: &Value, lock: &Value, names: &str) -> Vec<Value> {
    let mut locked_dependencies = Vec::new();
    for declared in list(metadata, "dependencies")
        .filter(|dependency| names.split(',').any(|name| dependency["name"] == name.trim()))
    {
        let version = &list(lock, "dependencies")
            .find(|dependency| dependency["name"] == declared["name"])
            .unwrap_or(declared)["version"];
        let dependency = json!({"name": declared["name"], "repository": declared["repository"], "version": version});
        if !locked_dependencies.contains(&dependency) {
            locked_dependencies.push(dependency);
        }
    }
    locked_dependencies
}

/// The archive of a dependency.
async fn fetched(chart: &Path, dependency: Value, depth: u8) -> Result<Vec<u8>, NotRendered> {
    let [name, source] = ["name", "repository"].map(|key| dependency[key].as_str().unwrap_or_default());
    if source.is_empty() {
        return Err(Error::input("it is not in charts/, and has no repository").into());
    }
    match source.strip_prefix("file://") {
        Some(path) => packed(&chart.join(path), depth - 1).await,
        None => {
            Remote { name, repository: Some(source), version: dependency["version"].as_str() }.as_dependency().await
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_dependencies_are_fetched_once_and_as_locked() {
        let dependency = |name: &str, version: &str| json!({"name": name, "repository": "@shop", "version": version});
        let listed =
            [dependency("db", "1.x"), dependency("db", "1.x"), dependency("cache", "2.x"), dependency("web", "3.x")];
        let metadata = json!({"dependencies": listed});
        let lock = json!({"dependencies": [dependency("db", "1.2.0")]});
        assert_eq!(
            locked_dependencies(&metadata, &lock, "db, db, cache"),
            [dependency("db", "1.2.0"), dependency("cache", "2.x")]
        );
    }
}
