//! The placeholder that stands for the calls between workloads.

use crate::calls::edges::Dependency;
use crate::calls::{self, NoDependencies};
use crate::experiment::checks::outages::was_restarted;
use crate::fault::victims::name_of;
use crate::schedule::{Calls, CallsAre, Fault, Step};
use gauntlet_core::{Error, Finding};
use gauntlet_engine::ScenarioContext;

/// Whether there may be dependencies to test. Even if no calls between workloads have been seen yet, traffic from the
/// clients may reveal some. Starting the clients just for that is worthwhile in two cases: the user has chosen the
/// requests, or the fault is a delay, which a default run does not include.
pub async fn may_have_any(ctx: &ScenarioContext, step: &Step) -> Result<Result<(), Finding>, Error> {
    let is_delay = step.calls().any(|calls| matches!(calls.are, CallsAre::Delayed(_)));
    let has_any = is_delay || calls::has_real_requests(ctx) || !calls::find(ctx).await?.is_empty();
    Ok(if has_any { Ok(()) } else { Err(NoDependencies.into()) })
}

/// One turn for each group of dependencies that can fail together. A dependency whose caller was already restarted is
/// left out, since another fault would show nothing new.
pub async fn groups(ctx: &ScenarioContext, step: &Step) -> Result<Vec<Step>, Error> {
    let Some(written) = step.calls().find(|calls| calls.to.contains('$')) else { return Ok(vec![]) };
    let fault = |dependency: &Dependency| {
        Fault::Calls(Calls {
            from: name_of(ctx, &dependency.caller),
            to: name_of(ctx, &dependency.callee),
            ports: dependency.ports.iter().copied().collect(),
            are: written.are,
        })
    };
    let mut turns = Vec::new();
    for group in calls::groups(ctx).await? {
        let faults: Vec<Fault> = group.iter().filter(|dependency| !was_restarted(ctx, dependency)).map(fault).collect();
        turns.extend((!faults.is_empty()).then(|| step.with_faults_in_place(&faults)));
    }
    Ok(turns)
}
