//! Writes and reads the test dataset in all databases of a server, for a backup that could cover any of them.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::dataset::tables::{OWN, Relation, TablesDump};
use mysql_async::Error;
use mysql_async::prelude::Queryable;

use super::dataset::{TableEntry, connect, fill_database, quoted, read, tables};
use crate::output;

pub const DATABASES: &str = "SELECT schema_name FROM information_schema.schemata
    WHERE schema_name NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')
    AND schema_name NOT LIKE '%lost+found' ORDER BY schema_name";

/// The error codes with which the server denies access to a database or a table.
pub const DENIED: [u16; 2] = [1044, 1142];

/// Writes the dataset to every database that this user may write to. The first database gets the dataset's version
/// `cycle`, the next gets `cycle + 1`, and so on. The data thus identifies its database, even in a dump that does not
/// name the database.
pub async fn seed(cycle: u32) -> Result<()> {
    let mut connection = connect().await?;
    let databases: Vec<String> = connection.query(DATABASES).await?;
    let is_denied = |error: &anyhow::Error| match error.downcast_ref() {
        Some(Error::Server(refusal)) => DENIED.contains(&refusal.code),
        _ => false,
    };
    for (name, cycle) in databases.iter().zip(cycle..) {
        connection.query_drop(format!("USE {}", quoted(name))).await?;
        match fill_database(&mut connection, cycle).await {
            Err(error) if is_denied(&error) => {}
            written => written.with_context(|| format!("{name} cannot be written"))?,
        }
    }
    Ok(())
}

/// Prints the dataset's tables in each database. Table definitions are left out, since they depend on the server's
/// settings.
pub async fn print() -> Result<()> {
    let mut connection = connect().await?;
    let databases: Vec<String> = connection.query(DATABASES).await?;
    let mut all = BTreeMap::new();
    for database in databases {
        connection.query_drop(format!("USE {}", quoted(&database))).await?;
        let mut relations = BTreeMap::new();
        for TableEntry { name, .. } in
            tables(&mut connection).await?.into_iter().filter(|table| table.name.starts_with(OWN))
        {
            let (_, contents) = read(&mut connection, &name).await.with_context(|| format!("{name} cannot be read"))?;
            let schema = database.clone();
            relations.insert(name, Relation { schema, definition: String::new(), contents });
        }
        all.insert(database, Snapshot::Tables(TablesDump { relations }));
    }
    output::json(&all)
}
