//! The checks of calls that are delayed.

use crate::clients::client::SERVICES;
use crate::clients::now_us;
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::experiment::turn::Turn;
use gauntlet_checks::delays::{DelayedRequests, REQUESTS_END, RETURNS_WITHIN, SPEED_RETURNS, Speeds};
use gauntlet_checks::samples::{Sample, samples};
use gauntlet_findings::Error;
use gauntlet_findings::duration::micros;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::OperationGroup;
use gauntlet_recording::Subject;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The length of a sample.
const SAMPLE_LENGTH: Duration = Duration::from_secs(4);

/// Samples the requests that began in the window. Only the client of the Services and the clients of the contract's
/// `records` are sampled.
async fn sampled(
    experiment: &RunningExperiment<'_>,
    window: TimeWindow,
) -> Result<BTreeMap<OperationGroup, Sample>, Error> {
    let mut histories = experiment.fleet.peek().await?;
    // Ignore the other clients, which wait for each response and have short timeouts.
    histories.retain(|name, _| {
        *name == SERVICES || experiment.ctx.overlay_contract().records().any(|records| records.name.value == *name)
    });
    Ok(samples(histories.values(), window, now_us()))
}

fn sample_until(to_us: u64) -> TimeWindow {
    TimeWindow { from_us: to_us - micros(SAMPLE_LENGTH), to_us }
}

pub async fn speed_returns(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let RunningExperiment { ctx, .. } = turn.experiment;
    // Before the first fault, let the clients run for the length of one sample. The baseline (`control`) is then
    // measured under the same load as the later samples.
    if turn.number == 0 {
        tokio::time::sleep(SAMPLE_LENGTH).await;
    }
    let undisturbed_us = turn.experiment.faults().first().map_or_else(now_us, |fault| fault.from_us);
    let control = sampled(turn.experiment, sample_until(undisturbed_us)).await?;
    let healed_us = moments.healed().await?.healed_us;
    if !moments.recovered().await? {
        return Ok(());
    }
    let began = Instant::now();
    let speeds = Mutex::new(Speeds {
        check: turn.check(SPEED_RETURNS),
        control: control.into_iter().collect(),
        last: None,
        after: Duration::ZERO,
    });
    let look = async || {
        let window = Some(sample_until(now_us())).filter(|window| window.from_us >= healed_us);
        let last = match sampled(turn.experiment, window.ok_or("the sample is not complete")?).await {
            Ok(last) => last,
            Err(error) => return Ok(Err(error)),
        };
        let mut speeds = speeds.lock().unwrap_or_else(PoisonError::into_inner);
        speeds.last = Some(last.into_iter().collect());
        speeds.difference_from_control().map_or(Ok(Ok(())), Err)
    };
    // If the wait times out, the last sample shows which requests had not returned to normal.
    let returned = ctx.poll_until("requests to be as in the baseline", RETURNS_WITHIN, look).await;
    moments.require(returned.ok().transpose()?.is_some());
    ctx.check_input(Speeds { after: began.elapsed(), ..speeds.into_inner().unwrap_or_else(PoisonError::into_inner) });
    Ok(())
}

/// Checks that every request ends. The fault is kept in place for longer than the clients' timeout, so that a request
/// that hangs during the fault times out.
pub async fn requests_end(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let timeout = turn.experiment.load.timeout.unwrap_or_default();
    moments.injected().await?;
    tokio::time::sleep(timeout + Duration::from_secs(2)).await;
    let times = moments.healed().await?;
    moments.recovered().await?;
    let during = TimeWindow { from_us: times.injected_us, to_us: times.observed_us };
    let delayed = sampled(turn.experiment, TimeWindow { from_us: times.effective_us, ..during }).await?;
    for (group, sample) in sampled(turn.experiment, during).await? {
        let has_met_delay = delayed.get(&group).is_some_and(|sample| !sample.times.is_empty());
        let check = turn.check(REQUESTS_END).about(Subject::client(group.title()));
        turn.experiment.ctx.check_input(DelayedRequests { check, sample, has_met_delay, within_us: micros(timeout) });
    }
    Ok(())
}
