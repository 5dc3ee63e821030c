//! Checks that requests met their limits on unavailability, errors and latency, except during tolerated outages.

use super::Judgement;
use super::outages::{PAUSE_US, StoreOutages, Tolerable, ToleratedOutage, is_lost_together};
use crate::answers::why_late;
use crate::input::{Failures, Latency, Unavailability};
use gauntlet_findings::words::seconds;
use gauntlet_findings::{Finding, Outcome, findings};
use gauntlet_histories::checkers::dns::PodAddress;
use gauntlet_histories::checkers::{TimeWindow, availability};
use gauntlet_histories::history::{Attempt, History, OperationGroup};
use gauntlet_recording::{Check, CheckResult, Metric, check_kinds, names};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

check_kinds! {
    pub ANSWERS_IN_TIME = "answers-in-time", "{subject} answers in time{during}";
    pub FEW_REQUESTS_FAIL = "few-requests-fail", "no more requests to {subject} fail than allowed{during}";
    pub UNAVAILABILITY = "unavailability", "{subject} is unavailable for no longer than allowed{during}";
}

findings! {
    AllTolerated = "all-tolerated"
        => "nearly all requests fell into a tolerated outage, so error rate and latency are not checked";
    OutageTolerated { us: u64, reason: String, otherwise: Finding } = "tolerated-outage"
        => format!("an outage of {} is tolerated, since {reason}; otherwise {otherwise}", seconds(*us));
}

/// The share of requests that may fail once an application has had time to adapt to a change in its store, such as a
/// failover. For comparison, an application that keeps using one lost member out of three fails a third of its
/// requests.
const FAILED_AFTER_STORE_CHANGE_PERCENT: f64 = 15.0;

/// The availability limits that a client's requests must meet in a time window.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Demand {
    /// The check from which the results take their promise, subject and situation.
    pub check: Check,
    pub client: String,
    /// As in [`Unavailability`].
    #[serde(default)]
    pub proxy: Option<String>,
    /// The group of operations to check; `None` for all operations of the client.
    pub group: Option<OperationGroup>,
    pub window: TimeWindow,
    /// The workloads that serve the requests, each as `NAMESPACE/NAME`.
    pub servers: BTreeSet<String>,
    /// Whether the serving replicas must be spread out, so that no single fault takes them all down. If so, a fault
    /// that does take them all down never makes an outage tolerable, even if it also hits a workload that they call.
    pub needs_spread: bool,
    /// The longest time without a success, in microseconds.
    pub unavailable_us: Limit<u64>,
    pub failed_percent: Option<Limit<f64>>,
    /// Whether the faults hit only stores, and none of the serving workloads. If so, and `failed_percent` is `None`,
    /// the limit `FAILED_AFTER_STORE_CHANGE_PERCENT` applies.
    #[serde(default)]
    pub follows_stores: bool,
    /// The 99th percentile of the latency, in microseconds.
    pub p99_us: Option<Limit<u64>>,
    /// As in [`Unavailability`].
    pub pods: Vec<PodAddress>,
    pub depends_on: Vec<String>,
    /// The client's intended rate of requests, if falling behind it shows that the machine is too busy.
    #[serde(default)]
    pub requests_per_second: Option<u32>,
}

/// A limit, with the kinds of outage during which it does not apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limit<T> {
    pub at_most: T,
    pub tolerable: Tolerable,
}

