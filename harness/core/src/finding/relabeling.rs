//! Why a relabeling of a ServiceMonitor or PodMonitor is invalid.

use serde::{Deserialize, Serialize};

/// Why a relabeling is invalid for Prometheus 2. Actions are in lower case, and fields have the operator's names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum InvalidRelabeling {
    /// Go does not compile the rule's regex.
    Regex {
        regex: String,
        cause: InvalidRegex,
    },
    UnknownAction {
        action: String,
    },
    /// A field that the action needs is missing or invalid.
    NeedsField {
        action: String,
        field: String,
    },
    /// A field is set that the action does not take.
    ForbiddenField {
        action: String,
        field: String,
    },
    /// The action takes only these fields, and another is set.
    OnlyFields {
        action: String,
        fields: Vec<String>,
    },
}

/// Why Go does not compile a regex.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum InvalidRegex {
    /// The count of a repetition is above this maximum.
    RepeatCount { max: u32 },
    /// A repetition operator directly follows another.
    NestedRepetition,
    /// A syntax error, with the parser's message.
    Syntax { message: String },
}
