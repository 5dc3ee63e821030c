//! Tests the binary outside its checkout, as `cargo install` or a release installs it, with no other files.

use crate::support::{Ended, Place, finish, in_harness};
use std::process::Command;

/// Runs a copy of the program that is alone in `home`, its home directory.
fn run_installed(home: &Place, arguments: &[&str]) -> Ended {
    let program = home.path("gauntlet");
    let built = env!("CARGO_BIN_EXE_gauntlet");
    if std::fs::hard_link(built, &program).is_err() {
        live_test::ordinary_user::copy_program(built.as_ref(), &program).unwrap();
    }
    let mut command = Command::new(program);
    command.args(arguments).current_dir(&home.directory);
    finish(command.env("HOME", home.directory.path()).env_remove("XDG_CACHE_HOME"))
}

fn an_installed_program_has_the_bundled_systems_whole() {
    let home = Place::new();
    let listed = run_installed(&home, &["list", "--system", "nexus"]);
    listed.assert_stdout(0, &["scenarios for nexus"]);
    assert!(listed.stdout.contains("\n  cordum "), "{}", listed.stdout);

    let versions = std::fs::read_dir(home.path(".cache/gauntlet")).unwrap();
    let [unpacked] = &versions.map(|entry| entry.unwrap().path()).collect::<Vec<_>>()[..] else {
        panic!("one version of the systems is there")
    };
    finish(Command::new("diff").arg("--recursive").arg(in_harness("../scenarios/systems")).arg(unpacked))
        .assert_code(0);
}

fn an_installed_program_that_cannot_write_its_systems_says_where_and_what_to_do() {
    let home = Place::with_files(&[(".cache", "no directory")]);
    run_installed(&home, &["list"]).assert_stderr(2, &[".cache/gauntlet", "hint: set XDG_CACHE_HOME"]);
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
