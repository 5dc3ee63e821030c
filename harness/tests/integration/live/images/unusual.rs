//! Tests that Gauntlet unpacks layers and archives in rare formats, which few image builders write.

use super::build::{Image, Layer, digest};
use super::{assert_says, only_getting, run};
use crate::support::Place;
use serde_json::json;
use std::os::unix::fs::{FileExt, FileTypeExt, MetadataExt};
use std::path::PathBuf;
use std::process::Command;
use tar::EntryType;

/// Has a run load an image with these layers, and returns the layers' directories in the cache.
fn unpacked<const N: usize>(place: &Place, layers: [Layer; N]) -> [PathBuf; N] {
    live_test::require_root();
    Image::from_layers(&layers, json!({})).save("shop/web:1", &place.path("layout"));
    assert_says(&run(place, &only_getting("shop/web:1"), &["--image-archive", "layout"]), 3, &["from the archive"]);
    layers.map(|layer| place.path("state/images/layers").join(digest(&layer.0).replace("sha256:", "")))
}

/// What `tar --create` writes.
fn tar(place: &Place, arguments: &[&str]) -> Vec<u8> {
    let output = Command::new("tar").arg("--create").args(arguments).current_dir(&place.directory).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

fn odd_entries_become_their_files_and_no_device() {
    let note: (&str, &[u8]) = ("SCHILY.xattr.user.note", b"a\n\n9 path=x");
    let mut layer = Layer::default()
        .records(&[note, ("path", b"two\nlines"), ("uid", b"7")])
        .file("short", b"named")
        .records(&[note])
        .entry("pipe", b"", |header| header.set_entry_type(EntryType::Fifo))
        .entry("jail/disk", b"", |header| header.set_entry_type(EntryType::Block))
        .link(EntryType::Link, "jail/twin", "jail/disk")
        .entry("old/", b"", |header| header.set_size(4096))
        .file("old/.wh.gone", b"content")
        .file("old/../last", b"end");
    layer.0.truncate(layer.0.len() - 512 + "end".len());
    let place = Place::new();
    let [directory, _] = unpacked(&place, [layer, Layer::default()]);
    let found = |name: &str| directory.join(name).symlink_metadata().unwrap();
    assert_eq!(found("two\nlines").uid(), found("last").uid() + 7);
    assert!(found("pipe").file_type().is_fifo() && found("old").is_dir());
    assert!(found("jail/disk").file_type().is_socket() && found("jail/twin").file_type().is_socket());
    assert_eq!(std::fs::read(directory.join("last")).unwrap(), b"end");
}

fn long_names_and_holes_are_read_in_every_format_of_gnu_tar() {
    let place = Place::new();
    let name = "long".repeat(40);
    let file = std::fs::File::create(place.path(&name)).unwrap();
    (1..9).for_each(|part| file.write_all_at(b"data", part << 16).unwrap());
    file.set_len(1 << 20).unwrap();
    std::os::unix::fs::symlink(&name, place.path("link")).unwrap();
    let formats = [("gnu", "1.0"), ("pax", "0.0"), ("pax", "0.1"), ("pax", "1.0")];
    let layer = |(format, holes)| Layer(tar(&place, &["--format", format, "--sparse-version", holes, &name, "link"]));
    let expected = std::fs::read(place.path(&name)).unwrap();
    for (directory, format) in unpacked(&place, formats.map(layer)).iter().zip(formats) {
        assert!(std::fs::read(directory.join("link")).unwrap() == expected, "{format:?}");
    }
}

fn an_archive_may_be_compressed_with_xz_or_bzip2() {
    live_test::require_root();
    let place = Place::new();
    Image::with_data("web", 1).save("shop/web:1", &place.path("layout"));
    for program in ["xz", "bzip2"] {
        live_test::require_program(program);
        std::fs::write(place.path("saved"), tar(&place, &["-I", program, "-C", "layout", "."])).unwrap();
        assert_says(&run(&place, &only_getting("shop/web:1"), &["--image-archive", "saved"]), 3, &["from the archive"]);
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        odd_entries_become_their_files_and_no_device,
        long_names_and_holes_are_read_in_every_format_of_gnu_tar,
        an_archive_may_be_compressed_with_xz_or_bzip2,
    ]
}
