//! Plans and runs an experiment that is written in a file. Built-in experiments and those of users take this same way.

use super::stage::Stage;
use super::store::{self, StoreChecks};
use super::written::{Written, is_on_store};
use super::{Experiment, faults, turns};
use crate::clients::{Client, Load};
use crate::driver::Members;
use crate::driver::replicated;
use crate::schedule::{Condition, Fault, Feature, Loss, Schedule, SetUp, Step, Target, without_namespace};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::verdict::MissingCapability;
use gauntlet_core::{Error, Situation, Subject, findings};
use gauntlet_engine::{Plan, ScenarioContext};

findings! {
    NothingToUpgrade = "nothing-to-upgrade" => "the experiment has an `upgrade`, and --from names no previous release";
    RolesUnknown { workload: String } = "roles-unknown"
        => format!("no driver can ask {workload} for its primary: list it under `stores`, or name a `pod`");
    FaultNotSupported { lack: MissingCapability } = "fault-not-supported" => {
        let why = lack.message.as_ref().map_or(String::new(), |why| format!(": {why}"));
        format!("a fault needs `{}`, which this cluster lacks{why}", lack.capability)
    };
}

/// Each client that is pinned to a server reads the whole stream back at the end, so they write less.
const WITH_PINNED_CLIENTS: Load = Load::every_ms(100);

/// What the scenario that runs a file decides.
#[derive(Clone, Copy)]
pub struct Scope<'a> {
    /// Which of the stores that the file selects are meant.
    pub is_meant: &'a dyn Fn(&Store) -> bool,
    /// Finds mistakes in the input that show only on a cluster, before anything is disturbed.
    pub check_input: fn(&ScenarioContext) -> Result<(), Error>,
}

/// One plan for each subject of the experiment.
pub fn plans<'a>(deployment: Deployment<'a>, entry: &'a Schedule, scope: Scope<'_>) -> Vec<Plan<'a>> {
    let Scope { is_meant, check_input } = scope;
    let plan = |store: Option<&'a Store>| match without_roles(deployment, entry) {
        Some(workload) => Plan::untestable(RolesUnknown { workload: workload.to_owned() }),
        None => Plan::new(move |ctx| async move {
            check_input(ctx)?;
            Box::pin(run(ctx, entry, store)).await
        }),
    };
    let Some(subjects) = &entry.for_each else {
        let promises = deployment.promises_with_id(&entry.promise);
        return vec![plan(None).judges(promises)];
    };
    let stores = deployment.stores().filter(|store| is_meant(store));
    let stores = stores.filter(|store| store::is_selected(deployment, store, &subjects.store));
    let plans = stores.map(|store| {
        let plan = store::without_experiment(deployment, store, entry).unwrap_or_else(|| plan(Some(store)));
        plan.about(Subject::store(&store.name.value)).judges(store::promises(deployment, store, entry))
    });
    plans.collect()
}

/// A workload with several pods whose primary the schedule needs, and that cannot be asked for it.
fn without_roles<'a>(deployment: Deployment<'_>, entry: &'a Schedule) -> Option<&'a str> {
    let targets = entry.faults().flat_map(Fault::targets);
    let roles = targets.filter(|target| matches!(target, Target::Primary(_) | Target::Replica(_)));
    let conditions = entry.steps.iter().flat_map(|step| &step.faults).flat_map(|timed| timed.conditions());
    let awaited = conditions.filter(|it| matches!(it, Condition::NewPrimary(_))).filter_map(Condition::workload);
    roles.filter_map(Target::workload).chain(awaited).map(without_namespace).find(|name| {
        let mut stores = deployment.stores().filter(|store| store.runs_in(name));
        let is_replicated = deployment.workload(name).is_some_and(|workload| deployment.replicas(workload) > 1);
        is_replicated && !stores.any(|store| replicated::observable(deployment, store).is_some())
    })
}

/// Runs the experiment for one subject.
///
/// # Errors
/// As [`Experiment::run`].
pub async fn run(ctx: &ScenarioContext, entry: &Schedule, store: Option<&Store>) -> Result<(), Error> {
    if !can_run(ctx, entry) {
        return Ok(());
    }
    if !entry.at_start {
        ctx.sync_set_up().await?;
    }
    let members = store.map(|store| Members::new(ctx, store)).transpose()?;
    let promise = store.map_or(entry.promise.as_str(), |store| store::promise(ctx.deployment(), store, entry));
    let mut checks = members.map(|members| StoreChecks::new(members, entry, promise));
    if let Some(checks) = &checks
        && !checks.can_start_clients().await
    {
        return Ok(());
    }
    let (load, pinned) = pinned_clients(ctx, entry);
    let Some(stage) = Stage::start_series(ctx, 1, load, pinned).await? else { return Ok(()) };
    let is_healthy = match &mut checks {
        Some(checks) => checks.check_preconditions(&stage).await,
        None => true,
    };
    let written = members.map_or(Ok(entry.steps.clone()), |members| store::bound_steps(members, entry))?;
    let turns = if is_healthy { turns::in_turn(ctx, &written)? } else { vec![] };
    let steps = turns.iter().map(|(_, step)| step.clone());
    let experiment = Experiment::new(promise, Situation::NoFault, steps).defined_by(store::pinned_to(store, entry));
    let mut written = Written { ctx, name: &entry.name, promise, turns, store: checks, waiting: vec![], nodes: vec![] };
    experiment.run_on(stage, &mut written).await.map(drop)
}

/// Says why if it cannot. A later step on a store is left out on its own if the cluster lacks something for it.
fn can_run(ctx: &ScenarioContext, entry: &Schedule) -> bool {
    let capabilities = ctx.cluster().capabilities();
    let essential = entry.steps.iter().enumerate().filter(|(index, step)| *index == 0 || !is_on_store(step));
    let mut needs = essential.flat_map(|(_, step)| &step.faults).filter_map(|timed| faults::needs(&timed.fault));
    if let Some(capability) = needs.find(|capability| !capabilities.contains(capability)) {
        let message = ctx.cluster().missing_reason(capability);
        ctx.inapplicable(FaultNotSupported { lack: MissingCapability { capability, message } });
        return false;
    }
    let lacks_release = entry.set_ups().any(|it| it == SetUp::PreviousRelease) && ctx.next_release().is_err();
    if lacks_release {
        ctx.inapplicable(NothingToUpgrade);
    }
    !lacks_release
}

/// The two sides of a network partition among the servers of streams are told apart by a client for each server.
fn pinned_clients<'a>(ctx: &'a ScenarioContext, entry: &Schedule) -> (Load, Vec<Client<'a>>) {
    let is_partition = |step: &Step| is_on_store(step) && step.loss().is_some_and(Loss::is_partition);
    match entry.features().contains(&Feature::Streams) && entry.steps.iter().any(is_partition) {
        true => (WITH_PINNED_CLIENTS, Client::pinned(ctx.deployment())),
        false => (Load::USUAL, vec![]),
    }
}
