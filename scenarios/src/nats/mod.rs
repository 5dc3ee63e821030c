//! Losing peers of a JetStream cluster.
//!
//! - [`peers`]: replica state as reported by stream leaders
//! - [`members`]: the peers' pods, and how long their liveness probes tolerate failure
//! - [`checks`]: checks shared by the scenarios
//! - [`peer_loss`], [`quorum_loss`], [`partition`]: the scenarios

pub mod checks;
pub mod members;
pub mod partition;
pub mod peer_loss;
pub mod peers;
pub mod quorum_loss;

pub use partition::Partition;
pub use peer_loss::PeerLoss;
pub use quorum_loss::QuorumLoss;

use crate::members::NoFailover;
use crate::workload::Load;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Consensus;
use gauntlet_core::contract::store::{Store, StoreKind};
use gauntlet_core::words::plural;
use gauntlet_core::{Finding, findings};
use std::time::Duration;

findings! {
    TooFewStreamReplicas { replicas: u32 } = "too-few-stream-replicas"
        => format!("streams with {} cannot survive losing one", plural(*replicas as usize, "replica"));
}

/// The slowest election: followers become candidates 4 to 9 s after the last heartbeat (nats-server, `raft.go`).
const SLOWEST_ELECTION: Duration = Duration::from_secs(9);

/// A leader checks every 10 s whether it heard from a majority in the last 10 s, and steps down if not (nats-server,
/// `raft.go`, `lostQuorumCheck` and `lostQuorumInterval`). Until then it keeps confirming, and its health check shows
/// nothing.
const LOST_QUORUM: Duration = Duration::from_secs(20);

const LOAD: Load = Load { pause_ms: 50, consume: true, pinned: false, services: false, looks_up: false };

/// Successful operations per client that show that it is working.
const AT_WORK: u64 = 20;

const AT_WORK_WITHIN: Duration = Duration::from_secs(60);

/// A JetStream cluster, and what it promises.
#[derive(Clone, Copy)]
struct JetStream<'a> {
    store: &'a Store,
    objective: &'a Consensus,
    streams: &'a [String],
    replicas: u32,
    servers: u32,
}

impl<'a> JetStream<'a> {
    /// The first cluster with an objective, preferring one that can lose a server.
    fn of(deployment: Deployment<'a>) -> Option<Self> {
        let promised = deployment.stores().filter_map(|store| match &store.kind {
            StoreKind::NatsJetstream { servers, stream_replicas, streams, .. } => {
                let objective = deployment.consensus(&store.name.value)?;
                Some(Self { store, objective, streams, replicas: *stream_replicas, servers: *servers })
            }
            _ => None,
        });
        promised.min_by_key(|jetstream| jetstream.replicas < 3)
    }

    /// Applies if there is a JetStream cluster with enough replicas to survive losing one.
    fn applies(deployment: Deployment<'a>) -> Result<(), Finding> {
        match Self::of(deployment) {
            None => Err(NoFailover { store_type: "JetStream cluster" }.into()),
            Some(jetstream) if jetstream.replicas < 3 => {
                Err(TooFewStreamReplicas { replicas: jetstream.replicas }.into())
            }
            Some(_) => Ok(()),
        }
    }

    fn name(&self) -> &'a str {
        &self.store.name.value
    }

    fn promise(&self) -> &'a str {
        self.objective.promise.as_str()
    }

    /// The id of the promise about its servers' membership.
    fn membership(&self) -> &'a str {
        self.store.promise.as_ref().map_or(self.promise(), |promise| promise.as_str())
    }

    /// The id of the promise that covers acknowledged messages.
    fn durability(&self) -> &'a str {
        self.store.durability().map_or(self.promise(), |promise| promise.as_str())
    }

    /// The time in which clients are served again after a loss.
    fn budget(&self) -> Duration {
        self.objective.resume.for_election(SLOWEST_ELECTION)
    }

    /// The time in which clients must be served again after quorum is restored.
    fn restore_budget(&self) -> Duration {
        self.objective.restore.for_election(SLOWEST_ELECTION)
    }

    /// The window in which a leader that was lost or isolated between these times may have confirmed acks that it never
    /// replicated. Times in microseconds since 1970.
    fn unsure(&self, from_us: u64, to_us: u64) -> TimeWindow {
        let before = self.objective.forgotten_acks_within.0.as_micros() as u64;
        TimeWindow { from_us: from_us.saturating_sub(before), to_us }
    }

    /// How long to wait for all clients to be served: long enough to detect one that exceeds the longest budget.
    fn patience(&self) -> Duration {
        let others = self.objective.unavailable_at_most.iter().map(|other| other.window.0);
        let longest = others.chain([self.budget(), self.restore_budget()]).max().unwrap_or_default();
        longest + SLOWEST_ELECTION
    }
}
