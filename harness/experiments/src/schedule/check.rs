//! The checks that an experiment can name. Those of data, availability and recovery have no name here, since every
//! experiment has them.

use super::loss::Loss;
use super::subject::Feature;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// A check of the store without a fault. If its members are not healthy, no fault follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Precondition {
    /// Every primary has its replicas, and the writes of clients arrive at them.
    ReplicasInSync,
    /// The store, or each of its shards, has one primary.
    OnePrimary,
    /// Commits wait for a synchronous replica, if the store can do that and the contract allows no loss.
    CommitsConfirmed,
    /// The nodes of a Redis Cluster run with the settings of the contract.
    SettingsAsPromised,
    /// The Sentinels agree, and a failover does not need the one in the primary's pod.
    SentinelQuorum,
    /// The members form one cluster with one leader.
    MembersAgree,
    /// Every stream has its replicas, if the store has streams.
    StreamReplicas,
}

/// A check under the fault of a step. The fault lasts until its checks are decided.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StepCheck {
    /// A replica takes over in time, and every slot of a cluster is served.
    ReplicaTakeover,
    /// The clients of the store are served again in time.
    ServedAgain,
    /// The old primary becomes a replica in sync.
    PrimaryRejoins,
    /// The store ends with one primary. A primary that was killed never is one beside its successor.
    OnePrimary,
    /// The primary returns with the writes that its replicas had.
    PrimaryReturns,
    /// After the recovery, the writes of clients arrive at every replica.
    ReplicasInSync,
    /// The Sentinels lose their quorum, and agree again afterwards.
    SentinelQuorum,
    /// Members without a quorum acknowledge no write, and answer no linearizable read.
    NothingAcknowledged,
    /// The clients of the other members are served during a network partition.
    MajorityServed,
    /// No other member is restarted. Without a quorum, the fault outlasts their liveness probes.
    SurvivorsKeepRunning,
    /// All members have the current data again.
    MembersCatchUp,
    /// A Redis Cluster serves all slots without the lost nodes.
    SlotsServed,
    /// Services stop sending clients to the pods of the lost nodes once the cluster has detected the loss.
    LostPodsAvoided,
    /// A PDB that the lost pods have used up refuses the eviction of another pod.
    BudgetProtectsRest,
    /// A volume that the contract binds to its node keeps its pod from other nodes.
    VolumesStayBound,
    /// The pods of the lost nodes are evicted, and their replacements are scheduled on other nodes.
    ReplacedElsewhere,
    /// After the recovery, no evicted pod keeps running.
    NoneLeftOver,
}

/// The features of which a store needs one.
type Features = &'static [Feature];

const WITH_PRIMARY: Features = &[Feature::Failover, Feature::FixedPrimary];

impl Precondition {
    /// Why it cannot be judged for stores that have these features.
    pub(super) fn problem_with(self, has: &[Feature]) -> Option<String> {
        let needed: Features = match self {
            Self::ReplicasInSync | Self::OnePrimary | Self::CommitsConfirmed | Self::SettingsAsPromised => WITH_PRIMARY,
            Self::SentinelQuorum => &[Feature::Sentinels],
            Self::MembersAgree | Self::StreamReplicas => &[Feature::Voters],
        };
        lacking(&name(self), needed, has)
    }
}

impl StepCheck {
    /// Why it cannot be judged for this loss, and for stores that have these features.
    pub(super) fn problem_with(self, has: &[Feature], loss: Loss) -> Option<String> {
        use Loss::{Freeze, FromClients, FromPeers, Member, Quorum, Replacement, Sentinels, SilentNodes, StoppedNodes};
        let of_members = &[Member, Quorum, Replacement, FromPeers, FromClients, Freeze];
        let (needed, losses): (Features, &[Loss]) = match self {
            Self::ReplicaTakeover | Self::PrimaryRejoins => (&[Feature::Failover], &[Member, Freeze]),
            Self::ServedAgain if loss == Replacement => (&[], &[Replacement]),
            Self::ServedAgain | Self::NothingAcknowledged | Self::MajorityServed if loss.is_partition() => {
                (&[Feature::Streams], &[FromPeers, FromClients])
            }
            Self::ServedAgain => (&[Feature::Failover, Feature::Voters], &[Member, Freeze, Quorum, Replacement]),
            Self::OnePrimary => (&[Feature::Failover], &[Member, FromPeers, Freeze]),
            Self::PrimaryReturns => (&[Feature::FixedPrimary], &[Replacement]),
            Self::ReplicasInSync => (WITH_PRIMARY, of_members),
            Self::SentinelQuorum => (&[Feature::Sentinels], &[Sentinels]),
            Self::NothingAcknowledged => (&[Feature::Voters], &[Quorum, FromPeers, FromClients]),
            Self::MajorityServed => (&[Feature::Streams], &[FromPeers, FromClients]),
            Self::SurvivorsKeepRunning => (&[Feature::Voters], &[Member, Quorum, FromPeers, FromClients]),
            Self::MembersCatchUp => (&[Feature::Voters], of_members),
            Self::SlotsServed | Self::LostPodsAvoided | Self::BudgetProtectsRest => (&[], &[StoppedNodes, SilentNodes]),
            // Elsewhere the old pod would go on writing to the volume.
            Self::VolumesStayBound => (&[], &[StoppedNodes]),
            Self::ReplacedElsewhere | Self::NoneLeftOver => (&[], &[StoppedNodes, SilentNodes]),
        };
        if !losses.contains(&loss) {
            let faults: Vec<&str> = losses.iter().map(|loss| loss.example()).collect();
            return Some(format!("`{}` needs one of these faults: {}", name(self), faults.join("; ")));
        }
        let needs_voters = loss.is_partition() && needed == [Feature::Streams];
        let as_voters = needs_voters.then(|| lacking(&name(self), &[Feature::Voters], has)).flatten();
        lacking(&name(self), needed, has).or(as_voters)
    }
}

fn lacking(check: &str, needed: Features, has: &[Feature]) -> Option<String> {
    let names: Vec<String> = needed.iter().map(|feature| format!("`{}`", name(feature))).collect();
    let is_met = needed.is_empty() || needed.iter().any(|feature| has.contains(feature));
    (!is_met).then(|| format!("`{check}` needs {} under `forEach.store.has`", names.join(" or ")))
}

/// The word for a check or a feature in a file.
pub fn name(variant: impl Serialize) -> String {
    json!(variant).as_str().unwrap_or_default().to_owned()
}
