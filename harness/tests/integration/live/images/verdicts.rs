//! Tests the verdict of a run whose image crashes or cannot be run. Such a run must never pass.

use super::build::{Image, Layer};
use super::{assert_says, deployment, run};
use crate::support::Place;
use serde_json::{Value, json};
use std::io::Write;

/// Creates a test directory with the image archive `layout`. Its image `shop/web:1` runs this script.
pub(super) fn with_script(script: &str) -> Place {
    live_test::require_root();
    let place = Place::new();
    Image::from_layers(&[Layer::busybox()], json!({"Cmd": ["sh", "-ec", script]}))
        .save("shop/web:1", &place.path("layout"));
    place
}

fn an_image_that_crashes_fails_with_its_log() {
    let place = with_script("echo no table of prices; exit 3");
    let web = deployment("web", json!({"image": "shop/web:released"}));
    let ended = run(&place, &[web], &["--image-archive", "layout", "--image", "shop/web=shop/web:1"]);
    assert_says(&ended, 1, &["exit code 3", "no table of prices"]);
    let junit = place.report("junit.xml");
    assert!(junit.contains(",images="), "the full rerun command lacks the digest of the images: {junit}");
}

fn an_image_that_exceeds_its_memory_limit_fails_with_that_cause() {
    let place = with_script("nc metrics.shop.example 1 || true; text=x; while true; do text=$text$text; done");
    let web = deployment("web", json!({"image": "shop/web:1", "resources": {"limits": {"memory": "32Mi"}}}));
    assert_says(&run(&place, &[web], &["--image-archive", "layout"]), 1, &["OOMKilled"]);
}

fn an_image_that_cannot_be_had_is_inconclusive() {
    live_test::require_root();
    let container = json!({"name": "report", "image": "127.0.0.1:1/shop/web:1"});
    let job = json!({"spec": {"template": {"spec": {"restartPolicy": "Never", "containers": [container]}}}});
    let scheduled = json!({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "report"},
        "spec": {"schedule": "@daily", "jobTemplate": job}});
    assert_says(&run(&Place::new(), &[scheduled], &[]), 3, &["cannot run the image"]);
    let web = [deployment("web", container)];
    for (pull, why) in [("never", "the pull policy is `never`"), ("missing", "cannot be reached")] {
        assert_says(&run(&Place::new(), &web, &["--pull", pull]), 3, &[why, "--image-archive", "--stubs"]);
    }
}

fn a_program_that_needs_a_host_outside_is_inconclusive_until_it_may_reach_it() {
    let place = with_script("nc login.shop.example 7000 | grep welcome; exec httpd -f -p 8080");
    let web = [deployment("web", json!({"image": "shop/web:1"}))];
    let says = ["looked for login.shop.example, which is outside of the cluster", "--allow-host"];
    assert_says(&run(&place, &web, &["--image-archive", "layout"]), 3, &says);

    let closed = ["--image-archive", "layout", "--allow-host", "login.shop.example:7000=127.0.0.1:1"];
    assert_says(&run(&place, &web, &closed), 3, &says);

    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let allowed = format!("login.shop.example:7000={}", server.local_addr().unwrap());
    std::thread::spawn(move || server.incoming().flatten().try_for_each(|mut client| writeln!(client, "welcome")));
    assert_says(&run(&place, &web, &["--image-archive", "layout", "--allow-host", &allowed]), 0, &["1 passed"]);
}

/// A container that runs this script in `busybox:1.36`. With `--pull never`, Gauntlet runs the host's BusyBox package
/// in place of that image.
fn packaged(script: &str) -> Value {
    json!({"image": "busybox:1.36", "command": ["sh", "-ec", script]})
}

fn a_failure_of_its_own_stays_a_failure_beside_a_packaged_program_that_lacks_a_command() {
    live_test::require_root();
    // A run stops waiting at the first crash loop. This container sleeps, so that the workload `prices` crashes first.
    let mut container = packaged("sleep 2; gosu nobody true");
    container["readinessProbe"] = json!({"tcpSocket": {"port": 8080}});
    let lacking = deployment("web", container);
    let says = ["in place of the image busybox:1.36", "lacks a command"];
    assert_says(&run(&Place::new(), std::slice::from_ref(&lacking), &["--pull", "never"]), 3, &says);
    let crashing = deployment("prices", packaged("echo no table of prices; exit 3"));
    assert_says(
        &run(&Place::new(), &[lacking, crashing], &["--pull", "never"]),
        1,
        &["no table of prices", "lacks a command"],
    );
}

fn a_file_that_is_missing_from_a_pvc_fails_with_a_packaged_program() {
    live_test::require_root();
    let mut container = packaged("cat /data/prices.csv");
    container["volumeMounts"] = json!([{"name": "data", "mountPath": "/data"}]);
    let mut web = deployment("web", container);
    web["spec"]["template"]["spec"]["volumes"] =
        json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    let pvc = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    assert_says(&run(&Place::new(), &[pvc, web], &["--pull", "never"]), 1, &["/data/prices.csv"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        an_image_that_crashes_fails_with_its_log,
        #[slow]
        an_image_that_exceeds_its_memory_limit_fails_with_that_cause,
        an_image_that_cannot_be_had_is_inconclusive,
        #[slow]
        a_program_that_needs_a_host_outside_is_inconclusive_until_it_may_reach_it,
        #[slow]
        a_failure_of_its_own_stays_a_failure_beside_a_packaged_program_that_lacks_a_command,
        #[slow]
        a_file_that_is_missing_from_a_pvc_fails_with_a_packaged_program,
    ]
}
