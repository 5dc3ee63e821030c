//! Downloads programs that a run normally downloads itself, such as kubectl and Helm. Tests need this if they call such
//! a program directly, or start a run that cannot download it.

use gauntlet_machine::programs::{Finder, Found, Kubernetes, Release, releases};
use std::path::PathBuf;

#[tokio::main(flavor = "current_thread")]
async fn fetch(release: &Release) -> Found {
    Finder::default().ensure(release, false).await.unwrap_or_else(|error| panic!("{error}"))
}

/// A kubectl that can render kustomizations.
pub fn kubectl() -> PathBuf {
    fetch(&releases::kubectl())["kubectl"].clone()
}

/// Helm, in a version that Gauntlet accepts.
pub fn helm() -> PathBuf {
    fetch(&releases::helm())["helm"].clone()
}

/// The version that a run without `--kubernetes` uses on this machine.
#[tokio::main(flavor = "current_thread")]
pub async fn default_kubernetes() -> Kubernetes {
    Kubernetes::settle_default(false).await
}

/// The default version of Kubernetes, and etcd.
pub fn control_plane() -> Found {
    control_plane_of(default_kubernetes())
}

/// This version of Kubernetes, and etcd.
pub fn control_plane_of(version: Kubernetes) -> Found {
    let mut programs = fetch(&releases::kubernetes(version));
    programs.extend(fetch(&releases::etcd()));
    programs
}

/// Installs what a non-root user needs for an embedded cluster. That user's runs find the programs in root's cache.
pub fn install_for_ordinary_users() {
    live_test::require_cluster();
    live_test::require_program("newuidmap");
    control_plane();
}
