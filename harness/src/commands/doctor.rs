//! `gauntlet doctor`: tries an embedded cluster on this machine, and says what that proved or what to do.

use super::providers::{self, Details};
use super::run_id;
use crate::cli::DoctorArgs;
use crate::console::print_line;
use gauntlet_cluster::host::programs::{self, Program};
use gauntlet_cluster::progress::Logged;
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::self_test::{self, Volume};
use gauntlet_cluster::view::View;
use gauntlet_cluster::{Cluster, Provider, host, render};
use gauntlet_core::{Error, ExitCode};
use gauntlet_provider_embedded::{ControlPlane, Embedded};
use std::fmt::Display;

/// Only the embedded cluster decides the exit code. What some runs need besides is a note.
///
/// # Errors
/// The kind provider cannot be set up.
pub async fn doctor(arguments: &DoctorArgs) -> Result<ExitCode, Error> {
    let works = check_programs() && check_cluster(arguments.no_install).await;
    match render::find_renderer().await {
        Ok(renderer) => print("ok", "renderer", renderer),
        Err(why) => print("note", "renderer", format!("{why}: a run fetches one if it needs it")),
    }
    match providers::kind(&Details::default())?.check().await {
        Ok(()) => print("ok", "kind", "kind and Docker answer; no cluster was tried"),
        Err(error) => print("note", "kind", error),
    }
    Ok(if works { ExitCode::Passed } else { ExitCode::Inconclusive })
}

/// Whether the machine has the programs that every embedded cluster needs.
fn check_programs() -> bool {
    let needed = programs::cluster_programs();
    for program in &needed {
        match programs::find(program.name) {
            Some(path) => print("ok", program.name, path.display()),
            None => print("missing", program.name, "embedded clusters need it"),
        }
    }
    let missing = programs::missing(&needed);
    print_install_command(&missing);
    missing.is_empty()
}

/// Whether an embedded cluster starts and passes its self-test.
async fn check_cluster(no_install: bool) -> bool {
    let control_plane = ControlPlane { no_install, ..ControlPlane::default() };
    let Err(error) = try_cluster(&Embedded { control_plane, ..Embedded::default() }).await else { return true };
    print("failed", "cluster", &error);
    error.hints.iter().for_each(|hint| print_line(format!("hint: {hint}")));
    // crun has stood in for runc, which works on more machines.
    print_install_command(&programs::missing(&programs::CLUSTER));
    false
}

async fn try_cluster(provider: &Embedded) -> Result<(), Error> {
    provider.check().await?;
    let kubernetes = provider.control_plane.programs(None).await?;
    print("ok", "kubernetes", kubernetes.api_server.display());
    // If this process is interrupted, the cluster ends with it and removes its files.
    let cluster = provider.launch(ClusterSpec::bare(run_id::any().to_string(), 1)).await?;
    print("ok", "cluster", format!("Kubernetes {} started, and can mount the layers of images", kubernetes.version));
    let tested = tokio::select! {
        tested = try_pod(cluster.as_ref()) => tested,
        ended = cluster.ended(&Logged) => Err(ended),
    };
    provider.remarks(&[]).iter().for_each(|remark| print("note", "limits", remark));
    tested.and(cluster.shutdown().await)
}

async fn try_pod(cluster: &dyn Cluster) -> Result<(), Error> {
    self_test::run(cluster, &View::watch(cluster.access()), Volume::Pvc, &Logged).await?;
    print("ok", "self-test", self_test::PROOF);
    if !cluster.enforces_limits() {
        print("note", "limits", "cgroups cannot be written, so pods have no limits of CPU and memory");
    }
    Ok(())
}

fn print_install_command(missing: &[Program]) {
    if !missing.is_empty() {
        print_line(format!("hint: {}", host::install_command(missing)));
    }
}

fn print(state: &str, subject: &str, text: impl Display) {
    print_line(format!("{state:8} {subject:11} {text}"));
}
