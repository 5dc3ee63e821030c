//! Tests the node agent on processes that imitate containers: they have kubelet-style mounts and their own network
//! namespaces.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use super::PROGRAM;
use gauntlet_recording::node_agent::{Container, DialOutcome, Direction, Request, Response, Rule};
use tempfile::TempDir;
use test_servers::{Process, require, stdout_of, strings, wait_until};

/// Timeout for something that should happen immediately.
const SOON: Duration = Duration::from_secs(20);

/// A fake node with a running node agent, on which a test starts fake pods.
struct Node {
    directory: TempDir,
    agent: Option<Process>,
    lease_seconds: u32,
    /// The run id. Every agent sees all processes of the machine, so concurrent tests need different run ids and pods.
    run: String,
}

/// A fake pod, which consists of a single process.
struct Pod {
    process: Process,
    pid: i32,
}

impl Node {
    fn start(lease_seconds: u32) -> Self {
        static RUNS: AtomicU32 = AtomicU32::new(0);
        live_test::require_root();
        require(&["nft", "ip", "unshare", "nsenter", "setpriv"]);
        let run = format!("t{}-{}", std::process::id(), RUNS.fetch_add(1, Ordering::Relaxed));
        let mut node = Self { directory: tempfile::tempdir().unwrap(), agent: None, lease_seconds, run };
        node.start_agent();
        node
    }

    fn start_agent(&mut self) {
        let args = strings(&[
            "agent",
            "node",
            "serve",
            &format!("--run={}", self.run),
            &format!("--socket={}", self.path("s").display()),
            &format!("--kept-down={}", self.path("kept-down.json").display()),
            &format!("--lease-seconds={}", self.lease_seconds),
        ]);
        self.agent = Some(Process::start("node", self.directory.path(), PROGRAM, &args, &[]));
        wait_until("the agent to serve", SOON, || self.try_ask(&Request::Renew));
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Starts a fake container as the kubelet would: its termination log is mounted from a directory that names pod and
    /// container.
    fn pod(&self, name: &str) -> Pod {
        let uid = self.uid(name);
        let log = self.path(&format!("pods/{uid}/containers/main/0a"));
        std::fs::create_dir_all(log.parent().unwrap()).unwrap();
        std::fs::write(&log, "").unwrap();
        let target = self.path("termination-log");
        std::fs::write(&target, "").unwrap();
        let script = format!(
            "mount --bind {} {} && ip link set lo up && exec {PROGRAM} agent idle --listen 8080",
            log.display(),
            target.display()
        );
        let args = strings(&["--mount", "--net", "--propagation", "private", "sh", "-c", &script]);
        let process = Process::start(name, self.directory.path(), "unshare", &args, &[]);
        let pid = process.id();
        wait_until(&format!("{name} to have its termination log mounted"), SOON, || {
            let mounts = std::fs::read_to_string(format!("/proc/{pid}/mountinfo")).unwrap_or_default();
            if mounts.contains(&format!("/pods/{uid}/")) { Ok(()) } else { Err("it is not".into()) }
        });
        Pod { process, pid }
    }

    fn uid(&self, name: &str) -> String {
        format!("{}-{name}", self.run)
    }

    fn container(&self, pod: &str) -> Container {
        Container { pod: self.uid(pod), container: "main".into() }
    }

    fn try_ask(&self, request: &Request) -> Result<Response, String> {
        let socket = format!("--socket={}", self.path("s").display());
        let request = serde_json::to_string(request).unwrap();
        let output = Command::new(PROGRAM).args(["agent", "node", "ask", &request, &socket]).output().unwrap();
        if !output.status.success() {
            return Err(String::from_utf8_lossy(&output.stderr).into_owned());
        }
        serde_json::from_slice(&output.stdout).map_err(|error| error.to_string())
    }

    fn ask(&self, request: &Request) -> Response {
        self.try_ask(request).unwrap()
    }

    fn partition(&self, of: &str, from: &str) -> Request {
        let rule = format!("ip saddr {from} counter name seen counter name dropped drop");
        let rule = Rule { pod: self.uid(of), direction: Direction::Input, rule };
        Request::Disturb { id: "partition".into(), rules: vec![rule] }
    }

    fn dial(&self, from: &str, to: &str) -> Response {
        let to: SocketAddr = to.parse().unwrap();
        self.ask(&Request::Dial { pod: self.uid(from), address: to.to_string(), within_ms: 1000 })
    }
}

/// Runs a program, which must succeed.
fn run(program: &str, args: &[&str]) {
    stdout_of(Command::new(program).args(args));
}

/// Connects the network namespaces of two processes with a veth pair.
fn connect(a: &Pod, b: &Pod) {
    let a = a.pid.to_string();
    let b = b.pid.to_string();
    run("ip", &["link", "add", "eth0", "netns", &a, "type", "veth", "peer", "name", "eth0", "netns", &b]);
    for (pid, address) in [(&a, "192.0.2.1/24"), (&b, "192.0.2.2/24")] {
        let within = ["--target", pid.as_str(), "--net", "ip"];
        run("nsenter", &[&within[..], &["address", "add", address, "dev", "eth0"]].concat());
        run("nsenter", &[&within[..], &["link", "set", "eth0", "up"]].concat());
    }
}

/// The process state from `/proc`.
fn state(pid: i32) -> Option<char> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit_once(')')?.1.trim_start().chars().next()
}

