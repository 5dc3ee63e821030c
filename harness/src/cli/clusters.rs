//! Arguments that select a cluster provider, and those of `gauntlet cluster`.

use super::{ImageArgs, OutputArgs};
use clap::{Args, Subcommand};
use gauntlet_cluster::Kubernetes;
use gauntlet_core::Error;
use gauntlet_core::duration::HumanDuration;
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
    /// kind starts clusters in Docker, and kubeconfig uses an existing one.
    #[arg(long, help_heading = CLUSTER, default_value = "embedded", value_name = "PROVIDER")]
    pub cluster: String,

    /// Kubeconfig context to use (required)
    ///
    /// The current context is never used.
    #[arg(long, help_heading = EXISTING, value_name = "NAME", hide_short_help = true)]
    pub context: Option<String>,

    /// Path to the kubeconfig file (default: as for kubectl)
    #[arg(long, help_heading = EXISTING, value_name = "FILE", hide_short_help = true)]
    pub kubeconfig: Option<PathBuf>,

    /// Do not ask for confirmation. With `gauntlet clean --cluster kind`, also delete clusters that are named like
    /// Gauntlet's but were not recorded on this machine
    #[arg(long, help_heading = CLUSTER, hide_short_help = true)]
    pub yes: bool,
}

/// Options for kind clusters.
#[derive(Debug, Default, Args)]
pub struct KindArgs {
    /// A kind configuration of your own, which also sets the number of nodes
    #[arg(long, hide_short_help = true, help_heading = KIND, value_name = "FILE")]
    pub kind_config: Option<String>,

    /// Kubernetes version, e.g. 1.32; for embedded clusters also several, separated by commas,
    /// to run all scenarios on each
    ///
    /// Embedded clusters run 1.29 and later. For kind, kind/images.yaml lists the versions,
    /// and this overrides images in the file of --kind-config.
    #[arg(long, hide_short_help = true, help_heading = CLUSTER, value_delimiter = ',', value_name = "VERSION")]
    pub kubernetes: Vec<String>,

    /// Node image, e.g. from `kind build node-image`. Overrides images in the file of --kind-config
    #[arg(
        long,
        hide_short_help = true,
        help_heading = KIND,
        conflicts_with = "kubernetes",
        value_parser = clap::builder::NonEmptyStringValueParser::new(),
        value_name = "IMAGE"
    )]
    pub node_image: Option<String>,

    /// Timeout for nodes to become ready, and then for the agents on them, e.g. 10m (default: 5m)
    #[arg(long, hide_short_help = true, help_heading = KIND, value_parser = span, value_name = "TIME")]
    pub ready_within: Option<HumanDuration>,
}

impl KindArgs {
    /// The versions of `--kubernetes`, each once.
    ///
    /// # Errors
    /// One is no version that Gauntlet runs.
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
    /// Start a cluster that outlives this command
    ///
    /// It is an embedded cluster. Its nodes get images as those of a run do.
    Up {
        /// Name of the cluster
        #[arg(default_value = "gauntlet")]
        name: String,
        /// Number of worker nodes
        #[arg(long, default_value_t = 3, value_parser = |text: &str| super::whole::<u8>(text, 1, 50), value_name = "N")]
        nodes: u8,
        #[command(flatten)]
        images: Box<ImageArgs>,
        /// Simulate no delays of real clusters
        #[arg(long)]
        ideal: bool,
        /// Do not install missing programs; print the command that would
        #[arg(long)]
        no_install: bool,
    },
    /// Stop a cluster and delete its data
    Down {
        /// Name of the cluster
        #[arg(default_value = "gauntlet")]
        name: String,
        /// Only remove the record of a retained deployment on an existing cluster, if that cluster no longer has it
        #[arg(long)]
        forget: bool,
    },
    /// List clusters
    List(OutputArgs),
}
