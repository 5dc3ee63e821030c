//! Benchmarks the embedded cluster against its targets: `cargo bench -p gauntlet-embedded [-- NAME…]`.
//!
//! Prints metrics and asserts nothing: they depend on the machine. Needs root, `runc` and `nft`.

// Tests use more of it.
#[allow(dead_code)]
#[path = "../tests/support/client.rs"]
mod client;

use std::error::Error;
use std::time::{Duration, Instant};

use client::Client;
use futures::future::try_join_all;
use gauntlet_embedded::{Config, Handle, launch};
use serde_json::{Value, json};

type Result<T, E = Box<dyn Error>> = std::result::Result<T, E>;

const DEADLINE: Duration = Duration::from_secs(120);
const PODS: &str = "/api/v1/namespaces/default/pods";
const IMAGE: &str = "registry.k8s.io/pause:3.10";

fn main() -> Result<()> {
    gauntlet_embedded::dispatch();
    // `cargo bench` adds `--bench`.
    let wanted: Vec<String> = std::env::args().skip(1).filter(|argument| !argument.starts_with("--")).collect();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let state = tempfile::tempdir()?;
    let is_wanted = |name: &str| wanted.is_empty() || wanted.iter().any(|wanted| name.contains(wanted.as_str()));
    println!("{:<44} {:>12} {:>12} {:>7}", "metric", "measured", "target", "ratio");
    if is_wanted("ready") {
        runtime.block_on(ready(&config(&state)))?;
    }
    if is_wanted("objects") {
        runtime.block_on(with_cluster(&config(&state), objects))?;
    }
    if is_wanted("pods") {
        runtime.block_on(with_cluster(&config(&state), pods))?;
    }
    if is_wanted("crowd") {
        runtime.block_on(with_cluster(&Config { nodes: Config::new("", 6).nodes, ..config(&state) }, crowd))?;
    }
    Ok(())
}

fn config(state: &tempfile::TempDir) -> Config {
    Config { state_dir: state.path().to_owned(), ..Config::new("bench", 4) }
}

/// Runs a benchmark on a new cluster, and stops the cluster even if the benchmark fails.
async fn with_cluster<F>(config: &Config, bench: impl FnOnce(Client, i32) -> F) -> Result<()>
where
    F: Future<Output = Result<()>>,
{
    let cluster = launch(config.clone(), DEADLINE).await?;
    let result = match Client::new(cluster.kubeconfig()).await {
        Ok(client) => bench(client, cluster.info().pid).await,
        Err(error) => Err(error),
    };
    end(cluster).await?;
    result
}

async fn end(cluster: Handle) -> Result<()> {
    Ok(cluster.stop(DEADLINE).await?)
}

/// Measures the time from launch, which waits for the nodes, to the first API response.
async fn ready(config: &Config) -> Result<()> {
    let (mut started, mut ended) = (Vec::new(), Vec::new());
    for _ in 0..10 {
        let start = Instant::now();
        let cluster = launch(config.clone(), DEADLINE).await?;
        let client = Client::new(cluster.kubeconfig()).await?;
        client.get("/readyz").await?;
        started.push(start.elapsed());
        let start = Instant::now();
        end(cluster).await?;
        ended.push(start.elapsed());
    }
    time("launch until the nodes are ready", &median(&mut started), Some(Duration::from_secs(1)));
    time("end of an empty cluster", &median(&mut ended), None);
    Ok(())
}

/// Lists and watches among 1,000 objects.
async fn objects(client: Client, server: i32) -> Result<()> {
    const COUNT: usize = 1000;
    const PATH: &str = "/api/v1/namespaces/default/configmaps";
    let object = |name: String| json!({"metadata": {"name": name}, "data": {"key": "value".repeat(20)}});
    let start = Instant::now();
    for chunk in (0..COUNT).collect::<Vec<_>>().chunks(50) {
        try_join_all(chunk.iter().map(|n| client.post(PATH, object(format!("object-{n}"))))).await?;
    }
    time("create one of 1,000 objects, 50 at a time", &(start.elapsed() / 1000), None);
    let mut listed = Vec::new();
    for _ in 0..20 {
        let start = Instant::now();
        let list = client.get(PATH).await?;
        listed.push(start.elapsed());
        let items = list["items"].as_array().map_or(0, Vec::len);
        if items < COUNT {
            return Err(format!("{items} of {COUNT} objects were listed").into());
        }
    }
    time("list 1,000 objects", &median(&mut listed), None);
    let mut seen = Vec::new();
    let mut events = client.watch(PATH).await?;
    for n in 0..50 {
        let start = Instant::now();
        let name = format!("watched-{n}");
        client.post(PATH, object(name.clone())).await?;
        while events.next().await?["object"]["metadata"]["name"] != *name {}
        seen.push(start.elapsed());
    }
    time("create until a watch shows it", &median(&mut seen), None);
    memory("server's memory with 1,000 objects", server, None)
}

