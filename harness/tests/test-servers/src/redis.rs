//! Redis servers on loopback.

use std::process::Command;
use std::time::Duration;

use tempfile::TempDir;

use super::{Pki, Process, free_port, require, strings, wait_until};

pub const PASSWORD: &str = "correct-horse";

/// `cluster-node-timeout`, short so that failovers are quick.
const NODE_TIMEOUT_MS: &str = "1000";

/// `cluster-node-timeout` while the cluster forms. A node abandons a handshake after this time and never retries, and
/// `redis-cli --cluster create` then waits forever.
const FORMING_TIMEOUT_MS: &str = "15000";

/// The deadline of one `redis-cli` command.
const CLI_TIMEOUT: &str = "120s";

pub struct Node {
    pub port: u16,
    pub bus: u16,
    pub process: Process,
    directory: TempDir,
}

/// A Redis Cluster with TLS and a password. Every node announces the host name `localhost`.
pub struct Cluster {
    pub nodes: Vec<Node>,
    pub pki: Pki,
    persistent: bool,
}

impl Cluster {
    /// Starts `primaries * (1 + replicas)` nodes that agree on slot ownership. Without persistence, a node that dies
    /// loses its data but keeps its cluster configuration.
    pub fn start(primaries: usize, replicas: usize, persistent: bool) -> Self {
        require(&["redis-server", "redis-cli"]);
        let pki = Pki::generate();
        let nodes = (0..primaries * (1 + replicas)).map(|number| start_node(number, &pki, persistent)).collect();
        let cluster = Self { nodes, pki, persistent };
        cluster.await_ping();
        cluster.set_node_timeout(FORMING_TIMEOUT_MS);
        let nodes: Vec<String> = cluster.nodes.iter().map(|node| format!("127.0.0.1:{}", node.port)).collect();
        let mut args = strings(&["--cluster", "create"]);
        args.extend(nodes);
        args.extend(strings(&["--cluster-replicas", &replicas.to_string(), "--cluster-yes"]));
        let output = cluster.cli(0, &args.iter().map(String::as_str).collect::<Vec<_>>());
        assert!(output.contains("[OK] All 16384 slots covered"), "{output}");
        cluster.set_node_timeout(NODE_TIMEOUT_MS);
        cluster.await_links(replicas * primaries);
        cluster
    }

    pub fn env(&self) -> Vec<(String, String)> {
        let nodes: Vec<_> = self.nodes.iter().map(|node| format!("localhost:{}", node.port)).collect();
        let mut env = self.pki.env("REDIS");
        env.push(("REDIS_URL".into(), "rediss://redis:6379".into()));
        env.push(("REDIS_CLUSTER_ADDRESSES".into(), nodes.join(",")));
        env.push(("REDIS_PASSWORD".into(), PASSWORD.into()));
        env
    }

    /// Runs redis-cli against one node and returns its output.
    pub fn cli(&self, node: usize, args: &[&str]) -> String {
        let output = Command::new("timeout")
            .args([CLI_TIMEOUT, "redis-cli"])
            .args(["-h", "127.0.0.1", "-p", &self.nodes[node].port.to_string(), "--no-auth-warning", "-a", PASSWORD])
            .args(["--tls", "--cacert", &self.pki.file("ca.crt")])
            .args(["--cert", &self.pki.file("client.crt"), "--key", &self.pki.file("client.key")])
            .args(args)
            .output()
            .unwrap();
        String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr)
    }

    pub fn kill(&mut self, node: usize) {
        self.nodes[node].process.kill();
    }

    pub fn restart(&mut self, node: usize) {
        let Node { directory, port, bus, .. } = &self.nodes[node];
        self.nodes[node].process = launch(node, directory, *port, *bus, &self.pki, self.persistent);
    }

    pub fn is_primary(&self, node: usize) -> bool {
        self.cli(node, &["ROLE"]).starts_with("master")
    }

    fn set_node_timeout(&self, milliseconds: &str) {
        for node in 0..self.nodes.len() {
            assert_eq!(self.cli(node, &["CONFIG", "SET", "cluster-node-timeout", milliseconds]).trim(), "OK");
        }
    }

    fn await_ping(&self) {
        for node in 0..self.nodes.len() {
            wait_until("a redis node answers", Duration::from_secs(10), || {
                let output = self.cli(node, &["PING"]);
                if output.trim() == "PONG" { Ok(()) } else { Err(output) }
            });
        }
    }

    fn await_links(&self, replicas: usize) {
        wait_until("replicas are in sync and every node sees a whole cluster", Duration::from_secs(30), || {
            let all: Vec<_> = (0..self.nodes.len()).collect();
            let up = all.iter().filter(|n| self.cli(**n, &["INFO", "replication"]).contains("master_link_status:up"));
            let up = up.count();
            let ok = all.iter().filter(|n| self.cli(**n, &["CLUSTER", "INFO"]).contains("cluster_state:ok")).count();
            if up == replicas && ok == all.len() { Ok(()) } else { Err(format!("{up} links up, {ok} nodes ok")) }
        });
    }
}

