//! Tests custom resources with and without their operator (the example in `docs/operator`), and runs on several
//! Kubernetes versions.

use crate::support::{Ended, Place, assert_says, in_harness, run_as_root};
use gauntlet_cluster::host::{self, apt, programs};
use gauntlet_machine::programs::{Finder, releases};
use std::process::Command;
use std::sync::LazyLock;

const DEFINITION: &str = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: queues.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Queue, plural: queues}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties: {size: {type: integer}}
              x-kubernetes-validations: [{rule: self.size % 2 == 1, message: the size must be odd}]
";

const PAUSE: &str = "
{apiVersion: apps/v1, kind: Deployment, metadata: {name: idle}, spec: {selector: {matchLabels: {app: idle}},
  template: {metadata: {labels: {app: idle}}, spec: {containers: [{name: idle, image: 'registry.k8s.io/pause:3.10'}]}}}}
";

fn queue(size: u8) -> String {
    format!("{{apiVersion: example.com/v1, kind: Queue, metadata: {{name: jobs}}, spec: {{size: {size}}}}}\n")
}

fn lint_judges_rules_of_definitions_unless_it_has_no_api_server() {
    let manifests = format!("{DEFINITION}---\n{}", queue(2));
    let lint = |options: &[&str]| {
        Place::with_files(&[("all.yaml", &manifests)]).gauntlet(&[&["lint", "all.yaml"], options].concat())
    };
    assert_says(&lint(&[]), 1, &["the size must be odd"]);
    assert_says(&lint(&["--rules-only"]), 0, &["no findings (rules only)"]);
    assert_says(
        &lint(&["--kubernetes", "1.99", "--no-install"]),
        3,
        &["not checked", "v1.99.0/bin/linux", "kubernetes-1.99.0"],
    );
}

fn a_resource_for_which_nothing_is_created_is_named_and_inconclusive() {
    let files = [("operator.yaml", &*format!("{DEFINITION}---{PAUSE}")), ("app.yaml", &queue(3))];
    let ended = run_as_root(&files, "operator.yaml app.yaml --smoke --skip manifests --nodes 1");
    assert_says(&ended, 3, &["nothing was created for Queue", "not tested, since nothing was created for them: Queue"]);
}

fn a_release_is_qualified_on_each_version_in_one_report() {
    // Kubernetes 1.32 has removed this version of the API.
    let old = "{apiVersion: flowcontrol.apiserver.k8s.io/v1beta3, kind: FlowSchema, metadata: {name: old},
        spec: {priorityLevelConfiguration: {name: global-default}}}";
    let ended = run_as_root(&[("all.yaml", &format!("{old}\n---{PAUSE}"))], "all.yaml --smoke --kubernetes 1.34,1.31");
    let says =
        ["deployment.ready@1.34.3 failed", "deployment.ready@1.31.4 passed", "deployment.manifests@1.31.4 passed"];
    assert_says(&ended, 1, &says);
}

fn example(file: &str) -> String {
    in_harness("../docs/operator").join(file).display().to_string()
}

/// The archive with the operator's image, built once.
fn image() -> &'static str {
    static ARCHIVE: LazyLock<String> = LazyLock::new(|| {
        let archive = format!("{}/operator.tar", env!("CARGO_TARGET_TMPDIR"));
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(apt::install(&["mmdebstrap", "python3-pip"])).unwrap();
        runtime.block_on(host::ensure_helm(false)).unwrap();
        runtime.block_on(Finder::default().ensure(&releases::traefik(), false)).unwrap();
        let traefik = programs::find("traefik").unwrap();
        assert!(Command::new(example("build-image")).arg(&archive).arg(traefik).status().unwrap().success());
        archive
    });
    live_test::require_root();
    &ARCHIVE
}

fn run_example(more: &[&str]) -> Ended {
    let chart = example("chart");
    let board = example("board.yaml");
    let image = image();
    Place::new().gauntlet(&[&["run", &chart, &board], more, &["--image-archive", image]].concat())
}

fn what_an_operator_creates_is_drained_and_requested_through_the_deployments_traefik() {
    let ended = run_example(&[&example("traefik.yaml"), "--only", "drain.nodes,ingress.routes"]);
    assert_says(&ended, 0, &["also tested: StatefulSet default/news", "news-by-ingress", "2 passed"]);
}

