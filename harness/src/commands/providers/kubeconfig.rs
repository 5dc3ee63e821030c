//! Prepares runs on existing clusters. These have other users, so every change needs confirmation in advance.

use super::{CommandLineProvider, PreparedRun};
use crate::cli::{ClusterArgs, RunArgs};
use crate::commands::consent;
use async_trait::async_trait;
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::chart::Package;
use gauntlet_cluster::images::AGENT_IMAGE;
use gauntlet_cluster::{Provider, ownership};
use gauntlet_engine::clean::{self, Cleaned};
use gauntlet_engine::directory::RunRecord;
use gauntlet_engine::plan::{self as engine_plan, Planned};
use gauntlet_engine::retained;
use gauntlet_engine::system::System;
use gauntlet_findings::Error;
use gauntlet_provider_embedded::default_state_dir;
use gauntlet_provider_kubeconfig::{Kubeconfig, default_file};
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;

/// Timeout for namespaces to be deleted.
const GONE_WITHIN: Duration = Duration::from_secs(180);

/// Creates the provider from the command-line options.
///
/// # Errors
/// `--context` is missing.
pub fn from_arguments(arguments: &ClusterArgs, run: Option<&RunArgs>) -> Result<Kubeconfig, Error> {
    let Some(context) = arguments.context.clone() else {
        return Err(Error::input("--cluster kubeconfig requires --context")
            .hint("add --context NAME; `kubectl config get-contexts` lists them"));
    };
    Ok(Kubeconfig {
        file: arguments.kubeconfig.clone().unwrap_or_else(default_file),
        context,
        // A dead run may have left node faults on the cluster, so cleaning up gets the access that healing them needs.
        node_faults: run.is_none_or(|run| run.allow_node_faults),
        agent_image: run.and_then(|run| run.agent_image.as_deref()).unwrap_or(AGENT_IMAGE).to_owned(),
    })
}

#[async_trait]
impl CommandLineProvider for Kubeconfig {
    async fn prepare(&self, run: PreparedRun<'_>) -> Result<(), Error> {
        if run.arguments.agent_image.is_none() {
            let name = format!("REGISTRY/gauntlet-agent:{}", env!("CARGO_PKG_VERSION"));
            return Err(Error::input("--cluster kubeconfig requires --agent-image, the image of Gauntlet's own pods")
                .hint(format!(
                    "build it and push it to your registry: gauntlet agent-image {name} && docker push {name}"
                ))
                .hint(format!("then add --agent-image {name}")));
        }
        let objects = all_objects(run.system).await?;
        if let Some(chart) = charts(run.system).find(|chart| chart.namespace.is_none()) {
            let message = format!(
                "Helm would record the release {} in the namespace default, which is not this run's",
                chart.name
            );
            return Err(Error::input(message)
                .hint("name a new namespace: --namespace, or `namespace` in the contract's overlay"));
        }
        consent::confirm(plan(self, run, &objects), run.arguments.cluster.yes)
    }

    async fn running_version(&self) -> Result<Option<String>, Error> {
        self.check().await?;
        Ok(Some(self.access().await?.version().await?))
    }

    /// Cleans up after all runs on the cluster, except those that are still alive on this machine. The user must
    /// confirm, since Gauntlet cannot know whether a run on another machine is alive.
    async fn clean(&self, yes: bool) -> Result<Cleaned, Error> {
        self.check().await?;
        let access = self.access().await?;
        let state_dir = default_state_dir();
        let alive = RunRecord::alive(&state_dir)?;
        let dead: Vec<String> =
            ownership::runs(&access).await?.into_iter().filter(|run| !alive.contains(run)).collect();
        if !dead.is_empty() {
            let context = &self.context;
            consent::confirm(
                format!("all objects of these runs in context {context} will be deleted: {}\n", dead.join(", ")),
                yes,
            )?;
        }
        let mut cleaned = clean::clean(&state_dir, self).await;
        cleaned.elsewhere.clear();
        let (removed, errors) =
            ownership::remove(&access, |run| dead.iter().any(|dead| dead == run), GONE_WITHIN).await;
        cleaned.done.extend(removed.into_iter().map(|what| format!("removed {what}")));
        if errors.is_empty() {
            cleaned.errors.extend(dead.iter().filter_map(|run| retained::forget_run(&state_dir, run).err()));
        }
        cleaned.errors.extend(errors);
        Ok(cleaned)
    }
}

/// Describes what the run will do to the cluster, so that the user can confirm it.
fn plan<'a>(cluster: &'a Kubeconfig, run: PreparedRun<'_>, objects: &'a [Value]) -> consent::Plan<'a> {
    let PreparedRun { arguments, system, scenarios } = run;
    let prerequisites = &system.contract.prerequisites;
    let deployment = system.overlay_contract();
    let applies = |planned: &Planned| {
        deployment.is_none_or(|deployment| engine_plan::applies(planned.scenario, deployment).is_ok())
    };
    let planned: Vec<Planned> = engine_plan::without_repeats(scenarios).into_iter().filter(applies).collect();
    let is_planned = |name: &str| planned.iter().any(|planned| planned.scenario.info().name == name);
    let peers = system.contract.network.iter().flat_map(|network| &network.peers);
    let mut namespaces = ownership::namespaces(objects);
    namespaces.extend(prerequisites.namespaces.iter().map(|name| name.value.clone()));
    namespaces.extend(charts(system).map(|chart| chart.namespace().to_owned()));
    let needs = deployment.map(|deployment| engine_plan::needs(&planned, deployment)).unwrap_or_default();
    let has_tls = |object: &Value| object["kind"] == "Ingress" && object["spec"]["tls"].is_array();
    consent::Plan {
        cluster,
        capabilities: cluster.capabilities(&needs),
        namespaces,
        objects,
        charts: charts(system).map(|chart| chart.name.clone()).collect(),
        kinds: prerequisites
            .crds
            .iter()
            .map(|file| format!("the CustomResourceDefinitions of {}", file.path.value))
            .collect(),
        beside: peers.filter(|_| is_planned("network.matrix")).map(|peer| peer.namespace.clone()).collect(),
        copies_keys: is_planned("ingress.routes") && objects.iter().any(has_tls),
        scenarios: planned
            .iter()
            .map(|planned| (planned.scenario.info().name.to_owned(), planned.scenario.info().summary))
            .collect(),
        keep: arguments.keep.is_some(),
    }
}

/// The charts of a system and of its previous release.
fn charts(system: &System) -> impl Iterator<Item = &Package> {
    std::iter::once(system).chain(system.previous.as_deref()).flat_map(System::charts)
}

/// Every distinct object that the run may apply, from the overlay and from the previous release.
async fn all_objects(system: &System) -> Result<Vec<Value>, Error> {
    let mut objects = system.all_objects().await?;
    if let Some(previous) = &system.previous {
        objects.extend(previous.all_objects().await?);
    }
    let mut names = BTreeSet::new();
    objects.retain(|object| names.insert(name_of(object)));
    Ok(objects)
}
