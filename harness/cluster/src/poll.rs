//! Waiting for what cannot be watched: it is looked at again and again, until a deadline of the caller.

use crate::progress::{Progress, Waiting};
use gauntlet_core::Finding;
use gauntlet_core::duration::micros;
use std::fmt::{self, Display};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Between two looks, at least and at most.
const SHORTEST_PAUSE: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(3);

/// It had not come to be at the deadline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TimedOut<E> {
    pub after: Duration,
    /// What was there instead.
    pub last_seen: E,
    message: String,
}

impl<E: Display> TimedOut<E> {
    /// As what a check saw. `limit` is what was allowed, where it was waited for longer.
    pub fn finding(&self, limit: Option<Duration>) -> Finding {
        let last_seen = Some(self.last_seen.to_string());
        Finding::TimedOut { after_us: micros(self.after), limit_us: limit.map(micros), last_seen }
    }
}

impl<E> Display for TimedOut<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// Looks until `look` succeeds. What it says instead is reported whenever it changes. It looks at least once.
///
/// # Errors
/// What was last seen when `within` was over.
pub async fn poll_until<T, E, F>(
    progress: &dyn Progress,
    what: &str,
    within: Duration,
    mut look: impl FnMut() -> F + Send,
) -> Result<T, TimedOut<E>>
where
    E: Display + Send,
    F: Future<Output = Result<T, E>> + Send,
{
    let mut waiting = Waiting::start(what, within, progress);
    loop {
        let began = Instant::now();
        let last_seen = match look().await {
            Ok(found) => return Ok(found),
            Err(last_seen) => last_seen,
        };
        waiting.seen(&last_seen.to_string());
        if Instant::now() >= waiting.until() {
            return Err(TimedOut { after: within, last_seen, message: waiting.gave_up() });
        }
        sleep(pause(began.elapsed(), waiting.until().saturating_duration_since(Instant::now()))).await;
    }
}

/// The pause after a look that took so long, with so much time left. Many looks start programs in the pods that are being measured, and
/// are slow where these are short of processors: they are not to take what little there is.
fn pause(took: Duration, left: Duration) -> Duration {
    (took * 2).min(left).clamp(SHORTEST_PAUSE, LONGEST_PAUSE)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::progress::Quiet;
    use std::sync::atomic::{AtomicU32, Ordering};

    #[tokio::test(start_paused = true)]
    async fn it_looks_until_it_is_so_or_the_time_is_over() {
        let looks = AtomicU32::new(0);
        let look = async || match looks.fetch_add(1, Ordering::Relaxed) {
            3 => Ok("there"),
            n => Err(format!("{n} of 3")),
        };
        assert_eq!(poll_until(&Quiet, "it", Duration::from_secs(60), look).await, Ok("there"));
        let never = async || Err::<(), _>("nothing");
        let late = poll_until(&Quiet, "it", Duration::ZERO, never).await.unwrap_err();
        assert_eq!((late.last_seen, late.to_string().as_str()), ("nothing", "waited 0ms for it; last seen: nothing"));
    }

    #[test]
    fn slow_looks_are_followed_by_longer_pauses_which_end_near_the_deadline() {
        let ms = Duration::from_millis;
        for (took, left, expected) in [(10, 9000, 500), (800, 9000, 1600), (5000, 9000, 3000), (5000, 700, 700)] {
            assert_eq!(pause(ms(took), ms(left)), ms(expected), "{took} {left}");
        }
    }
}
