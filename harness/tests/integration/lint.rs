//! Tests `lint` with several applications, expected findings, and objects that are defined twice.

use crate::manifests::{ONLY, WEB, ends};
use crate::support::Place;

const SETTINGS: &str = "{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {a: one}}";

/// A Deployment that needs these ConfigMaps.
pub fn needing(names: &[&str]) -> String {
    let sources: Vec<String> = names.iter().map(|name| format!("{{configMapRef: {{name: {name}}}}}")).collect();
    WEB.replace("image:", &format!("envFrom: [{}], image:", sources.join(", ")))
}

/// Returns a Flux Kustomization for each of these directories.
fn flux(directories: &[&str]) -> String {
    let declaration = |name: &&str| {
        format!(
            "apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: {name}, namespace: flux-system}}
spec: {{path: ./{name}, targetNamespace: shop, sourceRef: {{kind: GitRepository, name: flux-system}}}}
"
        )
    };
    directories.iter().map(declaration).collect::<Vec<String>>().join("---\n")
}

fn a_base_and_its_overlay_have_one_report_with_each_cause_once() {
    let place = Place::with_files(&[
        ("base/web.yaml", &needing(&["settings", "flags"])),
        ("base/kustomization.yaml", "resources: [web.yaml]"),
        ("live/kustomization.yaml", "{namespace: live, resources: [../base, settings.yaml]}"),
        ("live/settings.yaml", SETTINGS),
    ]);
    let output = ends(&place, "lint base live", 1, "flags, which is missing (in base, live)");
    assert!(output.contains("settings, which is missing (in base)"), "{output}");
    assert_eq!(output.matches("which is missing").count(), 2, "{output}");
    ends(&place, "lint . --rules-only", 1, "2 applications, 3 objects, 1 error");
}

fn siblings_supply_objects_and_a_broken_one_does_not_end_the_others() {
    let place = Place::with_files(&[
        ("cluster/all.yaml", &flux(&["gone", "web", "shared"])),
        ("web/web.yaml", &needing(&["settings"])),
        ("shared/settings.yaml", SETTINGS),
    ]);
    ends(&place, "lint . --rules-only", 1, "1 error, 1 application not read");
    ends(&place, "lint . --rules-only --app web", 0, "1 object, no findings (rules only)");
    ends(&place, "lint . --rules-only --app wbe", 2, "no application is called `wbe`");
    ends(&place, "lint web shared --rules-only", 0, "no findings");
}

fn an_unread_chart_explains_only_what_it_may_supply() {
    let cache = "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: cache}
spec:
  source: {repoURL: 'http://127.0.0.1:1', chart: redis, targetRevision: 1.0.0}
  destination: {namespace: default}";
    for (needed, code) in [("cache-redis", 3), ("settings", 1)] {
        let place = Place::with_files(&[("all/cache.yaml", cache), ("all/web.yaml", &needing(&[needed]))]);
        assert!(!ends(&place, "lint all --rules-only", code, "not read: cache").contains("no findings"));
    }
}

fn one_finding_is_expected_in_lint_and_in_a_run() {
    let place =
        Place::with_files(&[("one.yaml", &needing(&["a"])), ("two.yaml", &needing(&["a", "b"])), ("none.yaml", WEB)]);
    let output = ends(&place, "lint one.yaml --rules-only", 1, "--expect-failure '");
    let id = output.split('\'').nth(1).unwrap().replace("REASON", "by-hand");
    for command in ["lint --rules-only", &format!("run {ONLY}")] {
        ends(&place, &format!("{command} one.yaml --expect-failure {id}"), 0, "by-hand");
        ends(&place, &format!("{command} two.yaml --expect-failure {id}"), 1, "ConfigMap b");
        ends(&place, &format!("{command} none.yaml --expect-failure {id}"), 0, "matches no finding");
    }
}

fn an_object_that_one_cluster_gets_in_two_ways_is_an_error() {
    let other = SETTINGS.replace("one", "two");
    let place = Place::with_files(&[
        ("cluster/all.yaml", &flux(&["a", "b"])),
        ("a/settings.yaml", SETTINGS),
        ("b/settings.yaml", &other),
        ("equal.yaml", &[SETTINGS, SETTINGS].join("\n---\n")),
        ("chart/Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}"),
        ("chart/templates/all.yaml", &[WEB, &WEB.replace("replicas: 2", "replicas: 3")].join("---\n")),
    ]);
    for input in ["chart", "chart/templates", "cluster"] {
        ends(&place, &format!("lint {input} --rules-only"), 1, "defined twice");
    }
    ends(&place, "lint a b equal.yaml --rules-only", 0, "no findings");
    ends(&place, &format!("run chart {ONLY}"), 1, "defined twice");
    ends(&place, &format!("run equal.yaml b {ONLY}"), 0, "1 passed");
}

fn a_variable_from_a_secret_is_not_printed() {
    let secret = "{apiVersion: v1, kind: Secret, metadata: {name: vars, namespace: flux-system},
      stringData: {TOKEN: k3x9q7w2m5z8r4}}";
    let sync = flux(&["web"]).replace("path:", "postBuild: {substituteFrom: [{kind: Secret, name: vars}]}, path:");
    let place = Place::with_files(&[
        ("cluster/all.yaml", &sync),
        ("cluster/vars.yaml", secret),
        ("web/web.yaml", &needing(&["'${TOKEN}'"])),
    ]);
    let output = ends(&place, "lint . --rules-only", 1, "its pods need ConfigMap");
    assert!(!output.contains("k3x9q7w2m5z8r4") && !output.contains("TOKEN"), "{output}");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_variable_from_a_secret_is_not_printed,
        a_base_and_its_overlay_have_one_report_with_each_cause_once,
        siblings_supply_objects_and_a_broken_one_does_not_end_the_others,
        an_unread_chart_explains_only_what_it_may_supply,
        one_finding_is_expected_in_lint_and_in_a_run,
        an_object_that_one_cluster_gets_in_two_ways_is_an_error,
    ]
}
