//! Simulated CPU load: pods' metrics report it and autoscalers really react, but no CPU is used. A machine that hosts
//! several nodes would not have enough.

use std::collections::BTreeMap;

use embedded_apimachinery::object::{self, list_at, str_at};
use embedded_apimachinery::pod_resources::quantity;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::NodeAgent;

/// The minimum CPU usage to report for pods with these labels, including pods created later.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Load {
    pub namespace: String,
    pub labels: BTreeMap<String, String>,
    /// Percent of each container's CPU request.
    pub percent: u32,
}

impl Load {
    /// The minimum CPU usage of a container of the pod, in nanocores.
    fn cpu(&self, pod: &Value, container: &str) -> u128 {
        let labels = object::labels(pod);
        let is_meant = object::namespace(pod) == self.namespace
            && self.labels.iter().all(|(name, value)| labels.get(name) == Some(value));
        let container = list_at(pod, "/spec/containers").iter().find(|it| str_at(it, "/name") == container);
        let request = container.and_then(|container| quantity(container.pointer("/resources/requests/cpu")?));
        let millicores = request.map_or(0, |request| request.milli().unsigned_abs());
        if is_meant { millicores * 1_000_000 * u128::from(self.percent) / 100 } else { 0 }
    }
}

impl NodeAgent {
    /// Adds a simulated load under an id that the caller chooses; replaces one with the same id.
    pub fn load(&self, id: &str, load: Load) {
        self.loads.lock().insert(id.to_owned(), load);
        self.measure_now.notify_one();
    }

    /// Removes a simulated load. Succeeds if there is none with this id.
    pub fn unload(&self, id: &str) {
        self.loads.lock().remove(id);
        self.measure_now.notify_one();
    }

    /// The minimum CPU usage to report for a container, in nanocores.
    pub(super) fn least_cpu(&self, pod: &Value, container: &str) -> u128 {
        self.loads.lock().values().map(|load| load.cpu(pod, container)).max().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_load_is_a_share_of_the_cpu_request() {
        let load = Load { namespace: "shop".into(), labels: [("app".into(), "web".into())].into(), percent: 200 };
        let pod = |namespace: &str, app: &str| {
            let container = json!({"name": "c", "resources": {"requests": {"cpu": "100m"}}});
            json!({"metadata": {"namespace": namespace, "labels": {"app": app, "x": "y"}}, "spec": {"containers": [container]}})
        };
        assert_eq!(load.cpu(&pod("shop", "web"), "c"), 200_000_000);
        for (pod, container) in [(pod("shop", "db"), "c"), (pod("other", "web"), "c"), (pod("shop", "web"), "d")] {
            assert_eq!(load.cpu(&pod, container), 0, "{pod} {container}");
        }
    }
}
