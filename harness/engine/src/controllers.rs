//! Waits until the workloads that a deployment's controllers create are up. A controller may create further workloads
//! only after the first ones are ready, so the wait proceeds in steps.

use crate::overload::Processors;
use crate::release::{Created, Release, UnservedResource};
use crate::startup::{Start, StartupFailure};
use gauntlet_cluster::apply::{self, name_of};
use gauntlet_cluster::diagnostics::learn_secrets;
use gauntlet_cluster::startup::{Search, WorkloadRef, workloads};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Progress, images, not_yet, ready};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, controllers, custom};
use kube::api::ListParams;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::Instant;

findings! {
    pub CreatedByControllers { workloads: Vec<String> } = "created-by-controllers"
        => format!("created by controllers, and also tested: {}", workloads.join(", "));
    OnlyAwaited { workloads: Vec<String> } = "only-awaited"
        => format!("created by controllers, and only checked for completion: {}", workloads.join(", "));
    StillRunning { workloads: Vec<String> } = "still-running"
        => format!("created by controllers, and not tested, since they are still running: {}", workloads.join(", "));
    ResourcesNotTested { resources: Vec<String> } = "resources-not-tested"
        => format!("custom resources not tested, since nothing was created for them: {}", resources.join(", "));
    OnlySettings { resources: Vec<String> } = "only-settings"
        => format!("treated as configuration and not waited for, since they get no status: {}", resources.join(", "));
}

/// How long a ready controller may take to create the first object for a resource.
const BEGINS_WITHIN: Duration = Duration::from_secs(30);

/// How long to wait for Jobs and other short-lived pods to complete. The time restarts whenever the set of long-running
/// workloads changes.
const ENDS_WITHIN: Duration = Duration::from_secs(45);

/// As `ENDS_WITHIN`, for a custom resource whose status reports work in progress.
const DONE_WITHIN: Duration = Duration::from_secs(120);

/// Few controllers report when they are done, so they count as done after creating nothing for this long.
const QUIET_FOR: Duration = Duration::from_secs(3);

/// The interval at which the created objects are listed again. The wait is short, so polling is cheaper than a watch
/// for each kind.
const INTERVAL: Duration = Duration::from_secs(1);

/// How many failed attempts of a Job are tolerated, because they may be transient.
const CHANCE_FAILURES: i32 = 2;

/// The maximum number of times that controllers may change their set of workloads before the wait fails.
const MAX_STEPS: usize = 50;

/// Whether a release may have controllers that create objects. A controller that is replaced by a stub creates nothing.
pub(crate) fn are_expected(release: &Release) -> bool {
    let system = &release.system;
    let all = Manifest::rendered(system.known_objects());
    let is_real =
        |workload: &Workload<'_>| !images::is_substitute(&workload.spec()["containers"][0], &system.contract.images);
    !resources(release).is_empty() || controllers::find(&Manifests::new(&all)).iter().any(is_real)
}

/// The custom resources that controllers may reconcile. If the contract lists its prerequisites, a resource is left out
/// if its CRD is not in the manifests, because the contract then names the resource's workloads.
pub(crate) fn resources(release: &Release) -> Vec<Manifest> {
    let applied = Manifest::rendered(&release.objects);
    custom::active(&applied, !release.system.generates_prerequisites()).into_iter().cloned().collect()
}

/// The controllers on one cluster.
pub(crate) struct Controllers<'a> {
    pub start: Start<'a>,
    pub search: &'a Search,
    pub applied: Vec<Manifest>,
    /// The custom resources to wait for.
    pub resources: Vec<Manifest>,
    /// Whether to wait for Jobs and other pods that run to completion.
    pub awaits_ends: bool,
    /// Selects the created objects to wait for and to return. All others are ignored.
    pub is_wanted: &'a (dyn Fn(&Value) -> bool + Sync),
}

/// What the controllers have done so far.
struct ControllerState {
    created: Created,
    /// Whether there is a custom resource that no controller appears to have started reconciling.
    is_silent: bool,
}

