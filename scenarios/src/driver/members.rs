//! The pods of a store, and commands in them.

use gauntlet_cluster::exec::{self, ContainerRef, Output};
use gauntlet_cluster::ready;
use gauntlet_core::Error;
use gauntlet_core::contract::store::Store;
use gauntlet_core::contract::workload::WorkloadEntry;
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;
use std::time::Duration;

/// The members of one store.
#[derive(Clone, Copy)]
pub struct Members<'a> {
    pub ctx: &'a ScenarioContext,
    pub store: &'a Store,
    pub workload: &'a WorkloadEntry,
}

impl<'a> Members<'a> {
    /// # Errors
    /// The store has no workload in this overlay.
    pub fn new(ctx: &'a ScenarioContext, store: &'a Store) -> Result<Self, Error> {
        let workload = ctx.deployment().workload(&store.workload.value);
        let workload = workload.ok_or_else(|| Error::harness(format!("{} has no workload", store.name.value)))?;
        Ok(Self { ctx, store, workload })
    }

    pub fn namespace(&self) -> &'a str {
        &self.workload.namespace.value
    }

    pub fn pods(&self) -> Vec<Arc<Pod>> {
        ready::pods_of(self.workload, &self.ctx.view().snapshot())
    }

    /// The names of the pods, sorted.
    pub fn names(&self) -> Vec<String> {
        let mut names: Vec<String> = self.pods().iter().map(|pod| pod.name_any()).collect();
        names.sort();
        names
    }

    /// Whether the node of the member with this name may be disturbed.
    pub fn is_on_worker(&self, name: &str) -> bool {
        self.node_of(name).is_some_and(|node| self.ctx.cluster().workers().contains(&node))
    }

    pub fn node_of(&self, name: &str) -> Option<String> {
        let pod = self.pods().into_iter().find(|pod| pod.name_any() == name)?;
        pod.spec.as_ref()?.node_name.clone()
    }

    /// The server's container in a pod.
    pub fn place<'b>(&'b self, pod: &'b str) -> ContainerRef<'b> {
        ContainerRef { namespace: self.namespace(), pod, container: self.workload.main_container() }
    }

    /// Runs a read-only command in a pod, and returns its output.
    ///
    /// # Errors
    /// The command failed or timed out.
    pub async fn query(&self, pod: &str, command: &[&str], within: Duration) -> Result<String, String> {
        printed(exec::exec_read_only(self.ctx.access(), self.place(pod), command, within).await)
    }

    /// Runs a command that changes state in a pod, without retries.
    ///
    /// # Errors
    /// The command failed or timed out; it may have been executed.
    pub async fn execute(&self, pod: &str, command: &[&str], within: Duration) -> Result<String, String> {
        printed(exec::exec(self.ctx.access(), self.place(pod), command, within).await)
    }
}

fn printed(output: Result<Output, Error>) -> Result<String, String> {
    match output {
        Ok(output) if output.success() => Ok(output.stdout),
        Ok(output) => Err(output.stderr.trim().to_owned()),
        Err(error) => Err(error.message),
    }
}
