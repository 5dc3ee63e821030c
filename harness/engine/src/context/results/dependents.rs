//! Results about running workloads that depend on an operator which is not installed. Neither a pass nor a failure
//! shows how such a workload would behave with the operator.

use super::ResultContext;
use crate::evidence::has_defect;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_model::connections::Peer;
use gauntlet_model::proposal::{Dependents, OperatorAbsent};
use gauntlet_recording::{CheckResult, Subject};
use kube::ResourceExt;

impl ResultContext {
    /// Returns the workloads that depend on an operator which is not installed, judging by their manifests and by the
    /// calls that have been observed.
    pub fn dependents(&self) -> Dependents {
        let absent = &self.release.system.absent_operators;
        if absent.is_empty() { Dependents::new() } else { absent.dependents_with(&self.connections()) }
    }

    /// The absent operator on which every workload depends that the result is about. A check of a pod or a Service is
    /// about the workloads behind it. `None` for a defect of the workload itself.
    pub(super) fn absent_operator(&self, result: &CheckResult) -> Option<OperatorAbsent> {
        if has_defect(result) || self.release.system.absent_operators.is_empty() {
            return None;
        }
        let dependents = self.dependents();
        let workloads = result.check.subject.iter().flat_map(|subject| self.workloads_behind(subject));
        let reasons: Option<Vec<_>> = workloads.map(|workload| dependents.get(&workload)).collect();
        reasons?.pop().cloned()
    }

    fn workloads_behind(&self, subject: &Subject) -> Vec<Peer> {
        let absent = &self.release.system.absent_operators;
        let snapshot = self.view().snapshot();
        let declared_dependents = absent
            .dependents()
            .keys()
            .map(|dependent| WorkloadRef::new(&dependent.kind, &dependent.namespace, &dependent.name));
        let all = self.workloads.iter().cloned().chain(declared_dependents);
        let peer = |WorkloadRef { kind, namespace, name, .. }| Peer { kind, namespace, name };
        match subject {
            Subject::Workload(name) => all.filter(|workload| workload.name == *name).map(peer).collect(),
            Subject::Pod(name) => {
                all.filter(|workload| workload.pods(&snapshot).any(|pod| pod.name_any() == *name)).map(peer).collect()
            }
            Subject::Client(name) => {
                let endpoints = self.endpoints.iter().filter(|endpoint| endpoint.name == *name);
                endpoints.flat_map(|endpoint| absent.behind(&endpoint.namespace, &endpoint.service)).collect()
            }
            _ => vec![],
        }
    }
}
