//! Maintains the graph of which workload calls which, and lists the failed calls when a scenario does not pass.

use crate::bus::Emitter;
use crate::release::Release;
use gauntlet_cluster::{Cluster, connections};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::{Manifest, Manifests, replacement};
use gauntlet_model::Capability;
use gauntlet_model::connections::{Edge, Graph, Peer, declared};
use gauntlet_recording::{Event, Info};
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;

findings! {
    Replaceable { host: String } = "host-replaceable"
        => format!("{host} is outside of the cluster: {}", replacement::hint(host));
    FailedCall { caller: String, obstacle: Finding } = "failed-call" => format!("possible cause: {caller}: {obstacle}");
}

/// The maximum number of failed calls listed for one failure. The HTML report lists all of them.
const MAX_LISTED_CALLS: usize = 8;

const READ_WITHIN: Duration = Duration::from_secs(15);

pub(crate) struct Connections {
    cluster: Arc<dyn Cluster>,
    manifests: Vec<Manifest>,
    emitter: Emitter,
    graph: Mutex<Graph>,
}

impl Connections {
    /// Initializes the graph with the calls that the workloads' configuration declares.
    pub fn new(cluster: Arc<dyn Cluster>, release: &Release, emitter: Emitter) -> Self {
        // Use the objects as the manifests render them, because in the deployed objects stubs have replaced the
        // arguments that name other workloads. Add the objects that operators created.
        let created = release.deployed.get(release.objects.len()..).unwrap_or_default();
        let manifests = Manifest::rendered(&[release.system.known_objects(), created].concat());
        let graph = declared::graph(&Manifests::new(&manifests));
        let connections = Self { cluster, manifests, emitter, graph: Mutex::default() };
        connections.add(graph.edges().to_vec());
        connections
    }

    pub fn graph(&self) -> Graph {
        self.graph.lock().clone()
    }

    pub fn add(&self, edges: Vec<Edge>) {
        let mut graph = self.graph.lock();
        let before = graph.clone();
        graph.add(edges);
        if *graph != before {
            self.emitter.emit(Event::Connections { graph: graph.clone() });
        }
    }

    /// The calls that pods have tried since the previous scenario ended, or else since they started.
    pub async fn observed(&self) -> Result<Graph, Error> {
        let manifests = Manifests::new(&self.manifests);
        let read = tokio::time::timeout(READ_WITHIN, connections::observed(self.cluster.as_ref(), &manifests)).await;
        let read = read.unwrap_or_else(|_| Err(Error::harness("the cluster does not answer")));
        read.map_err(|error| error.doing("cannot read the connections of pods"))
    }

    /// Adds the calls of an undisturbed deployment to the graph, and returns them. If `has_failed`, also reports the
    /// failed calls as possible causes.
    pub async fn record(&self, has_failed: bool) -> Vec<Edge> {
        let edges = self.edges().await;
        if has_failed {
            self.explain(&edges);
        }
        self.add(edges.clone());
        edges
    }

    /// Returns the calls that may explain a failure. Call this before collecting diagnostics, because diagnostics add
    /// DNS lookups from inside pods.
    pub async fn after_scenario(&self, info: Info, has_failed: bool) -> Vec<Edge> {
        // Skip scenarios that enter pods, because Gauntlet's probes from there look like the pods' own calls. Also skip
        // scenarios with faults, unless they have failed.
        if info.needs.contains(&Capability::EnterPods) || !(info.disturbs_nothing || has_failed) {
            return vec![];
        }
        if info.disturbs_nothing {
            return self.record(has_failed).await;
        }
        let mut edges = self.edges().await;
        // Ignore calls to DNS: diagnostics that were collected during a fault may have made these lookups.
        edges.retain(|edge| edge.to != Peer::dns());
        self.explain(&edges);
        edges
    }

    /// Discards the calls observed so far, so that they are not attributed to the next scenario.
    pub async fn forget(&self) {
        self.cluster.forget_activity().await.unwrap_or_else(|error| self.emitter.note(error.to_string()));
    }

    /// An error is only noted, since no verdict depends on the graph.
    async fn edges(&self) -> Vec<Edge> {
        let observed = self.observed().await.inspect_err(|error| self.emitter.note(error.to_string()));
        observed.unwrap_or_default().edges().to_vec()
    }

    fn explain(&self, edges: &[Edge]) {
        let calls = edges.iter().flat_map(|edge| {
            edge.obstacles
                .iter()
                .map(|obstacle| FailedCall { caller: edge.from.to_string(), obstacle: obstacle.clone() })
        });
        calls.take(MAX_LISTED_CALLS).for_each(|call| self.emitter.remark(call));
        let unresolved = edges.iter().filter(|edge| edge.obstacles.iter().any(Finding::is::<connections::NotResolved>));
        // A name with two labels, such as `db.shpo`, is more likely a Service with a wrong namespace than a host.
        let mut hosts = unresolved.map(|edge| edge.to.name.clone()).filter(|host| host.matches('.').count() > 1);
        if let Some(host) = hosts.find(|host| replacement::is_outside(host)) {
            self.emitter.remark(Replaceable { host });
        }
    }
}
