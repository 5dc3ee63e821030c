//! Properties that no client tests in a run without a contract, although a reader may assume that they were judged.

use super::stores;
use gauntlet_core::finding::Finding;
use gauntlet_core::findings;
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifests, list};

findings! {
    pub NeedsContract { headless: Vec<String>, without_volume: Vec<String> } = "needs-contract"
        => needs_contract(headless, without_volume);
}

/// A remark that lists the untested properties, if there are any.
pub fn unasked(known: &Manifests<'_>) -> Option<Finding> {
    let workloads_where = |is_it: &dyn Fn(&Workload<'_>) -> bool| {
        let workloads = known
            .workloads
            .iter()
            .filter(|workload| workload.is_serving() && workload.initial_replicas() > 0 && is_it(workload));
        workloads.map(|workload| workload.name.to_owned()).collect::<Vec<String>>()
    };
    let is_headless = |workload: &Workload<'_>| {
        let mut services = known.services(workload).peekable();
        let has_one = services.peek().is_some();
        workload.replicas() > 1 && has_one && services.all(|service| service.object["spec"]["clusterIP"] == "None")
    };
    let is_volatile = |workload: &Workload<'_>| stores::is_store(known, workload) && !has_persistent_volume(workload);
    let headless = workloads_where(&is_headless);
    let without_volume = workloads_where(&is_volatile);
    (!headless.is_empty() || !without_volume.is_empty())
        .then_some(Finding::from(NeedsContract { headless, without_volume }))
}

fn has_persistent_volume(workload: &Workload<'_>) -> bool {
    const OF_POD: [&str; 6] = ["name", "configMap", "downwardAPI", "emptyDir", "projected", "secret"];
    let mut sources = list(workload.spec(), "volumes").filter_map(|volume| volume.as_object()).flat_map(|it| it.keys());
    list(&workload.manifest.object["spec"], "volumeClaimTemplates").next().is_some()
        || sources.any(|source| !OF_POD.contains(&source.as_str()))
}

fn needs_contract(headless: &[String], without_volume: &[String]) -> String {
    let parts = super::undecided::with_workloads(&[
        ("that replicas with only a headless Service answer during faults", headless),
        ("data durability, since stores without a persistent volume lose data with their pods", without_volume),
    ]);
    format!("not judged without a contract: {}", parts.join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::manifests::Manifest;
    use serde_json::{Value, json};

    fn remark(image: &str, volume: &Value, address: &str) -> Option<Finding> {
        let spec = json!({"containers": [{"name": "db", "image": image}], "volumes": [volume]});
        let template = json!({"metadata": {"labels": {"app": "db"}}, "spec": spec});
        let objects = [
            json!({"kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {"replicas": 3, "template": template}}),
            json!({
                "kind": "Service",
                "metadata": {"name": "db"},
                "spec": {"clusterIP": address, "selector": {"app": "db"}},
            }),
        ];
        unasked(&Manifests::new(&Manifest::rendered(&objects)))
    }

    #[test]
    fn headless_replicas_and_stores_without_volumes_are_named() {
        let empty = json!({"name": "a", "emptyDir": {}});
        let claim = json!({"name": "a", "persistentVolumeClaim": {}});
        assert_eq!(remark("postgres:17", &claim, ""), None);
        assert_eq!(remark("example.com/web:1", &empty, ""), None);
        let volatile = Finding::from(NeedsContract { headless: vec![], without_volume: vec!["db".into()] });
        assert_eq!(remark("postgres:17", &empty, ""), Some(volatile));
        let headless = Finding::from(NeedsContract { headless: vec!["db".into()], without_volume: vec![] });
        assert_eq!(remark("postgres:17", &claim, "None"), Some(headless));
    }
}
