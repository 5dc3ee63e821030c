//! `release.canary`: a new version of an Argo Rollout is released, and must get the promised share of requests at each
//! pause and at the end.
//!
//! The share is computed from the objects that route requests, as the controller has changed them, and from the ready
//! pods ([`shares`]). No request is sent: the response of a real program does not show its version.

mod section;
mod shares;

use crate::unimplemented;
use futures::future::try_join_all;
use gauntlet_chaos::canary::CanaryRelease;
use gauntlet_cluster::poll::TimedOut;
use gauntlet_cluster::{apply, images};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::error::WithContext;
use gauntlet_core::event::Phase;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::manifests::image::without_tag;
use gauntlet_core::manifests::list;
use gauntlet_core::property::{Compared, PropertyDifference};
use gauntlet_core::{Check, CheckKind, CheckResult, Control, Error, Finding, Info, Subject, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use kube::api::{Api, DynamicObject};
use section::Canary;
use serde_json::{Value, json};
use shares::Routing;
use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

check_kinds! {
    CANARY_COMPLETES = "canary-completes", "the canary release of {subject} completes in time";
    CANARY_WEIGHTS = "canary-weights", "a new version of {subject} gets the promised shares of requests",
        "a new version of {subject} gets other shares than promised: {finding}";
}

findings! {
    PausesMissed { steps: Vec<usize> } = "pauses-missed" => {
        let steps: Vec<String> = steps.iter().map(usize::to_string).collect();
        format!("the release passed its pauses at step index {} before a share was read", steps.join(", "))
    };
    NoRolloutsController { rollout: String } = "no-rollouts-controller"
        => format!("the controller of Argo Rollouts does not run: {rollout} has no pods, so no weight can be checked");
    NoCanariesPromised = "no-canaries-promised" => "the contract lists no `canaries`";
    NoRollout = "no-rollout" => "it has no Rollout of that name";
}

/// How long a controller may take to write the first status of a Rollout, after all other workloads are ready.
const CONTROLLER_ACTS_WITHIN: Duration = Duration::from_secs(15);

/// How long Services and pods may lag behind a Rollout that reports that it is complete.
const SETTLES_WITHIN: Duration = Duration::from_secs(30);

pub struct ReleaseCanary;

impl Scenario for ReleaseCanary {
    fn info(&self) -> Info {
        Info {
            name: "release.canary",
            summary: "a new version of an Argo Rollout is released: at each pause it gets the promised \
                      share of requests",
            deadline: HumanDuration::from_secs(7200),
            expected: HumanDuration::from_secs(180),
            ..Info::USUAL
        }
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<Canary>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let promises = deployment.entries::<Canary>().map(|entry| &entry.promise);
        if deployment.entries::<Canary>().next().is_none() {
            return Err(NoCanariesPromised.into());
        }
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(promises)])
    }
}

impl ReleaseCanary {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        for canary in ctx.deployment().entries::<Canary>() {
            let is_it = |it: &Value| it["kind"] == "Rollout" && it["metadata"]["name"] == canary.rollout.as_str();
            if !ctx.deployed_objects().iter().chain(ctx.left_out()).any(is_it) {
                let check = ctx.check(CANARY_COMPLETES, canary.promise.as_str());
                ctx.record_absent(check.about(Subject::workload(canary.rollout.as_str())), NoRollout);
                continue;
            }
            let release = Release::find(ctx, canary).await?;
            if !deploys_controller(ctx.deployed_objects()) && !release.has_controller().await? {
                ctx.inapplicable(NoRolloutsController { rollout: canary.rollout.value.clone() });
                return Ok(());
            }
            release.judge().await?;
        }
        Ok(())
    }
}

/// Whether the deployment has the image of the controller, which then has to work.
fn deploys_controller(objects: &[Value]) -> bool {
    objects
        .iter()
        .flat_map(images::containers)
        .any(|container| without_tag(container["image"].as_str().unwrap_or_default()).ends_with("/argo-rollouts"))
}

/// A deployed object, to be read again.
struct Live<'a> {
    api: Api<DynamicObject>,
    deployed: &'a Value,
}

