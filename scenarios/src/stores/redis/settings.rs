//! The settings that the contract specifies for Redis, and whether the nodes of a cluster run with them: arguments and
//! `CONFIG SET` override the files that `deployment.conformance` reads.

use super::live::Nodes;
use crate::driver::setting::{SYNC_INTERVAL, Setting};
use crate::driver::{self, Members};
use futures::future::join_all;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::property::{Compared, PropertyDifference};
use gauntlet_core::{Check, CheckResult, Error, Finding, Situation, Subject, check_kinds};

check_kinds! {
    APPEND_ONLY_FILE = "append-only-file", "append only file of {subject} as promised",
        "{subject} is not deployed as promised: {finding}";
    NODE_TIMEOUT = "node-timeout", "node timeout of {subject} as promised",
        "{subject} is not deployed as promised: {finding}";
}

/// The default `cluster-node-timeout`, after which nodes consider a peer failed.
pub const NODE_TIMEOUT_MS: u64 = 15_000;

/// The settings of the append-only file. A Redis with `appendOnly: false` may still write one.
pub fn append_only_settings(append_only: bool, store: &Store) -> Vec<Setting<'_>> {
    let file = Setting::new(APPEND_ONLY_FILE, "appendonly", "yes", "no", store.durability());
    let sync = Setting::new(SYNC_INTERVAL, "appendfsync", "everysec", "everysec", store.durability());
    if append_only {
        vec![file, Setting { stricter: Some("always"), enabled_by: Some("appendonly"), ..sync }]
    } else {
        vec![]
    }
}

pub fn node_timeout<'a>(ms: u64, deployment: Deployment<'a>, store: &'a Store) -> Setting<'a> {
    let promised = deployment.failover(&store.name.value).filter(|failover| !failover.is_inferred);
    let promise = promised.map(|failover| &failover.promise).or(store.promise.as_ref());
    Setting::new(NODE_TIMEOUT, "cluster-node-timeout", &ms.to_string(), &NODE_TIMEOUT_MS.to_string(), promise)
}

/// Queries every node for each setting.
///
/// # Errors
/// A node does not return a setting.
pub async fn check(nodes: &Nodes<'_>) -> Result<(), Error> {
    let Members { ctx, store, workload } = nodes.0;
    let pods = nodes.0.names();
    for setting in driver::for_store(store).settings(ctx.deployment(), store) {
        let Some(promise) = setting.promise else { continue };
        let values = join_all(pods.iter().map(async |pod| nodes.setting(pod, setting.name).await)).await;
        let values: Vec<String> = values.into_iter().collect::<Result<_, Error>>()?;
        let check = ctx.check(setting.check, promise.as_str()).about(Subject::workload(&workload.name.value));
        ctx.record(judged(&check.when(Situation::NoFault), &setting, pods.iter().zip(&values)));
    }
    Ok(())
}

/// Compares each pod's value with the expected setting.
fn judged<'a>(
    check: &Check,
    setting: &Setting<'_>,
    values: impl Iterator<Item = (&'a String, &'a String)>,
) -> CheckResult {
    let mut properties = Vec::new();
    let mut differences = Vec::new();
    for (pod, found) in values {
        let property = format!("{} of {pod}", setting.name);
        if !setting.is_met_by(found) {
            differences.push(PropertyDifference::new(property.clone(), setting.expected.as_str(), found.as_str()));
        }
        properties.push(property);
    }
    let is_met = differences.is_empty();
    let finding = Finding::from(Compared { properties, differences });
    if is_met { check.held(finding) } else { check.broken(finding) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome;

    #[test]
    fn one_node_with_another_value_breaks_the_promise() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let deployment = contract.deployment(None).unwrap();
        let settings = driver::for_store(deployment.store("redis").unwrap())
            .settings(deployment, deployment.store("redis").unwrap());
        let timeout = settings.iter().find(|setting| setting.name == "cluster-node-timeout").unwrap();
        let pods = ["redis-0", "redis-1"].map(str::to_owned);
        for (values, expected) in [(["5000", "5000"], Outcome::Held), (["5000", "10000"], Outcome::Broken)] {
            let values = values.map(str::to_owned);
            let result = judged(&Check::new("redis.failover", timeout.check, "p"), timeout, pods.iter().zip(&values));
            assert_eq!(result.outcome, expected, "{values:?}");
        }
    }
}
