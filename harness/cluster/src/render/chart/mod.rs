//! Helm charts. `helm template` renders a chart for planning and for `lint`; on a cluster, Helm renders it again.
//!
//! - `archive`: loads a chart and its dependencies as one archive
//! - `remote`: fetches charts from repositories; `credentials`: the user's logins for those repositories
//! - `discovery`: the version and the APIs that `helm template` sees
//! - [`command`]: runs Helm against a cluster; `admission`: checks which objects Helm may create there
//! - `capabilities`: makes `helm install` see additional APIs
//! - [`hooks`]: interprets hook annotations; `post_renderers`: applies kustomizations to Helm's output

mod admission;
mod archive;
mod capabilities;
pub mod command;
mod credentials;
mod discovery;
pub mod hooks;
mod post_renderers;
mod remote;

pub(super) use discovery::Discovery;
pub(super) use remote::Remote;
pub use remote::is_remote;

use crate::render::{self, NotRendered, Rendered, Renderer};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::{Confined, Exceeded, TEXT_MIB, text_of};
use gauntlet_manifests::namespace::with_default_namespace;
use gauntlet_manifests::{Manifest, yaml};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::net::TcpListener;

/// The file that makes a directory a chart.
pub const CHART: &str = "Chart.yaml";

/// The arguments of `helm template`. The output goes to files and not to stdout. When Helm talks to a server, it
/// refuses to print an object of a kind that the server does not know, but it skips this check for files.
const TEMPLATE: [&str; 5] =
    ["template", "--dry-run=server", "--output-dir=out", "--disable-openapi-validation", "--qps=1000"];

/// How Helm writes a release's objects.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Apply {
    /// Helm's default. An upgrade fails if it would change a field that another manager has set.
    #[default]
    ServerSide,
    /// Server-side apply that takes such fields over, as Flux's does.
    Forced,
    ClientSide,
}

/// How to render a chart. The fields correspond to Helm's options of the same names.
#[derive(Clone, Default)]
pub struct Settings {
    pub values: Vec<PathBuf>,
    /// Values that are merged after the values files.
    pub inline_values: Vec<Value>,
    pub set: Vec<String>,
    pub set_string: Vec<String>,
    pub version: Option<String>,
    /// The URL of a repository, with `http`, `https` or `oci`. The chart is then a name in it.
    pub repository: Option<String>,
    /// The name of the Helm release; by default the name of the chart.
    pub release_name: Option<String>,
    /// APIs that the chart sees besides those of Kubernetes: `GROUP/VERSION` or `GROUP/VERSION/KIND`.
    pub api_versions: Vec<String>,
    /// The Kubernetes version for `helm template`; by default the version of embedded clusters. An installation sees
    /// the cluster's own version.
    pub kube_version: Option<String>,
    pub apply: Apply,
    pub skip_crds: bool,
    pub skip_schema_validation: bool,
    /// Kustomizations without resources, which are applied in turn to Helm's output.
    pub post_renderers: Vec<Value>,
}

impl Settings {
    /// Returns the options to pass to every Helm command that renders the chart, except for `--values`.
    fn options(&self) -> Vec<String> {
        let set = self.set.iter().map(|set| format!("--set={set}"));
        let strings = self.set_string.iter().map(|set| format!("--set-string={set}"));
        set.chain(strings).chain(self.skip_schema_validation.then(|| "--skip-schema-validation".to_owned())).collect()
    }
}

/// A snapshot of a chart with its values. The snapshot is what gets installed, even if the chart's directory changes.
#[derive(Default, PartialEq, Eq)]
pub struct Package {
    /// The name of the Helm release.
    pub name: String,
    pub namespace: Option<String>,
    pub archive: Vec<u8>,
    pub apply: Apply,
    values: Vec<String>,
    options: Vec<String>,
    post_renderers: Vec<Value>,
    api_versions: Vec<String>,
    /// The objects that Helm creates during the installation, except Namespaces, which the run creates beforehand.
    pub objects: Vec<Value>,
    /// The content of `crds/`. Post-renderers never see these objects, so the run applies them itself.
    pub definitions: Vec<Value>,
    /// The hooks that run only after the installation: for tests, upgrades, rollbacks or the uninstallation.
    pub later_hooks: Vec<Value>,
}

