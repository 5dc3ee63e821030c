//! Tests of check inputs and their results. Anomaly detection is tested with the checkers.

use super::disruption::{
    Drain, DrainResult, DrainStart, Eviction, Evictions, Late, Members, Quorum, SteadyState, UnmetCondition,
};
use super::input::*;
use super::*;
use crate::findings::{FailedRequests, HistoryChecked, Losses, PublishOutcomes, StaleAddress, Unavailable};
use gauntlet_findings::Outcome;
use gauntlet_findings::finding::Finding;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::checkers::dns::PodAddress;
use gauntlet_histories::checkers::testing::{
    attempt, history, job, message, publish, set, set_wait, stream, submit, value,
};
use gauntlet_histories::history::{
    Attempt, Dump, History, Observation, Operation, OperationGroup, Outcome as OperationOutcome, Reply,
};
use gauntlet_model::Situation;
use gauntlet_model::contract::network::{Expected, Protocol};
use gauntlet_recording::check::{Check, Subject};
use gauntlet_recording::dataset::Compared;
use gauntlet_recording::dataset::keys::{Key, KeysDump};
use gauntlet_recording::dataset::streams::{Consumer as KeptConsumer, Message, Stream, StreamsDump};
use gauntlet_recording::matrix::ProbeResult;
use gauntlet_recording::matrix::judge::{ControlProbes, Enforcement, Probed};
use gauntlet_recording::matrix::probes::{MatrixProbes, ProbedCell};
use std::collections::BTreeMap;

fn check(name: &'static str) -> Check {
    Check::new("redis.failover", name, "p").about(Subject::client("redis")).when(Situation::PodDown("r-1".into()))
}

fn writes() -> Writes {
    Writes {
        check: check("writes"),
        client: "redis".to_owned(),
        has_replicas: true,
        allowance: Allowance { plain_percent: 1.0, replicated: 0 },
        allowance_windows: vec![TimeWindow { from_us: 0, to_us: u64::MAX }],
        tolerated: vec![],
    }
}

/// Thirty plain and thirty replicated writes; the keys in `missing` are absent from the final dump.
fn written(missing: &[&str]) -> History {
    confirmed_by(1, missing)
}

/// As [`written`], with the number of replicas that answer each `WAIT 1`.
fn confirmed_by(replicas: u32, missing: &[&str]) -> History {
    let plain = (0..30_u64).map(|n| (format!("p{n}"), set(&format!("p{n}"), "v", n * 10, OperationOutcome::Ok)));
    let waited = (0..30_u64).map(|n| (format!("w{n}"), set_wait(&format!("w{n}"), "v", n * 10 + 5, replicas)));
    let (keys, attempts): (Vec<String>, Vec<_>) = plain.chain(waited).unzip();
    let read = |key: &String| value(key, (!missing.contains(&key.as_str())).then_some("v"));
    history(attempts, keys.iter().map(read).collect(), Dump::Values)
}

fn outcomes(checked: &Checked) -> Vec<Outcome> {
    checked.results.iter().map(|result| result.outcome).collect()
}

#[test]
fn a_lost_write_fails_with_its_moment() {
    let clean = written(&[]);
    let checked = writes().judge(&|_| Some(&clean));
    assert_eq!(outcomes(&checked), [Outcome::Passed; 3]);
    let lossy = written(&["w3"]);
    let lost = writes().judge(&|_| Some(&lossy)).results.remove(0);
    assert_eq!(
        (lost.outcome, lost.check.id.to_string().as_str()),
        (Outcome::Failed, "redis.failover/replicated-writes")
    );
    assert!(matches!(lost.finding.read(), Some(Losses { lost: 1, acknowledged: 30, .. })), "{lost:?}");
    assert_eq!(lost.metrics[0].value, 1.0);
    assert_eq!(lost.moment.unwrap().client.as_deref(), Some("redis"));
}

#[test]
fn without_a_history_the_outcome_is_inconclusive() {
    let none: HistoryOf<'_, '_> = &|_| None;
    for checked in [writes().judge(none), jobs().judge(none), refusals().judge(none), unavailability(None).judge(none)]
    {
        assert!(!checked.results.is_empty());
        assert!(outcomes(&checked).iter().all(|outcome| *outcome == Outcome::Inconclusive), "{checked:?}");
    }
}

fn jobs() -> Jobs {
    let faults = Some(vec![TimeWindow { from_us: 1, to_us: 2 }]);
    Jobs { check: check("jobs"), client: "jobs".into(), faults }
}

