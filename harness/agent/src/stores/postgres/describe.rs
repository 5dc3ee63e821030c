//! Identifies the PostgreSQL server that answers at an address, even if the address belongs to a proxy in front of it.

use super::dataset;
use super::link;
use anyhow::{Context, Result};
use serde_json::{Value, json};
use std::time::Duration;

const CONNECTS_WITHIN: Duration = Duration::from_secs(5);

/// Identifies a server by its start time, which every user may read and which has microsecond precision. The system
/// identifier would not work, since replicas share it.
const START_TIME: &str = "SELECT extract(epoch FROM pg_postmaster_start_time())";

pub async fn describe(address: &str) -> Result<Value> {
    let (host, port) = address.rsplit_once(':').context("the address has no port")?;
    let settings = link::settings_at(host.trim_matches(['[', ']']), port.parse()?, CONNECTS_WITHIN)?;
    let client = link::connect(&settings).await?;
    Ok(json!({"server_id": dataset::value(&client, START_TIME).await?}))
}
