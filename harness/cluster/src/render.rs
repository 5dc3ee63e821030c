//! Finds and runs the renderers: kustomize, kubectl's kustomize and Helm. Reads manifests and rendered copies.
//!
//! - [`chart`]: Helm charts
//! - `limits`: time, memory and environment of a renderer
//! - `files`: files that the input names

pub mod chart;
mod files;
pub(crate) mod limits;

pub use files::{check_inside, text, text_of};
pub(crate) use files::{check_links, shared_folder};
pub use limits::Exceeded;

use chart::Package;
use gauntlet_core::contract::model::LoadRestrictor;
use gauntlet_core::error::WithContext;
use gauntlet_core::{Error, suggest, yaml};
use limits::LIMITS;
use serde_json::Value;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::Arc;

/// The first kustomize that knows all that today's overlays use; kubectl has it since 1.27.
const OLDEST_KUSTOMIZE: (u32, u32) = (5, 0);
/// The first kubectl with that kustomize.
pub const OLDEST_KUBECTL: (u32, u32) = (1, 27);

/// The files that make a folder a kustomization.
pub const KUSTOMIZATIONS: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// The annotation by which a mutant sets its load restrictor.
const OF_MUTANT: &str = "gauntlet.test/load-restrictor";

/// How a user turns the load restrictor off.
pub const TO_READ_OUTSIDE: &str = "move the file, or allow this kustomization to read any file of this machine: \
    --load-restrictor LoadRestrictionsNone, or `loadRestrictor: LoadRestrictionsNone` in the contract's overlay";

/// What a user does about a renderer that has reached a limit.
pub(crate) const TO_NEED_LESS: &str =
    "look for YAML aliases or loops that multiply, or render it yourself and name the result";

/// Whether a path is a kustomization, which takes a program to render.
pub fn is_kustomization(path: &Path) -> bool {
    kustomization_of(path).is_some()
}

/// The file that makes a folder a kustomization.
pub fn kustomization_of(folder: &Path) -> Option<PathBuf> {
    KUSTOMIZATIONS.iter().map(|name| folder.join(name)).find(|path| path.is_file())
}

/// Why there are no objects.
#[derive(Debug)]
pub enum NotRendered {
    /// The kustomization in the folder `root` reads a file that is not in or below it.
    OutsideFile {
        root: PathBuf,
        file: PathBuf,
    },
    Exceeded {
        overlay: PathBuf,
        limit: Exceeded,
    },
    Other(Error),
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
                let message = format!("`kubectl apply -k` refuses {root}: it reads {file}, outside of its folder");
                Self::input(message).hint(TO_READ_OUTSIDE)
            }
            NotRendered::Exceeded { overlay, limit } => {
                Self::input(format!("{} does not render: {limit}", overlay.display())).hint(TO_NEED_LESS)
            }
            NotRendered::Other(error) => error,
        }
    }
}

/// Where the objects of an overlay come from.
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
    /// A manifest that needs no rendering, or the copy in the repository.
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
            Self::File(path) => write!(f, "manifests of {}", path.display()),
        }
    }
}

/// An overlay as objects.
#[derive(Debug)]
pub struct Rendered {
    pub objects: Vec<Value>,
    pub by: Renderer,
}

/// Renders a mutant with the restrictor of its overlay, unless its annotation turns that off.
///
/// # Errors
/// As [`render`].
pub async fn mutant(folder: &Path, of_overlay: LoadRestrictor) -> Result<Rendered, Error> {
    let file = folder.join(KUSTOMIZATIONS[0]);
    let own: Value = yaml::parse(&file.display().to_string(), &text_of(&file)?)
        .map_err(|problem| Error::input(problem.to_string()))?;
    let is_off = own["metadata"]["annotations"][OF_MUTANT] == LoadRestrictor::Off.as_str();
    Ok(render(folder, None, if is_off { LoadRestrictor::Off } else { of_overlay }).await?)
}

