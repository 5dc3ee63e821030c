//! Tests each anomaly of a shared record, and the correct histories that resemble the anomaly.

use super::AnomalyKind::{Lost, LostUpdate, NotLinearizable, Phantom, StaleRead, Undeleted};
use super::*;
use crate::checkers::testing::attempt;
use crate::checkers::{Anomalies, sentences};
use crate::history::{Attempt, Observation, Operation, Outcome, Reply};

/// Splits a string into values of one letter each.
fn values(letters: &str) -> Vec<String> {
    letters.chars().map(String::from).collect()
}

/// Parses an operation that is written as `verb:values`. A change ends in `?` if its outcome is unknown, in `!` after a
/// conflict and in `-` after a 404.
fn operation(word: &str, begin_us: u64) -> Attempt {
    let (verb, letters) = word.trim_end_matches(['?', '!', '-']).split_once(':').unwrap();
    let value = letters.to_owned();
    let step = match verb {
        "create" => Step::Create { value },
        "set" => Step::Overwrite { value },
        "add" => Step::Append { value },
        "swap" => Step::Replace { previous: "a".into(), value },
        "delete" => Step::Delete,
        _ => Step::Read,
    };
    let reply = match word.chars().last() {
        _ if step == Step::Read => Some(Reply::Values { values: values(letters) }),
        Some('?') => None,
        Some('!') => Some(Reply::Conflict),
        Some('-') => Some(Reply::Gone),
        _ => Some(Reply::Committed),
    };
    let outcome = if reply.is_some() { Outcome::Ok } else { Outcome::Unknown };
    attempt(Operation::Shared { record: "a".into(), step }, begin_us, Some(begin_us + 50_000), outcome, reply)
}

/// Builds the history of a record that is created with the value `a` and ends with the values `last`. Commas separate
/// the `stages`, which run one after another. The operations within a stage are concurrent.
fn history(stages: &str, last: &str) -> History {
    let stages = std::iter::once("create:a").chain(stages.split(", ")).zip(0..);
    let attempts = stages.flat_map(|(stage, at)| stage.split(' ').map(move |word| operation(word, at * 100_000)));
    let last = Observation::Shared { record: "a".into(), values: values(last) };
    History { attempts: attempts.collect(), observations: vec![last] }
}

fn kinds(history: &History, consistency: Consistency) -> Vec<AnomalyKind> {
    check(history, consistency).anomalies().iter().map(Anomaly::kind).collect()
}

#[test]
fn each_anomaly_has_its_name_and_a_delay_explains_only_what_the_final_state_mends() {
    for (stages, last, current, eventual) in [
        ("set:b set:c read:a, read:b", "b", None, None),
        ("set:b set:c", "c", None, None),
        ("set:b?, read:a", "b", None, None),
        ("set:b, read:a", "b", Some(StaleRead), None),
        ("set:b, read:", "b", Some(StaleRead), None),
        ("set:b", "a", Some(StaleRead), Some(StaleRead)),
        ("set:b", "", Some(Lost), Some(Lost)),
        ("set:b, read:x", "b", Some(Phantom), Some(Phantom)),
        ("add:b add:c add:d?", "acb", None, None),
        ("add:b add:c, read:ab", "abc", Some(StaleRead), None),
        ("add:b add:c", "ac", Some(LostUpdate), Some(LostUpdate)),
        ("add:b delete:?", "a", Some(LostUpdate), Some(LostUpdate)),
        ("swap:b swap:c! swap:d?", "b", None, None),
        ("swap:b swap:c", "c", Some(LostUpdate), Some(LostUpdate)),
        ("swap:b swap:c?", "c", Some(LostUpdate), Some(LostUpdate)),
        ("swap:b swap:c!", "c", Some(Phantom), Some(Phantom)),
        ("set:b- delete: read:b, read:", "", None, None),
        ("set:b delete:", "b", None, None),
        ("add:b delete:", "b", None, None),
        ("delete:?, read:a", "", None, None),
        ("add:b delete:", "ab", Some(Undeleted), Some(Undeleted)),
        ("swap:b delete: read:b", "", None, None),
        ("swap:b delete:?", "b", None, None),
        ("swap:b delete:", "b", Some(Undeleted), Some(Undeleted)),
        ("swap:b? delete:, read:b", "", Some(Undeleted), None),
        ("delete:, read:", "a", Some(Undeleted), Some(Undeleted)),
        ("delete:, read:a", "", Some(Undeleted), None),
    ] {
        let found =
            [Consistency::Current, Consistency::Eventual].map(|consistency| kinds(&history(stages, last), consistency));
        assert_eq!(found, [current, eventual].map(Vec::from_iter), "{stages}; {last}");
    }
}

#[test]
fn a_violation_of_linearizability_is_shown_without_the_reads_that_add_nothing() {
    let history = history("read:a, set:b?, read:b, read:b, read:a, read:a", "b");
    assert_eq!(kinds(&history, Consistency::Current), []);
    assert_eq!(kinds(&history, Consistency::Linearizable), [NotLinearizable]);
    let text = sentences::examples(&Anomalies::new(&check(&history, Consistency::Linearizable).anomalies()));
    let end = "with b (from 200 ms, outcome unknown), read b (from 300 ms to 350 ms), read a (from 500 ms to 550 ms)";
    assert!(text.ends_with(end) && text.matches("read").count() == 2, "{text}");
}

#[test]
fn a_record_is_unsettled_until_its_final_state_has_every_change() {
    assert_eq!(["a", "b"].map(|last| unsettled(&history("set:b", last)).len()), [1, 0]);
    let unread = History { observations: vec![], ..history("set:b", "b") };
    assert!(!unsettled(&unread)[0].is_read);
    assert_eq!(check(&unread, Consistency::Current).insufficient, [Shortfall::NotReadBack { count: 1 }]);
}

#[test]
fn a_window_tolerates_its_own_changes_and_reads_and_no_others() {
    // The creation is stage 0.
    for (stages, last, tolerated_stage, expected) in [
        ("set:b, read:a", "a", 1, None),
        ("delete:, read:", "a", 1, None),
        ("set:b", "", 0, None),
        ("set:b, read:a", "b", 2, None),
        ("set:b", "", 1, Some(Lost)),
        ("set:b", "x", 1, Some(Phantom)),
        ("set:b, read:b, read:a", "b", 2, Some(StaleRead)),
        ("delete:, read:", "a", 2, Some(Undeleted)),
    ] {
        let history = history(stages, last);
        let at_us = history.attempts[tolerated_stage].ended_us();
        let report = check_outside(&history, Consistency::Current, &[TimeWindow { from_us: at_us, to_us: at_us }]);
        assert_eq!(report.anomalies().first().map(Anomaly::kind), expected, "{stages}; {last}");
    }
}
