//! A harness pod in place of the ingress controller. It checks that routes reach a backend and that jobs complete.

use crate::ingress::proxy;
use crate::ingress::table::{Route, routes};
use crate::workload::guest::Guest;
use gauntlet_cluster::access::error_message;
use gauntlet_core::Error;
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod, Service};
use k8s_openapi::api::networking::v1::Ingress;
use kube::Api;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;

const STARTS_WITHIN: Duration = Duration::from_secs(90);

/// How long a job may take until it counts as waiting. When nothing is wrong, a contract may allow more.
const JOB_WAITS_AFTER: Duration = Duration::from_secs(10);

/// The running stand-in pod.
pub struct Controller<'a> {
    ctx: &'a ScenarioContext,
    guest: Guest<'a>,
}

/// The output of `agent probe` for one address.
#[derive(Deserialize)]
struct Probed {
    target: String,
    outcome: String,
}

/// The output of `agent ask`.
#[derive(Deserialize)]
struct Answer {
    status: u16,
    #[serde(default)]
    body: Option<String>,
}

impl<'a> Controller<'a> {
    /// # Errors
    /// The pod does not start.
    pub async fn start(ctx: &'a ScenarioContext) -> Result<Self, Error> {
        // Nothing listens on this port, so the pod is never ready and no Service routes to it.
        let never = json!({"tcpSocket": {"port": 9}, "periodSeconds": 60});
        let guest = Guest::start(ctx, proxy::place(), json!({}), vec![], never).await?;
        let runs = |status: &ContainerStatus| status.state.as_ref().is_some_and(|state| state.running.is_some());
        let all_run = |pod: &Pod| {
            let statuses = pod.status.as_ref().and_then(|status| status.container_statuses.as_ref());
            statuses.is_some_and(|statuses| statuses.iter().all(runs))
        };
        match guest.is_up(STARTS_WITHIN, all_run).await? {
            true => Ok(Self { ctx, guest }),
            false => Err(Error::harness("the stand-in pod for the ingress controller does not stay up")),
        }
    }

    /// Describes the first route of the live Ingress whose backend does not respond.
    ///
    /// # Errors
    /// The routes could not be probed.
    pub async fn silent_route(&self, ingress: &str) -> Result<Option<String>, Error> {
        let routes = self.routes(ingress).await?;
        if let Some(route) = routes.iter().find(|route| route.backend.is_err()) {
            return Ok(Some(format!("{} leads to no Service", route.url())));
        }
        let addresses: Vec<&str> = routes.iter().filter_map(|route| route.backend.as_deref().ok()).collect();
        let targets = format!("--tcp={}", addresses.join(","));
        let seen: Vec<Probed> = self
            .guest
            .agent(&["probe", &targets], Duration::ZERO)
            .await
            .map_err(|why| Error::harness(format!("cannot probe the routes of the Ingress {ingress}: {why}")))?;
        let silent = seen.iter().find(|probed| probed.outcome != "open");
        Ok(silent.map(|probed| format!("{}: {}", probed.target, probed.outcome)))
    }

    async fn routes(&self, ingress: &str) -> Result<Vec<Route>, Error> {
        let mut objects: Vec<Value> = self.ctx.deployed_objects().to_vec();
        let is_it = |object: &Value| object["kind"] == "Ingress" && object["metadata"]["name"] == ingress;
        let place = objects.iter().position(is_it);
        let place = place.ok_or_else(|| Error::input(format!("the deployment has no Ingress {ingress}")))?;
        let namespace = objects[place]["metadata"]["namespace"].as_str().unwrap_or("default").to_owned();
        let api: Api<Ingress> = Api::namespaced(self.ctx.access().client.clone(), &namespace);
        let live = api.get(ingress).await;
        let live = live.map_err(|error| Error::harness(format!("cannot read {ingress}: {}", error_message(&error))))?;
        objects[place]["spec"] = json!(live.spec);
        let own: Vec<Route> = routes(&objects).into_iter().filter(|route| route.ingress == ingress).collect();
        if own.is_empty() { Err(Error::harness(format!("the Ingress {ingress} has no route"))) } else { Ok(own) }
    }

    /// Submits a job. Returns `None` if it completes in time, or else its last state.
    ///
    /// # Errors
    /// The job was not accepted, so it does not count as waiting.
    pub async fn waiting_job(&self, pipeline: &Pipeline) -> Result<Option<String>, Error> {
        let accepted = self.ask(&pipeline.submit_url, &["--post", "--body"]).await.map_err(Error::harness)?;
        let id = accepted["id"].as_str().ok_or_else(|| Error::harness("a job was accepted without an id"))?;
        let url = pipeline.status_url.replace("{id}", id);
        let look = async || {
            let job = self.ask(&url, &["--body"]).await?;
            let state = job["state"].as_str().unwrap_or_default();
            if state.eq_ignore_ascii_case(&pipeline.done_state) { Ok(()) } else { Err(format!("the job is {state}")) }
        };
        let done = self.ctx.poll_until("a job to be done", JOB_WAITS_AFTER, look).await;
        Ok(done.err().map(|late| late.last_seen))
    }

    /// Requests a Service's URL and parses the JSON response.
    async fn ask(&self, url: &str, options: &[&str]) -> Result<Value, String> {
        let (service, namespace, port) = address(url).ok_or_else(|| format!("{url} names no Service"))?;
        let api: Api<Service> = Api::namespaced(self.ctx.access().client.clone(), namespace);
        let found = api.get(service).await.map_err(|error| error_message(&error))?;
        let ip = found.spec.and_then(|spec| spec.cluster_ip).ok_or_else(|| format!("{service} has no address"))?;
        let at = format!("--at={ip}:{port}");
        let answer: Answer = self.guest.agent(&[&["ask", url, &at], options].concat(), Duration::ZERO).await?;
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
        self.guest.remove().await
    }
}

/// Name, namespace and port of the Service that `http://name.namespace.svc:port/…` leads to.
fn address(url: &str) -> Option<(&str, &str, u16)> {
    let authority = url.strip_prefix("http://")?.split('/').next()?;
    let (host, port) = authority.split_once(':').unwrap_or((authority, "80"));
    let (service, rest) = host.split_once('.')?;
    Some((service, rest.split('.').next()?, port.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
