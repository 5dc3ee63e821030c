//! Tests of the eviction, drain and steady-state checks.

use super::*;
use gauntlet_findings::Outcome;
use gauntlet_findings::finding::{Finding, TimedOut};
use gauntlet_recording::check::Subject;

fn check(name: &'static str) -> Check {
    Check::new("drain.quorum", name, "p").about(Subject::workload("nats"))
}

fn evictions(granted: &[u64], refused: bool, limit: u32) -> Evictions {
    let one = |n: usize, at_us: u64, refused| Eviction { at_us, pod: format!("nats-{n}"), refused };
    let mut requested: Vec<Eviction> = granted.iter().enumerate().map(|(n, at)| one(n, *at, None)).collect();
    if refused {
        requested.push(one(granted.len(), 9_000_000, Some("pdb".to_owned())));
    }
    Evictions { check: check("evictions"), replicas: 3, limit, requested, other_pods: vec![], not_back: None }
}

fn named_outcomes(evictions: &Evictions) -> Vec<(String, Outcome)> {
    evictions.check().into_iter().map(|result| (result.check.id.name().to_owned(), result.outcome)).collect()
}

fn moments(results: &[CheckResult]) -> Vec<Option<u64>> {
    results.iter().map(|result| result.moment.as_ref().map(|moment| moment.at_ms)).collect()
}

#[test]
fn both_a_grant_and_a_refusal_must_be_seen() {
    use Outcome::{Failed, Inconclusive, Passed};
    let two: &[u64] = &[1_000_000, 1_400_000];
    for (granted, refused, limit, expected) in [
        (&two[..1], true, 1, [Passed, Passed]),
        (two, false, 1, [Failed, Failed]),
        (&[], true, 1, [Failed, Passed]),
        (&two[..1], true, 2, [Passed, Passed]),
        (&two[..1], false, 1, [Passed, Inconclusive]),
        (&[], false, 1, [Inconclusive, Inconclusive]),
    ] {
        let results = evictions(granted, refused, limit).check();
        let outcomes: Vec<Outcome> = results.iter().map(|result| result.outcome).collect();
        assert_eq!(outcomes[..2], expected, "{granted:?} {refused} {limit}");
        assert_eq!(outcomes[2], Passed);
    }
}

#[test]
fn no_refusal_is_expected_if_all_pods_may_be_evicted() {
    let outcomes = |granted: &[u64], replicas| named_outcomes(&Evictions { replicas, ..evictions(granted, false, 1) });
    let passed = |name: &str| (name.to_owned(), Outcome::Passed);
    assert_eq!(outcomes(&[1_000_000], 1), [passed(EVICTION_GRANTED.name), passed(EVICTED_PODS_RETURN.name)]);
    assert_eq!(outcomes(&[1_000_000], 2)[1], (EVICTION_REFUSED.name.to_owned(), Outcome::Inconclusive));
}

#[test]
fn no_grant_is_expected_if_no_pod_may_be_evicted() {
    let outcomes = |granted: &[u64], refused| named_outcomes(&evictions(granted, refused, 0));
    let seen = |name: &str, outcome| (name.to_owned(), outcome);
    let back = || seen(EVICTED_PODS_RETURN.name, Outcome::Passed);
    assert_eq!(outcomes(&[], true), [seen(EVICTION_REFUSED.name, Outcome::Passed), back()]);
    let too_many = [EVICTION_GRANTED.name, EVICTION_REFUSED.name].map(|name| seen(name, Outcome::Failed));
    assert_eq!(outcomes(&[1_000_000], false), [&too_many[..], &[back()]].concat());
}

#[test]
fn excess_eviction_records_its_time() {
    let results = evictions(&[1_000_000, 1_400_000], false, 1).check();
    assert_eq!(results[0].failure().unwrap(), "2 of 3 pods of nats were evicted within 0.4 s; its PDB allows 1");
    assert_eq!(moments(&results), [Some(1_400), Some(1_400), None]);
}

