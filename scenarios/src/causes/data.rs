//! Why a store has lost its data with a pod or a container: where its server says that it keeps them.

use super::fields::{container_field, mount_of, outlasts_pod};
use super::loss::{self, Start};
use super::suspects::Broken;
use crate::driver;
use crate::replacement::DATA_KEPT;
use gauntlet_core::cause::Cause;
use gauntlet_core::contract::store::Store;
use gauntlet_core::manifests::field::Field;
use gauntlet_core::manifests::list;
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::{Subject, findings};
use serde_json::Value;

findings! {
    DataOnNoVolume { store: String, folder: String, mounted: Option<String> } = "data-on-no-volume" => {
        let instead = mounted.as_ref().map_or(String::new(), |path| format!("; its volume is mounted at {path}"));
        format!("{store} keeps its data in {folder}, which is on no volume{instead}")
    };
    DataGoesWithPod { store: String, folder: String, volume: String } = "data-goes-with-pod"
        => format!("{store} keeps its data in {folder}, on the volume {volume}, which is deleted with its pod");
    DataNotSaved { store: String, because: &'static str } = "data-not-saved"
        => format!("{store} loses what it has not saved: {because}");
}

/// Looks at the store that the check is about. Records and jobs may be in any store.
pub(super) fn not_kept(broken: &Broken<'_>) -> Vec<Cause> {
    let deployment = broken.failure.deployment;
    let subject = broken.result.check.subject.as_ref();
    let named = subject.and_then(Subject::name).and_then(|name| deployment.store(name));
    let is_of_dataset = matches!(subject, Some(Subject::Store(_))) && broken.result.check.is(DATA_KEPT);
    if loss::lost_writes(broken).is_none() && !is_of_dataset {
        return vec![];
    }
    let stores =
        deployment.stores().filter(|store| named.map_or(!store.is_cache(), |it| it.name.value == store.name.value));
    stores.filter_map(|store| store_cause(broken, store, named.is_some())).collect()
}

fn store_cause(broken: &Broken<'_>, store: &Store, is_named: bool) -> Option<Cause> {
    let workload = broken.manifests.workloads.iter().find(|it| it.name == store.workload.value)?;
    let main = broken.failure.deployment.workload(workload.name)?.main_container();
    let container = workload.containers().find(|it| it["name"] == main)?;
    let driver = driver::for_store(store);
    let name = store.name.value.clone();
    loss::starts(broken, workload).into_iter().find_map(|start| {
        let file = format!("/stores/{}.{}.txt", workload.namespace, start.pod);
        let status = &broken.failure.facts.files.iter().rfind(|it| it.path.ends_with(&file))?.excerpt;
        // A folder that is gone takes all with it. If some is left, the cause is another.
        let is_all_lost = loss::lost_writes(broken).is_none_or(|loss| start.divides(loss));
        let folder = driver.data_folder(status).filter(|_| is_all_lost);
        let unsaved = || {
            let because = driver.unsaved(status).filter(|_| is_named && workload.replicas() == 1)?;
            Some(Cause::new(
                DataNotSaved { store: name.clone(), because },
                container_field(workload, container, "args"),
            ))
        };
        folder.and_then(|folder| off_volume(&name, folder, (workload, container), &start)).or_else(unsaved)
    })
}

/// The cause, if the folder has not outlasted this start of the container.
fn off_volume(
    store: &str,
    folder: &str,
    (workload, container): (&Workload<'_>, &Value),
    start: &Start,
) -> Option<Cause> {
    let store = store.to_owned();
    let folder = folder.to_owned();
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    if let Some(mount) = mount_of(container, &folder) {
        let is_gone = start.is_new_pod && !outlasts_pod(workload, &mount["name"]);
        let volume = text(&mount["name"]);
        let field = Field::new(workload.manifest, format!("volumes[{volume}]"));
        return is_gone.then(|| Cause::new(DataGoesWithPod { store, folder, volume }, field));
    }
    let lasting = list(container, "volumeMounts").find(|mount| outlasts_pod(workload, &mount["name"]));
    let field = match lasting {
        Some(mount) => {
            container_field(workload, container, &format!("volumeMounts[{}].mountPath", text(&mount["name"])))
                .with_value(&mount["mountPath"])
        }
        None => container_field(workload, container, "volumeMounts"),
    };
    Some(Cause::new(DataOnNoVolume { store, folder, mounted: lasting.map(|mount| text(&mount["mountPath"])) }, field))
}
