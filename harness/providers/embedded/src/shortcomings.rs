//! What embedded nodes lack and real ones have, and whether a container that does not start has met that. Pure.

use gauntlet_core::manifests::list;
use gauntlet_core::{Error, Finding, findings};
use serde_json::Value;
use std::path::Path;

findings! {
    FewOpenFiles { limit: u64 } = "few-open-files"
        => format!("pods may open only {limit} files, which is the hard limit that Gauntlet was started with");
}

/// systemd's default hard limit of open files, which containers of real nodes have at least.
const USUAL_OPEN_FILES: u64 = 524_288;

/// Below this limit of open files, ordinary servers change their behaviour: Redis wants 10,032.
const FEW_OPEN_FILES: u64 = 16_384;

/// Where real nodes have files of their kernel and their programs.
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

const REAL_NODES: &str = "use real nodes: --cluster kind, or an existing cluster with --cluster kubeconfig";

/// What the nodes of a cluster give to containers.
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
        let text = lines.join("\n").to_lowercase();
        let says = |any: &[&str]| any.iter().any(|words| text.contains(words));
        let lacks_descriptors = says(&["open files", "file descriptors", "emfile", "nofile", "ulimit"]);
        if self.open_files < USUAL_OPEN_FILES && lacks_descriptors {
            let error = Error::harness(format!("this machine lets it open only {} files", self.open_files));
            return Some(error.hint("raise the hard limit: `ulimit -Hn`, LimitNOFILE of systemd, --ulimit of Docker"));
        }
        if says(&["hostpath type check failed"]) {
            return Some(Error::harness("it mounts a path that embedded nodes lack").hint(REAL_NODES));
        }
        if self.has_host_access {
            return None;
        }
        let mut mounts = system_mounts(spec, container);
        if let Some((path, _)) = mounts.find(|(_, target)| says(&[&target.to_lowercase()])) {
            let message = format!("it uses the node's {path}, where embedded nodes lack the files of real ones");
            return Some(Error::harness(message).hint(REAL_NODES));
        }
        let is_refused = says(&["not permitted", "permission denied", "read-only file system", "are you root"]);
        (is_refused && administers_node(container))
            .then(|| Error::harness("embedded nodes give it no privileges beyond its container").hint(REAL_NODES))
    }
}

/// The paths of the node's system that a container mounts, each with its path in the container.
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
    fn a_failure_is_excused_only_if_it_names_what_the_nodes_lack() {
        let volume = |name: &str| json!({"name": name, "hostPath": {"path": format!("/{name}")}});
        let spec = json!({"volumes": [volume("proc"), volume("data")]});
        let mounting = |name: &str| json!({"volumeMounts": [{"name": name, "mountPath": "/host"}]});
        let privileged = json!({"securityContext": {"privileged": true}});
        for (open_files, container, line, expected) in [
            (1024, json!({}), "accept: Too many open files", "only 1024 files"),
            (1 << 20, json!({}), "accept: Too many open files", ""),
            (1024, json!({}), "bad setting", ""),
            (1024, json!({}), "hostPath type check failed: /run/a.sock is not a socket file", "mounts a path"),
            (1024, mounting("proc"), "open /host/stat: no such file", "the node's /proc"),
            (1024, mounting("proc"), "bad setting", ""),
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
