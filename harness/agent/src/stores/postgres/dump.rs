//! Reads a PostgreSQL database as digests. The server computes the digests, so no rows are sent to the agent.

use gauntlet_recording::dataset::Snapshot;
use std::collections::BTreeMap;

use anyhow::{Context, Result, bail};
use gauntlet_recording::dataset::tables::{Contents, OWN, Relation, TablesDump};
use tokio_postgres::Client;

use super::dataset::{connect, rows};
use crate::output;
use crate::stores::postgres::link::with_cause;

/// All tables, materialized views and sequences that belong to no extension, each with a digest of its definition.
const RELATIONS: &str = include_str!("relations.sql");

/// Begins a transaction that reads all tables from one snapshot, with fixed output formats regardless of the database's
/// settings.
pub const BEGIN: &str = "SET datestyle = ISO; SET intervalstyle = postgres; SET timezone = 'UTC'; \
    SET bytea_output = hex; SET extra_float_digits = 1; SET search_path = pg_catalog; \
    BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";

/// Prints the digests of the dataset's relations.
pub async fn dump() -> Result<()> {
    let client = connect().await?;
    client.batch_execute(BEGIN).await.map_err(with_cause)?;
    let mut relations = BTreeMap::new();
    for row in rows(&client, RELATIONS).await? {
        let column = |number: usize| row.get(number).context("a column is missing from the result");
        let schema = column(0)?;
        let name = column(1)?;
        let kind = column(2)?;
        let path = column(3)?;
        if schema != OWN && name != OWN {
            continue;
        }
        let contents = contents(&client, kind, path).await.with_context(|| format!("{path} cannot be read"))?;
        let relation = Relation { schema: schema.to_owned(), definition: column(4)?.to_owned(), contents };
        relations.insert(path.to_owned(), relation);
    }
    output::json(&Snapshot::Tables(TablesDump { relations }))
}

/// The contents of a relation: the state of a sequence (`kind` is `S`), or else the count and digest of its rows.
/// `path` is a quoted SQL identifier.
pub async fn contents(client: &Client, kind: &str, path: &str) -> Result<Contents> {
    let statement = match kind {
        "S" => format!(
            "SELECT CASE WHEN seqincrement < 0 THEN -last_value ELSE last_value END, is_called
            FROM {path}, pg_sequence WHERE seqrelid = '{}'::regclass",
            path.replace('\'', "''")
        ),
        _ => format!(
            "SELECT count(*), encode(sha256(coalesce(string_agg(digest, ''::bytea ORDER BY digest), '')), 'hex')
            FROM (SELECT sha256(convert_to(gauntlet_row::text, 'UTF8')) AS digest FROM ONLY {path} AS gauntlet_row) AS rows"
        ),
    };
    let answer = rows(client, &statement).await?;
    let Some((first, second)) = answer.first().and_then(|row| Some((row.get(0)?, row.get(1)?))) else {
        bail!("the server returned no row");
    };
    Ok(match kind {
        "S" => Contents::Sequence { last: first.parse()?, is_used: second == "t" },
        _ => Contents::Rows { count: first.parse()?, digest: second.to_owned() },
    })
}
