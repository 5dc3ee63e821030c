//! Installing Debian packages without starting or enabling the services that come with them.

use super::last_lines;
use crate::programs::Release;
use crate::programs::lock::exclusive;
use crate::programs::notice::notice;
use crate::programs::packages::Manager;
use crate::programs::release::{NotFetched, Source};
use async_trait::async_trait;
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::error::WithContext;
use std::io::{Read, Seek};
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};
use tokio::process::Command;

const INSTALL: &str = include_str!("apt-install.sh");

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

/// Installs packages. Their services are neither started nor enabled at boot.
///
/// # Errors
/// `apt-get` failed; the error has its last lines.
pub async fn install(packages: &[&str]) -> Result<(), Error> {
    let _lock = exclusive(Path::new(LOCK)).await?;
    when_unlocked(INSTALL, packages, LOCK_TIMEOUT).await
}

/// Runs the script that installs packages, and retries it while another program holds one of apt's locks.
async fn when_unlocked(script: &str, packages: &[&str], within: Duration) -> Result<(), Error> {
    let command = format!("apt-get install {}", packages.join(" "));
    let deadline = Instant::now() + within;
    let mut has_waited = false;
    loop {
        let Some(stderr) = failure_of(script, packages).await.with_context(|| format!("cannot run {command}"))? else {
            return Ok(());
        };
        let lock_message = stderr.lines().find(|line| LOCK_HELD_MESSAGES.iter().any(|message| line.contains(message)));
        let Some(lock_message) = lock_message.filter(|_| Instant::now() < deadline) else {
            return Err(Error::input(format!("`{command}` failed:\n  {}", last_lines(&stderr, 5).join("\n  "))));
        };
        if !std::mem::replace(&mut has_waited, true) {
            notice(format!("waiting up to {} for another installation: {lock_message}", HumanDuration(within)));
        }
        tokio::time::sleep(APT_RETRY_INTERVAL).await;
    }
}

/// Runs the script, and returns its standard error if it fails.
///
/// The script ends by itself even if this process is interrupted or killed, since it has its own process group and no
/// pipe. Otherwise the next use of apt would finish the installation, and enable the services.
async fn failure_of(script: &str, packages: &[&str]) -> std::io::Result<Option<String>> {
    let mut log = tempfile::tempfile()?;
    let mut command = Command::new("sh");
    command.args(["-c", script, "sh"]).args(packages).process_group(0);
    if command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log.try_clone()?).status().await?.success() {
        return Ok(None);
    }
    let mut stderr = Vec::new();
    log.rewind()?;
    log.read_to_end(&mut stderr)?;
    Ok(Some(String::from_utf8_lossy(&stderr).into_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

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
            let ended = when_unlocked(&fails_once, &[], within).await;
            assert_eq!(ended.is_ok(), succeeds, "{message} {within:?}");
        }
    }
}
