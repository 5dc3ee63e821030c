//! Tests how `lint`, `init` and the scenario `deployment.manifests` handle manifests, without a cluster.

use crate::support::Place;

pub const WEB: &str = "apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: 'shop/web:1'}]}
";

const OFF: &str = "--load-restrictor LoadRestrictionsNone";
pub const ONLY: &str = "--only deployment.manifests";

/// Asserts the exit code and a part of the output, and returns the output.
#[track_caller]
pub fn ends(place: &Place, command: &str, code: i32, says: &str) -> String {
    let ended = place.run_line(command);
    let output = ended.stdout + &ended.stderr;
    assert!(ended.code == code && output.contains(says), "`{command}` ended with {}:\n{output}", ended.code);
    output
}

fn a_kustomization_reads_outside_of_its_directory_only_where_that_is_allowed() {
    let place =
        Place::with_files(&[("web.yaml", WEB), ("live/kustomization.yaml", "# live\nresources: [../web.yaml]")]);
    ends(&place, "lint live", 1, "live/kustomization.yaml:2: Kustomization: it reads ../web.yaml, outside");
    for command in ["init live", "run live", "run web.yaml --from live --list"] {
        ends(&place, command, 2, "outside of its directory");
    }
    ends(&place, &format!("lint live {OFF}"), 0, "no findings");
    ends(&place, &format!("run web.yaml --from live {OFF} --list"), 0, "deployment.manifests");
    ends(&place, &format!("init live {OFF}"), 0, "wrote");
    ends(&place, &format!("run gauntlet {ONLY}"), 0, "1 passed");
}

fn a_mutant_has_the_load_restrictor_of_its_overlay_or_its_own() {
    let resources = "resources: [../../../../web.yaml]";
    let own =
        format!("metadata: {{annotations: {{gauntlet.test/load-restrictor: LoadRestrictionsNone}}}}\n{resources}");
    let [plain, annotated] = ["plain", "own"].map(|name| format!("gauntlet/mutants/a.b/{name}/kustomization.yaml"));
    let place = Place::with_files(&[("web.yaml", WEB), (&plain, resources), (&annotated, &own)]);
    ends(&place, "init web.yaml", 0, "wrote");
    ends(&place, &format!("run gauntlet --mutant a.b/plain {ONLY}"), 2, "outside of its directory");
    ends(&place, &format!("run gauntlet --mutant a.b/plain {OFF} {ONLY}"), 0, "1 passed");
    ends(&place, &format!("run gauntlet --mutant a.b/own {ONLY}"), 0, "1 passed");
}

fn the_contract_that_is_proposed_for_a_directory_of_manifests_renders() {
    let place = Place::with_files(&[("all/web.yaml", WEB)]);
    ends(&place, "init all", 0, "wrote");
    ends(&place, &format!("run gauntlet {ONLY}"), 0, "1 passed");
}

fn the_load_restrictor_is_invalid_input_without_a_kustomization() {
    let place = Place::with_files(&[("all/web.yaml", WEB)]);
    for command in ["lint all", "init all", "run all", "run all/web.yaml", "run cordum --overlay base"] {
        ends(&place, &format!("{command} {OFF}"), 2, "--load-restrictor is for kustomizations");
    }
}

fn lint_and_the_scenario_have_the_same_result() {
    let pdb = "---\n{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: db}, spec: ";
    let operated =
        "{selector: {matchLabels: {app: db}}}}\n---\n{apiVersion: a.example/v1, kind: Store, metadata: {name: db}}";
    for (text, code, says) in [
        (WEB.replace("image:", "readinesProbe: {}, image:"), 1, "readinesProbe"),
        (format!("{WEB}{pdb}{{minAvailable: '9999999999999999999%'}}}}"), 1, "must not be greater than 100%"),
        (format!("{WEB}{pdb}{operated}"), 0, "it selects no pods, unless the operator of Store db supplies that"),
    ] {
        let place = Place::with_files(&[("web.yaml", &text)]);
        ends(&place, "lint web.yaml", code, says);
        ends(&place, &format!("run web.yaml {ONLY}"), code, says);
    }
}

