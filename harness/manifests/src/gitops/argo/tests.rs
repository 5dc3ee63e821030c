//! Tests that Argo CD's objects resolve to the right files, charts and options.

use crate::gitops::fixtures::{Files, object};
use crate::gitops::{NotRead, Source, declaration};
use serde_json::json;

const FILES: Files<'_> = Files(&[
    ("apps/chart/Chart.yaml", ""),
    ("apps/chart/live.yaml", "a: 1"),
    ("apps/overlay/.argocd-source-shop.yaml", "kustomize: {nameSuffix: -b}"),
    ("apps/overlay/kustomization.yaml", "images: [{name: web, newName: own}]"),
    ("apps/plain/a.yaml", ""),
    ("apps/plain/b.json", r#"{"team": {"name": "blue"}}"#),
    ("apps/plain/more/c.yaml", ""),
]);

const OWN: &str = "repoURL: 'https://example.com/team/shop'";

fn application(spec: &str) -> String {
    object("argoproj.io", "Application", spec)
}

fn source(options: &str) -> Source {
    FILES.resolve(&application(&format!("source: {{{OWN}, {options}}}"))).1.unwrap()
}

#[test]
fn the_path_of_another_repository_is_not_read_here() {
    let from = |name: &str, path: &str| {
        let url = format!("https://me:token@example.com/{name}.git");
        application(&format!("source: {{repoURL: '{url}', path: {path}, directory: {{recurse: true}}}}"))
    };
    let remote = ["git@example.com:team/shop"];
    let others = from("team/shop", "apps/chart") + &from("team/shop", "apps/plain");
    for (remotes, objects, is_read) in [
        (&remote[..], from("Team/shop", "apps"), true),
        (&remote, from("upstream/shop", "apps"), true),
        (&remote, from("upstream/shop", "apps") + &others, false),
        (&remote, from("team/other", "apps"), false),
        (&[], from("team/other", "apps"), true),
        (&[], from("team/other", "."), false),
        (&[], from("team/other", "absent"), false),
        (&[], from("team/other", "apps") + &others, false),
        (&[], from("team/other", "apps") + &from("team/shop", "apps"), false),
    ] {
        match FILES.with(remotes, &objects, declaration::resolve).1 {
            Err(NotRead::Unavailable(error)) => assert!(!is_read && !error.message.contains("token"), "{objects}"),
            other => assert!(is_read && other.is_ok(), "{objects}"),
        }
    }
}

#[test]
fn options_select_the_files_of_a_directory() {
    for (options, expected) in [
        ("", ["a.yaml", "b.json"]),
        ("recurse: true, include: '*.yaml'", ["a.yaml", "more/c.yaml"]),
        ("recurse: true, exclude: '{a.*,other/**}'", ["b.json", "more/c.yaml"]),
    ] {
        let files = expected.map(|name| format!("apps/plain/{name}").into()).into();
        let expected = Source::Files { directory: "apps/plain".into(), files };
        assert_eq!(source(&format!("path: apps/plain, directory: {{{options}}}")), expected);
    }
    assert!(matches!(source("path: apps/plain, plugin: {}"), Source::Plugin { .. }));
}

#[test]
fn options_and_override_files_edit_the_kustomization() {
    let found = source("path: apps/overlay, kustomize: {nameSuffix: -a, images: ['web=*:2', 'db=host:5000/db']}");
    let Source::Kustomization { content, .. } = found else { panic!("{found:?}") };
    let images = json!([{"name": "web", "newName": "own", "newTag": "2"}, {"name": "db", "newName": "host:5000/db"}]);
    assert_eq!(content, json!({"images": images, "nameSuffix": "-b"}));
}

#[test]
fn a_remote_chart_gets_values_from_the_checkout() {
    let helm = "valueFiles: [$own/apps/chart/live.yaml], values: 'b: 1', valuesObject: {c: 1},
        parameters: [{name: d, value: '$ARGOCD_APP_NAME,$$'}]";
    let spec = format!("sources: [{{{OWN}, ref: own}}, {{repoURL: example.com, chart: web, helm: {{{helm}}}}}]");
    let Source::Chart(_, chart) = FILES.resolve(&application(&spec)).1.unwrap() else { panic!("no chart") };
    assert_eq!(chart.release_name, "shop");
    assert_eq!(chart.values, [json!({"a": 1}), json!({"c": 1})]);
    assert_eq!(chart.set, ["d=shop\\,$"]);
}

#[test]
fn generators_make_applications_or_are_named() {
    let directories = format!("git: {{{OWN}, directories: [{{path: apps/*}}, {{path: apps/p*, exclude: true}}]}}");
    let list = "list: {elements: [{zone: eu}]}";
    let matrix = format!("matrix: {{generators: [{{{list}}}, {{{directories}}}]}}");
    let files = format!("git: {{{OWN}, files: [{{path: 'apps/**/b.json'}}]}}");
    for (generator, name, expected) in [
        (directories.as_str(), "{{path.basename}}", "chart overlay"),
        (&matrix, "{{ .zone }}-{{index .path.segments 1}}", "eu-chart eu-overlay"),
        (&files, "{{team.name}}-{{path[1]}}", "blue-plain"),
        (&matrix, "{{.zone}}", "eu eu it generates several Applications with the name eu, which Argo CD refuses"),
        (list, "{{.zone | upper}}", "the template {{.zone | upper}} is not understood"),
        ("clusters: {}", "a", "spec.generators[].clusters of the ApplicationSet is not understood"),
    ] {
        let spec = format!("generators: [{{{generator}}}], template: {{metadata: {{name: '{name}'}}}}");
        let all = FILES.with(&[], &object("argoproj.io", "ApplicationSet", &spec), declaration::expanded);
        let names = all.iter().map(|result| {
            result.as_ref().map_or_else(|why| why.error().message.as_str(), |application| application.name())
        });
        assert_eq!(names.collect::<Vec<&str>>().join(" "), expected);
    }
}
