//! Lets a test that runs as root start programs as an ordinary user.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

/// This user exists on every Debian system, and nothing runs as it.
const NAME: &str = "games";

/// The user's first subordinate id. It is above the ranges that tools such as `useradd` allocate.
pub const FIRST_SUBORDINATE: u32 = 1_000_000_000;

const SCRIPT: &str = r#"
mount --bind "$1/subordinate" /etc/subuid
mount --bind "$1/subordinate" /etc/subgid
chown "$2" "$1"
cd "$1"
shift
user=$1
shift
exec setpriv --reuid "$user" --regid "$user" --clear-groups -- "$@""#;

/// An unprivileged user with subordinate ids. `/etc/subuid` and `/etc/subgid` are replaced only in the mount namespace
/// of its programs.
pub struct OrdinaryUser {
    home: PathBuf,
}

impl OrdinaryUser {
    /// Uses `directory` as the user's home, and makes it and its parent world-readable.
    pub fn with_home(directory: &Path) -> io::Result<Self> {
        use std::os::unix::fs::PermissionsExt;
        fs::create_dir_all(directory)?;
        for path in [directory, directory.parent().unwrap_or(directory)] {
            fs::set_permissions(path, fs::Permissions::from_mode(0o755))?;
        }
        fs::write(directory.join("subordinate"), format!("{NAME}:{FIRST_SUBORDINATE}:65536\n"))?;
        Ok(Self { home: directory.to_owned() })
    }

    pub fn home(&self) -> &Path {
        &self.home
    }

    /// A command that runs `program` as the user, in its home.
    ///
    /// # Errors
    /// The program cannot be copied to the user's home.
    pub fn command(&self, program: &Path) -> io::Result<Command> {
        let copy = self.home.join("program");
        copy_program(program, &copy)?;
        let mut command = Command::new("unshare");
        command.args(["--mount", "--", "sh", "-euc", SCRIPT, "sh"]).arg(&self.home).arg(NAME).arg(copy);
        Ok(command)
    }
}

/// Copies a program so that it can be run at once. The copy is written by a child process, `install`. If this process
/// wrote it, children that other threads start meanwhile would inherit the open file, and a file that is open for
/// writing cannot be executed (`ETXTBSY`).
///
/// # Errors
/// `install` cannot be run, or fails.
pub fn copy_program(program: &Path, copy: &Path) -> io::Result<()> {
    let status = Command::new("install").args(["--mode", "755"]).arg(program).arg(copy).status()?;
    status.success().then_some(()).ok_or_else(|| io::Error::other(format!("cannot copy {}", program.display())))
}
