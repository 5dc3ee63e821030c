//! Opens input files. The kernel first resolves a path with all its symlinks, and access is then checked for the
//! resulting file.

use crate::confinement::grants::{Target, check, has_grant_below, is_ignored};
use crate::confinement::limits::TEXT_MIB;
use crate::confinement::withheld::{Withheld, announce};
use gauntlet_findings::Error;
use std::fmt::Display;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

fn unreadable(name: impl Display, why: impl Display) -> Error {
    Error::input(format!("cannot read {name}: {why}"))
}

fn granted(path: &Path) -> Result<Target, Error> {
    let target = Target::new(path).map_err(|error| unreadable(path.display(), error))?;
    check(&target.path).map_err(|withheld| withheld.error(path.display()))?;
    Ok(target)
}

/// The absolute path, with links resolved.
///
/// # Errors
/// The path does not exist, or is not [granted](crate::confinement::grants).
pub fn resolve(path: &Path) -> Result<PathBuf, Error> {
    granted(path).map(|target| target.path)
}

/// Opens a file or a pipe for reading.
///
/// # Errors
/// As [`resolve`]; or this user may not read it.
pub fn open(path: &Path) -> Result<File, Error> {
    File::open(granted(path)?.handle()).map_err(|error| unreadable(path.display(), error))
}

/// The paths in a directory, sorted. As in a clean clone, those that git ignores are missing. The user is told about
/// each of these that could be a manifest or hold some.
pub fn entries(directory: &Path) -> Result<Vec<PathBuf>, Error> {
    let target = Target::new(directory).map_err(|error| unreadable(directory.display(), error))?;
    match check(&target.path) {
        Err(Withheld::Ignored(_)) if has_grant_below(&target.path) => {}
        checked => checked.map_err(|withheld| withheld.error(directory.display()))?,
    }
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(target.handle()).map_err(|error| unreadable(directory.display(), error))? {
        let name = entry.map_err(|error| unreadable(directory.display(), error))?.file_name();
        let resolved = target.path.join(&name);
        if !is_ignored(&resolved) || has_grant_below(&resolved) {
            paths.push(directory.join(name));
        } else if may_hold_manifests(&resolved) {
            announce(&resolved);
        }
    }
    paths.sort();
    Ok(paths)
}

/// Whether a path is a YAML or JSON file, or a directory that has one.
fn may_hold_manifests(path: &Path) -> bool {
    let is_manifest = |file: &Path| {
        let extension = file.extension().unwrap_or_default();
        ["yaml", "yml", "json"].iter().any(|known| extension.eq_ignore_ascii_case(known))
    };
    let is_visible = |entry: &std::fs::DirEntry| !entry.file_name().as_encoded_bytes().starts_with(b".");
    let mut inner = std::fs::read_dir(path).into_iter().flatten().flatten().filter(is_visible);
    is_manifest(path) || inner.any(|entry| is_manifest(&entry.path()))
}

/// The content of a regular file.
///
/// # Errors
/// As [`open`]; or it is a device or a pipe, or too large.
pub fn bytes_of(path: &Path) -> Result<Vec<u8>, Error> {
    content(path, &granted(path)?)
}

/// As [`bytes_of`], but the file must be below `top`, regardless of the granted paths.
pub(crate) fn bytes_beneath(top: &Path, path: &Path) -> Result<Vec<u8>, Error> {
    let target = Target::new(path).map_err(|error| unreadable(path.display(), error))?;
    if target.path.starts_with(top) { content(path, &target) } else { Err(Withheld::Outside.error(path.display())) }
}

fn content(path: &Path, target: &Target) -> Result<Vec<u8>, Error> {
    if !target.handle().is_file() {
        return Err(unreadable(path.display(), "it is not a regular file"));
    }
    bytes(&path.display().to_string(), File::open(target.handle()).map_err(|error| unreadable(path.display(), error))?)
}

/// The text of a regular file.
///
/// # Errors
/// As [`bytes_of`] and [`text`].
pub fn text_of(path: &Path) -> Result<String, Error> {
    text(&path.display().to_string(), &bytes_of(path)?[..])
}

