//! Settings from the environment of the process.

use std::time::Duration;

use anyhow::{Context, Result, bail};

/// A variable of the environment, if it is set and not empty.
pub fn env(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// A variable that must be set.
///
/// # Errors
/// The variable is not set, or is empty.
pub fn required(name: &str) -> Result<String> {
    match env(name) {
        Some(value) => Ok(value),
        None => bail!("{name} is not set (is the Secret or ConfigMap that provides it missing?)"),
    }
}

/// Reads a variable as a number of milliseconds. Returns `default` if the variable is not set.
///
/// # Errors
/// The variable is not a number.
pub fn millis(name: &str, default: u64) -> Result<Duration> {
    let text = env(name);
    let millis = match &text {
        Some(text) => text.parse().with_context(|| format!("{name} is {text:?}, not a number of milliseconds"))?,
        None => default,
    };
    Ok(Duration::from_millis(millis))
}
