//! A provider that shares one real kind cluster among the tests that the script `kind/experiments` runs one at a time.
//! Each run removes what it has deployed. The cluster is gone once the script stops its Docker daemon.

use async_trait::async_trait;
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::remote::{ClusterBackend, RemoteCluster};
use gauntlet_cluster::{Access, Cluster, Provider, ownership};
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use gauntlet_model::contract::workload::Image;
use gauntlet_provider_embedded::default_state_dir;
use gauntlet_provider_kind::Kind;
use gauntlet_provider_kind::load::Agent;
use gauntlet_provider_kind::topology::{NodeImage, Topology};
use k8s_openapi::api::core::v1::Node;
use kube::api::{Api, Patch, PatchParams};
use serde_json::{Value, json};
use std::path::PathBuf;
use std::time::Duration;

const ID: &str = "experiments";

const NODE_IMAGE: &str = "gauntlet.invalid/gauntlet/node:packaged";

const WORKERS: u8 = 3;

const EMPTY_WITHIN: Duration = Duration::from_secs(300);

/// The directory in which `kind/experiments` has built the images; `None` outside of that script.
pub fn images() -> Option<PathBuf> {
    std::env::var_os("GAUNTLET_TEST_KIND_IMAGES").map(PathBuf::from)
}

pub struct SharedKind(Kind);

impl SharedKind {
    pub fn new() -> Result<Self, Error> {
        let topology = Topology::choose(None, NodeImage::Own(NODE_IMAGE))?;
        let agent = Agent::Built(format!("gauntlet.invalid/gauntlet/agent:{ID}"));
        let archives = images().map(|directory| directory.join("small.tar")).into_iter().collect();
        Ok(Self(Kind::new(default_state_dir(), topology, agent, archives)))
    }
}

#[async_trait]
impl Provider for SharedKind {
    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn adapt(&self, objects: Vec<Value>, images: &[Image]) -> Vec<Value> {
        self.0.adapt(objects, images)
    }

    async fn check(&self) -> Result<(), Error> {
        self.0.check().await
    }

    async fn launch(&self, wanted: ClusterSpec) -> Result<Box<dyn Cluster>, Error> {
        if self.0.ids()?.is_empty() {
            self.0.launch(ClusterSpec::bare(ID, WORKERS)).await?;
        }
        let cluster = self.0.attach(ID).await?.ok_or_else(|| Error::harness("the kind cluster is gone"))?;
        let backend = Box::new(Emptied { real: cluster.backend, run: wanted.run });
        Ok(Box::new(RemoteCluster { backend, ..cluster }))
    }

    fn ids(&self) -> Result<Vec<String>, Error> {
        self.0.ids()
    }

    async fn find(&self, id: &str) -> Result<Option<Box<dyn Cluster>>, Error> {
        self.0.find(id).await
    }

    async fn discard(&self, id: &str) -> Result<(), Error> {
        self.0.discard(id).await
    }
}

/// A backend whose shutdown removes the run's objects and keeps the cluster.
struct Emptied {
    real: Box<dyn ClusterBackend>,
    run: String,
}

#[async_trait]
impl ClusterBackend for Emptied {
    fn denies(&self, capability: Capability) -> Option<String> {
        self.real.denies(capability)
    }

    fn is_on_this_machine(&self) -> bool {
        self.real.is_on_this_machine()
    }

    async fn shutdown(&self, access: &Access, _: &str) -> Result<(), Error> {
        let (_, errors) = ownership::remove(access, |run| run == self.run, EMPTY_WITHIN).await;
        errors.into_iter().next().map_or(Ok(()), Err)?;
        // A run takes this label from the control plane node, but the next run's self-test needs it for its volume.
        let node = format!("gauntlet-{ID}-control-plane");
        let patch = Patch::Merge(json!({"metadata": {"labels": {"kubernetes.io/hostname": node}}}));
        let labelled = Api::<Node>::all(access.client.clone()).patch(&node, &PatchParams::default(), &patch).await;
        labelled.map(drop).map_err(|error| Error::harness(format!("cannot label {node}: {error}")))
    }
}
