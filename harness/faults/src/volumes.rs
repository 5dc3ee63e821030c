//! Deletes a StatefulSet's volumes: it is scaled to zero and its PVCs are deleted with their data. Healing scales it
//! back up on new, empty volumes; the data is not restored.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::paths::runs;
use async_trait::async_trait;
use gauntlet_cluster::poll::poll_until;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, volumes};
use gauntlet_findings::words::{is, plural};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_recording::Proof;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

findings! {
    PvcsGone { pvcs: usize } = "pvcs-gone"
        => format!("no pod runs and {} {} gone", plural(*pvcs, "PVC"), is(*pvcs as u64));
    pub NewVolumes { pods: i32 } = "new-volumes"
        => format!("new volumes are bound for {}", plural(pods.unsigned_abs() as usize, "pod"));
    NoPvcs { stateful_set: String } = "no-pvcs" => format!("the pods of {stateful_set} had no PVCs to lose");
}

/// How long pods may take to terminate or to start again, and PVCs to be deleted or bound.
pub(crate) const SHOWS_WITHIN: Duration = Duration::from_secs(180);

/// Deletes the PVCs of a StatefulSet with everything on them.
pub struct LoseVolumes {
    namespace: String,
    stateful_set: String,
    replicas: i32,
    /// Name and uid of each PVC that is lost.
    lost: Vec<(String, String)>,
}

impl LoseVolumes {
    pub fn new(namespace: impl Into<String>, stateful_set: impl Into<String>, replicas: i32) -> Self {
        Self { namespace: namespace.into(), stateful_set: stateful_set.into(), replicas, lost: vec![] }
    }

    fn pods(&self, snapshot: &Snapshot) -> Vec<Arc<Pod>> {
        let is_owned =
            |pod: &Pod| pod.owner_references().iter().any(|o| o.kind == "StatefulSet" && o.name == self.stateful_set);
        let is_member = |pod: &&Arc<Pod>| pod.namespace().as_deref() == Some(&self.namespace) && is_owned(pod);
        snapshot.pods.iter().filter(is_member).cloned().collect()
    }

    async fn await_no_pods(&self, fault_context: &FaultContext) -> Result<(), Error> {
        let what = format!("all pods of {} to be gone", self.stateful_set);
        let gone = |snapshot: &Snapshot| match self.pods(snapshot).len() {
            0 => Ok(()),
            left => Err(format!("{left} left")),
        };
        fault_context.view.until(&what, SHOWS_WITHIN, fault_context.progress.as_ref(), gone).await
    }

    /// Waits until `is_expected` holds for every deleted PVC. Its arguments are the old uid, and the uid and phase of
    /// the PVC that has the same name now.
    async fn pvcs(
        &self,
        fault_context: &FaultContext,
        what: &str,
        is_expected: fn(&str, Option<&(String, String)>) -> bool,
    ) -> Result<(), Finding> {
        let look = async || self.check_pvcs(fault_context, is_expected).await;
        let waited = poll_until(fault_context.progress.as_ref(), what, SHOWS_WITHIN, look).await;
        waited.map_err(Finding::from)
    }

    async fn check_pvcs(
        &self,
        fault_context: &FaultContext,
        is_expected: fn(&str, Option<&(String, String)>) -> bool,
    ) -> Result<(), String> {
        let mut pending = Vec::new();
        for (name, uid) in &self.lost {
            match volumes::pvc(fault_context.cluster.access(), &self.namespace, name).await {
                Ok(now) if is_expected(uid, now.as_ref()) => {}
                Ok(_) => pending.push(name.clone()),
                Err(error) => pending.push(error.message),
            }
        }
        if pending.is_empty() { Ok(()) } else { Err(format!("not yet: {}", pending.join(", "))) }
    }
}

/// Returns the PVCs that the StatefulSet created for this pod from its `volumeClaimTemplates`. The pod's other PVCs are
/// left out, because nothing would recreate them, and they may hold backups.
pub(crate) fn own_pvcs(pod: &Pod) -> Vec<String> {
    let suffix = format!("-{}", pod.name_any());
    volumes::pvcs_of(pod).into_iter().filter(|pvc| pvc.ends_with(&suffix)).collect()
}

#[async_trait]
impl Fault for LoseVolumes {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(VolumesDeleted {
            namespace: self.namespace.clone(),
            stateful_set: self.stateful_set.clone(),
            replicas: self.replicas,
        })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        fault_context.view.complete().await;
        let access = fault_context.cluster.access();
        for name in self.pods(&fault_context.view.snapshot()).iter().flat_map(|pod| own_pvcs(pod)) {
            if let Some((uid, _)) = volumes::pvc(access, &self.namespace, &name).await? {
                self.lost.push((name, uid));
            }
        }
        volumes::scale(access, &self.namespace, &self.stateful_set, 0).await?;
        self.await_no_pods(fault_context).await?;
        for (name, _) in &self.lost {
            volumes::delete_pvc(access, &self.namespace, name).await?;
        }
        Ok(())
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        if self.lost.is_empty() {
            return Proof::Missing(NoPvcs { stateful_set: self.stateful_set.clone() }.into());
        }
        let gone = |uid: &str, now: Option<&(String, String)>| now.is_none_or(|(other, _)| other != uid);
        match self.pvcs(fault_context, "the PVCs to be gone", gone).await {
            Ok(()) => Proof::Shown(PvcsGone { pvcs: self.lost.len() }.into()),
            Err(why) => Proof::Missing(why),
        }
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        let what = format!("{} pods of {} to run", self.replicas, self.stateful_set);
        let run = |snapshot: &Snapshot| {
            let pods = self.pods(snapshot);
            let running = pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none() && runs(pod)).count();
            let enough = i32::try_from(running).is_ok_and(|running| running >= self.replicas);
            if enough { Ok(()) } else { Err(format!("{running} run")) }
        };
        let progress = fault_context.progress.as_ref();
        if let Err(late) = fault_context.view.wait_for(&what, SHOWS_WITHIN, progress, run).await {
            return Proof::Missing(late.into());
        }
        let is_new_and_bound =
            |uid: &str, now: Option<&(String, String)>| now.is_some_and(|(new, phase)| new != uid && phase == "Bound");
        match self.pvcs(fault_context, "new PVCs to be bound", is_new_and_bound).await {
            Ok(()) => Proof::Shown(NewVolumes { pods: self.replicas }.into()),
            Err(why) => Proof::Missing(why),
        }
    }
}

/// The StatefulSet's pods are stopped and their volumes deleted.
#[derive(Debug, Serialize, Deserialize)]
pub struct VolumesDeleted {
    pub namespace: String,
    pub stateful_set: String,
    pub replicas: i32,
}

#[async_trait]
impl Disturbance for VolumesDeleted {
    fn name() -> &'static str {
        "lose-volumes"
    }

    fn description(&self) -> String {
        format!("delete the volumes of {}/{}", self.namespace, self.stateful_set)
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        volumes::scale(cluster.access(), &self.namespace, &self.stateful_set, self.replicas).await
    }
}
