//! Runs a Helm command and watches its hooks, so that a hook that fails or hangs is reported with its cause.

use super::logs::StartLogs;
use super::{POLL_INTERVAL, Start, StartupFailure};
use crate::overload::Processors;
use crate::release::post_rendered;
use gauntlet_checks::startup::StartupCause;
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::chart::Package;
use gauntlet_cluster::chart::command::{Ended, Helm, Step};
use gauntlet_cluster::chart::hooks::HOOK;
use gauntlet_cluster::diagnostics::learn_secrets;
use gauntlet_cluster::progress::Waiting;
use gauntlet_cluster::startup::{Existing, Problem, WorkloadRef, problems, retried_jobs, unready, workloads};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Progress, Provider, not_yet, ready};
use gauntlet_findings::duration::micros;
use gauntlet_findings::{Error, Finding, Outcome, built_in_check, findings};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, secret_source};
use gauntlet_model::Situation;
use gauntlet_recording::{Check, Subject, check_kinds};
use kube::ResourceExt;
use kube::core::ObjectMeta;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

check_kinds! {
    pub HELM_SUCCEEDS = "helm-succeeds", "`{subject}` succeeds", "`{subject}` fails: {finding}";
}

findings! {
    HookFailed { hook: String, events: String, cause: Finding } = "hook-failed"
        => format!("the hook {hook} ({events}): {cause}");
    HookBeforeSource { hook: String, secret: String, source: String } = "hook-before-source"
        => format!(
            "the hook {hook} (pre-install) needs Secret {secret}, but Helm creates {source} only after the hook"
        );
    HelmFailed { message: String } = "helm-failed" => message;
}

/// Helm's default timeout for each hook. If the contract allows the deployment more time to start, that time is used
/// instead.
const HOOK_ENDS_WITHIN: Duration = Duration::from_secs(300);

/// Helm itself counts as stuck once the command has run for this many hook timeouts.
const MAX_SLOW_HOOKS: u32 = 6;

/// How long the watch cache may take to show a failure that Helm has seen.
const SHOWS_WITHIN: Duration = Duration::from_secs(5);

/// One command of Helm for a chart of the system.
pub(crate) struct HelmRun<'a> {
    pub start: Start<'a>,
    pub step: Step,
    pub chart: &'a Package,
    pub provider: &'a dyn Provider,
    pub run: &'a str,
    pub progress: &'a dyn Progress,
}

