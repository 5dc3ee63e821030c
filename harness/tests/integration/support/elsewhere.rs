//! Simulates a user's existing cluster: starts an embedded cluster that tests reach only through its kubeconfig.

use super::{Ended, Place, finish, machine, releases};
use serde_json::{Value, json};
use std::io::Write;
use std::path::PathBuf;
use std::process::Command;
use test_servers::stdout_of;

pub const CLUSTER: &str = "elsewhere";

/// A cluster that is deleted on drop.
pub struct Elsewhere {
    pub place: Place,
    pub kubeconfig: String,
    pub kubectl: PathBuf,
}

impl Elsewhere {
    /// Needs root.
    pub fn start() -> Self {
        live_test::require_root();
        let kubectl = releases::kubectl();
        tokio::runtime::Runtime::new().expect("a runtime").block_on(machine::require_stores());
        let place = Place::new();
        place.gauntlet(&["cluster", "up", CLUSTER]).assert_code(0);
        let kubeconfig = place.path("state/clusters").join(CLUSTER).join("kubeconfig").display().to_string();
        Self { place, kubeconfig, kubectl }
    }

    /// A `gauntlet` command that targets this cluster.
    pub fn gauntlet(&self, command: &str, more: &[&str]) -> Command {
        self.gauntlet_by(&self.kubeconfig, command, more)
    }

    fn gauntlet_by(&self, kubeconfig: &str, command: &str, more: &[&str]) -> Command {
        let which = ["--cluster", "kubeconfig", "--context", CLUSTER, "--kubeconfig", kubeconfig];
        let image: &[&str] =
            if command == "run" { &["--agent-image", "registry.example/gauntlet-agent:1"] } else { &[] };
        let arguments: Vec<&str> = [&[command][..], &which, image, more].concat();
        let mut command = self.place.command(&arguments);
        command.stdin(std::process::Stdio::null());
        command
    }

    pub fn run(&self, command: &str, more: &[&str]) -> Ended {
        finish(&mut self.gauntlet(command, more))
    }

    pub fn kubectl(&self, arguments: &[&str]) -> String {
        self.kubectl_reading("", arguments)
    }

    /// Runs `kubectl` with `input` piped to its stdin.
    pub fn kubectl_reading(&self, input: &str, arguments: &[&str]) -> String {
        let (reader, mut writer) = std::io::pipe().expect("a pipe");
        writer.write_all(input.as_bytes()).expect("a pipe has room for a few lines");
        drop(writer);
        let mut command = Command::new(&self.kubectl);
        command.arg("--kubeconfig").arg(&self.kubeconfig).args(arguments).stdin(reader);
        stdout_of(&mut command)
    }

    /// Creates a user of this cluster who may only query their own permissions.
    pub fn restricted_user(&self, name: &str) -> RestrictedUser<'_> {
        let token = {
            self.kubectl(&["--namespace", "default", "create", "serviceaccount", name]);
            self.kubectl(&["--namespace", "default", "create", "token", name])
        };
        let kubeconfig = self.place.path(name).display().to_string();
        std::fs::copy(&self.kubeconfig, &kubeconfig).unwrap();
        let theirs = ["--kubeconfig", &kubeconfig, "config"];
        self.kubectl(&[&theirs[..], &["set-credentials", name, "--token", token.trim()]].concat());
        self.kubectl(&[&theirs[..], &["set-context", CLUSTER, "--user", name]].concat());
        RestrictedUser { cluster: self, name: name.to_owned(), kubeconfig }
    }

    /// Adds a Node object whose status is Ready.
    pub fn join(&self, name: &str) {
        let ready = r#"{"type": "Ready", "status": "True", "reason": "KubeletReady"}"#;
        let node = format!(
            r#"{{"apiVersion": "v1", "kind": "Node", "metadata": {{"name": "{name}"}}, "status": {{"conditions": [{ready}]}}}}"#
        );
        let file = self.place.path(name);
        std::fs::write(&file, node).unwrap();
        let file = file.display().to_string();
        self.kubectl(&["create", "--filename", &file]);
        self.kubectl(&["replace", "--raw", &format!("/api/v1/nodes/{name}/status"), "--filename", &file]);
    }

    /// Names of all objects of a kind.
    pub fn names(&self, kind: &str) -> Vec<String> {
        self.kubectl(&["get", kind, "-A", "-o", "name"]).lines().map(str::to_owned).collect()
    }
}

/// A cluster user with only the permissions that roles grant.
pub struct RestrictedUser<'a> {
    cluster: &'a Elsewhere,
    name: String,
    kubeconfig: String,
}

impl RestrictedUser<'_> {
    /// A `gauntlet` command that targets the cluster as this user.
    pub fn gauntlet(&self, command: &str, more: &[&str]) -> Command {
        self.cluster.gauntlet_by(&self.kubeconfig, command, more)
    }

    /// Grants permissions in every namespace, each written as `VERB, VERB RESOURCE (GROUP)`.
    pub fn allow<'a>(&self, things: impl IntoIterator<Item = &'a str>) {
        let rules: Vec<Value> = things.into_iter().map(rule).collect();
        let role = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
            "metadata": {"name": self.name}, "rules": rules});
        let file = self.cluster.place.path("role.json");
        std::fs::write(&file, role.to_string()).unwrap();
        self.cluster.kubectl(&["create", "--filename", &file.display().to_string()]);
        let account = format!("default:{}", self.name);
        let binding = ["create", "clusterrolebinding", &self.name, "--clusterrole", &self.name, "--serviceaccount"];
        self.cluster.kubectl(&[&binding[..], &[&account]].concat());
    }
}

fn rule(thing: &str) -> Value {
    let (thing, group) = thing.strip_suffix(')').and_then(|thing| thing.split_once(" (")).unwrap_or((thing, ""));
    let (verbs, resource) = thing.rsplit_once(' ').expect("verbs, then a resource");
    json!({"apiGroups": [group], "resources": [resource], "verbs": verbs.split(", ").collect::<Vec<&str>>()})
}

impl Drop for Elsewhere {
    fn drop(&mut self) {
        self.place.gauntlet(&["cluster", "down", CLUSTER]);
    }
}
