//! Tests that input sees what a clean clone would have and the user's uncommitted work, but not what git ignores.

use super::files::{CHART, LINT, template_printing};
use super::{CANARY, git_checkout, output_of, pod};

const WITHHELD: &str = "withheld because git ignores";

/// A kustomization that makes `lint` print the variable `text` of the file `.env`.
const PRINTS_ENV: &str = "resources: [pod.yaml]
configMapGenerator: [{name: copy, envs: [.env]}]
replacements:
  - source: {kind: ConfigMap, name: copy, fieldPath: data.text}
    targets: [{select: {kind: Pod}, fieldPaths: [spec.containers.0.envFrom.0.configMapRef.name]}]";

#[track_caller]
fn assert_withheld(output: &str, path: &str) {
    assert!(!output.contains(CANARY) && output.contains(WITHHELD), "{output}");
    assert!(output.contains(&format!("--allow-read {path}")), "{output}");
}

fn kustomize_reads_an_ignored_file_only_if_it_is_tracked_or_allowed() {
    let variables = format!("text={CANARY}");
    let files = [("kustomization.yaml", PRINTS_ENV), ("pod.yaml", &pod("unset")), (".env", &variables)];
    for rule in [
        "echo .env > .gitignore",
        "rm .git/HEAD; echo .env > .gitignore",
        "mkdir -p .git/info; echo .env > .git/info/exclude",
    ] {
        let checkout = git_checkout(&files, rule);
        let output = checkout.output(LINT);
        assert_withheld(&output, ".env");
        assert!(output.ends_with("exit code 2"), "{output}");
        assert!(checkout.output(&format!("{LINT} --allow-read .env")).contains(CANARY));
    }
    for script in ["true", "echo .env > .gitignore; git add --force .env"] {
        assert!(git_checkout(&files, script).output(LINT).contains(CANARY), "{script}");
    }
}

fn a_chart_lacks_the_ignored_files_of_its_checkout_and_of_a_nested_one() {
    for (file, script) in [
        ("keys/ci.json", "echo keys > .gitignore"),
        ("charts/ci.json", "echo charts > .gitignore"),
        ("tools/ci.json", "cd tools; git init -q; echo ci.json > .gitignore"),
    ] {
        let files = [CHART, ("templates/pod.yaml", &template_printing(file)), (file, CANARY)];
        let checkout = git_checkout(&files, script);
        let output = checkout.output(LINT);
        assert_withheld(&output, file.split('/').next().unwrap());
        assert!(output.contains("ConfigMap nothing"), "{output}");
    }
    let files = [CHART, ("templates/pod.yaml", &template_printing("keys/ci.json")), ("keys/ci.json", CANARY)];
    let output = git_checkout(&files, "echo keys > .gitignore").output(&format!("{LINT} --allow-read keys/ci.json"));
    assert!(output.contains(CANARY), "{output}");
}

fn an_ignored_path_is_read_if_the_user_names_it_but_not_through_a_link() {
    let values = format!("name: {CANARY}");
    let files = [
        ("web/Chart.yaml", CHART.1),
        ("web/templates/pod.yaml", &pod("'{{ .Values.name }}'")),
        ("deploy/web.yaml", &pod("committed")),
        ("deploy/local.yaml", &pod(CANARY)),
        ("build/pod.yaml", &pod(CANARY)),
        ("build/values", &values),
        ("planted", "-> build"),
        (".gitignore", "build\nlocal.yaml"),
    ];
    let checkout = git_checkout(&files, "true");
    for named in ["build", "deploy/local.yaml", "web --values build/values"] {
        let output = checkout.output(&format!("lint {named} --rules-only"));
        assert!(output.contains(CANARY), "{named}: {output}");
    }
    for (named, withheld) in
        [("deploy", "deploy/local.yaml"), ("planted", "build"), ("web --values planted/values", "build")]
    {
        assert_withheld(&checkout.output(&format!("lint {named} --rules-only")), withheld);
    }
}

fn fetched_charts_are_read_although_git_ignores_them() {
    let dependency = "{name: db, version: 1.0.0, repository: 's3://charts'}";
    let chart = format!("{{apiVersion: v2, name: shop, version: 1.0.0, dependencies: [{dependency}]}}");
    let files = [
        ("Chart.yaml", chart.as_str()),
        ("db/Chart.yaml", "{apiVersion: v2, name: db, version: 1.0.0}"),
        ("db/templates/pod.yaml", &pod("fetched")),
    ];
    let lint =
        |script: &str| git_checkout(&files, &format!("echo charts > .gitignore; mkdir charts; {script}")).output(LINT);
    for script in [
        "tar czf charts/db-1.0.0.tgz db; rm -r db",
        "mv db charts; rm Chart.yaml; touch charts/db/values.yaml; echo 'helmCharts: [{name: db}]' > kustomization.yaml",
    ] {
        let output = lint(script);
        assert!(output.contains("ConfigMap fetched") && !output.contains(WITHHELD), "{output}");
    }
    assert_withheld(&lint("mv db charts"), "charts/db");
}

fn without_git_a_checkout_with_rules_needs_the_users_word() {
    let checkout = git_checkout(&[("pod.yaml", &pod(CANARY)), (".gitignore", ".env")], "true");
    let lint = |options: &str| {
        output_of(checkout.command(&format!("lint pod.yaml --rules-only{options}")).env("PATH", "/nonexistent"))
    };
    let output = lint("");
    assert!(output.contains("git is not installed") && output.ends_with("exit code 2"), "{output}");
    assert!(lint(" --allow-read .").contains(CANARY));
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        kustomize_reads_an_ignored_file_only_if_it_is_tracked_or_allowed,
        a_chart_lacks_the_ignored_files_of_its_checkout_and_of_a_nested_one,
        an_ignored_path_is_read_if_the_user_names_it_but_not_through_a_link,
        fetched_charts_are_read_although_git_ignores_them,
        without_git_a_checkout_with_rules_needs_the_users_word,
    ]
}
