//! The inventory of a MySQL or MariaDB server: the tables and sequences of each database.

use anyhow::{Context, Result};
use gauntlet_recording::inventory::row_sample::{RowSample, SAMPLED_ROWS};
use gauntlet_recording::inventory::{Inventory, Item, Kind, Retention};
use mysql_async::Conn;
use mysql_async::prelude::Queryable;

use super::contents::DATABASES;
use super::dataset::{connect, quoted};
use crate::stores::InventoryArgs;

/// The rows of a table with more bytes than this are estimated rather than counted.
const MAX_COUNTED_BYTES: u64 = 1 << 30;

const TABLES: &str = "SELECT table_name, table_type, coalesce(engine = 'MEMORY', 0),
    coalesce(data_length, 0), coalesce(table_rows, 0) FROM information_schema.tables
    WHERE table_schema = DATABASE() AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE')
    AND left(table_name, 9) <> 'gauntlet_' ORDER BY table_name";

/// Selects the columns that a sample of rows may include. A dump rounds `FLOAT` values and omits virtual columns, so
/// both are left out.
const COLUMNS: &str = "SELECT column_name, column_key = 'PRI' FROM information_schema.columns
    WHERE table_schema = DATABASE() AND table_name = ? AND data_type <> 'float' AND extra NOT LIKE '%VIRTUAL%'
    ORDER BY ordinal_position";

pub async fn read(args: InventoryArgs) -> Result<Inventory> {
    let mut connection = connect().await?;
    // A count must not wait for the application's locks.
    connection.query_drop("SET SESSION lock_wait_timeout = 1").await?;
    let databases: Vec<String> = connection.query(DATABASES).await?;
    let mut inventory = Inventory::default();
    for name in databases {
        let items = items(&mut connection, &name, args).await;
        inventory.items.extend(items.with_context(|| format!("the database {name} cannot be read"))?);
    }
    Ok(inventory)
}

/// Lists the inventory items of one database. If a table is large, locked or not readable for this user, its size is
/// the server's estimate.
async fn items(connection: &mut Conn, database: &str, args: InventoryArgs) -> Result<Vec<Item>> {
    connection.query_drop(format!("USE {}", quoted(database))).await?;
    let tables: Vec<(String, String, bool, u64, u64)> = connection.query(TABLES).await?;
    let mut items = vec![Item::new(Kind::Database, "", database, tables.len() as u64)];
    for (name, table_type, is_in_memory, bytes, estimate) in tables {
        for (kind, name, query) in size_queries(&name, &table_type) {
            let exact: Option<u64> =
                if bytes <= MAX_COUNTED_BYTES { connection.query_first(query).await.ok().flatten() } else { None };
            let is_sampled = args.samples && table_type == "BASE TABLE" && exact.is_some();
            items.push(Item {
                sample: if is_sampled { sample(connection, &name).await? } else { RowSample::default() },
                is_estimate: exact.is_none(),
                retention: if is_in_memory { Retention::Cache } else { Retention::Permanent },
                ..Item::new(kind, database, &name, exact.unwrap_or(estimate))
            });
        }
    }
    Ok(items)
}

/// Returns the inventory items to create for a table, each as its kind, its name and the query that measures its size.
fn size_queries(name: &str, table_type: &str) -> Vec<(Kind, String, String)> {
    let table = quoted(name);
    let rows = (Kind::Table, name.to_owned(), format!("SELECT count(*) FROM {table}"));
    match table_type {
        "SEQUENCE" => {
            vec![(Kind::Sequence, name.to_owned(), format!("SELECT abs(next_not_cached_value) FROM {table}"))]
        }
        // A dump leaves out earlier versions of rows unless an option includes them, so count them as a separate item.
        "SYSTEM VERSIONED" => {
            let versions = format!("SELECT count(*) FROM {table} FOR SYSTEM_TIME ALL");
            vec![rows, (Kind::Table, format!("{name} (with history)"), versions)]
        }
        _ => vec![rows],
    }
}

/// Samples a table's rows. The sample is empty if the table is locked, and then only its size is compared.
async fn sample(connection: &mut Conn, table: &str) -> Result<RowSample> {
    let mut columns: Vec<(String, bool)> = connection.exec(COLUMNS, (table,)).await?;
    if columns.iter().any(|(_, is_primary_key)| *is_primary_key) {
        columns.retain(|(_, is_primary_key)| *is_primary_key);
    }
    let values: Vec<String> = columns.iter().map(|(name, _)| format!("cast({} AS binary)", quoted(name))).collect();
    let select = format!("SELECT DISTINCT crc32(concat_ws('|', {})) FROM {}", values.join(", "), quoted(table));
    let hashes: Vec<i64> =
        connection.query(format!("{select} ORDER BY 1 LIMIT {SAMPLED_ROWS}")).await.unwrap_or_default();
    Ok(RowSample(hashes.into_iter().collect()))
}
