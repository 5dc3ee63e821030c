//! Tests that Flux's objects resolve to the right files, charts and options.

use crate::gitops::fixtures::{Files, object};
use crate::gitops::{Location, NotRead, Source};
use serde_json::json;

const FILES: Files<'_> = Files(&[
    (".sourceignore", "drafts/"),
    ("apps/.sops.yaml", ""),
    ("apps/base/kustomization.yaml", "{namePrefix: a-, images: [{name: web, newTag: a}], patches: [{path: a}]}"),
    ("apps/base/web.yaml", ""),
    ("apps/drafts/web.yaml", ""),
    ("apps/plain/web.yml", ""),
    ("chart/Chart.yaml", ""),
    ("chart/live.yaml", "a: {b: 2}"),
    ("chart/values.yaml", "{a: {b: 1, c: 1}, d: 1}"),
]);

const OWN: &str = "sourceRef: {kind: GitRepository, name: flux-system}";

fn kustomization(spec: &str) -> String {
    object("kustomize.toolkit.fluxcd.io", "Kustomization", spec)
}

fn release(spec: &str) -> String {
    let map = "---\n{kind: ConfigMap, metadata: {name: a}, data: {values.yaml: 'e: 1', tag: '\"7\"'}}\n";
    object("helm.toolkit.fluxcd.io", "HelmRelease", spec) + map
}

#[test]
fn a_kustomization_is_generated_or_edited() {
    let images = json!([{"name": "web", "newTag": "b"}]);
    let patches = json!([{"path": "a"}, {"patch": "b", "target": null}]);
    for (spec, expected) in [
        (
            "path: ./apps, targetNamespace: live",
            json!({"resources": ["./base", "./plain/web.yml"], "namespace": "live"}),
        ),
        (
            "path: apps/base, namePrefix: b-, images: [{name: web, newTag: b}], patches: [{patch: b}]",
            json!({"namePrefix": "b-", "images": images, "patches": patches}),
        ),
    ] {
        let (_, source) = FILES.resolve(&kustomization(&format!("{OWN}, {spec}")));
        assert!(matches!(&source, Ok(Source::Kustomization { content, .. }) if *content == expected), "{source:?}");
    }
}

#[test]
fn a_path_that_flux_cannot_read_is_an_error() {
    for (spec, message) in [
        ("path: absent", "does not exist"),
        ("path: ../apps", "outside"),
        ("path: apps, components: [../../a]", "outside"),
        ("path: apps/drafts", "excludes all files"),
    ] {
        let (_, source) = FILES.resolve(&kustomization(&format!("{OWN}, {spec}")));
        assert!(matches!(&source, Err(NotRead::Invalid(error)) if error.message.contains(message)), "{source:?}");
    }
}

#[test]
fn unknown_keys_and_types_are_named() {
    let (resolution, _) =
        FILES.resolve(&kustomization(&format!("{OWN}, postBuild: {{new: 1}}, patches: a, wait: true")));
    let named: Vec<_> = resolution.unknowns.iter().filter_map(|unknown| unknown.setting.split(' ').next()).collect();
    assert_eq!(named, ["spec.postBuild.new", "spec.patches"]);
}

#[test]
fn a_pinned_revision_is_remarked_on_and_may_have_other_paths() {
    let source =
        object("source.toolkit.fluxcd.io", "GitRepository", "url: 'ssh://example.com/team/shop', ref: {tag: v1}");
    let (resolution, found) =
        FILES.resolve(&(kustomization("path: old, sourceRef: {kind: GitRepository, name: shop}") + &source));
    assert_eq!(resolution.remarks, ["the checkout is read in place of the revision v1"]);
    assert!(matches!(found, Err(NotRead::Unavailable(_))));
}

#[test]
fn a_release_has_its_name_and_its_values_in_order() {
    let (resolution, source) = FILES.resolve(&release(&format!(
        "targetNamespace: live, values: {{e: 2}}, chart: {{spec: {{{OWN}, chart: chart, valuesFiles: [chart/live.yaml]}}}},
         valuesFrom: [{{kind: ConfigMap, name: a}}, {{kind: ConfigMap, name: a, valuesKey: tag, targetPath: image.tag}},
                      {{kind: Secret, name: b, optional: true}}, {{kind: Secret, name: c}}]"
    )));
    let Ok(Source::Chart(_, chart)) = source else { panic!("{source:?}") };
    assert_eq!(chart.release_name, "live-shop");
    assert_eq!(chart.values, [json!({"a": {"b": 2, "c": null}, "d": null}), json!({"e": 1}), json!({"e": 2})]);
    assert_eq!(chart.set_string, ["image.tag=7"]);
    assert!(matches!(&resolution.unknowns[..], [only] if only.setting.contains("Secret default/c")));
}

#[test]
fn a_value_that_helm_would_split_is_refused_without_quoting_it() {
    let entry = "{kind: Secret, name: b, valuesKey: key, targetPath: password}";
    let own = release(&format!("chart: {{spec: {{{OWN}, chart: chart}}}}, valuesFrom: [{entry}]"));
    for (value, is_set) in [("a,hunter2", false), ("a\\,hunter2", true), ("{a,hunter2}", true), ("a,b=hunter2", true)] {
        let secret = format!("---\n{{kind: Secret, metadata: {{name: b}}, stringData: {{key: '{value}'}}}}");
        match FILES.resolve(&(own.clone() + &secret)).1 {
            Ok(_) => assert!(is_set, "{value}"),
            Err(why) => assert!(!is_set && !why.error().message.contains("hunter2"), "{why:?}"),
        }
    }
}

#[test]
fn remote_charts_are_found_through_their_sources() {
    let expected =
        Location::Remote { repository: "oci://example.com".into(), name: "web".into(), version: Some("1.x".into()) };
    for (spec, kind, own) in [
        (
            "chartRef: {kind: OCIRepository, name: shop}",
            "OCIRepository",
            "url: 'oci://example.com/web', ref: {semver: 1.x}",
        ),
        (
            "chart: {spec: {chart: web, version: 1.x, sourceRef: {kind: HelmRepository, name: shop}}}",
            "HelmRepository",
            "url: 'oci://example.com'",
        ),
    ] {
        let (_, source) = FILES.resolve(&(release(spec) + &object("source.toolkit.fluxcd.io", kind, own)));
        assert!(matches!(&source, Ok(Source::Chart(location, _)) if *location == expected), "{source:?}");
        assert!(matches!(FILES.resolve(&release(spec)).1, Err(NotRead::Unavailable(_))));
    }
}
