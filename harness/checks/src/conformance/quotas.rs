//! Checks that each ResourceQuota under the contract's `objects` has room for the contract's autoscalers to reach their
//! maximum number of replicas.

use super::{Comparison, Context, identity};
use gauntlet_findings::findings;
use gauntlet_manifests::Manifest;
use gauntlet_model::lint::{RoomAtMaximum, room_at_maximum};
use gauntlet_recording::check::{CheckResult, Subject};
use gauntlet_recording::check_kinds;

check_kinds! {
    QUOTA_AT_MAXIMUM = "quota-at-maximum", "the quota for {subject} allows the maximum number of replicas",
        "{subject} is not deployed as promised: {finding}";
}

findings! {
    QuotaUseUnknown = "quota-use-unknown"
        => "the quota usage cannot be computed from the manifests: the quota has scopes, the namespace has a \
            DaemonSet, or a container has neither an amount nor a default";
}

pub fn check(context: &Context<'_>) -> Vec<CheckResult> {
    let deployment = context.deployment;
    let results = context.manifests.by_kind("ResourceQuota").flat_map(|quota| {
        let entries = deployment.objects().filter(|entry| !entry.absent && entry.kind.value == quota.kind());
        let quota_entries = entries.filter(|entry| {
            identity::objects(deployment, context.manifests, entry)
                .into_iter()
                .any(|manifest| std::ptr::eq(manifest, quota))
        });
        // Name the result after the quota's name in the contract, not in the manifests, because the contract's expected
        // failures refer to that name.
        match quota_entries.map(|entry| entry.name.as_deref()).max() {
            Some(name) => at_maximum(context, quota, name.unwrap_or(quota.name())),
            None => vec![],
        }
    });
    results.collect()
}

/// Checks that a quota allows all autoscalers in its namespace to reach their maximum at the same time. Returns one
/// result for each resource that the quota limits. The results belong to the promise of the first of these autoscalers.
fn at_maximum(context: &Context<'_>, quota: &Manifest, name: &str) -> Vec<CheckResult> {
    let mut autoscalers = context.deployment.autoscalers();
    let first = autoscalers.find(|scaler| scaler.workload.namespace.value == quota.namespace());
    let promise = first.map(|scaler| scaler.promise);
    let results = room_at_maximum(context.manifests, quota).into_iter().filter_map(|(counted, room)| {
        let check = context.check(QUOTA_AT_MAXIMUM, Subject::entry(format!("{counted} of {name}")), promise)?;
        let RoomAtMaximum::Known { fits, wanted, allowed } = room else {
            return Some(check.skipped(QuotaUseUnknown));
        };
        let mut comparison = Comparison::default();
        comparison.expect("use at the autoscalers' maximum", fits, format!("<= {allowed}"), wanted);
        Some(comparison.result(&check))
    });
    results.collect()
}
