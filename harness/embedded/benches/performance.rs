//! Measures how long an embedded cluster takes to become ready, how much memory it uses when idle, and how long it
//! takes to start 100 pods. Run it with `cargo bench -p gauntlet-embedded [-- KUBECONFIG]`.
//!
//! If a kubeconfig is given, the same pods are also started on its current cluster for comparison, in a namespace that
//! is deleted afterwards. That cluster needs the pause image and room for 100 pods. The benchmark prints figures and
//! asserts nothing. It needs root, `runc` and `nft`.

// The tests use more of this module than the benchmark does.
#[allow(dead_code)]
#[path = "../tests/integration/support/client.rs"]
mod client;
#[path = "../tests/integration/support/kubernetes.rs"]
mod kubernetes;

use std::collections::BTreeSet;
use std::error::Error;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use client::Client;
use gauntlet_embedded::{Config, launch};
use serde_json::json;

type Result<T, E = Box<dyn Error>> = std::result::Result<T, E>;

const DEADLINE: Duration = Duration::from_secs(300);
const LAUNCHES: usize = 5;
const PODS: usize = 100;

/// How long a cluster runs before it counts as idle.
const IDLE_AFTER: Duration = Duration::from_secs(20);

fn main() -> Result<()> {
    gauntlet_embedded::dispatch();
    // `cargo bench` adds `--bench`.
    let other = std::env::args().skip(1).find(|argument| !argument.starts_with("--"));
    tokio::runtime::Runtime::new()?.block_on(measure(other.as_deref().map(Path::new)))
}

async fn measure(other: Option<&Path>) -> Result<()> {
    let state = tempfile::tempdir()?;
    let config =
        Config { state_dir: state.path().to_owned(), kubernetes: kubernetes::programs(), ..Config::new("bench", 3) };
    let mut times = Vec::new();
    for _ in 0..LAUNCHES {
        let start = Instant::now();
        let cluster = launch(config.clone(), DEADLINE).await?;
        times.push(start.elapsed());
        cluster.stop(DEADLINE).await?;
    }
    times.sort();
    println!("ready (median of {LAUNCHES})      {:.1?} (target: 5 s)", times[LAUNCHES / 2]);
    let cluster = launch(config, DEADLINE).await?;
    tokio::time::sleep(IDLE_AFTER).await;
    println!("idle memory              {} MB (target: 500 MB)", megabytes(cluster.info().pid)?);
    let own = start_pods(cluster.kubeconfig()).await;
    cluster.stop(DEADLINE).await?;
    let own = own?;
    println!("{PODS} pods ready           {own:.1?}");
    if let Some(kubeconfig) = other {
        let other = start_pods(kubeconfig).await?;
        println!("on the other cluster     {other:.1?} (ratio: {:.2})", own.div_duration_f64(other));
    }
    Ok(())
}

/// The resident memory of the processes in the server's PID namespace.
fn megabytes(server: i32) -> Result<u64> {
    let namespace = fs::read_link(format!("/proc/{server}/ns/pid"))?;
    let kibibytes = fs::read_dir("/proc")?.flatten().filter_map(|process| {
        fs::read_link(process.path().join("ns/pid")).ok().filter(|own| *own == namespace)?;
        let status = fs::read_to_string(process.path().join("status")).ok()?;
        status.lines().find_map(|line| line.strip_prefix("VmRSS:")?.trim().strip_suffix(" kB")?.parse::<u64>().ok())
    });
    Ok(kibibytes.sum::<u64>() * 1024 / 1_000_000)
}

/// The time from the creation of a Deployment until all of its pods are ready.
async fn start_pods(kubeconfig: &Path) -> Result<Duration> {
    let client = Client::new(kubeconfig).await?;
    let created = client.post("/api/v1/namespaces", json!({"metadata": {"generateName": "gauntlet-bench-"}})).await?;
    let namespace = created["metadata"]["name"].as_str().unwrap_or_default();
    let timed = async {
        let mut events = client.watch(&format!("/api/v1/namespaces/{namespace}/pods")).await?;
        let labels = json!({"app": "pause"});
        let container = json!({"name": "pause", "image": "registry.k8s.io/pause:3.10"});
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
        let spec = json!({"replicas": PODS, "selector": {"matchLabels": labels}, "template": template});
        let start = Instant::now();
        let mut ready = BTreeSet::new();
        let path = format!("/apis/apps/v1/namespaces/{namespace}/deployments");
        client.post(&path, json!({"metadata": {"name": "pause"}, "spec": spec})).await?;
        while ready.len() < PODS {
            let pod = events.next().await?["object"].take();
            ready.extend(
                (pod["status"]["containerStatuses"][0]["ready"] == true).then(|| pod["metadata"]["name"].to_string()),
            );
        }
        Ok(start.elapsed())
    };
    let timed = tokio::time::timeout(DEADLINE, timed).await;
    client.delete(&format!("/api/v1/namespaces/{namespace}")).await?;
    timed?
}
