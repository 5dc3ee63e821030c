//! Provider operations that only the command line needs: preparing a run and cleaning up after dead runs. There is one
//! module per provider; `orphans` handles unrecorded kind clusters.

mod embedded;
mod kind;
mod kubeconfig;
mod orphans;

pub use kind::without_options as kind;

use crate::cli::{ClusterArgs, RunArgs};
use async_trait::async_trait;
use gauntlet_cluster::Provider;
use gauntlet_engine::clean::Cleaned;
use gauntlet_engine::plan::Planned;
use gauntlet_engine::system::System;
use gauntlet_findings::{Error, suggest};
use gauntlet_provider_embedded::{ControlPlane, Embedded};
use std::sync::Arc;

/// A provider as the command line uses it.
#[async_trait]
pub trait CommandLineProvider: Provider {
    /// Checks and installs requirements, or asks for confirmation, before a run begins.
    ///
    /// # Errors
    /// Something is missing, or the user did not agree.
    async fn prepare(&self, run: PreparedRun<'_>) -> Result<(), Error>;

    /// The Kubernetes version of the cluster, if the cluster exists before the run.
    async fn running_version(&self) -> Result<Option<String>, Error> {
        Ok(None)
    }

    /// Heals the faults and removes the objects that dead runs left behind. The result lists what could not be removed.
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

const NAMES: [&str; 3] = ["embedded", "kind", "kubeconfig"];

/// The provider that `--cluster` names. `run` has the further options of a run; `gauntlet clean` has none.
///
/// # Errors
/// There is no such provider, or its options contradict each other.
pub fn choose(arguments: &ClusterArgs, run: Option<&RunArgs>) -> Result<Arc<dyn CommandLineProvider>, Error> {
    let name = arguments.cluster.as_str();
    if !NAMES.contains(&name) {
        let error = Error::input(format!("unknown cluster provider `{name}`"));
        return Err(suggest::sentence(name, NAMES).into_iter().fold(error, Error::hint));
    }
    check_options(arguments, run)?;
    Ok(match (name, run) {
        ("kubeconfig", _) => Arc::new(kubeconfig::from_arguments(arguments, run)?),
        ("kind", Some(run)) => Arc::new(kind::from_arguments(run)?),
        ("kind", None) => Arc::new(kind()?),
        (_, Some(run)) => Arc::new(Embedded {
            control_plane: ControlPlane { version: run.kind.versions()?.first().copied(), no_install: run.no_install },
            host_access: run.allow_host_access,
            ideal: run.ideal,
            dns_ttl: run.dns_ttl,
            allowed_hosts: run.images.allow_host.clone(),
            ..Embedded::default()
        }),
        (_, None) => Arc::new(Embedded::default()),
    })
}

/// Refuses options that would have no effect with the chosen provider.
fn check_options(arguments: &ClusterArgs, run: Option<&RunArgs>) -> Result<(), Error> {
    let has = |is_given: fn(&RunArgs) -> bool| run.is_some_and(is_given);
    let options: [(&str, bool, &[&str]); 21] = [
        ("--context", arguments.context.is_some(), &["kubeconfig"]),
        ("--kubeconfig", arguments.kubeconfig.is_some(), &["kubeconfig"]),
        ("--allow-node-faults", has(|run| run.allow_node_faults), &["kubeconfig"]),
        ("--agent-image", has(|run| run.agent_image.is_some()), &["kind", "kubeconfig"]),
        ("--nodes", has(|run| run.nodes.is_some()), &["embedded", "kind"]),
        ("--allow-host-access", has(|run| run.allow_host_access), &["embedded"]),
        ("--ideal", has(|run| run.ideal), &["embedded"]),
        ("--dns-ttl", has(|run| run.dns_ttl.is_some()), &["embedded"]),
        ("--kind-config", has(|run| run.kind.kind_config.is_some()), &["kind"]),
        ("--kubernetes", has(|run| !run.kind.kubernetes.is_empty()), &["embedded", "kind"]),
        ("--kubernetes with several versions", has(|run| run.kind.kubernetes.len() > 1), &["embedded"]),
        ("--node-image", has(|run| run.kind.node_image.is_some()), &["kind"]),
        ("--image-archive", has(|run| !run.images.image_archive.is_empty()), &["embedded", "kind"]),
        ("--pull", has(|run| run.images.pull.is_some()), &["embedded"]),
        ("--registry-mirror", has(|run| !run.images.registry_mirror.is_empty()), &["embedded"]),
        ("--registry-ca", has(|run| !run.images.registry_ca.is_empty()), &["embedded"]),
        ("--insecure-registry", has(|run| !run.images.insecure_registry.is_empty()), &["embedded"]),
        ("--allow-host", has(|run| !run.images.allow_host.is_empty()), &["embedded"]),
        ("--stubs", has(|run| run.stubs), &["embedded"]),
        ("--reuse", has(|run| run.reuse), &["embedded"]),
        ("--ready-within", has(|run| run.kind.ready_within.is_some()), &["kind"]),
    ];
    let chosen = arguments.cluster.as_str();
    match options.iter().find(|(_, is_given, providers)| *is_given && !providers.contains(&chosen)) {
        Some((option, _, providers)) => {
            Err(Error::input(format!("{option} requires --cluster {}", providers.join(" or "))).hint(format!(
                "it would have no effect with --cluster {chosen}: leave it out, or choose that provider"
            )))
        }
        None => Ok(()),
    }
}
