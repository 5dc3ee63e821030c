//! The admin socket: a Unix socket for faults and queries that the Kubernetes API does not offer.
//!
//! A [`Request`] is one line of JSON, as in `{"op":"stop-node","node":"node-1"}`. Its [`Reply`] is one line too: either
//! `{"ok":…}` with the result, or `{"error":"…"}`. A connection may send several requests, one after the other.
//! [`Client`] implements this protocol.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use embedded_apimachinery::delays::Delay;
use embedded_images::Image;
use embedded_node::agent::load::Load;
use embedded_node::image::{Catalogue, LateImages};
use embedded_node::runtime::written::WrittenFile;
use embedded_processes::stress::{StressRequest, StressState};
use embedded_processes::{ProcessRequest, ProcessState};
use embedded_traffic::activity::Activity;
use embedded_traffic::diversion::Diversion;
use embedded_traffic::{Counters, TrafficFault};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio_util::sync::CancellationToken;

use crate::error::{Doing, Error, Result};
use crate::network_faults::{Dial, DialResult, NetworkFaults};
use crate::state::ClusterInfo;

/// A container of a pod.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ContainerId {
    pub namespace: String,
    pub pod: String,
    pub container: String,
}

/// A pod whose containers are to be killed, and for how long none of them may start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Kill {
    pub namespace: String,
    pub pod: String,
    pub uid: String,
    pub down_for: Duration,
}

/// A request to a cluster's server.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "op", rename_all = "kebab-case")]
pub enum Request {
    /// Asks how to reach the cluster; the reply is a [`ClusterInfo`].
    Info,
    /// Kills the container's process and keeps it down.
    CrashContainer(ContainerId),
    /// Lets a crashed container be restarted.
    ReleaseContainer(ContainerId),
    /// Kills all containers of a pod; the reply is how many have died.
    KillPod(Kill),
    /// Pauses, resumes or inspects a process, or skews the clocks of a container; the reply is the [`ProcessState`]
    /// before the action.
    Process(ProcessRequest<ContainerId>),
    /// Starts, renews or ends stress in a container; the reply is the [`StressState`] before the request.
    Stress(StressRequest<ContainerId>),
    /// Lists the files in a container's writable layer and volumes; the reply is a list of [`WrittenFile`]s.
    WrittenFiles(ContainerId),
    /// Powers off a node: its containers die at once, and its kubelet and its pods' traffic stop.
    StopNode { node: String },
    /// Freezes a node's containers, kubelet and traffic; nothing is lost.
    FreezeNode { node: String },
    /// Disconnects a node from the network: containers and kubelet keep running, but are unreachable.
    DisconnectNode { node: String },
    /// Boots a stopped node, thaws a frozen one, or reconnects a disconnected one.
    ReturnNode { node: String },
    /// Makes a PersistentVolume full, or frees it again. The cluster must have separate volumes.
    FillVolume { volume: String, is_full: bool },
    /// The reply is the number of bytes that can still be written to a PersistentVolume.
    VolumeRoom { volume: String },
    /// Writes all data of PersistentVolumes to disk, so that a power loss does not lose it.
    SyncDisks,
    /// Stops the scheduler, so that new pods stay pending. [`Request::StartApi`] starts it again.
    StopScheduler,
    /// Stops the API server and the components that depend on it. This socket keeps responding.
    StopApi,
    /// Starts the API server and all other stopped components of the control plane again.
    StartApi,
    /// Lets pods look busy to autoscalers; a load with the same id is replaced.
    LoadPods { id: String, load: Load },
    /// Removes a load, so that pods report their real usage again.
    UnloadPods { id: String },
    /// Injects a traffic fault; one with the same id is replaced.
    DisturbNetwork { id: String, fault: TrafficFault },
    /// Heals a traffic fault.
    RestoreNetwork { id: String },
    /// The counters of a traffic fault; the reply is [`Counters`].
    NetworkCounters { id: String },
    /// The current forwarding rules, as `nft` prints them.
    NetworkRules,
    /// The simulated delays that affected a pod, such as an image pull; the reply is a list of [`Delay`]s.
    MetDelays { namespace: String, pod: String },
    /// The hosts outside of the cluster that a pod has failed to reach; the reply is a list of names.
    MissedHosts { namespace: String, pod: String },
    /// What pods have tried to reach; the reply is an [`Activity`].
    Activity,
    /// Clears the recorded activity.
    ForgetActivity,
    /// Lists the images that pods first requested after the cluster had started; the reply is [`LateImages`].
    LateImages,
    /// Replaces [`Config::pulled`](crate::Config::pulled). Running containers keep their images.
    SetImages { images: BTreeMap<String, Option<Image>> },
    /// Lists the periods in which an update of the Services' forwarding rules was overdue; the reply is a list of time
    /// ranges.
    LateServiceRules,
    /// Makes DNS forget its cached answers.
    FlushDnsCache,
    /// Redirects connections for hosts outside of the cluster to a pod. `None` ends the diversion.
    Divert { diversion: Option<Diversion> },
    /// Tries a connection from inside a pod; the reply is a [`DialResult`].
    Dial(Dial),
    /// Shuts the cluster down.
    Shutdown,
}

