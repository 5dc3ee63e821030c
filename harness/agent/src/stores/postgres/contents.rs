//! Writes and reads the test dataset in all databases of a server, for a backup that could cover any of them.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::dataset::tables::{OWN, Relation, TablesDump};
use tokio_postgres::Client;
use tokio_postgres::error::SqlState;

use super::dataset::{CONNECTS_WITHIN, connect, fill_sql, rows};
use super::dump::{BEGIN, contents};
use super::link::{self, with_cause};
use crate::output;

const DATABASES: &str = "SELECT datname FROM pg_database
    WHERE datallowconn AND NOT datistemplate AND has_database_privilege(oid, 'CONNECT') ORDER BY datname";

/// A connection to each database to which this user may connect.
pub async fn databases() -> Result<Vec<(String, Client)>> {
    let mut all = Vec::new();
    for row in rows(&connect().await?, DATABASES).await? {
        let name = row.get(0).context("a database has no name")?;
        let mut settings = link::settings(CONNECTS_WITHIN)?;
        settings.dbname(name);
        match link::connect(&settings).await {
            Ok(client) => all.push((name.to_owned(), client)),
            Err(error) if error.code() == Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION) => {}
            Err(error) => return Err(with_cause(error).context(format!("{name} does not answer"))),
        }
    }
    Ok(all)
}

/// Writes the dataset to every database that this user may write to. The first database gets the dataset's version
/// `cycle`, the next gets `cycle + 1`, and so on. The data thus identifies its database, even in a dump that does not
/// name the database.
pub async fn seed(cycle: u32) -> Result<()> {
    for ((name, client), cycle) in databases().await?.into_iter().zip(cycle..) {
        let without_schema = format!(
            "ROLLBACK; DROP TABLE IF EXISTS {OWN};
            CREATE TABLE {OWN} AS SELECT md5('{cycle}:' || n) FROM generate_series(1, 200) n;"
        );
        // If the user may not create a schema, fall back to a single table.
        for statements in [fill_sql(cycle), without_schema] {
            match client.batch_execute(&(statements + include_str!("seed.sql"))).await {
                Ok(()) => break,
                Err(error) if error.code() == Some(&SqlState::INSUFFICIENT_PRIVILEGE) => {}
                Err(error) => return Err(with_cause(error).context(format!("{name} cannot be written"))),
            }
        }
    }
    Ok(())
}

/// Prints the dataset's tables in each database.
pub async fn print() -> Result<()> {
    let mut all = BTreeMap::new();
    for (name, client) in databases().await? {
        let tables = tables(&client).await.with_context(|| format!("{name} cannot be read"))?;
        all.insert(name, Snapshot::Tables(tables));
    }
    output::json(&all)
}

/// Reads the dataset's tables without their definitions. A definition includes the table's owner, which is different on
/// the empty server into which a backup is restored.
async fn tables(client: &Client) -> Result<TablesDump> {
    client.batch_execute(BEGIN).await.map_err(with_cause)?;
    let mut relations = BTreeMap::new();
    for row in rows(client, include_str!("tables.sql")).await? {
        let column = |number: usize| row.get(number).context("a column is missing from the result");
        let schema = column(0)?.to_owned();
        let path = column(1)?;
        let contents = contents(client, "r", path).await.with_context(|| format!("{path} cannot be read"))?;
        relations.insert(path.to_owned(), Relation { schema, definition: String::new(), contents });
    }
    Ok(TablesDump { relations })
}
