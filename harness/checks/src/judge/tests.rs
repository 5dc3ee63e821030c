//! Tests of the judge on generated faults and histories. Times are in seconds.

use super::*;
use crate::input::{Allowance, Model};
use gauntlet_findings::Outcome;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::{Observation, Operation, Reply, Step};
use gauntlet_recording::interval::Impact::{self, *};
use gauntlet_recording::{Check, names};
use serde_json::{Value, json};
use std::ops::Range;
use std::time::Duration;

const SECOND: u64 = 1_000_000;
const LENGTH: u64 = 400;

fn window(from: u64, to: u64) -> TimeWindow {
    TimeWindow { from_us: from * SECOND, to_us: to * SECOND }
}

/// A fault from second 100 to second 200 that hits `pods` of the workload's `replicas` pods. The workload is back at
/// second 210.
fn fault(workload: &str, impact: Impact, pods: usize, replicas: usize) -> FaultInterval {
    let target = Target {
        namespace: "shop".to_owned(),
        workload: workload.to_owned(),
        pods: (0..pods).map(|number| format!("{workload}-{number}")).collect(),
        impact,
        replicas,
        remaining: replicas - pods,
        spans_failure_domains: false,
        window: window(100, 210),
    };
    FaultInterval {
        kind: "test".to_owned(),
        window: window(100, 200),
        effective_us: 101 * SECOND,
        targets: vec![target],
    }
}

/// A history with one write every second. The writes of the seconds in `failed` fail, and those of the seconds in
/// `lost` are missing from the final read.
fn history(failed: Range<u64>, lost: Range<u64>) -> History {
    history_where(|at| failed.contains(&at), lost)
}

fn history_where(has_failed: impl Fn(u64) -> bool, lost: Range<u64>) -> History {
    let at = |us: u64| json!({"mono_us": us, "wall_us": us});
    let observe = |seen: Value| json!({"kind": "observe", "client": "c", "at": at(LENGTH * SECOND), "seen": seen});
    let mut lines = Vec::new();
    for id in 0..LENGTH {
        let write = json!({"type": "write", "key": id.to_string(), "value": "v", "wait": null});
        let outcome = if has_failed(id) { "failed" } else { "ok" };
        lines
            .push(json!({"kind": "invoke", "client": "c", "id": id, "process": 0, "at": at(id * SECOND), "op": write}));
        lines.push(json!({"kind": "complete", "client": "c", "id": id, "at": at(id * SECOND + 1), "outcome": outcome}));
    }
    for id in 0..LENGTH {
        let value = (!has_failed(id) && !lost.contains(&id)).then_some("v");
        lines.push(observe(json!({"type": "value", "key": id.to_string(), "value": value})));
    }
    lines.push(observe(json!({"type": "dump_complete", "dump": {"of": "values"}, "count": LENGTH})));
    History::parse(&lines.iter().map(|line| format!("{line}\n")).collect::<String>()).unwrap()
}

const FAILOVER: Failover = Failover { spare: 1, within: Duration::from_secs(20) };
const EVERY_SECOND: Persistence = Persistence::SyncedWithin(Duration::from_secs(1));

fn single(persistence: Persistence) -> Tolerance {
    Tolerance { persistence, replicas: None, share: None }
}

fn replicated(alone_for: Option<u64>, percent: Option<f64>) -> Tolerance {
    let acknowledges_alone_for = alone_for.map(Duration::from_secs);
    let share = |plain_percent| Share { allowance: Allowance { plain_percent, replicated: 0 }, promise: "p".into() };
    Tolerance {
        persistence: EVERY_SECOND,
        replicas: Some(Replicas { failover: FAILOVER, detects_after: Duration::from_secs(5), acknowledges_alone_for }),
        share: percent.map(share),
    }
}

