//! Accesses files on a PersistentVolumeClaim through a short-lived agent pod. The pod is deleted after one command,
//! because most PVCs can be mounted on only one node at a time, and the system under test will need the PVC again.

use crate::access::{Access, RUN_LABEL, WithApiContext, unless_missing};
use crate::exec::{self, ContainerRef};
use crate::own_pods::{self, Namespaces};
use crate::progress::Logged;
use crate::{agent_pod, ready};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, ListParams};
use kube::runtime::conditions::is_deleted;
use kube::runtime::wait::await_condition;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::time::Duration;

/// The path at which the agent pod mounts the PVC.
pub const MOUNT: &str = "/backup";

/// The value of the agent label on these pods.
const ROLE: &str = "pvc-access";

/// The read-only subcommands of `agent dataset`.
const READ_ONLY: [&str; 2] = ["files", "digest"];

/// How long the agent pod may take to start. Other pods may have to unmount the PVC first.
const RUNS_WITHIN: Duration = Duration::from_secs(120);

const ANSWERS_WITHIN: Duration = Duration::from_secs(60);
const GONE_WITHIN: Duration = Duration::from_secs(60);

/// A PVC, with all the settings that are needed to mount it in an agent pod. It can be serialized, so that another
/// Gauntlet process can access the PVC too.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pvc {
    pub namespace: String,
    pub pvc: String,
    /// The image of the agent.
    pub image: String,
    /// The id of the run, with which the agent pod is labelled.
    pub run: String,
    /// The `securityContext` of the pods that write to the PVC. The agent pod uses it to run as the same user.
    pub security: Value,
    /// The node on which another pod has the PVC mounted, if any. The agent pod then runs on the same node.
    pub node: Option<String>,
}

impl Pvc {
    /// Runs `agent dataset` with these arguments on the PVC, mounted at [`MOUNT`], and returns its stdout.
    ///
    /// # Errors
    /// The pod does not start, or the command failed.
    pub async fn run_dataset_command(&self, access: &Access, arguments: &[&str]) -> Result<String, Error> {
        let name = format!("gauntlet-pvc-access-{:08x}", rand::random::<u32>());
        let doing = || format!("cannot access the PVC {}/{}", self.namespace, self.pvc);
        let created =
            own_pods::create(access, &self.run, vec![self.pod(&name)], Namespaces::OfRun, RUNS_WITHIN, &Logged).await;
        created.map_err(|error| error.doing(doing()))?;
        let output = self.exec_dataset(access, &name, arguments).await;
        self.remove(access, &name).await?;
        output.map_err(|error| error.doing(doing()))
    }

    /// Deletes the agent pods that interrupted calls of [`Pvc::run_dataset_command`] have left in the namespace. Such
    /// pods keep a `ReadWriteOnce` volume attached to their node. Do not call this while a command is in progress,
    /// because that command's pod would be deleted too.
    ///
    /// # Errors
    /// An API request failed, or a pod does not terminate.
    pub async fn remove_abandoned_pods(&self, access: &Access) -> Result<(), Error> {
        let api: Api<Pod> = Api::namespaced(access.client.clone(), &self.namespace);
        let own_pods_selector =
            ListParams::default().labels(&format!("{}={ROLE},{RUN_LABEL}={}", agent_pod::AGENT_LABEL, self.run));
        for pod in
            api.list(&own_pods_selector).await.with_context(|| format!("cannot list the pods of {}", self.namespace))?
        {
            self.remove(access, &pod.name_any()).await?;
        }
        Ok(())
    }

    async fn exec_dataset(&self, access: &Access, name: &str, arguments: &[&str]) -> Result<String, Error> {
        let api: Api<Pod> = Api::namespaced(access.client.clone(), &self.namespace);
        let runs = await_condition(api.clone(), name, |pod: Option<&Pod>| pod.is_some_and(ready::is_ready));
        if tokio::time::timeout(RUNS_WITHIN, runs).await.is_err() {
            let pod = api.get_opt(name).await.ok().flatten();
            let why = pod.and_then(|pod| ready::pod_problem(&pod)).unwrap_or_default();
            return Err(Error::harness(format!("{name} does not run: {why}")));
        }
        let place = ContainerRef { namespace: &self.namespace, pod: name, container: "agent" };
        let command: Vec<&str> = ["/gauntlet", "agent", "dataset"].iter().chain(arguments).copied().collect();
        let is_read_only = arguments.first().is_some_and(|word| READ_ONLY.contains(word));
        let output = match is_read_only {
            true => exec::exec_read_only(access, place, &command, ANSWERS_WITHIN).await?,
            false => exec::exec(access, place, &command, ANSWERS_WITHIN).await?,
        };
        if output.success() {
            return Ok(output.stdout);
        }
        Err(Error::harness(format!(
            "`agent dataset {}` exited with {}: {}",
            arguments.join(" "),
            output.code,
            output.stderr.trim()
        )))
    }

    async fn remove(&self, access: &Access, name: &str) -> Result<(), Error> {
        let api: Api<Pod> = Api::namespaced(access.client.clone(), &self.namespace);
        let doing = || format!("cannot remove {name}");
        let Some(pod) = api.get_opt(name).await.with_context(doing)? else { return Ok(()) };
        unless_missing(api.delete(name, &DeleteParams::default()).await).with_api_context(doing)?;
        let uid = pod.uid().unwrap_or_default();
        match tokio::time::timeout(GONE_WITHIN, await_condition(api, name, is_deleted(&uid))).await {
            Ok(gone) => gone.map(drop).with_context(doing),
            Err(_) => Err(Error::harness(format!("{name} is not gone after {GONE_WITHIN:?}"))),
        }
    }

    /// The manifest of an idle agent pod that mounts the PVC.
    fn pod(&self, name: &str) -> Value {
        let mut container = agent_pod::container("agent", &self.image);
        container["args"] = json!(["idle"]);
        container["resources"] = json!({
            "requests": {"cpu": "10m", "memory": "16Mi"},
            "limits": {"cpu": "200m", "memory": "256Mi"},
        });
        container["volumeMounts"] = json!([{"name": "pvc", "mountPath": MOUNT}]);
        if self.security["runAsUser"] == 0 {
            // A program that runs as root may leave files that other users own. The agent's container drops all
            // capabilities, so add back `DAC_OVERRIDE`, which lets root access such files.
            container["securityContext"]["capabilities"]["add"] = json!(["DAC_OVERRIDE"]);
        }
        json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": name, "namespace": self.namespace, "labels": {agent_pod::AGENT_LABEL: ROLE}},
            "spec": {
                "automountServiceAccountToken": false,
                "terminationGracePeriodSeconds": 1,
                "securityContext": self.security,
                "nodeName": self.node,
                "containers": [container],
                "volumes": [{"name": "pvc", "persistentVolumeClaim": {"claimName": self.pvc}}],
            },
        })
    }
}
