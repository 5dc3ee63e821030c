//! The placeholder that stands for the calls between workloads.

use crate::experiments::calls::edges::{self, Dependency};
use crate::experiments::calls::{self, NoDependencies};
use crate::experiments::schedule::{EACH, Step};
use gauntlet_checks::callers::KilledForDependency;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::Fault;
use gauntlet_faults::kinds::calls::{Calls, CallsAre};
use gauntlet_faults::target::Targets;
use gauntlet_faults::victims::{name_of, refers_to};
use gauntlet_findings::{Error, Finding, findings};
use std::collections::BTreeMap;

findings! {
    NoMatchingCall { from: String, to: String } = "no-matching-call"
        => format!("not tested: a step with calls from {from} to {to}, since no such call is known");
    OnlyProbes = "only-probes"
        => "clients request only the paths of probes, which may not use a dependency: add `records` to a \
        contract, or --get URL, to test that requests succeed again";
}

/// Whether there may be dependencies to test. Even if no calls between workloads have been seen yet, traffic from the
/// clients may reveal some. Starting the clients just for that is worthwhile in two cases: the user has chosen the
/// requests, or the fault is a delay, which a default run does not include.
pub async fn may_have_any(ctx: &ScenarioContext, step: &Step) -> Result<Result<(), Finding>, Error> {
    let is_delay = step.calls().any(|calls| matches!(calls.are, CallsAre::Delayed(_)));
    let has_any = is_delay || calls::has_real_requests(ctx) || !calls::find(ctx).await?.is_empty();
    Ok(if has_any { Ok(()) } else { Err(NoDependencies.into()) })
}

/// The turns of the dependencies between the two ends that the step names. A dependency whose caller was already
/// restarted is left out, since another fault would show nothing new.
pub async fn groups(ctx: &ScenarioContext, step: &Step) -> Result<Vec<Step>, Error> {
    let Some(Fault::Calls(written)) = step.faults_with_placeholder().next() else { return Ok(vec![]) };
    let fault = |dependency: &Dependency| {
        let ports =
            if written.ports.is_empty() { Vec::from_iter(dependency.ports.clone()) } else { written.ports.clone() };
        Fault::Calls(Calls::new(name_of(ctx, &dependency.caller), name_of(ctx, &dependency.callee), ports, written.are))
    };
    let is_end = |end: &Targets, workload: &WorkloadRef| {
        end.names().any(|name| name.contains('$') || refers_to(name, &workload.namespace, &workload.name))
    };
    let [from, to] = [&written.from, &written.to].map(|end| Vec::from_iter(end.names()).join(", "));
    let mut found = calls::find(ctx).await?;
    found.retain(|dependency| is_end(&written.from, &dependency.caller) && is_end(&written.to, &dependency.callee));
    if found.is_empty() {
        ctx.inapplicable(NoDependencies);
        if !ctx.fault_intervals().is_empty() {
            ctx.remark(NoMatchingCall { from: from.clone(), to: to.clone() });
        }
    } else if !calls::has_real_requests(ctx) {
        ctx.remark(OnlyProbes);
    }
    let mut turns = Vec::new();
    for group in grouped(found, from == EACH, to == EACH) {
        let faults: Vec<Fault> = group.iter().filter(|dependency| !was_restarted(ctx, dependency)).map(fault).collect();
        turns.extend((!faults.is_empty()).then(|| step.with_faults_in_place(&faults)));
    }
    Ok(turns)
}

/// Whether a liveness probe restarted the caller during an earlier outage of this dependency.
fn was_restarted(ctx: &ScenarioContext, dependency: &Dependency) -> bool {
    let of_caller = ctx.results().into_iter().filter(|result| result.check.subject_name() == dependency.caller.name);
    let mut kills = of_caller.filter_map(|result| result.finding.read::<KilledForDependency>());
    kills.any(|killed| killed.dependency == dependency.callee.name)
}

/// The dependencies that fail together. With `each_callee`, a caller loses one callee at a time, and callers that do
/// not affect each other share a turn unless `each_caller` is set too.
fn grouped(all: Vec<Dependency>, each_caller: bool, each_callee: bool) -> Vec<Vec<Dependency>> {
    let mut groups: BTreeMap<Option<WorkloadRef>, Vec<Dependency>> = BTreeMap::new();
    for dependency in all {
        let caller = if each_caller { Some(dependency.caller.clone()) } else { None };
        groups.entry(caller).or_default().push(dependency);
    }
    if each_callee {
        groups.values().flat_map(|group| edges::independent(group)).collect()
    } else {
        groups.into_values().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_end_is_taken_in_turn_if_it_is_written_as_each() {
        let calls = |(caller, callee)| Dependency {
            caller: WorkloadRef::new("Deployment", "shop", caller),
            callee: WorkloadRef::new("Deployment", "shop", callee),
            ports: [].into(),
        };
        for (each_caller, each_callee, expected) in [
            (false, false, "ax ay bx"),
            (false, true, "ax bx; ay"),
            (true, false, "ax ay; bx"),
            (true, true, "ax; ay; bx"),
        ] {
            let groups = grouped([("a", "x"), ("a", "y"), ("b", "x")].map(calls).into(), each_caller, each_callee);
            let ends = |dependency: &Dependency| format!("{}{}", dependency.caller.name, dependency.callee.name);
            let turns = groups.iter().map(|group| group.iter().map(ends).collect::<Vec<_>>().join(" "));
            assert_eq!(turns.collect::<Vec<_>>().join("; "), expected);
        }
    }
}
