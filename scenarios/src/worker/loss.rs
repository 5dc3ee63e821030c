//! `worker.loss`: the workers that process clients' jobs are killed under load, several times. No job may be lost,
//! finish twice or be rerun needlessly.

use crate::workload::{Load, checks, start_load};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_cluster::ready::{is_ready, pods_of};
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_core::contract::workload::Workload;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::inapplicable::{ContractEntry, Inapplicable};
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Error, Info, Situation, expectation, names};
use gauntlet_engine::{Scenario, ScenarioContext};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

/// Number of kills. Jobs are short, so a single kill may not interrupt one.
const LOSSES: usize = 3;

/// Successful operations per job client that show that processing has resumed.
const AT_WORK: u64 = 50;

pub struct WorkerLoss;

fn subject(deployment: Deployment<'_>) -> Option<&Pipeline> {
    deployment.pipelines().find(|pipeline| !pipeline.workers.is_empty())
}

impl Scenario for WorkerLoss {
    fn info(&self) -> Info {
        Info {
            name: "worker.loss",
            summary: "workers are killed under load: every accepted job finishes once, and is rerun only after a kill",
            needs: &[HoldContainer::NEEDS],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1200),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Inapplicable> {
        subject(deployment).map(drop).ok_or(Inapplicable::NotInContract { entry: ContractEntry::Workers })
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let deployment = ctx.deployment();
        let pipeline = subject(deployment).ok_or_else(|| Error::harness("there are no workers"))?;
        let workers: Vec<&Workload> =
            pipeline.workers.iter().filter_map(|it| deployment.workload(it.as_str())).collect();
        let promise = pipeline.promise.as_ref().map_or(expectation::REPLACES.id, |promise| promise.as_str());
        let within = deployment.contract.steady_state.within.0;
        let (control, fleet) = start_load(ctx, Load::every_ms(20)).await?;
        let mut faults = vec![];
        for _ in 0..LOSSES {
            let snapshot = ctx.view().snapshot();
            let victims = workers.iter().flat_map(|workload| {
                let pods = pods_of(workload, &snapshot).into_iter().filter(|pod| is_ready(pod));
                pods.filter_map(|pod| kill(workload, &pod)).collect::<Vec<HoldContainer>>()
            });
            let killed = ctx.with_faults(victims.collect(), &control, async { Ok(()) }).await?;
            faults.push(killed.map(|it| TimeWindow { from_us: it.injected_us, to_us: it.healed_us }));
            let check = ctx.check(names::STEADY_STATE, expectation::REPLACES.id).when(Situation::WorkersKilled);
            if killed.is_none() || !ctx.check_steady_state(&check, within).await {
                break;
            }
            fleet.await_service_of(|client| client == pipeline.name.value, AT_WORK, within).await?;
        }
        let histories = fleet.finish().await?;
        // A kill without proof of its effect may still have interrupted jobs.
        let faults = faults.into_iter().collect::<Option<Vec<TimeWindow>>>();
        checks::jobs(ctx, &histories, &pipeline.name.value, faults, promise);
        Ok(())
    }
}

/// Kills the container of a pod that does the work.
fn kill(workload: &Workload, pod: &Pod) -> Option<HoldContainer> {
    let first = || Some(pod.spec.as_ref()?.containers.first()?.name.clone());
    let container = workload.container.clone().or_else(first)?;
    Some(HoldContainer::new(workload.namespace.as_str(), pod.name_any(), container))
}
