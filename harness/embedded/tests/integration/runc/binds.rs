//! Tests the bind mounts that pin a volume's files to a path which no pod can redirect, for example with a symlink.

use std::fs::{self, File};
use std::os::fd::OwnedFd;

use embedded_node::agent::volumes::binds::Binds;

fn a_bound_directory_outlives_its_path_and_its_binding_leaves_it_alone() {
    live_test::require_root();
    let dir = tempfile::tempdir().unwrap();
    let source = dir.path().join("source");
    let moved = dir.path().join("moved");
    fs::create_dir(&source).unwrap();
    fs::write(source.join("file"), "precious").unwrap();
    let found = OwnedFd::from(File::open(&source).unwrap());
    fs::rename(&source, &moved).unwrap();
    std::os::unix::fs::symlink("/etc", &source).unwrap();
    let binds = Binds::new(dir.path().join("mounts/pod"));
    for _ in 0..2 {
        let bound = binds.bind("one", &found).unwrap();
        assert_eq!(fs::read_to_string(bound.join("file")).unwrap(), "precious");
    }
    assert!(binds.release_all().is_empty());
    assert!(!dir.path().join("mounts").exists());
    assert_eq!(fs::read_to_string(moved.join("file")).unwrap(), "precious");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![a_bound_directory_outlives_its_path_and_its_binding_leaves_it_alone]
}