/// The server's reply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reply<T> {
    Ok(T),
    /// Why the request failed.
    Error(String),
}

/// A client of a cluster's admin socket. Requests have no timeout, so the caller must apply one.
///
/// Every request fails with [`Error::Failed`] when the server cannot be reached or refuses.
#[derive(Clone, Debug)]
pub struct Client {
    socket: PathBuf,
}

impl Client {
    /// `socket` is [`ClusterInfo::admin_socket`].
    pub fn new(socket: impl Into<PathBuf>) -> Self {
        Self { socket: socket.into() }
    }

    /// Waits until the server has exited for any reason, which closes the connection.
    pub async fn ended(&self) -> Result<()> {
        let mut stream = UnixStream::connect(&self.socket).await.doing(|| "connect to the cluster's server")?;
        // The server sends nothing unrequested. An error also means that it has exited.
        let _ = stream.read(&mut [0]).await;
        Ok(())
    }

    pub async fn info(&self) -> Result<ClusterInfo> {
        self.request(&Request::Info).await
    }

    pub async fn crash_container(&self, container: ContainerId) -> Result<()> {
        self.request(&Request::CrashContainer(container)).await
    }

    pub async fn kill_pod(&self, kill: Kill) -> Result<usize> {
        self.request(&Request::KillPod(kill)).await
    }

    pub async fn process(&self, request: ProcessRequest<ContainerId>) -> Result<ProcessState> {
        self.request(&Request::Process(request)).await
    }

    pub async fn stress(&self, request: StressRequest<ContainerId>) -> Result<StressState> {
        self.request(&Request::Stress(request)).await
    }

    pub async fn fill_volume(&self, volume: &str, is_full: bool) -> Result<()> {
        self.request(&Request::FillVolume { volume: volume.to_owned(), is_full }).await
    }

    pub async fn written_files(&self, container: ContainerId) -> Result<Vec<WrittenFile>> {
        self.request(&Request::WrittenFiles(container)).await
    }

    pub async fn volume_room(&self, volume: &str) -> Result<u64> {
        self.request(&Request::VolumeRoom { volume: volume.to_owned() }).await
    }

    pub async fn release_container(&self, container: ContainerId) -> Result<()> {
        self.request(&Request::ReleaseContainer(container)).await
    }

    pub async fn stop_node(&self, node: &str) -> Result<()> {
        self.request(&Request::StopNode { node: node.to_owned() }).await
    }

    pub async fn freeze_node(&self, node: &str) -> Result<()> {
        self.request(&Request::FreezeNode { node: node.to_owned() }).await
    }

    pub async fn disconnect_node(&self, node: &str) -> Result<()> {
        self.request(&Request::DisconnectNode { node: node.to_owned() }).await
    }

