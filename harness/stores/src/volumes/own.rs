//! The run's test claims and pods, in a dedicated namespace that is deleted with them.

use super::class;
use gauntlet_cluster::access::unless_missing;
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_cluster::poll::TimedOut;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{agent_pod, apply, namespaces, ownership, ready, retained_volumes, volumes};
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use gauntlet_engine::InspectionContext;
use k8s_openapi::api::core::v1::{Namespace, PersistentVolume, PersistentVolumeClaim, Pod};
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, Patch, PatchParams};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

/// Mount path of the volume.
const MOUNT: &str = "/volume";

const CONTAINER: &str = "agent";

/// A size that most provisioners support or round up.
const SIZE: &str = "1Gi";

/// Cloud disks are slow to provision.
const RUNS_WITHIN: Duration = Duration::from_secs(90);

const GONE_WITHIN: Duration = Duration::from_secs(90);
const ANSWERS_WITHIN: Duration = Duration::from_secs(45);

/// The claims and pods that are created to test volumes.
pub struct OwnVolumes<'a> {
    pub ctx: &'a InspectionContext,
    pub namespace: String,
}

impl<'a> OwnVolumes<'a> {
    pub async fn begin(ctx: &'a InspectionContext) -> Result<Self, Error> {
        let namespace = ownership::name(&ctx.run, &ctx.slug());
        namespaces::ensure(ctx.access(), &ctx.run, &namespace).await?;
        Ok(Self { ctx, namespace })
    }

    /// Creates a claim with the class and access modes of `like`, for `volume` if given.
    pub async fn claim(&self, name: &str, like: &PersistentVolumeClaim, volume: Option<&str>) -> Result<(), Error> {
        let modes = like.spec.as_ref().and_then(|spec| spec.access_modes.clone()).unwrap_or_default();
        let mut spec = json!({"accessModes": modes, "resources": {"requests": {"storage": SIZE}}});
        for (field, value) in [("storageClassName", class(like)), ("volumeName", volume)] {
            if let Some(value) = value {
                spec[field] = value.into();
            }
        }
        self.apply("PersistentVolumeClaim", name, spec).await
    }

    /// Starts an idle pod, optionally with a claim's volume and on a given node.
    pub async fn pod(&self, name: &str, claim: Option<&str>, node: Option<&str>) -> Result<(), Error> {
        let mut spec = idle(self.ctx.cluster().agent_image(), claim);
        if let Some(node) = node {
            spec["affinity"] = agent_pod::on_node(node);
        }
        self.apply("Pod", name, spec).await
    }

