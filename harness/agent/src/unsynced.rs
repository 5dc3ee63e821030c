//! `agent unsynced`: measures how much data a disk loses in a power loss. It repeatedly writes the time to two files on
//! a volume, and syncs only one. After a restart, the synced file has the time of the power loss, and the other has the
//! time up to which all writes reached the disk.
//!
//! Read the result from the file [`LOST`] with `agent dataset read-note`.

use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result};
use clap::Args;

use crate::lifecycle;

/// The name of the result file. It holds two times, in microseconds since the Unix epoch: the time of the last unsynced
/// write that survived, and the time of the power loss.
pub const LOST: &str = "lost";

const SYNCED: &str = "synced";
const UNSYNCED: &str = "unsynced";

/// Interval between writes.
const WRITE_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Args)]
pub struct UnsyncedArgs {
    /// A directory of the volume.
    directory: PathBuf,
}

/// Writes until SIGTERM.
///
/// # Errors
/// The volume cannot be written to.
pub async fn run(args: UnsyncedArgs) -> Result<()> {
    let shutdown = lifecycle::shutdown_on_signal()?;
    let directory = args.directory.as_path();
    let failed = || format!("{} cannot be written to", directory.display());
    save_previous_times(directory).with_context(failed)?;
    let synced = begin(directory, SYNCED).with_context(failed)?;
    let unsynced = begin(directory, UNSYNCED).with_context(failed)?;
    let mut ticks = tokio::time::interval(WRITE_INTERVAL);
    loop {
        tokio::select! {
            () = shutdown.cancelled() => return Ok(()),
            _ = ticks.tick() => {}
        }
        let now = now();
        unsynced.write_all_at(now.as_bytes(), 0).with_context(failed)?;
        synced.write_all_at(now.as_bytes(), 0).and_then(|()| synced.sync_data()).with_context(failed)?;
    }
}

/// If an earlier instance of this program has left times in the two files, copies them to [`LOST`].
fn save_previous_times(directory: &Path) -> std::io::Result<()> {
    let [kept, synced] = [UNSYNCED, SYNCED].map(|name| fs::read_to_string(directory.join(name)).unwrap_or_default());
    if kept.is_empty() || synced.is_empty() {
        return Ok(());
    }
    let mut file = File::create(directory.join(LOST))?;
    file.write_all(format!("{kept} {synced}").as_bytes())?;
    file.sync_all()
}

/// Creates and syncs a file with the current time.
fn begin(directory: &Path, name: &str) -> std::io::Result<File> {
    let mut file = File::create(directory.join(name))?;
    file.write_all(now().as_bytes())?;
    file.sync_all()?;
    Ok(file)
}

/// The current time at a fixed width, so that each write fully overwrites the previous one.
fn now() -> String {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    format!("{:020}", since.as_micros())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_times_of_the_run_before_are_noted_and_a_first_run_has_none() {
        let directory = tempfile::tempdir().unwrap();
        let lost = || fs::read_to_string(directory.path().join(LOST)).ok();
        save_previous_times(directory.path()).unwrap();
        assert_eq!(lost(), None);
        fs::write(directory.path().join(UNSYNCED), "5").unwrap();
        fs::write(directory.path().join(SYNCED), "9").unwrap();
        save_previous_times(directory.path()).unwrap();
        assert_eq!(lost().as_deref(), Some("5 9"));
        begin(directory.path(), SYNCED).unwrap();
        assert_eq!(fs::read_to_string(directory.path().join(SYNCED)).unwrap().len(), now().len());
    }
}