/// A history of thirty accepted jobs. `first` gives the final states of the first few, and each of the others succeeded
/// once.
fn submitted(first: &[Observation]) -> History {
    let ids = || (0..30_u64).map(|n| (n.to_string(), n * 10));
    let attempts = ids().map(|(id, at)| submit(&id, &id, at, OperationOutcome::Ok)).collect();
    let others = ids().skip(first.len()).map(|(id, _)| job(&id, Some("SUCCEEDED"), true, 1));
    history(attempts, first.iter().cloned().chain(others).collect(), Dump::Jobs)
}

#[test]
fn lost_and_duplicated_jobs_are_judged_separately() {
    use Outcome::{Failed, Inconclusive, Passed};
    let gone = |id: &str| job(id, None, false, 0);
    let twice = |id: &str| job(id, Some("SUCCEEDED"), true, 2);
    for (first, expected) in [
        (vec![], [Passed, Passed]),
        (vec![gone("0")], [Failed, Passed]),
        (vec![job("0", Some("PENDING"), false, 0)], [Failed, Passed]),
        (vec![twice("0")], [Passed, Failed]),
        (vec![gone("0"), twice("1")], [Failed, Failed]),
        ((0..30_u64).map(|n| gone(&n.to_string())).collect(), [Failed, Inconclusive]),
    ] {
        let history = submitted(&first);
        let checked = jobs().judge(&|_| Some(&history));
        let names: Vec<&str> = checked.results.iter().map(|result| result.check.id.name()).collect();
        assert_eq!(names, ["no-job-lost", "no-job-duplicated"]);
        assert_eq!(outcomes(&checked), expected, "{first:?}");
    }
}

fn shard(name: &str) -> OperationGroup {
    OperationGroup::Shard(name.into())
}

fn unavailability(groups: Option<Vec<OperationGroup>>) -> Unavailability {
    Unavailability {
        tolerated: vec![],
        pods: vec![],
        depends_on: vec![],
        check: check("served"),
        client: "redis".into(),
        proxy: None,
        groups,
        window: TimeWindow { from_us: 0, to_us: 5_000_000 },
        limit_us: 1_000_000,
        metric: Some("failover-time".into()),
    }
}

/// A write every 100 ms; all writes fail for 2.5 s.
fn interrupted() -> History {
    let outcome = |n: u64| if (10..35).contains(&n) { OperationOutcome::Failed } else { OperationOutcome::Ok };
    let mut attempts: Vec<Attempt> = (0..60_u64).map(|n| set("k", "v", n * 100_000, outcome(n))).collect();
    attempts.iter_mut().for_each(|attempt| attempt.group = Some(shard("a")));
    history(attempts, vec![], Dump::Values)
}

fn failed_attempts(history: &mut History) -> impl Iterator<Item = &mut Attempt> {
    history.attempts.iter_mut().filter(|attempt| !attempt.is_ok())
}

fn outage(us: u64) -> Finding {
    Unavailable { client: "redis".into(), group: Some(shard("a")), us, limit_us: 1_000_000 }.into()
}

#[test]
fn an_idle_client_proves_no_outage_and_erases_none() {
    for (idle, expected) in [(8..40, Outcome::Inconclusive), (25..59, Outcome::Failed), (36..60, Outcome::Failed)] {
        let mut history = interrupted();
        history.attempts.drain(idle.clone());
        history.attempts.push(Attempt { group: Some(shard("a")), ..set("k", "v", 9_000_000, OperationOutcome::Ok) });
        assert_eq!(outcomes(&unavailability(None).judge(&|_| Some(&history))), [expected], "{idle:?}");
    }
}

#[test]
fn an_outage_and_too_many_failures_show_a_request_with_its_response() {
    let mut history = interrupted();
    failed_attempts(&mut history).for_each(|attempt| attempt.error = Some("READONLY".into()));
    for mut checked in [unavailability(None).judge(&|_| Some(&history)), failures(1.0).judge(&|_| Some(&history))] {
        let finding = checked.results.remove(0).finding;
        assert!(finding.message.ends_with("\n    for example: write k: READONLY"), "{finding}");
    }
}

