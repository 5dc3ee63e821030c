//! Stops and starts the API servers and schedulers of a kind cluster, by moving the manifests of their static pods. The
//! kubelets keep running, and so do Gauntlet's test clients on the control plane nodes.

use crate::outage::run_script;
use async_trait::async_trait;
use futures::future::try_join_all;
use gauntlet_cluster::provider::beyond_api::ApiLifecycle;
use gauntlet_findings::Error;
use std::path::PathBuf;

/// Variables and functions for every script.
const PRELUDE: &str = r#"set -eu
manifests=/etc/kubernetes/manifests
stopped=/etc/kubernetes/gauntlet-stopped
running() { crictl ps --quiet --label io.kubernetes.pod.namespace=kube-system --name "^$1\$"; }
"#;

/// Stops the static pod `$1` by moving its manifest away and killing its container. The kubelet alone would only send
/// SIGTERM, after which an API server serves open connections for up to a minute. The script repeats the kill, because
/// the kubelet may restart the container before it notices that the manifest is gone.
const STOP: &str = r#"mkdir -p $stopped
[ ! -f $manifests/$1.yaml ] || mv $manifests/$1.yaml $stopped/
for attempt in 1 2 3 4 5 6 7 8 9 10; do
  sleep 0.5
  ids=$(running $1)
  [ -n "$ids" ] || exit 0
  for id in $ids; do crictl stop --timeout 0 "$id" || true; done
done
echo "$1 is started again and again" >&2
exit 1"#;

const START: &str = r#"for manifest in $stopped/*.yaml; do [ ! -f $manifest ] || mv $manifest $manifests/; done"#;

/// The API servers of one cluster.
pub struct ApiServers {
    /// The nodes of the control plane.
    pub nodes: Vec<String>,
    pub docker: PathBuf,
}

impl ApiServers {
    /// Runs a script on all nodes, and returns the output of each.
    async fn run(&self, doing: &str, script: &str, argument: &str) -> Result<Vec<String>, Error> {
        let script = format!("{PRELUDE}{script}");
        let arguments = [argument];
        try_join_all(self.nodes.iter().map(|node| run_script(&self.docker, node, doing, &script, &arguments))).await
    }
}

#[async_trait]
impl ApiLifecycle for ApiServers {
    async fn stop_scheduler(&self) -> Result<(), Error> {
        self.run("stop the scheduler", STOP, "kube-scheduler").await.map(drop)
    }

    async fn stop_api(&self) -> Result<(), Error> {
        self.run("stop the API server", STOP, "kube-apiserver").await.map(drop)
    }

    async fn start_api(&self) -> Result<(), Error> {
        self.run("start the API server", START, "").await.map(drop)
    }

    async fn is_seen_stopped(&self) -> Result<bool, Error> {
        let running = self.run("look for the API server", "running $1", "kube-apiserver").await?;
        Ok(!running.is_empty() && running.iter().all(|ids| ids.trim().is_empty()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;
    use std::process::Command;

    /// Runs a script on a node in `directory`. The fake kubelet restarts the container while the file `restarts` has
    /// lines.
    fn succeeds(directory: &Path, script: &str) -> bool {
        let node = r#"manifests=manifests stopped=stopped
sleep() { [ ! -s restarts ] || { sed -i 1d restarts; echo id > container; }; }
crictl() { case $1 in ps) cat container ;; stop) : > container ;; esac; }
"#;
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("{PRELUDE}{node}{script}"), "sh", "api"]).current_dir(directory);
        shell.output().unwrap().status.success()
    }

    #[test]
    fn a_static_pod_is_stopped_until_its_kubelet_gives_up_and_both_scripts_can_be_repeated() {
        for (restarts, is_stopped) in [(0, true), (2, true), (10, false)] {
            let node = tempfile::tempdir().unwrap();
            let directory = node.path();
            let manifest = node.path().join("manifests/api.yaml");
            std::fs::create_dir(directory.join("manifests")).unwrap();
            std::fs::write(&manifest, "").unwrap();
            std::fs::write(directory.join("container"), "id").unwrap();
            std::fs::write(directory.join("restarts"), "\n".repeat(restarts)).unwrap();

            assert!(succeeds(directory, START), "nothing was stopped yet");
            assert_eq!(succeeds(directory, STOP), is_stopped, "{restarts}");
            assert!(succeeds(directory, STOP) && !manifest.exists());
            assert_eq!(std::fs::read_to_string(directory.join("container")).unwrap(), "");
            assert!(succeeds(directory, START) && succeeds(directory, START) && manifest.exists());
        }
    }
}
