//! Tests each condition on short sequences of samples: when the condition is met, and what the results are if the wait
//! ends.

use super::*;
use gauntlet_findings::Outcome::{self, Failed, Inconclusive, Passed, Warning};
use gauntlet_recording::status::{Agreement, Confirmation, Group, Health, Holds, Member, Position, Role, Sentinel};

const SECOND_US: u64 = 1_000_000;

/// Builds the status of a store with the members `a`, `b` and so on, from one word for each member. The word's letter
/// is `P` for a primary, `r` for a replica in sync, `l` for a lagging one, `d` for a detached one and `s` for one that
/// does not respond. A number after the letter is the member's position.
fn store(words: &str) -> Status {
    let member = |(word, pod): (&str, char)| {
        let (role, health) = match &word[..1] {
            "P" => (Role::Primary, Health::InSync),
            "r" => (Role::Replica, Health::InSync),
            "l" => (Role::Replica, Health::Lagging),
            "d" => (Role::Replica, Health::Detached("no link".to_owned())),
            _ => (Role::Replica, Health::Silent("it is down".to_owned())),
        };
        let position = word[1..].parse().ok().map(|offset| Position { log: "log".to_owned(), offset });
        Member { pod: pod.to_string(), role, health, position, started: None }
    };
    let members = words.split_whitespace().zip('a'..).map(member).collect();
    Status { groups: vec![Group::of_everything(members)], ..Status::default() }
}

/// Decides the condition from one sample for each status. Samples are four seconds apart, each takes one second, and
/// the time limit is ten seconds.
fn decide(condition: Condition, statuses: impl IntoIterator<Item = Status>) -> Decision {
    let sample = |(status, number): (Status, u64)| Sample {
        asked_us: number * 4 * SECOND_US,
        answered_us: (number * 4 + 1) * SECOND_US,
        status,
    };
    let samples = statuses.into_iter().zip(0..).map(sample).collect();
    StatusCheck { check: Check::new("s", "own", "p"), condition, from_us: 0, limit_us: 10 * SECOND_US, samples }
        .decide()
}

fn outcomes(decision: &Decision) -> Vec<(&str, Outcome)> {
    decision.results.iter().map(|result| (result.check.id.name(), result.outcome)).collect()
}

/// Each row has the samples, separated by `|`, and the expected outcome of the condition's main check.
fn assert_outcomes(condition: &Condition, rows: &[(&str, Outcome)]) {
    for (samples, expected) in rows {
        let decision = decide(condition.clone(), samples.split('|').map(store));
        assert_eq!(outcomes(&decision), [("own", *expected)], "{samples}");
    }
}

#[test]
fn replicas_must_follow_one_primary() {
    assert_outcomes(
        &Condition::Replicating,
        &[("P r d", Failed), ("s P d", Failed), ("r r r", Failed), ("P r s", Inconclusive)],
    );
    assert_eq!(decide(Condition::Replicating, [store("r P r")]), Decision::met([]));
    assert_eq!(outcomes(&decide(Condition::Replicating, [store("s P P")])), [("one-primary", Failed)]);
    let mut promised = store("P r");
    promised.groups[0].size = 3;
    assert_eq!(outcomes(&decide(Condition::Replicating, [promised])), [("replicas-per-primary", Failed)]);
}

#[test]
fn a_replica_must_reach_the_position_that_its_primary_had_before() {
    let rows = [("P5 r3|P9 r5", Passed), ("P5 r3|P9 r4", Failed), ("P5 r5", Inconclusive), ("P5 r|P9 r", Inconclusive)];
    assert_outcomes(&Condition::WritesArrive, &rows);
    let mut restarted = store("P9 r9");
    restarted.groups[0].members[1].position = Some(Position { log: "another".to_owned(), offset: 9 });
    assert_eq!(outcomes(&decide(Condition::WritesArrive, [store("P5 r5"), restarted])), [("own", Failed)]);
}

#[test]
fn a_member_that_has_caught_up_may_lack_writes_in_flight() {
    let rows = [
        ("P r r", Passed),
        ("P r r|P r l|P r l", Passed),
        ("P r l|P r l", Failed),
        ("P r r|P r d|P r l", Failed),
        ("P r s", Failed),
        ("r r r", Failed),
        // The replica advances, but still falls behind.
        ("P20 r20 r4|P31 r30 r19", Failed),
        ("P42 r41 r25|P53 r52 r51", Passed),
    ];
    assert_outcomes(&Condition::CaughtUp, &rows);
    assert_outcomes(&Condition::MembersAgree, &rows);
}

#[test]
fn a_stream_that_is_not_healthy_before_a_fault_is_no_failure() {
    let mut status = store("P r d");
    status.groups[0].holds = Holds::Stream("ORDERS".to_owned());
    assert_eq!(outcomes(&decide(Condition::MembersAgree, [status])), [("own", Inconclusive)]);
}

#[test]
fn a_store_must_have_had_its_copies_at_some_time() {
    let condition = Condition::Copies([("the data".to_owned(), 3)].into());
    assert_outcomes(
        &condition,
        &[("P r l", Passed), ("P r r|P r d", Passed), ("P P r", Failed), ("P r s|P d r", Failed)],
    );
}

