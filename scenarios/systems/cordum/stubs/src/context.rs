//! The context engine: only reports its health and stays connected to Redis.

use anyhow::Result;
use gauntlet_agent::lifecycle;

use crate::common::Common;
use crate::grpc;

/// Runs the context engine until TERM.
///
/// # Errors
/// Redis out of reach, or a port that is taken.
pub async fn run(common: &Common) -> Result<()> {
    lifecycle::occupy_memory();
    let _redis = common.redis().await?;
    grpc::serve(common, common.address("GRPC_ADDR", 50070)?, |routes| routes).await
}
