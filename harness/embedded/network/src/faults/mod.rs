//! Network faults: partitions, packet loss and delays, one way or both ways, with packet counters. A fault applies
//! between two lists of *parties*. A party is a pod, a workload, a node, an IP address or a CIDR block.
//!
//! - [`nft`]: the table of a fault (pure)
//! - [`delay`]: how packets are delayed
//!
//! Each fault has its own table, so that it is added and removed without touching anything else. Packets are filtered
//! at the same hooks as for policies, but before connection state is checked: a partition also affects established
//! connections.
//!
//! A kubelet's probes are affected only if the fault names the node or its exact address, because a CIDR block never
//! includes the addresses of nodes. Only pod-to-pod traffic can be delayed, and only one fault delays any given packet.

mod check;
pub mod delay;
pub mod nft;

use std::collections::BTreeMap;
use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;

use embedded_traffic::{Counters, Effect, Party, PodIdentity, TrafficFault, rules};
use tokio::sync::Mutex;

use crate::address::{CONTROL_PLANE, NODE_CIDR, NodeIndex};
use crate::address_set::Addresses;
use crate::error::{Doing, Result};
use crate::netns::NetNs;
use crate::nft as tables;
use check::{check, check_name};
use delay::Detour;

/// Each pod with its IP address.
pub(crate) type PodAddresses = Vec<(PodIdentity, Ipv4Addr)>;

/// The nodes by name.
type Nodes = BTreeMap<String, NodeIndex>;

/// The faults of one network.
#[derive(Default)]
pub(crate) struct Faults {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    pods: PodAddresses,
    nodes: Nodes,
    active: BTreeMap<String, ActiveFault>,
    /// The number of detours opened so far, from which the next one is numbered.
    detours: u16,
}

struct ActiveFault {
    fault: TrafficFault,
    /// The addresses that are loaded into the kernel.
    sides: Sides,
    /// `None` unless the fault is a delay.
    detour: Option<Detour>,
}

/// The addresses that the `from` and `to` parties of a fault currently have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sides {
    pub from: Addresses,
    pub to: Addresses,
}

impl Faults {
    /// Registers the name by which faults refer to a node.
    pub async fn add_node(&self, name: &str, node: NodeIndex) {
        self.state.lock().await.nodes.insert(name.to_owned(), node);
    }

    pub async fn put(&self, namespace: &NetNs, name: &str, fault: TrafficFault) -> Result<()> {
        let doing = || format!("inject a network fault ({name})");
        check(name, &fault).map_err(io::Error::other).doing(doing)?;
        let mut state = self.state.lock().await;
        // `from` and `to` each need only one party that exists. Other pods that they name may have been deleted and not
        // yet recreated.
        let unknown = [&fault.from, &fault.to].into_iter().find(|side| !side.iter().any(|party| state.knows(party)));
        if let Some(party) = unknown.and_then(|side| side.first()) {
            return Err(io::Error::other(format!("{party} is not on the network"))).doing(doing);
        }
        let sides = sides(&fault, &state.pods, &state.nodes);
        let detour = match fault.effect {
            Effect::Delay { ms } => {
                state.detours = state.detours.wrapping_add(1);
                Some(Detour::open(namespace, state.detours, Duration::from_millis(ms.into())).await?)
            }
            _ => None,
        };
        let text = nft::render(name, &fault, &sides, detour.as_ref().map(|detour| detour.number));
        if let Err(error) = tables::load(namespace, "load the rules of a fault with `nft`", text).await {
            // Ignore an error of the cleanup, so that the error from loading the rules is reported.
            let _ = close(Some(ActiveFault { fault, sides, detour })).await;
            return Err(error);
        }
        let replaced = state.active.insert(name.to_owned(), ActiveFault { fault, sides, detour });
        close(replaced).await
    }

    pub async fn remove(&self, namespace: &NetNs, name: &str) -> Result<()> {
        check_name(name).map_err(io::Error::other).doing(|| format!("heal a network fault ({name})"))?;
        let mut state = self.state.lock().await;
        tables::load(namespace, "remove the rules of a fault with `nft`", nft::remove(name)).await?;
        close(state.active.remove(name)).await
    }

    pub async fn counters(&self, namespace: &NetNs, name: &str) -> Result<Counters> {
        let doing = || format!("read the counters of {name}");
        let state = self.state.lock().await;
        let Some(active) = state.active.get(name) else {
            return Err(io::Error::other("there is no such fault")).doing(doing);
        };
        let (delayed, dropped) = active.detour.as_ref().map_or((0, 0), Detour::counts);
        let table = nft::table(name);
        let command = ["list", "counters", "table", "ip", &table].map(str::to_owned).to_vec();
        let answer = tables::query_json(namespace, "read the counters of a fault with `nft`", command).await?;
        let counted = rules::read_counters(&answer);
        Ok(Counters { delayed, dropped: counted.dropped + dropped, ..counted })
    }

