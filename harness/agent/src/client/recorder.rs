//! Writes a client's *history* to a file: the start and the result of each operation, and what the client observed.

use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, bail};
use gauntlet_histories::history::{
    Dump, Entry, History, Observation, Operation, OperationGroup, Outcome, Reply, Stamp,
};
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::{Value, json};

/// The result of an operation.
#[derive(Debug)]
pub struct Completion {
    pub outcome: Outcome,
    pub reply: Option<Reply>,
    pub error: Option<String>,
}

impl Completion {
    pub fn ok(reply: Reply) -> Self {
        Self { outcome: Outcome::Ok, reply: Some(reply), error: None }
    }

    /// The connection was refused.
    pub fn refused(error: impl Into<String>) -> Self {
        Self { outcome: Outcome::Refused, reply: None, error: Some(error.into()) }
    }

    pub fn failed(error: impl Into<String>) -> Self {
        Self { outcome: Outcome::Failed, reply: None, error: Some(error.into()) }
    }

    /// The server closed the connection before responding.
    pub fn interrupted(error: impl Into<String>) -> Self {
        Self { reply: Some(Reply::Interrupted), ..Self::unknown(error) }
    }

    pub fn unknown(error: impl Into<String>) -> Self {
        Self { outcome: Outcome::Unknown, reply: None, error: Some(error.into()) }
    }

    /// Marks a failure as a [`Reply::WrongAnswer`] if `is_wrong`.
    pub fn wrong_if(self, is_wrong: bool) -> Self {
        if is_wrong { Self { reply: Some(Reply::WrongAnswer), ..self } } else { self }
    }

    /// A definite failure with this error, which may be a wrong answer.
    pub fn failed_with(error: impl Into<anyhow::Error>) -> Self {
        let error = error.into();
        Self::failed(format!("{error:#}")).wrong_if(super::wrong_answer::is_wrong_answer(error.as_ref()))
    }
}

/// Appends entries to one client's history, and counts the outcomes of its operations.
pub struct Recorder {
    client: String,
    directory: PathBuf,
    began: Instant,
    began_us: u64,
    next_id: AtomicU64,
    /// `None` after a failed write: appending to a truncated line would make the whole history unreadable.
    file: Mutex<Option<File>>,
    tallies: Mutex<Tallies>,
}

#[derive(Default)]
struct Tallies {
    /// The group of each operation in flight, by operation id.
    under_way: BTreeMap<u64, OperationGroup>,
    overall: Tally,
    groups: BTreeMap<OperationGroup, Tally>,
}

#[derive(Clone, Copy, Default, Serialize)]
struct Tally {
    ok: u64,
    refused: u64,
    failed: u64,
    unknown: u64,
}

impl Tally {
    fn add(&mut self, outcome: Outcome) {
        match outcome {
            Outcome::Ok => self.ok += 1,
            Outcome::Refused => self.refused += 1,
            Outcome::Failed => self.failed += 1,
            Outcome::Unknown => self.unknown += 1,
        }
    }
}

