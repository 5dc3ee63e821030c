//! Reads every record once more after the last write. Then counts how often each record occurs in the response to the
//! contract's `list` request.

use std::collections::HashMap;
use std::time::Duration;

use anyhow::{Result, bail};
use futures::{StreamExt, TryStreamExt, stream};
use gauntlet_histories::checkers::shared::{Unsettled, unsettled};
use gauntlet_histories::history::{Attempt, Dump, History, Observation, Operation, OperationGroup, Outcome, Reply};
use gauntlet_model::contract::request::{Request, Values};
use tokio::time::{Instant, sleep, timeout_at};
use tokio_util::sync::CancellationToken;

use super::earlier::Inherited;
use super::program::Program;
use super::record::{Record, values_in};
use super::shared::Shared;
use super::{CONCURRENCY, READER, RecordsClient};
use crate::client::api::{ConnectionMode, Failure, retry_during_startup};
use crate::client::recorder::{Completion, Recorder};

/// How long to keep looking for missing records, in addition to the contract's `visibleWithin`. The wait starts again
/// whenever a late record appears. A record that only appears late counts as stale, not as lost.
pub(super) const LAGS_AT_MOST: Duration = Duration::from_secs(5);
pub(super) const PAUSE: Duration = Duration::from_millis(250);

const MAX_LISTINGS: u32 = 4;
const MAX_PAGES: u32 = 10_000;

/// The contents of the API's list of records.
#[derive(Default)]
pub(super) struct Listed {
    /// How often each value occurs.
    pub mentions: HashMap<String, u32>,
    /// A description of the last request and its response, for error messages.
    pub last: String,
}

/// A record whose final state is read.
struct Pending {
    record: Record,
    is_acknowledged: bool,
    /// The result of the last answered read. `Some(None)` means that the record was missing.
    found: Option<Option<String>>,
    /// The result of the first answered read, kept only if it was not the acknowledged value.
    missed: Option<Option<String>>,
}

impl Pending {
    /// Returns the record of a write `attempt` if it has to be read back. An acknowledged write is always read back. A
    /// refused write is read back only if the client chose the id, since its id is unknown otherwise.
    fn from_attempt(attempt: &Attempt, server_chooses_ids: bool) -> Option<Self> {
        let Operation::WriteRecord { id, value } = &attempt.op else { return None };
        let id = match (&attempt.reply, attempt.outcome) {
            (Some(Reply::WriteRecord { id }), _) => id,
            (_, Outcome::Failed) if !server_chooses_ids => id,
            _ => return None,
        };
        Some(Self::new(Record { id: id.clone(), value: value.clone() }, attempt.is_ok()))
    }

    fn new(record: Record, is_acknowledged: bool) -> Self {
        Self { record, is_acknowledged, found: None, missed: None }
    }

    fn is_settled(&self) -> bool {
        self.found.as_ref().is_some_and(|found| !self.is_acknowledged || found.as_ref() == Some(&self.record.value))
    }
}

impl RecordsClient {
    /// # Errors
    /// Some records, or the list, could not be read. The failure is also recorded in the history.
    pub(super) async fn read_final_state(&self, recorder: &Recorder) -> Result<()> {
        let mut history = recorder.history()?;
        // If the login has expired, the API may report existing records as missing. So log in again first.
        self.api.log_in().await;
        let server_chooses_ids =
            self.config.write.id.is_some() || self.program.as_ref().is_some_and(Program::chooses_keys);
        let mut all: Vec<Pending> =
            history.attempts.iter().filter_map(|attempt| Pending::from_attempt(attempt, server_chooses_ids)).collect();
        let session_records = all.len();
        let Inherited { records, seen_us } = self.inherited.get().cloned().unwrap_or_default();
        all.extend(records.into_iter().map(|record| Pending::new(record, true)));
        let (last_error, shared) = tokio::join!(self.read_all(&mut all), self.settle_shared(recorder, &mut history));
        shared?;
        let not_read = all.iter().filter(|pending| pending.found.is_none()).count();
        for Pending { record: Record { id, value }, found, .. } in all.split_off(session_records) {
            let Some(found) = found else { continue };
            recorder.observe(Observation::EarlierRecord { id, value, seen_us, found })?;
        }
        self.earlier.add(
            all.iter()
                .filter(|pending| pending.is_acknowledged && pending.is_settled())
                .map(|pending| pending.record.clone()),
        );
        for Pending { record, found, missed, .. } in all {
            // If the first read did not return the written value, record that read even though a retry did return it.
            // The retry may have reached another pod.
            if let Some(missed) = missed.filter(|missed| Some(missed) != found.as_ref()) {
                let operation = Operation::ReadRecord { value: record.value.clone() };
                let number = recorder.invoke(READER, &OperationGroup::reads(&self.config.name), operation)?;
                recorder.complete(number, Completion::ok(Reply::ReadRecord { found: missed }))?;
            }
            let observation = found.map(|value| Observation::Value { key: record.value, value, revision: None });
            observation.into_iter().try_for_each(|observation| recorder.observe(observation))?;
        }
        if not_read > 0 {
            return recorder
                .fail_dump(Dump::Values, format!("{not_read} records could not be read; last seen: {last_error}"));
        }
        recorder.observe(Observation::DumpComplete { dump: Dump::Values, count: session_records as u64 })?;
        self.count_listed(recorder, &history.attempts).await
    }

