//! Releases: a system as deployed on one provider's clusters, and upgrades from one release to the next.

use crate::system::{System, used_images};
use crate::{diagnostics, phases};
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::chart::command::Ended;
use gauntlet_cluster::chart::{Package, hooks};
use gauntlet_cluster::images::{has_stub, listens_on};
use gauntlet_cluster::ready::lacks_role;
use gauntlet_cluster::startup::{Search, WorkloadRef, workloads};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Provider, jobs, tokens};
use gauntlet_findings::Error;
use gauntlet_manifests::endpoint::{self, Endpoint};
use gauntlet_manifests::resolved_image::ResolvedImages;
use gauntlet_manifests::undeclared::{UndeclaredPort, undeclared_ports};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, custom, entrance, sync};
use gauntlet_model::contract::store::Store;
use gauntlet_model::contract::{OverlayContract, objective};
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A custom resource for which no controller has created anything.
#[derive(Debug, Clone)]
pub struct UnservedResource {
    /// As `Kind namespace/name`.
    pub resource: String,
    pub has_status: bool,
}

/// What the controllers of a deployment have done. Custom resources are given as `Kind namespace/name`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Created {
    /// As [`Search::created`] returns them.
    pub objects: Vec<Value>,
    /// The custom resources for which nothing was created.
    pub unserved: Vec<UnservedResource>,
    /// The custom resources whose status reports work in progress.
    pub unfinished: Vec<String>,
    /// The custom resources that only hold settings, so that no controller is expected to create anything for them.
    pub settings: Vec<String>,
}

/// A system as it is deployed.
#[derive(Clone)]
pub struct Release {
    pub(crate) system: System,
    /// The objects, adapted to the provider's clusters.
    pub objects: Vec<Value>,
    /// The objects as the user gave them, without Gauntlet's changes. For an installed chart, what Helm rendered.
    pub(crate) given: Arc<[Value]>,
    /// All workloads, including those that the manifests do not create directly.
    pub workloads: Arc<[WorkloadRef]>,
    /// The Services, as clients reach them.
    pub endpoints: Arc<[Endpoint]>,
    /// Undeclared ports on which a stub listens, although the real program might not.
    pub(crate) undeclared_ports: Arc<[UndeclaredPort]>,
    /// The objects, and on a cluster also those that operators have created.
    pub(crate) deployed: Arc<[Value]>,
    /// What controllers have created, except [transient](custom::is_transient) objects.
    pub(crate) created: Arc<Created>,
    /// Finds objects that controllers create later; `None` if the release has no controllers or is not deployed yet.
    pub(crate) search: Option<Arc<Search>>,
    /// Maps the name of each object that Helm creates to its Helm release, as `namespace/name`.
    pub(crate) of_charts: BTreeMap<String, String>,
}

impl Release {
    pub fn new(system: System, objects: Vec<Value>) -> Self {
        let deployment = system.overlay_contract();
        let mut workloads = deployment.map(|deployment| expected_workloads(deployment, &objects)).unwrap_or_default();
        let mut of_charts = BTreeMap::new();
        for chart in system.charts() {
            of_charts.extend(chart.objects.iter().map(|object| (name_of(object), release_id(chart))));
            // Leave out hooks that end before Helm does, because Helm waits for them itself.
            workloads.retain(|workload| {
                !chart.objects.iter().any(|object| hooks::is_transient(object) && is_workload(object, workload))
            });
        }
        for hook in
            objects.iter().filter(|object| sync::is_transient(object) && phases::is_synced(object, &system.inputs))
        {
            // Leave the hook out of the workloads, because the phase that creates the hook waits for it.
            workloads.retain(|workload| !is_workload(hook, workload));
        }
        let endpoints = endpoints(&system, &objects);
        Self {
            given: system.given.as_deref().unwrap_or_else(|| system.known_objects()).into(),
            workloads: workloads.into(),
            endpoints,
            undeclared_ports: undeclared_ports(&objects, listens_on).into(),
            deployed: objects.clone().into(),
            created: Arc::default(),
            search: None,
            of_charts,
            system,
            objects,
        }
    }

    /// A copy of the release with the objects that operators created on a cluster. [Transient](custom::is_transient)
    /// objects do not become workloads.
    pub(crate) fn with_created(&self, mut created: Created) -> Self {
        created.objects.retain(|object| !custom::is_transient(object));
        let new_workloads =
            workloads(&created.objects).into_iter().filter(|workload| !self.workloads.contains(workload));
        let deployed: Arc<[Value]> = self.objects.iter().cloned().chain(created.objects.clone()).collect();
        let workloads = self.workloads.iter().cloned().chain(new_workloads).collect();
        let endpoints = endpoints(&self.system, &deployed);
        Self { workloads, endpoints, deployed, created: Arc::new(created), ..self.clone() }
    }

