//! Every pod of a store is force-deleted. The replacement pods must serve again, with every acknowledged write.

use crate::clients::Load;
use crate::clients::checks::{self, SERVED_AFTER_FAULT, Served};
use crate::driver::checks::NoStore;
use crate::driver::{self, Members};
use crate::experiment::{self, Clients, Experiment, Faults, Observed, Record, Stage};
use gauntlet_chaos::replace::{KillPods, PodId};
use gauntlet_cluster::ready::is_ready;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, names};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use std::time::Duration;

/// Successes of the store's client that show that it is served again.
const MIN_SUCCESSES: u64 = 50;

/// The scenario for one kind of store.
pub struct Restart {
    pub name: &'static str,
    /// The kind's name in messages.
    pub kind: &'static str,
    pub is_meant: fn(&Store) -> bool,
}

impl Scenario for Restart {
    fn info(&self) -> Info {
        let summary = "the pods of a database are lost: it serves again, with everything that it had committed";
        Info { name: self.name, summary, ..Info::USUAL }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let within = deployment.contract.steady_state.within.0;
        let plans = deployment.listed_stores().filter(|store| (self.is_meant)(store)).map(|store| {
            let run = move |ctx| async move {
                experiment::run(ctx, PodsLost { members: Members::new(ctx, store)?, within }).await
            };
            Plan::new(run).about(Subject::store(&store.name.value)).judges(driver::promises(store))
        });
        any_of(plans, NoStore { store_type: self.kind })
    }
}

struct PodsLost<'a> {
    members: Members<'a>,
    within: Duration,
}

impl Experiment for PodsLost<'_> {
    /// Whether the steady state has returned.
    type Seen = bool;

    fn clients(&self) -> Clients {
        Clients::OfData(Load { looks_up: true, ..Load::every_ms(20) })
    }

    async fn faults(&mut self, _: &Stage<'_>, _: usize) -> Result<Faults, Error> {
        let pods = self.members.pods().iter().filter(|pod| is_ready(pod)).map(|pod| PodId::from_pod(pod)).collect();
        Ok(experiment::faults([KillPods::new(pods)]))
    }

    async fn observe(&mut self, on: &Stage<'_>, _: usize) -> Result<bool, Error> {
        let store = self.members.store;
        let is_steady = on.check_steady_state(driver::durability(store), Situation::PodsKilled).await;
        if is_steady {
            on.fleet.await_service_of(|name| name == store.name.value, MIN_SUCCESSES, self.within).await?;
        }
        Ok(is_steady)
    }

    async fn recover(&mut self, _: &mut Stage<'_>, _: usize, observed: &Observed<bool>) -> Result<bool, Error> {
        Ok(observed.seen)
    }

    fn situation(&self, _: usize) -> Situation {
        Situation::PodsKilled
    }

    fn add_checks(&self, ctx: &ScenarioContext, record: &Record<bool>) {
        let store = self.members.store;
        let client = store.name.as_str();
        let promise = driver::durability(store);
        let metric = Some(names::LONGEST_UNAVAILABILITY);
        let served = Served { client, groups: None, window: record.during, limit: self.within, metric };
        let check = ctx.check(SERVED_AFTER_FAULT, promise).when(Situation::PodsKilled).about(Subject::client(client));
        checks::served(ctx, &record.histories, check, served);
    }
}