    /// Reads the records repeatedly, until each read has been answered and each acknowledged record has the value that
    /// was written. Gives up if it makes no progress for too long. Returns the last error.
    async fn read_all(&self, all: &mut [Pending]) -> String {
        let mut last_change = Instant::now();
        let mut last_error = "no response".to_owned();
        loop {
            let unsettled_records: Vec<&mut Pending> = all.iter_mut().filter(|pending| !pending.is_settled()).collect();
            let reads: Vec<_> = unsettled_records
                .into_iter()
                .map(|pending| async { (self.read(&pending.record, ConnectionMode::New).await, pending) })
                .collect();
            let mut reads = stream::iter(reads).buffer_unordered(CONCURRENCY);
            let mut last_answer = last_change;
            while let Ok(Some((read, pending))) = timeout_at(last_answer + self.verify_timeout, reads.next()).await {
                match read {
                    Ok(found) => {
                        last_answer = Instant::now();
                        let before = pending.found.replace(found);
                        if before.is_none() && !pending.is_settled() {
                            pending.missed.clone_from(&pending.found);
                        }
                        last_change = if before.is_none() || pending.is_settled() { last_answer } else { last_change };
                    }
                    Err(failure) => last_error = failure.message(),
                }
            }
            drop(reads);
            let is_all_read = all.iter().all(|pending| pending.found.is_some());
            let wait_limit = if is_all_read { self.visible_within + LAGS_AT_MOST } else { self.verify_timeout };
            if all.iter().all(Pending::is_settled) || last_change.elapsed() >= wait_limit {
                return last_error;
            }
            sleep(PAUSE).await;
        }
    }

    /// Reads the shared records, which several workers have updated or deleted, until each shows its acknowledged
    /// changes. Gives up if it makes no progress for too long. A record that cannot be read is not an error here,
    /// because the checker of the history reports it.
    async fn settle_shared(&self, recorder: &Recorder, history: &mut History) -> Result<()> {
        let mut last_change = Instant::now();
        let mut unsettled_records = unsettled(history);
        while !unsettled_records.is_empty() {
            let reads: Vec<_> = unsettled_records.iter().map(|pending| self.observe_shared(pending)).collect();
            let mut reads = stream::iter(reads).buffer_unordered(CONCURRENCY);
            let mut last_answer = Instant::now();
            while let Ok(Some(read)) = timeout_at(last_answer + self.verify_timeout, reads.next()).await {
                let Some(observation) = read else { continue };
                last_answer = Instant::now();
                history.observations.push(observation.clone());
                recorder.observe(observation)?;
            }
            drop(reads);
            let before = std::mem::replace(&mut unsettled_records, unsettled(history));
            let is_all_read = unsettled_records.iter().all(|pending| pending.is_read);
            let wait_limit = if is_all_read { self.visible_within + LAGS_AT_MOST } else { self.verify_timeout };
            if before != unsettled_records {
                last_change = Instant::now();
            } else if last_change.elapsed() >= wait_limit {
                break;
            } else {
                sleep(PAUSE).await;
            }
        }
        Ok(())
    }

    async fn observe_shared(&self, unsettled_record: &Unsettled) -> Option<Observation> {
        let record = Record { id: unsettled_record.id.clone(), value: unsettled_record.record.clone() };
        let shared = Shared { may_be_deleted: unsettled_record.may_be_deleted, ..Shared::new(record) };
        let (values, _) = self.read_shared(&shared).await.ok()?;
        Some(Observation::Shared { record: unsettled_record.record.clone(), values })
    }