impl HelmRun<'_> {
    /// Runs the command, and returns the objects that Helm rendered.
    ///
    /// # Errors
    /// The reason why the command has failed, or is certain to fail.
    pub async fn finish(&self) -> Result<Ended, StartupFailure> {
        let Self { start, step, chart, run, .. } = *self;
        if matches!(step, Step::Install)
            && let Some(finding) = hook_before_source(&chart.objects)
        {
            return Err(StartupFailure::Failed(vec![self.check().failed(finding)]));
        }
        let change = |objects: Vec<Value>| {
            start.redactor.learn(&objects);
            post_rendered(self.provider, objects, chart, start.system)
        };
        let helm = Helm { step, chart, access: start.access(), run, timeout: self.timeout(), change: &change };
        start.view.complete().await;
        let hooks = Hooks {
            from_other_inputs: self.workloads_of_other_inputs(),
            ..Hooks::after(&start.view.snapshot(), start.namespaces)
        };
        let processors = Processors::from_cluster(start.cluster);
        let mut ended = tokio::select! {
            ended = helm.finish() => ended?,
            problem = self.await_failure(&hooks) => return Err(self.judge(problem, &hooks, &processors).await),
            () = tokio::time::sleep(self.timeout() * MAX_SLOW_HOOKS) => {
                return Err(Error::harness(format!("`{}` does not end", self.command())).into());
            }
        };
        let Some(message) = ended.failure.take() else { return Ok(ended) };
        match self.unfinished(&hooks).await {
            Some(problem) => Err(self.judge(problem, &hooks, &processors).await),
            None => Err(StartupFailure::Failed(vec![
                self.check().failed(HelmFailed { message: start.redactor.text(&message) }),
            ])),
        }
    }

    pub fn command(&self) -> String {
        format!("helm {} {}", self.step, self.chart.name)
    }

    pub fn check(&self) -> Check {
        let check = Check::new(self.start.scenario, HELM_SUCCEEDS, built_in_check::HELM.id);
        check.about(Subject::object(self.command())).when(Situation::NoFault)
    }

    /// The workloads and hooks of other inputs, which may be applied at the same time.
    fn workloads_of_other_inputs(&self) -> Vec<WorkloadRef> {
        let chart_objects = Vec::from_iter(self.chart.objects.iter().chain(&self.chart.later_hooks).map(name_of));
        let mut all = [self.start.system.known_objects(), &self.start.system.later_hooks()].concat();
        all.retain(|object| !chart_objects.contains(&name_of(object)));
        workloads(&all)
            .into_iter()
            .map(|workload| WorkloadRef::new(workload.kind, workload.namespace, workload.name))
            .collect()
    }

    fn timeout(&self) -> Duration {
        self.start.system.contract.steady_state.within.0.max(HOOK_ENDS_WITHIN)
    }

    /// The hooks, and the workloads that exist so far. The workloads are included because a hook may be waiting for
    /// them.
    fn watched(&self, hooks: &Hooks<'_>, snapshot: &Snapshot) -> Vec<WorkloadRef> {
        let created = self.start.workloads.iter().filter(|workload| workload.exists(snapshot)).cloned();
        hooks.created(snapshot).into_keys().chain(created).collect()
    }

    /// Waits until a hook has a problem that will not resolve by itself. Other workloads are ignored, because a later
    /// hook may fix their problems.
    async fn await_failure(&self, hooks: &Hooks<'_>) -> Problem {
        let mut startup = self.start.startup(self.timeout());
        let mut logs = StartLogs::default();
        let mut waiting = Waiting::start(self.command(), self.timeout(), self.progress);
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let existing = Existing::read(self.start.access(), self.start.namespaces).await;
            let snapshot = self.start.view.snapshot();
            let workloads = self.watched(hooks, &snapshot);
            let created = hooks.created(&snapshot);
            let start = Start { workloads: &workloads, ..self.start };
            logs.read_progress(&start, &snapshot, &mut startup).await;
            let present = start.problems(&snapshot, &existing);
            let mut certain = startup.permanent_problems(Instant::now(), &workloads, &snapshot, &present);
            start.tolerate_crashes(&mut startup, &mut certain, &snapshot).await;
            certain.extend(startup.stalled_problems(Instant::now(), &workloads, &snapshot, &existing));
            if let Some(problem) = certain.into_iter().find(|problem| created.contains_key(&problem.workload)) {
                return problem;
            }
            logs.show_crashes(&start, &snapshot, self.progress).await;
            if let Some(Problem { workload, .. }) = hooks.unfinished(&snapshot, &existing) {
                waiting.seen(&format!("the hook {} has not ended", workload.name));
            }
        }
    }

    /// The hook on which Helm has given up, if there is one.
    async fn unfinished(&self, hooks: &Hooks<'_>) -> Option<Problem> {
        let existing = Existing::read(self.start.access(), self.start.namespaces).await;
        let has_ended = |snapshot: &Snapshot| match hooks.unfinished(snapshot, &existing) {
            Some(problem) if matches!(problem.cause, StartupCause::JobFailed { .. }) => Ok(problem),
            _ => Err(not_yet!("no hook has failed")),
        };
        let failed = self.start.view.wait_for("the cause", SHOWS_WITHIN, self.progress, has_ended).await;
        failed.ok().or_else(|| hooks.unfinished(&self.start.view.snapshot(), &existing))
    }

    /// Turns a hook's problem into a check result, and adds results for the workloads that the hook may be waiting for.
    async fn judge(&self, problem: Problem, hooks: &Hooks<'_>, processors: &Processors) -> StartupFailure {
        // Earlier hooks may have created Secrets whose values appear in this hook's log.
        if let Err(error) = learn_secrets(self.start.access(), self.start.redactor, self.start.namespaces).await {
            return Error::harness(error).into();
        }
        let snapshot = self.start.view.snapshot();
        let hook = problem.workload.clone();
        let events = hooks.created(&snapshot).remove(&hook).unwrap_or_default();
        // A stub explains that a hook does not end, but not that another of its containers fails.
        let runs_on = matches!(problem.cause, StartupCause::NotReady { .. });
        let is_inconclusive = (runs_on && hook.is_undecided(&snapshot)) || self.lacks_secret_of_user(&problem.cause);
        let workloads = self.watched(hooks, &snapshot);
        let after = Some(hooks.begun.elapsed());
        let start = Start { workloads: &workloads, ..self.start };
        let mut judged = match start.system.known_deployment() {
            Ok(deployment) => start.judge(deployment, vec![problem], after, processors).await,
            Err(error) => error.into(),
        };
        if let StartupFailure::Failed(results) = &mut judged
            && let Some(result) = results.iter_mut().find(|result| result.check.subject_name() == hook.name)
        {
            let hook = format!("{} {}", hook.kind, hook.name);
            let cause = result.finding.clone();
            (result.check, result.finding) = (self.check(), Finding::from(HookFailed { hook, events, cause }));
            if is_inconclusive {
                result.outcome = Outcome::Inconclusive;
            }
        }
        judged
    }

    /// Whether the cause is a missing Secret that the chart expects its user to create. Gauntlet generates such Secrets
    /// only if they are needed for the installation, so a later hook may lack one.
    fn lacks_secret_of_user(&self, cause: &StartupCause) -> bool {
        let StartupCause::MissingObject { object } = cause else { return false };
        let mut secrets =
            self.chart.objects.iter().chain(&self.chart.later_hooks).filter(|object| object["kind"] == "Secret");
        self.start.system.generates_prerequisites()
            && object
                .strip_prefix("Secret ")
                .is_some_and(|name| secrets.all(|secret| secret["metadata"]["name"] != name))
    }
}

