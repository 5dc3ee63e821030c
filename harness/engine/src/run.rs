//! Executes one run, from rendering the overlay to the last event.

use crate::bus::{Bus, Emitter};
use crate::capacity::Capacity;
use crate::diagnostics::Collector;
use crate::directory::RunRecord;
use crate::header::{contents, header};
use crate::options::Options;
use crate::release::{Release, adapted};
use crate::retained::Keep;
use crate::reuse::Reuse;
use crate::shared::{AbortReason, Shared};
use crate::stages::elapsed_ms;
use crate::system::used_images;
use crate::{listing, plan, worker};
use gauntlet_cluster::tokens;
use gauntlet_faults::Journal;
use gauntlet_findings::words::by_kind;
use gauntlet_findings::{Error, ExitCode, Finding, findings};
use gauntlet_manifests::digest::{self, Digest, Expected};
use gauntlet_manifests::placement::place_anywhere;
use gauntlet_manifests::resolved_image::{self, ResolvedImages};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::own_client::OwnClient;
use gauntlet_recording::event::{Consumer, Event, Stage};
use gauntlet_recording::property::PropertyDifference;
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;
use tokio_util::sync::CancellationToken;

findings! {
    KindsOmitted { kinds: BTreeMap<String, usize> } = "kinds-omitted"
        => format!("not applied, since this cluster does not serve their kinds: {}", by_kind(kinds));
    ConstraintsRemoved { constraints: Vec<String> } = "constraints-removed"
        => format!(
            "no node of this cluster has {}: pods run without that scheduling constraint", constraints.join(", ")
        );
    OwnTokenKey { config_maps: Vec<String> } = "own-token-key" => format!(
            "tokens are verified with a key generated for this run, since only the issuer can sign real ones: in \
             ConfigMap {} that key replaces the URL of the issuer's keys",
            config_maps.join(", ")
        );
    Misfits { differences: Vec<(String, PropertyDifference)> } = "misfits" => {
        let each = differences.iter().map(|(name, one)| format!("{name} ({one})"));
        format!("the overlay does not match the contract: {}", each.collect::<Vec<String>>().join(", "))
    };
}

/// Executes a run. If `interrupted` is cancelled or the timeout expires, the run stops early, cleans up and reports.
///
/// # Errors
/// Recording the run could not be started, or a report could not be written.
pub async fn run(
    mut options: Options,
    consumers: Vec<Box<dyn Consumer>>,
    interrupted: CancellationToken,
) -> Result<ExitCode, Error> {
    let started = Instant::now();
    options.system = options.system.with_programs(options.provider.pulls_images());
    let record =
        RunRecord::create(&options.state_dir, &options.run, &options.provider.key(), options.keep == Keep::Always)?;
    let journal = Arc::new(record.journal()?);
    let bus = Bus::start(&options.directory.events(), consumers, options.redactor.clone())?;
    let emitter = bus.emitter();
    emitter.emit(Event::RunStarted(header(&options)));
    let timeout = options.timeout;
    let stop = interrupted.child_token();
    let exit = tokio::select! {
        exit = Box::pin(execute(options, &emitter, journal, stop.clone())) => exit,
        never = timeout.enforce(&emitter, &stop) => match never {},
    };
    if exit == ExitCode::Interrupted {
        emitter.emit(Event::Interrupted);
    }
    if let Err(error) = record.close() {
        emitter.error(Stage::Cleanup, &error);
    }
    emitter.emit(Event::RunFinished { exit, took_ms: elapsed_ms(started) });
    let problems = bus.close();
    if problems.is_empty() {
        return Ok(exit);
    }
    Err(Error::harness(format!("the run ended ({exit:?}), but its reports are incomplete: {}", problems.join("; "))))
}

