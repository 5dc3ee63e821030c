//! A running embedded cluster and its node-level operations.

use super::{ENDED_WITHIN, RESERVED_NODE, convert_error, silence};
use crate::shortcomings::Nodes;
use async_trait::async_trait;
use gauntlet_checks::startup::{Delay, DelayKind};
use gauntlet_cluster::exec::ContainerRef;
use gauntlet_cluster::host::programs;
use gauntlet_cluster::provider::Diagnostics;
use gauntlet_cluster::provider::beyond_api::{
    ApiLifecycle, Containers, NodeLifecycle, PodLoad, ProcessRequest, ProcessState, StressRequest, StressState,
    Traffic, Volumes,
};
use gauntlet_cluster::traffic::{Activity, Counters, DialOutcome, Diversion, OutsideHost, TrafficFault};
use gauntlet_cluster::{Access, Cluster, Progress};
use gauntlet_embedded::admin::{Client, ContainerId, Kill};
use gauntlet_embedded::network_faults::{Dial, DialResult};
use gauntlet_embedded::{ClusterInfo, Handle, Load};
use gauntlet_findings::Error;
use gauntlet_findings::duration::micros;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_manifests::resolved_image::{ResolvedImage, ResolvedImages};
use gauntlet_model::Capability;
use gauntlet_recording::coverage::ContainerFile;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};
use tokio::sync::Mutex;

/// Timeout for admin requests. They act on local processes, so they complete quickly or not at all.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// The API server needs several seconds of CPU time to start, which a busy machine gives it slowly.
const API_START_TIMEOUT: Duration = Duration::from_secs(120);

/// A running embedded cluster.
pub struct Running {
    pub info: ClusterInfo,
    pub access: Access,
    pub workers: Vec<String>,
    /// Set if this process launched the cluster.
    pub handle: Mutex<Option<Handle>>,
    pub state_dir: PathBuf,
    /// Whether the simulated delays of real clusters are disabled.
    pub is_ideal: bool,
    pub nodes: Nodes,
    /// How long DNS caches an answer, if this process launched the cluster.
    pub dns_cache_seconds: Option<u32>,
}

impl Running {
    fn admin(&self) -> Client {
        Client::new(&self.info.admin_socket)
    }

    /// Why the cluster's server has exited, as far as that was reported to this process.
    async fn why_ended(&self) -> Error {
        let failure = async { self.handle.lock().await.as_mut()?.failure().await };
        let failure = tokio::time::timeout(REQUEST_TIMEOUT, failure).await.ok().flatten();
        let why = failure.map_or(String::new(), |failure| format!(": {failure}"));
        Error::harness(format!("the server of the embedded cluster has exited{why}"))
            .hint("check whether something killed it: journalctl -k")
    }
}

/// Awaits a request to the cluster's server, with a timeout.
pub async fn with_timeout<T>(
    doing: String,
    request: impl Future<Output = gauntlet_embedded::Result<T>>,
) -> Result<T, Error> {
    within(REQUEST_TIMEOUT, doing, request).await
}

async fn within<T>(
    limit: Duration,
    doing: String,
    request: impl Future<Output = gauntlet_embedded::Result<T>>,
) -> Result<T, Error> {
    match tokio::time::timeout(limit, request).await {
        Ok(reply) => reply.map_err(|error| convert_error(error).doing(doing)),
        Err(_) => Err(Error::harness(format!("{doing}: the cluster does not answer"))),
    }
}

fn container_id(namespace: &str, pod: &str, container: &str) -> ContainerId {
    ContainerId { namespace: namespace.to_owned(), pod: pod.to_owned(), container: container.to_owned() }
}

#[async_trait]
impl Containers for Running {
    async fn crash(&self, namespace: &str, pod: &str, container: &str) -> Result<(), Error> {
        let doing = format!("cannot crash {namespace}/{pod} {container}");
        with_timeout(doing, self.admin().crash_container(container_id(namespace, pod, container))).await
    }

    async fn kill(&self, namespace: &str, pod: &str, uid: &str, down_for: Duration) -> Result<usize, Error> {
        let kill = Kill { namespace: namespace.to_owned(), pod: pod.to_owned(), uid: uid.to_owned(), down_for };
        with_timeout(format!("cannot kill {namespace}/{pod}"), self.admin().kill_pod(kill)).await
    }

    async fn process(&self, request: ProcessRequest<ContainerRef<'_>>) -> Result<ProcessState, Error> {
        let ProcessRequest { container: ContainerRef { namespace, pod, container }, process, action } = request;
        let request = ProcessRequest { container: container_id(namespace, pod, container), process, action };
        let doing = format!("cannot reach a process of {namespace}/{pod} {container}");
        with_timeout(doing, self.admin().process(request)).await
    }

