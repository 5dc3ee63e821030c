//! Tries the contract's request templates on one record, so that an error in a template is not blamed on the system.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use gauntlet_model::contract::request::Request;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::RecordsClient;
use super::final_state::{LAGS_AT_MOST, PAUSE};
use super::program::Program;
use super::record::Record;
use super::shared::Shared;
use crate::client::api::{ConnectionMode, Failure, retry_during_startup};
use crate::lifecycle::retry_until_reached;

/// Waits until a user's own client has written a record and answered a read. The read need not find the record, because
/// a lost write should later fail a check of the system, and not be reported as a setup error.
///
/// # Errors
/// The program has a defect, or no operation has succeeded `within` the time limit.
pub(super) async fn try_program(program: &Program, within: Duration, running: &CancellationToken) -> Result<()> {
    let attempt = || async {
        let record = Record::new();
        let result = async { program.read(&Record { id: program.write(&record).await?, ..Record::new() }).await }.await;
        if program.defect().is_some() { Ok(()) } else { result.map(drop).map_err(|failure| failure.message()) }
    };
    retry_until_reached("its server", within, running, attempt).await?;
    program.defect().map_or(Ok(()), |defect| bail!(defect))
}

impl RecordsClient {
    /// # Errors
    /// A template does not work. The error names the template, and quotes the request and the response.
    pub(super) async fn try_templates(&self, within: Duration, running: &CancellationToken) -> Result<()> {
        let written = retry_during_startup(within, running, || async { self.write(&Record::new()).await }).await;
        let record = written.context("`write` does not work")?;
        self.try_read(&record, within, running).await.context("`read` does not find what `write` has written")?;
        let never_written = self.try_miss(&record.never_written(), within, running).await;
        never_written
            .context("`read` must miss a record that was never written, or a lost one would not be noticed")?;
        if self.config.list.is_some() {
            self.try_list(&record, within, running).await.context("`list` does not work")?;
        }
        if let Some(update) = &self.config.update {
            retry_during_startup(within, running, || self.try_change(update))
                .await
                .context("`update` does not work")?;
        }
        if let Some(delete) = &self.config.delete {
            let deleted = retry_during_startup(within, running, || self.try_change(delete)).await;
            let is_refused = self.refuses_update(&deleted.context("`delete` does not work")?).await;
            self.update_needs_record.get_or_init(|| is_refused);
        }
        Ok(())
    }

    /// Whether the API refuses to update a deleted record. Returns `false` without trying if the contract allows
    /// changes to become visible late, because an update may then succeed before the delete has propagated.
    async fn refuses_update(&self, deleted: &Shared) -> bool {
        let Some(update) = self.config.update.as_ref().filter(|_| self.visible_within.is_zero()) else { return false };
        let sent = self.change(update, deleted, deleted.record.versions().nth(1).as_ref()).await;
        sent.is_err_and(|failure| self.is_missing(&failure))
    }

    fn is_missing(&self, failure: &Failure) -> bool {
        failure.status.is_some_and(|status| self.config.read.is_missing(status))
    }

    /// Writes a new record, and sends the update or delete `request` for it. Whether the change takes effect is not
    /// checked here. A change without effect is a defect of the system, and the checks of the history report it.
    async fn try_change(&self, request: &Request) -> Result<Shared, Failure> {
        let mut shared = Shared::new(self.write(&Record::new()).await?);
        let value = shared.record.versions().nth(1);
        let deadline = Instant::now() + self.visible_within + LAGS_AT_MOST;
        loop {
            let is_late = Instant::now() >= deadline;
            let (_, saved) = self.read_shared(&shared).await?;
            if saved.is_some() || is_late {
                shared.saved = saved.unwrap_or_default();
                match self.change(request, &shared, value.as_ref()).await {
                    Err(failure) if !is_late && self.is_missing(&failure) => {}
                    ended => return ended.map(|()| shared),
                }
            }
            sleep(PAUSE).await;
        }
    }

    /// Reads the record until it is found. A record that appears late is not an error here. That is a defect of the
    /// system, and the checks of the history report it.
    async fn try_read(&self, record: &Record, within: Duration, running: &CancellationToken) -> Result<()> {
        let read = &self.config.read;
        let values = record.values();
        let deadline = Instant::now() + self.visible_within + LAGS_AT_MOST;
        loop {
            let response =
                retry_during_startup(within, running, || self.api.send(read, &values, ConnectionMode::New)).await?;
            if record.found_in(read, &response).as_ref() == Some(&record.value) {
                return Ok(());
            }
            let location = read.value.clone().map_or(String::new(), |part| format!(" at `{}`", String::from(part)));
            let remark = format!(", which lacks {}{location}", record.value);
            ensure!(Instant::now() < deadline, self.api.failure(read, &values, &response, &remark).message());
            sleep(PAUSE).await;
        }
    }

    async fn try_miss(&self, record: &Record, within: Duration, running: &CancellationToken) -> Result<()> {
        let read = &self.config.read;
        let values = record.values();
        let answered =
            retry_during_startup(within, running, || self.api.send(read, &values, ConnectionMode::New)).await;
        let response = answered.context("if this status means that there is no such record, add it to `missing`")?;
        if record.found_in(read, &response).is_some() {
            bail!(self.api.failure(read, &values, &response, "").message());
        }
        Ok(())
    }

    async fn try_list(&self, record: &Record, within: Duration, running: &CancellationToken) -> Result<()> {
        let deadline = Instant::now() + LAGS_AT_MOST;
        loop {
            let listed = retry_during_startup(within, running, || self.list(std::slice::from_ref(record))).await?;
            if let Some(mentions) = listed.mentions.get(&record.value) {
                self.mentions.get_or_init(|| *mentions);
                return Ok(());
            }
            ensure!(Instant::now() < deadline, "it lacks {}, and may need {{page}}: {}", record.value, listed.last);
            sleep(PAUSE).await;
        }
    }
}
