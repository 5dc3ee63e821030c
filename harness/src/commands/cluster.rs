//! `gauntlet cluster up|down|list`: manages standalone embedded clusters and retained kind clusters.

use super::providers;
use crate::cli::ClusterCommand;
use crate::console::{print_json, print_line};
use crate::interrupt;
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::{Provider, host};
use gauntlet_engine::directory::RunRecord;
use gauntlet_engine::retained;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_provider_embedded::{ControlPlane, Embedded, RequiredImages};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;

/// # Errors
/// The cluster could not be started, stopped or listed.
pub async fn cluster(command: ClusterCommand) -> Result<ExitCode, Error> {
    let provider = Embedded::default();
    match command {
        ClusterCommand::Up { name, nodes, images, ideal, no_install } => {
            let provider = Embedded {
                control_plane: ControlPlane { no_install, ..ControlPlane::default() },
                allowed_hosts: images.allow_host.clone(),
                ideal,
                ..provider
            };
            let settings = images.settings(false)?;
            host::ensure_cluster(no_install).await?;
            host::ensure_busybox(no_install).await;
            provider.check().await?;
            provider.pull(RequiredImages::default(), settings).await?;
            let wanted = ClusterSpec { detached: true, ..ClusterSpec::bare(name, nodes) };
            up(&provider, wanted).await
        }
        ClusterCommand::Down { name, forget } => {
            let kind = providers::kind()?;
            if kind.ids()?.contains(&name) {
                kind.discard(&name).await?;
            } else if provider.ids()?.contains(&name) {
                provider.discard(&name).await?;
            } else if let Some(why) = retained::why(&provider.state_dir, &name) {
                return forget_remote(&provider.state_dir, &name, forget, &why);
            } else {
                return Err(Error::input(format!("no cluster is called `{name}`")).hint("see gauntlet cluster list"));
            }
            retained::forget(&provider.state_dir, &name);
            print_line(format!("cluster {name} is deleted"));
            Ok(ExitCode::Passed)
        }
        ClusterCommand::List(_) => {
            let rows = list(&provider, providers::kind()?.ids()?)?;
            rows.iter().map(Row::line).for_each(print_line);
            if rows.is_empty() {
                print_line("no clusters");
            }
            print_json(|| json!({"clusters": Vec::from_iter(rows.iter().map(Row::json))}));
            Ok(ExitCode::Passed)
        }
    }
}

/// Handles `cluster down` for a deployment that was kept on an existing cluster. This command cannot remove such a
/// deployment, so it fails, unless `forget` asks only to delete the local record.
fn forget_remote(state_dir: &Path, name: &str, forget: bool, why: &str) -> Result<ExitCode, Error> {
    if !forget {
        return Err(Error::input(format!("{name} is not on this machine: {why}"))
            .hint("remove it on that cluster: gauntlet clean --cluster kubeconfig --context NAME")
            .hint("if it no longer exists, add --forget"));
    }
    retained::forget(state_dir, name);
    print_line(format!("forgotten: {name}, {why}"));
    Ok(ExitCode::Passed)
}

/// A cluster in the output of `gauntlet cluster list`.
struct Row {
    name: String,
    state: &'static str,
    kubeconfig: Option<String>,
    /// Why the cluster exists, and what to do about it.
    note: String,
}

impl Row {
    fn line(&self) -> String {
        let kubeconfig = self.kubeconfig.as_ref().map(|path| format!("KUBECONFIG={path} ")).unwrap_or_default();
        format!("{:40} {:10} {kubeconfig}{}", self.name, self.state, self.note)
    }

    fn json(&self) -> Value {
        json!({"name": self.name, "state": self.state, "kubeconfig": self.kubeconfig, "note": self.note})
    }
}

/// One row for each cluster on this machine and for each deployment retained on another cluster.
fn list(provider: &Embedded, kind_clusters: Vec<String>) -> Result<Vec<Row>, Error> {
    let alive = RunRecord::alive(&provider.state_dir)?;
    let why = |id: &str| why(&provider.state_dir, id, &alive);
    let mut rows = BTreeMap::new();
    for cluster in provider.list()? {
        let kubeconfig = cluster.kubeconfig.map(|path| path.display().to_string());
        let note = Vec::from_iter(cluster.note.into_iter().chain([why(&cluster.id)])).join("; ");
        rows.insert(cluster.id.clone(), Row { name: cluster.id, state: cluster.state, kubeconfig, note });
    }
    for name in kind_clusters {
        let note = why(&name);
        rows.insert(name.clone(), Row { name, state: "kind", kubeconfig: None, note });
    }
    for (name, note) in retained::all(&provider.state_dir)? {
        rows.entry(name.clone()).or_insert(Row { name, state: "elsewhere", kubeconfig: None, note });
    }
    Ok(rows.into_values().collect())
}

/// Explains why a cluster exists. `alive` are the runs in progress.
fn why(state_dir: &Path, cluster: &str, alive: &[String]) -> String {
    let user = alive.iter().find(|run| cluster.starts_with(&format!("{run}-")));
    match (retained::why(state_dir, cluster), user) {
        (Some(why), _) => why,
        (None, Some(run)) => format!("used by run {run}, which is in progress"),
        (None, None) => "unused: `gauntlet clean` removes what dead runs left".to_owned(),
    }
}

async fn up(provider: &Embedded, wanted: ClusterSpec) -> Result<ExitCode, Error> {
    let id = wanted.id.clone();
    let interrupted = interrupt::token()?;
    let cluster = provider.launch(wanted).await?;
    // A cluster cannot be stopped while it starts, so an interruption is handled after the short launch.
    if interrupted.is_cancelled() {
        provider.discard(&id).await?;
        return Ok(ExitCode::Interrupted);
    }
    retained::note(&provider.state_dir, cluster.id(), "started by `gauntlet cluster up`")?;
    print_line(format!("cluster {} is ready: Kubernetes {}", cluster.id(), cluster.access().version().await?));
    print_line(format!("  export KUBECONFIG={}", cluster.access().kubeconfig.display()));
    print_line(format!("  gauntlet cluster down {}", cluster.id()));
    Ok(ExitCode::Passed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_clusters_are_listed_with_the_reason_they_exist() {
        let state = tempfile::tempdir().unwrap();
        let provider = Embedded { state_dir: state.path().to_owned(), ..Embedded::default() };
        for (id, why) in [("r1-1-1", "kept: drain.quorum failed"), ("r2-1-1", "kept on staging")] {
            retained::note(state.path(), id, why).unwrap();
        }
        let lines = list(&provider, vec!["r1-1-1".to_owned(), "r3-1-1".to_owned()]).unwrap();
        let rows: Vec<String> =
            lines.iter().map(|row| row.line().split_whitespace().collect::<Vec<_>>().join(" ")).collect();
        assert_eq!(rows[0], "r1-1-1 kind kept: drain.quorum failed");
        assert_eq!(rows[1], "r2-1-1 elsewhere kept on staging");
        assert!(rows[2].starts_with("r3-1-1 kind unused:"), "{rows:?}");
    }
}