    pub async fn return_node(&self, node: &str) -> Result<()> {
        self.request(&Request::ReturnNode { node: node.to_owned() }).await
    }

    pub async fn sync_disks(&self) -> Result<()> {
        self.request(&Request::SyncDisks).await
    }

    pub async fn stop_scheduler(&self) -> Result<()> {
        self.request(&Request::StopScheduler).await
    }

    pub async fn stop_api(&self) -> Result<()> {
        self.request(&Request::StopApi).await
    }

    pub async fn start_api(&self) -> Result<()> {
        self.request(&Request::StartApi).await
    }

    pub async fn load_pods(&self, id: &str, load: Load) -> Result<()> {
        self.request(&Request::LoadPods { id: id.to_owned(), load }).await
    }

    pub async fn unload_pods(&self, id: &str) -> Result<()> {
        self.request(&Request::UnloadPods { id: id.to_owned() }).await
    }

    pub async fn disturb_network(&self, id: &str, fault: &TrafficFault) -> Result<()> {
        self.request(&Request::DisturbNetwork { id: id.to_owned(), fault: fault.clone() }).await
    }

    pub async fn restore_network(&self, id: &str) -> Result<()> {
        self.request(&Request::RestoreNetwork { id: id.to_owned() }).await
    }

    pub async fn network_counters(&self, id: &str) -> Result<Counters> {
        self.request(&Request::NetworkCounters { id: id.to_owned() }).await
    }

    pub async fn network_rules(&self) -> Result<String> {
        self.request(&Request::NetworkRules).await
    }

    pub async fn met_delays(&self, namespace: &str, pod: &str) -> Result<Vec<Delay>> {
        self.request(&Request::MetDelays { namespace: namespace.to_owned(), pod: pod.to_owned() }).await
    }

    pub async fn missed_hosts(&self, namespace: &str, pod: &str) -> Result<Vec<String>> {
        self.request(&Request::MissedHosts { namespace: namespace.to_owned(), pod: pod.to_owned() }).await
    }

    pub async fn activity(&self) -> Result<Activity> {
        self.request(&Request::Activity).await
    }

    pub async fn forget_activity(&self) -> Result<()> {
        self.request(&Request::ForgetActivity).await
    }

    pub async fn late_images(&self) -> Result<LateImages> {
        self.request(&Request::LateImages).await
    }

    pub async fn set_images(&self, images: BTreeMap<String, Option<Image>>) -> Result<()> {
        self.request(&Request::SetImages { images }).await
    }

    pub async fn late_service_rules(&self) -> Result<Vec<Range<SystemTime>>> {
        self.request(&Request::LateServiceRules).await
    }

    pub async fn flush_dns_cache(&self) -> Result<()> {
        self.request(&Request::FlushDnsCache).await
    }

    pub async fn divert(&self, diversion: Option<Diversion>) -> Result<()> {
        self.request(&Request::Divert { diversion }).await
    }

    pub async fn dial(&self, dial: Dial) -> Result<DialResult> {
        self.request(&Request::Dial(dial)).await
    }

    pub async fn shutdown(&self) -> Result<()> {
        self.request(&Request::Shutdown).await
    }

    async fn request<T: DeserializeOwned>(&self, request: &Request) -> Result<T> {
        let what = || format!("ask the cluster's server at {}", self.socket.display());
        let request = serde_json::to_string(request).doing(what)?;
        let reply = exchange(&self.socket, &request).await.doing(what)?;
        match serde_json::from_str::<Reply<T>>(&reply).doing(what)? {
            Reply::Ok(reply) => Ok(reply),
            Reply::Error(why) => Err(Error::failed(what(), why)),
        }
    }
}

/// Sends one line and reads everything that comes back.
async fn exchange(socket: &Path, line: &str) -> std::io::Result<String> {
    let mut stream = UnixStream::connect(socket).await?;
    stream.write_all(format!("{line}\n").as_bytes()).await?;
    stream.shutdown().await?;
    let mut reply = String::new();
    stream.read_to_string(&mut reply).await?;
    Ok(reply)
}

