//! Why a request has failed, and whether the next one may succeed.

use std::error::Error;
use std::io;
use std::time::{Duration, SystemTime};

use reqwest::Response;
use reqwest::header::RETRY_AFTER;

/// A name lookup that takes longer than this to fail counts as a timeout, not as an unknown name. glibc and musl give
/// up on a silent server after five seconds.
const RESOLVER_KNOWS_WITHIN: Duration = Duration::from_secs(4);

/// A failed request. The message omits the URL, which may be signed or contain a password.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct Failure {
    pub kind: Kind,
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The name is unknown, there is no route, or the connection is refused: as on a machine without a network.
    Unreachable,
    /// The request timed out.
    Silent,
    /// The server is overloaded, or the connection broke. The value is the pause that the server asks for in
    /// `Retry-After`, if any.
    Disturbed(Option<Duration>),
    /// Another attempt would fail in the same way, as with a missing file or a certificate that is not trusted.
    Permanent,
}

impl Failure {
    pub fn permanent(message: impl Into<String>) -> Self {
        Self { kind: Kind::Permanent, message: message.into() }
    }

    /// Whether the same request may well succeed in another run.
    pub fn is_transient(&self) -> bool {
        matches!(self.kind, Kind::Silent | Kind::Disturbed(_))
    }

    /// Creates the failure for a response with an unwanted HTTP status.
    pub fn from_status(response: &Response) -> Self {
        let status = response.status().as_u16();
        let pause =
            response.headers().get(RETRY_AFTER).and_then(|header| pause(header.to_str().ok()?, SystemTime::now()));
        let kind = if matches!(status, 408 | 429 | 500..) { Kind::Disturbed(pause) } else { Kind::Permanent };
        Self { kind, message: format!("HTTP status {status}") }
    }

    /// Classifies the error of a request that failed `after` this long.
    pub(crate) fn from_error(error: reqwest::Error, after: Duration) -> Self {
        let error = error.without_url();
        let causes: Vec<_> = std::iter::successors(Some(&error as &dyn Error), |error| cause(*error)).collect();
        let message = causes.last().map(ToString::to_string).unwrap_or_default();
        // The error types of proxy tunnels and their resolvers are private, so match their messages.
        let mentions = |phrase: &str| causes.iter().any(|cause| cause.to_string().contains(phrase));
        let is_unresolved = error.is_dns() || mentions("dns error");
        let is_tls_error = error.is_connect() && causes.iter().any(|cause| cause.is::<rustls::Error>());
        let kind = if error.is_timeout() || (is_unresolved && after > RESOLVER_KNOWS_WITHIN) {
            Kind::Silent
        } else if is_unresolved || causes.iter().filter_map(|cause| cause.downcast_ref()).any(is_unreachable) {
            Kind::Unreachable
        } else if is_tls_error || error.is_builder() || error.is_redirect() || mentions("proxy authorization required")
        {
            Kind::Permanent
        } else {
            Kind::Disturbed(None)
        };
        Self { kind, message: if error.is_timeout() { "no answer in time".to_owned() } else { message } }
    }
}

/// Returns the error that caused `error`. An `io::Error` needs special handling, because its `source()` skips the error
/// that it wraps.
fn cause<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a (dyn Error + 'static)> {
    match error.downcast_ref::<io::Error>() {
        Some(error) => error.get_ref().map(|wrapped| wrapped as &dyn Error),
        None => error.source(),
    }
}

fn is_unreachable(error: &io::Error) -> bool {
    use io::ErrorKind::{AddrNotAvailable, ConnectionRefused, HostUnreachable, NetworkUnreachable, PermissionDenied};
    [AddrNotAvailable, ConnectionRefused, HostUnreachable, NetworkUnreachable, PermissionDenied].contains(&error.kind())
}

/// Parses a `Retry-After` header, which is a number of seconds or a date (RFC 9110).
fn pause(header: &str, now: SystemTime) -> Option<Duration> {
    let until_date = || httpdate::parse_http_date(header).ok()?.duration_since(now).ok();
    header.parse().ok().map(Duration::from_secs).or_else(until_date)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_asks_for_a_pause_in_seconds_or_by_a_date() {
        for (header, seconds) in [("7", Some(7)), ("Thu, 01 Jan 1970 00:00:30 GMT", Some(30)), ("soon", None)] {
            assert_eq!(pause(header, SystemTime::UNIX_EPOCH), seconds.map(Duration::from_secs), "{header}");
        }
    }
}
