//! An idle pod with the security settings of a Job or CronJob, whose own pods end too soon to be inspected.
//!
//! The pod has none of the template's labels, commands, variables or PVCs: nothing selects it, and it changes no data.

use super::ImageWithoutSleep;
use super::{LIVES_FOR, RUNNING_WITHIN};
use gauntlet_cluster::agent_pod::AGENT_LABEL;
use gauntlet_cluster::own_pods::{self, Namespaces};
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{apply, not_yet, ownership, ready};
use gauntlet_engine::InspectionContext;
use gauntlet_findings::Error;
use gauntlet_manifests::{self as manifests, Manifest, list};
use gauntlet_model::contract::workload::WorkloadEntry;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::{Map, Value, json};
use std::sync::Arc;
use std::time::Duration;

const GONE_WITHIN: Duration = Duration::from_secs(60);

/// The fields of a pod's `spec` that affect its privileges, or whether its images run.
const COPIED: [&str; 11] = [
    "automountServiceAccountToken",
    "hostPID",
    "hostUsers",
    "imagePullSecrets",
    "nodeSelector",
    "runtimeClassName",
    "securityContext",
    "serviceAccount",
    "serviceAccountName",
    "shareProcessNamespace",
    "tolerations",
];

/// The idle pod of one workload.
pub(super) struct IdlePod<'a> {
    ctx: &'a InspectionContext,
    object: Value,
}

impl<'a> IdlePod<'a> {
    /// Describes the pod; `None` if the workload is not deployed.
    pub(super) fn for_workload(ctx: &'a InspectionContext, workload: &WorkloadEntry) -> Option<Self> {
        let name = workload.name.value.as_str();
        let namespace = workload.namespace.value.as_str();
        let all = Manifest::rendered(ctx.deployed_objects());
        let mut deployed = all.iter().filter_map(manifests::workload::Workload::from_manifest);
        let job = deployed.find(|deployed| {
            (deployed.kind, deployed.namespace, deployed.name) == (workload.kind.as_str(), namespace, name)
        })?;
        let name = ownership::name(&ctx.run, &format!("{}-{name}", ctx.slug));
        let metadata = json!({"name": name, "namespace": namespace, "labels": {AGENT_LABEL: "security"}});
        let spec = idle(job.spec(), ctx.cluster().agent_image());
        Some(Self { ctx, object: json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}) })
    }

    /// Creates the pod, and waits until its containers run.
    ///
    /// # Errors
    /// The pod was refused, or does not run.
    pub(super) async fn start(&self) -> Result<Result<Arc<Pod>, ImageWithoutSleep>, Error> {
        let ctx = self.ctx;
        let objects = vec![self.object.clone()];
        own_pods::create(ctx.access(), &ctx.run, objects, Namespaces::Any, RUNNING_WITHIN, ctx.progress()).await?;
        let runs = |snapshot: &Snapshot| match self.find(snapshot) {
            Some(pod) if ready::is_ready(&pod) => Ok(Ok(pod)),
            Some(pod) => match without_sleep(&pod) {
                Some(container) => Ok(Err(ImageWithoutSleep { container })),
                None => Err(NotYet(ready::pod_problem(&pod).unwrap_or_else(|| "it has terminated".to_owned()))),
            },
            None => Err(not_yet!("it does not exist")),
        };
        ctx.view().until("an idle pod from the job's template to run", RUNNING_WITHIN, ctx.progress(), runs).await
    }

    /// Deletes the pod if it exists.
    pub(super) async fn remove(&self) -> Result<(), Error> {
        apply::delete(self.ctx.access(), std::slice::from_ref(&self.object)).await?;
        let is_gone = |snapshot: &Snapshot| match self.find(snapshot) {
            None => Ok(()),
            Some(_) => Err(not_yet!("it still exists")),
        };
        self.ctx.view().until("the idle pod to be deleted", GONE_WITHIN, self.ctx.progress(), is_gone).await
    }

    fn find(&self, snapshot: &Snapshot) -> Option<Arc<Pod>> {
        let metadata = &self.object["metadata"];
        let is_same_pod = |pod: &&Arc<Pod>| {
            metadata["name"] == pod.name_any().as_str() && metadata["namespace"].as_str() == pod.namespace().as_deref()
        };
        snapshot.pods.iter().find(is_same_pod).cloned()
    }
}

/// A container that did not start because the runtime did not find `sleep` in its image.
fn without_sleep(pod: &Pod) -> Option<String> {
    let mut statuses = pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
    let lacking = statuses.find(|status| {
        let ended = status.state.as_ref().and_then(|state| state.terminated.as_ref());
        let message = ended.and_then(|ended| ended.message.as_deref());
        message.is_some_and(|message| message.contains("sleep") && message.contains("executable file not found"))
    });
    lacking.map(|status| status.name.clone())
}

