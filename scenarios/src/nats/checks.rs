//! Checks shared by all NATS scenarios: clients are served again in time, replicas are current, and nothing else was
//! restarted.

use super::members::Members;
use super::peers::{CaughtUp, NatsStatus};
use super::{AT_WORK_WITHIN, JetStream};
use crate::members::SURVIVORS_KEEP_RUNNING;
use crate::running::{self, Restarted, Running};
use crate::workload::checks::{self, Allowance, SERVED_AGAIN, Served};
use crate::workload::fleet::{Fleet, Histories};
use crate::workload::{Client, now_us};
use gauntlet_cluster::poll::TimedOut;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::history::OperationGroup;
use gauntlet_core::words::list;
use gauntlet_core::{Error, Finding, Metric, Situation, Subject, check_kinds, findings, names};
use gauntlet_engine::ScenarioContext;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

check_kinds! {
    REPLICAS_CURRENT = "replicas-current", "all replicas of all streams are current again{after}",
        "not every replica of every stream was current{after}: {finding}";
    STREAM_REPLICAS = "stream-replicas", "every stream has its replicas";
}

findings! {
    StreamReplicas { expected: u32, streams: BTreeMap<String, Option<u32>> } = "stream-replicas"
        => {
            let wrong = streams.iter().filter(|(_, replicas)| **replicas != Some(*expected));
            let wrong = wrong.map(|(stream, replicas)| match replicas {
                Some(replicas) => format!("{stream} has {replicas} replicas, not {expected}"),
                None => format!("there is no stream {stream}"),
            });
            let wrong: Vec<String> = wrong.collect();
            let names: Vec<String> = streams.keys().cloned().collect();
            if wrong.is_empty() { format!("{} with {expected} each", list(&names)) } else { wrong.join("; ") }
        }
        => "{finding}";
}

/// A period in which clients should be served, in microseconds since 1970.
#[derive(Debug, Clone)]
pub struct Window {
    /// The event that starts the period.
    pub situation: Situation,
    pub from_us: u64,
    pub to_us: u64,
    /// The longest unavailability allowed for the store's own clients.
    pub budget: Duration,
    /// When a consumer's leader may have confirmed acks that it never replicated.
    pub unsure: Option<TimeWindow>,
}

/// Waits until all replicas are current, and checks that each of the contract's streams has as many as are promised.
///
/// # Errors
/// They did not become current.
pub(super) async fn stream_replicas(
    ctx: &ScenarioContext,
    jetstream: JetStream<'_>,
    fleet: &Fleet<'_>,
) -> Result<NatsStatus, Error> {
    let answer = await_current(ctx, jetstream, fleet, AT_WORK_WITHIN).await;
    let answer =
        answer.map_err(|late| Error::harness(format!("the streams are not healthy before the fault: {late}")))?;
    let (expected, streams) = (jetstream.replicas, answer.replicas(jetstream.streams));
    let is_kept = streams.values().all(|replicas| *replicas == Some(expected));
    let check = ctx.check(STREAM_REPLICAS, jetstream.durability()).about(Subject::store(jetstream.name()));
    let finding = Finding::from(StreamReplicas { expected, streams });
    ctx.record(if is_kept { check.held(finding) } else { check.broken(finding) });
    Ok(answer)
}

/// Queries the peers for their state.
pub(super) async fn ask(jetstream: JetStream<'_>, fleet: &Fleet<'_>) -> Result<NatsStatus, String> {
    fleet.ask(jetstream.name(), "peers").await.and_then(|text| NatsStatus::parse(&text))
}

/// Waits until every stream and consumer has a live leader and all replicas have caught up.
async fn await_current(
    ctx: &ScenarioContext,
    jetstream: JetStream<'_>,
    fleet: &Fleet<'_>,
    within: Duration,
) -> Result<NatsStatus, TimedOut<String>> {
    let own = fleet.stream();
    let streams: Vec<&str> = jetstream.streams.iter().map(String::as_str).chain([own.as_str()]).collect();
    let caught_up = Mutex::new(CaughtUp::default());
    let look = async || {
        let mut answer = ask(jetstream, fleet).await?;
        caught_up.lock().unwrap_or_else(PoisonError::into_inner).apply(&mut answer);
        let lacking = answer.not_current(&streams);
        if lacking.is_empty() { Ok(answer) } else { Err(lacking.join("; ")) }
    };
    ctx.poll_until("every replica of every stream to be current", within, look).await
}

