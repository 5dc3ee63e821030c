//! Tests of the text of check results.

use super::*;
use crate::text::summary::summary;
use gauntlet_core::checkers::{Anomaly, Shortfall};
use gauntlet_core::finding::{NotObserved, NotSaved};
use gauntlet_core::history::OperationGroup;
use gauntlet_core::item::Item;

fn check(name: &str) -> Check {
    Check::new("s", name, "p")
}

#[test]
fn every_known_check_has_a_title_of_its_own() {
    let mut titles = std::collections::BTreeSet::new();
    for name in names::CHECKS {
        let title = expected(&check(name).about(Subject::client("x")).when(Situation::PeerDown));
        assert_ne!(title, format!("{} (x) while a peer is down", name.replace('-', " ")), "{name} has no title");
        assert!(titles.insert(title.clone()), "{title} is the title of another check too");
    }
    assert_eq!(expected(&check("a-new-check").about(Subject::pod("a"))), "a new check (a)");
}

#[test]
fn a_title_includes_subject_and_situation() {
    let down = Situation::PodDown("nats-1".into());
    for (check, title) in [
        (
            check(names::SERVED_AGAIN).about(Subject::Publishers).when(down.clone()),
            "publishers are served again in time after the loss of nats-1",
        ),
        (check(names::SURVIVORS_KEEP_RUNNING).when(down), "no other container restarts while nats-1 is down"),
        (check(names::DRAIN_COMPLETES).about(Subject::Node("n2".into())), "draining n2 completes"),
    ] {
        assert_eq!(expected(&check), title);
    }
}

#[test]
fn a_broken_check_has_a_one_sentence_summary_with_numbers() {
    let lost = |n: u32| Anomaly::Lost { what: Item::Key { key: format!("k{n}") }, acked_us: 1, found: None };
    let unavailable = Finding::Unavailable {
        client: "redis".into(),
        group: Some(OperationGroup::Shard("r-1".into())),
        us: 40_100_000,
        limit_us: 12_000_000,
    };
    let losses = Finding::Losses {
        lost: 1,
        acknowledged: 2_310,
        allowed: Allowed::Count(0),
        examples: Anomalies::of(&[lost(1)]),
    };
    let evictions = |granted| Finding::Evictions {
        granted,
        allowed: 1,
        replicas: 3,
        within_us: 400_000,
        refusal: None,
        other_pods: vec![],
    };
    let members = Finding::Members {
        ready: 1,
        of: 3,
        quorum: 2,
        during: Some(Situation::NodeDrained("n2".into())),
        after_us: 12_300_000,
        leaving: vec!["nats-1".into()],
    };
    let late = |last_seen: &str| Finding::TimedOut {
        after_us: 120_000_000,
        limit_us: None,
        last_seen: Some(last_seen.to_owned()),
    };
    let (nats, redis) = (Subject::workload("nats"), Subject::client("redis"));
    for (check, finding, sentence) in [
        (
            check(names::SHARD_SERVED_AGAIN),
            unavailable,
            "redis did not serve its clients for 40.1 s (shard of r-1); 12 s are allowed",
        ),
        (
            check(names::REPLICATED_WRITES).about(redis),
            losses,
            "1 of 2,310 writes to redis that a replica had acknowledged was lost; 0 may be",
        ),
        (
            check(names::EVICTION_GRANTED).about(nats.clone()),
            evictions(2),
            "2 of 3 pods of nats were evicted within 0.4 s; its budget allows 1",
        ),
        (
            check(names::EVICTION_GRANTED).about(nats.clone()),
            evictions(0),
            "no pod of nats could be evicted while all 3 were ready; its budget allows 1",
        ),
        (
            check(names::EVICTED_PODS_RETURN).about(nats.clone()),
            late("2/3 ready"),
            "not all pods of nats were ready again 120 s after the evictions: 2/3 ready",
        ),
        (
            check(names::QUORUM_KEPT).about(nats),
            members,
            "12.3 s into the drain of n2 only 1 of 3 nats was ready; 2 are a quorum",
        ),
        (
            check(names::STEADY_STATE).when(Situation::NodeDrained("n2".into())),
            late("db 2/3 ready"),
            "the system was not in its steady state 120 s after the drain of n2: db 2/3 ready",
        ),
    ] {
        assert_eq!(summary(&check.broken(finding.clone())).as_deref(), Some(sentence));
        assert_eq!(summary(&check.held(finding)), None);
    }
}

