//! A job queue for *stubs*, the small programs that stand in for an application's real ones. One stub accepts jobs and
//! another executes them. Each job is a row in the system's own PostgreSQL. The stub names the tables and the path, and
//! sets the [`Pace`] of its workers.
//!
//! A job is accepted once its row is committed. A worker claims the job for a visibility timeout. After that timeout,
//! other workers may claim the job, since the first worker may have died.
//!
//! A *run* is one execution of a job. Every completed run is counted, even if another worker has claimed the job since,
//! so a job that is executed twice has two completions. There is one exception: a run records nothing once its claim is
//! older than `DELAYED_AFTER_SECONDS` and the job has been claimed again. The start of each run is recorded before its
//! work, so that runs that never complete are known too.
//!
//! A program creates the tables when it first connects. If the tables are dropped later, only the submission of a new
//! job creates them again. An idle worker must not create them, because a restore may be about to do so, and would fail
//! if they already existed.
//!
//! | environment of workers | meaning (default) |
//! |---|---|
//! | `JOB_DURATION_MS` | how long the work of a job takes (that of the [`Pace`]) |
//! | `JOB_VISIBILITY_MS` | how long a claimed job is hidden from other workers (15000) |
//! | `JOB_POLL_MS` | how long a worker that found no job waits until it asks again (250) |
//! | `JOB_BATCH` | how many jobs are claimed at a time (the concurrency of the [`Pace`]) |
//! | `JOB_CONFIRM_FIRST` | set: jobs are acknowledged when claimed, and never redelivered |
//! | `JOB_RESET_AT_START` | set: a starting worker claims jobs that other workers hold |
//! | `JOB_RUN_TWICE` | set: each job is executed twice concurrently, and one completion is recorded |

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use axum::body::Bytes;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use futures::future::join;
use futures::stream::{self, StreamExt};
use serde_json::json;
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config, SimpleQueryRow};
use tokio_util::sync::CancellationToken;

use crate::settings::{env, millis};
use crate::stores::postgres::link::{self as postgres_link, with_cause};

/// One execution of a job, as a system's API reports it. System-specific stubs use this type too.
pub use gauntlet_histories::history::JobRun;

/// The names of a queue's tables. They are interpolated into SQL.
#[derive(Clone, Copy)]
pub struct Tables {
    /// One row for each job.
    pub jobs: &'static str,
    /// One row for each run of a job.
    pub runs: &'static str,
}

impl Tables {
    /// Returns the SQL that creates the tables. It takes an advisory lock, because `CREATE TABLE IF NOT EXISTS` can
    /// fail if two programs run it at the same time.
    fn create_sql(self) -> String {
        let Self { jobs, runs } = self;
        format!(
            "SELECT pg_advisory_xact_lock(hashtext('{jobs}')); \
             CREATE TABLE IF NOT EXISTS {jobs} (\
             id text PRIMARY KEY, \
             status text NOT NULL DEFAULT 'PENDING', \
             accepted_at timestamptz NOT NULL DEFAULT now(), \
             taken_until timestamptz NOT NULL DEFAULT '-infinity', \
             runs int NOT NULL DEFAULT 0, \
             ended int[] NOT NULL DEFAULT '{{}}'); \
             CREATE TABLE IF NOT EXISTS {runs} (\
             job text NOT NULL, \
             id text NOT NULL, \
             began_at timestamptz NOT NULL DEFAULT now(), \
             ended_at timestamptz, \
             PRIMARY KEY (job, id))"
        )
    }

    /// Returns the SQL that selects a job's status, its number of completions, and its runs as a JSON list of
    /// [`JobRun`].
    fn show_sql(self, id: &str) -> String {
        let Self { jobs, runs } = self;
        format!(
            "SELECT status, cardinality(ended), (SELECT json_agg(json_strip_nulls(json_build_object(\
             'began_us', (extract(epoch FROM began_at) * 1000000)::bigint, \
             'ended_us', (extract(epoch FROM ended_at) * 1000000)::bigint))) \
             FROM {runs} WHERE job = {jobs}.id) FROM {jobs} WHERE id = '{id}'"
        )
    }
}

/// Timeout of a database query.
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);

/// A run counts as delayed this many seconds after its job was claimed. This is less than the default visibility
/// timeout, so a run is already delayed by the time that another worker can claim its job.
const DELAYED_AFTER_SECONDS: u32 = 10;

