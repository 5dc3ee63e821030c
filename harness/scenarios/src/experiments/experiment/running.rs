//! The state of a running experiment. It holds the clients from their control (a baseline period without faults) until
//! their histories are judged.

use super::facts;
use super::reversals::Reversals;
use crate::clients::inventories::{ExperimentProgress, Inventories};
use crate::clients::{Fleet, Load, Started};
use crate::experiments::calls;
use crate::experiments::drain::floor::Floor;
use crate::experiments::recorder::Recorder;
use crate::experiments::replacement::configuration::Configuration;
use async_trait::async_trait;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::traffic::Party;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::kind::{PreparedRelease, Runner, WhichRelease};
use gauntlet_findings::Error;
use gauntlet_recording::Control;
use gauntlet_recording::event::Phase;
use gauntlet_stores::clients::{inferred, pods};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};

/// What the steps of an experiment share.
pub struct RunningExperiment<'a> {
    pub ctx: &'a ScenarioContext,
    /// All clients that the deployment supports.
    pub fleet: Fleet<'a>,
    pub control: Control,
    pub recorder: Recorder<'a>,
    /// The quorums that evictions must preserve, if the experiment is about quorums.
    pub floors: Vec<Floor<'a>>,
    /// The Secrets and ConfigMaps before the first step, if any step applies a release.
    pub configuration: Option<Configuration>,
    /// The path of the experiment's file, for the results of its actions.
    pub file: String,
    /// The records needed to revert the changes that the experiment's actions make.
    pub(super) reversals: Reversals,
    /// How many intervals sample each store at the full rate now.
    pub(super) followed: Mutex<BTreeMap<String, i32>>,
    inventories: Inventories<'a>,
    /// The number of faults of earlier experiments in the same scenario.
    earlier_faults: usize,
}

impl<'a> RunningExperiment<'a> {
    pub fn new(ctx: &'a ScenarioContext, load: Load, started: Started<'a>) -> Self {
        let Started { control, fleet, inventories } = started;
        Self {
            ctx,
            recorder: Recorder::new(ctx, facts::with_clients(ctx, &fleet, load.timeout)),
            fleet,
            control,
            floors: vec![],
            configuration: None,
            file: String::new(),
            reversals: Reversals::default(),
            followed: Mutex::default(),
            inventories,
            earlier_faults: ctx.fault_intervals().len(),
        }
    }

    /// Judges all clients and the application's own data. `recovery` says whether the system is steady. Even if
    /// `recovery` is an error, what the clients saw during a fault is still checked.
    ///
    /// # Errors
    /// `recovery` is an error, or a history could not be fetched.
    pub async fn finish(self, recovery: Result<bool, Error>) -> Result<(), Error> {
        let ctx = self.ctx;
        let is_steady = if ctx.fault_intervals().is_empty() { recovery.clone()? } else { matches!(recovery, Ok(true)) };
        let is_disturbed = ctx.fault_intervals().len() > self.earlier_faults;
        let progress = is_disturbed.then(|| ExperimentProgress::new(&self.fleet, is_steady));
        let histories = Box::pin(self.fleet.finish_after_recovery(is_steady)).await;
        if let Some(progress) = progress {
            Box::pin(self.inventories.judge(&progress)).await;
        }
        let histories = recovery.and(histories)?;
        ctx.phase(Phase::Judge);
        self.recorder.conclude(&histories.by_client).await;
        Ok(())
    }
}

#[async_trait]
impl Runner for RunningExperiment<'_> {
    async fn callees(&self, callers: &BTreeSet<WorkloadRef>) -> Result<Vec<WorkloadRef>, Error> {
        let all = calls::find(self.ctx).await?.into_iter();
        Ok(all.filter(|call| callers.contains(&call.caller)).map(|call| call.callee).collect())
    }

    fn clients(&self) -> Vec<Party> {
        self.fleet.pods().into_iter().map(|(_, pod, namespace)| Party::pod(namespace, pod)).collect()
    }

    async fn release(&self, which: WhichRelease) -> Result<PreparedRelease, Error> {
        let ctx = self.ctx;
        match which {
            WhichRelease::Deployed => Ok(ctx.upgrade_to(ctx.deployed_release(), vec![])),
            WhichRelease::RolledBack if ctx.deployed_release().charts().is_empty() => {
                Err(Error::input("`helm-rollback` needs a chart, and Helm has installed nothing of this deployment"))
            }
            WhichRelease::RolledBack => Ok(ctx.helm_rollback()),
            WhichRelease::Next => {
                let release = ctx.next_release()?;
                ctx.prepare_release(release).await?;
                // The new release's NetworkPolicies might block Gauntlet's clients, so further ones admit them.
                let policies = release.objects.iter().filter(|object| object["kind"] == "NetworkPolicy").cloned();
                let targets = [ctx.endpoints.to_vec(), inferred::targets(ctx.overlay_contract(), &release.objects)];
                Ok(ctx.upgrade_to(release, pods::policies_of_services(&targets.concat(), &Vec::from_iter(policies))))
            }
        }
    }
}
