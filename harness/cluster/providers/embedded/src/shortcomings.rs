//! Decides whether a container fails to start because embedded nodes lack something that real nodes have. This module
//! does no I/O.

use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::list;
use serde_json::Value;
use std::path::Path;

findings! {
    FewOpenFiles { limit: u64 } = "few-open-files"
        => format!("pods may open only {limit} files, which is the hard limit that Gauntlet was started with");
}

/// systemd's default hard limit on open files. Containers on real nodes have at least this limit.
const USUAL_OPEN_FILES: u64 = 524_288;

/// If the limit on open files is lower than this, common servers change their behaviour. For example, Redis needs
/// 10,032 open files for its default settings.
const FEW_OPEN_FILES: u64 = 16_384;

/// The directories in which a real node keeps the files of its kernel and its system programs.
const SYSTEM_PATHS: [&str; 13] = [
    "/boot",
    "/dev",
    "/etc",
    "/lib",
    "/proc",
    "/run",
    "/sys",
    "/usr",
    "/var/lib/containerd",
    "/var/lib/docker",
    "/var/lib/kubelet",
    "/var/log",
    "/var/run",
];

/// Phrases, in lower case, with which programs report a forbidden operation.
const DENIAL_PHRASES: [&str; 4] = ["not permitted", "permission denied", "read-only file system", "are you root"];
/// Phrases, in lower case, with which programs report a missing or unusable file.
const MISSING_FILE_PHRASES: [&str; 10] =
    ["no such", "not found", "not exist", "a directory", "missing", "cannot", "can't", "could not", "failed", "unable"];

const REAL_NODES_HINT: &str = "use real nodes: --cluster kind, or an existing cluster with --cluster kubeconfig";

/// The limits and the access that containers have on the nodes of a cluster.
#[derive(Clone, Copy)]
pub struct Nodes {
    pub open_files: u64,
    pub has_host_access: bool,
}

impl Nodes {
    pub fn remark(self) -> Option<Finding> {
        (self.open_files < FEW_OPEN_FILES).then(|| FewOpenFiles { limit: self.open_files }.into())
    }

    /// See [`gauntlet_cluster::Cluster::shortcoming`].
    pub fn shortcoming(self, spec: &Value, container: &Value, lines: &[String]) -> Option<Error> {
        let mut lines = lines.iter().map(|line| line.to_lowercase());
        lines.find_map(|line| {
            self.machine_limit_error(spec, &line).or_else(|| self.isolation_error(spec, container, &line))
        })
    }

    /// Returns an error if the log line shows that the container hit a limit of this machine, such as a full disk.
    /// `line` must be in lower case.
    fn machine_limit_error(self, spec: &Value, line: &str) -> Option<Error> {
        let names_limit = contains_any(line, &["open files", "file descriptors", "nofile", "ulimit"]);
        let is_limit_too_low = contains_any(line, &["too many", "too low", "at least", "not permitted"]);
        if self.open_files < USUAL_OPEN_FILES && names_limit && is_limit_too_low {
            let error = Error::harness(format!("this machine lets it open only {} files", self.open_files));
            return Some(error.hint("raise the hard limit: `ulimit -Hn`, LimitNOFILE of systemd, --ulimit of Docker"));
        }
        // A memory-backed `emptyDir` has its own size limit, so it can fill up while this machine's disk has space.
        let has_memory_volume = list(spec, "volumes").any(|volume| volume["emptyDir"]["medium"] == "Memory");
        if line.contains("no space left on device")
            && !has_memory_volume
            && !contains_any(line, &["shm", "shared memory"])
        {
            let error = Error::harness("the disk of this machine has no room for its files");
            return Some(error.hint("free some space, or name a directory on another disk in GAUNTLET_STATE_DIR"));
        }
        if line.contains("hostpath type check failed") {
            let error = Error::harness("it mounts a path that these nodes lack, and that yours may have");
            return Some(error.hint("check the path, or run it on your nodes: --cluster kubeconfig"));
        }
        line.contains("requestwatchprogress is disabled").then(|| {
            Error::harness("the etcd of this cluster is too old for watches with sendInitialEvents")
                .hint("put etcd 3.5.13 or later into a directory, and name that in GAUNTLET_PROGRAMS")
        })
    }

