//! Runs Gauntlet's own nginx or Traefik as a stand-in for the cluster's ingress controller. The pod has the
//! controller's namespace and labels, so that the same NetworkPolicies admit it.

use crate::clients::component_pod::{ComponentPod, PodIdentity};
use gauntlet_cluster::agent_pod;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::ready::is_ready;
use gauntlet_engine::InspectionContext;
use gauntlet_findings::{Error, Finding};
pub use gauntlet_recording::ingress_probe::{Burst, Handshakes, Response};
use serde_json::{Value, json};
use std::time::Duration;

/// Where the documentation of ingress-nginx installs the controller, and how its pods are labelled there.
const NAMESPACE: &str = "ingress-nginx";
const LABELS: [(&str, &str); 2] =
    [("app.kubernetes.io/name", "ingress-nginx"), ("app.kubernetes.io/component", "controller")];

/// An image with nginx. Gauntlet's embedded cluster runs the host's nginx instead of this image.
const IMAGE: &str = "registry.k8s.io/ingress-nginx/controller:v1.13.2";

/// An image with Traefik. It has a different name than the Traefik images that deployments use, because those may be
/// replaced by stubs.
const TRAEFIK: &str = "ghcr.io/traefik/traefik:v3.6.7";

const STARTS_WITHIN: Duration = Duration::from_secs(90);

/// The controller's namespace and labels.
pub fn identity() -> PodIdentity {
    let labels = LABELS.map(|(label, value)| (label.to_owned(), value.to_owned())).into();
    PodIdentity { namespace: NAMESPACE.to_owned(), labels }
}

/// The proxy, while it runs.
pub struct Proxy<'a> {
    component: ComponentPod<'a>,
    /// The configuration that the proxy accepted and runs with.
    pub configuration: String,
    /// Whether the proxy's own error responses are indistinguishable from a Service's responses.
    hides_errors: bool,
}

impl<'a> Proxy<'a> {
    /// Starts nginx with this configuration, and with the certificate and key files that it names.
    ///
    /// # Errors
    /// The outer error: nginx could not be run. The inner one: nginx's message if it rejects the configuration.
    pub async fn start(
        ctx: &'a InspectionContext,
        configuration: String,
        keys: Value,
    ) -> Result<Result<Self, Finding>, Error> {
        let mut nginx = agent_pod::container("nginx", IMAGE);
        // The image's nginx has this file capability, and Linux refuses to execute such a file without it. The
        // `restricted` Pod Security Standard allows it.
        nginx["securityContext"]["capabilities"]["add"] = json!(["NET_BIND_SERVICE"]);
        nginx["command"] = json!(["nginx", "-e", "stderr", "-c", "/settings/nginx.conf"]);
        let readiness_probe = json!({"tcpSocket": {"port": PORT}, "periodSeconds": 1});
        let settings = json!({"nginx.conf": configuration});
        let component =
            ComponentPod::start_with_keys(ctx, identity(), settings, Some(keys), vec![nginx], readiness_probe).await?;
        let proxy = Self { component, configuration, hides_errors: false };
        let started = proxy.component.is_up(STARTS_WITHIN, is_ready).await;
        if started.as_ref().is_ok_and(|is_up| *is_up) {
            return Ok(Ok(proxy));
        }
        let fatal_error = proxy.fatal_error().await;
        proxy.remove_after_failure(ctx).await;
        match fatal_error {
            Some(fatal_error) => Ok(Err(Finding::quote(fatal_error))),
            None => Err(started.err().unwrap_or_else(|| Error::harness("the ingress proxy does not start"))),
        }
    }

    /// Starts Traefik with this namespace and labels, and these settings for its `file` provider.
    ///
    /// # Errors
    /// Traefik does not start.
    pub async fn start_traefik(
        ctx: &'a InspectionContext,
        identity: PodIdentity,
        settings: String,
    ) -> Result<Self, Error> {
        let mut traefik = agent_pod::container("traefik", TRAEFIK);
        traefik["command"] = json!(["traefik"]);
        traefik["args"] = json!([
            "--providers.file.filename=/settings/routes.yaml",
            "--providers.file.watch=false",
            format!("--entrypoints.all.address=:{PORT}"),
            // The same connect timeout as nginx has, which is shorter than the clients' timeout.
            "--serverstransport.forwardingtimeouts.dialtimeout=5s",
            "--global.checknewversion=false",
            "--global.sendanonymoususage=false",
        ]);
        let readiness_probe = json!({"tcpSocket": {"port": PORT}, "periodSeconds": 1});
        let files = json!({"routes.yaml": settings});
        let component = ComponentPod::start(ctx, identity, files, vec![traefik], readiness_probe).await?;
        let proxy = Self { component, configuration: settings, hides_errors: true };
        let why = match proxy.component.is_up(STARTS_WITHIN, is_ready).await {
            Ok(true) => return Ok(proxy),
            Ok(false) => Error::harness("the Traefik proxy for the routes has exited"),
            Err(late) => late,
        };
        proxy.remove_after_failure(ctx).await;
        Err(why)
    }

