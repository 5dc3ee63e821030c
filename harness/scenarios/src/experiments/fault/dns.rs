//! The DNS outage fault.

use crate::clients::tool::ToolPod;
use crate::experiments::calls;
use gauntlet_cluster::traffic::{Effect, Party, TrafficFault};
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::traffic::DisturbTraffic;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_model::Capability;
use k8s_openapi::api::core::v1::{Pod, Service};
use kube::ResourceExt;
use kube::api::{Api, ListParams};

const PORT: u16 = 53;

/// Whether all pods on the worker nodes belong to the run. This is assumed if the run may stop the cluster's nodes.
pub fn owns_nodes(ctx: &ScenarioContext) -> bool {
    ctx.cluster().capabilities().contains(&Capability::StopNode)
}

/// Starts the pod whose connections show that the [`unresolved`] fault is in effect. The system's own pods are
/// unsuitable: they may be replaced, or a NetworkPolicy may block their DNS queries over TCP.
///
/// # Errors
/// The pod does not start.
pub async fn start_probe_pod(ctx: &ScenarioContext) -> Result<Option<ToolPod<'_>>, Error> {
    match ctx.cluster().workers().first().filter(|_| owns_nodes(ctx)) {
        Some(node) => ToolPod::on_node(ctx, node).await.map(Some),
        None => Ok(None),
    }
}

/// The fault that refuses the system's DNS queries, as a Service without endpoints would. If the run owns the nodes,
/// the fault also applies to pods that start later. Call [`start_probe_pod`] first.
///
/// # Errors
/// The cluster has no Service `kube-dns`.
pub(super) async fn unresolved(ctx: &ScenarioContext) -> Result<DisturbTraffic, Error> {
    let client = &ctx.access().client;
    let doing = || "cannot find the cluster's DNS";
    let service =
        Api::<Service>::namespaced(client.clone(), "kube-system").get("kube-dns").await.with_context(doing)?;
    let address = Party::address(service.spec.and_then(|spec| spec.cluster_ip).unwrap_or_default());
    let refused = |from, to| {
        DisturbTraffic::new(TrafficFault { from, to, both_ways: false, ports: vec![PORT], effect: Effect::Refuse })
    };
    let workers = ctx.cluster().workers();
    let anywhere = vec![Party::address("0.0.0.0/0")];
    if !owns_nodes(ctx) {
        let pods: Vec<Party> = ctx.workloads.iter().flat_map(|workload| calls::parties(ctx, workload)).collect();
        return Ok(refused(pods.clone(), anywhere).proven_between(pods, address));
    }
    let nodes: Vec<Party> = workers.iter().map(Party::node).collect();
    let of_dns = ListParams::default().labels("k8s-app=kube-dns");
    let servers = Api::<Pod>::namespaced(client.clone(), "kube-system").list(&of_dns).await.with_context(doing)?;
    if servers.items.is_empty() {
        return Ok(refused(nodes.clone(), anywhere).proven_between(nodes, address));
    }
    // Install the traffic rules in the DNS server pods. There they also block the very first query of a pod that starts
    // later.
    let snapshot = ctx.view().snapshot();
    let of_workers = snapshot.nodes.iter().filter(|node| workers.contains(&node.name_any()));
    let blocks = of_workers.filter_map(|node| node.spec.as_ref()?.pod_cidr.clone()).map(Party::address).collect();
    let servers = servers.iter().map(|pod| Party::pod("kube-system", pod.name_any())).collect();
    Ok(refused(blocks, servers).proven_between(nodes, address))
}
