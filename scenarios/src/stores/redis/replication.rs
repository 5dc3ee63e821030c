//! Checks that every primary of a Redis Cluster has its replicas, in sync. Otherwise the cluster is not in its steady
//! state, even if its pods are ready.

use super::live::Nodes;
use super::topology::{self, Node, Topology};
use crate::driver::checks::{NoMemberAnswered, REPLICAS_IN_SYNC};
use gauntlet_core::finding::OtherValue;
use gauntlet_core::words::list;
use gauntlet_core::{Finding, Situation, Subject, check_kinds, findings};
use std::fmt;
use std::time::Duration;

check_kinds! {
    REPLICAS_PER_PRIMARY = "replicas-per-primary", "every primary has as many replicas as promised",
        "the primary {subject} has too few replicas: {finding}";
}

findings! {
    UnknownReplicas { addresses: Vec<String> } = "unknown-replicas"
        => format!("no pod has the address of the replicas at {}", list(addresses));
}

/// Longer than the initial sync of a small dataset.
const WITHIN: Duration = Duration::from_secs(30);

/// Returns whether the replicas are in sync. Records `promise` as broken if they are not or a primary has too few,
/// and as unknown if the nodes do not report it.
pub async fn check(nodes: &Nodes<'_>, per_primary: u32, promise: &str) -> bool {
    let ctx = nodes.0.ctx;
    let synced = ctx.poll_until("every replica to sync with its primary", WITHIN, || look(nodes, per_primary)).await;
    let Err(late) = synced else { return true };
    let check = |name| ctx.check(name, promise).when(Situation::NoFault);
    ctx.record(match &late.last_seen {
        Problem::Hidden(reason) => check(REPLICAS_IN_SYNC).unknown(reason.clone()),
        Problem::Behind(_) => check(REPLICAS_IN_SYNC).broken(late.finding(None)),
        Problem::TooFew { primary, replicas } => {
            let finding = OtherValue { expected: per_primary.to_string(), found: replicas.to_string() };
            check(REPLICAS_PER_PRIMARY).about(Subject::pod(primary)).broken(finding)
        }
    });
    matches!(late.last_seen, Problem::TooFew { .. })
}

/// Why a primary may have no replica to take over.
#[derive(Debug, PartialEq)]
enum Problem {
    Hidden(Finding),
    /// The state of a replica that is not in sync. Its pod is still ready if the probe only checks for a response.
    Behind(String),
    TooFew {
        primary: String,
        replicas: usize,
    },
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Hidden(_) => f.write_str("it is not known which pods are replicas"),
            Self::Behind(why) => f.write_str(why),
            Self::TooFew { primary, replicas } => write!(f, "{primary} has {replicas} replicas"),
        }
    }
}

async fn look(nodes: &Nodes<'_>, per_primary: u32) -> Result<(), Problem> {
    let views = nodes.views(None).await;
    let view = topology::majority_view(&views).ok_or(Problem::Hidden(Finding::from(NoMemberAnswered)))?;
    for pod in replicas(view, |node| nodes.pod_of(node))? {
        if let Some(why) = nodes.not_in_sync(&pod).await {
            return Err(Problem::Behind(why));
        }
    }
    has_enough(view, per_primary, |node| nodes.pod_of(node))
}

/// The pods that are replicas. Failing nodes without a pod are leftovers of replaced pods.
fn replicas(view: &Topology, pod_of: impl Fn(&Node) -> Option<String>) -> Result<Vec<String>, Problem> {
    let replicas = || view.nodes.iter().filter(|node| !node.is_primary);
    let unknown = replicas().filter(|node| !node.is_failing && pod_of(node).is_none());
    let addresses: Vec<String> = unknown.map(|node| node.address.clone()).collect();
    match addresses.is_empty() {
        true => Ok(replicas().filter_map(&pod_of).collect()),
        false => Err(Problem::Hidden(Finding::from(UnknownReplicas { addresses }))),
    }
}

fn has_enough(view: &Topology, per_primary: u32, pod_of: impl Fn(&Node) -> Option<String>) -> Result<(), Problem> {
    for primary in view.primaries() {
        let is_its = |node: &&Node| !node.is_failing && node.primary.as_ref() == Some(&primary.id);
        let replicas = view.nodes.iter().filter(is_its).count();
        if replicas < per_primary as usize {
            return Err(Problem::TooFew { primary: pod_of(primary).unwrap_or(primary.address.clone()), replicas });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two primaries, `a` and `b`, and these replicas by their flags and their primary.
    /// Their addresses are `1`, `2`, ….
    fn view(replicas: &[(&str, &str)]) -> Topology {
        let mut lines =
            "a a:6379@1 master - 0 0 1 connected 0-9\nb b:6379@1 master - 0 0 1 connected 10-16383\n".to_owned();
        for (number, (flags, primary)) in (1..).zip(replicas) {
            lines += &format!("r{number} {number}:6379@1 {flags} {primary} 0 0 1 connected\n");
        }
        Topology::parse(&lines).unwrap()
    }

    #[test]
    fn replicas_that_cannot_be_queried_do_not_count_as_in_sync() {
        let only_first = |node: &Node| (node.address == "1").then(|| "pod".to_owned());
        let hidden = Problem::Hidden(Finding::from(UnknownReplicas { addresses: vec!["2".to_owned()] }));
        assert_eq!(replicas(&view(&[("slave", "a"), ("slave", "b")]), only_first), Err(hidden));
        assert_eq!(replicas(&view(&[("slave", "a"), ("slave,fail", "b")]), only_first), Ok(vec!["pod".to_owned()]));
    }

    #[test]
    fn every_primary_needs_replicas_of_its_own_that_are_alive() {
        let too_few = || Err(Problem::TooFew { primary: "b".to_owned(), replicas: 0 });
        for (replicas, per_primary, expected) in [
            (&[("slave", "a"), ("slave", "b")][..], 1, Ok(())),
            (&[("slave", "a"), ("slave", "a")], 1, too_few()),
            (&[("slave", "a"), ("slave,fail", "b")], 1, too_few()),
            (&[], 0, Ok(())),
        ] {
            assert_eq!(has_enough(&view(replicas), per_primary, |_| None), expected, "{replicas:?}");
        }
    }
}
