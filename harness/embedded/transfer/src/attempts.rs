//! Decides whether a failed request is retried, and how long to wait first.

use std::time::Duration;

use crate::failure::Kind;

/// The pauses before the second attempt and the later ones.
const PAUSES_MILLISECONDS: [u64; 5] = [250, 1000, 2000, 4000, 8000];

/// If a server asks for a longer pause than this, the request is not retried.
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// Returns the pause before the next attempt, given all `failures` of the request so far. Returns `None` if the request
/// should not be retried.
pub fn pause(failures: &[Kind]) -> Option<Duration> {
    let (last, earlier) = failures.split_last()?;
    let usual = Duration::from_millis(*PAUSES_MILLISECONDS.get(earlier.len())?);
    match last {
        Kind::Permanent => None,
        // Retry each of these only once, so that a machine without a network does not wait long.
        Kind::Unreachable | Kind::Silent => (!earlier.contains(last)).then_some(usual),
        Kind::Disturbed(asked) => Some(asked.unwrap_or_default().max(usual)).filter(|pause| *pause <= LONGEST_PAUSE),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_are_bounded_and_follow_the_server() {
        let busy = Kind::Disturbed(None);
        let asks = |seconds| Kind::Disturbed(Some(Duration::from_secs(seconds)));
        for (failures, milliseconds) in [
            (&[Kind::Permanent][..], None),
            (&[Kind::Unreachable], Some(250)),
            (&[Kind::Unreachable; 2], None),
            (&[busy, Kind::Silent], Some(1000)),
            (&[Kind::Silent, busy, Kind::Silent], None),
            (&[busy; 5], Some(8000)),
            (&[busy; 6], None),
            (&[asks(0)], Some(250)),
            (&[asks(30)], Some(30_000)),
            (&[asks(3600)], None),
        ] {
            assert_eq!(pause(failures), milliseconds.map(Duration::from_millis), "{failures:?}");
        }
    }
}