    /// The system's namespaces, and the namespaces in which controllers have created workloads.
    pub(crate) fn namespaces(&self) -> BTreeSet<String> {
        let workload_namespaces = self.workloads.iter().map(|workload| workload.namespace.clone());
        diagnostics::namespaces(&self.system).into_iter().chain(workload_namespaces).collect()
    }

    /// This release after its rollout over `previous`. The objects that operators created for `previous` are kept.
    pub(crate) fn over(&self, previous: &Self) -> Self {
        let applied: Vec<String> = self.objects.iter().chain(&previous.objects).map(name_of).collect();
        let objects = previous.deployed.iter().filter(|object| !applied.contains(&name_of(object))).cloned().collect();
        self.with_created(Created { objects, ..Created::clone(&previous.created) })
    }

    /// The release for a smoke test: only the Jobs named in the contract's steady state have to complete.
    pub(crate) fn without_end_of_jobs(self) -> Self {
        let named = self.system.contract.steady_state.completed_jobs.iter();
        let awaited: Vec<&str> = named.map(|job| job.value.as_str()).collect();
        Self { workloads: awaiting_only(&awaited, &self.workloads), ..self }
    }

    /// The workloads as scenarios see them. Without a contract, Jobs may still be running.
    pub(crate) fn workloads_of_scenarios(&self) -> Arc<[WorkloadRef]> {
        match self.system.has_promises() {
            true => self.workloads.clone(),
            false => self.workloads.iter().map(WorkloadRef::without_end).collect(),
        }
    }

    /// Renders the previous release, which is deployed first and then upgraded.
    pub(crate) async fn before(
        system: &System,
        provider: &dyn Provider,
        resolved_images: &ResolvedImages,
    ) -> Result<Self, Error> {
        let objects = adapted(provider, system.render().await?.objects.clone(), system);
        let mut system = system.clone().with_namespaces(&objects);
        system.resolved_images = used_images(resolved_images, &system, &objects);
        Ok(Self::new(system, objects))
    }

    /// The charts that Helm installs, in their order.
    pub fn charts(&self) -> Vec<&Package> {
        self.system.charts()
    }

    /// The Helm release that contains an object, as `namespace/name`; `None` if Gauntlet applies the object itself.
    pub(crate) fn chart_of(&self, object: &Value) -> Option<&str> {
        self.of_charts.get(&name_of(object)).map(String::as_str)
    }

    pub(crate) fn is_of_chart(&self, object: &Value, chart: &Package) -> bool {
        self.chart_of(object).is_some_and(|id| id == release_id(chart))
    }

    /// The release with what Helm has rendered for a chart on a cluster.
    /// Random values, names and the results of `lookup` differ from those of `helm template`.
    pub(crate) fn with_rendered(&self, chart: &Package, ended: Ended) -> Self {
        let given = as_installed(&self.given, &chart.objects, ended.unchanged).into();
        let mut rendered = ended.objects;
        rendered.retain(hooks::is_installed);
        let (before, others): (Vec<Value>, Vec<Value>) =
            self.objects.iter().cloned().partition(|object| self.is_of_chart(object, chart));
        let persistent: Vec<Value> = rendered.iter().filter(|object| !hooks::is_transient(object)).cloned().collect();
        let has =
            |objects: &[Value], workload: &WorkloadRef| objects.iter().any(|object| is_workload(object, workload));
        let kept =
            self.workloads.iter().filter(|workload| !has(&before, workload) || has(&persistent, workload)).cloned();
        let workloads =
            kept.chain(workloads(&persistent).into_iter().filter(|workload| !has(&before, workload))).collect();
        let mut of_charts = self.of_charts.clone();
        of_charts.extend(rendered.iter().map(|object| (name_of(object), release_id(chart))));
        Self { given, workloads, of_charts, ..Self::new(self.system.clone(), [others, rendered].concat()) }
    }
}

/// A release that concurrent phases update while they are applied.
pub(crate) struct InProgress(Mutex<Release>);

impl InProgress {
    pub fn new(release: &Release) -> Self {
        Self(Mutex::new(release.clone()))
    }

    pub fn current(&self) -> Release {
        self.0.lock().clone()
    }

    /// See [`Release::with_rendered`].
    pub fn add_rendered(&self, chart: &Package, ended: Ended) {
        let mut release = self.0.lock();
        *release = release.with_rendered(chart, ended);
    }
}