fn control_characters_of_the_input_are_escaped() {
    let named = WEB.replace("{name: web}", r#"{name: "a\e[2Jb"}"#);
    let place = Place::with_files(&[("web.yaml", &named), ("system/system.yaml", r#""a\e[2Jb": 1"#)]);
    for (command, code) in [("lint web.yaml", 1), (&format!("run web.yaml {ONLY}"), 1), ("run system", 2)] {
        assert!(!ends(&place, command, code, r"a\u001b[2Jb").contains('\u{1b}'), "{command}");
    }
}

fn lint_does_not_take_a_contract_for_a_manifest() {
    let contract = "name: shop\noverlays: {live: {path: live/web.yaml}}\npromises: [{id: two, says: Two run}]\n";
    let place = Place::with_files(&[
        ("all/shop/system.yaml", contract),
        ("all/shop/live/web.yaml", WEB),
        ("b/system.yaml", WEB),
    ]);
    ends(&place, "lint ./all/shop --rules-only", 0, "live/web.yaml, the default overlay");
    ends(&place, "lint all --rules-only", 0, "1 object");
    ends(&place, "lint b --rules-only", 0, "1 object");
}

fn a_contract_needs_only_an_overlay_and_takes_the_options_of_its_manifests() {
    let contract = "overlays: {live: {path: chart, default: true}, old: {path: old}}";
    let place = Place::with_files(&[
        ("shop/system.yaml", contract),
        ("shop/gauntlet-tests/crash.yaml", "steps: [{faults: [{kill: web}]}]"),
        ("shop/old/web.yaml", WEB),
        ("shop/chart/Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}"),
        ("shop/chart/values.yaml", "name: webb"),
        ("shop/chart/templates/web.yaml", &WEB.replace("{name: web}", "{name: '{{ .Values.name }}'}")),
    ]);
    for command in ["run shop", "lint shop --rules-only"] {
        ends(&place, command, 2, "no workload is called `web` in the overlay live");
    }
    ends(&place, "lint shop --rules-only --set name=web", 0, "no findings");
    ends(&place, "lint shop --rules-only --overlay old", 0, "no findings");
    ends(&place, "run shop --set name=web --from old --list", 0, "release.upgrade");
    ends(&place, "run shop --overlay old --set name=web", 2, "--set is for Helm charts");
    let listed = ends(&place, "run shop --overlay old --list", 0, "crash");
    assert!(!listed.contains("release.upgrade") && !listed.contains("api.outage"), "{listed}");
}

fn a_schedule_runs_alone_and_needs_no_contract() {
    let schedule = "steps: [{faults: [{kill: web}]}]";
    let place =
        Place::with_files(&[("web.yaml", WEB), ("good.yaml", schedule), ("bad.yaml", &schedule.replace("web", "wb"))]);
    let listed = ends(&place, "run web.yaml --schedule good.yaml --list", 0, "good");
    assert!(!listed.contains("pod.kill"), "{listed}");
    ends(&place, "run web.yaml --schedule bad.yaml", 2, "bad.yaml:1:");
    ends(&place, "run web.yaml --schedule good.yaml --only pod.kill", 2, "leave out --only");
}

fn a_fault_on_something_that_its_workload_lacks_is_bad_input() {
    let schedule = "steps: [{faults: [{damage-files: {of: web, named: db}}]}]";
    let place = Place::with_files(&[("web.yaml", WEB), ("damage.yaml", schedule)]);
    ends(&place, "run web.yaml --schedule damage.yaml --list", 2, "volumeClaimTemplates");
}

fn ordinary_spellings_are_read_and_near_misses_are_named() {
    let test = "steps: [{await-ready: {workload: web, within: 1.5m}}]";
    let place = Place::with_files(&[
        ("shop/System.yml", "overlays: {live: {path: deploy}}"),
        ("shop/deploy/.web.yaml", WEB),
        ("shop/deploy/more.YAML", WEB),
        ("shop/Gauntlet_Tests/first.YAML", test),
        ("shop/Gauntlet_Tests/second.yaml.txt", test),
        ("shop/guantlet-tests/third.yaml", test),
    ]);
    let output = ends(&place, "run shop --list", 0, "\nfirst\n");
    for said in ["more.YAML is not read", "second.yaml.txt is not run", "guantlet-tests are not run"] {
        assert!(output.contains(said), "{said}: {output}");
    }
}

fn a_previous_release_without_an_image_of_its_own_is_bad_input() {
    let place = Place::with_files(&[
        ("chart/Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}"),
        ("chart/templates/web.yaml", &WEB.replace("web:1", "web:{{ required `a tag` .Values.build }}")),
    ]);
    let upgrade = "run chart --set build=5f2c --from chart --list";
    ends(&place, upgrade, 2, "--from-set build=PREVIOUS");
    ends(&place, &format!("{upgrade} --from-set build=1.4"), 0, "release.upgrade");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        ordinary_spellings_are_read_and_near_misses_are_named,
        a_previous_release_without_an_image_of_its_own_is_bad_input,
        a_schedule_runs_alone_and_needs_no_contract,
        a_fault_on_something_that_its_workload_lacks_is_bad_input,
        a_contract_needs_only_an_overlay_and_takes_the_options_of_its_manifests,
        lint_does_not_take_a_contract_for_a_manifest,
        a_kustomization_reads_outside_of_its_directory_only_where_that_is_allowed,
        a_mutant_has_the_load_restrictor_of_its_overlay_or_its_own,
        the_contract_that_is_proposed_for_a_directory_of_manifests_renders,
        the_load_restrictor_is_invalid_input_without_a_kustomization,
        lint_and_the_scenario_have_the_same_result,
        control_characters_of_the_input_are_escaped,
    ]
}