/// The outcome of the check `acknowledged-writes` for the store `db`; `None` if that check is not reported.
fn durability(tolerance: Tolerance, faults: Vec<FaultInterval>, lost: Range<u64>) -> Option<Outcome> {
    outcomes("acknowledged-writes", Model::Writes, tolerance, faults, &history(0..0, lost)).pop()
}

/// The outcomes of the checks of this name for the store `db`.
fn outcomes(
    name: &str,
    model: Model,
    tolerance: Tolerance,
    faults: Vec<FaultInterval>,
    history: &History,
) -> Vec<Outcome> {
    let writers = vec![writer(model, tolerance)];
    let results = Judgement { faults, writers, ..Judgement::default() }.check(|_| Some(history));
    results.iter().filter(|result| result.check.id.name() == name).map(|result| result.outcome).collect()
}

/// The client of the store `db`.
fn writer(model: Model, tolerance: Tolerance) -> Writer {
    let store = StoreData {
        workload: "shop/db".to_owned(),
        members: ["shop/db".to_owned(), "shop/copy".to_owned()].into(),
        model,
        tolerance,
        confirms_by_replica: false,
        stream: String::new(),
        consumer: None,
    };
    Writer { check: Check::new("s", "c", "p"), client: "c".to_owned(), data: Data::Store(store.into()) }
}

const PASSED: Option<Outcome> = Some(Outcome::Passed);
const FAILED: Option<Outcome> = Some(Outcome::Failed);

#[test]
fn a_single_server_may_lose_what_the_end_of_its_process_explains() {
    for (persistence, impact, lost, expected) in [
        (EVERY_SECOND, PoweredOff, 98..101, PASSED),
        (EVERY_SECOND, PoweredOff, 97..101, FAILED),
        (EVERY_SECOND, Killed, 99..100, FAILED),
        (Persistence::SyncedWithin(Duration::ZERO), PoweredOff, 99..100, FAILED),
        (Persistence::SyncedWithin(Duration::from_secs(120)), PoweredOff, 0..100, None),
        (Persistence::AtStop, Stopped, 99..100, FAILED),
        (Persistence::AtStop, Killed, 0..100, None),
        (Persistence::Never, Stopped, 0..100, None),
    ] {
        let outcome = durability(single(persistence), vec![fault("db", impact, 1, 1)], lost.clone());
        assert_eq!(outcome, expected, "{persistence:?} {impact:?} {lost:?}");
    }
}

#[test]
fn an_asynchronous_store_may_lose_a_window_and_no_older_write() {
    for (alone_for, impact, pods, lost, expected) in [
        (None, KeptDown, 1, 99..101, PASSED),
        (None, KeptDown, 1, 2..3, FAILED),
        (None, KeptDown, 1, 150..151, FAILED),
        (None, Unreachable, 1, 200..205, PASSED),
        (None, Impact::Paused, 1, 200..205, PASSED),
        (None, Impact::Paused, 1, 150..151, FAILED),
        (None, Stopped, 1, 300..301, FAILED),
        (None, Partitioned, 1, 100..200, PASSED),
        (Some(10), Partitioned, 1, 100..110, PASSED),
        (Some(10), Partitioned, 1, 100..120, FAILED),
        (Some(0), KeptDown, 1, 99..100, FAILED),
        (Some(0), PoweredOff, 1, 99..100, FAILED),
        (Some(0), PoweredOff, 3, 99..100, PASSED),
    ] {
        let outcome = durability(replicated(alone_for, None), vec![fault("db", impact, pods, 3)], lost.clone());
        assert_eq!(outcome, expected, "{alone_for:?} {impact:?} {pods} {lost:?}");
    }
}

