//! Keeps two processes from installing the same thing at once.

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use std::fs::{File, OpenOptions, TryLockError};
use std::path::Path;
use std::time::{Duration, Instant};

/// How long to wait for another installation.
const TIMEOUT: Duration = Duration::from_secs(1800);

/// The interval between attempts to take the lock. Polling is needed because there is no notification when the lock is
/// released.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Takes the lock at `path`. It is held until the file is dropped or this process ends.
pub async fn exclusive(path: &Path) -> Result<File, Error> {
    let doing = || format!("cannot lock {}", path.display());
    let file = OpenOptions::new().write(true).create(true).truncate(false).open(path).with_context(doing)?;
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::WouldBlock) if Instant::now() < deadline => tokio::time::sleep(RETRY_INTERVAL).await,
            Err(error) => return Err(error).with_context(doing),
        }
    }
}
