//! Runs the gRPC server of a stub, which always includes the standard health service.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use axum::serve::ListenerExt;
use gauntlet_agent::http_server;
use tonic::service::Routes;
use tonic_health::ServingStatus;
use tonic_health::server::{HealthReporter, health_reporter};

use crate::common::Common;
use crate::health::Health;

/// Serves `grpc.health.v1.Health` and the services that `add` registers, until `common.stop` is cancelled.
///
/// # Errors
/// The port is taken, or the listener breaks.
pub async fn serve(common: &Common, address: SocketAddr, add: impl FnOnce(Routes) -> Routes) -> Result<()> {
    let (reporter, health) = health_reporter();
    tokio::spawn(follow(common.health.clone(), reporter));
    let last_client = common.last_client.clone();
    let listener = http_server::bind(address).await?.tap_io(move |stream| {
        last_client.arrived();
        stream.set_nodelay(true).ok();
    });
    tracing::info!(%address, "serving gRPC");
    http_server::serve(listener, add(Routes::new(health)).into_axum_router(), common.stop.clone()).await
}

/// Mirrors `/health` to the gRPC health service.
async fn follow(health: Arc<Health>, reporter: HealthReporter) {
    let mut period = tokio::time::interval(Duration::from_millis(500));
    loop {
        period.tick().await;
        let status = if health.report().0 { ServingStatus::Serving } else { ServingStatus::NotServing };
        reporter.set_service_status("", status).await;
    }
}
