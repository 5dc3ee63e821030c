//! Detects repeated Warning events.

use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use k8s_openapi::api::core::v1::Event;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use std::collections::{BTreeMap, BTreeSet};

/// A warning is reported only if it occurred `MIN_IN_SCENARIO` times in the undisturbed part of the scenario, and
/// `MIN_IN_TOTAL` times overall. Single warnings are common while pods start.
const MIN_IN_SCENARIO: usize = 2;
const MIN_IN_TOTAL: i32 = 3;

/// The Event reason of failed probes. Probes may have failed during the faults of earlier scenarios, so all
/// `MIN_PROBE_FAILURES` occurrences must be within this scenario.
const PROBE_FAILED: &str = "Unhealthy";
const MIN_PROBE_FAILURES: usize = 3;

/// The Event reasons that are ignored, because they are harmless or concern the cluster rather than the deployment.
const IGNORED_REASONS: [&str; 4] =
    ["DNSConfigForming", "MissingClusterDNS", "FailedToRetrieveImagePullSecret", "FailedToUpdateEndpointSlices"];

/// The name prefix of Gauntlet's objects, such as a Job that a scenario created from a CronJob.
const HARNESS_PREFIX: &str = "gauntlet-";

/// Warnings by Event object; the API server aggregates identical ones in one object.
#[derive(Debug, Default)]
pub struct Warnings(BTreeMap<String, Warning>);

#[derive(Debug)]
struct Warning {
    namespace: String,
    kind: String,
    name: String,
    text: String,
    count: i32,
    is_of_probe: bool,
    /// The times at which the Event was created or updated.
    seen: Vec<Timestamp>,
}

impl Warning {
    /// Whether the warning is about this workload, or about a ReplicaSet of this Deployment (named `NAME-HASH`).
    fn is_about(&self, workload: &WorkloadRef) -> bool {
        match (self.kind.as_str(), workload.kind.as_str()) {
            ("ReplicaSet", "Deployment") => {
                self.name.rsplit_once('-').is_some_and(|(name, hash)| name == workload.name && is_template_hash(hash))
            }
            (kind, workload_kind) => kind == workload_kind && self.name == workload.name,
        }
    }
}

/// Whether a readiness or a startup probe has failed. Such Events are ignored, and other checks notice if the pod
/// becomes unready. A deployment may tolerate failed probes on purpose, for example with a `failureThreshold` that
/// outlasts a leader election.
fn is_readiness_failure(event: &Event) -> bool {
    let is_liveness_failure = event.message.as_deref().is_some_and(|message| message.contains("Liveness probe"));
    event.reason.as_deref() == Some(PROBE_FAILED) && !is_liveness_failure
}

/// Whether the text can be a `pod-template-hash`. Kubernetes encodes that hash with only ten different characters, one
/// for each decimal digit.
fn is_template_hash(text: &str) -> bool {
    text.chars().all(|letter| "456789bcdf".contains(letter))
}

/// Repeated warnings about one workload or object.
#[derive(Debug, Default)]
pub struct Repeated {
    pub namespace: String,
    /// The warning messages, by object.
    pub messages: BTreeMap<String, String>,
    /// Pods among these objects.
    pub pods: BTreeSet<String>,
    /// Whether any of the objects is not a pod.
    pub is_of_others: bool,
    /// Whether the warnings concern a workload of the deployment or its pods.
    pub is_of_workload: bool,
}

impl Warnings {
    /// Records an Event that was just created or updated.
    pub fn notice(&mut self, event: &Event, now: Timestamp) {
        let about = &event.involved_object;
        let reason = event.reason.as_deref().unwrap_or_default();
        // Ignore autoscalers, which always warn until metrics are available. They are tested under load instead.
        let is_judged = about.kind.as_deref() != Some("HorizontalPodAutoscaler") && !IGNORED_REASONS.contains(&reason);
        let is_judged = is_judged && !is_readiness_failure(event);
        let is_from_harness =
            [&about.name, &event.message].into_iter().flatten().any(|text| text.contains(HARNESS_PREFIX));
        if event.type_.as_deref() != Some("Warning") || !is_judged || is_from_harness {
            return;
        }
        let known = self.0.entry(event.uid().unwrap_or_else(|| event.name_any())).or_insert_with(|| Warning {
            namespace: about.namespace.clone().unwrap_or_default(),
            kind: about.kind.clone().unwrap_or_default(),
            name: about.name.clone().unwrap_or_default(),
            text: String::new(),
            count: 0,
            is_of_probe: reason == PROBE_FAILED,
            seen: vec![],
        });
        let series = event.series.as_ref().and_then(|series| series.count);
        known.count = series.or(event.count).unwrap_or(1);
        known.text = format!("{reason}: {}", event.message.as_deref().unwrap_or_default());
        known.seen.push(now);
    }

