//! A harness pod in place of the ingress controller. It checks that routes reach a backend and that jobs complete.

use gauntlet_clients::component_pod::ComponentPod;
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::ready::is_running;
use gauntlet_conformance::identity;
use gauntlet_core::Error;
use gauntlet_core::address::{Address, service_names};
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_engine::ScenarioContext;
use gauntlet_inspections::ingress::proxy;
use gauntlet_inspections::ingress::table::{Route, routes};
use k8s_openapi::api::core::v1::{Pod, Service};
use k8s_openapi::api::networking::v1::Ingress;
use kube::Api;
use serde::Deserialize;
use serde_json::{Value, json};
use std::fmt;
use std::time::Duration;

const STARTS_WITHIN: Duration = Duration::from_secs(90);

/// How long a job may take until it counts as waiting. When nothing is wrong, a contract may allow more.
const JOB_WAITS_AFTER: Duration = Duration::from_secs(10);

/// The running stand-in pod.
pub struct Controller<'a> {
    ctx: &'a ScenarioContext,
    component: ComponentPod<'a>,
}

/// A route whose backend does not respond.
pub struct SilentRoute {
    pub route: Route,
    /// How a connection failed, in the words of `agent probe`.
    pub outcome: String,
}

/// The status with which ingress-nginx responds on a silent route. It connects to endpoints and not to the Service's
/// address, so it attempts no connection if none is ready. `None` if the probe did not reach the backend.
pub fn error_status(ready_endpoints: usize, outcome: &str) -> Option<u16> {
    match (ready_endpoints, outcome) {
        (0, _) => Some(503),
        (_, "refused") => Some(502),
        (_, "timeout") => Some(504),
        _ => None,
    }
}

/// The output of `agent probe` for one address.
#[derive(Deserialize)]
struct Probed {
    target: String,
    outcome: String,
}

/// The output of `agent request`.
#[derive(Deserialize)]
struct Response {
    status: u16,
    #[serde(default)]
    body: Option<String>,
}

/// Why a status request does not show that a job is done.
#[derive(Debug)]
enum NotDone {
    /// The job is in this other state.
    State(String),
    /// The request gave no state, for this reason.
    Unknown(String),
}

impl NotDone {
    /// Describes the waiting job.
    ///
    /// # Errors
    /// Its state is unknown, so it may be done.
    fn waiting(&self) -> Result<String, Error> {
        match self {
            Self::State(_) => Ok(self.to_string()),
            Self::Unknown(_) => Err(Error::harness(self.to_string())),
        }
    }
}

impl fmt::Display for NotDone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::State(state) => write!(f, "the job is {state}"),
            Self::Unknown(why) => write!(f, "cannot read the state of the job: {why}"),
        }
    }
}

impl<'a> Controller<'a> {
    /// # Errors
    /// The pod does not start.
    pub async fn start(ctx: &'a ScenarioContext) -> Result<Self, Error> {
        // Nothing listens on this port, so the pod is never ready and no Service routes to it.
        let never = json!({"tcpSocket": {"port": 9}, "periodSeconds": 60});
        let component = ComponentPod::start(ctx, proxy::identity(), json!({}), vec![], never).await?;
        let all_run = |pod: &Pod| {
            let statuses = pod.status.as_ref().and_then(|status| status.container_statuses.as_ref());
            statuses.is_some_and(|statuses| statuses.iter().all(is_running))
        };
        match component.is_up(STARTS_WITHIN, all_run).await? {
            true => Ok(Self { ctx, component }),
            false => Err(Error::harness("the stand-in pod for the ingress controller does not stay up")),
        }
    }

    /// The routes of the live Ingress whose backend does not respond.
    ///
    /// # Errors
    /// The routes could not be probed.
    pub async fn silent_routes(&self, ingress: &str) -> Result<Vec<SilentRoute>, Error> {
        let routes = self.routes(ingress).await?;
        let addresses: Vec<&str> = routes.iter().filter_map(|route| route.backend.as_deref().ok()).collect();
        let mut seen: Vec<Probed> = Vec::new();
        if !addresses.is_empty() {
            let targets = format!("--tcp={}", addresses.join(","));
            let probed = self.component.agent(&["probe", &targets], Duration::ZERO).await;
            seen = probed
                .map_err(|why| Error::harness(format!("cannot probe the routes of the Ingress {ingress}: {why}")))?;
        }
        let silent = |route: Route| {
            let outcome = match &route.backend {
                Ok(address) => &seen.iter().find(|it| it.target == *address && it.outcome != "open")?.outcome,
                Err(_) => "no Service",
            };
            Some(SilentRoute { outcome: outcome.to_owned(), route })
        };
        Ok(routes.into_iter().filter_map(silent).collect())
    }

