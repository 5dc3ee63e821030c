//! Errors of the API server, and those that a kubelet returns to it.

use crate::resource::GroupResource;

pub type Result<T, E = Status> = std::result::Result<T, E>;

/// A failed request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Status {
    /// The HTTP status code.
    pub code: u16,
    pub message: String,
}

impl Status {
    pub fn new(code: u16, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }

    pub fn not_found(resource: &GroupResource, name: &str) -> Self {
        Self::new(404, format!("{resource} \"{name}\" not found"))
    }

    pub fn bad_request(message: impl Into<String>) -> Self {
        Self::new(400, message)
    }

    pub fn internal(message: impl std::fmt::Display) -> Self {
        Self::new(500, message.to_string())
    }

    pub fn is_not_found(&self) -> bool {
        self.code == 404
    }

    /// The object exists already, or has changed since it was read.
    pub fn is_conflict(&self) -> bool {
        self.code == 409
    }
}
