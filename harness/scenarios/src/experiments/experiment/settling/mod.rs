//! The condition `settled`, which is also the default end of a fault: the deployment has reacted to the fault, or has
//! had the time to. What that takes depends only on the fault and on what it hits, and never on the step's checks.
//!
//! - `stores`: members that are down or cut off; `nodes`: lost nodes; `autoscalers`: loads

mod autoscalers;
mod nodes;
mod stores;

use super::stage::{Stage, nothing};
use crate::clients::SERVED;
use crate::experiments::calls::probes;
use futures::FutureExt;
use futures::future::try_join_all;
use gauntlet_checks::callers::LONGEST_OUTAGE;
use gauntlet_checks::experiment::recording::{Effect, InjectedFault};
use gauntlet_checks::experiment::{disks, pods};
use gauntlet_checks::full_volume::ENOUGH_FAILURES;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_faults::victims;
use gauntlet_findings::Error;
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::seconds;
use std::time::Duration;

/// The shortest outage of calls outlasts common timeouts, and is long enough for every pooled connection to be used.
const SHORTEST_OUTAGE: Duration = Duration::from_secs(10);

/// By how much a fault on calls outlasts the clients' timeout, so that a request that hangs times out.
const BEYOND_TIMEOUT: Duration = Duration::from_secs(2);

const PODS_START_WITHIN: Duration = Duration::from_secs(60);

/// How long to wait for writes to fail. A store first uses up the space that it has already reserved.
const WRITES_FAIL_WITHIN: Duration = Duration::from_secs(45);

/// Waits until the deployment has settled after all faults of the step that have begun and are not healed.
pub(super) async fn of_step(stage: Stage<'_>) -> Result<(), Error> {
    let faults: Vec<InjectedFault> =
        stage.read(|reader| reader.faults().filter(|fault| fault.healing_us.is_none()).cloned().collect());
    if faults.iter().any(|fault| fault.lasts) {
        try_join_all(faults.iter().map(|fault| of_fault(stage, fault).boxed())).await?;
    }
    Ok(())
}

/// Waits until the deployment has settled after one fault.
pub(super) async fn of_fault(stage: Stage<'_>, fault: &InjectedFault) -> Result<(), Error> {
    match fault.effect {
        Effect::Down | Effect::Silent | Effect::SentinelsDown | Effect::CutFromPeers | Effect::CutFromClients => {
            let has_hit_a_store = stores::settle(stage, fault).await?;
            if !has_hit_a_store && fault.is_node_outage() {
                nodes::settle(stage, fault).await?;
            }
        }
        Effect::Replaced => {
            let have_started = |reader: &gauntlet_checks::experiment::Reader<'_>| {
                nothing(&pods::unstarted(reader, fault, reader.recording.state_at(reader.now_us)))
            };
            stage.within("new pods to start", PODS_START_WITHIN, have_started).await;
        }
        Effect::CallsDisturbed => outlast_caller(stage, fault).await?,
        Effect::VolumesFull => await_failed_writes(stage, fault).await,
        // A bad release fails at once. Without more requests, a single failure would exceed an error rate of 1 %.
        Effect::BadRelease => stage.experiment.fleet.await_services(2 * SERVED).await?,
        Effect::HighLoad | Effect::ModerateLoad | Effect::LowLoad => autoscalers::settle(stage, fault).boxed().await?,
        _ => {}
    }
    Ok(())
}

fn workloads(stage: Stage<'_>, fault: &InjectedFault) -> Result<Vec<WorkloadRef>, Error> {
    fault.targets.iter().map(|name| victims::workload(stage.experiment.ctx, name)).collect()
}

/// Waits until the caller's probes have reached their thresholds, and a request has had the time to time out. Nothing
/// signals that a probe has gone on passing.
async fn outlast_caller(stage: Stage<'_>, fault: &InjectedFault) -> Result<(), Error> {
    let ctx = stage.experiment.ctx;
    let began_us = stage.read(|reader| reader.interval.began_us);
    let mut callers = workloads(stage, fault)?;
    callers.retain(|workload| fault.calls.iter().any(|call| call.caller == workload.name));
    let tolerated = callers.iter().map(|caller| probes::tolerated(caller, &ctx.view().snapshot(), began_us)).max();
    let beyond_timeout = stage.experiment.recorder.facts.timeout.map(|timeout| timeout + BEYOND_TIMEOUT);
    let length = tolerated.max(beyond_timeout).unwrap_or_default().clamp(SHORTEST_OUTAGE, LONGEST_OUTAGE);
    ctx.note(format!("the outage lasts {}", seconds(micros(length))));
    tokio::time::sleep(Duration::from_micros((fault.effective_us + micros(length)).saturating_sub(now_us()))).await;
    Ok(())
}

async fn await_failed_writes(stage: Stage<'_>, fault: &InjectedFault) {
    let look = async || {
        let Ok(histories) = stage.experiment.fleet.peek().await else { return Ok(()) };
        let has_few = stage.read(|reader| {
            let failures =
                |workload: &String| disks::failed_writes(reader, |client| histories.get(client), fault, workload);
            fault.workloads.iter().flat_map(failures).any(|client| client.errors + client.timeouts < ENOUGH_FAILURES)
        });
        if has_few { Err("a client has few failures") } else { Ok(()) }
    };
    stage.experiment.ctx.poll_until("writes to fail", WRITES_FAIL_WITHIN, look).await.ok();
}