/// Retry interval for recording a run.
const PAUSE: Duration = Duration::from_millis(250);

/// The job queue's database, over one connection that is reopened after a failure.
#[derive(Clone)]
pub struct Jobs {
    server: Config,
    pub tables: Tables,
    client: Arc<Mutex<Option<Arc<Client>>>>,
    has_created_tables: Arc<AtomicBool>,
}

impl Jobs {
    /// `url_or_variable` is the name of a variable that holds the database URL, or a URL with `{NAME}` placeholders for
    /// variables.
    ///
    /// # Errors
    /// A variable is not set, or the URL is invalid.
    pub fn new(url_or_variable: &str, tables: Tables) -> Result<Self> {
        let mut server = postgres_link::system_database_config(url_or_variable)?;
        server.connect_timeout(QUERY_TIMEOUT).application_name("gauntlet");
        Ok(Self { server, tables, client: Arc::default(), has_created_tables: Arc::default() })
    }

    /// Runs a statement and returns its rows, or no rows if the tables do not exist.
    ///
    /// # Errors
    /// The database rejects the statement, or does not answer.
    pub async fn query(&self, statement: &str) -> Result<Vec<SimpleQueryRow>> {
        Ok(self.query_if_tables_exist(statement).await?.unwrap_or_default())
    }

    /// Commits a job's row, unless it exists.
    async fn accept(&self, id: &str) -> Result<()> {
        let insert = format!("INSERT INTO {} (id) VALUES ('{id}') ON CONFLICT (id) DO NOTHING", self.tables.jobs);
        if self.query_if_tables_exist(&insert).await?.is_none() {
            self.query_if_tables_exist(&format!("{}; {insert}", self.tables.create_sql()))
                .await?
                .context("the table of jobs does not exist")?;
        }
        Ok(())
    }

    /// Runs a statement and returns its rows, or `None` if a table does not exist.
    async fn query_if_tables_exist(&self, statement: &str) -> Result<Option<Vec<SimpleQueryRow>>> {
        let answer = timeout(QUERY_TIMEOUT, async {
            let client = self.client().await.map_err(with_cause)?;
            match client.simple_query(statement).await {
                Err(error) if error.code() == Some(&SqlState::UNDEFINED_TABLE) => Ok(None),
                answer => answer.map(Some).map_err(with_cause),
            }
        });
        let answer = answer.await.unwrap_or_else(|_| Err(anyhow!("the database does not answer")));
        if answer.is_err()
            && let Ok(mut client) = self.client.try_lock()
        {
            *client = None;
        }
        Ok(answer?.map(postgres_link::rows_in))
    }

    async fn client(&self) -> Result<Arc<Client>, tokio_postgres::Error> {
        let mut kept = self.client.lock().await;
        if let Some(client) = kept.as_ref().filter(|client| !client.is_closed()) {
            return Ok(client.clone());
        }
        let client = Arc::new(postgres_link::connect(&self.server).await?);
        if !self.has_created_tables.load(Ordering::Relaxed) {
            client.batch_execute(&self.tables.create_sql()).await?;
            self.has_created_tables.store(true, Ordering::Relaxed);
        }
        *kept = Some(client.clone());
        Ok(client)
    }
}

/// Returns the routes of the job API. `POST PATH` submits a job, whose id comes from [`id_of`]. `GET PATH/{id}` returns
/// its status.
pub fn api(path: &str, jobs: Jobs) -> Router {
    Router::new().route(path, post(submit)).route(&format!("{path}/{{id}}"), get(show)).with_state(jobs)
}

/// An `Idempotency-Key` that cannot be the id of a job.
#[derive(Debug, thiserror::Error)]
#[error("Idempotency-Key must be letters, digits, '-' or '_'")]
pub struct InvalidKey;

/// The id of a submitted job: its `Idempotency-Key`, or a new UUID.
///
/// # Errors
/// The key is empty, or has a character that [`is_word`] does not allow.
pub fn id_of(headers: &HeaderMap) -> Result<String, InvalidKey> {
    match headers.get("idempotency-key").map(|key| key.to_str()) {
        Some(Ok(key)) if is_word(key) => Ok(key.to_owned()),
        Some(_) => Err(InvalidKey),
        None => Ok(uuid::Uuid::new_v4().to_string()),
    }
}

