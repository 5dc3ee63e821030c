//! A worker runs scenarios sequentially. It reuses a cluster while that stays healthy, and otherwise creates a new one.

use crate::context::inspection::noticed::Noticed;
use crate::context::results::Grading;
use crate::context::{DeploymentContext, InspectionContext, ResultContext, ScenarioContext, Succession};
use crate::diagnostics_session::DiagnosticsSession;
use crate::directory::Directory;
use crate::failure::{self, Facts};
use crate::overload::{LateRules, Processors};
use crate::plan::{Planned, awaits_helm, skip_reason, too_few_nodes};
use crate::queue::Queued;
use crate::release::{self, Release};
use crate::reuse::Reuse;
use crate::setup::{self, Deployed, Deployer, Failed};
use crate::shared::{AbortReason, Shared, StartFailure};
use crate::stages::elapsed_ms;
use crate::startup::{self, StartupFailure};
use crate::system::System;
use crate::trials::{self, Trial, Trials};
use crate::{coverage, decisions, image_failures, placement, recorder, retained, subjects, untested};
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::provider::{ClusterSpec, run_of};
use gauntlet_cluster::topology::NODES_PER_ZONE;
use gauntlet_cluster::{Cluster, prerequisites, ready, runtime_error};
use gauntlet_faults::disturbance::FaultContext;
use gauntlet_faults::open_faults::{heal_all, still_open};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::{Error, Outcome, findings};
use gauntlet_manifests::node_count::nodes_needed;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::workload::Image;
use gauntlet_recording::event::Event;
use gauntlet_recording::scenario::ClusterNeed;
use gauntlet_recording::verdict::{Reason, SkipReason};
use gauntlet_recording::{CheckResult, Observations, Verdict};
use k8s_openapi::api::core::v1::Pod;
use serde_json::Value;
use std::collections::BTreeSet;
use std::num::NonZeroU8;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

findings! {
    Postponed { scenario: String, verdict: String } = "postponed"
        => format!(
            "{scenario} runs again at the end, alone: it was inconclusive while several clusters saturated \
             the machine ({verdict})"
        );
    TemplateChecked { scenario: String } = "template-checked"
        => format!("{scenario} checks the output of `helm template`, since the deployment did not start");
}

/// Works through the queue until it is empty. Every scenario taken gets a verdict, or is postponed. A worker
/// pauses while the machine has no room for it.
pub(crate) async fn work(shared: &Shared, is_first: bool) {
    let mut worker = Worker { shared, number: shared.new_worker(), clusters: 0, current: None };
    while let Some(_admission) = shared.capacity.admit(is_first, || shared.has_work(is_first)).await {
        while let Some(queued) =
            shared.next(is_first, worker.current.as_ref().and_then(|deployed| deployed.disturbed_by))
        {
            match shared.planned(queued).scenario.trials() {
                Some(trials) => Box::pin(worker.take_trials(queued, trials)).await,
                None => worker.take(queued).await,
            }
            if shared.capacity.is_too_many(is_first) {
                break;
            }
        }
        if let Some(deployed) = worker.current.take() {
            retire(shared, &deployed, None).await;
        }
    }
}

struct Worker<'a> {
    shared: &'a Shared,
    number: usize,
    /// How many clusters the worker has launched.
    clusters: usize,
    current: Option<Deployed>,
}

