//! Reads the log of a running job to tell whether it is working, or only polling for something else.

use std::collections::HashSet;
use std::time::Duration;
use tokio::time::Instant;

/// Words, in lower case, that programs log while they retry a connection.
const WAITING_WORDS: [&str; 8] =
    ["waiting", "retry", "refused", "unavailable", "not ready", "not yet", "no response", "timed out"];

/// A job counts as polling for this long after it has logged a line with one of the [`WAITING_WORDS`].
const POLLS_WITHIN: Duration = Duration::from_secs(20);

/// The log of one job over time.
#[derive(Debug, Default)]
pub(super) struct JobLog {
    /// The lines seen so far, with their timestamps.
    lines: HashSet<String>,
    messages: HashSet<String>,
    /// The last time at which the job showed that it is working, by logging a new message without any of the
    /// [`WAITING_WORDS`].
    pub worked: Option<Instant>,
    last_polled: Option<Instant>,
}

impl JobLog {
    /// Takes note of the log's last lines, each of which begins with a timestamp.
    pub fn read(&mut self, now: Instant, tail: &str) {
        let new = tail.lines().filter(|line| self.lines.insert((*line).to_owned()));
        let new: Vec<String> = new.filter_map(|line| Some(line.split_once(' ')?.1.to_lowercase())).collect();
        if new.iter().any(|message| WAITING_WORDS.iter().any(|word| message.contains(word))) {
            self.last_polled = Some(now);
        } else if new.iter().any(|message| !self.messages.contains(message)) {
            (self.worked, self.last_polled) = (Some(now), None);
        }
        self.messages.extend(new);
    }

    pub fn polls(&self, now: Instant) -> bool {
        self.last_polled.is_some_and(|last_polled| now - last_polled < POLLS_WITHIN)
    }
}
