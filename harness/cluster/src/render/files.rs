//! Reads files that the input names: only so much of them, and not through links that leave the input's folder.

use super::limits::TEXT_MIB;
use gauntlet_core::Error;
use std::collections::BTreeSet;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

fn unreadable(name: impl std::fmt::Display, why: impl std::fmt::Display) -> Error {
    Error::input(format!("cannot read {name}: {why}"))
}

/// The text of a file of manifests.
///
/// # Errors
/// As [`text`]; or it is missing, a device or a pipe.
pub fn text_of(path: &Path) -> Result<String, Error> {
    let failed = |error: io::Error| unreadable(path.display(), error);
    if !path.metadata().map_err(failed)?.is_file() {
        return Err(unreadable(path.display(), "it is not a regular file"));
    }
    text(&path.display().to_string(), std::fs::File::open(path).map_err(failed)?)
}

/// Reads manifests as `kubectl` does: UTF-8, or UTF-16 after a byte order mark. `name` is what messages call them.
///
/// # Errors
/// They cannot be read, are too large, or have another encoding.
pub fn text(name: &str, source: impl Read) -> Result<String, Error> {
    let mut bytes = Vec::new();
    let most = TEXT_MIB << 20;
    source.take(most + 1).read_to_end(&mut bytes).map_err(|error| unreadable(name, error))?;
    if bytes.len() as u64 > most {
        return Err(unreadable(name, format!("it is too large: more than {TEXT_MIB} MiB")));
    }
    decoded(bytes).ok_or_else(|| unreadable(name, "it is not UTF-8 text").hint("save it as UTF-8"))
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

/// Checks that a path leads to something in or below the folder `root`.
///
/// # Errors
/// It does not, or one of them is missing.
pub fn check_inside(root: &Path, path: &Path) -> Result<(), Error> {
    let root = resolved(root)?;
    let target = resolved(path)?;
    if target.starts_with(&root) {
        return Ok(());
    }
    let message = format!("{} leads to {}, outside of {}", path.display(), target.display(), root.display());
    Err(Error::input(message).hint("copy it there, or render the manifests yourself and name the result"))
}

/// Checks that no link in or below a folder leads out of it. Links that lead nowhere are left to the renderer.
pub(crate) fn check_links(root: &Path) -> Result<(), Error> {
    let mut folders = BTreeSet::from([root.to_owned()]);
    while let Some(folder) = folders.pop_first() {
        let failed = |error: io::Error| unreadable(folder.display(), error);
        for entry in std::fs::read_dir(&folder).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let kind = entry.file_type().map_err(failed)?;
            let path = entry.path();
            if kind.is_dir() {
                folders.insert(path);
            } else if kind.is_symlink() && path.exists() {
                check_inside(root, &path)?;
            }
        }
    }
    Ok(())
}

/// The innermost folder that has both paths.
pub(crate) fn shared_folder(one: &Path, other: &Path) -> Result<PathBuf, Error> {
    let one = resolved(one)?;
    let other = resolved(other)?;
    Ok(one.components().zip(other.components()).take_while(|(a, b)| a == b).map(|(part, _)| part).collect())
}

fn resolved(path: &Path) -> Result<PathBuf, Error> {
    path.canonicalize().map_err(|error| unreadable(path.display(), error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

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
        assert!(text("f", io::repeat(b'a')).unwrap_err().message.contains("too large"));
        assert!(text_of(Path::new("/dev/zero")).unwrap_err().message.ends_with("not a regular file"));
    }

    #[test]
    fn links_may_not_leave_their_folder() {
        for (target, is_allowed) in [("../own", true), ("nowhere", true), ("../../private", false), ("../..", false)] {
            let place = tempfile::tempdir().unwrap();
            std::fs::create_dir_all(place.path().join("chart/files")).unwrap();
            for file in ["chart/own", "private"] {
                std::fs::write(place.path().join(file), "").unwrap();
            }
            symlink(target, place.path().join("chart/files/link")).unwrap();
            assert_eq!(check_links(&place.path().join("chart")).is_ok(), is_allowed, "{target}");
        }
    }
}