#[test]
fn unavailability_breaks_when_it_exceeds_the_limit() {
    let history = interrupted();
    let result = unavailability(Some(vec![shard("a")])).judge(&|_| Some(&history)).results.remove(0);
    assert_eq!(result.outcome, Outcome::Failed);
    assert_eq!(result.finding, outage(2_600_000));
    assert_eq!((result.metrics[0].id.as_str(), result.metrics[0].value), ("failover-time", 2.6));
    assert_eq!(result.moment.unwrap().at_ms, 1900);
    let other = unavailability(Some(vec![shard("b")])).judge(&|_| Some(&history));
    assert_eq!((outcomes(&other), other.results[0].metrics.len()), (vec![Outcome::Inconclusive], 0));
}

#[test]
fn the_unavailability_of_a_client_of_a_proxy_names_the_proxy() {
    let history = interrupted();
    let input = Unavailability { proxy: Some("front".into()), ..unavailability(Some(vec![shard("a")])) };
    let expected = Unavailable { client: "front".into(), group: None, us: 2_600_000, limit_us: 1_000_000 };
    assert_eq!(input.judge(&|_| Some(&history)).results.remove(0).finding, Finding::from(expected));
}

/// Returns the finding for the client `redis`, when the pod `r-1` is ready at a new address from `back_us` on. At 3.4
/// s, a DNS lookup by the client named `looked_up` still returned the old address.
fn finding_with_stale_dns(mut history: History, back_us: u64, looked_up: &str, depends_on: &[&str]) -> Finding {
    let name = "r-1.redis".to_owned();
    let addresses = vec!["10.0.0.1".to_owned()];
    let mut other = History::default();
    let observations = if looked_up == "redis" { &mut history.observations } else { &mut other.observations };
    observations.push(Observation::Lookup { name, addresses, at_us: 3_400_000 });
    let input = unavailability(None);
    let pods = vec![PodAddress { pod: "r-1".into(), address: Some("10.0.0.2".into()), since_us: back_us }];
    let depends_on = depends_on.iter().map(|client| (*client).to_owned()).collect();
    let input = Unavailability { pods, depends_on, ..input };
    let result = input.check(|client| Some(if client == "redis" { &history } else { &other }));
    assert_eq!(result.outcome, Outcome::Failed);
    result.finding
}

#[test]
fn stale_dns_is_blamed_only_if_it_explains_the_excess() {
    for (back_us, looked_up, depends_on, is_cause) in [
        (1_500_000, "redis", &[][..], true),
        (3_000_000, "redis", &[], false),
        (1_500_000, "store", &["store"], true),
        (1_500_000, "store", &[], false),
    ] {
        let finding = finding_with_stale_dns(interrupted(), back_us, looked_up, depends_on);
        assert_eq!(finding.is::<StaleAddress>(), is_cause, "{finding:?}");
    }
}

#[test]
fn stale_dns_does_not_hide_a_shorter_gap_with_another_cause() {
    let mut history = interrupted();
    history.attempts[38..50].iter_mut().for_each(|attempt| attempt.outcome = OperationOutcome::Failed);
    assert_eq!(finding_with_stale_dns(history, 1_500_000, "redis", &[]), outage(1_300_000));
}

fn interruptions(limit: u64) -> Interruptions {
    let window = TimeWindow { from_us: 0, to_us: 4_950_000 };
    Interruptions { check: check("interrupted"), client: "jobs".into(), window, limit }
}

#[test]
fn interrupted_requests_are_limited_independently_of_other_failures() {
    let mut history = interrupted();
    for attempt in &mut history.attempts[..2] {
        (attempt.outcome, attempt.reply) = (OperationOutcome::Unknown, Some(Reply::Interrupted));
    }
    let outcome = |limit| interruptions(limit).judge(&|_| Some(&history)).results[0].outcome;
    assert_eq!([outcome(1), outcome(2)], [Outcome::Failed, Outcome::Passed]);
}

fn failures(limit_percent: f64) -> Failures {
    Failures {
        check: check("few"),
        client: "services".into(),
        group: Some(shard("a")),
        tolerated: vec![],
        window: TimeWindow { from_us: 0, to_us: 4_950_000 },
        limit_percent,
    }
}

#[test]
fn one_failure_in_a_slow_stretch_is_judged_among_all_requests() {
    for (failed, expected) in [(100..101, Outcome::Passed), (100..102, Outcome::Failed)] {
        let outcome = |n: u64| if failed.contains(&n) { OperationOutcome::Failed } else { OperationOutcome::Ok };
        let attempt = |n: u64| Attempt { group: Some(shard("a")), ..set("k", "v", n * 200_000, outcome(n)) };
        let history = history((0..300).map(attempt).collect(), vec![], Dump::Values);
        let input = Failures { window: TimeWindow { from_us: 0, to_us: 60_000_000 }, ..failures(1.0) };
        assert_eq!(outcomes(&input.judge(&|_| Some(&history))), [expected], "{failed:?}");
    }
}

