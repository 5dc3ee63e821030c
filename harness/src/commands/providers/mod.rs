//! Provider operations that only the command line needs: preparing a run and cleaning up after dead runs. There is one
//! module per provider; `orphans` handles unrecorded kind clusters.

mod embedded;
mod kind;
mod kubeconfig;
mod orphans;

pub use kind::from_arguments as kind;

use crate::cli::{ClusterArgs, ImageArgs, KindArgs, RunArgs};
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
    ///
    /// # Errors
    /// That cluster does not answer.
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

/// Provider-specific options.
#[derive(Default)]
pub struct Details<'a> {
    pub agent_image: Option<&'a str>,
    /// Nodes of an existing cluster may be drained.
    pub node_faults: bool,
    pub kind: Option<&'a KindArgs>,
    /// Pods of an embedded cluster may be given this machine's files and devices.
    pub host_access: bool,
    /// The Services of an embedded cluster route to changed pods without the usual propagation delay.
    pub ideal: bool,
    /// How many seconds the DNS of an embedded cluster caches an answer.
    pub dns_ttl: Option<u32>,
    /// The number of worker nodes.
    pub nodes: Option<u8>,
    pub images: Option<&'a ImageArgs>,
    /// Images that an embedded cluster cannot get are replaced by stubs that only listen on their ports.
    pub stubs: bool,
    /// The cluster of an earlier run is used again.
    pub reuse: bool,
    /// Missing programs are not fetched.
    pub no_install: bool,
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
    check_options(arguments, details)?;
    Ok(match name {
        "kubeconfig" => Arc::new(kubeconfig::from_arguments(arguments, details)?),
        "kind" => Arc::new(kind(details)?),
        _ => Arc::new(Embedded {
            control_plane: ControlPlane {
                version: details.kind.map(KindArgs::versions).transpose()?.into_iter().flatten().next(),
                no_install: details.no_install,
            },
            host_access: details.host_access,
            ideal: details.ideal,
            dns_ttl: details.dns_ttl,
            allowed_hosts: details.images.map(|images| images.allow_host.clone()).unwrap_or_default(),
            ..Embedded::default()
        }),
    })
}

/// Refuses options that would have no effect with the chosen provider.
fn check_options(arguments: &ClusterArgs, details: &Details<'_>) -> Result<(), Error> {
    let default_kind = KindArgs::default();
    let kind = details.kind.unwrap_or(&default_kind);
    let default_images = ImageArgs::default();
    let images = details.images.unwrap_or(&default_images);
    let options: [(&str, bool, &[&str]); 21] = [
        ("--context", arguments.context.is_some(), &["kubeconfig"]),
        ("--kubeconfig", arguments.kubeconfig.is_some(), &["kubeconfig"]),
        ("--allow-node-faults", details.node_faults, &["kubeconfig"]),
        ("--agent-image", details.agent_image.is_some(), &["kind", "kubeconfig"]),
        ("--nodes", details.nodes.is_some(), &["embedded", "kind"]),
        ("--allow-host-access", details.host_access, &["embedded"]),
        ("--ideal", details.ideal, &["embedded"]),
        ("--dns-ttl", details.dns_ttl.is_some(), &["embedded"]),
        ("--kind-config", kind.kind_config.is_some(), &["kind"]),
        ("--kubernetes", !kind.kubernetes.is_empty(), &["embedded", "kind"]),
        ("--kubernetes with several versions", kind.kubernetes.len() > 1, &["embedded"]),
        ("--node-image", kind.node_image.is_some(), &["kind"]),
        ("--image-archive", !images.image_archive.is_empty(), &["embedded", "kind"]),
        ("--pull", images.pull.is_some(), &["embedded"]),
        ("--registry-mirror", !images.registry_mirror.is_empty(), &["embedded"]),
        ("--registry-ca", !images.registry_ca.is_empty(), &["embedded"]),
        ("--insecure-registry", !images.insecure_registry.is_empty(), &["embedded"]),
        ("--allow-host", !images.allow_host.is_empty(), &["embedded"]),
        ("--stubs", details.stubs, &["embedded"]),
        ("--reuse", details.reuse, &["embedded"]),
        ("--ready-within", kind.ready_within.is_some(), &["kind"]),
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