async fn submit(State(jobs): State<Jobs>, headers: HeaderMap, _: Bytes) -> Response {
    let id = match id_of(&headers) {
        Ok(id) => id,
        Err(why) => return refuse(StatusCode::BAD_REQUEST, why),
    };
    match jobs.accept(&id).await {
        Ok(()) => (StatusCode::ACCEPTED, Json(json!({"id": id}))).into_response(),
        Err(error) => refuse(StatusCode::SERVICE_UNAVAILABLE, error),
    }
}

async fn show(State(jobs): State<Jobs>, Path(id): Path<String>) -> Response {
    if !is_word(&id) {
        return refuse(StatusCode::BAD_REQUEST, "no job has such an id");
    }
    match jobs.query(&jobs.tables.show_sql(&id)).await {
        Ok(rows) => match rows.first() {
            Some(row) => {
                let ends: u32 = row.get(1).and_then(|ends| ends.parse().ok()).unwrap_or(0);
                let runs: Vec<JobRun> = row.get(2).and_then(|runs| serde_json::from_str(runs).ok()).unwrap_or_default();
                Json(json!({"id": id, "state": row.get(0), "ends": ends, "runs": runs})).into_response()
            }
            None => refuse(StatusCode::NOT_FOUND, "there is no such job"),
        },
        Err(error) => refuse(StatusCode::SERVICE_UNAVAILABLE, error),
    }
}

/// A response that gives an error and its causes as JSON.
pub fn refuse(status: StatusCode, error: impl std::fmt::Display) -> Response {
    (status, Json(json!({"error": format!("{error:#}")}))).into_response()
}

/// Whether a text is not empty and has only ASCII letters, digits, `-` and `_`. Such an id is safe in SQL and as the
/// name of a file.
pub fn is_word(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_')
}

/// How fast a worker is.
#[derive(Clone, Copy)]
pub struct Pace {
    /// How many jobs it runs at a time.
    pub concurrency: usize,
    /// How long a job takes, in milliseconds, unless `JOB_DURATION_MS` is set.
    pub job_ms: u64,
}

impl Default for Pace {
    fn default() -> Self {
        Self { concurrency: 32, job_ms: 200 }
    }
}

/// A job worker and its settings.
pub struct Worker {
    concurrency: usize,
    work: Duration,
    visibility: Duration,
    poll: Duration,
    batch: usize,
    confirms_first: bool,
    resets_at_start: bool,
    runs_twice: bool,
}

/// One run of a job.
struct Run {
    id: String,
    number: u32,
    /// The time from which the run counts as delayed, in the database's clock and format.
    delayed_from: String,
}

impl Worker {
    /// # Errors
    /// A setting is not a number.
    pub fn from_env(Pace { concurrency, job_ms }: Pace) -> Result<Self> {
        let batch = env("JOB_BATCH").map_or(Ok(concurrency), |text| text.parse());
        Ok(Self {
            concurrency,
            work: millis("JOB_DURATION_MS", job_ms)?,
            visibility: millis("JOB_VISIBILITY_MS", 15_000)?,
            poll: millis("JOB_POLL_MS", 250)?,
            batch: batch.context("JOB_BATCH is not a number")?,
            confirms_first: env("JOB_CONFIRM_FIRST").is_some(),
            resets_at_start: env("JOB_RESET_AT_START").is_some(),
            runs_twice: env("JOB_RUN_TWICE").is_some(),
        })
    }

    /// Claims and runs jobs until shutdown, then finishes those already claimed.
    pub async fn run(self, jobs: Jobs, shutdown: CancellationToken) {
        let mut is_first_claim = true;
        while !shutdown.is_cancelled() {
            let claimed = match self.take(&jobs, is_first_claim).await {
                Ok(claimed) => {
                    is_first_claim = false;
                    claimed
                }
                Err(error) => {
                    tracing::warn!("jobs cannot be claimed, retrying: {error:#}");
                    vec![]
                }
            };
            if claimed.is_empty() {
                tokio::select! { () = sleep(self.poll) => {}, () = shutdown.cancelled() => {} }
            }
            stream::iter(claimed).for_each_concurrent(self.concurrency, |run| self.complete(&jobs, run)).await;
        }
    }

    async fn take(&self, jobs: &Jobs, is_first_claim: bool) -> Result<Vec<Run>> {
        let rows = jobs.query(&self.claim_sql(jobs.tables.jobs, is_first_claim)).await?;
        let run = |row: &SimpleQueryRow| {
            let id = row.get(0)?;
            let number = row.get(1)?;
            let delayed_from = row.get(2)?;
            Some(Run { id: id.to_owned(), number: number.parse().ok()?, delayed_from: delayed_from.to_owned() })
        };
        Ok(rows.iter().filter_map(run).collect())
    }

