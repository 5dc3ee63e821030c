//! The users and groups of an image, from its `/etc/passwd` and `/etc/group`.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use rustix::fs::{Mode, OFlags, ResolveFlags, openat2};

use crate::runtime::is_everywhere;

/// The size limit of an account file, in bytes.
const LARGEST_FILE: u64 = 1 << 20;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Accounts {
    pub passwd: String,
    pub group: String,
}

/// A line of `/etc/passwd`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Account<'a> {
    pub name: &'a str,
    pub uid: u32,
    pub gid: u32,
    pub home: &'a str,
}

impl Accounts {
    /// Reads each file from the topmost layer that has it. An image may have neither.
    pub fn from_layers(layers: &[PathBuf]) -> Self {
        let topmost = |file| layers.iter().rev().find_map(|layer| read(layer, file)).unwrap_or_default();
        Self { passwd: topmost("etc/passwd"), group: topmost("etc/group") }
    }

    /// Returns those users of this machine that all Debian images have too. The machine's other users are left out,
    /// because they differ between machines and pods must not depend on them.
    pub fn debian_defaults() -> Self {
        let all = read(Path::new("/"), "etc/passwd").unwrap_or_default();
        let common = all.lines().filter(|line| account(line).is_some_and(|user| is_everywhere(user.uid)));
        Self { passwd: common.collect::<Vec<_>>().join("\n"), group: String::new() }
    }

    /// The user with this name or number.
    pub fn user(&self, wanted: &str) -> Option<Account<'_>> {
        let number = wanted.parse::<u32>().ok();
        self.passwd.lines().filter_map(account).find(|user| number.map_or(user.name == wanted, |uid| user.uid == uid))
    }

    /// The id of a group that is given by name or number.
    pub fn group(&self, wanted: &str) -> Option<u32> {
        wanted.parse().ok().or_else(|| self.groups().find(|(name, ..)| *name == wanted).map(|(_, gid, _)| gid))
    }

    /// The groups that list a user as a member.
    pub fn groups_of<'a>(&'a self, user: &'a str) -> impl Iterator<Item = u32> {
        self.groups()
            .filter(move |(.., members)| members.split(',').any(|member| member == user))
            .map(|(_, gid, _)| gid)
    }

    fn groups(&self) -> impl Iterator<Item = (&str, u32, &str)> {
        self.group.lines().filter_map(|line| match line.split(':').collect::<Vec<_>>()[..] {
            [name, _, gid, members] => Some((name, gid.parse().ok()?, members)),
            _ => None,
        })
    }
}

fn account(line: &str) -> Option<Account<'_>> {
    match line.split(':').collect::<Vec<_>>()[..] {
        [name, _, uid, gid, _, home, ..] => {
            Some(Account { name, uid: uid.parse().ok()?, gid: gid.parse().ok()?, home })
        }
        _ => None,
    }
}

/// Reads a file below `root`, and resolves symlinks as if `root` were `/`. Returns `None` if the file does not exist. A
/// file that cannot be read counts as empty, such as a FIFO or an overlayfs whiteout (the marker of a deleted file).
fn read(root: &Path, file: &str) -> Option<String> {
    let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let mut bytes = Vec::new();
    match openat2(File::open(root).ok()?, file, flags, Mode::empty(), ResolveFlags::IN_ROOT) {
        Ok(opened) => drop(File::from(opened).take(LARGEST_FILE).read_to_end(&mut bytes)),
        Err(rustix::io::Errno::NOENT) => return None,
        Err(_) => {}
    }
    Some(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_topmost_file_counts_and_a_link_stays_in_its_layer() {
        let directory = tempfile::tempdir().unwrap();
        let layers = ["lower", "upper"].map(|name| directory.path().join(name));
        layers.iter().for_each(|layer| std::fs::create_dir_all(layer.join("etc")).unwrap());
        std::fs::write(layers[0].join("etc/passwd"), "old:x:5:5::/:/bin/sh").unwrap();
        std::fs::write(layers[1].join("etc/passwd"), "app:x:7:8::/home/app:/bin/sh").unwrap();
        std::os::unix::fs::symlink("/etc/services", layers[1].join("etc/group")).unwrap();
        let accounts = Accounts::from_layers(&layers);
        assert_eq!(accounts.user("app"), Some(Account { name: "app", uid: 7, gid: 8, home: "/home/app" }));
        assert_eq!((accounts.user("5"), accounts.group.as_str()), (None, ""));
    }
}
