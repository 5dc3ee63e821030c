//! Tests the binary outside its checkout, as `cargo install` or a release installs it, with no other files.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// A copy of the program alone in a directory, and a home directory of its own.
struct Installed {
    root: tempfile::TempDir,
    program: PathBuf,
}

impl Installed {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let program = root.path().join("gauntlet");
        let built = env!("CARGO_BIN_EXE_gauntlet");
        if std::fs::hard_link(built, &program).is_err() {
            live_test::ordinary_user::copy_program(built.as_ref(), &program).unwrap();
        }
        Self { root, program }
    }

    fn run(&self, arguments: &[&str]) -> Output {
        Command::new(&self.program)
            .args(arguments)
            .current_dir(self.root.path())
            .env("HOME", self.root.path())
            .env_remove("XDG_CACHE_HOME")
            .output()
            .expect("the program starts")
    }
}

fn an_installed_program_has_the_bundled_systems_whole() {
    let installed = Installed::new();
    let listed = installed.run(&["list", "--system", "nexus"]);
    let output = String::from_utf8_lossy(&listed.stdout);
    assert!(listed.status.success(), "{}", String::from_utf8_lossy(&listed.stderr));
    assert!(output.contains("scenarios for nexus") && output.contains("\n  cordum "), "{output}");

    let versions = std::fs::read_dir(installed.root.path().join(".cache/gauntlet")).unwrap();
    let [unpacked] = &versions.map(|entry| entry.unwrap().path()).collect::<Vec<_>>()[..] else {
        panic!("one version of the systems is there")
    };
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios/systems");
    let same = Command::new("diff").arg("--recursive").args([&source, unpacked]).output().unwrap();
    assert!(same.status.success(), "{}", String::from_utf8_lossy(&same.stdout));
}

fn an_installed_program_that_cannot_write_its_systems_says_where_and_what_to_do() {
    let installed = Installed::new();
    std::fs::write(installed.root.path().join(".cache"), "no directory").unwrap();
    let listed = installed.run(&["list"]);
    let output = String::from_utf8_lossy(&listed.stderr);
    assert_eq!(listed.status.code(), Some(2), "{output}");
    assert!(output.contains(".cache/gauntlet") && output.contains("hint: set XDG_CACHE_HOME"), "{output}");
}

/// Builds for macOS and Windows. The test needs no toolchain for them, since the build must stop before it compiles
/// anything for the target.
fn a_build_for_another_system_only_points_to_the_container_image() {
    let directory = tempfile::tempdir().unwrap();
    for target in ["aarch64-apple-darwin", "x86_64-pc-windows-msvc"] {
        let mut cargo = Command::new(env!("CARGO"));
        cargo.args(["build", "--locked", "--color=never", "--target", target, "--target-dir"]).arg(directory.path());
        let built = cargo.current_dir(env!("CARGO_MANIFEST_DIR")).output().expect("cargo starts");
        let output = String::from_utf8_lossy(&built.stderr);
        assert!(!built.status.success() && output.contains("use its container image"), "{output}");
        assert_eq!(output.matches("Compiling").count(), 1, "{output}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        an_installed_program_has_the_bundled_systems_whole,
        an_installed_program_that_cannot_write_its_systems_says_where_and_what_to_do,
        a_build_for_another_system_only_points_to_the_container_image,
    ]
}
