//! The operations on a shared record: a record that several workers of a client update, delete and read.

use serde::{Deserialize, Serialize};

/// One operation on a shared record. No value is written twice.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display)]
#[serde(tag = "type", rename_all = "snake_case")]
#[strum(serialize_all = "lowercase")]
pub enum Step {
    #[strum(to_string = "write {value}")]
    Create {
        value: String,
    },
    #[strum(to_string = "overwrite with {value}")]
    Overwrite {
        value: String,
    },
    /// Adds a value to the record's existing values.
    #[strum(to_string = "append {value}")]
    Append {
        value: String,
    },
    /// A conditional write: it takes effect only while the record has the `previous` value.
    #[strum(to_string = "replace {previous} by {value}")]
    Replace {
        previous: String,
        value: String,
    },
    Delete,
    Read,
}

impl Step {
    /// The value that this step writes.
    pub fn value(&self) -> Option<&String> {
        match self {
            Self::Create { value }
            | Self::Overwrite { value }
            | Self::Append { value }
            | Self::Replace { value, .. } => Some(value),
            Self::Delete | Self::Read => None,
        }
    }

    /// Whether the step builds on the record's current values, so that no concurrent update may undo it.
    pub fn is_cumulative(&self) -> bool {
        matches!(self, Self::Append { .. } | Self::Replace { .. })
    }
}