impl<'a> Live<'a> {
    async fn new(ctx: &ScenarioContext, deployed: &'a Value) -> Result<Self, Error> {
        let api = apply::api_of(ctx.access(), deployed).await?;
        let api = api.ok_or_else(|| Error::harness(format!("the cluster has no kind {}", deployed["kind"])))?;
        Ok(Self { api, deployed })
    }

    async fn read(&self) -> Result<Value, Error> {
        let kind = &self.deployed["kind"];
        let name = self.deployed["metadata"]["name"].as_str().unwrap_or_default();
        Ok(json!(self.api.get(name).await.with_context(|| format!("cannot read the {kind} {name}"))?))
    }
}

/// The release of one Rollout.
struct Release<'a> {
    ctx: &'a ScenarioContext,
    canary: &'a Canary,
    rollout: Live<'a>,
    routing: Vec<Live<'a>>,
    /// The last share that was read during each pause, by the index of its step.
    shares: Mutex<BTreeMap<usize, String>>,
}

impl<'a> Release<'a> {
    async fn find(ctx: &'a ScenarioContext, canary: &'a Canary) -> Result<Self, Error> {
        let namespace = canary.namespace.as_str();
        let name = canary.rollout.as_str();
        let is_it = |it: &&Value| {
            it["kind"] == "Rollout" && it["metadata"]["name"] == name && it["metadata"]["namespace"] == namespace
        };
        let found = ctx.deployed_objects().iter().find(is_it).filter(|it| it["spec"]["template"]["spec"].is_object());
        let rollout = found.ok_or_else(|| {
            Error::harness(format!("cannot release {namespace}/{name}: there is no such Rollout with a pod template"))
                .hint("correct `canaries` in the contract; a Rollout with a `workloadRef` is not supported")
        })?;
        let routes = |it: &&Value| ["IngressRoute", "TraefikService", "Service"].iter().any(|kind| it["kind"] == *kind);
        let routing = try_join_all(ctx.deployed_objects().iter().filter(routes).map(|it| Live::new(ctx, it))).await?;
        Ok(Self { ctx, canary, rollout: Live::new(ctx, rollout).await?, routing, shares: Mutex::default() })
    }

    /// Whether the Rollout has a status, or ReplicaSets: a controller that fails on it may write none.
    async fn has_controller(&self) -> Result<bool, Error> {
        let is_observed = async || {
            let rollout = self.rollout.read().await.map_err(|error| error.message)?;
            let sets = self.ctx.view().snapshot().replica_sets;
            let mut owners = sets.iter().flat_map(|set| set.metadata.owner_references.iter().flatten());
            let has_set = owners.any(|owner| rollout["metadata"]["uid"] == owner.uid.as_str());
            (has_set || rollout["status"]["phase"].is_string()).then_some(()).ok_or("it has no status".to_owned())
        };
        let observed = self.ctx.poll_until("a controller to act on the Rollout", CONTROLLER_ACTS_WITHIN, is_observed);
        let is_observed = observed.await.is_ok();
        // An API that does not answer is an error, and no reason to skip.
        self.rollout.read().await.map(|_| is_observed)
    }

    async fn judge(&self) -> Result<(), Error> {
        let ctx = self.ctx;
        let completes = self.check(CANARY_COMPLETES);
        ctx.phase(Phase::Control);
        let before = match self.await_complete(ctx.deployment().contract.steady_state.within.0).await {
            Ok(rollout) => rollout,
            Err(late) => {
                ctx.without_fault();
                ctx.record(unfinished(&completes, &late));
                return Ok(());
            }
        };
        let observe = async {
            match self.await_complete(self.canary.within.0).await {
                Ok(rollout) => {
                    self.record(completes.held(AsExpected));
                    self.record(self.weights(&rollout).await?);
                }
                Err(late) => self.record(unfinished(&completes, &late)),
            }
            Ok(())
        };
        let control = Control::Clean { finding: Finding::from(AsExpected) };
        ctx.with_fault(CanaryRelease::new(self.rollout.api.clone(), &before), &control, observe).await.map(drop)
    }

