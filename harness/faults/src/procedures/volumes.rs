//! Deletes a StatefulSet's volumes: it is scaled to zero and its PVCs are deleted with their data. Healing scales it
//! back up on new, empty volumes; the data is not restored.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use crate::paths::runs;
use crate::pods::own_pvcs;
use async_trait::async_trait;
use gauntlet_cluster::poll::{NotYet, poll_until};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, not_yet, volumes};
use gauntlet_findings::words::{is, plural};
use gauntlet_findings::{Error, Finding, findings};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde::{Deserialize, Serialize};
use std::sync::{Arc, OnceLock};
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
#[derive(Debug, Serialize, Deserialize)]
pub struct LoseVolumes {
    namespace: String,
    stateful_set: String,
    replicas: i32,
    /// Name and uid of each PVC that is lost.
    #[serde(skip)]
    lost: OnceLock<Vec<(String, String)>>,
}

impl LoseVolumes {
    pub fn new(namespace: impl Into<String>, stateful_set: impl Into<String>, replicas: i32) -> Self {
        Self { namespace: namespace.into(), stateful_set: stateful_set.into(), replicas, lost: OnceLock::new() }
    }

    fn pods(&self, snapshot: &Snapshot) -> Vec<Arc<Pod>> {
        let is_owned =
            |pod: &Pod| pod.owner_references().iter().any(|o| o.kind == "StatefulSet" && o.name == self.stateful_set);
        let is_member = |pod: &&Arc<Pod>| pod.namespace().as_deref() == Some(&self.namespace) && is_owned(pod);
        snapshot.pods.iter().filter(is_member).cloned().collect()
    }

    async fn await_no_pods(&self, ctx: &FaultContext) -> Result<(), Error> {
        let what = format!("all pods of {} to be gone", self.stateful_set);
        let gone = |snapshot: &Snapshot| match self.pods(snapshot).len() {
            0 => Ok(()),
            left => Err(not_yet!("{left} left")),
        };
        ctx.watch(&what, SHOWS_WITHIN, gone).await.map_err(|late| Error::harness(late.to_string()))
    }

    /// Waits until `is_expected` holds for every deleted PVC. Its arguments are the old uid, and the uid and phase of
    /// the PVC that has the same name now.
    async fn pvcs(
        &self,
        ctx: &FaultContext,
        what: &str,
        is_expected: fn(&str, Option<&(String, String)>) -> bool,
    ) -> Result<(), Finding> {
        let look = async || self.check_pvcs(ctx, is_expected).await;
        let waited = poll_until(ctx.progress.as_ref(), what, SHOWS_WITHIN, look).await;
        waited.map_err(Finding::from)
    }

    async fn check_pvcs(
        &self,
        ctx: &FaultContext,
        is_expected: fn(&str, Option<&(String, String)>) -> bool,
    ) -> Result<(), NotYet> {
        let mut pending = Vec::new();
        for (name, uid) in self.lost.get().into_iter().flatten() {
            match volumes::pvc(ctx.cluster.access(), &self.namespace, name).await {
                Ok(now) if is_expected(uid, now.as_ref()) => {}
                Ok(_) => pending.push(name.clone()),
                Err(error) => pending.push(error.message),
            }
        }
        if pending.is_empty() { Ok(()) } else { Err(not_yet!("not yet: {}", pending.join(", "))) }
    }
}

#[async_trait]
impl Disturbance for LoseVolumes {
    fn description(&self) -> String {
        format!("delete the volumes of {}/{}", self.namespace, self.stateful_set)
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        ctx.view.complete().await;
        let access = ctx.cluster.access();
        let mut lost = Vec::new();
        for name in self.pods(&ctx.view.snapshot()).iter().flat_map(|pod| own_pvcs(pod)) {
            if let Some((uid, _)) = volumes::pvc(access, &self.namespace, &name).await? {
                lost.push((name, uid));
            }
        }
        volumes::scale(access, &self.namespace, &self.stateful_set, 0).await?;
        self.await_no_pods(ctx).await?;
        for (name, _) in self.lost.get_or_init(|| lost) {
            volumes::delete_pvc(access, &self.namespace, name).await?;
        }
        Ok(())
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let pvcs = recorded(&self.lost)?.len();
        if pvcs == 0 {
            return Err(NoPvcs { stateful_set: self.stateful_set.clone() }.into());
        }
        let gone = |uid: &str, now: Option<&(String, String)>| now.is_none_or(|(other, _)| other != uid);
        self.pvcs(ctx, "the PVCs to be gone", gone).await?;
        Ok(PvcsGone { pvcs }.into())
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        volumes::scale(cluster.access(), &self.namespace, &self.stateful_set, self.replicas).await
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let what = format!("{} pods of {} to run", self.replicas, self.stateful_set);
        let run = |snapshot: &Snapshot| {
            let pods = self.pods(snapshot);
            let running = pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none() && runs(pod)).count();
            let enough = i32::try_from(running).is_ok_and(|running| running >= self.replicas);
            if enough { Ok(()) } else { Err(not_yet!("{running} run")) }
        };
        ctx.watch(&what, SHOWS_WITHIN, run).await?;
        let is_new_and_bound =
            |uid: &str, now: Option<&(String, String)>| now.is_some_and(|(new, phase)| new != uid && phase == "Bound");
        self.pvcs(ctx, "new PVCs to be bound", is_new_and_bound).await?;
        Ok(NewVolumes { pods: self.replicas }.into())
    }
}