#[test]
fn a_takeover_is_late_only_if_a_sample_after_the_limit_lacks_it() {
    let condition = Condition::Takeover { groups: vec!["the data".to_owned()], lost: vec!["a".to_owned()] };
    let rows = [
        ("s d|s P", Passed),
        ("s d|s d|s d|s P", Passed),
        ("s d|s d|s d|s d|s P", Failed),
        ("s d|s d|s d|s d", Failed),
        ("P d", Failed),
        ("s s", Inconclusive),
        // All members were lost.
        ("s", Failed),
    ];
    assert_outcomes(&condition, &rows);
}

#[test]
fn the_slots_of_a_lost_primary_that_still_counts_as_working_are_not_served() {
    for (elected, agree, expected) in
        [(Some("b"), 3, Passed), (Some("a"), 3, Failed), (None, 3, Failed), (Some("b"), 1, Failed)]
    {
        let mut status = Status { slots: Some(Agreement { agree, of: 3 }), ..store("s P") };
        status.groups[0].holds = Holds::Shard { elected: elected.map(str::to_owned), hosts: vec![] };
        let condition = Condition::SlotsServed { lost: vec!["a".to_owned()], obstacle: None };
        assert_eq!(outcomes(&decide(condition, [status])), [("own", expected)], "{elected:?} {agree}");
    }
}

#[test]
fn the_old_primary_has_rejoined_only_as_a_replica_in_sync() {
    assert_outcomes(
        &Condition::Rejoined("b".to_owned()),
        &[("P r", Passed), ("P P", Failed), ("P d", Failed), ("P", Failed)],
    );
}

#[test]
fn two_primaries_must_end_unless_they_certainly_overlapped() {
    let condition = Condition::OnePrimary { throughout: true };
    assert_outcomes(&condition, &[("P P|r P", Passed), ("P P", Failed), ("s s", Inconclusive)]);
    // A server that reports its start time is assumed to stay a primary until it restarts.
    let started = |words: &str, start_of_first: &str| {
        let mut status = store(words);
        status.groups[0].members[0].started = Some(start_of_first.to_owned());
        status.groups[0].members[1].started = Some("1".to_owned());
        status
    };
    for (samples, expected) in [
        ([("P P", "1"), ("P P", "1"), ("r P", "2")], Failed),
        ([("P r", "1"), ("P P", "1"), ("r P", "2")], Passed),
        ([("P P", "1"), ("P P", "2"), ("r P", "3")], Passed),
    ] {
        let decision = decide(condition.clone(), samples.map(|(words, start)| started(words, start)));
        assert_eq!(outcomes(&decision), [("own", expected)], "{samples:?}");
    }
    assert_outcomes(&Condition::NoSecondPrimary, &[("P P", Warning)]);
}

#[test]
fn a_quorum_of_sentinels_must_outlast_the_pod_of_the_primary() {
    for (needed, pods, expected) in
        [(Some(2), "abc", Passed), (Some(3), "abc", Failed), (Some(3), "xyz", Warning), (None, "abc", Inconclusive)]
    {
        let problem = needed.is_none().then(|| "it does not answer".to_owned());
        let sentinel =
            |pod: char| Sentinel { pod: pod.into(), needed, problem: problem.clone(), ..Sentinel::default() };
        let status = Status { sentinels: pods.chars().map(sentinel).collect(), ..store("P r r") };
        assert_eq!(outcomes(&decide(Condition::SentinelsToSpare, [status])), [("own", expected)], "{needed:?} {pods}");
    }
}

#[test]
fn commits_must_wait_for_a_replica() {
    for (replicas, are_awaited, expected) in [(1, true, Passed), (0, true, Failed), (1, false, Failed)] {
        let mut status = store("P r");
        status.settings.confirmation = Some(Confirmation { replicas, are_awaited });
        assert_eq!(outcomes(&decide(Condition::CommitsConfirmed, [status])), [("own", expected)]);
    }
}

#[test]
fn one_server_with_another_value_breaks_the_promise() {
    for (values, expected) in [(&["5s", "5000ms"][..], Passed), (&["5s", "10s"], Failed), (&["5s"], Inconclusive)] {
        let mut status = store("P r");
        let by_pod = ["a", "b"].iter().zip(values).map(|(pod, value)| ((*pod).to_owned(), (*value).to_owned()));
        status.settings.values.insert("timeout".to_owned(), by_pod.collect());
        let check = Check::new("s", "own", "p");
        let promised = PromisedValue { check, name: "timeout".to_owned(), expected: "5s".to_owned(), stricter: None };
        assert_eq!(outcomes(&decide(Condition::Values(vec![promised]), [status])), [("own", expected)], "{values:?}");
    }
}

#[test]
fn a_promised_stream_needs_its_replicas_and_another_small_one_is_a_warning() {
    for (promised, size, expected) in [("S", 3, Passed), ("S", 1, Failed), ("T", 3, Passed), ("T", 1, Warning)] {
        let own = Group { holds: Holds::TestStream, size: 3, ..Group::default() };
        let stream = Group { holds: Holds::Stream("S".to_owned()), size, ..Group::default() };
        let condition = Condition::StreamReplicas { promised: vec![promised.to_owned()], warns: true };
        let status = Status { groups: vec![own, stream], ..Status::default() };
        assert_eq!(outcomes(&decide(condition, [status])), [("own", expected)], "{promised} {size}");
    }
}
