//! Installs the programs that tests need from Debian's packages.
//!
//! This does not use `gauntlet-machine`, so that the tests of the embedded nodes are not rebuilt with the harness.

use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::process::Command;

/// The programs that tests may install, each with its package.
const PACKAGES: &[(&str, &str)] = &[
    ("busybox", "busybox-static"),
    ("bzip2", "bzip2"),
    ("chromium", "chromium"),
    ("curl", "curl"),
    ("git", "git"),
    ("ip", "iproute2"),
    ("nats-server", "nats-server"),
    ("newuidmap", "uidmap"),
    ("nft", "nftables"),
    ("patch", "patch"),
    ("pg_ctlcluster", "postgresql"),
    ("pip3", "python3-pip"),
    ("redis-server", "redis-server"),
    ("runc", "runc"),
    ("xz", "xz-utils"),
];

/// The lock file that is held during an installation. Gauntlet itself uses the same file when it installs packages.
const LOCK: &str = "/run/lock/gauntlet-apt";

/// The script with which Gauntlet installs packages. It leaves their services off.
const INSTALL: &str = include_str!("../../../machine/src/programs/source/apt-install.sh");

/// Installs a program unless the machine has it.
///
/// # Errors
/// [`io::ErrorKind::Unsupported`] if it is missing and cannot be installed here;
/// another kind if the installation fails.
pub fn ensure(name: &str) -> io::Result<()> {
    let can_install = rustix::process::geteuid().is_root() && is_installed("apt-get");
    match PACKAGES.iter().find(|(program, _)| *program == name) {
        Some((_, package)) if can_install => install_if_missing(name, package),
        _ if is_installed(name) => Ok(()),
        _ => Err(io::Error::new(io::ErrorKind::Unsupported, format!("needs {name}"))),
    }
}

fn install_if_missing(name: &str, package: &str) -> io::Result<()> {
    // Take the lock before looking for the program, because its file appears before the installation is complete.
    let lock = File::create(LOCK)?;
    lock.lock()?;
    if is_installed(name) {
        return Ok(());
    }
    let output = Command::new("sh").args(["-c", INSTALL, "sh", "-o", "DPkg::Lock::Timeout=600", package]).output()?;
    if output.status.success() { Ok(()) } else { Err(io::Error::other(String::from_utf8_lossy(&output.stderr))) }
}

fn is_installed(name: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    // Servers are installed in sbin directories, which an ordinary user's `PATH` may lack.
    let mut directories =
        std::env::split_paths(&path).chain(["/usr/local/sbin", "/usr/sbin", "/sbin"].map(PathBuf::from));
    directories.any(|directory| directory.join(name).is_file())
}
