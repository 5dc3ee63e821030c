//! Tests runs on GitOps repositories, and that objects are applied in the order that Flux and Argo CD use.

use crate::support::{Ended, Place, assert_says, copy_directory, in_harness};

const WAVES: &str = include_str!("waves.yaml");

fn in_flux_repository(arguments: &[&str]) -> Ended {
    let place = Place::new();
    let repository = in_harness("tests/integration/live/repositories/flux");
    copy_directory(&repository, &place.path(""));
    place.gauntlet(arguments)
}

/// Runs [`WAVES`] with `from` replaced by `to`. The unchanged manifests are in `old.yaml`.
fn run_waves(from: &str, to: &str, options: &[&str]) -> Ended {
    live_test::require_root();
    assert!(WAVES.contains(from));
    let place = Place::with_files(&[("old.yaml", WAVES), ("new.yaml", &WAVES.replace(from, to))]);
    place.gauntlet(&[&["run", "new.yaml", "--nodes", "1"], options].concat())
}

fn a_repository_lists_its_applications_and_plans_those_that_are_named() {
    assert_says(&in_flux_repository(&["run", "."]), 2, &["east", "west", "visitor", "--app"]);
    assert_says(&in_flux_repository(&["run", ".", "--app", "visiter"]), 2, &["`visitor`"]);
    assert_says(
        &in_flux_repository(&["run", ".", "--app", "visitor", "--list"]),
        0,
        &["release.helm", "releases, east, west, visitor"],
    );
    assert_says(&in_flux_repository(&["init", "cluster"]), 2, &["a contract cannot follow"]);
}

fn only_a_hook_may_have_a_generated_name() {
    let place = Place::new();
    for (manifests, code) in [(WAVES.to_owned(), 0), (WAVES.replace("argocd.argoproj.io/hook:", "stage:"), 1)] {
        std::fs::write(place.path("all.yaml"), manifests).unwrap();
        assert_says(&place.gauntlet(&["lint", "all.yaml", "--rules-only"]), code, &[]);
    }
}

fn lint_finds_a_wave_that_needs_a_later_one() {
    let manifests = WAVES.replace("\"-1\"", "\"1\"");
    let ended = Place::with_files(&[("all.yaml", &manifests)]).gauntlet(&["lint", "all.yaml", "--rules-only"]);
    assert_says(&ended, 1, &["ConfigMap pages, which Argo CD applies only after them"]);
}

fn two_releases_of_one_chart_get_their_values_and_patches_before_what_depends_on_them() {
    live_test::require_root();
    let ended = in_flux_repository(&["run", ".", "--app", "visitor", "--only", "release.helm", "--nodes", "1"]);
    assert_says(&ended, 0, &["release.helm passed"]);
}

fn hooks_run_in_their_order_and_again_at_each_sync() {
    let ended = run_waves("exit 0", "echo new", &["--only", "release.upgrade,release.reapply", "--from", "old.yaml"]);
    assert_says(&ended, 0, &["2 passed", "does not apply them: Pod alarm"]);
}

fn a_hook_that_fails_fails_the_installation_and_the_upgrade() {
    assert_says(&run_waves("exit 0", "exit 1", &["--smoke"]), 1, &["migrate", "did not start: ConfigMap pages"]);
    let ended = run_waves("exit 0", "exit 1", &["--only", "release.upgrade", "--from", "old.yaml"]);
    assert_says(&ended, 1, &["release.upgrade failed", "migrate"]);
}

fn a_wave_that_needs_a_later_one_fails() {
    assert_says(&run_waves("\"-1\"", "\"1\"", &["--smoke"]), 1, &["did not start: ConfigMap pages"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        two_releases_of_one_chart_get_their_values_and_patches_before_what_depends_on_them,
        #[slow]
        hooks_run_in_their_order_and_again_at_each_sync,
        #[slow]
        a_hook_that_fails_fails_the_installation_and_the_upgrade,
        #[slow]
        a_wave_that_needs_a_later_one_fails,
        a_repository_lists_its_applications_and_plans_those_that_are_named,
        lint_finds_a_wave_that_needs_a_later_one,
        only_a_hook_may_have_a_generated_name,
    ]
}
