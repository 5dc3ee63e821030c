//! Waits for the end of a Job.

use gauntlet_cluster::jobs::{self, Ended};
use gauntlet_engine::DeploymentContext;
use gauntlet_findings::Error;
use std::time::Duration;

/// # Errors
/// The Job did not end in time. The error describes its last observed state.
pub async fn await_end(ctx: &DeploymentContext, namespace: &str, name: &str, within: Duration) -> Result<Ended, Error> {
    let ended = |snapshot: &gauntlet_cluster::view::Snapshot| jobs::ended(snapshot, namespace, name);
    ctx.view().until(&format!("the job {name} to end"), within, ctx.progress(), ended).await
}