#[test]
fn short_bursts_do_not_outlast_endpoint_propagation() {
    for (times_ms, expected) in
        [(&[0, 300, 900][..], true), (&[0, 500, 4000, 4600], true), (&[0, 500, 1000, 1500, 2000], false)]
    {
        assert_eq!(
            load::are_short_bursts(&times_ms.iter().map(|ms| ms * 1000).collect::<Vec<u64>>()),
            expected,
            "{times_ms:?}"
        );
    }
}

#[test]
fn a_busy_machine_may_explain_failed_requests_unless_wrong_answers_alone_exceed_the_limit() {
    let wrong = Some(gauntlet_histories::history::Reply::WrongAnswer);
    for (reply, count, may_be_slowness) in [(wrong.clone(), 25, false), (wrong, 1, true), (None, 25, true)] {
        let mut history = interrupted();
        history.attempts[10..10 + count].iter_mut().for_each(|attempt| attempt.reply.clone_from(&reply));
        let share = failures(10.0).judge(&|_| Some(&history)).results.remove(0);
        let outage = unavailability(None).judge(&|_| Some(&history)).results.remove(0);
        for result in [share, outage] {
            let seen = (result.outcome, super::slowness::may_explain(&result));
            assert_eq!(seen, (Outcome::Failed, may_be_slowness), "{reply:?} {count} {:?}", result.finding);
        }
    }
}

#[test]
fn requests_may_fail_up_to_the_promised_share() {
    let history = interrupted();
    let share = |limit| failures(limit).judge(&|_| Some(&history)).results.remove(0);
    assert_eq!(share(50.0).outcome, Outcome::Passed);
    let failed_checks = share(49.0);
    assert_eq!(
        failed_checks.finding,
        Finding::from(FailedRequests { failed: 25, of: 50, limit_percent: 49.0, in_short_bursts: false })
    );
    assert_eq!((failed_checks.outcome, failed_checks.metrics[0].value), (Outcome::Failed, 50.0));
    // A request with an unknown outcome counts as failed, although the server may have executed it.
    let mut unanswered = interrupted();
    failed_attempts(&mut unanswered).for_each(|attempt| attempt.outcome = OperationOutcome::Unknown);
    assert_eq!(failures(49.0).judge(&|_| Some(&unanswered)).results[0].outcome, Outcome::Failed);
    // One failure in fifty exceeds 0.1%, but fifty requests are too few to judge that limit.
    let mut rarely = interrupted();
    failed_attempts(&mut rarely).skip(1).for_each(|attempt| attempt.outcome = OperationOutcome::Ok);
    let share = |limit| failures(limit).judge(&|_| Some(&rarely)).results.remove(0).outcome;
    assert_eq!([share(0.1), share(0.0), share(2.0)], [Outcome::Inconclusive, Outcome::Failed, Outcome::Passed]);
}

fn latency(limit_us: u64) -> Latency {
    let window = TimeWindow { from_us: 0, to_us: 4_950_000 };
    Latency {
        check: check("time"),
        client: "services".into(),
        group: Some(shard("a")),
        tolerated: vec![],
        window,
        limit_us,
    }
}

#[test]
fn p99_latency_must_be_within_the_limit() {
    let history = interrupted();
    let outcome = |limit| latency(limit).judge(&|_| Some(&history)).results.remove(0).outcome;
    assert_eq!([outcome(0), outcome(1_000_000)], [Outcome::Failed, Outcome::Passed]);
    // Requests that timed out count towards latency too.
    let mut given_up = interrupted();
    let failed = failed_attempts(&mut given_up);
    failed.filter_map(|attempt| attempt.completed.as_mut()).for_each(|end| end.mono_us += 3_000_000);
    assert_eq!(latency(1_000_000).judge(&|_| Some(&given_up)).results[0].outcome, Outcome::Failed);
}

#[test]
fn replicated_writes_are_not_checked_without_replicas() {
    let input = writes();
    let alone = Writes { has_replicas: false, ..input };
    let history = written(&[]);
    assert_eq!(outcomes(&alone.judge(&|_| Some(&history))), [Outcome::Passed, Outcome::Passed]);
}

