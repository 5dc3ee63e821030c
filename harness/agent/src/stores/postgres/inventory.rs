//! The inventory of a PostgreSQL server: the tables, sequences and large objects of each database.

use anyhow::{Context, Result};
use gauntlet_recording::inventory::row_sample::{RowSample, SAMPLED_ROWS};
use gauntlet_recording::inventory::{Inventory, Item, Kind, Retention};
use tokio_postgres::{Client, SimpleQueryRow};

use super::contents::databases;
use super::dataset::{rows, value};
use crate::stores::InventoryArgs;

/// If a table has more than this many pages of 8 KiB, its rows are estimated rather than counted.
const MAX_COUNTED_PAGES: u64 = 128 * 1024;

/// Timeouts that keep a count from waiting for the application's locks. They apply to only one query, since a
/// connection pooler may hand the session to the application next.
const LIMITS: &str = "SET LOCAL lock_timeout = '1s'; SET LOCAL statement_timeout = '10s'";

/// Fixes the output formats, so that a row has the same text, and so the same hash, on every server.
const FORMATS: &str = "SET LOCAL datestyle = ISO; SET LOCAL intervalstyle = postgres; SET LOCAL timezone = 'UTC'; \
    SET LOCAL bytea_output = hex; SET LOCAL extra_float_digits = 1";

/// Returns the preloaded libraries. The result is empty for an unprivileged user, who may not see this setting.
const LIBRARIES: &str = "SELECT coalesce(max(setting), '') FROM pg_settings WHERE name = 'shared_preload_libraries'";

const COPIES: &str = "SELECT count(*) + 1 FROM pg_stat_replication";

pub async fn read(args: InventoryArgs) -> Result<Inventory> {
    let mut inventory = Inventory::default();
    for (name, client) in databases().await? {
        let items = items(&client, &name, args).await.with_context(|| format!("the database {name} cannot be read"))?;
        inventory.items.extend(items);
        let libraries = value(&client, LIBRARIES).await?;
        let libraries = libraries.split(',').map(str::trim).filter(|library| !library.is_empty());
        inventory.extensions = libraries.map(str::to_owned).collect();
    }
    Ok(inventory)
}

async fn items(client: &Client, database: &str, args: InventoryArgs) -> Result<Vec<Item>> {
    let mut items = Vec::new();
    for row in rows(client, include_str!("inventory.sql")).await? {
        items.push(relation(client, database, &row, args).await?);
    }
    let tables = items.iter().filter(|item| item.kind == Kind::Table).count();
    items.push(Item::new(Kind::Database, "", database, tables as u64));
    let large_objects = value(client, "SELECT count(*) FROM pg_largeobject_metadata").await?.parse()?;
    if large_objects > 0 {
        items.push(Item::new(Kind::LargeObjects, database, "large objects", large_objects));
    }
    let copies = Some(value(client, COPIES).await?.parse()?);
    Ok(items.into_iter().map(|item| Item { copies, ..item }).collect())
}

/// Builds the inventory item of a relation. If the relation is large, locked or not readable for this user, its size is
/// the planner's estimate.
async fn relation(client: &Client, database: &str, row: &SimpleQueryRow, args: InventoryArgs) -> Result<Item> {
    let column = |number: usize| row.get(number).context("a column is missing from the result");
    let kind = if column(0)? == "t" { Kind::Sequence } else { Kind::Table };
    let identifier = column(2)?;
    let query = match kind {
        Kind::Sequence => format!("SELECT CASE WHEN is_called THEN abs(last_value) ELSE 0 END FROM {identifier}"),
        _ => format!("SELECT count(*) FROM ONLY {identifier}"),
    };
    let is_small = column(4)?.parse::<u64>()? <= MAX_COUNTED_PAGES;
    let exact = if is_small { value(client, &format!("{LIMITS}; {query}")).await.ok() } else { None };
    let estimate = if kind == Kind::Table { column(5)? } else { "0" };
    let is_sampled = args.samples && kind == Kind::Table && exact.is_some();
    Ok(Item {
        sample: if is_sampled { sample(client, identifier, row.get(7)).await } else { RowSample::default() },
        is_estimate: exact.is_none(),
        retention: if column(3)? == "t" { Retention::Cache } else { Retention::Permanent },
        deleted: column(6)?.parse()?,
        ..Item::new(kind, database, column(1)?, exact.as_deref().unwrap_or(estimate).parse()?)
    })
}

/// Samples a table's rows. The sample is empty if the table is locked or the query times out, and then only its size is
/// compared.
async fn sample(client: &Client, identifier: &str, primary_key: Option<&str>) -> RowSample {
    let columns = primary_key.unwrap_or("sampled.*");
    let select = format!("SELECT DISTINCT hashtext(ROW({columns})::text) FROM ONLY {identifier} sampled");
    let hashes = rows(client, &format!("{LIMITS}; {FORMATS}; {select} ORDER BY 1 LIMIT {SAMPLED_ROWS}")).await;
    RowSample(hashes.iter().flatten().filter_map(|row| row.get(0)?.parse().ok()).collect())
}
