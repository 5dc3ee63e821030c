//! Documented symptoms and their causes. Each symptom must appear with its cause and disappear once that is corrected.

mod validation;

use gauntlet_core::Error;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::cause::Cause;
use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::reference::{OverlayFilter, Ref};
use gauntlet_core::contract::section::Entry;
use gauntlet_core::yaml::Located;
use serde::Deserialize;

/// A symptom, and a mistake that produces it.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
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
    pub overlays: OverlayFilter,
}

impl Symptom {
    /// # Errors
    /// The overlay has no such symptom.
    pub fn named<'a>(deployment: Deployment<'a>, words: &str) -> Result<&'a Self, Error> {
        let found = deployment.entries::<Self>().find(|entry| entry.symptom.value == words);
        found.ok_or_else(|| Error::input(format!("`troubleshooting` has no symptom `{words}` for this overlay")))
    }
}

/// How a symptom shows. Where no workload is named, it shows on the one that the cause restarts,
/// or else on the object that has the mistake.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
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
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct RouteStatus {
    /// The entry of `ingresses` whose route fails.
    pub ingress: Ref,
    /// 502 if the backend refuses connections, 503 if it has no ready endpoint, 504 if connections time out.
    pub status: u16,
}

/// A line in a log.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct LogLine {
    /// The workload that logs the line.
    pub workload: Ref,
    /// A part of the line.
    pub has: String,
}

impl Entry for Symptom {
    const KEY: &'static str = "troubleshooting";
    const DESCRIPTION: &'static str = "Documented symptoms, each with a mistake that must produce it.";

    fn promise(&self) -> Option<&Ref> {
        Some(&self.promise)
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn namespace(&self) -> Option<&Ref> {
        self.cause.as_ref().map(|cause| &cause.namespace)
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        validation::symptom(validation, self);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::yaml;

    #[test]
    fn signs_parse_from_yaml() {
        let sign = |text: &str| yaml::parse::<Sign>("system.yaml", text).unwrap();
        assert_eq!(sign("not-scaled"), Sign::NotScaled);
        assert!(matches!(sign("{route-silent: shop}"), Sign::RouteSilent(ingress) if ingress.value == "shop"));
        assert!(matches!(sign("{log: {workload: db, has: FATAL}}"), Sign::Log(line) if line.has == "FATAL"));
    }
}
