//! Checks that the nodes of a Redis Cluster run with the contract's settings: arguments and `CONFIG SET` override the
//! files that `deployment.conformance` reads.

use super::live::Members;
use futures::future::join_all;
use gauntlet_core::conformance::{self, Setting};
use gauntlet_core::contract::store::Store;
use gauntlet_core::property::{Compared, PropertyDifference};
use gauntlet_core::{Check, CheckResult, Error, Finding, Situation, Subject};
use gauntlet_engine::ScenarioContext;
use kube::ResourceExt;

/// Queries every node for each setting.
///
/// # Errors
/// A node does not return a setting.
pub async fn check(ctx: &ScenarioContext, members: &Members<'_>, store: &Store) -> Result<(), Error> {
    let pods: Vec<String> = members.pods().iter().map(|pod| pod.name_any()).collect();
    for setting in conformance::settings(ctx.deployment(), store) {
        let Some(promise) = setting.promise else { continue };
        let values = join_all(pods.iter().map(async |pod| members.setting(pod, setting.name).await)).await;
        let values: Vec<String> = values.into_iter().collect::<Result<_, Error>>()?;
        let check = ctx.check(setting.check, promise.as_str()).about(Subject::workload(&members.workload.name.value));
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
    let (mut properties, mut differences) = (Vec::new(), Vec::new());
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
        let settings = conformance::settings(deployment, deployment.store("redis").unwrap());
        let timeout = settings.iter().find(|setting| setting.name == "cluster-node-timeout").unwrap();
        let pods = ["redis-0", "redis-1"].map(str::to_owned);
        for (values, expected) in [(["5000", "5000"], Outcome::Held), (["5000", "10000"], Outcome::Broken)] {
            let values = values.map(str::to_owned);
            let result = judged(&Check::new("redis.failover", timeout.check, "p"), timeout, pods.iter().zip(&values));
            assert_eq!(result.outcome, expected, "{values:?}");
        }
    }
}
