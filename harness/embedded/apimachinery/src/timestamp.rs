//! Times as the API writes them.

use chrono::{DateTime, SecondsFormat, Utc};

/// The current time with a precision of seconds, as `metav1.Time`.
pub fn now() -> String {
    format(Utc::now())
}

/// The current time with a precision of microseconds, as `metav1.MicroTime`.
pub fn now_micro() -> String {
    Utc::now().format("%Y-%m-%dT%H:%M:%S%.6fZ").to_string()
}

pub fn format(time: DateTime<Utc>) -> String {
    time.to_rfc3339_opts(SecondsFormat::Secs, true)
}

/// Reads a time of either precision.
pub fn parse(text: &str) -> Option<DateTime<Utc>> {
    DateTime::parse_from_rfc3339(text).ok().map(|t| t.with_timezone(&Utc))
}
