//! Simulates power loss: disks keep only data that was synced or that Linux had already written back.
//!
//! Killing a node's processes loses no data, because their writes stay in the host's page cache. So this module keeps a
//! *copy* of each file of a persistent volume, which stands for the content that is on disk. The copy is updated when a
//! container syncs the file, and when Linux would write the file back. When the node is powered off, the file is
//! restored from its copy. Creating, renaming and truncating a file count as durable immediately, as on journaling file
//! systems.

use std::cell::LazyCell;
use std::collections::{HashMap, HashSet};
use std::fs::{self, File, Metadata, OpenOptions};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use parking_lot::Mutex;

use super::coalesced::Coalesced;
use super::processes::{self, Mappings};
use super::safe_paths::{self, Links};
use crate::runtime::SyncObserver;

/// After this time Linux writes back unsynced data (`vm.dirty_expire_centisecs`).
pub const WRITE_BACK: Duration = Duration::from_secs(30);

/// Larger files never lose data: copying one would block all syncs, and sparse ones would fill the host's disk.
const LARGEST_FILE: u64 = 1 << 30;

/// Block size for comparing files; only blocks that differ are written.
const BLOCK: usize = 64 << 10;

/// Minimum interval between two copies of a file, as a multiple of the time one copy takes. Otherwise a database that
/// syncs a large file on every transaction would spend most of its time waiting for copies.
const COPY_INTERVAL_FACTOR: u32 = 10;

/// The persistent volumes of all nodes, and what their disks hold.
#[derive(Debug, Default)]
pub struct SyncedFiles {
    /// The directory for the copies. No pod can access it.
    directory: PathBuf,
    volumes: Mutex<Vec<Volume>>,
    /// The state of each file, by the name from [`name_of`]. The lock is held while a file is copied.
    files: Mutex<HashMap<String, FileState>>,
    /// The names of files that were opened with `O_SYNC` or `O_DSYNC`. They lose nothing.
    written_through: Mutex<HashSet<String>>,
    /// Lets concurrent calls such as `sync` and `syncfs` share one pass over all volumes.
    full_syncs: Coalesced,
    /// Holds the reason if the syncs of some container cannot be observed. A power loss then discards nothing.
    unseen: Mutex<Option<String>>,
}

#[derive(Debug)]
struct Volume {
    /// Device and inode.
    id: (u64, u64),
    root: Arc<OwnedFd>,
    /// The node whose pods use the volume.
    node: String,
}

#[derive(Clone, Copy, Debug)]
struct FileState {
    /// When the last copy started, and how long it took.
    at: SystemTime,
    took: Duration,
    on_disk: OnDisk,
    /// The change time that the file had when it was copied. `None` if a later write might not update the change time,
    /// as with a memory-mapped file.
    reliable_ctime: Option<SystemTime>,
}

impl FileState {
    /// A file whose whole current content counts as on disk.
    fn all() -> Self {
        Self { at: SystemTime::now(), took: Duration::ZERO, on_disk: OnDisk::All, reliable_ctime: None }
    }

    /// Whether the copy holds what is in the file.
    fn is_current(&self, length: u64, changed: SystemTime) -> bool {
        self.on_disk == OnDisk::Copy(length) && self.reliable_ctime == Some(changed)
    }
}

/// The on-disk content of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum OnDisk {
    Nothing,
    /// The content of its copy, with this length in bytes.
    Copy(u64),
    /// Whatever is in the file.
    All,
}

/// Returns the number of bytes to restore from the copy after a power loss, for a file that now has `length` bytes.
/// Returns `None` if the file keeps its current content.
fn restored(length: u64, on_disk: OnDisk) -> Option<u64> {
    match on_disk {
        OnDisk::Nothing => Some(0),
        // A file that is shorter than its copy was truncated, and perhaps rewritten. Truncation counts as durable, so
        // the old content must not come back.
        OnDisk::Copy(copied) => (length >= copied).then_some(copied),
        OnDisk::All => None,
    }
}

impl SyncedFiles {
    /// `directory` must hold nothing else. It is created on demand.
    pub fn new(directory: PathBuf) -> Self {
        Self { directory, ..Self::default() }
    }

