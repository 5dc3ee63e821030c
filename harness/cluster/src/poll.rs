//! Polling, until the caller's deadline, for conditions that cannot be watched.

use crate::progress::{Progress, Waiting};
use gauntlet_findings::duration::micros;
use gauntlet_findings::{Error, Finding, finding};
use gauntlet_recording::proof::WaitedInVain;
use std::fmt::{self, Display};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Bounds of the pause between two polls.
const SHORTEST_PAUSE: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(3);

/// What a wait has seen in place of its condition.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct NotYet(pub String);

/// A [`NotYet`] with the arguments of `format!`.
#[macro_export]
macro_rules! not_yet {
    ($($argument:tt)+) => { $crate::poll::NotYet(format!($($argument)+)) };
}

/// A request that fails during a wait is made again.
impl From<Error> for NotYet {
    fn from(error: Error) -> Self {
        Self(error.message)
    }
}

/// The condition was not met by the deadline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TimedOut<E> {
    pub after: Duration,
    /// The last observed state.
    pub last_seen: E,
    awaited: String,
    message: String,
}

impl<E> TimedOut<E> {
    /// Creates the error for a wait whose deadline has passed.
    pub(crate) fn new(waiting: &Waiting<'_>, last_seen: E) -> Self {
        Self {
            after: waiting.deadline(),
            last_seen,
            awaited: waiting.what().to_owned(),
            message: waiting.timeout_message(),
        }
    }

    /// Changes the reported duration to `time`. Use this if the wait that timed out was only the last of several, and
    /// the message should give the total time that was allowed.
    #[must_use]
    pub fn in_all(self, time: Duration) -> Self
    where
        E: Display,
    {
        let mut waiting = Waiting::start(&self.awaited, time, &crate::progress::Quiet);
        waiting.seen(&self.last_seen.to_string());
        Self::new(&waiting, self.last_seen)
    }
}

impl<E: Display> TimedOut<E> {
    /// Converts the timeout to a finding. If the wait was longer than the time that the check allows, pass the allowed
    /// time as `limit`.
    pub fn finding(&self, limit: Option<Duration>) -> Finding {
        let last_seen = Some(self.last_seen.to_string());
        Finding::from(finding::TimedOut { after_us: micros(self.after), limit_us: limit.map(micros), last_seen })
    }
}

impl<E: Display> From<TimedOut<E>> for Finding {
    fn from(timed_out: TimedOut<E>) -> Self {
        WaitedInVain {
            awaited: timed_out.awaited,
            after_us: micros(timed_out.after),
            last_seen: timed_out.last_seen.to_string(),
        }
        .into()
    }
}

impl<E> Display for TimedOut<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// Calls `poll` until it succeeds or `within` has elapsed, and at least once. The error that `poll` returns describes
/// the current state, and is reported to `progress` whenever it changes.
///
/// ```
/// use gauntlet_cluster::{poll::poll_until, progress::Quiet};
/// use std::time::Duration;
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() {
/// let leader = async || Err::<String, _>("no leader yet");
/// let late = poll_until(&Quiet, "an election", Duration::ZERO, leader).await.unwrap_err();
/// assert_eq!(late.to_string(), "waited 0ms for an election; last seen: no leader yet");
/// # }
/// ```
///
/// # Errors
/// The last observed state when `within` elapsed.
pub async fn poll_until<T, E, F>(
    progress: &dyn Progress,
    what: &str,
    within: Duration,
    poll: impl FnMut() -> F + Send,
) -> Result<T, TimedOut<E>>
where
    E: Display + Send,
    F: Future<Output = Result<T, E>> + Send,
{
    poll_with(Pace::BackOff, progress, what, within, poll).await
}

/// How long to pause between two polls.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pace {
    /// From half a second to three seconds: the slower a poll, the longer the pause.
    BackOff,
    /// A fixed pause. Use this if polls are cheap and the caller measures how long it takes until one succeeds.
    Every(Duration),
}

/// [`poll_until`] at the given pace.
///
/// # Errors
/// The last observed state when `within` elapsed.
pub async fn poll_with<T, E, F>(
    pace: Pace,
    progress: &dyn Progress,
    what: &str,
    within: Duration,
    mut poll: impl FnMut() -> F + Send,
) -> Result<T, TimedOut<E>>
where
    E: Display + Send,
    F: Future<Output = Result<T, E>> + Send,
{
    let mut waiting = Waiting::start(what, within, progress);
    loop {
        let began = Instant::now();
        let last_seen = match poll().await {
            Ok(found) => return Ok(found),
            Err(last_seen) => last_seen,
        };
        waiting.seen(&last_seen.to_string());
        if Instant::now() >= waiting.until() {
            return Err(TimedOut::new(&waiting, last_seen));
        }
        sleep(match pace {
            Pace::BackOff => pause(began.elapsed(), waiting.until().saturating_duration_since(Instant::now())),
            Pace::Every(interval) => interval,
        })
        .await;
    }
}

/// The pause after a poll: twice as long as the poll took, within bounds. Many polls exec into the pods being measured
/// and are slow when those pods lack CPU; backing off leaves the CPU to the pods.
fn pause(poll_duration: Duration, time_left: Duration) -> Duration {
    (poll_duration * 2).min(time_left).clamp(SHORTEST_PAUSE, LONGEST_PAUSE)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::progress::Quiet;
    use gauntlet_recording::proof::WaitedInVain;
    use std::sync::atomic::{AtomicU32, Ordering};

    #[tokio::test(start_paused = true)]
    async fn polls_until_success_or_timeout() {
        let looks = AtomicU32::new(0);
        let look = async || match looks.fetch_add(1, Ordering::Relaxed) {
            3 => Ok("there"),
            n => Err(format!("{n} of 3")),
        };
        assert_eq!(poll_until(&Quiet, "it", Duration::from_secs(60), look).await, Ok("there"));
        let never = async || Err::<(), _>("nothing");
        let late = poll_until(&Quiet, "it", Duration::ZERO, never).await.unwrap_err();
        assert_eq!((late.last_seen, late.to_string().as_str()), ("nothing", "waited 0ms for it; last seen: nothing"));
        let reason = Finding::from(WaitedInVain { awaited: "it".into(), after_us: 0, last_seen: "nothing".into() });
        assert_eq!(Finding::from(late), reason);
    }

    #[test]
    fn slow_polls_back_off_up_to_the_deadline() {
        let ms = Duration::from_millis;
        for (took, left, expected) in [(10, 9000, 500), (800, 9000, 1600), (5000, 9000, 3000), (5000, 700, 700)] {
            assert_eq!(pause(ms(took), ms(left)), ms(expected), "{took} {left}");
        }
    }
}
