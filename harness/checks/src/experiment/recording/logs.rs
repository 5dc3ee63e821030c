//! What containers have logged. The text is not redacted.

use std::collections::VecDeque;

/// The lines that are kept of one container. Older ones are dropped.
const KEPT_LINES: usize = 5000;
/// The characters that are kept of one line.
const KEPT_CHARACTERS: usize = 1000;

/// The log of one container of a pod, across its restarts.
#[derive(Debug, Default)]
pub struct Log {
    /// Each line with the time at which it was written, in microseconds since 1970.
    pub lines: VecDeque<(u64, String)>,
}

impl Log {
    /// Adds the lines of a sample that are newer than all known ones.
    pub fn add<'a>(&mut self, sample: impl IntoIterator<Item = (u64, &'a str)>) {
        let known_us = self.lines.back().map(|(at_us, _)| *at_us);
        for (at_us, line) in sample.into_iter().filter(|(at_us, _)| Some(*at_us) > known_us) {
            self.lines.push_back((at_us, line.chars().take(KEPT_CHARACTERS).collect()));
        }
        self.lines.drain(..self.lines.len().saturating_sub(KEPT_LINES));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_samples_give_each_line_once() {
        let mut log = Log::default();
        log.add([(1, "a"), (2, "b"), (2, "c")]);
        log.add([(2, "b"), (2, "c"), (3, "d")]);
        assert_eq!(log.lines.iter().map(|(_, line)| line.as_str()).collect::<String>(), "abcd");
    }

    #[test]
    fn a_log_keeps_its_latest_lines_and_their_beginnings() {
        let mut log = Log::default();
        let long = "ä".repeat(2 * KEPT_CHARACTERS);
        log.add((0..=KEPT_LINES as u64).map(|at_us| (at_us, long.as_str())));
        assert_eq!(log.lines.len(), KEPT_LINES);
        assert_eq!(log.lines[0], (1, "ä".repeat(KEPT_CHARACTERS)));
    }
}
