//! Recognizes errors that no delay explains: a server has answered, and the answer refuses the request for what it is.
//! A history marks them with [`Reply::WrongAnswer`](gauntlet_histories::history::Reply::WrongAnswer).

use std::error::Error;
use std::io;

use async_nats::{ConnectError, ConnectErrorKind};
use gauntlet_histories::history::is_wrong_status;

/// The codes with which Redis refuses a login, a command or a key, or has no room for a write.
const REDIS_CODES: [&str; 6] = ["WRONGPASS", "NOAUTH", "NOPERM", "WRONGTYPE", "OOM", "MISCONF"];

/// The beginnings of the SQLSTATEs for an unsupported feature, a refused login, an unknown database or schema, a
/// statement that is invalid or not allowed, and a full disk. PostgreSQL and MySQL share them, except for the last.
const SQL_STATES: [&str; 6] = ["0A", "28", "3D", "3F", "42", "53100"];

/// MySQL reports its limits on connections in class 42 too, and a slow server reaches them.
const MYSQL_LIMITS: [u16; 2] = [1203, 1226];

/// A wrong answer that the client has found itself, such as a page in place of an event stream.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct WrongAnswer(pub String);

/// The error for an HTTP status that the client did not want.
pub fn unwanted_status(status: u16, message: String) -> anyhow::Error {
    if is_wrong_status(status) { WrongAnswer(message).into() } else { anyhow::anyhow!(message) }
}

/// Whether the error, or one of its causes, is a wrong answer.
pub fn is_wrong_answer(error: &(dyn Error + 'static)) -> bool {
    anyhow::Chain::new(error).any(is_wrong)
}

fn is_wrong(cause: &(dyn Error + 'static)) -> bool {
    let is_wrong_state = |state: &str| SQL_STATES.iter().any(|start| state.starts_with(start));
    if let Some(error) = cause.downcast_ref::<redis::RedisError>() {
        return error.kind() == redis::ErrorKind::AuthenticationFailed
            || error.code().is_some_and(|code| REDIS_CODES.contains(&code));
    }
    if let Some(error) = cause.downcast_ref::<tokio_postgres::error::DbError>() {
        return is_wrong_state(error.code().code());
    }
    if let Some(error) = cause.downcast_ref::<mysql_async::ServerError>() {
        return is_wrong_state(&error.state) && !MYSQL_LIMITS.contains(&error.code);
    }
    if let Some(error) = cause.downcast_ref::<ConnectError>() {
        return error.kind() == ConnectErrorKind::AuthorizationViolation;
    }
    // The source of an I/O error skips the error that it wraps.
    if let Some(wrapped) = cause.downcast_ref::<io::Error>().and_then(io::Error::get_ref) {
        return is_wrong(wrapped);
    }
    cause.is::<WrongAnswer>() || matches!(cause.downcast_ref(), Some(rustls::Error::InvalidCertificate(_)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_of_the_request_is_wrong_and_a_server_that_is_not_ready_is_not() {
        let redis = |reply: &str| {
            let value = redis::parse_redis_value(format!("-{reply}\r\n").as_bytes()).unwrap();
            anyhow::Error::from(value.extract_error().unwrap_err())
        };
        let mysql = |code, state: &str| {
            let error = mysql_async::ServerError { code, state: state.to_owned(), message: String::new() };
            anyhow::Error::from(mysql_async::Error::Server(error))
        };
        for (error, expected) in [
            (redis("WRONGPASS invalid username-password pair"), true),
            (redis("NOPERM this user has no permissions"), true),
            (redis("OOM command not allowed"), true),
            (redis("LOADING the dataset"), false),
            (redis("CLUSTERDOWN the cluster is down"), false),
            (redis("READONLY a replica"), false),
            (mysql(1045, "28000"), true),
            (mysql(1142, "42000"), true),
            (mysql(1226, "42000"), false),
            (mysql(1213, "40001"), false),
            (ConnectError::new(ConnectErrorKind::AuthorizationViolation).into(), true),
            (ConnectError::new(ConnectErrorKind::TimedOut).into(), false),
            (unwanted_status(404, String::new()), true),
            (unwanted_status(503, String::new()), false),
            (io::Error::from(io::ErrorKind::ConnectionReset).into(), false),
            (anyhow::anyhow!("status 404 WRONGPASS"), false),
        ] {
            let error = error.context("cannot connect");
            assert_eq!(is_wrong_answer(error.as_ref()), expected, "{error:#}");
        }
    }
}
