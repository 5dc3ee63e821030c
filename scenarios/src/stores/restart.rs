//! Every pod of a store is killed. The replacement pods must serve again, with every acknowledged write.

use crate::clients::Load;
use crate::clients::checks::{self, SERVED_AFTER_FAULT, Served};
use crate::clients::now_us;
use crate::driver::checks::NoStore;
use crate::driver::{self, Members};
use crate::experiment::victims::name_of_store;
use crate::experiment::{Experiment, Observer, Record, Stage};
use crate::schedule::{Action, Fault, Step, Target};
use async_trait::async_trait;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, names};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_histories::checkers::TimeWindow;
use std::time::Duration;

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
            Plan::new(move |ctx| run(ctx, store, within))
                .about(Subject::store(&store.name.value))
                .judges(driver::promises(store))
        });
        any_of(plans, NoStore { store_type: self.kind })
    }
}

async fn run(ctx: &ScenarioContext, store: &Store, within: Duration) -> Result<(), Error> {
    let kill = Fault::Kill(Target::All(name_of_store(Members::new(ctx, store)?)).into());
    let step = Step::new([kill]).meanwhile(Action::AwaitSteady);
    let experiment =
        Experiment::new(driver::durability(store), Situation::PodsKilled, [step]).with_load(Load::every_ms(20));
    experiment.run(ctx, &mut PodsLost { store, within, served_us: None }).await
}

struct PodsLost<'a> {
    store: &'a Store,
    within: Duration,
    /// When the wait for its clients ended.
    served_us: Option<u64>,
}

#[async_trait]
impl Observer for PodsLost<'_> {
    async fn after(&mut self, _: &Stage<'_>, _: usize, has_recovered: bool) -> Result<bool, Error> {
        self.served_us = Some(now_us());
        Ok(has_recovered)
    }

    fn add_checks(&self, ctx: &ScenarioContext, record: &Record) {
        let store = self.store;
        let window = TimeWindow { to_us: self.served_us.unwrap_or(record.during().to_us), ..record.during() };
        let client = store.name.as_str();
        let promise = driver::durability(store);
        let metric = Some(names::LONGEST_UNAVAILABILITY);
        let served = Served { client, groups: None, window, limit: self.within, metric };
        let check = ctx.check(SERVED_AFTER_FAULT, promise).when(Situation::PodsKilled).about(Subject::client(client));
        checks::served(ctx, &record.histories, check, served);
    }
}