impl Worker<'_> {
    async fn take(&mut self, queued: Queued) {
        let shared = self.shared;
        let planned = &shared.planned(queued);
        if finish_if_unneeded(shared, planned) {
            return;
        }
        if shared.is_over_budget(queued) {
            return finish_without_running(shared, planned, Verdict::Skipped { reason: SkipReason::OverBudget });
        }
        let installed = self.installed(planned).await;
        let objects = installed.as_deref().unwrap_or(&shared.rendered[..]);
        if let Some(checks) = shared.check_manifests(planned, objects).await {
            let checks = shared.options.system.counted(checks);
            return finish_with(shared, (&planned.name(), planned), checks, None, &Facts::default());
        }
        if let Some(reason) = self.current.as_ref().and_then(|deployed| why_skipped(shared, planned, deployed)) {
            return finish_without_running(shared, planned, Verdict::Skipped { reason });
        }
        let Some(deployed) = self.cluster_for(queued).await else { return };
        self.current = run_on(shared, queued, deployed).await;
        let info = planned.scenario.info();
        if let Some(particular) =
            self.current.take_if(|_| planned.cluster(&shared.options.system).is_particular() || info.spends_deployment)
        {
            retire(shared, &particular, None).await;
        }
    }

    /// Runs trials until the scenario has no further one, or the run cannot go on.
    async fn take_trials(&mut self, queued: Queued, trials: &dyn Trials) {
        let shared = self.shared;
        let planned = &shared.planned(queued);
        if finish_if_unneeded(shared, planned) {
            return;
        }
        let started = Instant::now();
        announce(shared, planned, planned.scenario.info().summary.to_owned());
        for trial in 1..u32::MAX {
            let Some(status) = shared.why_ended().map_or_else(|| trials.advance(), |_| None) else { break };
            shared.emitter.emit(Event::SearchAdvanced { scenario: planned.name(), status });
            self.take(Queued { trial: Some(trial), ..queued }).await;
        }
        let (decisions, verdict, observations) = trials.conclude(shared.why_ended());
        decisions.into_iter().for_each(|decision| decisions::carry_out(shared, planned, decision));
        finish(shared, (&planned.name(), planned), verdict, observations, elapsed_ms(started), None);
    }

    /// Returns the manifests including the objects that Helm has installed, if the scenario checks those objects.
    /// Deploys the system if necessary, and keeps the cluster for the next scenario.
    async fn installed(&mut self, planned: &Planned) -> Option<Arc<[Value]>> {
        let shared = self.shared;
        if !awaits_helm(planned.scenario, &shared.options.system) {
            return None;
        }
        let has_images = image_failures::missing(&shared.release).is_empty()
            && image_failures::unavailable(&shared.release).is_none();
        if self.current.is_none() && has_images {
            let id = self.next_cluster_id();
            match Box::pin(deploy(shared, id, planned)).await {
                Ok(deployed) => self.current = Some(deployed),
                Err(Failed { cause: StartupFailure::Failed(checks), facts, .. })
                    if checks.iter().any(CheckResult::is_failed) =>
                {
                    shared.fail_start(StartFailure { planned: *planned, checks, facts });
                }
                // The next scenario that needs a cluster tries again, and reports the error.
                Err(_) => {}
            }
        }
        if self.current.is_none() {
            shared.emitter.remark(TemplateChecked { scenario: planned.name() });
        }
        self.current.as_ref().map(|deployed| deployed.release.given.clone())
    }

    fn next_cluster_id(&mut self) -> String {
        self.clusters += 1;
        format!("{}-{}-{}", self.shared.options.run, self.number, self.clusters)
    }

    /// The current cluster if the scenario can use it, or else a new one. `None` means that the scenario has already
    /// been given a verdict or postponed.
    async fn cluster_for(&mut self, queued: Queued) -> Option<Deployed> {
        let shared = self.shared;
        let planned = &shared.planned(queued);
        let need = planned.cluster(&shared.options.system);
        let is_in_the_way = match &self.current {
            Some(deployed) => !fits(shared, queued, deployed).await,
            None => false,
        };
        match self.current.take_if(|_| is_in_the_way) {
            Some(other) => retire(shared, &other, None).await,
            None if self.current.is_some() => return self.current.take(),
            None => {}
        }
        if let Err(cause) = startup::check_images(startup::SCENARIO, &shared.release, &shared.emitter) {
            handle_setup_failure(shared, planned, cause, Facts::default());
            return None;
        }
        let id = self.next_cluster_id();
        let mark = shared.capacity.mark();
        let Failed { cause, facts, .. } = match deploy(shared, id, planned).await {
            Ok(deployed) => return Some(deployed),
            Err(failed) => failed,
        };
        match cause {
            _ if shared.abandoned().is_cancelled() && finish_if_unneeded(shared, planned) => {}
            StartupFailure::Failed(checks)
                if !checks.iter().any(CheckResult::is_failed) && shared.capacity.was_crowded_since(mark) =>
            {
                postpone(shared, queued, "the deployment did not start".to_owned());
            }
            cause if need == ClusterNeed::PreviousRelease => handle_previous_setup_failure(shared, planned, cause),
            cause => handle_setup_failure(shared, planned, cause, facts),
        }
        None
    }
}

/// Finishes a scenario that does not apply, or that the run no longer needs. Returns whether the scenario was finished.
fn finish_if_unneeded(shared: &Shared, planned: &Planned) -> bool {
    let is_stopped = shared.stopped.is_cancelled();
    let abort = shared.stop_verdict();
    let verdict = match (planned.applies(&shared.options.system), is_stopped, abort) {
        (Err(cause), ..) => Verdict::Skipped { reason: SkipReason::NotApplicable { cause } },
        (_, true, _) => Verdict::Skipped { reason: SkipReason::Stopped },
        (.., Some(abort)) => abort,
        (.., None) => return false,
    };
    match verdict {
        Verdict::Skipped { reason: SkipReason::NotStarted } => not_started(shared, planned),
        verdict => finish_without_running(shared, planned, verdict),
    }
    true
}

/// Discards an attempt that may have been disturbed by CPU load from the run's other workers, and sets the scenario
/// aside for a retry.
fn postpone(shared: &Shared, queued: Queued, verdict: String) {
    let planned = &shared.planned(queued);
    let scenario = planned.name();
    shared.discard_files(&scenario);
    shared.collector.discard(&setup_diagnostics(planned));
    shared.emitter.emit(Event::ScenarioPostponed { scenario: scenario.clone() });
    shared.emitter.remark(Postponed { scenario, verdict });
    shared.capacity.shrink();
    shared.postpone(queued);
}

/// Why a scenario without a failed check was inconclusive, if a busy machine could be the cause.
fn inconclusive_reason(verdict: &Verdict, observations: &Observations) -> Option<String> {
    let Verdict::Inconclusive { reasons } = verdict else { return None };
    let open = reasons.iter().find_map(|reason| match reason {
        Reason::Unproven { fault, .. } => Some(format!("a proof of {fault} is missing")),
        Reason::Undecided { check } => Some(format!("inconclusive: {}", check.title())),
        Reason::Error { message } => message.lines().next().map(str::to_owned),
        Reason::NoFault | Reason::NoCheck | Reason::NothingConfirmed | Reason::NotRun { .. } => None,
    });
    open.filter(|_| !observations.checks.iter().any(CheckResult::is_failed))
}

