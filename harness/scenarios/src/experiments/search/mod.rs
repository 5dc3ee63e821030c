//! `gauntlet search`: runs random schedules of overlapping faults, and shrinks a failing schedule to a small one that
//! still fails.
//!
//! The engine runs the search as [trials](gauntlet_engine::trials): rounds of new steps, and replays. Only this file
//! and `survey` touch a cluster.
//!
//! - `settings`: the options of a search
//! - `campaign`: decides what the next trial does, and what is reported
//! - `tally`: adds up the results of all rounds
//! - `space`: the faults that the search can choose from
//! - `survey`: builds that search space from the running deployment
//! - `generator`: chooses random faults
//! - `timing`: chooses when the faults begin, and how long they last
//! - `trial_result`: what went wrong in a trial (its *symptoms*)
//! - `exposure`: counts the faults, and pairs of faults, that have hit each workload
//! - `inquiry`: replays the schedule that caused a symptom
//! - `shrinker`: proposes smaller schedules
//! - `wording`: describes a finding in one sentence

mod campaign;
mod exposure;
mod generator;
mod inquiry;
mod settings;
mod shrinker;
mod space;
mod survey;
mod tally;
#[cfg(test)]
mod tests;
mod timing;
mod trial_result;
mod wording;

pub use settings::Settings;

use crate::clients::{Load, start_all};
use crate::experiments::experiment::{self, RunningExperiment, Selection, Turn};
use crate::experiments::long_running_pods::has_long_running_pods;
use crate::experiments::schedule::{Schedule, Step};
use campaign::{Campaign, Task};
use futures::future::BoxFuture;
use gauntlet_checks::experiment::terms::Terms;
use gauntlet_engine::trials::{Decision, Trial, Trials};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use gauntlet_faults::victims::name_of;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, Finding, built_in_check, findings};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::{Capability, Situation};
use gauntlet_recording::search::Status;
use gauntlet_recording::{Info, Observations, Verdict};
use parking_lot::Mutex;
use std::sync::OnceLock;
use std::time::{Duration, Instant};
use trial_result::{TrialLog, TrialResult};

findings! {
    AvailabilityNotJudged = "availability-not-judged"
        => "a search checks data and recovery; `gauntlet run` also checks the requests during a fault";
    EarlierWritesNotRead = "earlier-writes-not-read"
        => "each round reads back its own writes and a sample of earlier records, but no earlier writes to a store";
}

/// The capabilities that the faults of a search use, if the cluster has them.
const USES: [Capability; 6] = [
    Capability::CrashContainer,
    Capability::ShapeNetwork,
    Capability::DelayTraffic,
    Capability::DrainNodes,
    Capability::StopNode,
    Capability::RestoreData,
];

/// The scenario that runs a search. It keeps the search's state, so each run needs its own instance.
pub struct Search {
    settings: Settings,
    began: OnceLock<Instant>,
    state: Mutex<State>,
}

struct State {
    campaign: Campaign,
    /// The task of the current trial.
    task: Option<Task>,
    log: TrialLog,
}

impl Search {
    pub fn new(settings: Settings) -> Self {
        let state = State { campaign: Campaign::new(settings), task: None, log: TrialLog::default() };
        Self { settings, began: OnceLock::new(), state: Mutex::new(state) }
    }

    /// The time since the first trial began.
    fn now(&self) -> Duration {
        self.began.get_or_init(Instant::now).elapsed()
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        ctx.remark(AvailabilityNotJudged);
        if ctx.overlay_contract().stores().next().is_some() {
            ctx.remark(EarlierWritesNotRead);
        }
        // Start the clients before surveying the deployment, because some workloads call each other only under load.
        let Some(started) = Box::pin(start_all(ctx, Load::USUAL, vec![])).await? else { return Ok(()) };
        let experiment = RunningExperiment::new(ctx, Load::USUAL, started);
        let task = self.state.lock().task.clone();
        let (steps, until) = match task {
            Some(Task::Replay(_, replay)) => (replay.steps, Duration::MAX),
            _ => {
                let space = survey::space(ctx).await?;
                (self.state.lock().campaign.draw(space, ctx.seed), self.settings.length)
            }
        };
        let recovery = Box::pin(self.take_steps(&experiment, &steps, until)).await;
        experiment.finish(recovery).await
    }

