//! Checks that every client is served again after a fault. Ready pods and intact data do not show that: a database may
//! have come back read-only, and an application may never reconnect to it.

use super::checks::{FAILED_WITHOUT_FAULT_PERCENT, promise_to_answer};
use super::judgement::{is_of_store, promise_to_recover};
use super::sampler::{SAMPLE, Sampler, tallies};
use super::{Client, Fleet, Histories, Load};
use futures::future::join_all;
use gauntlet_core::checks::input::Model;
use gauntlet_core::checks::judge::FOLLOWS_STORE_WITHIN;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_core::duration::micros;
use gauntlet_core::finding::{AsExpected, TimedOut};
use gauntlet_core::manifests::endpoint::Endpoint;
use gauntlet_core::{Check, CheckResult, Error, Finding, Subject, check_kinds, expectation};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::jobs::last_not_done;
use gauntlet_histories::checkers::sentences::Insufficient;
use gauntlet_histories::history::{History, OperationGroup};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

check_kinds! {
    pub CLIENT_RECOVERS = "client-recovers", "{clients} able to write once all pods are ready{after}",
        "{clients} not able to write again{after}: {finding}";
    pub NEW_JOBS_SUCCEED = "new-jobs-succeed", "jobs that are accepted after the fault succeed";
    pub SERVICE_RECOVERS = "service-recovers", "{clients} served again once all pods are ready{after}";
}

/// The share of a sample that may fail for the client of a store. Some operations fail by design:
/// transactions conflict, and a consumer finds no message.
const FAILED_OPERATIONS_PERCENT: u64 = 50;

/// The least time that a client gets to recover, counted from the steady state.
const SHORTEST_WAIT: Duration = Duration::from_secs(60);

/// How long an outage of an application is watched beyond its excuse: longer than every default limit.
const BEYOND_EXCUSE: Duration = Duration::from_secs(15);

/// The pause before the second sample of jobs. It doubles each time, since every sample needs a pod.
const FIRST_PAUSE: Duration = Duration::from_secs(5);

impl<'a> Fleet<'a> {
    /// Like [`Fleet::finish`], after a fault. If the deployment `is_steady` again, every client must be served first,
    /// and new jobs must succeed. Otherwise the caller has already recorded a failure.
    ///
    /// # Errors
    /// A client could not be started or stopped, or a history could not be fetched.
    pub async fn finish_after_recovery(mut self, is_steady: bool) -> Result<Histories, Error> {
        let ctx = self.ctx;
        let part = self.part.clone();
        if is_steady && self.recovered.is_none() {
            self.has_recovered().await?;
        }
        // New jobs share the time of the wait for the clients.
        let (began, recovered) = self.recovered.take().unwrap_or_else(|| (Instant::now(), vec![]));
        let histories = self.finish().await?;
        for client in recovered {
            let Client::Jobs(pipeline) = client else { continue };
            check_new_jobs(ctx, pipeline, &histories, &part, began + time_to_recover(ctx.deployment(), client)).await?;
        }
        Ok(histories)
    }

    /// Notes which requests fail even without a fault. They need not do better after one.
    pub(super) async fn note_unreliable(&mut self) -> Result<(), Error> {
        for client in self.clients.clone() {
            let status = self.status(client.name()).await.map_err(Error::harness)?;
            let failing = tallies(&status).into_iter().filter(|(_, tally)| tally.failed > 0);
            self.unreliable.extend(failing.map(|(group, _)| (client.name(), group)));
        }
        Ok(())
    }

    /// Checks that stores have their redundancy again and every client is served, and returns whether both hold.
    ///
    /// # Errors
    /// A history could not be fetched.
    pub async fn has_recovered(&mut self) -> Result<bool, Error> {
        let began = Instant::now();
        let situation = self.periods.last().map(|period| &period.situation);
        let (is_redundant, recovered) = tokio::join!(Box::pin(self.check_redundancy(situation)), self.check_recovery());
        let (_, recovered) = self.recovered.insert((began, recovered?));
        Ok(recovered.len() == self.clients.len() && is_redundant)
    }

    /// Waits until the application is served, or has failed for longer than the judge excuses. Call it once a store
    /// serves without a member, and before that returns: its return would hide that the application depends on it.
    pub async fn await_application(&self) {
        let of_stores = self.endpoints().iter().filter(|endpoint| is_of_store(self.ctx, endpoint));
        let ignored: Vec<OperationGroup> =
            of_stores.map(|endpoint| OperationGroup::Service(endpoint.name.clone())).collect();
        let clients = self.clients.iter().filter(|client| client.store().is_none());
        let waits: Vec<_> = clients
            .map(|client| self.await_recovery(*client, FOLLOWS_STORE_WITHIN + BEYOND_EXCUSE, &ignored))
            .collect();
        if join_all(waits).await.iter().any(Option::is_some) {
            self.ctx.suspect("the application is not served, although its store is".to_owned());
        }
    }

