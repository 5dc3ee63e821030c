//! Volume claims of a StatefulSet that none of its containers uses.

use super::{Lint, Problem};
use crate::expectation::{Expectation, KEEPS_DATA};
use crate::findings;
use crate::manifests::workload::Workload;
use crate::manifests::{Manifest, list};

findings! {
    Unmounted { claim: String } = "claim-not-mounted"
        => format!("no container mounts its volume claim {claim}, so nothing is kept there when a pod is replaced");
}

pub(super) fn claims(_: &Lint<'_, '_>, set: &Manifest) -> Vec<(Expectation, Problem)> {
    let containers = Workload::of(set).into_iter().flat_map(|workload| workload.all_containers());
    let mounts = containers.flat_map(|it| list(it, "volumeMounts").chain(list(it, "volumeDevices")));
    let used: Vec<&str> = mounts.filter_map(|mount| mount["name"].as_str()).collect();
    let claims = list(&set.object["spec"], "volumeClaimTemplates").filter_map(|it| it["metadata"]["name"].as_str());
    let problem = |claim: &str| (KEEPS_DATA, Problem::warning(claim, Unmounted { claim: claim.to_owned() }));
    claims.filter(|claim| !used.contains(claim)).map(problem).collect()
}

#[cfg(test)]
mod tests {
    use crate::lint::tests::warned;

    #[test]
    fn a_claim_needs_a_container_that_uses_it() {
        for (field, expected) in [("volumeMounts", false), ("volumeDevices", false), ("env", true)] {
            let set = format!(
                "{{kind: StatefulSet, metadata: {{name: db}}, spec: {{volumeClaimTemplates: [{{metadata: {{name: data}}}}], \
                 template: {{spec: {{containers: [{{name: db, {field}: [{{name: data}}]}}]}}}}}}}}"
            );
            assert_eq!(warned(&set).concat().contains("volume claim data"), expected, "{field}");
        }
    }
}