/// Whether a scenario would have the same result on this cluster as on a new one. Emits a note if state left by earlier
/// scenarios is the obstacle.
async fn fits(shared: &Shared, queued: Queued, deployed: &Deployed) -> bool {
    match shared.planned(queued).cluster(&shared.options.system) {
        // On an existing cluster, a retained deployment would conflict with a new one. `keeps(true)` asks whether even
        // a cluster without failures is retained.
        ClusterNeed::Shared if shared.options.keep.keeps(true) && deployed.cluster.access().is_shared => true,
        ClusterNeed::Shared if !deployed.used => true,
        ClusterNeed::Shared => {
            let found = shared.interrupted.run_until_cancelled(leftover(shared, queued, deployed)).await;
            let Some(found) = found.flatten() else { return true };
            shared.emitter.note(format!("{found}: the system is deployed again"));
            false
        }
        ClusterNeed::JustStarted => !deployed.used,
        ClusterNeed::Zones | ClusterNeed::PreviousRelease | ClusterNeed::SeparateVolumes => false,
    }
}

/// Describes state that earlier scenarios left, that healing does not undo, and that would affect this scenario.
async fn leftover(shared: &Shared, queued: Queued, deployed: &Deployed) -> Option<String> {
    let planned = &shared.planned(queued);
    let info = planned.scenario.info();
    let snapshot = deployed.view.snapshot();
    if let Some(scenario) = &deployed.damaged_by {
        return Some(format!("{scenario} had an expected failure"));
    }
    if let Some(workload) = deployed.replicas.scaled_up(&snapshot) {
        return Some(format!("{workload} was scaled up and uses more of its quota"));
    }
    if deployed.disturbed_by? > queued.position && info.disturbs_nothing {
        return Some(format!("{} looks at pods that no fault has met", info.name));
    }
    let takes_nodes = planned.takes_nodes(shared.options.system.overlay_contract()?);
    if let Some(workload) = deployed.spread.gathered(&snapshot).filter(|_| takes_nodes && !info.suspends_availability) {
        return Some(format!("earlier faults have gathered the pods of {workload} on one node"));
    }
    let contract =
        deployed.confirmed.get().map_or(&shared.options.system.contract, |confirmed| &confirmed.contract).clone();
    let mut ctx = context(shared, planned, deployed).muted();
    ctx.deployed_mut().live.contract = contract;
    planned.scenario.leftover(&ctx).await
}

/// Handles a failed setup: gives the current scenario its verdict and aborts the remaining ones.
fn handle_setup_failure(shared: &Shared, planned: &Planned, cause: StartupFailure, facts: Facts) {
    match cause {
        StartupFailure::Error(error) => {
            let verdict = Verdict::error(format!("the system could not be set up: {error}"));
            shared.give_up(AbortReason::Error(error));
            let diagnostics = collected(shared, planned);
            finish(shared, (&planned.name(), planned), verdict, Observations::default(), 0, diagnostics);
        }
        StartupFailure::Failed(checks) => {
            shared.fail_start(StartFailure { planned: *planned, checks, facts });
            not_started(shared, planned);
        }
    }
}

/// Finishes a scenario that cannot run because the deployment does not come up. Only [`startup::SCENARIO`] reports that
/// failure; every other scenario is skipped.
fn not_started(shared: &Shared, planned: &Planned) {
    if planned.scenario.info().name != startup::SCENARIO || !report_start_failure(shared, Some(planned)) {
        finish_without_running(shared, planned, Verdict::Skipped { reason: SkipReason::NotStarted });
    }
}

/// Reports why the deployment does not come up, as the verdict of [`startup::SCENARIO`]. `startup_scenario` is that
/// scenario if the run planned it; otherwise it is added. Returns whether there was a failure to report.
pub(crate) fn report_start_failure(shared: &Shared, startup_scenario: Option<&Planned>) -> bool {
    let Some(StartFailure { planned, checks, facts }) = shared.take_start_failure() else { return false };
    let name =
        startup_scenario.map_or_else(|| shared.unjudged_name(startup::SCENARIO, planned.kubernetes), Planned::name);
    // Do not apply the user's expected failures here: nothing else was tested, so the run must not pass.
    finish_with(shared, (&name, startup_scenario.unwrap_or(&planned)), checks, collected(shared, &planned), &facts);
    true
}

/// Handles a failed setup of the previous release, which says nothing about the release under test.
fn handle_previous_setup_failure(shared: &Shared, planned: &Planned, cause: StartupFailure) {
    match cause {
        StartupFailure::Error(error) => {
            let verdict = Verdict::error(format!("the previous release could not be set up: {error}"));
            finish_without_running(shared, planned, verdict);
        }
        StartupFailure::Failed(checks) => {
            let text = "the previous release does not come up, so there is nothing to upgrade".to_owned();
            shared.emitter.emit(Event::Note { scenario: Some(planned.name()), text });
            let checks =
                checks.into_iter().map(|result| CheckResult { outcome: Outcome::Inconclusive, ..result }).collect();
            finish_with(shared, (&planned.name(), planned), checks, collected(shared, planned), &Facts::default());
        }
    }
}

