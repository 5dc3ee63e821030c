//! Prints messages for the user that are not events of a run, such as the progress of a download.

use gauntlet_findings::terminal::printable;
use std::fmt::Display;
use std::io::Write as _;

/// Prints a line on standard error, with its control characters escaped.
pub fn notice(line: impl Display) {
    prompt(format_args!("{line}\n"));
}

/// As [`notice`], without ending the line.
pub fn prompt(text: impl Display) {
    // Ignore a write error, since there is nowhere left to report it.
    let _ = std::io::stderr().write_all(printable(&text.to_string()).as_bytes());
}
