//! Tests the job checker against a model queue, and the consumer checker against a second-by-second replay.

use std::collections::BTreeSet;

use super::{Dice, Model, SECOND, agree, begin, compare, end};
use crate::checkers::testing::{history, job, message, stream};
use crate::checkers::{TimeWindow, job_runs, jobs, nats_consumer};
use crate::history::{Attempt, Dump, History, JobRun, Observation, Operation, Reply};

#[test]
fn each_job_stems_from_one_submission_and_ends_once() {
    const IDS: [&str; 3] = ["a", "b", "c"];
    compare(|dice| {
        let mut attempts = Vec::new();
        for name in 0..dice.below(5) {
            let job = dice.pick(&IDS).into();
            let mut submission = dice.tried(Operation::JobSubmit { name: name.to_string() }, Reply::JobSubmit { job });
            submission.reply = submission.reply.filter(|_| !dice.one_in(6));
            attempts.push(submission);
        }
        let ends = IDS.map(|id| (id, dice.pick(&[None, None, None, Some(0), Some(1), Some(1), Some(1), Some(2)])));
        let dump = ends.map(|(id, ends)| job(id, ends.map(|_| "state"), ends > Some(0), ends.unwrap_or(0)));
        let history = history(attempts, dump.into(), Dump::Jobs);
        // The state is the set of assigned ids. A submission with an unknown id takes the first free one.
        let model = Model::<BTreeSet<&str>> {
            step: &|given, attempt| {
                let is_acknowledged = |id: &str, by: &Attempt| by.reply == Some(Reply::JobSubmit { job: id.into() });
                let mut free = ends.iter().filter(|(id, ends)| ends.is_some() && !given.contains(id));
                let taken = match attempt.reply {
                    Some(_) => Some(free.find(|(id, ends)| is_acknowledged(id, attempt) && *ends == Some(1))?),
                    None => free.find(|(id, _)| !history.attempts.iter().any(|other| is_acknowledged(id, other))),
                };
                Some(given.iter().copied().chain(taken.map(|(id, _)| *id)).collect())
            },
            is_final: &|given| ends.iter().all(|(id, ends)| ends.is_none_or(|ends| ends < 2 && given.contains(id))),
        };
        agree(model.explains(&history), &jobs::check(&history, 0).findings, &history)
    });
}

#[test]
fn a_job_runs_only_while_it_is_not_done_and_no_other_run_holds_it() {
    compare(|dice| {
        let from_us = dice.below(12);
        let fault = TimeWindow { from_us, to_us: from_us + dice.below(3) };
        let run = |dice: &mut Dice| {
            let began_us = dice.below(12);
            let closed = Some(began_us + 1 + dice.below(4));
            let (ended_us, given_back_us) = dice.pick(&[(None, None), (closed, None), (None, closed)]);
            JobRun { began_us, ended_us, given_back_us }
        };
        let runs: Vec<JobRun> = (0..dice.below(5)).map(|_| run(dice)).collect();
        let mut holder: Option<&JobRun> = None;
        let mut is_done = false;
        // `is_stored` is true once the queue has certainly stored that the job is complete. A completion does not set
        // it if that execution of the job overlapped the fault, because the fault may delay the storing beyond the few
        // microseconds that the model covers.
        let mut is_stored = false;
        let mut is_correct = true;
        for now in 0..20 {
            holder = holder.filter(|run| run.given_back_us != Some(now) && !fault.contains(now));
            for run in runs.iter().filter(|run| run.began_us == now) {
                is_correct &= holder.is_none() && !is_stored && (!is_done || run.ended_us.is_none());
                holder = Some(run).filter(|_| !fault.contains(now));
            }
            for run in runs.iter().filter(|run| run.ended_us == Some(now)) {
                is_done = true;
                is_stored |= !(run.began_us..=now).any(|moment| fault.contains(moment));
            }
        }
        let seen = Observation::JobState { job: "1".into(), state: None, terminal: true, ends: 1, runs };
        let history = history(vec![], vec![seen], Dump::Jobs);
        agree(is_correct, &job_runs::check(&history, Some(&[fault])), &history)
    });
}

fn delivery(dice: &mut Dice, sequence: u64) -> Attempt {
    dice.tried(Operation::Ack { stream: "S".into(), consumer: "C".into(), sequence, delivery: 1 }, Reply::Ack)
}

/// Builds the history of a stream that holds the messages 1 and 2. The final ack floor of its consumer is `floor`.
fn consumed(attempts: Vec<Attempt>, floor: u64) -> History {
    let mut history = history(attempts, vec![message(1, "a"), message(2, "b")], stream());
    let last =
        Observation::Consumer { stream: "S".into(), consumer: "C".into(), floor, undelivered: 0, unacknowledged: 0 };
    history.observations.push(last);
    history
}

#[test]
fn a_consumer_gets_each_message_until_its_acknowledgement_is_kept() {
    compare(|dice| {
        let sequences: Vec<u64> = (0..dice.below(6)).map(|_| 1 + dice.below(2)).collect();
        let history = consumed(sequences.iter().map(|sequence| delivery(dice, *sequence)).collect(), 2);
        let tolerated = dice.one_in(2).then_some(TimeWindow { from_us: 3 * SECOND, to_us: 6 * SECOND });
        let mut pending = BTreeSet::from([1, 2]);
        let mut is_correct = pending.iter().all(|sequence| sequences.contains(sequence));
        for now in (0..20).map(|second| second * SECOND) {
            let deliveries = || history.attempts.iter().zip(&sequences);
            is_correct &= deliveries().all(|(attempt, sequence)| begin(attempt) != now || pending.contains(sequence));
            if !tolerated.is_some_and(|window| window.contains(now)) {
                pending.retain(|kept| !deliveries().any(|(ack, of)| of == kept && ack.is_ok() && end(ack) == now));
            }
        }
        let recorded = if tolerated.is_some() { history.clone() } else { dice.with_other_clocks(&history) };
        let report = nats_consumer::check(&recorded, "S", "C", 0, tolerated.as_slice());
        agree(is_correct, &[report.findings, report.redelivered].concat(), &history)
    });
}

#[test]
fn a_floor_that_is_too_low_rises_again() {
    compare(|dice| {
        let acks = [delivery(dice, 1), delivery(dice, 2)];
        let times: Vec<u64> = (0..16).filter(|_| dice.one_in(3)).map(|second| second * SECOND).collect();
        let floors: Vec<(u64, u64)> = times.into_iter().map(|at| (at, dice.below(3))).collect();
        let last = dice.below(3);
        let query = |(at, floor): &(u64, u64)| {
            let op = Operation::Floor { stream: "S".into(), consumer: "C".into() };
            super::attempt(op, *at, Some(*at), super::Outcome::Ok, Some(Reply::Floor { floor: *floor }))
        };
        let history = consumed(floors.iter().map(query).chain(acks.clone()).collect(), last);
        let keeps = |level: u64| {
            let mut is_reached = false;
            let mut is_low = false;
            for &(now, floor) in &floors {
                is_reached |= floor >= level || acks[..level as usize].iter().all(|ack| ack.is_ok() && end(ack) < now);
                is_low = is_reached && floor < level;
            }
            !is_low || last >= level
        };
        let report = nats_consumer::check(&dice.with_other_clocks(&history), "S", "C", 0, &[]);
        agree(keeps(1) && keeps(2), &report.floors, &history)
    });
}
