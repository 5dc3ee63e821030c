//! Collects the workloads that a failed check is about, with the observed states and the logs of their pods.

use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_checks::startup::NotStarted;
use gauntlet_cluster::ready::{is_ready, statuses};
use gauntlet_engine::failure::Failure;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, selector};
use gauntlet_recording::interval::Target;
use gauntlet_recording::timeline::DiagnosticsFile;
use gauntlet_recording::{CheckResult, Subject};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use kube::ResourceExt;
use std::sync::Arc;

/// The maximum number of logs in one explanation. The logs of replicas are mostly alike.
const MAX_LOGS: usize = 4;

pub(super) struct FailedCheck<'a> {
    pub failure: Failure<'a>,
    pub manifests: &'a Manifests<'a>,
    pub result: &'a CheckResult,
    /// The Service that the check's subject names.
    pub service: Option<&'a Manifest>,
    pub workloads: Vec<Workload<'a>>,
}

impl<'a> FailedCheck<'a> {
    pub fn new(failure: Failure<'a>, manifests: &'a Manifests<'a>, result: &'a CheckResult) -> Self {
        let mut failed_check = Self { failure, manifests, result, service: None, workloads: vec![] };
        if let Some(Subject::Client(name)) = &result.check.subject {
            // If the subject is not a known endpoint, take the Service's name from the start of the subject's name. The
            // rest may name a pod or a port.
            let endpoint = failure.endpoints.iter().find(|endpoint| endpoint.name == *name);
            let name =
                endpoint.map_or_else(|| name.split([' ', ':']).next().unwrap_or(name), |endpoint| &endpoint.service);
            let is_named_service = |manifest: &&Manifest| {
                manifest.name() == name
                    && endpoint.is_none_or(|known_endpoint| known_endpoint.namespace == manifest.namespace())
            };
            failed_check.service = manifests.by_kind("Service").find(is_named_service);
        }
        failed_check.workloads =
            manifests.workloads.iter().copied().filter(|workload| failed_check.is_about(workload)).collect();
        failed_check
    }

    fn is_about(&self, workload: &Workload<'a>) -> bool {
        let deployment = self.failure.deployment;
        let facts = self.failure.facts;
        match &self.result.check.subject {
            Some(Subject::Workload(name)) => workload.name == name,
            Some(Subject::Pod(name)) => pods_of(workload, &facts.before).any(|pod| pod.name_any() == *name),
            Some(Subject::Client(name) | Subject::Store(name)) => {
                match (deployment.store(name), deployment.pipelines().find(|pipeline| pipeline.name.value == *name)) {
                    (Some(store), _) => store.involves(workload.name),
                    (None, Some(pipeline)) => pipeline.involves(workload.name),
                    (None, None) => self.manifests.services(workload).any(|service| {
                        self.service.is_some_and(|checked_service| std::ptr::eq(checked_service, service))
                    }),
                }
            }
            _ => {
                self.result.check.is(STEADY_STATE)
                    && workload.is_serving()
                    && self.pods(workload).any(|pod| !is_ready(pod))
            }
        }
    }

    /// The workload's pods at the end of the scenario.
    pub fn pods(&self, workload: &Workload<'a>) -> impl Iterator<Item = &'a Pod> + use<'a> {
        pods_of(workload, &self.failure.facts.after)
    }

    /// Whether the check fails because pods do not start, keep running or become ready.
    pub fn is_of_pods(&self) -> bool {
        self.result.check.is(STEADY_STATE) || matches!(self.result.check.subject, Some(Subject::Workload(_)))
    }

    pub fn is_of_records(&self) -> bool {
        self.failure.deployment.records().any(|record| record.name.value == self.result.check.subject_name())
    }

