//! Console output and logging.
//!
//! A command passes its result to both [`print_line`], as text, and [`print_json`], as a document. The option
//! `--output` decides which of the two reaches standard output.

use crate::cli::Format;
use gauntlet_cluster::notice::notice;
use gauntlet_engine::bus::now_ms;
use gauntlet_findings::Error;
use gauntlet_findings::terminal::{printable, without_commands};
use gauntlet_recording::Redactor;
use gauntlet_recording::event::{Event, Record, Stage};
use serde_json::{Value, json};
use std::fmt::Display;
use std::io::{ErrorKind, IsTerminal, Write};
use std::sync::{Once, OnceLock};

static FORMAT: OnceLock<Format> = OnceLock::new();

/// Selects the format of standard output. Until this is called, the format is text.
pub fn set_format(format: Format) {
    // A process runs only one command, so the format is set only once.
    let _ = FORMAT.set(format);
}

/// Whether standard output is reserved for a JSON document.
pub fn is_json() -> bool {
    FORMAT.get() == Some(&Format::Json)
}

/// Redacts the secrets of the current run.
static RUN_REDACTOR: OnceLock<Redactor> = OnceLock::new();

/// Makes all later errors and logs pass through this redactor. Secrets that the redactor learns after this call are
/// hidden too.
pub fn redact_with(redactor: Redactor) {
    // A process executes only one run, so the redactor is set only once.
    let _ = RUN_REDACTOR.set(redactor);
}

fn redactor() -> Redactor {
    RUN_REDACTOR.get().cloned().unwrap_or_default()
}

/// Prints a line of the text result, with its control characters escaped. Prints nothing with `--output json`.
pub fn print_line(line: impl Display) {
    print_coloured(&printable(&line.to_string()));
}

/// Like [`print_line`], but escapes only the commands of CI, so that colour codes survive. The caller must have passed
/// the text itself through [`printable`].
pub fn print_coloured(line: &str) {
    if !is_json() {
        write_line(&without_commands(line));
    }
}

/// Prints a line that shows the progress of a long command. With `--output json`, the line goes to standard error.
pub fn print_progress(line: String) {
    if is_json() { notice(line) } else { print_line(line) }
}

/// Prints the result for `--output json`. Only the first document is printed, so an error that follows a result does
/// not add a second one.
pub fn print_json(document: impl FnOnce() -> Value) {
    static PRINTED: Once = Once::new();
    if is_json() {
        // The escapes of `printable` are valid in JSON strings.
        PRINTED.call_once(|| write_line(&printable(&format!("{:#}", document()))));
    }
}

/// Prints an error as the result for `--output json`.
pub fn print_json_error(error: &Error) {
    let redactor = redactor();
    let hints: Vec<String> = error.hints.iter().map(|hint| redactor.text(hint)).collect();
    print_json(|| json!({"error": {"message": redactor.text(&error.message), "hints": hints}}));
}

/// Writes to standard output. A closed pipe is not an error, e.g. when piped to `head`.
fn write_line(line: &str) {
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
    print_json_error(error);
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