#[test]
fn a_deleted_key_may_return_only_if_a_write_of_that_time_may_be_lost() {
    for (model, alone_for, deleted_at, returns, expected) in [
        (Model::Writes, Some(0), 100, false, PASSED),
        (Model::Writes, Some(0), 100, true, FAILED),
        (Model::Writes, None, 100, true, None),
        (Model::Writes, None, 50, true, FAILED),
        (Model::Revisions, Some(0), 100, true, FAILED),
        (Model::Transactions, Some(0), 100, true, FAILED),
    ] {
        let mut history = history(0..0, 0..0);
        for (at, step) in [(1, Step::Create { value: "v".into() }), (deleted_at, Step::Delete)] {
            let mut change = history.attempts[at].clone();
            change.op = Operation::Shared { record: "k".into(), step };
            history.attempts.push(change);
        }
        let values = Vec::from_iter(returns.then(|| "v".to_owned()));
        history.observations.push(Observation::Shared { record: "k".into(), values });
        let faults = vec![fault("db", KeptDown, 1, 3)];
        let found = outcomes("reads-current", model, replicated(alone_for, None), faults, &history);
        assert_eq!(found, Vec::from_iter(expected), "{model:?} {alone_for:?} {deleted_at}");
    }
}

#[test]
fn only_a_store_with_revisions_must_keep_an_unacknowledged_value_that_was_read() {
    for (model, expected) in [(Model::Writes, PASSED), (Model::Revisions, FAILED)] {
        let mut history = history(0..0, 0..0);
        let steps = [Step::Create { value: "old".into() }, Step::Overwrite { value: "new".into() }, Step::Read];
        for (step, at) in steps.into_iter().zip([10, 20, 30]) {
            let mut attempt = history.attempts[at].clone();
            match step {
                Step::Overwrite { .. } => attempt.outcome = gauntlet_histories::history::Outcome::Unknown,
                Step::Read => attempt.reply = Some(Reply::Values { values: vec!["new".into()] }),
                _ => {}
            }
            attempt.op = Operation::Shared { record: "k".into(), step };
            history.attempts.push(attempt);
        }
        history.observations.push(Observation::Shared { record: "k".into(), values: vec!["old".into()] });
        let faults = vec![fault("db", KeptDown, 1, 3)];
        let found = outcomes("reads-current", model, replicated(Some(0), None), faults, &history);
        assert_eq!(found, Vec::from_iter(expected), "{model:?}");
    }
}

#[test]
fn a_share_is_a_second_limit_and_never_widens_the_window() {
    for (percent, lost, expected) in [(1.0, 99..101, PASSED), (1.0, 2..3, FAILED), (0.3, 99..101, FAILED)] {
        assert_eq!(durability(replicated(None, Some(percent)), vec![fault("db", KeptDown, 1, 3)], lost), expected);
    }
}

#[test]
fn lost_writes_belong_to_the_fault_during_which_their_loss_ends_or_to_none() {
    let second = FaultInterval { window: window(300, 320), targets: vec![], ..fault("db", Killed, 1, 1) };
    let judgement = Judgement {
        faults: vec![fault("db", Killed, 1, 1), second],
        situations: vec![(99 * SECOND, Situation::PodsKilled), (299 * SECOND, Situation::NodeLost)],
        writers: vec![writer(Model::Writes, single(EVERY_SECOND))],
        ..Judgement::default()
    };
    for (lost, expected) in [
        (0..100, Some(Situation::PodsKilled)),
        (0..300, Some(Situation::NodeLost)),
        (150..310, Some(Situation::NodeLost)),
        (240..250, None),
        (0..LENGTH, None),
    ] {
        let history = history(0..0, lost.clone());
        let result = judgement.check(|_| Some(&history)).into_iter().find(CheckResult::is_failed).unwrap();
        assert_eq!(result.check.situation, expected, "{lost:?}");
    }
}

#[test]
fn no_loss_is_tolerated_for_a_fault_of_another_workload() {
    assert_eq!(durability(replicated(None, Some(1.0)), vec![fault("web", PoweredOff, 1, 1)], 99..100), FAILED);
}

#[test]
fn a_store_may_lose_writes_with_a_member_in_any_of_its_workloads() {
    for (workload, expected) in [("copy", PASSED), ("other", FAILED)] {
        assert_eq!(durability(replicated(None, None), vec![fault(workload, KeptDown, 1, 1)], 99..100), expected);
    }
}

