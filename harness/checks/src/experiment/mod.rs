//! The checks that an experiment can name. Each is a pure function of the experiment's recording, and has one row in
//! the table below. The checks of data, availability and recovery are not listed, since every experiment has them.
//!
//! - [`recording`], [`facts`], [`terms`]: what checks read; `reader`: their view of one interval
//! - `answer`: what they answer; `definition`, `wanted`: which intervals they apply to
//! - each other module has one family of checks

mod answer;
pub mod calls;
mod definition;
pub mod disks;
pub mod facts;
pub mod jobs;
pub mod nodes;
pub mod pods;
pub mod quorums;
mod reader;
pub mod recording;
pub mod releases;
pub mod scaling;
pub mod store;
pub mod terms;
mod thresholds;
mod wanted;
pub mod zones;

pub use answer::{Answer, Excuse, Judgement, Undecided};
pub use definition::{Definition, Requirement, Shape, Source};
pub use reader::{Judge, Reader};

use Requirement::{Action, Before, OnlySettling, Settling, Timeout};
use Source::{Sentinels, Stores};
use std::fmt;
use store::{clients, members};

/// Declares the enum [`NamedCheck`] from rows of the form `Name => [JUDGE, …] .modifier(…) …;`.
macro_rules! named_checks {
    ($($(#[$doc:meta])+ $name:ident => [$($judge:path),+] $(.$modifier:ident($($argument:expr)?))*;)+) => {
        /// A check that an experiment can name.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
        #[serde(rename_all = "kebab-case")]
        pub enum NamedCheck {
            $($(#[$doc])+ $name,)+
        }

        impl NamedCheck {
            pub const ALL: &[Self] = &[$(Self::$name),+];

            pub fn definition(self) -> Definition {
                match self {
                    $(Self::$name => const { Definition::new(&[$($judge),+])$(.$modifier($($argument)?))* },)+
                }
            }
        }
    };
}

named_checks! {
    /// Every primary has its replicas, and the writes of clients arrive at them.
    ReplicasInSync => [members::replicas_in_sync].reads(&[Stores]).also_before();
    /// The store, or each of its shards, has one primary. A killed primary never acts as one beside its successor.
    OnePrimary => [members::one_primary].reads(&[Stores]).also_before().requires(&[Settling]);
    /// Commits wait for a synchronous replica, if the store can do that and the contract allows no loss.
    CommitsConfirmed => [members::commits_confirmed].reads(&[Stores]).also_before();
    /// The nodes of a Redis Cluster run with the settings of the contract.
    SettingsAsPromised => [members::settings_as_promised].reads(&[Source::Settings]).also_before();
    /// The Sentinels agree. Before the faults, a failover does not need the one in the primary's pod.
    SentinelQuorum => [members::sentinel_quorum].reads(&[Sentinels]).also_before().requires(&[Settling]);
    /// The members form one cluster with one leader.
    MembersAgree => [members::members_agree].reads(&[Stores]).also_before();
    /// Every stream has its replicas, if the store has streams.
    StreamReplicas => [members::stream_replicas].reads(&[Stores]).also_before();
    /// A replica takes over in time, and every slot of a cluster is served.
    ReplicaTakeover => [members::replica_takeover].reads(&[Stores]).after(wanted::PRIMARY_AWAY).requires(&[Settling]);
    /// The old primary becomes a replica in sync.
    PrimaryRejoins => [members::primary_rejoins].reads(&[Stores]).after(wanted::PRIMARY_AWAY).requires(&[Settling]);
    /// A primary that nothing replaces returns with the writes that its replicas had.
    PrimaryReturns => [members::primary_answers, clients::primary_has_data].reads(&[Stores])
        .after(wanted::PRIMARY_ENDED).requires(&[Before("replicas-in-sync")]);
    /// After the recovery, each store with replicas has one primary.
    StoresHaveOnePrimary => [members::stores_have_one_primary].reads(&[Stores]);
    /// All members have the current data again.
    MembersCatchUp => [members::members_catch_up].reads(&[Stores]);
    /// No member is restarted that the fault does not hit.
    SurvivorsKeepRunning => [members::survivors_keep_running].requires(&[Settling]);
    /// A Redis Cluster serves all slots without the lost members.
    SlotsServed => [members::slots_served].reads(&[Source::Shards]).after(wanted::MEMBERS_AWAY).requires(&[Settling]);
    /// The clients of the store are served again in time.
    ServedAgain => [clients::served_again].requires(&[Settling]);
    /// Members without a quorum acknowledge no write, and answer no linearizable read.
    NothingAcknowledged => [clients::nothing_acknowledged].after(wanted::NO_QUORUM).requires(&[Settling]);
    /// The clients of the other members are served during a network partition.
    MajorityServed => [clients::majority_served].after(wanted::PARTITION).requires(&[Settling]);

    /// Services stop sending clients to the pods of the lost nodes once the cluster has detected the loss.
    LostPodsAvoided => [nodes::lost_pods_avoided].after(wanted::NODE_OUTAGE).requires(&[Settling]);
    /// A PDB that the lost pods have used up refuses the eviction of another pod.
    PdbProtectsRest => [nodes::pdb_protects_rest].reads(&[Source::Evictions]).after(wanted::NODE_OUTAGE)
        .requires(&[Settling]);
    /// A volume that the contract binds to its node keeps its pod from other nodes.
    VolumesStayBound => [nodes::volumes_stay_bound].after(wanted::NODE_OFF)
        .requires(&[Action("force-delete-lost-pods")]);
    /// The replacements of the evicted pods are scheduled on other nodes.
    ReplacedElsewhere => [nodes::replaced_elsewhere].after(wanted::NODE_OUTAGE).requires(&[Action("evict-lost-pods")]);
    /// After the recovery, no old pod keeps running.
    NoneLeftOver => [nodes::none_left_over];
    /// Pods that ask for it are spread over zones, and each promised quorum outlasts the loss of any zone.
    SpreadOverZones => [zones::spread_over_zones].also_before();

    /// No eviction leaves fewer ready members than a store or the contract needs for a quorum.
    QuorumKept => [quorums::quorum_kept].reads(&[Source::Quorums]).after(wanted::EVICTIONS).over_all_steps();
    /// Drains keep to `objectives.drain` of the contract.
    DrainObjective => [quorums::requests_not_interrupted].after(wanted::DRAIN).over_all_steps()
        .with_terms(quorums::keeps_to_objective);
    /// Rollouts leave the quorums ready that the contract promises during them.
    QuorumDuringRollout => [quorums::quorum_during_rollout].after(wanted::ROLLOUT).over_all_steps();

    /// A terminating pod serves for as long as Services may send it requests, and ends within its grace period.
    GracefulShutdown => [pods::graceful_shutdown].reads(&[Source::Terminations]).after(wanted::PODS_TERMINATE)
        .also_after_actions().over_all_steps();
    /// A pod that is missing when the API server goes down is replaced afterwards.
    ControllersCatchUp => [pods::controllers_catch_up].after(wanted::API_OUTAGE);
    /// The replacements of lost pods start. A remark names those that start only after the other faults have ended.
    NewPodsStart => [pods::new_pods_start].after(wanted::PODS_REPLACED).also_after_actions().requires(&[Settling]);

    /// No liveness probe restarts a workload because something that it calls is away.
    CallerNotRestarted => [calls::caller_not_restarted].reads(&[Source::Restarts]).requires(&[Settling]);
    /// After the recovery, requests are as fast and as successful as before the first fault.
    SpeedReturns => [calls::speed_returns].reads(&[Source::Histories]);
    /// Every request ends before `clients.timeout`.
    RequestsEnd => [calls::requests_end].also_after_actions().requires(&[Timeout, Settling]);

    /// A job whose run the fault interrupts is run again.
    InterruptedRunsRepeated => [jobs::interrupted_runs_repeated].after(wanted::PODS_KILLED);
    /// Pipelines keep accepting jobs, and finish them in time.
    JobsDone => [jobs::jobs_done].with_terms(jobs::accepts_jobs);

    /// The writes that the stores had to sync to disk survive the power loss, and their clients are served again.
    SyncedWritesKept => [disks::disks_lost_enough, disks::served_after_power_loss].reads(&[Source::Disks])
        .after(wanted::POWER_LOSS);
    /// Writes to a full volume get an error, and do not hang.
    WritesFailWithError => [disks::writes_fail_with_error].after(wanted::FULL_VOLUME).requires(&[Settling]);
    /// A program to which no client writes keeps its files on its PVC. This check only warns.
    PvcUsed => [disks::pvc_used].reads(&[Source::Files]).over_all_steps();

    /// At the end, a new client logs in to each store, and finds what was written at the start.
    DataKept => [releases::data_kept].reads(&[Source::Datasets]).over_all_steps();
    /// No Secret and no pod template changes. This check only warns.
    NothingChanges => [releases::nothing_changes].reads(&[Source::Changes]);
    /// No pod of the previous release still answers, pods have the new settings, and new clients can log in.
    ReleaseInEffect => [releases::release_in_effect].reads(&[Source::Changes, Source::Logins]).after(wanted::UPGRADE);
    /// Each Deployment can be rolled back as `kubectl rollout undo` does.
    RollbackPossible => [releases::rollback_possible].after(wanted::BAD_RELEASE);
    /// No rollout has completed only because Gauntlet added a node. This check only warns.
    NeedsNoSpareNode => [releases::needs_no_spare_node].reads(&[Source::SpareNode]).after(wanted::ROLLOUT)
        .also_after_actions().over_all_steps();
    /// Servers present the new certificate.
    NewCertificateServed => [releases::new_certificate_served, releases::every_renewal_tried]
        .reads(&[Source::Certificates]).after(wanted::RENEWAL).requires(&[Action("run-renewal")])
        .with_terms(releases::serves_during_renewal);

    /// Each autoscaler adds pods up to its maximum at the promised rate, and all of them become ready.
    ScalesOut => [scaling::scales_out].after(wanted::HIGH_LOAD).requires(&[OnlySettling]);
    /// Once the load ends, each autoscaler removes pods down to its minimum, and not too soon.
    ScalesIn => [scaling::scales_in].after(wanted::MODERATE_LOAD).requires(&[OnlySettling]);
    /// Each autoscaler adds no pod below its promised targets, and adds pods above each.
    Thresholds => [thresholds::thresholds].after(wanted::LOW_LOAD).requires(&[OnlySettling]);
}

/// The name in a file, such as `served-again`.
impl fmt::Display for NamedCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        serde::Serialize::serialize(self, f)
    }
}
