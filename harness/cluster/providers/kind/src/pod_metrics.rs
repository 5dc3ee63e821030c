//! Provides the pod metrics that autoscalers need, since kind has no metrics server. The usage that kubelets measure is
//! written to custom resources of the kind `PodMetrics`, which the autoscaler's controller reads as if they came from a
//! metrics server. While a load is simulated, the simulated usage replaces the measured usage.
//!
//! The custom resource is installed only once the cluster has an autoscaler, and never if the deployment brings its own
//! metrics server.

use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_cluster::access::{Access, error_message};
use gauntlet_cluster::provider::beyond_api::PodLoad;
use gauntlet_cluster::{apply, ready, running};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::{custom, quantity, selector};
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use k8s_openapi::api::core::v1::{Container, Pod};
use k8s_openapi::kube_aggregator::pkg::apis::apiregistration::v1::APIService;
use kube::ResourceExt;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{MissedTickBehavior, interval, timeout};
use tokio_util::task::AbortOnDropHandle;

/// The default `--metric-resolution` in the manifests of the metrics server.
const RESOLUTION: Duration = Duration::from_secs(15);

/// How long to wait for a kubelet's statistics. The kubelet of a frozen or disconnected node never answers.
const MEASURED_WITHIN: Duration = Duration::from_secs(5);

const PUBLISHED_WITHIN: Duration = Duration::from_secs(30);

const GROUP: &str = "metrics.k8s.io";

const VERSION: &str = "v1beta1";

/// Simulated usage of the pods with these labels, in percent of their requests.
struct Load {
    namespace: String,
    labels: BTreeMap<String, String>,
    cpu: u32,
    memory: Option<u32>,
}

/// Publishes the metrics of one cluster until it is dropped.
pub struct PodMetrics {
    publisher: Arc<Publisher>,
    _task: AbortOnDropHandle<()>,
}

impl PodMetrics {
    pub fn start(access: &Access, run: &str) -> Self {
        let publisher = Arc::new(Publisher { access: access.clone(), run: run.to_owned(), loads: Mutex::default() });
        Self { publisher: publisher.clone(), _task: AbortOnDropHandle::new(tokio::spawn(keep_publishing(publisher))) }
    }
}

#[async_trait]
impl PodLoad for PodMetrics {
    async fn load(
        &self,
        id: &str,
        namespace: &str,
        labels: &BTreeMap<String, String>,
        cpu: u32,
        memory: Option<u32>,
    ) -> Result<(), Error> {
        let load = Load { namespace: namespace.to_owned(), labels: labels.clone(), cpu, memory };
        self.publisher.loads.lock().await.insert(id.to_owned(), load);
        self.publisher.publish().await
    }

    async fn unload(&self, id: &str) -> Result<(), Error> {
        self.publisher.loads.lock().await.remove(id);
        self.publisher.publish().await
    }
}

async fn keep_publishing(publisher: Arc<Publisher>) {
    let mut ticks = interval(RESOLUTION);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        // Errors are expected while an injected fault keeps the API server down, so they are only logged.
        if let Err(error) = publisher.publish().await {
            tracing::debug!(error = error.message, "no pod metrics were published");
        }
    }
}

struct Publisher {
    access: Access,
    run: String,
    /// The simulated loads by id. Locked while metrics are written, so that older metrics never replace newer ones.
    loads: Mutex<BTreeMap<String, Load>>,
}

impl Publisher {
    async fn publish(&self) -> Result<(), Error> {
        let loads = self.loads.lock().await;
        let published = timeout(PUBLISHED_WITHIN, self.write_all(&loads)).await;
        let published = published.unwrap_or_else(|_| Err(Error::harness("the API does not answer")));
        published.map_err(|error| error.doing("cannot publish the usage of pods"))
    }

