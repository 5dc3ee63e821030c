//! Tests long-lived connections: WebSockets and server-sent events. A broken connection is reopened immediately, and
//! the operation fails only if the connection cannot be reopened.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures::{SinkExt, StreamExt};
use gauntlet_histories::history::Reply;
use reqwest::header::{ACCEPT, CONTENT_TYPE};
use reqwest::{Client, RequestBuilder, Response, StatusCode};
use tokio::sync::Mutex;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::{ClientRequestBuilder, Error, Message};
use tokio_tungstenite::{WebSocketStream, client_async};

use super::config::ServiceConfig;
use super::connection::{Connection, HTTP1, Tls, shortened};
use super::wrong_answer::{WrongAnswer, unwanted_status};
use crate::event_stream::CONTENT_TYPE as EVENTS;

/// A very short timeout, so that a read returns only data that has already arrived.
const READ_TIMEOUT: Duration = Duration::from_millis(5);

/// Maximum number of chunks read at a time, since a stream may never pause.
const MAX_CHUNKS: usize = 1000;

/// The connections that are kept open, by URL. Each is used by one operation at a time.
type ReusedConnections<T> = Mutex<HashMap<String, Arc<Mutex<Option<T>>>>>;

pub struct Streams {
    tls: Tls,
    sockets: ReusedConnections<WebSocketStream<Connection>>,
    events: ReusedConnections<Response>,
}

impl Streams {
    pub fn new(tls: Tls) -> Self {
        Self { tls, sockets: ReusedConnections::default(), events: ReusedConnections::default() }
    }

    /// Pings over the reused WebSocket, or over a new one.
    ///
    /// # Errors
    /// No WebSocket could be opened and pinged.
    pub async fn ping(&self, service: &ServiceConfig, reuses_connection: bool) -> Result<Reply> {
        let open = async || {
            let mut socket = open_socket(&self.tls, service).await?;
            ping(&mut socket).await?;
            Ok::<_, anyhow::Error>(socket)
        };
        if !reuses_connection {
            return open().await.map(|_| Reply::WebSocket);
        }
        let kept = self.sockets.lock().await.entry(service.url.clone()).or_default().clone();
        let mut kept = kept.lock().await;
        // Take the socket out of its slot. If this call times out and is dropped, the stuck socket is dropped with it,
        // and the next call opens a new one.
        let mut previous = kept.take();
        let is_open = match &mut previous {
            Some(socket) => ping(socket).await.is_ok(),
            None => false,
        };
        let reply = if previous.is_some() && !is_open { Reply::Reopened } else { Reply::WebSocket };
        *kept = if is_open { previous } else { Some(open().await?) };
        Ok(reply)
    }

    /// Checks that the reused event stream is open, or opens a new one.
    ///
    /// # Errors
    /// No event stream could be opened.
    pub async fn listen(&self, client: &Client, service: &ServiceConfig, reuses_connection: bool) -> Result<Reply> {
        if !reuses_connection {
            return open_events(client, service).await.map(|_| Reply::EventStream);
        }
        let kept = self.events.lock().await.entry(service.url.clone()).or_default().clone();
        let mut kept = kept.lock().await;
        let mut previous = kept.take();
        let is_open = match &mut previous {
            Some(stream) => is_open(stream).await,
            None => false,
        };
        let reply = if previous.is_some() && !is_open { Reply::Reopened } else { Reply::EventStream };
        *kept = if is_open { previous } else { Some(open_events(client, service).await?) };
        Ok(reply)
    }
}

/// Adds the Service's configured header to a request.
pub fn with_header(request: RequestBuilder, service: &ServiceConfig) -> RequestBuilder {
    match &service.header {
        Some((name, value)) => request.header(name.as_str(), value.as_str()),
        None => request,
    }
}

async fn open_socket(tls: &Tls, service: &ServiceConfig) -> Result<WebSocketStream<Connection>> {
    let connection = tls.connect(service, HTTP1).await?;
    let request = ClientRequestBuilder::new(service.url.parse().context("the WebSocket's URL is invalid")?);
    let request = match &service.header {
        Some((name, value)) => request.with_header(name, value),
        None => request,
    };
    match client_async(request, connection).await {
        Ok((socket, _)) => Ok(socket),
        Err(Error::Http(answer)) => {
            let status = answer.status().as_u16();
            Err(unwanted_status(status, format!("the WebSocket was refused with status {status}")))
        }
        Err(error) => Err(error).context("the WebSocket could not be opened"),
    }
}

async fn ping(socket: &mut WebSocketStream<Connection>) -> Result<()> {
    socket.send(Message::Ping(vec![].into())).await?;
    while let Some(message) = socket.next().await {
        if message?.is_pong() {
            return Ok(());
        }
    }
    bail!("the WebSocket was closed")
}

