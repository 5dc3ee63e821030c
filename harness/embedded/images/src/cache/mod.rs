//! The cache of unpacked layers, which all clusters and runs of one user share. Below, `DIGITS` stands for the
//! hexadecimal digits of a SHA-256 digest.
//!
//! - `layers/DIGITS/` has the files of the layer with this digest. They are owned by the user ids that the clusters run
//!   as, and other users cannot enter the directory.
//! - `index/DIGITS` is the layer's lock file. Users of the layer hold a shared lock, and removing the layer takes an
//!   exclusive one. The file's modification time is the time of the last use.
//! - `index/DIGITS.size` is locked while the layer is being written. Once the layer is complete, this file contains the
//!   layer's size in bytes.
//! - `names/DIGITS` describes an image that was pulled. Here the digest is that of the image's name.
//!
//! The submodules are:
//!
//! - [`worker`]: the process that writes and removes layers
//! - `entries`: reads a tar stream; `sparse`: reads its sparse files; `unpack`: writes its files to disk

mod entries;
mod sparse;
pub(crate) mod unpack;
pub mod worker;

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::SystemTime;

use tokio::io::{AsyncBufReadExt, AsyncWriteExt};

use crate::source::{Blob, Content};
use crate::{Failure, Image, digest};
use worker::Job;

/// The disk space, in bytes, that the cache leaves free for the clusters.
const RESERVE: u64 = 256 << 20;

pub struct Cache {
    directory: PathBuf,
    /// Builds the command that starts [`worker::main`] in the `layers` directory, as the user that is root inside the
    /// clusters.
    worker: Box<dyn Fn() -> Command + Send + Sync>,
}

/// Keeps a layer from being removed.
pub struct Lease {
    _lock: File,
}

/// A lease on a layer together with its write lock. No other process can write the layer until this is dropped or
/// released.
pub(crate) struct Slot {
    layer: String,
    lease: Lease,
    size: File,
}

/// The directory with all layers of the cache in `directory`.
pub fn layers_in(directory: &Path) -> PathBuf {
    directory.join("layers")
}

/// Returns the directory that has the files of the layer with the digest `layer`.
pub fn layer_in(directory: &Path, layer: &str) -> PathBuf {
    layers_in(directory).join(layer.trim_start_matches("sha256:"))
}

impl Cache {
    /// Opens the cache in `directory`. The process that `worker` starts must be able to write to the [`layers`
    /// directory](layers_in).
    pub fn open(directory: PathBuf, worker: Box<dyn Fn() -> Command + Send + Sync>) -> io::Result<Self> {
        for name in ["index", "names"] {
            fs::DirBuilder::new().recursive(true).mode(0o700).create(directory.join(name))?;
        }
        Ok(Self { directory, worker })
    }

    /// The directory for large temporary files.
    pub(crate) fn scratch(&self) -> PathBuf {
        self.directory.join("index")
    }

    /// The largest size that a layer may have: `limit`, or less if the disk cannot spare that much.
    pub(crate) fn room(&self, limit: u64) -> u64 {
        let disk = nix::sys::statvfs::statvfs(&self.directory);
        disk.map_or(limit, |disk| (disk.blocks_available() * disk.fragment_size()).saturating_sub(RESERVE).min(limit))
    }

    /// Takes a lease and the write lock for a layer, which need not be in the cache yet. Waits if another process is
    /// writing the layer.
    pub(crate) async fn slot(&self, layer: &str) -> Result<Slot, Failure> {
        let path = self.directory.join("index").join(digest::digits(layer)?);
        let layer = layer.to_owned();
        let doing = format!("cannot lock {}", path.display());
        let lock = move || loop {
            let open = |path: &Path| File::options().read(true).append(true).create(true).open(path);
            let lock = open(&path)?;
            lock.lock_shared()?;
            // If the lock file has no hard links left, another process deleted it while this one waited for the lock.
            // The next iteration then creates a new one.
            if lock.metadata()?.nlink() > 0 {
                lock.set_modified(SystemTime::now())?;
                let size = open(&path.with_extension("size"))?;
                size.lock()?;
                return io::Result::Ok(Slot { layer, lease: Lease { _lock: lock }, size });
            }
        };
        tokio::task::spawn_blocking(lock).await.map_err(Failure::unusable(&doing))?.map_err(Failure::unusable(&doing))
    }

    /// Leases all these layers; `None` if one is not there.
    pub async fn lease(&self, layers: &[String]) -> Result<Option<Vec<Lease>>, Failure> {
        let mut leases = Vec::new();
        for layer in layers {
            let slot = self.slot(layer).await?;
            if !slot.is_filled() {
                return Ok(None);
            }
            leases.push(slot.release());
        }
        Ok(Some(leases))
    }

    /// Starts a worker that unpacks a blob into the slot's layer, and waits for it. `advance` is called with the size
    /// of each chunk that is read from the blob.
    pub(crate) async fn fill(
        &self,
        slot: &Slot,
        blob: &Blob,
        content: Content,
        limit: u64,
        advance: impl Fn(u64),
    ) -> Result<(), Failure> {
        let job =
            Job::Unpack { layer: slot.layer.clone(), blob: blob.digest().map(str::to_owned), limit: self.room(limit) };
        let doing = format!("layer {}", blob.location);
        let mut command = tokio::process::Command::from(self.command(&job));
        // The worker's stdout is the locked `.size` file, so the worker holds the lock too. If this process is killed,
        // the layer therefore stays locked until the worker has removed the incomplete files.
        let spawned = slot.size.try_clone().and_then(|size| command.stdin(Stdio::piped()).stdout(size).spawn());
        drop(command);
        let mut worker = spawned.map_err(Failure::unusable(&doing))?;
        let sent = match worker.stdin.take() {
            Some(input) => send(content, input, blob.size, advance).await,
            None => Ok(()),
        };
        let ended = worker.wait_with_output().await.and_then(succeeded);
        match (sent, ended) {
            (Err(error), _) if error.kind() != io::ErrorKind::BrokenPipe => Err(error),
            (_, ended) => ended,
        }
        .map_err(Failure::unusable(&doing))
    }

