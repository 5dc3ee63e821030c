//! The agent's clients inside the cluster, their sessions, and what they recorded.
//!
//! - [`client`]: the clients of a deployment
//! - [`environment`]: a client's configuration
//! - [`inferred`]: the login and the pods of a store that no contract names
//! - `record_hosts`: the Services and secrets of clients of records
//! - [`pods`]: the Kubernetes objects of a client; [`admission`]: applies its policies
//! - [`fleet`]: starts, monitors and stops a fleet
//! - `judgement`: hands every history to the judge; `period`: the situations that a scenario names
//! - [`checks`]: the control, and checks that scenarios add; [`allowance`]: how many requests may fail
//! - [`recovery`]: checks that clients are served again after a fault; `sampler`: when they are
//! - [`redundancy`]: checks that stores have all their members in sync again
//! - [`component_pod`]: a harness pod in place of a cluster component
//! - [`tool`]: the pod of a client, which also runs one-off commands

pub mod admission;
pub mod allowance;
pub mod checks;
pub mod client;
pub mod component_pod;
pub mod environment;
pub mod fleet;
pub mod inferred;
mod judgement;
mod period;
pub mod pods;
mod record_hosts;
pub mod recovery;
pub mod redundancy;
mod sampler;
pub mod tool;

pub use client::{Client, Load};
pub use fleet::{Fleet, Histories};
pub use gauntlet_engine::bus::now_us;
pub use period::StatedLimits;

use gauntlet_core::contract::records::Records;
use gauntlet_core::event::Phase;
use gauntlet_core::manifests::endpoint::Endpoint;
use gauntlet_core::words::count;
use gauntlet_core::{Control, Error, Proof, findings};
use gauntlet_engine::ScenarioContext;
use std::sync::OnceLock;
use std::time::Duration;

findings! {
    CleanStretch { operations: u64 } = "clean-stretch"
        => format!("{} operations of the same clients succeeded before the first fault", count(*operations));
    pub ClientsStalled { operations: u64, is_after_backup: bool } = "clients-stalled" => {
        let when = if *is_after_backup { "after the backup" } else { "without the fault" };
        format!("not every client succeeded {} times {when}", count(*operations))
    };
}

/// Successful operations per client that a control needs, and that show that the client works.
const MIN_SUCCESSES: u64 = 50;

const MIN_SUCCESSES_WITHIN: Duration = Duration::from_secs(60);

/// Responses per Service that a control needs.
const MIN_RESPONSES: u64 = 50;

/// Enough for programs that listen 15 s after their pods are ready, even at five requests a second.
const MIN_RESPONSES_WITHIN: Duration = Duration::from_secs(30);

/// Starts the load. The stretch in which every client succeeds often enough is the control of the faults that follow.
/// Once in a run, a load without any fault is also read back beforehand: a fault could excuse what that loses.
///
/// # Errors
/// Clients could not be started or stopped, or made no progress.
pub async fn start_load(ctx: &ScenarioContext, load: Load) -> Result<(Control, Fleet<'_>), Error> {
    start_parts(ctx, load, ["control", "fault"]).await
}

/// Like [`start_load`], while the client of [`start_probes`] keeps running, whose control is `asked`. There are no
/// writers if nothing keeps data, `asked` is not clean, or `others` is set: a Service has then failed without a fault,
/// and may be that of a store.
///
/// # Errors
/// As [`start_load`].
pub async fn start_writers<'a>(
    ctx: &'a ScenarioContext,
    others: &OnceLock<ScenarioContext>,
    asked: Control,
    load: Load,
) -> Result<(Control, Option<Fleet<'a>>), Error> {
    if others.get().is_some() || !asked.is_clean() || Client::for_load(ctx.deployment(), &[], load).is_empty() {
        ctx.note("no client writes to a store, so this does not test whether data is kept");
        return Ok((asked, None));
    }
    let (control, fleet) = start_parts(ctx, load, ["data-control", "data"]).await?;
    Ok((control, Some(fleet)))
}

/// Fleets that exist at the same time have different names.
async fn start_parts<'a>(
    ctx: &'a ScenarioContext,
    load: Load,
    [control, fault]: [&str; 2],
) -> Result<(Control, Fleet<'a>), Error> {
    ctx.phase(Phase::Control);
    let clients: Vec<&str> =
        Client::for_load(ctx.deployment(), &ctx.endpoints, load).iter().map(Client::name).collect();
    let described = format!("{clients:?}, consuming: {}", load.consume);
    let objection = ctx.read_back_once(described, Box::pin(run_control(ctx, control, load))).await?;
    let mut fleet = Fleet::start(ctx, fault, load).await?;
    let stretch = fleet.await_progress(|_| true, MIN_SUCCESSES, progress_timeout(ctx)).await?;
    // An objection already explains the problem, which an error would hide.
    if let Some(late) = stretch.err().filter(|_| objection.is_none()) {
        let error = Error::harness(format!("the clients make no progress before the fault; {}", late.last_seen));
        let has_records = ctx.deployment().records().next().is_some();
        return Err(if has_records { error.hint("a slow API needs a lower `writesPerSecond`") } else { error });
    }
    fleet.survey().await?;
    fleet.note_unreliable().await?;
    let totals = fleet.successes().await?.into_iter().filter(|((_, group), _)| group.is_none());
    let stretch = CleanStretch { operations: totals.map(|(_, successes)| successes).sum() };
    Ok((objection.unwrap_or(Control::Clean { finding: stretch.into() }), fleet))
}