    async fn count_listed(&self, recorder: &Recorder, attempts: &[Attempt]) -> Result<()> {
        let Some(mentions_per_record) = self.mentions.get() else { return Ok(()) };
        let written = attempts.iter().filter_map(|attempt| match &attempt.op {
            Operation::WriteRecord { id, value } => Some(Record { id: id.clone(), value: value.clone() }),
            _ => None,
        });
        let written: Vec<Record> = written.collect();
        let listed = match self.settled_list(&written).await {
            Ok(listed) => listed,
            Err(error) => return recorder.fail_dump(Dump::List, format!("{error:#}")),
        };
        let count = written.len() as u64;
        for Record { value, .. } in written {
            let times = listed.mentions.get(&value).map_or(0, |mentions| mentions.div_ceil(*mentions_per_record));
            recorder.observe(Observation::Listed { value, times })?;
        }
        recorder.observe(Observation::DumpComplete { dump: Dump::List, count })
    }

    /// Fetches the list of records. A list with pages is fetched again until two consecutive results agree, because a
    /// write that timed out may be stored while the pages are being read, and push a record from one page to the next.
    async fn settled_list(&self, records: &[Record]) -> Result<Listed> {
        let never_cancelled = CancellationToken::new();
        let list = || retry_during_startup(self.verify_timeout * 4, &never_cancelled, || self.list(records));
        let mut listed = list().await?;
        if !self.config.list.as_ref().is_some_and(|list| list.placeholders().contains("page")) {
            return Ok(listed);
        }
        for _ in 0..MAX_LISTINGS {
            let earlier = std::mem::replace(&mut listed, list().await?);
            if records.iter().all(|record| earlier.mentions.get(&record.value) == listed.mentions.get(&record.value)) {
                return Ok(listed);
            }
        }
        bail!("the list kept changing while its pages were read")
    }

    /// Fetches the API's list of records. If the `list` request is a search, only the given `records` are searched for.
    pub(super) async fn list(&self, records: &[Record]) -> Result<Listed, Failure> {
        let Some(list) = &self.config.list else { return Ok(Listed::default()) };
        let placeholders = list.placeholders();
        if placeholders.contains("value") {
            return self.search(list, records).await;
        }
        let mut listed = Listed::default();
        let mut previous = None;
        for page in 1..=if placeholders.contains("page") { MAX_PAGES } else { 1 } {
            let values: Values = [("page".to_owned(), page.to_string())].into();
            let response = match self.api.send(list, &values, ConnectionMode::Kept).await {
                Err(failure) if page > 1 && failure.status == Some(400) => break,
                answered => answered?,
            };
            listed.last = self.api.failure(list, &values, &response, "").message();
            // Stop at a page without new values, because some APIs repeat the last page forever. But while no value has
            // been found yet, stop only if a page equals the previous one, since the first pages may contain only the
            // application's own data.
            let has_new = values_in(&response.body).any(|value| !listed.mentions.contains_key(value));
            if !has_new && (!listed.mentions.is_empty() || previous.as_ref() == Some(&response.body)) {
                break;
            }
            values_in(&response.body).for_each(|value| *listed.mentions.entry(value.to_owned()).or_default() += 1);
            previous = Some(response.body);
        }
        Ok(listed)
    }

    /// Searches for each record's value, and counts how often the response mentions it. A response may echo the search
    /// term. So this first searches for a value that was never written, and subtracts that count from the others.
    async fn search(&self, list: &Request, records: &[Record]) -> Result<Listed, Failure> {
        let (echoes, _) = self.search_one(list, Record::new()).await?;
        let searches: Vec<_> = records.iter().map(|record| self.search_one(list, record.clone())).collect();
        let found: Vec<(u32, String)> = stream::iter(searches).buffered(CONCURRENCY).try_collect().await?;
        let last = found.last().map(|(_, exchange)| exchange.clone()).unwrap_or_default();
        let listed = records.iter().zip(found).filter(|(_, (mentions, _))| *mentions > echoes);
        Ok(Listed {
            mentions: listed.map(|(record, (mentions, _))| (record.value.clone(), mentions - echoes)).collect(),
            last,
        })
    }

    async fn search_one(&self, list: &Request, record: Record) -> Result<(u32, String), Failure> {
        let response = self.api.send(list, &record.values(), ConnectionMode::Kept).await?;
        let mentions = response.body.matches(&record.value).count() as u32;
        Ok((mentions, self.api.failure(list, &record.values(), &response, "").message()))
    }
}
