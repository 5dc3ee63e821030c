//! The check of a volume that is full.
//!
//! - `writes`: counts the writes that have failed

mod writes;

use serde::{Deserialize, Serialize};
use crate::experiment::moments::{Moments, Stop};
use crate::experiment::turn::Turn;
use crate::experiment::victims::store_of;
use gauntlet_clients::now_us;
use gauntlet_core::{Check, CheckResult, Error, Subject, check_kinds, findings};
use std::time::Duration;
use writes::Failures;

check_kinds! {
    WRITES_FAIL = "writes-fail-with-error", "writes fail with an error{during}", "writes hang{during}: {finding}";
}

findings! {
    NoWriteFailed = "no-write-failed" => "no write failed, so none may have needed more room";
    WritesFailed { errors: usize, timeouts: usize, example: Option<String> } = "writes-failed"
        => format!(
            "{errors} got an error, {timeouts} no answer in time{}",
            example.as_ref().map_or(String::new(), |it| format!(": {it}"))
        );
}

/// Stores write into room that they have reserved before they need more.
const FAIL_WITHIN: Duration = Duration::from_secs(45);

/// How many errors show that writes fail.
const ERRORS: usize = 10;

pub async fn writes_fail_with_error(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.stage.ctx;
    moments.injected().await?;
    let since_us = now_us();
    for workload in &turn.workloads()? {
        // The clients of other stores say nothing of this one.
        let is_other = |name: &str| ctx.deployment().store(name).is_some_and(|store| !store.runs_in(&workload.name));
        let failures = async || {
            let histories = turn.stage.fleet.peek().await?;
            let own = histories.iter().filter(|(name, _)| !is_other(name)).map(|(_, history)| history);
            Ok::<_, Error>(Failures::from_histories(own, since_us))
        };
        let look = async || match failures().await {
            Ok(failures) if failures.errors < ERRORS => Err(format!("{} errors", failures.errors)),
            _ => Ok(()),
        };
        // Whatever has failed by then is judged.
        let _ = ctx.poll_until("writes to fail", FAIL_WITHIN, look).await;
        ctx.check_input(FailedWrites {
            check: turn.check(WRITES_FAIL).about(Subject::workload(&workload.name)),
            failures: failures().await?,
            is_store: store_of(ctx, workload).is_some_and(|store| !store.is_cache()),
        });
    }
    Ok(())
}

#[derive(Serialize, Deserialize)]
pub struct FailedWrites {
    check: Check,
    failures: Failures,
    /// Records may be kept elsewhere than on the volume of another workload.
    is_store: bool,
}

impl FailedWrites {
    pub fn check(&self) -> CheckResult {
        let Failures { errors, timeouts, .. } = self.failures;
        let finding = WritesFailed { errors, timeouts, example: self.failures.example.clone() };
        match (errors, timeouts) {
            (0, 0) if self.is_store => self.check.unknown(NoWriteFailed),
            (0, 0) => self.check.not_judged(NoWriteFailed),
            _ if errors < ERRORS && timeouts > errors => self.check.broken(finding),
            _ => self.check.held(finding),
        }
    }
}
