//! Releases: a system as deployed on one provider's clusters, and upgrades from one release to the next.

use crate::context::ScenarioContext;
use crate::diagnostics;
use crate::setup::{System, expected_workloads};
use crate::startup::{NotUp, Start};
use crate::supplies;
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::diagnostics::learn_secrets;
use gauntlet_cluster::images::{has_stand_in, listens_on};
use gauntlet_cluster::render::Renderer;
use gauntlet_cluster::startup::{Created, Workload, workloads};
use gauntlet_cluster::{Provider, prerequisites, tokens};
use gauntlet_core::contract::objective;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::manifests::endpoint::{self, Endpoint};
use gauntlet_core::manifests::entrance;
use gauntlet_core::manifests::undeclared::{UndeclaredPort, undeclared_ports};
use gauntlet_core::supply::Supplies;
use gauntlet_core::{Check, CheckResult, Error};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

/// A system as it is deployed.
#[derive(Clone)]
pub struct Release {
    pub(crate) system: System,
    /// Adapted to the provider's clusters.
    pub objects: Vec<Value>,
    /// All workloads, including those that the manifests do not create directly.
    pub workloads: Arc<[Workload]>,
    /// Its Services, as clients reach them.
    pub endpoints: Arc<[Endpoint]>,
    /// Ports on which stand-ins answer and the real programs may not.
    pub(crate) undeclared_ports: Arc<[UndeclaredPort]>,
    /// The objects, and on a cluster also those that operators have created.
    pub(crate) deployed: Arc<[Value]>,
    /// See [`Created::unserved`].
    pub(crate) unserved: Arc<[(String, bool)]>,
}

impl Release {
    pub fn new(system: System, objects: Vec<Value>) -> Self {
        let deployment = system.deployment();
        let workloads = deployment.map(|deployment| expected_workloads(deployment, &objects));
        let (endpoints, undeclared_ports) =
            (endpoints(&system, &objects), undeclared_ports(&objects, listens_on).into());
        let (workloads, deployed) = (workloads.unwrap_or_default().into(), objects.clone().into());
        Self { workloads, endpoints, undeclared_ports, deployed, unserved: Arc::default(), system, objects }
    }

    /// The release on a cluster on which operators have created more. Their jobs and single pods come and go under
    /// names of the operator's choice, so they are no workloads.
    pub(crate) fn with_created(&self, mut created: Created) -> Self {
        created.objects.retain(|object| object["kind"] != "Job" && object["kind"] != "Pod");
        let further = workloads(&created.objects).into_iter().filter(|it| !self.workloads.contains(it));
        let deployed: Arc<[Value]> = self.objects.iter().cloned().chain(created.objects).collect();
        let (workloads, endpoints) =
            (self.workloads.iter().cloned().chain(further).collect(), endpoints(&self.system, &deployed));
        Self { workloads, endpoints, deployed, unserved: created.unserved.into(), ..self.clone() }
    }

    /// The release for a smoke test, which waits only for the Jobs that a contract's steady state names.
    pub(crate) fn without_end_of_jobs(self) -> Self {
        // Without promises, the contract is Gauntlet's own proposal, which names every Job.
        let named = self.system.contract.steady_state.completed_jobs.iter().filter(|_| self.system.has_promises());
        let awaited: Vec<&str> = named.map(|job| job.value.as_str()).collect();
        Self { workloads: awaiting_only(&awaited, &self.workloads), ..self }
    }

    /// The workloads as scenarios see them. Without a contract, Jobs may still be running.
    pub(crate) fn workloads_of_scenarios(&self) -> Arc<[Workload]> {
        match self.system.has_promises() {
            true => self.workloads.clone(),
            false => self.workloads.iter().map(Workload::without_end).collect(),
        }
    }

    /// The release of a system that is deployed before another.
    pub(crate) async fn before(system: &System, provider: &dyn Provider, supplied: &Supplies) -> Result<Self, Error> {
        let objects = adapted(provider, system.render().await?.objects.clone(), system);
        let mut system = system.clone().with_namespaces(&objects);
        system.supplies = supplies::used(supplied, &system, &objects);
        Ok(Self::new(system, objects))
    }