/// Computes and emits the deployment's digest and how it differs from the expected one. `None` if it cannot be
/// computed.
fn digest(
    emitter: &Emitter,
    listing: &Result<String, Error>,
    objects: &[Value],
    resolved_images: &ResolvedImages,
    expected: &Expected,
) -> Option<Digest> {
    let listing =
        listing.as_ref().inspect_err(|error| emitter.note(format!("no digest of the system: {error}"))).ok()?;
    let digest = Digest {
        system: digest::hash_bytes(listing.as_bytes()),
        overlay: digest::hash_objects(objects),
        images: resolved_image::digest(resolved_images),
    };
    emitter.emit(Event::DeploymentDigest { digest: digest.clone(), differs: expected.differences(&digest) });
    Some(digest)
}

/// A remark that counts, by kind, the objects that the provider omits.
fn left_out(rendered: &[Value], adapted: &[Value]) -> Option<Finding> {
    let count = |objects: &[Value]| {
        let mut kinds: BTreeMap<String, usize> = BTreeMap::new();
        for object in objects {
            *kinds.entry(object["kind"].as_str().unwrap_or_default().to_owned()).or_default() += 1;
        }
        kinds
    };
    let kept = count(adapted);
    let missing = count(rendered).into_iter().filter_map(|(kind, all)| {
        let missing = all - kept.get(&kind).copied().unwrap_or(0);
        (missing > 0).then_some((kind, missing))
    });
    let kinds: BTreeMap<String, usize> = missing.collect();
    (!kinds.is_empty()).then_some(Finding::from(KindsOmitted { kinds }))
}

/// A remark that lists the node constraints that were removed because the provider's nodes cannot satisfy them.
fn placed_anywhere(rendered: &[Value], adapted: &[Value]) -> Option<Finding> {
    let constraints_in = |objects: &[Value]| -> BTreeSet<String> {
        objects.iter().flat_map(|object| place_anywhere(&mut object.clone())).collect()
    };
    let all = constraints_in(rendered);
    let kept = constraints_in(adapted);
    let constraints: Vec<String> = all.difference(&kept).cloned().collect();
    (!constraints.is_empty()).then_some(Finding::from(ConstraintsRemoved { constraints }))
}

/// A remark that lists the ConfigMaps that Gauntlet changed to trust this run's signing key. The change lets test
/// clients create valid tokens.
fn own_keys(objects: &[Value]) -> Option<Finding> {
    let config_maps = tokens::changed(objects, &tokens::own().ok()?.published());
    (!config_maps.is_empty()).then_some(Finding::from(OwnTokenKey { config_maps }))
}

/// A remark that lists the contract's workloads that are missing from the overlay or differ in it. `None` if all match.
fn misfits(deployment: OverlayContract<'_>, rendered: &[Value]) -> Option<Finding> {
    let differences = gauntlet_checks::conformance::mismatches(deployment, rendered);
    (!differences.is_empty()).then_some(Finding::from(Misfits { differences }))
}

