//! Runs operations inside pods' network namespaces.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{ErrorKind, Write};
use std::net::{SocketAddr, TcpStream};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use gauntlet_recording::node_agent::DialOutcome;
use nix::sched::{CloneFlags, setns};

use super::processes;

/// A handle to a pod's network namespace. It keeps the namespace alive even after the pod is deleted.
#[derive(Clone)]
pub struct Network(Arc<File>);

/// Finds a pod's network namespace through its containers' processes.
///
/// # Errors
/// The pod has no process on this node.
pub fn find_for_pod(proc: &Path, pod: &str) -> Result<Network> {
    let all = processes::all(proc);
    let mut pod_processes = all.iter().filter(|process| process.container.pod == pod && !process.is_dead());
    // If a process exits meanwhile, try the next one.
    let opened = pod_processes.find_map(|process| open(proc, process.pid).ok());
    opened.map(|file| Network(Arc::new(file))).ok_or_else(|| anyhow!("no process of pod {pod} is on this node"))
}

/// Returns the network namespaces of all containers on this node, without duplicates.
pub fn all(proc: &Path) -> Vec<Network> {
    let files = processes::all(proc).into_iter().filter_map(|process| open(proc, process.pid).ok());
    let by_inode = files.filter_map(|file| Some((file.metadata().ok()?.ino(), file)));
    by_inode.collect::<BTreeMap<_, _>>().into_values().map(|file| Network(Arc::new(file))).collect()
}

/// Returns the nftables rules and the routes of the node's own network namespace, as text.
///
/// # Errors
/// The namespace cannot be opened, or `nft` fails.
pub fn rules_and_routes(proc: &Path) -> Result<String> {
    // PID 1 is in the node's network namespace.
    let network = open(proc, 1).context("the node's network cannot be opened")?;
    let rules = Network(Arc::new(network)).nft(&["list", "ruleset"], "")?;
    let routes = ["route", "ipv6_route"].map(|table| {
        let table = proc.join("1/net").join(table);
        std::fs::read_to_string(&table).unwrap_or_else(|error| format!("{}: {error}\n", table.display()))
    });
    Ok(format!("# rules\n{rules}\n# routes\n{}", routes.concat()))
}

fn open(proc: &Path, pid: i32) -> std::io::Result<File> {
    File::open(proc.join(pid.to_string()).join("ns/net"))
}

impl Network {
    /// Runs `nft` in this namespace with `text` as its standard input, and returns what it prints.
    ///
    /// # Errors
    /// `nft` cannot be run, or fails.
    pub fn nft(&self, arguments: &[&str], text: &str) -> Result<String> {
        let mut command = Command::new("nft");
        command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let text = text.to_owned();
        self.within(move || {
            let mut child = command.spawn().context("`nft` cannot be started")?;
            if let Some(mut input) = child.stdin.take() {
                input.write_all(text.as_bytes()).context("writing to the stdin of `nft` failed")?;
            }
            let output = child.wait_with_output().context("waiting for `nft` failed")?;
            if !output.status.success() {
                bail!("`nft` failed: {}", String::from_utf8_lossy(&output.stderr).trim());
            }
            Ok(String::from_utf8_lossy(&output.stdout).into_owned())
        })
    }

    /// Tries to open a TCP connection from inside this namespace.
    ///
    /// # Errors
    /// The attempt failed for a reason other than a refusal or a timeout.
    pub fn dial(&self, to: SocketAddr, within: Duration) -> Result<DialOutcome> {
        self.within(move || match TcpStream::connect_timeout(&to, within) {
            Ok(_) => Ok(DialOutcome::Open),
            Err(error) => match error.kind() {
                ErrorKind::ConnectionRefused | ErrorKind::ConnectionReset => Ok(DialOutcome::Refused),
                // An unreachable host counts as a timeout: it does not respond either.
                ErrorKind::TimedOut | ErrorKind::WouldBlock | ErrorKind::HostUnreachable => Ok(DialOutcome::Timeout),
                _ => Err(error).with_context(|| format!("connecting to {to} failed")),
            },
        })
    }

    /// Runs `work` on a new thread that enters the namespace. Processes that `work` starts inherit the namespace.
    fn within<T: Send + 'static>(&self, work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
        let namespace = self.0.clone();
        let entered = std::thread::spawn(move || {
            setns(&*namespace, CloneFlags::CLONE_NEWNET).context("the pod's network cannot be entered")?;
            work()
        });
        entered.join().map_err(|_| anyhow!("the thread in the pod's network namespace panicked"))?
    }
}