#[test]
fn a_confirmed_write_counts_as_a_plain_one_if_replicated_writes_are_not_checked() {
    let input = Writes { has_replicas: false, ..writes() };
    let history = written(&["w3"]);
    let checked = input.judge(&|_| Some(&history));
    assert_eq!(outcomes(&checked), [Outcome::Failed, Outcome::Passed]);
    assert!(checked.results[0].finding.message.starts_with("1 of 60 lost"), "{}", checked.results[0].finding);
}

fn refusals() -> Refusals {
    Refusals {
        check: check("refusals"),
        client: "nats".into(),
        stream: "S".into(),
        window: TimeWindow { from_us: 100, to_us: 200 },
    }
}

#[test]
fn without_a_quorum_no_publish_is_acknowledged() {
    for (outcome, count, expected) in [
        (OperationOutcome::Failed, 6, [Outcome::Passed]),
        (OperationOutcome::Failed, 2, [Outcome::Inconclusive]),
        (OperationOutcome::Ok, 6, [Outcome::Failed]),
    ] {
        let attempts = (0..count).map(|n| publish(&format!("m{n}"), 110 + n * 10, outcome)).collect();
        let history = history(attempts, vec![], stream());
        assert_eq!(outcomes(&refusals().judge(&|_| Some(&history))), expected, "{outcome:?} {count}");
    }
}

#[test]
fn publishes_without_an_answer_are_unacknowledged_but_not_refused() {
    let outcome = |n: u64| if n < 2 { OperationOutcome::Failed } else { OperationOutcome::Unknown };
    let attempts = (0..6).map(|n| publish(&format!("m{n}"), 110 + n * 10, outcome(n))).collect();
    let history = history(attempts, vec![], stream());
    let checked = refusals().judge(&|_| Some(&history));
    assert_eq!(outcomes(&checked), [Outcome::Passed]);
    assert_eq!(
        checked.results[0].finding,
        Finding::from(PublishOutcomes { refused: 2, unanswered: 4, acknowledged: 0 })
    );
}

fn needs_quorum() -> NeedsQuorum {
    let client = "etcd".to_owned();
    let group = OperationGroup::Service("writes".into());
    let window = TimeWindow { from_us: 100, to_us: 200 };
    NeedsQuorum { check: check("writes-need-quorum"), client, group, window }
}

#[test]
fn without_a_quorum_no_request_may_succeed() {
    let put = |begin: u64, end: u64, outcome: OperationOutcome| {
        let op = Operation::Write { key: begin.to_string(), value: "v".into(), wait: None };
        let group = Some(OperationGroup::Service("writes".into()));
        Attempt { group, ..attempt(op, begin, Some(end), outcome, None) }
    };
    let failed = || (0..6).map(|n| put(110 + n, 150, OperationOutcome::Unknown)).collect::<Vec<_>>();
    for (more, expected) in [
        (vec![], Outcome::Passed),
        (vec![put(120, 130, OperationOutcome::Ok)], Outcome::Failed),
        // The first request began before the window and the second ended after it, so each may have found a quorum.
        (vec![put(90, 130, OperationOutcome::Ok), put(190, 210, OperationOutcome::Ok)], Outcome::Passed),
    ] {
        let history = history([failed(), more].concat(), vec![], Dump::Values);
        assert_eq!(outcomes(&needs_quorum().judge(&|_| Some(&history))), [expected]);
    }
    let nothing_tried = history(vec![], vec![], Dump::Values);
    assert_eq!(outcomes(&needs_quorum().judge(&|_| Some(&nothing_tried))), [Outcome::Inconclusive]);
}

fn messages() -> Messages {
    let check = check("messages");
    let client = "nats".to_owned();
    let stream = "S".to_owned();
    Messages { check, client, stream, tolerated: vec![] }
}

/// Thirty acknowledged messages, of which the one with the sequence number `missing` is absent from the stream.
fn published(missing: u64) -> History {
    let attempts = (1..=30).map(|n| publish(&format!("m{n}"), n, OperationOutcome::Ok)).collect();
    let there = (1..=30).filter(|n| *n != missing).map(|n| message(n, &format!("m{n}"))).collect();
    history(attempts, there, stream())
}

#[test]
fn messages_that_are_gone_are_found() {
    let whole = published(0);
    let lossy = published(7);
    assert_eq!(outcomes(&messages().judge(&|_| Some(&whole))), [Outcome::Passed]);
    let result = messages().judge(&|_| Some(&lossy)).results.remove(0);
    assert_eq!(result.outcome, Outcome::Failed);
    let Some(HistoryChecked { acknowledged: 30, anomalies }) = result.finding.read() else {
        panic!("{:?}", result.finding)
    };
    assert_eq!(anomalies.total(), 1);
}

