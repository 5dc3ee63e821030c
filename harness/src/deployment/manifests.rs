//! Reads manifests from a kustomization, a Helm chart, a directory, a file or stdin, and records each object's source
//! file.

use super::manifest_files::{has_manifest_extension, has_manifests, is_hidden, is_hidden_setting};
use super::near_misses;
use gauntlet_cluster::chart::{self, Chart, Settings};
use gauntlet_cluster::notice::notice;
use gauntlet_cluster::render::tools::Tool;
use gauntlet_cluster::render::{self, KUSTOMIZATIONS, NotRendered, Rendered, Renderer, is_kustomization};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::grants::Scratch;
use gauntlet_manifests::namespace::with_default_namespace;
use gauntlet_manifests::{Manifest, yaml};
use gauntlet_model::contract::model::LoadRestrictor;
use gauntlet_model::lint::twins;
use gauntlet_scenarios::experiments::custom::names::is_test_directory;
use gauntlet_systems::is_contract;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

/// Manifests and where they were read from.
pub struct Read {
    pub manifests: Vec<Manifest>,
    /// Earlier definitions of objects that are defined more than once. `manifests` has only the last definition.
    pub replaced: Vec<Manifest>,
    /// How the manifests were rendered.
    pub by: Renderer,
    /// The name for the overlay.
    pub overlay: String,
    /// The `path` that a contract's overlay needs for these manifests, relative to the contract's directory.
    pub path: String,
    /// The kustomize load restrictor with which `path` renders.
    pub restrictor: LoadRestrictor,
    /// Additional files that `gauntlet init` must write: each path, relative to the contract, with its text.
    pub further: Vec<(PathBuf, String)>,
}

impl Read {
    /// Objects that set no namespace get `namespace`.
    fn new(manifests: Vec<Manifest>, namespace: Option<&str>, by: Renderer, overlay: &str, path: String) -> Self {
        let (manifests, replaced) = twins::split(with_default_namespace(manifests, namespace));
        let overlay = overlay.to_owned();
        Self { manifests, replaced, by, overlay, path, restrictor: LoadRestrictor::RootOnly, further: vec![] }
    }
}

const TEMPLATE_HINT: &str = "Helm templates are rendered with their whole chart: name its directory";

/// The annotation in which kustomize records an object's source file.
const ORIGIN: &str = "config.kubernetes.io/origin";

/// The default system name: the namespace of most objects, or else the overlay's name.
pub fn system_name(manifests: &[Manifest], overlay: &str) -> String {
    let mut count: BTreeMap<&str, usize> = BTreeMap::new();
    for namespace in manifests.iter().filter_map(Manifest::stated_namespace) {
        *count.entry(namespace).or_default() += 1;
    }
    let most_common = count.into_iter().filter(|(name, _)| *name != "default").max_by_key(|(_, n)| *n);
    most_common.map_or(overlay, |(name, _)| name).to_owned()
}

/// The path that means stdin, as in `kubectl apply -f -`.
pub const STANDARD_INPUT: &str = "-";

/// Reads manifests from stdin and also returns the raw text. Objects that set no namespace get `namespace`.
///
/// # Errors
/// The input is not a list of Kubernetes objects.
pub fn read_standard_input(namespace: Option<&str>) -> Result<(Read, String), Error> {
    let text = gauntlet_machine::confinement::text("standard input", std::io::stdin())?;
    let objects = render::parse("standard input", &text)?;
    let manifests = objects.into_iter().map(|object| Manifest { object, file: "standard input".to_owned() }).collect();
    let by = Renderer::File("standard input".into());
    Ok((Read::new(manifests, namespace, by, "stdin", STANDARD_INPUT.to_owned()), text))
}