    /// Updates the faults with the current addresses of pods. A failed update is retried at the next change.
    pub async fn follow(&self, namespace: &NetNs, pods: PodAddresses) {
        let mut state = self.state.lock().await;
        if state.pods == pods {
            return;
        }
        let nodes = &state.nodes;
        let new_sides = state.active.iter().map(|(name, active)| (name.clone(), sides(&active.fault, &pods, nodes)));
        let new_sides: BTreeMap<String, Sides> = new_sides.collect();
        let moved = new_sides
            .iter()
            .filter(|(name, new_sides)| state.active.get(*name).is_some_and(|old| old.sides != **new_sides));
        let text: String = moved.map(|(name, new_sides)| nft::update(name, new_sides)).collect();
        if !text.is_empty()
            && let Err(error) = tables::load(namespace, "update the rules of faults with `nft`", text).await
        {
            tracing::error!(%error, "network faults are not up to date");
            return;
        }
        for (name, sides) in new_sides {
            if let Some(active) = state.active.get_mut(&name) {
                active.sides = sides;
            }
        }
        state.pods = pods;
    }
}

impl State {
    fn knows(&self, party: &Party) -> bool {
        match party {
            Party::Pod { .. } => self.pods.iter().any(|(pod, _)| party.names(pod)),
            Party::Node { name: node } => self.nodes.contains_key(node),
            Party::Workload { .. } | Party::Address { .. } => true,
        }
    }
}

/// Closes the detour of a removed fault, if it has one.
async fn close(fault: Option<ActiveFault>) -> Result<()> {
    match fault.and_then(|active| active.detour) {
        Some(detour) => detour.close().await,
        None => Ok(()),
    }
}

fn sides(fault: &TrafficFault, pods: &PodAddresses, nodes: &Nodes) -> Sides {
    let side = |parties: &[Party]| {
        let mut all = Addresses::default();
        for party in parties {
            all.add(&addresses(party, pods, nodes));
        }
        all
    };
    Sides { from: side(&fault.from), to: side(&fault.to) }
}

fn addresses(party: &Party, pods: &PodAddresses, nodes: &Nodes) -> Addresses {
    match party {
        Party::Pod { .. } | Party::Workload { .. } => {
            pods.iter().filter(|(pod, _)| party.names(pod)).map(|(_, address)| *address).collect()
        }
        Party::Node { name } => {
            let Some(node) = nodes.get(name) else { return Addresses::default() };
            let mut all: Addresses = std::iter::once(node.address()).collect();
            all.add(&Addresses::block(&node.pod_cidr()).unwrap_or_default());
            all
        }
        Party::Address { address: text } => block(text).unwrap_or_default(),
    }
}

/// Parses an address or a CIDR block. A block excludes the addresses of nodes.
fn block(text: &str) -> Option<Addresses> {
    if let Ok(address) = text.parse::<Ipv4Addr>() {
        return Some(std::iter::once(address).collect());
    }
    let all = Addresses::block(text)?;
    let mut nodes = Addresses::block(NODE_CIDR)?;
    nodes = nodes.without(&std::iter::once(CONTROL_PLANE).collect());
    Some(all.without(&nodes))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(addresses: &Addresses) -> Vec<String> {
        addresses.texts().collect()
    }

    #[test]
    fn parties_stand_for_their_addresses() {
        let a = PodIdentity { namespace: "ns".into(), name: "a".into(), ..PodIdentity::default() };
        let pods = vec![(a, Ipv4Addr::new(10, 244, 1, 2))];
        let nodes = Nodes::from([("node-2".into(), NodeIndex::new(2).unwrap())]);
        let pod = |name: &str| Party::pod("ns", name);
        for (party, expected) in [
            (pod("a"), vec!["10.244.1.2"]),
            (pod("gone"), vec![]),
            (Party::node("node-2"), vec!["10.200.0.2", "10.244.2.0-10.244.2.255"]),
            (Party::address("10.200.0.1"), vec!["10.200.0.1"]),
            (Party::address("10.200.0.0/24"), vec!["10.200.0.254"]),
            (Party::address("10.244.0.0/16"), vec!["10.244.0.0-10.244.255.255"]),
        ] {
            assert_eq!(texts(&addresses(&party, &pods, &nodes)), expected, "{party:?}");
        }
    }
}
