//! Writes the entries of a layer below `/`, with whiteouts in the form that overlayfs reads in a user namespace.
//!
//! Rules: github.com/opencontainers/image-spec, "Image Layer Filesystem Changeset";
//! docs.kernel.org/filesystems/overlayfs.

use std::fs::{self, File, Permissions};
use std::io::{self, BufReader, BufWriter, Read};
use std::os::unix::fs::{PermissionsExt, lchown, symlink};
use std::path::{Component, Path, PathBuf};

use crate::compression::BUFFER;
use rustix::fs::{AtFlags, CWD, FileType, Mode, Timespec, Timestamps, XattrFlags, lsetxattr, mknodat, utimensat};
use tar::{Entry, EntryType};

/// What an entry takes on a disk beside its content, so that a limit also holds for empty files.
const BLOCK: u64 = 4096;

/// The prefix of a name that hides a file of lower layers, and the rest of the one that hides all of a directory.
const WHITEOUT: (&str, &str) = (".wh.", ".wh..opq");

/// Returns the size of the files in bytes, which is at most `limit`.
pub fn unpack(layer: impl Read, limit: u64) -> io::Result<u64> {
    let mut size = 0_u64;
    for entry in tar::Archive::new(BufReader::with_capacity(BUFFER, layer)).entries()? {
        let mut entry = entry?;
        let name = entry.path()?.into_owned();
        size = size.saturating_add(entry.size()).saturating_add(BLOCK);
        let written = match size <= limit {
            true => below_root(&name).and_then(|path| write(&mut entry, &path)),
            false => Err(io::Error::other(format!(
                "with it the layer is larger than the {} MiB that the cache has for one",
                limit >> 20
            ))),
        };
        written.map_err(|error| io::Error::other(format!("entry {:.200?}: {error}", name.to_string_lossy())))?;
    }
    Ok(size)
}

fn below_root(name: &Path) -> io::Result<PathBuf> {
    match name.components().any(|part| part == Component::ParentDir) {
        true => Err(io::Error::other("a path with `..` could lead out of the image")),
        false => Ok(Path::new("/").join(name).components().collect()),
    }
}

fn write(entry: &mut Entry<'_, impl Read>, path: &Path) -> io::Result<()> {
    let kind = entry.header().entry_type();
    // The root of a container is that of its writable layer.
    let Some(parent) = path.parent().filter(|_| kind != EntryType::XGlobalHeader) else { return Ok(()) };
    let no_parent =
        |error| io::Error::other(format!("its parent is a file, or a link that leads out of the layer: {error}"));
    fs::create_dir_all(parent).map_err(no_parent)?;
    if let Some(hidden) = path.file_name().and_then(|name| name.to_str()?.strip_prefix(WHITEOUT.0)) {
        return hide(parent, hidden);
    }
    make_room(path, kind.is_dir())?;
    let target = || entry.link_name()?.ok_or_else(|| io::Error::other("the link has no target"));
    match kind {
        EntryType::Directory => fs::create_dir_all(path)?,
        EntryType::Symlink => symlink(target()?, path)?,
        EntryType::Link => {
            let outside = |error| io::Error::other(format!("the target of the hard link is not in the layer: {error}"));
            return below_root(&target()?).and_then(|target| fs::hard_link(target, path)).map_err(outside);
        }
        EntryType::Fifo => mknodat(CWD, path, FileType::Fifo, Mode::empty(), 0)?,
        EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => write_file(entry, path)?,
        // Base images have the usual ones, and the runtime mounts its own over them.
        EntryType::Char if parent == Path::new("/dev") => return Ok(()),
        EntryType::Char | EntryType::Block => return Err(io::Error::other("an image must not have a device node")),
        other => return Err(io::Error::other(format!("its type {other:?} is not that of a file"))),
    }
    set_attributes(entry, path)
}

fn hide(directory: &Path, name: &str) -> io::Result<()> {
    let opaque = |path: &Path| lsetxattr(path, "user.overlay.opaque", b"y", XattrFlags::empty());
    let path = directory.join(name);
    match name {
        _ if name == WHITEOUT.1 => Ok(opaque(directory)?),
        "" | "." | ".." => Err(io::Error::other("the whiteout names no file of its directory")),
        // A whiteout hides only what lower layers have.
        _ if path.symlink_metadata().is_ok_and(|found| found.is_dir()) => Ok(opaque(&path)?),
        _ if path.symlink_metadata().is_ok() => Ok(()),
        _ => Ok(mknodat(CWD, &path, FileType::CharacterDevice, Mode::empty(), 0)?),
    }
}

/// Removes what an earlier entry has put at this path, unless both are directories.
fn make_room(path: &Path, for_directory: bool) -> io::Result<()> {
    match path.symlink_metadata() {
        Ok(found) if found.is_dir() && for_directory => Ok(()),
        Ok(found) if found.is_dir() => fs::remove_dir_all(path),
        Ok(found) => {
            fs::remove_file(path)?;
            // A directory in place of a whiteout must still hide what lower layers have.
            if for_directory && std::os::unix::fs::FileTypeExt::is_char_device(&found.file_type()) {
                fs::create_dir(path)?;
                hide(path, WHITEOUT.1)?;
            }
            Ok(())
        }
        Err(_) => Ok(()),
    }
}

fn write_file(entry: &mut Entry<'_, impl Read>, path: &Path) -> io::Result<()> {
    let announced = entry.size();
    let capacity = usize::try_from(announced).map_or(BUFFER, |size| size.min(BUFFER));
    let mut file = BufWriter::with_capacity(capacity, File::create_new(path)?);
    let size = io::copy(entry, &mut file)?;
    file.into_inner()?;
    match size == announced {
        true => Ok(()),
        false => Err(io::Error::other(format!("wrong size: {announced} bytes were announced, and it has {size}"))),
    }
}

/// In this order, since a change of the owner clears set-user-id bits and capabilities.
fn set_attributes(entry: &mut Entry<'_, impl Read>, path: &Path) -> io::Result<()> {
    let header = entry.header().clone();
    // Some builders leave these fields empty.
    let [uid, gid] = [header.uid(), header.gid()].map(|id| u32::try_from(id.unwrap_or(0)).map_err(io::Error::other));
    let uid = uid?;
    let gid = gid?;
    let unmapped =
        |error| io::Error::other(format!("cannot give it to {uid}:{gid}; only root's clusters have all ids: {error}"));
    if (uid, gid) != (0, 0) {
        lchown(path, Some(uid), Some(gid)).map_err(unmapped)?;
    }
    if !header.entry_type().is_symlink() {
        fs::set_permissions(path, Permissions::from_mode(header.mode()? & 0o7777))?;
        for extension in entry.pax_extensions()?.into_iter().flatten() {
            let extension = extension?;
            let name = extension.key().ok().and_then(|key| key.strip_prefix("SCHILY.xattr."));
            if let Some(name) = name.filter(|name| is_kept(name)) {
                lsetxattr(path, name, extension.value_bytes(), XattrFlags::empty())?;
            }
        }
    }
    let time = Timespec { tv_sec: header.mtime().unwrap_or(0).cast_signed(), tv_nsec: 0 };
    Ok(utimensat(CWD, path, &Timestamps { last_access: time, last_modification: time }, AtFlags::SYMLINK_NOFOLLOW)?)
}

/// File capabilities and users' attributes. Those of overlayfs would let a layer point into others.
fn is_kept(attribute: &str) -> bool {
    attribute == "security.capability" || (attribute.starts_with("user.") && !attribute.starts_with("user.overlay."))
}
