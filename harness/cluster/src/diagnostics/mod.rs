//! Collects what is needed to find the cause of a failure: objects, events, all container logs, the status of nodes and
//! stores, and the network as pods see it.
//!
//! Everything is redacted before it is written. Collection is concurrent and limited in time and size. Anything that
//! could not be collected is listed.
//!
//! - [`sink`]: writing the files
//! - [`objects`]: every object of every kind
//! - [`describe`]: a text summary of the objects
//! - [`logs`]: container logs; [`deleted_pod_logs`]: logs of pods that are about to be deleted
//! - [`stores`]: the status that Redis and NATS report
//! - [`not_running`]: why pods are not running; [`versions`]: versions of programs, nodes and images
//! - [`network`]: names, addresses and routes as pods see them

mod deleted_pod_logs;
mod describe;
mod logs;
mod network;
mod not_running;
mod objects;
mod sink;
mod stores;
mod versions;

pub use deleted_pod_logs::{discard_logs, keep_logs};
pub use sink::{Bounds, Collected, Missing};

use crate::access::{Access, RUN_LABEL, error_message};
use crate::provider::Cluster;
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::Redactor;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Pod, Secret};
use kube::ResourceExt;
use kube::api::{Api, ApiResource, DynamicObject, ListParams, TypeMeta};
use objects::Found;
use parking_lot::Mutex;
use serde_json::Value;
use sink::{Keep, Sink};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The number of concurrent requests: enough to be quick, few enough not to disturb the system.
const AT_ONCE: usize = 8;

/// The cluster and the run from which diagnostics are collected.
#[derive(Clone, Copy)]
pub struct Scope<'a> {
    pub cluster: &'a dyn Cluster,
    pub deployment: OverlayContract<'a>,
    /// The run's id.
    pub run: &'a str,
    /// The run's namespaces.
    pub namespaces: &'a BTreeSet<String>,
    pub redactor: &'a Redactor,
    /// The versions of the run's programs, by name.
    pub versions: &'a BTreeMap<String, String>,
}

impl Scope<'_> {
    fn access(&self) -> &Access {
        self.cluster.access()
    }
}

/// One item to collect. Its name is reported if it does not finish.
struct Task<'a> {
    name: String,
    work: BoxFuture<'a, ()>,
}

impl<'a> Task<'a> {
    fn new(name: impl Into<String>, work: impl Future<Output = ()> + Send + 'a) -> Self {
        Self { name: name.into(), work: work.boxed() }
    }
}

/// Collects diagnostics into a directory. Continues past errors and returns what is missing.
pub async fn collect(scope: Scope<'_>, directory: &Path, bounds: Bounds) -> Collected {
    let sink = match Sink::new(directory, scope.redactor, bounds) {
        Ok(sink) => sink,
        Err(problem) => return Collected { missing: vec![problem], bytes: 0 },
    };
    let pending: Mutex<BTreeSet<String>> = Mutex::new(["objects".to_owned()].into());
    let everything = async {
        if let Err(problem) = learn_secrets(scope.access(), scope.redactor, scope.namespaces).await {
            sink.missing("the secrets to redact", problem);
        }
        let found = objects::all(scope, &sink).await;
        // Teach the redactor the objects' secrets before anything is written, because a log may repeat such a secret.
        scope.redactor.learn(found.listed.iter().flat_map(|listed| &listed.objects));
        sink.text("summary.txt", &describe::summary(&found), Keep::Beginning);
        sink.text("events.txt", &describe::events(&found), Keep::End);
        let pods: Vec<Pod> = found.by_kind("pods").filter_map(|pod| serde_json::from_value(pod.clone()).ok()).collect();
        let mut tasks = stores::tasks(scope, &pods, &sink);
        tasks.extend(objects::tasks(&found, &sink));
        tasks.push(Task::new("the cluster's own view", collect_provider_diagnostics(scope, &found, &sink)));
        tasks.extend(logs::tasks(scope, &pods, &sink));
        tasks.extend(network::tasks(scope, &found, &pods, &sink));
        let names: BTreeSet<String> = tasks.iter().map(|task| task.name.clone()).collect();
        *pending.lock() = names;
        let mut tracked_tasks = Vec::new();
        for Task { name, work } in tasks {
            let pending = &pending;
            tracked_tasks.push(async move {
                work.await;
                pending.lock().remove(&name);
            });
        }
        futures::stream::iter(tracked_tasks).buffer_unordered(AT_ONCE).collect::<()>().await;
    };
    if tokio::time::timeout(bounds.within, everything).await.is_err() {
        let unfinished = pending.into_inner();
        let unfinished: Vec<String> = unfinished.into_iter().collect();
        sink.missing(format!("not collected within {}", HumanDuration(bounds.within)), unfinished.join(", "));
    }
    let too_short: Vec<String> = scope.redactor.too_short().into_iter().collect();
    if !too_short.is_empty() {
        sink.missing("keys of Secrets whose values are too short to be redacted in texts", too_short.join(", "));
    }
    sink.finish()
}

