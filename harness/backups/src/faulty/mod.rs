//! `backup.faulty`: backups are taken while parts of their store are down and on a volume too small for them,
//! and one is restored after half of an artefact went missing. Nothing incomplete may report success,
//! or leave what looks like a backup.
//!
//! - [`room`]: a backup on a separate volume of a chosen size
//! - [`checks`]: how a job ended, and what it left
//! - [`mod@trial`]: all of these faults for one backup

pub mod checks;
pub mod room;
pub mod trial;

use super::dataset::TestDataset;
use super::take::Target;
use futures::future::try_join_all;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::{Capability, Error, Finding, Info, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use gauntlet_stores::driver::test_data::PartialOutages;
use gauntlet_stores::driver::{self, Members};
use trial::BackupTrial;

findings! {
    NoQueryableBackup = "no-queryable-backup"
        => "this overlay has no backup of a store that can be queried and can lose some of its members";
}

pub struct BackupFaulty;

impl Scenario for BackupFaulty {
    fn info(&self) -> Info {
        Info {
            name: "backup.faulty",
            summary: "members down, a full volume, a truncated file: nothing incomplete reports success",
            needs: &[HoldContainer::NEEDS, Capability::RestoreData],
            deadline: HumanDuration::from_secs(1500),
            expected: HumanDuration::from_secs(120),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        targets(deployment).first().ok_or(NoQueryableBackup)?;
        Ok(vec![Plan::new(|ctx| self.run(ctx))])
    }
}

impl BackupFaulty {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        // The trials inject and heal at their own pace, so the phases of one fault are not those of the scenario.
        let side_by_side = ctx.without_phases(&[Phase::Inject, Phase::Observe, Phase::Heal, Phase::Recovery]);
        let mut trials = Vec::new();
        for (target, outages) in targets(ctx.deployment()) {
            let dataset = TestDataset::open(&side_by_side, target.store).await?;
            let outages = outages.choose(Members::new(&side_by_side, target.store)?).await?;
            trials.push(BackupTrial::new(&side_by_side, target, dataset, outages));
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
fn targets(deployment: Deployment<'_>) -> Vec<(Target<'_>, &dyn PartialOutages)> {
    let targets = Target::all(deployment).filter_map(|target| {
        let data = driver::for_store(target.store).test_data();
        Some((target, data.partial_outages().filter(|_| data.obstacle(target.store).is_none())?))
    });
    targets.collect()
}