    /// Checks that every client is served, and returns those that are.
    ///
    /// # Errors
    /// A history could not be fetched.
    async fn check_recovery(&self) -> Result<Vec<Client<'a>>, Error> {
        let within = |client| time_to_recover(self.ctx.deployment(), client);
        let waits: Vec<_> =
            self.clients.iter().map(|client| self.await_recovery(*client, within(*client), &[])).collect();
        let timeouts = join_all(waits).await;
        let is_any_behind = timeouts.iter().any(|it| matches!(it, Some((_, Stalled::Behind(_)))));
        let so_far = if is_any_behind { Some(self.so_far("recovery").await?) } else { None };
        let mut recovered = Vec::new();
        for (client, timeout) in self.clients.iter().zip(&timeouts) {
            let history = so_far.as_ref().and_then(|histories| histories.get(client.name()));
            for (check, group) in checks_of(self.ctx, *client, self.endpoints()) {
                let check = Check { situation: self.periods.last().map(|it| it.situation.clone()), ..check };
                self.ctx.record(judge(&check, group.as_ref(), timeout.as_ref(), history));
            }
            recovered.extend(timeout.is_none().then_some(*client));
        }
        Ok(recovered)
    }

    /// Returns the time waited and the last state if the client does not recover, apart from the `ignored` groups.
    async fn await_recovery(
        &self,
        client: Client<'a>,
        within: Duration,
        ignored: &[OperationGroup],
    ) -> Option<(Duration, Stalled)> {
        let name = client.name();
        let may_fail_percent = |group: &OperationGroup| match client.store() {
            Some(_) => FAILED_OPERATIONS_PERCENT,
            None if self.unreliable.contains(&(name, group.clone())) => FAILED_WITHOUT_FAULT_PERCENT,
            None => 0,
        };
        let began = Instant::now();
        let samplers = Mutex::new(BTreeMap::new());
        let look = async || {
            let status = self.status(name).await.map_err(Stalled::NoStatus)?;
            let mut samplers = samplers.lock().unwrap_or_else(PoisonError::into_inner);
            match update(&mut samplers, &status, began.elapsed(), may_fail_percent) {
                Err(Stalled::Behind(groups)) if groups.iter().all(|group| ignored.contains(group)) => Ok(()),
                updated => updated,
            }
        };
        let waited = self.ctx.poll_until(&format!("the client of {name} to recover"), within, look).await;
        waited.err().map(|late| (late.after, late.last_seen))
    }
}

/// An application that lost a dependency stays ready for a while, and may recover only when its liveness probe restarts
/// it. So it gets the time of a start.
fn time_to_recover(deployment: Deployment<'_>, client: Client<'_>) -> Duration {
    match client.model() {
        // Elections take seconds, and no wait brings back a lost stream.
        Model::Messages => SHORTEST_WAIT,
        _ => deployment.contract.steady_state.within.0.max(SHORTEST_WAIT),
    }
}

/// Why a client does not count as recovered.
#[derive(Debug)]
enum Stalled {
    /// These groups of its operations are not served.
    Behind(Vec<OperationGroup>),
    /// The client could not be queried, which says nothing about the deployment.
    NoStatus(String),
}

impl fmt::Display for Stalled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Behind(groups) => {
                write!(f, "not yet: {}", groups.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "))
            }
            Self::NoStatus(error) => f.write_str(error),
        }
    }
}

/// Gives the client's next `status` to the sampler of each group. Succeeds once all groups have recovered.
fn update(
    samplers: &mut BTreeMap<OperationGroup, Sampler>,
    status: &Value,
    waited: Duration,
    may_fail_percent: impl Fn(&OperationGroup) -> u64,
) -> Result<(), Stalled> {
    let mut behind = Vec::new();
    for (group, tally) in tallies(status) {
        let sampler = samplers.entry(group.clone()).or_insert_with(|| Sampler::new(tally, may_fail_percent(&group)));
        behind.extend((!sampler.has_recovered(tally, waited)).then_some(group));
    }
    if samplers.is_empty() {
        return Err(Stalled::NoStatus("the client reports no operations".to_owned()));
    }
    if behind.is_empty() { Ok(()) } else { Err(Stalled::Behind(behind)) }
}