/// Omits the values, which may be secret.
impl fmt::Debug for Package {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

impl Package {
    /// The namespace of the release.
    pub fn namespace(&self) -> &str {
        self.namespace.as_deref().unwrap_or("default")
    }

    /// The values from the values files and from `--set`, merged by Helm.
    ///
    /// # Errors
    /// Helm fails.
    pub async fn given_values(&self) -> Result<Value, Error> {
        let helm = Confined::new("helm")?;
        let mut arguments = ["install", "--dry-run=client", "--output=json"].map(OsString::from).to_vec();
        arguments.extend(self.arguments(&helm)?);
        // `helm install` has no `--api-versions`, without which the chart's templates may fail. Only the values are
        // needed here, so pass an empty chart in place of the archive.
        helm.write("empty/Chart.yaml", "{apiVersion: v2, name: empty, version: 1.0.0}")?;
        arguments.pop();
        arguments.push("./empty".into());
        let release = output(&helm, arguments).await?;
        Ok(serde_json::from_str::<Value>(&release).with_context(|| "cannot read the output of helm")?["config"].take())
    }

    /// Gives the release's namespace to namespaced objects that set none, as `helm install --namespace` does.
    fn placed(&self, objects: Vec<Value>) -> Vec<Value> {
        let all = Manifest::rendered(&[self.definitions.clone(), objects].concat());
        with_default_namespace(all, self.namespace.as_deref())
            .into_iter()
            .skip(self.definitions.len())
            .map(|manifest| manifest.object)
            .collect()
    }

    /// Returns the arguments with which every Helm command that renders the chart ends: the namespace, the values, the
    /// release name and the chart. Also writes the values files and the chart's archive into Helm's working directory.
    fn arguments(&self, helm: &Confined) -> Result<Vec<OsString>, Error> {
        let mut arguments: Vec<OsString> = vec!["--namespace".into(), self.namespace().into()];
        for (index, values) in self.values.iter().enumerate() {
            let file = helm.write(&format!("values-{}.yaml", index + 1), values)?;
            arguments.extend(["--values".into(), file.into()]);
        }
        arguments.extend(self.options.iter().map(OsString::from));
        let archive = helm.write("chart.tgz", &self.archive)?;
        // The chart chooses its own name, so `--` keeps that name from being parsed as an option.
        arguments.extend(["--".into(), self.name.as_str().into(), archive.into()]);
        Ok(arguments)
    }

    /// The output of `helm template`, for a cluster with the version and the APIs of these settings.
    async fn template(&self, settings: &Settings) -> Result<String, Error> {
        let doing = || "cannot serve the discovery of APIs to helm";
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.with_context(doing)?;
        let address = listener.local_addr().with_context(doing)?;
        // The schema of the values may refer to a URL.
        let helm = Confined::new("helm")?.with_downloads().with_port(address.port());
        let helm = helm.with_variable("HELM_KUBEAPISERVER", format!("http://{address}"));
        let mut arguments = TEMPLATE.map(OsString::from).to_vec();
        arguments.push(format!("--include-crds={}", !settings.skip_crds).into());
        arguments.extend(self.arguments(&helm)?);
        let discovery = Discovery::new(settings.kube_version.as_deref(), &settings.api_versions);
        let log = tokio::select! {
            log = output(&helm, arguments) => log?,
            error = discovery.serve(listener) => return Err(error).with_context(doing),
        };
        written(&log, |file| helm.read(&Path::new("out").join(file)))
    }

