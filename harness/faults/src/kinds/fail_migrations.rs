//! `fail-migrations`: rolls out a release whose database migration fails in the middle of a step, in every attempt.
//! Stubs run the migration, since a real program cannot be made to fail halfway.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven};
use crate::kind::{Hits, Injection, Kind, Properties, Site};
use crate::kinds::bad_release::{RELEASE_FAILED, ReleaseGone, deployment, keeps_old_pods};
use async_trait::async_trait;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::access::{Access, RUN_LABEL, error_message, unless_missing};
use gauntlet_cluster::images::migrates;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, jobs, not_yet, ready};
use gauntlet_findings::{Error, findings};
use gauntlet_recording::database_migration::{FAILED_HALFWAY, FAILS, RELEASE};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Container, ContainerState, ContainerStatus, Pod};
use kube::ResourceExt;
use kube::api::{Api, Patch, PatchParams};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::time::Duration;

findings! {
    MigrationFailed { attempts: u32 } = "migration-failed"
        => format!("failed attempts in the middle of a step: {attempts}");
}

/// The number of failed attempts to wait for. Two are needed to see a retry, which starts from a half-migrated
/// database.
const ATTEMPTS: u32 = 2;

/// Timeout for a migration to fail: a pod has to start and connect to the database.
const FAILS_WITHIN: Duration = Duration::from_secs(120);

/// Timeout for the migration pods to be deleted; a Deployment replaces its pods one at a time.
const GONE_WITHIN: Duration = Duration::from_secs(300);

/// Kubernetes limits Job names to 63 characters.
const LONGEST_NAME: usize = 63;

pub struct FailMigrations;

#[async_trait]
impl Kind for FailMigrations {
    fn properties(&self) -> Properties {
        Properties::new(Hits::Other).has(Effect::BadRelease).during(RELEASE_FAILED)
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let faults = failing_migrations(site.ctx);
        let deployments = faults.iter().filter_map(|fault| deployment_of(&fault.migration));
        let rolled_back = deployments.map(|(namespace, name)| (namespace.to_owned(), name.to_owned())).collect();
        Ok(Injection { rolled_back, ..Injection::of(faults) })
    }
}

/// The failing migrations of Jobs, and of the Deployments that keep their old pods during a release.
pub fn failing_migrations(ctx: &LiveContext) -> Vec<FailingMigration> {
    let is_rolled = |(namespace, name): (&str, &str)| {
        deployment(ctx, namespace, name).is_some_and(|deployment| keeps_old_pods(&deployment))
    };
    let mut faults = FailingMigration::all(ctx.deployed_objects(), &ctx.run, &release_name(ctx));
    faults.retain(|fault| deployment_of(&fault.migration).is_none_or(is_rolled));
    faults
}

/// A release name that the database has not seen before, even if earlier scenarios and runs have used that database.
fn release_name(ctx: &LiveContext) -> String {
    format!("{}-{}", ctx.slug, ctx.run.rsplit('-').next().unwrap_or_default())
}

/// The namespace and name of the Deployment whose init container migrates.
fn deployment_of(migration: &DatabaseMigration) -> Option<(&str, &str)> {
    match migration {
        DatabaseMigration::InitContainer { namespace, deployment, .. } => Some((namespace, deployment)),
        DatabaseMigration::Job { .. } => None,
    }
}

/// The workload that runs a release's database migrations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "made-by")]
pub enum DatabaseMigration {
    /// A Job that Gauntlet creates from the system's migration Job, one per release.
    Job { namespace: String, job: String, release: String },
    /// An init container of a Deployment.
    InitContainer { namespace: String, deployment: String, container: String, release: String },
}

impl DatabaseMigration {
    fn namespace(&self) -> &str {
        match self {
            Self::Job { namespace, .. } | Self::InitContainer { namespace, .. } => namespace,
        }
    }

    /// The name of the workload that runs the migration.
    fn name(&self) -> &str {
        match self {
            Self::Job { job: name, .. } | Self::InitContainer { deployment: name, .. } => name,
        }
    }

    fn release(&self) -> &str {
        match self {
            Self::Job { release, .. } | Self::InitContainer { release, .. } => release,
        }
    }

