//! Plans and runs an experiment that is defined in a file. Built-in experiments and users' experiments share this code.

use super::run::Run;
use super::running::RunningExperiment;
use super::{placeholders, preconditions, samplers, subject};
use crate::clients::{Client, Load, Started, start_all};
use crate::experiments::drain::floor::{self, Floor};
use crate::experiments::replacement::configuration::Configuration;
use crate::experiments::replacement::helm::{self, NoChart};
use crate::experiments::schedule::{Action, Condition, Feature, Impact, Placeholder, STORE, Schedule, SetUp, Step};
use crate::replication;
use futures::FutureExt;
use gauntlet_checks::experiment::Source;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::host::programs;
use gauntlet_engine::{Plan, ScenarioContext};
use gauntlet_faults::Fault;
use gauntlet_faults::target::Target;
use gauntlet_faults::victims::{RolesUnknown, without_namespace};
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, findings, suggest};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Subject;
use gauntlet_recording::verdict::MissingCapability;
use gauntlet_stores::driver::{Members, replicated};

findings! {
    NothingToUpgrade = "nothing-to-upgrade"
        => "the experiment has an `upgrade`, and --from names no previous release";
    SameRelease = "same-release"
        => "the release changes no workload and no other object, since nothing differs from the release of --from";
    ReleasesDiffer { images: Vec<String>, objects: Vec<String> } = "releases-differ" => {
        let images = if images.is_empty() { "no image differs".to_owned() } else { abridged(images) };
        let objects = if objects.is_empty() { "nothing else".to_owned() } else { abridged(objects) };
        format!("the upgrade: {images}; other changes: {objects}")
    };
    OptionalSteps { experiment: String, steps: usize } = "optional-steps"
        => format!("not tested: {} of the experiment {experiment}, which --only adds", plural(*steps, "step"));
    ProgramMissing { program: String } = "program-missing"
        => format!("the test needs {program}, which is not installed");
    ImageReplaced { image: String } = "image-replaced"
        => format!("the test needs {image}, and a stub runs in its place");
    FaultNotSupported { lack: MissingCapability } = "fault-not-supported" => {
        let why = lack.message.as_ref().map_or(String::new(), |why| format!(": {why}"));
        format!("the experiment needs `{}`, which this cluster lacks{why}", lack.capability)
    };
}

/// The first entries of a list that may be long.
fn abridged(entries: &[String]) -> String {
    const SHOWN: usize = 8;
    let shown = entries[..entries.len().min(SHOWN)].join(", ");
    if entries.len() > SHOWN { format!("{shown} and {} more", entries.len() - SHOWN) } else { shown }
}

/// One plan for each subject of the experiment. A store that the experiment selects gets a plan only if `accepts_store`
/// returns true for it.
pub fn plans<'a>(
    deployment: OverlayContract<'a>,
    entry: &'a Schedule,
    accepts_store: &dyn Fn(&Store) -> bool,
) -> Vec<Plan<'a>> {
    let plan = |store: Option<&'a Store>| match without_roles(deployment, entry) {
        Some(workload) => Plan::untestable(RolesUnknown { workload: workload.to_owned() }),
        None if entry.uses_helm() && !deployment.overlay.has_chart => Plan::untestable(NoChart),
        None => Plan::new(move |ctx| async move {
            check_services(ctx, entry)?;
            Box::pin(run(ctx, entry, store)).await
        }),
    };
    let Some(subjects) = &entry.for_each else {
        let promises = deployment.promises_with_id(&entry.promise);
        return vec![plan(None).judges(promises)];
    };
    let stores = deployment.stores().filter(|store| accepts_store(store));
    let stores = stores.filter(|store| subject::is_selected(deployment, store, &subjects.store));
    let plans = stores.map(|store| {
        let plan = subject::without_experiment(deployment, store, entry).unwrap_or_else(|| plan(Some(store)));
        plan.about(Subject::store(&store.name.value)).judges(subject::promises(deployment, store, entry))
    });
    plans.collect()
}

/// Checks the Services that the experiment names, before anything is disturbed. A wrong name can be detected only on a
/// cluster.
fn check_services(ctx: &ScenarioContext, entry: &Schedule) -> Result<(), Error> {
    let known = || ctx.endpoints.iter().map(|endpoint| endpoint.name.as_str());
    let mut names = entry.limits().map(|limits| limits.name.as_str());
    let Some(name) = names.find(|name| !known().any(|other| other == *name)) else { return Ok(()) };
    let error = Error::input(format!("the experiment {}: clients request no Service {name}", entry.name.value));
    Err(suggest::sentence(name, known()).into_iter().fold(error, Error::hint))
}

