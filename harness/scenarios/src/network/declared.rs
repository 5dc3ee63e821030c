//! Reads from a running deployment what the network matrix must test even without a contract: the connections that the
//! deployment needs, and its stores. Also lists the extra ports and source pods that these tests require.

use super::needs::{self, Callee, IfDenied, Need};
use super::plan::Additions;
use super::service_ports::{self, ServicePort};
use super::stores::{self, Servers};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::built_in_check::ADMITS;
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::selector::Labels;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::yaml::Located;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::Capability;
use gauntlet_model::connections::effect::Effect;
use gauntlet_model::connections::policies::{End, Policies, Subject};
use gauntlet_model::contract::network::{Network, Peer, Protocol};

findings! {
    PluginPolicies = "plugin-policies"
        => "the network plugin's own policies are not evaluated; they may allow more traffic, so a blocked call is \
            only a warning";
}

/// What the manifests and the observed calls say about the deployment's connections, without the contract's table.
pub struct Declared {
    pub needs: Vec<Need>,
    pub stores: Vec<Servers>,
    /// The cases in which a NetworkPolicy allows a Service's port instead of its target port. Empty if the deployment
    /// also has policies of a network plugin, since those policies may allow the target port.
    pub service_ports: Vec<ServicePort>,
    pub additions: Additions,
    /// An empty network table, used if the contract has no table. It lists only peers: the pods outside the system that
    /// the NetworkPolicies refer to.
    pub network: Network,
}

impl Declared {
    /// Reads the deployment's connections. Call this before any probe, since a probe would look like a call by its pod.
    pub async fn read(ctx: &ScenarioContext) -> Result<Self, Error> {
        let mut graph = ctx.connections();
        graph.add(ctx.recent_calls().await?.edges().to_vec());
        let mut all = Manifest::rendered(ctx.deployed_objects());
        all.extend(Manifest::rendered(ctx.left_out()));
        let manifests = Manifests::new(&all);
        let stores = stores::find(ctx, &manifests);
        let mut needs = needs::find(&graph, &stores, &manifests);
        let mut service_ports = service_ports::find(&manifests);
        if all
            .iter()
            .any(|manifest| manifest.kind().ends_with("NetworkPolicy") && manifest.group() != "networking.k8s.io")
        {
            ctx.remark(PluginPolicies);
            service_ports.clear();
            needs.iter_mut().for_each(|need| need.if_denied = need.if_denied.min(IfDenied::Warning));
        }
        let additions = additions(&needs, &stores, &manifests);
        Ok(Self { needs, stores, service_ports, additions, network: without_rows(peers(ctx, &manifests)) })
    }
}

fn additions(needs: &[Need], stores: &[Servers], manifests: &Manifests<'_>) -> Additions {
    let mut additions = Additions::default();
    for workload in &manifests.workloads {
        let incoming_needs =
            needs.iter().filter(|need| matches!(&need.to, Callee::Workload(to) if to == workload.name));
        let declared_ports = manifests.ports(workload).into_iter().map(|(_, port)| port);
        let ports = additions.ports.entry(workload.name.to_owned()).or_default();
        ports.extend(declared_ports.chain(incoming_needs.filter_map(|need| need.port)));
        for servers in stores.iter().filter(|store| store.workload == workload.name) {
            ports.extend(&servers.ports);
            additions.look_alikes.extend(look_alike(servers, workload, manifests));
        }
    }
    additions
}

/// The name of a workload whose labels let a pod of any namespace reach the store. The matrix then probes from a
/// *look-alike*: a pod in another namespace that has those labels.
fn look_alike(servers: &Servers, store_workload: &Workload<'_>, manifests: &Manifests<'_>) -> Option<String> {
    let policies = Policies::from_objects(manifests.all.iter().map(|manifest| &manifest.object));
    let to = End::from_workload(store_workload);
    let open_ports = |labels: Labels| {
        let from = End { pod: Some(Subject { labels, ..Subject::default() }), address: None };
        let effects = servers.ports.iter().flat_map(|port| policies.explain(&from, &to, *port, Protocol::Tcp));
        effects.filter(|effect| effect.effect == Effect::Allowed).count()
    };
    let open_without_labels = open_ports(Labels::new());
    let labels_open_ports = |workload: &&Workload<'_>| {
        End::from_workload(workload).pod.is_some_and(|pod| open_ports(pod.labels) > open_without_labels)
    };
    manifests.workloads.iter().find(labels_open_ports).map(|workload| workload.name.to_owned())
}

/// Lists the peers (pods outside the system that its policies name) for which probe pods are created. Peers outside the
/// system's namespaces are included only on Gauntlet's own clusters, since only these are known to enforce policies.
fn peers(ctx: &ScenarioContext, manifests: &Manifests<'_>) -> Vec<Peer> {
    let is_own_cluster = ctx.cluster().capabilities().contains(&Capability::EnforcePolicies);
    let mut peers = gauntlet_model::proposal::network_peers(manifests);
    peers.retain(|peer| {
        match ctx.overlay_contract().workloads().any(|workload| workload.namespace.value == peer.namespace) {
            // A peer without labels needs no pod here, since the matrix already creates an unlabelled pod in each
            // namespace of the system.
            true => !peer.labels.is_empty(),
            false => is_own_cluster && peer.namespace != "kube-system",
        }
    });
    peers
}

fn without_rows(peers: Vec<Peer>) -> Network {
    Network {
        restricted_ingress: vec![],
        restricted_egress: vec![],
        excludes_private_ranges: true,
        peers,
        ingress: vec![],
        egress: vec![],
        open: vec![],
        promise: Located::nowhere(ADMITS.id.to_owned()),
        unconfirmed: false,
        overlays: vec![],
    }
}
