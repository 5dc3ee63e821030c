//! `postgres.restart`: every pod of a database is force-deleted. The replacement pods must serve again, with every
//! committed transaction.

use crate::members::NoStore;
use crate::untested::{Tested, record_other_stores};
use crate::workload::checks::{self, SERVED_AGAIN, Served};
use crate::workload::{Load, start_load};
use gauntlet_chaos::replace::{KillPods, PodId};
use gauntlet_cluster::ready::{is_ready, pods_of};
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::{Store, StoreKind};
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, expectation, names};
use gauntlet_engine::{Scenario, ScenarioContext};

pub struct Restart;

/// Successes of every client that show that it is served again.
const AT_WORK: u64 = 50;

fn subject(deployment: Deployment<'_>) -> Option<&Store> {
    deployment.stores().find(|store| matches!(store.kind, StoreKind::Postgres { .. }))
}

impl Scenario for Restart {
    fn info(&self) -> Info {
        Info {
            name: "postgres.restart",
            summary: "the pods of a database are lost: it serves again, with everything that it had committed",
            needs: &[],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1200),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        subject(deployment).map(drop).ok_or(Finding::from(NoStore { store_type: "PostgreSQL" }))
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let deployment = ctx.deployment();
        let store = subject(deployment).ok_or_else(|| Error::harness("no PostgreSQL"))?;
        record_other_stores(ctx, store, Tested::Durability);
        let workload = deployment.workload(&store.workload.value);
        let workload = workload.ok_or_else(|| Error::harness("the contract has no workload for it"))?;
        let promise = store.durability().map_or(expectation::KEEPS_DATA.id, |promise| promise.as_str());
        let within = deployment.contract.steady_state.within.0;
        let (control, fleet) = start_load(ctx, Load { looks_up: true, ..Load::every_ms(20) }).await?;

        let pods = pods_of(workload, &ctx.view().snapshot());
        let pods: Vec<PodId> = pods.iter().filter(|pod| is_ready(pod)).map(|pod| PodId::of(pod)).collect();
        let check = ctx.check(STEADY_STATE, promise).when(Situation::PodsKilled);
        let observe = async {
            let is_steady = ctx.check_steady_state(&check, within).await;
            if is_steady {
                fleet.await_service_of(|name| name == store.name.value, AT_WORK, within).await?;
            }
            Ok(is_steady)
        };
        let observed = ctx.with_fault(KillPods::new(pods), &control, observe).await?;
        let histories = fleet.finish_after_recovery(observed.as_ref().is_some_and(|it| it.seen)).await?;
        let Some(observed) = observed else { return Ok(()) };

        checks::committed_rows(ctx, &histories, store, promise);
        let served = Served {
            client: &store.name.value,
            groups: None,
            window: TimeWindow { from_us: observed.injected_us, to_us: observed.observed_us },
            limit: within,
            metric: Some(names::LONGEST_UNAVAILABILITY),
        };
        let check = check.named(SERVED_AGAIN).about(Subject::client(&store.name.value));
        checks::served(ctx, &histories, check, served);
        Ok(())
    }
}
