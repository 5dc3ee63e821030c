//! Tests on repositories of plain manifests and Argo CD objects, which need no renderer.

use super::*;
use gauntlet_machine::confinement::grants::allow_repository;
use std::fs;

const WEB: &str = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {template: {spec: {}}}\n";

fn argo(name: &str, path: &str, wave: i8) -> String {
    format!(
        "---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {{name: {name}, annotations: {{argocd.argoproj.io/sync-wave: '{wave}'}}}}
spec: {{source: {{repoURL: 'https://example.com/shop', path: {path}}}, destination: {{namespace: {name}}}}}
"
    )
}

/// Discovers the applications in a directory `shop` that has these files and a symlink `link` to its parent.
async fn discovered(files: &[(&str, &str)]) -> Vec<Application> {
    let place = tempfile::tempdir().unwrap();
    let here = &place.path().canonicalize().unwrap().join("shop");
    for (name, text) in files {
        fs::create_dir_all(here.join(name).parent().unwrap()).unwrap();
        fs::write(here.join(name), text).unwrap();
    }
    std::os::unix::fs::symlink("..", here.join("link")).unwrap();
    allow_repository(here);
    let settings = &Settings::default();
    let options = Options {
        here,
        settings,
        namespace: None,
        restrictor: LoadRestrictor::RootOnly,
        no_install: true,
        is_exhaustive: true,
    };
    discover(here, &options).await.unwrap().unwrap_or_default()
}

fn names(all: &[Application]) -> Vec<&str> {
    all.iter().map(|application| application.name.as_str()).collect()
}

#[tokio::test]
async fn a_directory_of_manifests_is_one_input_unless_it_has_subdirectories_or_variants() {
    for (files, expected) in [
        (["a.yaml", "b.yaml"], &[][..]),
        (["a.yaml", "more/b.yaml"], &["shop", "more"]),
        (["prod.yaml", "staging.yaml"], &["prod.yaml", "staging.yaml"]),
    ] {
        assert_eq!(names(&discovered(&files.map(|name| (name, WEB))).await), expected);
    }
}

#[tokio::test]
async fn an_application_that_selects_no_file_is_not_read() {
    let all = discovered(&[("apps/a.yaml", &argo("web", "web", 0)), ("web/below/a.yaml", WEB)]).await;
    assert_eq!(names(&all), ["apps", "web/below", "web"]);
    assert!(matches!(all[2].content, Err(NotRead::Unavailable(_))));
}

#[tokio::test]
async fn an_application_whose_files_are_no_manifests_is_not_read() {
    let app = ("apps/a.yaml", &*argo("web", "web", 0));
    let all = discovered(&[app, ("web/values.yaml", "a: b")]).await;
    assert!(matches!(all[1].content, Err(NotRead::Unavailable(_))));
    let all = discovered(&[app, ("web/helmfile.yaml", "releases: []"), ("web/a.yaml", WEB)]).await;
    assert!(matches!(all.last().unwrap().content, Err(NotRead::OtherTool(_))));
}

#[tokio::test]
async fn an_object_without_metadata_is_not_taken_for_other_yaml() {
    let files = [
        ("a/a.yaml", WEB),
        ("absent/a.yaml", "{apiVersion: v1, kind: Service, spec: {}}"),
        ("audit/a.yaml", "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: []}"),
        ("login/a.yaml", "{apiVersion: v1, kind: Config, users: []}"),
        ("misspelt/a.yaml", "{apiVersion: v1, kind: ServiceAccount, metdata: {name: a}}"),
    ];
    assert_eq!(names(&discovered(&files).await), ["a", "absent", "misspelt"]);
}

#[tokio::test]
async fn other_yaml_is_skipped_and_variants_are_no_siblings() {
    let map = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}";
    let files = [("compose.yaml", "a: b"), ("eu/a.yaml", WEB), ("us/a.yaml", WEB), ("shared/a.yaml", map)];
    let all = discovered(&files).await;
    assert_eq!(names(&all), ["eu", "shared", "us"]);
    assert_ne!(all[0].cluster, all[2].cluster);
    assert_eq!(all[0].suppliers, ["shared"]);
}

#[tokio::test]
async fn a_root_that_deploys_itself_is_read_once_and_waves_order_its_children() {
    let apps = argo("late", "web", 1) + &argo("early", "web", -1) + &argo("root", "apps", 0);
    let all = discovered(&[("apps/all.yaml", &apps), ("web/a.yaml", WEB), ("../.git/config", "")]).await;
    assert_eq!(names(&all), ["root", "early", "late"]);
    assert_eq!(all[2].depends_on, ["early"]);
    assert_eq!(all[2].content.as_ref().unwrap().manifests[0].namespace(), "late");
}

#[tokio::test]
async fn clusters_qualify_names_and_get_nothing_from_undeclared_directories() {
    let app = &argo("web", "web", 0);
    let files = [("web/a.yaml", WEB), ("old/a.yaml", WEB), ("clusters/a/a.yaml", app), ("clusters/b/a.yaml", app)];
    let all = discovered(&files).await;
    assert_eq!(names(&all), ["clusters/a", "clusters/b", "old", "a/web", "b/web"]);
    assert!(all[3].suppliers.is_empty());
}

#[tokio::test]
async fn no_path_leads_out_of_the_repository() {
    for path in ["../private", "link/private"] {
        let apps = argo("a", path, 0);
        let all = discovered(&[("apps/a.yaml", &apps), ("web/a.yaml", WEB), ("../private/a.yaml", WEB)]).await;
        assert!(matches!(&all[2].content, Err(NotRead::Invalid(error)) if error.message.contains("outside")), "{path}");
    }
}

#[test]
fn archives_and_links_that_lead_out_are_named_as_passed_over() {
    let place = tempfile::tempdir().unwrap();
    let top = place.path().canonicalize().unwrap().join("top");
    for file in ["packed/web-1.tgz", "chart/Chart.yaml", "chart/charts/db-1.tgz"] {
        std::fs::create_dir_all(top.join(file).parent().unwrap()).unwrap();
        std::fs::write(top.join(file), "").unwrap();
    }
    std::os::unix::fs::symlink("..", top.join("outside")).unwrap();
    std::os::unix::fs::symlink("chart", top.join("inside")).unwrap();
    allow_repository(&top);
    let found = super::candidates::passed_over(&top, &super::Candidates::from_directory(&top).unwrap()).unwrap();
    assert_eq!(found, [top.join("outside"), top.join("packed/web-1.tgz")]);
}