    /// Records a result, unless a stand-in controls the Rollout and has left out some of its strategy.
    fn record(&self, result: CheckResult) {
        let mut images = self.ctx.deployment().contract.images.iter();
        let is_imitated = deploys_controller(self.ctx.deployed_objects())
            && images.any(|image| image.name.ends_with("argo-rollouts") && image.stand_in().is_some());
        let canary = &self.rollout.deployed["spec"]["strategy"]["canary"];
        let steps = list(canary, "steps").flat_map(|step| unimplemented::fields(step, &["setWeight", "pause"]));
        let known = ["steps", "canaryService", "stableService", "trafficRouting"];
        let routing = unimplemented::fields(&canary["trafficRouting"], &["traefik"]);
        let settings = steps.chain(unimplemented::fields(canary, &known)).chain(routing).filter(|_| is_imitated);
        // Such settings add ways to fail; none completes a release or corrects a weight.
        let settings = settings.map(|setting| unimplemented::Setting { can_repair: false, ..setting });
        self.ctx.record(unimplemented::qualified(result, "Argo Rollouts", settings));
    }

    /// Waits until the Rollout's current version is its stable one, and reads the share during every pause.
    async fn await_complete(&self, within: Duration) -> Result<Value, TimedOut<Incomplete>> {
        let is_complete = async || {
            let rollout = self.follow().await.map_err(|error| Incomplete::Unreadable(error.message))?;
            incomplete(&rollout).map(Incomplete::State).map_or(Ok(rollout), Err)
        };
        self.ctx.poll_until(&format!("the release of {}", self.canary.rollout.value), within, is_complete).await
    }

    /// Reads the Rollout, and its share if it is paused. A share counts only if the pause lasted while it was read.
    async fn follow(&self) -> Result<Value, Error> {
        let rollout = self.rollout.read().await?;
        if let Some(step) = paused_at(&rollout) {
            let share = self.share(&rollout).await?;
            if paused_at(&self.rollout.read().await?) == Some(step) {
                self.shares.lock().unwrap_or_else(PoisonError::into_inner).insert(step, share);
            }
        }
        Ok(rollout)
    }

    async fn share(&self, rollout: &Value) -> Result<String, Error> {
        let objects = try_join_all(self.routing.iter().map(Live::read)).await?;
        let pods = self.ctx.view().snapshot().pods;
        Ok(Routing { objects: &objects, pods: &pods }.share(rollout))
    }

    /// Judges the shares of a release that is complete.
    async fn weights(&self, rollout: &Value) -> Result<CheckResult, Error> {
        let promised = self.canary.weights.last().map(u8::to_string);
        let is_settled = async || match self.share(rollout).await {
            Ok(share) if Some(&share) == promised.as_ref() => Ok(()),
            Ok(share) => Err(share),
            Err(error) => Err(error.message),
        };
        // A share that does not settle is judged below.
        let _ = self.ctx.poll_until("the final share", SETTLES_WITHIN, is_settled).await;
        let at_end = self.share(rollout).await?;
        let in_pauses = self.shares.lock().unwrap_or_else(PoisonError::into_inner).clone();
        Ok(compare(&self.check(CANARY_WEIGHTS), &self.canary.weights, rollout, in_pauses, at_end))
    }

    fn check(&self, name: CheckKind) -> Check {
        self.ctx.check(name, self.canary.promise.as_str()).about(Subject::workload(self.canary.rollout.as_str()))
    }
}

/// Why a release is not known to be complete.
enum Incomplete {
    /// The state of the Rollout.
    State(String),
    /// The error of the API.
    Unreadable(String),
}

impl Display for Incomplete {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::State(text) | Self::Unreadable(text)) = self;
        f.write_str(text)
    }
}

/// An API that does not answer says nothing about the release.
fn unfinished(check: &Check, late: &TimedOut<Incomplete>) -> CheckResult {
    match late.last_seen {
        Incomplete::State(_) => check.broken(late.finding(None)),
        Incomplete::Unreadable(_) => check.unknown(late.finding(None)),
    }
}

/// Whether a release waits at this step, with the weight that it has.
fn is_pause(step: &Value) -> bool {
    ["pause", "analysis", "experiment"].iter().any(|kind| step[kind].is_object())
}

/// The index of the step at which the Rollout waits. During an analysis or an experiment its phase is not `Paused`.
fn paused_at(rollout: &Value) -> Option<usize> {
    let index = usize::try_from(rollout["status"]["currentStepIndex"].as_u64()?).ok()?;
    let step = &rollout["spec"]["strategy"]["canary"]["steps"][index];
    (is_pause(step) && (step["pause"].is_null() || rollout["status"]["phase"] == "Paused")).then_some(index)
}