    /// Attaches the volume at `path` to a node. Its existing content counts as on disk.
    ///
    /// # Errors
    /// `path` is not a directory, or the directory for copies cannot be created. The volume then never loses data.
    pub fn attach(&self, node: &str, path: &Path) -> io::Result<()> {
        let root = Arc::new(safe_paths::directory(path)?);
        let found = fs::metadata(descriptor_path(&root))?;
        let id = (found.dev(), found.ino());
        fs::create_dir_all(&self.directory)?;
        {
            let mut volumes = self.volumes.lock();
            // If the volume was attached before, it has been unmounted since, which writes all of its data to disk.
            volumes.retain(|volume| volume.id != id);
            volumes.push(Volume { id, root: root.clone(), node: node.to_owned() });
        }
        self.remember_all(&[root]);
        Ok(())
    }

    /// Marks files that are open with `O_SYNC` or `O_DSYNC` as on disk. Call this while the processes are still
    /// running.
    pub fn note_written_through(&self) {
        let names: Vec<String> = processes::written_through().iter().map(name_of).collect();
        self.files.lock().extend(names.into_iter().map(|name| (name, FileState::all())));
    }

    /// Discards unsynced data from a node's volumes. The node's processes must have exited.
    pub fn lose_power(&self, node: &str) {
        if let Some(why) = &*self.unseen.lock() {
            tracing::warn!("node {node} keeps its unsynced data, since container syncs cannot be observed: {why}");
            return;
        }
        for root in self.roots(|volume| volume.node == node) {
            for path in files_below(&root) {
                if let Err(error) = self.restore(&root, &path) {
                    tracing::warn!("node {node}: {} keeps its unsynced data: {error}", path.display());
                }
            }
        }
    }

    /// Simulates the writeback that Linux does every [`WRITE_BACK`]. Also forgets deleted files.
    pub fn write_back(&self) {
        let started = SystemTime::now();
        // The directory of a deleted volume has no links left.
        self.volumes
            .lock()
            .retain(|volume| fs::metadata(descriptor_path(&volume.root)).is_ok_and(|found| found.nlink() > 0));
        let existing = self.remember_all(&self.roots(|_| true));
        self.files.lock().retain(|name, state| {
            // Keep a recent copy even if its file was not found: the directory walk can miss a file that is being
            // renamed.
            let stays = existing.contains(name) || state.at + WRITE_BACK >= started;
            if !stays {
                let _ = fs::remove_file(self.directory.join(name));
            }
            stays
        });
    }

    /// Marks the current content of a node's volumes as on disk.
    pub fn keep_written(&self, node: &str) {
        self.remember_all(&self.roots(|volume| volume.node == node));
    }

    fn roots(&self, wanted: impl Fn(&Volume) -> bool) -> Vec<Arc<OwnedFd>> {
        self.volumes.lock().iter().filter(|volume| wanted(volume)).map(|volume| volume.root.clone()).collect()
    }

    /// Marks the current content of these volumes as on disk. Returns the names of the copies.
    fn remember_all(&self, roots: &[Arc<OwnedFd>]) -> HashSet<String> {
        self.each_changed(roots, |file, mappings| self.remember(file, Some(mappings)))
    }

    /// Calls `work` for each file of these volumes whose copy is out of date. Returns the names of all copies.
    fn each_changed(&self, roots: &[Arc<OwnedFd>], work: impl Fn(&File, &Mappings)) -> HashSet<String> {
        // Lazy, since usually no file has changed.
        let mappings: LazyCell<Mappings> = LazyCell::new(Mappings::now);
        let mut names = HashSet::new();
        for root in roots {
            for path in files_below(root) {
                let Ok(Some(file)) = open(root, &path, OpenOptions::new().read(true)) else { continue };
                let Ok(found) = file.metadata() else { continue };
                let name = name_of(&found);
                let is_current = |state: &FileState| state.is_current(found.len(), changed(&found));
                let is_copied = self.files.lock().get(&name).is_some_and(is_current);
                if !is_copied {
                    work(&file, &mappings);
                }
                names.insert(name);
            }
        }
        names
    }

