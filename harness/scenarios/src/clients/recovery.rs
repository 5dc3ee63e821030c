//! Checks that every client is served again after a fault, by polling the client's counters of successful and failed
//! operations.

use super::checks::promise_to_answer;
use super::judgement::{is_of_store, promise_to_recover};
use super::{Client, Fleet, Histories, Load};
use futures::future::join_all;
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::FOLLOWS_STORE_WITHIN;
use gauntlet_checks::new_jobs::NewJobs;
use gauntlet_checks::recovery::{Reading, Recovery, SAMPLE, Tally};
use gauntlet_engine::InspectionContext;
use gauntlet_findings::duration::micros;
use gauntlet_findings::{Error, Outcome, built_in_check};
use gauntlet_histories::history::OperationGroup;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::objective::Pipeline;
use gauntlet_recording::{Check, Subject, check_kinds};
use parking_lot::Mutex;
use serde_json::Value;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

check_kinds! {
    pub CLIENT_RECOVERS = "client-recovers", "{clients} able to write once all pods are ready{after}",
        "{clients} not able to write again{after}: {finding}";
    pub NEW_JOBS_SUCCEED = "new-jobs-succeed", "jobs that are accepted after the fault succeed";
    pub SERVICE_RECOVERS = "service-recovers", "{clients} served again once all pods are ready{after}";
}

/// The client of a store counts as recovered even if this share of its recent operations fails. Some operations fail by
/// design: transactions conflict, and a consumer finds no message.
const FAILED_OPERATIONS_PERCENT: u64 = 50;

/// The minimum time that a client gets to recover, counted from when all pods are ready again.
const SHORTEST_WAIT: Duration = Duration::from_secs(60);

/// If an application is down, `await_application` waits for the tolerated time plus this extra time. The extra time is
/// longer than every default unavailability limit, so an application that stays down is sure to exceed its limit.
const EXTRA_WATCH_TIME: Duration = Duration::from_secs(15);

/// `check_new_jobs` submits batches of test jobs until one succeeds. This is the pause before the second batch. It
/// doubles for each further batch, since every batch needs a pod.
const FIRST_PAUSE: Duration = Duration::from_secs(5);

impl<'a> Fleet<'a> {
    /// Like [`Fleet::finish`], but also checks the recovery from a fault: every client must be served again, and new
    /// jobs must succeed. If `is_steady` is false, the pods have not recovered. The caller has then already recorded a
    /// failure, and the recovery of the clients is not checked.
    ///
    /// # Errors
    /// A client could not be started or stopped, or a history could not be fetched.
    pub async fn finish_after_recovery(self, is_steady: bool) -> Result<Histories, Error> {
        let ctx = self.ctx;
        let part = self.part.clone();
        if is_steady && self.state().recovered.is_none() {
            self.has_recovered().await?;
        }
        // The wait for new jobs shares its time limit with the wait for the clients.
        let (began, recovered) = self.state().recovered.take().unwrap_or_else(|| (Instant::now(), vec![]));
        let histories = self.finish().await?;
        for pipeline in ctx.overlay_contract().pipelines().filter(|pipeline| recovered.contains(&pipeline.name)) {
            let until = began + time_to_recover(ctx.overlay_contract(), Client::Jobs(pipeline));
            check_new_jobs(ctx, pipeline, &histories, &part, until).await?;
        }
        Ok(histories)
    }

    /// Records which requests fail even without a fault. These are not required to succeed after a fault.
    pub(super) async fn note_unreliable(&mut self) -> Result<(), Error> {
        for client in self.clients() {
            let status = self.status(client.name()).await.map_err(|why| Error::harness(why.to_string()))?;
            let failing = tallies(&status).into_iter().filter(|(_, tally)| tally.failed > 0);
            self.unreliable.extend(failing.map(|(group, _)| (client.name(), group)));
        }
        Ok(())
    }

    /// Checks that stores have their redundancy again and every client is served, and returns whether both checks
    /// passed.
    pub async fn has_recovered(&self) -> Result<bool, Error> {
        let began = Instant::now();
        let (is_redundant, recovered) = tokio::join!(Box::pin(self.check_redundancy()), self.check_recovery());
        let recovered = recovered?;
        let are_all_served = recovered.len() == self.clients().len();
        self.state().recovered = Some((began, recovered));
        Ok(are_all_served && is_redundant)
    }

