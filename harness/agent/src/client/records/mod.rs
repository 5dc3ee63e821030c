//! The records client writes *records*, each with a unique value, through an HTTP API at a steady rate. It reads each
//! record back over a new connection, and also reads older records. At the end, it reads all records again.
//!
//! - `record`: generates values and ids, and finds a record in a response
//! - `program`: a user's own client, which takes the place of the HTTP API
//! - `shared`: records that several workers update and delete at once
//! - `trial`: checks that the contract's request templates work, before the load starts
//! - `final_state`: reads and lists all records at the end
//! - `earlier`: a sample of the records of earlier sessions

mod earlier;
mod final_state;
mod program;
mod record;
mod shared;
#[cfg(test)]
mod tests;
mod trial;

use parking_lot::Mutex;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context, Result};
use async_trait::async_trait;
use gauntlet_histories::history::{Operation, OperationGroup, Reply};
use tokio::task::JoinSet;
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;

use super::api::{Api, ConnectionMode, Failure};
use super::config::{Config, RecordsConfig};
use super::recorder::{Completion, Recorder};
use super::{Client, Workers};
pub use earlier::EarlierRecords;
use earlier::Inherited;
use program::Program;
use record::{Record, any_of};

/// The number of records that are read back concurrently.
const CONCURRENCY: usize = 4;

/// The limit on *turns* that wait for a response. A turn writes one record and reads it back, and turns start at a
/// steady rate. While the limit is reached, no turn starts.
const MAX_IN_FLIGHT: usize = 32;

/// The worker numbers under which the history lists writes, reads, and operations on shared records.
const WRITER: u32 = 0;
const READER: u32 = 1;
const CHANGER: u32 = 2;

/// An old record is read once in this many turns.
const TURNS_PER_OLD_READ: usize = 3;

pub struct RecordsClient {
    api: Api,
    /// The user's own client. If set, it receives the writes and reads instead of the HTTP API.
    program: Option<Program>,
    config: RecordsConfig,
    visible_within: Duration,
    verify_timeout: Duration,
    /// How many times one record's value occurs in the response to `list`, as measured at the start. For example, this
    /// is 2 if the API returns the value both as a title and as a text.
    mentions: OnceLock<u32>,
    /// Whether updating a deleted record fails instead of recreating it, as measured at the start.
    update_needs_record: OnceLock<bool>,
    /// The records that must be visible to reads by now, and that are never updated or deleted.
    visible: Mutex<Vec<Record>>,
    pool: Mutex<shared::Pool>,
    earlier: EarlierRecords,
    inherited: OnceLock<Inherited>,
}

impl RecordsClient {
    /// `command` is the command line of a user's own client program. It is empty if the HTTP API is used.
    ///
    /// # Errors
    /// The configuration has no `records`, or a secret is missing.
    pub fn new(config: &Config, earlier: EarlierRecords, command: &[String]) -> Result<Self> {
        let records = config.records.clone().context("the configuration has no `records`")?;
        Ok(Self {
            api: Api::new(&config.api, config.op_timeout(), config.op_timeout())?,
            program: (!command.is_empty()).then(|| Program::new(command.to_vec(), config.op_timeout())),
            visible_within: Duration::from_millis(records.visible_within_ms),
            config: records,
            verify_timeout: config.verify_timeout(),
            mentions: OnceLock::new(),
            update_needs_record: OnceLock::new(),
            visible: Mutex::default(),
            pool: Mutex::default(),
            earlier,
            inherited: OnceLock::new(),
        })
    }

    /// Writes a record, and returns it with the id under which it can be read.
    async fn write(&self, record: &Record) -> Result<Record, Failure> {
        let id = match &self.program {
            Some(program) => program.write(record).await?,
            None => self.api.write(&self.config.write, &record.values()).await?,
        };
        Ok(Record { id, value: record.value.clone() })
    }

