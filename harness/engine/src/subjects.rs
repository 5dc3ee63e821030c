//! Runs the plans of one scenario on one cluster. There is one plan for each subject, such as a store.

use crate::context::{DeploymentContext, InspectionContext, ResultContext, ScenarioContext};
use crate::scenario::{Plan, Scenario};
use crate::untested::TESTED;
use crate::{coverage, startup};
use gauntlet_findings::{Error, Finding, Outcome, built_in_check, findings};
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::contract::store::Store;
use gauntlet_model::{Contract, Situation};
use gauntlet_recording::coverage::is_untested;
use gauntlet_recording::event::Phase;
use gauntlet_recording::scenario::ClusterNeed;
use gauntlet_recording::{Check, CheckResult, Subject};
use gauntlet_stores::confirmed::{ONE_SYSTEM, Unusable};
use gauntlet_stores::stores::confirmation;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

findings! {
    StoreUnusable { store: String, why: Finding } = "store-unusable" => format!("clients cannot use {store}: {why}");
    SameName { namespace: String } = "same-name" => format!(
        "only its startup is checked, since clients and faults target the workload with the same name in {namespace}; \
         test the two in separate runs"
    );
    SubjectsLeftOut { left: usize, of: usize } = "subjects-left-out"
        => format!("not tested: the last {left} of {of} experiments or subjects, after an error in an earlier one");
    NotSteadyAfterFailure = "not-steady-after-failure"
        => "the system did not return to its steady state after the failure of an earlier subject";
}

/// Timeout for the steady state before each subject.
const STEADY_WITHIN: Duration = Duration::from_secs(120);

impl InspectionContext {
    /// The contract with only the inferred stores that are confirmed on the cluster. The first call probes the stores.
    ///
    /// # Errors
    /// There is no steady state, or a client could not be started.
    pub async fn confirmed_model(&self) -> Result<Arc<Contract>, Error> {
        let find = || async {
            self.steady_state(STEADY_WITHIN).await?;
            self.cluster().flush_dns_cache().await?;
            let confirmed = Box::pin(confirmation::confirm(self)).await?;
            confirmed.remarks.iter().for_each(|remark| self.remark(remark.clone()));
            confirmed.results.iter().for_each(|result| self.record(result.clone()));
            Ok::<_, Error>(confirmed)
        };
        let confirmed = self.confirmed.get_or_try_init(find).await;
        Ok(confirmed.map_err(|error| error.doing("cannot confirm the stores"))?.contract.clone())
    }
}

/// Gives the context the stores that are confirmed on the cluster. The startup scenario is exempt, so that it can begin
/// to watch pods without waiting for the confirmation.
async fn with_stores(mut ctx: ScenarioContext) -> Result<ScenarioContext, Error> {
    if ctx.info.name != startup::SCENARIO && confirmation::is_needed(&ctx) {
        ctx.deployed_mut().live.contract = ctx.confirmed_model().await?;
    }
    Ok(ctx)
}

/// Runs the scenario's plans, and records the subjects that it could not test.
///
/// # Errors
/// An error prevented a subject from being tested.
pub(crate) async fn run(scenario: &dyn Scenario, planned: ScenarioContext) -> Result<(), Error> {
    let ctx = with_stores(planned.clone()).await?;
    run_plans(scenario, &ctx).await?;
    ctx.check_late_workloads().await?;
    record_unusable_stores(scenario, &planned, &ctx);
    record_duplicate_names(&ctx);
    ctx.observe(|observations| {
        // If the scenario was marked as not applicable but has one of these results, remove the mark, so that the
        // verdict reports the result instead of a skip.
        let is_reason = |result: &CheckResult| {
            result.check.is(ONE_SYSTEM) || (is_untested(&result.check) && result.outcome == Outcome::Inconclusive)
        };
        if observations.checks.iter().any(is_reason) {
            observations.without_fault |= observations.inapplicable.take().is_some();
        }
    });
    Ok(())
}

/// Reports workloads that share a name. A contract identifies workloads by name alone, so it omits the second one.
fn record_duplicate_names(ctx: &ResultContext) {
    let deployed = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&deployed);
    for (duplicate, _) in manifests.unusable.iter().filter(|(workload, _)| workload.is_serving()) {
        let first = manifests
            .workloads
            .iter()
            .find(|workload| workload.name == duplicate.name && workload.namespace != duplicate.namespace);
        let Some(first) = first else { continue };
        let subject = Subject::object(format!("{} {}/{}", duplicate.kind, duplicate.namespace, duplicate.name));
        let why = SameName { namespace: first.namespace.to_owned() };
        if ctx.info.name == startup::SCENARIO {
            ctx.record_gap(subject, why.into());
        } else if ctx.observe(|observations| !coverage::faults_on(observations, first.namespace, first.name).is_empty())
        {
            ctx.cannot_test(subject, why);
        }
    }
}

