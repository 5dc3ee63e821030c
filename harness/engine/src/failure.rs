//! The facts that are used to work out why a scenario failed.

use gauntlet_cluster::{Access, timeline};
use gauntlet_manifests::Manifest;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::connections::Edge;
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::Observations;
use gauntlet_recording::cause::Explanation;
use gauntlet_recording::timeline::{DiagnosticsFile, KubernetesEvent};
use k8s_openapi::api::core::v1::{Event, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::api::{Api, ListParams};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

const LISTED_WITHIN: Duration = Duration::from_secs(10);

/// Explains the failed checks of a scenario. The engine adds the line numbers of the manifest fields that are named.
pub type Explain = fn(Failure<'_>) -> Vec<Explanation>;

/// A scenario with failed checks.
#[derive(Clone, Copy)]
pub struct Failure<'a> {
    pub deployment: OverlayContract<'a>,
    /// The manifests as rendered, before stubs replaced any image.
    pub manifests: &'a [Manifest],
    pub endpoints: &'a [Endpoint],
    pub observations: &'a Observations,
    pub facts: &'a Facts,
}

/// What was observed on the cluster. Empty if the scenario only checked manifests.
#[derive(Debug, Default)]
pub struct Facts {
    /// The pods when the scenario began, and when it ended.
    pub before: Vec<Arc<Pod>>,
    pub after: Vec<Arc<Pod>>,
    /// The Kubernetes Events during the scenario.
    pub events: Vec<KubernetesEvent>,
    /// The network connections that pods have attempted.
    pub calls: Vec<Edge>,
    /// The scenario's diagnostics.
    pub files: Vec<DiagnosticsFile>,
}

/// The Events of these namespaces since a time. A namespace that cannot be read is left out; the diagnostics say why.
pub(crate) async fn events(access: &Access, namespaces: &BTreeSet<String>, since: Timestamp) -> Vec<KubernetesEvent> {
    let is_recent = |event: &&Event| {
        let last =
            event.last_timestamp.as_ref().map(|time| time.0).or_else(|| event.event_time.as_ref().map(|time| time.0));
        last.is_none_or(|last| last >= since)
    };
    let mut events = Vec::new();
    for namespace in namespaces {
        let api = Api::<Event>::namespaced(access.client.clone(), namespace);
        let all = ListParams::default();
        let Ok(Ok(listed)) = tokio::time::timeout(LISTED_WITHIN, api.list(&all)).await else { continue };
        events.extend(listed.items.iter().filter(is_recent).map(timeline::event_seen));
    }
    events
}
