//! Tests rendering: Helm chart options, charts in kustomizations, remote sources, and input for tools that Gauntlet
//! does not run, such as Helmfile.

use crate::manifests::{WEB, ends};
use crate::support::Place;

const API: &str = "--api-versions a.example/v1";

/// Creates a Git checkout with a chart, a base and an overlay. The chart renders only with the API `a.example/v1` and
/// the release name `live`. `base` is the content of the base's `kustomization.yaml`.
fn with_chart(base: &str) -> Place {
    let guards = r#"{{ if not (.Capabilities.APIVersions.Has "a.example/v1") }}{{ fail "no API" }}{{ end }}
{{ if not (.Capabilities.APIVersions.Has "policy/v1/PodDisruptionBudget") }}{{ fail "no kind" }}{{ end }}
{{ if ne .Release.Name "live" }}{{ fail "other name" }}{{ end }}"#;
    Place::with_files(&[
        ("shop/.git/HEAD", ""),
        ("shop/base/charts/shop/Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}"),
        ("shop/base/charts/shop/values.yaml", "{}"),
        ("shop/base/charts/shop/templates/web.yaml", &format!("{guards}\n{WEB}")),
        ("shop/base/kustomization.yaml", base),
        ("shop/live/kustomization.yaml", "resources: [../base]"),
    ])
}

fn a_chart_sees_its_release_name_and_the_given_apis() {
    let place = with_chart("helmCharts: [{name: shop, releaseName: live}]");
    let chart = "shop/base/charts/shop";
    ends(&place, &format!("lint {chart} --release-name live"), 2, "no API");
    ends(&place, &format!("lint {chart} {API}"), 2, "other name");
    for (command, says) in [("lint --rules-only", "no findings"), ("run --list", "release.helm"), ("init", API)] {
        ends(&place, &format!("{command} {chart} {API} --release-name live --set a=b"), 0, says);
    }
    ends(&place, "lint shop/live", 2, "no API");
    ends(&place, &format!("lint shop/live --rules-only {API}"), 0, "1 object, no findings");
}

const IDLE: &str = "{apiVersion: v1, kind: Pod, metadata: {name: idle}, \
    spec: {containers: [{name: idle, image: busybox, command: [sleep, 1h]}]}}";

/// Creates a test directory with the chart `shop`, which has this template.
fn with_template(template: &str) -> Place {
    Place::with_files(&[
        ("shop/Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}"),
        ("shop/templates/all.yaml", template),
    ])
}

fn a_chart_sees_the_chosen_version_and_only_its_apis() {
    let place = with_template(
        r#"{{ $apis := .Capabilities.APIVersions }}
{{ fail (cat .Capabilities.KubeVersion.Minor ($apis.Has "policy/v1beta1") ($apis.Has "resource.k8s.io/v1")) }}"#,
    );
    ends(&place, "lint shop --rules-only", 2, "false true");
    ends(&place, "lint shop --kubernetes 1.32", 2, "32 false false");
    ends(&place, "run shop --list --kubernetes 1.31", 2, "31 false false");
}

fn a_chart_sees_the_kinds_of_its_own_crds() {
    let guard = r#"{{ if .Capabilities.APIVersions.Has "a.example/v1/Cart" }}{{ fail "it is served" }}{{ end }}"#;
    let place = with_template(&format!("{guard}\n{WEB}"));
    ends(&place, "lint shop --rules-only", 0, "1 object");
    let definition = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, \
        metadata: {name: carts.a.example}, \
        spec: {group: a.example, names: {kind: Cart, plural: carts}, versions: [{name: v1, served: true}]}}";
    place.write("shop/crds/cart.yaml", definition);
    ends(&place, "lint shop --rules-only", 2, "it is served");
}

