//! What must hold while a JetStream cluster loses peers: publishers and consumers are served again within
//! a budget that follows from NATS's election timeouts, no acknowledged message is lost or duplicated,
//! and all replicas become current again.

use super::JetStream;
use super::peers::{self, CaughtUp, NatsStatus};
use crate::certificate_names::{NAMES_COVERED, NamesNotCovered};
use crate::clients::checks::{self, SERVED_AFTER_FAULT, Served};
use crate::clients::{Client, Histories, now_us};
use crate::driver::Members;
use crate::experiment::Stage;
use crate::stores::consensus::{Limits, Loss, Voters, Window};
use gauntlet_cluster::poll::TimedOut;
use gauntlet_core::checks::load::NOTHING_ACKNOWLEDGED;
use gauntlet_core::contract::objective::Consensus;
use gauntlet_core::words::list;
use gauntlet_core::{Check, CheckKind, Error, Finding, Metric, Situation, Subject, check_kinds, findings, names};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::history::OperationGroup;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

check_kinds! {
    MAJORITY_SERVED = "majority-served", "clients of {subject} are served{during}";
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
    StreamsWithoutQuorum { streams: Vec<String> } = "streams-without-quorum"
        => format!("the loss of one server stops the streams with fewer than 3 replicas: {}", list(streams));
    StreamsReplicated { streams: Vec<String> } = "streams-replicated"
        => format!("{} with at least 3 each", list(streams));
    NoApplicationStream { store: String } = "no-application-stream" => format!(
        "not tested: the replicas of the application's streams, since {store} has none in the account of the client"
    );
}

/// The slowest election: followers become candidates 4 to 9 s after the last heartbeat (nats-server, `raft.go`).
const SLOWEST_ELECTION: Duration = Duration::from_secs(9);

/// The time for a cluster without a fault to report a healthy state.
const HEALTHY_WITHIN: Duration = Duration::from_secs(60);

/// A JetStream cluster, and what it promises.
pub struct Peers<'a> {
    pub members: Members<'a>,
    pub jetstream: &'a JetStream,
    pub objective: &'a Consensus,
}

impl Voters for Peers<'_> {
    fn limits(&self) -> Limits {
        let [resume, restore] =
            [self.objective.resume, self.objective.restore].map(|it| it.for_election(SLOWEST_ELECTION));
        // Long enough to notice a client that exceeds the longest limit.
        let others = self.objective.unavailable_at_most.iter().map(|other| other.window.0);
        let longest = others.fold(resume.max(restore), Duration::max);
        Limits {
            resume,
            restore,
            steady: self.objective.whole_within.0,
            margin: longest + SLOWEST_ELECTION - resume.min(restore),
            successes: 20,
        }
    }

    fn check(&self, ctx: &ScenarioContext, kind: CheckKind) -> Check {
        ctx.check(kind, &self.objective.promise)
    }

    /// The leader of the stream under load.
    async fn leader(&self, stage: &Stage<'_>) -> Result<Option<String>, Error> {
        let Some(pods) = self.pods_by_server(stage).await? else { return Ok(None) };
        let status = self.check_stream_replicas(stage).await?;
        let stream = stage.fleet.stream();
        let leader = status.leader_of(&stream).and_then(|server| Some((server, pods.get(server)?)));
        let (server, pod) = leader.ok_or_else(|| Error::harness(format!("no pod is the leader of {stream}")))?;
        stage.ctx.note(format!("{pod} leads {:?}", status.led_by(server)));
        Ok(Some(pod.clone()))
    }

    async fn check_return(&self, stage: &Stage<'_>, situation: &Situation) -> bool {
        let within = self.objective.whole_within.0;
        let started = Instant::now();
        let current = self.await_current(stage, within).await;
        let took = started.elapsed();
        let check = self.check(stage.ctx, REPLICAS_CURRENT).when(situation.clone());
        stage.ctx.record(match &current {
            Ok(_) => {
                let metric = Metric::seconds(names::REPLICAS_CURRENT_TIME, took.as_secs_f64());
                check.held(Finding::took(took, Some(within))).with(metric.limit(within.as_secs_f64()))
            }
            Err(late) => check.broken(late.finding(None)).at(now_us() / 1000),
        });
        current.is_ok()
    }

    fn add_checks(&self, ctx: &ScenarioContext, histories: &Histories, windows: &[Window]) {
        for window in windows {
            self.check_minority(ctx, histories, window);
            self.check_served(ctx, histories, window);
        }
    }
}

