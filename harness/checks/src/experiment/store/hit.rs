//! Classifies a fault by what a store loses, such as one member or its quorum.

use crate::experiment::facts::StoreFacts;
use crate::experiment::recording::{ClusterState, Effect, InjectedFault, PodState, Recording};
use gauntlet_recording::Subject;
use gauntlet_recording::status::Status;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Loss {
    /// A minority of the members is kept down.
    Member,
    /// So many members are down or silent that the rest is no majority.
    Quorum,
    /// So many Sentinels are kept down that the rest is no majority.
    Sentinels,
    /// Pods end, and their replacements start at once.
    Replacement,
    /// Members cannot reach their peers. Clients can still reach them.
    FromPeers,
    /// Clients cannot reach some members. Their peers can.
    FromClients,
    /// A minority is silent, and resumes later without knowing that it was away.
    Freeze,
}

/// What one fault takes from one store.
pub struct Hit<'a> {
    pub fault: &'a InjectedFault,
    pub loss: Loss,
    /// The members that the fault's targets stand for, or else the lost ones.
    pub victims: Vec<String>,
    /// The members that the fault affects: for a fault on nodes, all members on those nodes.
    pub lost: Vec<String>,
    /// Whether the targets name members, and the fault does not hit them only through their node.
    pub is_aimed: bool,
    /// The other members.
    pub survivors: Vec<String>,
    /// The last status before the fault.
    pub before: Option<&'a Status>,
}

impl StoreFacts {
    /// The store's pods, each with its workload and the name of the server's container.
    pub fn members<'a>(&'a self, state: &'a ClusterState) -> impl Iterator<Item = (&'a PodState, &'a str, &'a str)> {
        self.workloads.iter().flat_map(|(workload, container)| {
            state.pods(&self.namespace, workload).iter().map(|pod| (pod, workload.as_str(), container.as_str()))
        })
    }
}

impl<'a> Hit<'a> {
    /// `None` if the fault takes nothing from the store.
    pub fn new(recording: &'a Recording, store: &StoreFacts, fault: &'a InjectedFault) -> Option<Self> {
        let names_store = store.workloads.iter().any(|(workload, _)| fault.workloads.contains(workload));
        let mut victims = Vec::new();
        let mut lost = Vec::new();
        let mut survivors = Vec::new();
        for (pod, workload, _) in store.members(recording.state_at(fault.injected_us)) {
            let is_victim = match fault.effect {
                Effect::SentinelsDown => false,
                Effect::RolledOut => fault.workloads.iter().any(|name| name == workload),
                _ => fault.victims.contains(&pod.uid),
            };
            if is_victim {
                victims.push(pod.name.clone());
            }
            if is_victim || pod.is_on(&fault.nodes) { &mut lost } else { &mut survivors }.push(pod.name.clone());
        }
        let is_aimed = !victims.is_empty();
        let breaks_vote = store.votes() && lost.len() >= survivors.len() && (victims.len() > 1 || !is_aimed);
        let loss = match fault.effect {
            Effect::SentinelsDown if names_store => Loss::Sentinels,
            _ if lost.is_empty() => return None,
            Effect::Down | Effect::Silent if (fault.hits_majority && is_aimed) || breaks_vote => Loss::Quorum,
            Effect::Down => Loss::Member,
            Effect::Silent => Loss::Freeze,
            Effect::CutFromPeers => Loss::FromPeers,
            Effect::CutFromClients => Loss::FromClients,
            Effect::Replaced | Effect::Evicted | Effect::RolledOut => Loss::Replacement,
            _ => return None,
        };
        let before = recording.samples(&store.name).iter().rfind(|sample| sample.answered_us <= fault.injected_us);
        let victims = if is_aimed { victims } else { lost.clone() };
        Some(Self { fault, loss, victims, lost, is_aimed, survivors, before: before.map(|sample| &sample.status) })
    }

    /// The members that cannot answer while the fault lasts.
    pub fn silent(&self) -> &[String] {
        if matches!(self.loss, Loss::Member | Loss::Quorum | Loss::Freeze) { &self.lost } else { &[] }
    }

    /// The names of the groups whose primary is among the lost members.
    pub fn without_primary(&self) -> Vec<String> {
        let groups = self.before.into_iter().flat_map(Status::loaded);
        let hit = groups.filter(|group| group.primaries().iter().any(|primary| self.lost.contains(primary)));
        hit.map(|group| group.name.clone()).collect()
    }

    pub(super) fn subject(&self) -> Subject {
        Subject::pod(self.victims.join(", "))
    }
}