/// Judges results that were found without running the scenario.
fn finish_with(
    shared: &Shared,
    (name, planned): Named<'_>,
    checks: Vec<CheckResult>,
    diagnostics: Option<String>,
    facts: &Facts,
) {
    let unconfirmed = |result: &CheckResult| shared.options.system.contract.is_unconfirmed(&result.check.promise);
    let checks = checks.into_iter().map(|result| if unconfirmed(&result) { result.unconfirmed() } else { result });
    let mut observations = Observations { checks: checks.collect(), without_fault: true, ..Observations::default() };
    observations.explanations = shared.explain(&observations, facts);
    for result in observations.checks.iter().cloned() {
        shared.emitter.emit(Event::Checked { scenario: name.to_owned(), result });
    }
    finish(shared, (name, planned), observations.judge(), observations, 0, diagnostics);
}

fn setup_diagnostics(planned: &Planned) -> PathBuf {
    Directory::diagnostics(&format!("setup-{}", planned.name()))
}

/// The directory with the diagnostics of a failed setup, if it got as far as a cluster.
fn collected(shared: &Shared, planned: &Planned) -> Option<String> {
    let directory = setup_diagnostics(planned);
    shared.collector.path(&directory).is_dir().then(|| directory.display().to_string())
}

async fn deploy(shared: &Shared, id: String, planned: &Planned) -> Result<Deployed, Failed> {
    let options = &shared.options;
    let (release, next) = releases(shared, planned);
    if next.is_some() {
        startup::check_images(planned.scenario.info().name, release, &shared.emitter)?;
    }
    let need = planned.cluster(&options.system);
    let has_zones = need == ClusterNeed::Zones;
    // If a zone has several nodes, multiply the node count, so that workloads that need one zone per pod still have
    // enough zones.
    let nodes_per_zone = if has_zones { u8::try_from(NODES_PER_ZONE).unwrap_or(u8::MAX) } else { 1 };
    let overlay_nodes = options.system.overlay_contract().and_then(|deployment| deployment.overlay.nodes);
    let requested_nodes = options.workers.or(overlay_nodes.map(NonZeroU8::get));
    let reuse = shared.reuse.as_ref().filter(|_| !need.is_particular());
    let mut wanted = ClusterSpec {
        id,
        run: options.run.to_string(),
        namespaces: vec![],
        objects: vec![],
        beforehand: vec![],
        needs: shared.needs.clone(),
        workers: requested_nodes.unwrap_or_else(|| nodes_needed(&release.objects).saturating_mul(nodes_per_zone)),
        has_separate_volumes: need == ClusterNeed::SeparateVolumes,
        kubernetes: planned.kubernetes,
        images: vec![],
        detached: reuse.is_some() || options.keep.keeps(false),
        seed: options.seed,
        interrupted: shared.interrupted.clone(),
    };
    for release in next.into_iter().chain([release]) {
        let System { contract, directory, .. } = &release.system;
        wanted.namespaces.extend(contract.prerequisites.namespaces.iter().map(|namespace| namespace.value.clone()));
        wanted.objects.extend_from_slice(&release.objects);
        wanted.objects.extend(release::adapted(
            options.provider.as_ref(),
            release.system.later_hooks(),
            &release.system,
        ));
        wanted.beforehand.extend(prerequisites::crds_and_pvcs(release.system.known_deployment()?, directory)?);
        let is_new = |image: &&Image| {
            !wanted.images.iter().any(|known| (&known.name.value, &known.runs) == (&image.name.value, &image.runs))
        };
        let images: Vec<Image> = contract.images.iter().filter(is_new).cloned().collect();
        wanted.images.extend(images);
    }
    let directory = setup_diagnostics(planned);
    let deployer = Deployer {
        scenario: if next.is_some() { planned.scenario.info().name } else { startup::SCENARIO },
        shared,
        release,
        is_upgraded: next.is_some(),
        has_zones,
        has_given_size: requested_nodes.is_some(),
        run: options.run.as_str(),
        diagnostics: &directory,
    };
    let deployed = match reuse {
        Some(reuse) => Box::pin(reuse_or_deploy(reuse, &deployer, wanted, planned)).await,
        None => deployer.deploy(wanted).await,
    };
    deployed.inspect_err(|failed| {
        if let Some(cluster) = &failed.kept {
            let why = format!("kept by run {}: the system could not be set up on it", options.run);
            kept(shared, cluster.as_ref(), &why);
        }
    })
}

/// Updates the retained cluster, or deploys on a new one that takes its place.
async fn reuse_or_deploy(
    reuse: &Reuse,
    deployer: &Deployer<'_>,
    wanted: ClusterSpec,
    planned: &Planned,
) -> Result<Deployed, Failed> {
    let shared = deployer.shared;
    // The loop runs at most twice, because `take` returns the retained cluster only once per run.
    let deployed = loop {
        let Some(reused) = reuse.take(&shared.options, planned, deployer.release, &wanted).await? else {
            break deployer.deploy(wanted).await?;
        };
        let deployed = deployer.update(&reused).await?;
        let ctx = context(shared, planned, &deployed).muted();
        match planned.scenario.leftover(&ctx).await {
            Some(text) => shared.emitter.note(text),
            None => break deployed,
        }
    };
    reuse.deployed(deployed.cluster.as_ref(), &deployed.release).await;
    Ok(deployed)
}