#[test]
fn writes_acknowledged_in_a_tolerated_window_may_be_lost() {
    // Write 3 is acknowledged at 35 us, message 7 at 12 us.
    let lossy = written(&["p3"]);
    let messages_left = published(7);
    for (from_us, to_us, expected) in [(0, 100, Outcome::Passed), (0, 11, Outcome::Failed), (36, 100, Outcome::Failed)]
    {
        let times = vec![TimeWindow { from_us, to_us }];
        let mut of_writes = writes();
        (of_writes.tolerated, of_writes.allowance.plain_percent) = (times.clone(), 0.0);
        let checked = of_writes.judge(&|_| Some(&lossy));
        assert_eq!(outcomes(&checked), [Outcome::Passed, expected, Outcome::Passed], "{from_us} {to_us}");
        let mut of_messages = messages();
        of_messages.tolerated = times;
        assert_eq!(outcomes(&of_messages.judge(&|_| Some(&messages_left))), [expected]);
    }
}

fn control() -> LoadControl {
    let clients =
        vec![LoadClient { name: "redis".into(), model: Model::Writes, has_replicas: true, stream: "S".into() }];
    LoadControl { clients, pause_us: 1_000_000, consumer: "c".into() }
}

#[test]
fn a_control_is_clean_only_where_every_client_was() {
    let clean = written(&[]);
    let lossy = written(&["p1"]);
    let is_clean = |history| control().judge(&|_| history).control.unwrap().is_clean();
    assert!(is_clean(Some(&clean)));
    assert!(!is_clean(Some(&lossy)));
    assert!(!is_clean(None));
}

#[test]
fn a_control_is_clean_only_where_replicas_replicate() {
    let is_clean = |history| control().judge(&|_| Some(history)).control.unwrap().is_clean();
    let replicated = confirmed_by(1, &[]);
    let alone = confirmed_by(0, &[]);
    assert!(is_clean(&replicated));
    assert!(!is_clean(&alone), "no replica answered any `WAIT 1`");
}

fn dump(digest: &str) -> KeysDump {
    let key = Key { shard: "a".into(), kind: "string".into(), digest: digest.into(), expires_ms: None };
    KeysDump { taken_ms: 1, keys: [("k".to_owned(), key)].into() }
}

fn dataset(read: Read) -> Dataset {
    Dataset { check: check("data-restored"), read }
}

#[test]
fn restored_data_is_compared_with_the_original() {
    let compared = |now| Read::Compared(Compared::Keys { before: dump("1"), now, own: "k".into() });
    for (read, outcome) in [
        (compared(dump("1")), Outcome::Passed),
        (compared(dump("2")), Outcome::Failed),
        (compared(KeysDump::default()), Outcome::Failed),
        (Read::Unreadable { message: "no answer".into() }, Outcome::Inconclusive),
    ] {
        assert_eq!(outcomes(&dataset(read.clone()).judge(&|_| None)), [outcome], "{read:?}");
    }
}

fn matrix() -> MatrixProbes {
    let control = ControlProbes { before: Some(ProbeResult::Open), after: None };
    let cell = ProbedCell {
        from: "stranger".into(),
        to: "db".into(),
        port: 5432,
        protocol: Protocol::Tcp,
        expected: Expected::Denied("no row".into()),
        not_probed: None,
        must_listen: false,
        probes: vec![Probed { way: "stranger-0 → 10.0.0.1:5432".into(), seen: ProbeResult::Open, control }],
        policies: vec![],
    };
    MatrixProbes { check: check("reachability"), enforcement: Enforcement::Drops, cells: vec![cell] }
}

