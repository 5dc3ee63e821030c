//! The HTTPS server of the nodes. Its only client is the API server, which has checked and authorized each request.
//!
//! - `logs`, `exec`, `portforward`: the subresources of pods; `metrics`: the aggregated API `metrics.k8s.io`
//! - `stream`: the streams of an upgraded connection; `spdy`, `websocket`: the two protocols that carry them

mod exec;
mod logs;
mod metrics;
mod portforward;
mod spdy;
mod stream;
mod websocket;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::Query;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{any, get};
use embedded_apimachinery::Status;
use hyper::server::conn::{http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::service::TowerToHyperService;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use crate::agent::NodeAgent;

/// How long a client may take for its TLS handshake.
const HANDSHAKE: Duration = Duration::from_secs(10);

/// The pause after a connection could not be accepted, probably for lack of file descriptors.
const ACCEPT_RETRY: Duration = Duration::from_millis(10);

const HTTP2: &[u8] = b"h2";

/// Serves requests, and never returns. `tls` must require the API server's client certificate: pods can reach the port.
pub async fn serve(agent: NodeAgent, listener: TcpListener, tls: Arc<rustls::ServerConfig>) {
    let router = Router::new()
        .route("/containerLogs/{namespace}/{pod}/{container}", get(logs::logs))
        .route("/exec/{namespace}/{pod}/{container}", any(exec::exec))
        .route("/attach/{namespace}/{pod}/{container}", any(exec::attach))
        .route("/portForward/{namespace}/{pod}", any(portforward::forward))
        .route("/healthz", get(async || "ok"))
        .merge(metrics::routes())
        .with_state(agent);
    // Logs need HTTP/2, as a kubelet speaks it. Over HTTP/1.1 the API server can read the last bytes together with the
    // end of the body, and then does not pass them on to a WebSocket.
    let mut tls = Arc::unwrap_or_clone(tls);
    tls.alpn_protocols = vec![HTTP2.to_vec(), b"http/1.1".to_vec()];
    let tls = Arc::new(tls);
    loop {
        match listener.accept().await {
            Ok((stream, _)) => drop(tokio::spawn(handle_connection(stream, tls.clone().into(), router.clone()))),
            Err(error) => {
                tracing::warn!(%error, "a node could not accept a connection");
                tokio::time::sleep(ACCEPT_RETRY).await;
            }
        }
    }
}

/// Serves one connection. Errors are ignored, because they affect only this client.
async fn handle_connection(stream: TcpStream, tls: TlsAcceptor, router: Router) {
    let _ = stream.set_nodelay(true);
    let Ok(Ok(stream)) = tokio::time::timeout(HANDSHAKE, tls.accept(stream)).await else { return };
    let is_http2 = stream.get_ref().1.alpn_protocol() == Some(HTTP2);
    let stream = TokioIo::new(stream);
    let service = TowerToHyperService::new(router);
    let _ = if is_http2 {
        http2::Builder::new(TokioExecutor::new()).serve_connection(stream, service).await
    } else {
        http1::Builder::new().serve_connection(stream, service).with_upgrades().await
    };
}

/// The query parameters of a request. A list, because a name may occur several times.
type Parameters = Query<Vec<(String, String)>>;

fn values<'a>(Query(parameters): &'a Parameters, name: &'a str) -> impl Iterator<Item = &'a str> {
    parameters.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.as_str())
}

fn is_set(parameters: &Parameters, name: &str) -> bool {
    values(parameters, name).any(|value| value == "1" || value == "true")
}

/// An error as plain text, which the API server wraps for its client.
struct ErrorResponse(Status);

impl From<Status> for ErrorResponse {
    fn from(status: Status) -> Self {
        Self(status)
    }
}

impl IntoResponse for ErrorResponse {
    fn into_response(self) -> Response {
        (StatusCode::from_u16(self.0.code).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), self.0.message).into_response()
    }
}
