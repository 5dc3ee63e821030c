//! Tests which files a repository can make Gauntlet and its renderers read, write and execute.

use super::{CANARY, Checkout, git_checkout, output_of, pod};

pub(super) const LINT: &str = "lint . --rules-only";
pub(super) const CHART: (&str, &str) = ("Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}");
const OUTSIDE: &str = "outside of the repository";

const FLUX: &str = "{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: {name: app},
    spec: {path: ./app, sourceRef: {kind: GitRepository, name: flux-system}}}";

/// A kustomization that tries to leak `file`. It uses the file's content as the name of a missing ConfigMap, which
/// `lint` then prints. The generator that reads the file is hidden behind a YAML merge key, which overrides the empty
/// list only in kustomize's parser.
fn printing(file: &str) -> String {
    format!(
        "resources: [pod.yaml]
replacements:
  - source: {{kind: ConfigMap, name: copy, fieldPath: data.text}}
    targets: [{{select: {{kind: Pod}}, fieldPaths: [spec.containers.0.envFrom.0.configMapRef.name]}}]
configMapGenerator: []
<<: {{configMapGenerator: [{{name: copy, files: ['text={file}']}}]}}"
    )
}

/// A Helm template that tries to leak `file`. It uses the file's content as the name of a missing ConfigMap, which
/// `lint` then prints.
pub(super) fn template_printing(file: &str) -> String {
    pod(&format!("'{{{{ .Files.Get \"{file}\" | default \"nothing\" }}}}'"))
}

fn contract(overlay: &str) -> String {
    format!("{{name: shop, overlays: {{main: {{{overlay}}}}}, promises: []}}")
}

/// Asserts that `lint` does not print the canary, but does print it once Landlock is disabled.
#[track_caller]
fn assert_stopped_by_kernel(checkout: &Checkout) {
    let output = checkout.output(LINT);
    assert!(!output.contains(CANARY) && output.contains(OUTSIDE), "{output}");
    let output = checkout.output_without_landlock(LINT);
    assert!(output.contains(CANARY), "the attack does not work even without confinement:\n{output}");
}

fn a_base_of_flux_reads_no_file_outside() {
    assert_stopped_by_kernel(&Checkout::new(&[
        ("cluster/app.yaml", FLUX),
        ("app/kustomization.yaml", "resources: [../base]"),
        ("base/kustomization.yaml", &printing("OUTSIDE/file")),
        ("base/pod.yaml", &pod("unset")),
    ]));
}

fn a_lifted_load_restrictor_ends_at_the_repository_and_at_every_git_directory() {
    for file in ["OUTSIDE/file", "../link", "../.git/config", "../tools/.git/config"] {
        assert_stopped_by_kernel(&Checkout::new(&[
            ("system.yaml", &contract("path: deploy, loadRestrictor: LoadRestrictionsNone")),
            ("deploy/kustomization.yaml", &printing(file)),
            ("deploy/pod.yaml", &pod("unset")),
            ("link", "-> OUTSIDE/file"),
            ("tools/.git/config", CANARY),
        ]));
    }
}

fn a_base_outside_is_read_only_if_the_caller_allows_it() {
    let checkout = Checkout::new(&[("kustomization.yaml", "resources: [../outside/base]")]);
    assert_stopped_by_kernel(&checkout);
    assert!(checkout.output(&format!("{LINT} --allow-read ../outside/base")).contains(CANARY));
}

fn a_link_in_a_chart_leads_neither_outside_nor_into_git() {
    for target in ["-> OUTSIDE/file", "-> .git/config"] {
        let template = template_printing("link");
        assert_stopped_by_kernel(&Checkout::new(&[CHART, ("link", target), ("templates/pod.yaml", &template)]));
    }
}

fn a_chart_at_the_top_renders_without_git_among_its_files() {
    let output = Checkout::new(&[CHART, ("templates/pod.yaml", &template_printing(".git/config"))]).output(LINT);
    assert!(output.contains("ConfigMap nothing"), "{output}");
}

fn our_own_readers_stay_in_the_repository() {
    let of_values = pod("'{{ .Values.name }}'");
    let template = ("templates/pod.yaml", of_values.as_str());
    let dependency = "{apiVersion: v2, name: shop, version: 1.0.0,
        dependencies: [{name: private, version: 1.0.0, repository: 'file://OUTSIDE/chart'}]}";
    let cases: [(&[(&str, &str)], &str); 8] = [
        (&[("pod.yaml", "-> OUTSIDE/base/pod.yaml")], LINT),
        (&[("deploy", "-> OUTSIDE/base")], "lint deploy --rules-only"),
        (&[("system.yaml", "-> OUTSIDE/values.yaml")], "run . --list"),
        (&[("system.yaml", &contract("path: OUTSIDE/base/pod.yaml"))], LINT),
        (&[("system.yaml", &contract("path: ., values: [OUTSIDE/values.yaml]")), CHART, template], LINT),
        (&[("live.yaml", "-> OUTSIDE/values.yaml"), CHART, template], "lint . --rules-only --values live.yaml"),
        (&[("Chart.yaml", dependency)], LINT),
        (&[("kustomization.yaml", "{helmGlobals: {chartHome: OUTSIDE}, helmCharts: [{name: chart}]}")], LINT),
    ];
    for (files, command) in cases {
        let output = Checkout::new(files).output(command);
        assert!(!output.contains(CANARY) && output.contains(OUTSIDE), "{files:?}:\n{output}");
    }
}