/// Renders a kustomization folder or reads a manifest. `copy` is used where no program can render.
///
/// # Errors
/// The overlay does not render (with the renderer's message), is not YAML, or there is neither a renderer nor a copy.
pub async fn render(overlay: &Path, copy: Option<&Path>, restrictor: LoadRestrictor) -> Result<Rendered, NotRendered> {
    if !overlay.exists() {
        return Err(Error::input(format!("the overlay {} does not exist", overlay.display())).into());
    }
    if !overlay.is_dir() {
        return Ok(read(overlay)?);
    }
    match find_renderer().await {
        Ok(renderer) => build(overlay, renderer, restrictor).await,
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

/// Reads objects; `name` is what messages call the text.
///
/// # Errors
/// The text is not YAML, or one of its documents is not a Kubernetes object.
pub fn parse(name: &str, text: &str) -> Result<Vec<Value>, Error> {
    let objects = yaml::parse_all(name, text).map_err(|problem| Error::input(problem.to_string()))?;
    match objects.iter().position(|object| object["kind"].as_str().is_none() || object["apiVersion"].as_str().is_none())
    {
        Some(n) => Err(Error::input(format!("{name}: document {} is not a Kubernetes object", n + 1))
            .hint("every object has apiVersion and kind")),
        None => Ok(objects),
    }
}

/// The program that renders on this machine.
///
/// # Errors
/// Why neither program will do.
pub async fn find_renderer() -> Result<Renderer, String> {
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
        None => Err("neither kustomize nor kubectl is installed".to_owned()),
    }
}

/// The version of this machine's Helm.
///
/// # Errors
/// Why there is none.
pub async fn find_helm() -> Result<String, String> {
    let version = output("helm", &["version", "--short"]).await;
    let version = version.as_deref().and_then(version_in).map(format_version).ok_or("helm is not installed")?;
    match gauntlet_programs::releases::helm().is_met_by(&version) {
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
    let output = LIMITS.run(program, arguments).await.ok()?.ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Runs a renderer within its limits. The overlay is its last argument.
async fn run(program: &str, arguments: &[&OsStr], overlay: &Path) -> Result<Output, NotRendered> {
    // A relative path could be taken for an option or a remote base.
    let path = std::path::absolute(overlay).with_context(|| format!("cannot find {}", overlay.display()))?;
    let ended = LIMITS.run(program, [arguments, &[path.as_os_str()]].concat()).await;
    let ended = ended.with_context(|| format!("cannot run {program}"))?;
    ended.map_err(|limit| NotRendered::Exceeded { overlay: overlay.to_owned(), limit })
}

async fn build(overlay: &Path, renderer: Renderer, restrictor: LoadRestrictor) -> Result<Rendered, NotRendered> {
    let (program, verb) = match renderer {
        Renderer::Kustomize { .. } => ("kustomize", "build"),
        _ => ("kubectl", "kustomize"),
    };
    let restrictor = format!("--load-restrictor={}", restrictor.as_str());
    let output = run(program, &[verb, &restrictor].map(OsStr::new), overlay).await?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        if let Some((file, root)) = outside_file(&stderr) {
            return Err(NotRendered::OutsideFile { root: root.into(), file: file.into() });
        }
        let (why, advice) = reason(&stderr);
        let error = Error::input(format!("{} does not render: {why}", overlay.display()));
        let command = format!("see it for yourself: {program} {verb} {restrictor} {}", overlay.display());
        return Err(advice.into_iter().chain([command]).fold(error, Error::hint).into());
    }
    let text = String::from_utf8_lossy(&output.stdout);
    Ok(Rendered { objects: parse(&overlay.display().to_string(), &text)?, by: renderer })
}

/// The file that the load restrictor has refused, and the folder of the kustomization that reads it.
fn outside_file(stderr: &str) -> Option<(&str, &str)> {
    let (file, rest) = stderr.rsplit_once("security; file '")?.1.split_once("' is not in or below '")?;
    Some((file, rest.split_once('\'')?.0))
}

/// Extracts why a kustomization does not render from the renderer's stderr: without log prefixes, and only the missing
/// file or unreachable address rather than every attempt. Also returns a hint, if the fix is clear.
fn reason(stderr: &str) -> (String, Option<String>) {
    let stderr = stderr.trim();
    let quoted = stderr.split_once("err=").and_then(|(_, error)| serde_json::from_str::<String>(error).ok());
    // Several lines are between angle brackets.
    let several = stderr.split_once("err=<").map(|(_, error)| error.trim_end_matches('>').trim());
    let stderr = quoted.as_deref().or(several).unwrap_or(stderr);
    let missing = stderr.split_once("open ").and_then(|(_, rest)| rest.split_once(": no such file or directory"));
    let unanswered = stderr.split_once("Get \"").and_then(|(_, rest)| rest.split_once("\": "));
    let unknown = stderr.split_once("unknown field \"").and_then(|(_, rest)| rest.split_once('"'));
    match (missing, unanswered, unknown) {
        (Some((file, _)), ..) => (format!("it refers to {file}, which does not exist"), None),
        (_, Some((address, rest)), _) => {
            let (why, advice) = unanswered_for(rest.split(['\'', '\n']).next().unwrap_or(rest));
            (format!("it refers to {address}, which cannot be fetched: {why}"), advice.map(str::to_owned))
        }
        (_, _, Some((field, _))) => {
            let meant = suggest::closest(field, FIELDS).map(|meant| format!("did you mean `{meant}`?"));
            let advice = meant.unwrap_or_else(|| "remove it, or correct its name".to_owned());
            (format!("kustomize knows no field `{field}`"), Some(advice))
        }
        _ => (stderr.trim_start_matches("Error: ").to_owned(), None),
    }
}

/// Fields of a kustomization that are often misspelt.
const FIELDS: [&str; 20] = [
    "apiVersion",
    "kind",
    "metadata",
    "resources",
    "components",
    "patches",
    "images",
    "replicas",
    "namespace",
    "namePrefix",
    "nameSuffix",
    "labels",
    "commonAnnotations",
    "configMapGenerator",
    "secretGenerator",
    "generatorOptions",
    "replacements",
    "transformers",
    "generators",
    "helmCharts",
];

/// Why an address cannot be fetched, from the HTTP client's error message; and a hint.
fn unanswered_for(message: &str) -> (&str, Option<&'static str>) {
    let known = [
        ("lookup ", "its host cannot be found", "correct the address, or see whether this machine is online"),
        ("connection refused", "the connection was refused", "correct the address, or see whether its server runs"),
        ("i/o timeout", "the connection timed out", "see whether this machine may connect to it, or needs a proxy"),
    ];
    let known = known.into_iter().find(|(part, ..)| message.contains(part));
    known.map_or((message, None), |(_, why, advice)| (why, Some(advice)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn render_errors_are_reduced_to_their_cause() {
        for (stderr, expected, advice) in [
            (
                r#"E1220 12:55:09.6 23405 run.go:72] "command failed" err="accumulating resources: accumulation err='accumulating resources from 'a.yaml': open /x/a.yaml: no such file or directory': must build at directory""#,
                "it refers to /x/a.yaml, which does not exist",
                None,
            ),
            (
                r#"E1220 12:55:09.1 23386 run.go:72] "command failed" err="invalid Kustomization: yaml: line 1: did not find expected ','""#,
                "invalid Kustomization: yaml: line 1: did not find expected ','",
                None,
            ),
            (
                r#"E1221 23:26:58.3 7152 run.go:72] "command failed" err="invalid Kustomization: json: unknown field \"resorces\"""#,
                "kustomize knows no field `resorces`",
                Some("did you mean `resources`?"),
            ),
            (
                "Error: invalid Kustomization: json: unknown field \"foo\"",
                "kustomize knows no field `foo`",
                Some("remove it, or correct its name"),
            ),
            (
                "E1221 07:39:52.7 26038 run.go:72] \"command failed\" err=<\n\taccumulating resources: accumulation \
                 err='accumulating resources from 'https://example.com/a.yaml': Get \"https://example.com/a.yaml\": \
                 dial tcp: lookup example.com: no such host': failed to run git\n\t: exit status 128\n >",
                "it refers to https://example.com/a.yaml, which cannot be fetched: its host cannot be found",
                Some("correct the address, or see whether this machine is online"),
            ),
            ("Error: no matches for Id Deployment.v1.apps/api\n", "no matches for Id Deployment.v1.apps/api", None),
        ] {
            assert_eq!(reason(stderr), (expected.to_owned(), advice.map(str::to_owned)));
        }
    }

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
        let error = render(Path::new("/nonexistent/overlay"), None, LoadRestrictor::RootOnly)
            .await
            .map_err(Error::from)
            .unwrap_err();
        assert_eq!(error.message, "the overlay /nonexistent/overlay does not exist");
        assert_eq!(error.exit_code(), gauntlet_core::ExitCode::BadInput);
    }

    #[tokio::test]
    async fn a_document_that_is_no_object_is_named() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "apiVersion: v1\nkind: ConfigMap\n---\nfoo: 1\n").unwrap();
        let error = render(file.path(), None, LoadRestrictor::RootOnly).await.map_err(Error::from).unwrap_err();
        assert!(error.message.ends_with("document 2 is not a Kubernetes object"), "{error}");
    }
}