    /// Returns an error if the log line shows that the container needs a file or a privilege that embedded nodes do not
    /// provide. `line` must be in lower case.
    fn isolation_error(self, spec: &Value, container: &Value, line: &str) -> Option<Error> {
        let is_refused = contains_any(line, &DENIAL_PHRASES);
        if self.has_host_access || !(is_refused || contains_any(line, &MISSING_FILE_PHRASES)) {
            return None;
        }
        let devices = (container["securityContext"]["privileged"] == true).then_some(("/dev", "/dev/"));
        let mut mounts = system_mounts(spec, container).chain(devices);
        if let Some((path, _)) = mounts.find(|(_, target)| line.contains(&target.to_lowercase())) {
            let message = format!("it uses the node's {path}, where embedded nodes lack the files of real ones");
            return Some(Error::harness(message).hint(REAL_NODES_HINT));
        }
        (is_refused && (administers_node(container) || line.contains("mknod")))
            .then(|| Error::harness("embedded nodes give it no privileges beyond its container").hint(REAL_NODES_HINT))
    }
}

fn contains_any(line: &str, phrases: &[&str]) -> bool {
    phrases.iter().any(|phrase| line.contains(phrase))
}

/// The container's `hostPath` mounts of system directories, as pairs of the path on the node and the path in the
/// container.
fn system_mounts<'a>(spec: &'a Value, container: &'a Value) -> impl Iterator<Item = (&'a str, &'a str)> {
    list(container, "volumeMounts").filter_map(|mount| {
        let volume = list(spec, "volumes").find(|volume| volume["name"] == mount["name"])?;
        let path = volume["hostPath"]["path"].as_str()?;
        let is_of_system = path == "/" || SYSTEM_PATHS.iter().any(|system| Path::new(path).starts_with(system));
        is_of_system.then_some((path, mount["mountPath"].as_str()?.trim_end_matches('/')))
    })
}

fn administers_node(container: &Value) -> bool {
    let context = &container["securityContext"];
    let mut added = list(&context["capabilities"], "add").filter_map(Value::as_str);
    context["privileged"] == true || added.any(|name| name.contains("SYS_") || ["ALL", "BPF"].contains(&name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_failure_is_tolerated_only_if_it_names_what_the_nodes_lack() {
        let volume = |name: &str| json!({"name": name, "hostPath": {"path": format!("/{name}")}});
        let spec = json!({"volumes": [volume("proc"), volume("data")]});
        let mounting = |name: &str| json!({"volumeMounts": [{"name": name, "mountPath": "/host"}]});
        let privileged = json!({"securityContext": {"privileged": true}});
        for (open_files, container, line, expected) in [
            (1024, json!({}), "accept: Too many open files", "only 1024 files"),
            (1 << 20, json!({}), "accept: Too many open files", ""),
            (1024, json!({}), "Increased maximum number of open files to 10032", ""),
            (1024, json!({}), "fallocate: No space left on device", "the disk of this machine"),
            (1024, json!({}), "could not resize shared memory segment: No space left on device", ""),
            (1024, json!({}), "the required storage feature RequestWatchProgress is disabled", "etcd"),
            (1024, json!({}), "mknod: /dev/net/tun: Operation not permitted", "no privileges"),
            (1024, json!({}), "/dev/kmsg: No such file or directory", ""),
            (1024, privileged.clone(), "/dev/kmsg: No such file or directory", "the node's /dev"),
            (1024, json!({}), "hostPath type check failed: /run/a.sock is not a socket file", "mounts a path"),
            (1024, mounting("proc"), "open /host/stat: no such file", "the node's /proc"),
            (1024, mounting("proc"), "reading /host/stat", ""),
            (1024, mounting("data"), "open /host/db: permission denied", ""),
            (1024, privileged.clone(), "mount: Operation not permitted", "no privileges"),
            (1024, privileged, "bad setting", ""),
            (1024, json!({}), "mount: Operation not permitted", ""),
        ] {
            let found = Nodes { open_files, has_host_access: false }.shortcoming(&spec, &container, &[line.into()]);
            assert_eq!(found.is_none(), expected.is_empty(), "{line}: {found:?}");
            assert!(found.is_none_or(|error| error.message.contains(expected)), "{line}");
        }
    }
}