/// Finds a replicated workload that the schedule targets by role (primary or replica), although Gauntlet has no way to
/// find out which of its pods is the primary.
fn without_roles<'a>(deployment: OverlayContract<'_>, entry: &'a Schedule) -> Option<&'a str> {
    let of_commands = entry.actions().flat_map(|action| action.value.targets());
    let targets = entry.faults().flat_map(Fault::targets).chain(of_commands);
    let roles = targets.filter(|target| matches!(target, Target::Primary(_) | Target::Replica(_)));
    let conditions = entry.steps.iter().flat_map(|step| &step.faults).flat_map(|timed| timed.conditions());
    let awaited =
        conditions.filter(|condition| matches!(condition, Condition::NewPrimary(_))).filter_map(Condition::workload);
    roles.filter_map(Target::workload).chain(awaited).map(without_namespace).find(|name| {
        let mut stores = deployment.stores().filter(|store| store.runs_in(name));
        let is_replicated = deployment.workload(name).is_some_and(|workload| deployment.replicas(workload) > 1);
        is_replicated && !stores.any(|store| replicated::observable(deployment, store).is_some())
    })
}

/// Runs the experiment for one subject: checks the preconditions, starts the clients and checks them without a fault,
/// runs the steps, and judges the clients' histories.
async fn run(ctx: &ScenarioContext, entry: &Schedule, store: Option<&Store>) -> Result<(), Error> {
    if !can_run(ctx, entry) || !preconditions::without_clients(ctx, entry).await? {
        return Ok(());
    }
    ctx.redactor.learn(entry.actions().flat_map(|action| action.objects()));
    if entry.faults().next().is_none() {
        ctx.without_fault();
    }
    if !entry.at_start && entry.impact != Impact::ReadOnly {
        ctx.sync_set_up().await?;
    }
    let members = store.map(|store| Members::new(ctx, store)).transpose()?;
    let mut written = members.map_or(Ok(entry.steps.clone()), |members| subject::bound_steps(members, entry))?;
    written.retain(|step| !step.action().is_some_and(|action| matches!(action.value, Action::HelmUninstalls)));
    written.iter_mut().for_each(|step| step.checks = entry.checks_of(step));
    if written.is_empty() {
        return helm::uninstalls(ctx).await;
    }
    let steps = Box::pin(placeholders::at_start(ctx, without_optional(ctx, entry, written))).await?;
    let promise = store.map_or(entry.promise.as_str(), |store| subject::promise(ctx.overlay_contract(), store, entry));
    if steps.is_empty() {
        return Ok(());
    }
    // Clients might hang on a store whose replicas do not follow, and their error would hide the real cause.
    if let Some(members) = members.filter(|_| expects_replicas(ctx, entry, store))
        && !replication::is_replicating(ctx, members, promise).await
    {
        return Ok(());
    }
    let Some(mut experiment) = Box::pin(start(ctx, entry)).await? else { return Ok(()) };
    let facts = &mut experiment.recorder.facts;
    facts.subject = store.map(|store| store.name.value.clone());
    // A user's test has one promise for all of its results.
    if store.is_some() || !entry.is_built_in {
        facts.stores.iter_mut().for_each(|store| promise.clone_into(&mut store.promise));
    }
    let run = Run { experiment: &experiment, entry: &subject::pinned_to(store, entry), promise, store: members };
    let take = async { Ok(preconditions::with_clients(&experiment, entry).await? && run.take_all(steps).await?) };
    let recovery = samplers::throughout(&experiment, take.boxed()).await;
    let is_steady = matches!(recovery, Ok(true));
    experiment.finish(recovery).await?;
    if is_steady && entry.uninstalls() { helm::uninstalls(ctx).await } else { Ok(()) }
}

/// Whether the experiment has preconditions on a store with a primary and replicas.
fn expects_replicas(ctx: &ScenarioContext, entry: &Schedule, store: Option<&Store>) -> bool {
    let election = store.and_then(|store| replicated::election(ctx.overlay_contract(), store));
    entry.checks_before().next().is_some()
        && election.is_some_and(|election| election != replicated::Election::ByMembers)
}

/// Starts the clients, and reads the initial state that later checks need: the quorums, Secrets and ConfigMaps.
async fn start<'a>(ctx: &'a ScenarioContext, entry: &Schedule) -> Result<Option<RunningExperiment<'a>>, Error> {
    let pause_ms = entry.clients.pause.map_or(Load::USUAL.pause_ms, |pause| pause.0.as_millis() as u64);
    let load = Load { pause_ms, timeout: entry.clients.timeout.map(|timeout| timeout.0) };
    let started = if entry.impact.has_clients() {
        Box::pin(start_all(ctx, load, pinned_clients(ctx, entry))).await?
    } else {
        Some(Started::without_clients(ctx, load).await?)
    };
    let Some(mut experiment) = started.map(|started| RunningExperiment::new(ctx, load, started)) else {
        return Ok(None);
    };
    experiment.file.clone_from(&entry.file);
    experiment.recorder.is_built_in = entry.is_built_in;
    if is_about_quorums(entry) {
        experiment.floors = floor::find(ctx, &experiment.fleet).await?;
        experiment.recorder.facts.quorums = experiment.floors.iter().map(Floor::recorded).collect();
    }
    if entry.faults().any(|fault| matches!(fault, Fault::Reapply | Fault::Upgrade)) {
        experiment.configuration = Some(Configuration::read(ctx).await?);
    }
    Ok(Some(experiment))
}

