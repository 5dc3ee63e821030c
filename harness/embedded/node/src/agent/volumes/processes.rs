//! Finds files that processes can write without an observable sync call: memory-mapped files, and files opened with
//! `O_SYNC` or `O_DSYNC`.

use std::collections::HashSet;
use std::fs::{self, Metadata};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use nix::libc::{ESRCH, O_DSYNC};

/// Timestamp tolerance: some file systems only have a granularity of whole seconds.
const TIMESTAMP_GRANULARITY: Duration = Duration::from_secs(2);

/// A snapshot of the files that have writable shared memory mappings. The change time (ctime) of such a file is
/// unreliable: only the first write to a page updates it.
#[derive(Debug)]
pub struct Mappings {
    /// The time of the snapshot. A file that is mapped and written afterwards gets a later change time.
    since: SystemTime,
    /// The inodes of the mapped files. `None` if some process cannot be inspected.
    inodes: Option<HashSet<u64>>,
}

impl Mappings {
    pub fn now() -> Self {
        let since = SystemTime::now();
        let mut inodes = HashSet::new();
        for process in processes() {
            match fs::read(process.join("maps")) {
                Ok(text) => inodes.extend(String::from_utf8_lossy(&text).lines().filter_map(written_inode)),
                // The process has exited.
                Err(error) if error.kind() == ErrorKind::NotFound || error.raw_os_error() == Some(ESRCH) => {}
                Err(_) => return Self { since, inodes: None },
            }
        }
        Self { since, inodes: Some(inodes) }
    }

    /// Whether any further write to the file is sure to give it a change time other than `changed`, its current one.
    /// This requires that the file is not mapped, and that `changed` is too old for a new write to get the same
    /// timestamp.
    pub fn is_ctime_reliable(&self, inode: u64, changed: SystemTime) -> bool {
        changed + TIMESTAMP_GRANULARITY < self.since
            && self.inodes.as_ref().is_some_and(|mapped| !mapped.contains(&inode))
    }
}

/// Returns the inode from a line of `/proc/<process>/maps`, if the mapping is shared and writable. The device number is
/// ignored, because on some file systems it differs from the one that `stat` reports.
fn written_inode(line: &str) -> Option<u64> {
    let mut fields = line.split_ascii_whitespace().skip(1);
    let permissions = fields.next()?.as_bytes();
    let is_written = permissions.get(1) == Some(&b'w') && permissions.get(3) == Some(&b's');
    // Skip the offset and the device, which come before the inode.
    is_written.then(|| fields.nth(2))?.and_then(|inode| inode.parse().ok())
}

/// The regular files that processes have open with `O_SYNC` or `O_DSYNC`.
pub fn written_through() -> Vec<Metadata> {
    let descriptors = processes().flat_map(|process| list(&process.join("fdinfo")));
    let through = descriptors.filter(|info| fs::read_to_string(info).is_ok_and(|text| writes_through(&text)));
    let file = |info: PathBuf| fs::metadata(info.parent()?.with_file_name("fd").join(info.file_name()?)).ok();
    through.filter_map(file).filter(Metadata::is_file).collect()
}

/// Whether `/proc/<process>/fdinfo/<descriptor>` shows `O_SYNC` or `O_DSYNC`.
fn writes_through(info: &str) -> bool {
    let flags = info.lines().find_map(|line| line.strip_prefix("flags:"));
    flags
        .and_then(|flags| i64::from_str_radix(flags.trim(), 8).ok())
        .is_some_and(|flags| flags & i64::from(O_DSYNC) != 0)
}

fn processes() -> impl Iterator<Item = PathBuf> {
    let is_process =
        |path: &PathBuf| path.file_name().is_some_and(|name| name.as_encoded_bytes().iter().all(u8::is_ascii_digit));
    list(Path::new("/proc")).filter(is_process)
}

fn list(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn descriptor_flags_show_synchronous_writes() {
        for (info, expected) in [
            ("pos:\t0\nflags:\t02100001\nmnt_id:\t74\n", false),
            ("pos:\t0\nflags:\t02110001\nmnt_id:\t74\n", true),
            ("pos:\t0\nflags:\t06110001\n", true),
            ("", false),
        ] {
            assert_eq!(writes_through(info), expected, "{info}");
        }
    }

    #[test]
    fn only_shared_mappings_that_can_be_written_change_files() {
        for (line, expected) in [
            ("7f0000000000-7f0000001000 rw-s 00001000 fe:00 4711                       /data/a b", Some(4711)),
            ("7f0000000000-7f0000001000 r--s 00000000 fe:00 4711                       /data/a", None),
            ("7f0000000000-7f0000001000 rw-p 00000000 fe:00 4711                       /data/a", None),
            ("7f0000000000-7f0000001000 rw-p 00000000 00:00 0 ", None),
            ("", None),
        ] {
            assert_eq!(written_inode(line), expected, "{line}");
        }
    }

    #[test]
    fn ctime_is_reliable_for_idle_unmapped_files() {
        let since = SystemTime::now();
        let rested = since - Duration::from_secs(3);
        for (inodes, changed, expected) in [
            (Some(vec![1]), rested, true),
            (Some(vec![1, 2]), rested, false),
            (None, rested, false),
            (Some(vec![]), since - Duration::from_secs(1), false),
            (Some(vec![]), since + Duration::from_secs(1), false),
        ] {
            let mappings = Mappings { since, inodes: inodes.clone().map(HashSet::from_iter) };
            assert_eq!(mappings.is_ctime_reliable(2, changed), expected, "{inodes:?} {changed:?}");
        }
    }
}
