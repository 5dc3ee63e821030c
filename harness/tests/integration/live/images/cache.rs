//! Tests that the cache of image layers is shared by runs, keeps to its size limit, and can be emptied.

use super::build::Image;
use super::servers::Registry;
use super::{assert_says, layers, only_getting, run, start};
use crate::support::{Place, ended, finish};
use std::process::Stdio;

fn two_runs_pull_at_once_and_a_third_needs_no_registry() {
    let place = Place::new();
    let registry = Registry::start(&place, |_| {});
    registry.push("1", &Image::with_data("web", 8 << 10));
    let objects = only_getting(&format!("{}/shop/web:1", registry.host));
    let runs = [(); 2].map(|()| {
        let mut command = start(&place, &objects, &["--pull", "always", "--insecure-registry", &registry.host]);
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
    });
    for run in runs {
        assert_says(&ended(run.wait_with_output().unwrap()), 3, &["from the registry"]);
    }
    drop(registry);
    assert_says(&run(&place, &objects, &[]), 3, &[", cached"]);
    assert_eq!(layers(&place), 1);
}

fn the_cache_keeps_its_limit_and_can_be_emptied() {
    live_test::require_root();
    let place = Place::new();
    for (name, expected) in [("a", 1), ("b", 2), ("c", 2)] {
        Image::with_data(name, 900).save("shop/web:1", &place.path(name));
        let mut command = start(&place, &only_getting("shop/web:1"), &["--image-archive", name]);
        assert_says(&finish(command.env("GAUNTLET_IMAGE_CACHE_MIB", "2")), 3, &["from the archive"]);
        assert_eq!(layers(&place), expected, "after {name}");
    }
    assert_says(&place.gauntlet(&["clean", "--images"]), 0, &["removed 2 MiB of images"]);
    assert_eq!(layers(&place), 0);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![two_runs_pull_at_once_and_a_third_needs_no_registry, the_cache_keeps_its_limit_and_can_be_emptied]
}
