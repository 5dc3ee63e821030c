//! Compares the settings of stores in the manifests with the contract. The settings of a running server are not checked
//! here.

use gauntlet_manifests::known_images::is_available_locally;
use gauntlet_manifests::settings::Settings;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::Situation;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::property::{Compared, PropertyDifference};
use gauntlet_recording::{Check, CheckResult, Subject};
use gauntlet_stores::driver;
use serde_json::Value;

/// Returns one check result for each store setting that the contract promises, if the setting's value can be determined
/// from the manifests.
pub fn check(scenario: &str, deployment: OverlayContract<'_>, objects: &[Value]) -> Vec<CheckResult> {
    let all = Manifest::rendered(objects);
    let manifests = Manifests::new(&all);
    let results = deployment.listed_stores().filter_map(|store| {
        let promised = deployment.workload(&store.workload.value)?;
        let key = (promised.namespace.as_str(), promised.name.as_str());
        let found = manifests.workloads.iter().find(|workload| (workload.namespace, workload.name) == key)?;
        Some(check_store(scenario, deployment, store, found, &Settings::from_workload(&manifests, found)))
    });
    results.flatten().collect()
}

fn check_store(
    scenario: &str,
    deployment: OverlayContract<'_>,
    store: &Store,
    found: &Workload<'_>,
    configured: &Settings,
) -> Vec<CheckResult> {
    let is_on = |name| configured.directive(name).is_some_and(|value| value.eq_ignore_ascii_case("yes"));
    let settings = driver::for_store(store)
        .settings(deployment, store)
        .into_iter()
        .filter(|setting| setting.enabled_by.is_none_or(is_on));
    let results = settings.filter_map(|setting| {
        let promise = setting.promise.filter(|promise| deployment.is_promised(promise))?;
        // A setting that the manifests lack may be in a Secret or a custom image.
        let default = || defaults_apply(found, configured).then_some(setting.default.as_str());
        let value = (setting.read)(configured, setting.name).or_else(default)?;
        let check = Check::new(scenario, setting.check, promise.as_str()).about(Subject::workload(found.name));
        let difference = PropertyDifference::new(setting.name, setting.expected.as_str(), value);
        let differences = if setting.is_met_by(value) { vec![] } else { vec![difference] };
        let compared = Compared { properties: vec![setting.name.to_owned()], differences };
        Some(compared.result(&check.when(Situation::NoFault)))
    });
    results.collect()
}

/// Whether the documented server defaults apply to settings that the manifests lack.
fn defaults_apply(workload: &Workload<'_>, configured: &Settings) -> bool {
    let mut images = workload.containers().filter_map(|container| container["image"].as_str());
    configured.is_complete() && images.all(is_available_locally)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems;
    use gauntlet_manifests::yaml;

    #[test]
    fn a_setting_that_differs_breaks_its_promise() {
        let system = systems::load("cordum").unwrap();
        let text = std::fs::read_to_string(system.directory.join("rendered/production.yaml")).unwrap();
        let rendered = yaml::parse_all("production", &text).unwrap();
        let redis = ("cordum-redis-config", "redis.conf");
        let nats = ("cordum-nats-cluster-config", "nats.conf");
        for ((name, key), text, expected) in [
            (redis, "appendonly yes\nappendfsync always\ncluster-node-timeout 5000\n", &[][..]),
            (redis, "appendonly no\ncluster-node-timeout 5000\n", &["redis.cluster appendonly: no, promised yes"]),
            (
                redis,
                "appendonly yes\ncluster-node-timeout 10000\n",
                &["redis.failover cluster-node-timeout: 10000, promised 5000"],
            ),
            (
                redis,
                "appendonly yes\nappendfsync no\ncluster-node-timeout 5000\n",
                &["redis.cluster appendfsync: no, promised everysec"],
            ),
            (nats, "jetstream {store_dir: /data}\n", &["nats.durability sync_interval: 2m, promised 1s"]),
        ] {
            let mut objects = rendered.clone();
            objects.iter_mut().find(|object| object["metadata"]["name"] == name).unwrap()["data"][key] = text.into();
            let results = check("s", system.contract.for_overlay(None).unwrap(), &objects);
            let failed = results.iter().filter(|result| result.is_failed());
            let failed: Vec<String> =
                failed.map(|result| format!("{} {}", result.check.promise, result.finding)).collect();
            assert!(results.len() >= 3 && failed == expected, "{text}: {failed:?}");
        }
    }
}
