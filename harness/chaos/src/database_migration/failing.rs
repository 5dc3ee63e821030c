//! Rolls out a migration that fails in the middle of a step, in every attempt.
//! Scenarios check that the old release goes on serving, and that it can be restored.

use super::{DatabaseMigration, End, HALF_DONE_WITHIN, Release};
use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::database_migration::{FAILED_HALFWAY, FAILS};
use gauntlet_core::{Error, Proof, findings};
use k8s_openapi::api::core::v1::{ContainerState, ContainerStatus};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;

findings! {
    MigrationFailed { attempts: u32 } = "migration-failed"
        => format!("failed attempts in the middle of a step: {attempts}");
}

/// The second attempt is the first that finds a half-migrated database.
const ATTEMPTS: u32 = 2;

/// The migrations of a release, of which every run fails.
pub struct FailingMigration(Release);

impl FailingMigration {
    /// As [`InterruptedMigration::all`](super::InterruptedMigration::all).
    pub fn all(objects: &[Value], run: &str, release: &str) -> Vec<Self> {
        Release::all(objects, run, release, &json!({"name": FAILS, "value": "yes"})).into_iter().map(Self).collect()
    }

    pub fn migration(&self) -> &DatabaseMigration {
        &self.0.migration
    }
}

#[async_trait]
impl Fault for FailingMigration {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(MigrationBroken { migration: self.migration().clone() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        self.0.begin(fault_context.cluster.access()).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let has_failed = |snapshot: &Snapshot| failed_attempts(self.migration(), snapshot);
        let progress = fault_context.progress.as_ref();
        match fault_context.view.wait_for("the migration to fail", HALF_DONE_WITHIN, progress, has_failed).await {
            Ok(attempts) => Proof::Shown(MigrationFailed { attempts }.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.migration().is_removed(fault_context).await
    }
}

/// How often the migration has failed, once it has failed halfway and was retried or given up.
fn failed_attempts(migration: &DatabaseMigration, snapshot: &Snapshot) -> Result<u32, String> {
    let statuses = snapshot.pods.iter().filter_map(|pod| {
        let name = &migration.container(pod)?.name;
        let status = pod.status.as_ref()?;
        let mut all = status.init_container_statuses.iter().chain(&status.container_statuses).flatten();
        all.find(|status| status.name == *name)
    });
    let mut attempts = 0;
    let mut is_halfway = false;
    for status in statuses {
        attempts += failures(status);
        is_halfway |= [&status.state, &status.last_state].map(exit_code).contains(&Some(FAILED_HALFWAY.into()));
    }
    match is_halfway {
        true if attempts >= ATTEMPTS || matches!(migration.end(snapshot), Ok(End::GivenUp(_))) => Ok(attempts),
        true => Err("it was not retried".to_owned()),
        false => Err(format!("{attempts} attempts have ended, none of them halfway")),
    }
}

/// How many runs of a container have failed. A restart is counted when it starts, not during its back-off.
fn failures(status: &ContainerStatus) -> u32 {
    let is_waiting = status.state.as_ref().is_some_and(|state| state.waiting.is_some());
    let last = exit_code(if is_waiting { &status.last_state } else { &status.state });
    u32::try_from(status.restart_count).unwrap_or(0) + u32::from(last.is_some_and(|code| code != 0))
}

fn exit_code(state: &Option<ContainerState>) -> Option<i32> {
    Some(state.as_ref()?.terminated.as_ref()?.exit_code)
}

/// A release has migrations that fail in every attempt.
#[derive(Debug, Serialize, Deserialize)]
pub struct MigrationBroken {
    pub migration: DatabaseMigration,
}

#[async_trait]
impl Disturbance for MigrationBroken {
    fn name() -> &'static str {
        "failing-migration"
    }

    fn description(&self) -> String {
        format!("roll out a migration by {} that fails when half done", self.migration.name())
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.migration.remove(cluster.access()).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::database_migration::RELEASE;
    use std::sync::Arc;

    #[test]
    fn a_migration_has_failed_once_it_ended_halfway_and_was_retried() {
        let [namespace, deployment, container, release] = ["shop", "shop", "migrate", "2"].map(str::to_owned);
        let migration = DatabaseMigration::InitContainer { namespace, deployment, container, release };
        let ended = |code: u8| json!({"terminated": {"exitCode": code}});
        let halfway = ended(FAILED_HALFWAY);
        let waiting = json!({"waiting": {}});
        let running = json!({"running": {}});
        for (restarts, state, last, expected) in [
            (0, &halfway, &json!({}), None),
            (0, &waiting, &halfway, None),
            (1, &running, &halfway, None),
            (1, &halfway, &halfway, Some(2)),
            (2, &waiting, &halfway, Some(3)),
            // The database cannot be reached.
            (2, &waiting, &ended(1), None),
        ] {
            let status = json!({"name": "migrate", "image": "", "imageID": "", "ready": false,
                "restartCount": restarts, "state": state, "lastState": last});
            let init = json!([{"name": "migrate", "env": [{"name": RELEASE, "value": "2"}]}]);
            let pod = json!({"metadata": {"namespace": "shop"}, "spec": {"initContainers": init, "containers": []},
                "status": {"initContainerStatuses": [status]}});
            let snapshot =
                Snapshot { pods: vec![Arc::new(serde_json::from_value(pod).unwrap())], ..Snapshot::default() };
            assert_eq!(failed_attempts(&migration, &snapshot).ok(), expected, "{restarts} {state} {last}");
        }
    }
}
