//! Whether pods and quorums are spread over zones.

use gauntlet_findings::finding::{AsExpected, NoReadyPod};
use gauntlet_findings::findings;
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

check_kinds! {
    pub QUORUM_IN_OTHER_ZONES = "quorum-in-other-zones", "the loss of any zone leaves a quorum of {subject}";
    pub SPREAD_OVER_ZONES = "spread-over-zones", "pods of {subject} are in several zones",
        "{subject} is not spread over zones as configured: {finding}";
}

findings! {
    OneZone { zone: String } = "one-zone" => format!("all of its pods are in {zone}");
    OutsideZone { zone: String, pods: u32, quorum: u32 } = "outside-zone"
        => format!("the loss of {zone} leaves {pods} of its pods, promised at least {quorum}")
        => "{subject} has too many pods in one zone: {finding}";
}

/// The placement of a workload that asks to be spread over zones.
#[derive(Serialize, Deserialize)]
pub struct ZoneSpread {
    pub check: Check,
    /// The zone that has all of the workload's pods, if there is one.
    pub only_zone: Option<String>,
}

impl ZoneSpread {
    pub fn check(&self) -> CheckResult {
        match self.only_zone.clone() {
            None => self.check.passed(AsExpected),
            Some(zone) => self.check.failed(OneZone { zone }),
        }
    }
}

#[derive(Serialize, Deserialize)]
pub struct ZoneQuorum {
    pub check: Check,
    pub quorum: u32,
    /// The node of each pod.
    pub nodes: Vec<String>,
    /// The zone of each node.
    pub zones: BTreeMap<String, String>,
}

impl ZoneQuorum {
    pub fn check(&self) -> CheckResult {
        let quorum = self.quorum;
        match fewest_left(&self.nodes.iter().map(String::as_str).collect::<Vec<_>>(), &self.zones) {
            Some((zone, pods)) if pods >= quorum => self.check.passed(OutsideZone { zone, pods, quorum }),
            Some((zone, pods)) => self.check.failed(OutsideZone { zone, pods, quorum }),
            None => self.check.inconclusive(NoReadyPod),
        }
    }
}

/// The zone whose loss leaves the fewest pods, and the number of pods left. `nodes` has the node of each pod. Returns
/// `None` if there are no pods.
fn fewest_left(nodes: &[&str], zones: &BTreeMap<String, String>) -> Option<(String, u32)> {
    let outside = |zone: &String| nodes.iter().filter(|node| zones.get(**node) != Some(zone)).count();
    let (pods, zone) = zones.values().map(|zone| (outside(zone), zone)).min()?;
    (!nodes.is_empty()).then(|| (zone.clone(), u32::try_from(pods).unwrap_or(u32::MAX)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_zone_with_most_pods_leaves_the_fewest() {
        let zones =
            [("a", "1"), ("b", "2"), ("c", "2"), ("d", "3")].map(|(node, zone)| (node.into(), zone.into())).into();
        for (nodes, expected) in [
            (&["a", "b", "d"][..], Some(("1", 2))),
            (&["a", "b", "c"], Some(("2", 1))),
            (&["d", "d"], Some(("3", 0))),
            (&["d", "elsewhere"], Some(("3", 1))),
            (&[], None),
        ] {
            assert_eq!(fewest_left(nodes, &zones), expected.map(|(zone, pods)| (zone.to_owned(), pods)), "{nodes:?}");
        }
    }
}
