//! `dependency.outage`: the calls of each workload to each other one fail for longer than its probes tolerate.
//! It must not be restarted, must recover by itself, and must not acknowledge what it then loses.

use super::faults::disturbing;
use super::restarts::{self, History};
use crate::calls::edges::{Dependency, named};
use crate::calls::{self, NoDependencies};
use crate::clients::Load;
use crate::experiment::{Experiment, Observer, Stage, Terms, Times};
use crate::schedule::{CallsAre, Step};
use async_trait::async_trait;
use gauntlet_chaos::traffic::DisturbTraffic;
use gauntlet_cluster::ready;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::{HumanDuration, micros};
use gauntlet_core::expectation::OUTLASTS_DEPENDENCIES;
use gauntlet_core::words::{list, seconds};
use gauntlet_core::{Error, Finding, Info, Outcome, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use std::time::Duration;

check_kinds! {
    NOT_RESTARTED = "caller-not-restarted", "{subject} is not restarted by its liveness probe{during}";
}

findings! {
    KilledForDependency { containers: Vec<String>, dependency: String } = "killed-for-dependency"
        => format!(
            "the liveness probe killed {}\n\
             hint: let only the readiness probe depend on {dependency}, since a restart does not bring it back",
            list(containers)
        )
        => format!(
            "{{subject}} was restarted by its liveness probe, which needs its dependency {dependency},{{during}}"
        );
    NotKilled { us: u64, exited: Vec<String> } = "not-killed" => match exited.is_empty() {
        true => format!("no restart in {}", seconds(*us)),
        false => format!("{} exited without a failed probe, and was started again", list(exited)),
    };
    ProbesOutlastFault { us: u64, tolerated_us: u64 } = "probes-outlast-fault"
        => format!("its probes tolerate {}, and the fault ended after {}", seconds(*tolerated_us), seconds(*us));
    ShortForm = "short-form"
        => "dependency.outage only refused connections; `--only dependency.outage` also drops and resets them";
}

/// The kinds of outage. The short form has only the first.
const OUTAGES: [(CallsAre, &str); 3] =
    [(CallsAre::Refused, "refused"), (CallsAre::Unanswered, "unanswered"), (CallsAre::Reset, "reset")];

/// Bounds of the length of an outage. The shortest outlasts common timeouts and lets every pooled connection be used.
const SHORTEST: Duration = Duration::from_secs(10);
const LONGEST: Duration = Duration::from_secs(300);

/// The longest wait for the connections that a silent outage has stalled.
const RESUME_WITHIN: Duration = Duration::from_secs(30);

pub struct DependencyOutage;

impl Scenario for DependencyOutage {
    fn info(&self) -> Info {
        Info {
            name: "dependency.outage",
            summary: "calls between workloads are refused, unanswered and reset: callers are not restarted, \
                      and recover by themselves",
            needs: &[DisturbTraffic::NEEDS],
            deadline: HumanDuration::from_secs(3600),
            needs_contract: false,
            is_optional: true,
            expected: HumanDuration::from_secs(45),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        calls::may_have_dependencies(deployment, OUTLASTS_DEPENDENCIES)?;
        Ok(vec![Plan::new(run).judges(calls::promises(deployment, OUTLASTS_DEPENDENCIES))])
    }
}

async fn run(ctx: &ScenarioContext) -> Result<(), Error> {
    // Real requests may lead to calls that nothing has shown so far.
    if !calls::has_real_requests(ctx) && calls::find(ctx).await?.is_empty() {
        ctx.inapplicable(NoDependencies);
        return Ok(());
    }
    let Some(stage) = Stage::start(ctx, Load::LIGHT).await? else { return Ok(()) };
    let groups = calls::groups(stage.ctx).await?;
    let is_short = !ctx.is_selected && calls::promises(ctx.deployment(), OUTLASTS_DEPENDENCIES).is_empty();
    if is_short && !groups.is_empty() {
        ctx.remark(ShortForm);
    }
    let mut observer = Outages::default();
    for (are, word) in OUTAGES.into_iter().take(if is_short { 1 } else { OUTAGES.len() }) {
        observer.steps.extend(groups.iter().map(|group| Outage::new(ctx, group, are, word)));
    }
    let steps: Vec<Step> = observer.steps.iter().map(|outage| outage.step(ctx)).collect();
    Experiment::new(OUTLASTS_DEPENDENCIES.id, Situation::NoFault, steps).run_on(stage, &mut observer).await.map(drop)
}

/// One step.
struct Outage {
    group: Vec<Dependency>,
    are: CallsAre,
    word: &'static str,
    /// For each dependency, how long its caller's probes tolerate a failure.
    tolerated: Vec<Duration>,
}

impl Outage {
    fn new(ctx: &ScenarioContext, group: &[Dependency], are: CallsAre, word: &'static str) -> Self {
        let snapshot = ctx.view().snapshot();
        let tolerated =
            |it: &Dependency| it.caller.pods(&snapshot).map(|pod| restarts::tolerance(pod, ready::now())).max();
        Self {
            group: group.to_vec(),
            are,
            word,
            tolerated: group.iter().map(|it| tolerated(it).unwrap_or_default()).collect(),
        }
    }

    fn length(&self) -> Duration {
        self.tolerated.iter().copied().max().unwrap_or_default().clamp(SHORTEST, LONGEST)
    }

    fn step(&self, ctx: &ScenarioContext) -> Step {
        disturbing(ctx, &self.group, self.are).lasting(self.length())
    }
}

#[derive(Default)]
struct Outages {
    steps: Vec<Outage>,
    /// Those whose caller was restarted. A further outage would show nothing new.
    failed: Vec<Dependency>,
    /// For each dependency of the current step, the restarts of its caller before it.
    restarts: Vec<History>,
}

impl Outages {
    async fn check_restarts(&mut self, ctx: &ScenarioContext, step: usize) -> Result<(), Error> {
        let Outage { group, word, tolerated, .. } = &self.steps[step];
        let us = micros(self.steps[step].length());
        for ((dependency, tolerated), before) in group.iter().zip(tolerated).zip(&self.restarts) {
            let now = restarts::history(ctx, &dependency.caller).await?;
            let [killed, exited] = restarts::ended(before, &now);
            let names =
                |all: &[(String, String)]| all.iter().map(|(pod, container)| format!("{pod}/{container}")).collect();
            let check =
                ctx.check(NOT_RESTARTED, OUTLASTS_DEPENDENCIES.id).about(Subject::workload(&dependency.caller.name));
            let check = check.when(situation(std::slice::from_ref(dependency), word));
            if killed.is_empty() {
                ctx.record(match *tolerated > LONGEST {
                    true => check.not_judged(ProbesOutlastFault { us, tolerated_us: micros(*tolerated) }),
                    false => check.held(NotKilled { us, exited: names(&exited) }),
                });
                continue;
            }
            let result = check
                .broken(KilledForDependency { containers: names(&killed), dependency: dependency.callee.name.clone() });
            let pods = killed.into_iter().map(|(pod, _)| pod).collect();
            let excused = ctx.unless_overloaded(result.clone(), &dependency.caller.namespace, &pods).await;
            let is_excused = excused.outcome == Outcome::Unknown && !restarts::has_error_status(before, &now);
            ctx.record(if is_excused { excused } else { result });
            self.failed.push(dependency.clone());
        }
        Ok(())
    }
}

fn situation(group: &[Dependency], word: &str) -> Situation {
    let calls = format!("connections {}", named(group));
    Situation::described("dependency-away", format!("while {calls} are {word}"), format!("after {calls} were {word}"))
}

#[async_trait]
impl Observer for Outages {
    async fn before(&mut self, stage: &Stage<'_>, step: usize, terms: &mut Terms) -> Result<bool, Error> {
        let outage = &mut self.steps[step];
        outage.group.retain(|dependency| !self.failed.contains(dependency));
        if outage.group.is_empty() {
            return Ok(false);
        }
        *outage = Outage::new(stage.ctx, &outage.group, outage.are, outage.word);
        terms.reduced = Some(outage.step(stage.ctx));
        self.restarts.clear();
        for dependency in &outage.group {
            self.restarts.push(restarts::history(stage.ctx, &dependency.caller).await?);
        }
        stage.ctx.note(format!("the outage lasts {}", seconds(micros(outage.length()))));
        terms.situation = situation(&outage.group, outage.word);
        Ok(true)
    }

    /// TCP doubles its pauses, so a stalled connection may resume as long after the outage as that has lasted.
    /// What the caller does with the late answers has to be seen, and nothing shows when the last of them has come.
    async fn healed(&mut self, _: &mut Stage<'_>, step: usize, _: Times) -> Result<bool, Error> {
        if matches!(self.steps[step].are, CallsAre::Unanswered) {
            tokio::time::sleep(self.steps[step].length().min(RESUME_WITHIN)).await;
        }
        Ok(true)
    }

    /// A caller that recovers only through its liveness probe is restarted after the fault,
    /// so restarts are counted last.
    async fn after(&mut self, stage: &Stage<'_>, step: usize, has_recovered: bool) -> Result<bool, Error> {
        self.check_restarts(stage.ctx, step).await.map(|()| has_recovered)
    }
}
