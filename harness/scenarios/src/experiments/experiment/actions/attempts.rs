//! Runs a command or a request in one of three ways: once, repeatedly until it passes (`retry`), or repeatedly for a
//! given time (`throughout`).

use crate::experiments::matching;
use crate::experiments::schedule::RetryLimits;
use futures::future::BoxFuture;
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::words::plural;
use gauntlet_recording::Redactor;
use serde_json::Value;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The deployment has not done what an action expects. An [`Error`] instead means that the action could not be taken.
#[derive(Debug, Default, thiserror::Error)]
#[error("{0}")]
pub(super) struct Unmet(pub String);

pub(super) type ActionResult = Result<(), Unmet>;

const PAUSE: Duration = Duration::from_secs(1);

/// Runs the attempts. Each attempt gets the whole `timeout`. Otherwise the last attempt would be cut short, and would
/// report a timeout instead of the real problem.
pub(super) async fn repeat<'a>(
    retry_limits: RetryLimits,
    attempt: impl Fn() -> BoxFuture<'a, Result<ActionResult, Error>>,
) -> Result<ActionResult, Error> {
    let began = Instant::now();
    let mut count = 0;
    loop {
        let ending = attempt().await?;
        count += 1;
        let after = HumanDuration(Duration::from_secs(began.elapsed().as_secs()));
        match (ending, retry_limits.throughout) {
            (Ok(()), Some(time)) if began.elapsed() < time => {}
            (Err(why), Some(_)) => return Ok(Err(Unmet(format!("attempt {count} failed after {after}: {why}")))),
            (Err(_), None) if retry_limits.retries && began.elapsed() + PAUSE < retry_limits.timeout => {}
            (Err(why), None) if retry_limits.retries => {
                return Ok(Err(Unmet(format!("{} failed within {after}; the last: {why}", plural(count, "attempt")))));
            }
            (ending, _) => return Ok(ending),
        }
        sleep(PAUSE).await;
    }
}

/// Checks that `actual` matches `expected`, and returns the diff as the error. Top-level keys of `expected` that are
/// null are ignored, because the test file did not set them.
pub(super) fn compare(mut expected: Value, actual: &Value, redactor: &Redactor) -> ActionResult {
    expected.as_object_mut().into_iter().for_each(|keys| keys.retain(|_, value| !value.is_null()));
    let differences = matching::differences(&expected, actual);
    let diff = || matching::diff(&differences, |_, value| redactor.text(&value.to_string()));
    if differences.is_empty() { Ok(()) } else { Err(Unmet(diff())) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;
    use std::sync::atomic::{AtomicUsize, Ordering};

    #[tokio::test(start_paused = true)]
    async fn only_retry_forgives_a_failed_attempt() {
        let five = Duration::from_secs(5);
        for (retries, throughout, results, passes, attempts) in [
            (false, None, "-+", false, 1),
            (false, None, "+-", true, 1),
            (true, None, "--+", true, 3),
            (true, None, "------+", false, 5),
            (false, Some(five), "+++-++", false, 4),
            (false, Some(five), "++++++-", true, 6),
        ] {
            let count = AtomicUsize::new(0);
            let attempt = || {
                let has_passed = results.as_bytes()[count.fetch_add(1, Ordering::Relaxed)] == b'+';
                async move { Ok(has_passed.then_some(()).ok_or_else(Unmet::default)) }.boxed()
            };
            let ending = repeat(RetryLimits { timeout: five, retries, throughout }, attempt).await.unwrap();
            assert_eq!((ending.is_ok(), count.into_inner()), (passes, attempts), "{results}");
        }
    }
}