/// The run renders the chart without a cluster, and Helm then installs it on a cluster. Both times, the chart must see
/// Gauntlet's recorded list of built-in kinds. That list omits the metrics API and the kinds of subresources.
fn a_chart_sees_the_same_built_in_kinds_with_and_without_a_cluster() {
    live_test::require_root();
    let guards = r#"{{ $recorded := splitList " " "RECORDED" }}{{ $seen := list }}
{{ range .Capabilities.APIVersions }}
{{ $isLeftOut := regexMatch "^metrics|(/Scale|/Eviction|/TokenRequest|Options)$" . }}
{{ if and (regexMatch "/[A-Z]" .) (not $isLeftOut) }}{{ $seen = append $seen . }}{{ end }}
{{ end }}
{{ range $seen }}{{ if not (has . $recorded) }}{{ fail (cat "not recorded:" .) }}{{ end }}{{ end }}
{{ range $recorded }}{{ if not (has . $seen) }}{{ fail (cat "not served:" .) }}{{ end }}{{ end }}"#;
    let minor = crate::support::releases::default_kubernetes().minor();
    let recorded = Vec::from_iter(gauntlet_manifests::built_in_kinds::served_by(minor)).join(" ");
    let place = with_template(&format!("{}\n{IDLE}", guards.replace("RECORDED", &recorded)));
    ends(&place, "run shop --only deployment.ready", 0, "PASSED");
}

fn a_run_checks_what_helm_has_installed() {
    live_test::require_root();
    let scaler = "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web}, \
        spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: absent}}}";
    for (condition, code, says) in [("if", 1, "absent"), ("if not", 0, "1 passed")] {
        let guard = format!(r#"{{{{ {condition} (lookup "v1" "Namespace" "" "kube-system") }}}}"#);
        let place = with_template(&[IDLE, "---", &guard, scaler, "{{ end }}"].join("\n"));
        ends(&place, "run shop --only deployment.manifests --strict", code, says);
    }
}

fn a_chart_in_a_kustomization_passes_no_options_to_helm() {
    let place = with_chart("helmCharts: [{name: shop, releaseName: --kubeconfig=evil}]");
    ends(&place, "lint shop/live", 2, "would be an option of Helm");
}

fn a_remote_source_that_cannot_be_had_is_named_and_inconclusive() {
    let url = "http://127.0.0.1:1/shop";
    let dependency = format!("dependencies: [{{name: db, version: 1.0.0, repository: '{url}'}}]");
    for (file, text) in [
        ("app/kustomization.yaml", format!("resources: ['{url}/all.yaml']")),
        ("app/kustomization.yaml", format!("helmCharts: [{{name: db, version: 1.0.0, repo: '{url}'}}]")),
        ("app/Chart.yaml", format!("{{apiVersion: v2, name: shop, version: 1.0.0, {dependency}}}")),
    ] {
        let place = Place::with_files(&[(file, &text)]);
        ends(&place, "lint app", 3, url);
        ends(&place, "run app", 3, url);
        assert_eq!(std::fs::read_dir(place.path("app")).unwrap().count(), 1, "{text}");
    }
}

fn input_of_another_tool_is_refused_with_the_command_that_pipes_it_in() {
    let plugin = "generators: ['{apiVersion: viaduct.ai/v1, kind: ksops, metadata: {name: secrets}}']";
    for (file, text, says) in [
        ("app/helmfile.yaml", "releases: []", "helmfile template"),
        ("app/skaffold.yaml", "{apiVersion: skaffold/v4beta11, kind: Config}", "skaffold render"),
        ("app/main.jsonnet", "[]", "jsonnet --yaml-stream app/main.jsonnet | gauntlet lint -"),
        ("app/kustomization.yaml", plugin, "kustomize build --enable-alpha-plugins"),
    ] {
        let place = Place::with_files(&[(file, text), ("deploy/web.yaml", WEB)]);
        for command in ["lint app", "run app", "init app"] {
            ends(&place, command, 2, says);
        }
        ends(&place, "lint app deploy --rules-only", 3, says);
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_chart_sees_its_release_name_and_the_given_apis,
        a_chart_sees_the_chosen_version_and_only_its_apis,
        a_chart_sees_the_kinds_of_its_own_crds,
        #[slow]
        a_chart_sees_the_same_built_in_kinds_with_and_without_a_cluster,
        #[slow]
        a_run_checks_what_helm_has_installed,
        a_chart_in_a_kustomization_passes_no_options_to_helm,
        a_remote_source_that_cannot_be_had_is_named_and_inconclusive,
        input_of_another_tool_is_refused_with_the_command_that_pipes_it_in,
    ]
}
