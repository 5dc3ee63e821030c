//! Prepares runs on kind clusters: checks that Docker and kind are installed, and lists the images that the nodes will
//! have to pull. Also cleans up these clusters.

use super::{CommandLineProvider, PreparedRun, orphans};
use crate::cli::RunArgs;
use async_trait::async_trait;
use gauntlet_cluster::Provider;
use gauntlet_cluster::images::AGENT_IMAGE;
use gauntlet_cluster::notice::notice;
use gauntlet_engine::clean::{self, Cleaned};
use gauntlet_findings::Error;
use gauntlet_manifests::image::without_tag;
use gauntlet_provider_embedded::default_state_dir;
use gauntlet_provider_kind::Kind;
use gauntlet_provider_kind::load::Agent;
use gauntlet_provider_kind::topology::{NodeImage, Topology};

#[async_trait]
impl CommandLineProvider for Kind {
    async fn prepare(&self, run: PreparedRun<'_>) -> Result<(), Error> {
        self.check().await?;
        let objects = run.system.all_objects().await?;
        let pulled = self.to_be_pulled(&self.adapt(objects, &run.system.contract.images)).await?;
        if !pulled.is_empty() {
            notice(format!(
                "images not in the local Docker engine, which nodes pull unless an archive has them: {}",
                pulled.join(", ")
            ));
        }
        Ok(())
    }

    async fn clean(&self, yes: bool) -> Result<Cleaned, Error> {
        let orphans = orphans::adopt(self, yes).await;
        let mut cleaned = clean_recorded(self).await;
        match orphans {
            Ok(remarks) => cleaned.remarks = remarks,
            Err(error) => cleaned.errors.push(error),
        }
        Ok(cleaned)
    }
}

/// Cleans up the clusters that are recorded on this machine.
pub async fn clean_recorded(provider: &Kind) -> Cleaned {
    let mut cleaned = clean::clean(&provider.state_dir, provider).await;
    clean::end_orphans(&provider.state_dir, provider, &mut cleaned).await;
    cleaned
}

/// Creates the provider from the command-line options.
///
/// # Errors
/// The configuration or the Kubernetes version does not exist.
pub fn from_arguments(run: &RunArgs) -> Result<Kind, Error> {
    let arguments = &run.kind;
    let agent = run.agent_image.clone().map_or_else(built_agent, Agent::Given);
    let image = match (&arguments.node_image, arguments.kubernetes.first()) {
        (Some(custom_image), _) => NodeImage::Own(custom_image),
        (None, Some(version)) => NodeImage::Of(version),
        (None, None) => NodeImage::Default,
    };
    let topology = Topology::choose(arguments.kind_config.as_deref(), image)?;
    if run.nodes.is_some() && !topology.scales {
        return Err(Error::input("--nodes has no effect: the file of --kind-config lists the nodes")
            .hint("leave it out, or change that file"));
    }
    let mut kind = Kind::new(default_state_dir(), topology, agent, run.images.image_archive.clone());
    if let Some(within) = arguments.ready_within {
        kind.ready_within = within.0;
    }
    Ok(kind)
}

/// Creates the provider for commands that start no cluster.
///
/// # Errors
/// The default configuration cannot be read.
pub fn without_options() -> Result<Kind, Error> {
    Ok(Kind::new(default_state_dir(), Topology::choose(None, NodeImage::Default)?, built_agent(), vec![]))
}

fn built_agent() -> Agent {
    // The tag is unique, so that concurrent runs do not remove each other's image. With the tag `latest`, nodes would
    // try to pull the image.
    Agent::Built(format!("{}:{}", without_tag(AGENT_IMAGE), uuid::Uuid::new_v4().simple()))
}
