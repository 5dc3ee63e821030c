//! The check of a volume that is full.
//!
//! - `writes`: counts the writes that have failed

mod writes;

use crate::clients::environment::RECORDS_WAIT;
use crate::clients::now_us;
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use crate::experiments::fault::victims::store_of;
use gauntlet_findings::duration::micros;
use gauntlet_findings::{Error, findings};
use gauntlet_recording::{Check, CheckResult, Subject, check_kinds};
use serde::{Deserialize, Serialize};
use std::time::Duration;
use writes::Failures;

check_kinds! {
    WRITES_FAIL = "writes-fail-with-error", "writes fail with an error{during}", "writes hang{during}: {finding}";
}

findings! {
    NoWriteFailed = "no-write-failed" => "no write failed: perhaps no write needed more disk space";
    WritesFailed { errors: usize, timeouts: usize, example: Option<String> } = "writes-failed"
        => format!(
            "{errors} got an error, {timeouts} no answer in time{}",
            example.as_ref().map_or(String::new(), |example| format!(": {example}"))
        );
}

/// How long to wait for writes to fail. A store first uses up the space that it has already reserved.
const FAIL_WITHIN: Duration = Duration::from_secs(45);

/// How many failed writes of a client are enough to show how its writes fail.
const ENOUGH_FAILURES: usize = 10;

/// How many writes of a client may time out for reasons other than the full volume.
const STRAY_TIMEOUTS: usize = 2;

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

#[derive(Serialize, Deserialize)]
pub struct FailedWrites {
    check: Check,
    /// The failures of each client. Clients are judged separately, so that a store that fails promptly does not hide an
    /// application that hangs.
    clients: Vec<Failures>,
    /// Whether the workload is a store. Any other workload may keep its records somewhere other than its volume.
    is_store: bool,
}

impl FailedWrites {
    pub fn check(&self) -> CheckResult {
        let finding = |client_failures: &Failures| WritesFailed {
            errors: client_failures.errors,
            timeouts: client_failures.timeouts,
            example: client_failures.example.clone(),
        };
        if let Some(hanging) = self.clients.iter().find(|client_failures| {
            client_failures.errors < ENOUGH_FAILURES
                && client_failures.timeouts > client_failures.errors.max(STRAY_TIMEOUTS)
        }) {
            return self.check.failed(finding(hanging));
        }
        match self
            .clients
            .iter()
            .filter(|client_failures| client_failures.errors > 0)
            .max_by_key(|client_failures| client_failures.errors)
        {
            Some(failing) => self.check.passed(finding(failing)),
            None if self.is_store => self.check.inconclusive(NoWriteFailed),
            None => self.check.skipped(NoWriteFailed),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome;

    #[test]
    fn writes_hang_if_any_client_gets_no_answers() {
        for (clients, expected) in [
            ([(54, 0), (12, 1)], Outcome::Passed),
            ([(54, 0), (0, 1)], Outcome::Passed),
            ([(54, 0), (1, 4)], Outcome::Failed),
            ([(0, 0), (0, 0)], Outcome::Inconclusive),
        ] {
            let clients = clients.map(|(errors, timeouts)| Failures { errors, timeouts, example: None }).into();
            let input = FailedWrites { check: Check::new("disk.full", WRITES_FAIL, "p"), clients, is_store: true };
            assert_eq!(input.check().outcome, expected);
        }
    }
}