/// Faults of nodes and their containers.
#[async_trait]
pub trait NodeFaults: Send + Sync {
    /// Kills a container's process (SIGKILL) and keeps it from being restarted. Returns once the process is dead.
    async fn crash(&self, container: &ContainerId) -> Result<(), String>;

    /// Lets a crashed container be restarted.
    async fn release(&self, container: &ContainerId);

    /// Kills all containers of a pod (SIGKILL), and returns their number when they are dead.
    async fn kill(&self, kill: &Kill) -> Result<usize, String>;

    /// Acts on a process, and returns the state that it had before. May block.
    fn process(&self, request: &ProcessRequest<ContainerId>) -> Result<ProcessState, String>;

    /// Starts, renews or ends stress, and returns the state that it had before.
    async fn stress(&self, request: &StressRequest<ContainerId>) -> Result<StressState, String>;

    /// Powers off a node. When this call returns, the node's containers are dead, and the node and its pods are
    /// unreachable. Idempotent.
    async fn stop_node(&self, node: &str) -> Result<(), String>;

    /// Freezes everything on a node, which is unresponsive meanwhile. Idempotent.
    async fn freeze_node(&self, node: &str) -> Result<(), String>;

    /// Disconnects a node from the network; it keeps running. Idempotent.
    async fn disconnect_node(&self, node: &str) -> Result<(), String>;

    /// Boots a stopped node, thaws a frozen one, or reconnects a disconnected one. Idempotent.
    async fn return_node(&self, node: &str) -> Result<(), String>;

    /// Makes a PersistentVolume full, or frees it again. Idempotent.
    fn fill_volume(&self, volume: &str, is_full: bool) -> Result<(), String>;

    /// Writes all data of PersistentVolumes to disk.
    async fn sync_disks(&self);

    /// The bytes that can still be written to a PersistentVolume.
    fn volume_room(&self, volume: &str) -> Result<u64, String>;

    /// Lists the files in the writable layer and the writable volumes of a running container.
    async fn written(&self, container: &ContainerId) -> Result<Vec<WrittenFile>, String>;

    /// Lets pods look busy to autoscalers; a load with the same id is replaced.
    fn load(&self, id: &str, load: Load);

    /// Removes a load, so that pods report their real usage again. An unknown id is ignored.
    fn unload(&self, id: &str);
}

/// Faults of the control plane.
#[async_trait]
pub trait ControlPlaneFaults: Send + Sync {
    /// Stops the scheduler, and returns once it can bind no more pods. [`Self::start_api`] starts it again. Idempotent.
    async fn stop_scheduler(&self) -> Result<(), String>;

    /// Stops the API server and the components that depend on it. Idempotent.
    async fn stop_api(&self) -> Result<(), String>;

    /// Starts the API server and all other stopped components of the control plane again. Idempotent.
    async fn start_api(&self) -> Result<(), String>;
}

/// Answers requests until `shutdown` is cancelled. [`Request::Shutdown`] cancels it too.
pub(crate) async fn serve(
    listener: UnixListener,
    info: ClusterInfo,
    nodes: Arc<dyn NodeFaults>,
    network: Arc<dyn NetworkFaults>,
    control_plane: Arc<dyn ControlPlaneFaults>,
    images: Arc<Catalogue>,
    shutdown: CancellationToken,
) {
    let server = Arc::new(Server { info, nodes, network, control_plane, images, shutdown: shutdown.clone() });
    loop {
        let accepted = tokio::select! {
            () = shutdown.cancelled() => return,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, _)) => {
                tokio::spawn(server.clone().handle_connection(stream));
            }
            Err(error) => tracing::warn!(%error, "the admin socket could not accept a connection"),
        }
    }
}

