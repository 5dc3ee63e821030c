//! Reads files that the input names: only so much of them, and not through links that leave the input's folder.

use super::limits::TEXT_MIB;
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use std::collections::BTreeSet;
use std::io::{self, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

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

/// Checks that no link in or below a folder leads out of it, except to what is not hidden in its checkout: `.git` and
/// `.env` have logins. Links that lead nowhere are left to the renderer.
pub(crate) fn check_links(root: &Path) -> Result<(), Error> {
    let mut folders = BTreeSet::from([root.to_owned()]);
    let checkout = checkout_of(root);
    let is_shared = |target: &Path| {
        let below = checkout.as_ref().and_then(|top| target.strip_prefix(top).ok()).filter(|it| *it != Path::new(""));
        below.is_some_and(|path| path.iter().all(|name| !name.to_string_lossy().starts_with('.')))
    };
    let mut followed = BTreeSet::new();
    while let Some(folder) = folders.pop_first() {
        let failed = |error: io::Error| unreadable(folder.display(), error);
        for entry in std::fs::read_dir(&folder).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let kind = entry.file_type().map_err(failed)?;
            let path = entry.path();
            if kind.is_dir() {
                folders.insert(path);
            } else if kind.is_symlink() && path.exists() {
                let target = resolved(&path)?;
                if !is_shared(&target) {
                    check_inside(root, &path)?;
                } else if target.is_dir() && followed.insert(target.clone()) {
                    folders.insert(target);
                }
            }
        }
    }
    Ok(())
}

/// The folder that local paths must not leave: the checkout that has `path`. Without one it is the working directory
/// if that has it, and else its own folder.
pub fn repository_root(path: &Path) -> PathBuf {
    let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let here = || std::env::current_dir().ok().filter(|here| path.starts_with(here) && here.parent().is_some());
    let own = path.ancestors().find(|it| it.is_dir()).unwrap_or(&path);
    checkout_of(&path).or_else(here).unwrap_or_else(|| own.to_owned())
}

/// The nearest folder at or above `path` that has a `.git`.
pub(super) fn checkout_of(path: &Path) -> Option<PathBuf> {
    path.canonicalize().ok()?.ancestors().find(|folder| folder.join(".git").exists()).map(Path::to_owned)
}

/// A temporary folder that only this user can read.
pub(super) fn scratch() -> Result<TempDir, Error> {
    scratch_in(&std::env::temp_dir())
}

pub(super) fn scratch_in(parent: &Path) -> Result<TempDir, Error> {
    let private = std::fs::Permissions::from_mode(0o700);
    let folder = tempfile::Builder::new().prefix("gauntlet-helm-").permissions(private).tempdir_in(parent);
    folder.with_context(|| "cannot create a temporary folder")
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
    fn links_may_lead_to_what_is_not_hidden_in_their_checkout() {
        for (target, is_allowed) in [("../docs", true), ("../.git", false), ("..", false), ("../leaky", false)] {
            let place = tempfile::tempdir().unwrap();
            for folder in ["chart", "docs", "leaky", ".git"] {
                std::fs::create_dir(place.path().join(folder)).unwrap();
            }
            symlink("/", place.path().join("leaky/link")).unwrap();
            symlink(target, place.path().join("chart/link")).unwrap();
            assert_eq!(check_links(&place.path().join("chart")).is_ok(), is_allowed, "{target}");
        }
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