    /// Runs the steps of a trial, records its [`TrialLog`], and returns whether the system has recovered. The
    /// first step always runs; no other step begins after `until`.
    async fn take_steps(
        &self,
        experiment: &RunningExperiment<'_>,
        steps: &[Step],
        until: Duration,
    ) -> Result<bool, Error> {
        let ctx = experiment.ctx;
        for (number, step) in steps.iter().enumerate().take_while(|(number, _)| *number == 0 || self.now() < until) {
            ctx.note(format!("step {}: {}", number + 1, wording::step(step)));
            self.state.lock().log.steps.push(step.clone());
            experiment::save(ctx, &Schedule::new(&ctx.slug, steps[..=number].to_vec()))?;
            let within = ctx.overlay_contract().contract.steady_state.within.0;
            let terms = Terms::new(built_in_check::REPLACES.id, situation(number), within);
            let selection = Selection::new(experiment, step, number);
            let turn = Turn { selection, attempt: 1, terms, recovers_from: None, may_skip_faults: true };
            let Some(ending) = turn.take().await? else { return Ok(false) };
            let snapshot = ctx.view().snapshot();
            let workloads = ctx.long_running_workloads();
            let unready = workloads.iter().filter(|workload| workload.shortfall(&snapshot).is_some());
            let log = &mut self.state.lock().log;
            log.unready = unready.map(|workload| name_of(ctx, workload)).collect();
            log.injections_us.push(ending.injections_us);
            if !ending.is_healthy_again {
                return Ok(false);
            }
        }
        Ok(!steps.is_empty())
    }
}

impl Scenario for Search {
    fn info(&self) -> Info {
        Info {
            name: "search",
            summary: "injects random overlapping faults, and checks that the system recovers without data loss",
            deadline: HumanDuration::from_secs(3600),
            expected: HumanDuration(self.settings.length),
            needs_contract: false,
            suspends_availability: true,
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        has_long_running_pods(deployment)?;
        Ok(vec![Plan::new(|ctx| self.run(ctx))])
    }

    fn trials(&self) -> Option<&dyn Trials> {
        Some(self)
    }

    fn further_needs(&self, _: OverlayContract<'_>) -> Vec<Capability> {
        USES.to_vec()
    }

    fn leftover<'a>(&'a self, _: &'a ScenarioContext) -> BoxFuture<'a, Option<String>> {
        let state = self.state.lock();
        let reason = match &state.task {
            Some(Task::Replay(_, replay)) if replay.is_fresh => Some("a replay must not depend on earlier faults"),
            _ => None,
        };
        Box::pin(async move { reason.map(str::to_owned) })
    }
}

impl Trials for Search {
    fn advance(&self) -> Option<Status> {
        let now = self.now();
        let mut state = self.state.lock();
        state.task = Some(state.campaign.task(now)?);
        Some(state.campaign.status(now))
    }

    fn purpose(&self) -> String {
        match &self.state.lock().task {
            Some(Task::Round(number)) => format!("round {number}"),
            Some(Task::Replay(symptom, replay)) => {
                let faults = plural(replay.steps.iter().map(|step| step.faults.len()).sum(), "fault");
                let reason = if replay.is_fresh { "to see whether this recurs" } else { "to shrink this finding" };
                format!("replay of {faults}, {reason}: {symptom}")
            }
            None => String::new(),
        }
    }

    fn learn(&self, trial: Trial) -> Vec<Decision> {
        let mut state = self.state.lock();
        let trial_result = TrialResult::new(trial, std::mem::take(&mut state.log));
        state.campaign.learn(trial_result, self.now())
    }

    fn conclude(&self, error: Option<String>) -> (Vec<Decision>, Verdict, Observations) {
        self.state.lock().campaign.conclude(error)
    }
}

fn situation(step: usize) -> Situation {
    Situation::described("search-step", format!("during step {}", step + 1), format!("after step {}", step + 1))
}