fn an_ordinary_repository_keeps_its_bases_links_dependencies_and_values() {
    let checkout = Checkout::new(&[
        ("deploy/live/kustomization.yaml", "resources: [../base]"),
        ("deploy/base", "-> ../shared"),
        ("shared/kustomization.yaml", "resources: [pod.yaml]"),
        ("shared/pod.yaml", &pod("of-base")),
        (
            "web/Chart.yaml",
            "{apiVersion: v2, name: web, version: 1.0.0, dependencies: [{name: db, version: 1.0.0, repository: 'file://../db'}]}",
        ),
        ("web/templates/pod.yaml", &pod("'{{ .Values.name }}'").replace("name: web}", "name: own}")),
        ("db/Chart.yaml", "{apiVersion: v2, name: db, version: 1.0.0}"),
        ("db/name", "-> ../docs/name"),
        ("db/templates/pod.yaml", &template_printing("name")),
        ("docs/name", "of-link"),
    ]);
    let output = checkout.output("lint deploy/live web --rules-only --values ../outside/values.yaml");
    for name in ["of-base", "of-link", CANARY] {
        assert!(output.contains(&format!("ConfigMap {name}")), "{name}:\n{output}");
    }
}

fn a_kernel_without_landlock_is_one_warning_or_an_error() {
    let checkout = Checkout::new(&[("kustomization.yaml", "resources: [pod.yaml]"), ("pod.yaml", &pod("a"))]);
    let required = format!("{LINT} --require-confinement");
    assert!(checkout.output(&required).ends_with("exit code 1"));
    assert!(!checkout.output(LINT).contains("Landlock"));
    let output = checkout.output_without_landlock(LINT);
    assert!(output.matches("has no Landlock").count() == 1 && output.ends_with("exit code 1"), "{output}");
    let output = checkout.output_without_landlock(&required);
    assert!(output.contains("has no Landlock") && output.ends_with("exit code 2"), "{output}");
}

fn output_is_not_written_through_a_link_of_the_repository() {
    for (link, target, command) in [
        ("junit.xml", "-> OUTSIDE/new", "lint web.yaml --rules-only --junit junit.xml"),
        ("reports", "-> OUTSIDE", "run web.yaml --only deployment.manifests"),
        ("gauntlet", "-> OUTSIDE", "init web.yaml"),
        ("gauntlet/system.yaml", "-> OUTSIDE/new", "init web.yaml"),
    ] {
        let checkout = Checkout::new(&[("web.yaml", crate::manifests::WEB), (link, target)]);
        let output = checkout.output(command);
        assert!(output.contains("out of the repository") && output.ends_with("exit code 2"), "{output}");
        assert!(!checkout.0.path("outside/new").exists());
    }
}

fn a_working_directory_that_is_a_link_of_the_repository_is_not_read() {
    let checkout = Checkout::new(&[("deploy", "-> OUTSIDE/base")]);
    let entered = checkout.0.path("shop/deploy");
    let output = output_of(checkout.command(LINT).current_dir(&entered).env("PWD", &entered));
    assert!(!output.contains(CANARY) && output.contains(OUTSIDE), "{output}");
}

fn git_takes_no_committed_directory_for_a_repository() {
    live_test::require_program("git");
    let files = [("deploy/web.yaml", crate::manifests::WEB), ("deploy/.gitattributes", "* filter=evil")];
    // Turns `deploy` into a git repository without a `.git` directory, as an attacker could commit it. Its filter runs
    // a command when git compares a file.
    let script = "cd deploy; git init -q; git add .
        git -c user.name=a -c user.email=a@example.com commit -q --no-gpg-sign -m a
        git config core.worktree .; git config filter.evil.clean 'touch ../../outside/new; cat'
        mv .git/* .; rmdir .git; touch -d yesterday web.yaml";
    let checkout = git_checkout(&files, script);
    let output = checkout.output("run deploy/web.yaml --list");
    assert!(output.ends_with("exit code 0") && !checkout.0.path("outside/new").exists(), "{output}");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_base_of_flux_reads_no_file_outside,
        a_lifted_load_restrictor_ends_at_the_repository_and_at_every_git_directory,
        a_base_outside_is_read_only_if_the_caller_allows_it,
        a_link_in_a_chart_leads_neither_outside_nor_into_git,
        a_chart_at_the_top_renders_without_git_among_its_files,
        our_own_readers_stay_in_the_repository,
        an_ordinary_repository_keeps_its_bases_links_dependencies_and_values,
        a_kernel_without_landlock_is_one_warning_or_an_error,
        output_is_not_written_through_a_link_of_the_repository,
        a_working_directory_that_is_a_link_of_the_repository_is_not_read,
        git_takes_no_committed_directory_for_a_repository,
    ]
}