/// Records each store that clients cannot use, if the scenario had a plan for the store or one of its faults hit the
/// store.
fn record_unusable_stores(scenario: &dyn Scenario, planned: &DeploymentContext, ctx: &InspectionContext) {
    let plans = scenario.plan(planned.overlay_contract()).unwrap_or_default();
    let has_no_plan_left = scenario.plan(ctx.overlay_contract()).is_err();
    for (store, unusable) in ctx.unusable_stores() {
        let subject = Subject::store(&store.name.value);
        let is_for_subject = |plan: &Plan<'_>| match &plan.subject {
            Some(planned @ Subject::Store(_)) => *planned == subject,
            _ => has_no_plan_left,
        };
        let had_plan =
            plans.iter().any(|plan| is_for_subject(plan) && (plan.obstacle().is_none() || plan.is_untestable))
                || might_be_subject(scenario, ctx, store);
        let was_hit = ctx.overlay_contract().workloads_of(store).into_iter().any(|entry| {
            ctx.observe(|observations| {
                !coverage::faults_on(observations, &entry.namespace.value, &entry.name.value).is_empty()
            })
        });
        let (Unusable::Absent(why) | Unusable::Replica(why) | Unusable::Untestable(why) | Unusable::Split(why)) =
            unusable;
        if had_plan && has_no_plan_left {
            ctx.inapplicable(StoreUnusable { store: store.name.value.clone(), why: why.clone() });
        }
        match unusable {
            Unusable::Split(_) if had_plan || was_hit || ctx.info.name == startup::SCENARIO => {
                let check = ctx.check(ONE_SYSTEM, built_in_check::KEEPS_DATA.id).when(Situation::NoFault);
                ctx.check_step(&check.about(subject), Err(why.clone()));
            }
            Unusable::Untestable(_) if had_plan || (was_hit && !store.is_cache()) => {
                ctx.cannot_test(subject, why.clone())
            }
            Unusable::Untestable(_) | Unusable::Replica(_) if had_plan || was_hit => {
                ctx.record_gap(subject, why.clone())
            }
            _ => {}
        }
    }
}

/// Whether the scenario might have tested this store if the store, and the others of its kind, had been usable.
fn might_be_subject(scenario: &dyn Scenario, ctx: &InspectionContext, store: &Store) -> bool {
    let untestable = ctx.unusable_stores().iter().filter(|(other, why)| {
        let counts = match why {
            Unusable::Untestable(_) => !other.is_cache(),
            Unusable::Replica(_) | Unusable::Split(_) => true,
            Unusable::Absent(_) => false,
        };
        counts && other.kind.image == store.kind.image
    });
    let mut contract = ctx.overlay_contract().contract.clone();
    contract.stores = untestable.map(|(other, _)| other.clone()).collect();
    contract.origin.has_operators = false;
    let with_untestable_only = ctx.with_contract(contract);
    with_untestable_only.overlay_contract().store(&store.name).is_some()
        && scenario.awaits_answers(with_untestable_only.overlay_contract())
}

/// Runs the plans, and waits for the steady state before each. If a subject is left out, its promises are recorded as
/// skipped. Otherwise such a promise could pass just because another subject was tested.
async fn run_plans(scenario: &dyn Scenario, first: &ScenarioContext) -> Result<(), Error> {
    let count = match scenario.plan(first.overlay_contract()) {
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
        if !ctx.info.disturbs_nothing
            && scenario.cluster(ctx.overlay_contract(), ctx.next.is_some()) != ClusterNeed::JustStarted
        {
            ctx.sync_set_up().await?;
        }
        let plans = scenario.plan(ctx.overlay_contract()).map_err(|why| Error::harness(why.message))?;
        let Some(Plan { subject, promises, work, is_untestable }) = plans.into_iter().nth(number) else { break };
        let obstacle = match work {
            Ok(work) if is_ready => {
                if let Some(name) = subject.as_ref().and_then(Subject::name).filter(|_| count > 1) {
                    ctx.note(format!("subject {} of {count}: {name}", number + 1));
                }
                let ended = work(&ctx).await;
                ctx.record_intervals();
                ctx.check_undisturbed().await;
                ctx.check_memory();
                ctx.report_untargeted_pods().await;
                if ended.is_err() && number + 1 < count {
                    ctx.remark(SubjectsLeftOut { left: count - number - 1, of: count });
                }
                ended?;
                ctx.observe(|observations| observations.inapplicable.take())
            }
            Ok(_) => Some(NotSteadyAfterFailure.into()),
            Err(obstacle) => Some(obstacle),
        };
        if is_untestable && let Some((subject, why)) = subject.clone().zip(obstacle.clone()) {
            ctx.cannot_test(subject, why);
        }
        skipped.extend(obstacle.map(|why| (subject, promises, why)));
    }
    match skipped.first() {
        Some((.., why)) if skipped.len() == count => first.inapplicable(why.clone()),
        _ => skipped.into_iter().for_each(|(subject, promises, why)| record_untested(first, subject, &promises, &why)),
    }
    Ok(())
}

/// Waits for the steady state, and prepares the context for the next subject. Returns `false` if a failure that is
/// already recorded explains why there is no steady state.
async fn prepare(ctx: &mut ScenarioContext) -> Result<bool, Error> {
    ctx.phase(Phase::SteadyState);
    if let Err(error) = ctx.steady_state(STEADY_WITHIN).await {
        let has_failed = ctx.observe(|observations| observations.checks.iter().any(CheckResult::is_failed));
        return if has_failed {
            Ok(false)
        } else {
            Err(error.doing("the system was not in its steady state before the fault"))
        };
    }
    // DNS may still have cached the addresses of pods that an earlier scenario replaced. Stale addresses would fail
    // this scenario's control, the phase in which clients run without any fault.
    ctx.cluster().flush_dns_cache().await?;
    ctx.find_ways_in().await?;
    ctx.inspection.begin();
    Ok(true)
}

fn record_untested(ctx: &ResultContext, subject: Option<Subject>, promises: &BTreeSet<String>, why: &Finding) {
    ctx.note(format!("{} is not tested: {why}", subject.as_ref().and_then(Subject::name).unwrap_or("a subject")));
    for promise in promises {
        ctx.record(Check { subject: subject.clone(), ..ctx.check(TESTED, promise) }.skipped(why.clone()));
    }
}