    /// Returns the value that a read of the record finds, which may differ from the value that was written. Returns
    /// `None` if the record is missing.
    async fn read(&self, record: &Record, mode: ConnectionMode) -> Result<Option<String>, Failure> {
        if let Some(program) = &self.program {
            return program.read(record).await;
        }
        let response = self.api.send(&self.config.read, &record.values(), mode).await?;
        Ok(record.found_in(&self.config.read, &response).map(|found| self.api.quoted(&found)))
    }

    /// Starts turns at a steady rate, without waiting for earlier turns to finish.
    async fn work(self: Arc<Self>, recorder: Arc<Recorder>, running: CancellationToken) -> Result<()> {
        let pause = Duration::from_secs(1) / self.config.writes_per_second.max(1);
        let turns_awaiting_visibility = self.visible_within.div_duration_f32(pause) as usize;
        let mut turns = tokio::time::interval(pause);
        let mut under_way = JoinSet::new();
        let mut turn = 0;
        turns.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while running.run_until_cancelled(turns.tick()).await.is_some() {
            while let Some(ended) = under_way.try_join_next() {
                ended??;
            }
            if under_way.len() < MAX_IN_FLIGHT + turns_awaiting_visibility
                && !self.program.as_ref().is_some_and(Program::is_busy)
            {
                under_way.spawn(self.clone().take_turn(recorder.clone(), turn));
                turn += 1;
            }
        }
        while let Some(ended) = under_way.join_next().await {
            ended??;
        }
        Ok(())
    }

    async fn take_turn(self: Arc<Self>, recorder: Arc<Recorder>, turn: usize) -> Result<()> {
        let old = any_of(&self.visible.lock()).filter(|_| turn.is_multiple_of(TURNS_PER_OLD_READ)).cloned();
        tokio::try_join!(self.write_and_read(&recorder), self.read_back(&recorder, old), self.share(&recorder, turn))?;
        Ok(())
    }

    /// Writes a record and reads it back. If the write is not acknowledged, reads an earlier record instead: an API
    /// that cannot write must still not report existing records as missing.
    async fn write_and_read(&self, recorder: &Recorder) -> Result<()> {
        let record = Record::new();
        let name = &self.config.name;
        let operation = Operation::WriteRecord { id: record.id.clone(), value: record.value.clone() };
        let operation_id = recorder.invoke(WRITER, &OperationGroup::writes(name), operation)?;
        let record = match self.write(&record).await {
            Ok(record) => {
                recorder.complete(operation_id, Completion::ok(Reply::WriteRecord { id: record.id.clone() }))?;
                tokio::time::sleep(self.visible_within).await;
                self.visible.lock().push(record.clone());
                Some(record)
            }
            Err(failure) => {
                recorder.complete(operation_id, failure.completion)?;
                self.visible.lock().last().cloned()
            }
        };
        self.read_back(recorder, record).await
    }

    async fn read_back(&self, recorder: &Recorder, record: Option<Record>) -> Result<()> {
        let Some(record) = record else { return Ok(()) };
        let operation = Operation::ReadRecord { value: record.value.clone() };
        let operation_id = recorder.invoke(READER, &OperationGroup::reads(&self.config.name), operation)?;
        let read = self.read(&record, ConnectionMode::New).await;
        recorder.complete(
            operation_id,
            read.map_or_else(|failure| failure.completion, |found| Completion::ok(Reply::ReadRecord { found })),
        )
    }
}

#[async_trait]
impl Client for RecordsClient {
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        self.api.prepare(timeout, &running).await?;
        match &self.program {
            Some(program) => trial::try_program(program, timeout, &running).await?,
            None => self.try_templates(timeout, &running).await?,
        }
        let records = self.intact_earlier_records().await;
        self.inherited.get_or_init(|| Inherited { records, seen_us: recorder.now().wall_us });
        recorder.expect(OperationGroup::writes(&self.config.name));
        recorder.expect(OperationGroup::reads(&self.config.name));
        Ok([self.work(recorder, running)].into_iter().collect())
    }

    async fn verify(&self, recorder: &Arc<Recorder>) -> Result<()> {
        self.program.iter().for_each(Program::restart_readers);
        self.read_final_state(recorder).await
    }

    fn defect(&self) -> Option<String> {
        self.program.as_ref()?.defect()
    }
}
