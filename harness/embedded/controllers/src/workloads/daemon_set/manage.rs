//! Creates missing daemon pods, and deletes those that are misscheduled, terminated or duplicates.

use std::collections::HashMap;

use chrono::{DateTime, TimeDelta, Utc};
use embedded_apimachinery::object::{self, str_at};
use embedded_apimachinery::resource::NODES;
use embedded_apimachinery::{Object, ObjectKey};

use super::placement::{self, Eligibility};
use super::{SyncContext, roll};
use crate::runtime::{Action, Plan};
use crate::workloads::pods;

/// The maximum number of pods created per reconcile.
const BURST: usize = 64;
/// First wait before a pod that failed again on a node is replaced; doubles up to the longest.
const FIRST_WAIT: TimeDelta = TimeDelta::seconds(1);
const LONGEST_WAIT: TimeDelta = TimeDelta::minutes(15);

/// Backoff for replacing pods that keep failing on a node.
#[derive(Default)]
pub struct FailedPodBackoff {
    /// By DaemonSet and node: when the last pod was replaced, and how long the next one waits.
    waits: HashMap<(ObjectKey, String), (DateTime<Utc>, TimeDelta)>,
}

impl FailedPodBackoff {
    pub fn forget(&mut self, set: &ObjectKey) {
        self.waits.retain(|(key, _), _| key != set);
    }

    /// Whether a failed pod may be replaced now; otherwise how long to wait. The backoff resets after twice the longest
    /// wait without a failure.
    fn replace(&mut self, set: &Object, node: &str, now: DateTime<Utc>) -> Result<(), TimeDelta> {
        let entry = self.waits.entry((ObjectKey::of(set), node.to_owned()));
        let (last, wait) = entry.or_insert((now - LONGEST_WAIT * 3, FIRST_WAIT));
        let since = now - *last;
        if since < *wait {
            return Err(*wait - since);
        }
        *wait = if since > LONGEST_WAIT * 2 { FIRST_WAIT } else { (*wait * 2).min(LONGEST_WAIT) };
        *last = now;
        Ok(())
    }
}

pub fn next(ctx: &SyncContext<'_>, backoff: &mut FailedPodBackoff) -> Plan {
    let mut plan = Plan::default();
    for node in ctx.nodes() {
        let eligibility = placement::eligibility(ctx.set, node);
        let pods = ctx.pods_on(object::name(node));
        if eligibility == Eligibility::Avoid {
            let present = pods.iter().filter(|pod| !object::is_deleting(pod));
            plan.actions.extend(present.map(|pod| pods::delete(ctx.set, pod)));
        } else if pods.is_empty() && eligibility == Eligibility::Run && plan.actions.len() < BURST {
            plan.push(create(ctx, object::name(node)));
        } else {
            tidy(ctx, pods, backoff, &mut plan);
        }
    }
    // Pods that were never bound and whose node is gone would wait for ever.
    for (node, pods) in ctx.by_node {
        let gone = ctx.view.get(&NODES, &ObjectKey::new("", *node)).is_none();
        let waiting = pods.iter().filter(|pod| str_at(pod, "/spec/nodeName").is_empty() && !object::is_deleting(pod));
        plan.actions.extend(waiting.filter(|_| gone).map(|pod| pods::delete(ctx.set, pod)));
    }
    plan
}

pub fn create(ctx: &SyncContext<'_>, node: &str) -> Action {
    pods::create(ctx.set, placement::pod_for(ctx.set, ctx.update, node))
}

/// Deletes terminated pods, and of several pods on a node all but the oldest (with a surge: the oldest old and new
/// pod).
fn tidy(ctx: &SyncContext<'_>, pods: &[&Object], backoff: &mut FailedPodBackoff, plan: &mut Plan) {
    let mut running: Vec<&Object> = Vec::new();
    for pod in pods.iter().filter(|pod| !object::is_deleting(pod)) {
        if object::pod_is_terminal(pod) {
            delete_terminated(ctx, pod, backoff, plan);
        } else {
            running.push(pod);
        }
    }
    let surplus: Vec<&Object> = if roll::max_surge(ctx) > 0 {
        let (new, old): (Vec<&Object>, Vec<&Object>) = running.into_iter().partition(|pod| ctx.is_updated(pod));
        new.into_iter().skip(1).chain(old.into_iter().skip(1)).collect()
    } else {
        running.into_iter().skip(1).collect()
    };
    plan.actions.extend(surplus.into_iter().map(|pod| pods::delete(ctx.set, pod)));
}

fn delete_terminated(ctx: &SyncContext<'_>, pod: &Object, backoff: &mut FailedPodBackoff, plan: &mut Plan) {
    let node = placement::node_of(pod);
    let name = format!("{}/{}", object::namespace(pod), object::name(pod));
    if str_at(pod, "/status/phase") == "Failed" {
        if let Err(wait) = backoff.replace(ctx.set, node, ctx.now) {
            return plan.recheck_after(wait.to_std().unwrap_or_default());
        }
        let message = format!("Found failed daemon pod {name} on node {node}, will try to kill it");
        plan.push(Action::warning(ctx.set, "FailedDaemonPod", message));
    } else {
        let message = format!("Found succeeded daemon pod {name} on node {node}, will try to delete it");
        plan.push(Action::normal(ctx.set, "SucceededDaemonPod", message));
    }
    plan.push(pods::delete(ctx.set, pod));
}
