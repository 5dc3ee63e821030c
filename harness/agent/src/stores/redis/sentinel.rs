//! Asks a Redis Sentinel for the primary that it watches.

use super::link::{RedisSettings, Secret};
use anyhow::{Context, Result, bail};
use std::collections::HashMap;

/// One Sentinel's view.
pub struct Watched {
    /// `host:port`
    pub primary: String,
    /// Every failover raises it.
    pub epoch: u64,
    pub replicas: u64,
    pub down_after_ms: u64,
}

/// # Errors
/// It does not answer, or does not watch exactly one primary.
pub async fn query(settings: &RedisSettings, sentinel: &str) -> Result<Watched> {
    // Sentinels often have no password when their servers have one, and then refuse any.
    let anonymous = RedisSettings { password: None, ..settings.clone() };
    let mut connection = anonymous.client(anonymous.node(sentinel)?)?.get_multiplexed_async_connection().await?;
    let question = redis::cmd("SENTINEL").arg("MASTERS").to_owned();
    let password = settings.sentinel_password.as_ref().or(settings.password.as_ref());
    let all: Vec<HashMap<String, String>> = match (question.query_async(&mut connection).await, password) {
        (Err(error), Some(Secret(password))) if error.code() == Some("NOAUTH") => {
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
        down_after_ms: text("down-after-milliseconds")?.parse()?,
    })
}