fn start_node(number: usize, pki: &Pki, persistent: bool) -> Node {
    let directory = tempfile::tempdir().unwrap();
    let port = free_port();
    let bus = free_port();
    let process = launch(number, &directory, port, bus, pki, persistent);
    Node { port, bus, directory, process }
}

fn launch(number: usize, directory: &TempDir, port: u16, bus: u16, pki: &Pki, persistent: bool) -> Process {
    let dir = directory.path().display().to_string();
    let appendonly = if persistent { "yes" } else { "no" };
    let port = port.to_string();
    let bus = bus.to_string();
    let args = strings(&[
        "--bind",
        "127.0.0.1",
        "127.0.0.2",
        "--port",
        "0",
        "--tls-port",
        &port,
        "--dir",
        &dir,
        "--tls-cert-file",
        &pki.file("server.crt"),
        "--tls-key-file",
        &pki.file("server.key"),
        "--tls-ca-cert-file",
        &pki.file("ca.crt"),
        "--tls-auth-clients",
        "yes",
        "--tls-replication",
        "yes",
        "--tls-cluster",
        "yes",
        "--cluster-enabled",
        "yes",
        "--cluster-port",
        &bus,
        "--cluster-node-timeout",
        NODE_TIMEOUT_MS,
        "--cluster-announce-hostname",
        "localhost",
        "--cluster-preferred-endpoint-type",
        "hostname",
        "--appendonly",
        appendonly,
        "--save",
        "",
        "--requirepass",
        PASSWORD,
        "--masterauth",
        PASSWORD,
        "--repl-diskless-sync-delay",
        "0",
    ]);
    Process::start(&format!("redis-{number}"), directory.path(), "redis-server", &args, &[])
}

/// One server without TLS, as in a system's base overlay.
pub struct Single {
    pub port: u16,
    pub process: Process,
    _directory: TempDir,
}

impl Single {
    pub fn start() -> Self {
        require(&["redis-server", "redis-cli"]);
        let directory = tempfile::tempdir().unwrap();
        let port = free_port();
        let dir = directory.path().display().to_string();
        let args = strings(&["--bind", "127.0.0.1", "--port", &port.to_string(), "--dir", &dir, "--save", ""]);
        let process = Process::start("redis", directory.path(), "redis-server", &args, &[]);
        wait_until("redis listens", Duration::from_secs(10), || {
            std::net::TcpStream::connect(("127.0.0.1", port)).map(drop).map_err(|error| error.to_string())
        });
        Self { port, _directory: directory, process }
    }

    pub fn cli(&self, args: &[&str]) -> String {
        let output = Command::new("redis-cli").args(["-p", &self.port.to_string()]).args(args).output().unwrap();
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    pub fn env(&self) -> Vec<(String, String)> {
        vec![("REDIS_URL".into(), format!("redis://127.0.0.1:{}", self.port))]
    }
}
