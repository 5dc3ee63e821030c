//! Arguments that select a cluster provider, and those of `gauntlet cluster`.

use super::{ImageArgs, OutputArgs};
use clap::{Args, Subcommand};
use gauntlet_cluster::Kubernetes;
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use std::path::PathBuf;

/// Help headings: for options of all clusters, and for those of one provider.
pub const CLUSTER: &str = "Cluster";
pub const EMBEDDED: &str = "Embedded clusters";
pub const EXISTING: &str = "Existing clusters (--cluster kubeconfig)";
const KIND: &str = "Kind clusters (--cluster kind)";

/// Selects the cluster provider.
#[derive(Debug, Args)]
pub struct ClusterArgs {
    /// Cluster provider: embedded, kind or kubeconfig
    ///
    /// `embedded` is Gauntlet's own temporary cluster, which needs no Docker. `kind` starts a cluster in Docker.
    /// `kubeconfig` uses an existing cluster, which you select with --context.
    #[arg(long, help_heading = CLUSTER, default_value = "embedded", value_name = "PROVIDER")]
    pub cluster: String,

    /// Kubeconfig context of the cluster (required)
    ///
    /// Gauntlet never uses the current context, so that it cannot inject faults into a cluster by accident.
    #[arg(long, help_heading = EXISTING, value_name = "NAME", hide_short_help = true)]
    pub context: Option<String>,

    /// Path to the kubeconfig file (default: as for kubectl)
    #[arg(long, help_heading = EXISTING, value_name = "FILE", hide_short_help = true)]
    pub kubeconfig: Option<PathBuf>,

    /// Do not ask for confirmation
    ///
    /// With `gauntlet clean --cluster kind`, this also deletes kind clusters that are named like Gauntlet's, even if
    /// Gauntlet has no record of creating them.
    #[arg(long, help_heading = CLUSTER, hide_short_help = true)]
    pub yes: bool,
}

/// Options for kind clusters.
#[derive(Debug, Args)]
pub struct KindArgs {
    /// Your own kind configuration file, which also sets the number of nodes
    #[arg(long, hide_short_help = true, help_heading = KIND, value_name = "FILE")]
    pub kind_config: Option<String>,

    /// Kubernetes version, such as 1.32
    ///
    /// Embedded clusters support 1.29 and later. Separate several versions with commas to run every scenario on each.
    ///
    /// kind takes one of the versions in Gauntlet's kind/images.yaml, which overrides the images in --kind-config.
    #[arg(long, hide_short_help = true, help_heading = CLUSTER, value_delimiter = ',', value_name = "VERSION")]
    pub kubernetes: Vec<String>,

    /// Node image, such as one from `kind build node-image`. Overrides the images in --kind-config
    #[arg(
        long,
        hide_short_help = true,
        help_heading = KIND,
        conflicts_with = "kubernetes",
        value_parser = clap::builder::NonEmptyStringValueParser::new(),
        value_name = "IMAGE"
    )]
    pub node_image: Option<String>,

    /// How long to wait for the nodes to become ready, and then for Gauntlet's agents on them (default: 5m)
    #[arg(long, hide_short_help = true, help_heading = KIND, value_parser = span, value_name = "DURATION")]
    pub ready_within: Option<HumanDuration>,
}

impl KindArgs {
    /// The versions of `--kubernetes`, without duplicates.
    ///
    /// # Errors
    /// Gauntlet does not support one of the versions.
    pub fn versions(&self) -> Result<Vec<Kubernetes>, Error> {
        let mut versions = Vec::new();
        for text in &self.kubernetes {
            let version = text.parse().map_err(|why| Error::input(format!("--kubernetes: {why}")))?;
            versions.extend((!versions.contains(&version)).then_some(version));
        }
        Ok(versions)
    }
}

pub(super) fn span(text: &str) -> Result<HumanDuration, String> {
    HumanDuration::parse(text).ok_or_else(|| "invalid duration: give a time such as 90s or 10m".to_owned())
}

#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Start an embedded cluster to use with kubectl
    ///
    /// The cluster runs until you stop it with `gauntlet cluster down`.
    Up {
        /// Name of the cluster
        #[arg(default_value = "gauntlet")]
        name: String,
        /// Number of worker nodes
        #[arg(long, default_value_t = 3, value_parser = |text: &str| super::whole::<u8>(text, 1, 50), value_name = "N")]
        nodes: u8,
        #[command(flatten)]
        images: Box<ImageArgs>,
        /// Do not simulate the delays of real clusters
        #[arg(long)]
        ideal: bool,
        /// Do not install missing programs; print the command that installs them
        #[arg(long)]
        no_install: bool,
    },
    /// Stop a cluster and delete its data
    Down {
        /// Name of the cluster
        #[arg(default_value = "gauntlet")]
        name: String,
        /// Remove a kept deployment from `gauntlet cluster list`, if it ran on an existing cluster and no longer exists
        #[arg(long)]
        forget: bool,
    },
    /// List the clusters that Gauntlet has started or kept
    List(OutputArgs),
}