#[test]
fn an_uncovered_name_is_reported_with_the_covered_names() {
    for (covers, end) in [(vec!["redis", "*.redis.svc"], "redis and *.redis.svc"), (vec![], "no name")] {
        let covers = covers.into_iter().map(str::to_owned).collect();
        let certificate = NameNotCovered { server: "nats-2".into(), name: "nats-2.nats.svc".into(), covers };
        let finding = Finding::NamesNotCovered { certificates: vec![certificate] };
        let sentence = format!("the certificate of nats-2 does not cover nats-2.nats.svc; it covers {end}");
        assert_eq!(summary(&check(names::NAMES_COVERED).broken(finding)), Some(sentence));
    }
}

#[test]
fn text_recorded_by_an_older_version_is_kept() {
    let finding = Finding::Recorded {
        title: "a replica took over".into(),
        detail: "none".into(),
        summary: Some("In words".into()),
        moment: Some("then".into()),
    };
    let result = check(names::REPLICA_TAKEOVER).broken(finding);
    assert_eq!((title(&result).as_str(), detail(&result).as_str()), ("a replica took over", "none"));
    assert_eq!((summary(&result).as_deref(), moment(&result).as_str()), (Some("In words"), "then"));
}

#[test]
fn short_failure_bursts_during_planned_disruptions_have_a_hint() {
    for (situation, in_short_bursts, expected) in [
        (Situation::Restarted, true, true),
        (Situation::Restarted, false, false),
        (Situation::PodDown("web-0".into()), true, false),
    ] {
        let finding = Finding::FailedRequests { failed: 9, of: 300, limit_percent: 1.0, in_short_bursts };
        let detail = detail(&check(names::FEW_REQUESTS_FAIL).when(situation).broken(finding));
        assert_eq!(detail.contains("preStop"), expected, "{detail}");
    }
}

#[test]
fn a_program_that_may_have_been_too_early_has_a_hint_that_names_the_option() {
    for may_be_too_early in [true, false] {
        let cause = Box::new(gauntlet_core::finding::StartupCause::JobFailed { message: "exit code 1".into() });
        let (log, delays) = (vec![], vec![]);
        let finding = Finding::NotStarted {
            pod: None,
            container: None,
            cause,
            log,
            may_be_too_early,
            delays: delays.into(),
            invented: [].into(),
        };
        let detail = detail(&check(names::WORKLOAD_STARTS).broken(finding));
        assert_eq!(detail.contains("\nhint: ") && detail.contains("--ideal"), may_be_too_early, "{detail}");
    }
}

#[test]
fn a_failed_dump_is_reported_with_its_cause() {
    let failed = NotSaved::Failed { exit_code: 1, message: "no such role".into() };
    for (cause, expected) in [
        (failed, "`pg_dump` exited with code 1: no such role"),
        (NotSaved::Empty, "`pg_dump` reported success and saved nothing"),
        (NotSaved::UnknownSize { printed: "?".into() }, "`pg_dump` left a file of unknown size: ?"),
    ] {
        assert_eq!(finding(&Finding::NotSaved { program: "pg_dump".into(), cause }), expected);
    }
}

#[test]
fn an_alert_state_is_reported_with_the_promised_duration() {
    let late = AlertState::TooLate { after_us: 600_000_000, promised_us: 300_000_000 };
    for (state, expected) in [
        (AlertState::On { expression: "up == 0".into() }, "it is firing: up == 0"),
        (AlertState::TooEarly { promised_us: 300_000_000 }, "it fires before its cause has lasted for 5m"),
        (late, "it does not fire although its cause has lasted for 10m, promised 5m"),
    ] {
        assert_eq!(finding(&Finding::Alert { state }), expected);
    }
}

#[test]
fn a_missing_observation_is_reported_with_its_reason() {
    let hidden = |errors: &[(&str, &str)]| NotObserved::HiddenContainers {
        errors: errors.iter().map(|(container, why)| ((*container).to_owned(), (*why).to_owned())).collect(),
    };
    for (reason, expected) in [
        (NotObserved::BusyMachine { every_us: 300_000, intended_us: 50_000 }, "every 300 ms instead of every 50 ms"),
        (
            NotObserved::BusyProcessors {
                pods: vec!["web-0".into()],
                waited_percent: 99,
                stolen_percent: 40,
                runnable: 16,
                processors: 2,
            },
            "web-0 to answer probes in time: tasks waited for a processor 99 % of the time, 16 were runnable on 2, and CPU steal was 40 %",
        ),
        (hidden(&[("web of web-0", "no answer")]), "web of web-0 cannot be inspected: no answer"),
        (hidden(&[]), "were not observed"),
    ] {
        let text = detail(&check("c").unknown(Finding::not_observed(reason)));
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn insufficient_data_is_reported_with_its_shortfall() {
    let finding = Finding::insufficient(Shortfall::NotReadBack { count: 3 });
    assert_eq!(detail(&check("c").unknown(finding)), "3 acknowledged writes were not read back");
}
