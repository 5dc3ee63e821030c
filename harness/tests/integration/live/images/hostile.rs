//! Layers that try to write outside of the cache, or to fill it.

use super::build::{Image, Layer, digest};
use super::{assert_says, layers, only_getting, run};
use crate::support::Place;
use serde_json::json;
use std::os::unix::fs::PermissionsExt;
use tar::EntryType;

fn a_hostile_layer_is_invalid_input_and_touches_nothing() {
    live_test::require_root();
    let place = Place::new();
    let outside = tempfile::tempdir().unwrap();
    std::fs::set_permissions(&outside, std::fs::Permissions::from_mode(0o777)).unwrap();
    std::fs::write(outside.path().join("kept"), "").unwrap();
    let directory = outside.path().to_str().unwrap();
    let empty = Layer::default;
    let link = || empty().link(EntryType::Symlink, "out", directory);
    let holes = |size: &[u8], map: &[u8]| {
        empty().records(&[("GNU.sparse.size", size), ("GNU.sparse.map", map)]).file("holes", b"")
    };
    for (layer, says) in [
        (empty().file(&format!("../../../../../..{directory}/new"), b""), "could lead out of the image"),
        (link().file("out/new", b""), "a link that leads out of the layer"),
        (link().file("out/.wh.kept", b""), "a link that leads out of the layer"),
        (empty().link(EntryType::Link, "copy", &format!("{directory}/kept")), "the hard link is not in the layer"),
        (empty().records(&[("path", b"a/../../new")]).file("new", b""), "could lead out of the image"),
        (empty().records(&[("comment", &vec![b'a'; 2 << 20])]).file("new", b""), "a header is larger than"),
        (holes(b"1", b"0,4096"), "its list of holes is invalid"),
        (holes(b"1000000000000000", b"0,0"), "larger than"),
        (empty().file("a/.wh...", b""), "the whiteout names no file"),
        (empty().entry("huge", b"", |header| header.set_size(1 << 50)), "larger than"),
        (empty().entry("short", b"", |header| header.set_size(4096)), "wrong size"),
    ] {
        Image::from_layers(&[layer], json!({})).save("shop/web:1", &place.path("layout"));
        assert_says(&run(&place, &only_getting("shop/web:1"), &["--image-archive", "layout"]), 2, &[says]);
        assert_eq!((layers(&place), outside.path().read_dir().unwrap().count()), (0, 1), "{says}");
    }
}

fn a_layer_with_other_content_than_its_digest_is_refused() {
    live_test::require_root();
    let place = Place::new();
    let image = Image::with_data("web", 1);
    image.save("shop/web:1", &place.path("layout"));
    let blob = place.path("layout/blobs").join(digest(&image.blobs[1]).replace(':', "/"));
    std::fs::write(blob, &Image::with_data("bad", 1).blobs[1]).unwrap();
    assert_says(&run(&place, &only_getting("shop/web:1"), &["--image-archive", "layout"]), 2, &["wrong digest"]);
    assert_eq!(layers(&place), 0);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_hostile_layer_is_invalid_input_and_touches_nothing,
        a_layer_with_other_content_than_its_digest_is_refused,
    ]
}
