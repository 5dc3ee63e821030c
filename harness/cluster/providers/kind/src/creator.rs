//! Stops the processes that create a cluster: kind, and the Docker clients that kind starts. All of them hold the same
//! file lock. So the lock shows whether creation is still in progress, even if Gauntlet or some of these processes have
//! died.
//!
//! The Docker engine completes a request even if its client is killed, so a container could appear after cleanup.
//! Therefore only kind is killed at first, which stops new requests, and the Docker clients get time to finish.

use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::error::WithContext;
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getpgid};
use std::fs::{File, TryLockError};
use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;
use tokio::time::Instant;

/// How long the Docker clients may take to finish. Creating a node takes seconds. An image pull may take minutes, but
/// can be killed safely because it leaves nothing to clean up.
const ENDS_WITHIN: Duration = Duration::from_secs(10);

/// How long killed processes may take to exit.
const KILLED_WITHIN: Duration = Duration::from_secs(30);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How the creating processes terminated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    /// The clients exited by themselves: their requests are complete.
    Done,
    /// The clients were killed: containers that they requested may still appear.
    BrokenOff,
}

/// Terminates the processes that are creating a cluster, found by the lock that they hold.
///
/// # Errors
/// The lock cannot be checked, or a process does not exit.
pub async fn end(lock: &Path) -> Result<Ending, Error> {
    end_within(lock, ENDS_WITHIN).await
}

async fn end_within(lock: &Path, time_limit: Duration) -> Result<Ending, Error> {
    let file = match File::open(lock) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Ending::Done),
        file => file.with_context(|| format!("cannot open {}", lock.display()))?,
    };
    // Kill only kind for now. Among the processes that hold the lock, only kind is a process group leader; the Docker
    // clients are members of its group.
    holders(lock)?.into_iter().filter(|holder| getpgid(Some(*holder)) == Ok(*holder)).for_each(kill_holder);
    if is_free_within(&file, lock, time_limit).await? {
        return Ok(Ending::Done);
    }
    holders(lock)?.into_iter().for_each(kill_holder);
    if is_free_within(&file, lock, KILLED_WITHIN).await? {
        return Ok(Ending::BrokenOff);
    }
    let survivors: Vec<String> = holders(lock)?.iter().map(Pid::to_string).collect();
    let survivors = survivors.join(" ");
    let within = HumanDuration(KILLED_WITHIN);
    Err(Error::harness(format!(
        "`kind create cluster` did not exit within {within} of being killed: processes {survivors}"
    ))
    .hint(format!("check what these processes are waiting for: `ps -fp {survivors}`")))
}

fn kill_holder(holder: Pid) {
    // The process may have just exited.
    let _ = kill(holder, Signal::SIGKILL);
}

async fn is_free_within(file: &File, lock: &Path, time_limit: Duration) -> Result<bool, Error> {
    let deadline = Instant::now() + time_limit;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(true),
            Err(TryLockError::WouldBlock) if Instant::now() >= deadline => return Ok(false),
            Err(TryLockError::WouldBlock) => tokio::time::sleep(POLL_INTERVAL).await,
            Err(TryLockError::Error(error)) => {
                return Err(error).with_context(|| format!("cannot lock {}", lock.display()));
            }
        }
    }
}

/// The other processes that have the file open. They are found through `/proc`, because a recorded PID might have been
/// reused by now.
fn holders(file: &Path) -> Result<Vec<Pid>, Error> {
    let doing = || format!("cannot find the processes that hold {}", file.display());
    let file = file.canonicalize().with_context(doing)?;
    let this_process = Pid::this();
    let processes = std::fs::read_dir("/proc").with_context(doing)?.flatten();
    let processes = processes.filter_map(|entry| Some(Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)));
    Ok(processes.filter(|process| *process != this_process && has_open(*process, &file)).collect())
}

/// Whether a process has a file open. False for exited processes and those of other users.
fn has_open(process: Pid, file: &Path) -> bool {
    let open = std::fs::read_dir(format!("/proc/{process}/fd")).into_iter().flatten().flatten();
    open.into_iter().any(|open| std::fs::read_link(open.path()).is_ok_and(|target| target == file))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::Call;
    use crate::command::tests::runs;
    use std::path::PathBuf;

    /// A timeout long enough for a heavily loaded machine.
    const LONG: Duration = Duration::from_secs(600);

    /// A fake kind that starts a client and waits for it. The call is cancelled as soon as the client has started.
    struct Creating {
        directory: tempfile::TempDir,
    }

    impl Creating {
        async fn start(client: &str) -> Self {
            let creating = Self { directory: tempfile::tempdir().unwrap() };
            let script =
                "echo \"$$\" > leader; sh -c 'echo \"$$\" > client; '\"$0\" < /dev/null > /dev/null 2>&1 & wait";
            let script = format!("cd {}; {script}", creating.directory.path().display());
            let file = File::create(creating.lock()).unwrap();
            file.try_lock().unwrap();
            let call = Call::new(Path::new("/bin/sh"), ["-c", &script, client], LONG).holding(file);
            let call = tokio::spawn(call.run());
            while creating.read("client").is_empty() {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            call.abort();
            let _ = call.await;
            creating
        }

        fn lock(&self) -> PathBuf {
            self.directory.path().join("lock")
        }

        fn read(&self, name: &str) -> String {
            std::fs::read_to_string(self.directory.path().join(name)).unwrap_or_default().trim().to_owned()
        }

        fn runs(&self, who: &str) -> bool {
            runs(self.read(who).parse().unwrap())
        }
    }

    #[tokio::test]
    async fn a_missing_lock_means_nothing_to_terminate() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(end(&directory.path().join("lock")).await.unwrap(), Ending::Done);
    }

    #[tokio::test]
    async fn the_leader_is_killed_and_its_clients_finish() {
        let creating = Creating::start("until [ -e go ]; do sleep 0.05; done; echo made > made").await;
        assert!(creating.runs("leader") && creating.runs("client"), "they end with the call");
        let lock = creating.lock();
        let ending = tokio::spawn(async move { end_within(&lock, LONG).await });
        while creating.runs("leader") {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        assert!(creating.runs("client"));
        std::fs::write(creating.directory.path().join("go"), "").unwrap();
        assert_eq!(ending.await.unwrap().unwrap(), Ending::Done);
        assert_eq!(creating.read("made"), "made");
    }

    #[tokio::test]
    async fn hanging_clients_are_killed() {
        let creating = Creating::start("exec sleep 600").await;
        assert_eq!(end_within(&creating.lock(), Duration::ZERO).await.unwrap(), Ending::BrokenOff);
        assert!(!creating.runs("leader") && !creating.runs("client"));
    }
}
