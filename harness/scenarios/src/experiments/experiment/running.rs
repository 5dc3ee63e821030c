//! The state of a running experiment. It holds the clients from their control (a baseline period without faults) until
//! their histories are judged.

use super::reversals::Reversals;
use crate::clients::inventories::{ExperimentProgress, Inventories};
use crate::clients::{Fleet, Histories, Load, Started};
use crate::experiments::drain::watch::Watcher;
use crate::experiments::replacement::configuration::Configuration;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_recording::Control;
use gauntlet_recording::event::Phase;
use std::sync::{Mutex, PoisonError};

type Judgement = Box<dyn FnOnce(&ScenarioContext, &Histories) + Send>;

/// What the steps of an experiment share.
pub struct RunningExperiment<'a> {
    pub ctx: &'a ScenarioContext,
    /// All clients that the deployment supports.
    pub fleet: Fleet<'a>,
    pub load: Load,
    pub control: Control,
    /// Watches the quorums that evictions must preserve, if the experiment checks quorums.
    pub quorums: Watcher<'a>,
    /// The Secrets and ConfigMaps before the first step, if any step applies a release.
    pub configuration: Option<Configuration>,
    /// The path of the experiment's file, for the results of its actions.
    pub file: String,
    /// Whether the experiment is part of Gauntlet, so that the user has no file of it.
    pub is_built_in: bool,
    /// The records needed to revert the changes that the experiment's actions make.
    pub(super) reversals: Reversals,
    inventories: Inventories<'a>,
    judgements: Mutex<Vec<Judgement>>,
    /// The number of faults of earlier experiments in the same scenario.
    earlier_faults: usize,
}

impl<'a> RunningExperiment<'a> {
    pub fn new(ctx: &'a ScenarioContext, load: Load, started: Started<'a>) -> Self {
        let Started { control, fleet, inventories } = started;
        let quorums = Watcher::new(vec![]);
        Self {
            ctx,
            fleet,
            load,
            control,
            quorums,
            configuration: None,
            file: String::new(),
            is_built_in: false,
            reversals: Reversals::default(),
            inventories,
            judgements: Mutex::default(),
            earlier_faults: ctx.fault_intervals().len(),
        }
    }

    /// When each fault of this experiment was in place.
    pub fn faults(&self) -> Vec<TimeWindow> {
        self.ctx.fault_intervals().iter().skip(self.earlier_faults).map(|fault| fault.window).collect()
    }

    /// Adds a check of the histories, which are complete only at the end of the experiment.
    pub fn judge_later(&self, judgement: impl FnOnce(&ScenarioContext, &Histories) + Send + 'static) {
        self.judgements.lock().unwrap_or_else(PoisonError::into_inner).push(Box::new(judgement));
    }

    /// Judges all clients and the application's own data, and returns the histories. `recovery` says whether the system
    /// is steady. Even if `recovery` is an error, what the clients saw during a fault is still checked.
    ///
    /// # Errors
    /// `recovery` is an error, or a history could not be fetched.
    pub async fn finish(self, recovery: Result<bool, Error>) -> Result<Histories, Error> {
        let ctx = self.ctx;
        let is_steady = if ctx.fault_intervals().is_empty() { recovery.clone()? } else { matches!(recovery, Ok(true)) };
        let progress = (!self.faults().is_empty()).then(|| ExperimentProgress::new(&self.fleet, is_steady));
        let histories = Box::pin(self.fleet.finish_after_recovery(is_steady)).await;
        if let Some(progress) = progress {
            Box::pin(self.inventories.judge(&progress)).await;
        }
        let histories = recovery.and(histories)?;
        ctx.phase(Phase::Judge);
        for judgement in self.judgements.into_inner().unwrap_or_else(PoisonError::into_inner) {
            judgement(ctx, &histories);
        }
        Ok(histories)
    }
}
