//! Kills one member of a StatefulSet and deletes its claims, so that it returns with empty volumes.
//!
//! The claims are deleted first. Kubernetes keeps them while the pod exists, and gives them to no new pod.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::replace::{KillPods, NothingToHeal, PodId};
use crate::volumes::{NewVolumes, SHOWS_WITHIN, own_claims};
use async_trait::async_trait;
use gauntlet_cluster::poll::poll_until;
use gauntlet_cluster::progress::Logged;
use gauntlet_cluster::{Cluster, volumes};
use gauntlet_core::error::WithContext;
use gauntlet_core::interval::Impact;
use gauntlet_core::{Capability, Error, Proof, findings};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::ListParams;
use kube::{Api, ResourceExt};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

findings! {
    MemberClaimsGone { pod: String, claims: Vec<String> } = "member-claims-gone"
        => format!("{pod} is gone with {}", claims.join(", "));
    NoOwnClaims { pod: String } = "no-own-claims" => format!("{pod} had no claim from a StatefulSet to lose");
}

/// One member loses the volumes from its StatefulSet's `volumeClaimTemplates`.
pub struct LoseMemberVolume {
    pod: PodId,
    lost: Vec<PersistentVolumeClaim>,
}

impl LoseMemberVolume {
    pub const NEEDS: Capability = Capability::RestoreData;

    pub fn new(pod: PodId) -> Self {
        Self { pod, lost: vec![] }
    }

    /// Checks that the lost claims are gone, and if `is_bound` that new ones are bound.
    async fn look(&self, fault_context: &FaultContext, is_bound: bool) -> Result<(), String> {
        let cluster = fault_context.cluster.as_ref();
        let PodId { namespace, name, .. } = &self.pod;
        let successor = fault_context.view.snapshot().pod(namespace, name).map(|pod| PodId::from_pod(pod));
        if successor.as_ref() == Some(&self.pod) {
            return Err(format!("{name} is still there"));
        }
        for lost in &self.lost {
            let claim = lost.name_any();
            let now = volumes::claim(cluster.access(), namespace, &claim).await.map_err(|error| error.message)?;
            if let Some(successor) = successor.as_ref().filter(|_| now.is_none()) {
                // It was created while the old claim existed. The StatefulSet creates the claim with its next pod.
                successor.delete(cluster, None).await.map_err(|error| error.message)?;
            }
            if now.as_ref().is_some_and(|(uid, _)| lost.metadata.uid.as_ref() == Some(uid)) {
                return Err(format!("{claim} is still there"));
            }
            if is_bound && now.is_none_or(|(_, phase)| phase != "Bound") {
                return Err(format!("{claim} is not bound"));
            }
        }
        Ok(())
    }
}

/// The claims that a StatefulSet has created for the pod; none if the pod is gone.
async fn claims(cluster: &dyn Cluster, id: &PodId) -> Result<Vec<PersistentVolumeClaim>, Error> {
    let doing = || format!("cannot get the claims of {}", id.name);
    let client = &cluster.access().client;
    let pod = id.namesake(cluster).await?;
    let names = pod.filter(|pod| PodId::from_pod(pod) == *id).as_ref().map(own_claims).unwrap_or_default();
    let api: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), &id.namespace);
    let mut claims = Vec::new();
    for name in names {
        claims.extend(api.get_opt(&name).await.with_context(doing)?);
    }
    Ok(claims)
}

#[async_trait]
impl Fault for LoseMemberVolume {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(MemberVolumeLost { pod: self.pod.clone() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let cluster = fault_context.cluster.as_ref();
        self.lost = claims(cluster, &self.pod).await?;
        if self.lost.is_empty() {
            return Ok(());
        }
        for claim in &self.lost {
            volumes::delete_claim(cluster.access(), &self.pod.namespace, &claim.name_any()).await?;
        }
        KillPods::new(vec![self.pod.clone()]).act(fault_context).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let pod = self.pod.name.clone();
        if self.lost.is_empty() {
            return Proof::Missing(NoOwnClaims { pod }.into());
        }
        let claims = self.lost.iter().map(ResourceExt::name_any).collect();
        let look = || self.look(fault_context, false);
        match poll_until(fault_context.progress.as_ref(), "the claims to be gone", SHOWS_WITHIN, look).await {
            Ok(()) => Proof::Shown(MemberClaimsGone { pod, claims }.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        if self.lost.is_empty() {
            return Proof::Shown(NothingToHeal.into());
        }
        let look = || self.look(fault_context, true);
        match poll_until(fault_context.progress.as_ref(), "new claims to be bound", SHOWS_WITHIN, look).await {
            Ok(()) => Proof::Shown(NewVolumes { pods: 1 }.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }
}

/// The pod was killed, and its own claims were deleted. There is nothing to heal.
#[derive(Debug, Serialize, Deserialize)]
pub struct MemberVolumeLost {
    pub pod: PodId,
}

impl MemberVolumeLost {
    /// Deletes the pod while it keeps a deleted claim, and then a successor that came too early for a new one.
    /// Fails while a deleted claim exists.
    async fn complete(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        let PodId { namespace, name, .. } = &self.pod;
        let api: Api<PersistentVolumeClaim> = Api::namespaced(cluster.access().client.clone(), namespace);
        let all = api.list(&ListParams::default()).await.with_context(|| format!("cannot get the claims of {name}"))?;
        let mut deleted = all.iter().filter(|it| it.metadata.deletion_timestamp.is_some()).map(ResourceExt::name_any);
        if let Some(claim) = deleted.find(|claim| claim.ends_with(&format!("-{name}"))) {
            self.pod.delete(cluster, Some(0)).await?;
            return Err(Error::harness(format!("{claim} is still there")));
        }
        let Some(pod) = self.pod.namesake(cluster).await? else { return Ok(()) };
        let successor = PodId::from_pod(&pod);
        if claims(cluster, &successor).await?.len() < own_claims(&pod).len() {
            successor.delete(cluster, None).await?;
        }
        Ok(())
    }
}

#[async_trait]
impl Disturbance for MemberVolumeLost {
    fn name() -> &'static str {
        "lose-member-volume"
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::Killed)
    }

    fn description(&self) -> String {
        format!("kill {}/{} and delete its volumes", self.pod.namespace, self.pod.name)
    }

    async fn heal(&self, _: &dyn Cluster) -> Result<(), Error> {
        Ok(())
    }

    /// The deletion of a claim cannot be taken back. It is completed, or the pod would lose its data at a later time.
    async fn heal_abandoned(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        let what = format!("the deleted claims of {} to be gone", self.pod.name);
        let completed = poll_until(&Logged, &what, SHOWS_WITHIN, || self.complete(cluster)).await;
        completed.map_err(|late| Error::harness(late.to_string()))
    }

    fn may_lose_logs(&self, pod: &Pod) -> bool {
        self.may_end(pod)
    }

    fn may_end(&self, pod: &Pod) -> bool {
        PodId::from_pod(pod) == self.pod
    }
}
