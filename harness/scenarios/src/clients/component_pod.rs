//! A pod that stands in for a cluster component, such as Prometheus. It runs in the component's namespace, with the
//! labels that NetworkPolicies select. An agent container runs beside the stub program and sends requests to it.

use gauntlet_cluster::access::RUN_LABEL;
use gauntlet_cluster::exec::{self, ContainerRef, Unanswered};
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{agent_pod, apply, namespaces, not_yet, running};
use gauntlet_engine::InspectionContext;
use gauntlet_findings::Error;
use gauntlet_manifests::selector::Labels;
use k8s_openapi::api::core::v1::Pod;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::time::Duration;

/// Timeout of a command in the pod.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(30);

/// How long to wait if the namespace's ResourceQuota is exhausted. Room may become free when the pods of Jobs finish.
const QUOTA_TIMEOUT: Duration = Duration::from_secs(120);

/// The number of lines that [`ComponentPod::log`] returns.
const LAST_LINES: i64 = 50;

/// The pod's namespace and labels.
pub struct PodIdentity {
    pub namespace: String,
    pub labels: Labels,
}

/// A running pod in place of a cluster component, such as Prometheus or an ingress controller.
pub struct ComponentPod<'a> {
    ctx: &'a InspectionContext,
    namespace: String,
    name: String,
    objects: Vec<Value>,
}

impl<'a> ComponentPod<'a> {
    /// Creates the pod with these `containers` and an extra container `agent`. In the `containers`, `settings` are
    /// mounted as files under `/settings`, and `/tmp` is writable. `readiness` becomes the readiness probe of `agent`,
    /// and so decides whether Services send traffic to the pod.
    ///
    /// # Errors
    /// An API request failed, or the namespace's quota has no room for the pod.
    pub async fn start(
        ctx: &'a InspectionContext,
        identity: PodIdentity,
        settings: Value,
        containers: Vec<Value>,
        readiness: Value,
    ) -> Result<Self, Error> {
        Self::start_with_keys(ctx, identity, settings, None, containers, readiness).await
    }

