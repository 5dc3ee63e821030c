//! Runs external programs with a deadline, and reports the tail of their output when they fail.
//!
//! Each program runs in its own process group, for two reasons. Ctrl-C in the terminal does not reach the program, so
//! it cannot abort a cleanup. And when Gauntlet cancels the program after a timeout or an interrupt, it can kill the
//! program's children too.

use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::error::WithContext;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::process::{Output, Stdio};
use std::time::Duration;
use tokio::process::Command;

/// How many lines of a failed program's output are included in the error message.
const TAIL_LINES: usize = 8;

/// A shell script that moves its standard input to file descriptor 9 and then starts a program. The program and its
/// children inherit that descriptor, and so keep the file open.
const HOLD_FILE_SCRIPT: &str = r#"exec "$0" "$@" 9<&0 < /dev/null"#;

/// One call of a program.
pub struct Call {
    program: PathBuf,
    arguments: Vec<OsString>,
    within: Duration,
    held_file: Option<File>,
}

impl Call {
    pub fn new<A: AsRef<OsStr>>(program: &Path, arguments: impl IntoIterator<Item = A>, within: Duration) -> Self {
        Self { program: program.to_owned(), arguments: vec![], within, held_file: None }.with(arguments)
    }

    pub fn with<A: AsRef<OsStr>>(mut self, arguments: impl IntoIterator<Item = A>) -> Self {
        self.arguments.extend(arguments.into_iter().map(|argument| argument.as_ref().to_owned()));
        self
    }

    /// Makes the program and all its descendants keep `file` open until they exit. Dropping this call then does not
    /// kill them. Instead, the cleanup code kills the processes that have the file open.
    pub fn holding(mut self, file: File) -> Self {
        self.held_file = Some(file);
        self
    }

    fn command_line(&self) -> String {
        let name = self.program.file_name().unwrap_or(self.program.as_os_str()).to_string_lossy();
        let arguments: Vec<_> = self.arguments.iter().map(|argument| argument.to_string_lossy()).collect();
        format!("`{name} {}`", arguments.join(" "))
    }

    fn command(self) -> Command {
        let mut command = match self.held_file {
            None => {
                let mut command = Command::new(&self.program);
                command.stdin(Stdio::null()).kill_on_drop(true);
                command
            }
            Some(file) => {
                let mut command = Command::new("/bin/sh");
                command.args(["-c", HOLD_FILE_SCRIPT]).arg(&self.program).stdin(Stdio::from(file));
                command
            }
        };
        command.args(&self.arguments).process_group(0).stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }

    /// Runs the program to completion and returns its standard output.
    ///
    /// # Errors
    /// The program cannot be started, times out, or fails; a failure includes the tail of its output.
    pub async fn run(self) -> Result<String, Error> {
        let command_line = self.command_line();
        let within = self.within;
        let holds_file = self.held_file.is_some();
        // The `Command` is a temporary, so it is dropped right after the spawn. Otherwise this process would keep
        // `held_file` open too.
        let child = self.command().spawn();
        let child = child.map_err(|error| Error::harness(format!("cannot run {command_line}: {error}")))?;
        let leader = child.id().filter(|_| !holds_file);
        let mut ended = pin!(child.wait_with_output());
        // `group` is declared after `ended`, so it is dropped first. The child has then not been reaped yet, so its PID
        // cannot have been reused.
        let mut group = Group(leader.map(|leader| Pid::from_raw(leader.cast_signed())));
        let output = match tokio::time::timeout(within, ended.as_mut()).await {
            Err(_) => {
                return Err(Error::harness(format!("{command_line} did not exit within {}", HumanDuration(within))));
            }
            Ok(output) => output.with_context(|| format!("cannot wait for {command_line}"))?,
        };
        // The leader has exited, so the group must not be killed.
        group.0.take();
        if !output.status.success() {
            return Err(Error::harness(format!("{command_line} failed ({}):{}", output.status, output_tail(&output))));
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }
}

/// A program's process group; killed on drop.
struct Group(Option<Pid>);

impl Drop for Group {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            // The group may have just exited.
            let _ = killpg(group, Signal::SIGKILL);
        }
    }
}

/// The last lines of a failed program's output, indented.
fn output_tail(output: &Output) -> String {
    let text = if output.stderr.is_empty() { &output.stdout } else { &output.stderr };
    let text = String::from_utf8_lossy(text);
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    let last = &lines[lines.len().saturating_sub(TAIL_LINES)..];
    if last.is_empty() { " no output".to_owned() } else { format!("\n  {}", last.join("\n  ")) }
}

#[cfg(test)]
pub mod tests {
    use super::*;

    fn shell(script: &str, within: Duration) -> Call {
        Call::new(Path::new("/bin/sh"), ["-c", script], within)
    }

    #[tokio::test]
    async fn a_failure_includes_the_output_tail() {
        let error = shell("seq 1 20 >&2; exit 3", Duration::from_secs(10)).run().await.unwrap_err();
        let words: Vec<String> = (13..=20).map(|n| format!("  {n}")).collect();
        let expected = format!("`sh -c seq 1 20 >&2; exit 3` failed (exit status: 3):\n{}", words.join("\n"));
        assert_eq!(error.message, expected);
    }

    #[tokio::test]
    async fn a_hanging_program_times_out() {
        let error = shell("sleep 60", Duration::from_millis(50)).run().await.unwrap_err();
        assert!(error.message.ends_with("did not exit within 50ms"), "{error}");
    }

    #[tokio::test]
    async fn cancelling_a_call_kills_the_programs_children() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("started");
        let script = format!("sleep 600 & echo $! > {0}.new; mv {0}.new {0}; wait", file.display());
        let call = tokio::spawn(shell(&script, Duration::from_secs(600)).run());
        let until = tokio::time::Instant::now() + Duration::from_secs(60);
        while !file.exists() {
            assert!(tokio::time::Instant::now() < until, "the program has not begun");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        call.abort();
        let _ = call.await;
        let started: i32 = std::fs::read_to_string(&file).unwrap().trim().parse().unwrap();
        let until = tokio::time::Instant::now() + Duration::from_secs(60);
        while runs(started) {
            assert!(tokio::time::Instant::now() < until, "process {started} is still running");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Whether a process is running; a zombie is not.
    pub fn runs(process: i32) -> bool {
        let status = std::fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
        !matches!(status.rsplit(") ").next().and_then(|rest| rest.chars().next()), None | Some('Z' | 'X'))
    }

    #[tokio::test]
    async fn stdout_is_returned() {
        assert_eq!(shell("echo yes", Duration::from_secs(10)).run().await.unwrap(), "yes\n");
    }
}
