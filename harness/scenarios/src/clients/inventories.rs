//! Takes an inventory of every store before and after an experiment, to check that the application's own data survives.

use crate::clients::Fleet;
use crate::clients::judgement::{is_cache, may_lose_all};
use futures::future::join_all;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::poll::NotYet;
use gauntlet_engine::InspectionContext;
use gauntlet_findings::Outcome;
use gauntlet_model::Situation;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::inventory::kept::{APPLICATION_DATA_KEPT, DataKept, InventoryNotRead, Sample};
use gauntlet_recording::{Check, Subject};
use gauntlet_stores::driver;
use gauntlet_stores::inventory::section::{self, Declared};
use gauntlet_stores::inventory::{self, READ_WITHIN};
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// A store that has not recovered gets this long to answer.
const UNSTEADY_READ_WITHIN: Duration = Duration::from_secs(10);

/// If data seems to be lost, the store is watched to see whether that data also shrinks without a fault. The watch
/// lasts as long as the experiment did, within these bounds, and ends early once the data is seen to shrink.
const SHORTEST_WATCH: Duration = Duration::from_secs(10);
const LONGEST_WATCH: Duration = Duration::from_secs(60);

/// The inventories that were taken before the first fault. If a store's inventory could not be read, the reason is kept
/// instead.
pub struct Inventories<'a> {
    ctx: &'a InspectionContext,
    before: Vec<(&'a Store, Result<Vec<Sample>, Unanswered>)>,
}

/// The facts about an experiment that are needed to compare its inventories.
pub struct ExperimentProgress {
    started_us: u64,
    /// The situation of the experiment's steps, if all steps have the same one.
    situation: Option<Situation>,
    is_steady: bool,
    /// The names of the clients that still run. If a client is missing, its store was replaced or got new credentials,
    /// and its inventories are not compared.
    clients: Vec<String>,
}

impl ExperimentProgress {
    /// `is_steady` says whether the deployment has recovered from the last step.
    pub fn new(fleet: &Fleet<'_>, is_steady: bool) -> Self {
        let situations: BTreeSet<_> = fleet.state().periods.iter().map(|period| period.situation.clone()).collect();
        Self {
            started_us: fleet.started_us,
            situation: situations.first().filter(|_| situations.len() == 1).cloned(),
            is_steady,
            clients: fleet.clients().iter().map(|client| client.name().to_owned()).collect(),
        }
    }
}

impl<'a> Inventories<'a> {
    /// Takes the first inventory of each store, before any client writes.
    pub(super) async fn take(ctx: &'a InspectionContext, stores: Vec<&'a Store>) -> Self {
        let mut inventories = Self { ctx, before: stores.into_iter().map(|store| (store, Ok(vec![]))).collect() };
        inventories.take_again().await;
        inventories
    }

    /// Takes a second inventory of each store before any fault, to learn which data shrinks by itself.
    pub(super) async fn take_again(&mut self) {
        let ctx = self.ctx;
        let readings = self.before.iter_mut().map(|(store, samples)| async move {
            let Ok(taken_samples) = samples else { return };
            match sample(ctx, store, READ_WITHIN).await {
                Ok(sample) => taken_samples.push(sample),
                Err(why) => *samples = Err(why),
            }
        });
        join_all(Vec::from_iter(readings)).await;
    }

    /// Takes the inventories after the experiment, and records a result for each store that holds application data.
    pub async fn judge(mut self, progress: &ExperimentProgress) {
        let ctx = self.ctx;
        self.before.retain(|(store, _)| progress.clients.contains(&store.name.value));
        let judgements = self.before.into_iter().map(|(store, before)| async move {
            let check = ctx.check(APPLICATION_DATA_KEPT, driver::durability(store));
            let check =
                Check { situation: progress.situation.clone(), ..check.about(Subject::store(&store.name.value)) };
            match before {
                Ok(before) => judge_store(ctx, store, input(ctx, store, check, before, progress), progress).await,
                Err(why) => ctx.record(check.skipped(InventoryNotRead { why: why.to_string() })),
            }
        });
        join_all(Vec::from_iter(judgements)).await;
    }
}

async fn sample(ctx: &InspectionContext, store: &Store, within: Duration) -> Result<Sample, Unanswered> {
    Ok(Sample { inventory: inventory::read(ctx, store, within).await?, at_us: now_us() })
}

fn input(
    ctx: &InspectionContext,
    store: &Store,
    check: Check,
    before: Vec<Sample>,
    progress: &ExperimentProgress,
) -> DataKept {
    let mut transient = section::patterns(ctx.overlay_contract(), store, &[Declared::Transient]);
    let may_lose_all = may_lose_all(ctx, store, progress.started_us);
    if may_lose_all && is_cache(ctx.overlay_contract(), store) {
        transient.push("*".to_owned());
    }
    // `doubt` is a reason why missing data may not be a defect.
    let doubt = if may_lose_all {
        Some("the store's settings allow it to lose recent writes in this fault, and all data here is recent")
    } else {
        ctx.next_release().is_ok().then_some("a new release may migrate its data")
    };
    let workload = store.workload.value.clone();
    DataKept { check, workload, transient, doubt: doubt.map(str::to_owned), before, after: vec![] }
}

async fn judge_store(ctx: &InspectionContext, store: &Store, input: DataKept, progress: &ExperimentProgress) {
    let within = if progress.is_steady { READ_WITHIN } else { UNSTEADY_READ_WITHIN };
    let experiment_duration = Duration::from_micros(now_us().saturating_sub(progress.started_us));
    let began = Instant::now();
    let input = Mutex::new(input);
    let poll = async || {
        let sample = sample(ctx, store, within).await?;
        let mut input = input.lock();
        input.after.push(sample);
        let Some(result) = input.check().filter(|result| result.outcome != Outcome::Passed) else { return Ok(()) };
        let watch_duration =
            if result.is_failed() { experiment_duration.clamp(SHORTEST_WATCH, LONGEST_WATCH) } else { SHORTEST_WATCH };
        let first_line = result.finding.message.lines().next().unwrap_or_default().to_owned();
        if began.elapsed() >= watch_duration { Ok(()) } else { Err(NotYet(first_line)) }
    };
    let what = format!("signs that the data in {} also shrinks without a fault", store.name.value);
    let watched = ctx.poll_until(&what, if progress.is_steady { LONGEST_WATCH } else { SHORTEST_WATCH }, poll).await;
    let input = input.into_inner();
    match watched {
        // The store is unreadable because the deployment has not recovered. The recovery checks have already reported
        // that, so this check is only skipped.
        Err(timed_out) if input.after.is_empty() && !progress.is_steady => {
            ctx.record(input.check.skipped(InventoryNotRead { why: timed_out.last_seen.to_string() }));
        }
        Err(timed_out) if input.after.is_empty() => {
            ctx.record(input.check.inconclusive(InventoryNotRead { why: timed_out.last_seen.to_string() }))
        }
        _ => drop(ctx.check_input(input)),
    }
}
