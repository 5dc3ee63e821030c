//! Classifies the fault of a step by what is lost, such as one member of a store (a database or message broker), the
//! store's quorum, or a node. This *loss* decides which checks apply, and when they run.

use super::timing::{TimedFault, Timing};
use crate::experiments::fault::{Fault, Target};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Loss {
    /// One member is kept down: either it has crashed, or its node is stopped.
    Member,
    /// Enough members are kept down that the rest are not a majority.
    Quorum,
    /// So many Redis Sentinels are kept down that the rest are not a majority.
    Sentinels,
    /// Pods are deleted, and their replacements start at once.
    Replacement,
    /// A network partition cuts one member off from its peers. Clients can still reach it.
    FromPeers,
    /// A network partition cuts one member off from its clients. Its peers can still reach it.
    FromClients,
    /// One member is frozen, and resumes later without knowing that it was frozen.
    Freeze,
    /// Nodes lose their power.
    StoppedNodes,
    /// Nodes are frozen or cut off from the network, but their pods are not killed.
    SilentNodes,
}

impl Loss {
    pub(super) const ALL: [Self; 9] = [
        Self::Member,
        Self::Quorum,
        Self::Sentinels,
        Self::Replacement,
        Self::FromPeers,
        Self::FromClients,
        Self::Freeze,
        Self::StoppedNodes,
        Self::SilentNodes,
    ];

    /// The loss that a fault causes. A fault has a loss only if it has no `id` or timing of its own, and targets either
    /// named nodes or a single entry such as `{primary: db}`.
    pub(super) fn of(timed: &TimedFault) -> Option<Self> {
        let names_nodes = timed.fault.targets().all(|target| matches!(target, Target::Node(_)));
        match timed.fault {
            _ if timed.timing != Timing::default() => return None,
            Fault::StopNodeOf(_) if names_nodes => return Some(Self::StoppedNodes),
            Fault::FreezeNodeOf(_) | Fault::IsolateNodeOf(_) if names_nodes => return Some(Self::SilentNodes),
            _ => {}
        }
        let [target] = &timed.fault.pods()?.0[..] else { return None };
        let is_one =
            !matches!(target, Target::All(_) | Target::Majority(_) | Target::MostSentinels(_) | Target::Node(_));
        match (&timed.fault, target) {
            (Fault::Crash(_), Target::MostSentinels(_)) => Some(Self::Sentinels),
            (Fault::Crash(_) | Fault::StopNodeOf(_), Target::All(_) | Target::Majority(_)) => Some(Self::Quorum),
            (Fault::Kill(_) | Fault::Stop(_), _) => Some(Self::Replacement),
            _ if !is_one => None,
            (Fault::Crash(_) | Fault::StopNodeOf(_), _) => Some(Self::Member),
            (Fault::PartitionFromPeers(_), _) => Some(Self::FromPeers),
            (Fault::PartitionFromClients(_), _) => Some(Self::FromClients),
            (Fault::FreezeNodeOf(_) | Fault::Pause(_), _) => Some(Self::Freeze),
            _ => None,
        }
    }

    /// The faults that cause this loss, for use in messages.
    pub(super) fn example(self) -> &'static str {
        match self {
            Self::Member => "`crash` or `stop-node-of` of one member",
            Self::Quorum => "`crash` of a `majority`",
            Self::Sentinels => "`crash` of `most-sentinels`",
            Self::Replacement => "`kill` or `stop`",
            Self::FromPeers => "`partition-from-peers` of one member",
            Self::FromClients => "`partition-from-clients` of one member",
            Self::Freeze => "`freeze-node-of` or `pause` of one member",
            Self::StoppedNodes => "`stop-node-of` a `node`",
            Self::SilentNodes => "`freeze-node-of` or `isolate-node-of` a `node`",
        }
    }

    pub fn is_of_nodes(self) -> bool {
        matches!(self, Self::StoppedNodes | Self::SilentNodes)
    }

    pub fn is_partition(self) -> bool {
        matches!(self, Self::FromPeers | Self::FromClients)
    }
}
