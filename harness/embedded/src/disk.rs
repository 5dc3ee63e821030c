//! The free space of the state directory. On a full disk pods fail, which would look like a defect of the deployment.

use std::path::Path;
use std::time::Duration;

use crate::error::{Doing, Error, Result};

/// The free space that a cluster needs to start, in MiB.
pub(crate) const NEEDED_MIB: u64 = 256;

/// A running cluster is stopped when fewer than this many MiB are free.
const RESERVE_MIB: u64 = 8;

/// Free space is polled at this interval, since the kernel has no notification for it.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// Fails if the disk of `path` has less than `min_free_mib` free.
pub(crate) fn check(path: &Path, min_free_mib: u64) -> Result<()> {
    let disk = nix::sys::statvfs::statvfs(path).doing(|| format!("read the free space of {}", path.display()))?;
    let free_mib = disk.blocks_available() * disk.fragment_size() / (1 << 20);
    if free_mib < min_free_mib {
        return Err(Error::DiskFull { path: path.into(), free_mib, needed_mib: NEEDED_MIB });
    }
    Ok(())
}

/// Awaits `work`, and fails if the disk fills up. If `work` fails while the disk is full, the full disk is reported
/// instead of the error of `work`.
pub(crate) async fn unless_full(path: &Path, work: impl Future<Output = Result<()>>) -> Result<()> {
    let mut work = std::pin::pin!(work);
    loop {
        match tokio::time::timeout(CHECK_INTERVAL, &mut work).await {
            Ok(ended) => return ended.or_else(|error| check(path, RESERVE_MIB).and(Err(error))),
            Err(_) => check(path, RESERVE_MIB)?,
        }
    }
}
