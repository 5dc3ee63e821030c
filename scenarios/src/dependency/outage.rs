//! `dependency.outage`: the calls of each workload to each other one fail for longer than its probes tolerate.
//! It must not be restarted, must recover by itself, and must not acknowledge what it then loses.

use super::calls::{self, NoDependencies};
use super::edges::{Dependency, named};
use super::restarts::{self, History};
use crate::clients::Load;
use crate::experiment::{self, Clients, Experiment, Faults, Observed, Stage};
use gauntlet_chaos::traffic::DisturbTraffic;
use gauntlet_cluster::ready;
use gauntlet_cluster::traffic::Effect;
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
const OUTAGES: [(Effect, &str); 3] =
    [(Effect::Refuse, "refused"), (Effect::Cut, "unanswered"), (Effect::Reset, "reset")];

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
    experiment::run(ctx, Outages::default()).await
}

#[derive(Default)]
struct Outages {
    /// The groups, each with its kind of outage.
    steps: Vec<(Vec<Dependency>, Effect, &'static str)>,
    /// Those whose caller was restarted. A further outage would show nothing new.
    failed: Vec<Dependency>,
    /// For each dependency of the current step: how long its caller's probes tolerate a failure,
    /// and its restarts before it.
    callers: Vec<(Duration, History)>,
}

impl Outages {
    fn length(&self) -> Duration {
        self.callers.iter().map(|(tolerated, _)| *tolerated).max().unwrap_or_default().clamp(SHORTEST, LONGEST)
    }

    async fn check_restarts(&mut self, ctx: &ScenarioContext, step: usize) -> Result<(), Error> {
        let (group, _, word) = &self.steps[step];
        let us = micros(self.length());
        for (dependency, (tolerated, before)) in group.iter().zip(&self.callers) {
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

impl Experiment for Outages {
    type Seen = ();

    fn clients(&self) -> Clients {
        Clients::All(Load { without_stores: true, ..Load::LIGHT })
    }

    async fn prepare(&mut self, on: &Stage<'_>) -> Result<usize, Error> {
        let groups = calls::groups(on.ctx).await?;
        let is_short = !on.ctx.is_selected && calls::promises(on.ctx.deployment(), OUTLASTS_DEPENDENCIES).is_empty();
        if is_short && !groups.is_empty() {
            on.ctx.remark(ShortForm);
        }
        for (effect, word) in OUTAGES.into_iter().take(if is_short { 1 } else { OUTAGES.len() }) {
            self.steps.extend(groups.iter().map(|group| (group.clone(), effect, word)));
        }
        Ok(self.steps.len())
    }

    async fn faults(&mut self, on: &Stage<'_>, step: usize) -> Result<Faults, Error> {
        let (group, effect, _) = &mut self.steps[step];
        group.retain(|dependency| !self.failed.contains(dependency));
        self.callers.clear();
        for Dependency { caller, .. } in group.iter() {
            let tolerated =
                caller.pods(&on.ctx.view().snapshot()).map(|pod| restarts::tolerance(pod, ready::now())).max();
            self.callers.push((tolerated.unwrap_or_default(), restarts::history(on.ctx, caller).await?));
        }
        Ok(experiment::faults(group.iter().map(|dependency| calls::disturbed(on.ctx, dependency, *effect))))
    }

    fn situation(&self, step: usize) -> Situation {
        let (group, _, word) = &self.steps[step];
        situation(group, word)
    }

    /// The length is a parameter of the fault, not a timeout.
    async fn observe(&mut self, on: &Stage<'_>, _: usize) -> Result<(), Error> {
        on.ctx.note(format!("the outage lasts {}", seconds(micros(self.length()))));
        tokio::time::sleep(self.length()).await;
        Ok(())
    }

    /// A caller that recovers only through its liveness probe is restarted after the fault,
    /// so restarts are counted last.
    async fn recover(&mut self, on: &mut Stage<'_>, step: usize, _: &Observed<()>) -> Result<bool, Error> {
        let (group, effect, word) = &self.steps[step];
        // TCP doubles its pauses, so a stalled connection may resume as long after the outage as that has lasted.
        // What the caller does with the late answers has to be seen, and nothing shows when the last of them has come.
        if *effect == Effect::Cut {
            tokio::time::sleep(self.length().min(RESUME_WITHIN)).await;
        }
        // The back-off of a caller that exits grows with the outage.
        let within = on.ctx.deployment().contract.steady_state.within.0 + self.length();
        let has_recovered = on.check_recovery(OUTLASTS_DEPENDENCIES.id, &situation(group, word), within).await?;
        self.check_restarts(on.ctx, step).await.map(|()| has_recovered)
    }
}