/// The checks of a client, each with the group of operations that it covers; `None` stands for all.
fn checks_of(
    ctx: &ScenarioContext,
    client: Client<'_>,
    endpoints: &[Endpoint],
) -> Vec<(Check, Option<OperationGroup>)> {
    if !matches!(client, Client::Services) {
        let promise = promise_to_recover(ctx.deployment(), client);
        return vec![(ctx.check(CLIENT_RECOVERS, &promise).about(Subject::client(client.name())), None)];
    }
    let checks = endpoints.iter().map(|endpoint| {
        let check = ctx.check(SERVICE_RECOVERS, promise_to_answer(ctx, endpoint));
        (check.about(Subject::client(&endpoint.name)), Some(OperationGroup::Service(endpoint.name.clone())))
    });
    checks.collect()
}

/// The result for one `group` of a client's operations, or for all. A failure quotes the last error of the `history`.
fn judge(
    check: &Check,
    group: Option<&OperationGroup>,
    timeout: Option<&(Duration, Stalled)>,
    history: Option<&History>,
) -> CheckResult {
    let Some((after, stalled)) = timeout else { return check.held(AsExpected) };
    let finding = |last_seen| Finding::from(TimedOut { after_us: micros(*after), limit_us: None, last_seen });
    let behind = match stalled {
        Stalled::NoStatus(error) => return check.unknown(finding(Some(error.clone()))),
        Stalled::Behind(behind) => behind.iter().find(|it| group.is_none_or(|group| group == *it)),
    };
    if behind.is_none() {
        return check.held(AsExpected);
    }
    let attempts = history.into_iter().flat_map(|history| history.attempts.iter().rev());
    check.broken(finding(attempts.filter(|it| it.group.as_ref() == behind).find_map(|it| it.error.clone())))
}

/// Checks that new jobs succeed: a successful submission only shows that a job was accepted. Workers may recover
/// later than the gateway, so a bad sample is followed by others `until` the limit. `part` names the finished fleet.
async fn check_new_jobs(
    ctx: &ScenarioContext,
    pipeline: &Pipeline,
    histories: &Histories,
    part: &str,
    until: Instant,
) -> Result<(), Error> {
    let name = pipeline.name.as_str();
    let failure_in = |histories: &Histories| {
        last_not_done(histories.get(name)?, &pipeline.done_state, SAMPLE, FAILED_WITHOUT_FAULT_PERCENT)
    };
    let mut failure = failure_in(histories);
    let mut samples = 1;
    // The first sample may be from the first seconds, even if reading it took until the limit.
    while failure.is_some() && (samples == 1 || Instant::now() < until) {
        ctx.note(format!("too few new jobs of {name} succeed (sample {samples})"));
        sleep_until(until.min(Instant::now() + FIRST_PAUSE * 2_u32.pow(samples - 1))).await;
        samples += 1;
        let part = format!("{part}-s{samples}");
        let clients = vec![Client::Jobs(pipeline)];
        let fleet = Fleet::writing(ctx, &part, Load::USUAL, clients).await?;
        let is_complete = fleet.progress(SAMPLE, SHORTEST_WAIT).await?;
        let histories = fleet.finish().await?;
        if is_complete {
            failure = failure_in(&histories);
        }
    }
    let promise = pipeline.promise.as_ref().map_or(expectation::REPLACES.id, |promise| promise.as_str());
    let check = ctx.check(NEW_JOBS_SUCCEED, promise).about(Subject::client(name));
    ctx.record(match failure {
        None => check.held(AsExpected),
        Some(finding) if finding.is::<Insufficient>() => check.unknown(finding),
        Some(finding) => check.broken(finding),
    });
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome::{Broken, Held, Unknown};
    use serde_json::json;

    #[test]
    fn a_client_without_operations_has_not_recovered() {
        assert!(matches!(
            update(&mut BTreeMap::new(), &json!({"ok": 50}), Duration::ZERO, |_| 0),
            Err(Stalled::NoStatus(_))
        ));
    }

    #[test]
    fn only_operations_that_are_known_to_be_behind_break_their_check() {
        let check = Check::new("pod.kill", CLIENT_RECOVERS, "p");
        let group = |name: &str| OperationGroup::Service(name.to_owned());
        let behind = |name: &str| Some(Stalled::Behind(vec![group(name)]));
        for (covered, stalled, expected) in [
            (None, None, Held),
            (None, behind("writes"), Broken),
            (Some("web"), behind("web"), Broken),
            (Some("web"), behind("api"), Held),
            (Some("web"), Some(Stalled::NoStatus("exec failed".to_owned())), Unknown),
        ] {
            let timeout = stalled.map(|stalled| (SHORTEST_WAIT, stalled));
            let result = judge(&check, covered.map(group).as_ref(), timeout.as_ref(), None);
            assert_eq!(result.outcome, expected, "{covered:?} {timeout:?}");
        }
    }
}
