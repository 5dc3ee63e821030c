//! Starts a program that interprets input, such as kustomize or Helm, confined by the kernel.

use crate::confinement::destinations::{Destinations, Server};
use crate::confinement::limits::{Exceeded, LIMITS};
use crate::confinement::{downloads, grants, kernel, reader};
use embedded_sandbox::{Network, Sandbox, connections};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use parking_lot::Mutex;
use std::ffi::{OsStr, OsString};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::Arc;
use tempfile::TempDir;
use tokio::process::Command;

/// The shell and its commands, which Helm's post-renderer and the wrappers of some distributions need.
const COMMANDS: [&str; 2] = ["/usr/bin", "/bin"];

const ENVIRONMENT: [(&str, &str); 3] = [
    // Hide the user's kubeconfig. A caller that needs a cluster passes its own.
    ("KUBECONFIG", "/dev/null"),
    ("KUBERC", "off"),
    // Limit Go's threads, since each thread's stack counts against the memory limit.
    ("GOMAXPROCS", "4"),
];

/// A program and the resources that it may use. By default it can use only its own [`directory`](Self::directory): it
/// gets no network, no file of the repository and none of the user's environment variables.
///
/// Untrusted input can control what the program writes into that directory, which has two consequences. First, the
/// program has a separate, read-only [`home`](Self::home), because settings files there, such as `.gitconfig`, can name
/// commands to run. Second, the program's output files may be symlinks, and must be opened with [`read`](Self::read).
pub struct Confined {
    name: String,
    program: PathBuf,
    sandbox: Sandbox,
    destinations: Arc<Mutex<Destinations>>,
    variables: Vec<(&'static str, OsString)>,
    directory: PathBuf,
    home: PathBuf,
    _directory: TempDir,
}

impl Confined {
    /// # Errors
    /// No program of that name is installed, or no temporary directory can be created.
    pub fn new(name: &str) -> Result<Self, Error> {
        let program = crate::programs::find(name).and_then(|path| std::path::absolute(path).ok());
        let program = program.ok_or_else(|| Error::harness(format!("cannot run {name}: it is not installed")))?;
        let (temporary, root) = grants::private_directory()?;
        let directory = root.join("work");
        let home = root.join("home");
        for subdirectory in [&directory, &home] {
            std::fs::create_dir(subdirectory).with_context(|| format!("cannot create {}", subdirectory.display()))?;
        }
        let executable = COMMANDS.into_iter().map(PathBuf::from).chain([program.clone()]).collect();
        let sandbox = Sandbox {
            executable,
            readable: vec![home.clone()],
            writable: vec![directory.clone()],
            ..Sandbox::default()
        };
        Ok(Self {
            name: name.to_owned(),
            program,
            sandbox,
            destinations: Arc::default(),
            variables: vec![],
            directory,
            home,
            _directory: temporary,
        })
    }

    /// The program's working and temporary directory, which is deleted on drop.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// The program's home directory, which is read-only for the program.
    pub fn home(&self) -> &Path {
        &self.home
    }

    /// Reads a file that the program has written.
    ///
    /// # Errors
    /// The file is missing or too large, or is a symlink that leads out of the program's directory.
    pub fn read(&self, file: &Path) -> Result<Vec<u8>, Error> {
        reader::bytes_beneath(&self.directory, &self.directory.join(file))
    }

    /// Writes a file into the program's directory, and returns the file's path.
    pub fn write(&self, name: &str, content: impl AsRef<[u8]>) -> Result<PathBuf, Error> {
        let file = self.directory.join(name);
        let doing = || format!("cannot write {}", file.display());
        std::fs::create_dir_all(file.parent().unwrap_or(&self.directory)).with_context(doing)?;
        std::fs::write(&file, content).with_context(doing)?;
        Ok(file)
    }

    /// Lets the program read every path that is currently [granted](grants).
    pub fn with_repository(mut self) -> Self {
        let (paths, trees) = grants::paths_and_trees();
        self.sandbox.listable.extend(paths.into_iter().filter(|path| path.is_dir()));
        self.reading(trees)
    }

    /// Lets the program connect to public addresses and to the servers that the user has allowed, with the user's
    /// proxies, if downloads [are allowed](downloads::are_allowed).
    pub fn with_downloads(mut self) -> Self {
        if !downloads::are_allowed() {
            return self;
        }
        self.sandbox.network = Network::Any;
        self.variables.extend(downloads::variables());
        self.destinations.lock().is_public_allowed = true;
        self.fetching_from(downloads::servers()).reading(downloads::files())
    }

    /// Lets the program's downloads reach further servers. Never pass one that was read from a repository.
    pub fn fetching_from(self, servers: impl IntoIterator<Item = Server>) -> Self {
        if downloads::are_allowed() {
            self.destinations.lock().servers.extend(servers);
        }
        self
    }

