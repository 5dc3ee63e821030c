//! Turns a chart into an archive with all of its dependencies. Nothing is written into the chart's folder.

use super::{CHART, Settings, helm, metadata, repository, scratch, write};
use crate::render::files::checkout_of;
use crate::render::{self, NotRendered, downloads};
use futures::future::BoxFuture;
use gauntlet_core::error::WithContext;
use gauntlet_core::manifests::list;
use gauntlet_core::{Error, yaml};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::{fs, io};
use tokio::sync::Mutex;

/// How deep dependencies in other folders may nest. They may form a circle.
const DEPTH: u8 = 8;

/// A chart's path or name, its repository and its version.
type Source = (PathBuf, Option<String>, Option<String>);

/// The archive of a chart in a folder, a file or a repository. Each is loaded once, since applications share charts.
pub(super) async fn load(chart: &Path, settings: &Settings) -> Result<Vec<u8>, NotRendered> {
    static LOADED: Mutex<BTreeMap<Source, Result<Vec<u8>, NotRendered>>> = Mutex::const_new(BTreeMap::new());
    let source = (chart.to_owned(), settings.repository.clone(), settings.version.clone());
    if let Some(known) = LOADED.lock().await.get(&source) {
        return known.clone();
    }
    let name = chart.display().to_string();
    let url = settings.repository.clone().or_else(|| repository::url_of_chart(&name).filter(|_| !chart.exists()));
    let archive = match url {
        Some(url) => pulled(&name, &url, settings).await,
        None if chart.is_dir() => packed(chart, DEPTH).await,
        None => fs::read(chart).map_err(|error| Error::input(format!("cannot read {name}: {error}")).into()),
    };
    LOADED.lock().await.insert(source, archive.clone());
    archive
}

async fn pulled(name: &str, url: &str, settings: &Settings) -> Result<Vec<u8>, NotRendered> {
    let what = if name == url { format!("the chart {name}") } else { format!("the chart {name} of {url}") };
    downloads::check_allowed(&what, url)?;
    let mut command = vec!["pull".to_owned(), format!("--version={}", settings.version.as_deref().unwrap_or_default())];
    let mut name = name.to_owned();
    match settings.repository.as_ref().map(|url| url.split("://").next().unwrap_or_default()) {
        Some("oci") => name = format!("{}/{name}", url.trim_end_matches('/')),
        Some("http" | "https") => command.push(format!("--repo={url}")),
        Some(_) => return Err(downloads::unavailable(&what, "that takes a plugin of Helm")),
        None => {}
    }
    made_by(&command, Path::new(&name)).await.map_err(|error| downloads::unavailable(&what, &error.message))
}

/// The one file that a command of Helm writes for a chart.
async fn made_by(command: &[String], chart: &Path) -> Result<Vec<u8>, Error> {
    let folder = scratch()?;
    let rest: [OsString; 4] = ["--destination".into(), folder.path().into(), "--".into(), chart.into()];
    let arguments = command.iter().map(OsString::from).chain(rest).collect();
    helm(arguments).await?;
    only_file(folder.path())
}

fn packed(chart: &Path, depth: u8) -> BoxFuture<'_, Result<Vec<u8>, NotRendered>> {
    Box::pin(async move {
        render::check_links(chart)?;
        let package = ["package".to_owned()];
        let error = match made_by(&package, chart).await {
            Ok(archive) => return Ok(archive),
            Err(error) => error,
        };
        let Some((_, names)) = error.message.split_once("missing in charts/ directory: ").filter(|_| depth > 0) else {
            return Err(error.into());
        };
        let folder = scratch()?;
        copy(chart, folder.path()).with_context(|| format!("cannot copy {}", chart.display()))?;
        for (index, dependency) in wanted(&metadata(chart).await?, &lock(chart)?, names).into_iter().enumerate() {
            let doing = format!("its dependency {}", dependency["name"].as_str().unwrap_or_default());
            let archive = fetched(chart, dependency, depth).await.map_err(|error| error.doing(doing))?;
            write(&folder.path().join(format!("charts/fetched-{index}.tgz")), &archive)?;
        }
        Ok(made_by(&package, folder.path()).await?)
    })
}

