//! Rolls out a release's database migrations and breaks them in the middle of a step. Stand-ins run the migrations,
//! since there is no way to know when a real program is half done.
//!
//! - `interrupted`: the first run is killed, and a later one may complete them
//! - `failing`: every run fails

mod failing;
mod interrupted;

pub use failing::{FailingMigration, MigrationBroken};
pub use interrupted::{InterruptedMigration, MigrationCutShort};

use crate::fault::FaultContext;
use crate::release::ReleaseGone;
use gauntlet_cluster::access::{Access, RUN_LABEL, error_message};
use gauntlet_cluster::images::migrates;
use gauntlet_cluster::jobs;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::database_migration::{FAILS, PAUSE_MS, RELEASE};
use gauntlet_core::{Error, Proof};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Container, Pod};
use kube::ResourceExt;
use kube::api::{Api, Patch, PatchParams};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

/// Timeout for a migration to reach its midpoint: a pod has to start and connect to the database.
const HALF_DONE_WITHIN: Duration = Duration::from_secs(120);

/// Timeout for the migration pods to be deleted; a Deployment replaces its pods one at a time.
const GONE_WITHIN: Duration = Duration::from_secs(300);

/// Kubernetes limits Job names to 63 characters.
const LONGEST_NAME: usize = 63;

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
    pub fn name(&self) -> &str {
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
        let of_release = |container: &&Container| {
            let mut variables = container.env.iter().flatten();
            variables.any(|it| it.name == RELEASE && it.value.as_deref() == Some(self.release()))
        };
        let spec = pod.spec.as_ref()?;
        spec.init_containers.iter().flatten().chain(&spec.containers).find(of_release)
    }

    /// The migration's result.
    ///
    /// # Errors
    /// The migration has not finished; the error describes its current state.
    pub fn end(&self, snapshot: &Snapshot) -> Result<End, String> {
        match self {
            Self::Job { namespace, job, .. } => {
                let ended = jobs::ended(snapshot, namespace, job)?;
                Ok(if ended.succeeded { End::Complete } else { End::GivenUp(ended.why) })
            }
            Self::InitContainer { namespace, deployment, .. } => {
                let is_it =
                    |it: &&Arc<Deployment>| it.name_any() == *deployment && it.namespace().as_ref() == Some(namespace);
                let found = snapshot.deployments.iter().find(is_it).ok_or("it is not there")?;
                let wanted = found.spec.as_ref().and_then(|spec| spec.replicas).unwrap_or(1);
                let ready = snapshot.pods.iter().filter(|pod| self.container(pod).is_some() && is_ready(pod)).count();
                match ready >= usize::try_from(wanted).unwrap_or(0) {
                    true => Ok(End::Complete),
                    false => Err(format!("{ready} of {wanted} pods have got past it")),
                }
            }
        }
    }

    /// Removes what was rolled out. The schema changes stay in the database, as after a release.
    ///
    /// # Errors
    /// An API request failed.
    pub async fn remove(&self, access: &Access) -> Result<(), Error> {
        match self {
            Self::Job { namespace, job, .. } => jobs::delete(access, namespace, job).await,
            Self::InitContainer { namespace, deployment, container, .. } => {
                let env = [RELEASE, PAUSE_MS, FAILS].map(|name| json!({"name": name, "$patch": "delete"}));
                match change(access, namespace, deployment, container, &env).await {
                    Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
                    removed => removed.map_err(|error| refused("revert the migration of", self, &error)),
                }
            }
        }
    }

    /// Waits until none of the migration's pods is left.
    async fn is_removed(&self, fault_context: &FaultContext) -> Proof {
        let gone = |snapshot: &Snapshot| {
            let left = snapshot.pods.iter().find(|pod| self.container(pod).is_some());
            left.map_or(Ok(()), |pod| Err(format!("{} is still there", pod.name_any())))
        };
        let progress = fault_context.progress.as_ref();
        match fault_context.view.wait_for("the migration pods to be deleted", GONE_WITHIN, progress, gone).await {
            Ok(()) => Proof::Shown(ReleaseGone.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }
}

/// The result of a migration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum End {
    Complete,
    /// Failed for this reason, with no further retries.
    GivenUp(String),
}