#[test]
fn every_kind_of_input_is_read_as_it_was_saved() {
    let evictions = Evictions {
        other_pods: vec![],
        check: check("evictions"),
        replicas: 3,
        limit: 1,
        requested: vec![Eviction { at_us: 1, pod: "a".into(), refused: Some("pdb".into()) }],
        not_back: Some(Late { at_us: 2, after_us: 1, last_seen: "late".into() }),
    };
    let quorum = Quorum {
        check: check("quorum"),
        members: 3,
        quorum: 2,
        disruptions: vec![DrainStart { at_us: 1, what: Situation::DataDeleted }],
        seen: vec![Members { at_us: 2, ready: 1, leaving: vec!["a".into()] }],
    };
    let drain = Drain {
        check: check("drain"),
        limit_us: 9,
        from_us: 1,
        to_us: 2,
        result: DrainResult::Empty { evicted: 1, refusals: 2 },
    };
    let steady = SteadyState {
        check: check("steady"),
        from_us: 1,
        limit_us: 2,
        seen: vec![UnmetCondition { at_us: 1, what: "db".into() }],
    };
    let stream = Stream {
        replicas: 3,
        subjects: vec!["s.>".into()],
        messages: [(7, Message { subject: "s.a".into(), digest: "d".into(), in_dataset: true })].into(),
        consumers: [("c".to_owned(), KeptConsumer { acknowledged: 1, ..KeptConsumer::default() })].into(),
    };
    let nats = StreamsDump { streams: [("S".to_owned(), stream)].into() };
    let redis = Compared::Keys { before: dump("1"), now: dump("2"), own: "k".into() };
    assert_read_as_saved(writes());
    assert_read_as_saved(unavailability(Some(vec![shard("a")])));
    assert_read_as_saved(interruptions(1));
    assert_read_as_saved(refusals());
    assert_read_as_saved(needs_quorum());
    assert_read_as_saved(control());
    assert_read_as_saved(matrix());
    assert_read_as_saved(dataset(Read::Compared(redis)));
    assert_read_as_saved(dataset(Read::Compared(Compared::Streams { before: nats.clone(), now: nats })));
    assert_read_as_saved(dataset(Read::Unreadable { message: "no answer".into() }));
    assert_read_as_saved(evictions);
    assert_read_as_saved(quorum);
    assert_read_as_saved(drain);
    assert_read_as_saved(steady);
    assert_read_as_saved(super::judge::Judgement::default());
    assert_read_as_saved(super::status::StatusCheck {
        check: check("primary-rejoins"),
        condition: super::status::Condition::Rejoined("a".into()),
        from_us: 1,
        limit_us: 2,
        samples: vec![gauntlet_recording::status::Sample::default()],
    });
    assert_read_as_saved(super::restarts::Survivors {
        check: check("survivors"),
        before: [("a".to_owned(), super::restarts::Instance::default())].into(),
        after: [].into(),
        at_us: 1,
    });
    assert_read_as_saved(super::returned::Returned {
        check: check("primary-returns"),
        client: "redis".into(),
        replicated_us: 1,
        is_cache: false,
    });
    assert_read_as_saved(super::answers::Answers {
        check: check("service-answers"),
        client: "services".into(),
        endpoint: "web".into(),
        url: "http://web".into(),
        requests_per_second: Some(5),
        closed: Some((Outcome::Skipped, gauntlet_findings::Finding::quote("closed"))),
    });
    assert_read_as_saved(super::new_jobs::NewJobs {
        check: check("new-jobs-succeed"),
        client: "jobs".into(),
        done_state: "done".into(),
    });
    assert_read_as_saved(super::recovery::Recovery {
        client: "redis".into(),
        checks: vec![(check("client-recovers"), Some(shard("a")))],
        may_fail_percent: 0,
        unreliable: vec![],
        readings: vec![super::recovery::Reading { after_us: 1, tallies: Err("no answer".into()) }],
    });
}

fn assert_read_as_saved(input: impl CheckInput) {
    let line = serde_json::to_string(&SavedInput::new(BTreeMap::new(), &input)).unwrap();
    let read: SavedInput = serde_json::from_str(&line).unwrap();
    assert_eq!(read.judge(&BTreeMap::new()), Ok(input.judge(&|_| None)), "{line}");
}

#[test]
fn transactions_must_be_atomic_even_if_they_may_be_lost() {
    let register = || "r".to_owned();
    let answered = |op, n: u64, reply| answered(op, n * 10, reply);
    let stale = (0..30_u64).flat_map(|n| {
        [
            answered(Operation::Transfer { from: 1, to: 2, amount: 1 }, n * 4, Reply::Committed),
            answered(Operation::Total { expected: 8 }, n * 4 + 1, Reply::Total { total: 8 }),
            answered(Operation::SetRegister { register: register(), version: n + 1 }, n * 4 + 2, Reply::Committed),
            answered(Operation::ReadRegister { register: register() }, n * 4 + 3, Reply::Register { version: None }),
        ]
    });
    let history = History { attempts: stale.collect(), observations: vec![] };
    for (may_lose, expected) in [(true, &[Outcome::Passed][..]), (false, &[Outcome::Passed, Outcome::Failed])] {
        let input = Transactions { check: check("x"), client: "db".into(), may_lose };
        assert_eq!(outcomes(&input.judge(&|_| Some(&history))), expected, "{may_lose}");
    }
}

