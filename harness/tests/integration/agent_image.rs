//! Builds the agent's image with Docker and checks that its program starts as it would in a pod.

use gauntlet_provider_kind::load;
use std::path::Path;
use std::process::Command;
use test_servers::{require_docker, stdout_of};

/// The run label of this test's images; no real run has it.
const RUN: &str = "test-of-the-agent-image";

/// How many bytes the image may contain besides the program. This is enough for a C library and `nft`, but not for a
/// Linux distribution.
const LIBRARIES: u64 = 20 << 20;

fn docker(arguments: &[&str]) -> String {
    stdout_of(Command::new("docker").args(arguments)).trim().to_owned()
}

/// The size of a program without debug symbols.
fn stripped_size(program: &Path, directory: &Path) -> u64 {
    let copy = directory.join("stripped");
    stdout_of(Command::new("strip").arg("-o").arg(&copy).arg(program));
    std::fs::metadata(copy).unwrap().len()
}

/// Removes the built images on drop, even if the test fails.
struct Built;

impl Drop for Built {
    fn drop(&mut self) {
        let runtime = tokio::runtime::Runtime::new().expect("a runtime");
        runtime.block_on(load::remove_built(Path::new("docker"), RUN)).expect("the images are removed");
    }
}

fn the_agents_image_is_small_and_runs_as_non_root() {
    require_docker();
    live_test::require_program("nft");
    let tag = "gauntlet-test/agent:built";
    let program = Path::new(env!("CARGO_BIN_EXE_gauntlet"));
    let directory = tempfile::tempdir().expect("a temporary directory");
    let built = Built;
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let context = directory.path().join("image");
    let build = load::build(Path::new("docker"), &context, program, tag, RUN);
    runtime.block_on(build).expect("the image is built");

    let inspect = |format: &str| docker(&["image", "inspect", "--format", format, tag]);
    assert_eq!(inspect("{{.Config.User}}"), "65532:65532");
    let size: u64 = inspect("{{.Size}}").parse().unwrap();
    let stripped = stripped_size(program, directory.path());
    assert!(size < stripped + LIBRARIES, "{size} bytes for a program of {stripped} without debug symbols");

    let pod = ["run", "--rm", "--network", "none", "--read-only", "--cap-drop", "ALL", tag];
    let help = docker(&[&pod[..], &["--help"]].concat());
    assert!(help.contains("client"), "{help}");
    let probed = docker(&[&pod[..], &["probe", "--help"]].concat());
    assert!(probed.contains("probe"), "{probed}");

    let nft = docker(&["run", "--rm", "--network", "none", "--entrypoint", "/usr/sbin/nft", tag, "--version"]);
    assert!(nft.starts_with("nftables"), "{nft}");

    drop(built);
    let filter = format!("label=gauntlet.test/run={RUN}");
    assert_eq!(docker(&["image", "ls", "--all", "--quiet", "--filter", &filter]), "", "images are left");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        #[alone]
        the_agents_image_is_small_and_runs_as_non_root,
    ]
}
