//! Finds and runs the renderers: kustomize, kubectl's kustomize and Helm. Also reads plain manifests, and the
//! pre-rendered copies of overlays that are used if no renderer is installed.
//!
//! - [`chart`]: Helm charts
//! - `kustomize`: kustomizations; [`references`]: the files that a kustomization refers to
//! - `helm_charts`: kustomizations with `helmCharts`; [`mirror`]: the temporary copy in which they are rendered
//! - [`tools`]: recognizes input for tools that Gauntlet does not run
//! - `downloads`: the error for a chart or a base that cannot be fetched; `git`: how kustomize fetches bases
//!
//! The kernel confines every renderer: see [`gauntlet_machine::confinement`].

pub mod chart;
mod downloads;
mod git;
mod helm_charts;
mod kustomize;
pub mod mirror;
pub mod references;
pub mod tools;

use chart::Package;
use gauntlet_findings::Error;
use gauntlet_machine::confinement::{Confined, Exceeded, text_of};
use gauntlet_manifests::{exported, sops, sync, yaml};
use gauntlet_model::contract::model::LoadRestrictor;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::sync::OnceCell;

/// The oldest kustomize that supports the features of current overlays. kubectl has included it since 1.27.
const OLDEST_KUSTOMIZE: (u32, u32) = (5, 0);
/// The first kubectl with that kustomize.
pub const OLDEST_KUBECTL: (u32, u32) = (1, 27);

/// The files that make a directory a kustomization.
pub const KUSTOMIZATIONS: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// The annotation with which a [`mutant`] turns kustomize's load restrictor off.
const RESTRICTOR_ANNOTATION: &str = "gauntlet.test/load-restrictor";

/// The hint that tells a user how to turn kustomize's load restrictor off.
pub const TO_READ_OUTSIDE: &str = "move the file, or allow this kustomization to read any file of the repository: \
    --load-restrictor LoadRestrictionsNone, or `loadRestrictor: LoadRestrictionsNone` in the contract's overlay";

/// The hint for a renderer that has reached a resource limit.
pub(crate) const TO_NEED_LESS: &str =
    "look for YAML aliases or loops that multiply, or render it yourself and name the result";

/// Whether a path is a directory with a kustomization file.
pub fn is_kustomization(path: &Path) -> bool {
    kustomization_of(path).is_some()
}

/// The file that makes a directory a kustomization.
pub fn kustomization_of(directory: &Path) -> Option<PathBuf> {
    KUSTOMIZATIONS.iter().map(|name| directory.join(name)).find(|path| path.is_file())
}

/// Why rendering produced no objects.
#[derive(Debug, Clone)]
pub enum NotRendered {
    /// The kustomization in the directory `root` reads a file that is not in or below it.
    OutsideFile {
        root: PathBuf,
        file: PathBuf,
    },
    Exceeded {
        overlay: PathBuf,
        limit: Exceeded,
    },
    /// A remote chart, dependency or base cannot be fetched. The input may still be valid, so the exit code is 3.
    Unavailable(Error),
    /// The input needs one of the [`tools`] that Gauntlet does not run.
    OtherTool(Error),
    Other(Error),
}

impl NotRendered {
    /// As [`Error::doing`].
    fn doing(self, doing: String) -> Self {
        match self {
            Self::Unavailable(error) => Self::Unavailable(error.doing(doing)),
            Self::Other(error) => Self::Other(error.doing(doing)),
            complete => complete,
        }
    }
}

impl From<Error> for NotRendered {
    fn from(error: Error) -> Self {
        Self::Other(error)
    }
}

impl From<NotRendered> for Error {
    fn from(why: NotRendered) -> Self {
        match why {
            NotRendered::OutsideFile { root, file } => {
                let root = root.display();
                let file = file.display();
                let message = format!("`kubectl apply -k` refuses {root}: it reads {file}, outside of its directory");
                Self::input(message).hint(TO_READ_OUTSIDE)
            }
            NotRendered::Exceeded { overlay, limit } => {
                Self::input(format!("{} does not render: {limit}", overlay.display())).hint(TO_NEED_LESS)
            }
            NotRendered::Unavailable(error) | NotRendered::OtherTool(error) | NotRendered::Other(error) => error,
        }
    }
}

/// The program that has rendered an overlay, or the file from which its objects were read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Renderer {
    Kustomize {
        version: String,
    },
    Kubectl {
        version: String,
    },
    Helm {
        version: String,
        chart: Arc<Package>,
    },
    /// A manifest file that needs no rendering, or the pre-rendered copy of an overlay.
    File(PathBuf),
}