impl Recorder {
    /// Creates a new history file in `directory`, next to those of earlier instances of this client.
    ///
    /// # Errors
    /// The directory or the file cannot be created.
    pub fn create(directory: &Path, client: &str) -> Result<Self> {
        let began_us = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_micros() as u64);
        let client = format!("{client}-{:x}", began_us / 1000);
        std::fs::create_dir_all(directory).with_context(|| format!("{} could not be created", directory.display()))?;
        let path = directory.join(format!("{client}.jsonl"));
        let file = OpenOptions::new()
            .create_new(true)
            .append(true)
            .open(&path)
            .with_context(|| format!("the history {} could not be created", path.display()))?;
        Ok(Self {
            client,
            directory: directory.into(),
            began: Instant::now(),
            began_us,
            next_id: AtomicU64::new(0),
            file: Mutex::new(Some(file)),
            tallies: Mutex::default(),
        })
    }

    /// The client's id, unique across clients and restarts.
    pub fn client(&self) -> &str {
        &self.client
    }

    /// Makes [`Self::status`] list a group before any of its operations has completed. Otherwise, a caller that waits
    /// for successes in every listed group would not wait for this one.
    pub fn expect(&self, group: OperationGroup) {
        self.tallies.lock().groups.entry(group).or_default();
    }

    /// Records the start of an operation, and returns its id. Call this before the operation is sent. `process` is the
    /// number of the worker that sends it. `group` gathers operations that are expected to fail together, such as the
    /// writes to one shard.
    ///
    /// # Errors
    /// The history cannot be written. The caller must then not send the operation.
    pub fn invoke(&self, process: u32, group: &OperationGroup, op: Operation) -> Result<u64> {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        self.tallies.lock().under_way.insert(id, group.clone());
        let group = Some(group.clone());
        self.write(&Entry::Invoke { client: self.client.clone(), process, id, at: self.now(), group, op })?;
        Ok(id)
    }

    /// # Errors
    /// The history cannot be written; the outcome then stays unknown.
    pub fn complete(&self, id: u64, completion: Completion) -> Result<()> {
        let Completion { outcome, reply, error } = completion;
        let at = self.now();
        {
            let mut tallies = self.tallies.lock();
            tallies.overall.add(outcome);
            if let Some(group) = tallies.under_way.remove(&id) {
                tallies.groups.entry(group).or_default().add(outcome);
            }
        }
        self.write(&Entry::Complete { client: self.client.clone(), id, at, outcome, reply, error })
    }

    /// Records the start of an operation as [`Self::invoke`] does, awaits `send`, and records the result.
    pub async fn record(
        &self,
        process: u32,
        group: &OperationGroup,
        op: Operation,
        send: impl Future<Output = Completion>,
    ) -> Result<()> {
        let id = self.invoke(process, group, op)?;
        self.complete(id, send.await)
    }

    /// Records that the final state could not be read.
    ///
    /// # Errors
    /// Always: `error`, unless the history cannot be written.
    pub fn fail_dump(&self, dump: Dump, error: String) -> Result<()> {
        self.observe(Observation::DumpFailed { dump, error: error.clone() })?;
        bail!(error)
    }

    /// # Errors
    /// The history cannot be written.
    pub fn observe(&self, seen: Observation) -> Result<()> {
        self.write(&Entry::Observe { client: self.client.clone(), at: self.now(), seen })
    }

    /// Everything that this client has recorded, across restarts, as text.
    ///
    /// # Errors
    /// A file that cannot be read.
    pub fn text(&self) -> Result<String> {
        let mut text = String::new();
        for path in self.files()? {
            let part =
                std::fs::read_to_string(&path).with_context(|| format!("{} could not be read", path.display()))?;
            // Drop a partial last line left by a killed process.
            let complete_length = part.rfind('\n').map_or(0, |end| end + 1);
            text.push_str(&part[..complete_length]);
        }
        Ok(text)
    }

    /// Deletes this client's history files.
    pub fn delete(&self) -> Result<()> {
        for path in self.files()? {
            std::fs::remove_file(&path).with_context(|| format!("{} could not be deleted", path.display()))?;
        }
        Ok(())
    }

    fn files(&self) -> Result<Vec<PathBuf>> {
        let mut paths = Vec::new();
        let unreadable = || format!("{} could not be read", self.directory.display());
        for entry in std::fs::read_dir(&self.directory).with_context(unreadable)? {
            let path = entry.with_context(unreadable)?.path();
            if path.extension().is_some_and(|extension| extension == "jsonl") {
                paths.push(path);
            }
        }
        paths.sort();
        Ok(paths)
    }

    /// [`Recorder::text`], parsed.
    ///
    /// # Errors
    /// A file cannot be read or parsed.
    pub fn history(&self) -> Result<History> {
        self.text().and_then(|text| Ok(History::parse(&text)?)).context("the history cannot be read")
    }

    /// Operation counters, for users and for callers that wait for the client to make progress.
    pub fn status(&self) -> Value {
        let tallies = self.tallies.lock();
        let groups: BTreeMap<_, _> = tallies.groups.iter().map(|(group, tally)| (group.to_string(), tally)).collect();
        let mut status = json!(tallies.overall);
        status["client"] = json!(self.client);
        status["under_way"] = json!(tallies.under_way.len());
        status["groups"] = json!(groups);
        status
    }

    /// How many operations have ended without success.
    pub fn unsuccessful(&self) -> u64 {
        let overall = &self.tallies.lock().overall;
        overall.refused + overall.failed + overall.unknown
    }

    pub fn now(&self) -> Stamp {
        let mono_us = self.began.elapsed().as_micros() as u64;
        // Derive the time from one initial wall-clock reading, so that a clock step does not reorder this client's
        // entries.
        Stamp { mono_us, wall_us: self.began_us + mono_us }
    }

    fn write(&self, entry: &Entry) -> Result<()> {
        let line = entry.line().context("a record cannot be written as JSON")?;
        let mut guard = self.file.lock();
        let file = guard.as_mut().context("the history could not be written before and is closed")?;
        if let Err(error) = file.write_all(line.as_bytes()) {
            *guard = None;
            return Err(error).context("the history cannot be written");
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group() -> OperationGroup {
        OperationGroup::Service("g".into())
    }

    fn probe() -> Operation {
        Operation::HttpProbe { target: "t".into() }
    }

    #[test]
    fn a_group_that_has_not_begun_has_no_successes() {
        let directory = tempfile::tempdir().unwrap();
        let recorder = Recorder::create(directory.path(), "c").unwrap();
        recorder.expect(group());
        assert_eq!(recorder.status()["groups"]["service:g"]["ok"], 0);
    }

    #[test]
    fn invocation_is_in_the_file_before_the_operation_begins() {
        let directory = tempfile::tempdir().unwrap();
        let recorder = Recorder::create(directory.path(), "c").unwrap();
        let id = recorder.invoke(0, &group(), probe()).unwrap();
        assert_eq!(recorder.history().unwrap().attempts[0].outcome, Outcome::Unknown);
        recorder.complete(id, Completion::ok(Reply::HttpProbe { status: 200 })).unwrap();
        assert_eq!(recorder.history().unwrap().attempts[0].outcome, Outcome::Ok);
        assert_eq!(recorder.status()["groups"]["service:g"]["ok"], 1);
        assert_eq!(recorder.status()["under_way"], 0);
    }

    #[test]
    fn write_that_failed_closes_the_history_and_leaves_it_readable() {
        let directory = tempfile::tempdir().unwrap();
        let recorder = Recorder::create(directory.path(), "c").unwrap();
        recorder.invoke(0, &group(), probe()).unwrap();
        // Every write to `/dev/full` fails with ENOSPC.
        let real = recorder.file.lock().replace(OpenOptions::new().write(true).open("/dev/full").unwrap());
        let error = format!("{:#}", recorder.invoke(0, &group(), probe()).unwrap_err());
        assert!(error.contains("No space left"), "{error}");
        assert!(recorder.invoke(0, &group(), probe()).unwrap_err().to_string().contains("is closed"));
        real.unwrap().write_all(b"{\"kind\":\"inv").unwrap();
        assert_eq!(recorder.history().unwrap().attempts.len(), 1);
    }

    #[test]
    fn history_spans_client_restarts() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("c-0.jsonl"), "{\"kind\":\"invoke\",\"client\":\"c-0\",\"process\":0,\"id\":1,\"at\":{\"mono_us\":1,\"wall_us\":1},\"op\":{\"type\":\"http_probe\",\"target\":\"t\"}}\n\
            {\"kind\":\"comp").unwrap();
        let recorder = Recorder::create(directory.path(), "c").unwrap();
        recorder.invoke(0, &group(), probe()).unwrap();
        let history = recorder.history().unwrap();
        assert_eq!(history.attempts.len(), 2);
        assert!(history.attempts.iter().all(|attempt| attempt.outcome == Outcome::Unknown));
    }
}
