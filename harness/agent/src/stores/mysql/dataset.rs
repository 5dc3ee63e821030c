//! The test dataset for MySQL: rows of many types in tables with keys and references, and their digests.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result};
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::dataset::tables::{Contents, OWN, Relation, TablesDump};
use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Row, Value};
use tokio_util::sync::CancellationToken;

use super::link::Server;
use crate::dataset::bytes::digest;
use crate::{lifecycle, output};

const CONNECTS_WITHIN: Duration = Duration::from_secs(5);

/// How long to retry the first connection. NetworkPolicies may not allow a new pod's traffic yet, and a restored server
/// needs time to start.
const REACHED_WITHIN: Duration = Duration::from_secs(30);

/// Rows of each table.
const ROWS: u32 = 200;

/// Opens a session with a fixed character set and time zone, whatever the server's settings are. Foreign key checks are
/// off, so that tables can be dropped in any order.
pub async fn connect() -> Result<Conn> {
    let server = Server::from_env(CONNECTS_WITHIN)?;
    let mut connection =
        lifecycle::retry_until_reached("MySQL", REACHED_WITHIN, &CancellationToken::new(), || server.connect()).await?;
    connection.query_drop("SET NAMES utf8mb4, time_zone = '+00:00', foreign_key_checks = 0").await?;
    Ok(connection)
}

/// A table or a view.
pub struct TableEntry {
    pub name: String,
    pub is_view: bool,
}

/// The tables and views of the database.
pub async fn tables(connection: &mut Conn) -> Result<Vec<TableEntry>> {
    let select =
        "SELECT table_name, table_type = 'VIEW' FROM information_schema.tables WHERE table_schema = DATABASE()";
    let rows: Vec<(String, bool)> = connection.query(select).await?;
    Ok(rows.into_iter().map(|(name, is_view)| TableEntry { name, is_view }).collect())
}

pub fn quoted(name: &str) -> String {
    format!("`{}`", name.replace('`', "``"))
}

async fn drop_all(connection: &mut Conn, prefix: &str) -> Result<()> {
    for TableEntry { name, is_view } in
        tables(connection).await?.into_iter().filter(|table| table.name.starts_with(prefix))
    {
        let drop = format!("DROP {} IF EXISTS {}", if is_view { "VIEW" } else { "TABLE" }, quoted(&name));
        connection.query_drop(drop).await.with_context(|| format!("{name} cannot be dropped"))?;
    }
    Ok(())
}

/// Writes the dataset, replacing the previous version. `cycle` is the number of the new version, and determines its
/// values.
pub async fn fill(cycle: u32) -> Result<()> {
    fill_database(&mut connect().await?, cycle).await
}

/// As [`fill`], in the connection's current database.
pub async fn fill_database(connection: &mut Conn, cycle: u32) -> Result<()> {
    drop_all(connection, OWN).await?;
    for statement in statements(cycle) {
        connection.query_drop(statement).await.context("the test dataset cannot be written")?;
    }
    Ok(())
}

/// The statements that write the dataset. It contains values that dumps often corrupt: quotes, four-byte characters,
/// binary data, fractional seconds and NULL.
fn statements(cycle: u32) -> [String; 5] {
    let rows = |row: &dyn Fn(u32) -> String| (1..=ROWS).map(row).collect::<Vec<String>>().join(", ");
    let owners = rows(&|n| format!("({n}, '''\"\u{1f9e4}\t{n}', FROM_UNIXTIME({cycle} * 3600 + {n}.000001))"));
    let things = rows(&|n| format!("({n}, UNHEX(SHA2('{cycle}:{n}', 256)), NULLIF({n} % 7, 0) / 8)"));
    [
        format!("CREATE TABLE {OWN}_of_cycle_{cycle} (id int PRIMARY KEY)"),
        format!(
            "CREATE TABLE {OWN}_owners (id int PRIMARY KEY, name varchar(50) UNIQUE, seen timestamp(6) NULL) \
             CHARSET utf8mb4"
        ),
        format!(
            "CREATE TABLE {OWN}_things (id bigint AUTO_INCREMENT PRIMARY KEY, owner int NOT NULL, bytes varbinary(32),
                price decimal(12, 4), FOREIGN KEY (owner) REFERENCES {OWN}_owners (id))"
        ),
        format!("INSERT INTO {OWN}_owners VALUES {owners}"),
        format!("INSERT INTO {OWN}_things (owner, bytes, price) VALUES {things}"),
    ]
}

/// Prints the digests of the dataset's tables.
pub async fn dump() -> Result<()> {
    let mut connection = connect().await?;
    let schema: String = connection.query_first("SELECT DATABASE()").await?.context("no database is selected")?;
    connection.query_drop("START TRANSACTION WITH CONSISTENT SNAPSHOT").await?;
    let mut relations = BTreeMap::new();
    for TableEntry { name, is_view } in tables(&mut connection).await? {
        if !is_view && name.starts_with(OWN) {
            let (definition, contents) =
                read(&mut connection, &name).await.with_context(|| format!("{name} cannot be read"))?;
            relations.insert(name, Relation { schema: schema.clone(), definition, contents });
        }
    }
    output::json(&Snapshot::Tables(TablesDump { relations }))
}

/// Returns the digest of a table's definition, and the table's contents as a row count and a digest.
pub async fn read(connection: &mut Conn, table: &str) -> Result<(String, Contents)> {
    let shown: Option<(String, String)> =
        connection.query_first(format!("SHOW CREATE TABLE {}", quoted(table))).await?;
    let (_, definition) = shown.context("it has no definition")?;
    // The next `AUTO_INCREMENT` value is not part of the definition.
    let definition_parts = definition.split_whitespace().filter(|word| !word.starts_with("AUTO_INCREMENT="));
    // Over the text protocol, every value but NULL comes as bytes. The leading 1 distinguishes an empty value from
    // NULL.
    let bytes = |value: Option<Value>| match value {
        Some(Value::Bytes(bytes)) => [&[1], &bytes[..]].concat(),
        _ => vec![],
    };
    let row_digest = |row: Row| digest(row.unwrap_raw().into_iter().map(bytes));
    let mut rows = connection.query_map(format!("SELECT * FROM {}", quoted(table)), row_digest).await?;
    rows.sort();
    Ok((digest(definition_parts), Contents::Rows { count: rows.len() as u64, digest: digest(rows) }))
}

/// Deletes all data in the database, including data outside the dataset.
pub async fn wipe() -> Result<()> {
    drop_all(&mut connect().await?, "").await
}

/// Checks that a table can be created and accepts a row.
pub async fn probe() -> Result<()> {
    let mut connection = connect().await?;
    for statement in [
        "CREATE TABLE IF NOT EXISTS gauntlet_probe (id int PRIMARY KEY)",
        "REPLACE INTO gauntlet_probe VALUES (1)",
        "DROP TABLE gauntlet_probe",
    ] {
        connection.query_drop(statement).await?;
    }
    output::line("a new table accepts a row")
}
