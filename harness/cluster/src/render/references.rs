//! Finds the files that a kustomization and its local bases refer to. Unreadable files are skipped, since kustomize
//! reports them.
//!
//! The result is used to find the application that a file belongs to, and the files that a [mirror](super::mirror) must
//! copy. It is not a security boundary: kustomize may read more.

use super::kustomization_of;
use gauntlet_machine::confinement::text_of;
use gauntlet_manifests::{list, yaml};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

/// The keys that list manifests and other kustomizations.
const BASES: [&str; 3] = ["resources", "bases", "components"];
/// The keys that list configurations of plugins: as files, as kustomizations or inline.
const PLUGINS: [&str; 3] = ["generators", "transformers", "validators"];
/// The other keys whose values are files, in a kustomization and in the configuration of a built-in plugin.
const FILES: [&str; 12] = [
    "path",
    "paths",
    "files",
    "env",
    "envs",
    "crds",
    "configurations",
    "patchesStrategicMerge",
    "targetFilePath",
    "values",
    "valuesFile",
    "additionalValuesFiles",
];
/// The keys whose values are user data. Keys inside these values never name files, even if they are called `path`.
const DATA: [&str; 7] =
    ["metadata", "labels", "commonLabels", "annotations", "commonAnnotations", "valuesInline", "fieldSpecs"];

/// The files and charts that a kustomization refers to. Paths are absolute, and may lead through links.
#[derive(Debug, Default)]
pub struct References {
    /// The files and kustomization directories that are referred to and exist.
    pub(super) paths: BTreeSet<PathBuf>,
    pub(super) charts: Vec<ChartEntry>,
    visited: BTreeSet<PathBuf>,
}

/// An entry of `helmCharts`.
#[derive(Debug)]
pub(super) struct ChartEntry {
    pub name: String,
    pub version: Option<String>,
    /// The repository from which kustomize would fetch the chart.
    pub fetched_from: Option<String>,
    /// The directory into which kustomize would unpack the chart.
    pub home: PathBuf,
    /// The chart's directory and values files. Paths that do not exist are left out.
    pub paths: Vec<PathBuf>,
}

/// Every existing file and directory that a kustomization and its bases name, with links resolved.
pub fn local_paths(directory: &Path) -> Vec<PathBuf> {
    References::from_directory(directory).local_paths()
}

impl References {
    pub fn from_directory(directory: &Path) -> Self {
        let mut references = Self::default();
        references.visit(directory);
        references
    }

    /// The references that a directory would have if its kustomization had this content.
    pub fn from_content(directory: &Path, content: &Value) -> Self {
        let mut references = Self::default();
        references.paths.extend(kustomization_of(directory).into_iter().chain([directory.to_owned()]));
        references.add_content(&directory.canonicalize().unwrap_or_else(|_| directory.to_owned()), content);
        references
    }

    /// As [`local_paths`].
    pub fn local_paths(self) -> Vec<PathBuf> {
        let Self { paths, charts, .. } = self;
        let all = paths.into_iter().chain(charts.into_iter().flat_map(|chart| chart.paths));
        all.filter_map(|path| path.canonicalize().ok()).collect::<BTreeSet<PathBuf>>().into_iter().collect()
    }

    /// Whether rendering needs Helm.
    pub fn has_charts(&self) -> bool {
        !self.charts.is_empty()
    }

    fn visit(&mut self, directory: &Path) {
        let Some(root) = directory.canonicalize().ok().filter(|root| self.visited.insert(root.clone())) else { return };
        let Some(file) = kustomization_of(&root) else { return };
        let documents = documents_in(&file);
        self.paths.insert(file);
        documents.iter().for_each(|kustomization| self.add_content(&root, kustomization));
    }

