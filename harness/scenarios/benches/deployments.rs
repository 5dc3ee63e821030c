//! How fast a bundled system comes up and a node is drained: `cargo bench -p gauntlet-scenarios [-- SYSTEM]`.
//!
//! - Until steady, against the floor that the manifests' own probes set: a store is ready no sooner
//!   than its probes say, and services, which need their stores, take their own probes' time after that.
//!   A probe's time is its initial delay and one period, since nothing answers at the very start.
//! - A drain as the scenarios do it, against `kubectl drain` on the same cluster.
//!   Each drains the worker that has the most pods at that moment, since pods do not move back.
//!
//! Prints timings without judging them: they depend on the machine. Needs what `gauntlet run` needs.

mod support;

use gauntlet_cluster::progress::Quiet;
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::startup::{WorkloadRef, unmet_conditions};
use gauntlet_cluster::{nodes, ready};
use gauntlet_core::event::{Consumer, Event, Record, Stage};
use gauntlet_core::{Contract, Redactor};
use gauntlet_engine::bus::Bus;
use gauntlet_engine::diagnostics::Collector;
use gauntlet_engine::release::Release;
use gauntlet_engine::setup::{Deployed, Deployer};
use gauntlet_engine::system::System;
use gauntlet_provider_embedded::Embedded;
use gauntlet_systems as systems;
use serde_json::Value;
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use support::{Result, kubectl};
use tokio_util::sync::CancellationToken;

const CLUSTER: &str = "metrics";
const WORKERS: u8 = 4;
const DRAINS: usize = 3;
const DRAINED_WITHIN: Duration = Duration::from_secs(180);

fn main() -> ExitCode {
    // `cargo bench` adds `--bench`.
    let system = std::env::args().skip(1).find(|argument| !argument.starts_with("--"));
    support::main(bench(system.as_deref().unwrap_or("cordum")))
}

async fn bench(name: &str) -> Result<()> {
    let found = systems::load(name, &gauntlet_scenarios::registry::sections())?;
    let overlay = found.contract.deployment(None).ok_or("no default overlay")?.overlay_name.to_owned();
    let system = System::new(found.contract, found.folder, overlay, None);
    let objects = system.render().await?.objects.clone();
    let release = Release::new(system.clone(), objects.clone());
    let directory = tempfile::tempdir()?;
    let provider = Embedded { state_dir: directory.path().to_owned(), ..Embedded::default() };
    let stages = Stages::default();
    let bus = Bus::start(&directory.path().join("events.jsonl"), vec![Box::new(stages.clone())], Redactor::default())?;
    let emitter = bus.emitter();
    let folder = directory.path().to_owned();
    let secrets = Redactor::default();
    let collector = Collector::new(emitter.clone(), secrets, system.clone(), folder);
    let deployer = Deployer {
        has_given_size: false,
        scenario: CLUSTER,
        provider: &provider,
        release: &release,
        is_upgraded: false,
        has_zones: false,
        collector: &collector,
        run: CLUSTER,
        emitter: &emitter,
        diagnostics: std::path::Path::new("diagnostics"),
        interrupted: &CancellationToken::new(),
        abandoned: &CancellationToken::new(),
    };
    let images = system.contract.images.clone();
    let wanted = ClusterSpec { images, ..ClusterSpec::bare(CLUSTER, WORKERS) };
    let deployed = deployer.deploy(wanted, None).await.map_err(|failed| failed.cause.to_string())?;
    drop((emitter, collector));
    bus.close();
    println!("{:<44} {:>12} {:>12} {:>7}", "metric", "measured", "against", "ratio");
    line(&format!("{name} {} until steady", system.overlay), stages.took(), floor(&objects));
    let kubeconfig = deployed.cluster.access().kubeconfig.clone();
    let drained = drains(&system.contract, &release.workloads, &deployed, &kubeconfig).await;
    deployed.cluster.shutdown().await?;
    drained
}

async fn drains(contract: &Contract, workloads: &[WorkloadRef], deployed: &Deployed, kubeconfig: &Path) -> Result<()> {
    let mut gauntlet_times = Vec::new();
    let mut kubectl_times = Vec::new();
    for _ in 0..DRAINS {
        for by_kubectl in [false, true] {
            let node = fullest(deployed).ok_or("no worker has pods")?;
            let start = Instant::now();
            if by_kubectl {
                kubectl_drain(kubeconfig, &node)?;
            } else {
                nodes::cordon(deployed.cluster.access(), &node).await?;
                nodes::empty(deployed.cluster.access(), &deployed.view, &node, DRAINED_WITHIN, |_| false, &Quiet)
                    .await?;
            }
            if by_kubectl { &mut kubectl_times } else { &mut gauntlet_times }.push(start.elapsed());
            nodes::uncordon(deployed.cluster.access(), &node).await?;
            steady(contract, workloads, deployed).await?;
        }
    }
    line("drain of a node, against kubectl drain", median(&mut gauntlet_times), median(&mut kubectl_times));
    Ok(())
}

