//! `pod.kill`: the workloads that do the work of clients crash repeatedly, one at a time.
//! Then one pod of each workload is killed, as many at once as the machine can start.

use super::batches;
use super::claims::Claims;
use crate::clients::Client;
use crate::experiment::victims::{name_of, store_of};
use crate::experiment::{Experiment, Observer, Stage, Terms};
use crate::lasting_pods::has_lasting_pods;
use crate::schedule::{Action, Condition, Fault, Step, Target, TimedFault, Timing};
use async_trait::async_trait;
use gauntlet_cluster::images::is_substitute;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Error, Finding, Info, Situation, expectation};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use serde_json::json;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

/// The crashes of each workload. At ten writes a second, one meets a window of 50 ms every other time.
const CRASHES: usize = 4;

/// The time for a new pod to get work, in milliseconds. It varies, so that crashes do not follow the pace of the load.
const AT_WORK_AFTER_MS: RangeInclusive<u32> = 1500..=2500;

pub struct PodKill;

impl Scenario for PodKill {
    fn info(&self) -> Info {
        Info {
            name: "pod.kill",
            summary: "a pod of each workload is lost: it is replaced, Services with several replicas answer",
            needs_contract: false,
            deadline: HumanDuration::from_secs(3600),
            expected: HumanDuration::from_secs(30),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        has_lasting_pods(deployment)?;
        Ok(vec![
            Plan::new(|ctx| self.run(ctx))
                .judges(deployment.promises_of(&[expectation::REPLACES, expectation::USES_CLAIMS])),
        ])
    }
}

impl PodKill {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let snapshot = ctx.view().snapshot();
        let is_up = |it: &&WorkloadRef| it.is_serving() && it.pods(&snapshot).any(|pod| is_ready(pod));
        let mut workloads: Vec<&WorkloadRef> = ctx.workloads.iter().filter(is_up).collect();
        if workloads.is_empty() {
            return Err(Error::harness("no workload has long-running pods"));
        }
        // The loss of an only replica or of a store comes last, since it excuses its callers.
        workloads.sort_by_key(|workload| workload.pods(&snapshot).count() == 1);
        let crashing: Vec<String> =
            workloads.iter().filter(|it| does_work(ctx, it)).map(|it| name_of(ctx, it)).collect();
        let mut steps: Vec<Step> = crashing.iter().map(|name| crashes(ctx, name)).collect();
        for batch in rounds(ctx, &workloads).into_iter().flat_map(|round| batches::split(ctx, round, |_| 1)) {
            let kill = Fault::Kill(batch.iter().map(|workload| Target::One(name_of(ctx, workload))).collect());
            steps.push(Step::new([kill]).meanwhile(Action::AwaitSteady));
        }
        let mut claims = Claims::default();
        claims.look(ctx).await;
        Experiment::new(expectation::REPLACES.id, Situation::PodsKilled, steps)
            .run(ctx, &mut Crashing(crashing))
            .await?;
        claims.look(ctx).await;
        claims.record(ctx);
        Ok(())
    }
}

/// A store loses one member at a time, however many workloads it has.
fn rounds(ctx: &ScenarioContext, workloads: &[&WorkloadRef]) -> Vec<Vec<WorkloadRef>> {
    let mut rounds: BTreeMap<usize, Vec<WorkloadRef>> = BTreeMap::new();
    for &workload in workloads {
        let place = store_of(ctx, workload).and_then(|store| store.workloads().position(|it| it == workload.name));
        rounds.entry(place.unwrap_or(0)).or_default().push(workload.clone());
    }
    rounds.into_values().collect()
}

/// Whether its real program may have records or jobs in flight. Stores have scenarios of their own.
fn does_work(ctx: &ScenarioContext, workload: &WorkloadRef) -> bool {
    let deployment = ctx.deployment();
    let snapshot = ctx.view().snapshot();
    let mut containers = workload.pods(&snapshot).flat_map(|pod| &pod.spec).flat_map(|spec| &spec.containers);
    !Client::for_application(deployment).is_empty()
        && workload.kind != "Pod"
        && deployment.stores().all(|store| !store.involves(&workload.name))
        && !containers.any(|container| is_substitute(&json!(container), &deployment.contract.images))
}

fn crashes(ctx: &ScenarioContext, workload: &str) -> Step {
    let crash = |number: usize| {
        let pause = Duration::from_millis(ctx.seed.within(&format!("{workload} {number}"), AT_WORK_AFTER_MS).into());
        let later = Timing {
            after: Some(Condition::Ready(workload.to_owned())),
            plus: Some(HumanDuration(pause)),
            ..Timing::default()
        };
        let timing = if number == 0 { Timing::default() } else { later };
        TimedFault { fault: Fault::Kill(Target::One(workload.to_owned()).into()), timing }
    };
    Step::new((0..CRASHES).map(crash))
}

/// The workloads of the first steps.
struct Crashing(Vec<String>);

#[async_trait]
impl Observer for Crashing {
    async fn before(&mut self, _: &Stage<'_>, step: usize, terms: &mut Terms) -> Result<bool, Error> {
        if let Some(name) = self.0.get(step) {
            terms.situation =
                Situation::described("crashes", format!("while {name} crashes"), format!("after crashes of {name}"));
        }
        Ok(true)
    }
}
