//! Progress reporting for waits. This crate's operations report through the trait [`Progress`], so that they do not
//! depend on the format of reports.

use gauntlet_recording::timeline::Action;
use std::time::{Duration, Instant};

/// Receives progress updates. Must not block.
pub trait Progress: Send + Sync {
    /// Reports an ongoing wait. Called when the wait begins, whenever `last_seen` changes, and otherwise once a minute.
    fn waiting(&self, what: &str, last_seen: &str, waited: Duration, deadline: Duration);
    /// An informational message.
    fn note(&self, text: &str);
    /// Reports an action on the system that is not itself a fault.
    fn acted(&self, _action: &Action) {}
}

/// Discards all progress.
pub struct Quiet;

impl Progress for Quiet {
    fn waiting(&self, _: &str, _: &str, _: Duration, _: Duration) {}
    fn note(&self, _: &str) {}
}

/// Writes progress only to the debug log. This is for internal waits that are not shown to the user.
pub struct Logged;

impl Progress for Logged {
    fn waiting(&self, what: &str, last_seen: &str, _: Duration, _: Duration) {
        tracing::debug!("waiting for {what}: {last_seen}");
    }

    fn note(&self, text: &str) {
        tracing::debug!("{text}");
    }
}

/// An unchanged status is repeated after this time, to show that the wait continues.
const REPEAT_AFTER: Duration = Duration::from_secs(60);

/// One wait: its deadline and its last reported status.
pub struct Waiting<'a> {
    what: String,
    progress: &'a dyn Progress,
    started: Instant,
    deadline: Duration,
    reported: Option<(String, Instant)>,
}

impl<'a> Waiting<'a> {
    pub fn start(what: impl Into<String>, deadline: Duration, progress: &'a dyn Progress) -> Self {
        Self { what: what.into(), progress, started: Instant::now(), deadline, reported: None }
    }

    /// Reports the current status, unless the same one was reported recently.
    pub fn seen(&mut self, last_seen: &str) {
        self.seen_at(last_seen, Instant::now());
    }

    fn seen_at(&mut self, last_seen: &str, now: Instant) {
        let was_just_reported =
            |(reported, at): &(String, Instant)| reported == last_seen && now.duration_since(*at) < REPEAT_AFTER;
        if !self.reported.as_ref().is_some_and(was_just_reported) {
            self.progress.waiting(&self.what, last_seen, now.duration_since(self.started), self.deadline);
            self.reported = Some((last_seen.to_owned(), now));
        }
    }

    /// The moment at which the wait times out.
    pub fn until(&self) -> tokio::time::Instant {
        tokio::time::Instant::from_std(self.started + self.deadline)
    }

    /// The last reported status.
    pub(crate) fn last_seen(&self) -> &str {
        self.reported.as_ref().map_or("nothing yet", |(reported, _)| reported)
    }

    /// Describes the awaited condition, as in `an election`.
    pub(crate) fn what(&self) -> &str {
        &self.what
    }

    /// How long the wait may last.
    pub(crate) fn deadline(&self) -> Duration {
        self.deadline
    }

    /// The timeout message: what was awaited, for how long, and the last status.
    pub fn timeout_message(&self) -> String {
        format!(
            "waited {} for {}; last seen: {}",
            gauntlet_findings::duration::HumanDuration(self.deadline),
            self.what,
            self.last_seen()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Mutex;

    #[derive(Default)]
    struct Heard(Mutex<Vec<(String, u64)>>);

    impl Progress for Heard {
        fn waiting(&self, _: &str, last_seen: &str, waited: Duration, _: Duration) {
            self.0.lock().unwrap().push((last_seen.to_owned(), waited.as_secs()));
        }

        fn note(&self, _: &str) {}
    }

    #[test]
    fn an_unchanged_status_is_reported_once_a_minute() {
        let heard = Heard::default();
        let mut waiting = Waiting::start("the pods", Duration::from_secs(300), &heard);
        let started = waiting.started;
        for (second, seen) in [(0, "a"), (1, "a"), (2, "b"), (61, "b"), (62, "b"), (63, "b"), (122, "b")] {
            waiting.seen_at(seen, started + Duration::from_secs(second));
        }
        let expected = [("a", 0), ("b", 2), ("b", 62), ("b", 122)].map(|(seen, second)| (seen.to_owned(), second));
        assert_eq!(*heard.0.lock().unwrap(), expected);
    }
}
