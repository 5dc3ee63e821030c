//! Starts all clients that the deployment supports, and verifies that they succeed without a fault. That fault-free
//! period is called the *control*.

use super::client::SERVICES;
use super::fleet::Successes;
use super::inventories::Inventories;
use super::{Client, Fleet, Histories, Load, SERVED, SERVED_WITHIN, checks};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::{InspectionContext, ScenarioContext};
use gauntlet_findings::words::{count, plural};
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::records::Records;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::event::Phase;
use gauntlet_recording::{Control, Proof};
use std::time::Duration;

findings! {
    CleanStretch { operations: u64 } = "clean-stretch"
        => format!("{} operations of the same clients succeeded before the first fault", count(*operations));
    NoLoad = "no-load" => "the test runs no clients, so only its own steps check the deployment";
    pub ClientsStalled { operations: u64, is_after_backup: bool } = "clients-stalled" => {
        let when = if *is_after_backup { "after the backup" } else { "without the fault" };
        format!("not every client completed {} {when}", plural(*operations as usize, "successful operation"))
    };
}

/// The number of successful operations that each client needs in the control, to show that it works.
const MIN_SUCCESSES: u64 = 50;

const MIN_SUCCESSES_WITHIN: Duration = Duration::from_secs(60);

/// The clients of an experiment before its first fault.
pub struct Started<'a> {
    pub control: Control,
    pub fleet: Fleet<'a>,
    /// The application's own data in the stores to which the clients write.
    pub inventories: Inventories<'a>,
}

impl<'a> Started<'a> {
    /// Starts no clients, for an experiment in which only the steps are checked. With no load that could fail, the
    /// control always passes.
    pub async fn without_clients(ctx: &'a InspectionContext, load: Load) -> Result<Self, Error> {
        let fleet = Fleet::requesting(ctx, "inspection", load, vec![]).await?;
        let control = Control::Clean { finding: NoLoad.into() };
        Ok(Self { control, fleet, inventories: Inventories::take(ctx, vec![]).await })
    }
}

/// Starts the clients of Services, stores, records and pipelines, and the `extra_clients`. Then waits until each has
/// enough successes; that period is the control for the faults that follow. Returns `None` if no Service responds
/// without a fault and there is no other client.
///
/// # Errors
/// Clients could not be started or stopped, or made no progress.
pub async fn start_all<'a>(
    ctx: &'a ScenarioContext,
    load: Load,
    extra_clients: Vec<Client<'a>>,
) -> Result<Option<Started<'a>>, Error> {
    ctx.phase(Phase::Control);
    let writers = [writers(ctx), extra_clients].concat();
    let stores = writers
        .iter()
        .filter(|client| matches!(client, Client::Store(store) if gauntlet_stores::driver::has_data(store)))
        .filter_map(Client::store)
        .collect();
    let mut inventories = Inventories::take(ctx, stores).await;
    // If these writers have passed their control in an earlier scenario, start them together with the client for
    // Services. Otherwise they start only after the Services have been checked.
    let early_writers = if ctx.has_control(&names(&writers)) { &writers[..] } else { &[] };
    let (requests_control, mut fleet) = start_requests(ctx, load, early_writers).await?;
    if writers.is_empty() && fleet.endpoints().is_empty() && !ctx.endpoints.is_empty() {
        ctx.note("no fault is injected, since no Service answers without one");
        return Ok(None);
    }
    if writers.is_empty() {
        ctx.note("no client writes to a store, so this does not test whether data is kept");
        return Ok(Some(Started { control: requests_control, fleet, inventories }));
    }
    let writers_control = add_writers(ctx, &mut fleet, load, writers).await?;
    inventories.take_again().await;
    let control = if requests_control.is_clean() { writers_control } else { requests_control };
    Ok(Some(Started { control, fleet, inventories }))
}

fn names(clients: &[Client<'_>]) -> String {
    clients.iter().map(Client::name).collect::<Vec<_>>().join(" ")
}

/// The clients that write. During an upgrade, a store gets a client only if both releases serve it in the same way.
fn writers(ctx: &ScenarioContext) -> Vec<Client<'_>> {
    let mut clients = Client::for_data(ctx.overlay_contract());
    if ctx.next_release().is_err() {
        return clients;
    }
    let before = ctx.before_release();
    clients.retain(|client| {
        let is_new = client
            .store()
            .is_some_and(|store| is_new(store, ctx.overlay_contract(), before.overlay_contract(), &ctx.workloads));
        if is_new {
            ctx.note(format!(
                "{} gets no client, since the previous release does not have it in this form",
                client.name()
            ));
        }
        !is_new
    });
    clients
}

/// Whether a store of the new release (`after`) is missing from the old release (`before`), or had other endpoints or
/// TLS settings there. `workloads` are the workloads of the old release.
fn is_new(store: &Store, after: OverlayContract<'_>, before: OverlayContract<'_>, workloads: &[WorkloadRef]) -> bool {
    let is_deployed = after.workload(&store.workload).is_none_or(|workload| {
        let wanted = (workload.kind.as_str(), workload.namespace.as_str(), workload.name.as_str());
        workloads.iter().any(|known| (known.kind.as_str(), known.namespace.as_str(), known.name.as_str()) == wanted)
    });
    let has_changed_access = |earlier: &Store| {
        let is_still_listed = |endpoint: &str| store.endpoints.iter().any(|address| address.as_str() == endpoint);
        earlier.client_tls.is_some() != store.client_tls.is_some()
            || !earlier.endpoints.iter().all(|endpoint| is_still_listed(endpoint))
    };
    !is_deployed || (!store.is_inferred() && before.store(&store.name).is_some_and(has_changed_access))
}

