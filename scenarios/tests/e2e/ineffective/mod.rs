//! A scenario whose fault has no effect is inconclusive for that reason, and not because something else went wrong.

mod cluster;
mod unenforced;

use crate::case::Case;
use crate::run::run_one;
use cluster::Ineffective;
use gauntlet_core::verdict::{Claim, Reason, SkipReason};
use gauntlet_core::{Capability, Verdict};
use gauntlet_engine::Scenario;
use live_test::Trial;

/// Scenarios that need a capability but inject no fault, or only documented commands, which no cluster can make
/// ineffective.
const ONLY_LOOK: [&str; 4] = ["security.pods", "security.access", "volumes.promises", "procedures.printed"];

/// Scenarios whose faults need no capability: they only delete or change deployed objects.
const REPLACE_PODS: [&str; 3] = ["release.restart", "release.rollback", "pod.kill"];

/// Why a scenario has to be inconclusive.
#[derive(Debug, Clone, Copy)]
enum ExpectedReason {
    /// A fault of this kind was injected, and there is no proof of its effect.
    UnprovenEffect(&'static str),
    /// There was no node to drain.
    NoFault,
}

impl ExpectedReason {
    fn for_scenario(name: &str) -> Self {
        Self::UnprovenEffect(match name {
            "drain.nodes" | "drain.quorum" => return Self::NoFault,
            "api.outage" => "api-outage",
            "autoscaler.load" | "autoscaler.scale-down" => "load-pods",
            "backup.etcd" | "backup.mysql" | "backup.nats" | "backup.postgres" | "backup.redis" => "wipe",
            "backup.faulty" | "backup.jobs" | "etcd.member-loss" | "nats.peer-loss" | "nats.quorum-loss"
            | "postgres.failover" | "redis.failover" | "worker.loss" => "hold-container",
            "dependency.outage" | "dependency.slow" | "dns.outage" | "nats.partition" | "store.partition" => "traffic",
            "disk.full" => "full-volumes",
            "network.matrix" => "policy",
            "node.freeze"
            | "node.isolation"
            | "node.loss"
            | "postgres.node-failover"
            | "store.power-loss"
            | "zone.loss" => "node-outage",
            "pod.kill" => "kill-pods",
            "release.restart" => "rolling-restart",
            "release.rollback" => "failing-release",
            _ => panic!("add the kind of the first fault of {name} to {}", file!()),
        })
    }

    fn matches(self, reason: &Reason) -> bool {
        match (self, reason) {
            (Self::UnprovenEffect(kind), Reason::Unproven { fault, claim: Claim::Effect }) => {
                fault.to_string().starts_with(kind)
            }
            (Self::NoFault, Reason::NoFault) => true,
            _ => false,
        }
    }

    fn explains(self, verdict: &Verdict) -> bool {
        let Verdict::Inconclusive { reasons } = verdict else { return false };
        verdict.errors().is_empty() && reasons.iter().any(|reason| self.matches(reason))
    }
}

pub fn trials(healthy: &Case, scenario: &'static dyn Scenario) -> impl Iterator<Item = Trial> {
    let inconclusive = provider(scenario).map(|provider| is_inconclusive(healthy.clone(), scenario, provider));
    let skipped = (scenario.info().name == "network.matrix").then(|| is_skipped(healthy.clone(), scenario));
    inconclusive.into_iter().chain(skipped)
}

/// The clusters on which the scenario's fault has no effect, if there are any.
fn provider(scenario: &dyn Scenario) -> Option<Ineffective> {
    let info = scenario.info();
    if REPLACE_PODS.contains(&info.name) {
        Some(Ineffective::where_pods_stay())
    } else if info.needs.is_empty() || ONLY_LOOK.contains(&info.name) {
        None
    } else if info.needs.contains(&Capability::DrainNodes) {
        Some(Ineffective::without_workers())
    } else {
        Some(Ineffective::default())
    }
}

fn is_inconclusive(case: Case, scenario: &'static dyn Scenario, provider: Ineffective) -> Trial {
    let name = scenario.info().name;
    live_test::trial(format!("{}::{name}::is_inconclusive_when_the_fault_is_ineffective", case.system), move || {
        let reason = ExpectedReason::for_scenario(name);
        let judged = run_one(&case, scenario, provider)?;
        judged.expect(reason.explains(&judged.verdict), &format!("inconclusive by {reason:?}"))
    })
}

fn is_skipped(case: Case, scenario: &'static dyn Scenario) -> Trial {
    let name = format!("{}::{}::is_skipped_where_policies_are_not_enforced", case.system, scenario.info().name);
    live_test::trial(name, move || {
        let capability = Capability::EnforcePolicies;
        let expected = Verdict::Skipped { reason: SkipReason::Unsuited { capability } };
        let judged = run_one(&case, scenario, Ineffective::without(capability))?;
        judged.expect(judged.verdict == expected, &format!("{expected:?}"))
    })
}
