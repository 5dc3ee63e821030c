//! HTTP requests to a pod's port through port forwarding. The node connects from inside the pod, so no NetworkPolicy
//! applies and the pod needs no HTTP client.

use crate::access::Access;
use crate::access::retry::{self, Interrupted};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use http::{Request, header};
use http_body_util::{BodyExt, Empty};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use std::fmt;
use std::time::Duration;
use tokio::io::DuplexStream;
use tokio::task::JoinSet;

/// A port of a pod.
#[derive(Debug, Clone, Copy)]
pub struct Port<'a> {
    pub namespace: &'a str,
    pub pod: &'a str,
    pub number: u16,
}

impl fmt::Display for Port<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "port {} of {}/{}", self.number, self.namespace, self.pod)
    }
}

/// An HTTP response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Response {
    pub status: u16,
    pub body: String,
}

/// Sends a GET request for `path`, which begins with a slash. If the stream breaks, it is retried a few times within
/// the deadline.
///
/// # Errors
/// Nothing listens there, or there was no answer before the deadline.
pub async fn get(access: &Access, port: Port<'_>, path: &str, deadline: Duration) -> Result<Response, Error> {
    let sending = retry::over_broken_streams(&access.retry_stats, || get_once(access, port, path));
    within(deadline, sending).await.with_context(|| format!("cannot get {path} from {port}"))
}

/// A response whose body is still arriving. Dropping it closes the connection.
pub struct Streamed {
    pub status: u16,
    body: Incoming,
    _connection: JoinSet<hyper::Result<()>>,
}

impl Streamed {
    /// The next part of the body; `None` once it has ended or the connection has broken. Cancel safe.
    pub async fn next(&mut self) -> Option<Bytes> {
        Some(self.body.frame().await?.ok()?.into_data().unwrap_or_default())
    }
}

/// Sends a request once, and returns as soon as the response's headers have arrived.
///
/// # Errors
/// As [`get`], or the request is invalid.
pub async fn send(
    access: &Access,
    port: Port<'_>,
    request: http::request::Builder,
    deadline: Duration,
) -> Result<Streamed, Error> {
    let path = request.uri_ref().map(ToString::to_string).unwrap_or_default();
    let sending = async {
        let request =
            request.header(header::HOST, "localhost").body(Empty::new()).map_err(|error| error.to_string())?;
        let (stream, node_error) = connect(access, port).await.map_err(Interrupted::why)?;
        tokio::select! {
            biased;
            Some(why) = node_error => Err(why.trim().to_owned()),
            answer = start_request(stream, request) => answer.map_err(|error| error.to_string()),
        }
    };
    within(deadline, sending).await.with_context(|| format!("cannot request {path} from {port}"))
}

async fn start_request(stream: DuplexStream, request: Request<Empty<Bytes>>) -> hyper::Result<Streamed> {
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    let mut driver = JoinSet::new();
    driver.spawn(connection);
    let (head, body) = sender.send_request(request).await?.into_parts();
    Ok(Streamed { status: head.status.as_u16(), body, _connection: driver })
}

async fn within<T>(deadline: Duration, sending: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    let result = tokio::time::timeout(deadline, sending).await;
    result.unwrap_or_else(|_| Err(format!("no answer within {}", gauntlet_findings::duration::HumanDuration(deadline))))
}

/// Opens a connection to a pod's port. Returns the stream, and a future that yields the node's error message if the
/// node cannot reach the port.
///
/// # Errors
/// Port forwarding could not be set up.
pub(crate) async fn connect(
    access: &Access,
    port: Port<'_>,
) -> Result<(DuplexStream, impl Future<Output = Option<String>>), Interrupted> {
    let pods: Api<Pod> = Api::namespaced(access.client.clone(), port.namespace);
    let forwarder = pods.portforward(port.pod, &[port.number]).await;
    let mut forwarder = forwarder.map_err(|error| Interrupted::from_open_error(&error))?;
    let (Some(stream), Some(node_error)) = (forwarder.take_stream(port.number), forwarder.take_error(port.number))
    else {
        return Err(Interrupted::Refused("the port was not forwarded".to_owned()));
    };
    Ok((stream, node_error))
}

async fn get_once(access: &Access, port: Port<'_>, path: &str) -> Result<Response, Interrupted> {
    let (stream, node_error) = connect(access, port).await?;
    tokio::select! {
        biased;
        Some(why) = node_error => Err(Interrupted::Refused(why.trim().to_owned())),
        answer = exchange(stream, path) => answer.map_err(|error| Interrupted::StreamBroke(error.to_string())),
    }
}

async fn exchange(stream: DuplexStream, path: &str) -> Result<Response, Box<dyn std::error::Error + Send + Sync>> {
    let request = Request::get(path).header(header::HOST, "localhost").body(Empty::new())?;
    let mut streamed = start_request(stream, request).await?;
    let body = (&mut streamed.body).collect().await?.to_bytes();
    Ok(Response { status: streamed.status, body: String::from_utf8_lossy(&body).into_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    async fn answered_with(bytes: &str) -> Result<Response, String> {
        let (client, mut server) = tokio::io::duplex(4096);
        let serving = async {
            let mut asked = vec![0; 1024];
            let length = server.read(&mut asked).await.unwrap();
            server.write_all(bytes.as_bytes()).await.unwrap();
            drop(server);
            String::from_utf8_lossy(&asked[..length]).into_owned()
        };
        let (answer, asked) = tokio::join!(exchange(client, "/varz?a=1"), serving);
        assert!(asked.starts_with("GET /varz?a=1 HTTP/1.1\r\n"), "{asked}");
        answer.map_err(|error| error.to_string())
    }

    #[tokio::test]
    async fn an_answer_is_whole_or_an_error() {
        let answer = |status, body: &str| Response { status, body: body.to_owned() };
        let response = answered_with("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok").await;
        assert_eq!(response, Ok(answer(200, "ok")));
        let response = answered_with("HTTP/1.1 503 Service Unavailable\r\n\r\nJetStream is off").await;
        assert_eq!(response, Ok(answer(503, "JetStream is off")));
        for broken in ["", "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nok"] {
            assert!(answered_with(broken).await.is_err(), "{broken:?}");
        }
    }
}
