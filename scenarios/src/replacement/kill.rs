//! `pod.kill`: one pod of each workload is force-deleted, all at once.

use super::Replacement;
use super::claims::Claims;
use crate::experiment;
use crate::lasting_pods::has_lasting_pods;
use gauntlet_chaos::replace::{KillPods, PodId};
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Error, Finding, Info, Situation, expectation};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};

pub struct PodKill;

impl Scenario for PodKill {
    fn info(&self) -> Info {
        Info {
            name: "pod.kill",
            summary: "a pod of each workload is lost: it is replaced, Services with several replicas answer",
            needs_contract: false,
            expected: HumanDuration::from_secs(30),
            fails_often: true,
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
        let victim = |workload: &WorkloadRef| {
            // Names of replicas are random, so the seed chooses by ordinal or else by node.
            let mut pods: Vec<_> = workload.pods(&snapshot).filter(|pod| is_ready(pod)).collect();
            pods.sort_by_key(|pod| {
                (pod.spec.as_ref().map(|spec| (&spec.hostname, &spec.node_name)), &pod.metadata.name)
            });
            ctx.seed.choose(&workload.name, &pods).map(|pod| PodId::from_pod(pod))
        };
        let pods: Vec<PodId> = ctx.workloads.iter().filter(|it| it.is_serving()).filter_map(victim).collect();
        if pods.is_empty() {
            return Err(Error::harness("no workload has long-running pods"));
        }
        let situation = Situation::PodsKilled;
        let completes = expectation::REPLACES;
        let mut claims = Claims::default();
        claims.look(ctx).await;
        let steps = vec![experiment::faults([KillPods::new(pods)])];
        experiment::run(ctx, Replacement { steps, situation, completes }).await?;
        claims.look(ctx).await;
        claims.record(ctx);
        Ok(())
    }
}
