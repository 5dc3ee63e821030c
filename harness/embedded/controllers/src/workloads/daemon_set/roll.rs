//! The rolling update: node by node, within the bounds on missing (or on extra) pods.

use embedded_apimachinery::object::{self, str_at};
use embedded_apimachinery::{Object, intstr};

use super::placement::{self, Eligibility};
use super::{SyncContext, manage};
use crate::runtime::Action;
use crate::workloads::pods;

pub fn next(ctx: &SyncContext<'_>) -> Vec<Action> {
    if str_at(ctx.set, "/spec/updateStrategy/type") == "OnDelete" {
        return Vec::new();
    }
    match max_surge(ctx) {
        0 => in_place(ctx),
        surge => with_surge(ctx, surge),
    }
}

pub fn max_surge(ctx: &SyncContext<'_>) -> usize {
    bound(ctx, "maxSurge").unwrap_or(0)
}

fn max_unavailable(ctx: &SyncContext<'_>) -> usize {
    bound(ctx, "maxUnavailable").unwrap_or(1).max(1)
}

/// Resolves a bound: an absolute number, or a percentage of the eligible nodes, rounded up.
fn bound(ctx: &SyncContext<'_>, field: &str) -> Option<usize> {
    let value = ctx.set.pointer("/spec/updateStrategy/rollingUpdate")?.get(field)?;
    let wanted = || ctx.nodes().filter(|node| placement::eligibility(ctx.set, node) == Eligibility::Run).count();
    let total = if value.is_string() { i64::try_from(wanted()).unwrap_or(i64::MAX) } else { 0 };
    intstr::scaled(value, total, true).and_then(|n| usize::try_from(n).ok())
}

/// The new and the old pod of a node. `None` when there are several of either, which the update does not resolve.
fn pair<'a>(ctx: &SyncContext<'_>, pods: &[&'a Object]) -> Option<(Option<&'a Object>, Option<&'a Object>)> {
    let present = pods.iter().copied().filter(|pod| !object::is_deleting(pod));
    let (new, old): (Vec<&Object>, Vec<&Object>) = present.partition(|pod| ctx.is_updated(pod));
    (new.len() <= 1 && old.len() <= 1).then(|| (new.first().copied(), old.first().copied()))
}

/// Deletes old pods; new ones are created once they are gone. Unavailable pods are deleted without waiting.
fn in_place(ctx: &SyncContext<'_>) -> Vec<Action> {
    let (mut unavailable, mut unhealthy, mut candidates) = (0, Vec::new(), Vec::new());
    for pods in ctx.by_node.values() {
        match pair(ctx, pods) {
            None => {}
            Some((Some(new), None)) => unavailable += usize::from(!ctx.is_available(new)),
            Some((None, Some(old))) if ctx.is_available(old) => candidates.push(old),
            Some((None, Some(old))) => unhealthy.push(old),
            Some(_) => unavailable += 1,
        }
    }
    candidates.truncate(max_unavailable(ctx).saturating_sub(unavailable));
    unhealthy.into_iter().chain(candidates).map(|pod| pods::delete(ctx.set, pod)).collect()
}

/// Creates new pods beside old ones, which are deleted once the new ones are available.
fn with_surge(ctx: &SyncContext<'_>, surge: usize) -> Vec<Action> {
    let (mut waiting, mut done, mut urgent, mut candidates) = (0, Vec::new(), Vec::new(), Vec::new());
    for (node, pods) in ctx.by_node {
        match pair(ctx, pods) {
            Some((None, Some(old))) if ctx.is_available(old) => candidates.push(*node),
            Some((None, Some(_))) => urgent.push(*node),
            Some((Some(new), Some(old))) if ctx.is_available(new) => done.push(old),
            Some((Some(_), Some(_))) => waiting += 1,
            None | Some((_, None)) => {}
        }
    }
    candidates.truncate(surge.saturating_sub(waiting));
    let wanted = |name: &&str| {
        let node = ctx.nodes().find(|node| object::name(node) == *name);
        node.is_some_and(|node| placement::eligibility(ctx.set, node) == Eligibility::Run)
    };
    let deletions = done.into_iter().map(|pod| pods::delete(ctx.set, pod));
    let nodes = urgent.into_iter().chain(candidates).filter(wanted);
    deletions.chain(nodes.map(|node| manage::create(ctx, node))).collect()
}
