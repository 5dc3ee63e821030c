//! Limits of local storage: `emptyDir.sizeLimit` and `ephemeral-storage`. A pod that exceeds one is evicted.
//!
//! Rules and texts are those of k8s.io/kubernetes/pkg/kubelet/eviction (`localStorageEviction`).

use std::collections::HashMap;
use std::io;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::object::{self, Object};
use embedded_apimachinery::pod_resources;
use embedded_apimachinery::quantity::Quantity;
use serde_json::Value;
use tokio::sync::mpsc;
use tokio_util::task::AbortOnDropHandle;

use super::context::Node;
use super::message::Message;

/// `status.reason` of an evicted pod, and the reason of the event about it.
pub const EVICTED: &str = "Evicted";

/// The grace period of an evicted pod, in seconds.
pub const GRACE: i64 = 1;

/// The interval at which a pod's disk usage is measured, as in a kubelet.
const INTERVAL: Duration = Duration::from_secs(10);

const RESOURCE: &str = "ephemeral-storage";

/// A pod's usage of its node's disk, in bytes.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// The usage of each `emptyDir` that is not in memory.
    volumes: HashMap<String, u64>,
    /// The usage of each container: its logs and what it wrote outside of volumes.
    containers: HashMap<String, u64>,
}

/// Starts a task that evicts the pod once it exceeds a storage limit. Returns `None` for a pod without such limits.
pub fn watch(node: &Arc<Node>, pod: &Object, outbox: &mpsc::UnboundedSender<Message>) -> Option<AbortOnDropHandle<()>> {
    if !is_limited(pod) {
        return None;
    }
    let node = node.clone();
    let pod = pod.clone();
    let outbox = outbox.clone();
    Some(AbortOnDropHandle::new(tokio::spawn(async move {
        let enforce_limits = async {
            loop {
                tokio::time::sleep(INTERVAL).await;
                match measure(&node, &pod).await.map(|usage| exceeded(&pod, &usage)) {
                    Ok(None) => {}
                    Ok(Some(message)) => return drop(outbox.send(Message::Evict(message))),
                    Err(error) => tracing::warn!("measuring the storage of pod {}: {error}", object::name(&pod)),
                }
            }
        };
        node.power.drive(enforce_limits).await;
    })))
}

fn is_limited(pod: &Value) -> bool {
    let volumes = object::list_at(pod, "/spec/volumes").iter().any(|volume| size_limit(volume).is_some());
    volumes || pod_resources::limit(pod, RESOURCE).is_some()
}

fn size_limit(volume: &Value) -> Option<Quantity> {
    Quantity::parse(object::str_at(volume, "/emptyDir/sizeLimit")).filter(|limit| limit.milli() > 0)
}

/// The eviction message for the first limit that the pod exceeds.
fn exceeded(pod: &Value, usage: &Usage) -> Option<String> {
    let exceeds = |used: u64, limit: &Quantity| i128::from(used) > limit.value();
    for volume in object::list_at(pod, "/spec/volumes") {
        let name = object::str_at(volume, "/name");
        let used = usage.volumes.get(name).copied().unwrap_or(0);
        if let Some(limit) = size_limit(volume).filter(|limit| exceeds(used, limit)) {
            return Some(format!("Usage of EmptyDir volume \"{name}\" exceeds the limit \"{limit}\". "));
        }
    }
    let total = usage.volumes.values().chain(usage.containers.values()).sum();
    if let Some(limit) = pod_resources::limit(pod, RESOURCE).filter(|limit| exceeds(total, limit)) {
        return Some(format!("Pod ephemeral local storage usage exceeds the total limit of containers {limit}. "));
    }
    object::list_at(pod, "/spec/containers").iter().find_map(|container| {
        let name = object::str_at(container, "/name");
        let limit = Quantity::parse(object::str_at(container, "/resources/limits/ephemeral-storage"))?;
        let used = usage.containers.get(name).copied().unwrap_or(0);
        let text = format!("Container {name} exceeded its local ephemeral storage limit \"{limit}\". ");
        (limit.milli() > 0 && exceeds(used, &limit)).then_some(text)
    })
}

