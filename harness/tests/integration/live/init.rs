//! Tests `gauntlet init`, which proposes a contract from manifests. The proposed promises affect no verdict until the
//! user confirms them.

use crate::support::{Ended, Place, deployment};

/// A shop with the workloads `front` and `orders`. A NetworkPolicy lets only `front` reach `orders`.
fn shop() -> String {
    let front =
        deployment("front", None, "containers: [{name: front, image: 'shop/front:1', ports: [{containerPort: 8080}]}]");
    let orders = deployment(
        "orders",
        None,
        "containers: [{name: orders, image: 'shop/orders:1', ports: [{containerPort: 9000}]}]",
    );
    ["{apiVersion: v1, kind: Namespace, metadata: {name: shop}}\n", &front, &orders, POLICY].join("---\n")
}

const POLICY: &str = r#"apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: orders, namespace: shop}
spec:
  podSelector: {matchLabels: {app: orders}}
  policyTypes: [Ingress]
  ingress:
    - from: [{podSelector: {matchLabels: {app: front}}}]
      ports: [{port: 9000}]
"#;

/// Asserts exit code 2, these messages on stderr, and that nothing was written.
fn assert_refused(place: &Place, ended: &Ended, says: &[&str]) {
    ended.assert_stderr(2, says);
    assert!(!place.path("gauntlet").exists(), "something was written");
}

fn unreadable_manifests_are_invalid_input_and_nothing_is_written() {
    let place = Place::new();
    place.write("idle/all.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}\n");
    place.write("odd/all.yaml", "a: [\n");
    place.write("raw/web.yaml", "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: {{ .Release.Name }}\n");
    place.write("tree/live/kustomization.yaml", "resources: []\n");
    place.write("nameless.yaml", "{apiVersion: apps/v1, kind: Deployment, metadata: {generateName: a-}}\n");
    std::fs::create_dir(place.path("empty")).expect("a directory");
    for (from, says) in [
        ("nowhere", ["cannot read nowhere", "hint: name a directory with a kustomization.yaml"]),
        ("empty", ["has no kustomization.yaml and no manifests", "hint: give the path of a kustomization"]),
        ("idle", ["idle has 1 objects and no workload among them", "hint: a contract describes Deployments"]),
        ("odd", ["all.yaml:", "error: "]),
        ("raw", ["web.yaml:", "hint: Helm templates are rendered with their whole chart: name its directory"]),
        ("tree", ["tree contains overlays, but is not one itself", "hint: name one of them: "]),
        ("nameless.yaml", ["no workload among them", "hint: 1 of them have no `metadata.name`"]),
    ] {
        assert_refused(&place, &place.gauntlet(&["init", from]), &says);
    }
}

fn a_kustomization_that_does_not_render_is_invalid_input() {
    let place = Place::with_files(&[("broken/kustomization.yaml", "resources: [nowhere.yaml]\n")]);
    assert_refused(&place, &place.gauntlet(&["init", "broken"]), &["does not render", "nowhere.yaml", "hint: see it"]);
}

fn an_existing_contract_is_never_replaced() {
    let place = Place::with_files(&[("shop.yaml", &shop())]);
    let contract = place.path("gauntlet/system.yaml");
    place.write("gauntlet/system.yaml", "confirmed: long ago\n");
    place.gauntlet(&["init", "shop.yaml"]).assert_stderr(2, &["system.yaml exists already, and nothing was written"]);
    assert_eq!(std::fs::read_to_string(&contract).unwrap(), "confirmed: long ago\n");

    let ended = place.gauntlet(&["init", "shop.yaml", "--into", "shop.yaml/there"]);
    ended.assert_stderr(2, &["is a file, so nothing can be put into"]);

    std::fs::remove_file(&contract).unwrap();
    assert_eq!(place.gauntlet(&["init", "shop.yaml"]).code, 0);
    assert!(std::fs::read_to_string(&contract).unwrap().contains("name: shop\n"));
    assert!(place.path("gauntlet/system.schema.json").is_file());

    std::fs::remove_file(&contract).unwrap();
    assert_eq!(place.gauntlet(&["init", "shop.yaml"]).code, 0, "the schema alone is no obstacle");
}