async fn open_events(client: &Client, service: &ServiceConfig) -> Result<Response> {
    // `sses` becomes `https`.
    let url = service.url.replacen("sse", "http", 1);
    let request = with_header(client.get(url).header(ACCEPT, EVENTS), service);
    let answer = request.send().await.map_err(|error| shortened(&error))?;
    let expected = service.expect.unwrap_or(StatusCode::OK.as_u16());
    let status = answer.status().as_u16();
    if status != expected {
        return Err(unwanted_status(status, format!("status {status} instead of {expected}")));
    }
    let kind = answer.headers().get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    if !kind.starts_with(EVENTS) {
        bail!(WrongAnswer(format!("the response is not an event stream, but `{kind}`")));
    }
    Ok(answer)
}

/// Drains the data that has arrived. Returns whether the stream is still open.
async fn is_open(stream: &mut Response) -> bool {
    for _ in 0..MAX_CHUNKS {
        match timeout(READ_TIMEOUT, stream.chunk()).await {
            Ok(Ok(Some(_))) => {}
            Ok(_) => return false,
            Err(_) => return true,
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http_client;
    use axum::Router;
    use axum::body::{Body, Bytes};
    use axum::http::HeaderMap;
    use axum::response::IntoResponse;
    use axum::routing::get;
    use std::convert::Infallible;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use tokio::net::TcpListener;

    fn service(url: String) -> ServiceConfig {
        ServiceConfig { url, ..ServiceConfig::default() }
    }

    #[tokio::test]
    async fn a_websocket_is_kept_until_it_breaks_off() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let service = service(format!("ws://{}/", listener.local_addr().unwrap()));
        let opened = Arc::new(AtomicUsize::new(0));
        let count = opened.clone();
        // Each connection answers two pings.
        let server = tokio::spawn(async move {
            loop {
                let (stream, _) = listener.accept().await.unwrap();
                count.fetch_add(1, Ordering::SeqCst);
                tokio::spawn(async move {
                    let mut socket = tokio_tungstenite::accept_async(stream).await.unwrap();
                    for _ in 0..2 {
                        let _ = socket.next().await;
                        let _ = socket.flush().await;
                    }
                });
            }
        });
        let streams = Streams::new(Tls::new(&[]));
        for (keeps, expected, is_reopened) in
            [(true, 1, false), (true, 1, false), (true, 2, true), (false, 3, false), (false, 4, false)]
        {
            assert_eq!(streams.ping(&service, keeps).await.unwrap() == Reply::Reopened, is_reopened);
            assert_eq!(opened.load(Ordering::SeqCst), expected);
        }
        server.abort();
        let _ = server.await;
        streams.ping(&service, true).await.unwrap();
        assert!(streams.ping(&service, true).await.is_err(), "the listener and the reused socket are both closed");
    }

    #[tokio::test]
    async fn other_responses_are_not_event_streams() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let opened = Arc::new(AtomicUsize::new(0));
        let count = opened.clone();
        let endless = move || {
            count.fetch_add(1, Ordering::SeqCst);
            let first = futures::stream::iter([Ok::<_, Infallible>(Bytes::from("data: 1\n\n"))]);
            let body = Body::from_stream(first.chain(futures::stream::pending()));
            async move { ([(CONTENT_TYPE, EVENTS)], body).into_response() }
        };
        let ended = || async { ([(CONTENT_TYPE, EVENTS)], "data: 1\n\n") };
        let guarded = |headers: HeaderMap| async move {
            match headers.get("authorization").is_some_and(|value| value == "Bearer t") {
                true => ([(CONTENT_TYPE, EVENTS)], "").into_response(),
                false => StatusCode::UNAUTHORIZED.into_response(),
            }
        };
        let router = Router::new()
            .route("/guarded", get(guarded))
            .route("/endless", get(endless))
            .route("/ended", get(ended))
            .route("/page", get(|| async { "hello" }));
        tokio::spawn(axum::serve(listener, router).into_future());
        let client = http_client::plain(|builder| builder).unwrap();
        let streams = Streams::new(Tls::new(&[]));
        let listen =
            async |path: &str| streams.listen(&client, &service(format!("sse://{address}/{path}")), true).await;
        let with_token = ServiceConfig {
            header: Some(("Authorization".to_owned(), "Bearer t".to_owned())),
            ..service(format!("sse://{address}/guarded"))
        };
        streams.listen(&client, &with_token, false).await.unwrap();
        assert!(listen("guarded").await.unwrap_err().to_string().contains("status 401"));
        for path in ["endless", "endless", "ended", "ended"] {
            listen(path).await.unwrap();
        }
        assert_eq!(opened.load(Ordering::SeqCst), 1);
        assert!(listen("page").await.unwrap_err().to_string().contains("not an event stream"));
        assert!(listen("none").await.unwrap_err().to_string().contains("status 404"));
    }
}
