//! Runs a command from a user's test on the machine where Gauntlet runs. The command is not confined, and inherits
//! Gauntlet's environment. It also gets a kubeconfig for the run's cluster, and a loopback address for each port of
//! each Service.
//!
//! - `service_ports`: forwards the loopback addresses to the Services

mod service_ports;

use crate::access::Access;
use crate::api_proxy::{Proxy, Scope};
use crate::exec::Output;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use service_ports::ServicePorts;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::File;
use std::io::{Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;
use tokio::process::Command;

/// A shell script that kills its process group when its stdin closes, which also happens if Gauntlet is killed.
const WATCHDOG: &str = "read -r line; kill -KILL 0";

/// The maximum number of bytes kept of stdout and of stderr.
const LONGEST_OUTPUT: u64 = 16 << 20;

pub struct HostCommand<'a> {
    pub access: &'a Access,
    pub run: &'a str,
    /// The deployment's namespaces. On a shared cluster, the kubeconfig gives access to these only.
    pub namespaces: BTreeSet<String>,
    /// The default namespace of the kubeconfig.
    pub namespace: &'a str,
    /// The working directory.
    pub directory: &'a Path,
    /// The absolute path of the manifests that the run has deployed. The command gets it as `MANIFESTS`.
    pub manifests: PathBuf,
}

/// The result of a command.
pub struct Ended {
    pub output: Output,
    /// Whether the command was killed at its time limit.
    pub is_late: bool,
}

impl HostCommand<'_> {
    /// Runs a program for at most `within`. When the program exits or times out, all processes in its process group are
    /// killed.
    ///
    /// # Errors
    /// The program cannot be started, or the cluster does not answer.
    pub async fn run(&self, program: &str, arguments: &[String], within: Duration) -> Result<Ended, Error> {
        let scope = Scope { namespaces: self.namespaces.clone() };
        let proxy = Proxy::bind(self.access, self.run, self.access.is_shared.then_some(scope)).await?;
        let ports = ServicePorts::bind(self.access, &self.namespaces, self.namespace).await?;
        let doing = || "cannot write a kubeconfig for the command";
        let mut kubeconfig = tempfile::NamedTempFile::new().with_context(doing)?;
        write!(kubeconfig, "{}", proxy.kubeconfig(Some(self.namespace))?).with_context(doing)?;
        let mut command = Command::new(program);
        command.args(arguments).current_dir(self.directory).envs(ports.variables());
        command.env("KUBECONFIG", kubeconfig.path()).env("NAMESPACE", self.namespace).env("PATH", path()?);
        command.env("MANIFESTS", &self.manifests);
        let ended = async { run_to_end(command, within).await.with_context(|| format!("cannot run {program}")) };
        proxy.serving(ports.serving(ended)).await
    }
}

/// Returns Gauntlet's own `PATH`, extended by the directories of the programs that Gauntlet has fetched.
fn path() -> Result<OsString, Error> {
    let callers_path = std::env::var_os("PATH").unwrap_or_default();
    let tools = gauntlet_machine::programs::releases::tools();
    let found =
        tools.iter().flat_map(|release| release.programs).filter_map(|name| gauntlet_machine::programs::find(name));
    let directories = found.filter_map(|program| program.parent().map(PathBuf::from));
    std::env::join_paths(std::env::split_paths(&callers_path).chain(directories)).with_context(|| "cannot extend PATH")
}

async fn run_to_end(mut command: Command, within: Duration) -> std::io::Result<Ended> {
    let mut watchdog = Command::new("/bin/sh").args(["-c", WATCHDOG]).stdin(Stdio::piped()).process_group(0).spawn()?;
    let group = watchdog.id().ok_or_else(|| std::io::Error::other("its watchdog has ended"))?;
    // The output goes to files, so that it is preserved even if the command is killed.
    let stdout = tempfile::tempfile()?;
    let stderr = tempfile::tempfile()?;
    command.stdin(Stdio::null()).stdout(stdout.try_clone()?).stderr(stderr.try_clone()?);
    let mut child = command.process_group(group.cast_signed()).kill_on_drop(true).spawn()?;
    let status = tokio::time::timeout(within, child.wait()).await.ok().transpose()?;
    // `wait` closes the watchdog's stdin, which makes it kill the process group.
    watchdog.wait().await?;
    let code = status.and_then(|status| status.code()).unwrap_or(-1);
    Ok(Ended { output: Output { stdout: text(stdout)?, stderr: text(stderr)?, code }, is_late: status.is_none() })
}

fn text(mut file: File) -> std::io::Result<String> {
    let mut bytes = Vec::new();
    file.rewind()?;
    file.take(LONGEST_OUTPUT).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_late_command_keeps_its_output_and_leaves_no_process() {
        let mut command = Command::new("sh");
        command.args(["-c", "sleep 600 & echo $!; wait"]);
        let Ended { output, is_late } = run_to_end(command, Duration::from_secs(2)).await.unwrap();
        assert!(is_late && !output.success());
        let state = format!("/proc/{}/stat", output.stdout.trim().parse::<u32>().unwrap());
        let is_alive = || std::fs::read_to_string(&state).is_ok_and(|line| !line.contains(") Z "));
        let gone = async {
            while is_alive() {
                tokio::task::yield_now().await;
            }
        };
        tokio::time::timeout(Duration::from_secs(20), gone).await.unwrap();
    }
}
