//! Retries and counts API requests that were throttled (429), failed (5xx) or got no response.
//!
//! After a failure, only idempotent requests are retried, since the request may have taken effect. A throttled request
//! has had no effect, so it can always be retried. If a PDB refuses an eviction, the refusal is returned to the caller.

use super::error_message;
use http::{Method, Request, Response};
use kube::client::{Body, UpgradeConnectionError};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tower::BoxError;
use tower::retry::Policy;

/// The maximum number of retries.
const MAX_RETRIES: u32 = 5;

/// The pause before the first retry; it doubles with each.
const FIRST_PAUSE: Duration = Duration::from_millis(100);

/// The longest pause, whatever the server asks for.
const LONGEST_PAUSE: Duration = Duration::from_secs(10);

/// Retry statistics for one API server. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct RetryStats(Arc<Mutex<BTreeMap<String, u64>>>);

impl RetryStats {
    fn count(&self, what: &str) {
        let mut counts = self.0.lock();
        *counts.entry(what.to_owned()).or_default() += 1;
    }

    /// Summarizes and resets the counts; `None` if there are none.
    pub fn take_summary(&self) -> Option<String> {
        let counts = std::mem::take(&mut *self.0.lock());
        let parts: Vec<String> = counts.iter().map(|(what, count)| format!("{what}: {count}")).collect();
        (!parts.is_empty()).then(|| format!("requests that the API server did not serve at once: {}", parts.join(", ")))
    }
}

/// The retry state of one request.
#[derive(Clone, Default)]
pub struct RetryPolicy {
    pub retry_stats: RetryStats,
    retries_so_far: u32,
}

impl RetryPolicy {
    pub fn counting(retry_stats: RetryStats) -> Self {
        Self { retry_stats, retries_so_far: 0 }
    }
}

/// The status code of the answer to a request; `None` if there was no answer.
type Reply = Option<u16>;

/// Returns the key under which a throttled or failed request is counted in `RetryStats`. Returns `None` for any other
/// reply, including the 429 with which a PodDisruptionBudget refuses an eviction.
fn counted_as(path: &str, reply: Reply) -> Option<String> {
    match reply {
        None => Some("no answer".to_owned()),
        Some(429) if path.ends_with("/eviction") => None,
        Some(code) if code == 429 || code >= 500 => Some(code.to_string()),
        Some(_) => None,
    }
}

/// Whether a request is idempotent, and so may be retried even if the first attempt has taken effect.
fn may_be_repeated(method: &Method, path: &str) -> bool {
    let starts_something = ["/exec", "/attach", "/portforward", "/eviction"].iter().any(|end| path.ends_with(end));
    !starts_something && [Method::GET, Method::PUT, Method::PATCH, Method::DELETE].contains(method)
}

/// The delay before a retry; `None` if the request is not retried. `retry_after` is the delay that the server asked
/// for.
fn pause(
    method: &Method,
    path: &str,
    reply: Reply,
    retry_after: Option<Duration>,
    retries_so_far: u32,
) -> Option<Duration> {
    counted_as(path, reply)?;
    let was_throttled = reply == Some(429);
    if retries_so_far >= MAX_RETRIES || !(was_throttled || may_be_repeated(method, path)) {
        return None;
    }
    Some(retry_after.unwrap_or(FIRST_PAUSE * 2_u32.pow(retries_so_far)).min(LONGEST_PAUSE))
}

/// Retries an idempotent operation whose stream broke, with the same limit as for requests.
///
/// # Errors
/// The operation was refused, or its last attempt failed.
pub async fn over_broken_streams<T, F>(retry_stats: &RetryStats, mut run: impl FnMut() -> F) -> Result<T, String>
where
    F: Future<Output = Result<T, Interrupted>>,
{
    let mut retries = 0;
    loop {
        match run().await {
            Err(Interrupted::StreamBroke(_)) if retries < MAX_RETRIES => retry_stats.count("broken streams"),
            reply => return reply.map_err(Interrupted::why),
        }
        tokio::time::sleep(FIRST_PAUSE * 2_u32.pow(retries)).await;
        retries += 1;
    }
}

/// Why an operation over a stream did not complete.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Interrupted {
    /// The server refused to start it.
    Refused(String),
    /// The stream broke; the operation may have partly run.
    StreamBroke(String),
}

impl Interrupted {
    /// Classifies a failure to open a stream. An error response is a refusal, even one relayed from a node.
    pub fn from_open_error(error: &kube::Error) -> Self {
        match error {
            kube::Error::Api(_) | kube::Error::UpgradeConnection(UpgradeConnectionError::ProtocolSwitch(_)) => {
                Self::Refused(error_message(error))
            }
            _ => Self::StreamBroke(error_message(error)),
        }
    }

    pub fn why(self) -> String {
        match self {
            Self::Refused(why) | Self::StreamBroke(why) => why,
        }
    }
}

/// Reads the `Retry-After` header. Only a number of seconds is supported, since API servers never send the date form.
fn retry_after_header<B>(response: &Response<B>) -> Option<Duration> {
    let seconds = response.headers().get(http::header::RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds))
}

impl<B> Policy<Request<Body>, Response<B>, BoxError> for RetryPolicy {
    type Future = tokio::time::Sleep;

