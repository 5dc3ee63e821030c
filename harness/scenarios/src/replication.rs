//! Records whether the replicas of stores are in sync.

use gauntlet_checks::status::{Condition, REPLICAS_IN_SYNC, State, StatusCheck};
use gauntlet_engine::{InspectionContext, Plan};
use gauntlet_findings::{Error, Finding, built_in_check};
use gauntlet_model::Situation;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Subject;
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::{self, Election, Question};
use gauntlet_stores::driver::watch::{IN_SYNC_WITHIN, expect};
use gauntlet_stores::stores::warnings;
use std::time::Duration;

/// Waits for the condition within its limit, records the results with their samples, and returns whether it was met.
pub async fn judge(ctx: &InspectionContext, question: Question<'_>, expected: StatusCheck) -> bool {
    let timeout = Duration::from_micros(expected.limit_us);
    let sampled = question.wait(expected, timeout).await;
    let is_met = sampled.decide().state == State::Met;
    ctx.check_input(sampled);
    is_met
}

/// Waits until the store has one primary with all its replicas. Records a result only if that does not happen.
pub async fn is_replicating(ctx: &InspectionContext, members: Members<'_>, promise: &str) -> bool {
    let question = Question::new(members);
    let check = question.check(REPLICAS_IN_SYNC, promise).when(Situation::NoFault);
    judge(ctx, question, expect(check, Condition::Replicating, IN_SYNC_WITHIN)).await
}

/// Checks that the replicas of every store with a primary are in sync. Otherwise the store is not in its steady state,
/// even if its pods are ready.
///
/// # Errors
/// Such a store has no workload.
pub async fn check_replication(ctx: &InspectionContext) -> Result<(), Error> {
    let deployment = ctx.overlay_contract();
    // Without a failover objective, replication is expected only of members that were seen to replicate.
    let should_replicate = |store: &Store| deployment.failover(&store.name).is_some() || store.has_observed_members();
    for store in replicated::stores(deployment, |election| election != Election::ByMembers) {
        if should_replicate(store) && !store.cli.is_empty() {
            is_replicating(ctx, Members::new(ctx, store)?, replicated::promise(deployment, store)).await;
        }
    }
    Ok(())
}

/// Returns a plan for each replication problem of the store. Running the plan only reports the problem.
pub fn plans(store: &Store) -> Vec<Plan<'_>> {
    let subject = Subject::store(&store.name.value);
    let plan = |finding| Plan::inspection(move |ctx| report(ctx, store, finding)).about(subject.clone());
    warnings::of(store).into_iter().map(plan).collect()
}

async fn report(ctx: &InspectionContext, store: &Store, finding: Finding) -> Result<(), Error> {
    let check = ctx.check(REPLICAS_IN_SYNC, built_in_check::SERVES.id).about(Subject::store(&store.name.value));
    let check = check.when(Situation::NoFault);
    let is_defect = warnings::is_defect(ctx, store, &finding);
    ctx.record(if is_defect { check.failed(finding.clone()) } else { check.warning(finding.clone()) });
    ctx.inapplicable(finding);
    Ok(())
}
