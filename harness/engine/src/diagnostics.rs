//! Collects diagnostics and reports the collected files as events.

use crate::bus::Emitter;
use crate::excerpt;
use crate::system::System;
use futures::FutureExt;
use futures::future::BoxFuture;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::diagnostics::{self, Bounds, Missing, Scope};
use gauntlet_cluster::provider::run_of;
use gauntlet_findings::Error;
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::Redactor;
use gauntlet_recording::event::{Event, Stage};
use gauntlet_recording::timeline::DiagnosticsFile;
use gauntlet_stores::confirmed::Confirmed;
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::OnceCell;

/// The size limit for one scenario's diagnostics.
const MAX_BYTES: usize = 64 << 20;

/// The timeout for listing namespaces. Counts towards the overall time limit.
const LIST_TIMEOUT: Duration = Duration::from_secs(10);

/// Collects diagnostics into a run's directory.
#[derive(Clone)]
pub struct Collector {
    emitter: Emitter,
    redactor: Redactor,
    system: System,
    /// The run's directory.
    directory: PathBuf,
    /// Files already reported in events.
    reported: Arc<Mutex<Vec<DiagnosticsFile>>>,
    versions: BTreeMap<String, String>,
    confirmed: Arc<OnceCell<Confirmed>>,
}

impl Collector {
    /// A collector that writes to a run's directory. The diagnostics list the `versions` of programs.
    pub fn new(
        emitter: Emitter,
        redactor: Redactor,
        system: System,
        directory: PathBuf,
        versions: BTreeMap<String, String>,
    ) -> Self {
        Self { emitter, redactor, system, directory, reported: Arc::default(), versions, confirmed: Arc::default() }
    }

    /// Returns a copy of the collector for one cluster. Once `confirmed` is set, the copy queries the stores in it,
    /// using the credentials that were found for them.
    pub(crate) fn with_stores(&self, confirmed: &Arc<OnceCell<Confirmed>>) -> Self {
        Self { confirmed: confirmed.clone(), ..self.clone() }
    }

    pub fn redactor(&self) -> &Redactor {
        &self.redactor
    }

    /// The limits for all diagnostics of one scenario.
    pub fn bounds(&self) -> Bounds {
        Bounds::from_total_bytes(MAX_BYTES)
    }

    /// Resolves a path relative to the run's directory.
    pub(crate) fn path(&self, within: &Path) -> PathBuf {
        self.directory.join(within)
    }

