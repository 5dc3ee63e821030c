//! Console output and logging.

use gauntlet_cluster::notice::notice;
use gauntlet_core::event::{Event, Record, Stage};
use gauntlet_core::terminal::printable;
use gauntlet_core::{Error, Redactor};
use gauntlet_engine::bus::now_ms;
use std::fmt::Display;
use std::io::{ErrorKind, IsTerminal, Write};
use std::sync::OnceLock;

/// Redacts the secrets of the current run.
static RUN_REDACTOR: OnceLock<Redactor> = OnceLock::new();

/// Passes all later errors and logs through this redactor, which may still learn more secrets.
pub fn redact_with(redactor: Redactor) {
    // There is one run in a process.
    let _ = RUN_REDACTOR.set(redactor);
}

fn redactor() -> Redactor {
    RUN_REDACTOR.get().cloned().unwrap_or_default()
}

/// Prints a line on standard output, with its control characters escaped.
pub fn print_line(line: impl Display) {
    print_coloured(&printable(&line.to_string()));
}

/// Prints text that is [`printable`] except for its colours. A closed pipe is not an error, e.g. when piped to `head`.
pub fn print_coloured(line: &str) {
    match writeln!(std::io::stdout(), "{line}") {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            notice(format!("error: cannot write the output: {error}"))
        }
        _ => {}
    }
}

/// Prints the message and then each hint to stderr. Both are redacted, since they may quote output of other programs.
pub fn report(error: &Error) {
    let redactor = redactor();
    notice(format!("error: {}", redactor.text(&error.message)));
    for hint in &error.hints {
        notice(format!("hint: {}", redactor.text(hint)));
    }
}

/// Writes an error as an event, for programs that read the events of a run that could not start or finish.
pub fn stream(error: &Error) {
    let redactor = redactor();
    let hints = error.hints.iter().map(|hint| redactor.text(hint)).collect();
    let event = Event::Error { stage: Stage::Start, message: redactor.text(&error.message), hints };
    if let Ok(line) = Record::new(now_ms(), event).to_line() {
        print_line(line);
    }
}

/// Sets up logging to stderr: errors only, or warnings and Gauntlet's debug logs when verbose. `RUST_LOG` overrides it.
pub fn init_logging(verbose: bool) {
    let default = if verbose {
        "warn,kube_client=error,kube_client::client::builder=off,gauntlet_engine=debug,gauntlet_cluster=debug,\
         gauntlet_provider_kind=debug"
    } else {
        "error,kube_client=off,rustls_platform_verifier=off"
    };
    let filter = tracing_subscriber::EnvFilter::try_from_default_env()
        .unwrap_or_else(|_| tracing_subscriber::EnvFilter::new(default));
    tracing_subscriber::fmt()
        .with_ansi(false)
        .with_env_filter(filter)
        .with_writer(|| Redacted(std::io::stderr()))
        .init();
}

/// A writer that redacts secrets and escapes control characters. Each log line arrives in a single write.
struct Redacted<W>(W);

impl<W: Write> Write for Redacted<W> {
    fn write(&mut self, line: &[u8]) -> std::io::Result<usize> {
        self.0.write_all(printable(&redactor().text(&String::from_utf8_lossy(line))).as_bytes())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}

/// Whether stderr is an interactive terminal outside CI.
pub fn is_watched() -> bool {
    std::io::stderr().is_terminal() && std::env::var_os("CI").is_none()
}

/// Whether verdicts on standard output may be coloured.
pub fn wants_colour() -> bool {
    std::io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logs_of_libraries_keep_no_secret_of_the_run() {
        let of_the_run = Redactor::default();
        redact_with(of_the_run.clone());
        of_the_run.learn([&serde_json::json!({"kind": "Secret", "stringData": {"a": "pl4nted-value"}})]);
        let mut log = Vec::new();
        writeln!(Redacted(&mut log), "the password is pl4nted-value").unwrap();
        assert_eq!(String::from_utf8(log).unwrap(), "the password is REDACTED\n");
    }
}
