//! Records which node each pod is on when a scenario begins. A rerun compares this placement with that of the original
//! run.

use crate::context::ResultContext;
use crate::shared::Shared;
use gauntlet_findings::findings;
use gauntlet_model::placement::{self, Placement};
use gauntlet_recording::event::Event;
use std::collections::BTreeMap;

findings! {
    PlacementDiffers { scenario: String, workloads: BTreeMap<String, [Vec<String>; 2]> } = "placement-differs" => {
        let moved = workloads
            .iter()
            .map(|(name, [then, now])| format!("{name} is on {} (was: {})", now.join(", "), then.join(", ")));
        format!(
            "{scenario} has its pods on different nodes than in the original run: {}",
            moved.collect::<Vec<_>>().join("; ")
        )
    };
}

pub(crate) fn record(shared: &Shared, ctx: &ResultContext) {
    let snapshot = ctx.view().snapshot();
    let workers = ctx.cluster().workers();
    let placed = ctx.workloads.iter().filter(|workload| workload.is_serving()).map(|workload| {
        let pods = workload.pods(&snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none());
        let mut nodes: Vec<String> = pods.filter_map(|pod| pod.spec.as_ref()?.node_name.clone()).collect();
        nodes.sort();
        (format!("{}/{}", workload.namespace, workload.name), nodes)
    });
    let now: Placement = placed.collect();
    if now.values().all(Vec::is_empty) {
        return;
    }
    shared.record_placement(&ctx.name, placement::encode(&now, workers));
    match shared.options.expected_placement.as_ref().map(|earlier| placement::differences(earlier, &now, workers)) {
        None => {}
        Some(None) => ctx.note("the placement cannot be compared: the run that is repeated had other workloads"),
        Some(Some(workloads)) if workloads.is_empty() => ctx.note("the placement is that of the run that is repeated"),
        Some(Some(workloads)) => ctx.remark(PlacementDiffers { scenario: ctx.name.clone(), workloads }),
    }
    shared.emitter.emit(Event::Placement { scenario: ctx.name.clone(), workloads: now });
}
