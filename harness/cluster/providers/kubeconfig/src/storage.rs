//! Checks that a cluster can supply volumes for a system's PVCs before anything is created.
//!
//! A PVC that names no class gets the default class. If there is no default, or the named class does not exist, the PVC
//! binds to an available, statically provisioned volume with the same class name. The check considers the classes and
//! volumes in the system's manifests as well as those already in the cluster.

use gauntlet_cluster::access::Access;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::PersistentVolume;
use k8s_openapi::api::storage::v1::StorageClass;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeMap;

const DEFAULT_CLASS: &str = "storageclass.kubernetes.io/is-default-class";

/// The number of PVCs or volumes per storage class. The empty name means no class.
type Counts = BTreeMap<String, u64>;

/// Checks that every PVC in `objects` can get a volume. A shortage fails the whole run, because the system could not
/// start.
///
/// # Errors
/// There are fewer volumes than PVCs.
pub async fn check(access: &Access, objects: &[&Value]) -> Result<(), Error> {
    let pvcs: Vec<Pvcs> = objects.iter().copied().flat_map(pvcs).collect();
    if pvcs.is_empty() {
        return Ok(());
    }
    let classes: Api<StorageClass> = Api::all(access.client.clone());
    let classes = classes.list(&ListParams::default()).await.with_context(|| "cannot list storage classes")?;
    let wanted = statically_provisioned(&pvcs, &[classes.items, parse_kind(objects)].concat());
    if wanted.is_empty() {
        return Ok(());
    }
    let volumes: Api<PersistentVolume> = Api::all(access.client.clone());
    let existing = match volumes.list(&ListParams::default()).await {
        Ok(found) => found.items,
        // Volumes are cluster-scoped, so the user may not be allowed to list them.
        Err(kube::Error::Api(status)) if status.code == 403 => vec![],
        Err(error) => return Err(error).with_context(|| "cannot list volumes"),
    };
    check_enough_volumes(&wanted, &free(&existing, &parse_kind(objects)))
}

/// The objects of one kind. Invalid ones are left out: the API will refuse them.
fn parse_kind<K: k8s_openapi::Resource + DeserializeOwned>(objects: &[&Value]) -> Vec<K> {
    objects
        .iter()
        .filter(|object| object["kind"] == K::KIND)
        .filter_map(|object| K::deserialize(*object).ok())
        .collect()
}

/// Counts the cluster's available volumes and the volumes in the system's manifests, by storage class.
fn free(existing: &[PersistentVolume], from_manifests: &[PersistentVolume]) -> Counts {
    let is_available = |volume: &&PersistentVolume| {
        volume.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Available")
    };
    let class = |volume: &PersistentVolume| volume.spec.as_ref()?.storage_class_name.clone();
    count(
        existing.iter().filter(is_available).chain(from_manifests).map(|volume| (class(volume).unwrap_or_default(), 1)),
    )
}

/// PVCs that an object creates.
#[derive(Debug, PartialEq, Eq)]
struct Pvcs {
    /// `None` means the default class.
    class: Option<String>,
    number: u64,
}

fn pvcs(object: &Value) -> Vec<Pvcs> {
    let spec = &object["spec"];
    let class = |pvc: &Value| pvc["spec"]["storageClassName"].as_str().map(str::to_owned);
    match object["kind"].as_str() {
        Some("PersistentVolumeClaim") => vec![Pvcs { class: class(object), number: 1 }],
        Some("StatefulSet") => {
            let number = spec["replicas"].as_u64().unwrap_or(1);
            let templates = spec["volumeClaimTemplates"].as_array().into_iter().flatten();
            templates.map(|pvc| Pvcs { class: class(pvc), number }).collect()
        }
        _ => vec![],
    }
}

/// The PVCs that no storage class provisions dynamically.
fn statically_provisioned(pvcs: &[Pvcs], classes: &[StorageClass]) -> Counts {
    let is_dynamic = |pvc: &&Pvcs| match &pvc.class {
        Some(name) => classes.iter().any(|class| class.name_any() == *name),
        None => classes.iter().any(is_default),
    };
    let others = pvcs.iter().filter(|pvc| !is_dynamic(pvc));
    count(others.map(|pvc| (pvc.class.clone().unwrap_or_default(), pvc.number)))
}

fn count(each: impl Iterator<Item = (String, u64)>) -> Counts {
    each.fold(Counts::new(), |mut counts, (class, number)| {
        *counts.entry(class).or_default() += number;
        counts
    })
}

