//! Tracks files that a process opens with `O_SYNC` or `O_DSYNC`. Each write to such a file reaches the disk without a
//! sync call.
//!
//! The `open` call is intercepted before it runs, so the file may not exist yet. The node therefore polls for the file
//! afterwards. It also looks for the file before it lets a rename proceed, because the rename could move the file away.

use std::fs::{self, File, Metadata};
use std::io;
use std::os::fd::AsRawFd;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use super::renames::{self, Name};

/// A file that has not appeared after this time is assumed not to have been created.
const APPEARS_WITHIN: Duration = Duration::from_secs(5);

/// The files that one container is about to open.
#[derive(Debug, Default)]
pub struct PendingOpens(Vec<Opening>);

#[derive(Debug)]
struct Opening {
    directory: File,
    name: PathBuf,
    since: Instant,
}

impl PendingOpens {
    /// # Errors
    /// The memory or the files of the process cannot be read, or it has exited.
    pub fn add(&mut self, process: u32, name: Name) -> io::Result<()> {
        self.0.extend(renames::located(process, name)?.and_then(|(root, path)| {
            let directory = renames::find_in(&root, &path.parent()?.join("."))?.into();
            Some(Opening { directory, name: path.file_name()?.into(), since: Instant::now() })
        }));
        Ok(())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The awaited files that exist by now. They are removed from the list.
    pub fn appeared(&mut self) -> Vec<Metadata> {
        let mut appeared = Vec::new();
        self.0.retain(|Opening { directory, name, since }| {
            let place = PathBuf::from(format!("/proc/self/fd/{}", directory.as_raw_fd())).join(name);
            let found = fs::symlink_metadata(place).ok();
            let is_awaited = found.is_none() && since.elapsed() < APPEARS_WITHIN;
            appeared.extend(found.filter(Metadata::is_file));
            is_awaited
        });
        appeared
    }
}

#[cfg(test)]
mod tests {
    use std::ffi::CString;
    use std::os::unix::ffi::OsStrExt;

    use super::*;

    #[test]
    fn a_file_is_found_once_it_exists() {
        let dir = tempfile::tempdir().unwrap();
        let mut awaited = PendingOpens::default();
        let path = dir.path().join("object");
        let text = CString::new(path.as_os_str().as_bytes()).unwrap();
        awaited.add(std::process::id(), Name::at(0, text.as_ptr() as u64)).unwrap();
        assert!(awaited.appeared().is_empty() && !awaited.is_empty());
        fs::write(&path, "data").unwrap();
        assert_eq!(awaited.appeared().iter().map(Metadata::len).collect::<Vec<_>>(), [4]);
        assert!(awaited.is_empty());
    }
}
