//! `hostPath` volumes: files of the node.
//!
//! Each node has a directory that serves as the root for such volumes. The volumes refer to the machine's real files
//! only if host access is allowed.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::fd::OwnedFd;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use embedded_apimachinery::object;
use nix::mount::{MsFlags, mount};
use nix::sys::stat::{Mode, SFlag, fstat};
use serde_json::Value;

use super::safe_paths::{self, Links};

/// Directories that every node has, for volumes that require an existing one.
const DIRECTORIES: [&str; 20] = [
    "dev/pts",
    "dev/shm",
    "etc/kubernetes",
    "home",
    "lib/modules",
    "mnt",
    "opt/cni/bin",
    "proc",
    "root",
    "run",
    "srv",
    "sys",
    "tmp",
    "usr/local",
    "var/lib/kubelet/device-plugins",
    "var/lib/kubelet/plugins",
    "var/lib/kubelet/plugins_registry",
    "var/lib/kubelet/pods",
    "var/log/containers",
    "var/log/pods",
];

/// Files that every node has and that pods often mount. An empty `localtime` means UTC.
const FILES: [(&str, &str); 4] = [
    ("etc/hosts", "127.0.0.1\tlocalhost\n"),
    ("etc/localtime", ""),
    ("etc/timezone", "Etc/UTC\n"),
    ("etc/machine-id", "00000000000000000000000000000001\n"),
];

/// The devices of a node: those that every container has (OCI runtime specification, "Default Devices").
const DEVICES: [&str; 6] = ["null", "zero", "full", "random", "urandom", "tty"];

/// The links in a node's `/dev`, with their targets below `/proc/self`.
const DEVICE_LINKS: [(&str, &str); 4] = [("fd", "fd"), ("stdin", "fd/0"), ("stdout", "fd/1"), ("stderr", "fd/2")];

const NEW_DIRECTORY: Mode = Mode::from_bits_truncate(0o755);

/// The locations that `hostPath` volumes resolve to.
#[derive(Clone, Debug)]
pub struct HostPaths {
    /// Holds the root directory of each node. `None` if nodes use the machine's own root.
    disks: Option<PathBuf>,
    /// Holds the directories of provisioned persistent volumes, which have the same path on every node.
    provisioned: PathBuf,
}

impl HostPaths {
    /// Lets the `hostPath` volumes of all nodes refer to the machine's real files.
    pub fn shared_with_machine(provisioned: PathBuf) -> Self {
        Self { disks: None, provisioned }
    }

    /// Creates a root directory for each node below `disks`.
    pub fn per_node<'a>(
        disks: PathBuf,
        nodes: impl IntoIterator<Item = &'a str>,
        provisioned: PathBuf,
    ) -> io::Result<Self> {
        for root in nodes.into_iter().map(|node| disks.join(node)) {
            for name in DIRECTORIES {
                fs::create_dir_all(root.join(name))?;
            }
            for (name, text) in FILES {
                fs::write(root.join(name), text)?;
            }
            for name in ["tmp", "dev/shm"] {
                fs::set_permissions(root.join(name), fs::Permissions::from_mode(0o1777))?;
            }
        }
        Ok(Self { disks: Some(disks), provisioned })
    }

    /// Adds the default devices to each node's `/dev`. Without them, a container that mounts the node's `/dev` over its
    /// own would not start. A user namespace cannot create devices, so the machine's devices are bind-mounted instead.
    /// This process must therefore have its own mount namespace.
    pub fn with_devices(self) -> io::Result<Self> {
        for node in self.disks.as_ref().map(fs::read_dir).transpose()?.into_iter().flatten() {
            mount_devices(&node?.path().join("dev"))?;
        }
        Ok(self)
    }

    /// Whether `hostPath` volumes refer to the machine's real files, instead of a directory for each node.
    pub fn are_of_machine(&self) -> bool {
        self.disks.is_none()
    }

    /// Whether `path` is the directory of a provisioned volume. Such a path is safe to use directly, because pods can
    /// change only what is inside the directory.
    pub fn is_provisioned(&self, path: &Path) -> bool {
        path.parent() == Some(self.provisioned.as_path()) && path.file_name().is_some()
    }

    /// Opens a `hostPath` on a node, and creates it if its type says so. Without a type a directory is created too, as
    /// containerd does.
    pub fn open(&self, node: &str, spec: &Value) -> Result<OwnedFd, String> {
        let root = self.disks.as_ref().map_or_else(|| "/".into(), |disks| disks.join(node));
        open(&root, spec)
    }
}