    /// Whether a rollout prunes objects that only the previous release had: Helm does, `kubectl apply` does not.
    pub async fn replaces_all(&self) -> Result<bool, Error> {
        Ok(matches!(self.system.render().await?.by, Renderer::Helm { .. }))
    }
}

/// The Services of these objects as the contract has them asked, and the routes through their own ingress controller.
fn endpoints(system: &System, objects: &[Value]) -> Arc<[Endpoint]> {
    let objectives = system.deployment().into_iter().flat_map(|deployment| deployment.endpoints());
    let mut endpoints = objective::asked(endpoint::endpoints(objects), objectives);
    let is_real =
        |container: &Value| !has_stand_in(container["image"].as_str().unwrap_or_default(), &system.contract.images);
    endpoints.extend(entrance::endpoints(objects, &endpoints, is_real));
    endpoints.into()
}

/// These workloads, of which all Jobs but the `awaited` ones count as up while they run.
fn awaiting_only(awaited: &[&str], workloads: &[Workload]) -> Arc<[Workload]> {
    let changed = |it: &Workload| if awaited.contains(&it.name.as_str()) { it.clone() } else { it.without_end() };
    workloads.iter().map(changed).collect()
}

/// A system's objects adapted to the provider's clusters, with token verifiers configured to trust this process's keys.
pub(crate) fn adapted(provider: &dyn Provider, objects: Vec<Value>, system: &System) -> Vec<Value> {
    let objects = provider.adapt(objects, &system.contract.images);
    match (system.deployment(), tokens::own()) {
        (Some(deployment), Ok(keys)) => tokens::trusting(objects, deployment, &keys.published()),
        // A scenario that needs a token reports why there is none.
        _ => objects,
    }
}

/// The Services that two releases have under the same address; labels are those that pods of both have.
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

/// These objects, each replaced by the release's version if it has one.
fn as_released(objects: Vec<Value>, release: &[Value]) -> Vec<Value> {
    let released = |object: Value| {
        let found = release.iter().find(|it| name_of(it) == name_of(&object)).cloned();
        found.unwrap_or(object)
    };
    objects.into_iter().map(released).collect()
}

impl ScenarioContext {
    /// A copy of the context with the contract and overlay of the release that was deployed first.
    #[must_use]
    pub fn before_release(&self) -> Self {
        let System { contract, overlay, .. } = &self.release.system;
        Self { contract: contract.clone(), overlay: overlay.clone(), ..self.clone() }
    }

    /// The objects that a contract step applies: the manifests at a path relative to the contract, adapted to the
    /// cluster. The overlay's path yields the release, and objects that the release also has are taken from it, so that
    /// mutants affect every step.
    ///
    /// # Errors
    /// The manifests do not render.
    pub async fn objects_of(&self, path: &str) -> Result<Vec<Value>, Error> {
        let release = self.next.as_ref().unwrap_or(&self.release);
        if release.system.known_deployment()?.overlay.path.value == path {
            return Ok(release.objects.clone());
        }
        let objects = release.system.render_steps().await?.get(path).cloned();
        let objects = objects.ok_or_else(|| Error::harness(format!("no migration step applies {path}")))?;
        Ok(as_released(adapted(self.provider.as_ref(), objects, &release.system), &release.objects))
    }

    /// The folder of the contract, to which paths in it and in commands of the document are relative.
    pub fn contract_folder(&self) -> &Path {
        &self.release.system.folder
    }

    /// The mutant's folder, if one is deployed in place of the overlay at `path`, which is relative to the contract.
    pub fn mutant_of(&self, path: &str) -> Option<&Path> {
        let system = &self.release.system;
        let is_overlay = system.deployment().is_some_and(|it| it.overlay.path.value == path);
        system.mutant.as_deref().filter(|_| is_overlay)
    }

