//! Uses a client's counters of successes and failures to check that the client is served again after a fault. Ready
//! pods and intact data do not prove this: a database may have come back read-only, and an application may never
//! reconnect to it.
//!
//! - `sampler`: decides whether one group of operations is served again

mod sampler;

pub use sampler::{SAMPLE, Tally};

use gauntlet_findings::finding::{AsExpected, Finding, TimedOut};
use gauntlet_histories::history::{History, OperationGroup};
use gauntlet_recording::check::{Check, CheckResult};
use sampler::Sampler;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// The share of requests that may fail when there is no fault. A higher share is not noise: for example, half of the
/// requests fail if half of a Service's pods do not listen.
pub const FAILED_WITHOUT_FAULT_PERCENT: u64 = 15;

/// The record of one wait for a client to be served again, during which Gauntlet reads the client's counters
/// repeatedly.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    pub client: String,
    /// The checks, each with the group of operations that it covers (`None` for all operations).
    pub checks: Vec<(Check, Option<OperationGroup>)>,
    /// The share of operations that may still fail in a group that has recovered.
    pub may_fail_percent: u64,
    /// The groups that already had failures before the fault. They are allowed to have failures after it too.
    pub unreliable: Vec<OperationGroup>,
    pub readings: Vec<Reading>,
}

/// The counters of a client at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading {
    /// The time of the reading, in microseconds since the wait began.
    pub after_us: u64,
    /// The counters of each group. An error means that Gauntlet could not query its own client, which is no failure of
    /// the deployment.
    pub tallies: Result<Vec<(OperationGroup, Tally)>, String>,
}

impl Recovery {
    /// The groups of operations that have not recovered yet.
    ///
    /// # Errors
    /// The last reading failed, or the client has no operations.
    pub fn behind(&self) -> Result<Vec<OperationGroup>, String> {
        let mut samplers = BTreeMap::new();
        let mut behind = Err("the client was not asked".to_owned());
        for reading in &self.readings {
            behind = reading.tallies.clone().and_then(|tallies| {
                let mut is_behind = |(group, tally): &(OperationGroup, Tally)| {
                    let sampler = samplers.entry(group.clone()).or_insert(Sampler::new(*tally, self.may_fail(group)));
                    !sampler.has_recovered(*tally, Duration::from_micros(reading.after_us))
                };
                let groups = tallies.iter().filter(|entry| is_behind(entry)).map(|(group, _)| group.clone()).collect();
                if tallies.is_empty() { Err("the client reports no operations".to_owned()) } else { Ok(groups) }
            });
        }
        behind
    }

    fn may_fail(&self, group: &OperationGroup) -> u64 {
        let noise = if self.unreliable.contains(group) { FAILED_WITHOUT_FAULT_PERCENT } else { 0 };
        self.may_fail_percent.max(noise)
    }

    /// Checks that each group recovered. A failed result quotes the last error in `history`.
    pub(super) fn check(&self, history: Option<&History>) -> Vec<CheckResult> {
        let after_us = self.readings.last().map_or(0, |reading| reading.after_us);
        let finding = |last_seen| Finding::from(TimedOut { after_us, limit_us: None, last_seen });
        let behind = self.behind();
        let judge = |(check, covered): &(Check, Option<OperationGroup>)| {
            let groups = match &behind {
                Ok(groups) => groups,
                Err(error) => return check.inconclusive(finding(Some(error.clone()))),
            };
            let Some(group) =
                groups.iter().find(|group| covered.as_ref().is_none_or(|covered_group| covered_group == *group))
            else {
                return check.passed(AsExpected);
            };
            let attempts = history.into_iter().flat_map(|history| history.attempts.iter().rev());
            let mut group_attempts = attempts.filter(|attempt| attempt.group.as_ref() == Some(group));
            check.failed(finding(group_attempts.find_map(|attempt| attempt.error.clone())))
        };
        self.checks.iter().map(judge).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome::{Failed, Inconclusive, Passed};

    fn service(name: &str) -> OperationGroup {
        OperationGroup::Service(name.to_owned())
    }

    /// A reading in which `web` has `count` successes, and `api` has `count` failures.
    fn reading(count: u64) -> Reading {
        let tallies = [("web", Tally { ok: count, failed: 0 }), ("api", Tally { ok: 0, failed: count })];
        Reading { after_us: count, tallies: Ok(tallies.map(|(name, tally)| (service(name), tally)).into()) }
    }

    #[test]
    fn only_operations_that_are_known_to_be_behind_break_their_check() {
        let without = |tallies| Reading { after_us: 60, tallies };
        for (covered, last, expected) in [
            (Some("web"), reading(50), Passed),
            (Some("web"), reading(5), Failed),
            (Some("api"), reading(50), Failed),
            (None, reading(50), Failed),
            (Some("web"), without(Err("exec failed".to_owned())), Inconclusive),
            (Some("web"), without(Ok(vec![])), Inconclusive),
        ] {
            let recovery = Recovery {
                client: "services".to_owned(),
                checks: vec![(Check::new("pod.kill", "service-recovers", "p"), covered.map(service))],
                may_fail_percent: 0,
                unreliable: vec![],
                readings: vec![reading(0), last],
            };
            assert_eq!(recovery.check(None)[0].outcome, expected, "{recovery:?}");
        }
    }
}
