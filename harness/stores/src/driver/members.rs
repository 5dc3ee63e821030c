//! Finds the pods of a store (its members), and runs commands in them.

use super::addresses;
use gauntlet_cluster::exec::{self, ContainerRef, Unanswered};
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::ready;
use gauntlet_findings::Error;
use gauntlet_model::contract::store::{Part, Store};
use gauntlet_model::contract::workload::WorkloadEntry;
use k8s_openapi::api::core::v1::{Pod, Service};
use kube::ResourceExt;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;

/// The members of one store.
#[derive(Clone, Copy)]
pub struct Members<'a> {
    pub ctx: &'a LiveContext,
    pub store: &'a Store,
    /// The store's first workload.
    pub workload: &'a WorkloadEntry,
}

impl<'a> Members<'a> {
    /// # Errors
    /// The store has no workload in this overlay.
    pub fn new(ctx: &'a LiveContext, store: &'a Store) -> Result<Self, Error> {
        let workload = ctx.overlay_contract().workload(&store.workload.value);
        let workload = workload.ok_or_else(|| Error::harness(format!("{} has no workload", store.name.value)))?;
        Ok(Self { ctx, store, workload })
    }

    pub fn namespace(&self) -> &'a str {
        &self.workload.namespace.value
    }

    /// The workloads whose pods have the data.
    pub fn workloads(&self) -> Vec<&'a WorkloadEntry> {
        self.ctx.overlay_contract().workloads_of(self.store)
    }

    pub fn pods(&self) -> Vec<Arc<Pod>> {
        self.store.workloads().flat_map(|workload| self.pods_of(workload)).collect()
    }

    pub fn pods_of(&self, workload: &str) -> Vec<Arc<Pod>> {
        let entry = self.ctx.overlay_contract().workload(workload);
        entry.map_or_else(Vec::new, |entry| ready::pods_of(entry, &self.ctx.view().snapshot()))
    }

    /// The store's part (workload and container) to which a pod belongs; `None` for a pod of the first workload.
    fn part(&self, pod: &str) -> Option<&'a Part> {
        self.store.others.iter().find(|part| self.pods_of(&part.workload).iter().any(|member| member.name_any() == pod))
    }

    /// The command that queries the server in this pod.
    pub fn cli(&self, pod: &str) -> &'a [String] {
        self.part(pod).map_or(&self.store.cli, |part| &part.cli)
    }

    pub fn port(&self, pod: &str) -> u16 {
        self.part(pod).map_or(self.store.port.value, |part| part.port)
    }

    /// The name of the server's container in this pod.
    pub fn container(&self, pod: &str) -> &'a str {
        self.part(pod).map_or(self.first_container(), |part| &part.container)
    }

    /// The name of the server's container in the store's first workload.
    pub fn first_container(&self) -> &'a str {
        self.store.inferred.as_ref().map_or(self.workload.main_container(), |inferred| &inferred.container)
    }

    /// Whether a member mounts the PVC that this entry of a pod's `volumes` names.
    pub fn mounts(&self, volume: &serde_json::Value) -> bool {
        let pods = self.pods();
        let volumes = pods.iter().flat_map(|pod| &pod.spec).flat_map(|spec| spec.volumes.iter().flatten());
        let mut pvcs = volumes.flat_map(|member_volume| &member_volume.persistent_volume_claim);
        pvcs.any(|pvc| volume["persistentVolumeClaim"]["claimName"] == pvc.claim_name)
    }

    /// The name of the member pod that an address leads to; `None` if it leads to no member or to several.
    pub fn pod_at(&self, address: &str) -> Option<String> {
        let objects = self.store.inferred.as_ref().map_or(self.ctx.deployed_objects(), |inferred| &inferred.services);
        let services = objects.iter().filter(|object| object["kind"] == "Service");
        let services: Vec<Service> = services.filter_map(|service| Service::deserialize(service).ok()).collect();
        let mut found = self.pods().into_iter().filter(|pod| addresses::leads_to(address, pod, &services));
        found.next().filter(|_| found.next().is_none()).map(|pod| pod.name_any())
    }

    /// The names of the pods, sorted.
    pub fn names(&self) -> Vec<String> {
        let mut names: Vec<String> = self.pods().iter().map(|pod| pod.name_any()).collect();
        names.sort();
        names
    }

    /// Whether the named member runs on a worker node, where faults may be injected.
    pub fn is_on_worker(&self, name: &str) -> bool {
        self.node_of(name).is_some_and(|node| self.ctx.cluster().workers().contains(&node))
    }

    pub fn node_of(&self, name: &str) -> Option<String> {
        let pod = self.pods().into_iter().find(|pod| pod.name_any() == name)?;
        pod.spec.as_ref()?.node_name.clone()
    }

    /// The server's container in a pod.
    pub fn place<'b>(&'b self, pod: &'b str) -> ContainerRef<'b> {
        ContainerRef { namespace: self.namespace(), pod, container: self.container(pod) }
    }

    /// Runs a read-only command in a pod, and returns its output.
    pub async fn query(&self, pod: &str, command: &[&str], within: Duration) -> Result<String, Unanswered> {
        self.query_in(self.place(pod), command, within).await
    }

    /// As [`Self::query`], in any container, such as that of a Sentinel or another failover manager.
    pub async fn query_in(
        &self,
        place: ContainerRef<'_>,
        command: &[&str],
        within: Duration,
    ) -> Result<String, Unanswered> {
        exec::printed(match self.store.secret_for(command) {
            Some(secret) => exec::exec_with_secret(self.ctx.access(), place, command, secret, within).await,
            None => exec::exec_read_only(self.ctx.access(), place, command, within).await,
        })
    }
}