    /// The logs of one container of a pod: the log from before its last restart, and then the current log.
    pub fn logs_of(&self, pod: &Pod, container: &str) -> Vec<&'a DiagnosticsFile> {
        let name = format!("/logs/{}.{}.{container}", pod.namespace().unwrap_or_default(), pod.name_any());
        let last = |ending: &str| {
            self.failure.facts.files.iter().rfind(|file| file.path.ends_with(&format!("{name}{ending}")))
        };
        last(".previous.log").into_iter().chain(last(".log")).collect()
    }

    /// Whether the check is about records (data written through the application's API), and this workload serves the
    /// requests that write them.
    fn serves_records(&self, workload: &Workload<'a>) -> bool {
        let records =
            self.failure.deployment.records().filter(|record| record.name.value == self.result.check.subject_name());
        let mut hosts = records.flat_map(|records| records.requests()).map(|request| request.host());
        hosts
            .any(|host| self.manifests.services(workload).any(|service| host.split('.').next() == Some(service.name())))
    }

    /// The fault targets that belong to the workload.
    fn fault_targets(&self, workload: &Workload<'a>) -> impl Iterator<Item = &'a Target> {
        let intervals = self.failure.observations.faults.iter().flat_map(|fault| &fault.interval);
        let targets = intervals.flat_map(|interval| &interval.targets);
        targets.filter(|target| target.namespace == workload.namespace && target.workload == workload.name)
    }

    /// The workloads whose logs may explain the failure. For a check of records (data written through the application's
    /// API), any workload may have lost the data. The list then has the workloads that serve the API, followed by the
    /// workloads that a fault hit.
    fn involved(&self) -> Vec<Workload<'a>> {
        if !self.is_of_records() {
            return self.workloads.clone();
        }
        let (serving, others): (Vec<_>, Vec<_>) =
            self.manifests.workloads.iter().copied().partition(|workload| self.serves_records(workload));
        serving
            .into_iter()
            .chain(others.into_iter().filter(|workload| self.fault_targets(workload).next().is_some()))
            .collect()
    }

    /// The paths of the relevant logs: of deleted pods, of containers that crashed or are not ready, and of containers
    /// that serve the check's records.
    pub fn logs(&self) -> Vec<String> {
        let facts = self.failure.facts;
        let mut logs = Vec::new();
        let unstarted_container =
            self.result.finding.read::<NotStarted>().and_then(|not_started| not_started.container);
        for workload in &self.involved() {
            let is_suspect = |status: &&ContainerStatus| {
                status.restart_count > 0
                    || unstarted_container.as_ref() == Some(&status.name)
                    || self.serves_records(workload)
            };
            for pod in self.pods(workload) {
                let is_stuck = self.result.check.is(STEADY_STATE) && !is_ready(pod);
                let suspects = statuses(pod).filter(|status| is_suspect(status) || (is_stuck && !status.ready));
                logs.extend(suspects.filter_map(|suspect| self.logs_of(pod, &suspect.name).first().copied()));
            }
            // Also include the pods that faults targeted. Such a pod may have been created after one fault and deleted
            // by the next, so that it is missing from `facts.before`.
            let targeted_pods = self.fault_targets(workload).flat_map(|target| target.pods.clone());
            let names = pods_of(workload, &facts.before).map(ResourceExt::name_any).chain(targeted_pods);
            let deleted_pod_prefixes =
                Vec::from_iter(names.map(|name| format!("/logs/gone/{}.{name}.", workload.namespace)));
            logs.extend(
                facts.files.iter().filter(|file| deleted_pod_prefixes.iter().any(|name| file.path.contains(name))),
            );
        }
        logs.into_iter()
            .filter(|file| !file.excerpt.trim().is_empty())
            .take(MAX_LOGS)
            .map(|file| file.path.clone())
            .collect()
    }
}

pub(super) fn pods_of<'p>(workload: &Workload<'_>, pods: &'p [Arc<Pod>]) -> impl Iterator<Item = &'p Pod> + use<'p> {
    let labels = workload.labels().into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    let belongs_to_workload = |pod: &&Pod| {
        // The pods of another workload may also have all of these labels, so check the pod's name too. Compare only the
        // first 40 characters, since Kubernetes truncates a long workload name in pod names.
        let has_name_prefix = pod.name_any().starts_with(workload.name.get(..40).unwrap_or(workload.name));
        has_name_prefix
            && pod.namespace().as_deref() == Some(workload.namespace)
            && selector::carries(pod.labels(), &labels)
    };
    pods.iter().map(Arc::as_ref).filter(belongs_to_workload).collect::<Vec<&Pod>>().into_iter()
}
