//! Runs a renderer within limits of time, memory and output: a few lines of input can ask for any amount of each.

use super::downloads;
use gauntlet_core::duration::HumanDuration;
use std::ffi::{OsStr, OsString};
use std::process::{Output, Stdio};
use std::time::Duration;
use std::{fmt, io};
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::process::Command;

/// The size of the largest text of manifests.
pub(crate) const TEXT_MIB: u64 = 64;

/// What one run of a renderer may use.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    time: Duration,
    memory_mib: u64,
    output_mib: u64,
}

/// Several times what large public charts need.
pub(crate) const LIMITS: Limits = Limits { time: Duration::from_secs(120), memory_mib: 1536, output_mib: TEXT_MIB };

/// The limit that a renderer has reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exceeded {
    Time(Duration),
    Memory { mib: u64 },
    Output { mib: u64 },
}

impl fmt::Display for Exceeded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Time(time) => write!(f, "the renderer did not finish within {}", HumanDuration(*time)),
            Self::Memory { mib } => write!(f, "it is too large: the renderer needs more than {mib} MiB of memory"),
            Self::Output { mib } => write!(f, "it is too large: the renderer writes more than {mib} MiB"),
        }
    }
}

const ENVIRONMENT: [(&str, &str); 4] = [
    // Rendering needs no cluster.
    ("KUBECONFIG", "/dev/null"),
    // Remote bases come from servers, and not from repositories of this machine or from helper programs.
    ("GIT_ALLOW_PROTOCOL", "https:http:ssh"),
    ("GIT_TERMINAL_PROMPT", "0"),
    // The stack of each thread counts as memory.
    ("GOMAXPROCS", "4"),
];

/// What Go's runtime prints when it gets no more memory.
const OUT_OF_MEMORY: [&str; 4] = [
    "fatal error: runtime: out of memory",
    "fatal error: out of memory",
    "fatal error: runtime: cannot allocate memory",
    "runtime/cgo: pthread_create failed",
];

impl Limits {
    /// Runs a program to its end, or kills it at the first limit. A missing program ends with the code 127.
    ///
    /// # Errors
    /// No process could be started, or its output cannot be read.
    pub(crate) async fn run(
        self,
        program: &str,
        arguments: impl IntoIterator<Item: AsRef<OsStr>>,
    ) -> io::Result<Result<Output, Exceeded>> {
        self.run_with(program, arguments, &[]).await
    }

    /// As [`Self::run`], with further variables.
    pub(super) async fn run_with(
        self,
        program: &str,
        arguments: impl IntoIterator<Item: AsRef<OsStr>>,
        variables: &[(&str, OsString)],
    ) -> io::Result<Result<Output, Exceeded>> {
        // `ulimit` fails if a lower limit is in force. That of CPU time ends a renderer that outlives this process.
        let kib = self.memory_mib << 10;
        let cpu_seconds = 4 * self.time.as_secs().max(1);
        let script = format!(r#"ulimit -d {kib} 2>/dev/null; ulimit -t {cpu_seconds} 2>/dev/null; exec "$0" "$@""#);
        let mut command = Command::new("/bin/sh");
        command.args(["-c", &script]).arg(gauntlet_programs::find(program).unwrap_or_else(|| program.into()));
        command.args(arguments).kill_on_drop(true);
        command.envs(ENVIRONMENT).envs(downloads::environment()).envs(variables.iter().cloned());
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let stdout = child.stdout.take();
        let stderr = child.stderr.take();
        let ended = async {
            let (stdout, stderr) = tokio::try_join!(self.read(stdout), self.read(stderr))?;
            io::Result::Ok(Output { status: child.wait().await?, stdout, stderr })
        };
        Ok(match tokio::time::timeout(self.time, ended).await {
            Err(_) => Err(Exceeded::Time(self.time)),
            Ok(Err(error)) if error.kind() == io::ErrorKind::FileTooLarge => {
                Err(Exceeded::Output { mib: self.output_mib })
            }
            Ok(Ok(output)) if is_out_of_memory(&output) => Err(Exceeded::Memory { mib: self.memory_mib }),
            Ok(output) => Ok(output?),
        })
    }

    async fn read(self, pipe: Option<impl AsyncRead + Unpin>) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let most = self.output_mib << 20;
        pipe.ok_or(io::ErrorKind::BrokenPipe)?.take(most + 1).read_to_end(&mut bytes).await?;
        if bytes.len() as u64 > most { Err(io::ErrorKind::FileTooLarge.into()) } else { Ok(bytes) }
    }
}

fn is_out_of_memory(output: &Output) -> bool {
    let stderr = String::from_utf8_lossy(&output.stderr);
    !output.status.success() && OUT_OF_MEMORY.iter().any(|message| stderr.contains(message))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SMALL: Limits = Limits { memory_mib: 100, output_mib: 1, ..LIMITS };

    async fn ended(limits: Limits, script: &str) -> Result<String, Exceeded> {
        let output = limits.run("sh", ["-c", script]).await.unwrap()?;
        Ok(String::from_utf8(output.stdout).unwrap())
    }

    #[tokio::test]
    async fn a_renderer_is_ended_at_the_first_limit() {
        let time = Duration::from_millis(50);
        assert_eq!(ended(Limits { time, ..SMALL }, "exec sleep 600").await, Err(Exceeded::Time(time)));
        for endless in ["exec yes", "exec yes >&2"] {
            assert_eq!(ended(SMALL, endless).await, Err(Exceeded::Output { mib: 1 }));
        }
        let of_go = "echo 'fatal error: runtime: out of memory' >&2; exit 2";
        assert_eq!(ended(SMALL, of_go).await, Err(Exceeded::Memory { mib: 100 }));
    }

    #[tokio::test]
    async fn a_renderer_has_limited_memory_and_no_kubeconfig() {
        assert_eq!(ended(SMALL, "ulimit -d; echo $KUBECONFIG").await.unwrap(), "102400\n/dev/null\n");
    }
}
