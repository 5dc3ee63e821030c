//! The files and directories that a kustomization names.

use super::manifests::plain;
use gauntlet_cluster::render::kustomization_of;
use gauntlet_manifests::yaml;
use serde_json::Value;
use std::path::{Path, PathBuf};

pub struct Kustomization {
    pub file: PathBuf,
    pub resources: Vec<PathBuf>,
    pub components: Vec<PathBuf>,
    /// Files with patches.
    pub patches: Vec<PathBuf>,
    /// Whether the kustomization sets `namePrefix` or `nameSuffix`.
    pub renames: bool,
}

impl Kustomization {
    /// Reads the kustomization in a directory. `None` if it is missing or unreadable.
    pub fn read(directory: &Path) -> Option<Self> {
        let file = kustomization_of(directory)?;
        let text: Value = yaml::parse("kustomization", &gauntlet_machine::confinement::text_of(&file).ok()?).ok()?;
        let list = |keys: &'static [&str]| keys.iter().flat_map(|key| text[*key].as_array().into_iter().flatten());
        let paths = |keys| list(keys).filter_map(Value::as_str).map(|path| plain(&directory.join(path))).collect();
        let patches = list(&["patches", "patchesStrategicMerge", "patchesJson6902"]);
        let patches = patches.filter_map(|patch| patch["path"].as_str().or_else(|| patch.as_str()));
        Some(Self {
            resources: paths(&["resources", "bases"]),
            components: paths(&["components"]),
            patches: patches.map(|path| directory.join(path)).filter(|path| path.is_file()).collect(),
            renames: ["namePrefix", "nameSuffix"].iter().any(|key| text[*key].is_string()),
            file,
        })
    }
}
