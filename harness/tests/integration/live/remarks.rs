//! Remarks that a run prints about the manifests before it starts a cluster.

use crate::support::{Place, deployment};

fn mismatches_with_contract_or_cluster_are_reported_before_a_cluster_starts() {
    // Root is needed because the run first installs any missing programs that the system needs.
    live_test::require_root();
    let place = Place::new();
    let system = place.system(|text| {
        let changed = text.replacen("replicasIn: {production: 2}", "replicasIn: {production: 3}", 1);
        assert_ne!(changed, text, "the contract has other replicas by now");
        changed
    });
    let base = system.join("deploy/k8s/base.yaml");
    let extension = "\n---\napiVersion: apiregistration.k8s.io/v1\nkind: APIService\nmetadata: {name: v1.example.com, \
                     annotations: {cert-manager.io/inject-ca-from: a/b}}\nspec: {service: {namespace: a, name: b}, \
                     group: example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1}\n";
    let text = std::fs::read_to_string(&base).expect("the base is there");
    std::fs::write(&base, text + extension).expect("the base can be written");
    let system = system.to_str().expect("a temporary path is text");
    // This scenario checks only the manifests, so it needs no cluster.
    let ended = place.gauntlet(&["run", system, "--only", "deployment.conformance"]);
    ended.assert_stderr(
        1,
        &[
            "the overlay does not match the contract: cordum-safety-kernel (replicas: 2, promised 3)",
            "not applied, since this cluster does not serve their kinds: 1 APIService",
        ],
    );
    assert!(!ended.stderr.contains("bring up the cluster"), "{}", ended.stderr);
}

fn a_contract_without_promises_is_compared_with_the_manifests_too() {
    live_test::require_root();
    let place = Place::new();
    let web = |replicas| deployment("web", Some(replicas), "containers: [{name: web, image: example.com/web:1}]");
    std::fs::write(place.path("shop.yaml"), web(3)).expect("the manifests can be written");
    for command in [&["init", "shop.yaml"][..], &["init", "--accept", "gauntlet"]] {
        place.gauntlet(command).assert_code(0);
    }
    std::fs::write(place.path("shop.yaml"), web(2)).expect("the manifests can be written");
    let ended = place.gauntlet(&["run", "./gauntlet", "--only", "deployment.ready"]);
    ended.assert_stderr(1, &["web (replicas: 2, promised 3)"]);
    assert!(!ended.stderr.contains("bring up the cluster"), "{}", ended.stderr);
}

fn an_omitted_field_has_the_default_of_the_api_server() {
    live_test::require_root();
    let place = Place::new();
    let service =
        "{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {ports: [{port: 80}]}}";
    std::fs::write(place.path("shop.yaml"), service).expect("the manifests can be written");
    for (affinity, code) in [("None", 0), ("ClientIP", 1)] {
        let contract = format!(
            "name: shop\noverlays: {{base: {{path: shop.yaml}}}}\npromises: [{{id: affinity, says: As stated}}]\n\
             objects: [{{kind: Service, has: {{spec: {{sessionAffinity: {affinity}}}}}, promise: affinity}}]\n"
        );
        std::fs::write(place.path("system.yaml"), contract).expect("the contract can be written");
        place.gauntlet(&["run", ".", "--only", "deployment.conformance"]).assert_code(code);
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        mismatches_with_contract_or_cluster_are_reported_before_a_cluster_starts,
        #[slow]
        an_omitted_field_has_the_default_of_the_api_server,
        a_contract_without_promises_is_compared_with_the_manifests_too,
    ]
}
