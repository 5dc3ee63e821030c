//! `backup.etcd`: snapshots of an etcd are taken as documented while clients work, its data is lost, once by deleting all keys and once
//! with the volumes, and restored as documented. Every known key must have its value and its revisions again. Then snapshots that are
//! cut, empty or corrupted are restored, which must fail.

use super::damaged::restore_damaged;
use super::dataset::TestDataset;
use super::take::Target;
use super::trip::{NoStoreWithBackup, backup_and_restore};
use crate::etcd::answers::EtcdStatus;
use crate::workload::Client;
use crate::workload::tool::Tool;
use async_trait::async_trait;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::StoreKind;
use gauntlet_core::dataset::Compared;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::dataset::etcd::EtcdDump;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Capability, Error, Finding, Info};
use gauntlet_engine::{Scenario, ScenarioContext};
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(90);

/// The test dataset in etcd, accessed as a client.
pub struct EtcdDataset<'a> {
    tool: Tool<'a>,
    members: u32,
}

#[async_trait]
impl TestDataset for EtcdDataset<'_> {
    type Dump = EtcdDump;

    async fn fill(&self, cycle: u32) -> Result<String, Error> {
        let cycle = cycle.to_string();
        let filled = self.tool.tell(&["dataset", "etcd-fill", "--cycle", &cycle], ANSWERS_WITHIN).await;
        filled.map_err(|why| Error::harness(format!("cannot write the test dataset to etcd: {why}")))?;
        let dump = self.dump().await.map_err(|why| Error::harness(format!("cannot read the test dataset: {why}")))?;
        if dump.keys.is_empty() {
            return Err(Error::harness("etcd has none of the keys that were just written"));
        }
        Ok(self.summary(&dump))
    }

    async fn dump(&self) -> Result<EtcdDump, String> {
        let text = self.tool.ask(&["dataset", "etcd-dump"], ANSWERS_WITHIN).await?;
        serde_json::from_str(&text).map_err(|error| format!("cannot parse the dump: {error}"))
    }

    fn summary(&self, dump: &EtcdDump) -> String {
        dump.summary()
    }

    fn is_empty(&self, dump: &EtcdDump) -> bool {
        dump.keys.is_empty()
    }

    fn compared(&self, before: EtcdDump, now: EtcdDump) -> Compared {
        Compared::Etcd { before, now }
    }

    async fn wipe(&self) -> Result<(), Error> {
        let wiped = self.tool.tell(&["dataset", "etcd-wipe"], ANSWERS_WITHIN).await;
        wiped.map(drop).map_err(|why| Error::harness(format!("the keys cannot be deleted: {why}")))
    }

    async fn takes_data(&self) -> Result<(), String> {
        self.tool.tell(&["dataset", "etcd-probe"], ANSWERS_WITHIN).await.map(drop)
    }

    /// All members follow one leader, which serves all reads.
    async fn is_at_rest(&self) -> Result<(), String> {
        let answer = self.tool.ask(&["control", "peers"], ANSWERS_WITHIN).await?;
        EtcdStatus::parse(&answer)?.leader(self.members).map(drop)
    }
}

pub struct BackupEtcd;

fn is_etcd(kind: &StoreKind) -> bool {
    *kind == StoreKind::Etcd
}

impl Scenario for BackupEtcd {
    fn info(&self) -> Info {
        Info {
            name: "backup.etcd",
            summary: "an etcd is saved under load, lost, and restored: keys have value and revisions again, damaged snapshots are refused",
            needs: &[Capability::RestoreData],
            // A restore that fails leaves the store as it is.
            cluster: ClusterNeed::Own,
            deadline: HumanDuration::from_secs(1800),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        Target::find(deployment, is_etcd).map(drop).ok_or(Finding::from(NoStoreWithBackup { store_type: "etcd" }))
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let target = Target::find(ctx.deployment(), is_etcd).ok_or_else(|| Error::harness("no backup"))?;
        let members = ctx.deployment().workload(&target.store.workload.value);
        let members = members.map_or(1, |workload| ctx.deployment().replicas(workload));
        let dataset = EtcdDataset { tool: Tool::client(ctx, &Client::Etcd(target.store)).await?, members };
        if backup_and_restore(ctx, target, &dataset).await? {
            restore_damaged(ctx, target, &Damage::ALL).await?;
        }
        Ok(())
    }
}
