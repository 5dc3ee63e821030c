//! Messages for the user outside of a run's events.

use gauntlet_core::terminal::printable;
use std::fmt::Display;
use std::io::Write as _;

/// Prints a line on standard error, with its control characters escaped.
pub fn notice(line: impl Display) {
    prompt(format_args!("{line}\n"));
}

/// As [`notice`], without ending the line.
pub fn prompt(text: impl Display) {
    // There is no other place to report that standard error is closed.
    let _ = std::io::stderr().write_all(printable(&text.to_string()).as_bytes());
}
