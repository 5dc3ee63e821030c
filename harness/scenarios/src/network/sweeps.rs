//! Runs a *sweep*, which is one round of probes. Each source pod probes all of its targets in one command, and all
//! source pods run concurrently.

use super::prober::{Member, ProbeSource};
use futures::future::join_all;
use gauntlet_cluster::Access;
use gauntlet_cluster::exec::ContainerRef;
use gauntlet_cluster::probe::{self, Target};
use gauntlet_recording::matrix::ProbeResult;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The targets of each prober, by its index among the members.
pub type ProbeRequests = BTreeMap<usize, BTreeSet<Target>>;

/// The results of a sweep.
#[derive(Debug, Clone, Default)]
pub struct Sweep {
    pub seen: BTreeMap<(usize, Target), ProbeResult>,
    /// Why probers could not be run.
    pub errors: Vec<String>,
}

impl Sweep {
    pub fn result(&self, prober: usize, target: &Target) -> ProbeResult {
        self.seen.get(&(prober, target.clone())).copied().unwrap_or(ProbeResult::ProbeFailed)
    }
}

/// Runs all requested probes, each on a new connection.
pub async fn run(access: &Access, members: &[Member], requests: &ProbeRequests, timeout: Duration) -> Sweep {
    let probe_runs = requests.iter().filter(|(_, targets)| !targets.is_empty()).filter_map(|(prober, targets)| {
        let ProbeSource { namespace, pod, container, .. } = &members.get(*prober)?.source;
        let targets: Vec<Target> = targets.iter().cloned().collect();
        Some(async move {
            let answers = probe::probe(access, ContainerRef { namespace, pod, container }, &targets, timeout).await;
            (*prober, targets, answers)
        })
    });
    let mut sweep = Sweep::default();
    for (prober, targets, answers) in join_all(probe_runs).await {
        match answers {
            Ok(answers) => sweep.seen.extend(targets.into_iter().map(|target| (prober, target)).zip(answers)),
            Err(error) => sweep.errors.push(error.message),
        }
    }
    sweep
}
