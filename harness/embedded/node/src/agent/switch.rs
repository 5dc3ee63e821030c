//! Powers off, freezes and disconnects nodes, and brings them back.
//!
//! This module does not block the traffic of pods. The caller cuts a node off from the network before it changes the
//! node's power state.

use std::sync::Arc;

use embedded_apimachinery::object;
use embedded_apimachinery::resource::PODS;
use futures::future::join_all;

use super::NodeAgent;
use super::context::Node;
use super::power::{Phase, Power};
use super::volumes::synced::{SyncedFiles, WRITE_BACK};

impl NodeAgent {
    /// The power state of a node, for other components that depend on it.
    ///
    /// # Errors
    /// There is no such node.
    pub fn power(&self, node: &str) -> Result<&Power, String> {
        self.node(node).map(|node| &node.power)
    }

    /// Powers off a node. When this returns, its containers are dead, its kubelet has stopped, and persistent volumes
    /// have lost their unsynced data. Idempotent.
    ///
    /// # Errors
    /// There is no such node.
    pub async fn stop_node(&self, name: &str) -> Result<(), String> {
        let node = self.node(name)?;
        let _switching = node.switching.lock().await;
        if node.power.phase() == Phase::Off {
            return Ok(());
        }
        self.machine.with_synced(SyncedFiles::note_written_through).await;
        {
            // From here on the node accepts no pods.
            let mut pods = self.pods.lock();
            node.power.switch(Phase::Off);
            pods.retain(|_, entry| entry.node != name);
            node.frozen_containers.lock().clear();
        }
        node.workers.close();
        node.workers.wait().await;
        node.workers.reopen();
        let name = name.to_owned();
        self.machine.with_synced(move |synced| synced.lose_power(&name)).await;
        Ok(())
    }

    /// Periodically marks all data on persistent volumes as written to disk, which simulates the writeback of Linux.
    /// Never returns.
    pub(super) async fn write_back(&self) {
        let mut ticks = tokio::time::interval(WRITE_BACK);
        loop {
            ticks.tick().await;
            self.sync_disks().await;
        }
    }

    /// Marks all data on the persistent volumes of all nodes as written to disk, so that it survives a power loss.
    pub async fn sync_disks(&self) {
        self.machine.with_synced(SyncedFiles::write_back).await;
    }

    /// Freezes a node's containers and kubelet. Idempotent.
    ///
    /// # Errors
    /// There is no such node, it is off or disconnected, or a container cannot be frozen. In the last case, the node's
    /// other containers are thawed again.
    pub async fn freeze_node(&self, name: &str) -> Result<(), String> {
        let node = self.node(name)?;
        let _switching = node.switching.lock().await;
        if !matches!(node.power.phase(), Phase::On | Phase::Frozen) {
            return Err(format!("{name} is stopped or disconnected"));
        }
        // Switch the phase first, so that workers freeze the containers that they are starting right now.
        node.power.switch(Phase::Frozen);
        let runtime = &self.machine.runtime;
        let containers = self.containers_of(name);
        node.frozen_containers.lock().extend(containers.iter().cloned());
        let frozen = join_all(containers.iter().map(|id| runtime.freeze(id))).await;
        match frozen.into_iter().find_map(Result::err) {
            None => Ok(()),
            Some(error) => {
                self.thaw(node).await.err().into_iter().for_each(|error| tracing::warn!("node {name}: {error}"));
                Err(error.to_string())
            }
        }
    }

    /// Disconnects a node from the API server; its kubelet keeps running its pods. Idempotent.
    ///
    /// # Errors
    /// There is no such node, or it does not run.
    pub async fn disconnect_node(&self, name: &str) -> Result<(), String> {
        let node = self.node(name)?;
        let _switching = node.switching.lock().await;
        if !node.power.phase().runs() {
            return Err(format!("{name} is not running"));
        }
        node.recorder.mute(true);
        node.power.switch(Phase::Disconnected);
        Ok(())
    }

    /// Brings a node back. A frozen node resumes. A powered-off node boots, and its pods are restarted or, if they were
    /// deleted from the API, cleaned up. A disconnected node catches up on missed changes. Succeeds for a node that is
    /// on.
    ///
    /// # Errors
    /// There is no such node, or a container cannot be thawed.
    pub async fn return_node(&self, name: &str) -> Result<(), String> {
        let node = self.node(name)?;
        let _switching = node.switching.lock().await;
        node.recorder.mute(false);
        match node.power.phase() {
            Phase::On => Ok(()),
            Phase::Disconnected => {
                node.power.switch(Phase::On);
                Ok(())
            }
            Phase::Frozen => self.thaw(node).await,
            Phase::Off => {
                self.boot(node).await;
                Ok(())
            }
        }
    }

    async fn thaw(&self, node: &Node) -> Result<(), String> {
        let runtime = &self.machine.runtime;
        // This set also has the containers of pods that were force-deleted during the freeze. They resume, and run
        // until the kubelet sees the deletion.
        let frozen_containers = std::mem::take(&mut *node.frozen_containers.lock());
        let thawed = join_all(frozen_containers.iter().map(|id| runtime.thaw(id))).await;
        // The kubelet resumes even after errors: only it can restart containers that did not thaw.
        node.power.switch(Phase::On);
        thawed.into_iter().find_map(Result::err).map_or(Ok(()), |error| Err(error.to_string()))
    }

    async fn boot(&self, node: &Node) {
        let saved_uids: Vec<String> = node.saved_pods.lock().keys().cloned().collect();
        for uid in saved_uids {
            // The pods' networks were lost with the power.
            if let Err(error) = self.machine.network.detach(&uid).await {
                tracing::warn!("network of pod {uid}: {error}");
            }
        }
        {
            // Hold the lock until every listed pod is delivered. Otherwise a watch event could deliver a newer version
            // of a pod before the listed one.
            let mut pods = self.pods.lock();
            node.power.switch(Phase::On);
            let all = self.machine.store.list(&PODS, None);
            let node_pods = all.into_iter().filter(|pod| object::str_at(pod, "/spec/nodeName") == node.name);
            node_pods.for_each(|pod| self.deliver_to(&mut pods, pod));
        }
        // Workers have taken the saved states of existing pods. The rest belong to pods that were deleted meanwhile.
        let orphans = std::mem::take(&mut *node.saved_pods.lock());
        for uid in orphans.into_keys() {
            self.machine.attached.release(&uid);
            super::stop::remove_files(node, &uid);
        }
    }

    fn node(&self, name: &str) -> Result<&Arc<Node>, String> {
        self.nodes.get(name).ok_or_else(|| format!("there is no node {name:?}"))
    }

    /// The runtime ids of the containers of a node's pods. Each id begins with the uid of its pod.
    fn containers_of(&self, node: &str) -> Vec<String> {
        let pods = self.pods.lock();
        let uids: Vec<&str> =
            pods.values().filter(|entry| entry.node == node).map(|entry| entry.uid.as_str()).collect();
        let ids = self.machine.runtime.ids().into_iter();
        ids.filter(|id| uids.iter().any(|uid| id.starts_with(uid))).collect()
    }
}