    /// The warnings that have repeated since `since`, keyed by the name of their workload. If a warning's object
    /// belongs to no workload, the key is the object's name.
    pub fn repeated(
        &self,
        workloads: &[WorkloadRef],
        snapshot: &Snapshot,
        since: Timestamp,
    ) -> BTreeMap<String, Repeated> {
        let mut repeated: BTreeMap<String, Repeated> = BTreeMap::new();
        let is_repeated = |warning: &&Warning| {
            let occurrences = warning.seen.iter().filter(|at| **at >= since).count();
            warning.count >= MIN_IN_TOTAL
                && occurrences >= if warning.is_of_probe { MIN_PROBE_FAILURES } else { MIN_IN_SCENARIO }
        };
        for warning in self.0.values().filter(is_repeated) {
            let is_pod = warning.kind == "Pod";
            let owns_pod = |workload: &&WorkloadRef| {
                let mut pods = workload.pods(snapshot);
                pods.any(|pod| pod.namespace().as_ref() == Some(&warning.namespace) && pod.name_any() == warning.name)
            };
            let is_in_same_namespace = |workload: &WorkloadRef| workload.namespace == warning.namespace;
            let is_pod_controller =
                |workload: &&WorkloadRef| is_in_same_namespace(workload) && warning.is_about(workload);
            let workload =
                if is_pod { workloads.iter().find(owns_pod) } else { workloads.iter().find(is_pod_controller) };
            let owner = match workload {
                Some(workload) => workload.name.clone(),
                // A deleted pod, or an object that is not part of the deployment.
                None if is_pod || !workloads.iter().any(is_in_same_namespace) => continue,
                None => warning.name.clone(),
            };
            let about = format!("{} {}, {} times", warning.kind, warning.name, warning.count);
            let repeated = repeated.entry(owner).or_default();
            repeated.namespace.clone_from(&warning.namespace);
            repeated.messages.insert(about, warning.text.clone());
            repeated.is_of_workload |= workload.is_some();
            if is_pod {
                repeated.pods.insert(warning.name.clone());
            } else {
                repeated.is_of_others = true;
            }
        }
        repeated
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn event(kind: &str, name: &str, reason: &str, count: i32) -> Event {
        let about = json!({"kind": kind, "name": name, "namespace": "shop"});
        let metadata = json!({"name": format!("{name}.{reason}"), "namespace": "shop"});
        let event = json!({"metadata": metadata, "type": "Warning", "reason": reason, "message": "no", "count": count,
            "involvedObject": about});
        serde_json::from_value(event).unwrap()
    }

    #[test]
    fn warnings_about_a_controller_concern_its_workload() {
        let at = |second: i64| Timestamp::from_second(second).unwrap();
        let workloads = [WorkloadRef::new("StatefulSet", "shop", "db"), WorkloadRef::new("Deployment", "shop", "web")];
        for (kind, name, subject, is_of_workload) in [
            ("StatefulSet", "db", "db", true),
            ("Service", "db", "db", false),
            ("ReplicaSet", "web-5d76d8d7b", "web", true),
            ("ReplicaSet", "web-api-5d76d8d7b", "web-api-5d76d8d7b", false),
            ("ReplicaSet", "web-old", "web-old", false),
        ] {
            let mut warnings = Warnings::default();
            (3..5).for_each(|count| warnings.notice(&event(kind, name, "FailedCreate", count), at(count.into())));
            let repeated = warnings.repeated(&workloads, &Snapshot::default(), at(0));
            assert_eq!(repeated[subject].is_of_workload, is_of_workload, "{kind} {name}");
        }
    }

    #[test]
    fn of_failed_probes_only_those_of_liveness_are_warnings() {
        let pod = json!({"metadata": {"name": "web", "namespace": "shop", "uid": "u"},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
        let pods = vec![std::sync::Arc::new(serde_json::from_value(pod).unwrap())];
        let snapshot = Snapshot { pods, ..Snapshot::default() };
        let workloads = [WorkloadRef::new("Pod", "shop", "web")];
        for (reason, message, expected) in [
            ("Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 503", 0),
            ("Unhealthy", "Startup probe failed: refused", 0),
            ("Unhealthy", "Liveness probe failed: refused", 1),
            ("FailedMount", "no such secret", 1),
        ] {
            let mut warnings = Warnings::default();
            let now = Timestamp::UNIX_EPOCH;
            let event = |count| Event { message: Some(message.to_owned()), ..event("Pod", "web", reason, count) };
            (1..=3).for_each(|count| warnings.notice(&event(count), now));
            assert_eq!(warnings.repeated(&workloads, &snapshot, now).len(), expected, "{message}");
        }
    }

    #[test]
    fn only_warnings_repeated_without_a_disturbance_count() {
        let at = |second: i64| Timestamp::from_second(second).unwrap();
        let workloads = [WorkloadRef::new("StatefulSet", "shop", "db")];
        let repeated = |events: &[(Event, i64)]| {
            let mut warnings = Warnings::default();
            events.iter().for_each(|(event, second)| warnings.notice(event, at(*second)));
            warnings.repeated(&workloads, &Snapshot::default(), at(10)).into_keys().collect::<Vec<String>>()
        };
        let pvc = |count| event("PersistentVolumeClaim", "data", "ProvisioningFailed", count);
        assert_eq!(repeated(&[(pvc(1), 5), (pvc(2), 11), (pvc(3), 13)]), ["data"]);
        assert!(repeated(&[(pvc(5), 5), (pvc(6), 7), (pvc(7), 11)]).is_empty(), "once since then");
        assert!(repeated(&[(pvc(1), 11), (pvc(2), 13)]).is_empty(), "twice in all");
        let message = || Some("Liveness probe failed".to_owned());
        let probe = |count| Event { message: message(), ..event("StatefulSet", "db", "Unhealthy", count) };
        assert!(repeated(&[(probe(3), 11), (probe(4), 13)]).is_empty(), "twice during an earlier fault");
        assert_eq!(repeated(&[(probe(3), 11), (probe(4), 13), (probe(5), 15)]), ["db"]);
        let made_by_hand = |count| event("CronJob", "gauntlet-backup", "UnexpectedJob", count);
        assert!(repeated(&[(made_by_hand(3), 11), (made_by_hand(4), 13)]).is_empty());
        let autoscaler = |count| event("HorizontalPodAutoscaler", "web", "FailedGetResourceMetric", count);
        assert!(repeated(&[(autoscaler(3), 11), (autoscaler(4), 13)]).is_empty());
    }
}