    async fn stress(&self, request: StressRequest<ContainerRef<'_>>) -> Result<StressState, Error> {
        let StressRequest { container: ContainerRef { namespace, pod, container }, stress, is_on } = request;
        let request = StressRequest { container: container_id(namespace, pod, container), stress, is_on };
        with_timeout(format!("cannot stress {namespace}/{pod} {container}"), self.admin().stress(request)).await
    }

    async fn release(&self, namespace: &str, pod: &str, container: &str) -> Result<(), Error> {
        let doing = format!("cannot release {namespace}/{pod} {container}");
        with_timeout(doing, self.admin().release_container(container_id(namespace, pod, container))).await
    }
}

#[async_trait]
impl Volumes for Running {
    async fn fill(&self, volume: &str, is_full: bool) -> Result<(), Error> {
        with_timeout(format!("cannot resize the volume {volume}"), self.admin().fill_volume(volume, is_full)).await
    }

    async fn room(&self, volume: &str) -> Result<u64, Error> {
        with_timeout(format!("cannot measure the volume {volume}"), self.admin().volume_room(volume)).await
    }
}

#[async_trait]
impl Traffic for Running {
    async fn disturb(&self, id: &str, fault: &TrafficFault) -> Result<(), Error> {
        with_timeout(format!("cannot disturb traffic ({id})"), self.admin().disturb_network(id, fault)).await
    }

    async fn restore(&self, id: &str) -> Result<(), Error> {
        with_timeout(format!("cannot restore traffic ({id})"), self.admin().restore_network(id)).await
    }

    async fn counters(&self, id: &str) -> Result<Counters, Error> {
        with_timeout(format!("cannot read the counters of fault {id}"), self.admin().network_counters(id)).await
    }

    async fn dial(&self, namespace: &str, pod: &str, to: SocketAddr, within: Duration) -> Result<DialOutcome, Error> {
        let doing = format!("cannot dial {to} from {namespace}/{pod}");
        let within_ms = u64::try_from(within.as_millis()).unwrap_or(u64::MAX);
        let dial = Dial { namespace: namespace.to_owned(), pod: pod.to_owned(), to, within_ms };
        Ok(match with_timeout(doing, self.admin().dial(dial)).await? {
            DialResult::Open => DialOutcome::Open,
            DialResult::Refused => DialOutcome::Refused,
            DialResult::Timeout => DialOutcome::Timeout,
        })
    }
}

#[async_trait]
impl NodeLifecycle for Running {
    async fn stop(&self, node: &str) -> Result<(), Error> {
        with_timeout(format!("cannot stop {node}"), self.admin().stop_node(node)).await
    }

    async fn freeze(&self, node: &str) -> Result<(), Error> {
        with_timeout(format!("cannot freeze {node}"), self.admin().freeze_node(node)).await
    }

    async fn disconnect(&self, node: &str) -> Result<(), Error> {
        with_timeout(format!("cannot disconnect {node}"), self.admin().disconnect_node(node)).await
    }

    async fn bring_back(&self, node: &str) -> Result<(), Error> {
        with_timeout(format!("cannot bring back {node}"), self.admin().return_node(node)).await
    }
}

#[async_trait]
impl ApiLifecycle for Running {
    async fn stop_scheduler(&self) -> Result<(), Error> {
        with_timeout("cannot stop the scheduler".to_owned(), self.admin().stop_scheduler()).await
    }

    async fn stop_api(&self) -> Result<(), Error> {
        with_timeout("cannot stop the API server".to_owned(), self.admin().stop_api()).await
    }

    async fn start_api(&self) -> Result<(), Error> {
        within(API_START_TIMEOUT, "cannot start the API server".to_owned(), self.admin().start_api()).await
    }
}

#[async_trait]
impl PodLoad for Running {
    async fn load(
        &self,
        id: &str,
        namespace: &str,
        labels: &BTreeMap<String, String>,
        percent: u32,
        memory_percent: Option<u32>,
    ) -> Result<(), Error> {
        let load = Load { namespace: namespace.to_owned(), labels: labels.clone(), percent, memory_percent };
        with_timeout(format!("cannot put load on pods of {namespace}"), self.admin().load_pods(id, load)).await
    }

    async fn unload(&self, id: &str) -> Result<(), Error> {
        with_timeout(format!("cannot take a load off pods ({id})"), self.admin().unload_pods(id)).await
    }
}

#[async_trait]
impl Cluster for Running {
    fn id(&self) -> &str {
        &self.info.id
    }

    fn access(&self) -> &Access {
        &self.access
    }

