//! The data model of an experiment, which the code calls a *schedule*: a list of steps, whose faults each have a
//! target, a start and an end. Users' tests and built-in scenarios use the same format. Nothing here touches a cluster.
//!
//! - `timing`: when a [fault](gauntlet_faults::Fault) begins and ends
//! - `placeholder`: targets such as `$all`, which are resolved for each deployment
//! - `step`: a group of faults that may overlap
//! - `action`: what a test does and checks, apart from faults
//! - `impact`: how much disruption the actions may cause
//! - `subject`: the stores (databases and message brokers) for which an experiment is repeated
//! - `check`: how checks are written
//! - `order`: which faults of a step must begin or end before which others
//! - `validation`, `action_validation`, `fit`: reject experiments that cannot be run or checked
//! - `set_up`: how the cluster must be set up for an experiment
//! - `needs`: requirements, without which an experiment is skipped
//! - `printing`: writes a schedule as YAML
//! - [`timeline`]: begins and ends the faults of a step, on any cluster

mod action;
mod action_validation;
mod check;
#[cfg(test)]
mod check_tests;
mod fit;
mod impact;
mod needs;
mod order;
mod placeholder;
mod printing;
#[cfg(test)]
mod selector_tests;
mod set_up;
mod step;
mod subject;
#[cfg(test)]
pub(super) mod testing;
pub mod timeline;
mod timing;
mod validation;

pub use action::{Action, Change, Exec, ExpectedOutput, Http, HttpToken, PatchType, RetryLimits};
pub use check::Precondition;
pub use impact::Impact;
pub use needs::Needs;
pub use placeholder::{EACH, Placeholder, WorkloadSet};
pub use printing::print;
pub use set_up::SetUp;
pub use step::{Limits, Step};
pub use subject::{Feature, ForEach, STORE, StoreFilter};
pub use timing::{Condition, TimedFault, Timing};

use gauntlet_checks::experiment::NamedCheck;
use gauntlet_faults::Fault;
use gauntlet_faults::target::Target;
use gauntlet_faults::victims::without_namespace;
use gauntlet_findings::built_in_check;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::problem::Problem;
use gauntlet_manifests::is_of_kubernetes;
use gauntlet_manifests::yaml::{self, Located};
use gauntlet_model::contract::check::Validation;
use gauntlet_model::contract::model::ManifestName;
use gauntlet_model::contract::reference::{OverlayFilter, Ref};
use gauntlet_model::contract::section::Entry;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::path::Path;

/// Steps under the load of all clients. After each step with faults and at the end, pods and clients must recover.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "Experiment")]
pub struct Schedule {
    /// The name in reports. In a file it defaults to the name of the file.
    #[serde(default = "no_name")]
    pub name: Located<String>,
    /// What happens and what must hold, for readers of the file.
    pub description: Option<String>,
    /// The experiment runs once for each of these subjects. Without this key, it runs once.
    pub for_each: Option<ForEach>,
    /// The request rate and the timeout of the clients.
    #[serde(default)]
    pub clients: Clients,
    /// The checks before the first fault.
    #[serde(default)]
    pub before: Vec<Located<Precondition>>,
    /// The checks of all steps to which they apply.
    #[serde(default, deserialize_with = "check::list")]
    pub checks: Vec<Located<NamedCheck>>,
    /// Runs the experiment first, on a deployment that has just started and whose writes may not be on disk yet.
    #[serde(default)]
    pub at_start: bool,
    /// The requirements without which the experiment is inconclusive.
    #[serde(default)]
    pub needs: Needs,
    /// The worst impact that the steps without faults may have.
    #[serde(default)]
    pub impact: Impact,
    /// The steps, in order. Each has `faults`, or is one action.
    #[schemars(schema_with = "step::schema")]
    pub steps: Vec<Step>,
    /// Limits for Services during the steps without faults. Other Services may be unavailable then.
    #[serde(default)]
    pub services: Vec<Limits>,
    /// The id of the promise or the built-in check that this entry is checked for. The default is the promise that the
    /// store outlasts the loss of a member, and without a store a built-in check.
    #[serde(default = "passes_own_tests")]
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
    /// The path of the file that defines the experiment.
    #[serde(skip)]
    pub file: String,
    /// Whether the experiment is part of Gauntlet, so that the user has no file of it.
    #[serde(skip)]
    pub is_built_in: bool,
}

fn no_name() -> Located<String> {
    Located::nowhere(String::new())
}

fn passes_own_tests() -> Ref {
    Located::nowhere(built_in_check::PASSES_OWN_TESTS.id.to_owned())
}

