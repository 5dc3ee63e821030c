//! Checks that a store has as many members in sync after a fault as before it. Ready pods and served clients do not
//! show that: a replica may have come back as a primary without data.

use super::fleet::Survey;
use super::{Client, Fleet};
use crate::replication;
use futures::FutureExt;
use futures::future::{BoxFuture, join_all};
use gauntlet_checks::status::{Condition, REDUNDANCY_RETURNS};
use gauntlet_cluster::exec::Unanswered;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Situation;
use gauntlet_recording::Check;
use gauntlet_recording::status::Status;
use gauntlet_stores::driver::replicated::{self, Question, RunningClients};
use gauntlet_stores::driver::watch::expect;
use gauntlet_stores::driver::{self, Members};
use std::time::Duration;

findings! {
    NotCounted { why: String } = "not-counted" => format!("the in-sync members could not be counted: {why}");
    Resized { before: usize, now: usize } = "resized" => format!("it was scaled from {before} to {now} members");
}

/// How long a store may take to respond when there is no fault.
const STATUS_TIMEOUT: Duration = Duration::from_secs(15);

impl RunningClients for Fleet<'_> {
    fn peers<'a>(&'a self, store: &'a str) -> BoxFuture<'a, Result<String, Unanswered>> {
        self.query_client(store, "peers").boxed()
    }

    fn test_stream(&self) -> String {
        self.stream()
    }
}

impl Fleet<'_> {
    /// Records the status of each replicated store before the first fault, so that its redundancy can be compared
    /// afterwards.
    ///
    /// # Errors
    /// A replicated store has no workload.
    pub async fn survey(&mut self) -> Result<(), Error> {
        let contract = self.ctx.overlay_contract();
        for client in self.clients() {
            let Client::Store(store) = client else { continue };
            let may_fail_over =
                driver::has_data(store) && driver::for_store(store).tolerance(contract, store).replicas.is_some();
            if replicated::of(contract, store).is_none() && !may_fail_over {
                continue;
            }
            let members = Members::new(self.ctx, store)?;
            let status = match replicated::observable(contract, store) {
                Some(_) => Some(self.await_status(members).await),
                None => None,
            };
            self.surveys.insert(client.name(), Survey { members: members.pods().len(), status });
        }
        Ok(())
    }

    async fn await_status(&self, members: Members<'_>) -> Status {
        let poll = async || {
            let status = Question::new(members).through(self).in_full().status().await;
            status.silence().map_or(Ok(status), Err)
        };
        let what = format!("{} to report its members", members.store.name.value);
        self.ctx
            .poll_until(&what, STATUS_TIMEOUT, poll)
            .await
            .unwrap_or_else(|timed_out| Status::unknown(timed_out.last_seen))
    }

    /// The full status of a store before the first fault.
    pub fn surveyed(&self, store: &str) -> Option<&Status> {
        self.surveys.get(store)?.status.as_ref()
    }

    /// Checks the redundancy of each store that [`Fleet::survey`] has queried. Records the results, and returns false
    /// if any check failed.
    pub(super) async fn check_redundancy(&self) -> bool {
        let situation = self.situation();
        let surveys = self.clients().into_iter().filter_map(|client| self.surveys.get_key_value(client.name()));
        let waits: Vec<_> =
            surveys.map(|(name, survey)| self.await_redundancy(name, survey, situation.as_ref())).collect();
        !join_all(waits).await.contains(&Some(false))
    }

    /// Waits for the store's members to be in sync again, and returns whether they are. `None` if the check neither
    /// passed nor failed.
    async fn await_redundancy(&self, name: &str, survey: &Survey, situation: Option<&Situation>) -> Option<bool> {
        let contract = self.ctx.overlay_contract();
        let store = contract.store(name)?;
        let members = Members::new(self.ctx, store).ok()?;
        let question = Question::new(members).through(self);
        let check = question.check(REDUNDANCY_RETURNS, replicated::promise(contract, store));
        let check = Check { situation: situation.cloned(), ..check };
        let Some(status) = &survey.status else {
            self.ctx.record(check.skipped(NotCounted { why: "no command is known that asks them".to_owned() }));
            return None;
        };
        let mut copies_before = status.copies();
        // Data with a single copy has no redundancy to regain.
        copies_before.retain(|_, count| *count > 1);
        if let Some(why) = status.silence() {
            let hint = "a Redis or PostgreSQL is asked with the `cli` of its entry under `stores`";
            self.ctx.record(check.inconclusive(Finding::from(NotCounted { why }).hint(hint)));
        } else if members.pods().len() < survey.members {
            self.ctx.record(check.skipped(Resized { before: survey.members, now: members.pods().len() }));
        } else if !copies_before.is_empty() {
            let within = replicated::rejoins_within(contract, store);
            return Some(
                replication::judge(self.ctx, question, expect(check, Condition::Copies(copies_before), within)).await,
            );
        }
        None
    }
}
