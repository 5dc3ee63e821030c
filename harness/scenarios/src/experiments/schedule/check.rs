//! The checks that an experiment can name. The checks of data, availability and recovery are not listed here, since
//! every experiment has them.

use super::loss::Loss;
use super::subject::Feature;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// A check that runs before any fault. If it finds that the faults could prove nothing, no fault is injected.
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
    /// The API accepts every object of the release to upgrade to.
    ReleaseAccepted,
    /// Pods that ask for it are spread over zones, and each promised quorum outlasts the loss of any zone.
    SpreadOverZones,
    /// `helm test` succeeds for each installed chart.
    HelmTestsPass,
}

/// A check that lasts from the first step until the last has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ExperimentCheck {
    /// No eviction leaves fewer ready members than a store or the contract needs for a quorum.
    QuorumKept,
    /// Drains keep to `objectives.drain` of the contract.
    DrainObjective,
    /// Rollouts leave the quorums ready that the contract promises during them.
    QuorumDuringRollout,
    /// A terminating pod serves for as long as Services may send it requests, and ends within its grace period.
    GracefulShutdown,
    /// No rollout has completed only because Gauntlet added a node. This check only warns.
    NeedsNoSpareNode,
    /// A program to which no client writes keeps its files on its PVC. This check only warns.
    PvcUsed,
    /// At the end, a new client logs in to each store, and finds what was written at the start.
    DataKept,
    /// After the last step, and once the clients have ended, `helm uninstall` succeeds for each chart.
    HelmUninstalls,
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
    /// The store ends with one primary. A killed primary never acts as primary at the same time as its successor.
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
    PdbProtectsRest,
    /// A volume that the contract binds to its node keeps its pod from other nodes.
    VolumesStayBound,
    /// The pods of the lost nodes are evicted, and their replacements are scheduled on other nodes.
    ReplacedElsewhere,
    /// After the recovery, no evicted pod keeps running.
    NoneLeftOver,
    /// The writes that the stores had to sync to disk survive the power loss, and their clients are served again.
    SyncedWritesKept,
    /// A job whose run the fault interrupts is run again.
    InterruptedRunsRepeated,
    /// Pipelines keep accepting jobs, and finish them in time.
    JobsDone,
    /// A killed pod is still missing when the API server goes down. Otherwise a remark says what was not tested.
    ControllersCatchUp,
    /// The replacements of the killed pods start while names do not resolve. A remark names those that do not.
    NewPodsStart,
    /// After the recovery, each store with replicas has one primary.
    StoresHaveOnePrimary,
    /// The fault outlasts the probes of the callers, and no liveness probe restarts one.
    CallerNotRestarted,
    /// After the recovery, requests are as fast and as successful as before the first fault.
    SpeedReturns,
    /// Every request ends before `clients.timeout`.
    RequestsEnd,
    /// Writes to a full volume get an error, and do not hang.
    WritesFailWithError,
    /// Each Deployment can be rolled back as `kubectl rollout undo` does.
    RollbackPossible,
    /// The same release changes no Secret and no pod template. This check only warns.
    NothingChanges,
    /// Every workload and Job of the release comes up.
    ReleaseStarts,
    /// No pod of the previous release still answers, pods have the new settings, and new clients can log in.
    ReleaseInEffect,
    /// Servers present the new certificate, by themselves or after the commands in `renewals` of the contract.
    NewCertificateServed,
    /// Each autoscaler adds pods up to its maximum at the promised rate, and all of them become ready.
    ScalesOut,
    /// Once the load ends, each autoscaler removes pods down to its minimum, and not too soon.
    ScalesIn,
    /// Each autoscaler adds no pod below its promised targets, and adds pods above each.
    Thresholds,
}

/// A list of features, of which a store needs at least one.
type Features = &'static [Feature];

const WITH_PRIMARY: Features = &[Feature::Failover, Feature::FixedPrimary];

impl Precondition {
    pub fn is_of_store(self) -> bool {
        !matches!(self, Self::ReleaseAccepted | Self::SpreadOverZones | Self::HelmTestsPass)
    }

    /// Why the check does not apply to stores with these features.
    pub(super) fn problem_with(self, features: &[Feature]) -> Option<String> {
        let needed: Features = match self {
            Self::ReplicasInSync | Self::OnePrimary | Self::CommitsConfirmed | Self::SettingsAsPromised => WITH_PRIMARY,
            Self::SentinelQuorum => &[Feature::Sentinels],
            Self::MembersAgree | Self::StreamReplicas => &[Feature::Voters],
            Self::ReleaseAccepted | Self::SpreadOverZones | Self::HelmTestsPass => &[],
        };
        missing_feature_problem(&name(self), needed, features)
    }
}