/// Measures the startup of pods without dependencies.
async fn pods(client: Client, server: i32) -> Result<()> {
    let mut single = Vec::new();
    for n in 0..10 {
        let name = format!("single-{n}");
        let mut events = client.watch(PODS).await?;
        let start = Instant::now();
        client.post(PODS, pod(&name)).await?;
        loop {
            let event = events.next().await?;
            if event["object"]["metadata"]["name"] == *name && event["object"]["status"]["phase"] == "Running" {
                break;
            }
        }
        single.push(start.elapsed());
        client.delete(&format!("{PODS}/{name}")).await?;
    }
    time("one pod, create until running", &median(&mut single), Some(Duration::from_millis(300)));
    let mut events = client.watch(PODS).await?;
    let start = Instant::now();
    try_join_all((0..50).map(|n| client.post(PODS, pod(&format!("many-{n}"))))).await?;
    let mut running = std::collections::BTreeSet::new();
    while running.len() < 50 {
        let event = events.next().await?;
        let name = event["object"]["metadata"]["name"].as_str().unwrap_or_default();
        if name.starts_with("many-") && event["object"]["status"]["phase"] == "Running" {
            running.insert(name.to_owned());
        }
    }
    time("50 pods at once on 4 nodes, until running", &start.elapsed(), Some(Duration::from_secs(5)));
    memory("server's memory with 50 pods", server, Some(150))
}

const FEW: u32 = 50;
const MANY: u32 = 500;

/// Measures the cost of one more pod among few and among many others. It should not grow with the number of existing
/// pods, so the first result is the target for the second, in the same run.
async fn crowd(client: Client, server: i32) -> Result<()> {
    let few = start_pods(&client, "crowd", 0..FEW).await?[STEPS.len() - 1] / FEW;
    let among_few = further_pods(&client, server).await?;
    let rest = MANY - FEW;
    let many = start_pods(&client, "crowd", FEW..MANY).await?[STEPS.len() - 1] / rest;
    time(&format!("one of {FEW} pods at once"), &few, None);
    time(&format!("one of {rest} pods at once"), &many, Some(few));
    let among_many = further_pods(&client, server).await?;
    for ((step, few), (_, many)) in among_few.iter().zip(&among_many) {
        time(&format!("{step}, among {FEW}"), few, None);
        time(&format!("{step}, among {MANY}"), many, Some(*few));
    }
    memory(&format!("server's memory with {MANY} pods"), server, None)
}

/// Median startup times of an additional pod: as one of a batch, and step by step alone. Also the CPU time that the
/// cluster spends per pod, which is stable on a busy machine.
async fn further_pods(client: &Client, server: i32) -> Result<Vec<(&'static str, Duration)>> {
    const REPETITIONS: u32 = 5;
    const AT_ONCE: u32 = 20;
    const ALONE: u32 = 15;
    let (mut at_once, mut cpu) = (Vec::new(), Duration::ZERO);
    for _ in 0..REPETITIONS {
        let (start, cpu_before) = (Instant::now(), cpu_time(server)?);
        start_pods(client, "further", 0..AT_ONCE).await?;
        at_once.push(start.elapsed() / AT_ONCE);
        cpu += cpu_time(server)?.saturating_sub(cpu_before);
        end_pods(client, "further", 0..AT_ONCE).await?;
    }
    let mut alone: [Vec<Duration>; STEPS.len()] = Default::default();
    for _ in 0..ALONE {
        let reached = start_pods(client, "further", 0..1).await?;
        for (times, reached) in alone.iter_mut().zip(reached) {
            times.push(reached);
        }
        end_pods(client, "further", 0..1).await?;
    }
    let steps = STEPS.into_iter().zip(alone).map(|(step, mut times)| (step, median(&mut times)));
    let first =
        [("one of 20 pods at once", median(&mut at_once)), ("  CPU time for it", cpu / (REPETITIONS * AT_ONCE))];
    Ok(first.into_iter().chain(steps).collect())
}

