//! Runs the commands of procedures in order, and judges their exit status and effect.

use super::effect::{Expected, Templates, has_images_of, is_complete};
use super::groups::groups;
use super::manifests::{self, NEW_TAG};
use crate::placement::most_disruptive;
use crate::procedures::section::{Effect, Procedure, RunValue};
use async_trait::async_trait;
use futures::future::try_join_all;
use gauntlet_backups::steps::StepFailed;
use gauntlet_chaos::commands::{CommandsRun, SavedState};
use gauntlet_chaos::fault::FaultContext;
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_chaos::release::{Defect, FailingRelease, Release};
use gauntlet_chaos::replace::PodsGone;
use gauntlet_chaos::rollout_history::is_trimmed;
use gauntlet_chaos::{Disturbance, Fault};
use gauntlet_cluster::kubectl::{self, Ended, Kubectl};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{nodes, ownership};
use gauntlet_confinement::grants::Scratch;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::reference::Ref;
use gauntlet_core::proof::WaitedInVain;
use gauntlet_core::{Check, CheckKind, Error, Finding, Proof, Situation, Subject, check_kinds, findings};
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::apps::v1::Deployment;
use kube::ResourceExt;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

check_kinds! {
    COMMAND_WORKS = "command-works", "`{subject}` works as documented{during}",
        "the documented command `{subject}` fails{during}: {finding}";
    OVERLAY_BUILDS = "overlay-builds", "`{subject}` refers to a folder that builds",
        "the documented command `{subject}` fails{during}: {finding}";
    PROCEDURE_WORKS = "procedure-works", "the procedure `{subject}` does what it says{during}",
        "the procedure `{subject}` does not do what it says{during}: {finding}";
}

findings! {
    CommandFailed { exit_code: Option<i32>, message: String } = "command-failed" => match exit_code {
        Some(code) => format!("it exited with code {code}: {message}"),
        None => format!("it timed out; last output: {message}"),
    };
    OtherFolderApplied { path: String } = "other-folder-applied"
        => format!("{path} does not build, so the command applied the run's rendered manifests instead");
    NoNodeToDrain = "no-node-to-drain" => "no node that may be drained runs pods of the deployment";
    pub NodesStay = "nodes-stay" => "nodes of this cluster cannot be stopped";
    NoOtherRelease = "no-other-release" => "there is no other release of the images that run on this cluster";
    ConfigurationInUse { workload: String } = "configuration-in-use" => format!(
            "only {workload} itself could tell which configuration it uses: the procedure has no `shownBy`"
        );
    NothingToChange = "nothing-to-change" => "nothing existed before that could have changed";
    ImagesRestored = "images-restored" => "all Deployments run the previous images";
}

/// Timeout for a rollout to complete before its rollback, and for Deployments to return to their original images.
const SETTLES_WITHIN: Duration = Duration::from_secs(180);

/// All procedures of a contract as one fault: their changes are healed together.
pub struct Commands {
    ctx: ScenarioContext,
    /// Those that commands may change.
    namespaces: BTreeSet<String>,
    /// The nodes that commands refer to. The first one runs pods of the system.
    nodes: Vec<String>,
    before: SavedState,
    templates: Templates,
    /// Each Deployment's template before its last release, which a rollback must restore.
    last: Mutex<Templates>,
    /// Uids of the pods that ran before.
    pods: BTreeSet<String>,
    /// A command or effect failed, which is recorded by its own check.
    has_failed: AtomicBool,
}

impl Commands {
    /// # Errors
    /// An API request failed, or a node must not be drained.
    pub async fn new(ctx: &ScenarioContext) -> Result<Self, Error> {
        let snapshot = ctx.view().snapshot();
        let is_of_system = |deployment: &&Arc<Deployment>| ctx.workloads.contains(&workload(deployment));
        let deployments: Vec<&Arc<Deployment>> = snapshot.deployments.iter().filter(is_of_system).collect();
        let template = |deployment: &&Arc<Deployment>| {
            let place = (deployment.namespace()?, deployment.name_any());
            Some((place, deployment.spec.as_ref()?.template.clone()))
        };
        let templates: Templates = deployments.iter().filter_map(template).collect();
        let last = Mutex::new(templates.clone());
        let nodes = nodes(ctx).await?;
        let contract = ctx.deployment();
        let jobs = contract.entries::<Procedure>().filter_map(|procedure| match &procedure.expect {
            Effect::JobSucceeded(name) => contract.workload(&name.value),
            _ => None,
        });
        let jobs: Vec<(&str, &str)> = jobs.map(|job| (job.namespace.as_str(), job.name.as_str())).collect();
        let before = SavedState::capture(ctx.access(), &deployments, &jobs, nodes.clone()).await?;
        let pods = ctx.workloads.iter().flat_map(|workload| workload.pods(&snapshot)).filter_map(|pod| pod.uid());
        let mut namespaces = ownership::namespaces(ctx.deployed_objects());
        namespaces.extend(contract.contract.prerequisites.namespaces.iter().map(|name| name.value.clone()));
        let pods = pods.collect();
        let has_failed = AtomicBool::new(false);
        Ok(Self { ctx: ctx.clone(), namespaces, nodes, before, templates, last, pods, has_failed })
    }

