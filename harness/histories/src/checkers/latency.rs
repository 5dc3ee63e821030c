//! Request latencies.

use super::TimeWindow;
use crate::history::{Attempt, History};

/// Returns the latencies of all requests that match `select` and began in the window, in microseconds and in ascending
/// order. If the client gave up on a request, the time that it waited counts as the latency. Otherwise the slowest
/// requests would be missing from the result.
pub fn sorted_micros(history: &History, window: TimeWindow, select: impl Fn(&Attempt) -> bool) -> Vec<u64> {
    let began_in_window = |attempt: &&Attempt| window.contains(attempt.invoked.wall_us);
    let requests = history.attempts.iter().filter(began_in_window).filter(|attempt| select(attempt));
    let mut times: Vec<u64> = requests
        .filter_map(|attempt| Some(attempt.completed?.mono_us.saturating_sub(attempt.invoked.mono_us)))
        .collect();
    times.sort_unstable();
    times
}
