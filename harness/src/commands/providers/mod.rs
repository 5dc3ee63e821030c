//! Provider operations that only the command line needs: preparing a run and cleaning up after dead runs. There is one
//! module per provider; `orphans` handles unrecorded kind clusters.

mod embedded;
mod kind;
mod kubeconfig;
mod orphans;

pub use kind::from_arguments as kind;

use crate::cli::{ClusterArgs, KindArgs, RunArgs};
use async_trait::async_trait;
use gauntlet_cluster::Provider;
use gauntlet_core::{Error, suggest};
use gauntlet_engine::clean::Cleaned;
use gauntlet_engine::plan::Planned;
use gauntlet_engine::setup::System;
use gauntlet_provider_embedded::Embedded;
use std::sync::Arc;

/// A provider as the command line uses it.
#[async_trait]
pub trait CommandLineProvider: Provider {
    /// Checks and installs requirements, or asks for confirmation, before a run begins.
    ///
    /// # Errors
    /// Something is missing, or the user did not agree.
    async fn prepare(&self, run: PreparedRun<'_>) -> Result<(), Error>;

    /// Heals and removes what dead runs left. What could not be removed is in the result.
    ///
    /// # Errors
    /// The cluster cannot be reached, or the user did not agree.
    async fn clean(&self, yes: bool) -> Result<Cleaned, Error>;
}

/// A run that is about to begin.
#[derive(Clone, Copy)]
pub struct PreparedRun<'a> {
    pub arguments: &'a RunArgs,
    pub system: &'a System,
    pub scenarios: &'a [Planned],
}

/// Provider-specific options.
#[derive(Default)]
pub struct Details<'a> {
    pub agent_image: Option<&'a str>,
    /// Nodes of an existing cluster may be drained.
    pub node_faults: bool,
    pub kind: Option<&'a KindArgs>,
    /// Pods of an embedded cluster may be given this machine's files and devices.
    pub host_access: bool,
    /// Services of an embedded cluster follow their pods at once.
    pub ideal: bool,
    /// How many seconds the DNS of an embedded cluster caches an answer.
    pub dns_ttl: Option<u32>,
}

const NAMES: [&str; 3] = ["embedded", "kind", "kubeconfig"];

/// The provider that `--cluster` names.
///
/// # Errors
/// There is no such provider, or its options contradict each other.
pub fn choose(arguments: &ClusterArgs, details: &Details<'_>) -> Result<Arc<dyn CommandLineProvider>, Error> {
    let name = arguments.cluster.as_str();
    if !NAMES.contains(&name) {
        let error = Error::input(format!("unknown cluster provider `{name}`"));
        return Err(suggest::sentence(name, NAMES).into_iter().fold(error, Error::hint));
    }
    if name == "kubeconfig" {
        return Ok(Arc::new(kubeconfig::from_arguments(arguments, details)?));
    }
    if arguments.context.is_some() {
        return Err(Error::input("--context requires --cluster kubeconfig"));
    }
    Ok(match name {
        "kind" => Arc::new(kind(details)?),
        _ => Arc::new(Embedded {
            host_access: details.host_access,
            ideal: details.ideal,
            dns_ttl: details.dns_ttl,
            ..Embedded::default()
        }),
    })
}
