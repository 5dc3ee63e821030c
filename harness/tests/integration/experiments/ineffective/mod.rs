//! Tests that a scenario whose fault has no effect is inconclusive for that reason, and not because something else went
//! wrong. Each kind of fault is tested once, on a small system.

mod cluster;
mod unenforced;

use super::case::Case;
use super::run::run;
use cluster::Ineffective;
use gauntlet_model::Capability;
use gauntlet_recording::Verdict;
use gauntlet_recording::verdict::{Claim, Reason, SkipReason};
use live_test::{Failed, Test};

/// A kind of fault, with a bundled system and a scenario whose first fault is of that kind.
struct Fault {
    kind: &'static str,
    system: &'static str,
    scenario: &'static str,
}

/// Faults that a cluster injects through one of its capabilities, or that delete data or create a NetworkPolicy.
const OF_THE_CLUSTER: &[Fault] = &[
    Fault { kind: "api-outage", system: "guestbook", scenario: "api.outage" },
    Fault { kind: "crash-container", system: "voting", scenario: "worker.loss" },
    Fault { kind: "full-volumes", system: "pinboard", scenario: "disk.full" },
    Fault { kind: "load-pods", system: "nexus", scenario: "autoscaler.load" },
    Fault { kind: "node-outage", system: "guestbook", scenario: "node.loss" },
    Fault { kind: "policy", system: "nexus", scenario: "network.matrix" },
    Fault { kind: "traffic", system: "pinboard", scenario: "dependency.outage" },
    Fault { kind: "wipe", system: "catalog", scenario: "backup.mysql" },
];

/// Faults that replace pods through the Kubernetes API.
const OF_PODS: &[Fault] = &[
    Fault { kind: "failing-release", system: "guestbook", scenario: "release.rollback" },
    Fault { kind: "kill-pods", system: "guestbook", scenario: "pod.kill" },
    Fault { kind: "rolling-restart", system: "guestbook", scenario: "release.restart" },
];

impl Fault {
    fn test(&'static self, provider: Ineffective) -> Test {
        let name = format!("{}_without_effect_is_inconclusive", self.kind);
        Test::new(module_path!(), &name, move || {
            let judged = run(&Case::bundled(self.system)?, self.scenario, provider)?;
            let is_expected = is_inconclusive(&judged.verdict, |reason| self.is_unproven(reason));
            judged.expect(is_expected, &format!("an inconclusive result, since {} has no proven effect", self.kind))
        })
    }

    fn is_unproven(&self, reason: &Reason) -> bool {
        matches!(reason, Reason::Unproven { fault, claim: Claim::Effect } if fault.to_string().starts_with(self.kind))
    }
}

/// Whether the verdict is inconclusive for an expected reason, and without an error.
fn is_inconclusive(verdict: &Verdict, is_expected: impl Fn(&Reason) -> bool) -> bool {
    let Verdict::Inconclusive { reasons } = verdict else { return false };
    verdict.errors().is_empty() && reasons.iter().any(is_expected)
}

fn a_drain_without_a_node_is_inconclusive() -> Result<(), Failed> {
    let provider = Ineffective { has_no_workers: true, ..Ineffective::default() };
    let judged = run(&Case::bundled("guestbook")?, "drain.nodes", provider)?;
    let errors = judged.verdict.errors();
    let is_expected = matches!(&errors[..], [Reason::Error { message }] if message.starts_with("no node that may"));
    judged.expect(is_expected, "an inconclusive result, since there is no node to drain")
}

fn the_matrix_is_inconclusive_where_policies_are_not_enforced() -> Result<(), Failed> {
    let capability = Capability::EnforcePolicies;
    let expected = Verdict::Skipped { reason: SkipReason::Unsuited { capability } }.required();
    let provider = Ineffective { without: [capability].into(), ..Ineffective::default() };
    let judged = run(&Case::small("guarded-redis")?, "network.matrix", provider)?;
    judged.expect(judged.verdict == expected, &format!("{expected:?}"))
}

pub fn tests() -> Vec<Test> {
    let of_the_cluster = OF_THE_CLUSTER.iter().map(|fault| fault.test(Ineffective::default()));
    let of_pods = OF_PODS.iter().map(|fault| fault.test(Ineffective { pods_stay: true, ..Ineffective::default() }));
    let others = live_test::tests![
        a_drain_without_a_node_is_inconclusive,
        the_matrix_is_inconclusive_where_policies_are_not_enforced
    ];
    of_the_cluster.chain(of_pods).chain(others).map(Test::slow).collect()
}
