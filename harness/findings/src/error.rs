//! Errors outside the system under test, with hints for the user.

use crate::ExitCode;
use crate::finding::Finding;
use std::fmt;

/// The kind of an error, which determines the exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ErrorKind {
    /// Invalid input: a name, a file, a flag, a missing package.
    Input,
    /// An operation of the harness or the cluster failed.
    Harness,
}

/// An error message with its context, and hints that are printed on separate lines.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    pub kind: ErrorKind,
    pub message: String,
    pub hints: Vec<String>,
}

impl Error {
    pub fn input(message: impl Into<String>) -> Self {
        Self { kind: ErrorKind::Input, message: message.into(), hints: vec![] }
    }

    pub fn harness(message: impl Into<String>) -> Self {
        Self { kind: ErrorKind::Harness, message: message.into(), hints: vec![] }
    }

    /// Adds a suggested next step.
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    /// Prefixes the message with the operation that failed.
    pub fn doing(mut self, doing: impl fmt::Display) -> Self {
        self.message = format!("{doing}: {}", self.message);
        self
    }

    pub fn exit_code(&self) -> ExitCode {
        match self.kind {
            ErrorKind::Input => ExitCode::BadInput,
            ErrorKind::Harness => ExitCode::Inconclusive,
        }
    }
}

/// Converts errors of other types to an `Error` that names the operation that failed.
pub trait WithContext<T> {
    /// `doing` describes the operation that failed.
    ///
    /// # Errors
    /// The original error, converted to a harness error.
    fn with_context<D: fmt::Display>(self, doing: impl FnOnce() -> D) -> Result<T, Error>;
}

impl<T, E: fmt::Display> WithContext<T> for Result<T, E> {
    fn with_context<D: fmt::Display>(self, doing: impl FnOnce() -> D) -> Result<T, Error> {
        self.map_err(|error| Error::harness(format!("{}: {error}", doing())))
    }
}

impl From<Error> for Finding {
    fn from(error: Error) -> Self {
        Self::quote(error.message)
    }
}
