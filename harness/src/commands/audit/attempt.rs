//! Executes one audit attempt as a `gauntlet run` child process, and reads its events as they arrive. Terminates the
//! process as soon as the events decide the result.

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_recording::event::Record;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::convert::Infallible;
use std::process::Stdio;
use tokio::io::{AsyncBufReadExt, AsyncRead, BufReader};
use tokio::process::Command;
use tokio_util::sync::CancellationToken;

/// The events that a run wrote.
pub struct RunOutput {
    pub records: Vec<Record>,
    /// The run was terminated because its result was decided.
    pub is_ended_early: bool,
}

/// Runs a command that writes events to stdout. Sends it SIGTERM once `is_decided` is true for the events so far, or on
/// interruption, and then waits for it to clean up.
///
/// # Errors
/// The command cannot be started, or writes something other than events.
pub async fn events_of(
    mut command: Command,
    is_decided: impl Fn(&[Record]) -> bool,
    interrupted: &CancellationToken,
) -> Result<RunOutput, Error> {
    let doing = || "cannot run this program";
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn().with_context(doing)?;
    let pid = child.id().and_then(|pid| i32::try_from(pid).ok()).map(Pid::from_raw);
    let output = child.stdout.take().ok_or_else(|| Error::harness("this program has no standard output"))?;
    let terminate = interrupted.child_token();
    let decided = CancellationToken::new();
    let send_sigterm = async {
        terminate.cancelled().await;
        if let Some(pid) = pid {
            // The process may have exited already.
            let _ = kill(pid, Signal::SIGTERM);
        }
        std::future::pending::<Infallible>().await
    };
    let on_event = |records: &[Record]| {
        if !decided.is_cancelled() && is_decided(records) {
            decided.cancel();
            terminate.cancel();
        }
    };
    let records = tokio::select! {
        records = read(output, on_event) => records,
        never = send_sigterm => match never {},
    };
    child.wait().await.with_context(doing)?;
    Ok(RunOutput { records: records?, is_ended_early: decided.is_cancelled() })
}

/// Reads events to the end of the stream, even after an invalid line, so that the writer never blocks. A last line that
/// a crash truncated is ignored.
async fn read(output: impl AsyncRead + Unpin, on_event: impl Fn(&[Record])) -> Result<Vec<Record>, Error> {
    let mut output = BufReader::new(output);
    let mut line = String::new();
    let mut records = Vec::new();
    let mut first_error = None;
    while output.read_line(&mut line).await.with_context(|| "cannot read the events of a run")? > 0 {
        match Record::from_line(&line) {
            Ok(record) => {
                records.push(record);
                on_event(&records);
            }
            Err(error) if line.ends_with('\n') => first_error = first_error.or(Some(error)),
            Err(_) => {}
        }
        line.clear();
    }
    first_error.map_or(Ok(records), |error| Err(Error::harness(error.message)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_recording::Event;

    const INTERRUPTED: &str = r#"{"schema":5,"at_ms":5,"event":"interrupted"}"#;

    fn shell(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    #[tokio::test]
    async fn a_run_is_ended_once_it_is_decided_and_cleans_up() {
        // The script would sleep for an hour if it did not get SIGTERM.
        let script = format!(
            "trap 'kill -KILL $!; echo '\\''{INTERRUPTED}'\\''; exit 130' TERM; \
             sleep 3600 >&- & echo '{INTERRUPTED}'; wait"
        );
        let output = events_of(shell(&script), |records| records.len() == 1, &CancellationToken::new()).await.unwrap();
        assert!(output.is_ended_early);
        assert_eq!(output.records.len(), 2, "events written during cleanup count");
    }

    #[tokio::test]
    async fn an_interrupted_audit_ends_its_runs_which_decides_nothing() {
        let interrupted = CancellationToken::new();
        interrupted.cancel();
        let output = events_of(shell("exec sleep 3600"), |_| true, &interrupted).await.unwrap();
        assert!(!output.is_ended_early && output.records.is_empty());
    }

    #[tokio::test]
    async fn a_truncated_line_is_ignored_and_an_invalid_line_is_an_error() {
        let truncated = format!("{INTERRUPTED}\n{{\"schema\":3,\"at_");
        assert_eq!(read(truncated.as_bytes(), |_| ()).await.unwrap(), [Record::new(5, Event::Interrupted)]);
        let error = read(format!("hello\n{INTERRUPTED}\n").as_bytes(), |_| ()).await.unwrap_err();
        assert!(error.message.starts_with("not an event"), "{error}");
    }
}
