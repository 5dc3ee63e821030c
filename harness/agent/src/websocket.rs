//! A WebSocket echo server for stubs.

use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use futures::{SinkExt, StreamExt};
use http::{StatusCode, header};
use hyper_util::rt::TokioIo;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::Role;

/// Answers a WebSocket upgrade request, and then echoes the messages. Returns `None` for any other request.
pub fn echo(mut request: Request) -> Option<Response> {
    let key = request.headers().get(header::SEC_WEBSOCKET_KEY)?.as_bytes().to_owned();
    let upgraded = hyper::upgrade::on(&mut request);
    tokio::spawn(async move {
        let Ok(connection) = upgraded.await else { return };
        let mut socket = WebSocketStream::from_raw_socket(TokioIo::new(connection), Role::Server, None).await;
        while let Some(Ok(message)) = socket.next().await {
            if (message.is_text() || message.is_binary()) && socket.send(message).await.is_err() {
                return;
            }
        }
    });
    let answer = Response::builder()
        .status(StatusCode::SWITCHING_PROTOCOLS)
        .header(header::UPGRADE, "websocket")
        .header(header::CONNECTION, "Upgrade")
        .header(header::SEC_WEBSOCKET_ACCEPT, derive_accept_key(&key));
    answer.body(Body::empty()).ok()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio_util::sync::CancellationToken;

    use crate::request::{RequestArgs, send};
    use crate::{http_server, listener};

    #[tokio::test]
    async fn a_stub_answers_over_http_and_over_a_websocket() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let listener = http_server::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let at = listener.local_addr().unwrap();
        let stop = CancellationToken::new();
        let served = tokio::spawn(http_server::serve(listener, listener::router(), stop.clone()));
        for (idle, delay, status) in [(None, None, 200), (None, Some(1), 200), (Some(0), None, 101)] {
            let args = RequestArgs {
                url: "http://shop.example/cart".to_owned(),
                at,
                idle,
                delay,
                preflight: None,
                cookie: None,
                body: false,
            };
            let answer = send(&args).await.unwrap();
            assert_eq!((answer.status, answer.is_delayed), (status, delay.is_some()));
        }
        stop.cancel();
        tokio::time::timeout(Duration::from_secs(10), served).await.unwrap().unwrap().unwrap();
    }
}
