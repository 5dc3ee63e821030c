//! Lets a stub migrate the system's PostgreSQL database, in place of a program that changes the schema for a release.
//! Each release has numbered steps. Each step is atomic. A migration skips the steps that are already applied, so
//! running it again completes an interrupted one. Only one migration runs at a time.
//!
//! | environment | meaning (default) |
//! |---|---|
//! | `MIGRATION_RELEASE` | the release whose steps are applied (`first`) |
//! | `MIGRATION_FAILS` | set: the middle step fails halfway, with exit code 65 |
//! | `MIGRATION_FROM_ZERO` | set: a run after an interrupted one deletes everything and starts over |

use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use gauntlet_recording::database_migration::{FAILED_HALFWAY, FAILS, RELEASE};
use tokio_postgres::Client;
use tokio_util::sync::CancellationToken;

use crate::lifecycle::retry_until_reached;
use crate::settings::env;
use crate::stores::postgres::link::{self as postgres_link, with_cause};

/// The number of steps in a release. There are several, so that some come before the failing step and some after it.
const STEPS: u32 = 5;

/// The step that fails if `MIGRATION_FAILS` is set.
const MIDDLE: u32 = 3;

/// Number of rows that a step writes.
const ROWS: u32 = 10;

/// How long to wait for the database, which may start at the same time as the migration.
const ANSWERS_WITHIN: Duration = Duration::from_secs(60);

/// Takes the migration lock, which is held until the connection closes. TCP keepalives let the server detect a dead
/// client and release its lock.
const BEGIN: &str = "SET tcp_keepalives_idle = 5; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3; \
    SELECT pg_advisory_lock(7268)";

const CREATE_TABLE: &str = "CREATE TABLE IF NOT EXISTS gauntlet_migrations (\
    release text NOT NULL, \
    step int NOT NULL, \
    ended_at timestamptz, \
    PRIMARY KEY (release, step))";

/// The migration settings of a release.
struct Migrations {
    release: String,
    fails: bool,
    from_zero: bool,
}

/// Applies the remaining steps. `url_or_variable` names the database as for [`Jobs::new`](crate::jobs::Jobs::new).
///
/// # Errors
/// A malformed setting, a database that does not answer, or a step that fails or is not complete.
pub async fn run(url_or_variable: &str) -> Result<ExitCode> {
    let mut server = postgres_link::system_database_config(url_or_variable)?;
    server.connect_timeout(Duration::from_secs(3)).application_name("gauntlet-migrations");
    let migrations = Migrations::from_env()?;
    let connect = || async { postgres_link::connect(&server).await.map_err(with_cause) };
    let client = retry_until_reached("the database", ANSWERS_WITHIN, &CancellationToken::new(), connect).await?;
    match migrations.run(&client).await {
        Err(error) if error.is::<FailedHalfway>() => {
            eprintln!("{error:#}");
            Ok(ExitCode::from(FAILED_HALFWAY))
        }
        ended => ended.map(|()| ExitCode::SUCCESS),
    }
}

/// The deliberate failure of the middle step, when the environment variable [`FAILS`] is set.
#[derive(Debug, thiserror::Error)]
#[error("{FAILS} is set")]
struct FailedHalfway;

impl Migrations {
    fn from_env() -> Result<Self> {
        let release = env(RELEASE).unwrap_or_else(|| "first".to_owned());
        // The release name is interpolated into SQL.
        let is_word = release.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        ensure!(is_word, "{RELEASE} is {release:?}, which is not only letters, digits and dashes");
        Ok(Self { release, fails: env(FAILS).is_some(), from_zero: env("MIGRATION_FROM_ZERO").is_some() })
    }

    async fn run(&self, client: &Client) -> Result<()> {
        execute(client, BEGIN).await?;
        execute(client, CREATE_TABLE).await?;
        let release = &self.release;
        if self.from_zero
            && number(client, "SELECT count(*) FROM gauntlet_migrations WHERE ended_at IS NULL").await? > 0
        {
            println!("a migration was interrupted: starting over");
            execute(client, "DROP SCHEMA public CASCADE; CREATE SCHEMA public").await?;
            execute(client, CREATE_TABLE).await?;
        }
        for step in 1..=STEPS {
            let count_applied = format!(
                "SELECT count(*) FROM gauntlet_migrations \
                 WHERE release = '{release}' AND step = {step} AND ended_at IS NOT NULL"
            );
            if number(client, &count_applied).await? == 0 {
                self.apply_step(client, step)
                    .await
                    .with_context(|| format!("step {step} of release {release} failed"))?;
                println!("step {step} of release {release} is applied");
            }
            let rows = number(client, &format!("SELECT count(*) FROM {}", self.table(step))).await?;
            ensure!(rows == ROWS, "step {step} of release {release} is not complete: it has {rows} of {ROWS} rows");
        }
        Ok(())
    }

    /// Applies one step: creates a table, then inserts its rows.
    async fn apply_step(&self, client: &Client, step: u32) -> Result<()> {
        let release = &self.release;
        let table = self.table(step);
        let mark_begun = format!(
            "INSERT INTO gauntlet_migrations (release, step) VALUES ('{release}', {step}) ON CONFLICT DO NOTHING"
        );
        execute(client, &mark_begun).await?;
        execute(client, "BEGIN").await?;
        execute(client, &format!("CREATE TABLE {table} (id int PRIMARY KEY)")).await?;
        ensure!(!(self.fails && step == MIDDLE), FailedHalfway);
        execute(client, &format!("INSERT INTO {table} SELECT generate_series(1, {ROWS})")).await?;
        let mark_ended =
            format!("UPDATE gauntlet_migrations SET ended_at = now() WHERE release = '{release}' AND step = {step}");
        execute(client, &mark_ended).await?;
        execute(client, "COMMIT").await?;
        Ok(())
    }

    fn table(&self, step: u32) -> String {
        format!("gauntlet_step_{}_{step}", self.release.replace('-', "_").to_lowercase())
    }
}

async fn execute(client: &Client, statements: &str) -> Result<()> {
    client.batch_execute(statements).await.map_err(with_cause)
}

/// Runs a query and returns its first value.
async fn number(client: &Client, query: &str) -> Result<u32> {
    let answer = client.simple_query(query).await.map_err(with_cause)?;
    let value = postgres_link::rows_in(answer).iter().find_map(|row| row.get(0)?.parse().ok());
    value.with_context(|| format!("the query returned no number: {query}"))
}
