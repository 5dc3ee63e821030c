//! Container logs. Each start of a container has its own file, in which every line has its time and the name of its
//! stream.
//!
//! The format is CRI's: `2006-01-02T15:04:05.000000000Z stdout F text`, with `P` for a partial line. A file that grows
//! beyond [`FILE_LIMIT`] is rotated to `<file>.old`, replacing the previous one.

mod line;
mod read;
mod write;

use std::path::{Path, PathBuf};

pub use read::read;
pub use write::Logs;

/// Size in bytes at which a log file is rotated.
const FILE_LIMIT: u64 = 10 << 20;

/// The path to which a full log file is rotated.
fn rotated_path(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".old");
    name.into()
}
