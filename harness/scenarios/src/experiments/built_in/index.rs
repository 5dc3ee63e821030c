//! Reads `scenarios/experiments/index.yaml`, which gives the built-in experiments their names.

use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::yaml;
use gauntlet_model::Capability;
use serde::Deserialize;
use std::sync::LazyLock;

macro_rules! files {
    ($($name:literal),+) => {
        &[$(($name, include_str!(concat!("../../../../../scenarios/experiments/", $name, ".yaml")))),+]
    };
}

/// The name and the text of each file.
const FILES: &[(&str, &str)] = files![
    "index",
    "api-outage",
    "certificate-renewal",
    "dependency-delay",
    "dependency-outage",
    "dns-outage",
    "failover",
    "full-volume",
    "helm",
    "node-drain",
    "node-failover",
    "node-freeze",
    "node-isolation",
    "node-loss",
    "peer-loss",
    "pod-kill",
    "power-loss",
    "primary-partition",
    "primary-replacement",
    "quorum-drain",
    "quorum-loss",
    "reapply",
    "rollback",
    "rolling-restart",
    "scale-down",
    "scale-up",
    "sentinel-loss",
    "store-restart",
    "upgrade",
    "voter-loss",
    "voter-partition",
    "worker-loss",
    "zone-loss"
];

pub static INDEX: LazyLock<Index> =
    LazyLock::new(|| yaml::parse("index.yaml", text("index")).expect("the index of the built-in experiments is valid"));

/// # Panics
/// The file is not among [`FILES`], which a test rules out.
pub fn text(file: &str) -> &'static str {
    FILES.iter().find(|(name, _)| *name == file).expect("the index names only files that are compiled in").1
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Index {
    pub before_backups: Vec<Listed>,
    pub after_backups: Vec<Listed>,
}

/// One scenario. [`gauntlet_recording::Info`] explains the keys that have no comment here.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Listed {
    pub name: String,
    pub summary: String,
    /// The files that the scenario runs, without `.yaml`.
    pub files: Vec<String>,
    /// The stores for which the scenario runs its files. Without this key, the files run once for the whole deployment.
    pub stores: Option<Stores>,
    /// A promise that lists one of these built-in checks can pass only after the scenario has run.
    #[serde(default)]
    pub judges: Vec<String>,
    /// The capabilities without which the scenario is skipped, in addition to the one that its first fault needs.
    #[serde(default)]
    pub also_needs: Vec<Capability>,
    #[serde(default)]
    pub needs_contract: bool,
    #[serde(default)]
    pub takes_long: bool,
    #[serde(default)]
    pub optional: bool,
    pub expected: Option<HumanDuration>,
    pub deadline: Option<HumanDuration>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Stores {
    pub protocols: Vec<String>,
    /// The words that complete the message "this overlay has no …".
    pub words: String,
}
