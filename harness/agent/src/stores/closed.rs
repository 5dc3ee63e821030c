//! Distinguishes a connection that was refused or closed without an answer from a server that answers with an error.

use anyhow::Result;
use async_nats::{ConnectError, ConnectErrorKind};
use serde_json::{Value, json};
use std::error::Error;
use std::io::{self, ErrorKind};

const CLOSING: [ErrorKind; 5] = [
    ErrorKind::BrokenPipe,
    ErrorKind::ConnectionAborted,
    ErrorKind::ConnectionRefused,
    ErrorKind::ConnectionReset,
    ErrorKind::UnexpectedEof,
];

/// Passes on the result of `agent store PROTOCOL describe`, but turns a connection that was refused or closed without
/// an answer into the output `{"closed": ERROR}`.
pub(super) fn or_closed(described: Result<Value>) -> Result<Value> {
    match described {
        Err(error) if error.chain().any(is_closed) => Ok(json!({"closed": format!("{error:#}")})),
        other => other,
    }
}

fn is_closed(cause: &(dyn Error + 'static)) -> bool {
    cause.downcast_ref::<io::Error>().is_some_and(|error| CLOSING.contains(&error.kind()))
        || cause.downcast_ref::<redis::RedisError>().is_some_and(redis::RedisError::is_connection_dropped)
        || cause.downcast_ref::<tokio_postgres::Error>().is_some_and(tokio_postgres::Error::is_closed)
        || matches!(cause.downcast_ref::<mysql_async::DriverError>(), Some(mysql_async::DriverError::ConnectionClosed))
        || cause.downcast_ref::<hyper::Error>().is_some_and(hyper::Error::is_incomplete_message)
        || cause.downcast_ref::<ConnectError>().is_some_and(lacks_greeting)
}

/// Whether the connection ended before the NATS server sent its greeting. The client library reports this as an I/O
/// error whose source is not an `io::Error`.
fn lacks_greeting(error: &ConnectError) -> bool {
    error.kind() == ConnectErrorKind::Io && error.source().is_some_and(|source| !source.is::<io::Error>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_type_of_an_error_says_that_a_connection_was_closed_and_its_words_do_not() {
        let broken = || io::Error::from(ErrorKind::BrokenPipe);
        for (error, expected) in [
            (anyhow::Error::from(broken()), true),
            (redis::RedisError::from(broken()).into(), true),
            (mysql_async::Error::from(broken()).into(), true),
            (mysql_async::Error::Driver(mysql_async::DriverError::ConnectionClosed).into(), true),
            (ConnectError::with_source(ConnectErrorKind::Io, "expected INFO, got nothing").into(), true),
            (ConnectError::from(io::Error::from(ErrorKind::InvalidData)).into(), false),
            (ConnectError::new(ConnectErrorKind::AuthorizationViolation).into(), false),
            (io::Error::from(ErrorKind::TimedOut).into(), false),
            (anyhow::anyhow!("FATAL: connection refused for this user"), false),
        ] {
            let text = error.to_string();
            assert_eq!(or_closed(Err(error.context("cannot connect"))).is_ok(), expected, "{text}");
        }
    }
}