impl Controllers<'_> {
    /// # Errors
    /// A created workload does not come up, or the controllers keep changing their workloads.
    pub async fn finish(&self, progress: &dyn Progress) -> Result<Created, StartupFailure> {
        let begun = Instant::now();
        let mut awaited = BTreeSet::new();
        for _ in 0..MAX_STEPS {
            let created = self.await_step(&awaited, begun).await?;
            let found = long_running(&created.objects);
            tokio::select! {
                up = self.await_up(&created.objects, progress) => up?,
                changed = self.await_change(&found) => {
                    changed?;
                    continue;
                }
            }
            if found == awaited {
                self.await_retries(&created.objects, begun, progress).await?;
                return Ok(created);
            }
            awaited = found;
        }
        Err(Error::harness(format!("controllers have changed their workloads {MAX_STEPS} times, and do not stop"))
            .into())
    }

    /// Remarks for the report about the result of [`Self::finish`].
    pub fn remarks(&self, created: &Created) -> Vec<Finding> {
        let snapshot = self.start.view.snapshot();
        let (running, ended): (Vec<_>, Vec<_>) =
            transient_workloads(&created.objects).into_iter().partition(|workload| workload.is_pending(&snapshot));
        let remark = |names: Vec<String>, make_finding: fn(Vec<String>) -> Finding| {
            (!names.is_empty()).then(|| make_finding(names))
        };
        let unserved = created.unserved.iter().map(|unserved| unserved.resource.clone()).collect();
        let remarks = [
            remark(names(long_running(&created.objects)), |workloads| CreatedByControllers { workloads }.into()),
            remark(names(ended), |workloads| OnlyAwaited { workloads }.into()),
            remark(names(running), |workloads| StillRunning { workloads }.into()),
            remark(unserved, |resources| ResourcesNotTested { resources }.into()),
            remark(created.settings.clone(), |resources| OnlySettings { resources }.into()),
        ];
        remarks.into_iter().flatten().collect()
    }

    /// What has been created so far.
    pub async fn objects(&self) -> Result<Vec<Value>, Error> {
        let mut objects = self.search.created(self.start.cluster.access(), &self.applied).await?;
        objects.retain(self.is_wanted);
        Ok(objects)
    }

    /// Waits until the created workloads differ from the `awaited` ones, or until no more are expected.
    async fn await_step(&self, awaited: &BTreeSet<WorkloadRef>, begun: Instant) -> Result<Created, Error> {
        let started = Instant::now();
        let mut last_work = started;
        let mut known = Vec::new();
        let mut was_unfinished = false;
        loop {
            let ControllerState { created, is_silent } = self.look().await?;
            let snapshot = self.start.view.snapshot();
            let transient = transient_workloads(&created.objects);
            let present: Vec<String> = created.objects.iter().map(name_of).collect();
            let has_running_job = self.awaits_ends && transient.iter().any(|workload| workload.is_pending(&snapshot));
            if (self.awaits_ends && present != known) || has_running_job || !created.unfinished.is_empty() {
                last_work = Instant::now();
                known = present;
            }
            was_unfinished |= !created.unfinished.is_empty();
            let is_at_rest = last_work.elapsed() >= QUIET_FOR && (!is_silent || begun.elapsed() >= BEGINS_WITHIN);
            let has_changed = long_running(&created.objects) != *awaited
                || transient.iter().any(|workload| workload.has_failed(&snapshot));
            let within = if was_unfinished { DONE_WITHIN } else { ENDS_WITHIN };
            if is_at_rest || has_changed || started.elapsed() >= within {
                return Ok(created);
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// The present state.
    async fn look(&self) -> Result<ControllerState, Error> {
        let mut created = Created { objects: self.objects().await?, ..Created::default() };
        let resources = self.live_resources().await?;
        let mut objects = Manifest::rendered(&created.objects);
        objects.extend(resources.iter().filter(|resource| custom::is_created(resource, &self.applied)).cloned());
        let manifests = Manifests::new(&self.applied);
        let mut is_silent = false;
        for resource in &resources {
            let name = name_of(&resource.object);
            match controllers::is_done(resource) {
                Some(false) => created.unfinished.push(name),
                _ if objects.iter().any(|other| other.object != resource.object && custom::is_for(other, resource)) => {
                }
                _ if controllers::is_settings(&manifests, resource) => created.settings.push(name),
                is_done => {
                    let has_status = resource.object["status"].as_object().is_some_and(|status| !status.is_empty());
                    is_silent |= is_done.is_none();
                    created.unserved.push(UnservedResource { resource: name, has_status });
                }
            }
        }
        Ok(ControllerState { created, is_silent })
    }

    /// The custom resources with their current status. On a cluster that the run created, this includes other resources
    /// of the same kinds and namespaces, because one resource may generate further ones.
    async fn live_resources(&self) -> Result<Vec<Manifest>, Error> {
        let access = self.start.cluster.access();
        let mut listed_kinds = BTreeSet::new();
        let mut live = Vec::new();
        for resource in &self.resources {
            if listed_kinds.insert((resource.group(), resource.kind(), resource.namespace()))
                && let Some(api) = apply::api_of(access, &resource.object).await?
            {
                let listed = api.list(&ListParams::default()).await;
                let listed = listed.with_context(|| format!("cannot list the objects of kind {}", resource.kind()))?;
                live.extend(listed.iter().map(|object| Manifest { object: json!(object), file: String::new() }));
            }
        }
        live.retain(|manifest| !access.is_shared || !custom::is_created(manifest, &self.applied));
        Ok(live)
    }

    async fn await_up(&self, objects: &[Value], progress: &dyn Progress) -> Result<(), StartupFailure> {
        let workloads: Vec<WorkloadRef> =
            long_running(objects).into_iter().chain(transient_workloads(objects)).collect();
        let namespaces = workloads.iter().map(|workload| workload.namespace.clone()).collect();
        learn_secrets(self.start.cluster.access(), self.start.redactor, &namespaces).await.map_err(Error::harness)?;
        Start { workloads: &workloads, namespaces: &namespaces, ..self.start }.finish(progress).await
    }

    /// Waits for the outcome of Jobs and pods that have crashed and are being retried. This is done even if everything
    /// else is up, because the retry may fail too.
    async fn await_retries(
        &self,
        objects: &[Value],
        begun: Instant,
        progress: &dyn Progress,
    ) -> Result<(), StartupFailure> {
        let before = self.start.view.snapshot();
        for job in transient_workloads(objects).into_iter().filter(|workload| failures(workload, &before) > 0) {
            let allowed = failures(&job, &before).max(CHANCE_FAILURES);
            let fails = |now: &Snapshot| match job.is_pending(now) {
                true if !job.has_failed(now) && failures(&job, now) <= allowed => Err(not_yet!("it is retried")),
                is_pending => Ok(is_pending),
            };
            let processors = Processors::from_cluster(self.start.cluster);
            let ended = self.start.view.wait_for(&format!("{} to end", job.name), DONE_WITHIN, progress, fails).await;
            if ended.unwrap_or_else(|_| failures(&job, &self.start.view.snapshot()) > failures(&job, &before)) {
                let namespaces = [job.namespace.clone()].into();
                let workloads = [WorkloadRef { may_run_on: false, ..job }];
                let start = Start { workloads: &workloads, namespaces: &namespaces, ..self.start };
                return Err(start.explain(start.system.known_deployment()?, begun.elapsed(), &processors).await);
            }
        }
        Ok(())
    }

    /// Waits until the set of created workloads changes. The caller then restarts its wait with the new set, because
    /// the old wait might never end: a workload may depend on one that was created later, or its controller may have
    /// removed it.
    async fn await_change(&self, known: &BTreeSet<WorkloadRef>) -> Result<(), Error> {
        loop {
            tokio::time::sleep(QUIET_FOR).await;
            if long_running(&self.objects().await?) != *known {
                return Ok(());
            }
        }
    }
}

/// How often the containers of a workload have failed.
fn failures(workload: &WorkloadRef, snapshot: &Snapshot) -> i32 {
    let statuses = workload.pods(snapshot).flat_map(|pod| ready::statuses(pod));
    let counts = statuses.map(|status| {
        let is_down = status.state.as_ref().is_some_and(|state| match &state.terminated {
            Some(end) => end.exit_code != 0,
            None => state.waiting.as_ref().is_some_and(|waiting| waiting.reason.as_deref() == Some("CrashLoopBackOff")),
        });
        status.restart_count + i32::from(is_down)
    });
    counts.sum()
}

/// The created workloads that are meant to keep running.
pub(crate) fn long_running(objects: &[Value]) -> BTreeSet<WorkloadRef> {
    workloads(&Vec::from_iter(objects.iter().filter(|manifest| !custom::is_transient(manifest)).cloned()))
        .into_iter()
        .collect()
}

/// The created workloads that run to completion. They count as up while they run, and their controller may delete them.
fn transient_workloads(objects: &[Value]) -> Vec<WorkloadRef> {
    let found = workloads(&Vec::from_iter(objects.iter().filter(|manifest| custom::is_transient(manifest)).cloned()));
    found.into_iter().map(|workload| WorkloadRef { is_deleted_at_end: true, may_run_on: true, ..workload }).collect()
}

/// Formats each workload as `Kind namespace/name`.
pub(crate) fn names(workloads: impl IntoIterator<Item = WorkloadRef>) -> Vec<String> {
    workloads
        .into_iter()
        .map(|workload| format!("{} {}/{}", workload.kind, workload.namespace, workload.name))
        .collect()
}
