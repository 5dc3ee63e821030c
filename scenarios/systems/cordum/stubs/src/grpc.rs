//! Runs the gRPC server of a stub, which always includes the standard health service.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use futures::StreamExt;
use gauntlet_agent::http_server;
use tonic::service::Routes;
use tonic::transport::Server;
use tonic::transport::server::TcpIncoming;
use tonic_health::ServingStatus;
use tonic_health::server::{HealthReporter, health_reporter};

use crate::common::Common;
use crate::health::Health;

/// How long open calls may take to finish after the server stops; a health watch never finishes.
const FINISH: Duration = Duration::from_secs(3);

/// Serves `grpc.health.v1.Health` and the services that `add` registers, until `common.stop` is cancelled.
///
/// # Errors
/// The port is taken, or the listener breaks.
pub async fn serve(common: &Common, address: SocketAddr, add: impl FnOnce(Routes) -> Routes) -> Result<()> {
    let (reporter, health) = health_reporter();
    tokio::spawn(follow(common.health.clone(), reporter));
    let incoming = TcpIncoming::from(http_server::bind(address).await?).with_nodelay(Some(true));
    let incoming = incoming.inspect(|_| common.last_client.arrived());
    tracing::info!(%address, "serving gRPC");
    let served = Server::builder()
        .add_routes(add(Routes::new(health)))
        .serve_with_incoming_shutdown(incoming, common.stop.clone().cancelled_owned());
    let too_late = async {
        common.stop.cancelled().await;
        tokio::time::sleep(FINISH).await;
    };
    tokio::select! {
        ended = served => ended.with_context(|| format!("gRPC could not be served on {address}")),
        () = too_late => Ok(()),
    }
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
