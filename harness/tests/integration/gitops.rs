//! Tests that the settings of Flux and Argo CD objects reach kustomize and Helm. Each setting ends up in the name of a
//! missing ConfigMap, which `lint` prints.

use crate::lint::needing;
use crate::manifests::{WEB, ends};
use crate::support::Place;

const OWN: &str = "sourceRef: {kind: GitRepository, name: flux-system}";

fn object(group: &str, kind: &str, name: &str, spec: &str) -> String {
    format!("---\napiVersion: {group}/v1\nkind: {kind}\nmetadata: {{name: {name}}}\nspec: {{{spec}}}\n")
}

fn flux(name: &str, spec: &str) -> String {
    object("kustomize.toolkit.fluxcd.io", "Kustomization", name, &format!("{OWN}, {spec}"))
}

/// Creates a repository in the directory `shop`, without `.git`. `cluster` is the content of `shop/cluster/all.yaml`.
fn repository(cluster: &str) -> Place {
    Place::with_files(&[
        ("private/web.yaml", WEB),
        ("shop/cluster/all.yaml", cluster),
        ("shop/web/kustomization.yaml", "{resources: [web.yaml], namePrefix: old-}"),
        ("shop/web/web.yaml", &needing(&["'${zone:=none}'"])),
        ("shop/zone/zone.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: zone}, data: {zone: eu}}"),
        ("shop/chart/Chart.yaml", "{apiVersion: v2, name: web, version: 1.0.0}"),
        ("shop/chart/templates/web.yaml", &needing(&["'{{ .Release.Name }}-{{ .Values.zone }}'"])),
    ])
}

#[track_caller]
fn lint(cluster: &str, code: i32, says: &str) -> String {
    ends(&repository(cluster), "lint shop/cluster --rules-only", code, says)
}

fn a_kustomization_has_its_settings_and_the_variables_of_a_later_sibling() {
    let spec = "path: web, targetNamespace: live, namePrefix: new-, commonMetadata: {labels: {a: b}},
        postBuild: {substituteFrom: [{kind: ConfigMap, name: zone}]}";
    let output = lint(&(flux("web", spec) + &flux("zone", "path: zone")), 1, "ConfigMap eu");
    assert!(output.contains("shop/web/web.yaml:") && output.contains("live/new-web"), "{output}");
    assert!(!lint(&flux("web", spec), 0, "${zone}").contains("no findings"));
}

fn a_release_has_its_name_values_and_post_renderers() {
    let patch = "{target: {kind: Deployment}, patch: '- {op: replace, path: /metadata/name, value: patched}'}";
    let spec = format!(
        "chart: {{spec: {{chart: chart, {OWN}}}}}, targetNamespace: live, values: {{zone: eu}},
        postRenderers: [{{kustomize: {{patches: [{patch}]}}}}]"
    );
    let output = lint(&object("helm.toolkit.fluxcd.io", "HelmRelease", "web", &spec), 1, "ConfigMap live-web-eu");
    assert!(output.contains("live/patched"), "{output}");
}

fn an_application_has_its_options() {
    for (source, says) in [
        ("path: chart, helm: {values: 'zone: us', parameters: [{name: zone, value: eu}]}", "ConfigMap shop-eu"),
        ("path: web, kustomize: {namePrefix: new-}", "live/new-web"),
    ] {
        let spec = format!("source: {{repoURL: 'https://example.com/a', {source}}}, destination: {{namespace: live}}");
        lint(&object("argoproj.io", "Application", "shop", &spec), 1, says);
    }
}

fn circles_end_and_paths_stay_inside() {
    lint(&flux("root", "path: cluster"), 0, "no findings");
    lint(&flux("a", "path: zone, dependsOn: [{name: a}]"), 1, "circle");
    lint(&flux("a", "path: ../private"), 1, "outside of the repository");
    let spec = "source: {repoURL: 'https://example.com/a', path: chart}";
    let application = |name: &str| object("argoproj.io", "Application", name, spec);
    let place = repository(&application("a"));
    std::fs::write(place.path("shop/chart/templates/web.yaml"), application("a{{ .Release.Name }}")).unwrap();
    ends(&place, "lint shop/cluster --rules-only", 1, "circle");
}

fn a_file_is_found_whose_name_only_kustomize_can_tell() {
    let place = repository(&flux("a", "path: zone"));
    let patch = "- {op: add, path: /files, value: [../web/web.yaml]}";
    for (name, text) in [
        ("kustomization.yaml", "generators: [plugin]"),
        ("plugin/a.yaml", "{apiVersion: builtin, kind: ConfigMapGenerator, metadata: {name: a}}"),
        (
            "plugin/kustomization.yaml",
            &format!("{{resources: [a.yaml], patches: [{{target: {{name: a}}, patch: '{patch}'}}]}}"),
        ),
    ] {
        place.write(&format!("shop/zone/{name}"), text);
    }
    ends(&place, "lint shop/cluster --rules-only", 0, "no findings");
}

fn an_application_that_is_defined_twice_is_an_error_also_if_it_creates_its_namespace() {
    let application = |path: &str| {
        let spec = format!(
            "source: {{repoURL: 'https://example.com/a', path: {path}}}, destination: {{namespace: live}},
            syncPolicy: {{syncOptions: [CreateNamespace=true]}}"
        );
        object("argoproj.io", "Application", "shop", &spec)
    };
    lint(&(application("zone") + &application("chart")), 1, "defined twice");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_kustomization_has_its_settings_and_the_variables_of_a_later_sibling,
        a_release_has_its_name_values_and_post_renderers,
        an_application_has_its_options,
        circles_end_and_paths_stay_inside,
        a_file_is_found_whose_name_only_kustomize_can_tell,
        an_application_that_is_defined_twice_is_an_error_also_if_it_creates_its_namespace,
    ]
}
