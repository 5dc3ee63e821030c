//! Converts what earlier versions have saved to the current format: events, inputs of checks, and client histories.
//! Every reader of a saved run passes through here, so the rest of Gauntlet knows only the current names.
//!
//! - [`early`]: the conversion of early schema 3
//! - [`renames`]: its tables of old and new names
//! - [`command`]: its commands that run a scenario again; [`schedule`]: the files that those commands name

mod command;
mod early;
mod renames;
pub mod schedule;

use serde_json::Value;
use std::borrow::Cow;

/// The oldest `schema` that can be read.
pub const OLDEST_SCHEMA: u32 = 3;

/// The format in which a run was saved. The files of its scenarios have no number of their own, so they have the
/// format of its events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// Schema 3 with the outcomes `held` and `broken`.
    EarlySchema3,
    /// Schema 3 with the outcomes `passed` and `failed`. Schema 4 has only added to it.
    LateSchema3,
    Current,
}

/// Converts the events of a run with schema 3, and returns the format that they had.
pub fn from_schema_3(events: &mut [Value]) -> Format {
    if !events.iter().any(early::is_early) {
        return Format::LateSchema3;
    }
    early::events(events);
    Format::EarlySchema3
}

impl Format {
    /// Converts the input of a check. Returns `None` if today's checks would judge it by another rule than the one for
    /// which it was saved.
    pub fn input(self, input: Value) -> Option<Value> {
        match self {
            Self::EarlySchema3 => early::input(input),
            Self::LateSchema3 | Self::Current => Some(input),
        }
    }

    /// Converts the lines of a client's history.
    pub fn history(self, text: &str) -> Cow<'_, str> {
        match self {
            Self::EarlySchema3 => text.split_inclusive('\n').map(early::history_line).collect::<String>().into(),
            Self::LateSchema3 | Self::Current => text.into(),
        }
    }
}

#[cfg(test)]
mod tests;
