//! Lets kustomize render `helmCharts`. It unpacks remote charts beside the kustomization, so it gets a copy of that,
//! and it starts Helm through `helm.sh`.

use super::files::scratch_in;
use super::limits::LIMITS;
use super::mirror::Mirror;
use super::{NotRendered, chart, downloads, find_helm};
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Output;

/// Runs a command of kustomize on the overlay, with Helm enabled. Its errors have the paths of the original.
pub(super) async fn run(
    [program, verb, restrictor]: [&str; 3],
    overlay: &Path,
    api_versions: &[String],
) -> Result<Output, NotRendered> {
    let failed = |error: Error| error.doing(format!("{} does not render", overlay.display()));
    let doing = || format!("cannot run {program} with Helm");
    find_helm().await.map_err(|why| failed(Error::input(format!("it has helmCharts, and {why}"))))?;
    let mirror = Mirror::new()?;
    mirror.add_kustomization(overlay).map_err(failed)?;
    let temporary = scratch_in(mirror.root())?;
    let script = temporary.path().join("helm");
    fs::write(&script, include_str!("helm.sh")).with_context(doing)?;
    fs::set_permissions(&script, fs::Permissions::from_mode(0o700)).with_context(doing)?;
    let copy = mirror.path(&overlay.canonicalize().with_context(doing)?);
    let options = [verb, restrictor, "--enable-helm", "--helm-command"].map(OsString::from);
    let variables: [(&str, OsString); 4] = [
        // Remote bases are cloned there.
        ("TMPDIR", temporary.path().into()),
        ("GAUNTLET_MIRROR", mirror.root().into()),
        ("GAUNTLET_HELM", gauntlet_programs::find("helm").unwrap_or_else(|| "helm".into()).into()),
        ("GAUNTLET_API_VERSIONS", api_versions.join(",").into()),
    ];
    let arguments = options.into_iter().chain([script.into(), copy.into()]);
    let ended = LIMITS.run_with(program, arguments, &variables).await.with_context(doing)?;
    let output = ended.map_err(|limit| NotRendered::Exceeded { overlay: overlay.to_owned(), limit })?;
    let shown = |text: &[u8]| String::from_utf8_lossy(text).trim().replace(&mirror.root().display().to_string(), "");
    let note = |name: &str| fs::read(temporary.path().join(name)).ok().map(|text| shown(&text));
    let error = note("refusal").or_else(|| note("error")).map(|text| chart::message(text.as_bytes()));
    match (error, note("unavailable")) {
        (Some(why), Some(chart)) => Err(downloads::unavailable(&format!("the chart `{chart}`"), &why)),
        (Some(why), None) => Err(failed(Error::input(why)).into()),
        (None, _) => Ok(Output { stderr: shown(&output.stderr).into_bytes(), ..output }),
    }
}