/// Collects provider-specific diagnostics (the cluster's log and network rules) and the versions.
async fn collect_provider_diagnostics(scope: Scope<'_>, found: &Found, sink: &Sink<'_>) {
    let diagnostics = scope.cluster.diagnostics().await;
    if let Some(log) = diagnostics.log {
        sink.text("cluster.log", &log, Keep::End);
    }
    match diagnostics.network_rules {
        Some(Ok(rules)) => sink.text("network/cluster.txt", &rules, Keep::Beginning),
        None => sink
            .missing("the rules of the network", "they can only be read on the nodes, and Gauntlet has no agent there"),
        Some(Err(problem)) => sink.missing("the rules of the cluster's network", problem),
    }
    let cluster = match scope.access().client.apiserver_version().await {
        Ok(version) => format!("kubernetes {}, {}", version.git_version, version.platform),
        Err(error) => {
            sink.missing("the version of the cluster", error_message(&error));
            "kubernetes, version unknown".to_owned()
        }
    };
    let contract = format!("{cluster}\ncontract {}", scope.deployment.contract.name.value);
    sink.text("versions.txt", &versions::text(scope.versions, &contract, found), Keep::Beginning);
}

/// Registers the secrets in these namespaces with the redactor: values of Secrets, and secret values in ConfigMaps and
/// pods.
pub async fn learn_secrets(access: &Access, redactor: &Redactor, namespaces: &BTreeSet<String>) -> Result<(), String> {
    let kinds =
        [ApiResource::erase::<Secret>(&()), ApiResource::erase::<ConfigMap>(&()), ApiResource::erase::<Pod>(&())];
    for namespace in namespaces {
        for kind in &kinds {
            redactor.learn(&listed(access, namespace, kind).await?);
        }
    }
    Ok(())
}

async fn listed(access: &Access, namespace: &str, kind: &ApiResource) -> Result<Vec<Value>, String> {
    let api: Api<DynamicObject> = Api::namespaced_with(access.client.clone(), namespace, kind);
    let list = api.list(&ListParams::default()).await;
    let list =
        list.map_err(|error| format!("cannot list {} in {namespace}: {}", kind.plural, error_message(&error)))?;
    // List items have no `kind`, which the redactor needs.
    let types = Some(TypeMeta { api_version: kind.api_version.clone(), kind: kind.kind.clone() });
    let typed = list.items.into_iter().map(|object| DynamicObject { types: types.clone(), ..object });
    Ok(typed.filter_map(|object| serde_json::to_value(object).ok()).collect())
}

/// The namespaces that a run created, including those for clients.
pub async fn namespaces_of(access: &Access, run: &str) -> Result<Vec<String>, String> {
    let api: Api<Namespace> = Api::all(access.client.clone());
    let list = api.list(&ListParams::default().labels(&format!("{RUN_LABEL}={run}"))).await;
    let list = list.map_err(|error| error_message(&error))?;
    Ok(list.items.iter().map(ResourceExt::name_any).collect())
}
