//! The backup scenario of a kind of store. The test dataset is backed up as documented while clients work,
//! then lost, once by deleting it through the store and once with the volumes, and restored as documented.
//! Everything that was acknowledged before the backup began must be back. Where the contract names no backup,
//! the store's own programs are used if its driver has any.

use super::cycle::{BackupCycle, Loss};
use super::damaged::restore_damaged;
use super::dataset::TestDataset;
use super::outage::back_up_without_servers;
use super::section::Backup;
use super::take::{self, Target};
use super::undocumented;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::contract::store::Store;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Capability, Error, Finding, Info, Subject, expectation, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_stores::driver;

findings! {
    NoStoreWithBackup { store_type: &'static str } = "no-store-with-backup"
        => format!("this overlay has no {store_type} with a backup");
}

/// The cycle of the test dataset that is written after the recovery target of damaged backups.
const LAST_CYCLE: u32 = 3;

/// The scenario for one kind of store.
pub struct BackupScenario {
    pub name: &'static str,
    pub summary: &'static str,
    /// The kind's name in messages.
    pub kind: &'static str,
    pub is_meant: fn(&Store) -> bool,
    /// Whether a backup is also tried while all servers are down.
    pub tries_outage: bool,
    /// The kinds of damage that a restore must refuse, given the pattern of the backup's files.
    pub refuses: fn(&str) -> Vec<Damage>,
}

impl Scenario for BackupScenario {
    fn info(&self) -> Info {
        Info {
            name: self.name,
            summary: self.summary,
            needs: &[Capability::RestoreData],
            deadline: HumanDuration::from_secs(1800),
            expected: HumanDuration::from_secs(100),
            ..Info::USUAL
        }
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<Backup>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let mut plans = Vec::new();
        for store in deployment.listed_stores().filter(|store| (self.is_meant)(store)) {
            let data = driver::for_store(store).test_data();
            let subject = Subject::store(&store.name.value);
            let targets: Vec<Target<'a>> = Target::all(deployment).filter(|it| std::ptr::eq(it.store, store)).collect();
            if let Some(programs) = data.dump_programs().filter(|_| targets.is_empty()) {
                let plan = Plan::new(move |ctx| undocumented::run(ctx, store, programs));
                plans.push(plan.about(subject.clone()).judges(deployment.promises_of(&[expectation::BACKS_UP])));
            }
            for target in targets {
                let plan =
                    data.obstacle(store).map_or_else(|| Plan::new(move |ctx| self.run(ctx, target)), Plan::untestable);
                plans.push(plan.about(subject.clone()).judges(&target.backup.promise));
            }
        }
        any_of(plans, NoStoreWithBackup { store_type: self.kind })
    }
}

impl BackupScenario {
    async fn run(&self, ctx: &ScenarioContext, target: Target<'_>) -> Result<(), Error> {
        if driver::for_store(target.store).test_data().recovers_to_moment() && !target.backup.is_to_moment() {
            ctx.note("recovery to a point in time is not applicable: the contract has no `{until}` in a restore");
        }
        let dataset = TestDataset::open(ctx, target.store).await?;
        if !backup_and_restore(ctx, target, &dataset).await?
            || (self.tries_outage && !back_up_without_servers(ctx, target).await?)
        {
            return Ok(());
        }
        let damages = (self.refuses)(&target.backup.files);
        if !damages.is_empty() {
            let backup = with_recovery_target(target.backup, &dataset).await?;
            restore_damaged(ctx, Target { backup: &backup, ..target }, &damages).await?;
        }
        Ok(())
    }
}

/// Runs a cycle for each kind of data loss; the second is skipped if the first was not restored. Returns whether both
/// restored everything.
async fn backup_and_restore(
    ctx: &ScenarioContext,
    target: Target<'_>,
    dataset: &TestDataset<'_>,
) -> Result<bool, Error> {
    let cron_job = target.cron_job(ctx).await?;
    for setting in take::Setting::all(&target.check(ctx, "cron-job".into()), target.backup, &cron_job) {
        ctx.check_input(setting);
    }
    for (number, loss) in [(1, Loss::Deletion), (2, Loss::Volumes)] {
        if !(BackupCycle { ctx, target, dataset, number, loss }).run().await? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The backup with the present as its recovery target, if it needs one. Recovery ends only at a later commit in the
/// archived log, so one is written.
async fn with_recovery_target(backup: &Backup, dataset: &TestDataset<'_>) -> Result<Backup, Error> {
    if !backup.is_to_moment() {
        return Ok(backup.clone());
    }
    let moment = dataset.moment(backup.within.0).await?;
    dataset.fill(LAST_CYCLE).await?;
    // If this is not archived, the intact backup is not restored either, and no refusal counts.
    dataset.moment(backup.within.0).await?;
    Ok(backup.to_moment(&moment.time))
}