/// Measures the pod's disk usage. The pod controls the content of these directories, so this uses `du`, which follows
/// no symlinks and handles trees of any depth.
async fn measure(node: &Node, pod: &Value) -> io::Result<Usage> {
    let uid = object::uid(pod);
    let directory = node.directory_of(uid);
    let on_disk =
        |volume: &&Value| volume.get("emptyDir").is_some_and(|empty| object::str_at(empty, "/medium") != "Memory");
    let names = object::list_at(pod, "/spec/volumes").iter().filter(on_disk).map(|v| object::str_at(v, "/name"));
    let mut volumes: HashMap<PathBuf, &str> = names.map(|name| (directory.join("volumes").join(name), name)).collect();
    let mut containers = HashMap::new();
    for container in ["/spec/initContainers", "/spec/containers"].iter().flat_map(|list| object::list_at(pod, list)) {
        let name = object::str_at(container, "/name");
        containers.insert(directory.join("logs").join(name), name);
        let id_prefix = format!("{uid}-{name}-");
        let is_run =
            |id: &String| id.strip_prefix(&id_prefix).is_some_and(|run| run.bytes().all(|b| b.is_ascii_digit()));
        let runtime = &node.machine.runtime;
        let files = runtime.ids().into_iter().filter(is_run).filter_map(|id| runtime.files(&id));
        containers.extend(files.map(|path| (path, name)));
    }
    let paths: Vec<&PathBuf> = volumes.keys().chain(containers.keys()).filter(|path| path.exists()).collect();
    if paths.is_empty() {
        return Ok(Usage::default());
    }
    let mut du = tokio::process::Command::new("du");
    du.args(["--summarize", "--one-file-system", "--block-size=1", "--"]).args(paths);
    // `du` warns about files that vanish meanwhile; they count as zero.
    let output = du.stdin(Stdio::null()).stderr(Stdio::null()).kill_on_drop(true).output().await?;
    let mut usage = Usage::default();
    for (bytes, path) in String::from_utf8_lossy(&output.stdout).lines().filter_map(|line| line.split_once('\t')) {
        let path = PathBuf::from(path);
        let bytes = bytes.parse::<u64>().unwrap_or(0);
        if let Some(name) = volumes.remove(&path) {
            usage.volumes.insert(name.to_owned(), bytes);
        } else if let Some(name) = containers.get(&path) {
            *usage.containers.entry((*name).to_owned()).or_default() += bytes;
        }
    }
    Ok(usage)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_pod_is_evicted_for_the_first_limit_that_it_exceeds() {
        let container = |name: &str, limit: &str| json!({"name": name, "resources": {"limits": {RESOURCE: limit}}});
        let pod = json!({"spec": {
            "containers": [container("a", "1Ki"), container("b", "4Ki")],
            "volumes": [{"name": "free", "emptyDir": {}}, {"name": "small", "emptyDir": {"sizeLimit": "2Ki"}}],
        }});
        let used = |list: &[(&str, u64)]| list.iter().map(|(name, bytes)| ((*name).to_owned(), *bytes)).collect();
        for (volumes, containers, expected) in [
            ([("free", 2049), ("small", 2048)], [("a", 1023), ("b", 0)], None),
            (
                [("free", 0), ("small", 2049)],
                [("a", 0), ("b", 0)],
                Some("Usage of EmptyDir volume \"small\" exceeds the limit \"2Ki\". "),
            ),
            (
                [("free", 5000), ("small", 0)],
                [("a", 0), ("b", 121)],
                Some("Pod ephemeral local storage usage exceeds the total limit of containers 5Ki. "),
            ),
            (
                [("free", 0), ("small", 0)],
                [("a", 1025), ("b", 0)],
                Some("Container a exceeded its local ephemeral storage limit \"1Ki\". "),
            ),
        ] {
            let usage = Usage { volumes: used(&volumes), containers: used(&containers) };
            assert_eq!(exceeded(&pod, &usage).as_deref(), expected, "{usage:?}");
        }
    }

    #[test]
    fn pods_without_limits_are_not_measured() {
        let volume = |spec: Value| json!({"spec": {"volumes": [{"name": "v", "emptyDir": spec}]}});
        assert!(!is_limited(&volume(json!({}))));
        assert!(!is_limited(&volume(json!({"sizeLimit": "0"}))));
        assert!(is_limited(&volume(json!({"sizeLimit": "1Mi"}))));
    }
}