fn await_state(pid: i32, wanted: char) {
    wait_until(&format!("process {pid} to be in state {wanted}"), SOON, || match state(pid) {
        Some(state) if state == wanted => Ok(()),
        other => Err(format!("{other:?}")),
    });
}

/// Checks that all processes of a crashed container are stopped.
fn is_stopped(node: &Node, name: &str) -> Result<(), String> {
    match node.ask(&Request::Look(node.container(name))) {
        Response::Processes { running: 0, still: 1.. } => Ok(()),
        other => Err(format!("{other:?}")),
    }
}

fn has_rules(pod: &Pod) -> bool {
    let pid = pod.pid.to_string();
    let output = Command::new("nsenter").args(["--target", &pid, "--net", "nft", "list", "ruleset"]).output().unwrap();
    String::from_utf8_lossy(&output.stdout).contains("gauntlet-")
}

fn await_no_rules(pod: &Pod) {
    wait_until("the rules to be gone", SOON, || if has_rules(pod) { Err("they still exist".into()) } else { Ok(()) });
}

fn traffic_is_partitioned_counted_and_restored() {
    let node = Node::start(60);
    let a = node.pod("a");
    let b = node.pod("b");
    connect(&a, &b);
    wait_until("b to answer a", SOON, || match node.dial("a", "192.0.2.2:8080") {
        Response::Dialled(DialOutcome::Open) => Ok(()),
        other => Err(format!("{other:?}")),
    });
    assert_eq!(node.dial("a", "192.0.2.2:8081"), Response::Dialled(DialOutcome::Refused));
    assert_eq!(node.ask(&node.partition("b", "192.0.2.1")), Response::Done);
    assert_eq!(node.dial("a", "192.0.2.2:8080"), Response::Dialled(DialOutcome::Timeout));
    let Response::Packets { seen, dropped } = node.ask(&Request::Count { id: "partition".into() }) else { panic!() };
    assert!(dropped > 0 && seen == dropped, "{seen} {dropped}");
    // Injecting the fault again keeps its counters.
    assert_eq!(node.ask(&node.partition("b", "192.0.2.1")), Response::Done);
    let Response::Packets { seen: later, .. } = node.ask(&Request::Count { id: "partition".into() }) else { panic!() };
    assert!(later >= seen);
    assert_eq!(node.ask(&Request::Restore { id: "partition".into() }), Response::Done);
    assert_eq!(node.dial("a", "192.0.2.2:8080"), Response::Dialled(DialOutcome::Open));
    assert_eq!(node.ask(&Request::Restore { id: "partition".into() }), Response::NotInEffect);
    assert!(!has_rules(&b));
    assert!(matches!(node.ask(&Request::Count { id: "partition".into() }), Response::Failed(_)));
    assert!(
        matches!(node.ask(&node.partition("missing", "192.0.2.1")), Response::Failed(why) if why.contains("missing"))
    );
}