/// Builds the `spec` of an idle pod from a pod template's `spec`. Init containers become regular containers, so that
/// they keep running and can be inspected.
fn idle(template: &Value, agent_image: &str) -> Value {
    // Only these volumes can hold a token.
    let may_hold_token = |volume: &&Value| volume["projected"].is_object() || volume["secret"].is_object();
    let volumes: Vec<&Value> = list(template, "volumes").filter(may_hold_token).collect();
    let is_kept = |mount: &&Value| volumes.iter().any(|volume| volume["name"] == mount["name"]);
    let containers = list(template, "initContainers").chain(list(template, "containers")).map(|container| {
        let mut idle = idle_container(container, &template["securityContext"], agent_image);
        idle["volumeMounts"] = list(container, "volumeMounts").filter(is_kept).cloned().collect();
        idle
    });
    let mut spec = only(template, &COPIED);
    spec["containers"] = containers.collect();
    spec["volumes"] = json!(volumes);
    spec["restartPolicy"] = json!("Never");
    spec["terminationGracePeriodSeconds"] = json!(1);
    spec
}

/// Builds a container that only waits. If the original image determines the user or group, the container runs `sleep`
/// in that image. Otherwise it runs Gauntlet's agent image, since the original image may have no `sleep`.
fn idle_container(container: &Value, pod_security: &Value, agent_image: &str) -> Value {
    let is_set = |field: &str| !container["securityContext"][field].is_null() || !pod_security[field].is_null();
    let mut idle = only(container, &["name", "image", "imagePullPolicy", "securityContext"]);
    if container["image"] == agent_image || (is_set("runAsUser") && is_set("runAsGroup")) {
        idle["image"] = json!(agent_image);
        idle["imagePullPolicy"] = json!("IfNotPresent");
        // Do not pass `--seconds`: the inspecting agent would mistake a process with that option for its own process.
        idle["args"] = json!(["idle"]);
    } else {
        idle["command"] = json!(["sleep", LIVES_FOR.to_string()]);
    }
    idle["resources"] =
        json!({"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"cpu": "200m", "memory": "64Mi"}});
    idle
}

/// A copy of an object with only these fields.
fn only(object: &Value, fields: &[&str]) -> Value {
    let present = fields.iter().filter_map(|field| Some(((*field).to_owned(), object.get(*field)?.clone())));
    Value::Object(present.collect::<Map<String, Value>>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_missing_program_shows_that_an_image_has_no_sleep() {
        let missing = r#"unable to start container process: exec: "sleep": executable file not found in $PATH"#;
        for (message, expected) in [(missing, Some("save")), ("no space left on device", None)] {
            let state = json!({"terminated": {"exitCode": 128, "reason": "StartError", "message": message}});
            let status =
                json!({"name": "save", "image": "", "imageID": "", "ready": false, "restartCount": 0, "state": state});
            let pod: Pod = serde_json::from_value(json!({"status": {"containerStatuses": [status]}})).unwrap();
            assert_eq!(without_sleep(&pod).as_deref(), expected, "{message}");
        }
    }

    #[test]
    fn an_idle_pod_has_the_privileges_of_the_template_and_none_of_its_work() {
        let token = json!({"name": "token", "projected": {}});
        let mount = json!({"name": "token", "mountPath": "/t"});
        let template = json!({
            "serviceAccountName": "backup",
            "securityContext": {"runAsUser": 7},
            "initContainers": [{"name": "prepare", "image": "tools", "command": ["rm"], "restartPolicy": "Always"}],
            "containers": [{
                "name": "save", "image": "tools", "command": ["save"], "env": [{"name": "A"}],
                "securityContext": {"runAsGroup": 8},
                "volumeMounts": [{"name": "data", "mountPath": "/data"}, mount],
            }],
            "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}, token],
        });
        let mut spec = idle(&template, "agent");
        for container in spec["containers"].as_array_mut().unwrap() {
            container.as_object_mut().unwrap().remove("resources");
        }
        let expected = json!({
            "serviceAccountName": "backup",
            "securityContext": {"runAsUser": 7},
            "containers": [
                {"name": "prepare", "image": "tools", "command": ["sleep", "360"], "volumeMounts": []},
                {
                    "name": "save", "image": "agent", "imagePullPolicy": "IfNotPresent", "args": ["idle"],
                    "securityContext": {"runAsGroup": 8}, "volumeMounts": [mount],
                },
            ],
            "volumes": [token],
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 1,
        });
        assert_eq!(spec, expected);
    }
}