    /// Handles a sync of the file.
    fn sync(&self, file: &File, mappings: Option<&Mappings>) {
        let Ok(found) = file.metadata() else { return };
        if let Some(state) = self.files.lock().get_mut(&name_of(&found))
            && state.at.elapsed().is_ok_and(|past| past < state.took * COPY_INTERVAL_FACTOR)
        {
            // The last copy is too recent to make another (see `COPY_INTERVAL_FACTOR`). Until the next copy, treat
            // everything in the file as on disk, so that no synced data is lost.
            state.on_disk = OnDisk::All;
            return;
        }
        self.remember(file, mappings);
    }

    /// Marks the file's content as on disk, by copying it. `mappings` must be a snapshot from before this call. It
    /// shows whether the file's change time is reliable; if so, later passes over the volume skip the file until it
    /// changes.
    fn remember(&self, file: &File, mappings: Option<&Mappings>) {
        let Ok(found) = file.metadata() else { return };
        let name = name_of(&found);
        let changed = changed(&found);
        let mut files = self.files.lock();
        if found.len() > LARGEST_FILE {
            files.insert(name, FileState::all());
            return;
        }
        let at = SystemTime::now();
        let copy =
            OpenOptions::new().read(true).write(true).create(true).truncate(false).open(self.directory.join(&name));
        // Read the length again: a longer copy may have been made meanwhile.
        let copied = copy.and_then(|copy| copy_blocks(file, &copy, file.metadata()?.len()));
        let on_disk = match copied {
            Ok(length) => OnDisk::Copy(length),
            Err(error) => {
                tracing::warn!("a volume file keeps its unsynced data, since it cannot be copied: {error}");
                OnDisk::All
            }
        };
        let reliable_ctime =
            mappings.filter(|mappings| mappings.is_ctime_reliable(found.ino(), changed)).map(|_| changed);
        files.insert(name, FileState { at, took: at.elapsed().unwrap_or_default(), on_disk, reliable_ctime });
    }

    fn restore(&self, root: &OwnedFd, path: &Path) -> io::Result<()> {
        let Some(file) = open(root, path, OpenOptions::new().read(true).write(true))? else { return Ok(()) };
        let found = file.metadata()?;
        let name = name_of(&found);
        let on_disk = self.files.lock().get(&name).map_or(OnDisk::Nothing, |state| state.on_disk);
        match restored(found.len(), on_disk).filter(|_| !self.written_through.lock().contains(&name)) {
            None => self.remember(&file, None),
            Some(0) => file.set_len(0)?,
            Some(length) => {
                copy_blocks(&File::open(self.directory.join(name))?, &file, length)?;
            }
        }
        Ok(())
    }
}

impl SyncObserver for SyncedFiles {
    fn file(&self, file: &File) {
        self.sync(file, None);
    }

    fn written_through(&self, file: &Metadata) {
        self.written_through.lock().insert(name_of(file));
    }

    fn directory(&self, path: &Path) {
        // Treat the directory's untracked files as on disk. A process whose system calls are not observed, such as an
        // exec command, may have written them with `O_SYNC` and closed them.
        let entries = fs::read_dir(path).into_iter().flatten().flatten();
        let found = entries.filter_map(|entry| entry.metadata().ok()).filter(Metadata::is_file);
        let names: Vec<String> = found.map(|file| name_of(&file)).collect();
        let mut files = self.files.lock();
        for name in names {
            files.entry(name).or_insert_with(FileState::all);
        }
    }

    fn all(&self) {
        self.full_syncs.run(|| {
            self.each_changed(&self.roots(|_| true), |file, mappings| self.sync(file, Some(mappings)));
        });
    }

    fn unseen(&self, why: String) {
        self.unseen.lock().get_or_insert(why);
    }
}

/// Copies the first `length` bytes of `from` (fewer at EOF) over `to`. Returns the number of bytes.
fn copy_blocks(from: &File, to: &File, length: u64) -> io::Result<u64> {
    let mut new = vec![0; BLOCK];
    let mut old = vec![0; BLOCK];
    let mut at = 0;
    while at < length {
        let wanted = usize::try_from(length - at).map_or(BLOCK, |left| left.min(BLOCK));
        let count = from.read_at(&mut new[..wanted], at)?;
        if count == 0 {
            break;
        }
        let is_same = to.read_at(&mut old[..count], at)? == count && old[..count] == new[..count];
        if !is_same {
            to.write_all_at(&new[..count], at)?;
        }
        at += count as u64;
    }
    if to.metadata()?.len() != at {
        to.set_len(at)?;
    }
    Ok(at)
}