struct Server {
    info: ClusterInfo,
    nodes: Arc<dyn NodeFaults>,
    network: Arc<dyn NetworkFaults>,
    control_plane: Arc<dyn ControlPlaneFaults>,
    images: Arc<Catalogue>,
    shutdown: CancellationToken,
}

impl Server {
    async fn handle_connection(self: Arc<Self>, stream: UnixStream) {
        let (read, mut write) = stream.into_split();
        let mut lines = BufReader::new(read).lines();
        while let Ok(Some(line)) = lines.next_line().await {
            let reply = self.answer(&line).await.map_or_else(Reply::Error, Reply::Ok);
            let Ok(mut reply) = serde_json::to_string(&reply) else { return };
            reply.push('\n');
            if write.write_all(reply.as_bytes()).await.is_err() {
                return;
            }
        }
    }

    async fn answer(&self, line: &str) -> Result<Value, String> {
        match serde_json::from_str(line).map_err(|error| format!("not a request: {error}"))? {
            Request::Info => value(&self.info),
            Request::CrashContainer(container) => self.nodes.crash(&container).await.and_then(value),
            Request::ReleaseContainer(container) => {
                self.nodes.release(&container).await;
                Ok(Value::Null)
            }
            Request::KillPod(kill) => self.nodes.kill(&kill).await.and_then(value),
            Request::Process(request) => {
                let nodes = self.nodes.clone();
                let state = tokio::task::spawn_blocking(move || nodes.process(&request)).await;
                state.map_err(|error| error.to_string())?.and_then(value)
            }
            Request::Stress(request) => self.nodes.stress(&request).await.and_then(value),
            Request::WrittenFiles(container) => self.nodes.written(&container).await.and_then(value),
            Request::StopNode { node } => self.nodes.stop_node(&node).await.and_then(value),
            Request::FreezeNode { node } => self.nodes.freeze_node(&node).await.and_then(value),
            Request::DisconnectNode { node } => self.nodes.disconnect_node(&node).await.and_then(value),
            Request::ReturnNode { node } => self.nodes.return_node(&node).await.and_then(value),
            Request::FillVolume { volume, is_full } => self.nodes.fill_volume(&volume, is_full).and_then(value),
            Request::VolumeRoom { volume } => self.nodes.volume_room(&volume).and_then(value),
            Request::SyncDisks => {
                self.nodes.sync_disks().await;
                value(())
            }
            Request::StopScheduler => self.control_plane.stop_scheduler().await.and_then(value),
            Request::StopApi => self.control_plane.stop_api().await.and_then(value),
            Request::StartApi => self.control_plane.start_api().await.and_then(value),
            Request::LoadPods { id, load } => {
                self.nodes.load(&id, load);
                Ok(Value::Null)
            }
            Request::UnloadPods { id } => {
                self.nodes.unload(&id);
                Ok(Value::Null)
            }
            Request::DisturbNetwork { id, fault } => self.network.disturb(&id, fault).await.and_then(value),
            Request::RestoreNetwork { id } => self.network.restore(&id).await.and_then(value),
            Request::NetworkCounters { id } => self.network.counters(&id).await.and_then(value),
            Request::NetworkRules => self.network.rules().await.and_then(value),
            Request::MetDelays { namespace, pod } => value(self.network.met_delays(&namespace, &pod)),
            Request::MissedHosts { namespace, pod } => value(self.network.missed_hosts(&namespace, &pod)),
            Request::Activity => self.network.activity().await.and_then(value),
            Request::ForgetActivity => self.network.forget_activity().await.and_then(value),
            Request::LateImages => value(self.images.late()),
            Request::SetImages { images } => {
                self.images.set(images);
                Ok(Value::Null)
            }
            Request::LateServiceRules => value(self.network.late_service_rules()),
            Request::FlushDnsCache => {
                self.network.flush_dns_cache();
                Ok(Value::Null)
            }
            Request::Divert { diversion } => self.network.divert(diversion).await.and_then(value),
            Request::Dial(dial) => self.network.dial(&dial).await.and_then(value),
            Request::Shutdown => {
                self.shutdown.cancel();
                Ok(Value::Null)
            }
        }
    }
}

