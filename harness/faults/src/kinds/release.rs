//! `reapply`, `helm-rollback` and `upgrade`: apply a release over the running one, as an administrator would. There is
//! nothing to heal.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use crate::kind::{Hits, Injection, Kind, PreparedRelease, Properties, Site, WhichRelease, Work};
use crate::kinds::restart::prove_begun;
use async_trait::async_trait;
use futures::future::try_join_all;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::access::{Access, error_message};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_findings::{Error, findings};
use gauntlet_model::Situation;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, StatefulSet};
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::core::PartialObjectMeta;
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;

findings! {
    ReleaseApplied = "release-applied" => "the release was applied, and has changed no workload";
    RolloutFailed = "rollout-failed" => "the rollout started, and then failed";
}

pub struct Reapply;

#[async_trait]
impl Kind for Reapply {
    fn properties(&self) -> Properties {
        let situation = Situation::planned(
            "reapplied",
            "while the release is applied again",
            "after the release was applied again",
        );
        Properties::new(Hits::Other).has(Effect::RolledOut).at_once().during(situation)
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        applied(site, WhichRelease::Deployed, Work::Release).await
    }
}

pub struct HelmRollback;

#[async_trait]
impl Kind for HelmRollback {
    fn properties(&self) -> Properties {
        let situation = Situation::planned("rolled-back", "during `helm rollback`", "after `helm rollback`");
        Properties::new(Hits::Other).has(Effect::RolledOut).at_once().during(situation)
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        applied(site, WhichRelease::RolledBack, Work::Release).await
    }
}

pub struct Upgrade;

#[async_trait]
impl Kind for Upgrade {
    fn properties(&self) -> Properties {
        Properties::new(Hits::Other).has(Effect::Upgraded).at_once().during(Situation::Upgraded)
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        applied(site, WhichRelease::Next, Work::Upgrade).await
    }
}

async fn applied(site: Site<'_>, which: WhichRelease, work: Work) -> Result<Injection, Error> {
    let release = site.runner.release(which).await?;
    let workloads = release.workloads.iter().map(|workload| workload.name.clone()).collect();
    Ok(Injection::of([ApplyRelease { workloads, release: Some(release), changed: OnceLock::new() }]).then(work))
}

/// A release that replaces the running one.
#[derive(Serialize, Deserialize)]
pub struct ApplyRelease {
    /// The names of the release's workloads.
    workloads: Vec<String>,
    #[serde(skip)]
    release: Option<PreparedRelease>,
    /// The new or changed workloads, with their generations; `None` if the rollout has failed.
    #[serde(skip)]
    changed: OnceLock<Option<Vec<(WorkloadRef, i64)>>>,
}

/// Each workload's generation, if it has one. Read from the API, since the watch cache lags.
async fn generations(access: &Access, workloads: &[WorkloadRef]) -> Result<Vec<Option<i64>>, Error> {
    try_join_all(workloads.iter().map(async |workload| {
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
        found
            .map_err(|error| Error::harness(format!("cannot get {kind} {namespace}/{name}: {}", error_message(&error))))
    }))
    .await
}

fn generation_from<K>(found: Option<PartialObjectMeta<K>>) -> Option<i64> {
    found?.metadata.generation
}

#[async_trait]
impl Disturbance for ApplyRelease {
    fn description(&self) -> String {
        format!("roll out the release of {}", self.workloads.join(", "))
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let Some(PreparedRelease { apply, workloads }) = &self.release else { return Ok(()) };
        let before = generations(ctx.cluster.access(), workloads).await?;
        let has_succeeded = apply().await;
        let now = generations(ctx.cluster.access(), workloads).await?;
        let changed = workloads.iter().zip(before.into_iter().zip(now)).filter(|(_, (before, now))| before != now);
        let changed = changed.filter_map(|(workload, (_, now))| Some((workload.clone(), now?))).collect();
        self.changed.get_or_init(|| if has_succeeded { Some(changed) } else { None });
        Ok(())
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        match recorded(&self.changed)?.as_deref() {
            None => Ok(RolloutFailed.into()),
            Some([]) => Ok(ReleaseApplied.into()),
            Some(changed) => prove_begun(ctx, "controllers to begin the release", changed).await,
        }
    }

    fn may_stop(&self, _: &str, _: &Pod) -> bool {
        true
    }
}
