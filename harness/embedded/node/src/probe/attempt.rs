//! What all kinds of probes share: the outcome of an attempt, its timeout, and the connection to the pod.

use async_trait::async_trait;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use std::{fmt, io};
use tokio::net::TcpStream;

/// The result of one probe attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    Success,
    /// A success that deserves an event, which has this message.
    Warning(String),
    /// The Kubernetes message that follows `Readiness probe failed: ` in an event.
    Failure(String),
    /// The attempt could not be made, so the container's health is unknown.
    Errored(String),
}

/// Opens connections from the node to its pods. There is no timeout, so the caller must apply one.
#[async_trait]
pub trait Dialer: Send + Sync {
    async fn connect(&self, to: SocketAddr) -> io::Result<TcpStream>;
}

/// The address to probe.
#[derive(Clone, Debug)]
pub(super) struct Address {
    /// The host that the handler names; the pod's address by default.
    pub host: String,
    pub port: u16,
}

impl Address {
    /// Connects to the address. Errors are worded as in Go, such as
    /// `dial tcp 10.1.2.3:80: connect: connection refused`.
    pub async fn dial(&self, network: &dyn Dialer) -> Result<TcpStream, String> {
        // The node resolves the name, and knows no name of the cluster.
        let ip = match self.host.as_str() {
            "localhost" => IpAddr::from([127, 0, 0, 1]),
            host => host.parse().map_err(|_| format!("dial tcp: lookup {host}: no such host"))?,
        };
        let to = SocketAddr::new(ip, self.port);
        network.connect(to).await.map_err(|error| format!("dial tcp {to}: {}", reason(&error)))
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host.contains(':') {
            true => write!(f, "[{}]:{}", self.host, self.port),
            false => write!(f, "{}:{}", self.host, self.port),
        }
    }
}

/// The future that every network probe returns.
pub(super) type ProbeFuture<'a> = std::pin::Pin<Box<dyn Future<Output = Outcome> + Send + 'a>>;

fn reason(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => "connect: connection refused".into(),
        io::ErrorKind::ConnectionReset => "connect: connection reset by peer".into(),
        io::ErrorKind::HostUnreachable => "connect: no route to host".into(),
        io::ErrorKind::NetworkUnreachable => "connect: network is unreachable".into(),
        io::ErrorKind::TimedOut => "i/o timeout".into(),
        _ => error.to_string(),
    }
}

/// Runs `attempt` with an optional timeout; `None` if it timed out.
pub(super) async fn within<T>(limit: Option<Duration>, attempt: impl Future<Output = T>) -> Option<T> {
    match limit {
        Some(limit) => tokio::time::timeout(limit, attempt).await.ok(),
        None => Some(attempt.await),
    }
}