    async fn routes(&self, ingress: &str) -> Result<Vec<Route>, Error> {
        let mut objects: Vec<Value> = self.ctx.deployed_objects().to_vec();
        let all = Manifest::rendered(&objects);
        let entry = self.ctx.deployment().ingresses().find(|it| it.name.value == ingress);
        let found = entry.and_then(|entry| identity::ingresses(&Manifests::new(&all), entry).first().copied());
        let ingress = found.map_or(ingress, Manifest::name);
        let is_it = |object: &Value| object["kind"] == "Ingress" && object["metadata"]["name"] == ingress;
        let index = objects.iter().position(is_it);
        let index = index.ok_or_else(|| Error::input(format!("the deployment has no Ingress {ingress}")))?;
        let namespace = objects[index]["metadata"]["namespace"].as_str().unwrap_or("default").to_owned();
        let api: Api<Ingress> = Api::namespaced(self.ctx.access().client.clone(), &namespace);
        let live = api.get(ingress).await;
        let live = live.map_err(|error| Error::harness(format!("cannot read {ingress}: {}", error_message(&error))))?;
        objects[index]["spec"] = json!(live.spec);
        let own: Vec<Route> = routes(&objects).into_iter().filter(|route| route.ingress == ingress).collect();
        if own.is_empty() { Err(Error::harness(format!("the Ingress {ingress} has no route"))) } else { Ok(own) }
    }

    /// Submits a job. Returns `None` if it completes in time, or else its last state.
    ///
    /// # Errors
    /// The job was not accepted or its last status request failed, so it does not count as waiting.
    pub async fn waiting_job(&self, pipeline: &Pipeline) -> Result<Option<String>, Error> {
        let accepted = self.request(pipeline.submit.target().1, &["--post", "--body"]).await.map_err(Error::harness)?;
        let id = accepted["id"].as_str().ok_or_else(|| Error::harness("a job was accepted without an id"))?;
        let url = pipeline.status.target().1.replace("{id}", id);
        let look = async || expect_done(self.request(&url, &["--body"]).await, &pipeline.done_state);
        let done = self.ctx.poll_until("a job to be done", JOB_WAITS_AFTER, look).await;
        done.err().map(|late| late.last_seen.waiting()).transpose()
    }

    /// Requests a Service's URL and parses the JSON response.
    async fn request(&self, url: &str, options: &[&str]) -> Result<Value, String> {
        let (service, namespace, port) = address(url).ok_or_else(|| format!("{url} names no Service"))?;
        let api: Api<Service> = Api::namespaced(self.ctx.access().client.clone(), namespace);
        let found = api.get(service).await.map_err(|error| error_message(&error))?;
        let ip = found.spec.and_then(|spec| spec.cluster_ip).ok_or_else(|| format!("{service} has no address"))?;
        let at = format!("--at={ip}:{port}");
        let answer: Response =
            self.component.agent(&[&["request", url, &at], options].concat(), Duration::ZERO).await?;
        let body = answer.body.unwrap_or_default();
        if !(200..300).contains(&answer.status) {
            return Err(format!("{url} answers with status {}: {body}", answer.status));
        }
        serde_json::from_str(&body).map_err(|error| format!("{url} does not answer in JSON: {error}"))
    }

    /// Deletes the stand-in's objects.
    ///
    /// # Errors
    /// An API request failed.
    pub async fn remove(&self) -> Result<(), Error> {
        self.component.remove().await
    }
}

/// Checks that the answer to a status request shows a job that is done.
fn expect_done(answer: Result<Value, String>, done_state: &str) -> Result<(), NotDone> {
    let job = answer.map_err(NotDone::Unknown)?;
    let state = job["state"].as_str().ok_or_else(|| NotDone::Unknown("the answer has no `state`".to_owned()))?;
    if state.eq_ignore_ascii_case(done_state) { Ok(()) } else { Err(NotDone::State(state.to_owned())) }
}

/// Name, namespace and port of the Service that `http://name.namespace.svc:port/…` leads to.
fn address(url: &str) -> Option<(&str, &str, u16)> {
    let address = Address::parse(url).filter(|it| it.scheme == Some("http") && it.host.contains('.'))?;
    let name = service_names(address.host, "").pop()?;
    Some((name.service, name.namespace, address.port_or_default()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_connection_is_a_bad_gateway_only_if_an_endpoint_is_ready() {
        for (ready, outcome, status) in
            [(0, "refused", 503), (0, "timeout", 503), (2, "refused", 502), (2, "timeout", 504)]
        {
            assert_eq!(error_status(ready, outcome), Some(status), "{ready} {outcome}");
        }
        assert_eq!(error_status(2, "unresolved"), None);
    }

    #[test]
    fn the_address_of_a_service_is_in_its_url() {
        for (url, expected) in [
            ("http://web.shop.svc/jobs", Some(("web", "shop", 80))),
            ("http://web.shop.svc.cluster.local:8080/jobs/{id}", Some(("web", "shop", 8080))),
            ("https://web.shop.svc/jobs", None),
            ("http://web/jobs", None),
        ] {
            assert_eq!(address(url), expected, "{url}");
        }
    }

    #[test]
    fn a_job_waits_only_if_its_state_was_read() {
        for (answer, expected) in [
            (Ok(json!({"state": "DONE"})), None),
            (Ok(json!({"state": "pending"})), Some(true)),
            (Ok(json!({})), Some(false)),
            (Err("status 503".to_owned()), Some(false)),
        ] {
            let not_done = expect_done(answer, "done").err();
            assert_eq!(not_done.as_ref().map(|it| it.waiting().is_ok()), expected, "{not_done:?}");
        }
    }
}