/// The state of a Rollout whose release is not complete.
fn incomplete(rollout: &Value) -> Option<String> {
    let status = &rollout["status"];
    if status["phase"] == "Healthy" && status["stableRS"] == status["currentPodHash"] {
        return None;
    }
    let step = status["currentStepIndex"].as_u64().map(|index| format!(" at step index {index}"));
    let message = status["message"].as_str().map(|message| format!(": {message}"));
    let phase = status["phase"].as_str().unwrap_or("no status");
    Some(format!("{phase}{}{}", step.unwrap_or_default(), message.unwrap_or_default()))
}

/// Compares the shares that were read with the promised weights. Consecutive equal ones count once.
fn compare(
    check: &Check,
    promised: &[u8],
    rollout: &Value,
    in_pauses: BTreeMap<usize, String>,
    at_end: String,
) -> CheckResult {
    let steps = list(&rollout["spec"]["strategy"]["canary"], "steps").enumerate();
    let missed = steps.filter(|(index, step)| is_pause(step) && !in_pauses.contains_key(index));
    let steps: Vec<usize> = missed.map(|(index, _)| index).collect();
    if !steps.is_empty() {
        return check.unknown(PausesMissed { steps });
    }
    let joined = |mut shares: Vec<String>| {
        shares.dedup();
        shares.join(", ")
    };
    let found = joined(in_pauses.into_values().chain([at_end]).collect());
    let expected = joined(promised.iter().map(u8::to_string).collect());
    let property = "percent of requests at each pause and at the end";
    let properties = vec![format!("{property}: {found}")];
    match found == expected {
        true => check.held(Compared { properties, differences: vec![] }),
        false => {
            let differences = vec![PropertyDifference::new(property, expected, found)];
            check.broken(Compared { properties, differences })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome;

    #[test]
    fn shares_must_be_the_promised_ones_in_their_order() {
        let steps = json!([{"setWeight": 10}, {"pause": {}}, {"setWeight": 50}, {"pause": {}}]);
        let rollout = json!({"spec": {"strategy": {"canary": {"steps": steps}}}});
        let check = Check::new("release.canary", CANARY_WEIGHTS, "canary");
        for (in_pauses, at_end, expected) in [
            (&[(1, "10"), (3, "50")][..], "100", Outcome::Held),
            (&[(1, "50"), (3, "10")], "100", Outcome::Broken),
            (&[(1, "10"), (3, "10")], "100", Outcome::Broken),
            (&[(1, "10"), (3, "50")], "50", Outcome::Broken),
            (&[(1, "10")], "100", Outcome::Unknown),
        ] {
            let shares = in_pauses.iter().map(|(step, share)| (*step, (*share).to_owned())).collect();
            let result = compare(&check, &[10, 50, 100], &rollout, shares, at_end.to_owned());
            assert_eq!(result.outcome, expected, "{in_pauses:?} {at_end}");
        }
    }

    #[test]
    fn a_release_waits_at_pauses_and_analyses() {
        let steps = json!([{"setWeight": 10}, {"pause": {}}, {"analysis": {}}]);
        for (index, phase, expected) in [
            (0, "Paused", None),
            (1, "Progressing", None),
            (1, "Paused", Some(1)),
            (2, "Progressing", Some(2)),
            (3, "Healthy", None),
        ] {
            let status = json!({"currentStepIndex": index, "phase": phase});
            let rollout = json!({"spec": {"strategy": {"canary": {"steps": steps}}}, "status": status});
            assert_eq!(paused_at(&rollout), expected, "{status}");
        }
    }

    #[test]
    fn a_release_is_complete_once_its_version_is_stable_and_healthy() {
        for (status, expected) in [
            (json!({"phase": "Healthy", "stableRS": "a", "currentPodHash": "a"}), None),
            (json!({"phase": "Healthy", "stableRS": "a", "currentPodHash": "b"}), Some("Healthy")),
            (json!({"phase": "Degraded", "currentStepIndex": 2, "message": "m"}), Some("Degraded at step index 2: m")),
            (json!(null), Some("no status")),
        ] {
            assert_eq!(incomplete(&json!({"status": status})).as_deref(), expected, "{status}");
        }
    }
}
