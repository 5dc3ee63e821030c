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

/// Adds `Connection: close` to the router's responses once `closing` is cancelled. The header makes clients close their
/// connections themselves. If the server closed an idle connection instead, a request sent at that moment would fail
/// (RFC 9112, 9.5). HTTP/2 responses are left alone, since HTTP/2 has GOAWAY for this. So is a response that already
/// has the header, such as a WebSocket upgrade.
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
