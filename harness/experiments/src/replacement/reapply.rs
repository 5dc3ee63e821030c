//! `release.reapply`: the release that runs is applied again, and its pods are restarted.
//! New clients must find their access and their data.

use super::configuration::Configuration;
use super::moved_data::check_dataset;
use super::new_client::{ACCESS_KEPT, DATA_KEPT, check_access, connect, dismiss_refused, has_own_dataset};
use super::restart::{restart_of, rolls};
use crate::driver;
use crate::experiment::{Experiment, Observer, Stage, Terms, Times};
use crate::schedule::{Fault, Step};
use async_trait::async_trait;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::checks::judge::Persistence;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::expectation::REAPPLIES;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::words::list;
use gauntlet_core::{Check, CheckKind, Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};

check_kinds! {
    NOTHING_CHANGES = "nothing-changes", "the same release changes no Secret and replaces no pod", "{finding}";
}

findings! {
    SecretsChanged { changed: Vec<String> } = "secrets-changed" => format!(
        "{} changed although the release is the same: a chart can keep a generated value with `lookup`", list(changed)
    );
    TemplateChanged { workload: String, fields: Vec<String> } = "template-changed"
        => format!("the pods of {workload} changed although the release is the same: {}", list(fields));
    NoAccessBefore { message: String } = "no-access-before" => format!("no client could use it before: {message}");
}

const REAPPLIED: Situation =
    Situation::planned("reapplied", "while the release is applied again", "after the release was applied again");

/// The steps, in their order.
const APPLY: usize = 0;
const RESTART: usize = 1;

pub struct ReleaseReapply;

impl Scenario for ReleaseReapply {
    fn info(&self) -> Info {
        Info {
            name: "release.reapply",
            summary: "the same release is applied again and restarted: clients keep their access and their data",
            needs_contract: false,
            expected: HumanDuration::from_secs(40),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        crate::lasting_pods::has_lasting_pods(deployment)?;
        Ok(vec![Plan::new(run).judges(deployment.promises_of(&[REAPPLIES]))])
    }
}

async fn run(ctx: &ScenarioContext) -> Result<(), Error> {
    let snapshot = ctx.view().snapshot();
    let restarted: Vec<WorkloadRef> =
        ctx.workloads.iter().filter(|workload| rolls(workload, &snapshot)).cloned().collect();
    let stores = fill(ctx).await?;
    let before = Configuration::read(ctx).await?;
    let restart = (!restarted.is_empty()).then(|| restart_of(ctx, &restarted));
    let steps: Vec<Step> = [Fault::Reapply].into_iter().chain(restart).map(|fault| Step::new([fault])).collect();
    let mut observer = Reapplication { before, stores, last_step: steps.len() - 1, changed: vec![] };
    Experiment::new(REAPPLIES.id, REAPPLIED, steps).run(ctx, &mut observer).await
}

/// The stores that serve a client, each with the data that was written to it. A cache gets none.
async fn fill(ctx: &ScenarioContext) -> Result<Vec<(&Store, Option<Snapshot>)>, Error> {
    let all: Vec<&Store> = ctx.deployment().stores().collect();
    let mut stores = Vec::new();
    for store in all {
        let driver = driver::for_store(store);
        let keeps_data =
            has_own_dataset(store) && driver.tolerance(ctx.deployment(), store).persistence != Persistence::Never;
        match connect(ctx, store).await? {
            Ok(client) if keeps_data => {
                client.fill(1).await?;
                stores.push((store, Some(client.read().await?)));
            }
            Ok(_) => stores.push((store, None)),
            Err(message) => {
                let check = check(ctx, ACCESS_KEPT).about(Subject::store(&store.name.value));
                ctx.record(check.unknown(NoAccessBefore { message }));
            }
        }
    }
    Ok(stores)
}

fn check(ctx: &ScenarioContext, kind: CheckKind) -> Check {
    ctx.check(kind, REAPPLIES.id).when(REAPPLIED)
}

struct Reapplication<'a> {
    before: Configuration,
    stores: Vec<(&'a Store, Option<Snapshot>)>,
    last_step: usize,
    /// The Secrets that the first step has changed.
    changed: Vec<String>,
}

impl Reapplication<'_> {
    fn check_changes(&mut self, ctx: &ScenarioContext, now: &Configuration) {
        self.changed = self.before.changed_secrets(now);
        let check = check(ctx, NOTHING_CHANGES);
        let secrets =
            (!self.changed.is_empty()).then(|| check.warning(SecretsChanged { changed: self.changed.clone() }));
        let templates = ctx.workloads.iter().filter_map(|it| {
            let workload = format!("{} {}", it.kind, it.name);
            let fields = self.before.changed_template(now, it);
            let check = check.clone().about(Subject::workload(&it.name));
            (!fields.is_empty()).then(|| check.warning(TemplateChanged { workload, fields }))
        });
        let warnings: Vec<_> = secrets.into_iter().chain(templates).collect();
        if warnings.is_empty() {
            ctx.record(check.held(AsExpected));
        }
        warnings.into_iter().for_each(|warning| ctx.record(warning));
    }

    async fn check_stores(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        for (store, data) in &self.stores {
            let client = check_access(ctx, &check(ctx, ACCESS_KEPT), store, &self.changed).await?;
            if let Some(client) = client
                && let Some(data) = data
            {
                let check = ctx.check(DATA_KEPT, driver::durability(store)).when(REAPPLIED);
                check_dataset(ctx, &check, store, &client, data).await;
            }
        }
        Ok(())
    }
}

#[async_trait]
impl Observer for Reapplication<'_> {
    async fn before(&mut self, _: &Stage<'_>, step: usize, terms: &mut Terms) -> Result<bool, Error> {
        if step == RESTART {
            terms.situation = Situation::Restarted;
        }
        Ok(true)
    }

    async fn during(&mut self, stage: &Stage<'_>, step: usize) -> Result<bool, Error> {
        let ctx = stage.ctx;
        let check = check(ctx, STEADY_STATE).when(Situation::Restarted);
        Ok(step == APPLY || ctx.check_release(ctx.deployed_release(), &check).await?)
    }

    /// The data of a store whose client is dismissed is still compared with what [`fill`] wrote.
    async fn healed(&mut self, stage: &mut Stage<'_>, _: usize, _: Times) -> Result<bool, Error> {
        let changed = self.before.changed_secrets(&Configuration::read(stage.ctx).await?);
        dismiss_refused(stage.ctx, &mut stage.fleet, REAPPLIED, &changed).await.map(|_| true)
    }

    async fn after(&mut self, stage: &Stage<'_>, step: usize, has_recovered: bool) -> Result<bool, Error> {
        if step == APPLY {
            self.check_changes(stage.ctx, &Configuration::read(stage.ctx).await?);
        }
        // A changed password may be why pods do not come up.
        if step == self.last_step || !has_recovered {
            self.check_stores(stage.ctx).await?;
        }
        Ok(has_recovered)
    }
}