/// A store with the workloads `db` and `copy`, of which those in `lost` are kept down.
fn store_without(lost: &[&str]) -> Judgement {
    let members: BTreeSet<String> = ["shop/db".to_owned(), "shop/copy".to_owned()].into();
    let role = Role { failover: Some(FAILOVER), members: members.clone(), ..Role::default() };
    Judgement {
        faults: lost.iter().map(|workload| fault(workload, KeptDown, 1, 1)).collect(),
        workloads: members.into_iter().map(|key| (key, role.clone())).collect(),
        ..Judgement::default()
    }
}

#[test]
fn the_members_of_a_store_replace_each_other_across_workloads() {
    let members: BTreeSet<String> = ["shop/db".to_owned(), "shop/copy".to_owned()].into();
    for (lost, servers, expected) in [
        (&["db"][..], members.clone(), false),
        (&["db", "copy"], members.clone(), true),
        (&["db"], ["shop/db".to_owned()].into(), true),
    ] {
        let judgement = store_without(lost);
        let tolerated_outages = judgement.tolerated_outages(&servers, Tolerable::Failover, &Default::default());
        assert_eq!(
            tolerated_outages.iter().any(|excuse| excuse.window.contains(150 * SECOND)),
            expected,
            "{lost:?} {servers:?}"
        );
    }
}

#[test]
fn an_outage_of_a_member_that_does_not_serve_the_requests_is_marked() {
    let servers: BTreeSet<String> = ["shop/db".to_owned()].into();
    for (lost, expected) in [("db", false), ("copy", true)] {
        let judgement = store_without(&[lost]);
        let outages = judgement.tolerated_outages(&servers, Tolerable::Failover, &Default::default());
        assert_eq!(outages[0].is_of_other_member, expected, "{lost}");
    }
}

#[test]
fn without_a_fault_only_a_loss_is_a_result() {
    assert_eq!(durability(single(EVERY_SECOND), vec![], 0..0), None);
    assert_eq!(durability(single(EVERY_SECOND), vec![], 5..6), FAILED);
}

/// The input for judging requests to `server`, where `web` calls `api`, and `api` calls the store `db`.
fn judgement(server: &str, tolerable: Tolerable, fault: FaultInterval) -> Judgement {
    let caller = |callee: &str| Role { calls: [callee.to_owned()].into(), ..Role::default() };
    let store = Role { failover: Some(FAILOVER), ..Role::default() };
    let roles = [("shop/web", caller("shop/api")), ("shop/api", caller("shop/db")), ("shop/db", store)];
    let demand = Demand {
        check: Check::new("s", "c", "p"),
        client: "c".to_owned(),
        proxy: None,
        group: None,
        window: window(100, LENGTH - 2),
        servers: [format!("shop/{server}")].into(),
        needs_spread: true,
        unavailable_us: Limit { at_most: 5 * SECOND, tolerable },
        failed_percent: Some(Limit { at_most: 0.0, tolerable }),
        follows_stores: false,
        p99_us: None,
        pods: vec![],
        depends_on: vec![],
        requests_per_second: None,
    };
    let workloads = roles.map(|(key, role)| (key.to_owned(), role)).into();
    Judgement { faults: vec![fault], workloads, demands: vec![demand], ..Judgement::default() }
}

fn requests(server: &str, tolerable: Tolerable, fault: FaultInterval, failed: Range<u64>) -> Vec<CheckResult> {
    let history = history(failed, 0..0);
    judgement(server, tolerable, fault).check(|_| Some(&history))
}

