//! An HTTP server with graceful shutdown.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result};
use axum::Router;
use axum::middleware::map_response;
use axum::response::Response;
use axum::serve::Listener;
use http::header::CONNECTION;
use http::{HeaderValue, Version};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

/// Time that in-flight requests get to finish after shutdown begins.
const FINISH_TIMEOUT: Duration = Duration::from_secs(5);

/// Binds `address` immediately, so that a port conflict is reported early.
///
/// # Errors
/// The address cannot be bound.
pub async fn bind(address: SocketAddr) -> Result<TcpListener> {
    TcpListener::bind(address).await.with_context(|| format!("{address} could not be listened on"))
}

/// Adds `Connection: close` to the router's responses once `closing` is cancelled. A server that closes an idle
/// connection itself may race with a request, which then fails (RFC 9112, 9.5). HTTP/2 uses GOAWAY instead, and an
/// upgrade keeps its own header.
pub fn closing_connections(router: Router, closing: CancellationToken) -> Router {
    router.layer(map_response(move |version: Version, mut answer: Response| {
        if closing.is_cancelled() && version < Version::HTTP_2 {
            answer.headers_mut().entry(CONNECTION).or_insert(HeaderValue::from_static("close"));
        }
        std::future::ready(answer)
    }))
}

/// Serves until `stop`, then lets open requests finish.
///
/// # Errors
/// The listener failed.
pub async fn serve<L>(listener: L, router: Router, stop: CancellationToken) -> Result<()>
where
    L: Listener<Addr: std::fmt::Debug>,
{
    let served = axum::serve(listener, router).with_graceful_shutdown(stop.clone().cancelled_owned());
    let grace_period_over = async {
        stop.cancelled().await;
        tokio::time::sleep(FINISH_TIMEOUT).await;
    };
    tokio::select! {
        ended = served.into_future() => ended.context("the HTTP listener failed"),
        () = grace_period_over => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{http_client, listener};

    #[tokio::test]
    async fn responses_have_connection_close_before_shutdown() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let bound = bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let url = format!("http://{}/health", bound.local_addr().unwrap());
        let leaving = CancellationToken::new();
        let router = closing_connections(listener::router(), leaving.clone());
        let server = tokio::spawn(serve(bound, router, CancellationToken::new()));
        let client = http_client::plain(|builder| builder).unwrap();
        let connection_header = async || client.get(&url).send().await.unwrap().headers().get(CONNECTION).cloned();
        assert_eq!(connection_header().await, None);
        leaving.cancel();
        assert_eq!(connection_header().await.unwrap(), "close");
        server.abort();
    }
}
