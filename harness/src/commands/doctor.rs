//! `gauntlet doctor`: starts an embedded cluster as a test of this machine, and reports what works and how to fix the
//! rest.

use super::providers;
use super::run_id;
use crate::cli::DoctorArgs;
use crate::console::{print_json, print_line};
use gauntlet_cluster::host::programs::{self, Program};
use gauntlet_cluster::progress::Logged;
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::self_test::{self, Volume};
use gauntlet_cluster::view::View;
use gauntlet_cluster::{Cluster, Provider, host, render};
use gauntlet_findings::{Error, ExitCode};
use gauntlet_provider_embedded::{ControlPlane, Embedded};
use serde_json::{Value, json};
use std::fmt::Display;

/// Runs the diagnosis. Only the embedded cluster decides the exit code. Tools that only some runs need are reported as
/// notes.
///
/// # Errors
/// The kind provider cannot be set up.
pub async fn doctor(arguments: &DoctorArgs) -> Result<ExitCode, Error> {
    let mut log = Log::default();
    let works = check_programs(&mut log) && check_cluster(&mut log, arguments.no_install).await;
    match render::find_renderer().await {
        Ok(renderer) => log.step("ok", "renderer", renderer),
        Err(why) => log.step("note", "renderer", format!("{why}: a run fetches one if it needs it")),
    }
    match providers::kind()?.check().await {
        Ok(()) => log.step("ok", "kind", "kind and Docker answer; no cluster was tried"),
        Err(error) => log.step("note", "kind", error),
    }
    print_json(|| json!({"ok": works, "steps": log.steps, "hints": log.hints}));
    Ok(if works { ExitCode::Passed } else { ExitCode::Inconclusive })
}

/// Whether the machine has the programs that every embedded cluster needs.
fn check_programs(log: &mut Log) -> bool {
    let needed = programs::cluster_programs();
    for program in &needed {
        match programs::find(program.name) {
            Some(path) => log.step("ok", program.name, path.display()),
            None => log.step("missing", program.name, "embedded clusters need it"),
        }
    }
    let missing = programs::missing(&needed);
    log.install_hint(&missing);
    missing.is_empty()
}

/// Whether an embedded cluster starts and passes its self-test.
async fn check_cluster(log: &mut Log, no_install: bool) -> bool {
    let control_plane = ControlPlane { no_install, ..ControlPlane::default() };
    let Err(error) = try_cluster(log, &Embedded { control_plane, ..Embedded::default() }).await else { return true };
    log.step("failed", "cluster", &error);
    error.hints.iter().for_each(|hint| log.hint(hint.clone()));
    // If crun was used because runc is missing, suggest installing runc, which works on more machines.
    log.install_hint(&programs::missing(&programs::CLUSTER));
    false
}

async fn try_cluster(log: &mut Log, provider: &Embedded) -> Result<(), Error> {
    provider.check().await?;
    let kubernetes = provider.control_plane.programs(None).await?;
    log.step("ok", "kubernetes", kubernetes.api_server.display());
    // If this process is interrupted, the cluster ends with it and removes its files.
    let cluster = provider.launch(ClusterSpec::bare(run_id::any().to_string(), 1)).await?;
    log.step("ok", "cluster", format!("Kubernetes {} started, and can mount the layers of images", kubernetes.version));
    let tested = tokio::select! {
        tested = try_pod(log, cluster.as_ref()) => tested,
        ended = cluster.ended(&Logged) => Err(ended),
    };
    provider.remarks(&[]).iter().for_each(|remark| log.step("note", "limits", remark));
    tested.and(cluster.shutdown().await)
}

async fn try_pod(log: &mut Log, cluster: &dyn Cluster) -> Result<(), Error> {
    self_test::run(cluster, &View::watch(cluster.access()), Volume::Pvc, &Logged).await?;
    log.step("ok", "self-test", self_test::PROOF);
    if !cluster.enforces_limits() {
        log.step("note", "limits", "cgroups cannot be written, so pods have no limits of CPU and memory");
    }
    Ok(())
}

/// Prints each step as it ends, and keeps the steps for `--output json`.
#[derive(Default)]
struct Log {
    steps: Vec<Value>,
    hints: Vec<String>,
}

impl Log {
    fn step(&mut self, status: &str, subject: &str, message: impl Display) {
        print_line(format!("{status:8} {subject:11} {message}"));
        self.steps.push(json!({"status": status, "subject": subject, "message": message.to_string()}));
    }

    fn hint(&mut self, hint: String) {
        print_line(format!("hint: {hint}"));
        self.hints.push(hint);
    }

    fn install_hint(&mut self, missing: &[Program]) {
        if !missing.is_empty() {
            self.hint(host::install_command(missing));
        }
    }
}
