//! Operations on a cluster that the Kubernetes API does not offer. Each trait groups the operations of related
//! capabilities.
//!
//! Healing a fault that is not in effect is not an error.

use crate::exec::ContainerRef;
use crate::traffic::{Counters, DialOutcome, TrafficFault};
use async_trait::async_trait;
pub use embedded_processes::stress::{Stress, StressRequest, StressState};
pub use embedded_processes::{ProcessAction, ProcessRequest, ProcessState};
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

/// Kills containers and keeps them down, pauses their processes, and skews their clocks.
#[async_trait]
pub trait Containers: Send + Sync {
    /// Kills the container's process and keeps it from starting again.
    ///
    /// # Errors
    /// There is no such container, or its node refuses the request.
    async fn crash(&self, namespace: &str, pod: &str, container: &str) -> Result<(), Error>;

    /// Sends SIGKILL to all containers of the pod with this UID, and returns how many were running. The containers stay
    /// down for `down_for`, and then restart without further action.
    ///
    /// # Errors
    /// There is no such pod, or its node does not answer.
    async fn kill(&self, namespace: &str, pod: &str, uid: &str, down_for: Duration) -> Result<usize, Error>;

    /// Acts on one process of a container, or on the clocks of all its processes. Returns the previous state.
    ///
    /// # Errors
    /// The container's node refuses the request, or a paused process was found to have been resumed too early.
    async fn process(&self, request: ProcessRequest<ContainerRef<'_>>) -> Result<ProcessState, Error>;

    /// Starts, renews or ends stress in a container. Returns the previous state.
    ///
    /// # Errors
    /// The cluster lacks [`Capability::StressContainer`], or the stress has ended prematurely.
    async fn stress(&self, _request: StressRequest<ContainerRef<'_>>) -> Result<StressState, Error> {
        Err(super::unsupported(Capability::StressContainer))
    }

    /// Lets a container start again after [`Containers::crash`]. A crash applies to one pod only, and never affects a
    /// new pod of the same name.
    ///
    /// # Errors
    /// The container's node refuses the request, or the container was released prematurely.
    async fn release(&self, namespace: &str, pod: &str, container: &str) -> Result<(), Error>;

    /// Whether the container's processes are paused. On some clusters, a crashed container is kept down by pausing its
    /// replacement, so the container shows as running although it does no work.
    ///
    /// # Errors
    /// The container's node does not answer.
    async fn is_paused(&self, _namespace: &str, _pod: &str, _container: &str) -> Result<bool, Error> {
        Ok(false)
    }
}

/// Injects faults into the traffic between pods, and tries connections from inside pods.
#[async_trait]
pub trait Traffic: Send + Sync {
    /// Injects a fault under a caller-chosen id, replacing any fault with that id.
    ///
    /// # Errors
    /// A source or destination of the fault is not found, or a node refuses the request.
    async fn disturb(&self, id: &str, fault: &TrafficFault) -> Result<(), Error>;

    /// Heals a fault.
    ///
    /// # Errors
    /// The cluster does not answer, or the fault ended prematurely.
    async fn restore(&self, id: &str) -> Result<(), Error>;

    /// Returns how many packets the fault has seen, dropped and delayed so far.
    ///
    /// # Errors
    /// There is no such fault, or the cluster does not answer.
    async fn counters(&self, id: &str) -> Result<Counters, Error>;

    /// Tries a connection from inside a pod's network, as its containers would.
    ///
    /// # Errors
    /// The connection could not be attempted.
    async fn dial(&self, namespace: &str, pod: &str, to: SocketAddr, within: Duration) -> Result<DialOutcome, Error>;
}

/// Fills PersistentVolumes. The cluster must have been launched with `ClusterSpec::has_separate_volumes`.
#[async_trait]
pub trait Volumes: Send + Sync {
    /// Fills a volume completely, or frees the space again. Existing files are not changed.
    ///
    /// # Errors
    /// The cluster has not provisioned such a volume.
    async fn fill(&self, volume: &str, is_full: bool) -> Result<(), Error>;

    /// The bytes that can still be written to a volume, as its file system reports them.
    async fn room(&self, volume: &str) -> Result<u64, Error>;
}

/// Makes pods look busy to autoscalers.
#[async_trait]
pub trait PodLoad: Send + Sync {
    /// Makes current and future pods with these labels use `percent` of their CPU request, and `memory_percent` of
    /// their memory request. The caller chooses the id; a load with the same id is replaced.
    async fn load(
        &self,
        id: &str,
        namespace: &str,
        labels: &BTreeMap<String, String>,
        percent: u32,
        memory_percent: Option<u32>,
    ) -> Result<(), Error>;

    /// Removes the load.
    async fn unload(&self, id: &str) -> Result<(), Error>;
}

/// Stops, freezes and disconnects whole nodes. All operations are idempotent.
#[async_trait]
pub trait NodeLifecycle: Send + Sync {
    /// Powers a node off: its processes die and it stops reporting.
    async fn stop(&self, node: &str) -> Result<(), Error>;

    /// Suspends all processes on a node without notice.
    ///
    /// # Errors
    /// The node refuses, or is stopped.
    async fn freeze(&self, node: &str) -> Result<(), Error>;

    /// Disconnects a node from its network: it keeps running, but can neither send nor receive.
    ///
    /// # Errors
    /// The node cannot be disconnected.
    async fn disconnect(&self, node: &str) -> Result<(), Error>;

    /// Starts a stopped node, resumes a frozen one, or reconnects a disconnected one.
    async fn bring_back(&self, node: &str) -> Result<(), Error>;
}

/// Stops and restarts the API server and the scheduler. While the API server is stopped, controllers, the scheduler and
/// kubelets can do nothing that needs the API. All operations are idempotent.
#[async_trait]
pub trait ApiLifecycle: Send + Sync {
    /// Stops the scheduler: from then on new pods wait for a node, until [`ApiLifecycle::start_api`].
    async fn stop_scheduler(&self) -> Result<(), Error>;

    /// Stops the API server. Open connections are closed. New connections are refused or, if a proxy is in front of the
    /// API server, accepted and then closed.
    async fn stop_api(&self) -> Result<(), Error>;

    /// Restarts the API server with its stored state, and the scheduler too.
    async fn start_api(&self) -> Result<(), Error>;

    /// Whether the provider can confirm that no API server is running. This is needed only if a proxy in front of the
    /// API servers keeps accepting connections, because a connection attempt then does not show that they are stopped.
    async fn is_seen_stopped(&self) -> Result<bool, Error> {
        Ok(false)
    }
}