impl<'a> Peers<'a> {
    fn name(&self) -> &'a str {
        &self.members.store.name.value
    }

    /// The id of the promise that covers acknowledged messages.
    fn durability(&self) -> &'a str {
        self.members.store.durability().unwrap_or(&self.objective.promise)
    }

    /// The clients that ran and are pinned to one server. Each is named after that server's pod.
    fn pinned(&self, histories: &Histories) -> Vec<&'a str> {
        let store = self.members.store;
        let names = store.endpoints.iter().map(|endpoint| Client::Pinned(store, endpoint).name());
        names.filter(|name| histories.get(name).is_some()).collect()
    }

    async fn query_status(&self, stage: &Stage<'_>) -> Result<NatsStatus, String> {
        NatsStatus::parse(&stage.fleet.query_client(self.name(), "peers").await?)
    }

    /// Queries every member until all have reported their names. Returns `None` and records a broken check if
    /// a member's certificate lacks the name that clients use.
    async fn pods_by_server(&self, stage: &Stage<'_>) -> Result<Option<BTreeMap<String, String>>, Error> {
        let look = async || {
            let answer = self.query_status(stage).await?;
            let certificates = [answer.not_covered(), self.jetstream.misnamed.clone()].concat();
            // Retrying cannot fix a certificate.
            if certificates.is_empty() { named(&answer, &self.members.names()).map(Ok) } else { Ok(Err(certificates)) }
        };
        let pods = stage.ctx.poll_until("every peer to report its name", HEALTHY_WITHIN, look).await;
        let record = |certificates| {
            let membership = self.members.store.promise.as_ref().unwrap_or(&self.objective.promise);
            let check = stage.ctx.check(NAMES_COVERED, membership).about(Subject::store(self.name()));
            stage.ctx.record(check.when(Situation::NoFault).broken(NamesNotCovered { certificates }));
        };
        Ok(pods.map_err(|late| Error::harness(late.to_string()))?.map_err(record).ok())
    }

    /// Waits until all replicas are current, and checks that each of the contract's streams has as many
    /// as are promised.
    async fn check_stream_replicas(&self, stage: &Stage<'_>) -> Result<NatsStatus, Error> {
        let answer = self.await_current(stage, HEALTHY_WITHIN).await;
        let answer =
            answer.map_err(|late| Error::harness(format!("the streams are not healthy before the fault: {late}")))?;
        if self.members.store.is_inferred() {
            self.check_found_streams(stage.ctx, &answer);
        }
        if self.jetstream.streams.is_empty() {
            return Ok(answer);
        }
        let expected = self.jetstream.stream_replicas;
        let streams = answer.replicas(&self.jetstream.streams);
        let is_kept = streams.values().all(|replicas| *replicas == Some(expected));
        let check = stage.ctx.check(STREAM_REPLICAS, self.durability()).about(Subject::store(self.name()));
        let finding = Finding::from(StreamReplicas { expected, streams });
        stage.ctx.record(if is_kept { check.held(finding) } else { check.broken(finding) });
        Ok(answer)
    }

    /// Nothing is promised of the streams that an application has made, and it may want few replicas for some.
    fn check_found_streams(&self, ctx: &ScenarioContext, answer: &NatsStatus) {
        let check = ctx.check(STREAM_REPLICAS, self.durability()).about(Subject::store(self.name()));
        match [1..3, 3..u32::MAX].map(|replicas| answer.application_streams(replicas)) {
            [streams, _] if !streams.is_empty() => ctx.record(check.warning(StreamsWithoutQuorum { streams })),
            [_, streams] if !streams.is_empty() => ctx.record(check.held(StreamsReplicated { streams })),
            _ => ctx.remark(NoApplicationStream { store: self.name().to_owned() }),
        }
    }

    /// Waits until every stream and consumer has a live leader and all replicas have caught up.
    async fn await_current(&self, stage: &Stage<'_>, within: Duration) -> Result<NatsStatus, TimedOut<String>> {
        let own = stage.fleet.stream();
        let streams: Vec<&str> = self.jetstream.streams.iter().map(String::as_str).chain([own.as_str()]).collect();
        let caught_up = Mutex::new(CaughtUp::default());
        let look = async || {
            let mut answer = self.query_status(stage).await?;
            caught_up.lock().unwrap_or_else(PoisonError::into_inner).apply(&mut answer);
            let mut lacking = answer.not_current(&streams);
            if self.members.store.is_inferred() {
                // A stream whose leader does not answer shows no replicas.
                let found = answer.application_streams(0..u32::MAX);
                lacking.extend(found.iter().flat_map(|name| answer.not_current(&[name])));
            }
            if lacking.is_empty() { Ok(answer) } else { Err(lacking.join("; ")) }
        };
        stage.ctx.poll_until("every replica of every stream to be current", within, look).await
    }

    /// Checks that clients without a quorum got no acknowledgement, and that those of the majority were
    /// served meanwhile.
    fn check_minority(&self, ctx: &ScenarioContext, histories: &Histories, window: &Window) {
        let check = |kind| self.check(ctx, kind).when(window.loss.situation());
        let minority = match &window.loss {
            Loss::Member(_) => return,
            Loss::Quorum(_) => self.name(),
            Loss::FromPeers(pod) | Loss::FromClients(pod) => pod,
        };
        checks::refusals(ctx, histories, minority, check(NOTHING_ACKNOWLEDGED), window.during);
        for client in self.pinned(histories).into_iter().filter(|client| *client != minority) {
            let served =
                Served { client, groups: None, window: window.during, limit: self.limits().resume, metric: None };
            checks::served(ctx, histories, check(MAJORITY_SERVED).about(Subject::pod(client)), served);
        }
    }

    /// Checks that publishers, the consumer and all other clients that depend on the store were served again in time.
    fn check_served(&self, ctx: &ScenarioContext, histories: &Histories, window: &Window) {
        let stream = &histories.stream;
        let own = [
            (Subject::Publishers, OperationGroup::Stream(stream.clone())),
            (Subject::Consumer, OperationGroup::Consumer(stream.clone())),
        ];
        let own = own.map(|(subject, group)| (self.name(), subject, Some(vec![group]), window.limit));
        let present: Vec<&str> = Client::for_data(ctx.deployment()).iter().map(Client::name).collect();
        let others = self.objective.unavailable_at_most.iter().filter(|other| present.contains(&other.of.as_str()));
        let others = others.map(|other| (other.of.as_str(), Subject::client(other.of.as_str()), None, other.window.0));
        for (client, subject, groups, limit) in own.into_iter().chain(others) {
            let served =
                Served { client, groups, window: window.served, limit, metric: Some(names::LONGEST_UNAVAILABILITY) };
            checks::served(
                ctx,
                histories,
                self.check(ctx, SERVED_AFTER_FAULT).about(subject).when(window.loss.situation()),
                served,
            );
        }
    }
}

