//! The real Argo CD syncs the repository of `docs/gitops` on one cluster, and Gauntlet deploys it on another.
//! Both API servers add the same defaults, so all other fields can be compared.

use crate::support::{Place, Retained, assert_says, copy_directory, in_harness, releases};
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::host::apt;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use test_servers::stdout_of;

/// Keys by which Argo CD, Gauntlet and Kubernetes track objects.
const TRACKING: [&str; 8] = [
    "argocd.argoproj.io/tracking-id",
    "kubectl.kubernetes.io/last-applied-configuration",
    "gauntlet.test/run",
    "deployment.kubernetes.io/revision",
    "batch.kubernetes.io/controller-uid",
    "batch.kubernetes.io/job-name",
    "controller-uid",
    "job-name",
];

/// Fields that each cluster fills in differently.
const OF_CLUSTER: [&str; 7] =
    ["status", "uid", "resourceVersion", "generation", "creationTimestamp", "clusterIP", "clusterIPs"];

/// Kinds that are not compared, because in this test only Kubernetes itself creates such objects.
const DERIVED: [&str; 3] = ["Endpoints", "Event", "PodMetrics"];

/// Each field of each object, as `Kind namespace/name/path = value`.
type Fields = BTreeSet<String>;

fn add_fields(path: &str, value: &Value, fields: &mut Fields) {
    let children: BTreeMap<String, &Value> = match value {
        Value::Object(map) => map.iter().map(|(key, child)| (key.clone(), child)).collect(),
        Value::Array(items) => items.iter().enumerate().map(|(at, child)| (at.to_string(), child)).collect(),
        _ => BTreeMap::new(),
    };
    if children.is_empty() {
        fields.insert(format!("{path} = {value}"));
    }
    for (key, child) in
        children.iter().filter(|(key, _)| !TRACKING.iter().chain(&OF_CLUSTER).any(|ignored| ignored == key))
    {
        add_fields(&format!("{path}/{key}"), child, fields);
    }
}

fn is_of_repository(object: &Value) -> bool {
    let metadata = &object["metadata"];
    let namespace = metadata["namespace"].as_str().or(metadata["name"].as_str()).unwrap();
    !["kube-", "gauntlet", "argocd"].iter().any(|prefix| namespace.starts_with(prefix))
        && !DERIVED.iter().any(|kind| object["kind"] == *kind)
        && !["kube-root-ca.crt", "kubernetes"].iter().any(|name| metadata["name"] == *name)
        && metadata["ownerReferences"].is_null()
}

fn fields(objects: &[Value]) -> Fields {
    let mut fields = Fields::new();
    objects
        .iter()
        .filter(|object| is_of_repository(object))
        .for_each(|object| add_fields(&name_of(object), object, &mut fields));
    fields
}

/// Runs kubectl on the cluster that a run with `--keep` has left in the test's directory.
fn kubectl(place: &Place, arguments: &[&str]) -> String {
    let clusters = std::fs::read_dir(place.path("state/clusters")).unwrap();
    let kubeconfig = clusters.map(|entry| entry.unwrap().path().join("kubeconfig")).find(|file| file.exists()).unwrap();
    stdout_of(Command::new(releases::kubectl()).arg("--kubeconfig").arg(kubeconfig).args(arguments))
}

/// Deploys with a smoke test, which injects no faults. Returns the fields of the deployed namespaces and objects.
fn deployed(place: &Place, run: &[&str]) -> Fields {
    let _retained = Retained(place);
    place.gauntlet(&[run, &["--smoke", "--skip", "manifests", "--keep"]].concat()).assert_code(0);
    let kinds = kubectl(place, &["api-resources", "--namespaced", "--verbs=list", "--output=name"]);
    let kinds = Vec::from_iter(kinds.lines().chain(["namespaces"])).join(",");
    let list: Value = kubectl(place, &["get", &kinds, "--all-namespaces", "--output=json"]).parse().unwrap();
    let objects = list["items"].as_array().unwrap();
    assert_order(objects);
    fields(objects)
}

