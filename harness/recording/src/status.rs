//! The status of a store with replicas: its members with role, position and health, and the settings that decide
//! durability. Every kind of store reports in this form, so all stores share the same checks.

use gauntlet_model::contract::store_settings::NameNotCovered;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// A status, and when it was taken. Times are in microseconds since 1970.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Sample {
    pub asked_us: u64,
    pub answered_us: u64,
    pub status: Status,
}

/// The state of a store at one point in time, as its members report it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Status {
    pub groups: Vec<Group>,
    /// The error that kept Gauntlet from getting the complete status. It does not mean that the store is unhealthy.
    pub error: Option<String>,
    /// For a sharded store, the number of responding members that see a primary for every hash slot.
    pub slots: Option<Agreement>,
    /// The members whose certificates lack the name that clients use.
    pub certificates: Vec<NameNotCovered>,
    /// The servers' settings. `settings`, `quorums` and `sentinels` may be empty unless the caller asked for them.
    pub settings: Settings,
    pub quorums: Vec<Quorum>,
    pub sentinels: Vec<Sentinel>,
}

/// Members that have copies of the same data.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Group {
    /// The group's name in messages, such as `stream ORDERS`. The name does not change in a failover.
    pub name: String,
    pub holds: Holds,
    pub members: Vec<Member>,
    /// The number of members that the group's configuration asks for; 0 if it sets none.
    pub size: usize,
    /// What is wrong with the group as a whole, for example that its members belong to different clusters.
    pub problem: Option<String>,
}

/// The data that the members of a group replicate.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Holds {
    /// All data of the store.
    #[default]
    Everything,
    Shard {
        /// The pod that most members regard as a working primary.
        elected: Option<String>,
        /// The address and the host name of the primary, by which clients know the shard.
        hosts: Vec<String>,
    },
    /// The stream to which Gauntlet's client publishes.
    TestStream,
    /// A stream of the application, by its name.
    Stream(String),
    /// The state of a JetStream consumer, which records how far the consumer has read.
    Consumer,
    /// No data. The group lists all servers of a store that keeps its data in streams.
    Nothing,
}

/// One server in a group.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Member {
    pub pod: String,
    pub role: Role,
    pub health: Health,
    pub position: Option<Position>,
    /// The server's start time. It is set only for stores in which a primary must restart to become a replica.
    pub started: Option<String>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// The member accepts writes. In a store whose members vote, it is the leader.
    Primary,
    #[default]
    Replica,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Health {
    #[default]
    InSync,
    /// The member is behind, but by so few writes that they may still be in flight.
    Lagging,
    /// The member does not receive writes, for this reason.
    Detached(String),
    /// The member does not answer, for this reason. Its role is unknown.
    Silent(String),
}

/// A position in a primary's replication log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// Identifies the log. A server that starts without data begins a new log.
    pub log: String,
    pub offset: u64,
}

/// How many members (`agree`) out of all that answered (`of`) share a view of the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Agreement {
    pub agree: usize,
    pub of: usize,
}

/// The settings of the running servers that decide how much downtime and data loss a fault may cause.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    /// The time after which the members consider an unresponsive primary to have failed.
    pub detects_after: Option<Duration>,
    /// The time for which a primary that has lost its replicas still acknowledges writes. `None` if there is no limit.
    pub acknowledges_alone_for: Option<Duration>,
    /// The settings of synchronous replication, if the store supports it.
    pub confirmation: Option<Confirmation>,
    /// The actual values of the settings that the contract names, by setting and then by pod. A pod that did not answer
    /// is left out.
    pub values: BTreeMap<String, BTreeMap<String, String>>,
}

/// The synchronous replicas of a primary.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirmation {
    pub replicas: u32,
    /// Whether commits wait for the synchronous replicas.
    pub are_awaited: bool,
}

/// The number of pods, out of a given set, that a store needs in order to work.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quorum {
    pub pods: Vec<String>,
    pub needed: usize,
    /// Why that many pods are needed. The text completes the sentence "… are needed, since".
    pub because: String,
    /// Whether the pods must have a PodDisruptionBudget, because they form one cluster that stops without a majority.
    pub needs_pdb: bool,
    /// The smallest number of pods whose loss can stop the store, assuming that the lost pods have the most important
    /// roles. `None` if roles do not matter.
    pub critical: Option<usize>,
}

/// A Redis Sentinel: a process that monitors the primary, and votes with other Sentinels on a failover.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Sentinel {
    pub pod: String,
    pub container: String,
    /// The number of Sentinels that a failover needs, according to this Sentinel's settings. `None` if this Sentinel
    /// does not answer.
    pub needed: Option<usize>,
    /// Whether this Sentinel can reach as many Sentinels as a failover needs.
    pub has_quorum: bool,
    /// Why this Sentinel cannot take part in a failover.
    pub problem: Option<String>,
}

impl Status {
    /// The status of a store that could not be asked.
    pub fn unknown(why: impl Into<String>) -> Self {
        Self { error: Some(why.into()), ..Self::default() }
    }