    /// Deletes a proxy that did not start. An error here is only noted, so that it does not hide the startup failure;
    /// the run's cleanup tries again.
    async fn remove_after_failure(&self, ctx: &InspectionContext) {
        if let Err(error) = self.remove().await {
            ctx.note(format!("the ingress proxy could not be removed: {}", error.message));
        }
    }

    /// The last `[emerg]` message in nginx's log.
    async fn fatal_error(&self) -> Option<String> {
        let log = self.component.log("nginx").await?;
        let line = log.lines().rev().find(|line| line.contains("[emerg]"))?;
        Some(line.split_once("[emerg]")?.1.rsplit_once(" in /").map_or(line, |(what, _)| what).trim().to_owned())
    }

    /// Requests a URL, or opens a WebSocket there and leaves it idle for `idle` seconds.
    ///
    /// # Errors
    /// Why there was no answer.
    pub async fn request(&self, url: &str, idle: Option<u64>) -> Result<Response, Unanswered> {
        let seconds = idle.map(|idle| format!("--idle={idle}"));
        let options: Vec<&str> = seconds.as_deref().into_iter().collect();
        let extra_time = Duration::from_secs(idle.unwrap_or_default());
        let answer: Response = self.component.request((url, PORT), &options, extra_time).await?;
        let is_error = self.hides_errors && matches!(answer.status, 502..=504);
        Ok(Response { upstream: answer.upstream.filter(|_| !is_error), ..answer })
    }

    /// Requests a URL. If a stub serves the URL, it is asked to delay its response by `seconds`.
    ///
    /// # Errors
    /// Why there was no answer.
    pub async fn request_with_delay(&self, url: &str, seconds: u64) -> Result<Response, Unanswered> {
        self.component.request((url, PORT), &[&format!("--delay={seconds}")], Duration::from_secs(seconds)).await
    }

    /// Requests a URL over plain HTTP, whereas [`Proxy::request`] simulates HTTPS.
    ///
    /// # Errors
    /// Why there was no answer.
    pub async fn request_plain_http(&self, url: &str) -> Result<Response, Unanswered> {
        self.component.request((url, PLAIN_PORT), &[], Duration::ZERO).await
    }

    /// Requests a URL as a returning client with these cookies.
    ///
    /// # Errors
    /// Why there was no answer.
    pub async fn request_with_cookie(&self, url: &str, cookie: &str) -> Result<Response, Unanswered> {
        self.component.request((url, PORT), &[&format!("--cookie={cookie}")], Duration::ZERO).await
    }

    /// Sends a CORS preflight request for that origin.
    ///
    /// # Errors
    /// Why there was no answer.
    pub async fn preflight(&self, url: &str, origin: &str) -> Result<Response, Unanswered> {
        self.component.request((url, PORT), &[&format!("--preflight={origin}")], Duration::ZERO).await
    }

    /// Sends `count` requests at once, from one address.
    ///
    /// # Errors
    /// One of them had no answer.
    pub async fn burst(&self, url: &str, count: u32) -> Result<Burst, Unanswered> {
        let at = format!("--at=127.0.0.1:{PORT}");
        let count = format!("--count={count}");
        self.component.agent(&["burst", url, &at, &count], Duration::ZERO).await
    }

    /// Tries each TLS version with a host name, which may have a wildcard.
    ///
    /// # Errors
    /// A handshake failed for another reason than its version.
    pub async fn handshakes(&self, host: &str) -> Result<Handshakes, Unanswered> {
        let host = host.replacen("*.", "any.", 1);
        let at = format!("--at=127.0.0.1:{TLS_PORT}");
        self.component.agent(&["handshake", &host, &at], Duration::ZERO).await
    }

    /// Deletes the proxy's objects.
    pub async fn remove(&self) -> Result<(), Error> {
        self.component.remove().await
    }
}

/// The port for requests that count as HTTPS, but are not encrypted.
pub const PORT: u16 = 8080;

/// The port for plain HTTP requests.
pub const PLAIN_PORT: u16 = 8081;

/// The port on which nginx terminates TLS.
pub const TLS_PORT: u16 = 8443;