impl Renderer {
    /// The chart, if the objects are from one.
    pub fn chart(&self) -> Option<&Arc<Package>> {
        if let Self::Helm { chart, .. } = self { Some(chart) } else { None }
    }
}

impl std::fmt::Display for Renderer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Kustomize { version } => write!(f, "rendered by kustomize {version}"),
            Self::Kubectl { version } => write!(f, "rendered by kubectl kustomize {version}"),
            Self::Helm { version, .. } => write!(f, "rendered by helm {version}"),
            Self::File(path) => write!(f, "manifests read from {}", path.display()),
        }
    }
}

/// The objects of a rendered overlay.
#[derive(Debug)]
pub struct Rendered {
    pub objects: Vec<Value>,
    pub by: Renderer,
}

/// Renders a mutant, which is a copy of a system with a deliberate defect. The overlay's load restrictor applies,
/// unless an annotation of the mutant turns it off.
pub async fn mutant(directory: &Path, overlay_restrictor: LoadRestrictor) -> Result<Rendered, Error> {
    let file = directory.join(KUSTOMIZATIONS[0]);
    let kustomization: Value = yaml::parse(&file.display().to_string(), &text_of(&file)?)
        .map_err(|problem| Error::input(problem.to_string()))?;
    let is_off = kustomization["metadata"]["annotations"][RESTRICTOR_ANNOTATION] == LoadRestrictor::Off.as_str();
    Ok(render(directory, None, if is_off { LoadRestrictor::Off } else { overlay_restrictor }, &[]).await?)
}

/// Renders a kustomization directory, or reads a manifest file. If no renderer is installed, the pre-rendered `copy` is
/// read instead. Charts under `helmCharts` see `api_versions` in addition to the APIs of Kubernetes.
///
/// # Errors
/// The overlay does not render (with the renderer's message), is not YAML, or there is neither a renderer nor a copy.
pub async fn render(
    overlay: &Path,
    copy: Option<&Path>,
    restrictor: LoadRestrictor,
    api_versions: &[String],
) -> Result<Rendered, NotRendered> {
    if !overlay.exists() {
        return Err(Error::input(format!("the overlay {} does not exist", overlay.display())).into());
    }
    if !gauntlet_machine::confinement::resolve(overlay)?.is_dir() {
        return Ok(read(overlay)?);
    }
    match find_renderer().await {
        Ok(renderer) => kustomize::build(overlay, renderer, restrictor, api_versions).await,
        Err(why) => match copy.filter(|path| path.is_file()) {
            Some(copy) => Ok(read(copy)?),
            None => Err(Error::input(format!("cannot render {}: {why}", overlay.display()))
                .hint(format!(
                    "install kubectl, which can render, or kustomize {}.{} or later",
                    OLDEST_KUSTOMIZE.0, OLDEST_KUSTOMIZE.1
                ))
                .into()),
        },
    }
}

/// Reads a file of manifests.
///
/// # Errors
/// As [`text_of`] and [`parse`].
pub fn read(path: &Path) -> Result<Rendered, Error> {
    Ok(Rendered { objects: parse(&path.display().to_string(), &text_of(path)?)?, by: Renderer::File(path.to_owned()) })
}

/// Parses YAML text into objects. `name` identifies the text in error messages. An Argo CD hook that has only a
/// `generateName` is given a name, and the output of `kubectl get` becomes [manifests](exported) again.
///
/// # Errors
/// The text is not YAML, or one of its documents is not a Kubernetes object.
pub fn parse(name: &str, text: &str) -> Result<Vec<Value>, Error> {
    let objects = yaml::parse_all(name, text).map_err(|problem| Error::input(problem.to_string()))?;
    let has_encrypted_identity =
        |object: &Value| [&object["kind"], &object["metadata"]["name"]].into_iter().any(sops::has_ciphertext);
    if let Some(n) = objects.iter().position(has_encrypted_identity) {
        let message = format!("{name}: SOPS has encrypted the kind or the name of document {}", n + 1);
        return Err(Error::input(message).hint(sops::TO_READ));
    }
    match objects.iter().position(|object| object["kind"].as_str().is_none() || object["apiVersion"].as_str().is_none())
    {
        Some(n) => Err(Error::input(format!("{name}: document {} is not a Kubernetes object", n + 1))
            .hint("every object has apiVersion and kind")),
        None => Ok(objects
            .into_iter()
            .filter_map(exported::manifest)
            .map(|object| if sync::is_annotated(&object) { sync::named(object) } else { object })
            .collect()),
    }
}

