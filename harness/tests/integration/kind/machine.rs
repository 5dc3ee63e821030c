//! A test machine with fake docker, kind and kubectl programs.

use crate::support::{Ended, Place, finish};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use test_servers::stdout_of;

/// How long a test waits for something to happen, such as a call of a fake program.
pub const SHOWS_WITHIN: Duration = Duration::from_secs(300);

pub struct Machine {
    pub place: Place,
    kubeconfig: String,
}

impl Machine {
    pub fn new(kubeconfig: &str) -> Self {
        live_test::require_program("nft");
        let place = Place::with_files(&[("small/system.yaml", SYSTEM), ("small/deploy.yaml", MANIFEST)]);
        for directory in ["fake/bin", "fake/clusters", "fake/images", "fake/volumes"] {
            std::fs::create_dir_all(place.path(directory)).unwrap();
        }
        let fake = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/integration/kind/fake-program");
        for name in ["docker", "kind", "kubectl", "strip"] {
            std::os::unix::fs::symlink(&fake, place.path("fake/bin").join(name)).unwrap();
        }
        Self { place, kubeconfig: kubeconfig.to_owned() }
    }

    /// Adds an image to the fake Docker engine.
    pub fn has_image(&self, name: &str) {
        let file = name.replace(['/', ':'], "_");
        std::fs::write(self.place.path("fake/images").join(file), "").unwrap();
    }

    /// Adds a cluster's nodes to the fake Docker engine.
    pub fn has_cluster(&self, name: &str) {
        std::fs::write(self.place.path("fake/clusters").join(name), "").unwrap();
    }

    pub fn lists_cluster(&self, name: &str) -> bool {
        self.place.path("fake/clusters").join(name).exists()
    }

    pub fn command(&self, arguments: &[&str], variables: &[(&str, &str)]) -> Command {
        let mut command = self.place.command(arguments);
        command
            .env("PATH", format!("{}:/usr/bin:/bin", self.place.path("fake/bin").display()))
            .env("FAKE", self.place.path("fake"))
            .env("FAKE_KUBECONFIG", &self.kubeconfig)
            .envs(variables.iter().copied())
            .stdin(Stdio::null());
        command
    }

    pub fn run_command(&self, more: &[&str], variables: &[(&str, &str)]) -> Command {
        let arguments = ["run", "./small", "--cluster", "kind", "--only", "redis.failover"];
        self.command(&[&arguments[..], more].concat(), variables)
    }

    pub fn run(&self, more: &[&str], variables: &[(&str, &str)]) -> Ended {
        finish(&mut self.run_command(more, variables))
    }

    /// Starts a run with its output discarded.
    pub fn start(&self, more: &[&str], variables: &[(&str, &str)]) -> Child {
        let mut command = self.run_command(more, variables);
        command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("the program starts")
    }

    pub fn clean(&self) -> Ended {
        self.clean_with(&[])
    }

    pub fn clean_with(&self, variables: &[(&str, &str)]) -> Ended {
        finish(&mut self.command(&["clean"], variables))
    }

    /// Runs a fake docker command, as a run would.
    pub fn docker(&self, arguments: &str) {
        let mut docker = Command::new(self.place.path("fake/bin/docker"));
        stdout_of(docker.args(arguments.split(' ')).env("FAKE", self.place.path("fake")));
    }

    /// The state of a node, and its networks.
    pub fn node(&self, name: &str) -> String {
        let state = std::fs::read_to_string(self.place.path("fake/nodes").join(name)).expect("it has changed before");
        state.trim().to_owned()
    }

    pub fn gauntlet(&self, arguments: &[&str]) -> Ended {
        finish(&mut self.command(arguments, &[]))
    }

    /// The configuration of the last `kind create`.
    pub fn last_config(&self) -> serde_json::Value {
        let config = std::fs::read_to_string(self.place.path("fake/config")).expect("kind was given a configuration");
        serde_json::from_str(&config).expect("it is JSON")
    }

