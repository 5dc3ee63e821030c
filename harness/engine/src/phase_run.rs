//! What happens on a cluster before and after the objects of a phase are applied, in installations and in upgrades.

use crate::phases::Phase;
use crate::release::Release;
use crate::startup::{Part, Start, StartupFailure};
use crate::{removal, updates};
use gauntlet_cluster::Progress;
use gauntlet_cluster::access::RUN_LABEL;
use gauntlet_cluster::apply::{self, api_among, name_of};
use gauntlet_cluster::chart::Package;
use gauntlet_cluster::poll::{Pace, poll_with};
use gauntlet_cluster::startup::{WorkloadRef, workloads};
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::sync;
use kube::core::ObjectMeta;
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long the watch cache may take to show what was applied.
const SHOWS_WITHIN: Duration = Duration::from_secs(60);

const PACE: Pace = Pace::Every(Duration::from_millis(200));

/// Gauntlet removes this field from a hook, and sets it only after the hook has succeeded. Otherwise Kubernetes could
/// delete a failed Job, which would then count as complete.
const TIME_TO_LIVE: &str = "ttlSecondsAfterFinished";

pub(crate) struct PhaseRun<'a> {
    pub phase: &'a Phase,
    /// The charts that Helm installs or upgrades in this phase.
    pub charts: Vec<&'a Package>,
    pub start: Start<'a>,
    pub run: &'a str,
    pub progress: &'a dyn Progress,
}

