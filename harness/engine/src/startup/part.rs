//! Waits for one part of a deployment to start, such as a sync wave, before the rest is applied.

use super::{Start, StartupFailure, foreseen};
use crate::phases::{input_of, is_synced};
use gauntlet_checks::startup::StartupCause;
use gauntlet_cluster::startup::{Problem, WorkloadRef};
use gauntlet_cluster::view::Snapshot;
use gauntlet_manifests::{Manifest, deadlock};

#[derive(Default)]
pub(crate) struct Part {
    /// The part's Jobs and Pods that must run to successful completion.
    pub ending: Vec<WorkloadRef>,
    /// The workloads outside of the part. The part may depend on those that start concurrently, but their own problems
    /// are not reported yet.
    pub beside: Vec<WorkloadRef>,
}

impl Part {
    /// Describes each Job or Pod of `ending` that has not succeeded yet.
    pub(super) fn unmet_conditions(&self, snapshot: &Snapshot) -> Vec<String> {
        let running = self.ending.iter().filter(|workload| !has_succeeded(workload, snapshot));
        running
            .map(|workload| format!("{} {} has to succeed first", workload.kind.to_lowercase(), workload.name))
            .collect()
    }
}

/// Whether a problem is reported for this part. A problem is not reported if it belongs to one of the workloads
/// `beside` the part. A missing object is also not reported while those workloads are starting, because a later sync
/// wave of their application may still create the object.
pub(super) fn is_judged(problem: &Problem, beside: &[WorkloadRef], present: &[Problem], snapshot: &Snapshot) -> bool {
    let is_starting = |workload: &WorkloadRef| {
        workload.is_pending(snapshot) && present.iter().all(|other| other.workload != *workload)
    };
    let may_be_created_later =
        matches!(problem.cause, StartupCause::MissingObject { .. }) && beside.iter().any(is_starting);
    !beside.contains(&problem.workload) && !may_be_created_later
}

impl Start<'_> {
    /// Checks that no workload needs a Secret whose source (such as a SealedSecret) is in a later sync wave. Deploying
    /// would not reveal this, because Gauntlet generates such Secrets up front.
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
            let workload_input = input_of(&found.workload.manifest.object, inputs);
            let is_generated = |manifest: &Manifest| !self.system.known_objects().contains(&manifest.object);
            if found
                .definitions
                .iter()
                .all(|definition| input_of(&definition.object, inputs) == workload_input && is_generated(definition))
            {
                let cause = StartupCause::MissingObject { object: found.object };
                let problem = Problem { workload: found.workload.into(), pod: None, container: None, cause };
                let mut result = foreseen(self.scenario, deployment, problem);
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