    fn command(&self, job: &Job) -> Command {
        use std::os::unix::process::CommandExt;
        let mut command = (self.worker)();
        command.args(job.arguments()).stdin(Stdio::null()).stderr(Stdio::piped()).process_group(0);
        command
    }

    /// The image that was last pulled under this name. `None` if its entry is missing or unreadable, so that the image
    /// is pulled again.
    pub(crate) fn named(&self, name: &str) -> Option<Image> {
        serde_json::from_slice(&fs::read(self.name_file(name)).ok()?).ok()
    }

    pub(crate) fn name(&self, name: &str, image: &Image) -> io::Result<()> {
        let mut file = tempfile::NamedTempFile::new_in(self.directory.join("names"))?;
        file.write_all(&serde_json::to_vec(image)?)?;
        Ok(file.persist(self.name_file(name)).map(drop)?)
    }

    fn name_file(&self, name: &str) -> PathBuf {
        self.directory.join("names").join(digest::sha256(name.as_bytes()).trim_start_matches("sha256:"))
    }

    /// Removes all incomplete layers, and then the least recently used layers until the cache has at most `limit`
    /// bytes. Leased layers are never removed. Returns the number of bytes removed and the number that remain.
    pub fn shrink(&self, limit: u64) -> io::Result<(u64, u64)> {
        let locks = fs::read_dir(self.directory.join("index"))?.flatten().map(|entry| entry.path());
        let entry = |path: PathBuf| {
            Some((path.metadata().and_then(|metadata| metadata.modified()).ok()?, size_of(&path), path))
        };
        let mut entries: Vec<_> = locks.filter(|path| path.extension().is_none()).filter_map(entry).collect();
        entries.sort();
        let before: u64 = entries.iter().filter_map(|(_, size, _)| *size).sum();
        let mut left = before;
        for (_, size, path) in entries {
            if (size.is_none() || left > limit) && self.remove(&path, size)? {
                left -= size.unwrap_or(0);
            }
        }
        if left == 0 {
            fs::read_dir(self.directory.join("names"))?.try_for_each(|entry| fs::remove_file(entry?.path()))?;
        }
        Ok((before - left, left))
    }

    /// Removes the layer whose lock file is at `path`, unless the layer is in use or its size is no longer `size`.
    /// Returns whether the layer was removed.
    fn remove(&self, path: &Path, size: Option<u64>) -> io::Result<bool> {
        let Ok(lock) = File::open(path) else { return Ok(false) };
        let writing = File::create_new(path.with_extension("size"))
            .or_else(|_| File::options().write(true).open(path.with_extension("size")))?;
        if lock.try_lock().is_err()
            || writing.try_lock().is_err()
            || lock.metadata()?.nlink() == 0
            || size_of(path) != size
        {
            return Ok(false);
        }
        writing.set_len(0)?;
        let layer = format!("sha256:{}", path.file_name().unwrap_or_default().display());
        self.command(&Job::Remove { layer }).output().and_then(succeeded)?;
        fs::remove_file(path.with_extension("size"))?;
        fs::remove_file(path).map(|()| true)
    }
}

impl Slot {
    pub fn is_filled(&self) -> bool {
        self.size.metadata().is_ok_and(|found| found.len() > 0)
    }

    /// Gives up the write lock, and keeps the lease.
    pub fn release(self) -> Lease {
        // Unlock explicitly. Closing the file is not enough, because a child process that another thread has just
        // forked may still have a copy of the descriptor.
        let _ = self.size.unlock();
        self.lease
    }
}

/// The size of the layer that has this lock file; `None` if the layer is incomplete.
fn size_of(lock: &Path) -> Option<u64> {
    fs::read_to_string(lock.with_extension("size")).ok()?.trim().parse().ok()
}

/// Copies a blob to the worker, and checks that the blob has the announced size. The last chunk is held back until the
/// size is verified, so that the worker cannot complete a layer from a wrong blob.
async fn send(
    mut content: Content,
    mut to: tokio::process::ChildStdin,
    size: u64,
    advance: impl Fn(u64),
) -> io::Result<()> {
    let mut sent = 0;
    let mut last = Vec::new();
    loop {
        let piece = content
            .fill_buf()
            .await
            .map_err(|error| io::Error::other(format!("after {sent} of {size} bytes: {error}")))?;
        let length = piece.len();
        sent += length as u64;
        if sent > size || (length == 0 && sent < size) {
            let found = if sent > size { "more".to_owned() } else { sent.to_string() };
            return Err(io::Error::other(format!("wrong size: {size} bytes were announced, and it has {found}")));
        }
        to.write_all(&last).await?;
        if length == 0 {
            return Ok(());
        }
        last = piece.to_vec();
        content.consume(length);
        advance(length as u64);
    }
}

fn succeeded(output: std::process::Output) -> io::Result<()> {
    let message = String::from_utf8_lossy(&output.stderr);
    match message.trim() {
        _ if output.status.success() => Ok(()),
        "" => Err(io::Error::other(format!("the process that unpacks it ended with {}", output.status))),
        message => Err(io::Error::other(message.to_owned())),
    }
}