fn a_webhook_that_must_admit_its_only_pod_fails_the_drain() {
    let ended = run_example(&["--only", "drain.nodes", "--values", &example("mutants/lone-webhook.yaml")]);
    assert_says(&ended, 1, &["drain.nodes failed", "board-operator 0/1 ready"]);
}

fn a_pdb_that_an_operator_never_releases_fails_the_drain() {
    let ended = run_example(&["--only", "drain.nodes", "--values", &example("mutants/held-pdb.yaml")]);
    assert_says(&ended, 1, &["drain.nodes failed", "news"]);
}

fn helm_installs_a_chart_whose_rule_and_webhooks_are_enforced() {
    let image = image();
    let place = Place::new();
    tokio::runtime::Runtime::new().unwrap().block_on(host::ensure_renderer(false)).unwrap();
    assert_says(&place.gauntlet(&["cluster", "up", "--ideal", "--image-archive", image]), 0, &[]);
    let script = r#"set -e; "$HELM" install boards "$CHART" --wait --timeout 3m; "$KUBECTL" apply -f "$BOARD"
        "$KUBECTL" get boards.v1.example.com news -o 'jsonpath=converted: {.spec.replicas}'
        "$KUBECTL" wait --for=create statefulset/news --timeout 1m
        sed 's/size: 2/size: 1/' "$BOARD" | "$KUBECTL" apply -f - || true
        sed 's/name: news/name: board-a/' "$BOARD" | "$KUBECTL" apply -f -"#;
    let mut command = Command::new("sh");
    command.args(["-c", script]).env("KUBECONFIG", place.path("state/clusters/gauntlet/kubeconfig"));
    command.envs(["helm", "kubectl"].map(|name| (name.to_uppercase(), programs::find(name).unwrap_or_default())));
    let output = command.env("CHART", example("chart")).env("BOARD", example("board.yaml")).output();
    place.gauntlet(&["cluster", "down"]);
    let says = ["converted: 2", "a board needs at least two pods", "denied the request: names that begin with board-"];
    assert_says(&crate::support::ended(output.unwrap()), 1, &says);
}

const STORE_OPERATOR: &str = include_str!("store-operator.yaml");

fn run_store_operator(manifests: &str, only: &str) -> Ended {
    live_test::require_root();
    tokio::runtime::Runtime::new().unwrap().block_on(apt::install(&["curl"])).unwrap();
    let arguments = ["run", "all.yaml", "--pull", "never", "--nodes", "1", "--parallel", "1", "--only", only];
    Place::with_files(&[("all.yaml", manifests)]).gauntlet(&arguments)
}

fn single_pods_of_an_operator_are_one_store_and_get_its_scenario() {
    let ended = run_store_operator(STORE_OPERATOR, "nats.peer-loss,etcd.member");
    assert_says(&ended, 0, &["nats.peer-loss passed", "1 passed, 1 skipped"]);
}

fn a_store_of_an_operator_that_writes_beside_its_pvc_fails() {
    let ended = run_store_operator(&STORE_OPERATOR.replace("--dir, /claim", "--dir, /tmp"), "pod.kill");
    assert_says(&ended, 1, &["pod.kill failed", "acknowledged writes to carts were lost"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        single_pods_of_an_operator_are_one_store_and_get_its_scenario,
        #[slow]
        a_store_of_an_operator_that_writes_beside_its_pvc_fails,
        #[slow]
        what_an_operator_creates_is_drained_and_requested_through_the_deployments_traefik,
        #[slow]
        a_webhook_that_must_admit_its_only_pod_fails_the_drain,
        #[slow]
        a_pdb_that_an_operator_never_releases_fails_the_drain,
        #[slow]
        helm_installs_a_chart_whose_rule_and_webhooks_are_enforced,
        #[slow]
        a_release_is_qualified_on_each_version_in_one_report,
        #[slow]
        a_resource_for_which_nothing_is_created_is_named_and_inconclusive,
        lint_judges_rules_of_definitions_unless_it_has_no_api_server,
    ]
}
