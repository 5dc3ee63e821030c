//! The scenario for the backups that are listed in the contract. There is one instance for each kind of store. It runs
//! the common [procedure](crate::backups::procedure), and then tries to restore damaged backups.

use super::damaged::restore_damaged;
use super::documented::Documented;
use super::procedure;
use super::section::Backup;
use super::take::{self, Target};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Capability;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::section::Section;
use gauntlet_recording::dataset::damage::Damage;
use gauntlet_recording::{Info, Subject};
use gauntlet_stores::dataset::TestDataset;
use gauntlet_stores::driver;

findings! {
    NoStoreWithBackup { store_type: &'static str } = "no-store-with-backup"
        => format!("this overlay has no {store_type} with a backup");
}

/// The version (cycle) of the test dataset that `with_recovery_target` writes, so that the log has a commit after the
/// recovery target time.
const LAST_CYCLE: u32 = 3;

/// The scenario for one kind of store.
pub struct BackupScenario {
    pub name: &'static str,
    pub summary: &'static str,
    /// The kind's name in messages.
    pub kind: &'static str,
    /// The scenario tests the stores whose driver has this protocol.
    pub protocol: &'static str,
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

    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let plans = Target::all(deployment)
            .filter(|target| driver::for_store(target.store).protocol() == self.protocol)
            .map(|target| {
                let obstacle = driver::for_store(target.store).test_data().obstacle(target.store);
                let plan = obstacle.map_or_else(|| Plan::new(move |ctx| self.run(ctx, target)), Plan::untestable);
                plan.about(Subject::store(&target.store.name.value)).judges(&target.backup.promise)
            });
        any_of(plans, NoStoreWithBackup { store_type: self.kind })
    }
}

impl BackupScenario {
    async fn run(&self, ctx: &ScenarioContext, target: Target<'_>) -> Result<(), Error> {
        if driver::for_store(target.store).test_data().recovers_to_moment() && !target.backup.is_to_moment() {
            ctx.note("recovery to a point in time is not applicable: the contract has no `{until}` in a restore");
        }
        let dataset = TestDataset::open(ctx, target.store).await?;
        let cron_job = target.cron_job(ctx).await?;
        for setting in take::settings(&target.check(ctx, "cron-job".into()), target.backup, &cron_job) {
            ctx.check_input(setting);
        }
        if !procedure::run(ctx, &mut Documented::new(ctx, target, &dataset).await?).await? {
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

/// Returns a copy of the backup. If its restore is a point-in-time recovery, the copy has the current time as its
/// target. A recovery stops only when it finds a commit after the target time in the archived log, so this function
/// also writes such a commit.
async fn with_recovery_target(backup: &Backup, dataset: &TestDataset<'_>) -> Result<Backup, Error> {
    if !backup.is_to_moment() {
        return Ok(backup.clone());
    }
    let moment = dataset.moment(backup.within.0).await?;
    dataset.fill(LAST_CYCLE).await?;
    // Wait until that commit is archived. Otherwise even the undamaged backup could not be restored, and the refusal of
    // a damaged backup would prove nothing.
    dataset.moment(backup.within.0).await?;
    Ok(backup.to_moment(&moment.time))
}
