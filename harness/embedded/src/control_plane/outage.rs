//! An outage of the control plane, as when its machine restarts: API server, controller manager and scheduler are
//! killed, and later restart with the state that etcd has kept.
//!
//! Kubelets keep running, as on a disconnected node: they probe and restart containers,
//! and report pod status once the API server is back. Service rules and DNS answers do not change meanwhile.
//! The scheduler can be stopped before the others.

use std::sync::Arc;

use async_trait::async_trait;
use embedded_network::netns::NetNs;
use embedded_node::agent::NodeAgent;
use embedded_node::agent::power::Phase;
use tokio::sync::Mutex;

use super::ControlPlane;
use super::port::Port;
use crate::admin::ControlPlaneFaults;

pub(crate) struct Outage {
    pub control_plane: Arc<ControlPlane>,
    pub port: Port,
    pub network: NetNs,
    pub agent: NodeAgent,
    /// The names of all nodes.
    pub nodes: Vec<String>,
    /// The nodes whose kubelets this outage has disconnected. The others were already off or disconnected, and stay so.
    pub without_api: Mutex<Vec<String>>,
}

#[async_trait]
impl ControlPlaneFaults for Outage {
    async fn stop_scheduler(&self) -> Result<(), String> {
        let _guard = self.without_api.lock().await;
        self.control_plane.scheduler.stop().await;
        Ok(())
    }

    async fn stop_api(&self) -> Result<(), String> {
        let mut without_api = self.without_api.lock().await;
        for node in &self.nodes {
            if self.agent.power(node)?.phase() == Phase::On {
                self.agent.disconnect_node(node).await?;
                without_api.push(node.clone());
            }
        }
        self.port.refuse().await.map_err(|error| format!("cannot close the API server's port: {error}"))?;
        let ControlPlane { api_server, controller_manager, scheduler, .. } = self.control_plane.as_ref();
        tokio::join!(api_server.stop(), controller_manager.stop(), scheduler.stop());
        Ok(())
    }

    async fn start_api(&self) -> Result<(), String> {
        let mut without_api = self.without_api.lock().await;
        self.port.open(&self.network).await.map_err(|error| format!("cannot open the API server's port: {error}"))?;
        self.control_plane.start_api().await.map_err(|error| error.to_string())?;
        self.control_plane.start_controllers().await.map_err(|error| error.to_string())?;
        for node in std::mem::take(&mut *without_api) {
            if self.agent.power(&node)?.phase() == Phase::Disconnected {
                self.agent.return_node(&node).await?;
            }
        }
        Ok(())
    }
}