/// The settings of an experiment's clients. All clients always run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ExperimentClients")]
pub struct Clients {
    /// The time between two operations of a client that writes, from 10ms to 500ms. Defaults to 50ms.
    pub pause: Option<HumanDuration>,
    /// How long requests to Services and for records wait for a response, from 1s to 2m.
    pub timeout: Option<HumanDuration>,
}

impl Schedule {
    /// A schedule with these steps, and defaults for everything else.
    pub fn new(name: &str, steps: Vec<Step>) -> Self {
        Self {
            name: Located::nowhere(name.to_owned()),
            description: None,
            for_each: None,
            clients: Clients::default(),
            before: vec![],
            checks: vec![],
            at_start: false,
            needs: Needs::default(),
            impact: Impact::default(),
            steps,
            services: vec![],
            file: String::new(),
            is_built_in: false,
            promise: passes_own_tests(),
            overlays: OverlayFilter::default(),
        }
    }

    /// The checks under `before`.
    pub fn checks_before(&self) -> impl Iterator<Item = NamedCheck> {
        self.before
            .iter()
            .filter_map(|entry| if let Precondition::Check(check) = entry.value { Some(check) } else { None })
    }

    /// The checks that judge this step by itself: its own, and those of the experiment that apply to it.
    pub fn checks_of(&self, step: &Step) -> Vec<Located<NamedCheck>> {
        let applies = |check: &&Located<NamedCheck>| {
            let definition = check.definition();
            !step.faults.is_empty()
                && !definition.spans_steps
                && definition.applies_to(step.faults.iter().map(|timed| timed.fault.shape()))
                && step.checks.iter().all(|own| own.value != check.value)
        };
        step.checks.iter().chain(self.checks.iter().filter(applies)).cloned().collect()
    }

    /// The checks that judge all steps as one interval.
    pub fn checks_over_all(&self) -> impl Iterator<Item = NamedCheck> {
        self.checks.iter().map(|check| check.value).filter(|check| check.definition().spans_steps)
    }

    /// Whether the experiment ends by removing the deployment.
    pub fn uninstalls(&self) -> bool {
        self.actions().any(|action| matches!(action.value, Action::HelmUninstalls))
    }

    /// Whether one of the schedule's faults or checks needs a Helm chart.
    pub fn uses_helm(&self) -> bool {
        self.before.iter().any(|check| check.value == Precondition::HelmTestsPass)
            || self.uninstalls()
            || self.faults().any(|fault| matches!(fault, Fault::HelmRollback))
    }

    /// The features that `forEach` requires of every store.
    pub fn features(&self) -> &[Feature] {
        self.for_each.as_ref().map_or(&[], |subjects| &subjects.store.has)
    }

    /// The actions of all steps.
    pub fn actions(&self) -> impl Iterator<Item = &Located<Action>> {
        self.steps.iter().flat_map(|step| &step.meanwhile)
    }

    /// Whether the deployment may be different afterwards, although all faults are healed.
    pub fn may_change(&self) -> bool {
        self.impact != Impact::ReadOnly && self.actions().any(|action| action.may_change())
    }

    fn has_checks_in_steps(&self) -> bool {
        self.steps.iter().any(|step| !step.checks.is_empty())
    }

    /// Why the schedule's keys contradict its steps, if they do.
    fn contradiction(&self) -> Option<&'static str> {
        let changes_without_fault = self.may_change() && self.steps.iter().any(|step| step.faults.is_empty());
        let changes_objects = self.actions().any(|action| action.changes_objects());
        let has_checks = !self.checks.is_empty() || self.has_checks_in_steps();
        let judges_clients = has_checks || self.limits().next().is_some() || self.for_each.is_some();
        match self.impact {
            Impact::DataLoss if judges_clients => {
                Some("with `impact: data-loss` no clients run, which `checks`, `forEach` and `services` need")
            }
            Impact::ReadOnly if self.has_checks_in_steps() => {
                Some("with `impact: read-only` no clients run, which `checks` need")
            }
            Impact::ReadOnly if changes_objects || self.faults().next().is_some() || self.for_each.is_some() => {
                Some("`impact: read-only` excludes faults, `forEach`, `apply`, `patch`, `scale` and `delete`")
            }
            Impact::ZeroDowntime if !changes_without_fault => {
                Some("`impact: zero-downtime` needs a step without faults that changes something")
            }
            _ if !self.services.is_empty() && !changes_without_fault => {
                Some("`services` needs a step that changes something; a step with faults has its own")
            }
            _ => None,
        }
    }

    /// The limits for Services, from the steps and from the schedule itself.
    pub fn limits(&self) -> impl Iterator<Item = &Limits> {
        self.steps.iter().flat_map(|step| &step.services).chain(&self.services)
    }

    /// The faults of all steps.
    pub fn faults(&self) -> impl Iterator<Item = &Fault> {
        self.steps.iter().flat_map(|step| &step.faults).map(|timed| &timed.fault)
    }
}