/// The regular files below a directory, relative to it. Pods can change everything there, so no link is followed.
fn files_below(root: &OwnedFd) -> Vec<PathBuf> {
    let mut directories = vec![PathBuf::new()];
    let mut files = Vec::new();
    while let Some(directory) = directories.pop() {
        let Ok(found) = safe_paths::find(root, &directory, Links::Refused) else { continue };
        for entry in fs::read_dir(descriptor_path(&found)).into_iter().flatten().flatten() {
            let path = directory.join(entry.file_name());
            match entry.file_type() {
                Ok(kind) if kind.is_dir() => directories.push(path),
                Ok(kind) if kind.is_file() => files.push(path),
                _ => {}
            }
        }
    }
    files
}

/// Opens a regular file. If a pod has put something else at the path, such as a FIFO, returns `None` without opening
/// it.
fn open(root: &OwnedFd, path: &Path, options: &OpenOptions) -> io::Result<Option<File>> {
    let found = safe_paths::find(root, path, Links::Refused)?;
    let descriptor_path = descriptor_path(&found);
    if fs::metadata(&descriptor_path)?.is_file() { options.open(descriptor_path).map(Some) } else { Ok(None) }
}

fn descriptor_path(descriptor: &OwnedFd) -> PathBuf {
    PathBuf::from(format!("/proc/self/fd/{}", descriptor.as_raw_fd()))
}

/// A unique name for a file, independent of its path and distinct from that of a later file with the same inode.
fn name_of(found: &Metadata) -> String {
    let created_at = found.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok()).unwrap_or_default();
    format!("{:x}-{:x}-{:x}", found.dev(), found.ino(), created_at.as_nanos())
}

