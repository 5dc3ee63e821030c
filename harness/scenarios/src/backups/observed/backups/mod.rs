//! Implements [`Backups`] for the CronJobs that the contract does not describe, so that the common procedure can test
//! them. The first round shows which CronJobs are backups, and of which stores. Only those CronJobs run in the second
//! round.
//!
//! - `selection`: which CronJobs are run
//! - `taking`: runs their Jobs without a fault; `outage`: runs them while the store is down
//! - `judgement`: what their restores show

mod judgement;
mod outage;
mod selection;
mod taking;

use super::candidate::Candidate;
use super::source::Source;
use super::trial::Trial;
use crate::backups::comparison::Restored;
use crate::backups::procedure::{Backups, Round};
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_checks::backup_survival::Listing;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, built_in_check};
use gauntlet_model::Situation;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::{Check, CheckKind, CheckResult, Subject};
use gauntlet_stores::driver::restore::Contents;

/// The CronJobs that the contract does not describe, and what their Jobs were observed to do.
pub struct Observed<'a> {
    ctx: &'a ScenarioContext,
    /// The CronJobs under test, in the order in which their Jobs run.
    trials: Vec<Trial<'a>>,
    /// The CronJobs that are named like backups, but are suspended in the manifests.
    suspended: Vec<Candidate<'a>>,
    /// The stores that the CronJobs may back up.
    sources: Vec<Source<'a>>,
    /// What each source held before and after the Jobs of this round, in the order of `sources`.
    before: Vec<Result<Contents, Unanswered>>,
    after: Vec<Result<Contents, Unanswered>>,
}

impl<'a> Observed<'a> {
    pub fn new(ctx: &'a ScenarioContext) -> Self {
        Self { ctx, trials: vec![], suspended: vec![], sources: vec![], before: vec![], after: vec![] }
    }

    /// Removes what was started for each CronJob, and returns the first error.
    pub async fn close(&self) -> Result<(), Error> {
        let mut closed = Ok(());
        for trial in &self.trials {
            closed = closed.and(trial.close().await);
        }
        closed
    }

    /// The trials that have left a backup.
    fn backups(&self) -> Vec<&Trial<'a>> {
        self.trials.iter().filter(|trial| !trial.saves.is_empty()).collect()
    }

    /// The trials that have left a backup of this store.
    fn backups_of(&self, store: &Store) -> Vec<&Trial<'a>> {
        self.trials.iter().filter(|trial| trial.saves.contains(store.name.as_str())).collect()
    }

    fn has_failed(&self) -> bool {
        self.ctx.results().iter().any(CheckResult::is_failed)
    }
}

#[async_trait]
impl<'a> Backups<'a> for Observed<'a> {
    fn stores(&self) -> Vec<&'a Store> {
        self.sources.iter().map(|source| source.members.store).collect()
    }

    fn check(&self, store: &Store, kind: CheckKind) -> Check {
        self.ctx.check(kind, built_in_check::DUMPS.id).about(Subject::store(&store.name.value)).when(Situation::NoFault)
    }

    async fn write_test_data(&mut self, _: Round) -> Result<(), Error> {
        self.before = join_all(Vec::from_iter(self.sources.iter().map(Source::seed))).await;
        Ok(())
    }

    async fn take(&mut self, round: Round) -> Result<bool, Error> {
        match round {
            Round::First => self.run_all().await?,
            Round::Second => self.run_backups_again().await?,
        }
        self.after = join_all(Vec::from_iter(self.sources.iter().map(Source::contents))).await;
        Ok(round == Round::First || !self.has_failed())
    }

    fn needs_servers(&self, store: &Store) -> bool {
        !self.backups_needing_servers(store).is_empty()
    }

    async fn take_without_servers(&self, store: &Store, check: &Check) -> Result<bool, Error> {
        for trial in self.backups_needing_servers(store) {
            outage::run(trial, check).await?;
        }
        Ok(!self.has_failed())
    }

    async fn list(&self) -> Result<Listing, Error> {
        self.list_backups().await
    }

    async fn restore(&mut self, round: Round) -> Result<Option<Vec<Restored<'a>>>, Error> {
        Ok(Some(self.restore_all(round).await))
    }

    async fn conclude(&mut self) -> Result<bool, Error> {
        Ok(!self.backups().is_empty() && !self.has_failed())
    }
}
