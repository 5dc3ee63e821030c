//! `damage-files`: flips bits in the files of one member of a StatefulSet, while it runs or is kept down.
//!
//! It is correct for a server to refuse to start with damaged files, so healing restores the bits if the member does
//! not become ready. If the member does become ready, its files stay damaged, and it must not serve damaged data to
//! clients.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven};
use crate::kind::{Hits, Injection, Kind, Properties, Reach, Site, some, targets_in};
use crate::pods::{live_pod, own_pvcs};
use crate::target::{Target, Targets};
use crate::victims::{self, Victim, ready_workloads};
use async_trait::async_trait;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::poll::poll_until;
use gauntlet_cluster::progress::Logged;
use gauntlet_cluster::pvcs::{MOUNT, Pvc};
use gauntlet_cluster::ready::{is_ready, node_of, statuses, terminations};
use gauntlet_cluster::{Cluster, agent_pod, not_yet};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, findings};
use gauntlet_model::Capability;
use gauntlet_recording::Seed;
use gauntlet_recording::dataset::damage::BitFlip;
use gauntlet_recording::interval::Impact;
use gauntlet_recording::proof::NotRecorded;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

findings! {
    NoMinorityWithFiles = "no-minority-with-files" => "no StatefulSet with PVCs has three or more members";
    BitsFlipped { pod: String, files: Vec<String> } = "bits-flipped"
        => format!("{pod} has a flipped bit in {}: {}", plural(files.len(), "file"), files.join(", "));
    NoSuchFiles { pod: String, named: String } = "no-such-files"
        => format!("no file on the PVCs of {pod} has data and matches `{named}`");
    NothingToRepair { pod: String } = "nothing-to-repair" => format!("no file of {pod} was changed");
    #[derive(Deserialize)]
    pub DamageStays { pod: String } = "damage-stays" => format!("{pod} is ready, so its files stay as they are");
    BitsRestored { pod: String, files: usize } = "bits-restored"
        => format!(
            "{pod} did not become ready, so the remaining flipped bits were restored in {}", plural(*files, "file")
        );
}

/// The time that the member gets to start with its damaged files.
const READY_WITHIN: Duration = Duration::from_secs(45);

/// How long the member must stay ready. A container without a readiness probe is briefly ready even if it then exits.
const STAYS_READY_FOR: Duration = Duration::from_secs(5);

/// The exit codes of a container that was stopped or killed, as opposed to one that failed by itself.
const ENDED_FROM_OUTSIDE: [i32; 3] = [0, 137, 143];

/// Files on the PVCs of some members.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "DamagedFiles")]
pub struct DamageFiles {
    /// The members.
    pub of: Targets,
    /// A pattern for the end of the files' paths, such as `*.wal`. If more than 16 files match, the newest are damaged.
    pub named: String,
}

#[async_trait]
impl Kind for DamageFiles {
    targets_in!(of);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).needs(Capability::RestoreData)
    }

    fn problem(&self) -> Option<&'static str> {
        let is_name = |name: &str| !["", ".", ".."].contains(&name) && !name.contains('[') && !name.contains("**");
        if self.of.0.iter().any(|target| matches!(target, Target::All(_) | Target::Majority(_) | Target::Each(_))) {
            Some("files are damaged only on a minority of the members")
        } else if !self.named.split('/').all(is_name) {
            Some("`named` is the end of a path within the volume, with `*` or `?` for parts of a name")
        } else {
            None
        }
    }

    /// The StatefulSets with PVCs of which one member is a minority.
    async fn reach(&self, ctx: &LiveContext) -> Result<Reach, Error> {
        let mut workloads = ready_workloads(ctx);
        workloads.retain(|workload| {
            let members: usize =
                victims::members(ctx, workload).iter().map(|peer| victims::pods(ctx, peer).len()).sum();
            let has_pvcs = victims::pods(ctx, workload)
                .iter()
                .all(|victim| !pvcs_of(&victim.pod, ctx.cluster(), &ctx.run).is_empty());
            workload.kind == "StatefulSet" && members >= 3 && has_pvcs
        });
        Ok(some(workloads, NoMinorityWithFiles))
    }

    /// The victims must be a minority, since no store promises to survive damage to half of its members.
    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let ctx = site.ctx;
        let victims = &site.chosen.victims;
        let snapshot = ctx.view().snapshot();
        let mut faults = Vec::new();
        for Victim { workload, pod, .. } in victims {
            let peers = victims::members(ctx, workload);
            let members: usize =
                peers.iter().filter_map(|peer| peer.counts(&snapshot)).map(|(_, all)| all as usize).sum();
            let hit = victims.iter().filter(|victim| peers.contains(&victim.workload)).count();
            if 2 * hit >= members {
                let name = &workload.name;
                return Err(Error::input(format!(
                    "`damage-files` needs a minority, and {hit} of {members} of {name} is none"
                )));
            }
            let pvcs = pvcs_of(pod, ctx.cluster(), &ctx.run);
            faults.push(FlipBits::new(pod, pvcs, &self.named, ctx.seed.derive("damage")));
        }
        Ok(Injection::of(faults))
    }
}