    /// The statement that claims jobs and returns each with its run number.
    fn claim_sql(&self, table: &str, is_first_claim: bool) -> String {
        let free = if is_first_claim && self.resets_at_start { "true" } else { "taken_until < now()" };
        let until = match self.confirms_first {
            true => "'infinity'".to_owned(),
            false => format!("now() + interval '{} seconds'", self.visibility.as_secs_f64()),
        };
        format!(
            "WITH free AS (SELECT id FROM {table} WHERE status <> 'SUCCEEDED' AND {free} \
             ORDER BY accepted_at LIMIT {} FOR UPDATE SKIP LOCKED) \
             UPDATE {table} SET status = 'RUNNING', runs = runs + 1, taken_until = {until} \
             FROM free WHERE {table}.id = free.id \
             RETURNING {table}.id, runs, now() + interval '{DELAYED_AFTER_SECONDS} seconds'",
            self.batch
        )
    }

    /// Runs a job and records its completion. Recording is idempotent, so it can be retried.
    async fn complete(&self, jobs: &Jobs, run: Run) {
        let run_id = match self.runs_twice {
            true => join(self.work_on(jobs, &run), self.work_on(jobs, &run)).await.0,
            false => self.work_on(jobs, &run).await,
        };
        let Run { id, number, delayed_from } = run;
        let Tables { jobs: table, runs } = jobs.tables;
        let end = format!(
            "WITH ended AS (UPDATE {table} SET status = 'SUCCEEDED', ended = array_append(ended, {number}) \
             WHERE id = '{id}' AND NOT {number} = ANY (ended) \
             AND (runs = {number} OR now() < '{delayed_from}') RETURNING id) \
             UPDATE {runs} SET ended_at = now() FROM ended WHERE job = ended.id AND {runs}.id = '{run_id}'"
        );
        record(jobs, &format!("the end of job {id}"), &end).await;
    }

    /// Records the start of a run, then simulates the work by sleeping. Returns the id of the run's row.
    async fn work_on(&self, jobs: &Jobs, Run { id, number, delayed_from }: &Run) -> String {
        let run_id = uuid::Uuid::new_v4().to_string();
        let Tables { jobs: table, runs } = jobs.tables;
        // This row only reports that the run began, so its commit need not wait for the disk.
        let begin = format!(
            "SET LOCAL synchronous_commit = off; \
             INSERT INTO {runs} (job, id) SELECT id, '{run_id}' FROM {table} \
             WHERE id = '{id}' AND (runs = {number} OR now() < '{delayed_from}') ON CONFLICT DO NOTHING"
        );
        record(jobs, &format!("the beginning of job {id}"), &begin).await;
        sleep(self.work).await;
        run_id
    }
}

/// Retries a statement until it succeeds.
async fn record(jobs: &Jobs, what: &str, statement: &str) {
    while let Err(error) = jobs.query(statement).await {
        tracing::warn!("{what} could not be recorded, retrying: {error:#}");
        sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_cannot_change_statements() {
        assert!(is_word("client-0-1") && is_word("a_b"));
        assert!(!is_word("") && !is_word("a'b") && !is_word("a b") && !is_word("a;b"));
    }

    #[test]
    fn a_job_that_another_worker_has_is_taken_after_the_visibility_time_out_only() {
        let worker = |confirms_first, resets_at_start| Worker {
            concurrency: 1,
            work: Duration::ZERO,
            visibility: Duration::from_millis(1500),
            poll: Duration::ZERO,
            batch: 7,
            confirms_first,
            resets_at_start,
            runs_twice: false,
        };
        for (worker, starts, free, until) in [
            (worker(false, false), true, "taken_until < now()", "now() + interval '1.5 seconds'"),
            (worker(true, false), true, "taken_until < now()", "'infinity'"),
            (worker(false, true), true, "true", "now() + interval '1.5 seconds'"),
            (worker(false, true), false, "taken_until < now()", "now() + interval '1.5 seconds'"),
        ] {
            let statement = worker.claim_sql("jobs", starts);
            assert!(statement.contains(&format!("'SUCCEEDED' AND {free} ORDER BY")), "{statement}");
            assert!(statement.contains(&format!("taken_until = {until} FROM")), "{statement}");
        }
    }
}
