//! Tests that convert schema version 1 records to the current schema.

use super::*;
use crate::event::{Event, parse};

#[test]
fn every_title_is_a_check_with_its_subject_and_situation() {
    use Situation::{CutOffFromClients, CutOffFromPeers, DataDeleted, NodeDrained, PodDown, QuorumLost, ShardDown};
    let pod = || "nats-1".to_owned();
    for (title, name, subject, situation) in [
        ("a replica took over", names::REPLICA_TAKEOVER, None, None),
        (
            "no survivor was restarted after the loss of nats-1",
            names::SURVIVORS_KEEP_RUNNING,
            None,
            Some(PodDown(pod())),
        ),
        (
            "no survivor was restarted after the loss of the quorum",
            names::SURVIVORS_KEEP_RUNNING,
            None,
            Some(QuorumLost),
        ),
        (
            "no survivor was restarted after the cut between nats-1 and its peers",
            names::SURVIVORS_KEEP_RUNNING,
            None,
            Some(CutOffFromPeers(pod())),
        ),
        (
            "publishes: served within the budget after the loss of the way to nats-1",
            names::SERVED_AGAIN,
            Some(Subject::Publishers),
            Some(CutOffFromClients(pod())),
        ),
        (
            "jobs: served within the budget after the return of nats-1 to its peers",
            names::SERVED_AGAIN,
            Some(Subject::client("jobs")),
            Some(CutOffFromPeers(pod())),
        ),
        (
            "clients of nats-0 are served while nats-1 is cut off from clients",
            names::MAJORITY_SERVED,
            Some(Subject::pod("nats-0")),
            Some(CutOffFromClients(pod())),
        ),
        (
            "nothing is acknowledged with nats-1 cut off from its peers",
            names::NOTHING_ACKNOWLEDGED,
            None,
            Some(CutOffFromPeers(pod())),
        ),
        ("nats: no eviction left fewer than 2 ready", names::QUORUM_KEPT, Some(Subject::workload("nats")), None),
        ("everything is ready again after n2", names::STEADY_STATE, None, Some(NodeDrained("n2".into()))),
        (
            "everything acknowledged before the backup is back after everything was deleted",
            names::DATA_RESTORED,
            None,
            Some(DataDeleted),
        ),
        (
            "a backup that its job called whole while a shard is unreachable brings everything back",
            names::COMPLETE_BACKUP_RESTORES,
            None,
            Some(ShardDown),
        ),
        ("api reaches what it may and no more", names::REACHABILITY, Some(Subject::Source("api".into())), None),
    ] {
        let expected = Check { subject, situation, ..Check::new("s", name, "p") };
        assert_eq!(check("s#2", "p", title), expected, "{title}");
    }
    assert_eq!(check("s", "p", "Something else, entirely").id.to_string(), "s/something-else-entirely");
}

#[test]
fn every_name_is_a_metric_with_its_subject() {
    for (name, id, subject) in [
        ("failover time", names::FAILOVER_TIME, None),
        ("drain of worker-1", names::DRAIN_TIME, None),
        ("slowest refusal with most servers down", names::SLOWEST_REFUSAL, None),
        ("redis: acknowledged writes lost", names::ACKNOWLEDGED_WRITES_LOST, Some(Subject::client("redis"))),
        ("consumer: longest gap", names::LONGEST_UNAVAILABILITY, Some(Subject::Consumer)),
        ("db: fewest ready", names::FEWEST_READY, Some(Subject::workload("db"))),
    ] {
        let metric = metric(name, 1.0, "s", None);
        assert_eq!((metric.id.as_str(), metric.subject), (id, subject), "{name}");
    }
}

#[test]
fn groups_of_operations_are_known_by_their_old_names() {
    for (text, group) in [
        ("shard of r-0.r:6379", OperationGroup::Shard("r-0.r:6379".into())),
        ("GAUNTLET_A", OperationGroup::Stream("GAUNTLET_A".into())),
        ("GAUNTLET_A consumer", OperationGroup::Consumer("GAUNTLET_A".into())),
        ("GAUNTLET_A consumer floor", OperationGroup::ConsumerFloor("GAUNTLET_A".into())),
        ("gateway", OperationGroup::Service("gateway".into())),
    ] {
        assert_eq!(OperationGroup::from(text.to_owned()), group);
    }
}

