//! Limits the time, memory and output of a confined program. Without limits, a few lines of malicious input could use
//! any amount of each.

use gauntlet_findings::duration::HumanDuration;
use rustix::process::{
    Pid, Resource, Rlimit, Signal, getrlimit, kill_process, set_parent_process_death_signal, setrlimit,
};
use std::process::{Output, Stdio};
use std::time::Duration;
use std::{fmt, io};
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::process::Command;

/// The maximum size of an input file or of a renderer's output, in MiB.
pub const TEXT_MIB: u64 = 64;

/// The resource limits for one execution of a renderer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    time: Duration,
    memory_mib: u64,
    output_mib: u64,
}

/// The limits for renderers, which are several times what large public charts need.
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

/// The messages that Go's runtime prints when it runs out of memory.
const OUT_OF_MEMORY: [&str; 4] = [
    "fatal error: runtime: out of memory",
    "fatal error: out of memory",
    "fatal error: runtime: cannot allocate memory",
    "runtime/cgo: pthread_create failed",
];

impl Limits {
    /// Limits a command's memory and file sizes, and has it killed when this process exits.
    #[allow(unsafe_code)]
    pub(crate) fn impose(self, command: &mut Command) {
        let limits = [
            (Resource::Data, self.memory_mib << 20),
            (Resource::Fsize, self.memory_mib << 20),
            // The CPU limit eventually kills descendants of the program that outlive this process.
            (Resource::Cpu, 4 * self.time.as_secs().max(1)),
        ];
        let prepare = move || {
            for (resource, limit) in limits {
                let lower = getrlimit(resource).current.map_or(limit, |current| current.min(limit));
                setrlimit(resource, Rlimit { current: Some(lower), maximum: Some(lower) })?;
            }
            Ok(set_parent_process_death_signal(Some(Signal::KILL))?)
        };
        // SAFETY: between fork and exec, `prepare` only makes system calls, and neither allocates nor locks.
        unsafe { command.pre_exec(prepare) };
    }

    /// Runs a command to completion, or kills it as soon as it exceeds a limit.
    ///
    /// # Errors
    /// No process could be started, or its output cannot be read.
    pub(crate) async fn output(self, mut command: Command) -> io::Result<Result<Output, Exceeded>> {
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        // Keep the pipes open until the child is killed. A closed pipe could make the child exit early, and its
        // descendants could then no longer be found and killed.
        let mut stdout = child.stdout.take();
        let mut stderr = child.stderr.take();
        let ended = async {
            let (stdout, stderr) = tokio::try_join!(self.read(stdout.as_mut()), self.read(stderr.as_mut()))?;
            io::Result::Ok(Output { status: child.wait().await?, stdout, stderr })
        };
        let ended = tokio::time::timeout(self.time, ended).await;
        // Kill the child if it is still running. If it has ended, `id()` returns `None`.
        child.id().into_iter().for_each(kill_with_descendants);
        Ok(match ended {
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
        let max_bytes = self.output_mib << 20;
        pipe.ok_or(io::ErrorKind::BrokenPipe)?.take(max_bytes + 1).read_to_end(&mut bytes).await?;
        if bytes.len() as u64 > max_bytes { Err(io::ErrorKind::FileTooLarge.into()) } else { Ok(bytes) }
    }
}

/// Kills a process and its descendants, such as the Helm and git that kustomize starts. The descendants are found
/// through `/proc`. They cannot be killed as a process group, because they stay in Gauntlet's group so that Ctrl-C
/// reaches them.
fn kill_with_descendants(id: u32) {
    let threads = std::fs::read_dir(format!("/proc/{id}/task")).into_iter().flatten().flatten();
    let children: String = threads.flat_map(|thread| std::fs::read_to_string(thread.path().join("children"))).collect();
    children.split_whitespace().flat_map(str::parse).for_each(kill_with_descendants);
    if let Some(process) = Pid::from_raw(id.cast_signed()) {
        // The process may have exited already.
        let _ = kill_process(process, Signal::KILL);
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
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        let output = limits.output(command).await.unwrap()?;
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
    async fn what_a_renderer_has_started_ends_with_it() {
        let place = tempfile::tempdir().unwrap();
        let lock = place.path().join("lock");
        let script = format!("exec 3>{}; flock 3; sleep 600 & exec 3>&-; exec yes", lock.display());
        assert!(ended(SMALL, &script).await.is_err());
        let is_released = Command::new("flock").args(["--timeout", "60"]).arg(lock).arg("true").status().await;
        assert!(is_released.unwrap().success());
    }
}