/// Damages the files of a member. The journal does not record which bits were flipped, so another process cannot undo
/// the damage.
#[derive(Debug, Serialize, Deserialize)]
pub struct FlipBits {
    namespace: String,
    pod: String,
    pvcs: Vec<Pvc>,
    /// Selects the files to damage. The pattern must match the end of a file's path, as `*.wal` does.
    named: String,
    seed: Seed,
    /// The flipped bits, with one list for each PVC.
    #[serde(skip)]
    flips: Mutex<Vec<Vec<BitFlip>>>,
    /// Set once the fault is healed: the number of repaired files, or `None` if the files were left as they are.
    #[serde(skip)]
    healing: OnceLock<Option<usize>>,
}

/// The PVCs that a StatefulSet has created for the pod. A helper pod mounts them to access the pod's files.
pub fn pvcs_of(pod: &Pod, cluster: &dyn Cluster, run: &str) -> Vec<Pvc> {
    let pvc = |pvc| Pvc {
        namespace: pod.namespace().unwrap_or_default(),
        pvc,
        image: cluster.agent_image().to_owned(),
        run: run.to_owned(),
        security: security_context(pod),
        node: node_of(pod).cloned(),
    };
    own_pvcs(pod).into_iter().map(pvc).collect()
}

/// Builds the `securityContext` for a helper pod that opens this pod's files. The helper runs as the pod's user. If the
/// pod names no user, the helper runs as root, since the pod's image may run as any user. `fsGroup` is left out because
/// it would change the modes of the files.
fn security_context(pod: &Pod) -> Value {
    let spec = json!(pod.spec);
    let contexts = [&spec["containers"][0]["securityContext"], &spec["securityContext"]];
    let id_or_root = |field: &str| contexts.iter().find_map(|context| context[field].as_u64()).unwrap_or(0);
    let mut security = agent_pod::security();
    security["runAsNonRoot"] = json!(id_or_root("runAsUser") != 0);
    security["runAsUser"] = json!(id_or_root("runAsUser"));
    security["runAsGroup"] = json!(id_or_root("runAsGroup"));
    security["fsGroup"] = Value::Null;
    security["supplementalGroups"] = json!(Vec::from_iter(spec["securityContext"]["fsGroup"].as_u64()));
    security
}

/// Whether a container of the pod has exited with an error of its own.
fn has_exited_with_error(pod: &Pod) -> bool {
    let mut ends = statuses(pod).flat_map(|status| terminations(pod, &status.name));
    ends.any(|end| !ENDED_FROM_OUTSIDE.contains(&end.exit_code))
}

async fn run_on(pvc: &Pvc, cluster: &dyn Cluster, command: &[&str]) -> Result<Vec<BitFlip>, Error> {
    let output = pvc.run_dataset_command(cluster.access(), command).await?;
    serde_json::from_str(&output).with_context(|| format!("cannot parse the flipped bits of {}", pvc.pvc))
}

impl FlipBits {
    /// `pvcs` comes from [`pvcs_of`]. The pattern `named`, such as `*.wal`, selects the files to damage by the end of
    /// their paths.
    pub fn new(pod: &Pod, pvcs: Vec<Pvc>, named: &str, seed: Seed) -> Self {
        Self {
            namespace: pod.namespace().unwrap_or_default(),
            pod: pod.name_any(),
            pvcs,
            named: named.to_owned(),
            seed,
            flips: Mutex::default(),
            healing: OnceLock::new(),
        }
    }

    fn is_intact(&self) -> bool {
        self.flips.lock().iter().all(Vec::is_empty)
    }

