//! HTTP probes: they succeed with a status from 200 to 399. As in Kubernetes, certificates are not verified, and
//! redirects are followed while they stay on the host.

use std::time::Duration;

use bytes::Bytes;
use embedded_apimachinery::object::{list_at, str_at};
use http::header::{ACCEPT, CONNECTION, HOST, LOCATION, USER_AGENT};
use http::{HeaderMap, HeaderName};
use http_body_util::{BodyExt, Empty};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncWrite};
use url::{Position, Url};

use super::attempt::{Address, Dialer, Outcome, ProbeFuture, within};
use super::tls;

const AGENT: &str = "kube-probe/1.37";

/// How many requests one attempt may take.
const REQUESTS_AT_MOST: usize = 10;

/// How many bytes of a body a kubelet waits for.
const BODY_LIMIT: usize = 10 << 10;

struct Answer {
    status: u16,
    location: Option<String>,
    body: Vec<u8>,
}

pub fn check<'a>(action: &'a Value, to: Address, network: &'a dyn Dialer, limit: Option<Duration>) -> ProbeFuture<'a> {
    Box::pin(async move {
        let url = url(action, &to);
        let failure = |why: &str| Outcome::Failure(format!("Get \"{url}\": {why}"));
        let headers = match headers(action) {
            Ok(headers) => headers,
            Err(error) => return Outcome::Errored(error.to_string()),
        };
        match within(limit, get(&url, headers, network)).await {
            None => failure("context deadline exceeded (Client.Timeout exceeded while awaiting headers)"),
            Some(Err(why)) => failure(&why),
            Some(Ok(Answer { status: 200..=299, .. })) => Outcome::Success,
            Some(Ok(Answer { status: 300..=399, body, .. })) => Outcome::Warning(format!(
                "Probe terminated redirects, Response body: {}",
                String::from_utf8_lossy(&body)
            )),
            Some(Ok(Answer { status, .. })) => Outcome::Failure(format!("HTTP probe failed with statuscode: {status}")),
        }
    })
}

/// Sends the request of a hook. As in a kubelet, a request that HTTPS cannot deliver is tried without TLS.
pub async fn call_hook(action: &Value, to: &Address, network: &dyn Dialer) -> Result<(), String> {
    let url = url(action, to);
    let mut headers = headers(action).map_err(|error| error.to_string())?;
    let Err(why) = get(&url, headers.clone(), network).await else { return Ok(()) };
    headers.remove(http::header::AUTHORIZATION);
    match url.strip_prefix("https:") {
        Some(rest) if get(&format!("http:{rest}"), headers, network).await.is_ok() => Ok(()),
        _ => Err(format!("Get \"{url}\": {why}")),
    }
}

/// The last answer, after all redirects that stay on the host.
async fn get(url: &str, mut headers: HeaderMap, network: &dyn Dialer) -> Result<Answer, String> {
    let mut url = Url::parse(url).map_err(|error| error.to_string())?;
    for _ in 0..REQUESTS_AT_MOST {
        let answer = get_once(&url, &headers, network).await?;
        let location = answer.location.as_deref().filter(|_| [301, 302, 303, 307, 308].contains(&answer.status));
        let Some(location) = location else { return Ok(answer) };
        let next = url.join(location).map_err(|error| format!("failed to parse Location header: {error}"))?;
        if next.host() != url.host() {
            return Ok(answer);
        }
        // Go keeps a `Host` header only for a relative redirect.
        if Url::parse(location).is_ok() {
            headers.remove(HOST);
        }
        url = next;
    }
    Err(format!("stopped after {REQUESTS_AT_MOST} redirects"))
}

async fn get_once(url: &Url, headers: &HeaderMap, network: &dyn Dialer) -> Result<Answer, String> {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']).to_owned();
    let to = Address { host, port: url.port_or_known_default().unwrap_or_default() };
    let mut request = http::Request::get(&url[Position::BeforePath..Position::AfterQuery]);
    if !headers.contains_key(HOST) {
        request = request.header(HOST, to.to_string());
    }
    let mut request = request.body(Empty::new()).map_err(|error| error.to_string())?;
    request.headers_mut().extend(headers.clone());
    let stream = to.dial(network).await?;
    if url.scheme() == "https" {
        return send(tls::connect(stream, &to.host).await?, request).await;
    }
    send(stream, request).await
}

async fn send(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    request: http::Request<Empty<Bytes>>,
) -> Result<Answer, String> {
    let (mut sender, connection) =
        hyper::client::conn::http1::handshake(TokioIo::new(stream)).await.map_err(|error| reason(&error))?;
    let exchange = async {
        let (head, mut frames) = sender.send_request(request).await?.into_parts();
        let mut body = Vec::new();
        // A kubelet tries again when it cannot read a body, and does not count such an attempt as a failure.
        while body.len() < BODY_LIMIT
            && let Some(Ok(frame)) = frames.frame().await
        {
            body.extend(frame.into_data().unwrap_or_default());
        }
        let location = head.headers.get(LOCATION).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
        Ok(Answer { status: head.status.as_u16(), location, body })
    };
    tokio::pin!(exchange);
    let answer: hyper::Result<Answer> = tokio::select! {
        answer = &mut exchange => answer,
        // The connection may close together with the response.
        _ = connection => exchange.await,
    };
    answer.map_err(|error| reason(&error))
}

fn reason(error: &hyper::Error) -> String {
    if error.is_incomplete_message() || error.is_canceled() || error.is_closed() {
        "EOF".into()
    } else {
        error.to_string()
    }
}

fn url(action: &Value, to: &Address) -> String {
    let scheme = match str_at(action, "/scheme") {
        "" => "http".to_owned(),
        scheme => scheme.to_ascii_lowercase(),
    };
    let path = str_at(action, "/path");
    format!("{scheme}://{to}/{}", path.strip_prefix('/').unwrap_or(path))
}

/// The headers of an action, and those that a kubelet adds. An empty `Accept` or `User-Agent` is not sent.
fn headers(action: &Value) -> Result<HeaderMap, http::Error> {
    let mut headers = HeaderMap::new();
    for header in list_at(action, "/httpHeaders") {
        headers.append(HeaderName::try_from(str_at(header, "/name"))?, str_at(header, "/value").try_into()?);
    }
    for (name, default) in [(CONNECTION, "close"), (USER_AGENT, AGENT), (ACCEPT, "*/*")] {
        if headers.entry(&name).or_insert(default.try_into()?).is_empty() {
            headers.remove(name);
        }
    }
    Ok(headers)
}
