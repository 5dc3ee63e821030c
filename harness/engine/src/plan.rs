//! Which scenarios run, in which order, and which are skipped and why. Decided before anything is started.

use crate::scenario::Scenario;
use crate::system::System;
use gauntlet_cluster::Kubernetes;
use gauntlet_findings::{Error, Finding, findings, suggest};
use gauntlet_model::Capability;
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::scenario::ClusterNeed;
use gauntlet_recording::verdict::{MissingCapability, SkipReason};
use gauntlet_recording::{Seed, Selection};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

findings! {
    NoPreviousRelease = "no-previous-release" => "it needs a previous release to upgrade from: name one with --from";
    NoContract = "no-contract" => "it needs a contract, which `gauntlet init` can generate";
    OneWorkerNode = "one-worker-node" => "the cluster has one worker node, so pods cannot move to another node";
}

/// How long a cluster usually takes until the system is up on it.
pub const USUAL_START: Duration = Duration::from_secs(30);

/// One scenario of a run.
#[derive(Clone, Copy)]
pub struct Planned {
    pub scenario: &'static dyn Scenario,
    /// Which repetition of the scenario this is under `--repeat`, counted from 1.
    pub repetition: u32,
    /// Set if the run has several versions of Kubernetes.
    pub kubernetes: Option<Kubernetes>,
    /// The number of the trial, counted from 1, if this is one of the scenario's [trials](crate::trials).
    pub trial: Option<u32>,
}

impl Planned {
    /// The first repetition, on the run's version of Kubernetes.
    pub fn new(scenario: &'static dyn Scenario) -> Self {
        Self { scenario, repetition: 1, kubernetes: None, trial: None }
    }

    /// Unique within the run.
    pub fn name(&self) -> String {
        let name = name_of(self.scenario.info().name, self.kubernetes, self.repetition);
        match self.trial {
            Some(trial) => format!("{}.trial-{trial}", name.replace('#', "-")),
            None => name,
        }
    }

    /// Checks whether the scenario has something to test on the system.
    ///
    /// # Errors
    /// The reason why the scenario is skipped.
    pub fn applies(&self, system: &System) -> Result<(), Finding> {
        if self.starts_from_previous_release() && system.previous.is_none() {
            return Err(NoPreviousRelease.into());
        }
        system.overlay_contract().map_or(Ok(()), |deployment| applies(self.scenario, deployment))
    }

    /// How long the scenario usually takes on the system, including the start of a cluster if it needs its own. `None`
    /// if the scenario does not apply.
    pub fn expected(&self, system: &System) -> Option<Duration> {
        self.applies(system).ok()?;
        let info = self.scenario.info();
        let plans = system.overlay_contract().and_then(|deployment| self.scenario.plan(deployment).ok());
        let subjects = plans.map_or(0, |plans| plans.iter().filter(|plan| plan.obstacle().is_none()).count());
        let start = if self.cluster(system) == ClusterNeed::Shared { Duration::ZERO } else { USUAL_START };
        Some(info.expected.0 * u32::try_from(subjects.max(1)).unwrap_or(1) + start)
    }

    /// The cluster that the scenario needs for the system.
    pub fn cluster(&self, system: &System) -> ClusterNeed {
        let has_previous = system.previous.is_some();
        system
            .overlay_contract()
            .map_or(self.scenario.info().cluster, |deployment| self.scenario.cluster(deployment, has_previous))
    }

    /// The capabilities that the scenario uses on the deployment, including optional ones.
    fn needs(&self, deployment: OverlayContract<'_>) -> Vec<Capability> {
        [self.scenario.info().needs, &self.scenario.further_needs(deployment)].concat()
    }

    /// Whether the scenario drains or stops nodes.
    pub(crate) fn takes_nodes(&self, deployment: OverlayContract<'_>) -> bool {
        self.needs(deployment).iter().any(|need| matches!(need, Capability::DrainNodes | Capability::StopNode))
    }

    /// Whether the scenario always begins by deploying the release that `--from` names.
    pub fn starts_from_previous_release(&self) -> bool {
        self.scenario.info().cluster == ClusterNeed::PreviousRelease
    }

    /// The seed of this repetition. A single-repetition run with that seed makes the same choices.
    pub fn repetition_seed(&self, run: Seed) -> Seed {
        if self.repetition == 1 { run } else { Seed::short(run.derive(&format!("repetition {}", self.repetition)).0) }
    }

    /// The seed of the scenario's random choices.
    pub fn seed(&self, run: Seed) -> Seed {
        self.repetition_seed(run).derive(self.scenario.info().name)
    }
}

/// The name of a scenario's repetition, counted from 1, as in `drain.nodes@1.32.3#2`.
pub(crate) fn name_of(scenario: &str, kubernetes: Option<Kubernetes>, repetition: u32) -> String {
    let name = kubernetes.map_or_else(|| scenario.to_owned(), |version| format!("{scenario}@{version}"));
    if repetition == 1 { name } else { format!("{name}#{repetition}") }
}

/// Repeats the whole plan for each version of Kubernetes. With a single version, the plan is unchanged.
pub fn on_each(planned: Vec<Planned>, versions: &[Kubernetes]) -> Vec<Planned> {
    let on = |version: &Kubernetes| {
        planned.iter().map(|planned| Planned { kubernetes: Some(*version), ..*planned }).collect::<Vec<_>>()
    };
    if versions.len() > 1 { versions.iter().flat_map(on).collect() } else { planned }
}

