//! The configuration of a run.

use crate::directory::Directory;
use crate::failure::Explain;
use crate::plan::Planned;
use crate::rerun::RerunCommand;
use crate::retained::Keep;
use crate::scenario::Scenario;
use crate::system::System;
use crate::timeout::Timeout;
use gauntlet_cluster::Provider;
use gauntlet_cluster::validation::Validator;
use gauntlet_manifests::digest::Expected;
use gauntlet_recording::shard::Whole;
use gauntlet_recording::{Redactor, RunId, Seed};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

/// The configuration of a run.
pub struct Options {
    pub run: RunId,
    pub system: System,
    pub provider: Arc<dyn Provider>,
    /// Validates objects without a cluster.
    pub validator: Arc<dyn Validator>,
    pub scenarios: Vec<Planned>,
    /// All scenarios, including unselected ones, so that reports can say which scenarios of a promise did not run.
    pub known_scenarios: Vec<&'static dyn Scenario>,
    pub explain: Explain,
    pub seed: Seed,
    pub schedule: Schedule,
    /// Set if `scenarios` are one shard of a run.
    pub part_of: Option<Whole>,
    /// Number of worker nodes per cluster.
    pub workers: Option<u8>,
    /// Which clusters are retained after the run.
    pub keep: Keep,
    /// After the first failure, abort the running scenarios and skip the rest.
    pub fail_fast: bool,
    pub timeout: Timeout,
    /// Smoke test: scenarios run only their most important part.
    pub is_smoke_test: bool,
    /// Exit successfully even if every scenario was skipped.
    pub allow_empty: bool,
    /// The full names of scenarios that must run. They are inconclusive where they would otherwise be skipped.
    pub required: Vec<String>,
    pub directory: Directory,
    /// Removes secrets from all output.
    pub redactor: Redactor,
    pub state_dir: PathBuf,
    pub versions: BTreeMap<String, String>,
    /// The command that started the run.
    pub rerun: RerunCommand,
    /// The expected digests of the deployment.
    pub expected: Expected,
    /// For a rerun, the nodes on which the original run had its pods, as encoded by
    /// [`gauntlet_model::placement::encode`].
    pub expected_placement: Option<String>,
}

/// How many scenarios run at once, and in which order. By default they run one at a time, in the order of the plan.
#[derive(Debug, Clone, Default)]
pub struct Schedule {
    /// The number of clusters that run concurrently.
    pub parallel: usize,
    /// Whether to run fewer clusters while this machine lacks the capacity.
    pub adapts: bool,
    /// Groups of scenarios, by name, that run before the others.
    pub first: Vec<BTreeSet<String>>,
    /// When the user's budget is spent.
    pub until: Option<std::time::Instant>,
}
