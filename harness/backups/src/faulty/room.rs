//! Runs a backup's Job with an in-memory volume of a chosen size in place of its claim. A size that is too small is the
//! full-volume fault.
//!
//! Two of Gauntlet's containers start before those of the template. The first measures the volume's capacity and
//! deletes what it wrote. The second runs until the others have exited and then lists the volume, which is deleted with
//! the pod.

use super::checks;
use crate::take::{self, Entry, Target};
use async_trait::async_trait;
use gauntlet_chaos::fault::FaultContext;
use gauntlet_chaos::small_volume::SmallVolumeMounted;
use gauntlet_chaos::{Disturbance, Fault};
use gauntlet_cluster::agent_pod;
use gauntlet_cluster::claims::MOUNT;
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{jobs, limit_range};
use gauntlet_core::error::WithContext;
use gauntlet_core::finding::Quoted;
use gauntlet_core::words::count;
use gauntlet_core::{Error, Finding, Proof, findings};
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

findings! {
    VolumeFull { fits: u64, needed: u64, message: String } = "volume-full" => format!(
            "writes to the volume fail after {} bytes ({message}); the backup took {}",
            count(*fits),
            count(*needed)
        );
    SmallVolumesGone = "small-volumes-gone" => "the pods with the small volumes are gone";
    VolumeNotFull { fits: u64, needed: u64 } = "volume-not-full"
        => format!("the volume took {} bytes, the backup {}", count(*fits), count(*needed));
}

const MEASURE: &str = "gauntlet-measure";
const WATCH: &str = "gauntlet-watch";

const SHOWS_WITHIN: Duration = Duration::from_secs(90);

/// The size of the volume, and how much of it is measured.
#[derive(Debug, Clone, Copy)]
pub struct VolumeSize {
    /// Bytes that the volume has.
    pub bytes: u64,
    /// Bytes that the measurement tries to write.
    pub tried: u64,
}

/// The name of the claim's volume, which no container mounts.
const PLACE: &str = "place";

/// The backup's Job with the in-memory volume in place of the claim.
///
/// # Errors
/// The template mounts no such claim.
pub async fn job(ctx: &ScenarioContext, target: Target<'_>, name: &str, room: VolumeSize) -> Result<Value, Error> {
    let job = checks::at_most_one_retry(take::job(ctx, target, name).await?);
    let mut job = with_room(job, &target.backup.claim, ctx.cluster().agent_image(), room).ok_or_else(|| {
        Error::harness(format!("the pods of {} mount no claim {}", target.workload.name.value, target.backup.claim))
    })?;
    // Gauntlet's two containers come first.
    for index in 0..2 {
        let container = &mut job["spec"]["template"]["spec"]["initContainers"][index];
        *container = limit_range::fit_container(ctx.access(), target.namespace(), container.take()).await?;
    }
    Ok(job)
}

