//! Server-sent events for stubs: a stream that stays open and sends heartbeats.

use std::convert::Infallible;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::response::Response;
use futures::stream::{self, StreamExt};
use http::header;

pub const CONTENT_TYPE: &str = "text/event-stream";

/// Interval between heartbeats.
const PAUSE: Duration = Duration::from_secs(1);

/// Answers a request for server-sent events with a stream of heartbeats. Returns `None` for any other request.
pub fn heartbeats(request: &Request) -> Option<Response> {
    let accepted = request.headers().get(header::ACCEPT)?.to_str().ok()?;
    if !accepted.contains(CONTENT_TYPE) {
        return None;
    }
    let heartbeats = stream::unfold(0_u64, |number| async move {
        if number > 0 {
            tokio::time::sleep(PAUSE).await;
        }
        Some((format!("id: {number}\ndata: here\n\n"), number + 1))
    });
    let events = heartbeats.map(|event| Ok::<_, Infallible>(Bytes::from(event)));
    Response::builder().header(header::CONTENT_TYPE, CONTENT_TYPE).body(Body::from_stream(events)).ok()
}