/// Finds a pre-install hook that would wait forever for a Secret, because the chart creates the Secret's source (such
/// as a SealedSecret) only after the hook. Running Helm would not reveal this, because Gauntlet generates the Secret up
/// front.
fn hook_before_source(objects: &[Value]) -> Option<Finding> {
    let is_early = |manifest: &Manifest| {
        manifest.object["metadata"]["annotations"][HOOK].as_str().is_some_and(|events| events.contains("pre-install"))
    };
    let all = Manifest::rendered(objects);
    let mut late = secret_source::sources(&Manifests::new(&all));
    late.retain(|source| !is_early(source.manifest) && !source.merged.iter().any(|manifest| is_early(manifest)));
    let hooks = all.iter().filter(|manifest| is_early(manifest) && ["Job", "Pod"].contains(&manifest.kind()));
    hooks.filter_map(Workload::started_by).find_map(|hook| {
        let needs = |name: &str| hook.needs().iter().any(|need| need.kind == "Secret" && need.name == name);
        let found = late.iter().find(|source| source.namespace == hook.namespace && needs(source.name))?;
        let [hook, source] =
            [hook.manifest, found.manifest].map(|manifest| format!("{} {}", manifest.kind(), manifest.name()));
        Some(HookBeforeSource { hook, secret: found.name.to_owned(), source }.into())
    })
}

/// The Jobs and Pods that one command creates as hooks.
struct Hooks<'a> {
    namespaces: &'a BTreeSet<String>,
    /// The UIDs of the objects that existed before the command.
    earlier: BTreeSet<Option<String>>,
    /// The workloads and hooks of other inputs, which do not count as hooks of this command.
    from_other_inputs: Vec<WorkloadRef>,
    begun: Instant,
}

impl<'a> Hooks<'a> {
    fn after(snapshot: &Snapshot, namespaces: &'a BTreeSet<String>) -> Self {
        let earlier = jobs_and_pods(snapshot).map(|(_, metadata)| metadata.uid.clone()).collect();
        Self { namespaces, earlier, from_other_inputs: vec![], begun: Instant::now() }
    }

