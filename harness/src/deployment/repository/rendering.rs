//! Renders overlays and the sources of applications, from files inside of the repository.

use super::candidates::{Candidate, Form, local_subcharts};
use super::checkout::Directory;
use super::{Content, NotRead, Options};
use crate::deployment::ensure_renderer;
use crate::deployment::manifest_files::looks_like_manifests;
use crate::deployment::manifests::{self, relative, taken_origin};
use gauntlet_cluster::chart::{self, Settings, hooks};
use gauntlet_cluster::host;
use gauntlet_cluster::render::mirror::Mirror;
use gauntlet_cluster::render::references::References;
use gauntlet_cluster::render::tools::Tool;
use gauntlet_cluster::render::{self, KUSTOMIZATIONS, NotRendered, Rendered, Renderer};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::Manifest;
use gauntlet_manifests::gitops::{Chart, Checkout, Location, Source};
use gauntlet_manifests::namespace::with_default_namespace;
use gauntlet_model::contract::model::LoadRestrictor;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// Phrases in Helm's errors which mean that a chart requires values.
const ASKS_FOR_VALUES: [&str; 2] = ["execution error at", "specifications of the schema"];

#[derive(Clone, Copy)]
pub struct Rendering<'a> {
    pub checkout: &'a Directory,
    pub options: &'a Options<'a>,
}