/// Patches the environment variables of an init container.
async fn change(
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

fn refused(doing: &str, migration: &DatabaseMigration, error: &kube::Error) -> Error {
    Error::harness(format!("cannot {doing} {}/{}: {}", migration.namespace(), migration.name(), error_message(error)))
}

/// A release of one workload that migrates a database.
struct Release {
    /// The name of the workload in the manifests, which is the same in every run.
    workload: String,
    migration: DatabaseMigration,
    /// The variables of the migrating container.
    variables: [Value; 2],
    /// The Job to create, if a Job runs the migration.
    job: Option<Value>,
}

impl Release {
    /// One for each workload in `objects` that migrates a database, with `defect` as a further variable. `release` must
    /// be new to the database, and is used in object names.
    fn all(objects: &[Value], run: &str, release: &str, defect: &Value) -> Vec<Self> {
        let mut all = Vec::new();
        for object in objects {
            // They may share a database.
            let release = format!("{release}-{}", all.len() + 1);
            all.extend(Self::from_object(object, run, release, defect));
        }
        all
    }

    fn from_object(object: &Value, run: &str, release: String, defect: &Value) -> Option<Self> {
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let namespace = text(&object["metadata"]["namespace"])?;
        let workload = text(&object["metadata"]["name"])?;
        let spec = &object["spec"]["template"]["spec"];
        let migrator_in = |list: &str| spec[list].as_array()?.iter().position(migrates);
        let variables = [json!({"name": RELEASE, "value": release}), defect.clone()];
        let (migration, job) = match object["kind"].as_str()? {
            "Job" => {
                let job = job_of_release(object, migrator_in("containers")?, run, &release, &variables);
                (DatabaseMigration::Job { namespace, job: text(&job["metadata"]["name"])?, release }, Some(job))
            }
            "Deployment" => {
                let container = text(&spec["initContainers"][migrator_in("initContainers")?]["name"])?;
                (DatabaseMigration::InitContainer { namespace, deployment: workload.clone(), container, release }, None)
            }
            _ => return None,
        };
        Some(Self { workload, migration, variables, job })
    }

    async fn begin(&self, access: &Access) -> Result<(), Error> {
        match &self.migration {
            DatabaseMigration::Job { namespace, .. } => {
                jobs::create(access, namespace, self.job.clone().unwrap_or_default()).await
            }
            DatabaseMigration::InitContainer { namespace, deployment, container, .. } => {
                let changed = change(access, namespace, deployment, container, &self.variables).await;
                changed.map_err(|error| refused("migrate the database by", &self.migration, &error))
            }
        }
    }
}

/// The release's Job: a renamed copy of the system's Job, with the release's variables set on the container at index
/// `place`.
fn job_of_release(object: &Value, place: usize, run: &str, release: &str, variables: &[Value]) -> Value {
    let mut job = object.clone();
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    let room = LONGEST_NAME.saturating_sub(release.len() + 1);
    let name: String = name.chars().take(room).collect();
    let metadata = &object["metadata"];
    let mut labels = metadata["labels"].clone();
    labels[RUN_LABEL] = run.into();
    job["metadata"] =
        json!({"name": format!("{name}-{release}"), "namespace": metadata["namespace"], "labels": labels});
    if let Some(spec) = job["spec"].as_object_mut() {
        // Keep the finished Job so that its result can be observed.
        spec.remove("ttlSecondsAfterFinished");
    }
    let container = &mut job["spec"]["template"]["spec"]["containers"][place];
    let own = container["env"].as_array().cloned().unwrap_or_default();
    container["env"] = own.into_iter().chain(variables.iter().cloned()).collect();
    job
}

#[cfg(test)]
mod tests {
    use super::*;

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
        let found = Release::all(&objects, "run", "r", &defect);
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
    fn a_deployment_is_migrated_once_all_of_its_pods_have_got_past_it() {
        let deployment = json!({"metadata": {"name": "shop", "namespace": "shop"},
            "spec": {"replicas": 2, "selector": {}, "template": {}}});
        let pod = |release: &str, ready: &str| {
            let init = json!([{"name": "migrate", "env": [{"name": RELEASE, "value": release}]}]);
            let pod = json!({
                "metadata": {"name": "p", "namespace": "shop"},
                "spec": {"initContainers": init, "containers": []},
                "status": {"conditions": [{"type": "Ready", "status": ready}]},
            });
            Arc::new(serde_json::from_value::<Pod>(pod).unwrap())
        };
        let text = str::to_owned;
        let namespace = text("shop");
        let deployment_name = text("shop");
        let container = text("migrate");
        let migration =
            DatabaseMigration::InitContainer { namespace, deployment: deployment_name, container, release: text("2") };
        for (pods, expected) in [
            (vec![pod("2", "True"), pod("2", "True")], true),
            (vec![pod("2", "True"), pod("2", "False")], false),
            (vec![pod("1", "True"), pod("2", "True")], false),
        ] {
            let deployments = vec![Arc::new(serde_json::from_value(deployment.clone()).unwrap())];
            let snapshot = Snapshot { pods, deployments, ..Snapshot::default() };
            assert_eq!(migration.end(&snapshot).is_ok(), expected);
        }
    }
}
