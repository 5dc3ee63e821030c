//! One step of a schedule: faults that may overlap, what happens while they last, and what must hold.

use super::check::StepCheck;
use super::loss::Loss;
use super::timing::TimedFault;
use crate::fault::{Calls, Fault};
use gauntlet_core::contract::objective::Percent;
use gauntlet_core::contract::reference::Ref;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::yaml::Located;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::num::NonZeroU8;

/// Faults that may overlap. The system recovers before the next step.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "ExperimentStep")]
pub struct Step {
    /// By default they begin in order, and end after the last entry of `meanwhile`.
    pub faults: Vec<Located<TimedFault>>,
    /// Waits and tests while the faults are in effect, in order.
    #[serde(default)]
    pub meanwhile: Vec<Action>,
    /// What must hold beside the checks of data, availability and recovery that every step has.
    #[serde(default)]
    pub checks: Vec<Located<StepCheck>>,
    /// Limits for Services from the first fault until pods and clients have recovered.
    #[serde(default)]
    pub services: Vec<Limits>,
    /// The time for the steady state to return after healing. Defaults to `steadyState.within`.
    #[serde(default)]
    pub recovers_within: Option<HumanDuration>,
    /// The step is taken up to this many times, if one of its checks asks for a further attempt. Defaults to 1.
    #[serde(default)]
    pub attempts: Option<NonZeroU8>,
    /// A run leaves the step out, unless it selects its scenarios or a contract has the promise of the experiment.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub optional: bool,
}

impl Step {
    pub fn new(faults: impl IntoIterator<Item = impl Into<TimedFault>>) -> Self {
        let faults = faults.into_iter().map(|fault| Located::nowhere(fault.into())).collect();
        Self {
            faults,
            meanwhile: vec![],
            checks: vec![],
            services: vec![],
            recovers_within: None,
            attempts: None,
            optional: false,
        }
    }

    /// What its fault takes, if it has only one.
    pub fn loss(&self) -> Option<Loss> {
        if let [only] = &self.faults[..] { Loss::of(only) } else { None }
    }

    /// The calls that its faults disturb.
    pub fn calls(&self) -> impl Iterator<Item = &Calls> {
        self.faults.iter().filter_map(|timed| if let Fault::Calls(calls) = &timed.fault { Some(calls) } else { None })
    }

    /// Whether it names this check.
    pub fn has(&self, wanted: StepCheck) -> bool {
        self.checks.iter().any(|check| check.value == wanted)
    }

    /// The index of the fault with this id.
    pub fn position(&self, id: &str) -> Option<usize> {
        self.faults.iter().position(|timed| timed.timing.id.as_deref() == Some(id))
    }
}

/// What happens while faults are in effect.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", rename_all_fields = "camelCase")]
#[schemars(rename = "ExperimentAction")]
pub enum Action {
    /// Lets the faults last for this time.
    Wait(HumanDuration),
    /// Checks that all pods of a workload, of its current template, are ready in time.
    AwaitReady {
        /// The workload.
        workload: Ref,
        /// The time limit.
        within: HumanDuration,
    },
    /// Checks that the steady state returns before anything is healed. As the last entry, it also checks that every
    /// client is served again.
    AwaitSteady,
    /// Runs this entry of `tests` once.
    Test(Ref),
}

impl Action {
    pub(super) fn workload(&self) -> Option<&Ref> {
        if let Self::AwaitReady { workload, .. } = self { Some(workload) } else { None }
    }
}

/// What clients of a Service may notice.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "ExperimentLimits")]
pub struct Limits {
    /// The name of a Service, or of an entry of `endpoints`.
    pub name: Located<String>,
    /// The share of requests that may fail.
    #[serde(default)]
    pub errors_at_most: Option<Percent>,
    /// The longest time without an answer.
    #[serde(default)]
    pub unavailable_at_most: Option<HumanDuration>,
}
