//! Connects to the server that `MYSQL_HOST`, `MYSQL_TCP_PORT`, `MYSQL_USER`, `MYSQL_PWD` and `MYSQL_DATABASE` name.

use std::time::Duration;

use anyhow::{Context, Result};
use mysql_async::{Conn, Opts, OptsBuilder};
use tokio::time::timeout;

use crate::settings::{env, required};

pub struct Server {
    options: Opts,
    connects_within: Duration,
}

impl Server {
    /// # Errors
    /// A variable other than the password is not set, or the port is invalid.
    pub fn from_env(connects_within: Duration) -> Result<Self> {
        let port = required("MYSQL_TCP_PORT")?;
        let options = OptsBuilder::default()
            .ip_or_hostname(required("MYSQL_HOST")?)
            .tcp_port(port.parse().with_context(|| format!("MYSQL_TCP_PORT is {port:?}, which is not a port"))?)
            .user(Some(required("MYSQL_USER")?))
            .pass(env("MYSQL_PWD"))
            .db_name(Some(required("MYSQL_DATABASE")?))
            .prefer_socket(false)
            // A server may be configured otherwise, and would then acknowledge statements that are never committed.
            .init(vec!["SET autocommit = 1"]);
        Ok(Self { options: options.into(), connects_within })
    }

    /// # Errors
    /// The server cannot be reached in time, or refuses.
    pub async fn connect(&self) -> Result<Conn> {
        Ok(timeout(self.connects_within, Conn::new(self.options.clone()))
            .await
            .context("the server does not answer")??)
    }
}