/// The release to deploy for a scenario, and the release to upgrade to, if any.
fn releases<'a>(shared: &'a Shared, planned: &Planned) -> (&'a Arc<Release>, Option<&'a Arc<Release>>) {
    match &shared.previous {
        Some(previous) if planned.cluster(&shared.options.system) == ClusterNeed::PreviousRelease => {
            (previous, Some(&shared.release))
        }
        _ => (&shared.release, None),
    }
}

/// Deletes or retains a cluster. `failure` describes what did not pass on it.
async fn retire(shared: &Shared, deployed: &Deployed, failure: Option<&str>) {
    let cluster = deployed.cluster.as_ref();
    match cluster.late_images().await {
        Ok(images) if images.is_empty() => {}
        Ok(images) => shared.emitter.emit(Event::Images { images }),
        Err(error) => shared.emitter.note(error.to_string()),
    }
    if shared.reuse.as_ref().is_some_and(|reuse| reuse.retain(cluster.id(), &deployed.connections.graph())) {
        kept(shared, cluster, "kept for the next run of this deployment with --reuse");
    } else if shared.options.keep.keeps(failure.is_none()) {
        let why = format!("kept by run {}: {}", shared.options.run, failure.unwrap_or("--keep was given"));
        kept(shared, cluster, &why);
    } else if setup::tear_down(&shared.emitter, cluster).await {
        retained::forget(&shared.options.state_dir, cluster.id());
    } else {
        shared.mark_leftovers();
    }
}

/// Reports a retained cluster, in the run's output and in a note in the state directory.
fn kept(shared: &Shared, cluster: &dyn Cluster, why: &str) {
    let id = cluster.id();
    let kubeconfig = cluster.access().kubeconfig.display();
    let end = cluster.ended_by();
    let note = format!("{why}; report {}; end it with `{end}`", shared.options.directory.path().display());
    if let Err(error) = retained::note(&shared.options.state_dir, id, &note) {
        shared.emitter.note(error.to_string());
    }
    let text = format!("cluster {id} is {why}; reach it with KUBECONFIG={kubeconfig} and end it with `{end}`");
    shared.emitter.note(text);
}

/// Runs one scenario. Returns the cluster if it can be reused.
async fn run_on(shared: &Shared, queued: Queued, mut deployed: Deployed) -> Option<Deployed> {
    let planned = &shared.planned(queued);
    let info = planned.scenario.info();
    if let Some(reason) = why_skipped(shared, planned, &deployed) {
        finish_without_running(shared, planned, Verdict::Skipped { reason });
        return Some(deployed);
    }
    let name = planned.name();
    let started = Instant::now();
    let mark = shared.capacity.mark();
    let before = deployed.view.snapshot().pods;
    let ctx = context(shared, planned, &deployed);
    announce(shared, planned, planned.scenario.trials().map_or(info.summary.to_owned(), Trials::purpose));
    deployed.used = true;
    deployed.disturbed_by = deployed.disturbed_by.max((!info.disturbs_nothing).then_some(queued.position));
    placement::record(shared, &ctx);
    let mut recorder = recorder::start(&ctx, namespaces(shared, &ctx));
    let result = match attempt(shared, planned, &ctx).await {
        Ok(()) => Ok(()),
        Err(Broken::Scenario(error)) => Err(error),
        Err(Broken::Cluster(error)) => {
            recorder.shutdown().await;
            cluster_ended(shared, planned, &deployed, error).await;
            return None;
        }
    };
    if !ctx.fault_intervals().is_empty() {
        shared.capacity.load_was_seen();
        shared.spend(queued, started.elapsed());
    }
    let is_stopped = result.is_err() && shared.stopped.is_cancelled();
    if result.is_err() && !is_stopped && !shared.interrupted.is_cancelled() && has_open_faults(shared, &deployed) {
        ctx.diagnostics.collect_on_abort(deployed.cluster.as_ref()).await;
    }
    let unhealed = heal_all(&shared.journal, deployed.cluster.as_ref()).await;
    recorder.shutdown().await;
    if let Some(text) = deployed.cluster.access().retry_stats.take_summary() {
        ctx.note(text);
    }
    let mut observations = ctx.observe(|observations| observations.clone());
    observations.errors = result.err().iter().chain(&unhealed).map(|error| error.message.clone()).collect();
    if let Some(reuse) = &shared.reuse {
        reuse.used(deployed.cluster.id(), info, observations.errors.is_empty());
    }
    if planned.trial.is_some() {
        observations.faults.retain(trials::may_have_left_trace);
    }
    let verdict = match check_surroundings(shared, &ctx, &observations).await {
        Ok(()) => observations.judge(),
        Err(error) => verdict_after_error(error, &mut observations),
    };
    observations.coverage = coverage::of_scenario(&ctx, &observations);
    let is_only_untested = untested::is_only_reason(&verdict);
    let may_be_repeated = unhealed.is_empty() && !is_only_untested && !shared.interrupted.is_cancelled();
    let retry_reason = inconclusive_reason(&verdict, &observations)
        .filter(|_| may_be_repeated && shared.capacity.was_crowded_since(mark));
    if (is_stopped && unhealed.is_empty() && verdict != Verdict::Failed) || retry_reason.is_some() {
        match retry_reason.filter(|_| !is_stopped) {
            Some(retry_reason) => postpone(shared, queued, retry_reason),
            None => finish_without_running(shared, planned, Verdict::Skipped { reason: SkipReason::Stopped }),
        }
        ctx.diagnostics.forget();
        retire(shared, &deployed, None).await;
        return None;
    }
    let is_clean = is_only_untested || matches!(verdict, Verdict::Passed(_) | Verdict::Skipped { .. });
    let (diagnostics, facts) = diagnose(shared, &ctx, is_clean, before).await;
    observations.explanations = shared.explain(&observations, &facts);
    let took_ms = elapsed_ms(started);
    if !observations.faults.is_empty()
        && observations.checks.iter().any(|check| check.outcome == Outcome::ExpectedFailure)
    {
        deployed.damaged_by = Some(name.clone());
    }
    let word = verdict.word();
    finish(shared, (&name, planned), verdict, observations, took_ms, diagnostics);
    if is_clean {
        if let Some(release) = ctx.upgraded.get().filter(|_| info.name == startup::SCENARIO) {
            deployed.adopt(release, &shared.emitter);
        }
        deployed.connections.forget().await;
        return Some(deployed);
    }
    retire(shared, &deployed, Some(&format!("{name} {word}"))).await;
    None
}

