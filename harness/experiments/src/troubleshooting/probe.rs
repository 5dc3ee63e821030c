//! Queries the cluster to detect whether a symptom is present.

use super::controller::{Controller, SilentRoute, error_status};
use super::cpu;
use super::section::{LogLine, Sign, Symptom};
use super::sign::{Restarts, not_scaled, pending_claim, ready_endpoints, restarts, shows_on_pods};
use crate::mistake::restarted;
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::ready::{self, pod_problem};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::{jobs, nodes};
use gauntlet_core::Error;
use gauntlet_core::contract::cause::Cause;
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_engine::ScenarioContext;
use gauntlet_inspections::monitoring::targets::{Live, targets};
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Service};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::api::ListParams;
use kube::{Api, ResourceExt};
use serde_json::{Value, json};
use std::sync::Arc;

/// Maximum age of a matching log line, in seconds.
const LINE_COUNTS_FOR: i64 = 10;

/// The result of checking for a symptom.
pub struct SymptomObservation {
    pub shows: bool,
    /// A description of the observed state.
    pub state: String,
}

/// Looks for one symptom.
pub struct SymptomProbe<'a> {
    ctx: &'a ScenarioContext,
    controller: Option<&'a Controller<'a>>,
    pub symptom: &'a Symptom,
    /// Restart counts before the mistake.
    restarts: Restarts,
}

impl<'a> SymptomProbe<'a> {
    /// `controller` is required for signs that are only visible from outside.
    pub fn new(ctx: &'a ScenarioContext, controller: Option<&'a Controller<'a>>, symptom: &'a Symptom) -> Self {
        Self { ctx, controller, symptom, restarts: restarts(&ctx.view().snapshot().pods) }
    }

    /// # Errors
    /// The symptom's presence could not be determined.
    pub async fn observe(&self) -> Result<SymptomObservation, Error> {
        match &self.symptom.seen {
            Sign::NodeNotReady => Ok(self.nodes()),
            Sign::Log(line) => self.log(line).await,
            Sign::RouteSilent(ingress) => self.routes(ingress.as_str(), None).await,
            Sign::RouteStatus(route) => self.routes(route.ingress.as_str(), Some(route.status)).await,
            Sign::JobsWait(name) => {
                let waiting = self.controller()?.waiting_job(self.pipeline(name.as_str())?).await?;
                Ok(seen(waiting, || "a job was done".to_owned()))
            }
            _ => match &self.symptom.cause {
                Some(cause) => self.at_cause(cause).await,
                None => Err(Error::input(format!("the symptom `{}` has no cause", self.symptom.symptom.value))),
            },
        }
    }

    /// Whether a route fails, with the `expected` status if there is one.
    async fn routes(&self, ingress: &str, expected: Option<u16>) -> Result<SymptomObservation, Error> {
        let mut seen =
            SymptomObservation { shows: false, state: format!("every route of {ingress} has a responding backend") };
        for SilentRoute { route, outcome } in self.controller()?.silent_routes(ingress).await? {
            let ready = match route.backend.as_ref().ok().and_then(|address| address.split('.').next()) {
                Some(service) => ready_endpoints(&self.slices(&route.namespace, service).await?),
                None => 0,
            };
            let status = error_status(ready, &outcome);
            let response = status.map(|status| format!(", for which ingress-nginx responds with {status}"));
            let state = format!("{}: {outcome}, {ready} ready endpoints{}", route.url(), response.unwrap_or_default());
            seen = SymptomObservation { shows: expected.is_none() || expected == status, state };
            if seen.shows {
                break;
            }
        }
        Ok(seen)
    }