    /// Waits until the application serves requests, or has been down for so long that the check of its availability
    /// will fail. Call this while one member of a store is down and the others are serving. An application that works
    /// only with that member recovers as soon as the member returns, so healing the fault earlier would hide the
    /// defect. The store's proxies count as part of the application.
    pub async fn await_application(&self) {
        let store_endpoints = self.endpoints().iter().filter(|endpoint| is_of_store(self.ctx, endpoint));
        let ignored: Vec<OperationGroup> =
            store_endpoints.map(|endpoint| OperationGroup::Service(endpoint.name.clone())).collect();
        let is_caller = |client: &Client<'_>| client.store().is_none() || matches!(client, Client::Proxied(..));
        let clients = self.clients().into_iter().filter(is_caller);
        let waits: Vec<_> = clients
            .map(|client| self.await_recovery(client, FOLLOWS_STORE_WITHIN + EXTRA_WATCH_TIME, &ignored))
            .collect();
        let is_behind = |recovery: &Recovery| self.client(&recovery.client).is_some() && !is_served(recovery, &ignored);
        if join_all(waits).await.iter().any(is_behind) {
            self.ctx.suspect("the application is not served, although its store is".to_owned());
        }
    }

    /// Checks that every client is served, and returns the names of those that are.
    async fn check_recovery(&self) -> Result<Vec<String>, Error> {
        let within = |client| time_to_recover(self.ctx.overlay_contract(), client);
        let waits: Vec<_> =
            self.clients().iter().map(|client| self.await_recovery(*client, within(*client), &[])).collect();
        let mut recoveries = join_all(waits).await;
        recoveries.retain(|recovery| self.client(&recovery.client).is_some());
        let is_any_behind = recoveries.iter().any(|recovery| recovery.behind().is_ok_and(|groups| !groups.is_empty()));
        let histories_so_far = if is_any_behind { Some(self.so_far(|_| true, "recovery").await?) } else { None };
        let mut recovered = Vec::new();
        for recovery in recoveries {
            recovered.extend(is_served(&recovery, &[]).then(|| recovery.client.clone()));
            match &histories_so_far {
                Some(histories) => histories.check(self.ctx, recovery),
                None => self.ctx.check_input(recovery),
            };
        }
        Ok(recovered)
    }

    /// Polls the client's counters until its operations succeed again, or the time is up. Operations in the `ignored`
    /// groups need not succeed.
    async fn await_recovery(&self, client: Client<'a>, within: Duration, ignored: &[OperationGroup]) -> Recovery {
        let name = client.name();
        let situation = self.situation();
        let checks = checks_of(self.ctx, client, self.endpoints()).into_iter();
        let unreliable = self.unreliable.iter().filter(|(client_name, _)| *client_name == name);
        let may_fail = client.store().is_some_and(gauntlet_stores::driver::has_data);
        let recovery = Mutex::new(Recovery {
            client: name.to_owned(),
            checks: checks.map(|(check, group)| (Check { situation: situation.clone(), ..check }, group)).collect(),
            may_fail_percent: if may_fail { FAILED_OPERATIONS_PERCENT } else { 0 },
            unreliable: unreliable.map(|(_, group)| group.clone()).collect(),
            readings: vec![],
        });
        let began = Instant::now();
        let poll = async || {
            let tallies = self.status(name).await.map(|status| tallies(&status)).map_err(|why| why.to_string());
            // The status query may have dismissed the client.
            if self.client(name).is_none() {
                return Ok(());
            }
            let mut recovery = recovery.lock();
            recovery.readings.push(Reading { after_us: micros(began.elapsed()), tallies });
            let behind: Vec<String> = recovery.behind()?.iter().map(ToString::to_string).collect();
            if is_served(&recovery, ignored) { Ok(()) } else { Err(format!("not yet: {}", behind.join(", "))) }
        };
        // A timeout is not an error here, since the readings show which operations still failed.
        let _ = self.ctx.poll_until(&format!("the client of {name} to recover"), within, poll).await;
        recovery.into_inner()
    }
}

