//! Explains why data was lost when a pod was replaced or a container restarted. The rules check where a store's server
//! keeps its data, and whether an application has any persistent storage.

use super::fields::{container_field, mount_of, outlasts_pod};
use super::loss::{self, Start};
use super::suspects::FailedCheck;
use gauntlet_checks::experiment::releases::DATA_KEPT;
use gauntlet_findings::findings;
use gauntlet_manifests::field::Field;
use gauntlet_manifests::list;
use gauntlet_manifests::workload::Workload;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Subject;
use gauntlet_recording::cause::Cause;
use gauntlet_recording::interval::Target;
use gauntlet_stores::driver;
use serde_json::Value;

findings! {
    DataOnNoVolume { store: String, directory: String, mounted: Option<String> } = "data-on-no-volume" => {
        let instead = mounted.as_ref().map_or(String::new(), |path| format!("; its volume is mounted at {path}"));
        format!("{store} keeps its data in {directory}, which is on no volume{instead}")
    };
    DataGoesWithPod { store: String, directory: String, volume: String } = "data-goes-with-pod"
        => format!("{store} keeps its data in {directory}, on the volume {volume}, which is deleted with its pod");
    DataNotSaved { store: String, because: &'static str } = "data-not-saved"
        => format!("{store} loses what it has not saved: {because}");
    LastWritesOfPod { workload: String, volumes: Vec<String> } = "last-writes-of-pod" => {
        let or_volume = match volumes.is_empty() {
            true => String::new(),
            false => format!(" or in an emptyDir volume ({})", volumes.join(", ")),
        };
        format!("{workload} has no persistent volume, so it may have kept the lost writes only in memory{or_volume}")
    };
}

/// Finds stores that did not keep their data. If the check names a store, only that store is examined. Otherwise all
/// stores except caches are, since records and jobs may be in any of them.
pub(super) fn not_kept(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let deployment = failed_check.failure.deployment;
    let subject = failed_check.result.check.subject.as_ref();
    let named_store = subject.and_then(Subject::name).and_then(|name| deployment.store(name));
    let is_about_stored_data = matches!(subject, Some(Subject::Store(_))) && failed_check.result.check.is(DATA_KEPT);
    if loss::lost_writes(failed_check).is_none() && !is_about_stored_data {
        return vec![];
    }
    let stores = deployment.stores().filter(|store| {
        named_store.map_or(!store.is_cache(), |named_store| named_store.name.value == store.name.value)
    });
    stores.filter_map(|store| store_cause(failed_check, store, named_store.is_some())).collect()
}

/// Finds applications without a persistent volume whose pod was replaced right after the lost writes.
pub(super) fn not_passed_on(failed_check: &FailedCheck<'_>) -> Vec<Cause> {
    let Some(loss) = loss::lost_writes(failed_check).filter(|_| failed_check.is_of_records()) else { return vec![] };
    // If the deployment has a store, the store may have lost the writes. In that case, suspect the application only if
    // earlier writes survived. That pattern suggests that the application buffers records before it sends them to the
    // store.
    if loss.others_before == 0 && failed_check.failure.deployment.stores().any(|store| !store.is_cache()) {
        return vec![];
    }
    let intervals = failed_check.failure.observations.faults.iter().flat_map(|fault| &fault.interval);
    let replaced_targets =
        intervals.flat_map(|interval| &interval.targets).filter(|target| target.impact.is_replacement());
    let replaced_when_loss_ended = replaced_targets.filter(|target| loss::ends_at(loss, target.window.from_us / 1000));
    replaced_when_loss_ended.filter_map(|target| application_cause(failed_check, target)).collect()
}

fn application_cause(failed_check: &FailedCheck<'_>, target: &Target) -> Option<Cause> {
    let mut workloads = failed_check.manifests.workloads.iter();
    let workload =
        workloads.find(|workload| workload.namespace == target.namespace && workload.name == target.workload)?;
    let is_store = failed_check.failure.deployment.stores().any(|store| store.involves(workload.name));
    let mut mounts = workload.containers().flat_map(|container| list(container, "volumeMounts"));
    if is_store || mounts.any(|mount| outlasts_pod(workload, &mount["name"])) {
        return None;
    }
    let empty_dirs = list(workload.spec(), "volumes").filter(|volume| !volume["emptyDir"].is_null());
    let volumes = empty_dirs.filter_map(|volume| Some(volume["name"].as_str()?.to_owned())).collect();
    let finding = LastWritesOfPod { workload: target.workload.clone(), volumes };
    Some(Cause::guess(finding, Field::new(workload.manifest, "volumes")))
}

/// Explains why a store lost data when its container restarted: either its data directory did not survive, or the store
/// had not yet saved the data.
fn store_cause(failed_check: &FailedCheck<'_>, store: &Store, is_check_subject: bool) -> Option<Cause> {
    let workload = failed_check.manifests.workloads.iter().find(|workload| workload.name == store.workload.value)?;
    let main_container = failed_check.failure.deployment.workload(workload.name)?.main_container();
    let container = workload.containers().find(|container| container["name"] == main_container)?;
    let driver = driver::for_store(store);
    let name = store.name.value.clone();
    loss::starts(failed_check, workload).into_iter().find_map(|start| {
        let file = format!("/stores/{}.{}.txt", workload.namespace, start.pod);
        let status = &failed_check.failure.facts.files.iter().rfind(|saved| saved.path.ends_with(&file))?.excerpt;
        // Losing the data directory loses all earlier writes. If some survived, the cause is something else.
        let is_all_lost = loss::lost_writes(failed_check).is_none_or(|loss| start.divides(loss));
        let directory = driver.data_directory(status).filter(|_| is_all_lost);
        let unsaved = || {
            let because = driver.unsaved(status).filter(|_| is_check_subject && workload.replicas() == 1)?;
            Some(Cause::new(
                DataNotSaved { store: name.clone(), because },
                container_field(workload, container, "args"),
            ))
        };
        directory.and_then(|directory| off_volume(&name, directory, (workload, container), &start)).or_else(unsaved)
    })
}

/// Returns a cause if the store's data directory is not on a volume that survived this start of the container.
fn off_volume(
    store: &str,
    directory: &str,
    (workload, container): (&Workload<'_>, &Value),
    start: &Start,
) -> Option<Cause> {
    let store = store.to_owned();
    let directory = directory.to_owned();
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    if let Some(mount) = mount_of(container, &directory) {
        let is_gone = start.is_new_pod && !outlasts_pod(workload, &mount["name"]);
        let volume = text(&mount["name"]);
        let field = Field::new(workload.manifest, format!("volumes[{volume}]"));
        return is_gone.then(|| Cause::new(DataGoesWithPod { store, directory, volume }, field));
    }
    let persistent = list(container, "volumeMounts").find(|mount| outlasts_pod(workload, &mount["name"]));
    let field = match persistent {
        Some(mount) => {
            container_field(workload, container, &format!("volumeMounts[{}].mountPath", text(&mount["name"])))
                .with_value(&mount["mountPath"])
        }
        None => container_field(workload, container, "volumeMounts"),
    };
    Some(Cause::new(
        DataOnNoVolume { store, directory, mounted: persistent.map(|mount| text(&mount["mountPath"])) },
        field,
    ))
}
