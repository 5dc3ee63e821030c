//! The samplers that run from the first step of an experiment to its last, whatever its checks are. A sample that
//! fails is left out, since a fault may be the reason.

use super::stores;
use crate::experiments::experiment::running::RunningExperiment;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::exec::{self, ContainerRef};
use k8s_openapi::jiff::Timestamp;
use std::convert::Infallible;
use std::time::Duration;
use tokio::task::JoinSet;

/// The pause between two samples. They share the machine with the deployment, which is timed.
const PAUSE: Duration = Duration::from_secs(10);
/// The lines of a log that one sample reads.
const LAST_LINES: i64 = 200;

/// Records the states of pods, the status of stores, connections and logs until `work` has ended.
pub async fn throughout<T>(experiment: &RunningExperiment<'_>, work: impl Future<Output = T>) -> T {
    let ended = tokio::select! {
        biased;
        ended = experiment.recorder.beside(work) => ended,
        never = repeat(experiment, || stores::of_others(experiment)) => match never {},
        never = repeat(experiment, || calls(experiment)) => match never {},
        never = repeat(experiment, || logs(experiment)) => match never {},
    };
    experiment.ctx.note(experiment.recorder.write(|recording| {
        let lines: usize = recording.logs.values().map(|log| log.lines.len()).sum();
        let statuses: usize = recording.stores.values().map(Vec::len).sum();
        let [states, calls] = [recording.cluster.len(), recording.calls.len()];
        format!("recorded: states of pods {states}, of stores {statuses}, of connections {calls}; log lines {lines}")
    }));
    ended
}

async fn repeat<F: Future<Output = ()>>(experiment: &RunningExperiment<'_>, sample: impl Fn() -> F) -> Infallible {
    loop {
        tokio::time::sleep(PAUSE).await;
        let is_api_down = experiment.recorder.write(|recording| {
            recording.faults.iter().any(|fault| fault.effect == Effect::ApiDown && fault.healed_us.is_none())
        });
        if !is_api_down {
            Box::pin(sample()).await;
        }
    }
}

async fn calls(experiment: &RunningExperiment<'_>) {
    // The graph of a large deployment takes long to build, which must not delay the faults on this task.
    let ctx = experiment.ctx.clone();
    let mut task = JoinSet::new();
    task.spawn(async move { ctx.recent_calls().await });
    let Some(Ok(Ok(graph))) = task.join_next().await else { return };
    experiment.recorder.write(|recording| {
        if recording.calls.last().is_none_or(|(_, last)| *last != graph) {
            recording.calls.push((now_us(), graph));
        }
    });
}

async fn logs(experiment: &RunningExperiment<'_>) {
    let (state, lost): (_, Vec<String>) = experiment.recorder.write(|recording| {
        let outages = recording.faults.iter().filter(|fault| fault.is_node_outage() && fault.healed_us.is_none());
        (recording.state_at(now_us()).clone(), outages.flat_map(|fault| fault.nodes.clone()).collect())
    });
    for workload in &state.workloads {
        for pod in workload.pods.iter().filter(|pod| pod.has_started && !pod.is_finished && !pod.is_on(&lost)) {
            for container in pod.containers.keys() {
                let place = ContainerRef { namespace: &workload.namespace, pod: &pod.name, container };
                let Ok(text) = exec::logs(experiment.ctx.access(), place, false, Some(LAST_LINES)).await else {
                    continue;
                };
                let key = (pod.uid.clone(), container.clone());
                experiment
                    .recorder
                    .write(|recording| recording.logs.entry(key).or_default().add(text.lines().filter_map(timed)));
            }
        }
    }
}

/// Splits off the time that a kubelet has put before a line.
fn timed(line: &str) -> Option<(u64, &str)> {
    let (time, text) = line.split_once(' ')?;
    Some((time.parse::<Timestamp>().ok()?.as_microsecond().try_into().ok()?, text))
}