impl Demand {
    pub(super) fn check<'h>(
        &self,
        judgement: &Judgement,
        outages: &StoreOutages,
        histories: impl Fn(&str) -> Option<&'h History>,
    ) -> Vec<CheckResult> {
        let history = histories(&self.client);
        let tolerated = |tolerable| windows(&self.tolerated_outages(judgement, outages, tolerable));
        let mut results = vec![self.unavailability(judgement, outages, histories)];
        let failures = |limit: Limit<f64>| Failures {
            check: self.check.named(FEW_REQUESTS_FAIL),
            client: self.client.clone(),
            group: self.group.clone(),
            window: self.window,
            tolerated: tolerated(limit.tolerable),
            limit_percent: limit.at_most,
        };
        if let Some(failures) = self.failed_percent.map(failures) {
            results.push(unless_tolerated(failures.check(history), &failures.tolerated));
        } else if self.follows_stores && !results[0].is_failed() {
            // Gauntlet heals a fault as soon as the application serves again. Too few requests are sent by then to
            // justify a pass, so this check is reported only if it fails.
            let limit = Limit { at_most: FAILED_AFTER_STORE_CHANGE_PERCENT, tolerable: Tolerable::Downtime };
            results.extend(Some(failures(limit).check(history)).filter(CheckResult::is_failed));
        }
        if let Some(limit) = self.p99_us {
            let latency = Latency {
                check: self.check.named(ANSWERS_IN_TIME),
                client: self.client.clone(),
                group: self.group.clone(),
                window: self.window,
                tolerated: tolerated(limit.tolerable),
                limit_us: limit.at_most,
            };
            results.push(unless_tolerated(latency.check(history), &latency.tolerated));
        }
        // A limit that holds on a busy machine holds on an idle one too.
        let Some(slowness) = history.and_then(|history| self.why_late(history)) else { return results };
        for result in results.iter_mut().filter(|result| result.is_failed()) {
            *result = result.check.inconclusive(slowness.clone());
        }
        results
    }

    fn why_late(&self, history: &History) -> Option<Finding> {
        let rate = self.requests_per_second?;
        let in_window = history.attempts.iter().filter(|attempt| self.window.contains(attempt.invoked.wall_us));
        why_late(in_window.filter(|attempt| attempt.group == self.group).collect(), Some(rate))
    }

    fn tolerated_outages<'j>(
        &self,
        judgement: &'j Judgement,
        outages: &StoreOutages,
        tolerable: Tolerable,
    ) -> Vec<ToleratedOutage<'j>> {
        let is_due_to_missing_spread = |tolerated_outage: &ToleratedOutage<'_>| {
            let mut hit_servers =
                tolerated_outage.fault.targets.iter().filter(|target| self.servers.contains(&target.key()));
            self.needs_spread && hit_servers.any(is_lost_together)
        };
        let mut tolerated_outages = judgement.tolerated_outages(&self.servers, tolerable, outages);
        tolerated_outages.retain(|tolerated_outage| {
            tolerated_outage.window.overlaps(self.window) && !is_due_to_missing_spread(tolerated_outage)
        });
        tolerated_outages
    }

    fn unavailability<'h>(
        &self,
        judgement: &Judgement,
        outages: &StoreOutages,
        histories: impl Fn(&str) -> Option<&'h History>,
    ) -> CheckResult {
        let tolerated_outages = self.tolerated_outages(judgement, outages, self.unavailable_us.tolerable);
        let outage = histories(&self.client).and_then(|history| self.longest_tolerated(history, &tolerated_outages));
        let input = Unavailability {
            check: self.check.named(UNAVAILABILITY),
            client: self.client.clone(),
            proxy: self.proxy.clone(),
            groups: self.group.clone().map(|group| vec![group]),
            window: self.window,
            tolerated: windows(&tolerated_outages),
            limit_us: self.unavailable_us.at_most,
            metric: Some(names::LONGEST_UNAVAILABILITY.to_owned()),
            pods: self.pods.clone(),
            depends_on: self.depends_on.clone(),
        };
        let mut result = input.check(histories);
        // The metric is zero if the whole window was tolerated. Drop it, since nothing was measured.
        result.metrics.retain(|metric| metric.value > 0.0);
        let Some((us, reason)) = outage else { return result };
        if result.outcome == Outcome::Passed {
            result.finding = OutageTolerated { us, reason, otherwise: result.finding }.into();
        }
        result.with(Metric::seconds(names::TOLERATED_OUTAGE, us as f64 / 1e6))
    }

    /// Finds the client's outage that overlaps the tolerated windows for the longest time. Returns the length of that
    /// overlap, and the reason why it is tolerated, such as `db-0 was killed`.
    ///
    /// If several faults could be the reason, faults on the servers and on the workloads that they call are preferred
    /// to faults on other members of the same store. Among those, the fault whose window began closest to the outage is
    /// chosen.
    fn longest_tolerated(&self, history: &History, tolerated_outages: &[ToleratedOutage<'_>]) -> Option<(u64, String)> {
        let is_selected = |attempt: &Attempt| self.group.is_none() || attempt.group == self.group;
        let tolerated = windows(tolerated_outages);
        let tolerated_us = |outage: &TimeWindow| {
            outage.length_us() - outage.without(&tolerated).into_iter().map(TimeWindow::length_us).sum::<u64>()
        };
        let failures = history.attempts.iter().filter(|attempt| is_selected(attempt) && !attempt.is_ok());
        let failures_us: BTreeSet<u64> = failures.map(|attempt| attempt.invoked.wall_us).collect();
        let has_failure =
            |gap: &TimeWindow| failures_us.range(gap.from_us..).next().is_some_and(|at| gap.contains(*at));
        let gaps = availability::outages(history, self.window, self.group.is_some(), is_selected).into_iter();
        let gaps = gaps.map(|(_, gap)| TimeWindow { from_us: gap.from_us, to_us: gap.to_us });
        let outage = gaps.filter(|gap| gap.length_us() > PAUSE_US || has_failure(gap)).max_by_key(tolerated_us)?;
        let reasons = tolerated_outages.iter().filter(|tolerated_outage| tolerated_outage.window.overlaps(outage));
        let closest =
            reasons.min_by_key(|reason| (reason.is_of_other_member, reason.window.from_us.abs_diff(outage.from_us)))?;
        Some((tolerated_us(&outage), closest.reason()))
    }
}

fn windows(tolerated_outages: &[ToleratedOutage<'_>]) -> Vec<TimeWindow> {
    tolerated_outages.iter().map(|tolerated_outage| tolerated_outage.window).collect()
}

/// Skips an inconclusive check if there were tolerated outages, which may have left too few requests for a result.
fn unless_tolerated(result: CheckResult, tolerated: &[TimeWindow]) -> CheckResult {
    if result.outcome == Outcome::Inconclusive && !tolerated.is_empty() {
        result.check.skipped(AllTolerated)
    } else {
        result
    }
}
