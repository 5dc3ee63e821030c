//! Fetches and renames the files that were written to persistent volumes while a Job ran.

use super::pod::{self, AGENT, OwnPod, WITHIN};
use crate::backups::archive;
use gauntlet_cluster::images::PROGRAM;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::{agent_pod, exec};
use gauntlet_findings::Error;
use gauntlet_manifests::list;
use gauntlet_stores::driver::restore::Files;
use gauntlet_stores::driver::{self, Members};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The types of volumes that are read-only or are deleted with the pod.
const TRANSIENT: [&str; 7] = ["emptyDir", "ephemeral", "configMap", "secret", "projected", "downwardAPI", "image"];

/// Fetches the files that were written to the volumes of a Job's pod after the time `since`, in seconds since 1970.
/// Each path begins with the name of the volume.
pub async fn of_job(ctx: &LiveContext, pod: &Pod, stores: &[Members<'_>], since: i64) -> Result<Files, Error> {
    let spec = json!(pod.spec);
    let volumes = writable(&spec, |_| true);
    let mut files = fetch(ctx, pod, &volumes, since).await?;
    // If the Job mounts a store's own volume, leave out the files that the running server writes.
    for members in stores {
        let live = driver::for_store(members.store).restores().live_files();
        for volume in volumes.iter().filter(|volume| members.mounts(volume)) {
            let is_on_volume = |path: &str| path.split('/').next() == volume["name"].as_str();
            files.retain(|path, _| !(is_on_volume(path) && live.iter().any(|end| path.ends_with(end))));
        }
    }
    Ok(files)
}

/// Fetches the new files on the PVCs that a store's sidecars can write to, but its server cannot. A Job may ask such a
/// sidecar to take the backup.
pub async fn of_sidecars(members: &Members<'_>, since: i64) -> Result<Files, Error> {
    let mut files = Files::new();
    for pod in members.pods() {
        let spec = json!(pod.spec);
        let name = pod.name_any();
        let server_volumes = writable(&spec, |container| container["name"] == members.container(&name));
        let mut volumes = writable(&spec, |_| true);
        volumes.retain(|volume| !server_volumes.contains(volume) && volume["persistentVolumeClaim"].is_object());
        let found = fetch(members.ctx, &pod, &volumes, since).await?;
        files.extend(found.into_iter().map(|(path, bytes)| (format!("{name}/{path}"), bytes)));
    }
    Ok(files)
}

/// Whether a pod with this `spec` can write to a volume that outlasts it.
pub fn can_keep_files(spec: &Value) -> bool {
    !writable(spec, |_| true).is_empty()
}

/// Renames files and directories on the volumes of a Job's pod. The paths are as [`of_job`] returns them.
pub async fn rename(ctx: &LiveContext, writer: &Pod, names: &BTreeMap<String, String>) -> Result<(), Error> {
    let namespace = writer.namespace().unwrap_or_default();
    let pod = OwnPod::new(ctx, &namespace);
    let spec = json!(writer.spec);
    let work = async {
        for (old, new) in names {
            let [old, new] = [old, new].map(|path| format!("/volumes/{path}"));
            let command = [PROGRAM, "agent", "dataset", "rename", &old, &new];
            exec::printed(exec::exec(ctx.access(), pod.place(AGENT), &command, WITHIN).await)
                .map_err(|why| Error::harness(why.to_string()))?;
        }
        Ok(())
    };
    pod.during(helper_pod_spec(ctx, &spec, &writable(&spec, |_| true)), work).await?
}

/// Returns the persistent volumes that are mounted writable in a container for which `includes_container` is true.
fn writable(spec: &Value, includes_container: impl Fn(&Value) -> bool) -> Vec<Value> {
    let containers =
        list(spec, "initContainers").chain(list(spec, "containers")).filter(|container| includes_container(container));
    let mounts: Vec<&Value> = containers.flat_map(|container| list(container, "volumeMounts")).collect();
    let persistent = list(spec, "volumes").filter(|volume| TRANSIENT.iter().all(|kind| volume[*kind].is_null()));
    let is_written =
        |volume: &&Value| mounts.iter().any(|mount| mount["name"] == volume["name"] && mount["readOnly"] != true);
    persistent.filter(is_written).cloned().collect()
}

async fn fetch(ctx: &LiveContext, writer: &Pod, volumes: &[Value], since: i64) -> Result<Files, Error> {
    if volumes.is_empty() {
        return Ok(Files::new());
    }
    let namespace = writer.namespace().unwrap_or_default();
    let pod = OwnPod::new(ctx, &namespace);
    let since = since.to_string();
    let command = [PROGRAM, "agent", "dataset", "pack", "/volumes", "--since", &since];
    let packed = exec::exec_read_only(ctx.access(), pod.place(AGENT), &command, WITHIN);
    let mut reader = helper_pod_spec(ctx, &json!(writer.spec), volumes);
    for mount in reader["containers"][0]["volumeMounts"].as_array_mut().into_iter().flatten() {
        mount["readOnly"] = json!(true);
    }
    let output = pod.during(reader, packed).await??;
    if output.success() { archive::from_line(&output.stdout) } else { Err(Error::harness(output.stderr.trim())) }
}

/// Builds the spec of a helper pod that mounts the `volumes`. The helper has the same node, user and groups as the pod
/// with this `spec`, because mounting a volume with a different `fsGroup` would change who may write to it.
fn helper_pod_spec(ctx: &LiveContext, spec: &Value, volumes: &[Value]) -> Value {
    let names = volumes.iter().filter_map(|volume| volume["name"].as_str());
    let mounts = names.map(|name| json!({"name": name, "mountPath": format!("/volumes/{name}")}));
    let mut agent = pod::idle_agent(ctx, &mounts.collect());
    let stated = |key: &str| {
        let mut values = list(spec, "containers").chain([spec]).map(|owner| &owner["securityContext"][key]);
        values.find(|value| !value.is_null()).cloned()
    };
    // If the manifest sets no user, the image chooses one. Only root can then be sure to read that user's files.
    let default_user = if stated("runAsNonRoot") == Some(json!(true)) { Value::Null } else { json!(0) };
    let user = stated("runAsUser").unwrap_or(default_user);
    let security = &mut agent["securityContext"];
    if user == 0 {
        security["capabilities"]["add"] = json!(["DAC_OVERRIDE"]);
    }
    security["runAsNonRoot"] = json!(user != 0);
    security["runAsUser"] = user;
    json!({
        "affinity": agent_pod::on_node(spec["nodeName"].as_str().unwrap_or_default()),
        "tolerations": spec["tolerations"],
        "securityContext": spec["securityContext"],
        "containers": [agent],
        "volumes": volumes,
    })
}