    fn kubectl(&self) -> Kubectl<'_> {
        Kubectl { access: self.ctx.access(), run: &self.ctx.run, namespaces: self.namespaces.clone() }
    }

    /// Follows a procedure once, or for one node after the other. It stops where an operator would:
    /// after a failed step, and if the system does not recover.
    async fn follow_all(&self, procedure: &Procedure) -> Result<(), Error> {
        let mut pass = Pass { procedure, node: self.nodes.first().map(String::as_str) };
        let mut further = self.nodes.iter().skip(1).filter(|_| procedure.needs(RunValue::EachNode));
        while self.follow(pass).await? {
            let Some(drained) = pass.node else { return Ok(()) };
            let Some(next) = further.next() else { return Ok(()) };
            let check = self.ctx.check(STEADY_STATE, procedure.promise.as_str());
            let check = check.when(Situation::NodeDrained(drained.to_owned()));
            if !self.ctx.check_steady_state(&check, self.ctx.deployment().contract.steady_state.within.0).await {
                return Ok(());
            }
            pass.node = Some(next);
        }
        self.has_failed.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Returns false if a command or the effect failed.
    async fn follow(&self, pass: Pass<'_>) -> Result<bool, Error> {
        let procedure = pass.procedure;
        let check = self.check(pass, PROCEDURE_WORKS, &procedure.says.value);
        if let Some(why) = self.why_not_here(procedure) {
            self.ctx.record(check.not_judged(why));
            return Ok(true);
        }
        for (part, value) in &procedure.values {
            self.ctx.note(format!(
                "in the commands of \"{}\", `{part}` is {}",
                procedure.says.value,
                pass.value(*value)
            ));
        }
        let release = match &procedure.expect {
            Effect::RolledBack(names) => self.release_to_roll_back(names).await,
            _ => None,
        };
        let Some(release) = release else { return self.run_and_judge(pass, check).await };
        let mut has_worked = false;
        let work = async {
            has_worked = self.run_and_judge(pass, check).await?;
            Ok(())
        };
        if let Proof::Missing(why) = self.ctx.with_preparation(release, work).await? {
            let seen = why.read::<WaitedInVain>().map_or(String::new(), |it| format!("; last seen: {}", it.last_seen));
            return Err(Error::harness(format!("there is no release to roll back: its pods did not take over{seen}")));
        }
        Ok(has_worked)
    }

    async fn run_and_judge(&self, pass: Pass<'_>, check: Check) -> Result<bool, Error> {
        if let Some(shown_by) = &pass.procedure.shown_by {
            return self.run_and_compare(pass, shown_by, check).await;
        }
        let expect = &pass.procedure.expect;
        let snapshot = self.ctx.view().snapshot();
        let templates = self.before_release(expect, &snapshot);
        let expected = Expected::new(self.ctx.deployment(), expect, pass.node, &templates, &snapshot);
        Ok(self.run_all(pass).await? && self.judge(pass, &expected, check).await)
    }

    /// Runs the commands, and checks that `shown_by` then prints another configuration than before. What it prints is
    /// not reported, since a configuration may have secrets.
    async fn run_and_compare(&self, pass: Pass<'_>, shown_by: &str, check: Check) -> Result<bool, Error> {
        let ctx = &self.ctx;
        let procedure = pass.procedure;
        let command = procedure.command(shown_by, |value| pass.value(value)).map_err(Error::input)?;
        let show = async || {
            let ended = self.kubectl().run(&command, ctx.contract_folder(), procedure.within.0).await;
            printed(ended.map_err(|error| error.message)?)
        };
        // The control: an output that changes by itself shows no reload.
        let stable = async || unchanged(show().await?, &show().await?);
        let before = match ctx.poll_until("the configuration to be shown", procedure.within.0, stable).await {
            Ok(before) => before,
            Err(late) => {
                ctx.record(check.unknown(late.finding(None)));
                return self.run_all(pass).await;
            }
        };
        if !self.run_all(pass).await? {
            return Ok(false);
        }
        let changed = async || (show().await? != before).then_some(()).ok_or_else(|| "it is unchanged".to_owned());
        let changed = ctx.poll_until("the configuration to be reloaded", procedure.within.0, changed).await;
        Ok(ctx.check_step(&check, changed.map_err(|late| late.finding(Some(procedure.within.0)))))
    }

    /// The pod templates that a rollback must restore. Before a release, records the current ones.
    fn before_release(&self, expect: &Effect, snapshot: &Snapshot) -> Templates {
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        if let Effect::RolledOut(names) = expect {
            for deployment in snapshot.deployments.iter().filter(|it| self.is_named(names, it)) {
                let place = (deployment.namespace().unwrap_or_default(), deployment.name_any());
                last.extend(deployment.spec.as_ref().map(|spec| (place, spec.template.clone())));
            }
        }
        last.clone()
    }

    fn is_named(&self, names: &[Ref], deployment: &Deployment) -> bool {
        let is_it = |name: &Ref| {
            self.ctx.deployment().workload(name).is_some_and(|it| {
                it.name.value == deployment.name_any() && Some(&it.namespace.value) == deployment.namespace().as_ref()
            })
        };
        names.iter().any(is_it)
    }

    /// Checks the procedure's effect. Returns true also if it cannot be observed.
    async fn judge(&self, pass: Pass<'_>, expected: &Expected<'_>, check: Check) -> bool {
        let procedure = pass.procedure;
        if let Effect::Reloaded(workload) = &procedure.expect {
            let why = Finding::from(ConfigurationInUse { workload: workload.value.clone() });
            self.ctx.record(check.not_judged(why));
            return true;
        }
        // A further node may have no pods to evict, and must still be schedulable again.
        if !expected.can_show() && pass.node == self.nodes.first().map(String::as_str) {
            self.ctx.record(check.unknown(NothingToChange));
            return true;
        }
        let what = format!("the effect of \"{}\"", procedure.says.value);
        self.ctx.check_until(check, &what, procedure.within.0, |snapshot| expected.unmet(snapshot)).await
    }

    /// Runs the commands until one fails. Returns whether all succeeded.
    async fn run_all(&self, pass: Pass<'_>) -> Result<bool, Error> {
        let procedure = pass.procedure;
        for command in &procedure.commands {
            if procedure.is_node_restart(command) {
                self.restart_node(pass, command).await?;
                continue;
            }
            let parsed = procedure.command(command, |value| pass.value(value)).map_err(Error::input)?;
            let mut folder = None;
            let mut unbuilt = None;
            if let Some(path) = parsed.applied_folder() {
                unbuilt = (!self.builds(pass, command, path).await?).then(|| path.to_owned());
                folder = Some(self.manifests(procedure, path)?);
            }
            let folder = folder.as_ref().map_or(self.ctx.contract_folder(), Scratch::path);
            self.ctx.note(format!("kubectl {}", parsed.arguments.join(" ")));
            let ended = self.kubectl().run(&parsed, folder, procedure.within.0).await?;
            let check = self.check(pass, COMMAND_WORKS, command);
            if let Some(path) = unbuilt
                && ended.exit_code == Some(0)
            {
                self.ctx.record(check.not_judged(OtherFolderApplied { path }));
            } else if !self.record(&check, ended) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Stops and starts the drained node, in place of a command that would have to run on it.
    async fn restart_node(&self, pass: Pass<'_>, command: &str) -> Result<(), Error> {
        let ctx = &self.ctx;
        let node = pass.value(RunValue::Node);
        if ctx.cluster().node_lifecycle().is_err() {
            let check = self.check(pass, COMMAND_WORKS, command);
            ctx.record(check.not_judged(NodesStay));
            return Ok(());
        }
        ctx.note(format!("{node} is stopped and started in place of `{command}`"));
        match ctx.with_preparation(NodeOutage::stop(&node), async { Ok(()) }).await? {
            Proof::Shown(_) => Ok(()),
            Proof::Missing(_) => Err(Error::harness(format!("cannot restart {node}: it was not seen to stop"))),
        }
    }

    /// Records a command's result. Returns whether it succeeded.
    fn record(&self, check: &Check, ended: Ended) -> bool {
        let Ended { exit_code, output_tail: message } = ended;
        let has_worked = exit_code == Some(0);
        self.ctx.check_step(check, if has_worked { Ok(()) } else { Err(CommandFailed { exit_code, message }.into()) });
        has_worked
    }

    /// Checks that the documented folder builds, as `kubectl apply -k` would first. A build failure is a separate
    /// finding: the run may have rendered it without the load restrictor. A mutant is built in place of its
    /// overlay.
    async fn builds(&self, pass: Pass<'_>, command: &str, path: &str) -> Result<bool, Error> {
        let folder = self.ctx.mutant_of(path).map_or_else(|| self.ctx.contract_folder().join(path), Into::into);
        let built = kubectl::build(&folder).await?;
        Ok(self.record(&self.check(pass, OVERLAY_BUILDS, command), built))
    }

    /// Creates a folder that has the deployed manifests at the documented `path`.
    fn manifests(&self, procedure: &Procedure, path: &str) -> Result<Scratch, Error> {
        let objects = self.ctx.deployed_objects();
        let objects = match procedure.expect {
            Effect::RolledOut(_) => manifests::released(objects, &self.ctx.deployment().contract.images),
            _ => objects.to_vec(),
        };
        manifests::write(path, objects, &self.ctx.run)
    }

    /// A rollback needs a release. Returns the one to roll out if no earlier procedure did.
    async fn release_to_roll_back(&self, names: &[Ref]) -> Option<FailingRelease> {
        let ctx = &self.ctx;
        let is_named = |deployment: &&Arc<Deployment>| self.is_named(names, deployment);
        let settled = |snapshot: &Snapshot| {
            let is_out = |it: &&Arc<Deployment>| {
                is_complete(it) && is_trimmed(it, snapshot.replica_sets.iter().map(AsRef::as_ref))
            };
            let late = snapshot.deployments.iter().filter(is_named).find(|it| !is_out(it));
            late.map_or(Ok(()), |late| Err(format!("{} is not", late.name_any())))
        };
        // A rollout that never completes is judged by the result of its rollback.
        let _ = ctx.view().until("rollouts to complete", SETTLES_WITHIN, ctx.progress(), settled).await;
        let snapshot = ctx.view().snapshot();
        let last = self.last.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let is_as_before = |it: &&Arc<Deployment>| {
            let place = (it.namespace().unwrap_or_default(), it.name_any());
            last.get(&place) == it.spec.as_ref().map(|spec| &spec.template)
        };
        let unreleased = snapshot.deployments.iter().filter(is_named).filter(is_as_before);
        let releases: Vec<Release> =
            unreleased.filter_map(|it| Release::from_deployment(it, Defect::Unnoticed)).collect();
        (!releases.is_empty()).then(|| FailingRelease::new(Defect::Unnoticed, releases))
    }

    /// Why the procedure cannot be judged on this cluster, if so.
    fn why_not_here(&self, procedure: &Procedure) -> Option<Finding> {
        if procedure.needs_node() && self.nodes.is_empty() {
            return Some(Finding::from(NoNodeToDrain));
        }
        let Effect::RolledOut(names) = &procedure.expect else { return None };
        let deployment = self.ctx.deployment();
        let has_release = |name: &Ref| {
            let objects = self.ctx.deployed_objects();
            let images = &deployment.contract.images;
            let workload = deployment.workload(name);
            workload.is_some_and(|it| manifests::can_be_released(objects, &it.namespace, &it.name, images))
        };
        let is_new_release = procedure.needs(RunValue::NewTag) || procedure.applied_folders().next().is_some();
        (is_new_release && !names.iter().all(has_release)).then_some(Finding::from(NoOtherRelease))
    }

    fn check(&self, pass: Pass<'_>, name: CheckKind, about: &str) -> Check {
        let check = self.ctx.check(name, pass.procedure.promise.as_str()).about(Subject::entry(about));
        match pass.node.filter(|_| pass.procedure.needs(RunValue::EachNode)) {
            Some(node) => check.when(Situation::NodeDrained(node.to_owned())),
            None => check,
        }
    }
}

/// The output of a command that has succeeded and printed something.
fn printed(ended: Ended) -> Result<String, String> {
    match ended.exit_code {
        Some(0) if ended.output_tail.is_empty() => Err("`shownBy` prints nothing".to_owned()),
        Some(0) => Ok(ended.output_tail),
        Some(code) => Err(format!("`shownBy` exits with {code}")),
        None => Err("`shownBy` does not exit".to_owned()),
    }
}

/// The first of two outputs without a command between them, if they are equal.
fn unchanged(first: String, second: &str) -> Result<String, String> {
    (first == second).then_some(first).ok_or_else(|| "the output of `shownBy` changes without a reload".to_owned())
}

/// One pass through the commands of a procedure.
#[derive(Clone, Copy)]
struct Pass<'a> {
    procedure: &'a Procedure,
    node: Option<&'a str>,
}

impl Pass<'_> {
    fn value(self, value: RunValue) -> String {
        match value {
            RunValue::Node | RunValue::EachNode => self.node.unwrap_or_default().to_owned(),
            RunValue::NewTag => NEW_TAG.to_owned(),
        }
    }
}