    /// Ports of the deployment on which stand-ins answer and the real programs may not: nothing is judged of them.
    pub fn undeclared_ports(&self) -> &[UndeclaredPort] {
        &self.release.undeclared_ports
    }

    /// The custom resources for which nothing was created, as `Kind namespace/name`, and whether each has a status.
    pub fn unserved_resources(&self) -> &[(String, bool)] {
        &self.release.unserved
    }

    /// The release that is to take the place of the deployed one.
    ///
    /// # Errors
    /// The scenario does not start from a previous release.
    pub fn next_release(&self) -> Result<&Arc<Release>, Error> {
        self.next.as_ref().ok_or_else(|| Error::harness("there is no release to upgrade to"))
    }

    /// Creates the release's missing prerequisites.
    ///
    /// # Errors
    /// An API request fails.
    pub async fn prepare_release(&self, release: &Release) -> Result<(), Error> {
        let system = &release.system;
        prerequisites::complete(self.access(), &self.run, system.known_deployment()?, &system.folder).await?;
        let namespaces = diagnostics::namespaces(system);
        learn_secrets(self.access(), &self.redactor, &namespaces).await.map_err(Error::harness)
    }

    /// Waits until a release that was rolled out is up, and records whether it is, or why it will not be.
    ///
    /// # Errors
    /// The cluster or the harness keeps it from coming up.
    pub async fn check_release(&self, release: &Release, check: &Check) -> Result<bool, Error> {
        let namespaces = diagnostics::namespaces(&release.system);
        let start = Start {
            scenario: self.info.name,
            system: &release.system,
            workloads: &release.workloads,
            namespaces: &namespaces,
            has_given_size: false,
            cluster: self.cluster(),
            view: self.view(),
            redactor: &self.redactor,
        };
        match start.finish(self.progress()).await {
            Ok(()) => self.record(check.held(AsExpected)),
            Err(NotUp::Error(error)) => return Err(error),
            Err(NotUp::Broken(results)) => {
                for result in results {
                    let check =
                        Check { promise: check.promise.clone(), situation: check.situation.clone(), ..result.check };
                    self.record(CheckResult { check, ..result });
                }
                return Ok(false);
            }
        }
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn endpoint(name: &str, labels: &[&str], replicas: u64) -> Endpoint {
        let (namespace, url) = ("shop".to_owned(), format!("http://{name}.shop.svc:80/"));
        let labels = labels.iter().map(|label| ((*label).to_owned(), "x".to_owned())).collect();
        Endpoint { name: name.to_owned(), namespace, url, labels, replicas, ..Endpoint::default() }
    }

    #[test]
    fn only_the_named_jobs_are_awaited() {
        let workloads = [("Job", "init"), ("Job", "report"), ("Deployment", "web")];
        let workloads = workloads.map(|(kind, name)| Workload::new(kind, "shop", name));
        let may_run_on: Vec<bool> = awaiting_only(&["init"], &workloads).iter().map(|it| it.may_run_on).collect();
        assert_eq!(may_run_on, [false, true, false]);
    }

    #[test]
    fn step_objects_are_taken_from_the_release() {
        let object =
            |name: &str, data: &str| json!({"kind": "ConfigMap", "metadata": {"name": name}, "data": {"a": data}});
        let applied =
            as_released(vec![object("one", "1"), object("two", "1")], &[object("two", "2"), object("three", "2")]);
        assert_eq!(applied, [object("one", "1"), object("two", "2")]);
    }

    #[test]
    fn services_of_both_releases_are_probed_during_an_upgrade() {
        let before = [endpoint("web", &["app", "old"], 3), endpoint("db", &["app"], 1), endpoint("gone", &["app"], 1)];
        let after =
            [endpoint("web", &["app", "new"], 2), endpoint("db", &["other"], 1), endpoint("added", &["app"], 1)];
        assert_eq!(*kept(&before, &after), [endpoint("web", &["app"], 2)]);
    }
}