    fn capabilities(&self) -> BTreeSet<Capability> {
        use Capability::{
            CrashContainer, DelayTraffic, DrainNodes, EnforcePolicies, EnterPods, FillVolumes, LoadPods, LoseUnsynced,
            MakeVolumes, MeasureProcessors, RestoreData, ShapeNetwork, StopApi, StopNode,
        };
        let node_capabilities =
            [CrashContainer, StopNode, LoseUnsynced, DrainNodes, ShapeNetwork, DelayTraffic, EnforcePolicies];
        let other_capabilities =
            [StopApi, EnterPods, LoadPods, RestoreData, MeasureProcessors, MakeVolumes, FillVolumes];
        let with_cgroups = self.info.enforces_limits.then_some(Capability::StressContainer);
        node_capabilities
            .into_iter()
            .chain(other_capabilities)
            .chain([Capability::DivertHosts, Capability::MapImages])
            .chain(with_cgroups)
            .collect()
    }

    fn missing_reason(&self, capability: Capability) -> Option<String> {
        (capability == Capability::StressContainer).then(|| "it has no writable cgroup; run as root".to_owned())
    }

    fn found(&self) -> BTreeMap<String, String> {
        self.dns_cache_seconds.iter().map(|seconds| ("DNS cache".to_owned(), format!("{seconds} s"))).collect()
    }

    fn is_simulated(&self) -> bool {
        true
    }

    fn admits_late(&self) -> bool {
        !self.is_ideal
    }

    async fn met_delays(&self, namespace: &str, pod: &str) -> Vec<Delay> {
        let doing = format!("cannot read the simulated delays of {namespace}/{pod}");
        // Delays only explain a failure. If they cannot be read, the failure is still reported.
        let delays = with_timeout(doing, self.admin().met_delays(namespace, pod)).await.unwrap_or_default();
        delays.into_iter().map(delay).collect()
    }

    async fn missed_hosts(&self, namespace: &str, pod: &str) -> Vec<String> {
        let doing = format!("cannot read which hosts {namespace}/{pod} has looked for");
        // These hosts can only turn a failure into an inconclusive result. If they cannot be read, the failure is still
        // reported.
        with_timeout(doing, self.admin().missed_hosts(namespace, pod)).await.unwrap_or_default()
    }

    fn shortcoming(&self, spec: &Value, container: &Value, lines: &[String]) -> Option<Error> {
        self.nodes.shortcoming(spec, container, lines)
    }

    async fn activity(&self) -> Result<Option<Activity>, Error> {
        with_timeout("cannot read what pods have tried to reach".to_owned(), self.admin().activity()).await.map(Some)
    }

    async fn forget_activity(&self) -> Result<(), Error> {
        with_timeout("cannot empty the record of connections".to_owned(), self.admin().forget_activity()).await
    }

    async fn late_images(&self) -> Result<ResolvedImages, Error> {
        let mut resolved_images = ResolvedImages::new();
        for (name, image) in
            with_timeout("cannot list the images that ran".to_owned(), self.admin().late_images()).await?
        {
            let resolved = match image {
                Some(image) => ResolvedImage::Real { digest: image.digest, source: image.origin.to_string() },
                None => ResolvedImage::Packaged {
                    version: programs::packaged_version(&name).await,
                    because: Some("for a pod that is not in the manifests".to_owned()),
                },
            };
            resolved_images.insert(name, resolved);
        }
        Ok(resolved_images)
    }

    async fn files(&self, namespace: &str, pod: &str, container: &str) -> Result<Vec<ContainerFile>, Error> {
        let id = container_id(namespace, pod, container);
        let files = with_timeout(format!("cannot list the files of {pod}"), self.admin().written_files(id)).await?;
        Ok(files
            .into_iter()
            .map(|file| ContainerFile { mount: file.mount, path: file.path, is_new: file.is_new })
            .collect())
    }

    fn enforces_limits(&self) -> bool {
        self.info.enforces_limits
    }

    async fn late_service_rules(&self) -> Vec<TimeWindow> {
        let doing = "cannot read when Service rules were late".to_owned();
        // Late rules can only make a failure inconclusive. If they cannot be read, the failure is still reported.
        let late = with_timeout(doing, self.admin().late_service_rules()).await.unwrap_or_default();
        let us = |time: SystemTime| micros(time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default());
        late.into_iter().map(|update| TimeWindow { from_us: us(update.start), to_us: us(update.end) }).collect()
    }

    async fn sync_disks(&self) -> Result<(), Error> {
        with_timeout("cannot sync the disks".to_owned(), self.admin().sync_disks()).await
    }