    /// As [`ComponentPod::start`]. `keys` are files under `/keys`, which a Secret holds.
    pub async fn start_with_keys(
        ctx: &'a InspectionContext,
        PodIdentity { namespace, labels }: PodIdentity,
        settings: Value,
        keys: Option<Value>,
        mut containers: Vec<Value>,
        readiness: Value,
    ) -> Result<Self, Error> {
        let name = format!("gauntlet-{}", ctx.slug);
        let mut volumes =
            vec![json!({"name": "settings", "configMap": {"name": name}}), json!({"name": "tmp", "emptyDir": {}})];
        let mut mounts = vec![
            json!({"name": "settings", "mountPath": "/settings", "readOnly": true}),
            json!({"name": "tmp", "mountPath": "/tmp"}),
        ];
        if keys.is_some() {
            volumes.push(json!({"name": "keys", "secret": {"secretName": name}}));
            mounts.push(json!({"name": "keys", "mountPath": "/keys", "readOnly": true}));
        }
        for container in &mut containers {
            container["volumeMounts"] = json!(mounts);
        }
        let mut agent = agent_pod::container("agent", ctx.cluster().agent_image());
        agent["args"] = json!(["idle"]);
        agent["readinessProbe"] = readiness;
        containers.push(agent);
        for container in &mut containers {
            // The namespace may have a quota that other pods share.
            let amounts = |cpu: &str, memory: &str| json!({"cpu": cpu, "memory": memory});
            container["resources"] = json!({"requests": amounts("20m", "64Mi"), "limits": amounts("200m", "256Mi")});
        }
        let mut metadata = json!({"name": name, "namespace": namespace, "labels": labels});
        // `remove` deletes only objects that have this label, so it spares another owner's objects of the same name.
        metadata["labels"][RUN_LABEL] = json!(ctx.run.as_str());
        let settings = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": settings});
        let keys =
            keys.map(|keys| json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": keys}));
        let pod = json!({
            "apiVersion": "v1", "kind": "Pod", "metadata": metadata,
            "spec": {
                "automountServiceAccountToken": false,
                "terminationGracePeriodSeconds": 1,
                "securityContext": agent_pod::security(),
                "containers": containers,
                "volumes": volumes,
            },
        });
        let is_owned = namespaces::ensure(ctx.access(), &ctx.run, &namespace).await?;
        let namespace_object = is_owned.then(|| namespaces::object(&namespace));
        let component = Self {
            ctx,
            name,
            objects: namespace_object.into_iter().chain(keys).chain([settings, pod]).collect(),
            namespace,
        };
        let objects = component.objects.clone();
        let created =
            own_pods::create(ctx.access(), &ctx.run, objects, Namespaces::OfRun, QUOTA_TIMEOUT, ctx.progress());
        if let Err(error) = created.await {
            // The Secret may exist already. If it cannot be deleted now, the run's cleanup tries again.
            let _ = component.remove().await;
            return Err(error);
        }
        Ok(component)
    }

    /// Waits until `is_up` holds for the pod, and then returns `true`. Returns `false` if a container restarts first.
    ///
    /// # Errors
    /// Neither happened in time.
    pub async fn is_up(&self, within: Duration, is_up: impl Fn(&Pod) -> bool + Send + Sync) -> Result<bool, Error> {
        let poll_pod = |snapshot: &Snapshot| {
            let pod = snapshot.pod(&self.namespace, &self.name).ok_or_else(|| not_yet!("it does not exist"))?;
            let has_failed = running::statuses(pod).iter().any(|status| status.restart_count > 0);
            if has_failed || is_up(pod) { Ok(!has_failed) } else { Err(not_yet!("it is starting")) }
        };
        let what = format!("{} to run", self.name);
        self.ctx.view().until(&what, within, self.ctx.progress(), poll_pod).await
    }

    /// The last log lines of a container. If the container has restarted, the lines come from its previous instance.
    pub async fn log(&self, container: &str) -> Option<String> {
        let container_ref = self.container_ref(container);
        // `true` requests the log of the container's previous instance, and `false` that of the current one.
        let previous = exec::logs(self.ctx.access(), container_ref, true, Some(LAST_LINES)).await;
        previous.or(exec::logs(self.ctx.access(), container_ref, false, Some(LAST_LINES)).await).ok()
    }

    fn container_ref<'p>(&'p self, container: &'p str) -> ContainerRef<'p> {
        ContainerRef { namespace: &self.namespace, pod: &self.name, container }
    }

    /// Makes the agent request `url`, but connect to `port` of its own pod instead of the URL's host. `options` are
    /// passed to `agent request`, and `extra_timeout` is added to the command's timeout.
    ///
    /// # Errors
    /// The request got no response.
    pub async fn request<T: DeserializeOwned>(
        &self,
        (url, port): (&str, u16),
        options: &[&str],
        extra_timeout: Duration,
    ) -> Result<T, Unanswered> {
        let address_option = format!("--at=127.0.0.1:{port}");
        self.agent(&[&["request", url, &address_option], options].concat(), extra_timeout).await
    }

    /// Runs an agent command that prints JSON. `extra_timeout` extends the timeout.
    ///
    /// # Errors
    /// The command failed or printed invalid JSON.
    pub async fn agent<T: DeserializeOwned>(&self, command: &[&str], extra_timeout: Duration) -> Result<T, Unanswered> {
        let command = [&["/gauntlet", "agent"], command].concat();
        let output = exec::exec_read_only(
            self.ctx.access(),
            self.container_ref("agent"),
            &command,
            COMMAND_TIMEOUT + extra_timeout,
        )
        .await;
        let output = output?;
        if !output.success() {
            let last_line = output.stderr.lines().last().unwrap_or_default();
            return Err(Unanswered::Failed(last_line.trim_start_matches("error: ").to_owned()));
        }
        serde_json::from_str(&output.stdout).map_err(|error| Unanswered::Unexpected(error.to_string()))
    }

    /// Deletes the objects that `start` created.
    pub async fn remove(&self) -> Result<(), Error> {
        apply::delete(self.ctx.access(), &self.objects.iter().rev().cloned().collect::<Vec<Value>>()).await
    }
}
