//! Counters of a DaemonSet.

use embedded_apimachinery::object;
use serde_json::{Value, json};

use super::SyncContext;
use super::placement::{Eligibility, eligibility};
use crate::workloads::status::drop_zeros;

pub fn of(ctx: &SyncContext<'_>) -> Value {
    let (mut desired, mut current, mut misplaced, mut ready, mut available, mut updated) = (0, 0, 0, 0, 0, 0);
    for node in ctx.nodes() {
        let oldest = ctx.pods_on(object::name(node)).first();
        match (eligibility(ctx.set, node), oldest) {
            (Eligibility::Run, pod) => {
                desired += 1;
                let Some(pod) = pod else { continue };
                current += 1;
                ready += i64::from(object::pod_is_ready(pod));
                available += i64::from(ctx.is_available(pod));
                updated += i64::from(ctx.is_updated(pod));
            }
            (_, Some(_)) => misplaced += 1,
            (_, None) => {}
        }
    }
    let mut status = json!({
        "observedGeneration": object::generation(ctx.set),
        "updatedNumberScheduled": updated,
        "numberAvailable": available,
        "numberUnavailable": desired - available,
    });
    drop_zeros(&mut status);
    status["currentNumberScheduled"] = current.into();
    status["numberMisscheduled"] = misplaced.into();
    status["desiredNumberScheduled"] = desired.into();
    status["numberReady"] = ready.into();
    if let Some(collisions) = ctx.set.pointer("/status/collisionCount") {
        status["collisionCount"] = collisions.clone();
    }
    status
}