    async fn flush_dns_cache(&self) -> Result<(), Error> {
        with_timeout("cannot flush the DNS cache".to_owned(), self.admin().flush_dns_cache()).await
    }

    async fn divert(&self, diversion: Option<Diversion>) -> Result<(), Error> {
        with_timeout("cannot divert hosts".to_owned(), self.admin().divert(diversion)).await
    }

    fn workers(&self) -> &[String] {
        &self.workers
    }

    fn reserved_node(&self) -> Option<&str> {
        self.info.nodes.iter().find(|node| *node == RESERVED_NODE).map(String::as_str)
    }

    fn containers(&self) -> Result<&dyn Containers, Error> {
        Ok(self)
    }

    fn traffic(&self) -> Result<&dyn Traffic, Error> {
        Ok(self)
    }

    fn node_lifecycle(&self) -> Result<&dyn NodeLifecycle, Error> {
        Ok(self)
    }

    fn api_lifecycle(&self) -> Result<&dyn ApiLifecycle, Error> {
        Ok(self)
    }

    fn volumes(&self) -> Result<&dyn Volumes, Error> {
        Ok(self)
    }

    fn pod_load(&self) -> Result<&dyn PodLoad, Error> {
        Ok(self)
    }

    fn outside_hosts(&self) -> &[OutsideHost] {
        &self.info.outside
    }

    async fn ended(&self, progress: &dyn Progress) -> Error {
        let admin = self.admin();
        let server_exit = async {
            if admin.ended().await.is_err() {
                // The server's exit cannot be watched, so never finish. If the server does exit, later requests will
                // fail.
                std::future::pending::<()>().await;
            }
        };
        // The probe only tests that the server responds, so an error response is good enough.
        let send_probe = || async { drop(admin.info().await) };
        tokio::select! {
            () = server_exit => self.why_ended().await,
            () = silence::await_unresponsive(send_probe, progress) => silence::error(),
            error = program_replaced() => error,
        }
    }

    async fn remarks(&self) -> Vec<String> {
        not_enforced(self.info.enforces_limits).into_iter().collect()
    }

    async fn diagnostics(&self) -> Diagnostics {
        let paths = gauntlet_embedded::config::Paths::new(&self.state_dir, &self.info.id);
        let doing = "cannot read the rules of the cluster's network".to_owned();
        Diagnostics {
            log: tokio::fs::read_to_string(paths.log()).await.ok(),
            network_rules: Some(with_timeout(doing, self.admin().network_rules()).await),
        }
    }

    async fn shutdown(&self) -> Result<(), Error> {
        let launched = self.handle.lock().await.take();
        let remove = || gauntlet_embedded::stop(&self.state_dir, &self.info.id, ENDED_WITHIN);
        let stopped = match launched {
            Some(handle) => match handle.stop(ENDED_WITHIN).await {
                // The supervisor has cleaned up, unless it was killed too.
                Err(gauntlet_embedded::Error::Died { .. }) => remove().await,
                stopped => stopped,
            },
            None => remove().await,
        };
        match stopped {
            Ok(()) | Err(gauntlet_embedded::Error::Unknown { .. }) => Ok(()),
            Err(error) => Err(convert_error(error)),
        }
    }
}

fn delay(met: gauntlet_embedded::Delay) -> Delay {
    let kind = match met.kind {
        gauntlet_embedded::DelayKind::ImagePull => DelayKind::ImagePull,
        gauntlet_embedded::DelayKind::DnsCache => DelayKind::DnsCache,
        gauntlet_embedded::DelayKind::PolicyAdmission => DelayKind::PolicyAdmission,
        gauntlet_embedded::DelayKind::PodStart => DelayKind::PodStart,
    };
    Delay { kind, of: met.of, us: met.ms.saturating_mul(1000) }
}

/// The remark for a cluster that cannot enforce resource limits.
fn not_enforced(enforces_limits: bool) -> Option<String> {
    let unlimited = "no writable cgroup: CPU, memory and PID limits are not enforced, and no \
                     container is OOM-killed";
    (!enforces_limits).then(|| unlimited.to_owned())
}

/// Waits until this program's file is replaced or removed. From then on, containers that mount the file cannot start,
/// which is not the deployment's fault.
async fn program_replaced() -> Error {
    let mut ticks = tokio::time::interval(std::time::Duration::from_millis(500));
    loop {
        ticks.tick().await;
        if let Err(error) = crate::startable(std::env::current_exe()) {
            return error;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_without_control_groups_names_what_it_does_not_judge() {
        let remark = not_enforced(false).unwrap();
        assert!(remark.contains("CPU, memory and PID limits are not enforced"), "{remark}");
        assert_eq!(not_enforced(true), None);
    }
}
