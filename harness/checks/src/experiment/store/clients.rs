//! Checks what the clients of a store have seen. Depending on the fault, a client must be served or must be refused.

use super::{Hit, Loss, Watched};
use crate::experiment::answer::{Answer, Undecided};
use crate::experiment::facts::{Election, StoreFacts};
use crate::experiment::reader::Reader;
use crate::input::{Model, NeedsQuorum, Refusals, Unavailability};
use crate::load::{NOTHING_ACKNOWLEDGED, READS_NEED_QUORUM, WRITES_NEED_QUORUM};
use crate::returned::Returned;
use crate::status::PRIMARY_RETURNS;
use gauntlet_findings::duration::micros;
use gauntlet_findings::findings;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::{History, OperationGroup};
use gauntlet_recording::status::Holds;
use gauntlet_recording::{Check, Subject, check_kinds, names};
use std::collections::BTreeSet;
use std::time::Duration;

check_kinds! {
    pub SERVED_AFTER_FAULT = "served-again", "{clients} served again in time{after}";
    MAJORITY_SERVED = "majority-served", "clients of {subject} are served{during}";
    SHARD_SERVED = "shard-served-again", "clients of the lost shard are served again in time";
}

findings! {
    QuorumNotLost = "quorum-not-lost" => "the fault left no client with a server that lacks a quorum";
}

type Judged = Result<(), Undecided>;

impl Reader<'_> {
    /// The input that checks that a client was never without a success for longer than `limit`.
    pub fn served(&self, check: Check, client: &str, window: TimeWindow, limit: Duration) -> Unavailability {
        let is_pipeline = self.facts.deployment.pipelines().any(|pipeline| pipeline.name.value == client);
        let stores = self.facts.deployment.stores().map(|store| store.name.value.clone());
        Unavailability {
            check,
            client: client.to_owned(),
            proxy: None,
            groups: None,
            window,
            tolerated: vec![],
            limit_us: micros(limit),
            metric: Some(names::LONGEST_UNAVAILABILITY.to_owned()),
            pods: self.recording.addresses.clone(),
            depends_on: if is_pipeline { stores.collect() } else { vec![] },
        }
    }
}

impl Watched<'_> {
    /// The fault, if the store has to serve its clients while that fault lasts.
    pub fn outlasted(&self) -> Option<&Hit<'_>> {
        self.hit.as_ref().filter(|hit| match hit.loss {
            Loss::Member | Loss::Freeze => self.store.outlasts_member(),
            Loss::FromClients => self.store.votes() && self.store.model == Model::Messages,
            _ => false,
        })
    }

    /// When clients had to be served, and the longest unavailability that is allowed then.
    fn required_service(&self) -> Result<(TimeWindow, Duration), Undecided> {
        let reader = self.reader;
        if let Some(hit) = self.outlasted() {
            return Ok((hit.fault.in_place(), self.store.budget.resume));
        }
        let (from_us, limit) = match &self.hit {
            // The first member that returns restores the quorum.
            Some(hit) if self.lacks_quorum() && self.store.outlasts_member() => {
                (hit.fault.healed_us.unwrap_or(reader.healed_us()), self.store.budget.restore)
            }
            Some(hit) if !hit.fault.lasts => (hit.fault.injected_us, reader.steady_within()),
            _ => (reader.healed_us(), reader.steady_within()),
        };
        Ok((TimeWindow { from_us, to_us: reader.recovery()?.at_us }, limit))
    }

    /// The operations on the shards whose primary was lost. In a client's history, a shard is identified by the
    /// `host:port` of its original primary.
    fn lost_shards(&self, history: Option<&History>) -> Vec<OperationGroup> {
        let Some(hit) = &self.hit else { return vec![] };
        let names = hit.without_primary();
        let groups = hit.before.iter().flat_map(|status| &status.groups).filter(|group| names.contains(&group.name));
        let hosts =
            groups.flat_map(|group| if let Holds::Shard { hosts, .. } = &group.holds { &hosts[..] } else { &[] });
        let hosts: Vec<&str> = hosts.map(String::as_str).collect();
        let is_lost = |group: &&OperationGroup| match group {
            OperationGroup::Shard(first) => first.rsplit_once(':').is_some_and(|(host, _)| hosts.contains(&host)),
            _ => false,
        };
        let attempts = history.into_iter().flat_map(|history| &history.attempts);
        let lost: BTreeSet<&OperationGroup> = attempts.flat_map(|attempt| &attempt.group).filter(is_lost).collect();
        lost.into_iter().cloned().collect()
    }
}

