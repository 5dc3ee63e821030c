//! The error for a YAML node that cannot be deserialized into the expected type.

use super::node::Node;
use gauntlet_findings::problem::Problem;
use gauntlet_findings::suggest;
use serde::de::{Error, Expected, Unexpected};
use std::fmt::Display;

/// A deserialization error. Its position and file are filled in as it propagates to the caller.
#[derive(Debug, thiserror::Error)]
#[error("{}", .0.message)]
pub(super) struct Mismatch(Box<Problem>);

impl Mismatch {
    fn new(message: String, suggestion: Option<String>) -> Self {
        Self(Box::new(Problem { file: String::new(), line: 0, column: 0, message, suggestion }))
    }

    /// An error that says what was expected. It does not quote the actual value, which may be a secret.
    pub fn expected(what: &str) -> Self {
        Self::new(format!("{what} is expected here"), None)
    }

    /// Sets the error's position to this node, unless it already has the position of a more deeply nested node.
    pub fn at(mut self, node: &Node) -> Self {
        if self.0.line == 0 {
            self.0.line = node.line;
            self.0.column = node.column;
        }
        self
    }

    pub fn in_file(mut self, file: &str) -> Box<Problem> {
        self.0.file = file.to_owned();
        self.0
    }
}

impl Error for Mismatch {
    fn custom<T: Display>(message: T) -> Self {
        Self::new(message.to_string(), None)
    }

    fn invalid_type(_: Unexpected<'_>, expected: &dyn Expected) -> Self {
        Self::expected(&expected.to_string())
    }

    fn unknown_field(key: &str, allowed: &'static [&'static str]) -> Self {
        Self::new(format!("unknown key `{key}`"), Some(suggest::allowed(key, allowed)))
    }

    fn unknown_variant(value: &str, allowed: &'static [&'static str]) -> Self {
        Self::new(format!("unknown value `{value}`"), Some(suggest::allowed(value, allowed)))
    }

    fn missing_field(key: &'static str) -> Self {
        Self::new(format!("missing key `{key}`"), None)
    }
}