    /// Whether the member becomes ready and stays ready.
    async fn accepts_files(&self, cluster: &dyn Cluster) -> bool {
        let last_unready = Mutex::new(Instant::now());
        let look = async || {
            let member = live_pod(cluster, &self.namespace, &self.pod).await?;
            let member = member.filter(|pod| pod.metadata.deletion_timestamp.is_none());
            let mut last_unready = last_unready.lock();
            match member {
                Some(pod) if is_ready(&pod) && last_unready.elapsed() >= STAYS_READY_FOR => return Ok(true),
                Some(pod) if is_ready(&pod) => {}
                Some(pod) if has_exited_with_error(&pod) => return Ok(false),
                _ => *last_unready = Instant::now(),
            }
            Err(not_yet!("it has not been ready for long"))
        };
        poll_until(&Logged, &format!("{} to be ready", self.pod), READY_WITHIN, look).await.unwrap_or(false)
    }

    /// Restores the flipped bits, and returns the number of repaired files.
    async fn repair(&self, cluster: &dyn Cluster) -> Result<usize, Error> {
        let node = live_pod(cluster, &self.namespace, &self.pod).await?.as_ref().and_then(node_of).cloned();
        let mut repaired = 0;
        let flips = self.flips.lock().clone();
        for (pvc, flips) in self.pvcs.iter().zip(&flips).filter(|(_, flips)| !flips.is_empty()) {
            let pvc = Pvc { node: node.clone(), ..pvc.clone() };
            repaired += run_on(&pvc, cluster, &["restore-bits", MOUNT, &json!(flips).to_string()]).await?.len();
        }
        Ok(repaired)
    }
}

#[async_trait]
impl Disturbance for FlipBits {
    fn description(&self) -> String {
        format!("flip a bit in each file {} of {}/{}", self.named, self.namespace, self.pod)
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let seed = self.seed.0.to_string();
        let command = ["flip-bits", "--seed", &seed, "--", MOUNT, &self.named];
        for pvc in &self.pvcs {
            let flips = run_on(pvc, ctx.cluster.as_ref(), &command).await?;
            self.flips.lock().push(flips);
        }
        Ok(())
    }

    /// The agent's report is the proof: it lists only the flipped bits that the agent has read back.
    async fn took_effect(&self, _: &FaultContext) -> Proven {
        let pod = self.pod.clone();
        let files: Vec<String> = self.flips.lock().iter().flatten().map(|flip| flip.file.clone()).collect();
        match files.is_empty() {
            true => Err(NoSuchFiles { pod, named: self.named.clone() }.into()),
            false => Ok(BitsFlipped { pod, files }.into()),
        }
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        let keeps_damage = self.is_intact() || self.accepts_files(cluster).await;
        let repaired = if keeps_damage { None } else { Some(self.repair(cluster).await?) };
        self.healing.get_or_init(|| repaired);
        Ok(())
    }

    async fn is_healed(&self, _: &FaultContext) -> Proven {
        let pod = self.pod.clone();
        match self.healing.get() {
            Some(Some(files)) => Ok(BitsRestored { pod, files: *files }.into()),
            Some(None) if self.is_intact() => Ok(NothingToRepair { pod }.into()),
            Some(None) => Ok(DamageStays { pod }.into()),
            None => Err(NotRecorded.into()),
        }
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::Impaired)
    }

    async fn heal_abandoned(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        let Some(pvc) = self.pvcs.first() else { return Ok(()) };
        pvc.remove_abandoned_pods(cluster.access()).await
    }

    fn may_end(&self, pod: &Pod) -> bool {
        pod.namespace().as_ref() == Some(&self.namespace) && pod.name_any() == self.pod
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_are_opened_as_the_user_that_the_pod_names_or_else_as_root() {
        for (of_pod, of_container, user, groups) in [
            (json!({}), json!({}), 0, json!([])),
            (json!({"runAsUser": 70, "fsGroup": 71}), json!({}), 70, json!([71])),
            (json!({"runAsUser": 70}), json!({"runAsUser": 99}), 99, json!([])),
        ] {
            let spec =
                json!({"securityContext": of_pod, "containers": [{"name": "a", "securityContext": of_container}]});
            let security = security_context(&serde_json::from_value(json!({"spec": spec})).unwrap());
            assert_eq!((&security["runAsUser"], &security["supplementalGroups"]), (&json!(user), &groups));
            assert!(security["fsGroup"].is_null() && security["runAsNonRoot"] == (user != 0));
        }
    }

    #[test]
    fn a_container_that_a_fault_has_killed_has_not_given_up() {
        for (code, expected) in [(137, false), (0, false), (1, true)] {
            let status = json!({"name": "a", "image": "", "imageID": "", "ready": false, "restartCount": 1,
                "lastState": {"terminated": {"exitCode": code}}});
            let pod = serde_json::from_value(json!({"status": {"containerStatuses": [status]}})).unwrap();
            assert_eq!(has_exited_with_error(&pod), expected, "{code}");
        }
    }
}