/// Each member's pod, by the name of its endpoint's host.
fn named(answer: &NatsStatus, live: &[String]) -> Result<BTreeMap<String, String>, String> {
    let mut pods = BTreeMap::new();
    for server in &answer.servers {
        let label = peers::label(server.host());
        let name = server.name.clone().ok_or_else(|| format!("{} does not report its name", server.endpoint))?;
        if !live.iter().any(|pod| pod == label) {
            return Err(format!("the endpoint {} matches no pod", server.endpoint));
        }
        pods.insert(name, label.to_owned());
    }
    if pods.len() < live.len() {
        return Err(format!("{} pods report {} distinct names", live.len(), pods.len()));
    }
    Ok(pods)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(servers: &str) -> NatsStatus {
        NatsStatus::parse(&format!(r#"{{"servers": {servers}, "streams": []}}"#)).unwrap()
    }

    #[test]
    fn servers_are_the_pods_that_their_endpoints_name() {
        let two =
            r#"[{"endpoint": "tls://n-0.n.ns.svc:4222", "name": "zero"}, {"endpoint": "n-1.n:4222", "name": "one"}]"#;
        let pods = named(&answer(two), &["n-0".to_owned(), "n-1".to_owned()]).unwrap();
        assert_eq!(pods.get("zero").map(String::as_str), Some("n-0"));
        assert_eq!(pods.get("one").map(String::as_str), Some("n-1"));
        assert!(named(&answer(two), &["n-0".to_owned()]).is_err());
        let silent = r#"[{"endpoint": "tls://n-0.n:4222", "error": "dead"}]"#;
        assert!(named(&answer(silent), &["n-0".to_owned()]).unwrap_err().contains("does not report"));
        let one = r#"[{"endpoint": "tls://n-0.n:4222", "name": "zero"}]"#;
        assert!(named(&answer(one), &["n-0".to_owned(), "n-1".to_owned()]).is_err());
    }
}
