//! Installing Debian packages without starting the services that come with them.

use super::last_lines;
use crate::Release;
use crate::lock::exclusive;
use crate::notice::notice;
use crate::packages::Manager;
use crate::release::{NotFetched, Source};
use async_trait::async_trait;
use gauntlet_core::Error;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::error::WithContext;
use std::fs::{OpenOptions, Permissions};
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::process::Command;

/// The script that `invoke-rc.d` consults before starting a package's service.
const POLICY: &str = "/usr/sbin/policy-rc.d";

/// Held while packages are installed: concurrent runs of `apt-get update` fail.
const LOCK: &str = "/run/lock/gauntlet-apt";

/// How long to wait for another installation.
const LOCK_TIMEOUT: Duration = Duration::from_secs(600);

/// The interval between attempts of `apt-get` while another program holds one of its locks.
const APT_RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The messages that apt and dpkg print, in the C locale, when another process holds one of their locks. Gauntlet
/// retries on these messages, because the option `DPkg::Lock::Timeout` does not cover the locks on the package lists
/// and on the downloaded archives.
const LOCK_HELD_MESSAGES: [&str; 3] =
    ["Could not get lock", "is locked by another process", "was locked by another process"];

/// The line that identifies a `policy-rc.d` script as written by Gauntlet.
const POLICY_MARKER: &str = "# made by gauntlet while it installs packages";

/// A package of Debian. It is installed on the machine, and not in the cache.
pub struct Debian(pub &'static str);

#[async_trait]
impl Source for Debian {
    fn name(&self) -> String {
        "Debian".to_owned()
    }

    fn unavailable(&self) -> Option<String> {
        (!can_install()).then(|| "it needs root and apt-get".to_owned())
    }

    async fn fetch(&self, _: &Release, _: &Path) -> Result<(), NotFetched> {
        Ok(install(&[self.0]).await?)
    }
}

/// Whether this user can install Debian's packages on this machine.
pub fn can_install() -> bool {
    nix::unistd::geteuid().is_root() && Manager::of_this_machine() == Some(Manager::Apt)
}

/// Installs packages; their services stay off.
///
/// # Errors
/// `apt-get` failed; the error has its last lines.
pub async fn install(packages: &[&str]) -> Result<(), Error> {
    let _lock = exclusive(Path::new(LOCK)).await?;
    let _policy = Policy::set(Path::new(POLICY))?;
    apt_get(&["update"]).await?;
    let options = ["install", "--yes", "--no-install-recommends"];
    apt_get(&options.iter().chain(packages).copied().collect::<Vec<_>>()).await
}

async fn apt_get(arguments: &[&str]) -> Result<(), Error> {
    when_unlocked("apt-get", arguments, LOCK_TIMEOUT).await
}

/// Runs an apt command, and retries it while another program holds one of apt's locks.
async fn when_unlocked(program: &str, arguments: &[&str], within: Duration) -> Result<(), Error> {
    let command = format!("{program} {}", arguments.join(" "));
    let deadline = Instant::now() + within;
    let mut has_waited = false;
    loop {
        let output = Command::new(program)
            .args(arguments)
            .envs([("DEBIAN_FRONTEND", "noninteractive"), ("LC_ALL", "C")])
            .kill_on_drop(true)
            .output()
            .await
            .with_context(|| format!("cannot run {command}"))?;
        if output.status.success() {
            return Ok(());
        }
        let stderr = String::from_utf8_lossy(&output.stderr);
        let lock_message = stderr.lines().find(|line| LOCK_HELD_MESSAGES.iter().any(|message| line.contains(message)));
        let Some(lock_message) = lock_message.filter(|_| Instant::now() < deadline) else {
            return Err(failed(&command, &stderr));
        };
        if !std::mem::replace(&mut has_waited, true) {
            notice(format!("waiting up to {} for another installation: {lock_message}", HumanDuration(within)));
        }
        tokio::time::sleep(APT_RETRY_INTERVAL).await;
    }
}

fn failed(command: &str, stderr: &str) -> Error {
    Error::input(format!("`{command}` failed:\n  {}", last_lines(stderr, 5).join("\n  ")))
}

/// A guard that writes a `policy-rc.d` script, which keeps services from starting, and removes the script when dropped.
/// An existing script is left unchanged.
struct Policy {
    created: Option<PathBuf>,
}

impl Policy {
    fn set(path: &Path) -> Result<Self, Error> {
        let doing = || format!("cannot write {}", path.display());
        let mut file = match OpenOptions::new().write(true).create_new(true).open(path) {
            Ok(file) => file,
            Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => return Ok(Self { created: None }),
            Err(error) => return Err(error).with_context(doing),
        };
        let policy = Self { created: Some(path.to_owned()) };
        file.write_all(format!("#!/bin/sh\n{POLICY_MARKER}\nexit 101\n").as_bytes()).with_context(doing)?;
        file.set_permissions(Permissions::from_mode(0o755)).with_context(doing)?;
        Ok(policy)
    }
}

impl Drop for Policy {
    fn drop(&mut self) {
        if let Some(path) = &self.created
            && let Err(error) = std::fs::remove_file(path)
        {
            notice(format!("could not remove {}: {error}", path.display()));
        }
    }
}

/// Removes the `policy-rc.d` script that a killed run left behind. Returns whether there was one.
pub fn remove_stale_policy() -> bool {
    let is_from_gauntlet = std::fs::read_to_string(POLICY).is_ok_and(|text| text.contains(POLICY_MARKER));
    is_from_gauntlet && std::fs::remove_file(POLICY).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn services_are_kept_off_only_while_installing() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("policy-rc.d");
        let policy = Policy::set(&path).unwrap();
        let status = std::process::Command::new(&path).status().unwrap();
        assert_eq!(status.code(), Some(101));
        drop(policy);
        assert!(!path.exists());
    }

    #[test]
    fn an_existing_policy_is_left_alone() {
        let file = tempfile::NamedTempFile::new().unwrap();
        drop(Policy::set(file.path()).unwrap());
        assert!(file.path().exists());
    }

    #[tokio::test]
    async fn only_a_held_lock_is_waited_for() {
        let held = "E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)";
        for (message, within, succeeds) in [
            (held, LOCK_TIMEOUT, true),
            (held, Duration::ZERO, false),
            ("E: Unable to locate package", LOCK_TIMEOUT, false),
        ] {
            let directory = tempfile::tempdir().unwrap();
            let tried = directory.path().join("tried").display().to_string();
            let fails_once = format!("test -e {tried} && exit; touch {tried}; echo '{message}' >&2; exit 100");
            let ended = when_unlocked("sh", &["-c", &fails_once], within).await;
            assert_eq!(ended.is_ok(), succeeds, "{message} {within:?}");
        }
    }
}