#[test]
fn a_client_that_falls_behind_makes_only_a_failure_inconclusive() {
    // The client sends one request a second, and one of them times out.
    let mut history = history(150..151, 0..0);
    history.attempts[150].completed = history.attempts[153].completed;
    for (rate, percent, expected) in
        [(20, 1.0, Outcome::Passed), (20, 0.0, Outcome::Inconclusive), (1, 0.0, Outcome::Failed)]
    {
        let mut judgement = judgement("web", Tolerable::Nothing, fault("web", Stopped, 1, 3));
        judgement.demands[0].requests_per_second = Some(rate);
        judgement.demands[0].failed_percent = Some(Limit { at_most: percent, tolerable: Tolerable::Nothing });
        judgement.demands[0].group.clone_from(&history.attempts[0].group);
        let outcomes: Vec<Outcome> = judgement.check(|_| Some(&history)).iter().map(|result| result.outcome).collect();
        assert_eq!(outcomes, [Outcome::Passed, expected], "{rate} {percent}");
    }
}

#[test]
fn an_applications_outage_is_tolerated_for_as_long_as_its_store_does_not_serve_and_half_a_minute() {
    let mut judgement = judgement("web", Tolerable::Downtime, fault("db", KeptDown, 1, 3));
    judgement.writers.push(Writer { client: "db".to_owned(), ..writer(Model::Writes, replicated(None, None)) });
    for (of_store, of_application, expected) in [
        (100..140, 100..168, PASSED),
        (100..140, 100..180, FAILED),
        (100..103, 100..168, FAILED),
        (0..0, 100..168, FAILED),
        (20..90, 100..168, FAILED),
    ] {
        let store = history(of_store.clone(), 0..0);
        let application = history(of_application.clone(), 0..0);
        let results = judgement.check(|client| Some(if client == "db" { &store } else { &application }));
        let outcome = results.iter().find(|result| result.check.is(UNAVAILABILITY)).map(|result| result.outcome);
        assert_eq!(outcome, expected, "{of_store:?} {of_application:?}");
    }
}

#[test]
fn the_outage_of_a_proxy_is_not_taken_for_an_outage_of_its_store() {
    let mut judgement = judgement("api", Tolerable::Downtime, fault("db", KeptDown, 1, 3));
    judgement.demands[0].proxy = Some("api".to_owned());
    judgement.writers.push(writer(Model::Writes, replicated(None, None)));
    for (failed, expected) in [(100..125, PASSED), (100..150, FAILED)] {
        let history = history(failed.clone(), 0..0);
        let results = judgement.check(|_| Some(&history));
        let outcome = results.iter().find(|result| result.check.is(UNAVAILABILITY)).map(|result| result.outcome);
        assert_eq!(outcome, expected, "{failed:?}");
    }
}

#[test]
fn an_application_that_keeps_sending_some_requests_to_a_lost_member_fails() {
    let mut judgement = judgement("web", Tolerable::Downtime, fault("db", KeptDown, 1, 3));
    judgement.demands[0].failed_percent = None;
    judgement.demands[0].follows_stores = true;
    for (failing, is_failed) in [(100..130, false), (100..200, true)] {
        let history = history_where(|at| failing.contains(&at) && at % 3 != 0, 0..0);
        let results = judgement.check(|_| Some(&history));
        assert_eq!(results.iter().any(CheckResult::is_failed), is_failed, "{failing:?}");
    }
}

