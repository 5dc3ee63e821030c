//! `backup.redis` and `backup.nats`: known data is backed up as documented while clients work, then lost, once by
//! deleting it through the store and once with the volumes, and restored as documented. Everything that was acknowledged
//! before the backup began must be back.

use super::cycle::{BackupCycle, Loss};
use super::dataset::TestDataset;
use super::nats::NatsDataset;
use super::redis::RedisDataset;
use super::take::{self, Target};
use crate::workload::Client;
use crate::workload::tool::Tool;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::StoreKind;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Capability, Error, Info};
use gauntlet_engine::{Scenario, ScenarioContext};

pub struct BackupRedis;

/// A restore that fails leaves the store as it is, so nobody else may use the cluster after.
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

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), String> {
        match Target::find(deployment, is_redis) {
            None => Err("this overlay has no backup of a Redis Cluster".to_owned()),
            Some(target) if target.store.cli.is_empty() => {
                Err(format!("the contract does not say how to ask {} (`cli`)", target.store.name.value))
            }
            Some(_) => Ok(()),
        }
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let target = Target::find(ctx.deployment(), is_redis).ok_or_else(|| Error::harness("no backup"))?;
        let keeper = Tool::client(ctx, &Client::Redis(target.store)).await?;
        there_and_back(ctx, target, &RedisDataset::new(ctx, target, keeper)?).await.map(drop)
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

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), String> {
        match Target::find(deployment, is_nats) {
            None => Err("this overlay has no backup of JetStream".to_owned()),
            Some(_) => Ok(()),
        }
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let target = Target::find(ctx.deployment(), is_nats).ok_or_else(|| Error::harness("no backup"))?;
        let keeper = Tool::client(ctx, &Client::Nats(target.store)).await?;
        there_and_back(ctx, target, &NatsDataset::new(target, keeper)).await.map(drop)
    }
}

/// Both ways of losing the data; the second is left out when the first could not be mended. Whether everything was as it was after
/// each.
///
/// # Errors
/// Gauntlet could not do its part.
pub async fn there_and_back<K: TestDataset>(
    ctx: &ScenarioContext,
    target: Target<'_>,
    kept: &K,
) -> Result<bool, Error> {
    let cron_job = target.cron_job(ctx).await?;
    for result in take::compare(&target.check(ctx, "cron-job"), target.backup, &cron_job) {
        ctx.record(result);
    }
    for (number, loss) in [(1, Loss::Deletion), (2, Loss::Volumes)] {
        if !(BackupCycle { ctx, target, kept, number, loss }).run().await? {
            return Ok(false);
        }
    }
    Ok(true)
}
