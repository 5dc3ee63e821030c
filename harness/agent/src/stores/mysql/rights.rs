//! Tests what a set of credentials is allowed to do in MySQL or MariaDB.

use std::net::SocketAddr;

use anyhow::Result;
use async_trait::async_trait;
use gauntlet_model::credentials::Credentials;
use mysql_async::Error;
use mysql_async::prelude::Queryable;

use super::contents::DENIED;
use super::link::Server;
use crate::stores::trial::{ANSWERS_WITHIN, Refusal, Rights, Trial};

/// Tests for write access without changing anything: the table does not exist, and the server checks the privilege
/// first.
const DROP: &str = "DROP TABLE gauntlet_absent";

pub struct CredentialsTrial;

#[async_trait]
impl Trial for CredentialsTrial {
    async fn attempt(&self, server: SocketAddr, credentials: Credentials, _: &[String]) -> Result<Rights, Refusal> {
        let server = Server::new(server.ip().to_string(), server.port(), credentials.clone(), ANSWERS_WITHIN)?;
        let mut connection = server.connect().await.map_err(|error| match error.downcast_ref::<Error>() {
            Some(Error::Server(_)) => Refusal::Credentials(error),
            _ => Refusal::Connection(error),
        })?;
        let writes = match connection.query_drop(DROP).await {
            Err(Error::Server(error)) if !DENIED.contains(&error.code) => Ok(()),
            other => other.map_err(anyhow::Error::new),
        };
        Ok(Rights::new(credentials, writes))
    }
}
