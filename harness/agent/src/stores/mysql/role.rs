//! Whether a server is a replica, and of which other.

use std::time::Duration;

use anyhow::{Context, Result};
use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error, Row};
use serde_json::{Value, json};

use super::link::Server;

const CONNECTS_WITHIN: Duration = Duration::from_secs(5);

pub async fn describe(address: &str) -> Result<Value> {
    let (host, port) = address.rsplit_once(':').context("the address has no port")?;
    let server = Server::from_env(CONNECTS_WITHIN)?.at(host.trim_matches(['[', ']']), port.parse()?);
    let mut connection = server.connect().await?;
    let read_only: Option<String> = connection.query_first("SELECT CONCAT(@@read_only)").await?;
    let sources = sources(&mut connection).await?;
    let is_replica = !sources.is_empty() || !matches!(read_only.as_deref(), Some("0" | "OFF"));
    Ok(json!({"is_replica": is_replica, "peers": sources}))
}

/// The hosts that it replicates from, as far as the user may see them. Releases differ in their words.
async fn sources(connection: &mut Conn) -> Result<Vec<String>> {
    let host = |row: &Row| ["Source_Host", "Master_Host"].into_iter().find_map(|it| row.get_opt::<String, _>(it)?.ok());
    for statement in ["SHOW REPLICA STATUS", "SHOW SLAVE STATUS"] {
        match connection.query::<Row, _>(statement).await {
            Err(Error::Server(_)) => {}
            rows => return Ok(rows?.iter().filter_map(host).collect()),
        }
    }
    Ok(vec![])
}
