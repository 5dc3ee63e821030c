//! The root directory of a program of the control plane, in a mount namespace of its own.
//!
//! These programs act on paths that come from the manifests under test. For example, the controller manager removes the
//! directory of a released `hostPath` PersistentVolume. Each program therefore sees only the control plane's directory,
//! plus read-only mounts of its executable and of the machine's libraries.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use embedded_sandbox::LIBRARIES;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sched::{CloneFlags, unshare};
use nix::sys::statvfs::statvfs;
use nix::unistd::{chdir, pivot_root};

/// The path of the control plane's directory within the new root. It is also the program's working directory.
const DIRECTORY: &str = "/control-plane";

pub(super) struct Root {
    directory: PathBuf,
    binds: Vec<Bind>,
    /// The program's path within this root.
    pub program: String,
}

struct Bind {
    source: PathBuf,
    target: PathBuf,
    /// The flags that make the mount read-only; `None` if it is writable.
    read_only: Option<MsFlags>,
}

impl Root {
    /// Creates the mount points in the control plane's directory. All programs of the control plane use the same mount
    /// points.
    pub fn new(directory: &Path, name: &str, source: &Path) -> io::Result<Self> {
        let root = directory.join("root");
        let program = format!("/bin/{name}");
        let libraries = LIBRARIES.into_iter().map(|path| (Path::new(path), path)).filter(|(path, _)| path.exists());
        let mut binds = Vec::new();
        for (source, inside) in [(directory, DIRECTORY), (source, &program)].into_iter().chain(libraries) {
            let target = root.join(inside.trim_start_matches('/'));
            create_like(source, &target)?;
            let read_only = (inside != DIRECTORY).then(|| read_only_flags(source)).transpose()?;
            binds.push(Bind { source: source.to_owned(), target, read_only });
        }
        Ok(Self { directory: root, binds, program })
    }

    /// Makes this directory the root of the process, and drops all other mounts. This function only makes system calls,
    /// so it is safe to call between fork and exec.
    pub fn enter(&self) -> nix::Result<()> {
        let none = None::<&str>;
        let bind = MsFlags::MS_BIND | MsFlags::MS_REC;
        unshare(CloneFlags::CLONE_NEWNS)?;
        mount(none, "/", none, MsFlags::MS_PRIVATE | MsFlags::MS_REC, none)?;
        // Only a mount can become the root.
        mount(Some(&self.directory), &self.directory, none, bind, none)?;
        for Bind { source, target, read_only } in &self.binds {
            mount(Some(source), target, none, bind, none)?;
            read_only.map(|flags| mount(none, target, none, flags, none)).transpose()?;
        }
        // `pivot_root(".", ".")` needs no separate directory for the old root, see pivot_root(2).
        chdir(&self.directory)?;
        pivot_root(".", ".")?;
        umount2(".", MntFlags::MNT_DETACH)?;
        chdir(DIRECTORY)
    }
}

fn create_like(source: &Path, target: &Path) -> io::Result<()> {
    if source.metadata()?.is_dir() {
        return fs::create_dir_all(target);
    }
    fs::create_dir_all(target.parent().unwrap_or(target))?;
    File::options().create(true).append(true).open(target).map(drop)
}

/// Returns the flags that remount a bind mount of `source` read-only. They repeat the source's `nosuid`, `nodev` and
/// `noexec`, because a user namespace may not drop these restrictions.
fn read_only_flags(source: &Path) -> io::Result<MsFlags> {
    let restrictions = MsFlags::MS_NOSUID | MsFlags::MS_NODEV | MsFlags::MS_NOEXEC;
    // statvfs(3) and mount(2) use the same bits for these three flags.
    let kept = MsFlags::from_bits_truncate(statvfs(source)?.flags().bits()) & restrictions;
    Ok(kept | MsFlags::MS_BIND | MsFlags::MS_REMOUNT | MsFlags::MS_RDONLY)
}