fn workload(deployment: &Deployment) -> WorkloadRef {
    WorkloadRef::new("Deployment", deployment.namespace().unwrap_or_default(), deployment.name_any())
}

/// The nodes that commands need: first the one whose loss has the most impact, and for `each-node` all other workers.
async fn nodes(ctx: &ScenarioContext) -> Result<Vec<String>, Error> {
    let workers = ctx.cluster().workers();
    let groups: Vec<Vec<String>> = workers.iter().map(|node| vec![node.clone()]).collect();
    let is_needed = ctx.deployment().entries::<Procedure>().any(Procedure::needs_node);
    let Some(first) = most_disruptive(ctx, &groups).and_then(<[String]>::first).filter(|_| is_needed) else {
        return Ok(vec![]);
    };
    let needs_all = ctx.deployment().entries::<Procedure>().any(|procedure| procedure.needs(RunValue::EachNode));
    let others = workers.iter().filter(|node| needs_all && *node != first);
    let chosen: Vec<String> = std::iter::once(first).chain(others).cloned().collect();
    for node in &chosen {
        nodes::check_drainable(ctx.access(), ctx.view(), node).await?;
        if nodes::is_cordoned(ctx.access(), node).await? {
            return Err(Error::harness(format!("{node} is already cordoned, and not by Gauntlet")));
        }
    }
    Ok(chosen)
}

