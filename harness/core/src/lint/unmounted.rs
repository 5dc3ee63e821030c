//! Volume claims of a workload that none of its containers uses.

use super::{Lint, Problem};
use crate::expectation::{Expectation, KEEPS_DATA};
use crate::findings;
use crate::manifests::list;
use crate::manifests::workload::Workload;

findings! {
    Unmounted { claim: String } = "claim-not-mounted"
        => format!("no container mounts its volume claim {claim}, so nothing is kept there when a pod is replaced");
}

pub(super) fn claims(_: &Lint<'_, '_>, workload: &Workload<'_>) -> Vec<(Expectation, Problem)> {
    // A Job may name a claim only to have it bound.
    if !workload.is_serving() {
        return vec![];
    }
    let mounts = workload.all_containers().flat_map(|it| list(it, "volumeMounts").chain(list(it, "volumeDevices")));
    let used: Vec<&str> = mounts.filter_map(|mount| mount["name"].as_str()).collect();
    let templates = list(&workload.manifest.object["spec"], "volumeClaimTemplates").map(|it| &it["metadata"]);
    let named = list(workload.spec(), "volumes").filter(|it| it["persistentVolumeClaim"].is_object());
    let claims = templates.chain(named).filter_map(|it| it["name"].as_str());
    let problem = |claim: &str| (KEEPS_DATA, Problem::warning(claim, Unmounted { claim: claim.to_owned() }));
    claims.filter(|claim| !used.contains(claim)).map(problem).collect()
}

#[cfg(test)]
mod tests {
    use crate::lint::tests::warned;
    use serde_json::json;

    #[test]
    fn a_claim_needs_a_container_that_uses_it() {
        let (templates, named) = (
            json!([{"metadata": {"name": "data"}}]),
            json!([{"name": "data", "persistentVolumeClaim": {"claimName": "db"}}]),
        );
        for (kind, field, expected) in [
            ("StatefulSet", "volumeMounts", false),
            ("StatefulSet", "volumeDevices", false),
            ("StatefulSet", "env", true),
            ("Deployment", "volumeMounts", false),
            ("Deployment", "env", true),
            ("Job", "env", false),
        ] {
            let pod = json!({"metadata": {"labels": {"app": "db"}}, "spec": {"containers": [{"name": "db", field: [{"name": "data"}]}]}});
            let mut object = json!({"kind": kind, "metadata": {"name": "db"}, "spec": {"template": pod}});
            match kind {
                "StatefulSet" => object["spec"]["volumeClaimTemplates"] = templates.clone(),
                _ => object["spec"]["template"]["spec"]["volumes"] = named.clone(),
            }
            assert_eq!(warned(&object.to_string()).concat().contains("volume claim data"), expected, "{kind} {field}");
        }
    }
}