fn with_room(mut job: Value, claim: &str, image: &str, room: VolumeSize) -> Option<Value> {
    let spec = job.pointer_mut("/spec/template/spec")?;
    let volumes = spec["volumes"].as_array_mut()?;
    let volume = volumes.iter_mut().find(|v| v["persistentVolumeClaim"]["claimName"] == claim)?;
    let name = volume["name"].clone();
    *volume = json!({"name": name, "emptyDir": {"medium": "Memory", "sizeLimit": room.bytes.to_string()}});
    // No container mounts the claim, but it pins the pod to the claim's node. On another node, this pod would pull
    // backup pods with pod affinity away from the claim.
    volumes.push(json!({"name": PLACE, "persistentVolumeClaim": {"claimName": claim}}));
    let container = |called: &str, words: Value| {
        let mut container = agent_pod::container(called, image);
        container["args"] = words;
        container["resources"] =
            json!({"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"cpu": "200m", "memory": "256Mi"}});
        container["volumeMounts"] = json!([{"name": name, "mountPath": MOUNT}]);
        container
    };
    let measure = container(MEASURE, json!(["dataset", "measure", MOUNT, "--at-most", room.tried.to_string()]));
    let mut watch = container(WATCH, json!(["dataset", "watch", MOUNT]));
    watch["restartPolicy"] = json!("Always");
    let own = spec["initContainers"].as_array().cloned().unwrap_or_default();
    spec["initContainers"] = [measure, watch].into_iter().chain(own).collect();
    Some(job)
}

/// The files on the volume of each of the Job's terminated pods.
///
/// # Errors
/// A pod did not report its files.
pub async fn left(ctx: &ScenarioContext, namespace: &str, job: &str) -> Result<Vec<Vec<Entry>>, String> {
    let pods = pods_of(&ctx.view().snapshot(), namespace, job);
    let mut all = Vec::new();
    for pod in pods {
        let pod = pod.name_any();
        let line = last_line(ctx.access(), ContainerRef { namespace, pod: &pod, container: WATCH }).await?;
        all.push(serde_json::from_str(&line).map_err(|error| format!("{pod} did not list its volume: {error}"))?);
    }
    if all.is_empty() { Err("none of its pods exists any more".to_owned()) } else { Ok(all) }
}

async fn last_line(access: &gauntlet_cluster::Access, place: ContainerRef<'_>) -> Result<String, String> {
    let log = exec::logs(access, place, false, Some(1)).await?;
    let line = log.lines().last().unwrap_or_default();
    // Skip the timestamp.
    Ok(line.split_once(' ').map_or("", |(_, text)| text).to_owned())
}

fn pods_of(snapshot: &Snapshot, namespace: &str, job: &str) -> Vec<Arc<Pod>> {
    let is_owner = |pod: &Pod| pod.owner_references().iter().any(|owner| owner.kind == "Job" && owner.name == job);
    let here = |pod: &&Arc<Pod>| pod.namespace().as_deref() == Some(namespace) && is_owner(pod);
    snapshot.pods.iter().filter(here).cloned().collect()
}

/// Fault: a Job whose pods have a volume too small for what they write.
pub struct SmallVolume {
    pub namespace: String,
    pub name: String,
    pub job: Value,
    /// Bytes that the same Job wrote to a large enough volume.
    pub need: u64,
}

#[derive(Debug, Deserialize)]
struct Measured {
    fits: u64,
    refusal: Option<String>,
}

#[async_trait]
impl Fault for SmallVolume {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(SmallVolumeMounted { namespace: self.namespace.clone(), job: self.name.clone() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        jobs::create(fault_context.cluster.access(), &self.namespace, self.job.clone()).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let what = format!("{} to have measured its volume", self.name);
        let measured = |snapshot: &Snapshot| {
            let pods = pods_of(snapshot, &self.namespace, &self.name);
            let pod = pods.into_iter().find(|pod| has_measured(pod));
            pod.map(|pod| pod.name_any()).ok_or_else(|| "no pod has".to_owned())
        };
        let progress = fault_context.progress.as_ref();
        let pod = match fault_context.view.wait_for(&what, SHOWS_WITHIN, progress, measured).await {
            Ok(pod) => pod,
            Err(late) => return Proof::Missing(late.into()),
        };
        let place = ContainerRef { namespace: &self.namespace, pod: &pod, container: MEASURE };
        match last_line(fault_context.cluster.access(), place).await {
            Ok(line) => self.is_too_small(&line).map_or_else(Proof::Missing, Proof::Shown),
            Err(text) => Proof::Missing(Quoted { text }.into()),
        }
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        let what = format!("the pods of {} to be gone", self.name);
        let gone = |snapshot: &Snapshot| match pods_of(snapshot, &self.namespace, &self.name).len() {
            0 => Ok(()),
            count => Err(format!("{count} left")),
        };
        match fault_context.view.wait_for(&what, SHOWS_WITHIN, fault_context.progress.as_ref(), gone).await {
            Ok(()) => Proof::Shown(SmallVolumesGone.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }
}

impl SmallVolume {
    fn is_too_small(&self, line: &str) -> Result<Finding, Finding> {
        let Measured { fits, refusal } =
            serde_json::from_str::<Measured>(line).with_context(|| "the volume was not measured")?;
        match refusal {
            Some(message) if fits < self.need => Ok(VolumeFull { fits, needed: self.need, message }.into()),
            _ => Err(VolumeNotFull { fits, needed: self.need }.into()),
        }
    }
}

fn has_measured(pod: &Pod) -> bool {
    let statuses = pod.status.iter().flat_map(|status| status.init_container_statuses.iter().flatten());
    let mut measuring = statuses.filter(|status| status.name == MEASURE);
    measuring.any(|status| {
        let state = status.state.as_ref().and_then(|state| state.terminated.as_ref());
        state.is_some_and(|ended| ended.exit_code == 0)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_claim_is_replaced_by_the_memory_volume() {
        let job = json!({"spec": {"template": {"spec": {
            "initContainers": [{"name": "own"}],
            "volumes": [{"name": "a", "secret": {}}, {"name": "b", "persistentVolumeClaim": {"claimName": "c"}}],
        }}}});
        let room = VolumeSize { bytes: 4096, tried: 8192 };
        assert!(with_room(job.clone(), "other", "i", room).is_none());
        let job = with_room(job, "c", "i", room).unwrap();
        let spec = &job["spec"]["template"]["spec"];
        assert_eq!(spec["volumes"][0], json!({"name": "a", "secret": {}}));
        assert_eq!(spec["volumes"][1], json!({"name": "b", "emptyDir": {"medium": "Memory", "sizeLimit": "4096"}}));
        assert_eq!(spec["volumes"][2]["persistentVolumeClaim"]["claimName"], "c", "it is where the claim is");
        let names: Vec<&Value> =
            spec["initContainers"].as_array().unwrap().iter().map(|container| &container["name"]).collect();
        assert_eq!(names, [MEASURE, WATCH, "own"]);
    }

    #[test]
    fn a_volume_is_too_small_only_if_a_write_fails_below_the_needed_size() {
        let fault = SmallVolume { namespace: "n".into(), name: "j".into(), job: Value::Null, need: 10 };
        for (line, shown) in [
            (r#"{"fits": 9, "refusal": "No space left on device"}"#, true),
            (r#"{"fits": 10, "refusal": "No space left on device"}"#, false),
            (r#"{"fits": 10, "refusal": null}"#, false),
            ("", false),
        ] {
            assert_eq!(fault.is_too_small(line).is_ok(), shown, "{line}");
        }
    }
}