/// Asserts that each step of syncing the application `web` waited for the step before it. The last hook no longer
/// exists, so its time is taken from its events.
fn assert_order(objects: &[Value]) {
    let steps = [
        ("Job shop/live-prepare", "/status/completionTime"),
        ("Deployment shop/live-web", "/metadata/creationTimestamp"),
        ("Deployment shop/live-web", "/status/conditions/0/lastUpdateTime"),
        ("PodDisruptionBudget shop/live-web", "/metadata/creationTimestamp"),
        ("Event shop/live-check.", "/metadata/creationTimestamp"),
    ];
    let times = steps.map(|(name, field)| {
        let named = objects.iter().filter(|object| name_of(object).starts_with(name));
        named.filter_map(|object| object.pointer(field)?.as_str()).min().expect(name)
    });
    assert!(times.is_sorted(), "{steps:?}: {times:?}");
}

fn argo_cd_syncs_what_gauntlet_resolves_and_that_passes_the_default_run() {
    live_test::require_root();
    tokio::runtime::Runtime::new().unwrap().block_on(apt::install(&["mmdebstrap"])).unwrap();
    let example = in_harness("../docs/gitops");
    let checkout = Place::new();
    copy_directory(&example.join("repository"), &checkout.path(""));
    let resolved = deployed(&checkout, &["run", ".", "--app", "shop"]);

    // For the run with Argo CD, the repository exists only inside the image of the Git server.
    let place = Place::new();
    assert!(Command::new(example.join("build-image")).arg(place.path("argocd.tar")).status().unwrap().success());
    std::fs::copy(example.join("argocd.yaml"), place.path("argocd.yaml")).unwrap();
    std::fs::copy(example.join("repository/shop.yaml"), place.path("shop.yaml")).unwrap();
    let run = ["run", "argocd.yaml", "shop.yaml", "--image-archive", "argocd.tar"];
    let synced = deployed(&place, &run);
    assert!(synced == resolved, "only Argo CD: {:#?}\nonly Gauntlet: {:#?}", &synced - &resolved, &resolved - &synced);
    for expected in
        ["Deployment shop/live-web/spec/replicas = 2", "ConfigMap shop/europe", "Job stock/north-post-upgrade"]
    {
        assert!(synced.iter().any(|field| field.starts_with(expected)), "{expected} is not in {synced:#?}");
    }

    let says = ["also tested: Deployment shop/live-web", "pod.kill passed", "drain.nodes passed"];
    let ended = place.gauntlet(&run);
    assert_says(&ended, 0, &says);
    // Find the row of `live-web` in the summary table. Its list of faults may wrap onto lines with a deeper indent.
    let (_, rest) = ended.stdout.rsplit_once("\n  live-web ").unwrap_or_default();
    let lines = rest.lines().enumerate().take_while(|(index, line)| *index == 0 || line.starts_with("   "));
    let row: String = lines.map(|(_, line)| line).collect();
    assert!(row.contains("health checks") && row.contains("kill"), "{}", ended.stdout);
}

fn the_comparison_sees_every_field_and_object_but_those_for_tracking() {
    let object =
        |labels: Value| json!({"kind": "Secret", "metadata": {"name": "a", "namespace": "b", "labels": labels}});
    let base = fields(&[object(json!({"app": "web"}))]);
    assert_eq!(fields(&[object(json!({"app": "web", "gauntlet.test/run": "1"}))]), base);
    for labels in [json!({"app": "db"}), json!({"app": "web", "stage": "live"}), json!({})] {
        assert_ne!(fields(&[object(labels)]), base);
    }
    assert_ne!(fields(&[]), base);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        argo_cd_syncs_what_gauntlet_resolves_and_that_passes_the_default_run,
        the_comparison_sees_every_field_and_object_but_those_for_tracking,
    ]
}
