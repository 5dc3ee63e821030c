//! The wall clock, in the units of recordings.

use gauntlet_findings::duration::micros;
use std::time::{SystemTime, UNIX_EPOCH};

/// Returns the current time in microseconds since 1970. Client histories use the same clock and unit.
pub fn now_us() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    micros(since)
}