/// Reads manifests as text, with the encodings that `kubectl` accepts: UTF-8, or UTF-16 with a byte order mark. `name`
/// identifies the source in error messages.
///
/// # Errors
/// They cannot be read, are too large, or have another encoding.
pub fn text(name: &str, source: impl Read) -> Result<String, Error> {
    decoded(bytes(name, source)?).ok_or_else(|| unreadable(name, "it is not UTF-8 text").hint("save it as UTF-8"))
}

fn bytes(name: &str, source: impl Read) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    let max_bytes = TEXT_MIB << 20;
    source.take(max_bytes + 1).read_to_end(&mut bytes).map_err(|error| unreadable(name, error))?;
    if bytes.len() as u64 > max_bytes {
        return Err(unreadable(name, format!("it is too large: more than {TEXT_MIB} MiB")));
    }
    Ok(bytes)
}

fn decoded(bytes: Vec<u8>) -> Option<String> {
    let unit: fn([u8; 2]) -> u16 = match bytes[..] {
        [0xff, 0xfe, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] => u16::from_be_bytes,
        _ => return String::from_utf8(bytes).ok(),
    };
    let units: Option<Vec<u16>> = bytes.chunks(2).skip(1).map(|pair| pair.try_into().ok().map(unit)).collect();
    String::from_utf16(&units?).ok()
}

/// Searches a renderer's error message for a path that the sandbox has denied access to, and returns the error
/// that says why. This only improves the message, and is not a security check.
pub fn denied_in(message: &str) -> Option<Error> {
    // Kustomize reports an unreadable base as a directory without a kustomization.
    let is_denial = ["permission denied", "unable to find one of"].iter().any(|part| message.contains(part));
    let words = message.split([' ', '\n', '\'', '"', ':']).filter(|word| is_denial && word.starts_with('/'));
    words.rev().find_map(|word| Some(check(&Target::new(Path::new(word)).ok()?.path).err()?.error(word)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::confinement::grants::{Scratch, allow_path};
    use std::os::fd::AsRawFd;
    use std::os::unix::fs::symlink;

    #[test]
    fn a_link_is_followed_only_to_what_is_granted() {
        let repository = Scratch::new().unwrap();
        let private = tempfile::NamedTempFile::new().unwrap();
        let top = repository.path();
        std::fs::create_dir(top.join(".git")).unwrap();
        for file in ["web.yaml", ".git/config"] {
            std::fs::write(top.join(file), "").unwrap();
        }
        for (target, expected) in [
            (Path::new("web.yaml"), true),
            (&top.join("web.yaml"), true),
            (Path::new(".git/config"), false),
            (private.path(), false),
            (Path::new("/proc/self/environ"), false),
        ] {
            symlink(target, top.join("link")).unwrap();
            assert_eq!(text_of(&top.join("link")).is_ok(), expected, "{}", target.display());
            std::fs::remove_file(top.join("link")).unwrap();
        }
        assert!(entries(&top.join("..")).is_err());
    }

    #[test]
    fn a_pipe_is_opened_once_the_caller_has_named_it_but_is_no_file() {
        let (reader, _writer) = std::io::pipe().unwrap();
        let path = PathBuf::from(format!("/dev/fd/{}", reader.as_raw_fd()));
        assert!(open(&path).is_err());
        allow_path(&path);
        assert!(open(&path).is_ok());
        assert!(text_of(&path).unwrap_err().message.ends_with("not a regular file"));
    }

    #[test]
    fn utf16_is_read_after_its_mark() {
        for bytes in [&b"\xff\xfea\0:\0"[..], b"\xfe\xff\0a\0:", b"a:"] {
            assert_eq!(text("f", bytes).unwrap(), "a:");
        }
        for bytes in [&b"caf\xe9"[..], b"\xff\xfea"] {
            assert_eq!(text("f", bytes).unwrap_err().message, "cannot read f: it is not UTF-8 text");
        }
    }

    #[test]
    fn endless_input_is_refused() {
        assert!(text("f", std::io::repeat(b'a')).unwrap_err().message.contains("too large"));
    }
}