/// Reads the manifests at `from`. File names in the result are relative to the directory `into`, which need not exist.
/// Objects that set no namespace get `namespace`. If `from` is a Helm chart, it is rendered with `settings`, as a
/// release in `namespace`.
///
/// # Errors
/// There are no manifests, or they cannot be read or rendered.
pub async fn read(
    from: &Path,
    into: &Path,
    settings: &Settings,
    namespace: Option<&str>,
    restrictor: LoadRestrictor,
) -> Result<Read, NotRendered> {
    if chart::is_remote(from) {
        let chart = chart::render(from, settings, namespace).await?;
        let shown = into.join(&chart.package.name);
        return Ok(from_chart(chart, &shown, into));
    }
    let found = gauntlet_machine::confinement::resolve(from).map_err(|error| match from.exists() {
        true => error,
        false => error.hint("name a directory with a kustomization.yaml or with manifests, or one file of manifests"),
    })?;
    if chart::is_chart(&found) {
        return Ok(from_chart(chart::render(&found, settings, namespace).await?, &found, into));
    }
    if let Some(tool) = Tool::of(from) {
        return Err(tool.refusal(from));
    }
    let name = found.file_stem().and_then(|name| name.to_str()).unwrap_or("base").to_owned();
    let path = relative(&found, into);
    if found.is_file() {
        let manifests = file(&found, into)?;
        if manifests.iter().any(|manifest| manifest.group() == "skaffold") {
            return Err(Tool::Skaffold.refusal(from));
        }
        if manifests.is_empty() && has_manifests(&found) {
            let error = Error::input(format!("{} has only objects that a cluster creates by itself", from.display()));
            return Err(error.hint("export what owns them, as in `kubectl get deployments,services -o yaml`").into());
        }
        return Ok(Read::new(manifests, namespace, Renderer::File(from.to_owned()), &name, path));
    }
    if is_kustomization(&found) {
        let (manifests, by) = kustomization(&found, into, restrictor, &settings.api_versions).await?;
        return Ok(Read { restrictor, ..Read::new(manifests, namespace, by, &name, path) });
    }
    near_misses::of_manifests(from)?.iter().for_each(notice);
    let files = manifests_in(&found)?;
    let mut manifests = Vec::new();
    for path in &files {
        manifests.extend(file(path, into)?);
    }
    let wrapper_directory = Path::new("deploy").join(&name);
    let resources =
        files.iter().map(|file| format!("  - {}\n", Value::from(relative(file, &into.join(&wrapper_directory)))));
    let text = format!("resources:\n{}", resources.collect::<String>());
    let path = wrapper_directory.display().to_string();
    let read = Read::new(manifests, namespace, Renderer::File(from.to_owned()), &name, path);
    // `gauntlet init` writes a kustomization that lists these files. They are outside of its directory, so the load
    // restrictor must be off.
    Ok(Read {
        restrictor: LoadRestrictor::Off,
        further: vec![(wrapper_directory.join(KUSTOMIZATIONS[0]), text)],
        ..read
    })
}

/// Keeps only the last of duplicate objects, as `kubectl apply -f` does.
pub fn last_of_each(manifests: Vec<Manifest>) -> Vec<Manifest> {
    twins::split(manifests).0
}

/// Converts a rendered chart, whose directory is `found`, to manifests. Each object's source file is its template.
fn from_chart(Chart { package, documents, by }: Chart, found: &Path, into: &Path) -> Read {
    let manifests = documents.into_iter().flat_map(|document| {
        let file = relative(&found.join(&document.template), into);
        document.objects.into_iter().map(move |object| Manifest { object, file: file.clone() })
    });
    Read::new(manifests.collect(), package.namespace.as_deref(), by, &package.name, relative(found, into))
}

/// The manifest files in a directory, sorted by path. Like `kubectl apply -f`, this ignores subdirectories, unless the
/// directory itself has no manifests.
fn manifests_in(directory: &Path) -> Result<Vec<PathBuf>, Error> {
    let mut found = files_in(directory)?;
    found.retain(|file| !is_contract(file));
    let find_named = |names: &[&str]| {
        let has_name = |path: &&PathBuf| path.file_name().is_some_and(|name| names.iter().any(|known| name == *known));
        found.iter().find(has_name)
    };
    if let Some(file) = find_named(&[chart::CHART]) {
        let directory = file.parent().unwrap_or(directory).display().to_string();
        return Err(Error::input(format!("{} belongs to a Helm chart, not to manifests", file.display()))
            .hint(format!("name the chart's directory: {directory}")));
    }
    let is_manifest = |path: &&PathBuf| has_manifest_extension(path);
    let top_level_files: Vec<PathBuf> =
        found.iter().filter(|path| path.parent() == Some(directory)).filter(is_manifest).cloned().collect();
    if !top_level_files.is_empty() {
        return Ok(top_level_files);
    }
    if let Some(overlay) = find_named(&KUSTOMIZATIONS).and_then(|file| file.parent()) {
        return Err(Error::input(format!("{} contains overlays, but is not one itself", directory.display()))
            .hint(format!("name one of them: {} is the first", overlay.display())));
    }
    let files: Vec<PathBuf> = found.iter().filter(is_manifest).cloned().collect();
    match files.is_empty() {
        true => Err(Error::input(format!("{} has no kustomization.yaml and no manifests", directory.display()))
            .hint("give the path of a kustomization, a Helm chart or manifests, such as deploy/production")),
        false => Ok(files),
    }
}

