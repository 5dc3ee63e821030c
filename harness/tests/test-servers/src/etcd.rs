//! etcd clusters on loopback, using Debian's binaries.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use tempfile::TempDir;

use super::{Process, free_port, http_get, require, stdout_of, wait_until};

struct Member {
    name: String,
    client_port: u16,
    peer_port: u16,
    process: Process,
}

pub struct Cluster {
    members: Vec<Member>,
    initial: String,
    directory: TempDir,
}

impl Cluster {
    /// Starts a cluster of `members` members and waits until it is healthy.
    pub fn start(members: usize) -> Self {
        require(&["etcd", "etcdctl"]);
        let directory = tempfile::tempdir().unwrap();
        let ports: Vec<(String, u16, u16)> =
            (0..members).map(|number| (format!("m{number}"), free_port(), free_port())).collect();
        let peers: Vec<String> = ports.iter().map(|(name, _, peer)| format!("{name}={}", url(*peer))).collect();
        let initial = peers.join(",");
        let member = |(name, client_port, peer_port): (String, u16, u16)| {
            let process = launch(directory.path(), &initial, &name, (client_port, peer_port));
            Member { name, client_port, peer_port, process }
        };
        let members = ports.into_iter().map(member).collect();
        let cluster = Self { members, initial, directory };
        cluster.await_health();
        cluster
    }

    /// Waits until every member that runs has a quorum.
    pub fn await_health(&self) {
        for member in &self.members {
            wait_until("etcd has a quorum", Duration::from_secs(30), || {
                let answer = http_get(member.client_port, "/health").map_err(|error| error.to_string())?;
                if answer.contains(r#""health":"true""#) { Ok(()) } else { Err(answer) }
            });
        }
    }

    pub fn env(&self) -> Vec<(String, String)> {
        let endpoints: Vec<String> = self.members.iter().map(|member| url(member.client_port)).collect();
        vec![("ETCD_ENDPOINTS".to_owned(), endpoints.join(","))]
    }

    pub fn kill(&mut self, member: usize) {
        self.members[member].process.kill();
    }

    /// Starts a member that was killed, with the data that it had.
    pub fn restart(&mut self, member: usize) {
        let Member { name, client_port, peer_port, .. } = &self.members[member];
        let process = launch(self.directory.path(), &self.initial, name, (*client_port, *peer_port));
        self.members[member].process = process;
    }

    /// Saves a snapshot of the first member.
    pub fn save(&self, file: &Path) {
        let endpoint = format!("--endpoints={}", url(self.members[0].client_port));
        etcdctl(&[&endpoint, "snapshot", "save", file.to_str().unwrap()]);
    }

    /// Replaces the data of a single-member cluster with a snapshot.
    pub fn restore(&mut self, file: &Path) {
        assert_eq!(self.members.len(), 1, "each member has data of its own");
        self.kill(0);
        let Member { name, peer_port, .. } = &self.members[0];
        let data = self.directory.path().join(name);
        std::fs::remove_dir_all(&data).unwrap();
        let options = [
            format!("--name={name}"),
            format!("--data-dir={}", data.display()),
            format!("--initial-cluster={}", self.initial),
            format!("--initial-advertise-peer-urls={}", url(*peer_port)),
        ];
        let options = options.iter().map(String::as_str);
        let words: Vec<&str> = ["snapshot", "restore", file.to_str().unwrap()].into_iter().chain(options).collect();
        etcdctl(&words);
        self.restart(0);
        self.await_health();
    }
}

fn url(port: u16) -> String {
    format!("http://127.0.0.1:{port}")
}

fn etcdctl(words: &[&str]) {
    stdout_of(Command::new("etcdctl").args(words).env("ETCDCTL_API", "3"));
}

fn launch(directory: &Path, initial: &str, name: &str, (client_port, peer_port): (u16, u16)) -> Process {
    let client = url(client_port);
    let peer = url(peer_port);
    let options = [
        format!("--name={name}"),
        format!("--data-dir={}", directory.join(name).display()),
        format!("--listen-client-urls={client}"),
        format!("--advertise-client-urls={client}"),
        format!("--listen-peer-urls={peer}"),
        format!("--initial-advertise-peer-urls={peer}"),
        format!("--initial-cluster={initial}"),
    ];
    Process::start(name, directory, "etcd", &options, &[])
}
