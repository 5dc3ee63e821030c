//! Combines every kind of fault with every check.

use super::selector_tests::{Hits, KINDS};
use gauntlet_checks::experiment::NamedCheck;

const ON_NODES: &str = "stop-node-of freeze-node-of isolate-node-of";
const ROLLOUTS: &str = "restart reapply helm-rollback upgrade bad-release fail-migrations";

/// The kinds of fault after which a check has something to judge; `None` for all.
fn kinds_for(check: NamedCheck) -> Option<String> {
    Some(match check.to_string().as_str() {
        "replica-takeover" | "primary-rejoins" => format!("crash pause partition-from-peers {ON_NODES}"),
        "primary-returns" | "interrupted-runs-repeated" => "crash kill stop stop-node-of".to_owned(),
        "slots-served" => format!("crash pause {ON_NODES}"),
        "nothing-acknowledged" => format!("crash pause partition-from-peers partition-from-clients {ON_NODES}"),
        "majority-served" => "partition-from-peers partition-from-clients".to_owned(),
        "lost-pods-avoided" | "pdb-protects-rest" | "replaced-elsewhere" => ON_NODES.to_owned(),
        "volumes-stay-bound" | "synced-writes-kept" => "stop-node-of".to_owned(),
        "quorum-kept" => "drain-node-of exhaust-pdbs".to_owned(),
        "drain-objective" => "drain-node-of".to_owned(),
        "quorum-during-rollout" | "needs-no-spare-node" => ROLLOUTS.to_owned(),
        "graceful-shutdown" => "stop drain-node-of exhaust-pdbs restart reapply helm-rollback upgrade".to_owned(),
        "controllers-catch-up" => "api-outage api-outage-after-kill".to_owned(),
        "new-pods-start" => "kill stop drain-node-of exhaust-pdbs restart reapply helm-rollback upgrade".to_owned(),
        "writes-fail-with-error" => "fill-volumes-of".to_owned(),
        "release-in-effect" => "upgrade".to_owned(),
        "rollback-possible" => "bad-release fail-migrations".to_owned(),
        "new-certificate-served" => "renew-certificate".to_owned(),
        "scales-out" => "cpu-load".to_owned(),
        "scales-in" => "moderate-cpu-load".to_owned(),
        "thresholds" => "load-below-target".to_owned(),
        _ => return None,
    })
}

fn problems(experiment: &str) -> String {
    let workload =
        |name: &str| format!("{{name: {name}, kind: StatefulSet, namespace: shop, labels: {{app: {name}}}}}");
    let contract =
        format!("name: a\noverlays: {{a: {{path: a}}}}\nworkloads: [{}, {}]", workload("web"), workload("db"));
    super::testing::problems(&contract, experiment)
}

#[test]
fn every_check_is_accepted_after_every_fault_that_gives_it_something_to_judge() {
    for (hits, kind) in KINDS.iter().flat_map(|(hits, kinds)| kinds.iter().map(move |kind| (*hits, *kind))) {
        let key = kind.split(':').next().unwrap();
        for check in NamedCheck::ALL {
            let is_power_loss = *check == NamedCheck::SyncedWritesKept && hits == Hits::Nodes;
            let action = match check {
                NamedCheck::ReplacedElsewhere if ON_NODES.split(' ').any(|other| other == key) => "evict-lost-pods",
                NamedCheck::VolumesStayBound if key == "stop-node-of" => "force-delete-lost-pods",
                _ => "",
            };
            let selectors: &[&str] =
                if is_power_loss { &["{all: web}", "{all: $all}"] } else { &["web", "$all", "$each"] };
            for fault in selectors.iter().map(|selector| kind.replace('X', selector)) {
                let step = format!("{{faults: [{{{fault}}}], meanwhile: [{action}], checks: [{check}]}}");
                let found = problems(&format!(
                    "{{clients: {{timeout: 5s}}, before: [replicas-in-sync], steps: [{{faults: [reapply]}}, {step}]}}"
                ));
                if kinds_for(*check).is_none_or(|kinds| kinds.split(' ').any(|other| other == key)) {
                    assert_eq!(found, "", "{step}");
                } else {
                    let reason = format!("`{check}` needs {}", check.definition().wanted.unwrap().words);
                    assert!(found.contains(&reason), "{step}: {found}");
                }
            }
        }
    }
}

#[test]
fn checks_take_faults_with_ends_and_beside_other_faults() {
    for experiment in [
        "steps: [{faults: [{crash: {primary: db}, until: {new-primary: db}}], checks: [served-again]}]",
        "steps: [{faults: [dns-outage, {crash: {primary: db}}], checks: [replica-takeover, one-primary]}]",
        "steps: [{faults: [{crash: db, for: 5s}], meanwhile: [{wait: 1s}], checks: [caller-not-restarted]}]",
        "steps: [{faults: [{crash: db, until: settled, atMost: 1m}], checks: [members-agree]}]",
        "{checks: [served-again, new-pods-start], steps: [{faults: [dns-outage]}, {faults: [{kill: web}]}]}",
    ] {
        assert_eq!(problems(experiment), "", "{experiment}");
    }
}

#[test]
fn a_file_that_relies_on_a_check_to_act_is_refused_with_the_line_to_write() {
    for (experiment, line) in [
        ("steps: [{faults: [{crash: db}], meanwhile: [{wait: 5s}], checks: [served-again]}]", "`- await-settled`"),
        (
            "steps: [{faults: [dns-outage, {kill: web}], meanwhile: [{wait: 5s}], checks: [new-pods-start]}]",
            "`- await-settled`",
        ),
        (
            "steps: [{faults: [{freeze-node-of: {node: a}}], checks: [replaced-elsewhere]}]",
            "[await-settled, evict-lost-pods]",
        ),
        (
            "steps: [{faults: [{stop-node-of: {node: a}}], checks: [volumes-stay-bound]}]",
            "[await-settled, force-delete-lost-pods]",
        ),
        ("steps: [{faults: [{cpu-load: web, for: 5s}], checks: [scales-out]}]", "`until: settled`"),
        ("steps: [{faults: [{restart: web}], checks: [release-starts]}]", "`meanwhile: [release-starts]`"),
        ("{checks: [helm-uninstalls], steps: [{faults: [reapply]}]}", "`- helm-uninstalls` as the last entry"),
        ("steps: [helm-uninstalls, {faults: [reapply]}]", "is the last step"),
        ("{before: [served-again], steps: [{faults: [reapply]}]}", "under the `checks` of a step"),
        ("steps: [{faults: [{kill: web}, {kill: db, after: settled}]}]", "`until: settled`"),
    ] {
        assert!(problems(experiment).contains(line), "{experiment}: {}", problems(experiment));
    }
}

#[test]
fn a_problem_of_a_check_of_all_steps_is_reported_once() {
    let found = problems("{checks: [requests-end], steps: [{faults: [{kill: web}]}, {faults: [{kill: db}]}]}");
    assert_eq!(found.matches("`requests-end` needs `clients.timeout`").count(), 1, "{found}");
}
