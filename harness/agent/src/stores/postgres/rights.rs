//! Tests what a set of credentials is allowed to do in PostgreSQL. This also works on a standby.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use async_trait::async_trait;
use gauntlet_model::credentials::Credentials;
use tokio_postgres::Config;
use tokio_postgres::error::SqlState;

use super::dataset::rows;
use super::link::{connect_with, with_cause, with_credentials};
use super::tls::Rustls;
use crate::stores::trial::{ANSWERS_WITHIN, Refusal, Rights, Trial};

const MAY_CREATE: &str = "SELECT 1 WHERE has_schema_privilege(current_schema(), 'CREATE')";

pub struct CredentialsTrial;

#[async_trait]
impl Trial for CredentialsTrial {
    async fn attempt(&self, server: SocketAddr, credentials: Credentials, _: &[String]) -> Result<Rights, Refusal> {
        let mut config = Config::new();
        config.host(server.ip().to_string()).port(server.port()).connect_timeout(ANSWERS_WITHIN);
        let client = connect_with(&with_credentials(config, &credentials), Rustls(Some(credentials.clone())))
            .await
            .map_err(refusal)?;
        let writes = rows(&client, MAY_CREATE).await?.pop().map(drop).context("the user may not create a table");
        Ok(Rights::new(credentials, writes))
    }
}

fn refusal(error: tokio_postgres::Error) -> Refusal {
    let is_answer = error.code().is_some_and(|code| *code != SqlState::CANNOT_CONNECT_NOW);
    let error = with_cause(error);
    // If the server asks for a password and there is none, the client library fails without an error code.
    let lacks_password = error.to_string().contains("password missing");
    if is_answer || lacks_password { Refusal::Credentials(error) } else { Refusal::Connection(error) }
}
