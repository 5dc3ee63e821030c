//! Runs the volume provisioner as a pod in a cluster that is not embedded, such as kind, whose nodes share a directory.
//! The pod also assigns addresses to LoadBalancer Services.

use std::error::Error;
use std::process::ExitCode;
use std::sync::Arc;

use embedded_apimachinery::Store;
use embedded_apimachinery::client::Client;
use embedded_apimachinery::resource::{PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, SERVICES, STORAGE_CLASSES};
use futures::future::join_all;
use tokio::sync::oneshot;

use super::{LOCAL_PROVISIONER, PROVISIONER, run_as};
use crate::{load_balancers, protocol};

/// Returns the arguments that start this program as a provisioner of volumes below `root`. The provisioner's pod and
/// all nodes must see the same directory at that path. With `serves_local`, it also serves node-local StorageClasses,
/// for a cluster that has no provisioner for them.
pub fn provisioner_arguments(root: &str, serves_local: bool) -> Vec<&str> {
    let mut arguments = vec![protocol::SUBCOMMAND, protocol::PROVISION, root, PROVISIONER];
    arguments.extend(serves_local.then_some(LOCAL_PROVISIONER));
    arguments
}

/// Runs the provisioner. Returns only if it cannot start.
pub(crate) fn main(arguments: impl Iterator<Item = String>) -> ExitCode {
    tracing_subscriber::fmt().init();
    // Fails only if a provider is installed already.
    let _ = rustls::crypto::ring::default_provider().install_default();
    if let Err(error) = serve(&arguments.collect::<Vec<_>>()) {
        tracing::error!(%error, "cannot provision volumes");
    }
    ExitCode::FAILURE
}

#[tokio::main(flavor = "current_thread")]
async fn serve(arguments: &[String]) -> Result<(), Box<dyn Error>> {
    let (root, provisioners) = arguments.split_first().ok_or("no directory is given")?;
    let provisioners: Vec<&str> = provisioners.iter().map(String::as_str).collect();
    let client = Arc::new(Client::new(kube::Config::incluster()?.try_into()?, "gauntlet-provisioner"));
    let store = Arc::new(Store::default());
    let watches = [PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, SERVICES, STORAGE_CLASSES]
        .map(|resource| client.reflect(resource, &store, oneshot::channel().0));
    let volumes = run_as(&provisioners, client.clone(), store.clone(), root.into(), false);
    tokio::join!(join_all(watches), volumes, load_balancers::run(client.clone(), store.clone()));
    Ok(())
}
