//! The checks of autoscalers under load.

use crate::experiments::autoscaler::replicas::ReplicaHistory;
use crate::experiments::autoscaler::{self, scale_down, thresholds};
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use futures::future::{join_all, select_all, try_join_all};

pub async fn scales_out(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let targets = autoscaler::measured(ctx, &turn.workloads()?).await?;
    // Start recording the replica counts before the load is injected. By the time the load is confirmed to be in
    // effect, an autoscaler has already added pods.
    let watched: Vec<_> = targets.iter().map(|target| (target, ReplicaHistory::begin(target.workload()))).collect();
    let follow: Vec<_> = watched.iter().map(|(_, history)| Box::pin(history.follow(ctx.view()))).collect();
    let observe = async {
        moments.injected().await?;
        join_all(watched.iter().map(|(target, history)| target.watch(ctx, history))).await;
        Ok(())
    };
    tokio::select! {
        biased;
        (never, ..) = select_all(follow) => match never {},
        observed = observe => observed,
    }
}

pub async fn scales_in(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let targets = autoscaler::measured(ctx, &turn.workloads()?).await?;
    moments.injected().await?;
    try_join_all(targets.into_iter().map(|target| scale_down::watch(ctx, target))).await?;
    Ok(())
}

pub async fn keeps_thresholds(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let targets = autoscaler::measured(ctx, &turn.workloads()?).await?;
    moments.injected().await?;
    try_join_all(targets.iter().map(|target| thresholds::observe(ctx, target))).await?;
    Ok(())
}