/// The worker with the most pods that a drain would evict.
fn fullest(deployed: &Deployed) -> Option<String> {
    let pods = deployed.view.snapshot().pods;
    let on = |node: &str| {
        let here = |pod: &&Arc<_>| running_on(pod).is_some_and(|at| at == node);
        pods.iter().filter(here).count()
    };
    let workers = deployed.cluster.workers().iter();
    workers.map(|node| (on(node), node)).filter(|(count, _)| *count > 0).max().map(|(_, node)| node.clone())
}

fn running_on(pod: &Arc<k8s_openapi::api::core::v1::Pod>) -> Option<&str> {
    if ready::is_finished(pod) { None } else { pod.spec.as_ref()?.node_name.as_deref() }
}

fn kubectl_drain(kubeconfig: &Path, node: &str) -> Result<()> {
    let seconds = DRAINED_WITHIN.as_secs();
    kubectl(
        kubeconfig,
        &format!("drain {node} --ignore-daemonsets --delete-emptydir-data --force --timeout={seconds}s"),
    )
}

async fn steady(contract: &Contract, workloads: &[WorkloadRef], deployed: &Deployed) -> Result<()> {
    let within = contract.steady_state.within.0;
    let condition =
        |snapshot: &gauntlet_cluster::view::Snapshot| match unmet_conditions(workloads, snapshot, ready::now()) {
            lacking if lacking.is_empty() => Ok(()),
            lacking => Err(lacking.join("; ")),
        };
    Ok(deployed.view.until("the steady state", within, &Quiet, condition).await?)
}

/// Adds up how long applying and becoming steady took.
#[derive(Clone, Default)]
struct Stages(Arc<Mutex<Duration>>);

impl Stages {
    fn took(&self) -> Duration {
        *self.0.lock().expect("the lock is not poisoned")
    }
}

impl Consumer for Stages {
    fn consume(&mut self, record: &Record) {
        if let Event::StageFinished { stage: Stage::Apply | Stage::SteadyState, took_ms } = &record.event {
            *self.0.lock().expect("the lock is not poisoned") += Duration::from_millis(*took_ms);
        }
    }
}

/// The minimum time to steady state that the probes of these objects allow.
fn floor(objects: &[Value]) -> Duration {
    let slowest = |kind: &str| {
        let workloads = objects.iter().filter(|object| object["kind"] == *kind);
        workloads.map(floor_of).max().unwrap_or_default()
    };
    slowest("StatefulSet") + slowest("Deployment")
}

fn floor_of(workload: &Value) -> Duration {
    let containers = workload.pointer("/spec/template/spec/containers").and_then(Value::as_array);
    let probe = |container: &Value, name: &str| {
        let Some(probe) = container.get(name).filter(|probe| probe.is_object()) else { return Duration::ZERO };
        // The defaults of the API.
        let seconds = |key: &str, default: u64| probe.get(key).and_then(Value::as_u64).unwrap_or(default);
        Duration::from_secs(seconds("initialDelaySeconds", 0) + seconds("periodSeconds", 10))
    };
    let container = |container: &Value| probe(container, "startupProbe") + probe(container, "readinessProbe");
    let pod = containers.into_iter().flatten().map(container).max().unwrap_or_default();
    let in_order = workload["kind"] == "StatefulSet" && workload["spec"]["podManagementPolicy"] != "Parallel";
    let rounds = workload.pointer("/spec/replicas").and_then(Value::as_u64).filter(|_| in_order).unwrap_or(1);
    pod * u32::try_from(rounds).unwrap_or(1)
}

fn median(times: &mut [Duration]) -> Duration {
    times.sort_unstable();
    times[times.len() / 2]
}

fn line(what: &str, measured: Duration, against: Duration) {
    let ratio = measured.as_secs_f64() / against.as_secs_f64();
    let seconds = |time: Duration| format!("{:.2} s", time.as_secs_f64());
    println!("{what:<44} {:>12} {:>12} {ratio:>7.2}", seconds(measured), seconds(against));
}
