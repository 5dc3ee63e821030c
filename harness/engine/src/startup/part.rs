//! The start of a part of a deployment, for which the rest waits.

use super::{Start, StartupDelays, StartupFailure, result};
use crate::phases::{input_of, is_synced};
use gauntlet_cluster::startup::{Problem, WorkloadRef};
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::Outcome;
use gauntlet_core::manifests::{Manifest, deadlock};
use gauntlet_core::startup::StartupCause;

#[derive(Default)]
pub(crate) struct Part {
    /// Its Jobs and Pods that must succeed: it is not enough that they run.
    pub ending: Vec<WorkloadRef>,
    /// The other workloads. It may be waiting for those that start meanwhile, and their problems are not judged yet.
    pub beside: Vec<WorkloadRef>,
}

impl Part {
    /// Names what has not succeeded yet.
    pub(super) fn unmet_conditions(&self, snapshot: &Snapshot) -> Vec<String> {
        let running = self.ending.iter().filter(|workload| !has_succeeded(workload, snapshot));
        running
            .map(|workload| format!("{} {} has to succeed first", workload.kind.to_lowercase(), workload.name))
            .collect()
    }
}

/// Whether a problem counts for the part. While others start, their next waves may bring an object that it lacks.
pub(super) fn is_judged(problem: &Problem, beside: &[WorkloadRef], present: &[Problem], snapshot: &Snapshot) -> bool {
    let starts = |workload: &WorkloadRef| {
        workload.is_pending(snapshot) && present.iter().all(|other| other.workload != *workload)
    };
    let may_come = matches!(problem.cause, StartupCause::MissingObject { .. }) && beside.iter().any(starts);
    !beside.contains(&problem.workload) && !may_come
}

impl Start<'_> {
    /// Generated Secrets exist from the beginning, and would hide that their sources are in a later wave.
    ///
    /// # Errors
    /// The workloads that need such a Secret.
    pub fn check_order_of_secrets(&self) -> Result<(), StartupFailure> {
        let deployment = self.system.known_deployment()?;
        let inputs = &self.system.inputs;
        let synced =
            Vec::from_iter(self.system.given.iter().flatten().filter(|object| is_synced(object, inputs)).cloned());
        let synced = Manifest::rendered(&synced);
        let mut results = Vec::new();
        for found in deadlock::in_waves(&synced) {
            let own = input_of(&found.workload.manifest.object, inputs);
            let is_generated = |manifest: &Manifest| !self.system.known_objects().contains(&manifest.object);
            if found
                .definitions
                .iter()
                .all(|definition| input_of(&definition.object, inputs) == own && is_generated(definition))
            {
                let cause = StartupCause::MissingObject { object: found.object };
                let problem = Problem { workload: found.workload.into(), pod: None, container: None, cause };
                let mut result =
                    result(self.scenario, deployment, problem, Outcome::Failed, vec![], StartupDelays::default());
                result.finding =
                    result.finding.hint("Argo CD applies its source only later: move that to an earlier wave");
                results.push(result);
            }
        }
        if results.is_empty() { Ok(()) } else { Err(StartupFailure::Failed(results)) }
    }
}

fn has_succeeded(workload: &WorkloadRef, snapshot: &Snapshot) -> bool {
    if workload.kind == "Pod" {
        let pod = snapshot.pod(&workload.namespace, &workload.name);
        return pod.and_then(|pod| pod.status.as_ref()?.phase.as_deref()) == Some("Succeeded");
    }
    let job = gauntlet_cluster::ready::find(&snapshot.jobs, (&workload.namespace, &workload.name));
    job.map_or(workload.is_deleted_at_end, |job| {
        job.status.as_ref().is_some_and(|status| status.completion_time.is_some())
    })
}