impl Entry for Schedule {
    fn promise(&self) -> Option<&Ref> {
        Some(&self.promise).filter(|id| id.is_written() && built_in_check::ALL.iter().all(|known| known.id != id.value))
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn manifest_names(&self) -> Vec<ManifestName> {
        let mut names = Vec::new();
        for step in &self.steps {
            for timed in &step.faults {
                names.extend(timed.workloads().into_iter().map(|name| workload_name(name, timed)));
                if let Fault::Partition(partition) = &timed.fault {
                    names.extend(
                        partition.only_workload().map(|name| ManifestName::Replicated(located_name(name, timed))),
                    );
                }
                for target in timed.fault.targets() {
                    let name = target.workload().map(|name| located_name(name, timed));
                    if matches!(target, Target::Replica(_)) || timed.fault.is_damage() {
                        names.extend(name.clone().map(ManifestName::Replicated));
                    }
                    if timed.fault.is_damage() {
                        names.extend(name.map(ManifestName::WithPvcs));
                    }
                }
            }
        }
        for action in self.actions() {
            names.extend(action.workload().map(|name| workload_name(name, name)));
            let kinds = action.objects().iter().filter(|object| !is_custom(object));
            let kinds = kinds.filter_map(|object| object["kind"].as_str());
            names.extend(kinds.map(|kind| ManifestName::Kind(located_name(kind, action))));
            names.extend(action.targets().iter().filter_map(Target::workload).map(|name| workload_name(name, action)));
        }
        names.extend(self.limits().map(|limits| ManifestName::Endpoint(limits.name.clone())));
        names.retain(|name| !is_placeholder(name));
        names
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        validation.not_empty(&self.name);
        let only_waits = self.actions().all(|action| matches!(action.value, Action::Wait(_)));
        if self.faults().next().is_none() && only_waits && !self.has_checks_in_steps() {
            validation.add(&self.name, "an experiment needs steps that do or check something");
        }
        self.contradiction().into_iter().for_each(|problem| validation.add(&self.name, problem));
        let images = &validation.contract.images;
        for name in self.needs.images.iter().filter(|name| images.iter().all(|image| image.name.value != **name)) {
            validation.add(&self.name, format!("`needs` names the image {name}, which is not in `images`"));
        }
        for limits in
            self.limits().filter(|service| service.errors_at_most.is_none() && service.unavailable_at_most.is_none())
        {
            validation.add(&limits.name, "the Service needs `errorsAtMost` or `unavailableAtMost`");
        }
        if self.clients.pause.is_some_and(|pause| !(10..=500).contains(&pause.0.as_millis())) {
            validation.add(&self.name, "`clients.pause` is from 10ms to 500ms");
        }
        if self.clients.timeout.is_some_and(|timeout| !(1..=120).contains(&timeout.0.as_secs())) {
            validation.add(&self.name, "`clients.timeout` is from 1s to 2m");
        }
        self.steps.iter().for_each(|step| validation::check(step, validation));
        fit::check(self, validation);
        set_up::check(self, validation);
    }
}

/// The experiments of a file, one for each of its documents.
///
/// # Errors
/// The file has invalid syntax or keys. The error is the first problem found.
pub fn parse(file: &str, text: &str) -> Result<Vec<Schedule>, Box<Problem>> {
    let stem = Path::new(file).file_stem().unwrap_or_default().to_string_lossy();
    let complete = |Located { value, line, column }: Located<Schedule>| Schedule {
        name: if value.name.is_written() { value.name } else { Located { value: stem.to_string(), line, column } },
        file: file.to_owned(),
        ..value
    };
    Ok(yaml::parse_each(file, text)?.into_iter().map(complete).collect())
}

/// Whether the name is a placeholder, which must not be looked up in the manifests.
fn is_placeholder(name: &ManifestName) -> bool {
    use ManifestName::{Replicated, WithPvcs, Workload};
    matches!(name, Workload(name) | Replicated(name) | WithPvcs(name) if name.contains('$'))
}

/// Whether the object is a custom resource: its API group is not built into Kubernetes.
fn is_custom(object: &Value) -> bool {
    let group = object["apiVersion"].as_str().and_then(|version| version.split_once('/'));
    group.is_some_and(|(group, _)| !is_of_kubernetes(group))
}

fn workload_name<T>(written: &str, place: &Located<T>) -> ManifestName {
    ManifestName::Workload(located_name(written, place))
}

fn located_name<T>(written: &str, place: &Located<T>) -> Ref {
    Located { value: without_namespace(written).to_owned(), line: place.line, column: place.column }
}
