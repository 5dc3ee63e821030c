//! The CPU usage of containers, as `kubectl top pods --containers` shows it, compared with their requests.

use gauntlet_core::manifests::list;
use gauntlet_core::manifests::quantity;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, ListParams};
use kube::{Api, Client, ResourceExt};
use std::fmt;
use std::sync::Arc;

/// What one container uses and requests, in cores. The request is positive.
pub struct Usage {
    pod: String,
    container: String,
    used: f64,
    requested: f64,
}

impl Usage {
    pub fn exceeds_request(&self) -> bool {
        self.used > self.requested
    }
}

impl fmt::Display for Usage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [used, requested] = [self.used, self.requested].map(|cores| cores * 1000.0);
        write!(f, "container {} of {} uses {used:.0}m of CPU and requests {requested:.0}m", self.container, self.pod)
    }
}

/// The `PodMetrics` of a namespace.
///
/// # Errors
/// The cluster has no metrics server, or refuses the request.
pub async fn pod_metrics(client: Client, namespace: &str) -> Result<Vec<DynamicObject>, kube::Error> {
    let kind = GroupVersionKind::gvk("metrics.k8s.io", "v1beta1", "PodMetrics");
    let api = Api::namespaced_with(client, namespace, &ApiResource::from_gvk_with_plural(&kind, "pods"));
    Ok(api.list(&ListParams::default()).await?.items)
}

/// The container of these pods that uses the largest share of its request. `None` if none has a request and metrics.
pub fn busiest(pods: &[&Arc<Pod>], metrics: &[DynamicObject]) -> Option<Usage> {
    let containers = metrics.iter().flat_map(|pod| list(&pod.data, "containers").map(move |it| (pod.name_any(), it)));
    let usages = containers.filter_map(|(pod, measured)| {
        let spec = pods.iter().find(|it| it.name_any() == pod)?.spec.as_ref()?;
        let container = spec.containers.iter().find(|it| measured["name"] == it.name.as_str())?;
        let request = container.resources.as_ref()?.requests.as_ref()?.get("cpu")?;
        let requested = quantity::parse(&request.0).filter(|cores| *cores > 0.0)?;
        let used = quantity::parse(measured["usage"]["cpu"].as_str()?)?;
        Some(Usage { pod, container: container.name.clone(), used, requested })
    });
    usages.max_by(|one, other| (one.used / one.requested).total_cmp(&(other.used / other.requested)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};

    #[test]
    fn usage_is_compared_with_the_request_of_the_same_container() {
        let requesting = |name: &str, cpu: &str| json!({"name": name, "resources": {"requests": {"cpu": cpu}}});
        let containers = [requesting("web", "1"), requesting("proxy", "10m"), requesting("free", "0")];
        let pod = Arc::new(from_value(json!({"metadata": {"name": "a"}, "spec": {"containers": containers}})).unwrap());
        for (measured_pod, used, expected) in [
            ("a", &[("web", "900m"), ("proxy", "11000000n")][..], Some(("proxy", true))),
            ("a", &[("web", "900m"), ("proxy", "1m")], Some(("web", false))),
            ("a", &[("free", "2")], None),
            ("of-another-workload", &[("web", "2")], None),
        ] {
            let used: Vec<_> = used.iter().map(|(name, cpu)| json!({"name": name, "usage": {"cpu": cpu}})).collect();
            let metrics = from_value(json!({"metadata": {"name": measured_pod}, "containers": used})).unwrap();
            let found = busiest(&[&pod], &[metrics]);
            assert_eq!(found.as_ref().map(|it| (it.container.as_str(), it.exceeds_request())), expected, "{used:?}");
        }
    }
}
