//! Polls the status of a store until a condition is met or has failed. The samples are saved with the result, so that
//! `gauntlet check` can evaluate them again.

use super::members::Members;
use super::replicated::{self, Detail, Election, Question, RunningClients};
use gauntlet_checks::status::{Condition, State, StatusCheck};
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::live::LiveContext;
use gauntlet_findings::Error;
use gauntlet_findings::duration::micros;
use gauntlet_recording::status::{Sample, Status};
use gauntlet_recording::{Check, CheckKind, Subject};
use parking_lot::Mutex;
use std::time::Duration;

pub use gauntlet_checks::experiment::store::IN_SYNC_WITHIN;

/// Creates a check that `condition` is met `within` the given time from now.
pub fn expect(check: Check, condition: Condition, within: Duration) -> StatusCheck {
    StatusCheck { check, condition, from_us: now_us(), limit_us: micros(within), samples: vec![] }
}

impl<'a> Question<'a> {
    /// Creates a request for the roles of all members. The request does not use a test client.
    pub fn new(members: Members<'a>) -> Self {
        Self { members, detail: Detail::Members, lost: &[], clients: None }
    }

    #[must_use]
    pub fn through(self, clients: &'a dyn RunningClients) -> Self {
        Self { clients: Some(clients), ..self }
    }

    #[must_use]
    pub fn in_full(self) -> Self {
        Self { detail: Detail::Full, ..self }
    }

    #[must_use]
    pub fn without(self, lost: &'a [String]) -> Self {
        Self { lost, ..self }
    }

    /// Creates a check whose subject is the store.
    pub fn check(self, kind: CheckKind, promise: &str) -> Check {
        self.members.ctx.check(kind, promise).about(Subject::store(&self.members.store.name.value))
    }

    pub async fn status(self) -> Status {
        match replicated::observable(self.members.ctx.overlay_contract(), self.members.store) {
            Some(replicated) => replicated.status(self).await,
            None => Status::unknown("no command is known that asks its members"),
        }
    }

    pub async fn sample(self) -> Sample {
        let asked_us = now_us();
        let status = self.status().await;
        Sample { asked_us, answered_us: now_us(), status }
    }

    /// Polls the status until the condition is met or has failed, or until `timeout` has elapsed. Records no result.
    pub async fn wait(self, expected: StatusCheck, timeout: Duration) -> StatusCheck {
        let what = format!("evidence that {}", expected.check.title());
        let expected = Mutex::new(expected);
        let poll = async || {
            let sample = self.sample().await;
            let mut expected = expected.lock();
            expected.samples.push(sample);
            match expected.decide().state {
                State::Pending(missing) => Err(missing),
                State::Met | State::Failed => Ok(()),
            }
        };
        // A timeout needs no handling: the last samples show what was still missing.
        let _ = self.members.ctx.poll_until(&what, timeout, poll).await;
        expected.into_inner()
    }
}

/// The primaries of all stores whose members do not vote.
///
/// # Errors
/// Such a store has no workload.
pub async fn primaries(ctx: &LiveContext) -> Result<Vec<String>, Error> {
    let mut primaries = Vec::new();
    for store in replicated::stores(ctx.overlay_contract(), |election| election != Election::ByMembers) {
        primaries.extend(Question::new(Members::new(ctx, store)?).status().await.primaries());
    }
    Ok(primaries)
}