/// Runs the scenarios and emits all events between the run's first and last.
async fn execute(
    mut options: Options,
    emitter: &Emitter,
    journal: Arc<Journal>,
    interrupted: CancellationToken,
) -> ExitCode {
    let listing = listing::checksums(&options.system.directory);
    let resolved_images = options.provider.resolved_images().await;
    let render = emitter.stage(Stage::Render, options.system.overlay.clone(), options.system.render());
    let (objects, rendered, setup_error) = match render.await {
        Ok(rendered) => {
            emitter.note(rendered.by.to_string());
            let digest = digest(emitter, &listing, &rendered.objects, &resolved_images, &options.expected);
            let objects = adapted(options.provider.as_ref(), rendered.objects.clone(), &options.system);
            let misfits =
                options.system.overlay_contract().and_then(|deployment| misfits(deployment, &rendered.objects));
            let placed = placed_anywhere(&rendered.objects, &objects);
            let remarks = [left_out(&rendered.objects, &objects), placed, misfits, own_keys(&objects)];
            for remark in remarks.into_iter().flatten().chain(options.provider.remarks(&objects)) {
                emitter.remark(remark);
            }
            if let Some(digest) = digest {
                options.rerun.command = format!("{} {}", options.rerun.command, digest.option());
            }
            (objects, options.system.given.clone().unwrap_or_else(|| rendered.objects.clone()), None)
        }
        Err(setup_error) => (vec![], vec![], Some(setup_error)),
    };
    options.system = options.system.with_containers(&objects).with_namespaces(&objects);
    options.system.resolved_images = used_images(&resolved_images, &options.system, &objects);
    options.redactor.learn(objects.iter().chain(&options.system.left_out));
    options.redactor.learn_requests(&options.system.contract);
    if setup_error.is_none() {
        emitter.emit(Event::Contents(contents(&options, &rendered)));
    }
    let directory = options.directory.path().to_owned();
    let versions = options.versions.clone();
    let collector =
        Collector::new(emitter.clone(), options.redactor.clone(), options.system.clone(), directory, versions);
    collector.system(&objects, listing.as_deref().unwrap_or_default());
    let deployment = options.system.overlay_contract();
    let needs = deployment.map(|deployment| plan::needs(&options.scenarios, deployment)).unwrap_or_default();

    let (previous, setup_error) = match (&options.system.previous, setup_error) {
        (Some(previous), None) => match Release::before(previous, options.provider.as_ref(), &resolved_images).await {
            Ok(release) => (Some(Arc::new(release)), None),
            Err(error) => (None, Some(error)),
        },
        (_, setup_error) => (None, setup_error),
    };
    previous.iter().for_each(|release| options.redactor.learn(&release.objects));
    let systems = previous.iter().map(|release| &release.system).chain([&options.system]);
    let images: ResolvedImages = systems.flat_map(|system| system.resolved_images.clone()).collect();
    if !images.is_empty() {
        emitter.emit(Event::Images { images });
    }
    let release = Release::new(options.system.clone(), objects);
    let release = Arc::new(if options.is_smoke_test { release.without_end_of_jobs() } else { release });
    let writers = options.system.overlay_contract().map(|deployment| {
        let user_clients = deployment.entries::<OwnClient>().count();
        deployment.stores().count() + deployment.records().count() + deployment.pipelines().count() + user_clients
    });
    let shared = Shared {
        capacity: Capacity::new(&options.schedule, writers.is_some_and(|count| count > 0)),
        reuse: Reuse::from_options(&options, emitter),
        stopped: CancellationToken::new(),
        options,
        rendered,
        release,
        previous,
        needs,
        emitter: emitter.clone(),
        collector,
        journal,
        interrupted,
        state: Mutex::default(),
    };
    if let Some(error) = setup_error {
        shared.give_up(AbortReason::Error(error));
    }
    tokio::select! {
    () = run_scenarios(&shared) => {}
    () = shared.capacity.measure() => {}
    }
    shared.exit()
}

/// Runs the scenarios of each version of Kubernetes in turn.
async fn run_scenarios(shared: &Shared) {
    let mut first = 0;
    for scenarios in shared.options.scenarios.chunk_by(|a, b| a.kubernetes == b.kubernetes) {
        shared.begin(first..first + scenarios.len());
        first += scenarios.len();
        let workers = 0..shared.options.schedule.parallel.clamp(1, scenarios.len());
        futures::future::join_all(workers.map(|number| Box::pin(worker::work(shared, number == 0)))).await;
        if shared.queue_postponed() {
            Box::pin(worker::work(shared, true)).await;
        }
        worker::report_start_failure(shared, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn nodes_that_a_cluster_lacks_are_named() {
        let rendered = [json!({"spec": {"containers": [], "nodeSelector": {"pool": "gpu"}}})];
        assert_eq!(placed_anywhere(&rendered, &rendered), None);
        let remark = placed_anywhere(&rendered, &[json!({"spec": {"containers": []}})]).unwrap();
        assert_eq!(remark, Finding::from(ConstraintsRemoved { constraints: vec!["pool=gpu".into()] }));
    }

    #[test]
    fn omitted_objects_are_listed_by_kind() {
        let objects = ["Service", "RuntimeClass", "Service", "RuntimeClass"].map(|kind| json!({"kind": kind}));
        assert_eq!(left_out(&objects, &objects), None);
        let kinds = [("RuntimeClass".to_owned(), 2), ("Service".to_owned(), 1)].into();
        assert_eq!(left_out(&objects, &objects[..1]), Some(Finding::from(KindsOmitted { kinds })));
    }
}
