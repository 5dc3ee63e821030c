//! Simulates load. The metrics of pods report the load, and autoscalers really react to it, but no CPU or memory is
//! used. A machine that hosts several nodes would not have enough of either for real load.

use std::collections::BTreeMap;

use embedded_apimachinery::object::{self, list_at, str_at};
use embedded_apimachinery::quantity::Quantity;
use embedded_apimachinery::selector;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::NodeAgent;

/// A simulated usage that replaces the measured usage of all pods with these labels, including pods that are created
/// later.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Load {
    pub namespace: String,
    pub labels: BTreeMap<String, String>,
    /// Percent of each container's CPU request.
    pub percent: u32,
    /// Percent of each container's memory request. Without it, memory is reported as measured.
    pub memory_percent: Option<u32>,
}

impl Load {
    /// Returns a container's simulated usage of `resource`: millicores for `cpu`, and thousandths of a byte for
    /// `memory`. Returns `None` if the container has no request for the resource, or if this load does not apply to the
    /// pod or the resource.
    fn usage(&self, pod: &Value, container: &str, resource: &str) -> Option<u128> {
        let labels = object::labels(pod);
        let is_selected = object::namespace(pod) == self.namespace && selector::carries(&labels, &self.labels);
        let percent = if resource == "cpu" { self.percent } else { self.memory_percent? };
        let mut containers = list_at(pod, "/spec/containers").iter().chain(list_at(pod, "/spec/initContainers"));
        let container = containers.find(|spec| str_at(spec, "/name") == container)?;
        let request = Quantity::from_json(container["resources"]["requests"].get(resource)?)?;
        is_selected.then_some(request.milli().unsigned_abs() * u128::from(percent) / 100)
    }
}

impl NodeAgent {
    /// Adds a simulated load under an id that the caller chooses; replaces one with the same id.
    pub fn load(&self, id: &str, load: Load) {
        self.loads.lock().insert(id.to_owned(), load);
        self.measure_now.notify_one();
    }

    /// Removes a simulated load. Succeeds if there is none with this id.
    pub fn remove_load(&self, id: &str) {
        self.loads.lock().remove(id);
        self.measure_now.notify_one();
    }

    /// Returns the highest usage that any simulated load gives a container: millicores for `cpu`, and thousandths of a
    /// byte for `memory`.
    pub(super) fn simulated(&self, pod: &Value, container: &str, resource: &str) -> Option<u128> {
        self.loads.lock().values().filter_map(|load| load.usage(pod, container, resource)).max()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_load_is_a_share_of_the_request() {
        let labels = [("app".into(), "web".into())].into();
        let load = Load { namespace: "shop".into(), labels, percent: 200, memory_percent: Some(50) };
        let pod = |namespace: &str, app: &str| {
            let container = json!({"name": "c", "resources": {"requests": {"cpu": "100m", "memory": "2Ki"}}});
            json!({
                "metadata": {"namespace": namespace, "labels": {"app": app, "x": "y"}},
                "spec": {"containers": [container]},
            })
        };
        let web = pod("shop", "web");
        assert_eq!(load.usage(&web, "c", "cpu"), Some(200));
        assert_eq!(load.usage(&web, "c", "memory"), Some(1_024_000));
        assert_eq!(Load { memory_percent: None, ..load.clone() }.usage(&web, "c", "memory"), None);
        for (pod, container) in [(pod("shop", "db"), "c"), (pod("other", "web"), "c"), (pod("shop", "web"), "d")] {
            assert_eq!(load.usage(&pod, container, "cpu"), None, "{pod} {container}");
        }
    }
}