    fn add_content(&mut self, root: &Path, kustomization: &Value) {
        self.add_files(root, kustomization, false);
        list(kustomization, "helmCharts").for_each(|chart| self.add_chart(root, &kustomization["helmGlobals"], chart));
        entries(kustomization, &BASES)
            .chain(entries(kustomization, &PLUGINS))
            .for_each(|entry| self.add_base(root, entry));
        entries(kustomization, &PLUGINS).for_each(|entry| self.add_plugins(root, entry));
    }

    fn add_base(&mut self, root: &Path, entry: &str) {
        let path = joined(root, entry);
        if path.exists() {
            self.visit(&path);
            self.paths.insert(path);
        }
    }

    /// Records the files and charts that the built-in plugins of an entry name. Their paths are relative to the
    /// kustomization that uses the plugin.
    fn add_plugins(&mut self, root: &Path, entry: &str) {
        let configurations = match joined(root, entry).canonicalize() {
            Ok(path) if path.is_file() => documents_in(&path),
            Ok(path) => self.configurations_in(&path),
            Err(_) => yaml::parse_all("plugin", entry).unwrap_or_default(),
        };
        let is_built_in =
            |plugin: &&Value| plugin["apiVersion"].as_str().is_some_and(|version| version.ends_with("builtin"));
        for configuration in configurations.iter().filter(is_built_in) {
            self.add_files(root, configuration, false);
            if configuration["kind"] == "HelmChartInflationGenerator" {
                self.add_chart(root, configuration, configuration);
            }
        }
    }

    /// Reads the plugin configurations from the files of the kustomization in `directory`. That kustomization is not
    /// rendered, so its patches are not applied to them.
    fn configurations_in(&self, directory: &Path) -> Vec<Value> {
        let kustomizations = kustomization_of(directory).map(|file| documents_in(&file)).unwrap_or_default();
        let listed = kustomizations
            .iter()
            .flat_map(|kustomizations| entries(kustomizations, &BASES))
            .map(|entry| joined(directory, entry));
        let below = self.paths.iter().filter(|path| path.starts_with(directory)).cloned();
        listed.chain(below).collect::<BTreeSet<PathBuf>>().iter().flat_map(|file| documents_in(file)).collect()
    }

    /// Records the existing files that `value` names at any depth. `is_file` is true if `value` is under one of the
    /// keys in [`FILES`], so that its strings are file names. Pass `false` for a whole document.
    fn add_files(&mut self, root: &Path, value: &Value, is_file: bool) {
        match value {
            Value::Array(items) => items.iter().for_each(|item| self.add_files(root, item, is_file)),
            Value::Object(fields) => {
                for (key, field) in fields.iter().filter(|(key, _)| !DATA.contains(&key.as_str())) {
                    self.add_files(root, field, is_among(key, &FILES));
                }
            }
            Value::String(text) if is_file => {
                // A generator may name a file as `KEY=FILE`.
                let names = [text.as_str()].into_iter().chain(text.split_once('=').map(|(_, file)| file));
                let paths: Vec<PathBuf> = names.map(|name| joined(root, name)).collect();
                self.paths.extend(paths.into_iter().filter(|path| path.is_file()));
            }
            _ => {}
        }
    }

    fn add_chart(&mut self, root: &Path, globals: &Value, chart: &Value) {
        let name = chart["name"].as_str().unwrap_or_default();
        let home = joined(root, globals["chartHome"].as_str().unwrap_or("charts"));
        let version = chart["version"].as_str().map(str::to_owned);
        let versioned_home =
            version.as_ref().map_or_else(|| home.clone(), |version| home.join(format!("{name}-{version}")));
        let mut paths: Vec<PathBuf> =
            [versioned_home.join(name), home.join(name)].into_iter().filter(|directory| directory.is_dir()).collect();
        let fetched_from = chart["repo"].as_str().filter(|_| paths.is_empty()).map(str::to_owned);
        let values = entries(chart, &["additionalValuesFiles"]).chain(chart["valuesFile"].as_str());
        paths.extend(values.map(|file| joined(root, file)).filter(|file| file.exists()));
        self.charts.push(ChartEntry { name: name.to_owned(), version, fetched_from, home: versioned_home, paths });
    }
}

