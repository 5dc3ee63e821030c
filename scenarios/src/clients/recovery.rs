//! Checks that every client is served again after a fault. Ready pods and intact data do not show that: a database may
//! have come back read-only, and an application may never reconnect to it.

use super::checks::{FAILED_WITHOUT_FAULT_PERCENT, promise_to_answer};
use super::fleet::ended;
use super::judgement::promise_to_recover;
use super::{Client, Fleet, Histories, Load};
use futures::future::join_all;
use gauntlet_core::checks::input::Model;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_core::duration::micros;
use gauntlet_core::finding::{AsExpected, TimedOut};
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
    CLIENT_RECOVERS = "client-recovers", "{clients} able to write once all pods are ready{after}",
        "{clients} not able to write again{after}: {finding}";
    NEW_JOBS_SUCCEED = "new-jobs-succeed", "jobs that are accepted after the fault succeed";
    SERVICE_RECOVERS = "service-recovers", "{clients} served again once all pods are ready{after}";
}

/// Successes in each group of a client's operations that show its recovery.
const SAMPLE: u64 = 20;

/// The share of a sample that may fail for the client of a store or pipeline. Some operations fail by design:
/// transactions conflict, and a consumer finds no message.
const FAILED_OPERATIONS_PERCENT: u64 = 50;

