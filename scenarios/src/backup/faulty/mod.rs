//! `backup.faulty`: backups are taken while parts of their store are down and on a volume too small for them, and one is
//! restored after half of an artefact went missing. Nothing incomplete may report success, or leave what looks like a
//! backup.
//!
//! - [`outage`]: which members go down, and whether all data can be read without them
//! - [`room`]: a backup on a separate volume of a chosen size
//! - [`checks`]: how a job ended, and what it left
//! - [`mod@trial`]: all of these faults for one backup

pub mod checks;
pub mod outage;
pub mod room;
pub mod trial;

use super::nats::NatsDataset;
use super::redis::RedisDataset;
use super::take::Target;
use super::trip::{is_nats, is_redis};
use crate::workload::Client;
use crate::workload::tool::Tool;
use futures::future::try_join_all;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Capability, Error, Finding, Info, findings};
use gauntlet_engine::{Scenario, ScenarioContext};
use trial::{BackupTrial, Trial};

findings! {
    NoQueryableBackup = "no-queryable-backup"
        => "this overlay has no backup of a Redis Cluster or of JetStream that can be queried";
}

pub struct BackupFaulty;

impl Scenario for BackupFaulty {
    fn info(&self) -> Info {
        Info {
            name: "backup.faulty",
            summary: "members down, a full volume, a truncated file: nothing incomplete reports success",
            needs: &[HoldContainer::NEEDS, Capability::RestoreData],
            // Stores are emptied, and a restore that goes wrong leaves them so.
            cluster: ClusterNeed::Own,
            deadline: HumanDuration::from_secs(1500),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        match targets(deployment).next() {
            None => Err(NoQueryableBackup.into()),
            Some(_) => Ok(()),
        }
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        // The trials inject and heal at their own pace, so the phases of one fault are not those of the scenario.
        let side_by_side = ctx.without_phases(&[Phase::Inject, Phase::Observe, Phase::Heal, Phase::Recovery]);
        let mut trials: Vec<Box<dyn Trial + '_>> = Vec::new();
        for target in targets(ctx.deployment()) {
            trials.push(trial(&side_by_side, target).await?);
        }
        // Backups of different stores are independent, so they run concurrently and their retries overlap.
        ctx.phase(Phase::Control);
        try_join_all(trials.iter_mut().map(|trial| trial.control())).await?;
        ctx.phase(Phase::Inject);
        try_join_all(trials.iter().map(|trial| trial.disturb())).await?;
        Ok(())
    }
}

/// The backups of stores that Gauntlet can fill, read and disrupt.
fn targets(deployment: Deployment<'_>) -> impl Iterator<Item = Target<'_>> {
    let can_be_asked = |target: &Target<'_>| {
        let kind = &target.store.kind;
        is_nats(kind) || (is_redis(kind) && !target.store.cli.is_empty())
    };
    Target::all(deployment).filter(can_be_asked)
}

async fn trial<'a>(ctx: &'a ScenarioContext, target: Target<'a>) -> Result<Box<dyn Trial + 'a>, Error> {
    if is_redis(&target.store.kind) {
        let tool = Tool::client(ctx, &Client::Redis(target.store)).await?;
        let outages = outage::of_redis(ctx, target).await?;
        return Ok(Box::new(BackupTrial::new(ctx, target, RedisDataset::new(ctx, target, tool)?, outages)));
    }
    let tool = Tool::client(ctx, &Client::Nats(target.store)).await?;
    let outages = outage::of_nats(ctx, target)?;
    Ok(Box::new(BackupTrial::new(ctx, target, NatsDataset::new(target, tool), outages)))
}
