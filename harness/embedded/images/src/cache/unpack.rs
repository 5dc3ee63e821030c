//! Writes the entries of a layer below `/`, which the worker has changed to the layer's directory with `chroot`.
//! Whiteouts are converted to the form that overlayfs reads in a user namespace.
//!
//! See github.com/opencontainers/image-spec, "Image Layer Filesystem Changeset", and
//! docs.kernel.org/filesystems/overlayfs.

use std::fs::{self, File, Permissions};
use std::io::{self, BufRead, BufReader, BufWriter, Read, Seek, SeekFrom};
use std::os::unix::fs::{PermissionsExt, lchown, symlink};
use std::path::{Component, Path, PathBuf};

use super::entries::{Entry, skip_padding};
use super::sparse::Layout;
use crate::compression::BUFFER;
use rustix::fs::{AtFlags, CWD, FileType, Mode, Timespec, Timestamps, XattrFlags, lsetxattr, mknodat, utimensat};
use rustix::io::Errno;
use tar::EntryType;

/// The disk space, in bytes, that is counted for each entry in addition to its content. This makes the size limit apply
/// to a layer of empty files too.
const BLOCK: u64 = 4096;

/// Two markers in file names. The first is the prefix of a whiteout, which hides a file of lower layers. The second
/// follows that prefix in an opaque whiteout, which hides a whole directory.
const WHITEOUT: (&str, &str) = (".wh.", ".wh..opq");

/// Unpacks a layer's tar stream, and returns the total size of its files in bytes. Fails if that size exceeds `limit`.
pub fn unpack(layer: impl Read, limit: u64) -> io::Result<u64> {
    let mut stream = BufReader::with_capacity(BUFFER, layer);
    let mut size = 0;
    while let Some(entry) = Entry::read(&mut stream)? {
        let name_entry = |error| io::Error::other(format!("entry {:.200?}: {error}", entry.path().to_string_lossy()));
        size = add(&entry, &mut stream, size, limit).map_err(name_entry)?;
    }
    Ok(size)
}

/// Adds an entry to a layer of this size, and returns the new size.
fn add(entry: &Entry, stream: &mut impl BufRead, size: u64, limit: u64) -> io::Result<u64> {
    let layout = Layout::read(entry, stream)?;
    let size = size.saturating_add(layout.size).saturating_add(BLOCK);
    if size > limit {
        let why = format!("with it the layer is larger than the {} MiB that the cache has for one", limit >> 20);
        return Err(io::Error::other(why));
    }
    let announced = layout.stored();
    let mut content = stream.take(announced);
    write(entry, &below_root(&entry.path())?, |path| write_file(&layout, &mut content, path))?;
    // A whiteout may have content too.
    io::copy(&mut content, &mut io::sink())?;
    let found = announced - content.limit();
    if found < announced {
        return Err(io::Error::other(format!("wrong size: {announced} bytes were announced, and it has {found}")));
    }
    skip_padding(stream, announced).map(|()| size)
}

/// Makes a path absolute and resolves `..` by dropping the name before it, even if that is a link.
fn below_root(name: &Path) -> io::Result<PathBuf> {
    let mut path = PathBuf::from("/");
    for part in name.components() {
        if let Component::Normal(name) = part {
            path.push(name);
        } else if part == Component::ParentDir && !path.pop() {
            return Err(io::Error::other("a path with `..` could lead out of the image"));
        }
    }
    Ok(path)
}

