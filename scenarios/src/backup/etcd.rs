//! `backup.etcd`: snapshots of an etcd are taken as documented while clients work, its data is lost, once by deleting all keys and once
//! with the volumes, and restored as documented. Every known key must have its value and its revisions again. Then snapshots that are
//! cut, empty or corrupted are restored, which must fail.

use super::dataset::TestDataset;
use super::names as files;
use super::postgres::trial::refused;
use super::restore;
use super::take::{self, Target};
use super::trip::backup_and_restore;
use crate::etcd::answers::EtcdStatus;
use crate::workload::Client;
use crate::workload::tool::Tool;
use async_trait::async_trait;
use gauntlet_chaos::cut::CutFile;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::StoreKind;
use gauntlet_core::dataset::Compared;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::dataset::etcd::EtcdDump;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::inapplicable::{Inapplicable, StoreType};
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Capability, Control, Error, Finding, Info, Observed, Proof, names};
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

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Inapplicable> {
        Target::find(deployment, is_etcd).map(drop).ok_or(Inapplicable::NoBackup { store_type: StoreType::Etcd })
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let target = Target::find(ctx.deployment(), is_etcd).ok_or_else(|| Error::harness("no backup"))?;
        let members = ctx.deployment().workload(&target.store.workload.value);
        let members = members.map_or(1, |workload| ctx.deployment().replicas(workload));
        let dataset = EtcdDataset { tool: Tool::client(ctx, &Client::Etcd(target.store)).await?, members };
        if backup_and_restore(ctx, target, &dataset).await? {
            restore_damaged(ctx, target).await?;
        }
        Ok(())
    }
}

/// Restores the last snapshot with each kind of damage, and then intact: a refusal counts only if the intact one
/// restores.
async fn restore_damaged(ctx: &ScenarioContext, target: Target<'_>) -> Result<(), Error> {
    ctx.phase(Phase::Inject);
    let (pattern, entries) = (&target.backup.files, take::list(ctx, target).await?);
    let times = entries.iter().filter_map(|entry| files::time_in(pattern, &entry.path));
    let time = times.max().ok_or_else(|| Error::harness("the snapshot that was restored is gone"))?;
    let file = files::fill(pattern, time);
    let control = Control::from(Proof::Shown(Observed::BackupsRestored));
    let mut tried = Vec::new();
    for damage in Damage::ALL {
        let fault = CutFile::damaged(target.claim(ctx).await?, &file, damage);
        let name = damage.to_string();
        let restored = ctx.with_fault(fault, &control, restore::restore(ctx, target, time, &name)).await?;
        tried.extend(restored.map(|observed| (damage, observed.seen)));
    }
    let check = target.check(ctx, names::INTACT_BACKUP_RESTORES);
    let intact = restore::restore(ctx, target, time, "intact").await?;
    let is_restorable = intact.is_ok();
    ctx.record(match intact {
        Ok(()) => check.held(Finding::AsExpected),
        Err(finding) => check.unknown(finding),
    });
    for (damage, result) in tried {
        let name = match damage {
            Damage::Half => names::TRUNCATED_BACKUP_REFUSED,
            Damage::Empty => names::EMPTY_BACKUP_REFUSED,
            Damage::LastByte => names::CORRUPTED_BACKUP_REFUSED,
        };
        let accepted = Finding::RestoredDamaged { file: file.clone(), damage };
        ctx.record(refused(&check.named(name), result, accepted, is_restorable));
    }
    Ok(())
}
