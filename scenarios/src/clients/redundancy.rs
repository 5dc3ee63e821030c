//! Checks that a store has as many members in sync after a fault as before it. Ready pods and served clients do not
//! show that: a replica may have come back as a primary without data.

use super::fleet::Survey;
use super::{Client, Fleet, now_us};
use crate::driver::redundancy::{Copies, Redundancy};
use crate::driver::{self, Members, tolerance};
use futures::FutureExt;
use futures::future::join_all;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::words::plural;
use gauntlet_core::{Check, CheckResult, Error, Finding, Situation, Subject, check_kinds, findings};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

check_kinds! {
    pub REDUNDANCY_RETURNS = "redundancy-returns", "{subject} has as many members in sync as before{after}",
        "{subject} has fewer members in sync than before{after}: {finding}";
}

findings! {
    InSync { copies: Copies } = "in-sync" => {
        let each = copies.iter().map(|(shard, count)| format!("{shard} is on {}", plural(*count, "member")));
        each.collect::<Vec<_>>().join(", ")
    };
    NotCounted { why: String } = "not-counted" => format!("its members in sync could not be counted: {why}");
    Resized { before: usize, now: usize } = "resized" => format!("it was scaled from {before} to {now} members");
}

/// The time for a store without a fault to answer.
const ANSWERS_WITHIN: Duration = Duration::from_secs(15);
/// The default time for members to catch up, counted from the steady state. It outlasts the caches of DNS, a failover
/// and the full sync of a test's data.
const RETURNS_WITHIN: Duration = Duration::from_secs(120);

impl<'a> Fleet<'a> {
    /// Asks each store with replicas for its members in sync, and for the settings that decide what it may lose.
    ///
    /// # Errors
    /// Such a store has no workload.
    pub async fn survey(&mut self) -> Result<(), Error> {
        for client in self.clients.clone() {
            let Client::Store(store) = client else { continue };
            let driver = driver::for_store(store);
            // Replicas that never take over excuse no loss, and still have to return.
            let has_followers = driver.replication().is_some() && tolerance::members(self.ctx.deployment(), store) > 1;
            if !has_followers && driver.tolerance(self.ctx.deployment(), store).replicas.is_none() {
                continue;
            }
            let members = Members::new(self.ctx, store)?;
            let mut survey = Survey { members: members.pods().len(), copies: None, acknowledges_alone_for: None };
            if let Some(redundancy) = driver.redundancy(store) {
                let what = format!("{} to report its members", store.name.value);
                let counted = self.ctx.poll_until(&what, ANSWERS_WITHIN, || self.copies(members, redundancy)).await;
                survey.copies = Some(counted.map_err(|late| late.last_seen));
            }
            if let Some(leadership) = driver.leadership(store)
                && let Some(primary) = leadership.primaries(members).await.concat().first()
            {
                survey.acknowledges_alone_for = leadership.acknowledges_alone_for(members, primary).await;
            }
            self.surveys.insert(client.name(), survey);
        }
        Ok(())
    }

    async fn copies(&self, members: Members<'_>, redundancy: &dyn Redundancy) -> Result<Copies, String> {
        redundancy.copies(members, self.query_client(&members.store.name.value, "peers").boxed()).await
    }

    /// Records a result for each store of the survey, and returns whether none is broken.
    pub async fn check_redundancy(&self, situation: Option<&Situation>) -> bool {
        let waits: Vec<_> =
            self.surveys.iter().map(|(name, survey)| self.await_redundancy(name, survey, situation)).collect();
        let results: Vec<CheckResult> = join_all(waits).await.into_iter().flatten().collect();
        let is_whole = !results.iter().any(CheckResult::is_broken);
        results.into_iter().for_each(|result| self.ctx.record(result));
        is_whole
    }

    /// `None` if nothing had a copy before the fault.
    async fn await_redundancy(
        &self,
        name: &str,
        survey: &Survey,
        situation: Option<&Situation>,
    ) -> Option<CheckResult> {
        let ctx = self.ctx;
        let store = ctx.deployment().store(name)?;
        let members = Members::new(ctx, store).ok()?;
        let (promise, within) = terms(ctx.deployment(), store);
        let check = Check { situation: situation.cloned(), ..ctx.check(REDUNDANCY_RETURNS, promise) }
            .about(Subject::store(name));
        let (redundancy, mut before) = match driver::for_store(store).redundancy(store).zip(survey.copies.clone()) {
            Some((redundancy, Ok(before))) => (redundancy, before),
            Some((_, Err(why))) => {
                let hint = "a Redis or PostgreSQL is asked with the `cli` of its entry under `stores`";
                return Some(check.unknown(Finding::from(NotCounted { why }).hint(hint)));
            }
            None => return Some(check.not_judged(NotCounted { why: "no command is known that asks them".to_owned() })),
        };
        before.retain(|_, count| *count > 1);
        if before.is_empty() {
            return None;
        }
        if members.pods().len() < survey.members {
            return Some(check.not_judged(Resized { before: survey.members, now: members.pods().len() }));
        }
        let awaited = Mutex::new(before.clone());
        let look = async || {
            let now = self.copies(members, redundancy).await?;
            strike_off(&mut awaited.lock().unwrap_or_else(PoisonError::into_inner), &now)
        };
        Some(match ctx.poll_until(&format!("the members of {name} to be in sync"), within, look).await {
            Ok(()) => check.held(InSync { copies: before }),
            Err(late) => check.broken(late.finding(None)).at(now_us() / 1000),
        })
    }
}

/// The promise that members return, and the time that they have.
fn terms<'a>(deployment: Deployment<'a>, store: &'a Store) -> (&'a str, Duration) {
    let name = &store.name.value;
    let of_failover = deployment.failover(name).map(|it| (it.promise.as_str(), it.rejoin_within.0));
    let of_consensus = deployment.consensus(name).map(|it| (it.promise.as_str(), it.whole_within.0));
    of_failover.or(of_consensus).unwrap_or((driver::durability(store), RETURNS_WITHIN))
}

/// Removes what has its copies `now`, and describes the rest. Under load, not everything is in sync at the same moment.
fn strike_off(awaited: &mut Copies, now: &Copies) -> Result<(), String> {
    let found = |shard: &String| now.get(shard).copied().unwrap_or(0);
    awaited.retain(|shard, before| found(shard) < *before);
    let lacking = awaited.iter().map(|(shard, before)| format!("{shard} is on {} of {before} members", found(shard)));
    let lacking: Vec<String> = lacking.collect();
    if lacking.is_empty() { Ok(()) } else { Err(lacking.join(", ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_spare_copy_of_one_shard_does_not_make_up_for_another() {
        let copies = |a, b| Copies::from([("a".to_owned(), a), ("b".to_owned(), b)]);
        let mut awaited = copies(2, 2);
        assert_eq!(strike_off(&mut awaited, &copies(3, 1)), Err("b is on 1 of 2 members".to_owned()));
        assert_eq!(strike_off(&mut awaited, &Copies::new()), Err("b is on 0 of 2 members".to_owned()));
        assert_eq!(strike_off(&mut awaited, &copies(2, 2)), Ok(()));
    }
}
