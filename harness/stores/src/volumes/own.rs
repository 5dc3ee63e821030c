//! Creates test PVCs and pods in a dedicated namespace, and deletes that namespace afterwards.

use super::class;
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_cluster::poll::{NotYet, TimedOut};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{agent_pod, apply, namespaces, not_yet, ownership, ready, retained_volumes};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::{Namespace, PersistentVolumeClaim, Pod};
use kube::ResourceExt;
use kube::api::Api;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

/// Mount path of the volume.
const MOUNT: &str = "/volume";

const CONTAINER: &str = "agent";

/// A size that most provisioners support or round up.
const SIZE: &str = "1Gi";

/// How long a test pod may take to start. Cloud disks are slow to provision.
const RUNS_WITHIN: Duration = Duration::from_secs(90);

const GONE_WITHIN: Duration = Duration::from_secs(90);
const ANSWERS_WITHIN: Duration = Duration::from_secs(45);

/// The PVCs and pods that are created to test volumes.
pub struct OwnVolumes<'a> {
    pub ctx: &'a LiveContext,
    pub namespace: String,
}

impl<'a> OwnVolumes<'a> {
    pub async fn begin(ctx: &'a LiveContext) -> Result<Self, Error> {
        let namespace = ownership::name(&ctx.run, &ctx.slug);
        namespaces::ensure(ctx.access(), &ctx.run, &namespace).await?;
        Ok(Self { ctx, namespace })
    }

    /// Creates a PVC with the class and access modes of `like`.
    pub async fn pvc(&self, name: &str, like: &PersistentVolumeClaim) -> Result<(), Error> {
        let modes = like.spec.as_ref().and_then(|spec| spec.access_modes.clone()).unwrap_or_default();
        let mut spec = json!({"accessModes": modes, "resources": {"requests": {"storage": SIZE}}});
        if let Some(class) = class(like) {
            spec["storageClassName"] = class.into();
        }
        self.apply("PersistentVolumeClaim", name, spec).await
    }

    /// Starts a pod on `node` that measures what its disk loses in a power loss. The pod writes the result to the file
    /// `lost` after its container has restarted.
    pub async fn unsynced(&self, name: &str, pvc: &str, node: &str) -> Result<(), Error> {
        let mut container = agent_pod::container(CONTAINER, self.ctx.cluster().agent_image());
        container["args"] = json!(["unsynced", MOUNT]);
        container["resources"] =
            json!({"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"cpu": "200m", "memory": "64Mi"}});
        container["volumeMounts"] = json!([{"name": "pvc", "mountPath": MOUNT}]);
        let spec = json!({
            "affinity": agent_pod::on_node(node),
            "automountServiceAccountToken": false,
            "terminationGracePeriodSeconds": 1,
            "securityContext": agent_pod::security(),
            "containers": [container],
            "volumes": [{"name": "pvc", "persistentVolumeClaim": {"claimName": pvc}}],
        });
        self.apply("Pod", name, spec).await
    }

    async fn apply(&self, kind: &str, name: &str, spec: Value) -> Result<(), Error> {
        let metadata =
            json!({"name": name, "namespace": self.namespace, "labels": {agent_pod::AGENT_LABEL: "volumes"}});
        let object = json!({"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": spec});
        let ctx = self.ctx;
        own_pods::create(ctx.access(), &ctx.run, vec![object], Namespaces::OfRun, RUNS_WITHIN, ctx.progress()).await
    }

    /// Waits until a pod runs. The error says why it does not.
    pub async fn runs(&self, pod: &str) -> Result<(), TimedOut<NotYet>> {
        let is_running = |snapshot: &Snapshot| match self.find(snapshot, pod) {
            Some(pod) if ready::is_ready(&pod) => Ok(()),
            Some(pod) => Err(NotYet(ready::pod_problem(&pod).unwrap_or_else(|| "it has terminated".to_owned()))),
            None => Err(not_yet!("it does not exist")),
        };
        let what = format!("{pod} to run");
        self.ctx.view().wait_for(&what, RUNS_WITHIN, self.ctx.progress(), is_running).await
    }

    /// A test pod by its name.
    pub fn find(&self, snapshot: &Snapshot, name: &str) -> Option<Arc<Pod>> {
        snapshot.pod(&self.namespace, name).cloned()
    }

    /// Reads a marker file from a pod's volume; `None` if the pod cannot read it.
    pub async fn read(&self, pod: &str, note: &str) -> Result<Option<String>, Error> {
        let command = ["/gauntlet", "agent", "dataset", "read-note", MOUNT, note];
        let output = exec::exec_read_only(self.ctx.access(), self.place(pod), &command, ANSWERS_WITHIN).await?;
        Ok(output.success().then(|| output.stdout.trim().to_owned()))
    }

    fn place<'b>(&'b self, pod: &'b str) -> ContainerRef<'b> {
        ContainerRef { namespace: &self.namespace, pod, container: CONTAINER }
    }

    /// Deletes everything that was created.
    ///
    /// # Errors
    /// Objects remain.
    pub async fn remove(&self) -> Result<(), Error> {
        let api: Api<Namespace> = Api::all(self.ctx.access().client.clone());
        let namespace = api.get_opt(&self.namespace).await.with_context(|| format!("cannot get {}", self.namespace))?;
        let volumes = retained_volumes::stop_retaining(self.ctx.access(), namespace.as_slice()).await;
        apply::delete(self.ctx.access(), &[namespaces::object(&self.namespace)]).await?;
        let left = |snapshot: &Snapshot| {
            let in_namespace = |pod: &&Arc<Pod>| pod.namespace().as_ref() == Some(&self.namespace);
            match snapshot.pods.iter().filter(in_namespace).count() {
                0 => Ok(()),
                left => Err(not_yet!("{left} remain")),
            }
        };
        self.ctx.view().until("Gauntlet's pods to be deleted", GONE_WITHIN, self.ctx.progress(), left).await?;
        volumes.into_iter().try_for_each(|volume| volume.map(drop))
    }
}
