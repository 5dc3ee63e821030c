//! Tests runs whose setup cannot succeed. Each must print one clear error, exit with the right code, and leave no
//! cluster behind. If the run has begun a report, the report must have the error.

use crate::support::{self, Ended, Place};
use std::path::Path;

fn assert_failed(place: &Place, ended: &Ended, code: i32, says: &[&str]) {
    ended.assert_stderr(code, says);
    let clusters = std::fs::read_dir(place.path("state/clusters")).map_or(0, Iterator::count);
    assert_eq!(clusters, 0, "a cluster was left");
}

/// Asserts that the JUnit file of the only run contains `element` and the first text in `says`.
fn assert_reported(place: &Place, element: &str, says: &[&str]) {
    let junit = place.report("junit.xml");
    for expected in [element, says[0]] {
        assert!(junit.contains(expected), "{expected:?} is not in\n{junit}");
    }
}

fn run(place: &Place, system: &Path) -> Ended {
    place.gauntlet(&["run", system.to_str().expect("a temporary path is text")])
}

fn append(file: &Path, text: &str) {
    let before = std::fs::read_to_string(file).expect("the file is there");
    std::fs::write(file, before + text).expect("the file can be written");
}

fn an_overlay_that_does_not_render_is_invalid_input() {
    live_test::require_root();
    let place = Place::new();
    let system = place.copy_of("guestbook");
    append(&system.join("deploy/production/kustomization.yaml"), "  - name: ]\n");
    let ended = run(&place, &system);
    assert_failed(&place, &ended, 2, &["does not render"]);
    assert!(!place.path("reports").exists(), "a report was begun");
}

fn a_deployment_with_a_manifest_that_the_api_refuses_has_failed() {
    live_test::require_root();
    let place = Place::new();
    let system = place.copy_of("guestbook");
    let broken =
        "\n---\napiVersion: v1\nkind: Service\nmetadata:\n  name: broken\nspec:\n  ports:\n    - port: 99999\n";
    append(&system.join("deploy/tutorial/frontend.yaml"), broken);
    let ended = run(&place, &system);
    let says = ["the API accepts every object", "Service guestbook/broken", "99999"];
    assert_failed(&place, &ended, 1, &says);
    assert_reported(&place, "<failure", &["Service guestbook/broken"]);
}

fn an_image_missing_from_the_embedded_cluster_is_an_error_not_a_failure() {
    live_test::require_root();
    let place = Place::new();
    let system = place.copy_of("guestbook");
    let frontend = system.join("deploy/tutorial/frontend.yaml");
    let text = std::fs::read_to_string(&frontend).expect("the manifest is there");
    std::fs::write(&frontend, text.replace("/gb-frontend:", "/missing-image:")).unwrap();
    let system = system.to_str().expect("a temporary path is text");
    let ended = place.gauntlet(&["run", system, "--only", "deployment.ready"]);
    let says = ["cannot run the image", "/missing-image:", "--image-archive"];
    assert_failed(&place, &ended, 3, &says);
    assert_reported(&place, "<error", &["cannot run the image"]);
}

fn a_failure_to_start_names_the_policy_the_port_the_name_and_the_request() {
    live_test::require_root();
    let place = Place::with_files(&[("shop.yaml", include_str!("connections.yaml"))]);
    let says = [
        "dropped by the ingress rules of NetworkPolicy cart",
        "port 81 of Service cart",
        "the name baskets, which does not resolve",
        "denied its request to list pods in namespace shop",
    ];
    assert_failed(&place, &place.gauntlet(&["run", "shop.yaml", "--only", "deployment.ready"]), 1, &says);
}

fn a_user_without_subordinate_ids_gets_a_hint() {
    use std::os::unix::fs::PermissionsExt;
    use std::os::unix::process::CommandExt;
    // Install the required programs, or the run would report a missing program instead of the expected error.
    support::releases::install_for_ordinary_users();
    let place = Place::new();
    std::fs::set_permissions(place.directory.path(), std::fs::Permissions::from_mode(0o777)).expect("permissions");
    // Other users may have no access to the build directory.
    let program = place.path("gauntlet");
    live_test::ordinary_user::copy_program(env!("CARGO_BIN_EXE_gauntlet").as_ref(), &program).expect("a copy");
    let pod = "{apiVersion: v1, kind: Pod, metadata: {name: tool}, spec: {containers: [{name: tool, image: busybox}]}}";
    std::fs::write(place.path("pod.yaml"), pod).expect("the manifest can be written");
    let mut command = std::process::Command::new(program);
    command.args(["run", "pod.yaml"]).current_dir(place.directory.path()).uid(65534).gid(65534);
    command.env("GAUNTLET_STATE_DIR", place.path("state"));
    let ended = support::finish(&mut command);
    assert_failed(&place, &ended, 2, &["cannot have an embedded cluster", "hint: run it as root"]);
}

fn an_unwritable_report_directory_is_invalid_input() {
    live_test::require_root();
    let place = Place::new();
    let ended = place.gauntlet(&["run", "cordum", "--report", "/proc/nowhere"]);
    assert_failed(
        &place,
        &ended,
        2,
        &["cannot create the report directory /proc/nowhere", "hint: choose another directory"],
    );
}

fn a_full_disk_is_reported() {
    live_test::require_root();
    let place = Place::new();
    let small = place.path("state");
    std::fs::create_dir(&small).expect("a directory");
    let mount = |arguments: &[&str]| std::process::Command::new("mount").args(arguments).arg(&small).status();
    assert!(mount(&["-t", "tmpfs", "-o", "size=1m", "none"]).expect("mount runs").success());
    let ended = place.gauntlet(&["run", "cordum"]);
    let unmounted = std::process::Command::new("umount").arg(&small).status();
    assert!(unmounted.expect("umount runs").success());
    ended.assert_stderr(3, &["the disk of", "hint: free some space"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        a_failure_to_start_names_the_policy_the_port_the_name_and_the_request,
        an_overlay_that_does_not_render_is_invalid_input,
        a_deployment_with_a_manifest_that_the_api_refuses_has_failed,
        an_image_missing_from_the_embedded_cluster_is_an_error_not_a_failure,
        a_user_without_subordinate_ids_gets_a_hint,
        an_unwritable_report_directory_is_invalid_input,
        a_full_disk_is_reported,
    ]
}