/// Finds the program that renders kustomizations on this machine: kustomize, or else kubectl.
///
/// # Errors
/// Why neither kustomize nor kubectl can be used.
pub async fn find_renderer() -> Result<Renderer, String> {
    static FOUND: OnceCell<Renderer> = OnceCell::const_new();
    FOUND.get_or_try_init(installed_renderer).await.cloned()
}

async fn installed_renderer() -> Result<Renderer, String> {
    let kustomize = output("kustomize", &["version"]).await;
    if let Some(version) = kustomize.as_deref().and_then(version_in)
        && (version.0, version.1) >= OLDEST_KUSTOMIZE
    {
        return Ok(Renderer::Kustomize { version: format_version(version) });
    }
    let kubectl = output("kubectl", &["version", "--client", "--output=json"]).await;
    let kubectl_version = kubectl.as_deref().and_then(|text| {
        let json: Value = serde_json::from_str(text).ok()?;
        version_in(json["clientVersion"]["gitVersion"].as_str()?)
    });
    match kubectl_version {
        Some(version) if (version.0, version.1) >= OLDEST_KUBECTL => {
            Ok(Renderer::Kubectl { version: format_version(version) })
        }
        Some(version) => {
            Err(format!("kubectl {} is too old to render, and kustomize is not installed", format_version(version)))
        }
        None => Err("neither kustomize nor kubectl is installed, or they do not run confined".to_owned()),
    }
}

/// The version of this machine's Helm.
///
/// # Errors
/// Why Helm cannot be used.
pub async fn find_helm() -> Result<String, String> {
    static FOUND: OnceCell<String> = OnceCell::const_new();
    FOUND.get_or_try_init(installed_helm).await.cloned()
}

async fn installed_helm() -> Result<String, String> {
    let version = output("helm", &["version", "--short"]).await;
    let version = version
        .as_deref()
        .and_then(version_in)
        .map(format_version)
        .ok_or("helm is not installed, or does not run confined")?;
    match gauntlet_machine::programs::releases::helm().is_met_by(&version) {
        true => Ok(version),
        false => Err(format!("helm {version} is too old")),
    }
}

/// A version as `1.2.3`.
pub fn format_version(version: (u32, u32, u32)) -> String {
    format!("{}.{}.{}", version.0, version.1, version.2)
}

/// The first `1.2.3` in a text.
pub fn version_in(text: &str) -> Option<(u32, u32, u32)> {
    text.split(|c: char| !c.is_ascii_digit() && c != '.').find_map(|word| {
        let mut numbers = word.split('.').map(|n| n.parse().ok());
        Some((numbers.next()??, numbers.next()??, numbers.next()??))
    })
}

async fn output(program: &str, arguments: &[&str]) -> Option<String> {
    let output = Confined::new(program).ok()?.output(arguments).await.ok()?.ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_found_in_what_programs_print() {
        for (text, version) in [
            ("v5.4.2\n", Some((5, 4, 2))),
            ("{Version:kustomize/v4.5.7 GitCommit:abc}", Some((4, 5, 7))),
            ("v1.32.0", Some((1, 32, 0))),
            ("unknown", None),
        ] {
            assert_eq!(version_in(text), version, "{text}");
        }
    }

    #[tokio::test]
    async fn a_missing_overlay_is_invalid_input() {
        let error = render(Path::new("/nonexistent/overlay"), None, LoadRestrictor::RootOnly, &[])
            .await
            .map_err(Error::from)
            .unwrap_err();
        assert_eq!(error.message, "the overlay /nonexistent/overlay does not exist");
        assert_eq!(error.exit_code(), gauntlet_findings::ExitCode::BadInput);
    }

    #[tokio::test]
    async fn a_document_that_is_no_object_is_named() {
        let file = tempfile::NamedTempFile::new().unwrap();
        gauntlet_machine::confinement::grants::allow_path(file.path());
        std::fs::write(file.path(), "apiVersion: v1\nkind: ConfigMap\n---\nfoo: 1\n").unwrap();
        let error = render(file.path(), None, LoadRestrictor::RootOnly, &[]).await.map_err(Error::from).unwrap_err();
        assert!(error.message.ends_with("document 2 is not a Kubernetes object"), "{error}");
    }
}
