//! `dns-outage`: refuses the DNS queries of the deployment, as a Service without endpoints would. The module
//! [`traffic`](crate::traffic) injects, proves and heals that, as for all faults of the network.

use crate::kind::{Hits, Injection, Kind, Properties, Site};
use crate::kinds::calls::parties;
use crate::traffic::DisturbTraffic;
use async_trait::async_trait;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::traffic::{self, Party, TrafficFault};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_model::{Capability, Situation};
use gauntlet_stores::clients::tool::ToolPod;
use k8s_openapi::api::core::v1::{Pod, Service};
use kube::ResourceExt;
use kube::api::{Api, ListParams};

const PORT: u16 = 53;

pub struct DnsOutage;

#[async_trait]
impl Kind for DnsOutage {
    fn properties(&self) -> Properties {
        let situation = Situation::unplanned("dns-away", "during the DNS outage", "after the DNS outage");
        Properties::new(Hits::Other).needs(Capability::ShapeNetwork).during(situation)
    }

    /// Starts the pod whose connections prove the fault. The system's own pods are unsuitable: they may be replaced, or
    /// a NetworkPolicy may block their DNS queries over TCP.
    async fn before_step<'a>(&self, ctx: &'a LiveContext) -> Result<Option<ToolPod<'a>>, Error> {
        match ctx.cluster().workers().first() {
            Some(node) if owns_nodes(ctx) => ToolPod::on_node(ctx, node).await.map(Some),
            _ => Ok(None),
        }
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        Ok(Injection::of([unresolved(site.ctx).await?]))
    }
}

/// Whether all pods on the worker nodes belong to the run. This is assumed if the run may stop the cluster's nodes.
pub fn owns_nodes(ctx: &LiveContext) -> bool {
    ctx.cluster().capabilities().contains(&Capability::StopNode)
}

/// If the run owns the nodes, the fault also applies to pods that start later.
async fn unresolved(ctx: &LiveContext) -> Result<DisturbTraffic, Error> {
    let client = &ctx.access().client;
    let doing = || "cannot find the cluster's DNS";
    let service =
        Api::<Service>::namespaced(client.clone(), "kube-system").get("kube-dns").await.with_context(doing)?;
    let address = Party::address(service.spec.and_then(|spec| spec.cluster_ip).unwrap_or_default());
    let refused = |from, to| {
        DisturbTraffic::new(TrafficFault {
            from,
            to,
            both_ways: false,
            ports: vec![PORT],
            effect: traffic::Effect::Refuse,
        })
    };
    let workers = ctx.cluster().workers();
    let anywhere = vec![Party::address("0.0.0.0/0")];
    if !owns_nodes(ctx) {
        let pods: Vec<Party> = ctx.workloads.iter().flat_map(|workload| parties(ctx, workload)).collect();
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
