//! Tests the checker of shared records against every order of their operations.

use super::{Dice, Model, agree, compare};
use crate::checkers::shared::{Consistency, check};
use crate::checkers::testing::attempt;
use crate::history::{Attempt, History, Observation, Operation, Outcome, Reply, Step};

/// Generates the history of a record with two updates of the same kind, perhaps a delete, and up to `reads` reads. Also
/// returns the record's final state.
fn random(dice: &mut Dice, reads: u64) -> (History, String) {
    let on_record = |step| Operation::Shared { record: "a".into(), step };
    let values = |letters: &str| letters.chars().map(String::from).collect();
    let kind = dice.below(3);
    let states: &[&str] = if kind == 0 { &["", "a", "ab", "ac", "abc", "abc", "b"] } else { &["", "a", "b", "c"] };
    let updates = ["b", "c"].map(String::from).map(|value| match kind {
        0 => Step::Append { value },
        1 => Step::Overwrite { value },
        _ => Step::Replace { previous: "a".into(), value },
    });
    let changes = updates.into_iter().chain(dice.one_in(2).then_some(Step::Delete));
    let mut attempts: Vec<Attempt> = changes.map(|step| dice.tried(on_record(step), Reply::Committed)).collect();
    for _ in 0..reads {
        let reply = Reply::Values { values: values(dice.pick(states)) };
        attempts.push(dice.answered(on_record(Step::Read), reply));
    }
    attempts.retain(|attempt| attempt.invoked.mono_us > 0);
    attempts.insert(0, attempt(on_record(Step::Create { value: "a".into() }), 0, Some(0), Outcome::Ok, None));
    let last = dice.pick(states);
    let observations = vec![Observation::Shared { record: "a".into(), values: values(last) }];
    (History { attempts, observations }, last.to_owned())
}

/// Whether some order of the operations explains the history and the final state `last`. Each value is one letter, and
/// a state is the record's values in sorted order, such as `"ac"`.
fn is_explained(history: &History, last: &str) -> bool {
    let step = |state: &String, attempt: &Attempt| {
        let Operation::Shared { step, .. } = &attempt.op else { return None };
        match (step, &attempt.reply) {
            (Step::Read, Some(Reply::Values { values })) => Some(values.concat()).filter(|found| found == state),
            (Step::Append { value }, _) => {
                Some("abc".matches(|letter| state.contains(letter) || value.contains(letter)).collect())
            }
            (Step::Replace { previous, .. }, _) if previous != state => None,
            _ => Some(step.value().cloned().unwrap_or_default()),
        }
    };
    Model { step: &step, is_final: &|state| state == last }.explains(history)
}

#[test]
fn a_shared_record_has_anomalies_exactly_if_no_order_explains_it() {
    compare(|dice| {
        let reads = dice.below(4);
        let (history, last) = random(dice, reads);
        let is_correct = is_explained(&history, &last);
        let report = check(&dice.with_other_clocks(&history), Consistency::Linearizable);
        agree(is_correct, &report.not_linearizable.anomalies, &history);
        agree(is_correct, &report.anomalies(), &history)
    });
}
