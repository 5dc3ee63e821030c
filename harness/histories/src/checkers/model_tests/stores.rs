//! Tests the checkers of stores against sequential model stores.

use std::collections::BTreeMap;

use super::{Dice, Model, agree, begin, compare};
use crate::checkers::testing::{history, message, stream, value};
use crate::checkers::{nats, records, registers, revisions, transfers, writes};
use crate::history::{Attempt, Dump, History, Observation, Operation, Reply};

const NO_NEEDS: writes::Needs = writes::Needs { plain: 0, waited: 0 };

#[test]
fn writes_are_those_of_a_map() {
    compare(|dice| {
        let write = |dice: &mut Dice| {
            let key = dice.pick(&["a", "a", "b"]).into();
            let op = Operation::Write { key, value: dice.pick(&["1", "2"]).into(), wait: dice.pick(&[None, Some(1)]) };
            let replicas = dice.pick(&[None, Some(0), Some(1)]);
            dice.tried(op, Reply::Write { replicas })
        };
        let attempts = (0..dice.below(6)).map(|_| write(dice)).collect();
        let last = ["a", "b"].map(|key| (key, dice.pick(&[None, Some("1"), Some("2")])));
        let history = history(attempts, last.map(|(key, found)| value(key, found)).into(), Dump::Values);
        let model = Model::<BTreeMap<String, String>> {
            step: &|map, attempt| {
                let Operation::Write { key, value, .. } = attempt.op.clone() else { return None };
                Some(map.clone().into_iter().chain([(key, value)]).collect())
            },
            is_final: &|map| last.iter().all(|(key, found)| map.get(*key).map(String::as_str) == *found),
        };
        let report = writes::check(&dice.with_other_clocks(&history), NO_NEEDS);
        agree(model.explains(&history), &[report.lost_plain, report.lost_waited, report.phantoms].concat(), &history)
    });
}

#[test]
fn reads_are_those_of_a_register_that_only_grows() {
    compare(|dice| {
        let set = |version| Operation::SetRegister { register: "r".into(), version };
        let mut attempts: Vec<Attempt> = (0..=dice.below(3)).map(|_| dice.tried(set(0), Reply::Committed)).collect();
        attempts.sort_by_key(begin);
        attempts.iter_mut().zip(1..).for_each(|(write, version)| write.op = set(version));
        for _ in 0..=dice.below(3) {
            let version = dice.pick(&[None, Some(1), Some(1), Some(2), Some(3)]);
            attempts.push(dice.answered(Operation::ReadRegister { register: "r".into() }, Reply::Register { version }));
        }
        let history = History { attempts, observations: vec![] };
        let model = Model::<Option<u64>> {
            step: &|held, attempt| match attempt.op {
                Operation::SetRegister { version, .. } => Some(Some(version).max(*held)),
                _ => (attempt.reply == Some(Reply::Register { version: *held })).then_some(*held),
            },
            is_final: &|_| true,
        };
        agree(model.explains(&history), &registers::check(&dice.with_other_clocks(&history), 0).findings, &history)
    });
}

/// Returns `usual` most of the time, and otherwise a random position.
fn position(dice: &mut Dice, usual: u64) -> u64 {
    if dice.one_in(12) { dice.below(5) } else { usual }
}

/// The entries of a log, as pairs of a name and a position, in ascending order. Positions may have gaps, because other
/// clients may write to the log too.
type Log = Vec<(String, u64)>;

fn position_in(log: &Log, name: &str) -> Option<u64> {
    log.iter().find(|(known, _)| known == name).map(|(_, position)| *position)
}

/// Appends `name` to `log`, at the position that `name` has in the final log `last`. `None` if `last` lacks the name,
/// or if `log` has already reached that position.
fn appended(log: &Log, name: &str, last: &Log) -> Option<Log> {
    let position = position_in(last, name)?;
    log.iter().all(|(_, taken)| *taken < position).then(|| [log.clone(), vec![(name.to_owned(), position)]].concat())
}

#[test]
fn revisions_are_those_of_a_log() {
    compare(|dice| {
        let mut attempts = Vec::new();
        let mut dump = Vec::new();
        let mut last = Log::new();
        for key in (0..=dice.below(3)).map(|key| key.to_string()) {
            let usual = dice.below(5);
            let op = Operation::Write { key: key.clone(), value: "v".into(), wait: None };
            attempts.push(dice.tried(op, Reply::Revision { revision: usual }));
            for _ in 0..dice.below(3) {
                let revision = dice.one_in(2).then(|| position(dice, usual));
                attempts.push(dice.answered(Operation::Read { key: key.clone() }, Reply::Read { revision }));
            }
            let revision = (!dice.one_in(6)).then(|| position(dice, usual));
            last.extend(revision.map(|revision| (key.clone(), revision)));
            dump.push(Observation::Value { key, value: revision.map(|_| "v".into()), revision });
        }
        let history = history(attempts, dump, Dump::Values);
        let model = Model::<Log> {
            step: &|log, attempt| match (&attempt.op, &attempt.reply) {
                (Operation::Write { key, .. }, Some(Reply::Revision { revision })) => {
                    appended(log, key, &last).filter(|log| position_in(log, key) == Some(*revision))
                }
                (Operation::Write { key, .. }, _) => appended(log, key, &last),
                (Operation::Read { key }, Some(Reply::Read { revision })) => {
                    (position_in(log, key) == *revision).then(|| log.clone())
                }
                _ => None,
            },
            is_final: &|log| log.len() == last.len(),
        };
        let recorded = dice.with_other_clocks(&history);
        let findings = [revisions::check(&recorded, 0).findings, writes::check(&recorded, NO_NEEDS).lost_plain];
        agree(model.explains(&history), &findings.concat(), &history)
    });
}