#[test]
fn an_applications_outage_is_tolerated_only_for_its_only_replica_its_network_or_what_it_calls() {
    let mut surge = fault("web", Stopped, 1, 1);
    surge.targets[0].remaining = 1;
    let mut beside_its_database = fault("web", PoweredOff, 2, 2);
    beside_its_database.targets.extend(fault("db", PoweredOff, 1, 1).targets);
    let mut on_several_lost_nodes = fault("web", PoweredOff, 2, 2);
    on_several_lost_nodes.targets[0].spans_failure_domains = true;
    for (fault, failed, expected) in [
        (fault("web", Killed, 1, 1), 100..116, PASSED),
        (fault("web", Stopped, 1, 1), 100..116, PASSED),
        (fault("web", KeptDown, 2, 2), 100..200, PASSED),
        (fault("web", Impaired, 2, 2), 100..200, PASSED),
        (fault("db", Stopped, 1, 1), 100..265, PASSED),
        (fault("db", Stopped, 1, 1), 100..280, FAILED),
        (fault("db", KeptDown, 1, 3), 100..130, PASSED),
        (fault("db", KeptDown, 1, 3), 100..152, FAILED),
        (fault("db", KeptDown, 1, 3), 200..240, PASSED),
        (fault("db", KeptDown, 1, 3), 200..260, FAILED),
        (fault("db", KeptDown, 2, 3), 100..265, PASSED),
        (fault("db", Killed, 1, 3), 100..240, PASSED),
        (fault("db", Killed, 1, 3), 100..260, FAILED),
        (fault("web", Stopped, 1, 2), 100..116, FAILED),
        (fault("web", Stopped, 2, 2), 100..116, FAILED),
        (fault("api", Killed, 1, 2), 100..116, FAILED),
        (fault("api", PoweredOff, 2, 2), 100..116, FAILED),
        (fault("other", Killed, 1, 1), 100..116, FAILED),
        (surge, 100..116, FAILED),
        (beside_its_database, 100..116, FAILED),
        (on_several_lost_nodes.clone(), 100..200, PASSED),
        (on_several_lost_nodes, 100..290, FAILED),
    ] {
        let results = requests("web", Tolerable::Downtime, fault.clone(), failed.clone());
        let outcomes: Vec<_> = results.iter().map(|result| Some(result.outcome)).collect();
        assert_eq!(outcomes, [expected; 2], "{fault:?} {failed:?}");
    }
}

#[test]
fn a_store_must_answer_after_its_failover_unless_too_many_members_are_lost() {
    for (pods, failed, expected) in [(1, 100..120, PASSED), (1, 100..140, FAILED), (2, 100..200, PASSED)] {
        let results = requests("db", Tolerable::Failover, fault("db", PoweredOff, pods, 3), failed);
        assert_eq!(Some(results[0].outcome), expected, "{pods}");
    }
}

#[test]
fn a_limit_of_an_experiment_tolerates_no_outage() {
    assert!(requests("web", Tolerable::Nothing, fault("web", Impaired, 2, 2), 100..116)[0].is_failed());
}

#[test]
fn a_tolerated_outage_is_shown_with_its_length() {
    let result = requests("web", Tolerable::Downtime, fault("db", Killed, 1, 1), 101..116).remove(0);
    assert!(result.finding.message.starts_with("an outage of 16"), "{}", result.finding);
    assert!(result.finding.message.contains("is tolerated, since db-0 was killed"), "{}", result.finding);
    assert!(result.metrics.iter().any(|metric| metric.id.as_str() == names::TOLERATED_OUTAGE && metric.value == 16.0));
}

#[test]
fn jobs_must_succeed_while_pods_are_shut_down_gracefully_and_others_remain() {
    let completion = Completion {
        check: Check::new("s", "c", "p"),
        client: "c".to_owned(),
        done_state: "done".to_owned(),
        done_within: Duration::from_secs(5),
    };
    for (impact, replicas, failed, expected) in [
        (Stopped, 2, 0..0, None),
        (Stopped, 2, 110..130, FAILED),
        (Stopped, 2, 110..111, Some(Outcome::Skipped)),
        (Stopped, 1, 110..130, Some(Outcome::Skipped)),
        (Killed, 2, 110..130, Some(Outcome::Skipped)),
    ] {
        let job = |at| (at * SECOND, if failed.contains(&at) { "failed" } else { "DONE" });
        let judgement = Judgement { faults: vec![fault("worker", impact, 1, replicas)], ..Judgement::default() };
        let result = completion.check(&judgement, &Vec::from_iter((0..LENGTH).map(job)));
        assert_eq!(result.map(|result| result.outcome), expected, "{impact:?} {replicas} {failed:?}");
    }
}
