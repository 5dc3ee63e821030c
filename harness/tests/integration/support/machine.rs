//! Installs what a test needs and this machine lacks, as `gauntlet run` does.

use gauntlet_cluster::host::programs;
use gauntlet_cluster::{Provider, host};
use gauntlet_engine::Scenario;
use gauntlet_engine::system::System;
use gauntlet_findings::Error;
use gauntlet_provider_embedded::{ControlPlane, Embedded};
use tokio::sync::{Mutex, OnceCell};

/// Held during an installation, because two package managers cannot run at the same time.
static INSTALLING: Mutex<()> = Mutex::const_new(());

/// Runs an installation. If it fails, the test fails when run as root, and is ignored for other users.
async fn require<T>(installation: impl Future<Output = Result<T, Error>>) {
    let _installing = INSTALLING.lock().await;
    if let Err(error) = installation.await {
        live_test::require_root();
        panic!("{error}");
    }
}

pub async fn require_kustomize() {
    static INSTALLED: OnceCell<()> = OnceCell::const_new();
    INSTALLED.get_or_init(|| require(host::ensure_renderer(false))).await;
}

pub async fn require_helm() {
    static INSTALLED: OnceCell<()> = OnceCell::const_new();
    INSTALLED.get_or_init(|| require(host::ensure_helm(false))).await;
}

/// Installs Redis and NATS from the host's packages. Pods run these programs when no registry is available.
pub async fn require_stores() {
    require(host::ensure_programs(&[&programs::REDIS[..], &programs::NATS].concat(), false)).await;
}

/// Requires an embedded cluster with the programs of the system and the tools of the scenario.
///
/// # Errors
/// The system does not render.
pub async fn require_cluster(system: &System, scenario: &dyn Scenario) -> Result<(), Error> {
    let embedded = Embedded::default();
    require(host::ensure_cluster(false)).await;
    if let Err(error) = embedded.check().await {
        live_test::ignore(error.to_string());
    }
    require(ControlPlane::default().programs(None)).await;
    let objects = embedded.adapt(system.all_objects().await?, &system.contract.images);
    require(host::ensure(&system.contract, &objects, scenario.tools(), &[], false)).await;
    Ok(())
}