#[test]
fn messages_are_those_of_a_log_that_drops_duplicates() {
    compare(|dice| {
        let mut attempts = Vec::new();
        let mut last = Log::new();
        for msg_id in (0..=dice.below(3)).map(|id| id.to_string()) {
            let sequence = dice.below(5);
            let op = Operation::Publish { stream: "S".into(), subject: "s".into(), msg_id: msg_id.clone() };
            for _ in 0..dice.pick(&[0, 1, 2, 2, 3, 3]) {
                attempts.push(dice.tried(op.clone(), Reply::Publish { sequence, duplicate: false }));
                if attempts.last().is_some_and(Attempt::is_ok) {
                    break;
                }
            }
            last.extend((0..dice.pick(&[0, 1, 1, 1, 2])).map(|_| (msg_id.clone(), position(dice, sequence))));
        }
        let history = history(attempts, last.iter().map(|(id, sequence)| message(*sequence, id)).collect(), stream());
        let model = Model::<Log> {
            step: &|log, attempt| {
                let Operation::Publish { msg_id, .. } = &attempt.op else { return None };
                let reply = Reply::Publish { sequence: position_in(&last, msg_id)?, duplicate: false };
                appended(log, msg_id, &last).filter(|_| attempt.reply.as_ref().is_none_or(|got| *got == reply))
            },
            is_final: &|log| last.iter().all(|entry| log.contains(entry)),
        };
        agree(model.explains(&history), &nats::check(&dice.with_other_clocks(&history), "S", 0).findings, &history)
    });
}

#[test]
fn totals_are_those_of_a_bank() {
    compare(|dice| {
        let mut attempts = Vec::new();
        for _ in 0..=dice.below(2) {
            let op = Operation::Transfer { from: dice.pick(&[0, 1]), to: dice.pick(&[0, 1]), amount: 1 };
            attempts.push(dice.tried(op, Reply::Committed));
            let total = dice.pick(&[-1, 0, 0, 1]);
            attempts.push(dice.tried(Operation::Total { expected: 0 }, Reply::Total { total }));
        }
        let history = History { attempts, observations: vec![] };
        let model = Model::<[i64; 2]> {
            step: &|before, attempt| {
                let mut accounts = *before;
                let Operation::Transfer { from, to, amount } = attempt.op else {
                    return (attempt.reply == Some(Reply::Total { total: accounts.iter().sum() })).then_some(accounts);
                };
                accounts[from as usize] -= amount;
                accounts[to as usize] += amount;
                Some(accounts)
            },
            is_final: &|_| true,
        };
        agree(model.explains(&history), &transfers::check(&history, 0).findings, &history)
    });
}

#[test]
fn a_record_is_stored_once_or_not_at_all() {
    compare(|dice| {
        let may_lag = dice.one_in(2);
        let op = Operation::WriteRecord { id: "1".into(), value: "v".into() };
        let write = dice.tried(op, Reply::WriteRecord { id: "1".into() });
        let answers = if write.is_ok() { &[None, Some("v"), Some("v"), Some("w")][..] } else { &[None, Some("v")] };
        let mut attempts = vec![write.clone()];
        for _ in 0..3 {
            let found = dice.pick(answers).map(str::to_owned);
            let read = dice.answered(Operation::ReadRecord { value: "v".into() }, Reply::ReadRecord { found });
            // Clients read a record once it is acknowledged.
            attempts.extend((write.is_ok() && super::end(&write) < begin(&read)).then_some(read));
        }
        let last = dice.pick(answers);
        let times = if last.is_some() { dice.pick(&[0, 1, 1, 2]) } else { 0 };
        let mut history = history(attempts, vec![value("v", last)], Dump::Values);
        history.observations.push(Observation::Listed { value: "v".into(), times });
        let model = Model::<Option<&str>> {
            step: &|held, attempt| match &attempt.reply {
                Some(Reply::ReadRecord { found: None }) if may_lag => Some(*held),
                Some(Reply::ReadRecord { found }) => (found.as_deref() == *held).then_some(*held),
                _ => Some(Some("v")),
            },
            is_final: &|held| *held == last && times <= u32::from(held.is_some()),
        };
        let report = records::check(&dice.with_other_clocks(&history), 0, may_lag);
        let findings = [report.lost, report.stale, report.wrong, report.duplicated].map(|found| found.anomalies);
        agree(model.explains(&history), &findings.concat(), &history)
    });
}
