//! The results that the agent prints after it has probed an ingress proxy with HTTP requests and TLS handshakes.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The response to a request.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Response {
    pub status: u16,
    /// Whether the request asked the backend to delay its response, and the response took at least that long.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_delayed: bool,
    /// The header `X-Upstream`, which the proxy adds to a response that it got from a pod. nginx sets it to the time
    /// that the pod took to respond.
    pub upstream: Option<String>,
    /// The header `X-Upstream-Address`. It holds a pod's address if nginx chooses the pod itself, and otherwise a
    /// Service's address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    /// `Location`, if present.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// The `Cookie` header that a client would send back, if the response sets cookies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cookie: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub body: Option<String>,
    /// `Access-Control-Allow-Origin`, if present.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow_origin: Option<String>,
    /// `Access-Control-Allow-Methods`, if present.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow_methods: Option<String>,
}

impl Response {
    /// Whether the response came from a backend pod and not from the proxy itself, regardless of its status.
    pub fn is_from_pod(&self) -> bool {
        self.status == 101 || self.upstream.as_deref().is_some_and(|time| !time.is_empty() && time != "-")
    }
}

/// The result of a burst of concurrent requests.
#[derive(Debug, Serialize, Deserialize)]
pub struct Burst {
    /// The number of requests that the proxy itself answered with 503 or 429.
    pub refused: u32,
    /// The time from the first request to the last answer, in milliseconds.
    pub ms: u64,
}

/// Formats the result for progress output.
impl fmt::Display for Burst {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} refused", self.refused)
    }
}

/// The result of attempting one handshake with each version of TLS.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Handshakes {
    /// The accepted versions as nginx names them, the oldest first.
    pub versions: Vec<String>,
    /// The server's certificate in DER format. It has not been verified. `None` if the server accepts neither TLS 1.2
    /// nor TLS 1.3.
    pub certificate: Option<Vec<u8>>,
}