fn write(entry: &Entry, path: &Path, write_file: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<()> {
    let kind = entry.kind();
    // Skip the entry for `/`: a container's root directory comes from its writable layer.
    let Some(parent) = path.parent() else { return Ok(()) };
    let no_parent =
        |error| io::Error::other(format!("its parent is a file, or a link that leads out of the layer: {error}"));
    fs::create_dir_all(parent).map_err(no_parent)?;
    if let Some(hidden) = path.file_name().and_then(|name| name.to_str()?.strip_prefix(WHITEOUT.0)) {
        return hide(parent, hidden);
    }
    make_room(path, kind.is_dir())?;
    let target = || entry.link_target().ok_or_else(|| io::Error::other("the link has no target"));
    match kind {
        EntryType::Directory => fs::create_dir_all(path)?,
        EntryType::Symlink => symlink(target()?, path)?,
        EntryType::Link => {
            let outside = |error| io::Error::other(format!("the target of the hard link is not in the layer: {error}"));
            return below_root(&target()?).and_then(|target| fs::hard_link(target, path)).map_err(outside);
        }
        EntryType::Fifo => mknodat(CWD, path, FileType::Fifo, Mode::empty(), 0)?,
        EntryType::Regular => write_file(path)?,
        EntryType::Char if is_whiteout(entry) => {
            return Ok(mknodat(CWD, path, FileType::CharacterDevice, Mode::empty(), 0)?);
        }
        // Never create a real device. Create a socket in its place: a socket cannot be opened, but it still hides the
        // same path in lower layers, and hard links to it still work.
        EntryType::Char | EntryType::Block => mknodat(CWD, path, FileType::Socket, Mode::empty(), 0)?,
        other => return Err(io::Error::other(format!("its type {other:?} is not that of a file"))),
    }
    set_attributes(entry, path)
}

/// Whether a character device has the number 0:0, which is how overlayfs itself marks a whiteout. Such entries occur in
/// layers that were packed directly from an overlayfs directory.
fn is_whiteout(entry: &Entry) -> bool {
    matches!((entry.header.device_major(), entry.header.device_minor()), (Ok(Some(0)), Ok(Some(0))))
}

fn hide(directory: &Path, name: &str) -> io::Result<()> {
    let opaque = |path: &Path| lsetxattr(path, "user.overlay.opaque", b"y", XattrFlags::empty());
    let path = directory.join(name);
    match name {
        _ if name == WHITEOUT.1 => Ok(opaque(directory)?),
        "" | "." | ".." => Err(io::Error::other("the whiteout names no file of its directory")),
        // A whiteout hides only the files of lower layers, so keep what this layer has already put at the path.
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

fn write_file(layout: &Layout, content: &mut impl Read, path: &Path) -> io::Result<()> {
    let capacity = usize::try_from(layout.size).map_or(BUFFER, |size| size.min(BUFFER));
    let mut file = BufWriter::with_capacity(capacity, File::create_new(path)?);
    for (offset, length) in &layout.parts {
        file.seek(SeekFrom::Start(*offset))?;
        io::copy(&mut content.take(*length), &mut file)?;
    }
    let file = file.into_inner()?;
    if layout.stored() < layout.size { file.set_len(layout.size) } else { Ok(()) }
}

/// Sets owner, mode, extended attributes and times. The owner comes first, since changing it clears set-user-id bits
/// and capabilities.
fn set_attributes(entry: &Entry, path: &Path) -> io::Result<()> {
    let header = &entry.header;
    // Some builders leave fields empty.
    let id =
        |key, field: Option<u64>| u32::try_from(entry.number(key)?.or(field).unwrap_or(0)).map_err(io::Error::other);
    let uid = id("uid", header.uid().ok())?;
    let gid = id("gid", header.gid().ok())?;
    let unmapped =
        |error| io::Error::other(format!("cannot give it to {uid}:{gid}; only root's clusters have all ids: {error}"));
    if (uid, gid) != (0, 0) {
        lchown(path, Some(uid), Some(gid)).map_err(unmapped)?;
    }
    if !header.entry_type().is_symlink() {
        fs::set_permissions(path, Permissions::from_mode(header.mode().unwrap_or(0) & 0o7777))?;
        set_extended_attributes(entry, path)?;
    }
    let time = Timespec { tv_sec: header.mtime().unwrap_or(0).cast_signed(), tv_nsec: 0 };
    Ok(utimensat(CWD, path, &Timestamps { last_access: time, last_modification: time }, AtFlags::SYMLINK_NOFOLLOW)?)
}

fn set_extended_attributes(entry: &Entry, path: &Path) -> io::Result<()> {
    let all = entry.records.iter().filter_map(|(key, value)| Some((key.strip_prefix("SCHILY.xattr.")?, value)));
    for (name, value) in all.filter(|(name, value)| is_kept(name) && !value.is_empty()) {
        match lsetxattr(path, name, value, XattrFlags::empty()) {
            // Only files and directories can have `user.*` attributes, and not on every file system.
            Err(Errno::PERM | Errno::NOTSUP) if name.starts_with("user.") => {}
            set => set.map_err(|error| io::Error::other(format!("cannot set {name:.100?}: {error}")))?,
        }
    }
    Ok(())
}

/// Whether an extended attribute is unpacked. Only file capabilities and `user.*` attributes are. `user.overlay.*` is
/// excluded, because a layer could use it to point into other layers.
fn is_kept(attribute: &str) -> bool {
    attribute == "security.capability" || (attribute.starts_with("user.") && !attribute.starts_with("user.overlay."))
}
