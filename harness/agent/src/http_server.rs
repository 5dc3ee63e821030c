//! Serving HTTP until told to stop.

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

/// How long open requests may take to finish after the end was announced.
const FINISH: Duration = Duration::from_secs(5);

/// Binds `address` now, so that the caller learns of a taken port at once.
///
/// # Errors
/// The address cannot be bound.
pub async fn bind(address: SocketAddr) -> Result<TcpListener> {
    TcpListener::bind(address).await.with_context(|| format!("{address} could not be listened on"))
}

/// The router, whose answers say `Connection: close` once `leaving` is cancelled. A server that closes an idle connection itself may do so
/// under a request, which then fails (RFC 9112, 9.5). HTTP/2 has GOAWAY for this, and an upgrade keeps its own header.
pub fn closing_connections(router: Router, leaving: CancellationToken) -> Router {
    router.layer(map_response(move |version: Version, mut answer: Response| {
        if leaving.is_cancelled() && version < Version::HTTP_2 {
            answer.headers_mut().entry(CONNECTION).or_insert(HeaderValue::from_static("close"));
        }
        std::future::ready(answer)
    }))
}

/// Serves until `stop`, then lets open requests finish.
///
/// # Errors
/// The listener broke.
pub async fn serve<L>(listener: L, router: Router, stop: CancellationToken) -> Result<()>
where
    L: Listener<Addr: std::fmt::Debug>,
{
    let served = axum::serve(listener, router).with_graceful_shutdown(stop.clone().cancelled_owned());
    let too_late = async {
        stop.cancelled().await;
        tokio::time::sleep(FINISH).await;
    };
    tokio::select! {
        ended = served.into_future() => ended.context("the HTTP listener broke"),
        () = too_late => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{http_client, listener};

    #[tokio::test]
    async fn clients_are_told_to_close_their_connections_before_the_server_ends() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let bound = bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let url = format!("http://{}/health", bound.local_addr().unwrap());
        let leaving = CancellationToken::new();
        let router = closing_connections(listener::router(), leaving.clone());
        let server = tokio::spawn(serve(bound, router, CancellationToken::new()));
        let client = http_client::plain(|builder| builder.no_proxy()).unwrap();
        let told = async || client.get(&url).send().await.unwrap().headers().get(CONNECTION).cloned();
        assert_eq!(told().await, None);
        leaving.cancel();
        assert_eq!(told().await.unwrap(), "close");
        server.abort();
    }
}