#[async_trait]
impl Fault for Commands {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        let headings =
            self.ctx.deployment().entries::<Procedure>().map(|procedure| procedure.says.value.clone()).collect();
        Arc::new(CommandsRun { headings, before: self.before.clone() })
    }

    async fn act(&mut self, _: &FaultContext) -> Result<(), Error> {
        let commands = &*self;
        for group in groups(commands.ctx.deployment().entries::<Procedure>()) {
            try_join_all(group.into_iter().map(|procedure| commands.follow_all(procedure))).await?;
        }
        Ok(())
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let there: BTreeSet<String> = fault_context.view.snapshot().pods.iter().filter_map(|pod| pod.uid()).collect();
        match self.pods.difference(&there).count() {
            0 if self.has_failed.load(Ordering::Relaxed) => Proof::Shown(StepFailed.into()),
            0 => Proof::Missing(PodsGone { gone: 0, of: self.pods.len() }.into()),
            gone => Proof::Shown(PodsGone { gone, of: self.pods.len() }.into()),
        }
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        let restored = |snapshot: &Snapshot| {
            let is_as_before = |it: &&Arc<Deployment>| {
                let before = self.templates.get(&(it.namespace().unwrap_or_default(), it.name_any()));
                before.is_none_or(|before| has_images_of(it, before))
            };
            let other = snapshot.deployments.iter().find(|it| !is_as_before(it));
            other.map_or(Ok(()), |other| Err(format!("{} does not yet", other.name_any())))
        };
        let what = "Deployments to run their original images";
        fault_context.prove(what, SETTLES_WITHIN, restored, ImagesRestored.into()).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neither_an_error_nor_an_empty_output_counts_as_a_configuration() {
        for (exit_code, output, expected) in
            [(Some(0), "a: 1", true), (Some(0), "", false), (Some(1), "no such pod", false), (None, "a: 1", false)]
        {
            assert_eq!(printed(Ended { exit_code, output_tail: output.to_owned() }).is_ok(), expected, "{output}");
        }
    }

    #[test]
    fn an_output_that_changes_by_itself_is_not_compared() {
        assert_eq!(unchanged("a: 1".to_owned(), "a: 1").as_deref(), Ok("a: 1"));
        assert!(unchanged("at 10:00:00".to_owned(), "at 10:00:01").is_err());
    }
}