    fn controller(&self) -> Result<&Controller<'a>, Error> {
        self.controller.ok_or_else(|| Error::harness("no stand-in for the ingress controller is running"))
    }

    fn pipeline(&self, name: &str) -> Result<&Pipeline, Error> {
        let found = self.ctx.deployment().pipelines().find(|pipeline| pipeline.name.value == name);
        found.ok_or_else(|| Error::input(format!("this overlay has no pipeline {name}")))
    }

    async fn at_cause(&self, cause: &Cause) -> Result<SymptomObservation, Error> {
        let namespace = cause.namespace.as_str();
        let name = cause.name.as_str();
        match self.symptom.seen {
            Sign::NoEndpoints => {
                let ready = ready_endpoints(&self.slices(namespace, name).await?);
                Ok(SymptomObservation { shows: ready == 0, state: format!("{name} has {ready} ready endpoints") })
            }
            Sign::NotScraped => self.scraped(namespace, name).await,
            Sign::NotScaled => {
                let api: Api<HorizontalPodAutoscaler> = Api::namespaced(self.ctx.access().client.clone(), namespace);
                let found = api.get(name).await.map_err(|error| read_error(name, &error))?;
                Ok(seen(not_scaled(&found), || format!("{name} can compute its desired replica count")))
            }
            _ => self.pods(cause).await,
        }
    }

    async fn pods(&self, cause: &Cause) -> Result<SymptomObservation, Error> {
        let kind = cause.kind.as_str();
        let namespace = cause.namespace.as_str();
        let name = cause.name.as_str();
        let workload =
            restarted(self.ctx.deployment(), cause).unwrap_or_else(|| WorkloadRef::new(kind, namespace, name));
        let snapshot = self.ctx.view().snapshot();
        // Terminating pods do not reflect the workload's current state.
        let pods = workload.pods(&snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none());
        let pods: Vec<&Arc<Pod>> = pods.collect();
        let shows = match self.symptom.seen {
            Sign::HighCpu => return self.cpu(&workload, &pods).await,
            Sign::ClaimPending => {
                let api: Api<PersistentVolumeClaim> = Api::namespaced(self.ctx.access().client.clone(), namespace);
                let claims = api.list(&ListParams::default()).await.map_err(|error| read_error("claims", &error))?;
                pending_claim(&pods, &claims.items).is_some()
            }
            Sign::Unfinished if jobs::ended(&snapshot, namespace, &workload.name).is_ok() => false,
            _ => shows_on_pods(&self.symptom.seen, &pods, &self.restarts, ready::now()),
        };
        let problems: Vec<String> = pods.iter().filter_map(|pod| pod_problem(pod)).collect();
        let name = &workload.name;
        let state = if problems.is_empty() { format!("all pods of {name} are healthy") } else { problems.join("; ") };
        Ok(SymptomObservation { shows, state })
    }

    async fn cpu(&self, workload: &WorkloadRef, pods: &[&Arc<Pod>]) -> Result<SymptomObservation, Error> {
        let metrics = cpu::pod_metrics(self.ctx.access().client.clone(), &workload.namespace).await;
        let metrics = metrics.map_err(|error| read_error("pods.metrics.k8s.io", &error))?;
        let unmeasured = || Error::harness(format!("no container of {} has metrics and a CPU request", workload.name));
        let usage = cpu::busiest(pods, &metrics).ok_or_else(unmeasured)?;
        Ok(SymptomObservation { shows: usage.exceeds_request(), state: usage.to_string() })
    }

    /// Whether the monitors that were deployed lead to a pod through the Service, with the labels that it has now.
    async fn scraped(&self, namespace: &str, name: &str) -> Result<SymptomObservation, Error> {
        let api: Api<Service> = Api::namespaced(self.ctx.access().client.clone(), namespace);
        let live = api.get(name).await.map_err(|error| read_error(name, &error))?;
        let mut objects: Vec<Value> = self.ctx.deployed_objects().to_vec();
        objects.retain(|object| object["kind"] != "PodMonitor");
        let is_it = |object: &&mut Value| {
            let metadata = &object["metadata"];
            object["kind"] == "Service" && metadata["name"] == name && metadata["namespace"] == namespace
        };
        for service in objects.iter_mut().filter(is_it) {
            service["metadata"]["labels"] = json!(live.metadata.labels);
        }
        let slices = self.slices(namespace, name).await?;
        let snapshot = self.ctx.view().snapshot();
        // The slices are those of this Service alone.
        let count = targets(&objects, &Live { slices: &slices, pods: &snapshot.pods }).len();
        Ok(SymptomObservation { shows: count == 0, state: format!("monitors lead to {count} pods through {name}") })
    }

    async fn slices(&self, namespace: &str, service: &str) -> Result<Vec<EndpointSlice>, Error> {
        let api: Api<EndpointSlice> = Api::namespaced(self.ctx.access().client.clone(), namespace);
        let of_service = ListParams::default().labels(&format!("kubernetes.io/service-name={service}"));
        let slices = api.list(&of_service).await;
        slices.map(|slices| slices.items).map_err(|error| read_error(&format!("endpoints of {service}"), &error))
    }

    async fn log(&self, line: &LogLine) -> Result<SymptomObservation, Error> {
        let name = line.workload.as_str();
        let workload = self.ctx.deployment().workload(name);
        let workload = workload.ok_or_else(|| Error::input(format!("this overlay has no workload {name}")))?;
        let workload = WorkloadRef::new(workload.kind.as_str(), workload.namespace.as_str(), name);
        let snapshot = self.ctx.view().snapshot();
        let containers = started_containers(workload.pods(&snapshot));
        for (pod, container, runs) in &containers {
            let place = ContainerRef { namespace: &workload.namespace, pod, container };
            let log = exec::recent_log(self.ctx.access(), place, LINE_COUNTS_FOR).await;
            // The log of an exited container may already be gone.
            let log = log.or_else(|why| if *runs { Err(why) } else { Ok(String::new()) });
            let log = log.map_err(|why| Error::harness(format!("cannot read the log of {place}: {why}")))?;
            if log.lines().any(|written| written.contains(&line.has)) {
                return Ok(SymptomObservation { shows: true, state: format!("{pod} writes `{}`", line.has) });
            }
        }
        // A healthy Job exits. For other workloads, a missing line proves nothing if no container runs.
        if !containers.iter().any(|(.., runs)| *runs) && workload.is_serving() {
            return Err(Error::harness(format!("no container of {name} runs")));
        }
        Ok(SymptomObservation { shows: false, state: format!("no container of {name} writes `{}`", line.has) })
    }

    fn nodes(&self) -> SymptomObservation {
        let snapshot = self.ctx.view().snapshot();
        let workers = self.ctx.cluster().workers();
        let unready: Vec<&str> =
            workers.iter().filter(|node| !nodes::is_ready(&snapshot, node)).map(String::as_str).collect();
        seen((!unready.is_empty()).then(|| format!("not ready: {}", unready.join(", "))), || {
            "all nodes are ready".to_owned()
        })
    }
}