fn restarted_container_is_stopped_until_released() {
    let node = Node::start(60);
    let mut first = node.pod("a");
    wait_until("the container to run", SOON, || match node.ask(&Request::Look(node.container("a"))) {
        Response::Processes { running: 1, still: 0 } => Ok(()),
        other => Err(format!("{other:?}")),
    });
    assert_eq!(node.ask(&Request::Crash(node.container("a"))), Response::Done);
    assert_eq!(first.process.exit_code(), None, "it was not killed");
    let second = node.pod("a");
    // Its child processes are stopped too.
    wait_until("the restarted container to be stopped", SOON, || is_stopped(&node, "a"));
    let released = node.ask(&Request::Release(node.container("a")));
    assert!(matches!(released, Response::Released { ran_ms: ..10_000 }), "{released:?}");
    assert_eq!(node.ask(&Request::Release(node.container("a"))), Response::NotInEffect);
    await_state(second.pid, 'S');
    let response = node.ask(&Request::Crash(node.container("b")));
    assert!(matches!(response, Response::Failed(why) if why.contains("container main")));
}

/// Partitions one pod and crashes another. Returns the partitioned pod, and the replacement of the crashed pod, which
/// the agent keeps stopped.
fn disturbed(node: &Node) -> (Pod, Pod) {
    let a = node.pod("a");
    let mut first = node.pod("b");
    assert_eq!(node.ask(&node.partition("a", "192.0.2.1")), Response::Done);
    assert_eq!(node.ask(&Request::Crash(node.container("b"))), Response::Done);
    first.process.exit_code();
    let second = node.pod("b");
    wait_until("the second to be stopped", SOON, || {
        assert_eq!(node.ask(&Request::Renew), Response::Done);
        is_stopped(node, "b")
    });
    assert!(has_rules(&a), "healed too early");
    (a, second)
}

/// Asserts that both faults are healed. Healing them again must return `NotInEffect`, so that the caller does not
/// assume that the faults lasted until then.
fn assert_nothing_is_in_effect(node: &Node, a: &Pod, second: &Pod) {
    await_state(second.pid, 'S');
    await_no_rules(a);
    assert_eq!(node.ask(&Request::Release(node.container("b"))), Response::NotInEffect);
    assert_eq!(node.ask(&Request::Restore { id: "partition".into() }), Response::NotInEffect);
}

fn lease_expiry_heals_all_faults() {
    let node = Node::start(5);
    let (a, second) = disturbed(&node);
    assert_nothing_is_in_effect(&node, &a, &second);
}

fn next_agent_heals_the_faults_of_a_killed_one() {
    let mut node = Node::start(60);
    let (a, second) = disturbed(&node);
    node.agent.take().unwrap().kill();
    assert!(has_rules(&a) && matches!(state(second.pid), Some('T' | 'D')), "no fault was left to heal");
    node.start_agent();
    assert_nothing_is_in_effect(&node, &a, &second);
}

fn sigterm_heals_all_faults_before_exit() {
    let mut node = Node::start(60);
    let (a, second) = disturbed(&node);
    assert_eq!(node.agent.take().unwrap().terminate(), Some(0));
    assert!(!has_rules(&a) && !Path::new(&node.path("s")).exists());
    await_state(second.pid, 'S');
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        traffic_is_partitioned_counted_and_restored,
        restarted_container_is_stopped_until_released,
        lease_expiry_heals_all_faults,
        next_agent_heals_the_faults_of_a_killed_one,
        sigterm_heals_all_faults_before_exit,
    ]
}