    fn retry(
        &mut self,
        request: &mut Request<Body>,
        result: &mut Result<Response<B>, BoxError>,
    ) -> Option<Self::Future> {
        let (reply, retry_after) = match result {
            Ok(response) => (Some(response.status().as_u16()), retry_after_header(response)),
            Err(_) => (None, None),
        };
        let method = request.method();
        let path = request.uri().path();
        if reply == Some(403) {
            tracing::debug!(%method, path, "not allowed");
        }
        if let Some(what) = counted_as(path, reply) {
            self.retry_stats.count(&what);
        }
        let pause = pause(method, path, reply, retry_after, self.retries_so_far)?;
        self.retries_so_far += 1;
        Some(tokio::time::sleep(pause))
    }

    fn clone_request(&mut self, request: &Request<Body>) -> Option<Request<Body>> {
        let mut clone = Request::new(request.body().try_clone()?);
        clone.method_mut().clone_from(request.method());
        clone.uri_mut().clone_from(request.uri());
        *clone.version_mut() = request.version();
        clone.headers_mut().clone_from(request.headers());
        clone.extensions_mut().clone_from(request.extensions());
        Some(clone)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicU32, Ordering};
    use tower::{ServiceBuilder, ServiceExt};

    const PODS: &str = "/api/v1/namespaces/n/pods";

    #[test]
    fn idempotent_and_throttled_requests_are_retried() {
        for (method, path, reply, is_repeated) in [
            (Method::GET, PODS, Some(200), false),
            (Method::GET, PODS, Some(404), false),
            (Method::GET, PODS, Some(503), true),
            (Method::GET, PODS, None, true),
            (Method::PATCH, PODS, Some(500), true),
            (Method::POST, PODS, Some(500), false),
            (Method::POST, PODS, None, false),
            (Method::POST, PODS, Some(429), true),
            (Method::GET, "/api/v1/namespaces/n/pods/p/exec", Some(500), false),
            (Method::GET, "/api/v1/namespaces/n/pods/p/exec", Some(429), true),
            (Method::POST, "/api/v1/namespaces/n/pods/p/eviction", Some(429), false),
            (Method::POST, "/api/v1/namespaces/n/pods/p/eviction", Some(500), false),
        ] {
            assert_eq!(pause(&method, path, reply, None, 0).is_some(), is_repeated, "{method} {path} {reply:?}");
        }
    }

    #[test]
    fn backoff_grows_honours_retry_after_and_is_bounded() {
        let after = |retry_after, retries_so_far| pause(&Method::GET, PODS, Some(429), retry_after, retries_so_far);
        assert_eq!(after(None, 0), Some(Duration::from_millis(100)));
        assert_eq!(after(None, 3), Some(Duration::from_millis(800)));
        assert_eq!(after(Some(Duration::from_secs(2)), 0), Some(Duration::from_secs(2)));
        assert_eq!(after(Some(Duration::from_secs(3600)), 0), Some(LONGEST_PAUSE));
        assert_eq!(after(None, MAX_RETRIES), None);
    }

    /// Sends a request to a server that answers with these codes in turn, and then repeats the last one.
    async fn answered(method: Method, codes: &'static [u16]) -> (u16, u32, Option<String>) {
        let retry_after = Arc::new(AtomicU32::new(0));
        let count = retry_after.clone();
        let server = tower::service_fn(move |_: Request<Body>| {
            let n = count.fetch_add(1, Ordering::SeqCst) as usize;
            let code = codes[n.min(codes.len() - 1)];
            async move { Response::builder().status(code).body(Body::empty()).map_err(BoxError::from) }
        });
        let retry_stats = RetryStats::default();
        let layer = tower::retry::RetryLayer::new(RetryPolicy::counting(retry_stats.clone()));
        let service = ServiceBuilder::new().layer(layer).service(server);
        let request = Request::builder().method(method).uri(PODS).body(Body::from(b"x".to_vec())).unwrap();
        let response = service.oneshot(request).await.unwrap();
        (response.status().as_u16(), retry_after.load(Ordering::SeqCst), retry_stats.take_summary())
    }

    /// Runs an operation whose stream breaks `breaks` times. Returns the attempts, the result and the statistics.
    async fn over(breaks: u32, last: Result<u8, Interrupted>) -> (u32, Result<u8, String>, Option<String>) {
        let retry_stats = RetryStats::default();
        let mut done = 0;
        let reply = over_broken_streams(&retry_stats, || {
            done += 1;
            let broke = Err(Interrupted::StreamBroke("it broke".to_owned()));
            std::future::ready(if done <= breaks { broke } else { last.clone() })
        })
        .await;
        (done, reply, retry_stats.take_summary())
    }

    #[tokio::test(start_paused = true)]
    async fn a_broken_stream_is_survived_and_counted_and_a_refusal_is_an_answer() {
        let summary = "requests that the API server did not serve at once: broken streams: 2".to_owned();
        assert_eq!(over(2, Ok(1)).await, (3, Ok(1), Some(summary)));
        let refused = Err(Interrupted::Refused("no such pod".to_owned()));
        assert_eq!(over(0, refused).await, (1, Err("no such pod".to_owned()), None));
        let (done, reply, _) = over(100, Ok(1)).await;
        assert_eq!((done, reply), (1 + MAX_RETRIES, Err("it broke".to_owned())));
    }

    #[tokio::test(start_paused = true)]
    async fn throttled_and_failed_requests_are_survived_and_counted() {
        let summary = "requests that the API server did not serve at once: 429: 1, 503: 2".to_owned();
        assert_eq!(answered(Method::GET, &[503, 429, 503, 200]).await, (200, 4, Some(summary)));
        assert_eq!(answered(Method::GET, &[200]).await, (200, 1, None));
        assert_eq!(answered(Method::POST, &[500]).await.1, 1);
        assert_eq!(answered(Method::GET, &[500]).await.1, 1 + MAX_RETRIES);
    }
}
