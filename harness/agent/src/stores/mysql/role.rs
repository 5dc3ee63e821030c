//! Finds out whether a server is a replica, which server it replicates, and whether it belongs to a multi-primary
//! cluster.

use std::time::Duration;

use anyhow::{Context, Result};
use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error, Row};
use serde_json::{Value, json};

use super::link::Server;

const CONNECTS_WITHIN: Duration = Duration::from_secs(5);

/// Returns a row if the server is set up for Galera, group replication or NDB, whose members all accept writes.
const CLUSTERING: &str = "SHOW GLOBAL VARIABLES WHERE Value <> '' \
    AND Variable_name IN ('wsrep_cluster_address', 'group_replication_group_name', 'ndb_connectstring')";

pub async fn describe(address: &str) -> Result<Value> {
    let (host, port) = address.rsplit_once(':').context("the address has no port")?;
    let server = Server::from_env(CONNECTS_WITHIN)?.at(host.trim_matches(['[', ']']), port.parse()?);
    let mut connection = server.connect().await?;
    let read_only: Option<String> = connection.query_first("SELECT CONCAT(@@read_only)").await?;
    let server_id: Option<String> = connection.query_first("SELECT CONCAT(@@hostname, ':', @@port)").await?;
    let clustering: Vec<Row> = connection.query(CLUSTERING).await?;
    let sources = sources(&mut connection).await?;
    let peers_are_complete = sources.is_some() && clustering.is_empty();
    let sources = sources.unwrap_or_default();
    let is_replica = !sources.is_empty() || !matches!(read_only.as_deref(), Some("0" | "OFF"));
    Ok(json!({"server_id": server_id, "is_replica": is_replica, "peers": sources, "tells_links": peers_are_complete}))
}

/// The hosts that the server replicates from; `None` if the user may not see them. The statement and column names
/// differ between releases.
async fn sources(connection: &mut Conn) -> Result<Option<Vec<String>>> {
    let host = |row: &Row| {
        ["Source_Host", "Master_Host"].into_iter().find_map(|column| row.get_opt::<String, _>(column)?.ok())
    };
    for statement in ["SHOW REPLICA STATUS", "SHOW SLAVE STATUS"] {
        match connection.query::<Row, _>(statement).await {
            Err(Error::Server(_)) => {}
            rows => return Ok(Some(rows?.iter().filter_map(host).collect())),
        }
    }
    Ok(None)
}
