//! Runs `kubectl` commands from a system's documentation against a run's cluster. The commands run in a sandbox,
//! without a shell and without the user's credentials.

use crate::access::Access;
use crate::api_proxy::{Proxy, Scope};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::Confined;
use gauntlet_model::contract::command::Command;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;
use std::time::Duration;

/// How many lines of output are reported.
const REPORTED_LINES: usize = 3;

/// `kubectl` for one run.
pub struct Kubectl<'a> {
    pub access: &'a Access,
    pub run: &'a str,
    /// On a shared cluster, commands are restricted to these namespaces.
    pub namespaces: BTreeSet<String>,
}

/// A command's exit code and output.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ended {
    /// `None` if it timed out or was killed by a signal.
    pub exit_code: Option<i32>,
    /// The last lines of stdout and stderr.
    pub output_tail: String,
}

impl Kubectl<'_> {
    /// Runs a command in a directory, and kills it after `within`.
    ///
    /// # Errors
    /// `kubectl` is not installed. Or, as an input error, the command tries to access objects outside of the run.
    pub async fn run(&self, command: &Command, directory: &Path, within: Duration) -> Result<Ended, Error> {
        let scope = Scope { namespaces: self.namespaces.clone() };
        let proxy = Proxy::bind(self.access, self.run, self.access.is_shared.then_some(scope)).await?;
        let confined = Confined::new("kubectl").map_err(|error| error.hint("install it, or leave out --no-install"))?;
        let confined = proxy.admit(confined.with_repository())?;
        let mut kubectl = confined.command()?;
        kubectl.current_dir(directory).args(&command.arguments);
        let ended = proxy.serving(ended(kubectl, within)).await?;
        let Some(request) = proxy.refused() else { return Ok(ended) };
        let command = command.arguments.join(" ");
        Err(Error::input(format!("`kubectl {command}` reaches outside of the run: {request} was not sent"))
            .hint("on an existing cluster, commands keep to the namespaces and objects that the run has created"))
    }
}

async fn ended(mut command: tokio::process::Command, within: Duration) -> Result<Ended, Error> {
    let doing = || "cannot run kubectl";
    // A file preserves the output even if the command is killed.
    let mut output = tempfile::tempfile().with_context(doing)?;
    let stdout = output.try_clone().with_context(doing)?;
    let stderr = output.try_clone().with_context(doing)?;
    let mut child = command.stdout(stdout).stderr(stderr).spawn().with_context(doing)?;
    let exit_code = match tokio::time::timeout(within, child.wait()).await {
        Ok(status) => status.with_context(doing)?.code(),
        Err(_) => {
            child.kill().await.with_context(|| "cannot stop kubectl")?;
            None
        }
    };
    Ok(Ended { exit_code, output_tail: last_lines(&read(&mut output).with_context(doing)?) })
}

fn read(output: &mut File) -> std::io::Result<String> {
    let mut bytes = Vec::new();
    output.seek(SeekFrom::Start(0))?;
    output.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn last_lines(text: &str) -> String {
    let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    lines[lines.len().saturating_sub(REPORTED_LINES)..].join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_lines_skips_empty_lines() {
        for (text, expected) in [("", ""), ("a\n", "a"), ("a\nb\n\n  c\nd\n", "b; c; d")] {
            assert_eq!(last_lines(text), expected);
        }
    }
}
