//! `pod.kill`: one pod of each workload is force-deleted, all at once.

use super::{Replacement, has_lasting_pods};
use crate::workload::checks;
use gauntlet_chaos::replace::{KillPods, PodId};
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::Workload;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Error, Finding, Info, Situation, expectation};
use gauntlet_engine::{Scenario, ScenarioContext};
use std::time::Duration;

/// Clients get no warning: they find out through errors and connection timeouts.
const LIMIT: Duration = checks::SHORTEST_LIMIT;

pub struct PodKill;

impl Scenario for PodKill {
    fn info(&self) -> Info {
        Info {
            name: "pod.kill",
            summary: "a pod of each workload is lost: it is replaced, Services with several replicas answer",
            needs: &[],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1200),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        has_lasting_pods(deployment)
    }

    fn needs_contract(&self) -> bool {
        false
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let snapshot = ctx.view().snapshot();
        let victim = |workload: &Workload| {
            // Names of replicas are random, so the seed chooses by ordinal or else by node.
            let mut pods: Vec<_> = workload.pods(&snapshot).filter(|pod| is_ready(pod)).collect();
            pods.sort_by_key(|pod| {
                (pod.spec.as_ref().map(|spec| (&spec.hostname, &spec.node_name)), &pod.metadata.name)
            });
            ctx.seed.choose(&workload.name, &pods).map(|pod| PodId::of(pod))
        };
        let pods: Vec<PodId> = ctx.workloads.iter().filter(|it| it.is_serving()).filter_map(victim).collect();
        if pods.is_empty() {
            return Err(Error::harness("no workload has long-running pods"));
        }
        let (situation, completes) = (Situation::PodsKilled, expectation::REPLACES);
        Replacement { fault: KillPods::new(pods), situation, completes, limit: LIMIT }.run(ctx).await
    }
}