    /// The error that names a refused download, if the program's `complaint` is about one.
    pub fn refused_download(&self, complaint: &str) -> Option<Error> {
        self.destinations.lock().refusal(complaint)
    }

    /// Lets the program connect to one TCP port on 127.0.0.1.
    pub fn with_port(mut self, port: u16) -> Self {
        self.destinations.lock().servers.push(SocketAddr::from((Ipv4Addr::LOCALHOST, port)).into());
        if self.sandbox.network != Network::Any {
            self.sandbox.network = Network::Port(port);
        }
        self
    }

    pub fn with_variable(mut self, name: &'static str, value: impl Into<OsString>) -> Self {
        self.variables.push((name, value.into()));
        self
    }

    /// Lets the program read additional paths. Never pass a path that was read from a repository to this method, to
    /// [`writing`](Self::writing) or to [`executing`](Self::executing).
    pub fn reading(mut self, paths: impl IntoIterator<Item = PathBuf>) -> Self {
        self.sandbox.readable.extend(paths);
        self
    }

    pub fn writing(mut self, directory: &Path) -> Self {
        self.sandbox.writable.push(directory.to_owned());
        self
    }

    pub fn executing(mut self, paths: impl IntoIterator<Item = PathBuf>) -> Self {
        self.sandbox.executable.extend(paths);
        self
    }

    /// Builds the command, with limited memory. Its process is killed on drop, and when this process dies.
    ///
    /// # Errors
    /// The kernel refuses a rule.
    pub fn command(&self) -> Result<Command, Error> {
        let mut command = Command::new(&self.program);
        command.current_dir(&self.directory).stdin(Stdio::null()).kill_on_drop(true);
        command.env_clear().env("PATH", COMMANDS.join(":")).env("HOME", &self.home).env("TMPDIR", &self.directory);
        command.envs(["XDG_CACHE_HOME", "KUBECACHEDIR"].map(|name| (name, self.directory.join("cache"))));
        command.envs(ENVIRONMENT).envs(self.variables.iter().cloned());
        LIMITS.impose(&mut command);
        let doing = || format!("cannot confine {}", self.name);
        self.supervise_connections(&mut command).with_context(doing)?;
        self.sandbox.confine(command.as_std_mut()).with_context(doing)?;
        Ok(command)
    }

    fn supervise_connections(&self, command: &mut Command) -> std::io::Result<()> {
        if self.sandbox.network == Network::None {
            kernel::warn_if_unconfined(Network::None);
            return Ok(());
        }
        kernel::warn_if_unsupervised();
        if !connections::can_supervise() {
            return Ok(());
        }
        let destinations = self.destinations.clone();
        connections::supervise(command.as_std_mut(), move |address| destinations.lock().admit(address))
    }

    /// Runs the program to completion, or kills it when it exceeds the limit of time, memory or output.
    ///
    /// # Errors
    /// The program could not be started, or its output cannot be read, or it has failed because of a
    /// [refused download](Self::refused_download).
    pub async fn output(
        &self,
        arguments: impl IntoIterator<Item: AsRef<OsStr>>,
    ) -> Result<Result<Output, Exceeded>, Error> {
        let mut command = self.command()?;
        command.args(arguments);
        let ended = LIMITS.output(command).await.with_context(|| format!("cannot run {}", self.name))?;
        // Helm reports a repository that it cannot reach on standard output.
        if let Ok(Output { status, stdout, stderr }) = &ended
            && !status.success()
            && let Some(refusal) = self.refused_download(&String::from_utf8_lossy(&[&stdout[..], stderr].concat()))
        {
            return Err(refusal);
        }
        Ok(ended)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_program_has_no_variable_of_the_caller_and_limited_memory() {
        let shell = Confined::new("sh").unwrap();
        let output = shell.output(["-c", "ulimit -d; env | cut -d= -f1 | grep -v '^_\\|SHLVL' | sort"]).await;
        let text = String::from_utf8(output.unwrap().unwrap().stdout).unwrap();
        let expected = "1572864 GOMAXPROCS HOME KUBECACHEDIR KUBECONFIG KUBERC PATH PWD TMPDIR XDG_CACHE_HOME";
        assert_eq!(text.trim().replace('\n', " "), expected);
    }

    #[tokio::test]
    async fn a_program_changes_neither_its_settings_nor_what_gauntlet_reads() {
        let shell = Confined::new("sh").unwrap();
        let script = "echo a >own; ln -s /proc/self/environ planted; echo a >$HOME/.gitconfig";
        assert!(!shell.output(["-c", script]).await.unwrap().unwrap().status.success());
        assert_eq!(shell.read(Path::new("own")).unwrap(), b"a\n");
        assert!(shell.directory().join("planted").exists() && shell.read(Path::new("planted")).is_err());
    }
}