/// Starts the client that sends requests to every Service, and returns its control. If a Service fails without a fault,
/// a result is recorded for it, and the client is restarted without that Service. The `writers` start at the same time.
async fn start_requests<'a>(
    ctx: &'a InspectionContext,
    load: Load,
    writers: &[Client<'a>],
) -> Result<(Control, Fleet<'a>), Error> {
    let (fleet, histories) = request_without_fault(ctx, "fault", load, ctx.endpoints.to_vec(), writers).await?;
    let answering = checks::services_answer(ctx, &histories);
    let silent = ctx.endpoints.iter().filter(|endpoint| !answering.contains(endpoint));
    let silent: Vec<&str> = silent.map(|endpoint| endpoint.name.as_str()).collect();
    if !silent.is_empty() {
        ctx.note(format!(
            "these Services do not answer without a fault and get no requests during it: {}",
            silent.join(", ")
        ));
    } else if checks::began_late(&histories, &answering) {
        ctx.note("a Service did not answer at first: the baseline is measured again before the fault");
    } else {
        return Ok((checks::control(ctx, &histories), fleet));
    }
    fleet.finish().await?;
    let (fleet, histories) = request_without_fault(ctx, "again", load, answering, writers).await?;
    Ok((checks::control(ctx, &histories), fleet))
}

/// Sends requests to Services without a fault, and returns the running fleet with its histories so far. This client
/// writes no data that would have to be read back, so it can keep running into the fault.
async fn request_without_fault<'a>(
    ctx: &'a InspectionContext,
    part: &str,
    load: Load,
    endpoints: Vec<Endpoint>,
    writers: &[Client<'a>],
) -> Result<(Fleet<'a>, Histories), Error> {
    let mut fleet = Fleet::requesting(ctx, part, load, endpoints).await?;
    fleet.add(writers.to_vec()).await?;
    fleet.await_more_than(&Successes::new(), |name| name == SERVICES, SERVED, SERVED_WITHIN).await?.ok();
    fleet.note_unreliable().await?;
    let histories = fleet.so_far(|name| name == SERVICES, "control").await?;
    Ok((fleet, histories))
}

/// Adds the clients that write, and returns their control. First, a separate fleet writes data and reads it back
/// without any fault, unless the same clients have passed that test in an earlier scenario. The test finds a store that
/// loses data even without a fault. Later, such a loss could be mistaken for one that the fault is allowed to cause.
async fn add_writers<'a>(
    ctx: &'a ScenarioContext,
    fleet: &mut Fleet<'a>,
    load: Load,
    writers: Vec<Client<'a>>,
) -> Result<Control, Error> {
    let read_back_problem =
        ctx.read_back_once(names(&writers), Box::pin(read_back(ctx, load, writers.clone()))).await?;
    fleet.add(writers).await?;
    let within = progress_timeout(ctx);
    let stretch = fleet.await_more_than(&Successes::new(), |name| name != SERVICES, MIN_SUCCESSES, within).await?;
    // If the read-back has already found a problem, report that problem. An error here would hide it.
    if let Some(timed_out) = stretch.err().filter(|_| read_back_problem.is_none()) {
        let error = Error::harness(format!("the clients make no progress before the fault; {}", timed_out.last_seen));
        let has_records = ctx.overlay_contract().records().next().is_some();
        return Err(if has_records { error.hint("a slow API needs a lower `writesPerSecond`") } else { error });
    }
    fleet.survey().await?;
    fleet.note_unreliable().await?;
    let totals = fleet.successes().await?.into_iter().filter(|((_, group), _)| group.is_none());
    let stretch = CleanStretch { operations: totals.map(|(_, successes)| successes).sum() };
    Ok(read_back_problem.unwrap_or(Control::Clean { finding: stretch.into() }))
}

/// How long the clients may take to reach `MIN_SUCCESSES`. Clients of the contract's `records` get extra time, because
/// they may have a low `writesPerSecond`, and read a record only after its `visibleWithin`.
fn progress_timeout(ctx: &InspectionContext) -> Duration {
    let time_needed = |records: &Records| {
        records.visible_within.0 + Duration::from_secs(MIN_SUCCESSES) / records.writes_per_second.max(1)
    };
    MIN_SUCCESSES_WITHIN + ctx.overlay_contract().records().map(time_needed).max().unwrap_or_default()
}

async fn read_back<'a>(ctx: &'a InspectionContext, load: Load, writers: Vec<Client<'a>>) -> Result<Control, Error> {
    let fleet = Fleet::writing(ctx, "control", load, writers).await?;
    let made_progress = fleet.progress(MIN_SUCCESSES, progress_timeout(ctx)).await?;
    let histories = fleet.finish().await?;
    let control = match made_progress {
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
pub async fn probe_endpoints(ctx: &InspectionContext) -> Result<(), Error> {
    if ctx.endpoints.is_empty() {
        return Ok(());
    }
    let fleet = Fleet::requesting(ctx, "once", Load::USUAL, ctx.endpoints.to_vec()).await?;
    fleet.progress(SERVED, SERVED_WITHIN).await?;
    checks::services_answer(ctx, &fleet.finish().await?);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_is_new_if_the_previous_release_lacks_its_workload_or_serves_it_otherwise() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let production = contract.for_overlay(None).unwrap();
        let base = contract.for_overlay(Some("base")).unwrap();
        let store = production.store("nats").unwrap();
        let deployed = [WorkloadRef::new("StatefulSet", "cordum", "cordum-nats")];
        assert!(!is_new(store, production, production, &deployed));
        assert!(is_new(store, production, production, &[]));
        assert!(is_new(store, production, base, &deployed));
    }
}