    /// The groups to which Gauntlet's client writes.
    pub fn loaded(&self) -> impl Iterator<Item = &Group> {
        let is_loaded =
            |group: &&Group| matches!(group.holds, Holds::Everything | Holds::Shard { .. } | Holds::TestStream);
        self.groups.iter().filter(is_loaded)
    }

    /// The pods that accept the writes of Gauntlet's client.
    pub fn primaries(&self) -> Vec<String> {
        self.loaded().flat_map(Group::primaries).collect()
    }

    pub fn group(&self, name: &str) -> Option<&Group> {
        self.groups.iter().find(|group| group.name == name)
    }

    /// Returns the reason why no member has answered, or `None` if at least one has.
    pub fn silence(&self) -> Option<String> {
        let members = || self.groups.iter().flat_map(|group| &group.members);
        if members().any(|member| !member.is_silent()) {
            return None;
        }
        let why = self.error.clone().or_else(|| members().find_map(Member::problem));
        Some(why.unwrap_or_else(|| "no member answers".to_owned()))
    }

    /// Returns, for each group that holds data, the group's name and the number of members that have the current data,
    /// including the primary.
    pub fn copies(&self) -> BTreeMap<String, usize> {
        let with_data = self.groups.iter().filter(|group| !matches!(group.holds, Holds::Consumer | Holds::Nothing));
        with_data.map(|group| (group.name.clone(), group.copies())).collect()
    }
}

impl Group {
    /// The only group of a store without shards or streams.
    pub fn of_everything(members: Vec<Member>) -> Self {
        Self { name: "the data".to_owned(), members, ..Self::default() }
    }

    /// The pods that report being a primary of this group.
    pub fn primaries(&self) -> Vec<String> {
        self.members.iter().filter(|member| member.role == Role::Primary).map(|member| member.pod.clone()).collect()
    }

    pub fn primary(&self) -> Option<&Member> {
        self.members.iter().find(|member| member.role == Role::Primary)
    }

    pub fn replicas(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|member| member.role == Role::Replica)
    }

    pub fn member(&self, pod: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.pod == pod)
    }

    /// Returns the group's primary, unless that primary is one of the `lost` pods. In a shard, a pod counts as the
    /// primary only if most members regard it as such.
    pub fn successor(&self, lost: &[String]) -> Option<String> {
        let candidates = match &self.holds {
            Holds::Shard { elected, .. } => Vec::from_iter(elected.clone()),
            _ => self.primaries(),
        };
        candidates.into_iter().find(|pod| !lost.contains(pod))
    }

    /// Describes the first problem of a consensus group, or returns `None` if the group is healthy. The possible
    /// problems are `self.problem`, an unhealthy member, a missing leader, and too few members.
    pub fn shortfall(&self) -> Option<String> {
        let Self { name, members, size, .. } = self;
        if let Some(why) = self.problem.clone().or(members.iter().find_map(Member::problem)) {
            Some(format!("{name}: {why}"))
        } else if self.holds != Holds::Nothing && self.primary().is_none() {
            Some(format!("{name} has no leader"))
        } else {
            (members.len() < *size).then(|| format!("{name} is on {} of {size} members", members.len()))
        }
    }

    fn copies(&self) -> usize {
        usize::from(self.primary().is_some()) + self.replicas().filter(|member| member.problem().is_none()).count()
    }
}

impl Member {
    /// Creates a member that is in sync.
    pub fn new(pod: &str, role: Role) -> Self {
        Self { pod: pod.to_owned(), role, ..Self::default() }
    }

    pub fn silent(pod: &str, why: impl Into<String>) -> Self {
        Self { health: Health::Silent(why.into()), ..Self::new(pod, Role::Replica) }
    }

    pub fn is_silent(&self) -> bool {
        matches!(self.health, Health::Silent(_))
    }

    /// A sentence that says why the member does not have the current data.
    pub fn problem(&self) -> Option<String> {
        match &self.health {
            Health::InSync | Health::Lagging => None,
            Health::Detached(why) => Some(format!("{} does not replicate: {why}", self.pod)),
            Health::Silent(why) => Some(format!("{} does not answer: {why}", self.pod)),
        }
    }
}

impl Position {
    pub fn has_reached(&self, other: &Self) -> bool {
        self.log == other.log && self.offset >= other.offset
    }
}

impl Agreement {
    pub fn is_majority(self) -> bool {
        self.agree * 2 > self.of
    }
}

impl Confirmation {
    /// Whether acknowledged commits are on a replica.
    pub fn is_synchronous(self) -> bool {
        self.replicas > 0 && self.are_awaited
    }
}

impl Quorum {
    /// The quorum of a cluster that needs a majority of its `voters`.
    pub fn from_majority(pods: Vec<String>, voters: usize, because: &str) -> Self {
        Self { needs_pdb: true, ..Self::new(pods, voters / 2 + 1, because) }
    }

    /// The quorum of pods whose roles do not matter, and which need no PDB.
    pub fn new(pods: Vec<String>, needed: usize, because: &str) -> Self {
        Self { pods, needed, because: because.to_owned(), needs_pdb: false, critical: None }
    }
}
