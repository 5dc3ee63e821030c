//! Clients inside the cluster: the agent's workloads, started for one part of a scenario, and what they recorded.
//!
//! - [`clients`]: what clients there are
//! - [`environment`]: what a client is told
//! - [`pods`]: the objects that a fleet of clients is
//! - [`fleet`]: starting, watching and ending a fleet
//! - [`checks`]: from histories to results
//! - [`writers`]: clients of everything that keeps data, beside those that ask Services
//! - [`guest`]: a pod of our own in the place of one of the cluster's
//! - [`tool`]: a pod of our own that does something once when it is told

pub mod checks;
pub mod clients;
pub mod environment;
pub mod fleet;
pub mod guest;
pub mod pods;
pub mod tool;
pub mod writers;

pub use clients::{Client, Load};
pub use fleet::{Fleet, Histories};
pub use gauntlet_engine::bus::now_us;
pub use writers::Writers;

use gauntlet_core::event::Phase;
use gauntlet_core::manifests::endpoint::Endpoint;
use gauntlet_core::{Control, Error, Proof};
use gauntlet_engine::ScenarioContext;
use std::sync::OnceLock;
use std::time::Duration;

/// Successes of every client that make a control, and that show that it works.
const AT_WORK: u64 = 50;

const AT_WORK_WITHIN: Duration = Duration::from_secs(60);

/// Answers of every Service that make a control.
const ANSWERED: u64 = 50;

/// Enough for programs that listen 15 s after their pods count as ready, also on ports that are asked five times a second.
const ANSWERED_WITHIN: Duration = Duration::from_secs(30);

/// Lets clients work without any fault, as the control; then starts others to the same work, for the fault to come.
///
/// # Errors
/// Clients could not be started or ended, or did not get to work.
pub async fn start_load(ctx: &ScenarioContext, load: Load) -> Result<(Control, Fleet<'_>), Error> {
    start_parts(ctx, load, ["control", "fault"]).await
}

/// As [`start_load`], while the client of [`start_asking`] goes on.
///
/// # Errors
/// As there.
pub async fn start_load_beside(ctx: &ScenarioContext, load: Load) -> Result<(Control, Fleet<'_>), Error> {
    start_parts(ctx, load, ["data-control", "data"]).await
}

/// Fleets that exist at the same time have different names.
async fn start_parts<'a>(
    ctx: &'a ScenarioContext,
    load: Load,
    [control, fault]: [&str; 2],
) -> Result<(Control, Fleet<'a>), Error> {
    let control = run_control(ctx, control, load).await?;
    let fleet = Fleet::start(ctx, fault, load).await?;
    // A control that is not clean says itself what is wrong, which an error would hide.
    if !fleet.progress(AT_WORK, AT_WORK_WITHIN).await? && control.is_clean() {
        return Err(Error::harness("the clients do not get to work before the fault"));
    }
    Ok((control, fleet))
}

async fn run_control(ctx: &ScenarioContext, part: &str, load: Load) -> Result<Control, Error> {
    ctx.phase(Phase::Control);
    let fleet = Fleet::start(ctx, part, load).await?;
    let worked = fleet.progress(AT_WORK, AT_WORK_WITHIN).await?;
    let histories = fleet.finish().await?;
    let control = match worked {
        true => checks::control(ctx, &histories),
        false => Proof::Missing(format!("not every client succeeded {AT_WORK} times without the fault")).into(),
    };
    checks::jobs_done_without_fault(ctx, &histories);
    if !control.is_clean() {
        checks::transactions_without_fault(ctx, &histories);
    }
    Ok(control)
}

/// Checks that every endpoint answers, while nothing is disturbed.
///
/// # Errors
/// The client could not be started, or does not tell what it has seen.
pub async fn ask_once(ctx: &ScenarioContext) -> Result<(), Error> {
    if ctx.endpoints.is_empty() {
        return Ok(());
    }
    let fleet = Fleet::start(ctx, "once", Load::SERVICES).await?;
    fleet.progress(ANSWERED, ANSWERED_WITHIN).await?;
    checks::services_answer(ctx, &fleet.finish().await?);
    Ok(())
}

/// Lets a client ask every Service without any fault, as the control, and then go on for the fault to come. A Service that does not
/// answer even without a fault is a result of its own, and the client is started again for the others: `others` keeps the
/// context that asks only them, and what follows goes by the context that is returned. `None` where no Service answers.
///
/// # Errors
/// The client could not be started, or does not tell what it has seen.
pub async fn start_asking<'a>(
    ctx: &'a ScenarioContext,
    others: &'a OnceLock<ScenarioContext>,
) -> Result<Option<(&'a ScenarioContext, Control, Fleet<'a>)>, Error> {
    ctx.phase(Phase::Control);
    let (fleet, histories) = ask_without_fault(ctx, "fault").await?;
    let answering = checks::services_answer(ctx, &histories);
    let all_answer = answering.len() == ctx.endpoints.len();
    if all_answer && !checks::began_late(&histories, &answering) {
        return Ok(Some((ctx, checks::control(ctx, &histories), fleet)));
    }
    fleet.finish().await?;
    if all_answer {
        ctx.note("a Service did not answer at first: all are asked again before the fault");
        let (fleet, histories) = ask_without_fault(ctx, "again").await?;
        return Ok(Some((ctx, checks::control(ctx, &histories), fleet)));
    }
    let silent = ctx.endpoints.iter().map(|endpoint| &endpoint.name).filter(|name| !is_among(name, &answering));
    let silent = silent.map(String::as_str).collect::<Vec<_>>().join(", ");
    if answering.is_empty() {
        ctx.note(format!("no fault is injected, since no Service answers without one: {silent}"));
        return Ok(None);
    }
    ctx.note(format!("these Services do not answer without a fault and are not asked during it: {silent}"));
    let ctx = others.get_or_init(|| ctx.asking(answering));
    let (fleet, histories) = ask_without_fault(ctx, "others").await?;
    Ok(Some((ctx, checks::control(ctx, &histories), fleet)))
}

fn is_among(name: &str, endpoints: &[Endpoint]) -> bool {
    endpoints.iter().any(|endpoint| endpoint.name == name)
}

/// Nothing has to be read back from Services, so that the same client can go on after its control.
async fn ask_without_fault<'a>(ctx: &'a ScenarioContext, part: &str) -> Result<(Fleet<'a>, Histories), Error> {
    let fleet = Fleet::start(ctx, part, Load::SERVICES).await?;
    fleet.progress(ANSWERED, ANSWERED_WITHIN).await?;
    let histories = fleet.so_far("control").await?;
    Ok((fleet, histories))
}
