//! The check of certificates that are renewed.

use crate::clients::checks::SHORTEST_LIMIT;
use crate::clients::{SERVED, StatedLimits};
use crate::experiments::certificate::secrets;
use crate::experiments::certificate::section::Renewal;
use crate::experiments::certificate::servers::{self, Server};
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use crate::experiments::schedule::Fault;
use futures::future::join_all;
use gauntlet_checks::certificates::{NEW_CERTIFICATE_SERVED, Presented};
use gauntlet_cluster::kubectl::Kubectl;
use gauntlet_cluster::ownership;
use gauntlet_cluster::presented::Chain;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::contract::command::Command;
use gauntlet_recording::{Check, Subject};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

findings! {
    NoCertificateServed = "no-certificate-served" => "no port presents a certificate from a Secret that can be changed";
    RenewalFailed { command: String, output: String } = "renewal-failed" => format!("`{command}` failed: {output}");
}

/// How long a server may take to present a renewed certificate. A kubelet may need 90 s to update a mounted Secret, and
/// a program may check its files only occasionally.
const SERVED_WITHIN: Duration = Duration::from_secs(120);

/// One renewal fault for each mutable Secret that holds a certificate which some port presents.
pub(in crate::experiments::experiment) async fn renewals(
    ctx: &ScenarioContext,
) -> Result<Result<Vec<Fault>, Finding>, Error> {
    let files = servers::find(ctx).await?.into_iter().map(|server| server.file);
    let names: BTreeSet<String> = files.filter(|file| !file.is_immutable).map(|file| file.secret).collect();
    Ok(match names.is_empty() {
        true => Err(NoCertificateServed.into()),
        false => Ok(names.into_iter().map(Fault::RenewCertificate).collect()),
    })
}

/// The limits on unavailability during a renewal. Even a Service with a single replica must keep serving, unless the
/// contract has a renewal procedure, which may restart the pod.
pub(super) fn limits(ctx: &ScenarioContext, promise: &str) -> Vec<StatedLimits> {
    let has_procedure = ctx.overlay_contract().entries::<Renewal>().next().is_some();
    let single = ctx.endpoints.iter().filter(|endpoint| endpoint.replicas == 1 && !has_procedure);
    single.map(|endpoint| StatedLimits::unavailability(&endpoint.name, promise, SHORTEST_LIMIT)).collect()
}

pub(super) async fn new_certificate_served(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let is_renewed = |secret: &str| {
        turn.step.faults.iter().any(|timed| matches!(&timed.fault, Fault::RenewCertificate(name) if name == secret))
    };
    let mut servers = servers::find(ctx).await?;
    servers.retain(|server| is_renewed(&server.file.secret));
    // Each renewal procedure in the contract must work without the others, so the step is repeated once for each
    // procedure.
    let procedures: Vec<&Renewal> = ctx.overlay_contract().entries().collect();
    let procedure = procedures.get(usize::from(turn.attempt - 1));
    if procedures.len() > usize::from(turn.attempt) {
        moments.ask_again();
    }
    let promise = procedure.map_or(turn.settings.promise.as_str(), |procedure| procedure.promise.as_str());
    let check = ctx.check(NEW_CERTIFICATE_SERVED, promise).when(turn.settings.situation.clone());
    if servers.is_empty() {
        ctx.record(check.inconclusive(NoCertificateServed));
    }
    moments.injected().await?;
    let began = Instant::now();
    if let Some(procedure) = procedure
        && !(run_procedure(ctx, procedure, &check).await?
            && ctx.check_steady_state(&check, turn.settings.recovers_within).await)
    {
        // The procedure has failed, so no further step is taken.
        moments.require(false);
        return Ok(());
    }
    let files = secrets::files(ctx).await?;
    let mut waits = Vec::new();
    for server in &servers {
        let new = files.iter().find(|file| file.is_at(&server.file)).map(|file| file.chain.clone());
        waits.push(served(ctx, server, new.unwrap_or_default(), check.clone(), began));
    }
    for presented in join_all(waits).await {
        ctx.check_input(presented);
    }
    Ok(turn.experiment.fleet.await_services(SERVED).await?)
}

/// Runs the commands of a renewal procedure, and returns whether all of them succeeded.
async fn run_procedure(ctx: &ScenarioContext, procedure: &Renewal, check: &Check) -> Result<bool, Error> {
    let kubectl =
        Kubectl { access: ctx.access(), run: &ctx.run, namespaces: ownership::namespaces(ctx.deployed_objects()) };
    for printed in &procedure.commands {
        ctx.note(printed.as_str());
        let command = Command::parse(printed).map_err(Error::input)?;
        let within = ctx.overlay_contract().contract.steady_state.within.0;
        let ended = kubectl.run(&command, ctx.contract_directory(), within).await?;
        if ended.exit_code != Some(0) {
            let failure = RenewalFailed { command: printed.value.clone(), output: ended.output_tail };
            return Ok(ctx.check_step(check, Err(failure.into())));
        }
    }
    Ok(true)
}

/// Waits until the server presents the `new` chain.
async fn served(ctx: &ScenarioContext, server: &Server, new: Chain, check: Check, began: Instant) -> Presented {
    let is_reissued = new.first() != server.chain.first();
    let is_new = |chain: &Chain| if is_reissued { chain.first() == new.first() } else { *chain != server.chain };
    let look = async || match server.behind(ctx, is_new).await {
        behind if behind.is_empty() => Ok(()),
        behind => Err(behind.join(", ")),
    };
    let what = format!("{} to present the new certificate", server.workload.name);
    let check = check.about(Subject::workload(&server.workload.name));
    let late = ctx.poll_until(&what, SERVED_WITHIN, look).await.err();
    let behind = late.iter().flat_map(|late| late.last_seen.split(", ")).map(str::to_owned).collect();
    let secret = server.file.secret.clone();
    Presented { check, secret, port: server.port, is_reissued, behind, after: began.elapsed() }
}
