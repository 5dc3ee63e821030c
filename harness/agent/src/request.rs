//! `agent request`: sends one HTTP request or CORS preflight request. Alternatively, it opens a WebSocket, leaves it
//! idle, and then sends a message over it. It connects to the given address instead of resolving the host name.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use clap::Args;
use futures::{SinkExt, StreamExt};
use gauntlet_recording::ingress_probe::Response;
use http::{HeaderMap, Method, header};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use tokio_tungstenite::client_async;
use tokio_tungstenite::tungstenite::{Error, Message};

use crate::http_client;
use crate::listener::DELAY_HEADER;

/// This is longer than a proxy's timeout for connecting to a backend, so that the proxy's own error response arrives in
/// time.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);

#[derive(Args)]
pub struct RequestArgs {
    /// `http://…`
    pub url: String,
    /// Address to connect to, instead of resolving the URL's host.
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub at: SocketAddr,
    /// Open a WebSocket, leave it idle for this many seconds, then send a message and expect a reply.
    #[arg(long, value_name = "SECONDS")]
    pub idle: Option<u64>,
    /// Ask a stub to delay its response by this many seconds, and wait for it.
    #[arg(long, value_name = "SECONDS", conflicts_with = "idle")]
    pub delay: Option<u64>,
    /// Send a CORS preflight request with this origin.
    #[arg(long, value_name = "ORIGIN", conflicts_with = "idle")]
    pub preflight: Option<String>,
    /// Send these cookies, like a returning client.
    #[arg(long, value_name = "NAME=VALUE; …", conflicts_with = "idle")]
    pub cookie: Option<String>,
    /// Also print the response body.
    #[arg(long)]
    pub body: bool,
}

/// Sends one request.
///
/// # Errors
/// No response was received.
pub async fn send(args: &RequestArgs) -> Result<Response> {
    match args.idle {
        None => http(args).await,
        Some(idle) => websocket(&args.url, args.at, Duration::from_secs(idle)).await,
    }
}

async fn http(args: &RequestArgs) -> Result<Response> {
    let url: reqwest::Url = args.url.parse().context("not a URL")?;
    let host = url.host_str().context("the URL has no host")?.to_owned();
    let delay = Duration::from_secs(args.delay.unwrap_or_default());
    let client = http_client::plain(|builder| {
        builder.resolve(&host, args.at).redirect(reqwest::redirect::Policy::none()).timeout(REQUEST_TIMEOUT + delay)
    })?;
    let request = match &args.preflight {
        None => client.get(url),
        Some(origin) => client
            .request(Method::OPTIONS, url)
            .header(header::ORIGIN, origin)
            .header(header::ACCESS_CONTROL_REQUEST_METHOD, "GET"),
    };
    let request = match &args.cookie {
        None => request,
        Some(cookie) => request.header(header::COOKIE, cookie),
    };
    let request = match args.delay {
        None => request,
        Some(seconds) => request.header(DELAY_HEADER, seconds.to_string()),
    };
    let began = Instant::now();
    let answer = request.send().await.context("no answer")?;
    let header_text = |name: &str| text(answer.headers(), name);
    let response = Response {
        status: answer.status().as_u16(),
        is_delayed: args.delay.is_some() && began.elapsed() >= delay,
        upstream: header_text("x-upstream"),
        address: header_text("x-upstream-address"),
        location: header_text("location"),
        cookie: cookies(answer.headers()),
        body: None,
        allow_origin: header_text("access-control-allow-origin"),
        allow_methods: header_text("access-control-allow-methods"),
    };
    let body = if args.body { Some(answer.text().await.context("the response body could not be read")?) } else { None };
    Ok(Response { body, ..response })
}

/// The cookies that a response sets, as a `Cookie` header. The last cookie of a name wins.
fn cookies(headers: &HeaderMap) -> Option<String> {
    let set = headers.get_all(header::SET_COOKIE).into_iter().filter_map(|value| value.to_str().ok());
    let pairs = set.filter_map(|cookie| cookie.split(';').next()?.trim().split_once('='));
    let pairs: BTreeMap<&str, &str> = pairs.collect();
    let pairs: Vec<String> = pairs.into_iter().map(|(name, value)| format!("{name}={value}")).collect();
    (!pairs.is_empty()).then(|| pairs.join("; "))
}

fn text(headers: &HeaderMap, name: &str) -> Option<String> {
    headers.get(name)?.to_str().ok().map(str::to_owned)
}

/// A response with only a status.
fn status_only(status: u16) -> Response {
    Response { status, ..Response::default() }
}

async fn websocket(url: &str, at: SocketAddr, idle: Duration) -> Result<Response> {
    let stream = TcpStream::connect(at).await.context("no connection")?;
    let opened =
        timeout(REQUEST_TIMEOUT, client_async(url.replacen("http", "ws", 1), stream)).await.context("no answer")?;
    let mut socket = match opened {
        Ok((socket, _)) => socket,
        Err(Error::Http(answer)) => return Ok(status_only(answer.status().as_u16())),
        Err(error) => return Err(error).context("the WebSocket could not be opened"),
    };
    // Detects immediately if the peer closes the socket during the idle time.
    tokio::select! {
        () = sleep(idle) => {}
        _ = socket.next() => bail!("the WebSocket was closed while it was idle"),
    }
    socket.send(Message::text("still there?")).await.context("the WebSocket was closed while it was idle")?;
    match timeout(REQUEST_TIMEOUT, socket.next()).await.context("no answer over the WebSocket")? {
        Some(Ok(_)) => Ok(status_only(101)),
        _ => bail!("the WebSocket was closed after it had been idle"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use http::HeaderValue;

    #[test]
    fn cookies_are_sent_back_without_their_attributes() {
        for (set, expected) in [
            (&[][..], None),
            (&["a=1; Path=/; HttpOnly"], Some("a=1")),
            (&["b=2", "a=1; Secure", "b=3; Path=/"], Some("a=1; b=3")),
            (&["nonsense"], None),
        ] {
            let mut headers = HeaderMap::new();
            for cookie in set {
                headers.append(header::SET_COOKIE, HeaderValue::from_static(cookie));
            }
            assert_eq!(cookies(&headers).as_deref(), expected, "{set:?}");
        }
    }
}
