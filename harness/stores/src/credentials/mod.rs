//! Finds the credentials and certificates with which a deployment's own programs use a store.
//!
//! - `given`: the variables, arguments and files of a container; `sources`: reads them on a cluster
//! - `settings`, `certificates`: find credentials and certificates in those variables, arguments and files
//! - `candidates`: the order in which the credentials are tried
//! - [`cli`]: builds the command that queries a server from inside the server's container
//! - [`section`]: the credentials that a contract supplies

mod candidates;
mod certificates;
pub mod cli;
mod given;
pub mod section;
mod settings;
mod sources;

pub use given::Given;
pub use sources::Sources;
pub(crate) use sources::live_settings;

use gauntlet_cluster::live::LiveContext;
use gauntlet_findings::Error;
use gauntlet_model::contract::store::Store;
use gauntlet_model::credentials::ClientCredentials;

/// Returns the current credentials for a new client of the store. They are read again, since an upgrade may have
/// changed them since Gauntlet first logged in to the store.
///
/// # Errors
/// The settings cannot be read.
pub async fn current(ctx: &LiveContext, store: &Store) -> Result<ClientCredentials, Error> {
    let Some((inferred, granted)) =
        store.inferred.as_ref().and_then(|inferred| Some((inferred, inferred.credentials.as_ref()?)))
    else {
        let client = section::read(ctx, &store.workload).await?.into_iter().next().unwrap_or_default();
        return Ok(ClientCredentials { client, ..ClientCredentials::default() });
    };
    let live_candidates = Sources::read(ctx, store, &store.workload, &inferred.container).await?.candidates();
    let client = candidates::renewed(&granted.client, &live_candidates);
    let observer = Some(candidates::renewed(&granted.observer, &live_candidates));
    let mut manager = None;
    if let Some((part, granted)) =
        store.managers().iter().find_map(|manager| Some((manager, manager.credentials.as_ref()?)))
    {
        let live_candidates = Sources::read(ctx, store, &part.workload, &part.container).await?.candidates();
        manager = Some(candidates::renewed(&granted.observer, &live_candidates));
    }
    Ok(ClientCredentials { client, observer, manager })
}