    pub fn calls(&self) -> Vec<String> {
        let text = std::fs::read_to_string(self.place.path("fake/calls")).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    /// Whether a fake program was called with a command line that starts with `beginning`.
    pub fn was_called(&self, beginning: &str) -> bool {
        self.calls().iter().any(|call| call.starts_with(beginning))
    }

    /// The ids of the clusters that were created, in that order.
    pub fn created(&self) -> Vec<String> {
        let calls = self.calls().into_iter();
        let ids = calls.filter_map(|call| call.strip_prefix("kind create cluster --name gauntlet-").map(str::to_owned));
        ids.filter_map(|rest| rest.split(' ').next().map(str::to_owned)).collect()
    }

    pub fn await_call(&self, beginning: &str) {
        self.wait_until(&format!("a call of `{beginning}`"), || self.was_called(beginning));
    }

    pub fn wait_until(&self, what: &str, holds: impl Fn() -> bool) {
        let until = Instant::now() + SHOWS_WITHIN;
        while !holds() {
            assert!(Instant::now() < until, "waited for {what}; calls:\n{}", self.calls().join("\n"));
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Waits until `kind create` hangs in a child process. Returns that process's `/proc` directory, which exists until
    /// it exits.
    pub fn await_creating(&self) -> PathBuf {
        let file = self.place.path("fake/creating");
        let process = || std::fs::read_to_string(&file).unwrap_or_default().trim().to_owned();
        self.wait_until("kind to create", || !process().is_empty());
        Path::new("/proc").join(process())
    }

    /// Remaining clusters, images, volumes and cluster records.
    pub fn left(&self) -> Vec<PathBuf> {
        let directories =
            ["fake/clusters", "fake/images", "fake/volumes", "state/kind"].map(|directory| self.place.path(directory));
        directories
            .iter()
            .filter_map(|directory| std::fs::read_dir(directory).ok())
            .flatten()
            .map(|e| e.unwrap().path())
            .collect()
    }

    /// Asserts that kind was asked to delete the cluster, and that nothing is left.
    #[track_caller]
    pub fn assert_deleted(&self) {
        assert!(self.was_called("kind delete cluster --name gauntlet-"), "{:?}", self.calls());
        self.assert_nothing_is_left();
    }

    pub fn assert_nothing_is_left(&self) {
        assert_eq!(self.left(), Vec::<PathBuf>::new(), "calls:\n{}", self.calls().join("\n"));
    }
}

/// A kubeconfig path that does not exist.
pub const NOWHERE: &str = "/nonexistent/kubeconfig";

/// The contract of a system that starts quickly. It declares a Redis cluster, so that `redis.failover` runs on any
/// Kubernetes cluster that can crash containers.
const SYSTEM: &str = "
name: small
title: A small system
document: none
overlays: {only: {path: deploy.yaml, default: true}}
promises: [{id: p, says: it is there, reference: nowhere}]
prerequisites: {namespaces: [small]}
workloads:
  - name: redis
    kind: Deployment
    namespace: small
    labels: {app: redis}
    replicas: 6
    ports: [{name: redis, port: 6379}]
    promise: p
stores:
  - name: redis
    kind: {redis-cluster: {primaries: 3, replicasPerPrimary: 1, nodeTimeoutMs: 5000, appendOnly: false}}
    workload: redis
    port: 6379
    endpoints: [redis.small.svc:6379]
    cli: [redis-cli]
    promise: p
steadyState: {within: 5m}
objectives:
  failover:
    - store: redis
      budget: {nodeTimeoutFactor: 2, plus: 2s, atMost: 15s}
      plainLossPercent: 1
      replicatedLoss: 0
      rejoinWithin: 60s
      promise: p
";

const MANIFEST: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {name: redis, namespace: small}
spec:
  replicas: 6
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      containers: [{name: redis, image: 'redis:7.2', ports: [{name: redis, containerPort: 6379}]}]
";