fn is_served(recovery: &Recovery, ignored: &[OperationGroup]) -> bool {
    recovery.behind().is_ok_and(|groups| groups.iter().all(|group| ignored.contains(group)))
}

/// Reads from a client's status how many operations of each group have succeeded and failed.
fn tallies(status: &Value) -> Vec<(OperationGroup, Tally)> {
    let tally = |counts: &Value| Tally {
        ok: counts["ok"].as_u64().unwrap_or(0),
        failed: ["refused", "failed", "unknown"].into_iter().filter_map(|outcome| counts[outcome].as_u64()).sum(),
    };
    let groups = status["groups"].as_object().into_iter().flatten();
    groups.filter_map(|(name, counts)| Some((name.clone().try_into().ok()?, tally(counts)))).collect()
}

/// How long a client may take to recover. An application that lost a dependency stays ready for a while, and may
/// recover only when its liveness probe restarts it, so its client gets as long as a pod needs to start.
fn time_to_recover(deployment: OverlayContract<'_>, client: Client<'_>) -> Duration {
    match client.model() {
        // A message broker gets only the minimum: its leader elections take seconds, and waiting longer would not bring
        // back a lost stream.
        Model::Messages => SHORTEST_WAIT,
        _ => deployment.contract.steady_state.within.0.max(SHORTEST_WAIT),
    }
}

/// The checks of a client, each with the group of operations that it covers; `None` stands for all.
fn checks_of(
    ctx: &InspectionContext,
    client: Client<'_>,
    endpoints: &[Endpoint],
) -> Vec<(Check, Option<OperationGroup>)> {
    if !matches!(client, Client::Services) {
        let promise = promise_to_recover(ctx.overlay_contract(), client);
        return vec![(ctx.check(CLIENT_RECOVERS, &promise).about(Subject::client(client.name())), None)];
    }
    let checks = endpoints.iter().map(|endpoint| {
        let check = ctx.check(SERVICE_RECOVERS, promise_to_answer(ctx, endpoint));
        (check.about(Subject::client(&endpoint.name)), Some(OperationGroup::Service(endpoint.name.clone())))
    });
    checks.collect()
}

/// Checks that new jobs succeed, since a successful submission only shows that a job was accepted. Workers may recover
/// later than the gateway. So if too many jobs fail, further batches (*samples*) are submitted `until` the deadline.
/// `part` is the name of the fleet that recorded `histories`.
async fn check_new_jobs(
    ctx: &InspectionContext,
    pipeline: &Pipeline,
    histories: &Histories,
    part: &str,
    until: Instant,
) -> Result<(), Error> {
    let name = pipeline.name.as_str();
    let promise = pipeline.promise.as_ref().map_or(built_in_check::REPLACES.id, |promise| promise.as_str());
    let check = ctx.check(NEW_JOBS_SUCCEED, promise).about(Subject::client(name));
    let input = NewJobs { check, client: name.to_owned(), done_state: pipeline.done_state.clone() };
    let succeed = |histories: &Histories| input.check(histories.get(name)).outcome == Outcome::Passed;
    let mut latest_sample: Option<Histories> = None;
    let mut samples = 1;
    // If the first sample fails, take a second one even after the deadline. The first sample may cover only the first
    // seconds of the recovery, and reading it may have used up the rest of the time.
    while !succeed(latest_sample.as_ref().unwrap_or(histories)) && (samples == 1 || Instant::now() < until) {
        ctx.note(format!("too few new jobs of {name} succeed (sample {samples})"));
        sleep_until(until.min(Instant::now() + FIRST_PAUSE * 2_u32.pow(samples - 1))).await;
        samples += 1;
        let part = format!("{part}-s{samples}");
        let clients = vec![Client::Jobs(pipeline)];
        let fleet = Fleet::writing(ctx, &part, Load::USUAL, clients).await?;
        let is_complete = fleet.progress(SAMPLE, SHORTEST_WAIT).await?;
        let histories = fleet.finish().await?;
        if is_complete {
            latest_sample = Some(histories);
        }
    }
    latest_sample.as_ref().unwrap_or(histories).check(ctx, input);
    Ok(())
}
