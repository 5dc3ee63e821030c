//! What workers do to a record that they share.

use serde::{Deserialize, Serialize};
use std::fmt;

/// One operation on a shared record. No value is written twice.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Step {
    Create {
        value: String,
    },
    Overwrite {
        value: String,
    },
    /// Adds a value to those that the record has.
    Append {
        value: String,
    },
    /// A conditional write: it takes effect only while the record has the `previous` value.
    Replace {
        previous: String,
        value: String,
    },
    Delete,
    Read,
}

impl Step {
    /// The value that it writes.
    pub fn value(&self) -> Option<&String> {
        match self {
            Self::Create { value }
            | Self::Overwrite { value }
            | Self::Append { value }
            | Self::Replace { value, .. } => Some(value),
            Self::Delete | Self::Read => None,
        }
    }

    /// Whether it builds on what the record has, so that no concurrent update may undo it.
    pub fn is_cumulative(&self) -> bool {
        matches!(self, Self::Append { .. } | Self::Replace { .. })
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Create { value } => write!(f, "write {value}"),
            Self::Overwrite { value } => write!(f, "overwrite with {value}"),
            Self::Append { value } => write!(f, "append {value}"),
            Self::Replace { previous, value } => write!(f, "replace {previous} by {value}"),
            Self::Delete => f.write_str("delete"),
            Self::Read => f.write_str("read"),
        }
    }
}
