//! Prepares runs on embedded clusters, and fetches the system's images. An image that cannot be fetched may be replaced
//! by a *packaged program*, such as the `redis-server` of this machine's distribution, so this module also checks that
//! those programs are installed.

use super::{CommandLineProvider, PreparedRun, kind, orphans};
use async_trait::async_trait;
use gauntlet_cluster::host::programs::Tool;
use gauntlet_cluster::notice::notice;
use gauntlet_cluster::{Provider, host};
use gauntlet_engine::clean::{self, Cleaned};
use gauntlet_engine::plan;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_manifests::resolved_image::{ResolvedImage, ResolvedImages};
use gauntlet_provider_embedded::{Embedded, Policy, RequiredImages};
use std::collections::BTreeSet;

#[async_trait]
impl CommandLineProvider for Embedded {
    async fn prepare(&self, run: PreparedRun<'_>) -> Result<(), Error> {
        // An overlay that does not render is reported by the run itself.
        let Ok(rendered) = run.system.render().await else { return Ok(()) };
        let on_cluster = plan::on_cluster(run.scenarios, run.system, &rendered.objects);
        if on_cluster.is_empty() {
            return Ok(());
        }
        let tools: Vec<Tool> = on_cluster.iter().flat_map(|scenario| scenario.tools()).copied().collect();
        let arguments = run.arguments;
        let contract = &run.system.contract;
        let mut settings = arguments.images.settings(contract.packaged_programs && arguments.image.is_empty())?;
        host::ensure_cluster(arguments.no_install).await?;
        self.check().await?;
        for version in run.scenarios.iter().map(|planned| planned.kubernetes).collect::<BTreeSet<_>>() {
            self.control_plane.programs(version).await?;
        }
        let mut required_images = RequiredImages::default();
        let mut objects = Vec::new();
        for system in std::iter::once(run.system).chain(run.system.previous.as_deref()) {
            let adapted = self.adapt(system.all_objects().await?, &system.contract.images);
            required_images.add(&adapted, &system.contract.images);
            objects.extend(adapted);
        }
        gauntlet_cluster::newer_kind::check_deployable(&objects)?;
        if arguments.stubs {
            required_images.allow_own_commands(&objects);
        }
        let missing_programs = host::unobtainable(contract, &objects, &tools).join(", ");
        if !settings.asks_engines && !missing_programs.is_empty() {
            notice(format!(
                "using the official images: this machine lacks {missing_programs}, and installing needs apt and root"
            ));
            settings = arguments.images.settings(false)?;
        }
        let can_pull = settings.policy != Policy::Never;
        self.pull(required_images, settings).await?;
        let resolved_images = self.resolved_images().await;
        let unpackaged_images = never_packaged(&resolved_images);
        let ensured = match host::ensure(contract, &objects, &tools, &unpackaged_images, arguments.no_install).await {
            // The tools that scenarios use can also be pulled as images. Check again without requiring that these tools
            // are installed on this machine.
            Err(error) if can_pull && !tools.is_empty() && error.exit_code() == ExitCode::BadInput => {
                host::ensure(contract, &objects, &[], &unpackaged_images, arguments.no_install).await
            }
            ensured => ensured,
        };
        ensured.map_err(|error| image_hints(&resolved_images).fold(error, Error::hint))
    }

    /// Also cleans up kind clusters, since they run on this machine too.
    async fn clean(&self, yes: bool) -> Result<Cleaned, Error> {
        let kind = kind::without_options()?;
        let remarks = orphans::adopt(&kind, yes).await.unwrap_or_else(|error| {
            tracing::info!(%error, "cannot check Docker for unrecorded clusters");
            vec![]
        });
        let mut cleaned = clean_embedded(self).await;
        let mut cleaned_by_kind = kind::clean_recorded(&kind).await;
        // Both providers read the same run records, so both may report the same error.
        cleaned_by_kind.errors.retain(|error| !cleaned.errors.contains(error));
        cleaned.done.extend(cleaned_by_kind.done);
        cleaned.errors.extend(cleaned_by_kind.errors);
        // Each provider lists the dead runs that are not its own. Only a run that both list used another provider.
        cleaned.elsewhere.retain(|run| cleaned_by_kind.elsewhere.contains(run));
        Ok(Cleaned { remarks, ..cleaned })
    }
}

/// The images that this run does not replace with a program installed on this machine, and that therefore need no
/// package.
fn never_packaged(resolved_images: &ResolvedImages) -> Vec<String> {
    let kept = resolved_images.iter().filter(|(_, resolved)| {
        !matches!(resolved, ResolvedImage::Packaged { .. } | ResolvedImage::Unavailable { .. })
    });
    kept.map(|(name, _)| name.clone()).collect()
}

/// Returns a hint for each image that could not be fetched, and that a program installed on this machine has to
/// replace. The hint says how to supply the real image instead.
fn image_hints(resolved_images: &ResolvedImages) -> impl Iterator<Item = String> {
    resolved_images.iter().filter_map(|(name, resolved)| match resolved {
        ResolvedImage::Packaged { because: Some(why), .. } => {
            Some(format!("or supply the image {name}, by a registry or --image-archive: {why}"))
        }
        _ => None,
    })
}

async fn clean_embedded(provider: &Embedded) -> Cleaned {
    let mut cleaned = clean::clean(&provider.state_dir, provider).await;
    let (clusters, errors) = provider.clean_dead();
    cleaned.done.extend(clusters.into_iter().map(|id| format!("removed what was left of cluster {id}")));
    cleaned.errors.extend(errors);
    cleaned
}
