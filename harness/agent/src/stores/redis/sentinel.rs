//! Asks a Redis Sentinel for the primary that it watches.

use super::link::{RedisSettings, Secret};
use anyhow::{Context, Result, bail};
use gauntlet_model::credentials::Credentials;
use std::collections::HashMap;
use std::time::Duration;

/// What one Sentinel reports about the primary that it watches.
pub struct Watched {
    /// The address of the primary, as `host:port`.
    pub primary: String,
    /// The configuration epoch, which increases with every failover.
    pub epoch: u64,
    pub replicas: u64,
}

/// # Errors
/// The Sentinel does not answer, or does not watch exactly one primary.
pub async fn query(settings: &RedisSettings, sentinel: &str, timeout: Duration) -> Result<Watched> {
    // Sentinels often have no password even if their servers do, and then reject a client that sends one.
    let anonymous = RedisSettings { password: None, ..settings.clone() };
    let client = &settings.credentials.client;
    let guess = || Credentials { tls: client.tls.clone(), ..Credentials::default() };
    // `manager` has the credentials for the Sentinels, if the harness found any.
    let credentials = settings.credentials.manager.clone().unwrap_or_else(guess);
    let mut connection = anonymous.open(sentinel, &credentials, timeout).await?;
    let question = redis::cmd("SENTINEL").arg("MASTERS").to_owned();
    let password = client.password.as_ref().or(settings.password.as_ref().map(|Secret(password)| password));
    let all: Vec<HashMap<String, String>> = match (question.query_async(&mut connection).await, password) {
        (Err(error), Some(password)) if error.code() == Some("NOAUTH") => {
            redis::cmd("AUTH").arg(password).exec_async(&mut connection).await?;
            question.query_async(&mut connection).await?
        }
        (answer, _) => answer?,
    };
    let [watched] = &all[..] else { bail!("it watches {} primaries", all.len()) };
    let text = |name: &str| watched.get(name).with_context(|| format!("it does not report the {name}"));
    Ok(Watched {
        primary: format!("{}:{}", text("ip")?, text("port")?),
        epoch: text("config-epoch")?.parse()?,
        replicas: text("num-slaves")?.parse()?,
    })
}
