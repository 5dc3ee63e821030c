//! `agent postgres-connections`: measures how many client connections PostgreSQL accepts, by opening them.

use gauntlet_core::checks::findings::OpenConnections;
use std::time::Duration;

use anyhow::{Context, Result};
use gauntlet_core::Finding;
use tokio_postgres::{Client, SimpleQueryMessage};
use tokio_util::sync::CancellationToken;

use crate::lifecycle;
use crate::stores::postgres::link::{self, with_cause};

const CONNECTS_WITHIN: Duration = Duration::from_secs(5);

/// NetworkPolicies admit a new pod a moment after its start.
const REACHED_WITHIN: Duration = Duration::from_secs(20);

/// Counts other clients' connections. Only client backends have both a user and a database.
const OTHERS: &str = "SELECT count(*) FROM pg_stat_activity
    WHERE usesysid IS NOT NULL AND datid IS NOT NULL AND application_name IS DISTINCT FROM 'gauntlet'";

/// Opens connections until `needed` are open, those of others included, or the server refuses one.
/// All are closed again.
///
/// # Errors
/// The environment does not name the server, or not even one connection could be opened and used.
pub async fn open(needed: u32) -> Result<Finding> {
    let settings = link::settings(CONNECTS_WITHIN)?;
    let connect = async || link::connect(&settings).await.map_err(with_cause);
    let first =
        lifecycle::retry_until_reached("PostgreSQL", REACHED_WITHIN, &CancellationToken::new(), connect).await?;
    let others = others(&first).await?;
    let mut own = vec![first];
    loop {
        let open = others + u32::try_from(own.len())?;
        if open >= needed {
            return Ok(OpenConnections { open, needed, refusal: None }.into());
        }
        match link::connect(&settings).await {
            Ok(client) => own.push(client),
            // Other errors, such as timeouts, do not indicate the connection limit.
            Err(error) if error.as_db_error().is_none() => return Err(with_cause(error)),
            Err(error) => {
                let refusal = Some(with_cause(error).to_string());
                return Ok(OpenConnections { open, needed, refusal }.into());
            }
        }
    }
}

async fn others(client: &Client) -> Result<u32> {
    let rows = client.simple_query(OTHERS).await.map_err(with_cause)?;
    let count = rows.iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => row.get(0),
        _ => None,
    });
    count.and_then(|count| count.parse().ok()).context("the server returned no connection count")
}
