//! Kills the pod of a migration in the middle of a step. Scenarios check that a later run completes it.

use super::{DatabaseMigration, HALF_DONE_WITHIN, Release, refused};
use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::replace::{PodId, SHOWS_WITHIN};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::access::Access;
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::poll::poll_until;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::database_migration::{HALF_DONE, PAUSE_MS};
use gauntlet_core::proof::NotChecked;
use gauntlet_core::{Error, Finding, Proof, findings};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, Preconditions};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

findings! {
    pub MigrationKilled { pod: String } = "migration-killed" => format!("{pod} was killed in the middle of a step");
    KilledTooLate { pod: String } = "killed-too-late"
        => format!("{pod} may have finished its step before it was killed");
}

/// The migration's pause at its midpoint: long enough to detect it and kill the pod.
const PAUSE: Duration = Duration::from_secs(15);

/// How long a node may take to kill a force-deleted pod.
const DIES_WITHIN: Duration = Duration::from_secs(5);

/// The migrations of a release, of which the first run is killed.
pub struct InterruptedMigration {
    release: Release,
    /// The pod that was killed, or why none was.
    killed: Result<PodId, Finding>,
}

impl InterruptedMigration {
    /// One fault for each workload in `objects` that migrates a database. `release` must be new to the database, and is
    /// used in object names.
    pub fn all(objects: &[Value], run: &str, release: &str) -> Vec<Self> {
        let pause = json!({"name": PAUSE_MS, "value": PAUSE.as_millis().to_string()});
        let releases = Release::all(objects, run, release, &pause).into_iter();
        releases.map(|release| Self { release, killed: Err(NotChecked.into()) }).collect()
    }

    /// The name of the migrating workload in the manifests, which is the same in every run.
    pub fn workload(&self) -> &str {
        &self.release.workload
    }

    pub fn migration(&self) -> &DatabaseMigration {
        &self.release.migration
    }

    /// The pod that is in the middle of a step.
    async fn half_done(&self, access: &Access, snapshot: &Snapshot) -> Result<PodId, String> {
        let mut last_seen = "no pod has started the migration".to_owned();
        for pod in snapshot.pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none()) {
            let Some(container) = self.migration().container(pod) else { continue };
            let namespace = self.migration().namespace();
            let name = pod.name_any();
            let place = ContainerRef { namespace, pod: &name, container: &container.name };
            match exec::logs(access, place, false, Some(1)).await {
                Ok(log) if log.contains(HALF_DONE) => return Ok(PodId::from_pod(pod)),
                Ok(log) => last_seen = format!("{name} last logged: {}", log.trim()),
                Err(error) => last_seen = error,
            }
        }
        Err(last_seen)
    }
}

#[async_trait]
impl Fault for InterruptedMigration {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(MigrationCutShort { migration: self.migration().clone() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let access = fault_context.cluster.access();
        self.release.begin(access).await?;
        // Time of the last poll at which the migration was not yet half done, in milliseconds since `start`.
        let before_ms = AtomicU64::new(0);
        let start = Instant::now();
        let this: &Self = self;
        let look = async || {
            let now = start.elapsed();
            let found = this.half_done(access, &fault_context.view.snapshot()).await;
            if found.is_err() {
                before_ms.store(u64::try_from(now.as_millis()).unwrap_or(u64::MAX), Ordering::Relaxed);
            }
            found
        };
        let progress = fault_context.progress.as_ref();
        let found = poll_until(progress, "a migration to be half done", HALF_DONE_WITHIN, look).await;
        let pod = match found {
            Ok(pod) => pod,
            Err(late) => {
                self.killed = Err(late.into());
                return Ok(());
            }
        };
        let api: Api<Pod> = Api::namespaced(access.client.clone(), &pod.namespace);
        let preconditions = Preconditions { uid: Some(pod.uid.clone()), resource_version: None };
        let parameters = DeleteParams { preconditions: Some(preconditions), ..DeleteParams::default().grace_period(0) };
        let deleted = api.delete(&pod.name, &parameters).await;
        deleted.map_err(|error| refused("kill the migration of", self.migration(), &error))?;
        let half_done_for = start.elapsed().saturating_sub(Duration::from_millis(before_ms.into_inner()));
        self.killed = match half_done_for + DIES_WITHIN < PAUSE {
            true => Ok(pod),
            false => Err(KilledTooLate { pod: pod.name }.into()),
        };
        Ok(())
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let pod = match &self.killed {
            Ok(pod) => pod,
            Err(why) => return Proof::Missing(why.clone()),
        };
        let gone = |snapshot: &Snapshot| match snapshot.pods.iter().any(|other| PodId::from_pod(other) == *pod) {
            true => Err(format!("{} is still there", pod.name)),
            false => Ok(()),
        };
        let progress = fault_context.progress.as_ref();
        match fault_context.view.wait_for("the killed pod to be gone", SHOWS_WITHIN, progress, gone).await {
            Ok(()) => Proof::Shown(MigrationKilled { pod: pod.name.clone() }.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.release.migration.is_removed(fault_context).await
    }
}

/// The migrations of a release were interrupted, and another run may complete them.
#[derive(Debug, Serialize, Deserialize)]
pub struct MigrationCutShort {
    pub migration: DatabaseMigration,
}

#[async_trait]
impl Disturbance for MigrationCutShort {
    fn name() -> &'static str {
        "interrupted-migration"
    }

    fn description(&self) -> String {
        format!("kill the migration by {} when half done", self.migration.name())
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.migration.remove(cluster.access()).await
    }
}