    /// Starts a pod on a node that records in the note `lost` what its disk loses in a power cut. The note exists once
    /// the container has restarted.
    pub async fn unsynced(&self, name: &str, claim: &str, node: &str) -> Result<(), Error> {
        let mut spec = idle(self.ctx.cluster().agent_image(), Some(claim));
        spec["containers"][0]["args"] = json!(["unsynced", MOUNT]);
        spec["affinity"] = agent_pod::on_node(node);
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
    pub async fn runs(&self, pod: &str) -> Result<(), TimedOut<String>> {
        let is_running = |snapshot: &Snapshot| match self.find(snapshot, pod) {
            Some(pod) if ready::is_ready(&pod) => Ok(()),
            Some(pod) => Err(ready::pod_problem(&pod).unwrap_or_else(|| "it has terminated".to_owned())),
            None => Err("it does not exist".to_owned()),
        };
        let what = format!("{pod} to run");
        self.ctx.view().wait_for(&what, RUNS_WITHIN, self.ctx.progress(), is_running).await
    }

    /// A test pod by its name.
    pub fn find(&self, snapshot: &Snapshot, name: &str) -> Option<Arc<Pod>> {
        snapshot.pod(&self.namespace, name).cloned()
    }

    /// Writes a note to a pod's volume.
    pub async fn write(&self, pod: &str, note: &str, text: &str) -> Result<(), Error> {
        let command = ["/gauntlet", "agent", "dataset", "write-note", MOUNT, note, text];
        let output = exec::exec(self.ctx.access(), self.place(pod), &command, ANSWERS_WITHIN).await?;
        if output.success() {
            return Ok(());
        }
        Err(Error::harness(format!("{pod} cannot write to its volume: {}", output.stderr.trim())))
    }

    /// Reads a note from a pod's volume; `None` if the pod cannot read it.
    pub async fn read(&self, pod: &str, note: &str) -> Result<Option<String>, Error> {
        let command = ["/gauntlet", "agent", "dataset", "read-note", MOUNT, note];
        let output = exec::exec_read_only(self.ctx.access(), self.place(pod), &command, ANSWERS_WITHIN).await?;
        Ok(output.success().then(|| output.stdout.trim().to_owned()))
    }

    fn place<'b>(&'b self, pod: &'b str) -> ContainerRef<'b> {
        ContainerRef { namespace: &self.namespace, pod, container: CONTAINER }
    }

    /// Deletes a pod if it exists, and waits until it has released its volume.
    pub async fn end(&self, pod: &str) -> Result<(), Error> {
        let api: Api<Pod> = Api::namespaced(self.ctx.access().client.clone(), &self.namespace);
        match api.delete(pod, &DeleteParams::default()).await {
            Err(kube::Error::Api(status)) if status.code == 404 => return Ok(()),
            deleted => drop(deleted.with_context(|| format!("cannot delete {pod}"))?),
        }
        let is_gone = |snapshot: &Snapshot| match self.find(snapshot, pod) {
            None => Ok(()),
            Some(_) => Err("it still exists".to_owned()),
        };
        self.ctx.view().until(&format!("{pod} to be gone"), GONE_WITHIN, self.ctx.progress(), is_gone).await
    }

    pub async fn delete_claim(&self, claim: &str) -> Result<(), Error> {
        volumes::delete_claim(self.ctx.access(), &self.namespace, claim).await
    }

    /// The name of the volume that was provisioned for a claim. The test may change and delete it.
    ///
    /// # Errors
    /// The claim is not bound, or is bound to a volume that existed before.
    pub async fn volume_of(&self, claim: &str) -> Result<String, Error> {
        let api: Api<PersistentVolumeClaim> = Api::namespaced(self.ctx.access().client.clone(), &self.namespace);
        let found = api.get(claim).await.with_context(|| format!("cannot get the claim {claim}"))?;
        let uid = found.uid().unwrap_or_default();
        match found.spec.and_then(|spec| spec.volume_name) {
            Some(volume) if retained_volumes::is_provisioned_for(&volume, &uid) => Ok(volume),
            Some(volume) => Err(Error::harness(format!(
                "the claim {claim} got the existing volume {volume}, which is left unchanged"
            ))
            .hint("this check needs a storage class that provisions volumes")),
            None => Err(Error::harness(format!("a pod runs with the claim {claim}, which names no volume"))),
        }
    }

    /// Gets any PersistentVolume by name; `None` if it does not exist.
    pub async fn volume(&self, name: &str) -> Result<Option<PersistentVolume>, Error> {
        let api: Api<PersistentVolume> = Api::all(self.ctx.access().client.clone());
        api.get_opt(name).await.with_context(|| format!("cannot get the volume {name}"))
    }

    /// Patches the volume of a test claim. A deleted volume is ignored.
    pub async fn change_volume(&self, name: &str, change: &Value) -> Result<(), Error> {
        let api: Api<PersistentVolume> = Api::all(self.ctx.access().client.clone());
        let changed = api.patch(name, &PatchParams::default(), &Patch::Merge(change)).await;
        unless_missing(changed).with_context(|| format!("cannot change the volume {name}"))
    }

    /// Deletes everything that was created.
    ///
    /// # Errors
    /// Objects remain.
    pub async fn remove(&self) -> Result<(), Error> {
        let api: Api<Namespace> = Api::all(self.ctx.access().client.clone());
        let own = api.get_opt(&self.namespace).await.with_context(|| format!("cannot get {}", self.namespace))?;
        let volumes = retained_volumes::stop_retaining(self.ctx.access(), own.as_slice()).await;
        apply::delete(self.ctx.access(), &[namespaces::object(&self.namespace)]).await?;
        let left = |snapshot: &Snapshot| {
            let in_namespace = |pod: &&Arc<Pod>| pod.namespace().as_ref() == Some(&self.namespace);
            match snapshot.pods.iter().filter(in_namespace).count() {
                0 => Ok(()),
                left => Err(format!("{left} remain")),
            }
        };
        self.ctx.view().until("Gauntlet's pods to be deleted", GONE_WITHIN, self.ctx.progress(), left).await?;
        volumes.into_iter().try_for_each(|volume| volume.map(drop))
    }
}

/// The `spec` of an idle harness pod.
pub fn idle(image: &str, claim: Option<&str>) -> Value {
    let mut container = agent_pod::container(CONTAINER, image);
    container["args"] = json!(["idle", "--seconds=1200"]);
    container["resources"] =
        json!({"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"cpu": "200m", "memory": "64Mi"}});
    let mut volumes = json!([]);
    if let Some(claim) = claim {
        container["volumeMounts"] = json!([{"name": "claim", "mountPath": MOUNT}]);
        volumes = json!([{"name": "claim", "persistentVolumeClaim": {"claimName": claim}}]);
    }
    json!({
        "automountServiceAccountToken": false,
        "terminationGracePeriodSeconds": 1,
        "securityContext": agent_pod::security(),
        "containers": [container],
        "volumes": volumes,
    })
}
