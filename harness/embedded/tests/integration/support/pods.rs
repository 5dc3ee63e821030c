//! Starts pods for tests: long-running pods that keep a cluster busy, and pods that run one script.

use std::collections::BTreeSet;
use std::path::Path;

use live_test::Failed;
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::support::DEADLINE;
use crate::support::client::Client;

const PATH: &str = "/api/v1/namespaces/default/pods";

/// Creates one pod for each of `kinds`, which are `pause` or `redis`, and waits until all of them run.
pub async fn run(kubeconfig: &Path, kinds: &[&str]) -> Result<(), Failed> {
    let client = Client::new(kubeconfig).await?;
    let mut events = client.watch(PATH).await?;
    for kind in kinds {
        client.post(PATH, pod(kind)).await?;
    }
    let mut running = BTreeSet::new();
    let all = async {
        while running.len() < kinds.len() {
            let event = events.next().await.map_err(|error| Failed::from(error.to_string()))?;
            let object = &event["object"];
            if object["status"]["phase"] == "Running" {
                running.extend(object["metadata"]["name"].as_str().map(str::to_owned));
            }
        }
        Ok(())
    };
    let waited = timeout(DEADLINE, all).await;
    waited.unwrap_or_else(|_| Err(format!("of {kinds:?}, only {running:?} run").into()))
}

/// Runs a script in a privileged pod, and returns its output. The pod has its node's disk at `/host` and a ConfigMap at
/// `/settings`.
pub async fn finish(kubeconfig: &Path, script: &str) -> Result<String, Failed> {
    let client = Client::new(kubeconfig).await?;
    let settings = json!({"metadata": {"name": "settings"}, "data": {"text": "first"}});
    client.post("/api/v1/namespaces/default/configmaps", settings).await?;
    let mut events = client.watch(PATH).await?;
    let mount = |name: &str| json!({"name": name, "mountPath": format!("/{name}")});
    let container = json!({"name": "c", "image": "busybox:1", "command": ["sh", "-c", script],
        "securityContext": {"privileged": true}, "volumeMounts": [mount("host"), mount("settings")]});
    let volumes = json!([{"name": "host", "hostPath": {"path": "/"}},
        {"name": "settings", "configMap": {"name": "settings"}}]);
    let spec = json!({"restartPolicy": "Never", "containers": [container], "volumes": volumes});
    client.post(PATH, json!({"metadata": {"name": "p"}, "spec": spec})).await?;
    let ended = async {
        loop {
            let event = events.next().await.map_err(|error| Failed::from(error.to_string()))?;
            if matches!(event["object"]["status"]["phase"].as_str(), Some("Succeeded" | "Failed")) {
                return Ok::<(), Failed>(());
            }
        }
    };
    timeout(DEADLINE, ended).await??;
    let log = client.get(&format!("{PATH}/p/log")).await?;
    Ok(log.as_str().unwrap_or_default().to_owned())
}

fn pod(kind: &str) -> Value {
    let image = match kind {
        "pause" => "registry.k8s.io/pause:3.10",
        _ => "redis:7",
    };
    json!({
        "metadata": {"name": kind},
        "spec": {
            "containers": [{"name": "c", "image": image, "volumeMounts": [{"name": "v", "mountPath": "/data"}]}],
            "volumes": [{"name": "v", "emptyDir": {}}],
        },
    })
}
