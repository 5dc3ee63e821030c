//! Checks that every client is served again after a fault. Ready pods and intact data do not show that: a database may
//! have come back read-only, and an application may never reconnect to it.

use super::fleet::Stalled;
use super::writers::allowed;
use super::{Client, Fleet, Histories, now_us};
use futures::future::try_join_all;
use gauntlet_cluster::poll::TimedOut;
use gauntlet_core::checkers::jobs::states_since;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::micros;
use gauntlet_core::history::{History, OperationGroup};
use gauntlet_core::{Check, CheckResult, Error, Finding, Subject, expectation, names};
use gauntlet_engine::ScenarioContext;
use std::collections::BTreeMap;
use std::time::Duration;

/// Successes of each client, and of each group of its operations, that show its recovery.
const RECOVERED: u64 = 10;

/// The least time that a client gets to recover, counted from the steady state.
const SHORTEST_WAIT: Duration = Duration::from_secs(60);

impl<'a> Fleet<'a> {
    /// Like [`Fleet::finish`], after a fault. If the deployment `is_steady` again, every client must be served first,
    /// and new jobs must succeed. Otherwise the caller has already recorded a failure.
    ///
    /// # Errors
    /// A client does not answer, or a history could not be fetched.
    pub async fn finish_after_recovery(self, is_steady: bool) -> Result<Histories, Error> {
        if !is_steady {
            return self.finish().await;
        }
        let (ctx, from_us) = (self.ctx, now_us());
        let waits: Vec<_> = self.clients.iter().map(|client| self.await_recovery(*client)).collect();
        let timeouts = try_join_all(waits).await?;
        let so_far = if timeouts.iter().any(Option::is_some) { Some(self.so_far("recovery").await?) } else { None };
        for (client, timeout) in self.clients.iter().zip(&timeouts) {
            let history = so_far.as_ref().and_then(|histories| histories.of(client.name()));
            for (check, group) in checks_of(ctx, *client) {
                ctx.record(judge(
                    &check,
                    group.as_ref(),
                    timeout.as_ref().map(|it| (it.after, &it.last_seen)),
                    history,
                ));
            }
        }
        let histories = self.finish().await?;
        check_new_jobs(ctx, &histories, from_us);
        Ok(histories)
    }

    async fn await_recovery(&self, client: Client<'a>) -> Result<Option<TimedOut<Stalled>>, Error> {
        let (name, within) = (client.name(), time_to_recover(self.ctx.deployment(), client));
        Ok(self.await_progress(|it| it == name, RECOVERED, within).await?.err())
    }
}

/// An application that lost a dependency stays ready for a while, and may recover only when its liveness probe restarts
/// it. So it gets the time of a start.
fn time_to_recover(deployment: Deployment<'_>, client: Client<'_>) -> Duration {
    match client {
        // Elections take seconds, and no wait brings back a lost stream.
        Client::Nats(_) | Client::NatsAt(..) => SHORTEST_WAIT,
        _ => deployment.contract.steady_state.within.0.max(SHORTEST_WAIT),
    }
}

/// The checks of a client, each with the group of operations that it covers; `None` stands for all.
fn checks_of(ctx: &ScenarioContext, client: Client<'_>) -> Vec<(Check, Option<OperationGroup>)> {
    if let Client::Services(endpoints) = client {
        let check =
            |name: &str| ctx.check(names::SERVICE_RECOVERS, expectation::ANSWERS.id).about(Subject::client(name));
        return endpoints.iter().map(|it| (check(&it.name), Some(OperationGroup::Service(it.name.clone())))).collect();
    }
    let promise = allowed(ctx.deployment(), client).map_or(expectation::REPLACES.id, |(_, promise)| promise);
    vec![(ctx.check(names::CLIENT_RECOVERS, promise).about(Subject::client(client.name())), None)]
}

/// The result for one `group` of a client's operations, or for all. A failure quotes the last error of the `history`.
fn judge(
    check: &Check,
    group: Option<&OperationGroup>,
    timeout: Option<(Duration, &Stalled)>,
    history: Option<&History>,
) -> CheckResult {
    let Some((after, stalled)) = timeout else { return check.held(Finding::AsExpected) };
    let finding = |last_seen| Finding::TimedOut { after_us: micros(after), limit_us: None, last_seen };
    let is_covered = |other: &Option<OperationGroup>| group.is_none() || group == other.as_ref();
    match stalled {
        Stalled::NoStatus(error) => check.unknown(finding(Some(error.clone()))),
        Stalled::Behind(behind) if behind.iter().any(|(_, group)| is_covered(group)) => {
            let attempts = history.into_iter().flat_map(|history| history.attempts.iter().rev());
            let last_seen = attempts.filter(|it| is_covered(&it.group)).find_map(|it| it.error.clone());
            check.broken(finding(last_seen))
        }
        Stalled::Behind(_) => check.held(Finding::AsExpected),
    }
}

/// A successful submission only shows that a job was accepted, and the other checks allow any final state.
fn check_new_jobs(ctx: &ScenarioContext, histories: &Histories, from_us: u64) {
    for pipeline in ctx.deployment().pipelines() {
        let Some(history) = histories.of(pipeline.name.as_str()) else { continue };
        let promise = pipeline.promise.as_ref().map_or(expectation::REPLACES.id, |promise| promise.as_str());
        let check = ctx.check(names::NEW_JOBS_SUCCEED, promise).about(Subject::client(pipeline.name.as_str()));
        if let Some(result) = judge_jobs(&check, states_since(history, from_us), &pipeline.done_state) {
            ctx.record(result);
        }
    }
}

/// More than half of the jobs must be `done`: the first ones may fail on stale connections. `None` without jobs.
fn judge_jobs(check: &Check, mut states: BTreeMap<String, u64>, done: &str) -> Option<CheckResult> {
    let of: u64 = states.values().sum();
    states.retain(|state, _| !state.eq_ignore_ascii_case(done));
    (of > 0).then(|| match states.values().sum::<u64>() * 2 < of {
        true => check.held(Finding::AsExpected),
        false => check.broken(Finding::JobsNotDone { of, states, late: 0, limit_us: 0 }),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome::{Broken, Held, Unknown};

    #[test]
    fn most_new_jobs_must_succeed() {
        let check = Check::new("pod.kill", names::NEW_JOBS_SUCCEED, "p");
        for (done, failed, expected) in [(6, 4, Some(Held)), (5, 5, Some(Broken)), (0, 1, Some(Broken)), (0, 0, None)] {
            let states = BTreeMap::from([("DONE".to_owned(), done), ("FAILED".to_owned(), failed)]);
            assert_eq!(judge_jobs(&check, states, "done").map(|it| it.outcome), expected, "{done} {failed}");
        }
    }

    #[test]
    fn only_operations_that_are_known_to_be_behind_break_their_check() {
        let check = Check::new("pod.kill", names::CLIENT_RECOVERS, "p");
        let group = |name: &str| Some(OperationGroup::Service(name.to_owned()));
        let behind = |name: &str| Some(Stalled::Behind(vec![("client".to_owned(), group(name))]));
        for (covered, stalled, expected) in [
            (None, None, Held),
            (None, behind("writes"), Broken),
            (group("web"), behind("web"), Broken),
            (group("web"), behind("api"), Held),
            (group("web"), Some(Stalled::NoStatus("exec failed".to_owned())), Unknown),
        ] {
            let timeout = stalled.as_ref().map(|stalled| (SHORTEST_WAIT, stalled));
            assert_eq!(judge(&check, covered.as_ref(), timeout, None).outcome, expected, "{covered:?}");
        }
    }
}