    /// Divides the objects of the documents into `definitions`, `objects` and `later_hooks`. Then removes from the
    /// documents the hooks that `helm install` does not create.
    fn sort(&mut self, documents: &mut [Document]) {
        let selected_objects = |is_template: bool| -> Vec<Value> {
            documents
                .iter()
                .filter(|document| document.is_template() == is_template)
                .flat_map(|document| document.objects.clone())
                .collect()
        };
        self.definitions = selected_objects(false);
        let objects = self.placed(selected_objects(true)).into_iter().filter(|object| object["kind"] != "Namespace");
        (self.objects, self.later_hooks) = objects.partition(hooks::is_installed);
        documents
            .iter_mut()
            .filter(|document| document.is_template())
            .for_each(|document| document.objects.retain(hooks::is_installed));
    }
}

/// A rendered chart.
#[derive(Debug)]
pub struct Chart {
    pub package: Arc<Package>,
    /// The objects that an installation creates, with the files that they come from.
    pub documents: Vec<Document>,
    pub by: Renderer,
}

impl From<Chart> for Rendered {
    fn from(Chart { package, documents, by }: Chart) -> Self {
        Self { objects: package.placed(documents.into_iter().flat_map(|document| document.objects).collect()), by }
    }
}

/// The rendered output of one file.
#[derive(Debug, PartialEq)]
pub struct Document {
    /// The file, relative to the chart.
    pub template: PathBuf,
    pub objects: Vec<Value>,
}

impl Document {
    /// Whether the document comes from a template, rather than from `crds/` of the chart or of a subchart in
    /// `charts/NAME`.
    fn is_template(&self) -> bool {
        self.template
            .iter()
            .step_by(2)
            .find(|directory| *directory != "charts")
            .is_none_or(|directory| directory != "crds")
    }
}

/// Whether the path names a chart: a chart's directory, an archive from `helm package`, or a [remote chart](is_remote).
pub fn is_chart(path: &Path) -> bool {
    let is_archive = path.extension().is_some_and(|extension| extension == "tgz") && path.is_file();
    path.join(CHART).is_file() || is_archive || is_remote(path)
}

/// Renders a chart. The namespace defaults to `default`.
///
/// # Errors
/// Helm is not installed, the chart cannot be fetched or does not render, or a link leads out of the repository.
pub async fn render(chart: &Path, settings: &Settings, namespace: Option<&str>) -> Result<Chart, NotRendered> {
    let shown = chart.display().to_string();
    let failed = |error: Error| error.doing(format!("{shown} does not render"));
    let mut values = settings.values.iter().map(|file| values_in(file)).collect::<Result<Vec<String>, Error>>()?;
    values.extend(settings.inline_values.iter().map(Value::to_string));
    let archive = archive::load(chart, settings).await.map_err(|why| match why {
        NotRendered::Other(error) => failed(error).into(),
        named => named,
    })?;
    let version = render::find_helm().await.map_err(|why| failed(Error::input(why)))?;
    let mut package = Package {
        name: release_name(chart, &archive, settings).await.map_err(failed)?,
        namespace: namespace.map(str::to_owned),
        archive,
        apply: settings.apply,
        values,
        options: settings.options(),
        post_renderers: settings.post_renderers.clone(),
        api_versions: settings.api_versions.clone(),
        ..Package::default()
    };
    let refused = |error: Error| failed(without_values(error, &package.values, settings));
    let mut documents = documents(&shown, &package.template(settings).await.map_err(refused)?)?;
    let crd_apis = defined_apis(&documents);
    if !crd_apis.is_empty() {
        // Helm installs `crds/` before it renders the templates, which then see those kinds.
        let settings = Settings { api_versions: [&settings.api_versions[..], &crd_apis].concat(), ..settings.clone() };
        documents = self::documents(&shown, &package.template(&settings).await.map_err(refused)?)?;
    }
    let mut documents = post_renderers::changed_documents(documents, &package.post_renderers).await?;
    package.sort(&mut documents);
    let package = Arc::new(package);
    Ok(Chart { by: Renderer::Helm { version, chart: package.clone() }, package, documents })
}

/// Helm's error without the values that it quotes, as it does for a value that the chart's schema refuses.
fn without_values(error: Error, files: &[String], settings: &Settings) -> Error {
    let files: Vec<Value> = files.iter().filter_map(|text| yaml::parse("values", text).ok()).collect();
    let redactor = gauntlet_recording::Redactor::default();
    redactor.learn_chart(&files, settings.set.iter().chain(&settings.set_string));
    Error { message: redactor.values(&error.message), ..error }
}

/// The kinds that the definitions in `crds/` serve, each as `GROUP/VERSION/KIND`.
fn defined_apis(documents: &[Document]) -> Vec<String> {
    let mut apis = Vec::new();
    for object in documents.iter().filter(|document| !document.is_template()).flat_map(|document| &document.objects) {
        let spec = &object["spec"];
        for version in spec["versions"].as_array().into_iter().flatten().filter(|version| version["served"] == true) {
            let parts = [&spec["group"], &version["name"], &spec["names"]["kind"]];
            apis.push(parts.map(|part| part.as_str().unwrap_or_default()).join("/"));
        }
    }
    apis
}

async fn release_name(chart: &Path, archive: &[u8], settings: &Settings) -> Result<String, Error> {
    let name_in_chart_file = || {
        let text = text_of(&chart.join(CHART)).ok().filter(|_| settings.repository.is_none())?;
        yaml::parse::<Value>(CHART, &text).ok()?["name"].as_str().map(str::to_owned)
    };
    if let Some(name) = settings.release_name.clone().or_else(name_in_chart_file) {
        return Ok(name);
    }
    let helm = Confined::new("helm")?;
    let file = helm.write("chart.tgz", archive)?;
    Ok(metadata(&helm, &file).await?["name"].as_str().unwrap_or("release").to_owned())
}

/// The text of a values file, which may be a pipe. The text is validated here, because Helm's error would name a
/// temporary copy.
fn values_in(file: &Path) -> Result<String, Error> {
    let name = file.display().to_string();
    let text = gauntlet_machine::confinement::text(&name, gauntlet_machine::confinement::open(file)?)?;
    yaml::parse_all(&name, &text).map_err(|problem| Error::input(problem.to_string()))?;
    Ok(text)
}

async fn metadata(helm: &Confined, chart: &Path) -> Result<Value, Error> {
    let text = output(helm, vec!["show".into(), "chart".into(), "--".into(), chart.into()]).await?;
    yaml::parse(CHART, &text).map_err(|problem| Error::input(problem.to_string()))
}

/// Runs a Helm command that needs no cluster, and returns its stdout.
async fn output(helm: &Confined, arguments: Vec<OsString>) -> Result<String, Error> {
    let ended = helm.output(arguments).await?;
    let output = ended.map_err(|limit| Error::input(limit.to_string()).hint(render::TO_NEED_LESS))?;
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        false => Err(Error::input(message(&output.stderr))),
    }
}