    /// The pod's container that runs this migration. `None` for other pods.
    fn container<'a>(&self, pod: &'a Pod) -> Option<&'a Container> {
        if pod.namespace().as_deref() != Some(self.namespace()) {
            return None;
        }
        let has_release_variable = |container: &&Container| {
            let mut variables = container.env.iter().flatten();
            variables.any(|variable| variable.name == RELEASE && variable.value.as_deref() == Some(self.release()))
        };
        let spec = pod.spec.as_ref()?;
        spec.init_containers.iter().flatten().chain(&spec.containers).find(has_release_variable)
    }

    /// Whether the migration has failed and is not retried. Only a Job gives up.
    fn has_given_up(&self, snapshot: &Snapshot) -> bool {
        match self {
            Self::Job { namespace, job, .. } => {
                jobs::ended(snapshot, namespace, job).is_ok_and(|ended| !ended.succeeded)
            }
            Self::InitContainer { .. } => false,
        }
    }

    /// Deletes the migration's Job, or reverts the change to its Deployment. Changes to the database schema are not
    /// undone, just as in a real rollback.
    async fn remove(&self, access: &Access) -> Result<(), Error> {
        match self {
            Self::Job { namespace, job, .. } => jobs::delete(access, namespace, job).await,
            Self::InitContainer { namespace, deployment, container, .. } => {
                let env = [RELEASE, FAILS].map(|name| json!({"name": name, "$patch": "delete"}));
                let removed = unless_missing(patch_env(access, namespace, deployment, container, &env).await);
                removed.map_err(|error| request_error("revert the migration of", self, &error))
            }
        }
    }

    /// Waits until none of the migration's pods is left.
    async fn is_removed(&self, ctx: &FaultContext) -> Proven {
        let gone = |snapshot: &Snapshot| {
            let left = snapshot.pods.iter().find(|pod| self.container(pod).is_some());
            left.map_or(Ok(()), |pod| Err(not_yet!("{} is still there", pod.name_any())))
        };
        ctx.prove("the migration pods to be deleted", GONE_WITHIN, gone, ReleaseGone).await
    }
}

/// Patches the environment variables of an init container.
async fn patch_env(
    access: &Access,
    namespace: &str,
    deployment: &str,
    container: &str,
    env: &[Value],
) -> Result<(), kube::Error> {
    let containers = json!([{"name": container, "env": env}]);
    let patch = Patch::Strategic(json!({"spec": {"template": {"spec": {"initContainers": containers}}}}));
    let api: Api<Deployment> = Api::namespaced(access.client.clone(), namespace);
    api.patch(deployment, &PatchParams::default(), &patch).await.map(drop)
}

fn request_error(doing: &str, migration: &DatabaseMigration, error: &kube::Error) -> Error {
    Error::harness(format!("cannot {doing} {}/{}: {}", migration.namespace(), migration.name(), error_message(error)))
}

/// A release of one workload, whose database migration fails in every attempt.
#[derive(Debug, Serialize, Deserialize)]
pub struct FailingMigration {
    migration: DatabaseMigration,
    /// The environment variables that tell the migration's container the release's name, and make it fail.
    #[serde(skip)]
    variables: [Value; 2],
    /// The Job to create, if a Job runs the migration.
    #[serde(skip)]
    job: Option<Value>,
}

impl FailingMigration {
    /// Returns one fault for each workload in `objects` that migrates a database. `release` is a name that no earlier
    /// migration of the database has used. It also becomes part of the names of Jobs.
    pub fn all(objects: &[Value], run: &str, release: &str) -> Vec<Self> {
        let mut all = Vec::new();
        for object in objects {
            // Each workload gets its own release name, because workloads may share a database.
            let release = format!("{release}-{}", all.len() + 1);
            all.extend(Self::from_object(object, run, release));
        }
        all
    }

    fn from_object(object: &Value, run: &str, release: String) -> Option<Self> {
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let namespace = text(&object["metadata"]["namespace"])?;
        let workload = text(&object["metadata"]["name"])?;
        let spec = &object["spec"]["template"]["spec"];
        let migrator_in = |list: &str| spec[list].as_array()?.iter().position(migrates);
        let variables = [json!({"name": RELEASE, "value": release}), json!({"name": FAILS, "value": "yes"})];
        let (migration, job) = match object["kind"].as_str()? {
            "Job" => {
                let job = job_of_release(object, migrator_in("containers")?, run, &release, &variables);
                (DatabaseMigration::Job { namespace, job: text(&job["metadata"]["name"])?, release }, Some(job))
            }
            "Deployment" => {
                let container = text(&spec["initContainers"][migrator_in("initContainers")?]["name"])?;
                (DatabaseMigration::InitContainer { namespace, deployment: workload, container, release }, None)
            }
            _ => return None,
        };
        Some(Self { migration, variables, job })
    }
}

#[async_trait]
impl Disturbance for FailingMigration {
    fn description(&self) -> String {
        format!("roll out a migration by {} that fails when half done", self.migration.name())
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let access = ctx.cluster.access();
        match &self.migration {
            DatabaseMigration::Job { namespace, .. } => {
                jobs::create(access, namespace, self.job.clone().unwrap_or_default()).await
            }
            DatabaseMigration::InitContainer { namespace, deployment, container, .. } => {
                let changed = patch_env(access, namespace, deployment, container, &self.variables).await;
                changed.map_err(|error| request_error("migrate the database by", &self.migration, &error))
            }
        }
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let has_failed = |snapshot: &Snapshot| failed_attempts(&self.migration, snapshot);
        let attempts = ctx.watch("the migration to fail", FAILS_WITHIN, has_failed).await?;
        Ok(MigrationFailed { attempts }.into())
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.migration.remove(cluster.access()).await
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        self.migration.is_removed(ctx).await
    }
}

