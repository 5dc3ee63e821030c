//! How fast a network matrix is probed: `cargo bench -p gauntlet-scenarios --bench matrix`.
//!
//! 20 pods × 20 pods × 6 ports. A policy denies all ingress to half of the pods, so half of the probes must wait for
//! their timeout. Compares probing all cells at once, as the scenario does, with one `kubectl exec` per cell. The
//! latter is extrapolated from a sample.
//!
//! Prints timings without judging them: they depend on the machine. Needs what `gauntlet run` needs, and `kubectl`.

mod support;

use gauntlet_cluster::probe::Target;
use gauntlet_cluster::progress::Quiet;
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::view::{Snapshot, View};
use gauntlet_cluster::{Cluster, Provider, apply};
use gauntlet_core::contract::network::Protocol;
use gauntlet_core::manifests::selector::Labels;
use gauntlet_core::matrix::ProbeResult;
use gauntlet_provider_embedded::Embedded;
use gauntlet_scenarios::network::members;
use gauntlet_scenarios::network::parties;
use gauntlet_scenarios::network::plan::ProbeIdentity;
use gauntlet_scenarios::network::prober::{Member, ProbeSource, Role};
use gauntlet_scenarios::network::sweeps::{self, ProbeRequests as Cells};
use serde_json::json;
use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::{Duration, Instant};
use support::{Result, kubectl};

const NAMESPACE: &str = "matrix";
const PODS: usize = 20;
const PORTS: [u16; 6] = [7001, 7002, 7003, 7004, 7005, 7006];
const PATIENCE: Duration = Duration::from_secs(3);
const RUNNING_WITHIN: Duration = Duration::from_secs(180);
/// Cells that are probed one at a time.
const SAMPLE: usize = 24;

fn main() -> ExitCode {
    support::main(bench())
}

async fn bench() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let provider = Embedded { state_dir: directory.path().to_owned(), ..Embedded::default() };
    let cluster = provider.launch(ClusterSpec::bare(NAMESPACE, 3)).await?;
    let measured = measure(cluster.as_ref()).await;
    cluster.shutdown().await?;
    measured
}

async fn measure(cluster: &dyn Cluster) -> Result<()> {
    let members = place(cluster).await?;
    let mut cells = Cells::new();
    for prober in 0..members.len() {
        let targets = members.iter().flat_map(|to| PORTS.map(|port| Target::new(&to.address, port, Protocol::Tcp)));
        cells.entry(prober).or_default().extend(targets);
    }
    let count: usize = cells.values().map(std::collections::BTreeSet::len).sum();
    let start = Instant::now();
    let sweep = sweeps::run(cluster.access(), &members, &cells, PATIENCE).await;
    let at_once = start.elapsed();
    if let Some(error) = sweep.errors.first() {
        return Err(error.clone().into());
    }
    let mut seen: BTreeMap<ProbeResult, usize> = BTreeMap::new();
    sweep.seen.values().for_each(|seen_there| *seen.entry(*seen_there).or_default() += 1);
    let counts: Vec<String> = seen.iter().map(|(seen, n)| format!("{n} {seen}")).collect();
    println!(
        "{PODS} × {PODS} pods × {} ports: {count} cells ({}), probe timeout {PATIENCE:?}",
        PORTS.len(),
        counts.join(", ")
    );
    println!("all at once: {:.2} s", at_once.as_secs_f64());

    // Spread evenly over all cells, so that the sample has the same share of timeouts.
    let all: Vec<(usize, &Target)> =
        cells.iter().flat_map(|(prober, targets)| targets.iter().map(move |target| (*prober, target))).collect();
    let sample: Vec<(usize, &Target)> =
        (0..SAMPLE).map(|n| all[(n * all.len() + n * 7) / SAMPLE % all.len()]).collect();
    let silent = sample.iter().filter(|(prober, target)| sweep.result(*prober, target) == ProbeResult::Timeout).count();
    let kubeconfig = &cluster.access().kubeconfig;
    let start = Instant::now();
    for (prober, target) in &sample {
        kubectl_exec(kubeconfig, &members[*prober], target)?;
    }
    let each = start.elapsed() / u32::try_from(SAMPLE)?;
    let extrapolated = each * u32::try_from(count)?;
    println!(
        "one `kubectl exec` at a time: {:.2} s a cell over a sample of {SAMPLE} ({silent} silent), \
         which makes {:.0} s for all (extrapolated), {:.0} times as long",
        each.as_secs_f64(),
        extrapolated.as_secs_f64(),
        extrapolated.as_secs_f64() / at_once.as_secs_f64()
    );
    Ok(())
}

async fn place(cluster: &dyn Cluster) -> Result<Vec<Member>> {
    let half =
        |n: usize| Labels::from([("half".to_owned(), if n.is_multiple_of(2) { "open" } else { "denied" }.to_owned())]);
    let mut objects = vec![
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}),
        json!({
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": {"name": "half", "namespace": NAMESPACE},
            "spec": {"podSelector": {"matchLabels": {"half": "denied"}}, "policyTypes": ["Ingress"]},
        }),
    ];
    let name = |n: usize| format!("pod-{n}");
    objects.extend((0..PODS).map(|n| parties::pod(cluster.agent_image(), NAMESPACE, &name(n), &half(n), &PORTS)));
    apply::apply(cluster.access(), "bench", objects).await?;
    let view = View::watch(cluster.access());
    let running = |snapshot: &Snapshot| {
        let place = |n| ProbeSource::own(ProbeIdentity::Foreign, NAMESPACE, &name(n), Role::Both);
        (0..PODS).map(|n| members::member(snapshot, &place(n))).collect::<Result<Vec<Member>, String>>()
    };
    Ok(view.until("the pods to run", RUNNING_WITHIN, &Quiet, running).await?)
}

fn kubectl_exec(kubeconfig: &std::path::Path, from: &Member, target: &Target) -> Result<()> {
    let Member { namespace, pod, container, .. } = from;
    let probe = format!("probe --timeout-ms={} --tcp={}", PATIENCE.as_millis(), target.address);
    kubectl(kubeconfig, &format!("exec -n {namespace} {pod} -c {container} -- /gauntlet agent {probe}"))
}
