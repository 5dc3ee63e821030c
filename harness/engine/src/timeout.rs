//! The time limit of a whole run. When the limit expires, the run stops as it does on Ctrl-C.

use crate::bus::Emitter;
use gauntlet_cluster::notice::notice;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::{Error, findings};
use std::convert::Infallible;
use std::future::pending;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

findings! {
    RunTimedOut { limit: String } = "run-timed-out" => format!("the run timed out after {limit} (--timeout)");
}

/// A time limit that has started to count. The default never expires.
#[derive(Debug, Clone, Copy, Default)]
pub struct Timeout {
    limit: HumanDuration,
    deadline: Option<Instant>,
}

impl Timeout {
    /// Starts to count now.
    pub fn new(limit: Option<HumanDuration>) -> Self {
        limit.map(|limit| Self { limit, deadline: Some(Instant::now() + limit.0) }).unwrap_or_default()
    }

    /// Runs a step under the time limit. The step is dropped when the limit expires, so use this only before the first
    /// cluster is started, while there is nothing to clean up.
    ///
    /// # Errors
    /// The step failed, or the limit expired first.
    pub async fn limit<T>(self, step: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
        tokio::select! {
            result = step => result,
            () = self.expired() => {
                Err(Error::harness(format!("the run timed out after {}, before a cluster was started", self.limit)))
            }
        }
    }

    pub(crate) fn has_expired(self) -> bool {
        self.deadline.is_some_and(|deadline| deadline <= Instant::now())
    }

    /// Waits until the limit expires, records that for the reports, and cancels `stop`.
    pub(crate) async fn enforce(self, emitter: &Emitter, stop: &CancellationToken) -> Infallible {
        self.expired().await;
        notice(format!("timed out after {}: cleaning up", self.limit));
        emitter.remark(RunTimedOut { limit: self.limit.to_string() });
        stop.cancel();
        pending().await
    }

    async fn expired(self) {
        match self.deadline {
            Some(deadline) => sleep_until(deadline).await,
            None => pending().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::ExitCode;

    #[tokio::test]
    async fn a_step_that_outlasts_the_limit_is_inconclusive() {
        let timeout = Timeout::new(HumanDuration::parse("1ms"));
        let error = timeout.limit(pending::<Result<(), Error>>()).await.unwrap_err();
        assert_eq!(error.exit_code(), ExitCode::Inconclusive);
        assert!(error.message.contains("timed out after 1ms") && timeout.has_expired(), "{error}");
    }

    #[tokio::test]
    async fn without_a_limit_nothing_expires() {
        let timeout = Timeout::new(None);
        assert!(timeout.limit(async { Ok(()) }).await.is_ok());
        assert!(!timeout.has_expired());
    }
}