/// Returns the number of failed attempts once two things hold: an attempt has failed in the middle of a step, and the
/// migration was retried or its Job has given up. Until then, the error says what is missing.
fn failed_attempts(migration: &DatabaseMigration, snapshot: &Snapshot) -> Result<u32, NotYet> {
    let statuses = snapshot.pods.iter().filter_map(|pod| {
        let name = &migration.container(pod)?.name;
        ready::statuses(pod).find(|status| status.name == *name)
    });
    let mut attempts = 0;
    let mut is_halfway = false;
    for status in statuses {
        attempts += failures(status);
        is_halfway |= [&status.state, &status.last_state].map(exit_code).contains(&Some(FAILED_HALFWAY.into()));
    }
    match is_halfway {
        true if attempts >= ATTEMPTS || migration.has_given_up(snapshot) => Ok(attempts),
        true => Err(not_yet!("it was not retried")),
        false => Err(not_yet!("{attempts} attempts have ended, none of them halfway")),
    }
}

/// Counts how often a container has failed. `restartCount` increases only when the container starts again, so one is
/// added if it has just failed or is waiting in a back-off.
fn failures(status: &ContainerStatus) -> u32 {
    let is_waiting = status.state.as_ref().is_some_and(|state| state.waiting.is_some());
    let last = exit_code(if is_waiting { &status.last_state } else { &status.state });
    u32::try_from(status.restart_count).unwrap_or(0) + u32::from(last.is_some_and(|code| code != 0))
}

fn exit_code(state: &Option<ContainerState>) -> Option<i32> {
    Some(state.as_ref()?.terminated.as_ref()?.exit_code)
}

/// The release's Job: a renamed copy of the system's Job, with the release's variables set on the container at index
/// `container_index`.
fn job_of_release(object: &Value, container_index: usize, run: &str, release: &str, variables: &[Value]) -> Value {
    let mut job = object.clone();
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    let max_name_length = LONGEST_NAME.saturating_sub(release.len() + 1);
    let name: String = name.chars().take(max_name_length).collect();
    let metadata = &object["metadata"];
    let mut labels = metadata["labels"].clone();
    labels[RUN_LABEL] = run.into();
    job["metadata"] =
        json!({"name": format!("{name}-{release}"), "namespace": metadata["namespace"], "labels": labels});
    if let Some(spec) = job["spec"].as_object_mut() {
        // Keep the finished Job so that its result can be observed.
        spec.remove("ttlSecondsAfterFinished");
    }
    let container = &mut job["spec"]["template"]["spec"]["containers"][container_index];
    let existing_env = container["env"].as_array().cloned().unwrap_or_default();
    container["env"] = existing_env.into_iter().chain(variables.iter().cloned()).collect();
    job
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;

    fn container(name: &str, command: &[&str]) -> Value {
        json!({"name": name, "image": "api:1", "command": command})
    }

    fn object(kind: &str, spec: Value) -> Value {
        let metadata = json!({"name": "shop", "namespace": "shop", "labels": {"app": "shop"}});
        json!({"kind": kind, "metadata": metadata, "spec": {"ttlSecondsAfterFinished": 0, "template": {"spec": spec}}})
    }

    const MIGRATES: [&str; 6] = ["/gauntlet", "agent", "listener", "--ends", "--migrates", "DATABASE_URL"];

    #[test]
    fn jobs_and_init_containers_that_migrate_are_found() {
        let migrates = container("migrate", &MIGRATES);
        let serves = container("web", &["/gauntlet", "agent", "listener"]);
        let objects = [
            object("Job", json!({"containers": [serves, migrates]})),
            object("Job", json!({"containers": [serves]})),
            object("Deployment", json!({"initContainers": [migrates], "containers": [serves]})),
            object("Deployment", json!({"containers": [serves]})),
        ];
        let defect = json!({"name": FAILS, "value": "yes"});
        let found = FailingMigration::all(&objects, "run", "r");
        let namespace = "shop".to_owned();
        let release = "r-1".to_owned();
        let job = DatabaseMigration::Job { namespace: namespace.clone(), job: "shop-r-1".to_owned(), release };
        let deployment = "shop".to_owned();
        let container = "migrate".to_owned();
        let release = "r-2".to_owned();
        let init = DatabaseMigration::InitContainer { namespace, deployment, container, release };
        assert_eq!(found.iter().map(|release| &release.migration).collect::<Vec<_>>(), [&job, &init]);
        let job = found[0].job.as_ref().unwrap();
        assert!(job["spec"].get("ttlSecondsAfterFinished").is_none());
        assert_eq!(
            job["spec"]["template"]["spec"]["containers"][1]["env"],
            json!([{"name": RELEASE, "value": "r-1"}, defect])
        );
    }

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