/// Replaces the `planned` objects from `helm template` in `given` with what Helm `rendered` on a cluster. Objects that
/// a later input replaced stay replaced, and objects that were removed from `given` stay removed.
fn as_installed(given: &[Value], planned: &[Value], mut rendered: Vec<Value>) -> Vec<Value> {
    let (from_chart, others): (Vec<Value>, Vec<Value>) =
        given.iter().cloned().partition(|object| planned.contains(object));
    let names = |objects: &[Value]| objects.iter().map(name_of).collect::<BTreeSet<String>>();
    let replaced_names = names(&others);
    let removed_names = &names(planned) - &names(&from_chart);
    rendered.retain(|object| {
        let name = name_of(object);
        hooks::is_installed(object) && !replaced_names.contains(&name) && !removed_names.contains(&name)
    });
    [others, rendered].concat()
}

fn release_id(chart: &Package) -> String {
    format!("{}/{}", chart.namespace(), chart.name)
}

fn is_workload(object: &Value, workload: &WorkloadRef) -> bool {
    let metadata = &object["metadata"];
    object["kind"] == workload.kind
        && metadata["name"] == workload.name
        && metadata["namespace"].as_str().unwrap_or("default") == workload.namespace
}

/// Applies the system's changes to what Helm rendered for a chart: drops the objects that were left out, substitutes
/// those that a later input replaces, and passes the result through [`adapted`].
pub(crate) fn post_rendered(
    provider: &dyn Provider,
    mut objects: Vec<Value>,
    chart: &Package,
    system: &System,
) -> Vec<Value> {
    // Flux and Argo CD objects were removed when Gauntlet resolved them to manifests.
    let has = |all: &[Value], object: &Value| all.iter().any(|other| name_of(other) == name_of(object));
    objects
        .retain(|object| !has(&chart.objects, object) || system.given.as_ref().is_none_or(|given| has(given, object)));
    let is_left_out = |object: &Value| {
        let is_alike = |other: &Value| ["apiVersion", "kind"].iter().all(|key| other[key] == object[key]);
        let is_whole_kind = object["kind"] != "Secret" && !system.known_objects().iter().any(is_alike);
        system.left_out.iter().any(|other| is_alike(other) && (is_whole_kind || name_of(other) == name_of(object)))
    };
    let from_other_inputs: Vec<&Value> =
        system.known_objects().iter().filter(|known| !chart.objects.contains(known)).collect();
    let substitute = |object: Value| {
        let is_same_object =
            |other: &&Value| other["apiVersion"] == object["apiVersion"] && name_of(other) == name_of(&object);
        from_other_inputs
            .iter()
            .copied()
            .find(is_same_object)
            .filter(|_| hooks::is_installed(&object))
            .cloned()
            .unwrap_or(object)
    };
    adapted(provider, objects.into_iter().filter(|object| !is_left_out(object)).map(substitute).collect(), system)
}

/// The endpoints that clients call: the Services of these objects, configured as the contract says, and the routes
/// through the deployment's own ingress controller.
fn endpoints(system: &System, objects: &[Value]) -> Arc<[Endpoint]> {
    let objectives = system.overlay_contract().into_iter().flat_map(|deployment| deployment.endpoints());
    let mut endpoints = objective::with_request_settings(endpoint::endpoints(objects), objectives);
    let is_real =
        |container: &Value| !has_stub(container["image"].as_str().unwrap_or_default(), &system.contract.images);
    endpoints.extend(entrance::endpoints(objects, &endpoints, is_real));
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let stores: Vec<&Store> =
        system.overlay_contract().into_iter().flat_map(|deployment| deployment.stores()).collect();
    let is_store_endpoint = |endpoint: &Endpoint| {
        let mut members =
            manifests.workloads.iter().filter(|workload| stores.iter().any(|store| store.involves(workload.name)));
        members.any(|workload| manifests.services(workload).any(|service| service.name() == endpoint.service))
    };
    let mut endpoints = endpoint::without_peer_discovery(endpoints, objects, is_store_endpoint);
    // Skip the role Services (such as "primary") of stores, because a store's client finds the primary itself.
    let has_no_driver = |workload: &&Workload<'_>| !stores.iter().any(|store| store.involves(workload.name));
    let serving = manifests.workloads.iter().filter(|workload| workload.is_serving());
    let mut role_endpoints = endpoint::of_roles(&manifests, &Vec::from_iter(serving.filter(has_no_driver)));
    role_endpoints.retain(|role| endpoints.iter().all(|other| other.name != role.name));
    endpoints.extend(role_endpoints);
    endpoints.into()
}

/// Leaves out endpoints that select a role which no ready pod has, such as "standby" when there is only one replica.
pub(crate) fn with_pods(endpoints: &[Endpoint], snapshot: &Snapshot) -> Arc<[Endpoint]> {
    endpoints.iter().filter(|endpoint| !lacks_role(endpoint, snapshot)).cloned().collect()
}