/// Lists files recursively, except hidden directories and settings, the user's tests and Gauntlet's reports. Symlinks
/// to directories are not followed, since they may form cycles.
pub(super) fn files_in(directory: &Path) -> Result<Vec<PathBuf>, Error> {
    // Skip Gauntlet's own files: reports are written below the current directory by default, and contain manifests.
    let is_gauntlet_directory = |path: &Path| is_test_directory(path) || path.join("events.jsonl").exists();
    let mut files = Vec::new();
    for path in gauntlet_machine::confinement::entries(directory)? {
        if path.is_file() && !is_hidden_setting(&path) {
            files.push(path);
        } else if path.is_dir() && !is_hidden(&path) && !path.is_symlink() && !is_gauntlet_directory(&path) {
            files.extend(files_in(&path)?);
        }
    }
    Ok(files)
}

fn file(path: &Path, into: &Path) -> Result<Vec<Manifest>, Error> {
    let shown = relative(path, into);
    let objects = render::read(path).map_err(|error| match is_template(path) {
        true => error.hint(TEMPLATE_HINT),
        false => error,
    })?;
    Ok(objects.objects.into_iter().map(|object| Manifest { object, file: shown.clone() }).collect())
}

/// Whether an unparsable file may be a Helm template.
fn is_template(path: &Path) -> bool {
    gauntlet_machine::confinement::text_of(path).is_ok_and(|text| text.contains("{{"))
}

/// Renders a kustomization, and records the source file of each object.
async fn kustomization(
    directory: &Path,
    into: &Path,
    restrictor: LoadRestrictor,
    api_versions: &[String],
) -> Result<(Vec<Manifest>, Renderer), NotRendered> {
    let result = origins(&[directory.to_owned()], &[], restrictor, api_versions).await;
    let shown = relative(directory, into);
    if let Err(NotRendered::Exceeded { limit, .. }) = result {
        return Err(NotRendered::Exceeded { overlay: directory.to_owned(), limit });
    }
    if let Err(why @ NotRendered::Unavailable(_)) = result {
        return Err(why);
    }
    let Ok((origin_base, Rendered { objects, by })) = result else {
        // Rendering through Gauntlet's temporary kustomization failed. Render the user's kustomization directly, so
        // that an error refers to the user's files.
        let Rendered { objects, by } = render::render(directory, None, restrictor, api_versions).await?;
        return Ok((objects.into_iter().map(|object| Manifest { object, file: shown.clone() }).collect(), by));
    };
    let manifest = |mut object: Value| {
        let file =
            taken_origin(&mut object).map_or_else(|| shown.clone(), |path| relative(&origin_base.join(path), into));
        Manifest { object, file }
    };
    Ok((objects.into_iter().map(manifest).collect(), by))
}

/// Renders the resources and components that a kustomization lists, without applying that kustomization's patches.
/// Objects that set no namespace get `namespace`.
///
/// # Errors
/// Rendering fails.
pub async fn without_patches(
    resources: &[PathBuf],
    components: &[PathBuf],
    namespace: Option<&str>,
) -> Result<Vec<Manifest>, Error> {
    // `origins` writes a temporary kustomization, and the resources are outside of its directory, so the load
    // restrictor must be off. The user's kustomization has already been rendered with its own restrictor.
    let (_, Rendered { objects, .. }) = origins(resources, components, LoadRestrictor::Off, &[]).await?;
    let manifest = |mut object: Value| {
        taken_origin(&mut object);
        Manifest { object, file: String::new() }
    };
    Ok(with_default_namespace(objects.into_iter().map(manifest).collect(), namespace))
}

