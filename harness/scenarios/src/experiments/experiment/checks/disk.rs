//! The check of a volume that is full.

use crate::clients::environment::RECORDS_WAIT;
use crate::clients::now_us;
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use crate::experiments::fault::victims::store_of;
use gauntlet_checks::full_volume::{ENOUGH_FAILURES, FailedWrites, Failures, WRITES_FAIL};
use gauntlet_findings::Error;
use gauntlet_findings::duration::micros;
use gauntlet_recording::Subject;
use std::time::Duration;

/// How long to wait for writes to fail. A store first uses up the space that it has already reserved.
const FAIL_WITHIN: Duration = Duration::from_secs(45);

/// A write to a store that takes longer than this to fail counts as timed out. The clients' own timeouts are longer.
const ERROR_WITHIN: Duration = Duration::from_millis(1400);

pub async fn writes_fail_with_error(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    moments.injected().await?;
    let since_us = now_us();
    for workload in &turn.workloads()? {
        // Only the clients of the stores in this workload are relevant.
        let of_stores = ctx.overlay_contract().stores().filter(|store| store.runs_in(&workload.name));
        let of_stores = of_stores.map(|store| (store.name.as_str(), ERROR_WITHIN));
        let answered_within = turn.experiment.load.timeout.unwrap_or(RECORDS_WAIT).mul_f32(0.9);
        let of_records = ctx.overlay_contract().records().map(|records| (records.name.as_str(), answered_within));
        let clients: Vec<(&str, Duration)> = of_stores.chain(of_records).collect();
        let failures = async || {
            let histories = turn.experiment.fleet.peek().await?;
            let of_client = |(name, within): &(&str, Duration)| {
                Some(Failures::from_history(histories.get(name)?, since_us, micros(*within)))
            };
            Ok::<Vec<Failures>, Error>(clients.iter().filter_map(of_client).collect())
        };
        let look = async || match failures().await {
            Ok(all)
                if all
                    .iter()
                    .any(|client_failures| client_failures.errors + client_failures.timeouts < ENOUGH_FAILURES) =>
            {
                Err("a client has few failures")
            }
            _ => Ok(()),
        };
        // A timeout is not an error: the check uses whatever writes have failed by then.
        let _ = ctx.poll_until("writes to fail", FAIL_WITHIN, look).await;
        ctx.check_input(FailedWrites {
            check: turn.check(WRITES_FAIL).about(Subject::workload(&workload.name)),
            clients: failures().await?,
            is_store: store_of(ctx, workload).is_some_and(|store| !store.is_cache()),
        });
    }
    Ok(())
}