fn announce(shared: &Shared, planned: &Planned, summary: String) {
    shared.emitter.emit(Event::ScenarioStarted {
        scenario: planned.name(),
        summary,
        cluster: planned.cluster(&shared.options.system),
        seed: planned.repetition_seed(shared.options.seed),
        deadline_ms: u64::try_from(planned.scenario.info().deadline.0.as_millis()).unwrap_or(u64::MAX),
    });
}

/// The namespaces of the release under test, and of the one that is deployed.
fn namespaces(shared: &Shared, ctx: &ScenarioContext) -> BTreeSet<String> {
    &shared.release.namespaces() | &ctx.release.namespaces()
}

/// Returns an error if checks may have failed for a reason other than the deployment. For example, a scenario's last
/// checks can fail because the cluster was lost, or because Ctrl-C also stopped the scenario's child processes.
async fn check_surroundings(shared: &Shared, ctx: &ScenarioContext, observations: &Observations) -> Result<(), Error> {
    if !observations.errors.is_empty() && observations.checks.iter().any(CheckResult::is_failed) {
        let answer = shared.interrupted.run_until_cancelled(ctx.access().version()).await;
        answer.ok_or_else(|| Error::harness("interrupted"))??;
    }
    check_runtime(ctx, observations)
}

/// Returns an error if a check did not pass and a node's container runtime could not create one of the deployment's
/// containers. The check then says nothing about the deployment.
fn check_runtime(ctx: &ScenarioContext, observations: &Observations) -> Result<(), Error> {
    if !observations.checks.iter().any(|check| check.is_failed() || check.outcome == Outcome::Inconclusive) {
        return Ok(());
    }
    let snapshot = ctx.view().snapshot();
    let pods = ctx.release.workloads.iter().flat_map(|workload| workload.pods(&snapshot));
    let mut current = pods.filter(|pod| !ready::is_finished(pod) && pod.metadata.deletion_timestamp.is_none());
    current.find_map(|pod| runtime_error::of_node_since(pod, ctx.noticed.begun)).map_or(Ok(()), Err)
}

/// Collects diagnostics after a scenario, unless it ended cleanly or the run was interrupted. Returns the diagnostics
/// directory, and the facts that may explain a failure.
async fn diagnose(
    shared: &Shared,
    ctx: &ScenarioContext,
    is_clean: bool,
    before: Vec<Arc<Pod>>,
) -> (Option<String>, Facts) {
    let calls = shared.interrupted.run_until_cancelled(ctx.connections.after_scenario(ctx.info, !is_clean)).await;
    if is_clean || shared.interrupted.is_cancelled() {
        return (ctx.diagnostics.forget(), Facts::default());
    }
    let after = ctx.view().snapshot().pods;
    let directory = ctx.diagnostics.collect_after_scenario(ctx.cluster(), &after).await;
    let events = failure::events(ctx.access(), &namespaces(shared, ctx), ctx.noticed.begun).await;
    let files = shared.collector.files(Path::new(&directory));
    (Some(directory), Facts { before, after, events, calls: calls.unwrap_or_default(), files })
}

/// Why a scenario cannot run on this cluster; `None` when it can.
fn why_skipped(shared: &Shared, planned: &Planned, deployed: &Deployed) -> Option<SkipReason> {
    let deployment = shared.options.system.overlay_contract()?;
    // Skip the scenario only if all stores are usable. Otherwise it has to run, to report the stores that it cannot
    // test.
    if let Some(confirmed) = deployed.confirmed.get().filter(|confirmed| confirmed.unusable.is_empty())
        && let Err(cause) = planned.scenario.plan(OverlayContract { contract: &confirmed.contract, ..deployment })
    {
        return Some(SkipReason::NotApplicable { cause });
    }
    let cluster = deployed.cluster.as_ref();
    let lack = |capability| cluster.missing_reason(capability);
    skip_reason(planned.scenario, deployment, &cluster.capabilities(), lack, shared.options.provider.name())
        .or_else(|| too_few_nodes(planned.scenario, deployment, cluster.workers().len()))
}

