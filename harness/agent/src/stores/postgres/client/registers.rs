//! A register: a value that is overwritten repeatedly and read concurrently over another connection.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Result;
use gauntlet_histories::history::{Operation, OperationGroup, Reply};
use tokio_util::sync::CancellationToken;

use super::PostgresClient;
use super::session::Session;
use crate::client::recorder::Recorder;

/// The reader reconnects this often, like a newly started client, since the Service may route it to another server. It
/// does not reconnect for every read, because each login costs the server a new process.
const RECONNECTS_EVERY: Duration = Duration::from_secs(1);

/// Runs an independent writer and reader: one continues while the other is blocked. In the history, the writer has the
/// number `writer`, and the reader the next one.
pub async fn work(
    client: Arc<PostgresClient>,
    recorder: Arc<Recorder>,
    writer: u32,
    running: CancellationToken,
) -> Result<()> {
    // Use a new register after each restart of the client, since the version numbers start again too.
    let register = format!("{}:{writer}", recorder.client());
    let table = &client.config.table;
    let writing = async {
        let group = OperationGroup::writes("postgres");
        let mut session = Session::new(&client);
        for version in (1_u64..).take_while(|_| !running.is_cancelled()) {
            // A delayed write that has already timed out must not overwrite a newer version.
            let write = format!(
                "INSERT INTO {table}_registers AS old (name, version) VALUES ('{register}', {version}) \
                 ON CONFLICT (name) DO UPDATE SET version = excluded.version WHERE old.version < excluded.version"
            );
            let op = Operation::SetRegister { register: register.clone(), version };
            recorder.record(writer, &group, op, session.execute(&write, |_| Reply::Committed)).await?;
            tokio::time::sleep(client.pause).await;
        }
        anyhow::Ok(())
    };
    let reading = async {
        let group = OperationGroup::reads("postgres");
        let read = format!("SELECT version FROM {table}_registers WHERE name = '{register}'");
        let mut session = Session::new(&client);
        let mut renewed = Instant::now();
        while !running.is_cancelled() {
            let reconnects = renewed.elapsed() >= RECONNECTS_EVERY;
            if reconnects {
                session.renew();
            }
            let send =
                session.execute(&read, |values| Reply::Register { version: number(&values).map(i64::unsigned_abs) });
            recorder.record(writer + 1, &group, Operation::ReadRegister { register: register.clone() }, send).await?;
            // Start the interval only after the login. Otherwise, with a slow server, every read would need a new
            // login.
            if reconnects {
                renewed = Instant::now();
            }
            tokio::time::sleep(client.pause).await;
        }
        anyhow::Ok(())
    };
    tokio::try_join!(writing, reading).map(drop)
}

/// The number that a query has returned, or `None` if there is no row.
pub fn number(values: &[String]) -> Option<i64> {
    values.iter().find_map(|value| value.parse().ok())
}
