//! Tests that a run on a reused cluster picks up an image that was rebuilt under the same tag.

use super::build::{Image, Layer};
use super::{assert_says, deployment, manifests};
use crate::support::{Place, Retained};
use serde_json::json;

fn an_image_that_was_rebuilt_under_its_tag_is_rolled_out_and_judged() {
    live_test::require_root();
    let place = Place::new();
    let _retained = Retained(&place);
    let base = Layer::busybox();
    let build = |name: &str, script: &str| {
        let layers = [base.clone(), Layer::default().file("main", script.as_bytes())];
        Image::from_layers(&layers, json!({"Cmd": ["sh", "/main"]})).save(&format!("shop/{name}:1"), &place.path(name));
    };
    let objects = ["web", "worker"].map(|name| deployment(name, json!({"image": format!("shop/{name}:1")})));
    std::fs::write(place.path("shop.yaml"), manifests(&objects)).unwrap();
    let command = "run shop.yaml --reuse --nodes 1 --ideal --only pod.kill --image-archive web --image-archive worker";
    let run = || place.run_line(command);

    build("web", "exec sleep 3600");
    build("worker", "exec sleep 3600");
    assert_says(&run(), 0, &["kept for the next run"]);

    build("web", "echo no table of prices; exit 3");
    let ended = run();
    assert_says(&ended, 1, &["holds the data of earlier runs", "no table of prices"]);
    let remark = ended.stderr.lines().find(|line| line.contains("rolled out:")).unwrap();
    assert!(remark.ends_with("rolled out: Deployment web"), "{remark}");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![an_image_that_was_rebuilt_under_its_tag_is_rolled_out_and_judged]
}
