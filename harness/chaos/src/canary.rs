//! Releases a new version of an Argo Rollout, by an annotation of its pod template. There is nothing to heal: the new
//! version is the same program.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::replace::{NothingToHeal, RolloutBegun, SHOWS_WITHIN};
use crate::upgrade::WorkloadsUpgraded;
use async_trait::async_trait;
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::poll::poll_until;
use gauntlet_core::error::WithContext;
use gauntlet_core::{Error, Proof};
use kube::api::{Api, DynamicObject, Patch, PatchParams};
use serde_json::{Value, json};
use std::sync::Arc;

/// A new version of a Rollout.
pub struct CanaryRelease {
    api: Api<DynamicObject>,
    name: String,
    /// `status.currentPodHash` before the release.
    old_hash: Value,
}

impl CanaryRelease {
    /// `rollout` is the object as `api` has it now.
    pub fn new(api: Api<DynamicObject>, rollout: &Value) -> Self {
        let name = rollout["metadata"]["name"].as_str().unwrap_or_default().to_owned();
        Self { api, name, old_hash: rollout["status"]["currentPodHash"].clone() }
    }
}

#[async_trait]
impl Fault for CanaryRelease {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(WorkloadsUpgraded { workloads: vec![self.name.clone()] })
    }

    async fn act(&mut self, _: &FaultContext) -> Result<(), Error> {
        // The old hash makes each release differ from the one before.
        let template = json!({"metadata": {"annotations": {"gauntlet.test/replaces": self.old_hash}}});
        let change = Patch::Merge(json!({"spec": {"template": template}}));
        let changed = self.api.patch(&self.name, &PatchParams::default(), &change).await;
        changed.map(drop).with_context(|| format!("cannot release a new version of the Rollout {}", self.name))
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let has_begun = async || match self.api.get(&self.name).await {
            Ok(rollout) if rollout.data["status"]["currentPodHash"] != self.old_hash => Ok(()),
            Ok(_) => Err(format!("{} has its old pod template hash", self.name)),
            Err(error) => Err(error_message(&error)),
        };
        let progress = fault_context.progress.as_ref();
        match poll_until(progress, "the controller to begin the release", SHOWS_WITHIN, has_begun).await {
            Ok(()) => Proof::Shown(RolloutBegun { workloads: 1 }.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }

    async fn is_healed(&self, _: &FaultContext) -> Proof {
        Proof::Shown(NothingToHeal.into())
    }
}