/// Pod and container names of containers that have a log, and whether each runs. A failing program often logs the line
/// as it exits.
fn started_containers<'a>(pods: impl Iterator<Item = &'a Arc<Pod>>) -> Vec<(String, String, bool)> {
    let started = |pod: &Arc<Pod>| {
        let statuses = pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
        let started = statuses.filter_map(|status| {
            let runs = status.state.as_ref().is_some_and(|state| state.running.is_some());
            let has_ended = [&status.state, &status.last_state].into_iter().flatten().any(|it| it.terminated.is_some());
            (runs || has_ended).then(|| (pod.name_any(), status.name.clone(), runs))
        });
        started.collect::<Vec<_>>()
    };
    pods.flat_map(started).collect()
}

/// Builds a `Seen` from the description of a present symptom; `otherwise` describes its absence.
fn seen(symptom: Option<String>, otherwise: impl FnOnce() -> String) -> SymptomObservation {
    SymptomObservation { shows: symptom.is_some(), state: symptom.unwrap_or_else(otherwise) }
}

fn read_error(what: &str, error: &kube::Error) -> Error {
    Error::harness(format!("cannot read {what}: {}", error_message(error)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[test]
    fn logs_are_read_also_of_containers_that_have_crashed() {
        let status = |name: &str, state: &str, last: Value| {
            json!({
                "name": name,
                "state": {state: {"exitCode": 1}},
                "lastState": last,
            })
        };
        let crashed = json!({"terminated": {"exitCode": 1}});
        let statuses =
            [status("a", "running", json!({})), status("b", "waiting", crashed), status("c", "waiting", json!({}))];
        let pod = json!({"metadata": {"name": "p"}, "status": {"containerStatuses": statuses}});
        let pod: Arc<Pod> = Arc::new(serde_json::from_value(pod).unwrap());
        let found = started_containers([&pod].into_iter());
        assert_eq!(found, [("p".to_owned(), "a".to_owned(), true), ("p".to_owned(), "b".to_owned(), false)]);
    }
}