/// Renders resources through a temporary kustomization, which makes kustomize annotate each object with its source
/// file. Also returns the directory that these file names are relative to.
async fn origins(
    resources: &[PathBuf],
    components: &[PathBuf],
    restrictor: LoadRestrictor,
    api_versions: &[String],
) -> Result<(PathBuf, Rendered), NotRendered> {
    let directory = Scratch::new()?;
    let scratch = directory.path().to_owned();
    let doing = || format!("cannot use {}", scratch.display());
    let [resources, components] =
        [resources, components].map(|paths| paths.iter().map(|path| relative(path, &scratch)).collect::<Vec<String>>());
    let text = json!({"resources": resources, "components": components, "buildMetadata": ["originAnnotations"]});
    let text = text.to_string();
    std::fs::write(scratch.join(KUSTOMIZATIONS[0]), text).with_context(doing)?;
    let rendered = render::render(&scratch, None, restrictor, api_versions).await?;
    Ok((scratch, rendered))
}

/// Removes and returns an object's origin annotation. A generated object's origin is the kustomization that defines it.
pub(super) fn taken_origin(object: &mut Value) -> Option<String> {
    let metadata = object.get_mut("metadata")?.as_object_mut()?;
    let annotations = metadata.get_mut("annotations")?.as_object_mut()?;
    let origin = annotations.remove(ORIGIN)?;
    if annotations.is_empty() {
        metadata.remove("annotations");
    }
    let origin: Value = yaml::parse("origin", origin.as_str()?).ok()?;
    let local = origin["repo"].is_null();
    ["path", "configuredIn"].iter().find_map(|key| origin[*key].as_str()).filter(|_| local).map(str::to_owned)
}

/// `path` relative to the directory `from`; both must be absolute.
pub fn relative(path: &Path, from: &Path) -> String {
    let path = plain(path);
    let from = plain(from);
    let shared = path.components().zip(from.components()).take_while(|(a, b)| a == b).count();
    let up = from.components().skip(shared).map(|_| "..".as_ref());
    let down = path.components().skip(shared).map(Component::as_os_str);
    let path: PathBuf = up.chain(down).collect();
    if path.as_os_str().is_empty() { ".".to_owned() } else { path.display().to_string() }
}