/// The least time that a client gets to recover, counted from the steady state.
const SHORTEST_WAIT: Duration = Duration::from_secs(60);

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
        let began = Instant::now();
        if is_steady && self.recovered.is_none() {
            self.has_recovered().await?;
        }
        let recovered = self.recovered.take().unwrap_or_default();
        let histories = self.finish().await?;
        for client in recovered {
            let Client::Jobs(pipeline) = client else { continue };
            check_new_jobs(ctx, pipeline, &histories, &part, began + time_to_recover(ctx.deployment(), client)).await?;
        }
        Ok(histories)
    }

    /// Checks that stores have their redundancy again and every client is served, and returns whether both hold.
    ///
    /// # Errors
    /// A history could not be fetched.
    pub async fn has_recovered(&mut self) -> Result<bool, Error> {
        let situation = self.periods.last().map(|period| &period.situation);
        let (is_redundant, recovered) = tokio::join!(Box::pin(self.check_redundancy(situation)), self.check_recovery());
        Ok(self.recovered.insert(recovered?).len() == self.clients.len() && is_redundant)
    }

    /// Checks that every client is served, and returns those that are.
    ///
    /// # Errors
    /// A history could not be fetched.
    async fn check_recovery(&self) -> Result<Vec<Client<'a>>, Error> {
        let waits: Vec<_> = self.clients.iter().map(|client| self.await_recovery(*client)).collect();
        let timeouts = join_all(waits).await;
        let is_any_behind = timeouts.iter().any(|it| matches!(it, Some((_, Stalled::Behind(_)))));
        let so_far = if is_any_behind { Some(self.so_far("recovery").await?) } else { None };
        let mut recovered = Vec::new();
        for (client, timeout) in self.clients.iter().zip(&timeouts) {
            let history = so_far.as_ref().and_then(|histories| histories.get(client.name()));
            for (check, group) in checks_of(self.ctx, *client) {
                let check = Check { situation: self.periods.last().map(|it| it.situation.clone()), ..check };
                self.ctx.record(judge(&check, group.as_ref(), timeout.as_ref(), history));
            }
            recovered.extend(timeout.is_none().then_some(*client));
        }
        Ok(recovered)
    }

    /// Returns the time waited and the last state if the client does not recover.
    async fn await_recovery(&self, client: Client<'a>) -> Option<(Duration, Stalled)> {
        // Half of the requests to a Service use an old connection, which may work when no new one does.
        let is_requests = matches!(client, Client::Services(_) | Client::Records(_));
        let may_fail_percent = if is_requests { FAILED_WITHOUT_FAULT_PERCENT } else { FAILED_OPERATIONS_PERCENT };
        let name = client.name();
        let samples = Mutex::new(Samples::new(may_fail_percent));
        let look = async || {
            let status = self.status(name).await.map_err(Stalled::NoStatus)?;
            samples.lock().unwrap_or_else(PoisonError::into_inner).update(&status)
        };
        let within = time_to_recover(self.ctx.deployment(), client);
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

/// Cuts each group's operations into samples of at least [`SAMPLE`] successes, until one has few enough failures.
struct Samples {
    may_fail_percent: u64,
    /// The successful and the completed operations before the current sample; `None` once the group has recovered.
    starts: BTreeMap<OperationGroup, Option<(u64, u64)>>,
}

impl Samples {
    fn new(may_fail_percent: u64) -> Self {
        Self { may_fail_percent, starts: BTreeMap::new() }
    }

    /// Takes the client's next `status`. Succeeds once all groups have recovered.
    fn update(&mut self, status: &Value) -> Result<(), Stalled> {
        for (name, tally) in status["groups"].as_object().into_iter().flatten() {
            let group = OperationGroup::try_from(name.clone()).map_err(Stalled::NoStatus)?;
            let now = (tally["ok"].as_u64().unwrap_or(0), ended(status, &group));
            let start = self.starts.entry(group).or_insert(Some(now));
            let Some(before) = *start else { continue };
            let ok = now.0.saturating_sub(before.0);
            let all = now.1.saturating_sub(before.1);
            if ok >= SAMPLE {
                *start = (all.saturating_sub(ok) * 100 > all * self.may_fail_percent).then_some(now);
            }
        }
        if self.starts.is_empty() {
            return Err(Stalled::NoStatus("the client reports no operations".to_owned()));
        }
        let behind: Vec<_> = self.starts.iter().filter_map(|(group, start)| start.map(|_| group.clone())).collect();
        if behind.is_empty() { Ok(()) } else { Err(Stalled::Behind(behind)) }
    }
}

/// The checks of a client, each with the group of operations that it covers; `None` stands for all.
fn checks_of(ctx: &ScenarioContext, client: Client<'_>) -> Vec<(Check, Option<OperationGroup>)> {
    let Client::Services(endpoints) = client else {
        let promise = promise_to_recover(ctx.deployment(), client);
        return vec![(ctx.check(CLIENT_RECOVERS, &promise).about(Subject::client(client.name())), None)];
    };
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
        let fleet = Fleet::start_clients(ctx, &part, Load::every_ms(50), clients).await?;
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
    fn a_group_recovers_with_a_sample_of_new_successes_and_few_failures() {
        for (why, may_fail_percent, totals, expected) in [
            ("earlier successes do not count", 100, &[(500, 0), (519, 0)][..], false),
            ("earlier failures do not count", 15, &[(0, 500), (10, 500), (20, 501)], true),
            ("only the old connection works", 15, &[(0, 0), (20, 20), (40, 40)], false),
            ("a good sample follows a bad one", 15, &[(0, 0), (20, 200), (40, 200)], true),
            ("some operations of a store may fail", FAILED_OPERATIONS_PERCENT, &[(0, 0), (20, 20)], true),
            ("a store refuses most operations", FAILED_OPERATIONS_PERCENT, &[(0, 0), (20, 200)], false),
        ] {
            let mut samples = Samples::new(may_fail_percent);
            let mut is_recovered = false;
            for (ok, failed) in totals {
                let status = json!({"groups": {"service:web": {"ok": ok, "failed": failed}}});
                is_recovered = samples.update(&status).is_ok();
            }
            assert_eq!(is_recovered, expected, "{why}");
        }
    }

    #[test]
    fn a_client_without_operations_has_not_recovered() {
        assert!(matches!(Samples::new(100).update(&json!({"ok": 50})), Err(Stalled::NoStatus(_))));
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