/// A copy of the workloads in which every Job except the `awaited` ones counts as up while it runs.
fn awaiting_only(awaited: &[&str], workloads: &[WorkloadRef]) -> Arc<[WorkloadRef]> {
    let changed = |workload: &WorkloadRef| {
        if awaited.contains(&workload.name.as_str()) { workload.clone() } else { workload.without_end() }
    };
    workloads.iter().map(changed).collect()
}

/// A system's objects adapted to the provider's clusters, with token verifiers configured to trust this process's keys.
pub(crate) fn adapted(provider: &dyn Provider, objects: Vec<Value>, system: &System) -> Vec<Value> {
    let objects = provider.adapt(jobs::suspended(objects, &system.suspended), &system.contract.images);
    match (system.overlay_contract(), tokens::own()) {
        (Some(deployment), Ok(keys)) => tokens::with_jwks(objects, deployment, &keys.published()),
        // If there are no keys, the error is reported later, by the scenarios that need a token.
        _ => objects,
    }
}

/// The endpoints whose URL is the same in both releases. Each keeps only the pod labels that both releases share.
pub(crate) fn kept(before: &[Endpoint], after: &[Endpoint]) -> Arc<[Endpoint]> {
    let kept = before.iter().filter_map(|old| {
        let new = after.iter().find(|new| (&new.namespace, &new.url) == (&old.namespace, &old.url))?;
        let is_common = |(key, value): &(&String, &String)| new.labels.get(*key) == Some(value);
        let labels = old.labels.iter().filter(is_common).map(|(key, value)| (key.clone(), value.clone()));
        let labels: BTreeMap<String, String> = labels.collect();
        let replicas = old.replicas.min(new.replicas);
        (!labels.is_empty()).then(|| Endpoint { labels, replicas, ..old.clone() })
    });
    kept.collect()
}

/// The applied workloads plus others that the contract names, since operators create workloads too.
fn expected_workloads(deployment: OverlayContract<'_>, objects: &[Value]) -> Vec<WorkloadRef> {
    let mut workloads = workloads(objects);
    let completed = &deployment.contract.steady_state.completed_jobs;
    let promised = deployment
        .workloads()
        .filter(|workload| workload.kind.is_serving() || completed.iter().any(|job| job.value == workload.name.value));
    for promised in promised {
        let kind = promised.kind.as_str();
        let namespace = &promised.namespace.value;
        let name = &promised.name.value;
        let is_known =
            |known: &WorkloadRef| (known.kind.as_str(), &known.namespace, &known.name) == (kind, namespace, name);
        if !workloads.iter().any(is_known) {
            workloads.push(WorkloadRef::new(kind, namespace, name));
        }
    }
    workloads
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoint(name: &str, labels: &[&str], replicas: u64) -> Endpoint {
        let namespace = "shop".to_owned();
        let url = format!("http://{name}.shop.svc:80/");
        let labels = labels.iter().map(|label| ((*label).to_owned(), "x".to_owned())).collect();
        Endpoint { name: name.to_owned(), namespace, url, labels, replicas, ..Endpoint::default() }
    }

    #[test]
    fn what_helm_has_rendered_replaces_only_the_planned_objects_of_its_chart() {
        let object = |name: &str, from: &str| serde_json::json!({"metadata": {"name": name}, "from": from});
        let planned = ["changed", "gone", "replaced", "taken-out"].map(|name| object(name, "template"));
        let others = [object("replaced", "later input"), object("other", "later input")];
        let mut rendered = ["changed", "new", "replaced", "taken-out", "test"].map(|name| object(name, "install"));
        rendered[4]["metadata"]["annotations"][hooks::HOOK] = "test".into();
        let found = as_installed(&[&planned[..2], &others[..]].concat(), &planned, rendered.to_vec());
        assert_eq!(found, [&others[..], &rendered[..2]].concat());
    }

    #[test]
    fn only_the_named_jobs_are_awaited() {
        let workloads = [("Job", "init"), ("Job", "report"), ("Deployment", "web")];
        let workloads = workloads.map(|(kind, name)| WorkloadRef::new(kind, "shop", name));
        let may_run_on: Vec<bool> =
            awaiting_only(&["init"], &workloads).iter().map(|workload| workload.may_run_on).collect();
        assert_eq!(may_run_on, [false, true, false]);
    }

    #[test]
    fn services_of_both_releases_are_probed_during_an_upgrade() {
        let before = [endpoint("web", &["app", "old"], 3), endpoint("db", &["app"], 1), endpoint("gone", &["app"], 1)];
        let after =
            [endpoint("web", &["app", "new"], 2), endpoint("db", &["other"], 1), endpoint("added", &["app"], 1)];
        assert_eq!(*kept(&before, &after), [endpoint("web", &["app"], 2)]);
    }
}