/// The steps of a pod's startup, in order.
const STEPS: [&str; 4] =
    ["a pod alone: created", "  until it has a node", "  until it has an address", "  until it runs"];

/// Starts pods concurrently and waits until all run. Returns when the last one reached each of [`STEPS`].
async fn start_pods(client: &Client, name: &str, numbers: std::ops::Range<u32>) -> Result<[Duration; STEPS.len()]> {
    let mut events = client.watch(PODS).await?;
    let start = Instant::now();
    let mut reached = [Duration::ZERO; STEPS.len()];
    for chunk in numbers.clone().collect::<Vec<_>>().chunks(50) {
        try_join_all(chunk.iter().map(|n| client.post(PODS, pod(&format!("{name}-{n}"))))).await?;
    }
    reached[0] = start.elapsed();
    let mut running = std::collections::BTreeSet::new();
    while running.len() < numbers.len() {
        let event = events.next().await?;
        let (pod, now) = (&event["object"], start.elapsed());
        if pod["spec"]["nodeName"].is_null() {
            continue;
        }
        // The phase is also `Running` while a container that cannot start is tried again.
        let container = &pod["status"]["containerStatuses"][0];
        if !container["lastState"]["terminated"].is_null() {
            return Err(format!("{} does not start: {}", pod["metadata"]["name"], container["lastState"]).into());
        }
        if pod["status"]["podIP"].is_null() {
            reached[1] = now;
        } else if container["state"]["running"].is_null() {
            reached[2] = now;
        } else if running.insert(pod["metadata"]["name"].to_string()) {
            reached[3] = now;
        }
    }
    Ok(reached)
}

async fn end_pods(client: &Client, name: &str, numbers: std::ops::Range<u32>) -> Result<()> {
    let mut events = client.watch(PODS).await?;
    let end = |n: u32| async move { client.delete(&format!("{PODS}/{name}-{n}")).await };
    try_join_all(numbers.clone().map(end)).await?;
    let mut gone = 0;
    while gone < numbers.len() {
        gone += usize::from(events.next().await?["type"] == "DELETED");
    }
    Ok(())
}

fn pod(name: &str) -> Value {
    json!({
        "metadata": {"name": name},
        "spec": {"containers": [{"name": "c", "image": IMAGE}], "terminationGracePeriodSeconds": 0},
    })
}

fn median(times: &mut [Duration]) -> Duration {
    times.sort_unstable();
    times[times.len() / 2]
}

fn time(what: &str, measured: &Duration, target: Option<Duration>) {
    let millis = |time: Duration| format!("{:.1} ms", time.as_secs_f64() * 1e3);
    line(what, millis(*measured), target.map(|target| (millis(target), measured.as_secs_f64() / target.as_secs_f64())));
}

/// The CPU time of a process and its exited children.
fn cpu_time(pid: i32) -> Result<Duration> {
    /// The unit of `/proc/PID/stat` (`USER_HZ`).
    const TICK: Duration = Duration::from_millis(10);
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat"))?;
    // The name, in parentheses, may contain anything. `utime`, `stime`, `cutime` and `cstime` are fields 14 to 17.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace().skip(11).take(4);
    let ticks = fields.map(str::parse::<u32>).sum::<Result<u32, _>>()?;
    Ok(TICK * ticks)
}

/// Resident memory of a process, in MiB.
fn memory(what: &str, pid: i32, target: Option<u32>) -> Result<()> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status"))?;
    let line_of = |key: &str| status.lines().find_map(|line| line.strip_prefix(key)?.trim().strip_suffix(" kB"));
    let kib: f64 = line_of("VmRSS:").ok_or("the process has no VmRSS")?.trim().parse()?;
    let mib = kib / 1024.0;
    line(what, format!("{mib:.1} MiB"), target.map(|target| (format!("{target} MiB"), mib / f64::from(target))));
    Ok(())
}

fn line(what: &str, measured: String, target: Option<(String, f64)>) {
    let (target, ratio) = target.map_or(("-".into(), "-".into()), |(target, ratio)| (target, format!("{ratio:.2}")));
    println!("{what:<44} {measured:>12} {target:>12} {ratio:>7}");
}