fn value(reply: impl Serialize) -> Result<Value, String> {
    serde_json::to_value(reply).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use embedded_apimachinery::delays::DelayKind;
    use embedded_traffic::{Effect, Party};

    use super::*;

    struct Nodes;

    struct Network;

    #[async_trait]
    impl NetworkFaults for Network {
        async fn disturb(&self, id: &str, fault: TrafficFault) -> Result<(), String> {
            Err(format!("asked for {fault:?} as {id}"))
        }

        async fn restore(&self, _: &str) -> Result<(), String> {
            Ok(())
        }

        async fn counters(&self, _: &str) -> Result<Counters, String> {
            Ok(Counters { seen: 3, dropped: 2, delayed: 1 })
        }

        async fn rules(&self) -> Result<String, String> {
            Ok("table ip policies".into())
        }

        fn met_delays(&self, _: &str, pod: &str) -> Vec<Delay> {
            vec![Delay { kind: DelayKind::DnsCache, of: pod.to_owned(), ms: 7 }]
        }

        fn missed_hosts(&self, _: &str, _: &str) -> Vec<String> {
            vec![]
        }

        fn late_service_rules(&self) -> Vec<Range<SystemTime>> {
            vec![SystemTime::UNIX_EPOCH..SystemTime::UNIX_EPOCH]
        }

        async fn activity(&self) -> Result<Activity, String> {
            Ok(Activity::default())
        }

        async fn forget_activity(&self) -> Result<(), String> {
            Ok(())
        }

        fn flush_dns_cache(&self) {}

        async fn divert(&self, _diversion: Option<Diversion>) -> Result<(), String> {
            Ok(())
        }

        async fn dial(&self, dial: &Dial) -> Result<DialResult, String> {
            assert_eq!(dial.to.port(), 80);
            Ok(DialResult::Refused)
        }
    }

    struct ControlPlane;

    #[async_trait]
    impl ControlPlaneFaults for ControlPlane {
        async fn stop_scheduler(&self) -> Result<(), String> {
            Err("asked to stop the scheduler".into())
        }

        async fn stop_api(&self) -> Result<(), String> {
            Err("asked to stop the API server".into())
        }

        async fn start_api(&self) -> Result<(), String> {
            Ok(())
        }
    }

    #[async_trait]
    impl NodeFaults for Nodes {
        async fn crash(&self, container: &ContainerId) -> Result<(), String> {
            if container.pod == "web" { Ok(()) } else { Err(format!("there is no pod {:?}", container.pod)) }
        }

        fn fill_volume(&self, volume: &str, _: bool) -> Result<(), String> {
            Err(format!("asked to fill {volume}"))
        }

        async fn written(&self, _: &ContainerId) -> Result<Vec<WrittenFile>, String> {
            Ok(vec![])
        }

        async fn sync_disks(&self) {}

        fn volume_room(&self, _: &str) -> Result<u64, String> {
            Ok(0)
        }

        async fn release(&self, _: &ContainerId) {}

        async fn kill(&self, _: &Kill) -> Result<usize, String> {
            Ok(0)
        }

        fn process(&self, _: &ProcessRequest<ContainerId>) -> Result<ProcessState, String> {
            Ok(ProcessState::Missing)
        }

        async fn stress(&self, _: &StressRequest<ContainerId>) -> Result<StressState, String> {
            Ok(StressState::Absent)
        }

        async fn stop_node(&self, node: &str) -> Result<(), String> {
            Err(format!("asked to stop {node}"))
        }

        async fn freeze_node(&self, node: &str) -> Result<(), String> {
            Err(format!("asked to freeze {node}"))
        }

        async fn disconnect_node(&self, node: &str) -> Result<(), String> {
            Err(format!("asked to disconnect {node}"))
        }

        async fn return_node(&self, node: &str) -> Result<(), String> {
            Err(format!("asked to return {node}"))
        }

        fn load(&self, id: &str, load: Load) {
            assert_eq!((id, load.percent), ("l", 300));
        }

        fn unload(&self, id: &str) {
            assert_eq!(id, "l");
        }
    }

    fn info() -> ClusterInfo {
        ClusterInfo {
            id: "a".into(),
            server: "https://127.0.0.1:6443".into(),
            kubeconfig: "/state/kubeconfig".into(),
            admin_socket: "/state/admin.sock".into(),
            nodes: vec!["node-1".into()],
            pid: 7,
            enforces_limits: true,
            outside: Vec::new(),
        }
    }

    fn refusal<T: std::fmt::Debug>(result: Result<T>) -> String {
        result.unwrap_err().to_string()
    }

    #[tokio::test]
    async fn every_request_is_answered_or_refused_with_the_reason() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("admin.sock");
        let shutdown = CancellationToken::new();
        let listener = UnixListener::bind(&socket).unwrap();
        let nodes = Arc::new(Nodes);
        let network = Arc::new(Network);
        let control_plane = Arc::new(ControlPlane);
        let server = tokio::spawn(serve(
            listener,
            info(),
            nodes,
            network,
            control_plane,
            Arc::new(Catalogue::new(vec![])),
            shutdown.clone(),
        ));
        let client = Client::new(&socket);
        assert_eq!(client.info().await.unwrap(), info());
        let container = |pod: &str| ContainerId { namespace: "ns".into(), pod: pod.into(), container: "c".into() };
        client.crash_container(container("web")).await.unwrap();
        client.release_container(container("web")).await.unwrap();
        assert!(refusal(client.crash_container(container("db")).await).contains("there is no pod \"db\""));
        assert!(refusal(client.stop_node("node-1").await).contains("asked to stop node-1"));
        assert!(refusal(client.freeze_node("node-1").await).contains("asked to freeze node-1"));
        assert!(refusal(client.disconnect_node("node-1").await).contains("asked to disconnect node-1"));
        assert!(refusal(client.return_node("node-1").await).contains("asked to return node-1"));
        assert!(refusal(client.stop_scheduler().await).contains("asked to stop the scheduler"));
        assert!(refusal(client.stop_api().await).contains("asked to stop the API server"));
        client.start_api().await.unwrap();
        let load = Load { namespace: "ns".into(), labels: Default::default(), percent: 300, memory_percent: None };
        client.load_pods("l", load).await.unwrap();
        client.unload_pods("l").await.unwrap();
        let fault = TrafficFault {
            from: vec![Party::pod("ns", "a"), Party::node("node-1")],
            to: vec![Party::address("10.0.0.0/8")],
            both_ways: true,
            ports: vec![6222],
            effect: Effect::Delay { ms: 9 },
        };
        assert!(refusal(client.disturb_network("f", &fault).await).contains(&format!("asked for {fault:?} as f")));
        client.restore_network("f").await.unwrap();
        assert_eq!(client.network_counters("f").await.unwrap(), Counters { seen: 3, dropped: 2, delayed: 1 });
        assert_eq!(client.network_rules().await.unwrap(), "table ip policies");
        let met = Delay { kind: DelayKind::DnsCache, of: "web".into(), ms: 7 };
        assert_eq!(client.met_delays("ns", "web").await.unwrap(), [met]);
        assert_eq!(client.late_service_rules().await.unwrap().len(), 1);
        client.flush_dns_cache().await.unwrap();
        let dial = Dial { namespace: "ns".into(), pod: "a".into(), to: "10.244.1.2:80".parse().unwrap(), within_ms: 9 };
        assert_eq!(client.dial(dial).await.unwrap(), DialResult::Refused);
        let reply = exchange(&socket, r#"{"op":"explode"}"#).await.unwrap();
        assert!(reply.starts_with(r#"{"error":"not a request"#), "{reply}");
        assert!(!shutdown.is_cancelled());
        client.shutdown().await.unwrap();
        server.await.unwrap();
    }
}