/// A run of one scenario in which the second of two identical checks is broken, preceded by its violation event.
const RUN: &str = r#"{"schema":1,"at_ms":1,"event":"run-started","run":"r","seed":1,"system":"s","overlay":"o","provider":"p","versions":{},"scenarios":["a"],"again":"gauntlet run --mutant a/b --seed 1"}
{"schema":1,"at_ms":2,"event":"fault-injecting","scenario":"a","fault":"kill x"}
{"schema":1,"at_ms":3,"event":"fault-proven","scenario":"a","fault":"kill x","evidence":{"shown":"it is dead"}}
{"schema":1,"at_ms":4,"event":"checked","scenario":"a","check":{"promise":"p","reference":"guide","name":"a replica took over","outcome":"held","detail":"d"}}
{"schema":1,"at_ms":5,"event":"violated","scenario":"a","violation":{"check":"a replica took over","at_ms":4,"what":"nobody took over"}}
{"schema":1,"at_ms":6,"event":"checked","scenario":"a","check":{"promise":"p","reference":"guide","name":"a replica took over","outcome":"broken","detail":"none","told":"In words"}}
{"schema":1,"at_ms":7,"event":"scenario-finished","scenario":"a","verdict":{"verdict":"failed","broken":[]},"observations":{"faults":[{"fault":"kill x","took_effect":{"shown":"d"},"healed":{"shown":"d"},"control":{"missing":"redis without the fault: x"}}],"checks":[{"promise":"p","reference":"guide","name":"a replica took over","outcome":"held","detail":"d"},{"promise":"p","reference":"guide","name":"a replica took over","outcome":"broken","detail":"none"}],"figures":[{"name":"failover time","value":9.5,"unit":"s","limit":12.0}]},"took_ms":5,"again":"gauntlet run"}
"#;

#[test]
fn version_1_run_converts_to_the_current_schema() {
    let records = parse(RUN).unwrap();
    assert_eq!(records.len(), 6, "a moment stands with its check");
    let Event::RunStarted(header) = &records[0].event else { panic!("no header") };
    assert_eq!(header.mutant.as_deref(), Some("a/b"));
    assert_eq!(header.promises[0].reference, "guide");
    let (Event::FaultInjecting { fault, .. }, Event::FaultProven { fault: proven, .. }) =
        (&records[1].event, &records[2].event)
    else {
        panic!("no fault")
    };
    assert_eq!(fault, proven);
    let moments: Vec<Option<u64>> = records
        .iter()
        .filter_map(|record| match &record.event {
            Event::Checked { result, .. } => Some(result.moment.as_ref().map(|moment| moment.at_ms)),
            _ => None,
        })
        .collect();
    assert_eq!(moments, [None, Some(4)]);
    let Event::ScenarioFinished { observations, verdict, .. } = &records[5].event else { panic!("no verdict") };
    assert_eq!(verdict, &Verdict::Failed);
    assert_eq!(observations.checks[1].check.id.to_string(), "a/replica-takeover");
    assert_eq!(observations.metrics[0].id.as_str(), names::FAILOVER_TIME);
    assert!(
        matches!(&observations.faults[0].control, Control::NotClean { client: Some(client), .. } if client == "redis")
    );
}

#[test]
fn inputs_of_the_first_version_are_read_also_where_numbers_are_keys() {
    let dump = r#"{"streams":{"S":{"replicas":3,"subjects":["s.>"],"messages":{"7":{"subject":"s.a","digest":"d","ours":true}},"consumers":{}}}}"#;
    for (question, kind) in [
        (
            format!(r#"{{"about":"restored","promise":"p","check":"everything acknowledged before the backup is back after the volumes were lost","read":{{"compared":{{"store":"nats","before":{dump},"now":{dump}}}}}}}"#),
            "data-restored",
        ),
        (
            r#"{"about":"drain","promise":"p","node":"n1","within_us":9,"from_us":1,"to_us":2,"with_outcome":{"not":{"why":"w"}}}"#.to_owned(),
            "drain-completes",
        ),
        (
            r#"{"about":"steady","promise":"p","check":"the system is in its steady state after the loss of x","after":"the loss of x","from_us":1,"within_us":2,"seen":[],"held":"h"}"#.to_owned(),
            "steady-state",
        ),
        (
            r#"{"about":"quorum","promise":"p","workload":"db","members":3,"floor":2,"disturbances":[{"at_us":1,"what":"the drain of n2"}],"seen":[{"at_us":2,"ready":3}]}"#.to_owned(),
            "quorum-kept",
        ),
    ] {
        let saved = saved_input("s", &format!(r#"{{"histories":{{}},"question":{question}}}"#)).unwrap();
        assert_eq!(saved.input.check(|_| None).results[0].check.id.name(), kind);
    }
}

#[test]
fn commands_of_the_first_version_name_their_scenarios_by_an_option() {
    for (old, expected) in [
        ("gauntlet run", "gauntlet run"),
        (
            "gauntlet run --system cordum --seed 1 --exact nats.peer-loss",
            "gauntlet run --system cordum --seed 1 --exact --only nats.peer-loss",
        ),
        (
            r#"gauntlet run --system './my system' --context "it's \" mine" --keep redis drain"#,
            r#"gauntlet run --system './my system' --context "it's \" mine" --keep --only redis --only drain"#,
        ),
        (
            "gauntlet run --evidence all --evidence-limit 7 --skip --evidence redis",
            "gauntlet run --diagnostics all --diagnostics-limit 7 --skip --evidence --only redis",
        ),
    ] {
        assert_eq!(rerun_command(old), expected);
    }
}
