//! Runs a client program that the user has written. Each process of the program gets one request at a time on standard
//! input, and responds on standard output.
//!
//! If a process exits, hangs or sends an invalid response, the program has a *defect*. The session's history is then
//! not checked.

use std::collections::VecDeque;
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use gauntlet_findings::duration::HumanDuration;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::record::Record;
use crate::client::api::Failure;
use crate::client::excerpt::excerpt;
use crate::client::recorder::Completion;

/// The maximum number of writer processes, and of reader processes.
const PROCESSES: usize = 4;

/// How long a process may keep running after its stdin is closed, before it is killed and can be replaced.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);

const LAST_LINES: usize = 20;
const LONGEST_LINE: u64 = 64 * 1024;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Response {
    id: u64,
    outcome: Outcome,
    /// The key under which a write is stored, if the server chose it.
    key: Option<String>,
    value: Option<String>,
    error: Option<String>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Outcome {
    Ok,
    Failed,
    Unknown,
}

pub struct Program {
    command: Vec<String>,
    responds_within: Duration,
    writers: Pool,
    /// Readers are separate processes, so that a read cannot be served from a writer's memory.
    readers: Pool,
    next_id: AtomicU64,
    chooses_keys: AtomicBool,
    defect: OnceLock<String>,
}

struct Pool {
    idle: Mutex<Vec<Process>>,
    /// Limits the number of processes to [`PROCESSES`].
    slots: Arc<Semaphore>,
}

impl Pool {
    fn new() -> Self {
        Self { idle: Mutex::default(), slots: Arc::new(Semaphore::new(PROCESSES)) }
    }
}

impl Program {
    pub fn new(command: Vec<String>, responds_within: Duration) -> Self {
        Self {
            command,
            responds_within,
            writers: Pool::new(),
            readers: Pool::new(),
            next_id: AtomicU64::new(1),
            chooses_keys: AtomicBool::new(false),
            defect: OnceLock::new(),
        }
    }

    /// Writes a record, and returns the key under which it can be read. That is the record's id, unless the program
    /// responds with another key.
    pub async fn write(&self, record: &Record) -> Result<String, Failure> {
        let response =
            self.send(&self.writers, json!({"op": "write", "key": record.id, "value": record.value})).await?;
        let key = response.key.unwrap_or_else(|| record.id.clone());
        self.chooses_keys.fetch_or(key != record.id, Ordering::Relaxed);
        Ok(key)
    }

    /// Reads the value under the record's key. Returns `None` if there is no such key.
    pub async fn read(&self, record: &Record) -> Result<Option<String>, Failure> {
        let response = self.send(&self.readers, json!({"op": "read", "key": record.id})).await?;
        Ok(response.value.as_deref().map(excerpt))
    }

    /// Whether a write would have to wait for a process.
    pub fn is_busy(&self) -> bool {
        self.writers.slots.available_permits() == 0
    }

    pub fn chooses_keys(&self) -> bool {
        self.chooses_keys.load(Ordering::Relaxed)
    }

    /// Replaces the reader processes, so that the next reads cannot come from a cache.
    pub fn restart_readers(&self) {
        self.readers.idle.lock().clear();
    }

    /// The first defect of the program, with the last lines of that process's stderr.
    pub fn defect(&self) -> Option<String> {
        self.defect.get().cloned()
    }

    /// Sends a request to a process of the `pool`. If the operation does not succeed, the process is replaced, so that
    /// the user's program needs no logic to reconnect.
    async fn send(&self, pool: &Pool, request: Value) -> Result<Response, Failure> {
        let failure = |completion| Failure { status: None, completion };
        let slot = pool.slots.clone().acquire_owned().await;
        if self.defect.get().is_some() {
            return Err(failure(Completion::failed("not sent, since the program has a defect")));
        }
        let (process, response) = self.exchange(pool, request).await.map_err(|defect| {
            self.defect.get_or_init(|| format!("{defect:#}"));
            failure(Completion::unknown("the program has a defect"))
        })?;
        let error = excerpt(response.error.as_deref().unwrap_or("the client gave no reason"));
        let completion = match response.outcome {
            Outcome::Ok => {
                pool.idle.lock().push(process);
                return Ok(response);
            }
            Outcome::Failed => Completion::failed(error),
            Outcome::Unknown => Completion::unknown(error),
        };
        tokio::spawn(async move {
            drop(process.input);
            sleep(EXIT_TIMEOUT).await;
            drop((process.child, process.output, process.log_reader, slot));
        });
        Err(failure(completion))
    }

    async fn exchange(&self, pool: &Pool, mut request: Value) -> Result<(Process, Response)> {
        let idle = pool.idle.lock().pop();
        let mut process = idle.map_or_else(|| Process::start(&self.command), Ok)?;
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        request["id"] = id.into();
        let timeout_message =
            || format!("it did not respond to {request} within {}", HumanDuration(self.responds_within));
        match timeout(self.responds_within, process.ask(id, &request))
            .await
            .ok()
            .with_context(timeout_message)
            .flatten()
        {
            Ok(response) => Ok((process, response)),
            Err(defect) => bail!("{defect:#}{}", process.last_lines().await),
        }
    }
}

/// A running process of the user's program. Dropping this value kills the process.
struct Process {
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    /// The last lines of the process's stderr.
    log: Arc<Mutex<VecDeque<String>>>,
    log_reader: AbortOnDropHandle<()>,
}

impl Process {
    fn start(command: &[String]) -> Result<Self> {
        let (program, arguments) = command.split_first().context("it has no command")?;
        let mut command = Command::new(program);
        command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.kill_on_drop(true).spawn().with_context(|| format!("`{program}` cannot be started"))?;
        let input = child.stdin.take().context("it has no standard input")?;
        let output = BufReader::new(child.stdout.take().context("it has no standard output")?);
        let mut errors = BufReader::new(child.stderr.take().context("it has no standard error")?);
        let log = Arc::new(Mutex::new(VecDeque::new()));
        let lines = log.clone();
        let log_reader = AbortOnDropHandle::new(tokio::spawn(async move {
            while let Some(line) = next_line(&mut errors).await {
                let mut lines = lines.lock();
                lines.push_back(excerpt(&line));
                if lines.len() > LAST_LINES {
                    lines.pop_front();
                }
            }
        }));
        Ok(Self { child, input, output, log, log_reader })
    }

    async fn ask(&mut self, id: u64, request: &Value) -> Result<Response> {
        // Ignore write errors: if the process has exited, its output ends too, and its exit status is more useful than
        // "broken pipe".
        let _ = self.input.write_all(format!("{request}\n").as_bytes()).await;
        let Some(line) = next_line(&mut self.output).await else {
            bail!("it ended ({}) without a response to {request}", self.child.wait().await?);
        };
        let invalid_response = || format!("it responded to {request} with `{}`", excerpt(&line));
        let response: Response = serde_json::from_str(&line).with_context(invalid_response)?;
        ensure!(response.id == id, "{}, which has another id", invalid_response());
        Ok(response)
    }

    async fn last_lines(mut self) -> String {
        drop(self.child);
        // Wait only briefly for the end of stderr, since a child of the process may keep the pipe open.
        let _ = timeout(EXIT_TIMEOUT, &mut self.log_reader).await;
        let lines = Vec::from(self.log.lock().clone());
        if lines.is_empty() { String::new() } else { format!("; its last lines:\n{}", lines.join("\n")) }
    }
}

/// Reads one line of at most [`LONGEST_LINE`] bytes. Returns `None` at the end of the output.
async fn next_line(output: &mut BufReader<impl AsyncRead + Unpin>) -> Option<String> {
    let mut line = Vec::new();
    let length = output.take(LONGEST_LINE).read_until(b'\n', &mut line).await.ok()?;
    (length > 0).then(|| String::from_utf8_lossy(&line).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_histories::history::Outcome as Recorded;

    /// A shell program that runs the script `each` for every request, with the request's id in `$id`.
    fn program(each: &str) -> Program {
        let script = format!(r#"while read -r line; do id=${{line#*'"id":'}}; id=${{id%%[,\}}]*}}; {each}; done"#);
        Program::new(vec!["sh".to_owned(), "-c".to_owned(), script], Duration::from_secs(3))
    }

    fn responding(fields: &str) -> Program {
        program(&format!("echo \"{{\\\"id\\\": $id, {}}}\"", fields.replace('\'', "\\\"")))
    }

    #[tokio::test]
    async fn a_process_stays_while_it_succeeds_and_none_reads_what_it_has_written() {
        let program = responding("'outcome': 'ok', 'key': '$$', 'value': '$$'");
        let record = Record::new();
        let writer = program.write(&record).await.unwrap();
        assert_eq!(program.write(&record).await.unwrap(), writer);
        assert!(program.read(&record).await.unwrap().is_some_and(|reader| reader != writer));
        assert!(program.chooses_keys());
        assert_eq!(responding("'outcome': 'ok', 'value': null").read(&record).await.unwrap(), None);
    }

    #[tokio::test]
    async fn an_operation_without_success_is_no_defect_and_restarts_the_process() {
        for (outcome, expected) in [("failed", Recorded::Failed), ("unknown", Recorded::Unknown)] {
            let program = responding(&format!("'outcome': '{outcome}', 'error': '$$'"));
            let first = program.write(&Record::new()).await.unwrap_err();
            let second = program.write(&Record::new()).await.unwrap_err();
            assert_eq!((first.completion.outcome, program.defect()), (expected, None));
            assert_ne!(first.message(), second.message());
        }
    }

    #[tokio::test]
    async fn a_crash_a_hang_and_nonsense_are_defects_with_the_last_lines() {
        for (program, expected) in [
            (program("seq 30 >&2; exit 3"), ["it ended (exit status: 3)", "its last lines:\n11\n12\n"]),
            (program("echo connecting >&2"), ["did not respond", "within 3s; its last lines:\nconnecting"]),
            (program("echo hello"), ["with `hello`", "expected value"]),
            (program(r#"echo '{"id": 0, "outcome": "ok"}'"#), ["it responded", "another id"]),
            (responding("'outcome': 'fine'"), ["it responded", "unknown variant `fine`"]),
            (Program::new(vec!["/absent".to_owned()], Duration::ZERO), ["`/absent` cannot be started", "No such"]),
        ] {
            assert_eq!(program.write(&Record::new()).await.unwrap_err().completion.outcome, Recorded::Unknown);
            let defect = program.defect().unwrap();
            assert!(expected.iter().all(|part| defect.contains(part)), "{defect}");
        }
    }
}