#[test]
fn unrecovered_pods_are_reported_at_the_deadline() {
    let timed_out = Finding::from(TimedOut { after_us: 5, limit_us: None, last_seen: Some("2/3 ready".into()) });
    let late = Late { at_us: 7_000_000, after_us: 5, last_seen: "2/3 ready".into() };
    let results = Evictions { not_back: Some(late), ..evictions(&[1_000_000], true, 1) }.check();
    assert_eq!((results[2].outcome, &results[2].finding), (Outcome::Failed, &timed_out));
    assert_eq!(moments(&results)[2], Some(7_000));
}

fn quorum(seen: &[(u64, u32, &str)]) -> Quorum {
    let members = |(at_us, ready, leaving): &(u64, u32, &str)| Members {
        at_us: *at_us,
        ready: *ready,
        leaving: leaving.split_whitespace().map(str::to_owned).collect(),
    };
    let began = |at_us, node: &str| DrainStart { at_us, what: Situation::NodeDrained(node.into()) };
    Quorum {
        check: check("quorum-kept"),
        members: 3,
        quorum: 2,
        disruptions: vec![began(0, "n1"), began(1_000_000, "n2")],
        seen: seen.iter().map(members).collect(),
    }
}

#[test]
fn quorum_is_judged_only_at_evictions() {
    for (seen, outcome) in [
        (&[(0, 3, ""), (5, 2, "n-0")][..], Outcome::Passed),
        // A member failed later, without an eviction.
        (&[(0, 3, ""), (5, 2, "n-0"), (9, 1, "")], Outcome::Passed),
        (&[(0, 3, ""), (5, 2, "n-0"), (9, 1, "n-1")], Outcome::Failed),
        (&[(0, 2, ""), (5, 1, "n-0")], Outcome::Failed),
        (&[(0, 3, ""), (5, 2, "")], Outcome::Inconclusive),
    ] {
        assert_eq!(quorum(seen).check().outcome, outcome, "{seen:?}");
    }
}

#[test]
fn lost_quorum_records_eviction_time_and_disruption() {
    let result = quorum(&[(0, 3, ""), (2_000_000, 2, "n-0"), (13_300_000, 1, "n-1"), (20_000_000, 0, "")]).check();
    let expected = "12.3 s into the drain of n2 only 1 of 3 nats was ready; 2 are a quorum";
    assert_eq!(result.failure().unwrap(), expected);
    assert_eq!(result.moment.unwrap().at_ms, 13_300);
    assert_eq!(result.metrics[0].value, 0.0);
}

#[test]
fn unfinished_drain_is_reported_at_the_deadline() {
    let drain = |result| Drain {
        check: check("drain-completes"),
        limit_us: 120_000_000,
        from_us: 1_000_000,
        to_us: 121_000_000,
        result,
    };
    let result = drain(DrainResult::NotEmpty { left: "pod a".into() }).check();
    assert_eq!((result.outcome, result.moment.unwrap().at_ms), (Outcome::Failed, 121_000));
    assert_eq!(drain(DrainResult::Empty { evicted: 0, refusals: 0 }).check().metrics, []);
    let result = drain(DrainResult::Empty { evicted: 3, refusals: 1 }).check();
    assert_eq!(result.finding, Finding::from(NodeEmptied { evicted: 3, refusals: 1 }));
    assert_eq!((result.metrics[0].value, result.metrics[0].limit), (120.0, Some(120.0)));
}

#[test]
fn a_steady_state_that_is_not_reached_has_its_deadline() {
    let steady = |seen: &[(u64, &str)]| SteadyState {
        check: check("steady-state"),
        from_us: 1_000_000,
        limit_us: 120_000_000,
        seen: seen.iter().map(|(at_us, what)| UnmetCondition { at_us: *at_us, what: (*what).to_owned() }).collect(),
    };
    assert_eq!(steady(&[(2_000_000, "db 2/3 ready"), (9_000_000, "")]).check().outcome, Outcome::Passed);
    let result = steady(&[(2_000_000, "db 2/3 ready")]).check();
    assert_eq!((result.outcome, result.moment.unwrap().at_ms), (Outcome::Failed, 121_000));
    assert_eq!(steady(&[]).check().outcome, Outcome::Failed);
}