/// The selected scenarios, `repeat` times over.
///
/// # Errors
/// A filter matches no scenario; the error suggests the closest name.
pub fn plan(all: &[&'static dyn Scenario], selection: &Selection, repeat: u32) -> Result<Vec<Planned>, Error> {
    let names: Vec<&str> = all.iter().flat_map(|scenario| scenario.info().names()).collect();
    if let Some(filter) = selection.idle_filters(&names).first() {
        let error = Error::input(format!("no scenario matches `{filter}`"));
        let hint = suggest::sentence(filter, names.iter().copied());
        return Err(hint.into_iter().fold(error, Error::hint).hint("see all of them: gauntlet list"));
    }
    let selected: Vec<&'static dyn Scenario> =
        all.iter().copied().filter(|scenario| selection.selects(&scenario.info().names())).collect();
    if selected.is_empty() {
        return Err(Error::input("nothing is left to run: --skip excludes every selected scenario"));
    }
    Ok((1..=repeat)
        .flat_map(|repetition| selected.iter().map(move |&scenario| Planned { repetition, ..Planned::new(scenario) }))
        .collect())
}

/// Checks whether a scenario has something to test on the deployment. The check also passes if the scenario may find
/// something to test once the running stores have been queried.
///
/// # Errors
/// The reason why the scenario is skipped.
pub fn applies(scenario: &dyn Scenario, deployment: OverlayContract<'_>) -> Result<(), Finding> {
    if !deployment.contract.is_written() && scenario.info().needs_contract {
        return Err(NoContract.into());
    }
    if scenario.awaits_answers(deployment) { Ok(()) } else { scenario.plan(deployment).map(drop) }
}

/// Maps each promise to the names of the scenarios whose plans list it. Other scenarios may check the promise too: for
/// example, every scenario that runs load against a store checks that store's promises.
pub fn judges(all: &[&'static dyn Scenario], deployment: OverlayContract<'_>) -> BTreeMap<String, BTreeSet<String>> {
    let mut judges: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for scenario in all {
        let Ok(plans) = scenario.plan(deployment) else { continue };
        let info = scenario.info();
        for promise in plans.into_iter().flat_map(|plan| plan.promises) {
            judges.entry(promise).or_default().insert(info.name.to_owned());
        }
    }
    judges
}

/// The scenarios that may need a cluster for the system, whose rendered manifests are `objects`.
pub fn on_cluster(planned: &[Planned], system: &System, objects: &[Value]) -> Vec<&'static dyn Scenario> {
    let objects = [objects, &system.left_out].concat();
    // Which images get stubs is known only after programs are installed, so consider both cases: with stubs, and with
    // real images.
    let with_programs = system.with_programs(true);
    let needs_cluster = |scenario: &&'static dyn Scenario| {
        let lacks_previous = scenario.info().cluster == ClusterNeed::PreviousRelease && system.previous.is_none();
        let mut deployments = [system, &with_programs].into_iter().filter_map(System::overlay_contract);
        !lacks_previous
            && deployments.any(|deployment| {
                applies(*scenario, deployment).is_ok()
                    && (awaits_helm(*scenario, system)
                        || scenario.check_manifests(deployment, &objects, &Ok(vec![])).is_none())
            })
    };
    without_repeats(planned).into_iter().map(|planned| planned.scenario).filter(needs_cluster).collect()
}

/// Whether Helm must install the system's charts before the scenario checks the manifests.
pub(crate) fn awaits_helm(scenario: &dyn Scenario, system: &System) -> bool {
    scenario.checks_installed_charts() && !system.charts().is_empty()
}

/// Keeps the first entry of each scenario for each version of Kubernetes. That entry need not be repetition 1, because
/// a shard may contain only later repetitions.
pub fn without_repeats(planned: &[Planned]) -> Vec<Planned> {
    let mut names = BTreeSet::new();
    planned.iter().copied().filter(|planned| names.insert(Planned { repetition: 1, ..*planned }.name())).collect()
}

/// The capabilities needed by the scenarios that apply to the deployment.
pub fn needs(planned: &[Planned], deployment: OverlayContract<'_>) -> BTreeSet<Capability> {
    let applying = planned.iter().filter(|planned| applies(planned.scenario, deployment).is_ok());
    applying.flat_map(|planned| planned.needs(deployment)).collect()
}

/// Why a scenario cannot run on this many worker nodes; `None` if it can.
pub fn too_few_nodes(scenario: &dyn Scenario, deployment: OverlayContract<'_>, workers: usize) -> Option<SkipReason> {
    let lacks_second_node = workers == 1 && scenario.needs_second_node(deployment);
    lacks_second_node.then_some(SkipReason::NotApplicable { cause: Finding::from(OneWorkerNode) })
}

/// Why a scenario cannot run on this deployment, including every missing capability; `None` if it can.
pub fn skip_reason(
    scenario: &dyn Scenario,
    deployment: OverlayContract<'_>,
    capabilities: &BTreeSet<Capability>,
    lack: impl Fn(Capability) -> Option<String>,
    provider: &str,
) -> Option<SkipReason> {
    if let Err(cause) = applies(scenario, deployment) {
        return Some(SkipReason::NotApplicable { cause });
    }
    let missing = scenario.info().needs.iter().filter(|need| !capabilities.contains(need));
    let missing = missing.map(|need| MissingCapability { capability: *need, message: lack(*need) });
    let capabilities: Vec<MissingCapability> = missing.collect();
    (!capabilities.is_empty()).then(|| SkipReason::MissingCapabilities { provider: provider.to_owned(), capabilities })
}
