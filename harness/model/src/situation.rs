//! What was happening to the system when something was checked.

use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// What was happening to the system during a check or just before it, such as the loss of a node.
///
/// The variants are those that several scenarios share, or that name a pod, a node or a workload.
/// A scenario declares any other in its own file, with [`Situation::planned`] or [`Situation::unplanned`].
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(tag = "kind", content = "name", rename_all = "kebab-case")]
pub enum Situation {
    /// This pod's container was killed and kept down.
    PodDown(String),
    /// So many members were down that the remaining ones had no quorum.
    QuorumLost,
    /// This pod was partitioned from its peers, and not from its clients.
    PartitionedFromPeers(String),
    /// This pod was partitioned from its clients, and not from its peers.
    PartitionedFromClients(String),
    NodeDrained(String),
    /// Pods of this workload were evicted.
    PodsEvicted(String),
    /// Everything in a store was deleted through the store.
    DataDeleted,
    /// All pods of all workloads were replaced by a rolling restart.
    Restarted,
    /// One pod of each workload was deleted.
    PodsKilled,
    /// A node was without power.
    NodeLost,
    /// The deployment was rolled out over the previous release.
    Upgraded,
    NoFault,
    #[serde(untagged)]
    Own(OwnSituation),
}

/// A situation that a scenario declares itself, because `Situation` has no variant for it. The situation's wording is
/// recorded too, so that reports can describe it without knowing the scenario.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, schemars::JsonSchema)]
pub struct OwnSituation {
    kind: Cow<'static, str>,
    during: Cow<'static, str>,
    after: Cow<'static, str>,
    planned: bool,
}

impl Situation {
    /// Declares a situation for which this enum has no variant. Requests may fail in an unplanned situation.
    ///
    /// `kind` is the situation's id. It must differ from the ids of the variants, and must not change once runs have
    /// been recorded with it. `during` and `after` are the phrases for the placeholders `{during}` and `{after}` of
    /// a check's title.
    pub const fn unplanned(kind: &'static str, during: &'static str, after: &'static str) -> Self {
        Self::own(kind, during, after, false)
    }

    /// As [`Self::unplanned`], for a situation in which pods are terminated gracefully.
    pub const fn planned(kind: &'static str, during: &'static str, after: &'static str) -> Self {
        Self::own(kind, during, after, true)
    }

    /// As [`Self::unplanned`], for phrases that are built at run time, such as `while web crashes` or `during step 2`.
    pub fn described(kind: &'static str, during: String, after: String) -> Self {
        Self::Own(OwnSituation { kind: kind.into(), during: during.into(), after: after.into(), planned: false })
    }

    const fn own(kind: &'static str, during: &'static str, after: &'static str, planned: bool) -> Self {
        Self::Own(OwnSituation {
            kind: Cow::Borrowed(kind),
            during: Cow::Borrowed(during),
            after: Cow::Borrowed(after),
            planned,
        })
    }

    /// Whether pods are terminated gracefully, so that no request has to fail.
    pub fn is_planned(&self) -> bool {
        matches!(self, Self::Restarted | Self::Upgraded | Self::Own(OwnSituation { planned: true, .. }))
    }

    /// Returns the phrase for the placeholder `{during}`, such as `while a node is down`.
    pub fn during(&self) -> String {
        match self {
            Self::PodDown(pod) => format!("while {pod} is down"),
            Self::QuorumLost => "without a quorum".to_owned(),
            Self::PartitionedFromPeers(pod) => format!("while {pod} is partitioned from its peers"),
            Self::PartitionedFromClients(pod) => format!("while {pod} is partitioned from its clients"),
            Self::NodeDrained(node) => format!("during the drain of {node}"),
            Self::PodsEvicted(workload) => format!("during the pod evictions of {workload}"),
            Self::DataDeleted => "after all data was deleted".to_owned(),
            Self::Restarted => "during the rolling restart".to_owned(),
            Self::PodsKilled => "during the replacement of the killed pods".to_owned(),
            Self::NodeLost => "while a node is down".to_owned(),
            Self::Upgraded => "during the upgrade".to_owned(),
            Self::NoFault => "without a fault".to_owned(),
            Self::Own(own) => own.during.to_string(),
        }
    }

    /// Returns the phrase for the placeholder `{after}`, such as `after the loss of a node`.
    pub fn after(&self) -> String {
        match self {
            Self::PodDown(pod) => format!("after the loss of {pod}"),
            Self::QuorumLost => "after the loss of the quorum".to_owned(),
            Self::PartitionedFromPeers(pod) => format!("after {pod} was partitioned from its peers"),
            Self::PartitionedFromClients(pod) => format!("after {pod} was partitioned from its clients"),
            Self::NodeDrained(node) => format!("after the drain of {node}"),
            Self::PodsEvicted(workload) => format!("after the pod evictions of {workload}"),
            Self::Restarted => "after the rolling restart".to_owned(),
            Self::PodsKilled => "after a pod of each workload was killed".to_owned(),
            Self::NodeLost => "after the loss of a node".to_owned(),
            Self::Upgraded => "after the upgrade".to_owned(),
            Self::Own(own) => own.after.to_string(),
            other => other.during(),
        }
    }

    /// The situation with the name of its pod or node blanked, for comparing runs.
    pub fn role(&self) -> Self {
        match self {
            Self::PodDown(_) => Self::PodDown(String::new()),
            Self::PartitionedFromPeers(_) => Self::PartitionedFromPeers(String::new()),
            Self::PartitionedFromClients(_) => Self::PartitionedFromClients(String::new()),
            Self::NodeDrained(_) => Self::NodeDrained(String::new()),
            other => other.clone(),
        }
    }
}
