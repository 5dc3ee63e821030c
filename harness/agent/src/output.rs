//! Prints to stdout. A closed pipe is an ordinary error, not a panic.

use std::io::Write;

use anyhow::{Context, Result};
use serde::Serialize;

/// Prints a line.
///
/// # Errors
/// Stdout is closed.
pub fn line(text: impl std::fmt::Display) -> Result<()> {
    let mut out = std::io::stdout().lock();
    writeln!(out, "{text}").and_then(|()| out.flush()).context("the answer could not be printed")
}

/// Pretty-prints a JSON document.
///
/// # Errors
/// Stdout is closed.
pub fn json(answer: &impl Serialize) -> Result<()> {
    line(serde_json::to_string_pretty(answer).context("the answer cannot be written as JSON")?)
}
