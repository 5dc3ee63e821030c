//! Gauntlet's S3 server, which answers in place of S3 endpoints outside of the deployment. It is a pod that runs
//! rclone's server behind the agent's S3 gateway.

use super::endpoint::{AWS_HOSTS, Endpoint};
use super::settings::Settings;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use gauntlet_cluster::agent_pod::{self, AGENT_LABEL};
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::s3::{Credentials, Server};
use gauntlet_cluster::traffic::{Diversion, diversion};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{apply, forward, namespaces, not_yet, ownership, ready};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_manifests::list;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

const IMAGE: &str = "ghcr.io/rclone/rclone:1.73.3";
const GATEWAY_PORT: u16 = 9000;
const SERVER_PORT: u16 = 9001;
const READY_WITHIN: Duration = Duration::from_secs(120);
const ANSWERS_WITHIN: Duration = Duration::from_secs(30);

/// The name of the annotation, the volume and the directory through which a Job's pod gets the server's CA certificate.
const AUTHORITY: &str = "gauntlet-bucket-authority";

/// The variables in which OpenSSL and Go, curl, the AWS CLI and Node.js look for a CA file.
const CA_VARIABLES: [&str; 4] = ["SSL_CERT_FILE", "CURL_CA_BUNDLE", "REQUESTS_CA_BUNDLE", "NODE_EXTRA_CA_CERTS"];

/// Variables that name the CA file for a private S3 endpoint. Gauntlet overrides them if the Job sets them, but never
/// adds them, because rclone fails if `AWS_CA_BUNDLE` is set.
const S3_CA_VARIABLES: [&str; 3] = ["AWS_CA_BUNDLE", "RCLONE_CA_CERT", "RESTIC_CACERT"];

/// Gauntlet's S3 server for the Jobs of one CronJob.
pub struct Stub {
    pub server: Server,
    pod: Value,
    /// The Secret with the keys that the gateway accepts.
    keys: Value,
    /// The hosts and ports that are diverted to the server. `None` until the server runs.
    diversion: Option<Diversion>,
    /// The certificate of the server's CA, in PEM.
    authority: String,
}

impl Stub {
    /// Starts an empty server for these endpoints and for those of AWS. It accepts signatures with the `keys`.
    pub async fn start(
        ctx: &ScenarioContext,
        endpoints: &[Endpoint],
        mut keys: BTreeSet<String>,
    ) -> Result<Self, Error> {
        static STARTED: AtomicUsize = AtomicUsize::new(0);
        let name = format!("gauntlet-bucket-{}", STARTED.fetch_add(1, Ordering::Relaxed));
        let credentials = Credentials { key: name.clone(), secret: name.clone(), region: "any".to_owned() };
        keys.insert(name.clone());
        let server =
            Server { namespace: ownership::name(&ctx.run, "buckets"), pod: name, port: GATEWAY_PORT, credentials };
        let hosts =
            endpoints.iter().map(|endpoint| endpoint.host.clone()).chain(AWS_HOSTS.map(str::to_owned)).collect();
        let ports = endpoints.iter().filter_map(|endpoint| endpoint.port).chain([80, 443]).collect();
        let keys = json!({"apiVersion": "v1", "kind": "Secret",
            "metadata": {"name": server.pod, "namespace": server.namespace},
            "data": {"keys": STANDARD.encode(Vec::from_iter(keys).join("\n"))}});
        let pod = pod(ctx, &server, &hosts);
        let mut stub = Self { pod, keys, server, diversion: None, authority: String::new() };
        match stub.serve(ctx, hosts, ports).await {
            Ok(()) => Ok(stub),
            Err(error) => stub.stop(ctx).await.and(Err(error)),
        }
    }

    /// Creates the server's pod, waits until it is ready, and fetches the certificate of its CA.
    async fn serve(
        &mut self,
        ctx: &ScenarioContext,
        hosts: BTreeSet<String>,
        ports: BTreeSet<u16>,
    ) -> Result<(), Error> {
        let objects = vec![namespaces::object(&self.server.namespace), self.keys.clone(), self.pod.clone()];
        own_pods::create(ctx.access(), &ctx.run, objects, Namespaces::OfRun, READY_WITHIN, ctx.progress()).await?;
        let address = ctx
            .view()
            .until("the S3 server to run", READY_WITHIN, ctx.progress(), |snapshot| self.address(snapshot))
            .await??;
        self.authority = self.ask(ctx, "/_authority").await?;
        self.diversion = Some(Diversion { hosts, ports, to: SocketAddr::new(address, GATEWAY_PORT) });
        Ok(())
    }

    /// Diverts the endpoints to this server, replacing any diversion to another CronJob's server.
    pub async fn divert_endpoints(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        ctx.cluster().divert(self.diversion.clone()).await
    }

