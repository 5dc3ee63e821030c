//! `dependency.slow`: the calls of each workload to each other one are delayed. Requests must end,
//! and afterwards be as fast and as successful as in the control.

use super::faults::disturbing;
use super::responses::{Sample, samples};
use crate::calls;
use crate::calls::edges::{Dependency, named};
use crate::clients::client::SERVICES;
use crate::clients::{Load, now_us};
use crate::experiment::{Experiment, Observer, Stage, Terms, Times};
use crate::schedule::CallsAre;
use async_trait::async_trait;
use gauntlet_chaos::traffic::DisturbTraffic;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::{HumanDuration, micros};
use gauntlet_core::expectation::BOUNDS_REQUESTS;
use gauntlet_core::words::seconds;
use gauntlet_core::{Capability, Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::OperationGroup;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// How long requests wait for a response, so that those that never end are found. It is longer than the timeouts that
/// programs commonly have, of up to 30 s.
const PATIENCE: Duration = Duration::from_secs(35);

check_kinds! {
    REQUESTS_END = "requests-end", "every request to {subject} ends{during}",
        "requests to {subject} do not end{during}: {finding}";
    SPEED_RETURNS = "speed-returns", "latency and errors are those of the control again{after}",
        "latency and errors did not return to those of the control{after}: {finding}";
}

findings! {
    Unanswered { unanswered: usize, of: usize, longest_us: u64 } = "unanswered-requests"
        => match unanswered {
            0 => format!("the longest of {of} took {}", seconds(*longest_us)),
            _ => format!(
                "{unanswered} of {of} got no response within {}, so the call has no timeout or a longer one",
                seconds(micros(PATIENCE))
            ),
        };
}

/// The delays, each with how long it lasts. With the last, only a timeout of the caller ends a request before its
/// client gives up.
const DELAYS: [(Duration, Duration); 3] = [
    (Duration::from_millis(100), Duration::from_secs(10)),
    (Duration::from_secs(1), Duration::from_secs(10)),
    (Duration::from_secs(60), PATIENCE.saturating_add(Duration::from_secs(2))),
];

/// The length of a sample.
const SAMPLED: Duration = Duration::from_secs(4);

/// The time for queues to drain once the pods are ready.
const RETURNS_WITHIN: Duration = Duration::from_secs(60);

pub struct DependencySlow;

impl Scenario for DependencySlow {
    fn info(&self) -> Info {
        Info {
            name: "dependency.slow",
            summary: "calls between workloads are delayed: requests end, and are as fast as before afterwards",
            needs: &[DisturbTraffic::NEEDS, Capability::DelayTraffic],
            deadline: HumanDuration::from_secs(3600),
            needs_contract: false,
            takes_long: true,
            is_optional: true,
            expected: HumanDuration::from_secs(120),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        calls::may_have_dependencies(deployment, BOUNDS_REQUESTS)?;
        Ok(vec![Plan::new(run).judges(calls::promises(deployment, BOUNDS_REQUESTS))])
    }
}

async fn run(ctx: &ScenarioContext) -> Result<(), Error> {
    let Some(stage) = Stage::start(ctx, Load { timeout: Some(PATIENCE), ..Load::LIGHT }).await? else { return Ok(()) };
    let mut observer = Delays::default();
    let mut steps = Vec::new();
    for group in calls::groups(stage.ctx).await? {
        for (delay, lasts) in DELAYS {
            steps.push(disturbing(ctx, &group, CallsAre::Delayed(HumanDuration(delay))).lasting(lasts));
            observer.steps.push((group.clone(), delay, lasts));
        }
    }
    // The sample of the control has the same clients at the same time as those after a fault.
    tokio::time::sleep(SAMPLED).await;
    observer.control = sampled(&stage, last_sample()).await?;
    Experiment::new(BOUNDS_REQUESTS.id, Situation::NoFault, steps).run_on(stage, &mut observer).await.map(drop)
}

#[derive(Default)]
struct Delays {
    /// The groups, each with its delay and how long that lasts.
    steps: Vec<(Vec<Dependency>, Duration, Duration)>,
    control: Samples,
    /// Those of the current step.
    times: Times,
}

type Samples = BTreeMap<OperationGroup, Sample>;

/// The samples of requests to Services and for records that began in the window.
async fn sampled(stage: &Stage<'_>, window: TimeWindow) -> Result<Samples, Error> {
    let mut histories = stage.fleet.peek().await?;
    // The other clients wait for each response, and not for long.
    histories.retain(|name, _| {
        *name == SERVICES || stage.ctx.deployment().records().any(|records| records.name.value == *name)
    });
    Ok(samples(histories.values(), window, now_us()))
}

fn last_sample() -> TimeWindow {
    TimeWindow { from_us: now_us() - micros(SAMPLED), to_us: now_us() }
}

impl Delays {
    fn delayed(&self, step: usize) -> Situation {
        let (group, delay, _) = &self.steps[step];
        let calls = format!("calls {}", named(group));
        let delay = HumanDuration(*delay);
        let during = format!("while {calls} are delayed by {delay}");
        let after = format!("after {calls} were delayed by {delay}");
        Situation::described("dependency-slow", during, after)
    }

    /// Only samples that begin after the fault count.
    async fn check_speed(&self, stage: &Stage<'_>, step: usize, healed_us: u64) -> Result<bool, Error> {
        let look = async || {
            let window =
                Some(last_sample()).filter(|it| it.from_us >= healed_us).ok_or("the sample is not complete")?;
            let now = match sampled(stage, window).await {
                Ok(now) => now,
                Err(error) => return Ok(Err(error)),
            };
            let unlike = now.iter().find_map(|(group, now)| {
                let control = self.control.get(group).filter(|control| !now.is_like(control))?;
                Some(format!("{}: {now}; in the control {control}", group.title()))
            });
            unlike.map_or(Ok(Ok(())), Err)
        };
        let began = Instant::now();
        let check = stage.ctx.check(SPEED_RETURNS, BOUNDS_REQUESTS.id).when(self.delayed(step));
        let returned = stage.ctx.poll_until("requests to be as in the control", RETURNS_WITHIN, look).await;
        stage.ctx.record(match &returned {
            Ok(fetched) => {
                fetched.clone().map(|()| check.held(Finding::took(began.elapsed(), Some(RETURNS_WITHIN))))?
            }
            Err(late) => check.broken(late.finding(None)),
        });
        Ok(returned.is_ok())
    }
}

#[async_trait]
impl Observer for Delays {
    async fn before(&mut self, _: &Stage<'_>, step: usize, terms: &mut Terms) -> Result<bool, Error> {
        terms.situation = self.delayed(step);
        Ok(true)
    }

    async fn healed(&mut self, _: &mut Stage<'_>, _: usize, times: Times) -> Result<bool, Error> {
        self.times = times;
        Ok(true)
    }

    async fn after(&mut self, stage: &Stage<'_>, step: usize, has_recovered: bool) -> Result<bool, Error> {
        let situation = self.delayed(step);
        let has_recovered = has_recovered && self.check_speed(stage, step, self.times.healed_us).await?;
        if self.steps[step].2 > PATIENCE {
            let during = TimeWindow { from_us: self.times.injected_us, to_us: self.times.observed_us };
            let delayed = sampled(stage, TimeWindow { from_us: self.times.effective_us, ..during }).await?;
            for (group, sample) in &sampled(stage, during).await? {
                let has_met_delay = delayed.get(group).is_some_and(|it| !it.times.is_empty());
                check_ends(stage.ctx, (group, sample), has_met_delay, &situation);
            }
        }
        Ok(has_recovered)
    }
}

fn check_ends(
    ctx: &ScenarioContext,
    (group, sample): (&OperationGroup, &Sample),
    has_met_delay: bool,
    situation: &Situation,
) {
    let Some(&longest_us) = sample.times.last() else { return };
    let unanswered = sample.times.iter().filter(|us| **us >= micros(PATIENCE)).count();
    // Reads follow writes, so there are none while all writes wait. Those from before the delay show nothing.
    if unanswered == 0 && !has_met_delay {
        return;
    }
    let finding = Unanswered { unanswered, of: sample.times.len(), longest_us };
    let check =
        ctx.check(REQUESTS_END, BOUNDS_REQUESTS.id).about(Subject::client(group.title())).when(situation.clone());
    ctx.record(if unanswered == 0 { check.held(finding) } else { check.broken(finding) });
}