/// Checks that all replicas become current in time, and the steady state. Returns whether both hold.
pub(super) async fn recovery(
    ctx: &ScenarioContext,
    jetstream: JetStream<'_>,
    fleet: &Fleet<'_>,
    situation: &Situation,
) -> bool {
    let (within, started) = (jetstream.objective.whole_within.0, Instant::now());
    let current = await_current(ctx, jetstream, fleet, within).await;
    let took = started.elapsed();
    let check = ctx.check(REPLICAS_CURRENT, jetstream.promise()).when(situation.clone());
    ctx.record(match &current {
        Ok(_) => {
            let metric = Metric::seconds(names::REPLICAS_CURRENT_TIME, took.as_secs_f64());
            check.held(Finding::took(took, Some(within))).with(metric.limit(within.as_secs_f64()))
        }
        Err(late) => check.broken(late.finding(None)).at(now_us() / 1000),
    });
    ctx.check_steady_state(&check, within).await && current.is_ok()
}

/// Checks that publishers, the consumer and all other clients that depend on the store were served again in time.
pub(super) fn await_service(
    ctx: &ScenarioContext,
    jetstream: JetStream<'_>,
    histories: &Histories,
    windows: &[Window],
) {
    let stream = histories.stream.clone();
    let publishers = (Subject::Publishers, Some(vec![OperationGroup::Stream(stream.clone())]));
    let consumer = (Subject::Consumer, Some(vec![OperationGroup::Consumer(stream)]));
    let present: Vec<&str> = Client::all(ctx.deployment()).iter().map(Client::name).collect();
    let others = jetstream.objective.unavailable_at_most.iter().filter(|other| present.contains(&other.of.as_str()));
    for window in windows {
        let own = [&publishers, &consumer].map(|who| (jetstream.name(), who.clone(), window.budget));
        let others = others.clone().map(|other| {
            let name = other.of.as_str();
            (name, (Subject::client(name), None), other.window.0)
        });
        for (client, (subject, groups), limit) in own.into_iter().chain(others) {
            let check = ctx.check(SERVED_AGAIN, jetstream.promise()).about(subject);
            let (from_us, to_us) = (window.from_us, window.to_us);
            let metric = Some(names::LONGEST_UNAVAILABILITY);
            let served = Served { client, groups, window: TimeWindow { from_us, to_us }, limit, metric };
            checks::served(ctx, histories, check.when(window.situation.clone()), served);
        }
    }
}

/// Checks that the containers that no fault was injected into are the same as before.
pub(super) fn survivors(
    ctx: &ScenarioContext,
    jetstream: JetStream<'_>,
    (before, now): (&Running, &Running),
    situation: Situation,
) {
    let restarted = running::restarts(before, now);
    let check = ctx.check(SURVIVORS_KEEP_RUNNING, jetstream.promise()).when(situation);
    let at_ms = running::first_ms(&restarted, now).unwrap_or_else(|| now_us() / 1000);
    let is_kept = restarted.is_empty();
    let finding = Finding::from(Restarted { pods: before.keys().cloned().collect(), restarted });
    ctx.record(if is_kept { check.held(finding) } else { check.broken(finding).at(at_ms) });
}

/// Checks the client histories: acknowledged messages are stored once and in order, and the consumer resumed from its
/// position, except for acks that its leader confirmed while being lost or isolated.
pub(super) fn histories(ctx: &ScenarioContext, jetstream: JetStream<'_>, histories: &Histories, windows: &[Window]) {
    let unsure: Vec<TimeWindow> = windows.iter().filter_map(|window| window.unsure).collect();
    checks::consumer(ctx, histories, jetstream.name(), &unsure, jetstream.durability());
    // No fault was injected into the other stores, so they may lose nothing.
    let allowance = Allowance { plain_percent: 0.0, replicated: 0 };
    checks::acknowledged_data(ctx, histories, allowance, jetstream.promise());
}

/// The containers of all members but `lost`.
pub(super) fn running_but(ctx: &ScenarioContext, members: &Members<'_>, lost: &[String]) -> Running {
    let others: Vec<String> = members.pods().into_iter().filter(|pod| !lost.contains(pod)).collect();
    members.running(&others, &ctx.view().snapshot())
}