fn entries<'a>(value: &'a Value, keys: &'a [&str]) -> impl Iterator<Item = &'a str> {
    let matching_keys =
        value.as_object().into_iter().flat_map(|fields| fields.keys()).filter(move |key| is_among(key, keys));
    matching_keys.flat_map(move |key| list(value, key)).filter_map(Value::as_str)
}

/// Whether `keys` contains the key. Kustomize ignores the case of keys.
fn is_among(key: &str, keys: &[&str]) -> bool {
    keys.iter().any(|known| known.to_uppercase() == key.to_uppercase())
}

fn documents_in(file: &Path) -> Vec<Value> {
    text_of(file).ok().and_then(|text| yaml::parse_all("kustomization", &text).ok()).unwrap_or_default()
}

/// Returns the path that kustomize opens for an entry. Kustomize drops `NAME/..` from a relative path, even if `NAME`
/// is a symlink or does not exist.
fn joined(root: &Path, entry: &str) -> PathBuf {
    if Path::new(entry).is_absolute() {
        return entry.into();
    }
    let mut path = root.to_owned();
    for component in Path::new(entry).components() {
        match component {
            Component::ParentDir => drop(path.pop()),
            Component::Normal(name) => path.push(name),
            _ => {}
        }
    }
    path
}

/// Whether kustomize treats the entry as a remote address.
pub(super) fn is_address(entry: &str) -> bool {
    let entry = entry.trim_start_matches("git::");
    let is_like_scp = entry.split_once(':').is_some_and(|(host, _)| host.contains('@') && !host.contains(['/', ' ']));
    is_like_scp || ["http://", "https://", "ssh://", "git@", "github.com/"].iter().any(|start| entry.starts_with(start))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_machine::confinement::grants::Scratch;

    #[test]
    fn files_and_charts_are_found_at_any_depth_and_circles_end() {
        let place = Scratch::new().unwrap();
        let root = place.path();
        let files = [
            ("base/a.conf", ""),
            ("base/kustomization.yaml", "resources: [../live, 'git@example.com:a/b', gone]\nhelmCharts: [{name: db}]"),
            ("live/kustomization.yaml", "resources: [../base]\ntransformers: [plugin.yaml]\nnamespace: other"),
            ("live/plugin.yaml", "{apiVersion: builtin, files: [key=../base/a.conf]}"),
            ("live/other", ""),
        ];
        for (name, text) in files {
            std::fs::create_dir_all(root.join(name).parent().unwrap()).unwrap();
            std::fs::write(root.join(name), text).unwrap();
        }
        let references = References::from_directory(&root.join("live"));
        assert!(references.has_charts());
        let paths = local_paths(&root.join("live"));
        assert_eq!(files.map(|(name, _)| paths.contains(&root.join(name))), [true, true, true, true, false]);
    }

    #[test]
    fn a_file_is_found_wherever_a_kustomization_or_a_plugin_names_it() {
        let place = Scratch::new().unwrap();
        let root = place.path();
        for (name, text) in [
            ("private", ""),
            ("live/plugin.yaml", "{apiVersion: /builtin, envs: [../private]}"),
            ("live/plain/kustomization.yaml", "resources: [../plugin.yaml]"),
        ] {
            std::fs::create_dir_all(root.join(name).parent().unwrap()).unwrap();
            std::fs::write(root.join(name), text).unwrap();
        }
        for content in [
            "resources: [absent/../../private]",
            "configMapGenerator: [{files: [key=absent/../../private]}]",
            "helmChartInflationGenerator: [{values: ../private}]",
            "generators: [plain]",
        ] {
            let references = References::from_content(&root.join("live"), &yaml::parse("", content).unwrap());
            assert!(references.local_paths().contains(&root.join("private")), "{content}");
        }
    }
}