fn an_overlay_is_referred_to() {
    let place = Place::with_files(&[("deploy/base/shop.yaml", &shop())]);
    let base = "resources: [shop.yaml]\nconfigMapGenerator: [{name: made, namespace: shop, literals: [a=b]}]\n";
    place.write("deploy/base/kustomization.yaml", base);
    place.write("deploy/live/kustomization.yaml", "resources: [../base]\nnamePrefix: live-\n");
    place.gauntlet(&["init", "deploy/live", "--into", "here/system"]).assert_code(0);
    let text = std::fs::read_to_string(place.path("here/system/system.yaml")).unwrap();
    for expected in
        ["overlays: {live: {path: \"../../deploy/live\", default: true}}", "  - {name: live-front, kind: Deployment,"]
    {
        assert!(text.contains(expected), "{expected} is not in\n{text}");
    }
    place.gauntlet(&["list", "--system", "here/system"]).assert_code(0);
}

fn a_directory_of_manifests_gets_a_kustomization_that_refers_to_them() {
    let place = Place::new();
    place.write("manifests/shop/templates/shop.yaml", &shop());
    place.write(
        "manifests/shop/more.yaml",
        "{apiVersion: v1, kind: List, items: [{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}]}\n",
    );
    place.write("manifests/.cache/old.yaml", "a: [\n");
    place.gauntlet(&["init", "manifests"]).assert_code(0);
    let text = std::fs::read_to_string(place.path("gauntlet/deploy/manifests/kustomization.yaml")).unwrap();
    let files =
        ["shop/more.yaml", "shop/templates/shop.yaml"].map(|file| format!("  - \"../../../manifests/{file}\"\n"));
    assert_eq!(text, format!("resources:\n{}", files.concat()));
}

fn accept_requires_an_existing_proposal() {
    let place = Place::with_files(&[("good/shop.yaml", &shop())]);
    let early = place.gauntlet(&["init", "good", "--into", "con", "--accept"]);
    early.assert_stderr(2, &["--accept confirms a proposal that you have read", "gauntlet init --accept con"]);
    assert!(!place.path("con").exists(), "something was written");

    assert_eq!(place.gauntlet(&["init", "good", "--into", "con"]).code, 0);
    place.gauntlet(&["init", "--accept", "con"]).assert_code(0);
    let text = std::fs::read_to_string(place.path("con/system.yaml")).unwrap();
    assert!(!text.contains("unconfirmed: true"), "{text}");
}

fn matrix(place: &Place) -> Ended {
    place.gauntlet(&["run", "./gauntlet", "--nodes", "2", "--stubs", "--only", "network.matrix"])
}

fn a_failed_unconfirmed_promise_fails_only_once_confirmed() {
    live_test::require_root();
    let place = Place::new();
    let contract = place.path("gauntlet/system.yaml");
    place.write("shop.yaml", &shop());
    assert_eq!(place.gauntlet(&["init", "shop.yaml"]).code, 0);
    let open = shop().replace("from: [{podSelector: {matchLabels: {app: front}}}]", "from: []");
    assert_ne!(open, shop());
    place.write("shop.yaml", &open);

    let unconfirmed = matrix(&place);
    unconfirmed.assert_stdout(
        0,
        &[
            "network.matrix  passed",
            "the promise is not confirmed",
            "1 of 1 promises are unconfirmed and affect no verdict: network",
            "stubs ran in place of the programs of",
        ],
    );
    assert!(!unconfirmed.stderr.contains("check failed"), "{}", unconfirmed.stderr);

    let text = std::fs::read_to_string(&contract).unwrap();
    place.write("gauntlet/system.yaml", &text.replace("unconfirmed: true", "unconfirmed: false"));
    let confirmed = matrix(&place);
    confirmed.assert_stdout(1, &["network.matrix  failed"]);
    assert!(confirmed.stderr.contains("check failed"), "{}", confirmed.stderr);

    place.write("shop.yaml", &shop());
    matrix(&place).assert_code(0);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        a_failed_unconfirmed_promise_fails_only_once_confirmed,
        unreadable_manifests_are_invalid_input_and_nothing_is_written,
        a_kustomization_that_does_not_render_is_invalid_input,
        an_existing_contract_is_never_replaced,
        an_overlay_is_referred_to,
        accept_requires_an_existing_proposal,
        a_directory_of_manifests_gets_a_kustomization_that_refers_to_them,
    ]
}