/// Why a scenario ended early.
enum Broken {
    /// The scenario returned an error, panicked, missed its deadline or was cancelled.
    Scenario(Error),
    /// The cluster terminated unexpectedly.
    Cluster(Error),
}

/// Handles a terminated cluster. Nothing is left to heal or inspect, and the last observations may be caused by the
/// termination.
async fn cluster_ended(shared: &Shared, planned: &Planned, deployed: &Deployed, error: Error) {
    let open = still_open(&shared.journal).unwrap_or_default();
    for fault in open.into_iter().filter(|fault| fault.cluster == deployed.cluster.id()) {
        // Errors are ignored: healing a fault of a deleted cluster later is a no-op.
        let _ = shared.journal.healed(fault.id);
    }
    finish_without_running(shared, planned, Verdict::error(error.to_string()));
    shared.give_up(AbortReason::ClusterEnded(error));
    if let Some(reuse) = &shared.reuse {
        reuse.used(deployed.cluster.id(), planned.scenario.info(), false);
    }
    retire(shared, deployed, Some("it terminated unexpectedly")).await;
}

fn has_open_faults(shared: &Shared, deployed: &Deployed) -> bool {
    let open = still_open(&shared.journal).unwrap_or_default();
    open.iter().any(|entry| entry.cluster == deployed.cluster.id())
}

fn context(shared: &Shared, planned: &Planned, deployed: &Deployed) -> ScenarioContext {
    let options = &shared.options;
    let inspection = InspectionContext {
        reporting: result_context(shared, planned, deployed),
        noticed: Noticed { begun: ready::now(), ..Noticed::default() },
        faults: Default::default(),
        earlier_runs: deployed.earlier_runs,
        is_smoke_test: options.is_smoke_test,
    };
    ScenarioContext {
        fault_context: FaultContext {
            cluster: deployed.cluster.clone(),
            view: deployed.view.clone(),
            journal: shared.journal.clone(),
            progress: inspection.progress.clone(),
        },
        inspection,
        provider: options.provider.clone(),
        rolled_out: Arc::default(),
        controls: shared.controls(planned),
        has_given_nodes: options.workers.is_some(),
        is_selected: !options.system.selection.is_empty(),
        is_named: options.system.selection.iter().any(|name| name == planned.scenario.info().name),
    }
}

fn result_context(shared: &Shared, planned: &Planned, deployed: &Deployed) -> ResultContext {
    let name = planned.name();
    ResultContext {
        deployed: deployment_context(shared, planned, deployed),
        info: planned.scenario.info(),
        grading: Arc::new(Grading {
            is_strict: shared.options.system.is_strict,
            expected_failures: shared.options.system.expected_failures.clone(),
            processors: Processors::from_cluster(deployed.cluster.as_ref()),
            late_rules: LateRules::watch(deployed.cluster.clone()),
        }),
        observations: Arc::default(),
        clients: Arc::default(),
        requested: Arc::default(),
        diagnostics: Arc::new(DiagnosticsSession::new(&name, shared.collector.with_stores(&deployed.confirmed))),
        emitter: shared.emitter.for_scenario(Some(name.clone())),
        omitted_phases: &[],
        is_muted: false,
        directory: shared.options.directory.scenario(&name),
        name,
    }
}

fn deployment_context(shared: &Shared, planned: &Planned, deployed: &Deployed) -> DeploymentContext {
    let release = &deployed.release;
    let (_, next) = releases(shared, planned);
    let endpoints = release::with_pods(&release.endpoints, &deployed.view.snapshot());
    let upgraded: Arc<_> = Arc::default();
    let name = planned.name().replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    let live = LiveContext {
        contract: shared.options.system.contract.clone(),
        overlay: shared.options.system.overlay.clone(),
        workloads: release.workloads_of_scenarios(),
        endpoints: match next {
            Some(next) => release::kept(&endpoints, &next.endpoints),
            None => endpoints,
        },
        releases: Arc::new(Succession { first: release.clone(), later: Arc::clone(&upgraded) }),
        has_next_release: next.is_some(),
        cluster: deployed.cluster.clone(),
        view: deployed.view.clone(),
        progress: Arc::new(shared.emitter.for_scenario(Some(planned.name()))),
        run: run_of(deployed.cluster.id()).to_owned(),
        scenario: planned.scenario.info().name,
        slug: if deployed.earlier_runs == 0 { name } else { format!("{name}-r{}", deployed.earlier_runs + 1) },
        seed: planned.seed(shared.options.seed),
        redactor: shared.collector.redactor().clone(),
    };
    DeploymentContext {
        live,
        endpoints_without_address: Arc::default(),
        release: release.clone(),
        next: next.cloned(),
        upgraded,
        connections: deployed.connections.clone(),
        confirmed: deployed.confirmed.clone(),
    }
}

