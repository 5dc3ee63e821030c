//! The checks of calls that are delayed.
//!
//! - `responses`: the latency and the errors of some requests

mod responses;

use crate::experiment::moments::{Moments, Stop};
use crate::experiment::stage::Stage;
use crate::experiment::turn::Turn;
use gauntlet_clients::client::SERVICES;
use gauntlet_clients::now_us;
use gauntlet_core::duration::micros;
use gauntlet_core::words::seconds;
use gauntlet_core::{Error, Finding, Subject, check_kinds, findings};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::OperationGroup;
use responses::{Sample, samples};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

check_kinds! {
    REQUESTS_END = "requests-end", "every request to {subject} ends{during}",
        "requests to {subject} do not end{during}: {finding}";
    SPEED_RETURNS = "speed-returns", "latency and errors are those of the control again{after}",
        "latency and errors did not return to those of the control{after}: {finding}";
}

findings! {
    Unanswered { unanswered: usize, of: usize, longest_us: u64, within_us: u64 } = "unanswered-requests"
        => match unanswered {
            0 => format!("the longest of {of} took {}", seconds(*longest_us)),
            _ => format!(
                "{unanswered} of {of} got no response within {}, so the call has no timeout or a longer one",
                seconds(*within_us)
            ),
        };
}

/// The length of a sample.
const SAMPLED: Duration = Duration::from_secs(4);

/// The time for queues to drain once the pods are ready.
const RETURNS_WITHIN: Duration = Duration::from_secs(60);

/// The samples of requests to Services and for records that began in the window.
async fn sampled(stage: &Stage<'_>, window: TimeWindow) -> Result<BTreeMap<OperationGroup, Sample>, Error> {
    let mut histories = stage.fleet.peek().await?;
    // The other clients wait for each response, and not for long.
    histories.retain(|name, _| {
        *name == SERVICES || stage.ctx.deployment().records().any(|records| records.name.value == *name)
    });
    Ok(samples(histories.values(), window, now_us()))
}

fn sample_until(to_us: u64) -> TimeWindow {
    TimeWindow { from_us: to_us - micros(SAMPLED), to_us }
}

pub async fn speed_returns(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let Stage { ctx, .. } = turn.stage;
    // The sample of the control has the same clients at the same time as those after a fault.
    if turn.number == 0 {
        tokio::time::sleep(SAMPLED).await;
    }
    let undisturbed_us = ctx.fault_intervals().first().map_or_else(now_us, |fault| fault.window.from_us);
    let control = sampled(turn.stage, sample_until(undisturbed_us)).await?;
    let healed_us = moments.healed().await?.healed_us;
    if !moments.recovered().await? {
        return Ok(());
    }
    let look = async || {
        let window = Some(sample_until(now_us())).filter(|window| window.from_us >= healed_us);
        let now = match sampled(turn.stage, window.ok_or("the sample is not complete")?).await {
            Ok(now) => now,
            Err(error) => return Ok(Err(error)),
        };
        let unlike = now.iter().find_map(|(group, now)| {
            let control = control.get(group).filter(|control| !now.is_like(control))?;
            Some(format!("{}: {now}; in the control {control}", group.title()))
        });
        unlike.map_or(Ok(Ok(())), Err)
    };
    let began = Instant::now();
    let check = turn.check(SPEED_RETURNS);
    let returned = ctx.poll_until("requests to be as in the control", RETURNS_WITHIN, look).await;
    moments.require(returned.is_ok());
    ctx.record(match returned {
        Ok(fetched) => fetched.map(|()| check.held(Finding::took(began.elapsed(), Some(RETURNS_WITHIN))))?,
        Err(late) => check.broken(late.finding(None)),
    });
    Ok(())
}

/// The fault lasts until the clients would have given up on a request that began under it.
pub async fn requests_end(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let timeout = turn.stage.load.timeout.unwrap_or_default();
    let within_us = micros(timeout);
    moments.injected().await?;
    tokio::time::sleep(timeout + Duration::from_secs(2)).await;
    let times = moments.healed().await?;
    moments.recovered().await?;
    let during = TimeWindow { from_us: times.injected_us, to_us: times.observed_us };
    let delayed = sampled(turn.stage, TimeWindow { from_us: times.effective_us, ..during }).await?;
    for (group, sample) in &sampled(turn.stage, during).await? {
        let Some(&longest_us) = sample.times.last() else { continue };
        let unanswered = sample.times.iter().filter(|us| **us >= within_us).count();
        // Reads follow writes, so there are none while all writes wait. Those from before the delay show nothing.
        if unanswered == 0 && delayed.get(group).is_none_or(|sample| sample.times.is_empty()) {
            continue;
        }
        let finding = Unanswered { unanswered, of: sample.times.len(), longest_us, within_us };
        let check = turn.check(REQUESTS_END).about(Subject::client(group.title()));
        turn.stage.ctx.record(if unanswered == 0 { check.held(finding) } else { check.broken(finding) });
    }
    Ok(())
}