impl<'a> PhaseRun<'a> {
    /// Creates a `PhaseRun` for each phase of a release. A chart belongs to the first phase that has one of its
    /// objects.
    pub fn from_phases(
        phases: &'a [Phase],
        release: &'a Release,
        start: Start<'a>,
        run: &'a str,
        progress: &'a dyn Progress,
    ) -> Vec<Self> {
        let mut unassigned = release.charts();
        let new = |phase: &'a Phase| {
            let charts = unassigned
                .extract_if(.., |chart| phase.objects.iter().any(|object| release.is_of_chart(object, chart)));
            Self { phase, charts: charts.collect(), start, run, progress }
        };
        phases.iter().map(new).collect()
    }

    /// Deletes the old instances of hooks that must be recreated, and returns the objects to apply.
    pub async fn begin(&self) -> Result<Vec<Value>, Error> {
        let Phase { objects, hooks, .. } = self.phase;
        self.delete(hooks.iter().filter(|hook| sync::is_created_anew(hook)).collect()).await?;
        let mut objects = objects.clone();
        for hook in objects.iter_mut().filter(|object| hooks.contains(object)) {
            self.progress.note(&format!("creating the hook {}", name_of(hook)));
            if let Some(Value::Object(spec)) = hook.get_mut("spec") {
                spec.remove(TIME_TO_LIVE);
            }
        }
        Ok(objects)
    }

    /// Deletes the objects that cannot be updated in place, if their Flux or Argo CD application forces replacement.
    pub async fn make_way(&self, objects: &[Value]) -> Result<(), Error> {
        let forced = Vec::from_iter(
            objects.iter().filter(|object| updates::is_forced(object, &self.start.system.inputs)).cloned(),
        );
        if forced.is_empty() {
            return Ok(());
        }
        let refusals = apply::refusals(self.start.cluster.access(), self.run, forced.clone()).await?;
        self.delete(
            forced.iter().filter(|object| refusals.iter().any(|refusal| refusal.object == name_of(object))).collect(),
        )
        .await
    }

    /// Waits for the workloads that the next phase needs. After the last phase of an Argo CD sync, this function also
    /// deletes the hooks that Argo CD would delete.
    pub async fn finish(&self, release: &Release) -> Result<(), StartupFailure> {
        let awaited = self.awaited(release);
        if !awaited.is_empty() {
            self.await_view().await?;
            let mut beside = workloads(&release.objects);
            beside.retain(|workload| !is_among(workload, &awaited));
            let part = Part { ending: workloads(&self.phase.ending), beside };
            Start { workloads: &awaited, ..self.start }.finish_part(&part, self.progress).await?;
        }
        for hook in self.phase.hooks.iter().filter(|hook| !hook["spec"][TIME_TO_LIVE].is_null()) {
            apply::apply(self.start.cluster.access(), self.run, vec![hook.clone()]).await?;
        }
        Ok(self.delete(self.phase.deleted.iter().collect()).await?)
    }

    /// The workloads that the next phase needs. For a chart, these are the workloads that Helm rendered on the cluster.
    pub fn awaited(&self, release: &Release) -> Vec<WorkloadRef> {
        let Phase { is_awaited: true, objects: awaited, ending, hooks, .. } = self.phase else { return vec![] };
        let charts: BTreeSet<&str> = awaited.iter().filter_map(|object| release.chart_of(object)).collect();
        let rendered = release
            .objects
            .iter()
            .filter(|object| release.chart_of(object).is_some_and(|chart| charts.contains(chart)));
        let named = workloads(&Vec::from_iter(awaited.iter().chain(rendered).cloned()));
        let ending = workloads(ending);
        let long_running = release.workloads.iter().filter(|workload| is_among(workload, &named));
        let long_running = long_running.map(|workload| WorkloadRef {
            may_run_on: workload.may_run_on && !is_among(workload, &ending),
            ..workload.clone()
        });
        Vec::from_iter(BTreeSet::from_iter(long_running.chain(workloads(hooks))))
    }

    /// Waits until the watch cache has caught up with the applied versions of the awaited workloads.
    async fn await_view(&self) -> Result<(), Error> {
        let is_shown = |object: &&Value| {
            ["Deployment", "StatefulSet", "DaemonSet", "Job"].iter().any(|kind| object["kind"] == *kind)
        };
        let objects: Vec<&Value> = self.phase.objects.iter().filter(is_shown).collect();
        let look = || async {
            let live = self.live(&objects).await?;
            let snapshot = self.start.view.snapshot();
            let missing = live.iter().find(|(_, metadata)| !shows(&snapshot, metadata));
            missing.map_or(Ok(()), |(object, _)| Err(Error::harness(format!("it lacks {}", name_of(object)))))
        };
        let shown = poll_with(PACE, self.progress, "the watch cache", SHOWS_WITHIN, look).await;
        shown.map_err(|late| Error::harness(late.to_string()))
    }

    /// Deletes the given objects, but only if this run created them.
    async fn delete(&self, objects: Vec<&Value>) -> Result<(), Error> {
        if objects.is_empty() {
            return Ok(());
        }
        let mut live = self.live(&objects).await?;
        live.retain(|(_, metadata)| {
            metadata.labels.as_ref().and_then(|labels| labels.get(RUN_LABEL)).is_some_and(|run| run == self.run)
        });
        let created_by_run: Vec<Value> = live.into_iter().map(|(object, _)| object).collect();
        removal::delete(self.start, &created_by_run, self.progress).await
    }

    /// The given objects that exist, each with its metadata on the cluster.
    async fn live(&self, objects: &[&Value]) -> Result<Vec<(Value, ObjectMeta)>, Error> {
        let access = self.start.cluster.access();
        let kinds = access.kinds().await.with_context(|| "cannot discover the API's kinds")?;
        let mut live = Vec::new();
        for &object in objects {
            let Some(api) = api_among(access, &kinds, object) else { continue };
            let found = api.get_opt(&removal::workload(object).name).await;
            let found = found.with_context(|| format!("cannot get {}", name_of(object)))?;
            live.extend(found.map(|found| (object.clone(), found.metadata)));
        }
        Ok(live)
    }
}

fn is_among(workload: &WorkloadRef, others: &[WorkloadRef]) -> bool {
    others.iter().any(|other| other.without_end() == workload.without_end())
}

fn shows(snapshot: &Snapshot, live: &ObjectMeta) -> bool {
    let is_up_to_date = |cached: &ObjectMeta| cached.uid == live.uid && cached.generation >= live.generation;
    snapshot.deployments.iter().any(|deployment| is_up_to_date(&deployment.metadata))
        || snapshot.stateful_sets.iter().any(|stateful_set| is_up_to_date(&stateful_set.metadata))
        || snapshot.daemon_sets.iter().any(|daemon_set| is_up_to_date(&daemon_set.metadata))
        || snapshot.jobs.iter().any(|job| is_up_to_date(&job.metadata))
}
