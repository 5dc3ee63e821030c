//! Selects the stores for which an experiment runs, and specializes the experiment for one store.

use crate::experiments::schedule::{Feature, STORE, Schedule, Step, StoreFilter};
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_checks::input::Model;
use gauntlet_engine::Plan;
use gauntlet_faults::Fault;
use gauntlet_faults::target::Target;
use gauntlet_faults::victims::name_of_store;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::yaml;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_stores::driver::replicated::{self, Election, NoCli, Obstacle, Question};
use gauntlet_stores::driver::{self, Members};
use serde_json::{Value, json};

findings! {
    StepLeftOut { fault: String, store: String, why: String } = "step-left-out"
        => format!("not tested: `{fault}` of a member of {store}, since {why}");
}

pub fn is_selected(deployment: OverlayContract<'_>, store: &Store, filter: &StoreFilter) -> bool {
    let has = |feature: &Feature| has(deployment, store, *feature);
    filter.name.as_ref().is_none_or(|name| *name == store.name.value)
        && filter.has.iter().all(has)
        && !filter.lacks.iter().any(has)
}

fn has(deployment: OverlayContract<'_>, store: &Store, feature: Feature) -> bool {
    let driver = driver::for_store(store);
    let election = replicated::of(deployment, store).map(|replicated| replicated.election(deployment, store));
    match feature {
        Feature::Failover => election.is_some_and(Election::is_failover),
        Feature::FixedPrimary => election == Some(Election::None),
        Feature::Sentinels => election == Some(Election::BySentinels),
        Feature::Voters => election == Some(Election::ByMembers),
        Feature::Streams => driver.model() == Model::Messages,
        Feature::Routes => driver.model() == Model::Deliveries,
        Feature::SyncedWrites => driver.synced_within().is_some(),
    }
}

/// If the experiment selects this store but cannot run for it, returns a plan that only reports the reason.
pub fn without_experiment<'a>(deployment: OverlayContract<'_>, store: &Store, entry: &Schedule) -> Option<Plan<'a>> {
    let replicated = replicated::of(deployment, store).filter(|_| is_about_members(entry))?;
    if replicated::observable(deployment, store).is_none() {
        return Some(Plan::untestable(NoCli { store: store.name.value.clone() }));
    }
    let loses_quorum =
        entry.faults().map(Fault::shape).any(|fault| fault.effect == Effect::Down && fault.hits_majority);
    Some(match replicated.obstacle(deployment, store, loses_quorum)? {
        Obstacle::Impossible(why) => Plan::impossible(why),
        Obstacle::Untestable(why) => Plan::untestable(why),
    })
}

fn is_about_members(entry: &Schedule) -> bool {
    entry.features().iter().any(|feature| feature.needs_members())
}

/// The id of the promise that the experiment's checks count for.
pub fn promise<'a>(deployment: OverlayContract<'a>, store: &'a Store, entry: &'a Schedule) -> &'a str {
    match entry.promise.is_written() {
        true => &entry.promise,
        false if is_about_members(entry) => replicated::promise(deployment, store),
        false => driver::durability(store),
    }
}

/// The ids of the promises that the experiment tests.
pub fn promises<'a>(deployment: OverlayContract<'a>, store: &'a Store, entry: &'a Schedule) -> Vec<&'a str> {
    match entry.promise.is_written() {
        true => deployment.promises_with_id(&entry.promise),
        false => driver::promises(store).chain([promise(deployment, store, entry)]).collect(),
    }
}

/// The experiment for this store alone.
pub fn pinned_to(store: Option<&Store>, entry: &Schedule) -> Schedule {
    let mut pinned = Schedule { overlays: Default::default(), ..entry.clone() };
    if let Some((subjects, store)) = pinned.for_each.as_mut().zip(store) {
        subjects.store.name = Some(store.name.value.clone());
    }
    pinned
}

/// Returns the steps with `$store` replaced by the name of the store's workload. If the store's objective limits how
/// long a member may take to rejoin, that limit is the default for each step's recovery time.
///
/// # Errors
/// The steps cannot be read again, which is a bug.
pub fn bound_steps(members: Members<'_>, entry: &Schedule) -> Result<Vec<Step>, Error> {
    let Members { ctx, store, .. } = members;
    let mut steps = json!(entry.steps);
    replace(&mut steps, &name_of_store(members));
    let mut steps: Vec<Step> =
        yaml::parse(&entry.name, &steps.to_string()).map_err(|problem| Error::harness(problem.to_string()))?;
    let written = entry.steps.iter().flat_map(|step| &step.meanwhile);
    for (action, written) in steps.iter_mut().flat_map(|step| &mut step.meanwhile).zip(written) {
        action.line = written.line;
    }
    let deployment = ctx.overlay_contract();
    let has_objective = deployment.failover(&store.name).is_some() || deployment.consensus(&store.name).is_some();
    let is_objective_time = has_objective && is_about_members(entry) && !entry.promise.is_written();
    let default_limit = is_objective_time.then(|| HumanDuration(replicated::rejoins_within(deployment, store)));
    steps.iter_mut().for_each(|step| step.recovers_within = step.recovers_within.or(default_limit));
    Ok(steps)
}

/// Why a fault on the store's members cannot be injected on this cluster.
pub async fn obstacle(question: Question<'_>, fault: &Fault) -> Option<Finding> {
    let members = question.members;
    let lacking = fault.needs().filter(|needed| !members.ctx.cluster().capabilities().contains(needed));
    let why = match lacking {
        Some(capability) => format!("this cluster lacks `{capability}`"),
        None if fault.nodes().is_some_and(|targets| matches!(targets.0[..], [Target::Primary(_)])) => {
            let primaries = question.status().await.primaries();
            if primaries.is_empty() || primaries.iter().any(|pod| members.is_on_worker(pod)) {
                return None;
            }
            "its primary runs on a node that must not be disturbed".to_owned()
        }
        None => return None,
    };
    Some(StepLeftOut { fault: fault.key(), store: members.store.name.value.clone(), why }.into())
}

fn replace(value: &mut Value, workload: &str) {
    match value {
        Value::String(name) if name == STORE => workload.clone_into(name),
        Value::Array(items) => items.iter_mut().for_each(|item| replace(item, workload)),
        Value::Object(keys) => keys.values_mut().for_each(|item| replace(item, workload)),
        _ => {}
    }
}
