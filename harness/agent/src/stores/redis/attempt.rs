//! The result of a command that was sent to one node.

use redis::{ErrorKind, RedisError, ServerErrorKind};

use crate::client::recorder::Completion;
use crate::client::wrong_answer::is_wrong_answer;

/// Maximum number of redirects per operation.
pub const REDIRECTS: u32 = 3;

pub enum Attempt {
    Done(Completion),
    /// The node redirected the command to this address, which owns the key.
    Moved(String),
}

/// Classifies the error of a command as a redirect, a definite failure or an unknown outcome.
pub fn refused(error: &RedisError) -> Attempt {
    match (error.kind(), error.redirect_node()) {
        (ErrorKind::Server(ServerErrorKind::Moved), Some((node, _))) => Attempt::Moved(node.to_owned()),
        // The server rejected the command.
        (ErrorKind::Server(_) | ErrorKind::Extension, _) => {
            Attempt::Done(Completion::failed(error.to_string()).wrong_if(is_wrong_answer(error)))
        }
        _ => Attempt::Done(Completion::unknown(error.to_string())),
    }
}
