//! Migrations, for stand-ins of programs that change the schema of the system's own PostgreSQL for a release. Each release has numbered
//! steps. One is made as a whole or not at all, and a run leaves out those that were made before it, so that another run completes what an
//! interrupted one has begun. Only one runs at a time.
//!
//! | environment | meaning (default) |
//! |---|---|
//! | `MIGRATION_RELEASE` | the release whose steps are made (`first`) |
//! | `MIGRATION_PAUSE_MS` | how long the middle of the middle step takes (0) |
//! | `MIGRATION_WITHOUT_TRANSACTION` | set: half of a step stays where a run is interrupted |
//! | `MIGRATION_FROM_ZERO` | set: a run after an interrupted one deletes everything and begins anew |

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use gauntlet_core::database_migration::{HALF_DONE, PAUSE_MS, RELEASE};
use tokio::time::{Instant, sleep};
use tokio_postgres::{Client, Config, SimpleQueryMessage};

use crate::postgres_link::{self, with_cause};
use crate::settings::{env, millis};

/// Several, so that some are made before an interruption and some after it.
const STEPS: u32 = 5;

/// The step in which a run can be interrupted.
const MIDDLE: u32 = 3;

/// What a step writes.
const ROWS: u32 = 10;

/// The database may start together with who migrates it.
const ANSWERS_WITHIN: Duration = Duration::from_secs(60);

const ASK_EVERY: Duration = Duration::from_millis(500);

/// Who holds the lock makes steps, until its connection ends. The server looks whether the other end is still there.
const BEGIN: &str = "SET tcp_keepalives_idle = 5; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3; \
    SELECT pg_advisory_lock(7268)";

const MAKE: &str = "CREATE TABLE IF NOT EXISTS gauntlet_migrations (\
    release text NOT NULL, \
    step int NOT NULL, \
    ended_at timestamptz, \
    PRIMARY KEY (release, step))";

/// How the steps of a release are made.
struct Migrations {
    release: String,
    pause: Duration,
    without_transaction: bool,
    from_zero: bool,
}

/// Makes the steps that are left, in a database that is named as for [`Jobs::of`](crate::jobs::Jobs::of).
///
/// # Errors
/// A malformed setting, a database that does not answer, or a step that fails or is not complete.
pub async fn run(place: &str) -> Result<()> {
    let mut server = postgres_link::of_system(place)?;
    server.connect_timeout(Duration::from_secs(3)).application_name("gauntlet-migrations");
    let migrations = Migrations::from_env()?;
    let client = connect(&server).await?;
    migrations.run(&client).await
}

/// Asks until the database answers.
async fn connect(server: &Config) -> Result<Client> {
    let until = Instant::now() + ANSWERS_WITHIN;
    loop {
        match postgres_link::connect(server).await {
            Ok(client) => return Ok(client),
            Err(error) if Instant::now() >= until => {
                return Err(with_cause(error)).context("the database did not answer in time");
            }
            Err(error) => tracing::info!("waiting for the database: {:#}", with_cause(error)),
        }
        sleep(ASK_EVERY).await;
    }
}

impl Migrations {
    fn from_env() -> Result<Self> {
        let release = env(RELEASE).unwrap_or_else(|| "first".to_owned());
        // It becomes part of statements.
        let is_word = release.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        ensure!(is_word, "{RELEASE} is {release:?}, which is not only letters, digits and dashes");
        Ok(Self {
            release,
            pause: millis(PAUSE_MS, 0)?,
            without_transaction: env("MIGRATION_WITHOUT_TRANSACTION").is_some(),
            from_zero: env("MIGRATION_FROM_ZERO").is_some(),
        })
    }

    async fn run(&self, client: &Client) -> Result<()> {
        execute(client, BEGIN).await?;
        execute(client, MAKE).await?;
        let release = &self.release;
        if self.from_zero
            && number(client, "SELECT count(*) FROM gauntlet_migrations WHERE ended_at IS NULL").await? > 0
        {
            println!("a migration was interrupted: beginning anew");
            execute(client, "DROP SCHEMA public CASCADE; CREATE SCHEMA public").await?;
            execute(client, MAKE).await?;
        }
        for step in 1..=STEPS {
            let made = format!(
                "SELECT count(*) FROM gauntlet_migrations \
                 WHERE release = '{release}' AND step = {step} AND ended_at IS NOT NULL"
            );
            if number(client, &made).await? == 0 {
                self.make(client, step).await.with_context(|| format!("step {step} of release {release} failed"))?;
                println!("step {step} of release {release} is made");
            }
            let rows = number(client, &format!("SELECT count(*) FROM {}", self.table(step))).await?;
            ensure!(rows == ROWS, "step {step} of release {release} is not complete: it has {rows} of {ROWS} rows");
        }
        Ok(())
    }

    /// Makes one step: a table, then its rows.
    async fn make(&self, client: &Client, step: u32) -> Result<()> {
        let (release, table) = (&self.release, self.table(step));
        let begun = format!(
            "INSERT INTO gauntlet_migrations (release, step) VALUES ('{release}', {step}) ON CONFLICT DO NOTHING"
        );
        execute(client, &begun).await?;
        if !self.without_transaction {
            execute(client, "BEGIN").await?;
        }
        execute(client, &format!("CREATE TABLE {table} (id int PRIMARY KEY)")).await?;
        if step == MIDDLE {
            println!("step {step} of release {release} {HALF_DONE}");
            sleep(self.pause).await;
        }
        execute(client, &format!("INSERT INTO {table} SELECT generate_series(1, {ROWS})")).await?;
        let ended =
            format!("UPDATE gauntlet_migrations SET ended_at = now() WHERE release = '{release}' AND step = {step}");
        execute(client, &ended).await?;
        if !self.without_transaction {
            execute(client, "COMMIT").await?;
        }
        Ok(())
    }

    fn table(&self, step: u32) -> String {
        format!("gauntlet_step_{}_{step}", self.release.replace('-', "_").to_lowercase())
    }
}

async fn execute(client: &Client, statements: &str) -> Result<()> {
    client.batch_execute(statements).await.map_err(with_cause)
}

/// The first value of the answer.
async fn number(client: &Client, question: &str) -> Result<u32> {
    let answer = client.simple_query(question).await.map_err(with_cause)?;
    let value = answer.iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => row.get(0)?.parse().ok(),
        _ => None,
    });
    value.with_context(|| format!("no number answers {question}"))
}