    /// Returns the IP address of the server's pod, once the pod is ready. The outer error tells the caller to keep
    /// waiting. The inner error ends the wait, because the pod is in a state such as `ImagePullBackOff`.
    fn address(&self, snapshot: &Snapshot) -> Result<Result<IpAddr, Error>, NotYet> {
        let pod =
            snapshot.pod(&self.server.namespace, &self.server.pod).ok_or_else(|| not_yet!("it does not exist"))?;
        match ready::pod_problem(pod) {
            Some(problem) if problem.contains("BackOff") => Ok(Err(Error::harness(problem))),
            Some(problem) => Err(NotYet(problem)),
            None => {
                let address = pod.status.as_ref().and_then(|status| status.pod_ip.as_ref()?.parse().ok());
                address.map(Ok).ok_or_else(|| not_yet!("it has no address"))
            }
        }
    }

    async fn ask(&self, ctx: &ScenarioContext, path: &str) -> Result<String, Error> {
        Ok(forward::get(ctx.access(), self.server.port(), path, ANSWERS_WITHIN).await?.body)
    }

    /// The error code of the last request that the server refused since the previous call. Empty if it refused none.
    pub async fn last_rejection(&self, ctx: &ScenarioContext) -> Result<String, Error> {
        self.ask(ctx, "/_refusal").await
    }

    /// Changes a pod template so that its pods' S3 requests are diverted to the server, and the pods trust the server's
    /// CA. Their commands and configured endpoints stay as they are.
    pub fn adapt_template(&self, template: &mut Value, settings: &Settings) {
        template["metadata"]["labels"][diversion::LABEL] = json!("true");
        template["metadata"]["annotations"][AUTHORITY] = json!(self.authority);
        let spec = &mut template["spec"];
        let item = json!({"path": "ca.crt", "fieldRef": {"fieldPath": format!("metadata.annotations['{AUTHORITY}']")}});
        upsert(spec, "volumes", json!({"name": AUTHORITY, "downwardAPI": {"items": [item]}}));
        let is_set = |name: &&str| settings.variables.contains_key(*name);
        // Keep the variables that the Job sets itself: it may need them to trust its store.
        let added = CA_VARIABLES.into_iter().filter(|name| !is_set(name));
        let names: Vec<&str> = added.chain(S3_CA_VARIABLES.into_iter().filter(is_set)).collect();
        for kind in ["initContainers", "containers"] {
            for container in spec.get_mut(kind).and_then(Value::as_array_mut).into_iter().flatten() {
                upsert(container, "volumeMounts", json!({"name": AUTHORITY, "mountPath": format!("/{AUTHORITY}")}));
                // Go programs also read `SSL_CERT_DIR`, so they trust the server even if a script sets `SSL_CERT_FILE`.
                if !is_set(&"SSL_CERT_DIR") {
                    upsert(container, "env", json!({"name": "SSL_CERT_DIR", "value": format!("/{AUTHORITY}")}));
                }
                for name in &names {
                    upsert(container, "env", json!({"name": name, "value": format!("/{AUTHORITY}/ca.crt")}));
                }
            }
        }
    }

    pub async fn stop(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        ctx.cluster().divert(None).await?;
        apply::delete(ctx.access(), &[self.pod.clone(), self.keys.clone()]).await
    }
}

/// Adds an entry to a list, in place of one with the same name.
fn upsert(object: &mut Value, field: &str, entry: Value) {
    let mut entries: Vec<Value> =
        list(object, field).filter(|existing| existing["name"] != entry["name"]).cloned().collect();
    entries.push(entry);
    object[field] = entries.into();
}

fn pod(ctx: &ScenarioContext, location: &Server, hosts: &BTreeSet<String>) -> Value {
    let container = |name: &str, image: &str, port: u16, arguments: String| {
        let mut container = agent_pod::container(name, image);
        container["args"] = arguments.split(' ').collect();
        container["readinessProbe"] = json!({"tcpSocket": {"port": port}, "periodSeconds": 1});
        container
    };
    let hosts = Vec::from_iter(hosts.iter().cloned()).join(" ");
    let arguments =
        format!("s3-gateway --port {GATEWAY_PORT} --server 127.0.0.1:{SERVER_PORT} --keys /s3/keys {hosts}");
    let mut gateway = container("gateway", ctx.cluster().agent_image(), GATEWAY_PORT, arguments);
    gateway["volumeMounts"] = json!([{"name": "keys", "mountPath": "/s3"}]);
    let arguments = format!("serve s3 /data --addr :{SERVER_PORT} --config /dev/null");
    let mut server = container("server", IMAGE, SERVER_PORT, arguments);
    server["volumeMounts"] = json!([{"name": "data", "mountPath": "/data"}]);
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": location.pod, "namespace": location.namespace, "labels": {AGENT_LABEL: "bucket"}},
        "spec": {
            "automountServiceAccountToken": false,
            "terminationGracePeriodSeconds": 1,
            "securityContext": agent_pod::security(),
            "affinity": ctx.cluster().reserved_node().map(agent_pod::on_node),
            "tolerations": [{"operator": "Exists", "effect": "NoSchedule"}],
            "containers": [gateway, server],
            "volumes": [{"name": "data", "emptyDir": {}}, {"name": "keys", "secret": {"secretName": location.pod}}],
        },
    })
}