impl Rendering<'_> {
    /// Renders a candidate as if the command line had named it.
    pub async fn overlay(self, candidate: &Candidate) -> Result<Content, NotRead> {
        let Options { here, namespace, restrictor, .. } = *self.options;
        let Candidate { path, form, reads } = candidate;
        match form {
            Form::Template => Err(NotRead::unavailable("it is a template, and not valid YAML".to_owned())),
            Form::Other(tool) => Err(self.refusal(tool, path)),
            Form::Files => {
                let Content { manifests, by } = self.files(path, reads)?;
                Ok(Content { manifests: with_default_namespace(manifests, namespace), by })
            }
            Form::Kustomization | Form::Chart => {
                ensure_renderer(path, self.options.no_install).await.map_err(NotRead::Unavailable)?;
                let kube_version = self.options.settings.kube_version.clone();
                let settings =
                    Settings { api_versions: self.api_versions().to_vec(), kube_version, ..Settings::default() };
                let requires_values = |error: &Error| ASKS_FOR_VALUES.iter().any(|part| error.message.contains(part));
                match manifests::read(path, here, &settings, namespace, restrictor).await.map_err(not_read) {
                    Ok(read) => Ok(Content { manifests: [read.replaced, read.manifests].concat(), by: read.by }),
                    Err(NotRead::Invalid(error)) if *form == Form::Chart && requires_values(&error) => {
                        Err(NotRead::Unavailable(error.hint("name the chart itself, with --values")))
                    }
                    Err(why) => Err(why),
                }
            }
        }
    }

    /// The existing files and directories that a source is rendered from, with links resolved.
    pub fn reads(self, source: &Source) -> Vec<PathBuf> {
        let top = &self.checkout.top;
        let referenced = match source {
            Source::Kustomization { directory, content, .. } => {
                References::from_content(&top.join(directory), content).local_paths()
            }
            Source::Files { files, .. } => files.clone(),
            Source::Jsonnet(file) => file.parent().into_iter().map(Path::to_owned).collect(),
            Source::Chart(Location::Local(chart), _) => local_subcharts(&top.join(chart)).into_iter().collect(),
            Source::Plugin { directory, .. } => References::from_directory(&top.join(directory)).local_paths(),
            Source::Chart(..) => vec![],
        };
        let all = referenced.iter().map(PathBuf::as_path).chain(source.path());
        all.filter_map(|path| top.join(path).canonicalize().ok()).collect()
    }

    pub async fn source(self, source: &Source) -> Result<Content, NotRead> {
        let top = &self.checkout.top;
        match source {
            Source::Kustomization { directory, content, ignore } => {
                let reads = self.reads(source);
                let mut files =
                    reads.iter().filter(|path| path.is_file()).filter_map(|path| path.strip_prefix(top).ok());
                if let Some(file) = files.find(|file| ignore.excludes(file)) {
                    let error = Error::input(format!("it needs {}, which its source excludes", file.display()));
                    return Err(error.hint("correct .sourceignore, or the source's `ignore`").into());
                }
                self.kustomization(&self.checkout.resolved(directory)?, content).await
            }
            Source::Files { directory, files } => self.directory(directory, files),
            Source::Chart(location, chart) => self.chart(location, chart).await,
            Source::Jsonnet(file) => Err(self.refusal(&Tool::Jsonnet, file)),
            Source::Plugin { directory, application } => {
                Err(self.refusal(&Tool::ArgoPlugin { application: application.clone() }, directory))
            }
        }
    }

    /// Reads the manifests among these files. Refuses a directory that belongs to another tool, such as Helmfile: Argo
    /// CD may render it with a plugin, even if the Application names none.
    fn directory(self, directory: &Path, files: &[PathBuf]) -> Result<Content, NotRead> {
        let is_not_manifest = |file: &PathBuf| self.checkout.text(file).is_ok_and(|text| !looks_like_manifests(&text));
        let files: Vec<&PathBuf> = files.iter().filter(|file| !is_not_manifest(file)).collect();
        match Tool::of(&self.checkout.top.join(directory)) {
            Some(tool) if tool == Tool::Helmfile || files.is_empty() => Err(self.refusal(&tool, directory)),
            _ if files.is_empty() => {
                Err(NotRead::unavailable(format!("no file that it selects in {} has manifests", self.shown(directory))))
            }
            _ => Ok(self.files(&self.checkout.top.join(directory), files)?),
        }
    }

    fn files<'a>(self, directory: &Path, files: impl IntoIterator<Item = &'a PathBuf>) -> Result<Content, Error> {
        let mut manifests = Vec::new();
        for path in files {
            let file = self.shown(path);
            let objects = render::parse(&file, &self.checkout.text(path)?)?;
            manifests.extend(objects.into_iter().map(|object| Manifest { object, file: file.clone() }));
        }
        Ok(Content { manifests, by: Renderer::File(self.shown(directory).into()) })
    }

    /// Renders a copy of the directory, with `content` as its kustomization.
    async fn kustomization(self, directory: &Path, content: &Value) -> Result<Content, NotRead> {
        let mirror = Mirror::new(&References::from_content(directory, content))?;
        let copy = mirror.path(directory);
        let mut content = content.clone();
        content["buildMetadata"] = json!(["originAnnotations"]);
        let file = render::kustomization_of(&copy).unwrap_or_else(|| copy.join(KUSTOMIZATIONS[0]));
        std::fs::write(&file, content.to_string()).with_context(|| format!("cannot write {}", file.display()))?;
        mirror.link_the_rest(&self.checkout.top)?;
        ensure_renderer(&copy, self.options.no_install).await.map_err(NotRead::Unavailable)?;
        let rendered = render::render(&copy, None, LoadRestrictor::Off, self.api_versions()).await;
        let Rendered { objects, by } = rendered.map_err(|why| without_prefix(not_read(why), mirror.root()))?;
        let manifest = |mut object: Value| {
            let file = self.shown(&directory.join(taken_origin(&mut object).unwrap_or_default()));
            Manifest { object, file }
        };
        Ok(Content { manifests: objects.into_iter().map(manifest).collect(), by })
    }

    /// Renders a chart. If the chart is remote, the `file` of each manifest is left empty.
    async fn chart(self, location: &Location, declared: &Chart) -> Result<Content, NotRead> {
        host::ensure_helm(self.options.no_install).await.map_err(NotRead::Unavailable)?;
        if !declared.post_renderers.is_empty() {
            host::ensure_renderer(self.options.no_install).await.map_err(NotRead::Unavailable)?;
        }
        let mut settings = self.settings(declared.clone());
        let path = match location {
            Location::Local(path) => self.checkout.resolved(path)?,
            Location::Remote { repository, name, version } => {
                settings.repository = Some(repository.clone());
                settings.version.clone_from(version);
                name.into()
            }
        };
        let chart = chart::render(&path, &settings, declared.namespace.as_deref()).await.map_err(not_read)?;
        let manifest = |object: &Value, template: &Path| {
            let file = if settings.repository.is_some() { String::new() } else { self.shown(&path.join(template)) };
            Manifest { object: object.clone(), file }
        };
        let mut manifests = Vec::new();
        for document in &chart.documents {
            manifests.extend(document.objects.iter().map(|object| manifest(object, &document.template)));
        }
        if declared.is_release {
            return Ok(Content { manifests, by: chart.by });
        }
        let later = chart.package.later_hooks.iter().filter(|hook| !hooks::is_test(hook));
        manifests.extend(later.map(|hook| manifest(hook, Path::new(chart::CHART))));
        Ok(Content { manifests, by: Renderer::File(path) })
    }

    fn settings(self, chart: Chart) -> Settings {
        Settings {
            release_name: Some(chart.release_name),
            inline_values: chart.values,
            set: chart.set,
            set_string: chart.set_string,
            api_versions: [&chart.api_versions[..], self.api_versions()].concat(),
            kube_version: chart.kube_version.or_else(|| self.options.settings.kube_version.clone()),
            apply: if chart.is_client_side { chart::Apply::ClientSide } else { chart::Apply::Forced },
            skip_crds: chart.skip_crds,
            skip_schema_validation: chart.skip_schema_validation,
            post_renderers: chart.post_renderers,
            ..Settings::default()
        }
    }

    fn api_versions(&self) -> &[String] {
        &self.options.settings.api_versions
    }

    fn refusal(self, tool: &Tool, path: &Path) -> NotRead {
        not_read(tool.refusal(Path::new(&self.shown(path))))
    }

    fn shown(self, path: &Path) -> String {
        relative(&self.checkout.top.join(path), self.options.here)
    }
}

fn not_read(why: NotRendered) -> NotRead {
    match why {
        NotRendered::OtherTool(error) => NotRead::OtherTool(error),
        NotRendered::Unavailable(error) => NotRead::Unavailable(error),
        NotRendered::Exceeded { .. } => NotRead::Unavailable(why.into()),
        why => Error::from(why).into(),
    }
}

/// Rewrites an error so that it names the original files instead of their copies in `mirror`.
fn without_prefix(mut why: NotRead, mirror: &Path) -> NotRead {
    let (NotRead::Unavailable(error) | NotRead::OtherTool(error) | NotRead::Invalid(error)) = &mut why;
    // The user cannot repeat a command that ran on the temporary copy.
    error.hints.retain(|hint| !hint.starts_with("see it for yourself"));
    for text in error.hints.iter_mut().chain([&mut error.message]) {
        *text = text.replace(&*mirror.to_string_lossy(), "");
    }
    why
}
