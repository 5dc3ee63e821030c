//! What checks know about the deployment and its clients. None of it changes during an experiment.

use crate::input::Model;
use crate::status::PromisedValue;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::status::Status;
use std::collections::BTreeMap;
use std::time::Duration;

/// The name of the client that sends requests to Services.
pub const SERVICES: &str = "services";

/// With fewer nodes, some node always hosts a majority of a sharded store's primaries.
pub const MIN_NODES: usize = 3;

pub struct Facts<'a> {
    pub scenario: &'a str,
    pub deployment: OverlayContract<'a>,
    /// The number of nodes that may be disturbed.
    pub workers: usize,
    /// The zone of each of them that has one.
    pub zones: BTreeMap<String, String>,
    /// The Services that clients request at a cluster IP.
    pub services: Vec<Endpoint>,
    /// The names of the endpoints with one replica, unless the contract has renewals, which may restart that replica.
    pub served_during_renewals: Vec<String>,
    pub stores: Vec<StoreFacts>,
    /// The store for which `forEach` runs the experiment.
    pub subject: Option<String>,
    /// The quorums that evictions must keep.
    pub quorums: Vec<Floor>,
    /// The stream to which the clients publish.
    pub stream: String,
    /// The experiment's `clients.timeout`.
    pub timeout: Option<Duration>,
    /// How long the clients of `records` wait for a response.
    pub records_wait: Duration,
}

/// How many pods of some workloads have to stay ready.
#[derive(Debug, Clone)]
pub struct Floor {
    /// The namespace and the name of each workload.
    pub workloads: Vec<(String, String)>,
    /// The number of pods in the steady state.
    pub members: u32,
    pub needed: u32,
    pub promise: String,
}

impl Floor {
    /// The names of the floor's workloads, separated by commas.
    pub fn name(&self) -> String {
        self.workloads.iter().map(|(_, name)| name.as_str()).collect::<Vec<_>>().join(", ")
    }
}

pub struct StoreFacts {
    pub name: String,
    pub namespace: String,
    /// The workloads with the data, each with the name of the server's container.
    pub workloads: Vec<(String, String)>,
    /// `None` if the store has no replicas, or its members cannot be asked.
    pub election: Option<Election>,
    pub model: Model,
    pub protocol: &'static str,
    /// The id of the promise that the store's checks count for.
    pub promise: String,
    /// The id of the promise that the store outlasts the loss of a member.
    pub failover_promise: String,
    pub budget: Budget,
    /// How long a member may take to be in sync again, once it may start.
    pub rejoins_within: Duration,
    /// The status before the first fault, with the servers' settings.
    pub surveyed: Status,
    /// The other clients for which the contract limits the outage after the loss of a member.
    pub dependents: Vec<(String, Duration)>,
    /// The clients that use one server each. They are named after its pod.
    pub pinned: Vec<String>,
    /// The settings and the streams that the contract promises.
    pub settings: Vec<PromisedValue>,
    pub streams: Vec<String>,
}

/// Who chooses a store's primary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Election {
    /// Nobody: the primary keeps its role.
    None,
    /// A program beside the servers, such as Patroni.
    ByManager,
    BySentinels,
    /// The primaries of the other shards.
    ByPrimaries,
    /// A majority of the members, which also has to agree on each write.
    ByMembers,
}

impl Election {
    /// Whether a lost primary is replaced by a promoted replica, which may lack the last writes.
    pub fn is_failover(self) -> bool {
        !matches!(self, Self::None | Self::ByMembers)
    }
}

/// The times within which clients must be served again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Budget {
    /// After the loss of a member.
    pub resume: Duration,
    /// After the return of the quorum.
    pub restore: Duration,
}

impl Budget {
    pub fn of_failover(within: Duration) -> Self {
        Self { resume: within, restore: within }
    }

    /// `slowest` is the longest time that one election takes.
    pub fn of_consensus(objective: &gauntlet_model::contract::objective::Consensus, slowest: Duration) -> Self {
        Self { resume: objective.resume.for_election(slowest), restore: objective.restore.for_election(slowest) }
    }
}

impl StoreFacts {
    pub fn fails_over(&self) -> bool {
        self.election.is_some_and(Election::is_failover)
    }

    pub fn votes(&self) -> bool {
        self.election == Some(Election::ByMembers)
    }

    /// Whether the store has a primary that replicas follow.
    pub fn has_primary(&self) -> bool {
        self.election.is_some() && !self.votes()
    }

    /// Whether the primaries of the other shards promote a replica, and have to do so after the loss of a node.
    pub fn is_sharded(&self, facts: &Facts<'_>) -> bool {
        let is_promised = facts.deployment.failover(&self.name).is_some();
        self.election == Some(Election::ByPrimaries) && is_promised && facts.workers >= MIN_NODES
    }

    /// Whether clients are served while one member is away.
    pub fn outlasts_member(&self) -> bool {
        self.fails_over() || self.votes() || self.model == Model::Deliveries
    }
}
