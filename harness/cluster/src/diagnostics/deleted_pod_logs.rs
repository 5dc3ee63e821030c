//! Saves the logs of pods that are about to be deleted, since they are no longer available when diagnostics are
//! collected.

use super::logs;
use super::sink::{Keep, truncate};
use crate::access::Access;
use crate::exec::{self, ContainerRef};
use gauntlet_recording::Redactor;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use kube::ResourceExt;
use std::path::Path;

/// Writes the last `max_bytes` bytes of the log of each of the pod's containers, and returns the bytes written. If a
/// log cannot be read and has not been saved before, the error is written instead. A saved log is never replaced by a
/// shorter one, because the log of a terminating pod may already be empty, or belong to its replacement.
pub async fn keep_logs(access: &Access, pod: &Pod, directory: &Path, redactor: &Redactor, max_bytes: usize) -> usize {
    let namespace = pod.namespace().unwrap_or_default();
    let name = pod.name_any();
    let mut bytes_written = 0;
    for ContainerStatus { name: container, .. } in Vec::from_iter(logs::started(pod)) {
        let place = ContainerRef { namespace: &namespace, pod: &name, container };
        let file = directory.join(file_name(pod, container));
        // Read the whole log of the current instance, not that of the previous one.
        let text = match exec::logs(access, place, false, None).await {
            Ok(text) => text,
            Err(_) if file.exists() => continue,
            Err(why) => format!("no log of {place}: {why}\n"),
        };
        let text = redactor.text(&text);
        let kept = truncate(&text, max_bytes, Keep::End);
        if file.metadata().is_ok_and(|saved| saved.len() > kept.len() as u64) {
            continue;
        }

        let written = std::fs::create_dir_all(directory).and_then(|()| std::fs::write(&file, kept));
        match written {
            Ok(()) => bytes_written += kept.len(),
            Err(error) => tracing::warn!(%error, "cannot write {}", file.display()),
        }
    }
    bytes_written
}

/// Removes the logs that [`keep_logs`] saved for a pod that was not deleted after all.
pub fn discard_logs(pod: &Pod, directory: &Path) {
    for container in logs::started(pod) {
        // Most pods have no such file.
        let _ = std::fs::remove_file(directory.join(file_name(pod, &container.name)));
    }
}

/// The name of the file for a container's log. It includes part of the pod's uid, since a StatefulSet's pod has the
/// same name as its predecessor.
fn file_name(pod: &Pod, container: &str) -> String {
    let uid = pod.uid().unwrap_or_default();
    let uid_prefix = uid.split('-').next().unwrap_or_default();
    format!("{}.{}.{container}.{uid_prefix}.log", pod.namespace().unwrap_or_default(), pod.name_any())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn pods_with_the_same_name_get_different_log_files() {
        let name = |uid: &str| {
            let pod = json!({"metadata": {"namespace": "shop", "name": "db-0", "uid": uid}});
            file_name(&serde_json::from_value(pod).unwrap(), "db")
        };
        assert_eq!(name("0af1-77"), "shop.db-0.db.0af1.log");
        assert_ne!(name("0af1-77"), name("1af1-77"));
    }
}
