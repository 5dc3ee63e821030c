//! Detects a hung cluster server: the process exists, but does not respond.

use gauntlet_cluster::Progress;
use gauntlet_findings::Error;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Interval between a response and the next probe.
const PROBE_INTERVAL: Duration = Duration::from_secs(2);

/// A missing response is reported after this time. Responses take milliseconds, or about a second on a busy machine.
const WARN_AFTER: Duration = Duration::from_secs(6);

/// The server counts as hung after this time without a response.
const HUNG_AFTER: Duration = Duration::from_secs(60);

/// Returns once a probe has had no response for [`HUNG_AFTER`]. `send_probe` sends one probe and awaits its response.
pub async fn await_unresponsive<F: Future<Output = ()>>(send_probe: impl Fn() -> F, progress: &dyn Progress) {
    loop {
        let mut answer = pin!(send_probe());
        if timeout(WARN_AFTER, answer.as_mut()).await.is_err() {
            progress.note("the server of the embedded cluster does not answer on its admin socket");
            if timeout(HUNG_AFTER.saturating_sub(WARN_AFTER), answer).await.is_err() {
                return;
            }
            progress.note("the server of the embedded cluster answers again");
        }
        sleep(PROBE_INTERVAL).await;
    }
}

pub fn error() -> Error {
    let seconds = HUNG_AFTER.as_secs();
    Error::harness(format!("the server of the embedded cluster has not answered on its admin socket for {seconds} s"))
        .hint("check whether the process was stopped or the machine is low on memory")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Mutex;

    #[derive(Default)]
    struct Heard(Mutex<Vec<String>>);

    impl Progress for Heard {
        fn waiting(&self, _: &str, _: &str, _: Duration, _: Duration) {}

        fn note(&self, text: &str) {
            self.0.lock().unwrap().push(text.to_owned());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_hang_is_reported_within_seconds_and_times_out_after_a_minute() {
        for (answers_after, notes, is_given_up) in [(1, 0, false), (5, 0, false), (20, 2, false), (90, 1, true)] {
            let heard = Heard::default();
            let ask = || sleep(Duration::from_secs(answers_after));
            // Long enough for one probe, but too short for a second one to be reported.
            let within = Duration::from_secs(answers_after.max(3) + 4);
            let ended = timeout(within, await_unresponsive(ask, &heard)).await;
            let heard = heard.0.into_inner().unwrap();
            assert_eq!((heard.len(), ended.is_ok()), (notes, is_given_up), "{answers_after} s: {heard:?}");
        }
    }
}
