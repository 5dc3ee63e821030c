//! The gateway: accepts jobs once JetStream has stored them, and reports their state.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use axum::middleware::map_response;
use axum::response::Response;
use gauntlet_agent::settings::{millis, required};

use crate::common::Common;
use crate::gateway_api::{self, Gateway};
use crate::jobs::Jobs;
use crate::safety::SafetyClient;
use crate::{config_cache, grpc};

/// Runs the gateway until TERM.
///
/// # Errors
/// `API_KEY` missing, Redis or NATS out of reach, or a port that is taken.
pub async fn run(common: &Common) -> Result<()> {
    // Read the key before connecting to anything, so that a missing Secret is reported immediately.
    let api_key = required("API_KEY")?;
    let (redis, settings) = common.redis().await?;
    let refresh = millis("CONFIG_REFRESH_MS", 5000)?;
    tokio::spawn(config_cache::keep_loaded(redis.clone(), refresh, common.shutdown.clone()));
    let js = common.jetstream("cordum-api-gateway").await?;
    let gateway = Gateway {
        api_key,
        jobs: Jobs::new(redis.clone(), redis, &common.instance, u32::from(settings.is_cluster())),
        js,
        safety: SafetyClient::from_env()?,
        metrics: common.metrics.clone(),
    };
    let delay = millis("ANSWER_DELAY_MS", 0)?;
    let delay = map_response(move |answer| delayed(answer, delay));
    let api = gateway_api::router(Arc::new(gateway)).layer(delay).merge(common.health.router());
    tokio::try_join!(
        common.serve(common.address("HTTP_ADDR", 8081)?, api),
        common.serve(common.address("METRICS_ADDR", 9092)?, common.metrics.router()),
        grpc::serve(common, common.address("GRPC_ADDR", 8080)?, |routes| routes),
    )?;
    Ok(())
}

async fn delayed(answer: Response, delay: Duration) -> Response {
    if !delay.is_zero() {
        tokio::time::sleep(delay).await;
    }
    answer
}
