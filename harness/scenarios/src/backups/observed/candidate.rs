//! Infers a CronJob's purpose from its name, images and volumes. The CronJob's commands are not analysed.

use gauntlet_cluster::{images, jobs};
use gauntlet_engine::ScenarioContext;
use gauntlet_manifests::image::without_tag;
use gauntlet_manifests::{Manifest, list};
use gauntlet_model::connections::{Graph, Peer};
use gauntlet_model::contract::store::Store;
use gauntlet_model::contract::workload::WorkloadEntry;
use gauntlet_stores::driver::{self, Members};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// A CronJob that may be a backup.
pub struct Candidate<'a> {
    ctx: &'a ScenarioContext,
    pub workload: &'a WorkloadEntry,
    /// The `spec` of its pods.
    pub pod: Value,
    /// Whether the CronJob or one of its images is named like a backup.
    pub is_named_like_backup: bool,
    pub is_suspended: bool,
    /// Whether a stub runs in place of one of its images.
    pub has_stub: bool,
    /// The peers whose addresses are in the CronJob's settings, or that its Jobs were seen to call.
    peers: BTreeSet<Peer>,
}

fn is_name_of_backup(name: &str) -> bool {
    ["backup", "dump", "snapshot"].iter().any(|word| name.contains(word)) && !name.contains("restore")
}

impl<'a> Candidate<'a> {
    /// Returns `None` if the CronJob is not deployed, or if it is named like a restore. A restore must run only when
    /// the contract asks for it.
    pub fn new(ctx: &'a ScenarioContext, workload: &'a WorkloadEntry) -> Option<Self> {
        let name = workload.name.as_str();
        let is_this_cron_job = |manifest: &Manifest| {
            manifest.kind() == "CronJob" && manifest.name() == name && manifest.namespace() == workload.namespace.value
        };
        let object = Manifest::rendered(ctx.deployed_objects()).into_iter().find(is_this_cron_job)?.object;
        let image_overrides = &ctx.overlay_contract().contract.images;
        let mut candidate = Self {
            ctx,
            workload,
            pod: object["spec"]["jobTemplate"]["spec"]["template"]["spec"].clone(),
            is_named_like_backup: images::names(&object).map(without_tag).chain([name]).any(is_name_of_backup),
            is_suspended: jobs::is_suspended_by_author(&object),
            has_stub: images::containers(&object).any(|container| images::is_substitute(container, image_overrides)),
            peers: BTreeSet::new(),
        };
        candidate.note_calls(&ctx.connections());
        (!name.contains("restore")).then_some(candidate)
    }

    pub fn name(&self) -> &'a str {
        &self.workload.name.value
    }

    /// Records the CronJob's calls from a connection graph.
    pub fn note_calls(&mut self, graph: &Graph) {
        let outgoing = graph
            .edges()
            .iter()
            .filter(|edge| edge.from.kind == "CronJob" && edge.from.name == self.workload.name.value);
        self.peers.extend(outgoing.map(|edge| edge.to.clone()).filter(|peer| *peer != Peer::dns()));
    }

    pub fn calls(&self, store: &Store) -> bool {
        self.peers.iter().any(|peer| store.involves(&peer.name))
    }

    /// Whether the CronJob calls anything other than the deployment's stores.
    pub fn calls_others(&self) -> bool {
        self.peers.iter().any(|peer| !self.ctx.overlay_contract().stores().any(|store| store.involves(&peer.name)))
    }

    /// Whether the CronJob mounts a PVC of the store's pods.
    pub fn mounts(&self, store: &Store) -> bool {
        let members = Members::new(self.ctx, store).ok();
        let members = members.filter(|members| members.namespace() == self.workload.namespace.value);
        members.is_some_and(|members| list(&self.pod, "volumes").any(|volume| members.mounts(volume)))
    }

    /// Returns the stores related to the CronJob, including stores that Gauntlet's clients cannot use. These are the
    /// stores that the CronJob calls or whose PVC it mounts. If there are none, they are the stores whose image the
    /// CronJob runs or whose name it contains.
    pub fn stores(&self) -> Vec<&'a Store> {
        let unusable = self.ctx.unusable_stores().iter().map(|(store, _)| store);
        let all = self
            .ctx
            .overlay_contract()
            .stores()
            .chain(unusable)
            .filter(|store| gauntlet_stores::driver::has_data(store));
        let (reached, others): (Vec<_>, Vec<_>) = all.partition(|store| self.calls(store) || self.mounts(store));
        if reached.is_empty() { others.into_iter().filter(|store| self.resembles(store)).collect() } else { reached }
    }

    /// Whether the CronJob runs one of the store's images, or has the store's workload or protocol in its name.
    fn resembles(&self, store: &Store) -> bool {
        let servers = Members::new(self.ctx, store).map(|members| members.pods()).unwrap_or_default();
        let servers: Vec<Value> = servers.iter().map(|pod| json!(pod.spec)).collect();
        let images = |pod: &Value| -> BTreeSet<String> {
            let containers = list(pod, "initContainers").chain(list(pod, "containers"));
            containers.filter_map(|container| Some(without_tag(container["image"].as_str()?).to_owned())).collect()
        };
        let protocol = driver::for_store(store).protocol();
        servers.iter().any(|server| !images(server).is_disjoint(&images(&self.pod)))
            || [store.workload.as_str(), protocol].iter().any(|word| self.name().contains(word))
    }
}
