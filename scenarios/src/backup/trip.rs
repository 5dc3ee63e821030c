//! `backup.redis` and `backup.nats`: the test dataset is backed up as documented while clients work, then lost, once by
//! deleting it through the store and once with the volumes, and restored as documented. Everything that was
//! acknowledged before the backup began must be back.

use super::cycle::{BackupCycle, Loss};
use super::dataset::TestDataset;
use super::nats::NatsDataset;
use super::redis::RedisDataset;
use super::take::{self, Target};
use crate::members::NoCli;
use crate::workload::Client;
use crate::workload::tool::Tool;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::StoreKind;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Capability, Error, Finding, Info, findings};
use gauntlet_engine::{Scenario, ScenarioContext};

findings! {
    pub NoStoreWithBackup { store_type: &'static str } = "no-store-with-backup"
        => format!("this overlay has no {store_type} with a backup");
}

pub struct BackupRedis;

/// A failed restore leaves the store broken, so no other scenario may use the cluster afterwards.
const CLUSTER: ClusterNeed = ClusterNeed::Own;

pub fn is_redis(kind: &StoreKind) -> bool {
    matches!(kind, StoreKind::RedisCluster { .. })
}

impl Scenario for BackupRedis {
    fn info(&self) -> Info {
        Info {
            name: "backup.redis",
            summary: "every shard is backed up under load, lost, and restored: keys have type, value and expiry again",
            needs: &[Capability::RestoreData],
            cluster: CLUSTER,
            deadline: HumanDuration::from_secs(1500),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        match Target::find(deployment, is_redis) {
            None => Err(NoStoreWithBackup { store_type: "Redis Cluster" }.into()),
            Some(target) if target.store.cli.is_empty() => Err(NoCli { store: target.store.name.value.clone() }.into()),
            Some(_) => Ok(()),
        }
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let target = Target::find(ctx.deployment(), is_redis).ok_or_else(|| Error::harness("no backup"))?;
        let tool = Tool::client(ctx, &Client::Redis(target.store)).await?;
        backup_and_restore(ctx, target, &RedisDataset::new(ctx, target, tool)?).await.map(drop)
    }
}

pub struct BackupNats;

pub fn is_nats(kind: &StoreKind) -> bool {
    matches!(kind, StoreKind::NatsJetstream { .. })
}

impl Scenario for BackupNats {
    fn info(&self) -> Info {
        Info {
            name: "backup.nats",
            summary: "every stream is backed up under load, lost, and restored: messages and consumers are as they were",
            needs: &[Capability::RestoreData],
            cluster: CLUSTER,
            deadline: HumanDuration::from_secs(1500),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        match Target::find(deployment, is_nats) {
            None => Err(NoStoreWithBackup { store_type: "JetStream cluster" }.into()),
            Some(_) => Ok(()),
        }
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let target = Target::find(ctx.deployment(), is_nats).ok_or_else(|| Error::harness("no backup"))?;
        let tool = Tool::client(ctx, &Client::Nats(target.store)).await?;
        backup_and_restore(ctx, target, &NatsDataset::new(target, tool)).await.map(drop)
    }
}

/// Runs a cycle for each kind of data loss; the second is skipped if the first was not restored. Returns whether both
/// restored everything.
///
/// # Errors
/// A harness error.
pub async fn backup_and_restore<K: TestDataset>(
    ctx: &ScenarioContext,
    target: Target<'_>,
    dataset: &K,
) -> Result<bool, Error> {
    target.record_untested(ctx);
    let cron_job = target.cron_job(ctx).await?;
    for result in take::compare(&target.check(ctx, "cron-job".into()), target.backup, &cron_job) {
        ctx.record(result);
    }
    for (number, loss) in [(1, Loss::Deletion), (2, Loss::Volumes)] {
        if !(BackupCycle { ctx, target, dataset, number, loss }).run().await? {
            return Ok(false);
        }
    }
    Ok(true)
}