fn is_about_quorums(entry: &Schedule) -> bool {
    let mut placeholders = entry.steps.iter().filter_map(Step::placeholder);
    let mut checks = entry.checks.iter().chain(entry.steps.iter().flat_map(|step| &step.checks));
    checks.any(|check| check.definition().reads.contains(&Source::Quorums))
        || entry.faults().any(|fault| matches!(fault, Fault::ExhaustPdbs))
        || placeholders
            .any(|placeholder| matches!(placeholder, Placeholder::EachQuorumNode | Placeholder::MemberAndNode))
}

/// The steps that this run takes, each with its index.
fn without_optional(ctx: &ScenarioContext, entry: &Schedule, steps: Vec<Step>) -> Vec<(usize, Step)> {
    let is_promised = crate::experiments::calls::is_promised(ctx.overlay_contract(), &entry.promise);
    let is_taken = |(_, step): &(usize, Step)| !step.optional || ctx.is_selected || is_promised;
    let (taken, left_out): (Vec<_>, Vec<_>) = steps.into_iter().enumerate().partition(is_taken);
    if !left_out.is_empty() {
        ctx.remark(OptionalSteps { experiment: entry.name.value.clone(), steps: left_out.len() });
    }
    taken
}

/// Whether the cluster can run the experiment. If not, records why. One exception applies to steps after the first that
/// target a store's member: if the cluster lacks a capability for such a step, only that step is skipped.
fn can_run(ctx: &ScenarioContext, entry: &Schedule) -> bool {
    let capabilities = ctx.cluster().capabilities();
    let is_on_member = |step: &Step| {
        let is_on_store =
            matches!(&step.faults[..], [only] if only.fault.pods().is_some() && only.fault.workloads() == [STORE]);
        (is_on_store && !step.checks.is_empty()) || step.placeholder() == Some(Placeholder::MemberAndNode)
    };
    let essential = entry.steps.iter().enumerate().filter(|(index, step)| *index == 0 || !is_on_member(step));
    let of_faults = essential.flat_map(|(_, step)| &step.faults).filter_map(|timed| timed.fault.needs());
    let mut needs = of_faults.chain(entry.needs.cluster.iter().copied());
    if let Some(capability) = needs.find(|capability| !capabilities.contains(capability)) {
        let message = ctx.cluster().missing_reason(capability);
        ctx.cannot_run(&entry.promise, FaultNotSupported { lack: MissingCapability { capability, message } });
        return false;
    }
    if let Some(program) = entry.needs.programs.iter().find(|program| programs::find(program).is_none()) {
        ctx.cannot_run(&entry.promise, ProgramMissing { program: program.clone() });
        return false;
    }
    let mut stubs = ctx.overlay_contract().contract.images.iter().filter(|image| image.stub().is_some());
    if let Some(image) = stubs.find(|image| entry.needs.images.contains(&image.name.value)) {
        ctx.cannot_run(&entry.promise, ImageReplaced { image: image.name.value.clone() });
        return false;
    }
    if !entry.set_ups().any(|set_up| set_up == SetUp::PreviousRelease) {
        return true;
    }
    let Some(difference) = ctx.difference_of_releases() else {
        ctx.inapplicable(NothingToUpgrade);
        return false;
    };
    if difference.is_empty() {
        ctx.cannot_run(&entry.promise, SameRelease);
        return false;
    }
    ctx.remark(ReleasesDiffer { images: difference.images, objects: difference.objects });
    true
}

/// One client for each server of a stream store, so that the two sides of a network partition can be observed
/// separately.
fn pinned_clients<'a>(ctx: &'a ScenarioContext, entry: &Schedule) -> Vec<Client<'a>> {
    let is_partition = |step: &Step| {
        let mut effects = step.faults.iter().map(|timed| timed.fault.shape().effect);
        !entry.checks_of(step).is_empty()
            && effects.any(|effect| matches!(effect, Effect::CutFromPeers | Effect::CutFromClients))
    };
    let may_have_streams = entry.for_each.is_none() || entry.features().contains(&Feature::Streams);
    let is_needed = may_have_streams && entry.steps.iter().any(is_partition);
    if is_needed { Client::pinned(ctx.overlay_contract()) } else { vec![] }
}
