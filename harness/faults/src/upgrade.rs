//! Applies a new release over the running one, as an administrator would. There is nothing to heal: the cluster is
//! deleted afterwards.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::replace::{NothingToHeal, RolloutBegun, SHOWS_WITHIN, generation};
use async_trait::async_trait;
use futures::future::{BoxFuture, try_join_all};
use gauntlet_cluster::Cluster;
use gauntlet_cluster::access::{Access, error_message};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::{Error, findings};
use gauntlet_recording::Proof;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, StatefulSet};
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::core::PartialObjectMeta;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

findings! {
    ReleaseApplied = "release-applied" => "the release was applied, and has changed no workload";
    RolloutFailed = "rollout-failed" => "the rollout started, and then failed";
}

/// A function that applies a release, and returns whether it succeeded.
pub type RollOut = Box<dyn Fn() -> BoxFuture<'static, Result<bool, Error>> + Send + Sync>;

/// A release that replaces the running one.
pub struct Upgrade {
    roll_out: RollOut,
    has_failed: bool,
    workloads: Vec<WorkloadRef>,
    /// The new or changed workloads, with their generations.
    changed: Vec<(WorkloadRef, i64)>,
}

impl Upgrade {
    pub fn new(roll_out: RollOut, workloads: Vec<WorkloadRef>) -> Self {
        Self { roll_out, has_failed: false, workloads, changed: vec![] }
    }

    /// Each workload's generation, if it has one. Read from the API, since the watch cache lags.
    async fn generations(&self, access: &Access) -> Result<Vec<Option<i64>>, Error> {
        try_join_all(self.workloads.iter().map(async |workload| {
            let WorkloadRef { kind, namespace, name, .. } = workload;
            let client = access.client.clone();
            let found = match kind.as_str() {
                "Deployment" => {
                    Api::<Deployment>::namespaced(client, namespace).get_metadata_opt(name).await.map(generation_from)
                }
                "StatefulSet" => {
                    Api::<StatefulSet>::namespaced(client, namespace).get_metadata_opt(name).await.map(generation_from)
                }
                "DaemonSet" => {
                    Api::<DaemonSet>::namespaced(client, namespace).get_metadata_opt(name).await.map(generation_from)
                }
                // Jobs and bare pods have no rollouts.
                _ => return Ok(None),
            };
            found.map_err(|error| {
                Error::harness(format!("cannot get {kind} {namespace}/{name}: {}", error_message(&error)))
            })
        }))
        .await
    }
}

fn generation_from<K>(found: Option<PartialObjectMeta<K>>) -> Option<i64> {
    found?.metadata.generation
}

#[async_trait]
impl Fault for Upgrade {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(WorkloadsUpgraded { workloads: self.workloads.iter().map(|workload| workload.name.clone()).collect() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let access = fault_context.cluster.access();
        let before = self.generations(access).await?;
        self.has_failed = !(self.roll_out)().await?;
        let now = self.generations(access).await?;
        let changed = self.workloads.iter().zip(before.into_iter().zip(now)).filter(|(_, (before, now))| before != now);
        self.changed = changed.filter_map(|(workload, (_, now))| Some((workload.clone(), now?))).collect();
        Ok(())
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        match self.changed[..] {
            _ if self.has_failed => return Proof::Shown(RolloutFailed.into()),
            [] => return Proof::Shown(ReleaseApplied.into()),
            _ => {}
        }
        let waiting = |snapshot: &Snapshot| {
            let is_begun = |(workload, wanted): &&(WorkloadRef, i64)| {
                generation(workload, snapshot).is_some_and(|(_, observed)| observed >= *wanted)
            };
            let behind = self.changed.iter().find(|changed| !is_begun(changed));
            behind.map_or(Ok(()), |(workload, _)| Err(format!("not yet for {}", workload.name)))
        };
        let shown = RolloutBegun { workloads: self.changed.len() }.into();
        fault_context.prove("controllers to begin the release", SHOWS_WITHIN, waiting, shown).await
    }

    async fn is_healed(&self, _: &FaultContext) -> Proof {
        Proof::Shown(NothingToHeal.into())
    }
}

/// These workloads were upgraded to another release. There is nothing to heal.
#[derive(Debug, Serialize, Deserialize)]
pub struct WorkloadsUpgraded {
    pub workloads: Vec<String>,
}

#[async_trait]
impl Disturbance for WorkloadsUpgraded {
    fn name() -> &'static str {
        "upgrade"
    }

    fn description(&self) -> String {
        format!("roll out the release of {}", self.workloads.join(", "))
    }

    async fn heal(&self, _: &dyn Cluster) -> Result<(), Error> {
        Ok(())
    }

    fn may_stop(&self, _: &str, _: &Pod) -> bool {
        true
    }
}
