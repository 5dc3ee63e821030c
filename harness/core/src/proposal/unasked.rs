//! Properties that no client tests in a run without a contract, although a reader may assume that they were judged.

use super::stores;
use crate::manifests::workload::Workload;
use crate::manifests::{Manifests, list};

/// A remark that lists the untested properties, if there are any.
pub fn unasked(known: &Manifests<'_>) -> Option<String> {
    let of = |is_it: &dyn Fn(&Workload<'_>) -> bool| {
        let workloads = known
            .workloads
            .iter()
            .filter(|workload| workload.is_serving() && workload.initial_replicas() > 0 && is_it(workload));
        workloads.map(|workload| workload.name).collect::<Vec<&str>>().join(", ")
    };
    let is_headless = |workload: &Workload<'_>| {
        let mut services = known.services(workload).peekable();
        let has_one = services.peek().is_some();
        workload.replicas() > 1 && has_one && services.all(|service| service.object["spec"]["clusterIP"] == "None")
    };
    let is_volatile = |workload: &Workload<'_>| stores::is_store(known, workload) && !has_persistent_volume(workload);
    let things = [
        ("that replicas with only a headless Service answer during faults", of(&is_headless)),
        ("data durability, since stores without a persistent volume lose data with their pods", of(&is_volatile)),
    ];
    let things = things.into_iter().filter(|(_, names)| !names.is_empty());
    let things: Vec<String> = things.map(|(what, names)| format!("{what} ({names})")).collect();
    (!things.is_empty()).then(|| format!("not judged without a contract: {}", things.join("; ")))
}

fn has_persistent_volume(workload: &Workload<'_>) -> bool {
    const OF_POD: [&str; 6] = ["name", "configMap", "downwardAPI", "emptyDir", "projected", "secret"];
    let mut sources = list(workload.spec(), "volumes").filter_map(|volume| volume.as_object()).flat_map(|it| it.keys());
    list(&workload.manifest.object["spec"], "volumeClaimTemplates").next().is_some()
        || sources.any(|source| !OF_POD.contains(&source.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::manifests::Manifest;
    use serde_json::{Value, json};

    fn remark(image: &str, volume: &Value, address: &str) -> String {
        let spec = json!({"containers": [{"name": "db", "image": image}], "volumes": [volume]});
        let template = json!({"metadata": {"labels": {"app": "db"}}, "spec": spec});
        let objects = [
            json!({"kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {"replicas": 3, "template": template}}),
            json!({"kind": "Service", "metadata": {"name": "db"}, "spec": {"clusterIP": address, "selector": {"app": "db"}}}),
        ];
        unasked(&Manifests::of(&Manifest::rendered(&objects))).unwrap_or_default()
    }

    #[test]
    fn headless_replicas_and_stores_without_volumes_are_named() {
        let (empty, claim) = (json!({"name": "a", "emptyDir": {}}), json!({"name": "a", "persistentVolumeClaim": {}}));
        assert_eq!(remark("postgres:17", &claim, ""), "");
        assert_eq!(remark("example.com/web:1", &empty, ""), "");
        assert!(remark("postgres:17", &empty, "").ends_with("lose data with their pods (db)"));
        assert!(remark("postgres:17", &claim, "None").ends_with("answer during faults (db)"));
    }
}