    /// The hooks created so far, each with its hook events, such as `pre-install`.
    fn created(&self, snapshot: &Snapshot) -> BTreeMap<WorkloadRef, String> {
        let hook = |(kind, metadata): (&str, &ObjectMeta)| {
            let namespace = metadata.namespace.as_ref().filter(|name| self.namespaces.contains(*name))?;
            let events = metadata.annotations.as_ref()?.get(HOOK)?;
            let name = metadata.name.as_ref()?;
            let is_new = !self.earlier.contains(&metadata.uid) && metadata.deletion_timestamp.is_none();
            (is_new && metadata.owner_references.is_none())
                .then(|| (WorkloadRef::new(kind, namespace, name), events.clone()))
        };
        jobs_and_pods(snapshot)
            .filter_map(hook)
            .filter(|(workload, _)| !self.from_other_inputs.contains(workload))
            .collect()
    }

    /// The problem of the hook that has not succeeded. Helm runs only one hook at a time.
    fn unfinished(&self, snapshot: &Snapshot, existing: &Existing) -> Option<Problem> {
        let hooks = Vec::from_iter(self.created(snapshot).into_keys());
        let after = self.begun.elapsed();
        // A running hook pod is ready, so the usual startup checks find no problem with it.
        let running = hooks.iter().filter_map(|hook| {
            let pod = hook.pods(snapshot).find(|pod| !ready::is_finished(pod))?;
            let container = pod.spec.as_ref()?.containers.first().map(|container| container.name.clone());
            let cause = StartupCause::NotReady { after_us: micros(after), message: "it has not ended".to_owned() };
            Some(Problem { workload: hook.clone(), pod: Some(pod.name_any()), container, cause })
        });
        let found = [
            problems(&hooks, snapshot, existing),
            retried_jobs(&hooks, snapshot),
            unready(&hooks, snapshot, existing, &[], after),
        ];
        found.into_iter().flatten().chain(running).next()
    }
}

fn jobs_and_pods(snapshot: &Snapshot) -> impl Iterator<Item = (&'static str, &ObjectMeta)> {
    let jobs = snapshot.jobs.iter().map(|job| ("Job", &job.metadata));
    jobs.chain(snapshot.pods.iter().map(|pod| ("Pod", &pod.metadata)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    #[test]
    fn a_hook_cannot_use_a_secret_whose_source_is_installed_after_it() {
        for (of_source, is_stuck) in [(None, true), (Some("pre-install"), false)] {
            let hook = serde_json::json!({"kind": "Pod",
                "metadata": {"name": "migrate", "annotations": {HOOK: "pre-install"}},
                "spec": {"containers": [{"envFrom": [{"secretRef": {"name": "db"}}]}]}});
            let source = serde_json::json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret",
                "metadata": {"name": "db", "annotations": {HOOK: of_source}}});
            assert_eq!(hook_before_source(&[hook, source]).is_some(), is_stuck);
        }
    }

    #[test]
    fn only_new_hooks_in_the_namespaces_of_the_run_are_followed() {
        let pod = |name: &str, namespace: &str, annotation: &str| {
            let metadata =
                json!({"name": name, "uid": name, "namespace": namespace, "annotations": {annotation: "test"}});
            Arc::new(serde_json::from_value(json!({"metadata": metadata})).unwrap())
        };
        let namespaces = BTreeSet::from(["shop".to_owned()]);
        let mut snapshot = Snapshot { pods: vec![pod("old", "shop", HOOK)], ..Snapshot::default() };
        let hooks = Hooks::after(&snapshot, &namespaces);
        snapshot.pods.extend([pod("new", "shop", HOOK), pod("foreign", "other", HOOK), pod("web", "shop", "team")]);
        assert_eq!(Vec::from_iter(hooks.created(&snapshot).into_keys()), [WorkloadRef::new("Pod", "shop", "new")]);
    }
}
