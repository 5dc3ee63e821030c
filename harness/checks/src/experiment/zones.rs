//! The check that pods and quorums are spread over zones.

use super::answer::{Answer, Undecided};
use super::reader::Reader;
use crate::zones::{QUORUM_IN_OTHER_ZONES, SPREAD_OVER_ZONES, ZoneQuorum, ZoneSpread};
use gauntlet_findings::{built_in_check, findings};
use gauntlet_recording::Subject;
use std::collections::{BTreeMap, BTreeSet};

findings! {
    pub TooFewZones = "too-few-zones" => "the cluster needs at least two zones, one of them with several nodes";
    NoZoneSpreadWorkload = "no-zone-spread-workload" => "no workload with several pods asks to be spread over zones";
}

/// The nodes of each zone that has several. Empty if the cluster has only one zone.
pub fn groups(zones: &BTreeMap<String, String>) -> Vec<Vec<String>> {
    let mut groups = BTreeMap::<&String, Vec<String>>::new();
    for (node, zone) in zones {
        groups.entry(zone).or_default().push(node.clone());
    }
    let has_others = groups.len() > 1;
    groups.into_values().filter(|nodes| has_others && nodes.len() > 1).collect()
}

/// The placement of the pods shows for every zone whether a quorum would outlast it. Readiness is not required: the
/// pods' dependencies may be lost with the zone.
pub fn spread_over_zones(reader: &Reader<'_>, answer: &mut Answer) -> Result<(), Undecided> {
    let state = reader.recording.state_at(reader.recovery()?.at_us);
    let deployment = reader.facts.deployment;
    let zones = &reader.facts.zones;
    let quorums: Vec<_> = deployment.quorums().filter(|quorum| quorum.after_zone_loss).collect();
    let workloads = state.workloads.iter();
    let spread: Vec<_> = workloads
        .filter(|workload| workload.pods.len() > 1 && workload.pods.iter().any(|pod| pod.wants_zones))
        .collect();
    if groups(zones).is_empty() {
        answer.inapplicable(TooFewZones);
        return Ok(());
    }
    if spread.is_empty() && quorums.is_empty() && !deployment.expects(&built_in_check::SPREADS) {
        answer.inapplicable(NoZoneSpreadWorkload);
    }
    for workload in spread {
        let used: BTreeSet<&String> = workload.pods.iter().filter_map(|pod| zones.get(pod.node.as_ref()?)).collect();
        let only_zone = if used.len() == 1 { used.into_iter().next().cloned() } else { None };
        let check = reader.check_for(SPREAD_OVER_ZONES, built_in_check::SPREADS.id);
        answer.input(ZoneSpread { check: check.about(Subject::workload(&workload.name)), only_zone });
    }
    for promised in quorums {
        let name = &promised.workload.value;
        let workload = deployment.workload(name).and_then(|entry| state.workload(&entry.namespace, name));
        let nodes =
            workload.into_iter().flat_map(|workload| workload.staying()).filter_map(|pod| pod.node.clone()).collect();
        let check = reader.check_for(QUORUM_IN_OTHER_ZONES, promised.promise.as_str()).about(Subject::workload(name));
        answer.input(ZoneQuorum { check, quorum: promised.min_ready.value, nodes, zones: zones.clone() });
    }
    Ok(())
}
