//! Lets kustomize render `helmCharts`. Kustomize unpacks remote charts next to the kustomization, so it is run on a
//! temporary copy of the user's files. Kustomize starts Helm through the wrapper script `helm.sh`.

use super::mirror::Mirror;
use super::references::{ChartEntry, References};
use super::{NotRendered, chart, downloads, find_helm};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::Confined;
use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Output;

/// Runs a kustomize command on the overlay, with Helm enabled. Errors name the original paths, not those of the copy.
pub(super) async fn run(
    kustomize: Confined,
    [verb, restrictor]: [&str; 2],
    overlay: &Path,
    api_versions: &[String],
) -> Result<Output, NotRendered> {
    let failed = |error: Error| error.doing(format!("{} does not render", overlay.display()));
    find_helm().await.map_err(|why| failed(Error::input(format!("it has helmCharts, and {why}"))))?;
    let references = References::from_directory(overlay);
    let mirror = Mirror::new(&references).map_err(failed)?;
    for entry in &references.charts {
        fetch(entry, &mirror).await?;
    }
    let doing = || "cannot write the script that starts helm";
    let script = kustomize.home().join("helm");
    fs::write(&script, include_str!("helm.sh")).with_context(doing)?;
    fs::set_permissions(&script, fs::Permissions::from_mode(0o700)).with_context(doing)?;
    let helm = gauntlet_machine::programs::find("helm").unwrap_or_default();
    let kustomize = kustomize
        .writing(mirror.root())
        .executing([script.clone(), helm.clone()])
        .with_variable("GAUNTLET_HELM", helm)
        .with_variable("GAUNTLET_API_VERSIONS", chart::Discovery::new(None, api_versions).apis.join(","));
    let copy = mirror.path(&gauntlet_machine::confinement::resolve(overlay)?);
    let options = [verb, restrictor, "--enable-helm", "--helm-command"].map(OsString::from);
    let ended = kustomize.output(options.into_iter().chain([script.into(), copy.into()])).await.map_err(failed)?;
    let output = ended.map_err(|limit| NotRendered::Exceeded { overlay: overlay.to_owned(), limit })?;
    let with_original_paths =
        |text: &[u8]| String::from_utf8_lossy(text).trim().replace(&mirror.root().display().to_string(), "");
    // `helm.sh` reports why Helm failed by writing files with the names below.
    let read_note = |name: &str| kustomize.read(Path::new(name)).ok().map(|text| with_original_paths(&text));
    let error = read_note("refusal").or_else(|| read_note("error")).map(|text| chart::message(text.as_bytes()));
    if let Some(refusal) = error.as_ref().and_then(|why| kustomize.refused_download(why)) {
        return Err(failed(refusal).into());
    }
    match (error, read_note("unavailable")) {
        (Some(why), Some(chart)) => Err(downloads::unavailable(&format!("the chart `{chart}`"), &why)),
        (Some(why), None) => Err(failed(Error::input(why)).into()),
        (None, _) => Ok(Output { stderr: with_original_paths(&output.stderr).into_bytes(), ..output }),
    }
}

/// Fetches a remote chart, and unpacks it where kustomize looks for it. This is done in advance because the Helm that
/// kustomize starts has no credentials.
async fn fetch(entry: &ChartEntry, mirror: &Mirror) -> Result<(), NotRendered> {
    let home = mirror.path(&entry.home);
    let Some(url) = entry.fetched_from.as_deref().filter(|_| !home.join(&entry.name).exists()) else { return Ok(()) };
    let remote = chart::Remote { name: &entry.name, repository: Some(url), version: entry.version.as_deref() };
    remote.unpack(&home, mirror.root()).await
}