/// The file's ctime. Unlike mtime, programs cannot set it.
fn changed(found: &Metadata) -> SystemTime {
    let seconds = u64::try_from(found.ctime()).unwrap_or_default();
    UNIX_EPOCH + Duration::new(seconds, u32::try_from(found.ctime_nsec()).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::OpenOptionsExt;

    use nix::libc::O_DSYNC;

    use super::*;

    #[test]
    fn files_are_restored_to_their_on_disk_length() {
        for (length, on_disk, expected) in [
            (7, OnDisk::Nothing, Some(0)),
            (7, OnDisk::Copy(5), Some(5)),
            (3, OnDisk::Copy(5), None),
            (7, OnDisk::All, None),
        ] {
            assert_eq!(restored(length, on_disk), expected, "{length} {on_disk:?}");
        }
    }

    #[test]
    fn a_copy_is_current_while_length_and_time_are_those_of_the_file() {
        let now = SystemTime::now();
        let copy = OnDisk::Copy(5);
        let later = now + Duration::from_nanos(1);
        for (on_disk, reliable_ctime, length, changed, expected) in [
            (copy, Some(now), 5, now, true),
            (copy, Some(now), 5, later, false),
            (copy, Some(now), 6, now, false),
            (copy, None, 5, now, false),
            (OnDisk::All, Some(now), 5, now, false),
        ] {
            let state = FileState { on_disk, reliable_ctime, ..FileState::all() };
            assert_eq!(
                state.is_current(length, changed),
                expected,
                "{on_disk:?} {reliable_ctime:?} {length} {changed:?}"
            );
        }
    }

    /// A volume with one existing file, and a separate directory for the copies.
    fn volume() -> (tempfile::TempDir, PathBuf, SyncedFiles) {
        let dir = tempfile::tempdir().unwrap();
        let volume = dir.path().join("volume");
        fs::create_dir_all(volume.join("inner")).unwrap();
        fs::write(volume.join("inner/before"), "before").unwrap();
        let synced = SyncedFiles::new(dir.path().join("synced"));
        synced.attach("a", &volume).unwrap();
        (dir, volume, synced)
    }

    #[test]
    fn power_loss_discards_unsynced_data() {
        let (_dir, volume, synced) = volume();
        let read = |name: &str| fs::read_to_string(volume.join(name)).unwrap();
        let large = "x".repeat(3 * BLOCK + 1);
        fs::write(volume.join("synced"), &large).unwrap();
        synced.file(&File::open(volume.join("synced")).unwrap());
        fs::write(volume.join("synced"), large.replace('x', "y") + "more").unwrap();
        fs::rename(volume.join("synced"), volume.join("renamed")).unwrap();
        fs::write(volume.join("inner/before"), "BEFORE, and after").unwrap();
        fs::write(volume.join("new"), "new").unwrap();
        std::os::unix::fs::symlink("new", volume.join("link")).unwrap();
        synced.lose_power("b");
        assert_eq!(read("new"), "new");
        synced.lose_power("a");
        assert_eq!((read("inner/before"), read("new")), ("before".to_owned(), String::new()));
        assert!(read("renamed") == large);
    }

    #[test]
    fn writeback_and_synchronous_writes_survive_power_loss() {
        let (_dir, volume, synced) = volume();
        let path = volume.join("file");
        fs::write(&path, "old").unwrap();
        synced.write_back();
        fs::write(&path, "old and new").unwrap();
        synced.lose_power("a");
        assert_eq!(fs::read_to_string(&path).unwrap(), "old");
        let file = OpenOptions::new().write(true).custom_flags(O_DSYNC).open(&path).unwrap();
        file.write_all_at(b"through", 0).unwrap();
        synced.note_written_through();
        drop(file);
        synced.lose_power("a");
        assert_eq!(fs::read_to_string(&path).unwrap(), "through");
    }

    #[test]
    fn a_sync_of_everything_copies_what_has_changed() {
        let (_dir, volume, synced) = volume();
        let path = volume.join("inner/before");
        let new = volume.join("new");
        let found = fs::metadata(&path).unwrap();
        // The content of the copy shows whether the file was copied again.
        let copy = synced.directory.join(name_of(&found));
        fs::write(&copy, "BEFORE").unwrap();
        synced.files.lock().get_mut(&name_of(&found)).unwrap().reliable_ctime = Some(changed(&found));
        fs::write(&new, "new").unwrap();
        synced.all();
        assert_eq!(fs::read_to_string(&copy).unwrap(), "BEFORE");
        fs::write(&path, "another length").unwrap();
        synced.all();
        synced.lose_power("a");
        assert_eq!([path, new].map(|path| fs::read_to_string(path).unwrap()), ["another length", "new"]);
    }

    #[test]
    fn data_written_before_readiness_survives_power_loss() {
        let (_dir, volume, synced) = volume();
        fs::write(volume.join("settings"), "made at the first start").unwrap();
        synced.keep_written("other");
        synced.keep_written("a");
        fs::write(volume.join("later"), "lost").unwrap();
        synced.lose_power("a");
        assert_eq!(fs::read_to_string(volume.join("settings")).unwrap(), "made at the first start");
        assert_eq!(fs::read_to_string(volume.join("later")).unwrap(), "");
    }

    #[test]
    fn moved_volume_loses_data_only_with_its_new_node() {
        let (_dir, volume, synced) = volume();
        let read = |name: &str| fs::read_to_string(volume.join(name)).unwrap();
        fs::write(volume.join("unmounted"), "old").unwrap();
        synced.attach("b", &volume).unwrap();
        fs::write(volume.join("later"), "new").unwrap();
        synced.lose_power("a");
        assert_eq!([read("unmounted"), read("later")], ["old", "new"]);
        synced.lose_power("b");
        assert_eq!([read("unmounted"), read("later")], ["old", ""]);
    }

    #[test]
    fn new_files_of_a_synced_directory_stay() {
        let (_dir, volume, synced) = volume();
        fs::write(volume.join("state"), "written through, then closed").unwrap();
        synced.directory(&volume);
        synced.lose_power("a");
        assert_eq!(fs::read_to_string(volume.join("state")).unwrap(), "written through, then closed");
    }

    #[test]
    fn no_data_is_lost_if_syncs_are_unobserved() {
        let (_dir, volume, synced) = volume();
        fs::write(volume.join("new"), "new").unwrap();
        synced.unseen("an old kernel".into());
        synced.lose_power("a");
        assert_eq!(fs::read_to_string(volume.join("new")).unwrap(), "new");
    }
}