    async fn write_all(&self, loads: &BTreeMap<String, Load>) -> Result<(), Error> {
        let namespaces = self.autoscaled_namespaces().await?;
        if namespaces.is_empty() {
            return Ok(());
        }
        if !self.define().await? {
            let conflict = Error::harness("the cluster has a metrics server, whose metrics cannot be replaced");
            return if loads.is_empty() { Ok(()) } else { Err(conflict.hint("leave the metrics server out")) };
        }
        let pods = Api::<Pod>::all(self.access.client.clone()).list(&ListParams::default()).await;
        let mut pods = pods.with_context(|| "cannot list pods")?.items;
        pods.retain(|pod| pod.namespace().is_some_and(|namespace| namespaces.contains(&namespace)));
        let nodes: BTreeSet<&str> = pods.iter().filter_map(|pod| pod.spec.as_ref()?.node_name.as_deref()).collect();
        let measured: Vec<Value> = join_all(nodes.iter().map(|node| self.measure(node))).await.concat();
        let writes = pods.iter().filter_map(|pod| {
            let stats = measured.iter().find(|stats| stats["podRef"]["uid"].as_str() == pod.metadata.uid.as_deref())?;
            Some(self.write(pod, metrics(pod, stats, loads.values().find(|load| load.selects(pod)))?))
        });
        join_all(writes.collect::<Vec<_>>()).await.into_iter().collect()
    }

    /// The namespaces that have an autoscaler whose controller has already set its conditions. Waiting for the
    /// conditions avoids a race: if the manifests also contain a metrics server, it has been applied by then.
    async fn autoscaled_namespaces(&self) -> Result<BTreeSet<String>, Error> {
        let api: Api<HorizontalPodAutoscaler> = Api::all(self.access.client.clone());
        let autoscalers = api.list(&ListParams::default()).await.with_context(|| "cannot list autoscalers")?.items;
        let has_conditions = |autoscaler: &&HorizontalPodAutoscaler| {
            autoscaler.status.as_ref().is_some_and(|status| status.conditions.is_some())
        };
        Ok(autoscalers.iter().filter(has_conditions).filter_map(ResourceExt::namespace).collect())
    }

    /// Installs the `PodMetrics` CRD if necessary. Returns false if a real metrics server already serves
    /// `metrics.k8s.io`.
    async fn define(&self) -> Result<bool, Error> {
        let api: Api<APIService> = Api::all(self.access.client.clone());
        match api.get_opt(&format!("{VERSION}.{GROUP}")).await.with_context(|| "cannot look for a metrics server")? {
            Some(served) => Ok(served.spec.is_none_or(|spec| spec.service.is_none())),
            None => {
                let definition = custom::open_definition(GROUP, "PodMetrics", "pods", [VERSION]);
                apply::apply(&self.access, &self.run, vec![definition]).await.map(|()| true)
            }
        }
    }

    /// The statistics of a node's pods in the kubelet's Summary API; none if it does not answer.
    async fn measure(&self, node: &str) -> Vec<Value> {
        let path = format!("/api/v1/nodes/{node}/proxy/stats/summary?only_cpu_and_memory=true");
        let Ok(request) = http::Request::get(path).body(vec![]) else { return vec![] };
        match timeout(MEASURED_WITHIN, self.access.client.request::<Value>(request)).await {
            Ok(Ok(summary)) => summary["pods"].as_array().cloned().unwrap_or_default(),
            Ok(Err(_)) | Err(_) => vec![],
        }
    }

    async fn write(&self, pod: &Pod, metrics: Value) -> Result<(), Error> {
        let resource = ApiResource::from_gvk_with_plural(&GroupVersionKind::gvk(GROUP, VERSION, "PodMetrics"), "pods");
        let namespace = pod.namespace().unwrap_or_default();
        let name = pod.name_any();
        let api = Api::<DynamicObject>::namespaced_with(self.access.client.clone(), &namespace, &resource);
        let written = api.patch(&name, &PatchParams::apply("gauntlet").force(), &Patch::Apply(metrics)).await;
        written.map(drop).map_err(|error| Error::harness(format!("{namespace}/{name}: {}", error_message(&error))))
    }
}

impl Load {
    fn selects(&self, pod: &Pod) -> bool {
        pod.metadata.namespace.as_ref() == Some(&self.namespace) && selector::carries(pod.labels(), &self.labels)
    }
}

