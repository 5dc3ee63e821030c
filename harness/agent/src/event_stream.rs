//! Server-sent events for stand-ins: a stream that stays open and sends periodic events.

use std::convert::Infallible;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::response::Response;
use futures::stream;
use http::header;

pub const CONTENT_TYPE: &str = "text/event-stream";

/// Interval between events.
const PAUSE: Duration = Duration::from_secs(1);

/// Answers a request for a stream of events; `None` for any other.
pub fn stream(request: &Request) -> Option<Response> {
    let accepted = request.headers().get(header::ACCEPT)?.to_str().ok()?;
    if !accepted.contains(CONTENT_TYPE) {
        return None;
    }
    let events = stream::unfold(0_u64, |number| async move {
        if number > 0 {
            tokio::time::sleep(PAUSE).await;
        }
        Some((Ok::<_, Infallible>(Bytes::from(format!("id: {number}\ndata: here\n\n"))), number + 1))
    });
    Response::builder().header(header::CONTENT_TYPE, CONTENT_TYPE).body(Body::from_stream(events)).ok()
}