fn check_enough_volumes(wanted: &Counts, free: &Counts) -> Result<(), Error> {
    let lacks: Vec<String> = wanted
        .iter()
        .map(|(class, wanted)| (class, wanted, free.get(class).copied().unwrap_or(0)))
        .filter(|(_, wanted, free)| free < wanted)
        .map(|(class, wanted, free)| match class.as_str() {
            "" => format!("{wanted} PVCs get no class, and {free} free volumes without one can be seen"),
            _ => format!("{wanted} PVCs name the class `{class}`, and {free} free volumes of it can be seen"),
        })
        .collect();
    if lacks.is_empty() {
        return Ok(());
    }
    let lacks = lacks.join("\n  ");
    Err(Error::input(format!("the cluster has no storage class that provisions volumes for the system:\n  {lacks}"))
        .hint("make a class the default one, name one of the cluster's in the overlay, or create PersistentVolumes"))
}

fn is_default(class: &StorageClass) -> bool {
    class.annotations().get(DEFAULT_CLASS).is_some_and(|value| value == "true")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn counts(of: &[(&str, u64)]) -> Counts {
        of.iter().map(|(class, number)| ((*class).to_owned(), *number)).collect()
    }

    #[test]
    fn every_replica_of_a_set_makes_a_pvc_of_each_template() {
        let templates = json!([{"spec": {}}, {"spec": {"storageClassName": "fast"}}]);
        let expected_pvcs = |class: Option<&str>, number| Pvcs { class: class.map(str::to_owned), number };
        for (object, expected) in [
            (
                json!({"kind": "StatefulSet", "spec": {"replicas": 3, "volumeClaimTemplates": templates}}),
                vec![expected_pvcs(None, 3), expected_pvcs(Some("fast"), 3)],
            ),
            (
                json!({"kind": "StatefulSet", "spec": {"volumeClaimTemplates": [{"spec": {}}]}}),
                vec![expected_pvcs(None, 1)],
            ),
            (
                json!({"kind": "PersistentVolumeClaim", "spec": {"storageClassName": ""}}),
                vec![expected_pvcs(Some(""), 1)],
            ),
            (json!({"kind": "Deployment", "spec": {"replicas": 2}}), vec![]),
        ] {
            assert_eq!(pvcs(&object), expected, "{object}");
        }
    }

    #[test]
    fn only_pvcs_that_no_class_serves_take_volumes_made_by_hand() {
        let class = |name: &str, is_default: &str| -> StorageClass {
            let annotations = json!({DEFAULT_CLASS: is_default});
            serde_json::from_value(json!({"metadata": {"name": name, "annotations": annotations}, "provisioner": "p"}))
                .unwrap()
        };
        let wanted = [(None, 10), (Some("fast"), 3), (Some(""), 1)]
            .map(|(class, number)| Pvcs { class: class.map(str::to_owned), number });
        for (classes, expected) in [
            (vec![], counts(&[("", 11), ("fast", 3)])),
            (vec![class("standard", "true")], counts(&[("", 1), ("fast", 3)])),
            (vec![class("fast", "false")], counts(&[("", 11)])),
            (vec![class("fast", "true")], counts(&[("", 1)])),
        ] {
            assert_eq!(statically_provisioned(&wanted, &classes), expected, "{classes:?}");
        }
    }

    #[test]
    fn free_volumes_count_for_pvcs_of_their_class_only() {
        for (free, problem) in [
            (counts(&[("", 11), ("fast", 3)]), None),
            (counts(&[("", 20), ("fast", 2)]), Some("3 PVCs name the class `fast`, and 2 free volumes")),
            (counts(&[("fast", 3)]), Some("11 PVCs get no class, and 0 free volumes")),
        ] {
            let error = check_enough_volumes(&counts(&[("", 11), ("fast", 3)]), &free).err();
            assert_eq!(error.is_some(), problem.is_some(), "{free:?}");
            if let Some(error) = error
                && let Some(problem) = problem
            {
                assert!(error.message.contains(problem), "{error}");
            }
        }
    }

    #[test]
    fn classes_and_volumes_of_the_manifests_count_like_those_of_the_cluster() {
        let volume = |class: Value, phase: Value| {
            let spec = json!({"storageClassName": class});
            json!({"apiVersion": "v1", "kind": "PersistentVolume", "spec": spec, "status": {"phase": phase}})
        };
        let class = json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "files"},
            "provisioner": "p"});
        let own = [&class, &volume(json!("fast"), Value::Null)];
        let wanted = ["files", "fast"].map(|class| Pvcs { class: Some(class.to_owned()), number: 2 });
        assert_eq!(statically_provisioned(&wanted, &parse_kind(&own)), counts(&[("fast", 2)]));
        let existing = [
            &volume(Value::Null, json!("Available")),
            &volume(json!("fast"), json!("Available")),
            &volume(Value::Null, json!("Bound")),
            &volume(json!("fast"), json!("Released")),
        ];
        assert_eq!(free(&parse_kind(&existing), &parse_kind(&own)), counts(&[("", 1), ("fast", 2)]));
    }
}