/// Runs the scenario's code within its deadline. A panic becomes an ordinary error.
async fn attempt(shared: &Shared, planned: &Planned, ctx: &ScenarioContext) -> Result<(), Broken> {
    std::fs::create_dir_all(&ctx.directory).map_err(|error| {
        Broken::Scenario(Error::harness(format!("cannot create {}: {error}", ctx.directory.display())))
    })?;
    let scenario = planned.scenario;
    let mut task = tokio::spawn(subjects::run(scenario, ctx.clone()));
    let contract = ctx.confirmed.get().map_or(&ctx.contract, |confirmed| &confirmed.contract);
    let subjects =
        planned.scenario.plan(OverlayContract { contract, ..ctx.overlay_contract() }).map_or(1, |plans| plans.len());
    let deadline = HumanDuration(planned.scenario.info().deadline.0 * u32::try_from(subjects).unwrap_or(1));
    let overdue = tokio::time::sleep(deadline.0);
    let aborted = |why: String| Broken::Scenario(Error::harness(why));
    let failed = tokio::select! {
        ended = &mut task => return match ended {
            Ok(result) => result.map_err(Broken::Scenario),
            Err(error) => Err(aborted(format!("the scenario panicked: {}", panic_message(error)))),
        },
        () = overdue => aborted(format!("the scenario did not end within its deadline of {deadline}")),
        () = shared.interrupted.cancelled() => aborted(shared.interruption().to_owned()),
        () = shared.stopped.cancelled() => aborted("another scenario has failed".to_owned()),
        error = ctx.cluster().ended(&shared.emitter) => Broken::Cluster(error),
    };
    task.abort();
    let _ = task.await;
    Err(failed)
}

fn panic_message(error: tokio::task::JoinError) -> String {
    let Ok(payload) = error.try_into_panic() else { return "its task was cancelled".to_owned() };
    let text = payload.downcast_ref::<String>().cloned();
    text.or_else(|| payload.downcast_ref::<&str>().map(|s| (*s).to_owned())).unwrap_or_else(|| "no message".to_owned())
}

/// The verdict after an error that may explain all observations. The errors in `observations` are moved into the
/// verdict.
fn verdict_after_error(error: Error, observations: &mut Observations) -> Verdict {
    let mut messages: Vec<String> = std::iter::once(error.message).chain(observations.errors.drain(..)).collect();
    messages.dedup();
    Verdict::Inconclusive { reasons: messages.into_iter().map(|message| Reason::Error { message }).collect() }
}

fn finish_without_running(shared: &Shared, planned: &Planned, verdict: Verdict) {
    finish(shared, (&planned.name(), planned), verdict, Observations::default(), 0, None);
}

/// The name under which a verdict is reported, and the scenario to rerun in order to reproduce the verdict.
type Named<'a> = (&'a str, &'a Planned);

fn finish(
    shared: &Shared,
    (name, planned): Named<'_>,
    verdict: Verdict,
    observations: Observations,
    took_ms: u64,
    diagnostics: Option<String>,
) {
    if let Some(trials) = planned.scenario.trials().filter(|_| planned.trial.is_some() && name == planned.name()) {
        let trial = Trial { name: name.to_owned(), verdict, observations, took_ms, diagnostics };
        return decisions::hand_over(shared, planned, trials, trial);
    }
    let is_required =
        shared.options.required.iter().any(|name| planned.scenario.info().names().contains(&name.as_str()));
    let expected_failures = &shared.options.system.expected_failures;
    let verdict = untested::unless_left_out(verdict, planned.scenario.info().name, expected_failures);
    let verdict = if is_required { verdict.required() } else { verdict };
    shared.judged(name, verdict.clone());
    shared.emitter.emit(Event::ScenarioFinished {
        scenario: name.to_owned(),
        verdict,
        observations,
        took_ms,
        rerun: shared.options.rerun.scenario(planned, shared.options.seed, shared.placement(name).as_deref()),
        diagnostics,
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_of_the_machine_is_named_before_the_error_that_followed() {
        let mut recorded = Observations { errors: vec!["late".into()], ..Observations::default() };
        let reasons = ["no runtime", "late"].map(|message| Reason::Error { message: message.into() });
        assert_eq!(verdict_after_error(Error::harness("no runtime"), &mut recorded).errors(), reasons);
        assert!(recorded.errors.is_empty());
    }

    #[test]
    fn only_a_scenario_in_which_nothing_seems_to_fail_may_run_again() {
        let check = gauntlet_recording::Check::new("a", "in-time", "p");
        let finding = || gauntlet_findings::Finding::quote("late");
        let recorded = |checks| Observations { checks, without_fault: true, ..Observations::default() };
        let unknown = recorded(vec![check.inconclusive(finding())]);
        assert_eq!(inconclusive_reason(&unknown.judge(), &unknown).as_deref(), Some("inconclusive: in-time"));
        assert_eq!(inconclusive_reason(&Verdict::error("late"), &recorded(vec![check.failed(finding())])), None);
        for decided in [recorded(vec![check.failed(finding())]), recorded(vec![check.passed(finding()).unconfirmed()])]
        {
            assert_eq!(inconclusive_reason(&decided.judge(), &decided), None);
        }
    }
}