/// Builds the `PodMetrics` object of a pod from the kubelet's statistics. `None` if a container has no statistics yet.
/// The pod is the object's owner, so the object is deleted with the pod.
fn metrics(pod: &Pod, stats: &Value, load: Option<&Load>) -> Option<Value> {
    let containers = running::containers_and_sidecars(pod.spec.as_ref()?);
    let usage = |container: &Container| {
        let measured = stats["containers"].as_array()?.iter().find(|usage| usage["name"] == container.name.as_str())?;
        let cpu = simulated(container, "cpu", load.map(|load| load.cpu)).map(|cores| cores * 1e9);
        let cpu = cpu.or(measured["cpu"]["usageNanoCores"].as_f64())?;
        let memory = simulated(container, "memory", load.and_then(|load| load.memory));
        let memory = memory.or(measured["memory"]["workingSetBytes"].as_f64())?;
        Some(json!({"name": container.name, "usage": {"cpu": format!("{cpu:.0}n"), "memory": format!("{memory:.0}")}}))
    };
    let owner = json!({"apiVersion": "v1", "kind": "Pod", "name": pod.name_any(), "uid": pod.uid()});
    Some(json!({
        "apiVersion": format!("{GROUP}/{VERSION}"), "kind": "PodMetrics",
        "metadata": {"name": pod.name_any(), "labels": pod.labels(), "ownerReferences": [owner]},
        "timestamp": ready::now().to_string(), "window": format!("{}s", RESOLUTION.as_secs()),
        "containers": containers.map(usage).collect::<Option<Vec<Value>>>()?,
    }))
}

/// `percent` percent of the container's request for `resource`, in cores or bytes. `None` if there is no such request
/// or no percentage.
fn simulated(container: &Container, resource: &str, percent: Option<u32>) -> Option<f64> {
    let request = container.resources.as_ref()?.requests.as_ref()?.get(resource)?;
    Some(quantity::parse(&request.0)? * f64::from(percent?) / 100.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod() -> Pod {
        let web = json!({"name": "web", "resources": {"requests": {"cpu": "200m", "memory": "2Ki"}}});
        let init_containers = json!([{"name": "migrate"}, {"name": "proxy", "restartPolicy": "Always"}]);
        let pod = json!({
            "metadata": {"namespace": "shop", "name": "web-0", "uid": "u", "labels": {"app": "web", "tier": "front"}},
            "spec": {"containers": [web], "initContainers": init_containers},
        });
        serde_json::from_value(pod).unwrap()
    }

    fn load(namespace: &str, app: &str, memory: Option<u32>) -> Load {
        Load { namespace: namespace.into(), labels: [("app".into(), app.into())].into(), cpu: 150, memory }
    }

    fn stats(containers: &[&str]) -> Value {
        let usage = |name| json!({"name": name, "cpu": {"usageNanoCores": 7}, "memory": {"workingSetBytes": 9}});
        json!({"containers": containers.iter().map(usage).collect::<Vec<Value>>()})
    }

    #[test]
    fn a_load_replaces_the_measured_usage_of_containers_with_requests() {
        for (load, cpu, memory) in [
            (None, "7n", "9"),
            (Some(load("shop", "web", None)), "300000000n", "9"),
            (Some(load("shop", "web", Some(50))), "300000000n", "1024"),
        ] {
            let found = metrics(&pod(), &stats(&["proxy", "web"]), load.as_ref()).unwrap();
            let proxy = json!({"name": "proxy", "usage": {"cpu": "7n", "memory": "9"}});
            assert_eq!(found["containers"], json!([{"name": "web", "usage": {"cpu": cpu, "memory": memory}}, proxy]));
            assert_eq!(found["metadata"]["labels"], json!(pod().labels()));
        }
    }

    #[test]
    fn a_pod_has_no_metrics_until_all_its_containers_are_measured() {
        assert_eq!(metrics(&pod(), &stats(&["web"]), Some(&load("shop", "web", None))), None);
    }

    #[test]
    fn a_load_selects_pods_by_namespace_and_labels() {
        for (namespace, app, expected) in [("shop", "web", true), ("shop", "db", false), ("bank", "web", false)] {
            assert_eq!(load(namespace, app, None).selects(&pod()), expected, "{namespace} {app}");
        }
    }
}