/// Helm's error, without the warnings before it.
pub(super) fn message(stderr: &[u8]) -> String {
    let text = format!("\n{}", String::from_utf8_lossy(stderr));
    let error = text.split_once("\nError: ").map_or(text.as_str(), |(_, error)| error);
    // If Helm printed no error, it has crashed. Drop the stack traces that follow the message.
    let error = error.split_once("\nfatal error: ").and_then(|(_, rest)| rest.lines().next()).unwrap_or(error);
    error.replace("Use --debug flag to render out invalid YAML", "").trim().to_owned()
}

/// Reads the only file that Helm has written into this subdirectory of its working directory.
fn only_file(helm: &Confined, directory: &str) -> Result<Vec<u8>, Error> {
    let first = || std::fs::read_dir(helm.directory().join(directory))?.next().ok_or(std::io::ErrorKind::NotFound)?;
    helm.read(&first().with_context(|| "cannot find the archive that helm has made")?.path())
}

/// Concatenates the documents that Helm wrote to files in `out`, in the order in which Helm would have printed them.
/// The order comes from `log`, Helm's stdout, which has a line `wrote out/FILE` for each document.
fn written(log: &str, read: impl Fn(&str) -> Result<Vec<u8>, Error>) -> Result<String, Error> {
    let mut files: BTreeMap<&str, VecDeque<String>> = BTreeMap::new();
    let order: Vec<&str> = log.lines().filter_map(|line| line.strip_prefix("wrote out/")).collect();
    let mut bytes = 0;
    for file in order.iter().copied().collect::<BTreeSet<&str>>() {
        let content = read(file)?;
        bytes += content.len() as u64;
        if bytes > TEXT_MIB << 20 {
            return Err(Error::input(Exceeded::Output { mib: TEXT_MIB }.to_string()).hint(render::TO_NEED_LESS));
        }
        let header = format!("---\n# Source: {file}\n");
        let text = String::from_utf8_lossy(&content);
        files.insert(file, text.split(header.as_str()).skip(1).map(|body| format!("{header}{body}")).collect());
    }
    let mut text: String = order.into_iter().filter_map(|file| files.get_mut(file)?.pop_front()).collect();
    // A template may print a `# Source:` header itself. Its file then splits into more parts than the log lists, so
    // append the remaining parts.
    text.extend(files.into_values().flatten());
    Ok(text)
}