/// An operation that began at `begin` microseconds and succeeded.
fn answered(op: Operation, begin: u64, reply: Reply) -> Attempt {
    attempt(op, begin, Some(begin + 5), OperationOutcome::Ok, Some(reply))
}

/// For each of the input's checks, whether it fails on this history.
fn broken_by(input: &impl CheckInput, history: &History) -> Vec<bool> {
    input.judge(&|_| Some(history)).results.iter().map(|result| result.is_failed()).collect()
}

#[test]
fn a_wrong_total_breaks_the_check_of_transactions() {
    let input = Transactions { check: check("x"), client: "db".into(), may_lose: true };
    for (total, expected) in [(8, false), (7, true)] {
        let read = answered(Operation::Total { expected: 8 }, 0, Reply::Total { total });
        assert_eq!(broken_by(&input, &History { attempts: vec![read], observations: vec![] }), [expected]);
    }
}

#[test]
fn a_read_of_an_older_revision_breaks_the_check_of_revisions() {
    let input = Revisions { check: check("x"), client: "etcd".into() };
    for (revision, expected) in [(7, false), (3, true)] {
        let write = Operation::Write { key: "a".into(), value: "v".into(), wait: None };
        let attempts = vec![
            answered(write, 0, Reply::Revision { revision: 7 }),
            answered(Operation::Read { key: "a".into() }, 10, Reply::Read { revision: Some(revision) }),
        ];
        assert_eq!(broken_by(&input, &history(attempts, vec![], Dump::Values)), [expected]);
    }
}

#[test]
fn a_redelivery_after_a_confirmed_acknowledgement_breaks_the_check_of_the_consumer() {
    let input = Consumer {
        check: check("x"),
        client: "nats".into(),
        stream: "S".into(),
        consumer: "C".into(),
        tolerated: vec![],
    };
    let ack = || Operation::Ack { stream: "S".into(), consumer: "C".into(), sequence: 1, delivery: 1 };
    for (deliveries, expected) in [(1, false), (2, true)] {
        let attempts = (0..deliveries).map(|n| answered(ack(), n * 10, Reply::Ack)).collect();
        assert_eq!(broken_by(&input, &history(attempts, vec![message(1, "m")], stream())), [expected]);
    }
}

#[test]
fn lost_stale_wrong_and_duplicated_records_each_break_their_own_check() {
    let input = records_with_list();
    for (read, last, times, expected) in [
        (Some("v"), Some("v"), 1, [false; 4]),
        (Some("v"), None, 0, [true, false, false, false]),
        (None, Some("v"), 1, [false, true, false, false]),
        (Some("w"), Some("v"), 1, [false, false, true, false]),
        (Some("v"), Some("v"), 2, [false, false, false, true]),
    ] {
        let write = Operation::WriteRecord { id: "a".into(), value: "v".into() };
        let attempts = vec![
            answered(write, 0, Reply::WriteRecord { id: "7".into() }),
            answered(Operation::ReadRecord { value: "v".into() }, 9, Reply::ReadRecord { found: read.map(Into::into) }),
        ];
        let mut history = history(attempts, vec![value("v", last)], Dump::Values);
        history.observations.push(Observation::Listed { value: "v".into(), times });
        history.observations.push(Observation::DumpComplete { dump: Dump::List, count: 1 });
        assert_eq!(broken_by(&input, &history), expected, "{read:?} {last:?} {times}");
    }
}

fn records_with_list() -> Records {
    Records {
        check: check("x"),
        client: "notes".into(),
        has_list: true,
        is_linearizable: false,
        only_final_state: false,
        situations: vec![],
    }
}

#[test]
fn a_record_of_an_earlier_session_breaks_the_same_checks_as_a_new_one() {
    for (found, expected) in
        [(Some("v"), [false; 4]), (None, [true, false, false, false]), (Some("w"), [false, false, true, false])]
    {
        let found = found.map(Into::into);
        let mut history = history(vec![], vec![], Dump::Values);
        history.observations.push(Observation::EarlierRecord { id: "7".into(), value: "v".into(), seen_us: 1, found });
        assert_eq!(broken_by(&records_with_list(), &history), expected);
    }
}
