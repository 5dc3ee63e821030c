//! The checks of a migration from another overlay.

use crate::experiment::moments::{Moments, Stop};
use crate::experiment::turn::Turn;
use crate::replacement::migration::{documented, must_be_removed};
use crate::replacement::moved_data::MovedData;
use crate::replacement::old_pods::{Answering, SERVED_BY_RELEASE};
use gauntlet_clients::SERVED;
use gauntlet_cluster::startup::workloads;
use gauntlet_core::{Error, check_kinds};
use gauntlet_engine::ScenarioContext;

check_kinds! {
    DATA_MIGRATED = "data-migrated", "the new {subject} has everything that the old one held",
        "the new {subject} differs from the old one: {finding}";
}

/// Creates the prerequisites of the next release. Returns `false` if the contract has no migration to that.
pub(super) async fn prepare(ctx: &ScenarioContext) -> Result<bool, Error> {
    if let Err(why) = documented(ctx) {
        ctx.inapplicable(why);
        return Ok(false);
    }
    ctx.prepare_release(ctx.next_release()?).await.map(|()| true)
}

pub(super) async fn data_migrated(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.stage.ctx;
    let before = ctx.before_release();
    let data = MovedData::fill(&before, ctx.deployment()).await?;
    moments.healed().await?;
    if moments.may_recover() {
        turn.stage.fleet.await_services(SERVED).await?;
        data.check(ctx, &turn.check(DATA_MIGRATED)).await?;
    }
    Ok(())
}

pub(super) async fn old_overlay_gone(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.stage.ctx;
    let before = ctx.before_release();
    let objects = &ctx.next_release()?.objects;
    let new = workloads(objects);
    let mut old = workloads(ctx.deployed_objects());
    old.retain(|workload| must_be_removed(before.deployment(), ctx.deployment(), workload, &new));
    moments.recovered().await?;
    ctx.check_input(Answering::new(turn.check(SERVED_BY_RELEASE), &old, objects, &ctx.view().snapshot()));
    Ok(())
}
