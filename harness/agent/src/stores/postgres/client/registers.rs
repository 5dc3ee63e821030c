//! A register: a value that is overwritten repeatedly and read concurrently over another connection.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Result;
use gauntlet_histories::history::{Operation, OperationGroup, Reply};
use tokio_util::sync::CancellationToken;

use super::PostgresClient;
use super::session::Session;
use crate::client::recorder::{Completion, Recorder};

/// The reader reconnects this often, like a newly started client, since the Service may route it to another server. It
/// does not reconnect for every read, because each login costs the server a new process.
const RECONNECTS_EVERY: Duration = Duration::from_secs(1);

/// A register with an independent writer and reader: one continues while the other is blocked.
pub struct RegisterWorker {
    client: Arc<PostgresClient>,
    recorder: Arc<Recorder>,
    register: String,
}

impl RegisterWorker {
    pub fn new(client: &Arc<PostgresClient>, recorder: &Arc<Recorder>, writer: u32) -> Self {
        // Use a new register after each restart of the client, since the version numbers start again too.
        let register = format!("{}:{writer}", recorder.client());
        Self { client: client.clone(), recorder: recorder.clone(), register }
    }

    /// Runs the writer and the reader. `writer` and `reader` are the numbers that identify them in the history.
    pub async fn run(self, [writer, reader]: [u32; 2], running: CancellationToken) -> Result<()> {
        tokio::try_join!(self.run_writer(writer, &running), self.run_reader(reader, &running))?;
        Ok(())
    }

    async fn run_writer(&self, process: u32, running: &CancellationToken) -> Result<()> {
        let group = OperationGroup::writes("postgres");
        let mut session = Session::new(&self.client);
        let mut version = 0_u64;
        while !running.is_cancelled() {
            version += 1;
            let op = Operation::SetRegister { register: self.register.clone(), version };
            let id = self.recorder.invoke(process, &group, op)?;
            let completion = self.write(&mut session, version).await;
            self.recorder.complete(id, completion)?;
            tokio::time::sleep(self.client.pause).await;
        }
        Ok(())
    }

    async fn run_reader(&self, process: u32, running: &CancellationToken) -> Result<()> {
        let group = OperationGroup::reads("postgres");
        let mut session = Session::new(&self.client);
        let mut renewed = Instant::now();
        while !running.is_cancelled() {
            let reconnects = renewed.elapsed() >= RECONNECTS_EVERY;
            if reconnects {
                session.renew();
            }
            let id =
                self.recorder.invoke(process, &group, Operation::ReadRegister { register: self.register.clone() })?;
            let completion = self.read(&mut session).await;
            // Start the interval only after the login. Otherwise, with a slow server, every read would need a new
            // login.
            if reconnects {
                renewed = Instant::now();
            }
            self.recorder.complete(id, completion)?;
            tokio::time::sleep(self.client.pause).await;
        }
        Ok(())
    }

    async fn write(&self, session: &mut Session<'_>, version: u64) -> Completion {
        let table = &self.client.config.table;
        let register = &self.register;
        // A delayed write that has already timed out must not overwrite a newer version.
        let write = format!(
            "INSERT INTO {table}_registers AS old (name, version) VALUES ('{register}', {version}) \
             ON CONFLICT (name) DO UPDATE SET version = excluded.version WHERE old.version < excluded.version"
        );
        session.execute(&write, |_| Reply::Committed).await
    }

    async fn read(&self, session: &mut Session<'_>) -> Completion {
        let read =
            format!("SELECT version FROM {}_registers WHERE name = '{}'", self.client.config.table, self.register);
        session.execute(&read, |values| Reply::Register { version: number(&values).map(i64::unsigned_abs) }).await
    }
}

/// The number that a query has returned, or `None` if there is no row.
pub fn number(values: &[String]) -> Option<i64> {
    values.iter().find_map(|value| value.parse().ok())
}
