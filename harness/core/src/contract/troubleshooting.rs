//! Documented symptoms and their causes. Each symptom must appear with its cause and disappear once that is corrected.

use super::model::{Only, Ref};
use crate::yaml::Located;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// A symptom, and a mistake that produces it.
#[derive(Debug, Clone, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Symptom {
    /// The symptom in the document's words.
    pub symptom: Located<String>,
    /// The mistake that produces it. Absent only for `node-not-ready`, which stops a node.
    #[serde(default)]
    pub cause: Option<Cause>,
    /// How the symptom shows.
    pub seen: Sign,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: Only,
}

/// A mistake in one object: strategic merge patches without directives, as `kubectl patch` takes them.
#[derive(Debug, Clone, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Cause {
    /// The kind of the object that gets the mistake.
    pub kind: CauseKind,
    /// The name of the object.
    pub name: Ref,
    /// The namespace of the object.
    pub namespace: Ref,
    /// What is wrong in its `spec`.
    #[serde(default)]
    pub spec: Value,
    /// What is wrong in its labels and annotations.
    #[serde(default)]
    pub metadata: Value,
    /// What is wrong in the `data` of a ConfigMap or a Secret; that of a Secret is in Base64. `null` stands for a key that is missing.
    #[serde(default)]
    pub data: Value,
    /// Objects that are part of the mistake: they are created before it, and deleted once it is corrected.
    #[serde(default)]
    pub creates: Vec<Value>,
    /// A workload that must restart to pick up the mistake: pods of a Deployment or DaemonSet are replaced, and a Job
    /// is rerun. It restarts again once the mistake is corrected.
    #[serde(default)]
    pub restarts: Option<Ref>,
}

impl Cause {
    /// The patch of the whole object.
    pub fn patch(&self) -> Value {
        let parts = [("metadata", &self.metadata), ("spec", &self.spec), ("data", &self.data)];
        let given = parts.into_iter().filter(|(_, part)| !part.is_null());
        given.map(|(name, part)| (name.to_owned(), part.clone())).collect::<Map<String, Value>>().into()
    }
}

/// The kinds of objects that can have the mistake.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum CauseKind {
    Deployment,
    StatefulSet,
    DaemonSet,
    Job,
    Service,
    ConfigMap,
    Secret,
    Ingress,
    NetworkPolicy,
    HorizontalPodAutoscaler,
}

impl CauseKind {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Deployment => "Deployment",
            Self::StatefulSet => "StatefulSet",
            Self::DaemonSet => "DaemonSet",
            Self::Job => "Job",
            Self::Service => "Service",
            Self::ConfigMap => "ConfigMap",
            Self::Secret => "Secret",
            Self::Ingress => "Ingress",
            Self::NetworkPolicy => "NetworkPolicy",
            Self::HorizontalPodAutoscaler => "HorizontalPodAutoscaler",
        }
    }

    pub fn runs_pods(self) -> bool {
        matches!(self, Self::Deployment | Self::StatefulSet | Self::DaemonSet | Self::Job)
    }
}

/// How a symptom shows. Where no workload is named, it shows on the one that the cause restarts, or else on the object that has the
/// mistake.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Sign {
    /// One of its pods has this status, as `kubectl get pods` prints it. `Pending` means unschedulable.
    Status(String),
    /// One of its pods is running and has reached the failure threshold of its readiness probe.
    NotReady,
    /// A container of its pods has restarted since the mistake was applied.
    Restarted,
    /// A container of its pods uses more CPU than it requests, according to the metrics API.
    HighCpu,
    /// One of its pods waits for an unbound claim.
    ClaimPending,
    /// One of its pods is still in the phase `Pending` half a minute after its creation, for any reason.
    StaysPending,
    /// The Job has a pod and has not ended half a minute after its start.
    Unfinished,
    /// No ready pod is behind the Service.
    NoEndpoints,
    /// No ServiceMonitor that was deployed leads to a pod through the Service.
    NotScraped,
    /// The autoscaler reports that it cannot compute the replica count.
    NotScaled,
    /// A container of a workload has just written a line with this text.
    Log(LogLine),
    /// A backend of this Ingress does not respond to requests from the ingress controller's position in the network.
    RouteSilent(Ref),
    /// As `route-silent`, in a way for which ingress-nginx responds with this status.
    RouteStatus(RouteStatus),
    /// A job submitted to this pipeline is accepted but not done in time.
    JobsWait(Ref),
    /// A node is not ready.
    NodeNotReady,
}

/// An error response of the ingress controller.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct RouteStatus {
    /// The entry of `ingresses` whose route fails.
    pub ingress: Ref,
    /// 502 if the backend refuses connections, 503 if it has no ready endpoint, 504 if connections time out.
    pub status: u16,
}

/// A line in a log.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct LogLine {
    /// The workload that logs the line.
    pub workload: Ref,
    /// A part of the line.
    pub has: String,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::yaml;
    use serde_json::json;

    #[test]
    fn patch_contains_only_the_given_fields() {
        let cause = "{kind: Service, name: web, namespace: shop, metadata: {labels: {app: null}}}";
        let cause: Cause = yaml::parse("system.yaml", cause).unwrap();
        assert_eq!(cause.patch(), json!({"metadata": {"labels": {"app": null}}}));
    }

    #[test]
    fn signs_parse_from_yaml() {
        let sign = |text: &str| yaml::parse::<Sign>("system.yaml", text).unwrap();
        assert_eq!(sign("not-scaled"), Sign::NotScaled);
        assert!(matches!(sign("{route-silent: shop}"), Sign::RouteSilent(ingress) if ingress.value == "shop"));
        assert!(matches!(sign("{log: {workload: db, has: FATAL}}"), Sign::Log(line) if line.has == "FATAL"));
    }
}