/// Normalizes a path by resolving `.` and `..` lexically.
pub fn plain(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir => drop(plain.pop()),
            other => plain.push(other),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlays_are_found_from_the_contract() {
        for (path, from, expected) in [
            ("/a/deploy/base", "/a/gauntlet", "../deploy/base"),
            ("/a/gauntlet/base", "/a/gauntlet", "base"),
            ("/b", "/a/c", "../../b"),
            ("/tmp/x/../../a/base/all.yaml", "/a/gauntlet", "../base/all.yaml"),
            ("/a", "/a", "."),
        ] {
            assert_eq!(relative(Path::new(path), Path::new(from)), expected);
        }
    }

    #[test]
    fn manifests_of_a_directory_come_before_those_of_directories_in_it() {
        let directory = Scratch::new().unwrap();
        let write = |name: &str| {
            let path = directory.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, "").unwrap();
        };
        let found = || -> Vec<String> {
            manifests_in(directory.path()).unwrap().iter().map(|path| relative(path, directory.path())).collect()
        };
        ["shop/deploy/b.yaml", "shop/deploy/a.yaml", ".git/c.yaml", "shop/notes.txt"].into_iter().for_each(write);
        std::os::unix::fs::symlink(directory.path(), directory.path().join("shop/back")).unwrap();
        assert_eq!(found(), ["shop/deploy/a.yaml", "shop/deploy/b.yaml"]);
        ["z.yml", "y.json"].into_iter().for_each(write);
        assert_eq!(found(), ["y.json", "z.yml"]);
        std::fs::write(directory.path().join(".ci.yml"), "stages: [test]").unwrap();
        std::fs::write(directory.path().join(".a.yaml"), "{apiVersion: v1, kind: Secret, metadata: {}}").unwrap();
        assert_eq!(found(), [".a.yaml", "y.json", "z.yml"]);
    }

    #[test]
    fn the_last_of_duplicate_objects_is_applied() {
        let manifest = |kind: &str, name: &str, file: &str| Manifest {
            object: json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}}),
            file: file.to_owned(),
        };
        let all = vec![
            manifest("Service", "web", "all.yaml"),
            manifest("ConfigMap", "web", "all.yaml"),
            manifest("Service", "web", "web.yaml"),
            manifest("Service", "", "web.yaml"),
            manifest("Service", "", "web.yaml"),
        ];
        let kept: Vec<(String, String)> =
            last_of_each(all).into_iter().map(|manifest| (manifest.kind().to_owned(), manifest.file)).collect();
        let expected =
            [("ConfigMap", "all.yaml"), ("Service", "web.yaml"), ("Service", "web.yaml"), ("Service", "web.yaml")];
        assert_eq!(kept, expected.map(|(kind, file)| (kind.to_owned(), file.to_owned())));
    }

    #[test]
    fn a_system_is_called_after_the_namespace_of_most_of_it() {
        let manifest = |namespace: Option<&str>| Manifest {
            object: json!({"kind": "Deployment", "metadata": {"namespace": namespace}}),
            file: "f".into(),
        };
        for (namespaces, name) in
            [(vec![Some("shop"), Some("monitoring"), Some("shop")], "shop"), (vec![None, Some("default")], "base")]
        {
            assert_eq!(system_name(&Vec::from_iter(namespaces.into_iter().map(manifest)), "base"), name);
        }
    }

    #[test]
    fn a_tree_of_overlays_or_a_chart_is_no_directory_of_manifests() {
        for (name, hint) in
            [("live/kustomization.yaml", "name one of them: "), ("web/Chart.yaml", "name the chart's directory: ")]
        {
            let directory = Scratch::new().unwrap();
            let path = directory.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, "").unwrap();
            let error = manifests_in(directory.path()).unwrap_err();
            assert!(error.hints[0].contains(hint), "{error}");
        }
    }

    #[tokio::test]
    async fn a_directory_of_manifests_has_no_links_to_files_outside() {
        let directory = Scratch::new().unwrap();
        let private = tempfile::NamedTempFile::new().unwrap();
        std::os::unix::fs::symlink(private.path(), directory.path().join("a.yaml")).unwrap();
        let read = read(directory.path(), directory.path(), &Settings::default(), None, LoadRestrictor::RootOnly).await;
        let error = Error::from(read.map(|_| ()).unwrap_err());
        assert!(error.message.contains("a.yaml: it leads outside"), "{error}");
    }

    #[test]
    fn a_template_is_to_be_rendered_first() {
        let directory = Scratch::new().unwrap();
        for (text, hints) in [("metadata:\n  name: {{ .Release.Name }}\n", 1), ("metadata: [\n", 0)] {
            let path = directory.path().join("a.yaml");
            std::fs::write(&path, text).unwrap();
            let error = file(&path, directory.path()).map(|_| ()).unwrap_err();
            assert_eq!(error.hints.iter().filter(|hint| hint.contains("name its directory")).count(), hints, "{error}");
        }
    }

    #[test]
    fn the_origin_annotation_is_removed() {
        for (origin, expected) in [
            ("path: ../base/all.yaml\n", Some("../base/all.yaml")),
            (
                "configuredIn: ../base/kustomization.yaml\nconfiguredBy:\n  kind: ConfigMapGenerator\n",
                Some("../base/kustomization.yaml"),
            ),
            ("path: all.yaml\nrepo: https://example.com/shop\n", None),
        ] {
            let mut object = json!({"metadata": {"name": "n", "annotations": {ORIGIN: origin, "kept": "k"}}});
            assert_eq!(taken_origin(&mut object).as_deref(), expected);
            assert_eq!(object, json!({"metadata": {"name": "n", "annotations": {"kept": "k"}}}));
        }
        let mut bare = json!({"metadata": {"annotations": {ORIGIN: "path: a\n"}}});
        assert_eq!(taken_origin(&mut bare).as_deref(), Some("a"));
        assert_eq!(bare, json!({"metadata": {}}));
    }
}
