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

use gauntlet_histories::history::is_wrong_status;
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
    /// Schema 3 with the outcomes `passed` and `failed`. Also schema 4, which has only added to it.
    LateSchema3,
    Current,
}

/// Converts the events of a run with schema 3 or 4, and returns the format that they had.
pub fn from_earlier(events: &mut [Value]) -> Format {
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
        let lines = text.split_inclusive('\n');
        match self {
            Self::EarlySchema3 => lines.map(|line| with_wrong_answer(&early::history_line(line))).collect(),
            Self::LateSchema3 => lines.map(with_wrong_answer).collect(),
            Self::Current => text.into(),
        }
    }
}

/// Before schema 5, only the text of an error told that a request had got a wrong answer.
fn with_wrong_answer(line: &str) -> String {
    const ERROR: &str = r#""error":"status "#;
    let status = line.split_once(ERROR).and_then(|(_, rest)| rest.get(..3)?.parse().ok());
    if status.is_some_and(is_wrong_status) {
        return line.replacen(ERROR, &format!(r#""reply":{{"type":"wrong_answer"}},{ERROR}"#), 1);
    }
    line.to_owned()
}
