//! What a scenario sees and checks beyond its schedule. An observer injects nothing.

use super::stage::Stage;
use crate::clients::{Histories, StatedLimits};
use crate::schedule::{Limits, Step};
use async_trait::async_trait;
use gauntlet_core::{Error, Situation};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::TimeWindow;
use std::collections::BTreeMap;

/// The methods are called in this order, the first four for each step. Steps are counted from 0.
#[async_trait]
pub trait Observer: Send {
    /// Returns whether the step is to be taken.
    async fn before(&mut self, _stage: &Stage<'_>, _step: usize, _terms: &mut Terms) -> Result<bool, Error> {
        Ok(true)
    }

    /// Runs once the faults are proven, which last at least until it returns.
    /// Returns `false` if a result says that the system will not recover.
    async fn during(&mut self, _stage: &Stage<'_>, _step: usize) -> Result<bool, Error> {
        Ok(true)
    }

    /// Runs once the faults are healed. Returns as [`Self::during`].
    async fn healed(&mut self, _stage: &mut Stage<'_>, _step: usize, _times: Times) -> Result<bool, Error> {
        Ok(true)
    }

    /// Runs once the recovery is judged. Returns whether the system is fit for a further step.
    async fn after(&mut self, _stage: &Stage<'_>, _step: usize, has_recovered: bool) -> Result<bool, Error> {
        Ok(has_recovered)
    }

    /// Adds checks to those of the judge, if at least one step was taken.
    fn add_checks(&self, _ctx: &ScenarioContext, _record: &Record) {}
}

/// For a schedule that says all.
impl Observer for () {}

/// How one step is worded and judged.
pub struct Terms {
    /// What the system goes through.
    pub situation: Situation,
    /// The situation of the check of the steady state, if it is more precise.
    pub recovers_from: Option<Situation>,
    /// Limits in place of the judge's defaults.
    pub limits: Vec<StatedLimits>,
    /// By the index of a fault, the names of the pods that the observer has found in the role of its target.
    pub victims: BTreeMap<usize, Vec<String>>,
    /// The step to take in its place: with names for its placeholders, or without faults that have become pointless.
    pub reduced: Option<Step>,
    /// A fault without a target or a proven effect ends only the step's injections, and not the experiment.
    pub may_skip_faults: bool,
}

impl Terms {
    pub(super) fn new(step: &Step, promise: &str, situation: Situation) -> Self {
        let stated = |limits: &Limits| StatedLimits {
            subject: limits.name.value.clone(),
            promise: promise.to_owned(),
            unavailable_at_most: limits.unavailable_at_most.map(|limit| limit.0),
            errors_at_most: limits.errors_at_most,
        };
        Self {
            situation,
            recovers_from: None,
            limits: step.services.iter().map(stated).collect(),
            victims: BTreeMap::new(),
            reduced: None,
            may_skip_faults: false,
        }
    }
}

/// The moments of one step, in microseconds since 1970.
#[derive(Debug, Clone, Copy, Default)]
pub struct Times {
    /// Right before the first fault.
    pub injected_us: u64,
    /// The faults that begin at once were proven.
    pub effective_us: u64,
    /// The last healing began.
    pub observed_us: u64,
    /// The first fault was proven to be healed.
    pub first_healed_us: u64,
    pub healed_us: u64,
}

/// What happened in an experiment.
pub struct Record {
    pub histories: Histories,
    /// The steps that were taken.
    pub steps: Vec<Times>,
    /// For each of them, when each injection began, by the index of the fault. In microseconds since 1970.
    pub injections_us: Vec<BTreeMap<usize, u64>>,
    /// Whether the system has recovered from the last step, whose faults were all proven.
    pub has_recovered: bool,
}

impl Record {
    /// From the first injection until the faults of the last step began to be healed.
    pub fn during(&self) -> TimeWindow {
        TimeWindow {
            from_us: self.steps.first().map_or(0, |step| step.injected_us),
            to_us: self.steps.last().map_or(0, |step| step.observed_us),
        }
    }
}
