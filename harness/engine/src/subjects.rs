//! Runs the plans of one scenario, subject after subject, on one cluster.

use crate::context::ScenarioContext;
use crate::scenario::{ConfirmStores, Plan, Scenario};
use crate::startup;
use gauntlet_core::contract::store::Store;
use gauntlet_core::event::Phase;
use gauntlet_core::{Check, CheckResult, Contract, Error, Finding, Subject, check_kinds, findings};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;

check_kinds! {
    TESTED = "tested", "{subject} is tested";
}

findings! {
    NotSteadyAfterFailure = "not-steady-after-failure"
        => "the system did not return to its steady state after the failure of an earlier subject";
}

/// Timeout for the steady state before each subject.
const STEADY_WITHIN: Duration = Duration::from_secs(120);

/// The context with only the inferred stores that are `confirmed` on its cluster.
/// The first scenario that may use them finds out.
///
/// # Errors
/// There is no steady state, or a client could not be started.
pub(crate) async fn with_stores(
    mut ctx: ScenarioContext,
    confirm: ConfirmStores,
    confirmed: Arc<OnceCell<Arc<Contract>>>,
) -> Result<ScenarioContext, Error> {
    if !ctx.contract.stores.iter().any(Store::is_inferred) {
        return Ok(ctx);
    }
    if ctx.info.name == startup::SCENARIO {
        Arc::make_mut(&mut ctx.contract).stores.clear();
        return Ok(ctx);
    }
    let find = || async {
        ctx.steady_state(STEADY_WITHIN).await?;
        ctx.cluster().flush_dns_cache().await?;
        confirm(&ctx).await.map(Arc::new)
    };
    let contract = confirmed.get_or_try_init(find).await.map_err(|error| error.doing("cannot confirm the stores"))?;
    ctx.contract = contract.clone();
    Ok(ctx)
}

/// Brings the system to its steady state before each subject. A subject that cannot be tested is recorded as not
/// judged, so that the others do not stand for it.
///
/// # Errors
/// A subject could not be judged.
pub(crate) async fn run(scenario: &dyn Scenario, first: ScenarioContext) -> Result<(), Error> {
    let count = match scenario.plan(first.deployment()) {
        Ok(plans) => plans.len(),
        Err(why) => {
            first.inapplicable(why);
            return Ok(());
        }
    };
    let mut skipped = Vec::new();
    for number in 0..count {
        let mut ctx = first.for_subject(number);
        let is_ready = prepare(&mut ctx).await?;
        let plans = scenario.plan(ctx.deployment()).map_err(|why| Error::harness(why.message))?;
        let Some(Plan { subject, promises, work }) = plans.into_iter().nth(number) else { break };
        let obstacle = match work {
            Ok(work) if is_ready => {
                if let Some(name) = subject.as_ref().and_then(Subject::name).filter(|_| count > 1) {
                    ctx.note(format!("subject {} of {count}: {name}", number + 1));
                }
                let ended = work(&ctx).await;
                ctx.check_undisturbed().await;
                ctx.check_memory();
                ctx.report_bystanders().await;
                ended?;
                ctx.end_tests().await?;
                ctx.observe(|observations| observations.inapplicable.take())
            }
            Ok(_) => Some(NotSteadyAfterFailure.into()),
            Err(obstacle) => Some(obstacle),
        };
        skipped.extend(obstacle.map(|why| (subject, promises, why)));
    }
    match skipped.first() {
        Some((.., why)) if skipped.len() == count => first.inapplicable(why.clone()),
        _ => skipped.into_iter().for_each(|(subject, promises, why)| record_untested(&first, subject, &promises, &why)),
    }
    Ok(())
}

/// Returns `false` if a failure that is already recorded explains why there is no steady state.
async fn prepare(ctx: &mut ScenarioContext) -> Result<bool, Error> {
    ctx.phase(Phase::SteadyState);
    if let Err(error) = ctx.steady_state(STEADY_WITHIN).await {
        let has_failed = ctx.observe(|observations| observations.checks.iter().any(CheckResult::is_broken));
        return if has_failed {
            Ok(false)
        } else {
            Err(error.doing("the system was not in its steady state before the fault"))
        };
    }
    // Addresses of pods that an earlier scenario replaced must not disturb this one's control.
    ctx.cluster().flush_dns_cache().await?;
    ctx.find_ways_in().await?;
    ctx.begin();
    Ok(true)
}

fn record_untested(ctx: &ScenarioContext, subject: Option<Subject>, promises: &BTreeSet<String>, why: &Finding) {
    ctx.note(format!("{} is not tested: {why}", subject.as_ref().and_then(Subject::name).unwrap_or("a subject")));
    for promise in promises {
        ctx.record(Check { subject: subject.clone(), ..ctx.check(TESTED, promise) }.not_judged(why.clone()));
    }
}