/// The documents in the rendered text, where `# Source: CHART/FILE` precedes each file's output.
fn documents(chart: &str, text: &str) -> Result<Vec<Document>, Error> {
    let mut documents: Vec<Document> = Vec::new();
    let mut template = PathBuf::new();
    for text in format!("\n{text}").split("\n---") {
        if let Some(source) = text.lines().find_map(|line| line.strip_prefix("# Source: ")) {
            template = Path::new(source).components().skip(1).collect();
        }
        let objects = render::parse(&format!("{chart}/{}", template.display()), text)?;
        documents.push(Document { template: template.clone(), objects });
    }
    Ok(documents)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::apply::name_of;

    #[test]
    fn objects_are_placed_and_sorted_by_what_creates_them_and_when() {
        let text = r#"---
# Source: shop/charts/db/crds/both.yaml
{apiVersion: v1, kind: CustomResourceDefinition, metadata: {name: one}}
---
{apiVersion: v1, kind: CustomResourceDefinition, metadata: {name: two}}
---
# Source: shop/charts/crds/templates/job.yaml
{apiVersion: batch/v1, kind: Job, metadata: {name: three, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}}
---
# Source: shop/templates/all.yaml
{apiVersion: batch/v1, kind: Job, metadata: {name: four, namespace: other, annotations: {helm.sh/hook: post-delete}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: other}}
"#;
        let mut found = documents("shop", text).unwrap();
        let mut chart = Package { namespace: Some("shop".to_owned()), ..Package::default() };
        chart.sort(&mut found);
        let names = |objects: &[Value]| objects.iter().map(name_of).collect::<Vec<String>>();
        assert_eq!(names(&chart.definitions), ["CustomResourceDefinition one", "CustomResourceDefinition two"]);
        assert_eq!(names(&chart.objects), ["Job shop/three"]);
        assert_eq!(names(&chart.later_hooks), ["Job other/four"]);
        assert_eq!(found.iter().flat_map(|document| &document.objects).count(), 4);
    }

    #[test]
    fn documents_in_files_keep_the_order_in_which_helm_has_written_them() {
        let document = |file: &str, body: &str| format!("---\n# Source: {file}\n{body}\n");
        let read = |file: &str| Ok((document(file, "first") + &document(file, "second")).into_bytes());
        let text = written("wrote out/b\nwrote out/a\nwrote out/b\n\n", read).unwrap();
        let expected = [("b", "first"), ("a", "first"), ("b", "second"), ("a", "second")];
        assert_eq!(text, expected.map(|(file, body)| document(file, body)).concat());
    }

    #[test]
    fn a_template_that_makes_no_object_is_named() {
        let error = documents("shop", "---\n# Source: shop/templates/a.yaml\nport: 80\n").unwrap_err();
        assert!(error.message.starts_with("shop/templates/a.yaml: "), "{error}");
    }

    #[test]
    fn the_name_of_a_chart_is_never_an_option_of_helm() {
        let chart = Package { name: "--post-renderer=sh".to_owned(), ..Package::default() };
        assert_eq!(chart.arguments(&Confined::new("sh").unwrap()).unwrap()[2..4], ["--", "--post-renderer=sh"]);
    }
}