pub fn served_again(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let histories = reader.histories()?;
    for watched in Watched::all(reader, |_| true) {
        let store = watched.store;
        let (window, limit) = watched.required_service()?;
        let is_failover =
            store.fails_over() && watched.outlasted().is_some_and(|hit| !hit.without_primary().is_empty());
        let metric = if is_failover { names::FAILOVER_TIME } else { names::LONGEST_UNAVAILABILITY };
        let mut served = |check: Check, client: &str, groups, limit| {
            let input = reader.served(check, client, window, limit);
            answer.input(Unavailability { groups, metric: Some(metric.to_owned()), ..input });
        };
        let about = |subject| watched.check(SERVED_AFTER_FAULT).about(subject);
        let stream = || reader.facts.stream.clone();
        let shards = watched.lost_shards(histories(&store.name));
        match (store.model, &watched.hit) {
            (Model::Messages, _) => {
                served(about(Subject::Publishers), &store.name, Some(vec![OperationGroup::Stream(stream())]), limit);
                served(about(Subject::Consumer), &store.name, Some(vec![OperationGroup::Consumer(stream())]), limit);
            }
            // Messages may be lost while a server is down. The judge checks the application and the proxies.
            (Model::Deliveries, _) => {}
            (_, Some(hit)) if !shards.is_empty() => {
                served(about(hit.subject()).named(SHARD_SERVED), &store.name, Some(shards), limit);
            }
            _ => served(about(Subject::client(&store.name)), &store.name, None, limit),
        }
        for (client, limit) in &store.dependents {
            served(about(Subject::client(client)), client, None, *limit);
        }
    }
    Ok(())
}

pub fn nothing_acknowledged(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    reader.clients_ended()?;
    for watched in Watched::all(reader, StoreFacts::votes) {
        let store = watched.store;
        let check = watched.check(NOTHING_ACKNOWLEDGED);
        let stream = reader.facts.stream.clone();
        match (&watched.hit, store.model) {
            (Some(Hit { loss: Loss::Quorum, fault, .. }), Model::Messages) => {
                answer.input(Refusals { check, client: store.name.clone(), stream, window: fault.in_effect() });
            }
            (Some(Hit { loss: Loss::FromPeers | Loss::FromClients, fault, victims, .. }), Model::Messages) => {
                for client in victims.iter().cloned() {
                    let window = fault.in_effect();
                    answer.input(Refusals { check: check.clone(), client, stream: stream.clone(), window });
                }
            }
            (Some(Hit { loss: Loss::Quorum, fault, .. }), _) => {
                let writes = (WRITES_NEED_QUORUM, OperationGroup::writes(store.protocol));
                for (kind, group) in [writes, (READS_NEED_QUORUM, OperationGroup::reads(store.protocol))] {
                    let check = watched.check(kind).about(Subject::client(&store.name));
                    answer.input(NeedsQuorum { check, client: store.name.clone(), group, window: fault.in_effect() });
                }
            }
            _ => answer.result(check.inconclusive(QuorumNotLost)),
        }
    }
    Ok(())
}

pub fn majority_served(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    reader.clients_ended()?;
    for watched in Watched::all(reader, |store| store.votes() && store.model == Model::Messages) {
        let Some(hit) = &watched.hit else { continue };
        for client in watched.store.pinned.iter().filter(|client| !hit.victims.contains(client)) {
            let check = watched.check(MAJORITY_SERVED).about(Subject::pod(client));
            let input = reader.served(check, client, hit.fault.in_effect(), watched.store.budget.resume);
            answer.input(Unavailability { metric: None, ..input });
        }
    }
    Ok(())
}

/// The writes that count are those that were acknowledged before the replicas were first seen in sync.
pub fn primary_has_data(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    reader.clients_ended()?;
    for watched in Watched::all(reader, |store| store.election == Some(Election::None)) {
        let replication = watched.first_replication();
        let arrived = replication.as_ref().and_then(|sampled| sampled.samples.iter().rev().nth(1));
        answer.input(Returned {
            check: watched.check(PRIMARY_RETURNS),
            client: watched.store.name.clone(),
            replicated_us: arrived.map_or(0, |sample| sample.asked_us),
            is_cache: watched.store.members(reader.before()).all(|(pod, ..)| !pod.has_pvc),
        });
    }
    Ok(())
}