fn mount_devices(directory: &Path) -> io::Result<()> {
    let none = None::<&str>;
    for name in DEVICES {
        let target = directory.join(name);
        fs::write(&target, "")?;
        mount(Some(&Path::new("/dev").join(name)), &target, none, MsFlags::MS_BIND, none)?;
    }
    for (name, target) in DEVICE_LINKS {
        symlink(Path::new("/proc/self").join(target), directory.join(name))?;
    }
    mount(Some("devpts"), &directory.join("pts"), Some("devpts"), MsFlags::empty(), Some("ptmxmode=0666,mode=0620"))?;
    symlink("pts/ptmx", directory.join("ptmx"))
}

fn open(root: &Path, spec: &Value) -> Result<OwnedFd, String> {
    let path = object::str_at(spec, "/path");
    let kind = object::str_at(spec, "/type");
    let failed = |error: io::Error| format!("hostPath {path}: {error}");
    let root = safe_paths::directory(root).map_err(failed)?;
    let relative = Path::new(path.trim_start_matches('/'));
    let found = match (safe_paths::find(&root, relative, Links::InRoot), kind) {
        (Err(error), "" | "DirectoryOrCreate") if error.kind() == ErrorKind::NotFound => {
            safe_paths::find_or_make(&root, relative, Links::InRoot, NEW_DIRECTORY)
        }
        (Err(error), "FileOrCreate") if error.kind() == ErrorKind::NotFound => {
            safe_paths::make_file(&root, relative, Links::InRoot)
        }
        (found, _) => found,
    };
    let (wanted, noun) = match kind {
        "Directory" | "DirectoryOrCreate" => (SFlag::S_IFDIR, "directory"),
        "File" | "FileOrCreate" => (SFlag::S_IFREG, "file"),
        "Socket" => (SFlag::S_IFSOCK, "socket file"),
        "CharDevice" => (SFlag::S_IFCHR, "character device"),
        "BlockDevice" => (SFlag::S_IFBLK, "block device"),
        _ => return found.map_err(failed),
    };
    // k8s.io/kubernetes/pkg/volume/hostpath: a missing path fails the type check.
    let mismatch = || format!("hostPath type check failed: {path} is not a {noun}");
    let found = match found {
        Err(error) if error.kind() == ErrorKind::NotFound => return Err(mismatch()),
        found => found.map_err(failed)?,
    };
    let status = fstat(&found).map_err(|errno| failed(errno.into()))?;
    if SFlag::from_bits_truncate(status.st_mode) & SFlag::S_IFMT == wanted { Ok(found) } else { Err(mismatch()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_type_decides_what_is_made_and_what_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("file"), "").unwrap();
        let refused = |path: &str, noun: &str| Err(format!("hostPath type check failed: {path} is not a {noun}"));
        for (path, kind, expected) in [
            ("/new/directory", "", Ok(())),
            ("/other/directory", "DirectoryOrCreate", Ok(())),
            ("/other/file", "FileOrCreate", Ok(())),
            ("/other/file", "File", Ok(())),
            ("/absent", "Directory", refused("/absent", "directory")),
            ("/file", "Directory", refused("/file", "directory")),
            ("/file", "DirectoryOrCreate", refused("/file", "directory")),
            ("/other", "File", refused("/other", "file")),
            ("/run/docker.sock", "Socket", refused("/run/docker.sock", "socket file")),
            ("/dev/sda", "BlockDevice", refused("/dev/sda", "block device")),
        ] {
            let found = open(dir.path(), &json!({"path": path, "type": kind})).map(drop);
            assert_eq!(found, expected, "{path} {kind}");
        }
    }

    #[test]
    fn nodes_have_directories_of_their_own() {
        let dir = tempfile::tempdir().unwrap();
        let paths = HostPaths::per_node(dir.path().to_owned(), ["a", "b"], "/volumes".into()).unwrap();
        paths.open("a", &json!({"path": "/data/x"})).unwrap();
        assert!(dir.path().join("a/data/x").is_dir() && !dir.path().join("b/data").exists());
        for path in ["/var/log", "/var/lib/kubelet/pods"] {
            assert!(paths.open("b", &json!({"path": path, "type": "Directory"})).is_ok(), "{path}");
        }
        // A symlink that one pod puts on the node's disk cannot lead another pod outside it.
        std::os::unix::fs::symlink("/../../../etc", dir.path().join("a/data/etc")).unwrap();
        assert!(paths.open("a", &json!({"path": "/data/etc/passwd", "type": "File"})).is_err());
    }
}