/// Records may be written slowly, and are read only after their delay.
fn progress_timeout(ctx: &ScenarioContext) -> Duration {
    let time_needed =
        |it: &Records| it.visible_within.0 + Duration::from_secs(MIN_SUCCESSES) / it.writes_per_second.max(1);
    MIN_SUCCESSES_WITHIN + ctx.deployment().records().map(time_needed).max().unwrap_or_default()
}

async fn run_control(ctx: &ScenarioContext, part: &str, load: Load) -> Result<Control, Error> {
    let fleet = Fleet::start(ctx, part, load).await?;
    let worked = fleet.progress(MIN_SUCCESSES, progress_timeout(ctx)).await?;
    let histories = fleet.finish().await?;
    let control = match worked {
        true => checks::control(ctx, &histories),
        false => Proof::Missing(ClientsStalled { operations: MIN_SUCCESSES, is_after_backup: false }.into()).into(),
    };
    checks::jobs_done_without_fault(ctx, &histories);

    Ok(control)
}

/// Checks that every endpoint answers, while nothing is disturbed.
///
/// # Errors
/// The client could not be started, or its history could not be fetched.
pub async fn probe_endpoints(ctx: &ScenarioContext) -> Result<(), Error> {
    if ctx.endpoints.is_empty() {
        return Ok(());
    }
    let fleet = Fleet::start(ctx, "once", Load::SERVICES).await?;
    fleet.progress(MIN_RESPONSES, MIN_RESPONSES_WITHIN).await?;
    checks::services_answer(ctx, &fleet.finish().await?);
    Ok(())
}

/// Starts a client that requests every Service, first as the control and then on through the fault. A Service that
/// fails without a fault gets its own result, and the client is restarted for the rest: `others` stores the context
/// with only those, and the caller must use the returned context. `None` if no Service responds.
///
/// # Errors
/// The client could not be started, or its history could not be fetched.
pub async fn start_probes<'a>(
    ctx: &'a ScenarioContext,
    others: &'a OnceLock<ScenarioContext>,
) -> Result<Option<(&'a ScenarioContext, Control, Fleet<'a>)>, Error> {
    start_probes_with(ctx, others, Load::SERVICES).await
}

/// Like [`start_probes`], with a variant of [`Load::SERVICES`].
///
/// # Errors
/// As [`start_probes`].
pub async fn start_probes_with<'a>(
    ctx: &'a ScenarioContext,
    others: &'a OnceLock<ScenarioContext>,
    load: Load,
) -> Result<Option<(&'a ScenarioContext, Control, Fleet<'a>)>, Error> {
    ctx.phase(Phase::Control);
    let (fleet, histories) = probe_without_fault(ctx, "fault", load).await?;
    let answering = checks::services_answer(ctx, &histories);
    let all_answer = answering.len() == ctx.endpoints.len();
    if all_answer && !checks::began_late(&histories, &answering) {
        return Ok(Some((ctx, checks::control(ctx, &histories), fleet)));
    }
    fleet.finish().await?;
    if all_answer {
        ctx.note("a Service did not answer at first: the control is repeated before the fault");
        let (fleet, histories) = probe_without_fault(ctx, "again", load).await?;
        return Ok(Some((ctx, checks::control(ctx, &histories), fleet)));
    }
    let silent = ctx.endpoints.iter().map(|endpoint| &endpoint.name).filter(|name| !is_among(name, &answering));
    let silent = silent.map(String::as_str).collect::<Vec<_>>().join(", ");
    if answering.is_empty() {
        ctx.note(format!("no fault is injected, since no Service answers without one: {silent}"));
        return Ok(None);
    }
    ctx.note(format!("these Services do not answer without a fault and get no requests during it: {silent}"));
    let ctx = others.get_or_init(|| ctx.with_endpoints(answering));
    let (fleet, histories) = probe_without_fault(ctx, "others", load).await?;
    Ok(Some((ctx, checks::control(ctx, &histories), fleet)))
}

fn is_among(name: &str, endpoints: &[Endpoint]) -> bool {
    endpoints.iter().any(|endpoint| endpoint.name == name)
}

/// Nothing has to be read back from Services, so that the same client can go on after its control.
async fn probe_without_fault<'a>(
    ctx: &'a ScenarioContext,
    part: &str,
    load: Load,
) -> Result<(Fleet<'a>, Histories), Error> {
    let mut fleet = Fleet::start(ctx, part, load).await?;
    fleet.progress(MIN_RESPONSES, MIN_RESPONSES_WITHIN).await?;
    fleet.note_unreliable().await?;
    let histories = fleet.so_far("control").await?;
    Ok((fleet, histories))
}
