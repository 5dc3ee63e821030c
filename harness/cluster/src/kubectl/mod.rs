//! Runs documented `kubectl` commands against a run's cluster, without a shell and without the user's credentials.
//!
//! - `proxy`: the only way that a command has to the API
//! - `scope`: which requests it passes on

mod proxy;
mod scope;

use crate::access::Access;
use crate::render::limits::LIMITS;
use gauntlet_core::Error;
use gauntlet_core::contract::command::Command;
use gauntlet_core::error::WithContext;
use proxy::Proxy;
use scope::Scope;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

/// How many lines of output are reported.
const LINES: usize = 3;

/// The variables that `kubectl` inherits: what a version manager in its place needs to start it.
const INHERITED: [&str; 2] = ["HOME", "PATH"];

/// `kubectl` for one run.
pub struct Kubectl<'a> {
    pub access: &'a Access,
    pub run: &'a str,
    /// On a cluster that has other users, commands keep to these.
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
    /// Runs a command in a folder, and kills it after `within`.
    ///
    /// # Errors
    /// `kubectl` is not installed. Invalid input: the command reaches outside of the run or of the folder.
    pub async fn run(&self, command: &Command, folder: &Path, within: Duration) -> Result<Ended, Error> {
        check_files(command, folder)?;
        let scope = Scope { namespaces: self.namespaces.clone(), nodes: command.nodes().to_vec() };
        let proxy = Proxy::bind(self.access, self.run, self.access.is_shared.then_some(scope)).await?;
        let doing = || "cannot run kubectl";
        let home = tempfile::tempdir().with_context(doing)?;
        let mut kubeconfig = tempfile::NamedTempFile::new_in(&home).with_context(doing)?;
        serde_json::to_writer(&mut kubeconfig, &proxy.kubeconfig().with_context(doing)?).with_context(doing)?;
        let mut kubectl = program(folder, kubeconfig.path());
        kubectl.args(&command.arguments).env("KUBECACHEDIR", home.path());
        let ended = tokio::select! {
            ended = ended(kubectl, within) => ended?,
            error = proxy.serve() => return Err(error).with_context(|| "the proxy for kubectl has stopped"),
        };
        let Some(request) = proxy.refused() else { return Ok(ended) };
        let command = command.arguments.join(" ");
        Err(Error::input(format!("`kubectl {command}` reaches outside of the run: {request} was not sent"))
            .hint("on an existing cluster, commands keep to the namespaces and objects that the run has created"))
    }
}

/// Builds the kustomization in a folder, as `kubectl apply -k` does first, within the limits of a renderer.
///
/// # Errors
/// No process could be started.
pub async fn build(folder: &Path) -> Result<Ended, Error> {
    let folder = Path::new(".").join(folder);
    let built = LIMITS.run("kubectl", ["kustomize".as_ref(), folder.as_os_str()]).await;
    Ok(match built.with_context(|| "cannot run kubectl")? {
        Ok(output) => {
            Ended { exit_code: output.status.code(), output_tail: last_lines(&String::from_utf8_lossy(&output.stderr)) }
        }
        Err(exceeded) => Ended { exit_code: None, output_tail: exceeded.to_string() },
    })
}

/// Checks that no file that the command reads is a link out of the folder, or a folder with such a link.
///
/// # Errors
/// Invalid input: it is.
pub fn check_files(command: &Command, folder: &Path) -> Result<(), Error> {
    let root = folder.canonicalize().with_context(|| format!("cannot read {}", folder.display()))?;
    let mut open: Vec<_> = command.files().map(|file| folder.join(file)).collect();
    let mut seen = BTreeSet::new();
    while let Some(path) = open.pop() {
        // `kubectl` reports what does not exist.
        let Ok(real) = path.canonicalize() else { continue };
        if !real.starts_with(&root) {
            let command = command.arguments.join(" ");
            let path = path.display();
            return Err(Error::input(format!("`kubectl {command}` reads {path}, a link out of the contract's folder")));
        }
        if seen.insert(real) {
            open.extend(path.read_dir().into_iter().flatten().flatten().map(|entry| entry.path()));
        }
    }
    Ok(())
}

fn program(folder: &Path, kubeconfig: &Path) -> tokio::process::Command {
    let mut command = gauntlet_programs::command("kubectl");
    let inherited = INHERITED.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?)));
    // The aliases and defaults of the user's kuberc must not change any command.
    command.current_dir(folder).env_clear().envs(inherited).env("KUBECONFIG", kubeconfig).env("KUBERC", "off");
    command
}

async fn ended(mut command: tokio::process::Command, within: Duration) -> Result<Ended, Error> {
    let doing = || "cannot run kubectl";
    // A file preserves the output even if the command is killed.
    let mut output = tempfile::tempfile().with_context(doing)?;
    let normal = output.try_clone().with_context(doing)?;
    let errors = output.try_clone().with_context(doing)?;
    let child = command.stdin(Stdio::null()).stdout(normal).stderr(errors).kill_on_drop(true).spawn();
    let mut child =
        child.with_context(doing).map_err(|error| error.hint("install kubectl, or run it without --no-install"))?;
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
    lines[lines.len().saturating_sub(LINES)..].join("; ")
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

    #[test]
    fn a_command_reads_no_link_out_of_its_folder() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("deploy")).unwrap();
        std::fs::write(folder.path().join("web.yaml"), "").unwrap();
        std::os::unix::fs::symlink("web.yaml", folder.path().join("same.yaml")).unwrap();
        std::os::unix::fs::symlink("/etc/passwd", folder.path().join("deploy/users.yaml")).unwrap();
        for (file, is_allowed) in [("same.yaml", true), ("deploy/users.yaml", false), ("deploy", false)] {
            let command = Command::parse(&format!("kubectl apply -f {file}")).unwrap();
            assert_eq!(check_files(&command, folder.path()).is_ok(), is_allowed, "{file}");
        }
    }
}