    /// Collects diagnostics and returns the number of bytes written. Missing data and other errors become notes:
    /// diagnostics never change a verdict. `directory` is relative to the run's directory.
    ///
    /// The future is boxed so that it is known to be `Send`. Scenarios need that, because they await it when they heal
    /// a fault.
    pub fn collect<'a>(
        &'a self,
        cluster: &'a dyn Cluster,
        directory: &'a Path,
        scenario: Option<&'a str>,
        bounds: Bounds,
    ) -> BoxFuture<'a, usize> {
        let work = async move {
            let Some(deployment) = self.system.overlay_contract() else {
                return Err(Error::harness("no such overlay"));
            };
            let running = self.confirmed.get().map(Confirmed::by_workload);
            let deployment =
                OverlayContract { contract: running.as_ref().unwrap_or(deployment.contract), ..deployment };
            let mut namespaces = namespaces(&self.system);
            let began = Instant::now();
            let within = LIST_TIMEOUT.min(bounds.within / 2);
            let run_namespaces =
                tokio::time::timeout(within, diagnostics::namespaces_of(cluster.access(), run_of(cluster.id()))).await;
            let bounds = Bounds { within: bounds.within.saturating_sub(began.elapsed()), ..bounds };
            let run_namespaces = run_namespaces.unwrap_or_else(|_| Err("timed out".to_owned()));
            let unlisted = run_namespaces.as_ref().err().map(|why| Missing::new("cannot list namespaces", why));
            let mut problems: Vec<Missing> = unlisted.into_iter().collect();
            namespaces.extend(run_namespaces.unwrap_or_default());
            let scope = Scope {
                cluster,
                deployment,
                run: run_of(cluster.id()),
                namespaces: &namespaces,
                redactor: &self.redactor,
                versions: &self.versions,
            };
            let collected = diagnostics::collect(scope, &self.directory.join(directory), bounds).await;
            problems.extend(collected.missing);
            self.report(directory, scenario, &problems);
            Ok(collected.bytes)
        };
        let detail = directory.display().to_string();
        // `stage` reports any error as an event, so the error can be dropped here.
        async move { self.emitter.stage(Stage::Diagnostics, detail, work).await.unwrap_or(0) }.boxed()
    }

    /// Saves the deployed system: the contract, the objects as applied, and the list of the system's files.
    pub fn system(&self, objects: &[Value], listing: &str) {
        const DIRECTORY: &str = "system";
        let directory = self.directory.join(DIRECTORY);
        let objects: Vec<Value> = objects.iter().map(|object| self.redactor.object(object.clone())).collect();
        let file = self.system.contract.origin.file.as_ref();
        let contract =
            file.and_then(|file| gauntlet_machine::confinement::text_of(Path::new(file)).ok()).unwrap_or_default();
        let written = std::fs::create_dir_all(&directory).and_then(|()| {
            std::fs::write(directory.join("objects.json"), serde_json::to_string_pretty(&objects)?)?;
            std::fs::write(directory.join("system.yaml"), self.redactor.text(&contract))?;
            std::fs::write(directory.join("files.sha256"), listing)
        });
        let problem = written.err().map(|error| Missing::new(format!("cannot write {}", directory.display()), error));
        self.report(Path::new(DIRECTORY), None, problem.as_slice());
    }

    /// The files that were collected below a directory, which is relative to the run's.
    pub(crate) fn files(&self, directory: &Path) -> Vec<DiagnosticsFile> {
        let reported = self.reported.lock();
        reported.iter().filter(|file| Path::new(&file.path).starts_with(directory)).cloned().collect()
    }

    /// Removes what was collected below a directory, so that it can be collected anew.
    pub(crate) fn discard(&self, directory: &Path) {
        self.reported.lock().retain(|file| !Path::new(&file.path).starts_with(directory));
        // Ignore errors: the directory does not exist if nothing was collected.
        let _ = std::fs::remove_dir_all(self.path(directory));
    }

    fn report(&self, directory: &Path, scenario: Option<&str>, problems: &[Missing]) {
        let scenario = scenario.map(str::to_owned);
        let mut reported = self.reported.lock();
        let mut known = reported.iter().map(|file| file.path.clone()).collect();
        for file in excerpt::files(&self.directory, directory, &mut known) {
            reported.push(file.clone());
            self.emitter.emit(Event::DiagnosticsCollected { scenario: scenario.clone(), file });
        }
        for problem in by_reason(problems) {
            self.emitter.for_scenario(scenario.clone()).note(format!("diagnostics are incomplete: {problem}"));
        }
    }
}

/// Returns one line for each reason why diagnostics are missing. Many items often share a reason, such as an image
/// without a shell. A file in the diagnostics lists every item.
fn by_reason(problems: &[Missing]) -> Vec<String> {
    let mut groups: Vec<(&Missing, usize)> = Vec::new();
    for problem in problems {
        match groups.iter_mut().find(|(first, _)| first.why == problem.why) {
            Some((_, more)) => *more += 1,
            None => groups.push((problem, 0)),
        }
    }
    let line = |(first, more): (&Missing, usize)| match more {
        0 => first.to_string(),
        _ => format!("{} and {more} more: {}", first.what, first.why),
    };
    groups.into_iter().map(line).collect()
}

/// Namespaces of a system: those that its contract names, and those that its workloads are in.
pub fn namespaces(system: &System) -> BTreeSet<String> {
    let contract = &system.contract;
    let workload_namespaces = contract.workloads.iter().map(|workload| &workload.namespace);
    contract
        .prerequisites
        .namespaces
        .iter()
        .chain(workload_namespaces)
        .map(|namespace| namespace.value.clone())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_items_are_grouped_by_reason() {
        let problems = [
            Missing::new("the network as shop/web-a/main sees it", "its image has no shell"),
            Missing::new("no log of shop/db-0/main", "it never started (waiting: no room)"),
            Missing::new("the network as shop/web-b/main sees it", "its image has no shell"),
            Missing::new("the network as shop/api-a/main sees it", "its image has no shell"),
        ];
        let expected = [
            "the network as shop/web-a/main sees it and 2 more: its image has no shell",
            "no log of shop/db-0/main: it never started (waiting: no room)",
        ];
        assert_eq!(by_reason(&problems), expected);
        assert!(by_reason(&[]).is_empty());
    }
}