impl StepCheck {
    /// The keys of the faults that the check applies to. Its step must begin with one of them. `None` for a check that
    /// depends on a [`Loss`] instead.
    pub fn faults(self) -> Option<&'static [&'static str]> {
        Some(match self {
            Self::SyncedWritesKept => &["stop-node-of"],
            Self::InterruptedRunsRepeated => &["crash", "kill"],
            Self::JobsDone => &["api-outage", "api-outage-after-kill"],
            Self::ControllersCatchUp => &["api-outage-after-kill"],
            Self::NewPodsStart | Self::StoresHaveOnePrimary => &["dns-outage"],
            Self::CallerNotRestarted | Self::SpeedReturns | Self::RequestsEnd => &["calls"],
            Self::WritesFailWithError => &["fill-volumes-of"],
            Self::RollbackPossible => &["bad-release", "fail-migrations"],
            Self::NothingChanges => &["reapply"],
            Self::ReleaseStarts => &["restart"],
            Self::ReleaseInEffect => &["upgrade"],
            Self::NewCertificateServed => &["renew-certificate"],
            Self::ScalesOut => &["cpu-load"],
            Self::ScalesIn => &["moderate-cpu-load"],
            Self::Thresholds => &["load-below-target"],
            _ => return None,
        })
    }

    /// Why the check does not apply to this loss, or to stores with these features.
    pub(super) fn problem_with(self, features: &[Feature], loss: Loss) -> Option<String> {
        use Loss::{Freeze, FromClients, FromPeers, Member, Quorum, Replacement, Sentinels, SilentNodes, StoppedNodes};
        let of_members = &[Member, Quorum, Replacement, FromPeers, FromClients, Freeze];
        let (needed, losses): (Features, &[Loss]) = match self {
            Self::ReplicaTakeover | Self::PrimaryRejoins => (&[Feature::Failover], &[Member, Freeze]),
            Self::ServedAgain if loss == Replacement => (&[], &[Replacement]),
            Self::ServedAgain | Self::NothingAcknowledged | Self::MajorityServed if loss.is_partition() => {
                (&[Feature::Streams], &[FromPeers, FromClients])
            }
            Self::ServedAgain if loss == Member => (&[Feature::Failover, Feature::Voters, Feature::Routes], &[Member]),
            Self::ServedAgain => (&[Feature::Failover, Feature::Voters], &[Member, Freeze, Quorum, Replacement]),
            Self::OnePrimary => (&[Feature::Failover], &[Member, FromPeers, Freeze]),
            Self::PrimaryReturns => (&[Feature::FixedPrimary], &[Replacement]),
            Self::ReplicasInSync => (WITH_PRIMARY, of_members),
            Self::SentinelQuorum => (&[Feature::Sentinels], &[Sentinels]),
            Self::NothingAcknowledged => (&[Feature::Voters], &[Quorum, FromPeers, FromClients]),
            Self::MajorityServed => (&[Feature::Streams], &[FromPeers, FromClients]),
            Self::SurvivorsKeepRunning => (&[Feature::Voters], &[Member, Quorum, FromPeers, FromClients]),
            Self::MembersCatchUp => (&[Feature::Voters], of_members),
            Self::SlotsServed | Self::LostPodsAvoided | Self::PdbProtectsRest => (&[], &[StoppedNodes, SilentNodes]),
            // Only for stopped nodes: on a node that still runs, the old pod would keep writing to the volume.
            Self::VolumesStayBound => (&[], &[StoppedNodes]),
            Self::ReplacedElsewhere | Self::NoneLeftOver => (&[], &[StoppedNodes, SilentNodes]),
            _ => return None,
        };
        if !losses.contains(&loss) {
            let faults: Vec<&str> = losses.iter().map(|loss| loss.example()).collect();
            return Some(format!("`{}` needs one of these faults: {}", name(self), faults.join("; ")));
        }
        let needs_voters = loss.is_partition() && needed == [Feature::Streams];
        let as_voters =
            needs_voters.then(|| missing_feature_problem(&name(self), &[Feature::Voters], features)).flatten();
        missing_feature_problem(&name(self), needed, features).or(as_voters)
    }
}

fn missing_feature_problem(check: &str, needed: Features, features: &[Feature]) -> Option<String> {
    let names: Vec<String> = needed.iter().map(|feature| format!("`{}`", name(feature))).collect();
    let is_met = needed.is_empty() || needed.iter().any(|feature| features.contains(feature));
    (!is_met).then(|| format!("`{check}` needs {} under `forEach.store.has`", names.join(" or ")))
}

/// The name of a check or a feature in an experiment file.
pub fn name(variant: impl Serialize) -> String {
    json!(variant).as_str().unwrap_or_default().to_owned()
}