/// The chart's lock file; null if it has none.
fn lock(chart: &Path) -> Result<Value, Error> {
    let file = ["Chart.lock", "requirements.lock"].map(|name| chart.join(name)).into_iter().find(|it| it.is_file());
    let Some(file) = file else { return Ok(Value::Null) };
    yaml::parse(&file.display().to_string(), &render::text_of(&file)?).map_err(|it| Error::input(it.to_string()))
}

/// The dependencies with these comma-separated names, each once, in the versions that the lock has for them.
fn wanted(metadata: &Value, lock: &Value, names: &str) -> Vec<Value> {
    let mut wanted = Vec::new();
    for declared in list(metadata, "dependencies").filter(|it| names.split(',').any(|name| it["name"] == name.trim())) {
        let version =
            &list(lock, "dependencies").find(|it| it["name"] == declared["name"]).unwrap_or(declared)["version"];
        let dependency = json!({"name": declared["name"], "repository": declared["repository"], "version": version});
        if !wanted.contains(&dependency) {
            wanted.push(dependency);
        }
    }
    wanted
}

/// The archive of a dependency. Helm fetches it for an otherwise empty chart, with the user's repositories and logins.
async fn fetched(chart: &Path, dependency: Value, depth: u8) -> Result<Vec<u8>, NotRendered> {
    let [name, source] = ["name", "repository"].map(|key| dependency[key].as_str().unwrap_or_default());
    if source.is_empty() {
        return Err(Error::input("it is not in charts/, and has no repository").into());
    }
    if let Some(path) = source.strip_prefix("file://") {
        checkout_of(chart).map_or(Ok(()), |root| render::check_inside(&root, &chart.join(path)))?;
        return packed(&chart.join(path), depth - 1).await;
    }
    let of_alias = source.strip_prefix('@').or(source.strip_prefix("alias:")).and_then(repository::url_of);
    let what = format!("the chart {name} of {source}");
    downloads::check_allowed(&what, of_alias.as_deref().unwrap_or(source))?;
    let folder = scratch()?;
    let empty = json!({"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": [dependency]});
    write(&folder.path().join(CHART), empty.to_string().as_bytes())?;
    let updated = helm(vec!["dependency".into(), "update".into(), folder.path().into()]).await;
    updated.map_err(|error| {
        // Helm reports a repository that does not answer as a file that its cache lacks.
        let has_no_index = error.message.contains("no cached repository");
        downloads::unavailable(&what, if has_no_index { "the repository gives no index" } else { &error.message })
    })?;
    Ok(only_file(&folder.path().join("charts"))?)
}

fn only_file(folder: &Path) -> Result<Vec<u8>, Error> {
    let read = || fs::read(fs::read_dir(folder)?.next().ok_or(io::ErrorKind::NotFound)??.path());
    read().with_context(|| "cannot read the archive that helm has made")
}

/// Copies a folder without its history. Links to folders lead to the original.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let path = entry.path();
        let target = to.join(entry.file_name());
        // Dependencies are written to `charts`, so that must not be a link.
        let is_folder = entry.file_type()?.is_dir() || (entry.file_name() == "charts" && path.is_dir());
        match is_folder {
            true if entry.file_name() == ".git" => {}
            true => copy(&path, &target)?,
            false if path.is_file() => drop(fs::copy(&path, &target)?),
            false if path.is_dir() => std::os::unix::fs::symlink(path.canonicalize()?, &target)?,
            false => {}
        }
    }
    Ok(())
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
        assert_eq!(wanted(&metadata, &lock, "db, db, cache"), [dependency("db", "1.2.0"), dependency("cache", "2.x")]);
    }
}
