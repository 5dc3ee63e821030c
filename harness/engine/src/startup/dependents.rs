//! Handles the start of *dependents*: workloads that depend on an operator which is not installed. Gauntlet waits only
//! briefly for them, and fails them only for problems that the missing operator cannot explain. All other workloads are
//! checked as usual.

use super::{NAMED, Start, StartupDelays, result};
use crate::evidence::Evidence;
use crate::generated::may_depend_on_values;
use crate::system::System;
use gauntlet_checks::startup::StartupCause;
use gauntlet_cluster::connections;
use gauntlet_cluster::startup::{Existing, Problem, WorkloadRef, unready};
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::{Finding, Outcome};
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::connections::{Graph, Peer, declared};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::proposal::{Dependents, OperatorAbsent};
use gauntlet_recording::CheckResult;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::Instant;

/// How long all other workloads must stay up before Gauntlet stops waiting for the dependents. A program that fails at
/// startup exits sooner than this.
const OTHERS_UP_FOR: Duration = Duration::from_secs(15);

impl Start<'_> {
    /// Splits the problems in two. Returns the problems that no absent operator explains, and an inconclusive result
    /// for each workload whose problem an absent operator may have caused.
    pub(super) async fn set_dependents_aside(
        &self,
        deployment: OverlayContract<'_>,
        problems: Vec<(Problem, Outcome)>,
    ) -> (Vec<(Problem, Outcome)>, Vec<CheckResult>) {
        let dependents = self.dependents().await;
        let snapshot = self.view.snapshot();
        let mut unexplained = Vec::new();
        let mut reported = BTreeSet::new();
        let mut results = Vec::new();
        for (problem, outcome) in problems {
            let Some(reason) = cause(self.system, &dependents, &problem) else {
                unexplained.push((problem, outcome));
                continue;
            };
            let evidence = Evidence::of_problem(self.access(), &snapshot, self.redactor, &problem).await;
            if evidence.symptoms.defect().is_some() {
                unexplained.push((problem, outcome));
            } else if results.len() < NAMED && reported.insert(problem.workload.clone()) {
                let late = StartupDelays::default();
                let seen = result(self.scenario, deployment, problem, Outcome::Inconclusive, &evidence, late);
                let finding = Finding::from(OperatorAbsent { seen: Some(seen.finding), ..reason.clone() });
                results.push(CheckResult { finding, ..seen });
            }
        }
        (unexplained, results)
    }

    /// Finds the dependents, from the manifests and from the calls that pods have tried so far.
    async fn dependents(&self) -> Dependents {
        let absent = &self.system.absent_operators;
        let calls = if absent.is_empty() { None } else { self.calls().await };
        calls.map_or_else(|| absent.dependents().clone(), |calls| absent.dependents_with(&calls))
    }

    /// The names of the workloads that cannot be waiting for any other workload. Such a workload opens no connections,
    /// and has no PVC that another workload might write to.
    pub(super) async fn isolated(&self) -> BTreeSet<String> {
        let Some(mut calls) = self.calls().await else { return BTreeSet::new() };
        let all = Manifest::rendered(self.system.known_objects());
        let manifests = Manifests::new(&all);
        calls.add(declared::graph(&manifests).edges().to_vec());
        let mut workloads = declared::workloads(&manifests);
        workloads.retain(|workload| {
            workload.spec()["hostNetwork"] != true
                && workload.needs().iter().all(|needed| needed.kind != "PersistentVolumeClaim")
                && calls.edges().iter().all(|edge| edge.from.name != workload.name)
        });
        workloads.iter().map(|workload| workload.name.to_owned()).collect()
    }

    /// All connections that pods have attempted. `None` unless the cluster is simulated, because other clusters do not
    /// report connections.
    async fn calls(&self) -> Option<Graph> {
        if !self.cluster.is_simulated() {
            return None;
        }
        let manifests = Manifest::rendered(self.system.known_objects());
        let calls = connections::observed(self.cluster, &Manifests::new(&manifests)).await;
        calls.inspect_err(|error| tracing::debug!(%error, "the calls of pods cannot be read")).ok()
    }
}

/// The absent operator that may be the cause of a problem.
fn cause<'a>(system: &System, dependents: &'a Dependents, problem: &Problem) -> Option<&'a OperatorAbsent> {
    let may_follow = match &problem.cause {
        StartupCause::MissingObject { object } => object
            .split_once(' ')
            .is_some_and(|(kind, name)| system.absent_operators.may_create(kind, &problem.workload.namespace, name)),
        cause => may_depend_on_values(cause),
    };
    dependents.get(&peer(&problem.workload)).filter(|_| may_follow)
}

fn peer(WorkloadRef { kind, namespace, name, .. }: &WorkloadRef) -> Peer {
    Peer { kind: kind.clone(), namespace: namespace.clone(), name: name.clone() }
}

/// Decides when only dependents are left to wait for.
#[derive(Default)]
pub(super) struct DependentsTimer {
    /// Workloads that have crashed for a reason of their own.
    crashed: BTreeSet<WorkloadRef>,
    /// Dependents that have shown a defect of their own. They are waited for like any other workload.
    defective: BTreeSet<WorkloadRef>,
    others_up_since: Option<Instant>,
}

impl DependentsTimer {
    /// Returns the workloads that Gauntlet must still wait for, and the problems that no absent operator explains.
    pub async fn judged(&mut self, start: &Start<'_>, mut problems: Vec<Problem>) -> (Vec<WorkloadRef>, Vec<Problem>) {
        let mut dependents = start.dependents().await;
        dependents.retain(|dependent, _| self.defective.iter().all(|workload| peer(workload) != *dependent));
        problems.retain(|problem| cause(start.system, &dependents, problem).is_none());
        self.crashed
            .extend(problems.iter().filter(|problem| problem.is_crash()).map(|problem| problem.workload.clone()));
        if !problems.is_empty() {
            self.others_up_since = None;
        }
        let is_awaited =
            |workload: &&WorkloadRef| self.crashed.contains(*workload) || !dependents.contains_key(&peer(workload));
        (start.workloads.iter().filter(is_awaited).cloned().collect(), problems)
    }

    /// Returns the problems of the dependents once the `awaited` workloads have stayed up for [`OTHERS_UP_FOR`], and
    /// nothing before then. `waited` is the time elapsed so far.
    pub async fn given_up(
        &mut self,
        start: &Start<'_>,
        awaited: &[WorkloadRef],
        (snapshot, existing): (&Snapshot, &Existing),
        waited: Duration,
    ) -> Vec<Problem> {
        let others: Vec<WorkloadRef> = awaited.iter().map(WorkloadRef::without_end).collect();
        if !unready(&others, snapshot, existing, &[], waited).is_empty() {
            self.others_up_since = None;
        }
        if self.others_up_since.get_or_insert_with(Instant::now).elapsed() < OTHERS_UP_FOR {
            return vec![];
        }
        let rest: Vec<WorkloadRef> =
            start.workloads.iter().filter(|workload| !awaited.contains(workload)).cloned().collect();
        let mut found = Start { workloads: &rest, ..*start }.problems(snapshot, existing);
        found.extend(unready(&rest, snapshot, existing, &found, waited));
        for problem in &found {
            let evidence = Evidence::of_problem(start.access(), snapshot, start.redactor, problem).await;
            if evidence.symptoms.defect().is_some() && self.defective.insert(problem.workload.clone()) {
                return vec![];
            }
        }
        found
    }
}
