//! The test dataset for PostgreSQL: rows of many types in two schemas, with keys, references and sequences.

use gauntlet_findings::words::seconds;
use gauntlet_findings::{Finding, findings};
use std::time::Duration;

use anyhow::{Context, Result};
use gauntlet_findings::duration::micros;
use gauntlet_recording::dataset::tables::{OWN, RecoveryMoment};
use tokio::time::{Instant, sleep};
use tokio_postgres::{Client, SimpleQueryRow};
use tokio_util::sync::CancellationToken;

use crate::stores::postgres::link::{self, with_cause};
use crate::{lifecycle, output};

findings! {
    ArchivingDisabled = "archiving-disabled" => "archive_mode is off";
    NotArchivedInTime { file: String, after_us: u64, last: String } = "not-archived-in-time"
        => format!("{file} was not archived within {}; the last archived file is {last:?}", seconds(*after_us));
}

pub const CONNECTS_WITHIN: Duration = Duration::from_secs(5);

/// How long to retry the first connection. NetworkPolicies may not allow a new pod's traffic yet, and a restored server
/// needs time to start.
const REACHED_WITHIN: Duration = Duration::from_secs(30);

/// Poll interval for the WAL archive.
const PAUSE: Duration = Duration::from_millis(500);

const NOW: &str = "SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US+00')";

/// Drops all tables, views and sequences that do not belong to an extension, and fails if any of them remains.
const WIPE: &str = include_str!("wipe.sql");

/// # Errors
/// The environment does not name the server, or the server is unreachable.
pub async fn connect() -> Result<Client> {
    let settings = link::settings(CONNECTS_WITHIN)?;
    let connect = async || link::connect(&settings).await.map_err(with_cause);
    lifecycle::retry_until_reached("PostgreSQL", REACHED_WITHIN, &CancellationToken::new(), connect).await
}

/// Runs a statement and returns its rows.
///
/// # Errors
/// The server rejects the statement or closes the connection.
pub async fn rows(client: &Client, statement: &str) -> Result<Vec<SimpleQueryRow>> {
    client.simple_query(statement).await.map(link::rows_in).map_err(with_cause)
}

/// Writes the dataset, replacing the previous version. `cycle` is the number of the new version, and determines its
/// values.
pub async fn fill(cycle: u32) -> Result<()> {
    connect()
        .await?
        .batch_execute(&fill_sql(cycle))
        .await
        .map_err(with_cause)
        .context("the test dataset cannot be written")
}

/// The SQL that writes a cycle's data in one transaction.
pub fn fill_sql(cycle: u32) -> String {
    format!(
        "BEGIN;
        DROP SCHEMA IF EXISTS {OWN} CASCADE;
        DROP TABLE IF EXISTS {OWN};
        CREATE TABLE {OWN} (id int PRIMARY KEY, value text NOT NULL);
        INSERT INTO {OWN} SELECT n, md5('{cycle}:' || n) FROM generate_series(1, 200) n;
        CREATE SCHEMA {OWN};
        CREATE TABLE {OWN}.of_cycle_{cycle} (id int);
        CREATE TABLE {OWN}.owners (id serial PRIMARY KEY, name text UNIQUE, seen timestamptz NOT NULL);
        INSERT INTO {OWN}.owners (name, seen)
            SELECT E'\\t\\\\ '' ' || n, 'epoch'::timestamptz + n * interval '{cycle} hours 0.000001 seconds'
            FROM generate_series(1, 50) n;
        CREATE TABLE {OWN}.things (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
            owner int NOT NULL REFERENCES {OWN}.owners, bytes bytea, tags text[], data jsonb, share float8, price numeric(12, 4));
        INSERT INTO {OWN}.things (owner, bytes, tags, data, share, price)
            SELECT 1 + n % 50, decode(md5(n::text), 'hex'), CASE WHEN n % 7 > 0 THEN ARRAY['a', NULL, n::text] END,
                jsonb_build_object('n', n, 'cycle', {cycle}), n / 3.0::float8, n / 7.0
            FROM generate_series(1, 400 + {cycle}) n;
        COMMIT;"
    )
}

/// Deletes all data in the database, including data outside the dataset.
pub async fn wipe() -> Result<()> {
    connect().await?.batch_execute(WIPE).await.map_err(with_cause).context("the tables cannot be dropped")
}

/// Checks that a table can be created and accepts a row.
pub async fn probe() -> Result<()> {
    let table = format!("{OWN}_probe");
    // Do not wait for synchronous replicas. A missing replica would block this probe, and the scenarios report missing
    // replicas separately.
    let attempt = format!(
        "BEGIN; SET LOCAL synchronous_commit = local;
        CREATE TABLE {table} (id int); INSERT INTO {table} VALUES (1); DROP TABLE {table}; COMMIT;"
    );
    connect().await?.batch_execute(&attempt).await.map_err(with_cause)?;
    output::line("a new table accepts a row")
}

/// Takes the server's current time as a target for a point-in-time recovery. Prints that time once the write-ahead log
/// up to it is archived, or once `within` has elapsed.
///
/// # Errors
/// A query fails, or this user may not switch the WAL segment.
pub async fn moment(within: Duration) -> Result<()> {
    let client = connect().await?;
    let time = value(&client, NOW).await?;
    // A point-in-time recovery ends at the first commit after its target time, so make such a commit.
    client
        .batch_execute(&format!("CREATE TABLE {OWN}_probe (id int); DROP TABLE {OWN}_probe"))
        .await
        .map_err(with_cause)?;
    let unarchived = unarchived(&client, within).await?;
    output::json(&RecoveryMoment { time, unarchived })
}

/// Switches the WAL segment and waits until it is archived. Returns `None` on success, and otherwise a finding that
/// says why the segment was not archived.
async fn unarchived(client: &Client, within: Duration) -> Result<Option<Finding>> {
    if value(client, "SHOW archive_mode").await? == "off" {
        return Ok(Some(Finding::from(ArchivingDisabled)));
    }
    let file = value(client, "SELECT pg_walfile_name(pg_switch_wal())").await.context("the log cannot be switched")?;
    let until = Instant::now() + within;
    loop {
        let last = value(client, "SELECT coalesce(left(last_archived_wal, 24), '') FROM pg_stat_archiver").await?;
        if last >= file {
            return Ok(None);
        }
        if Instant::now() >= until {
            return Ok(Some(Finding::from(NotArchivedInTime { file, after_us: micros(within), last })));
        }
        sleep(PAUSE).await;
    }
}

/// The first column of the first row of a statement.
pub async fn value(client: &Client, statement: &str) -> Result<String> {
    let rows = rows(client, statement).await?;
    let value = rows.first().and_then(|row| row.get(0));
    value.map(str::to_owned).context("the server returned no value")
}
