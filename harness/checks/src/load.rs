//! Checks stores and pipelines by the histories of their clients. Also checks the control, in which the same clients
//! run without a fault.

use super::findings::{
    Allowed, CleanControl, FailedRequests, HistoryChecked, InterruptedRequests, Losses, MustFail, PublishOutcomes,
    RequestLatency, StaleAddress, Unavailable,
};
use super::input::{
    Consumer, Failures, Interruptions, Jobs, Latency, LoadClient, LoadControl, Messages, Model, NeedsQuorum, Records,
    Refusals, Revisions, Transactions, Unavailability, Writes,
};
use super::slowness::{longest_wrong_answers_us, ruled_out_if};
use gauntlet_findings::Outcome;
use gauntlet_findings::finding::Finding;
use gauntlet_findings::words::{plural, seconds};
use gauntlet_histories::checkers::availability::Gap;
use gauntlet_histories::checkers::sentences::Insufficient;
use gauntlet_histories::checkers::shared::{self, Consistency};
use gauntlet_histories::checkers::{
    Anomalies, Anomaly, AnomalyKind, Conclusion, Counted, Shortfall, TimeWindow, availability, dns, earlier_records,
    job_runs, jobs, latency, nats, nats_consumer, records, registers, revisions, sentences, transfers, writes,
};
use gauntlet_histories::history::{
    Attempt, History, Observation, Operation, OperationGroup, Outcome as OperationOutcome, Reply,
};
use gauntlet_recording::check::{Check, CheckResult, Metric, Moment, Unit};
use gauntlet_recording::quantile::quantile;
use gauntlet_recording::timeline::{Loss, around, typical_failure};
use gauntlet_recording::verdict::Control;
use gauntlet_recording::{check_kinds, names};
use std::ops::RangeInclusive;

check_kinds! {
    pub ACKNOWLEDGED_WRITES = "acknowledged-writes", "acknowledged writes to {subject} are not lost";
    pub NOTHING_ACKNOWLEDGED = "nothing-acknowledged", "nothing is acknowledged{during}";
    NO_JOB_DUPLICATED = "no-job-duplicated", "no job finishes twice or is rerun needlessly";
    NO_JOB_LOST = "no-job-lost", "every accepted job finishes";
    pub NO_UNKNOWN_VALUES = "no-unknown-values", "{subject} holds no value that no client wrote";
    pub READS_CURRENT = "reads-current", "reads of {subject} see all previously acknowledged writes";
    pub READS_NEED_QUORUM = "reads-need-quorum", "{subject} answers no linearizable read{during}";
    RECORDS_CURRENT = "records-current", "no read of {subject} is stale";
    RECORDS_INTACT = "records-intact", "no record of {subject} has a wrong value";
    RECORDS_KEPT = "records-kept", "no acknowledged record of {subject} is lost";
    RECORDS_LINEARIZABLE = "records-linearizable", "the operations on each record of {subject} are linearizable";
    RECORDS_ONCE = "records-once", "no record of {subject} is stored twice";
    RECORDS_STAY_DELETED = "records-stay-deleted", "no deleted record of {subject} returns";
    REPLICATED_WRITES = "replicated-writes", "writes to {subject} that a replica acknowledged are not lost";
    TRANSACTIONS_WHOLE = "transactions-whole", "transactions of {subject} are atomic";
    UPDATES_KEPT = "updates-kept", "no acknowledged update of {subject} is lost";
    pub WRITES_NEED_QUORUM = "writes-need-quorum", "{subject} acknowledges no write{during}";
}

/// The minimum number of operations for a conclusive result.
const MIN_OPERATIONS: u64 = 20;

/// The minimum number of unacknowledged publishes for a conclusive result.
pub const REFUSALS_NEEDED: u64 = 5;

/// The number of operations that a report shows before, and also after, the moment at which a check failed.
const OPERATIONS_EACH_SIDE: usize = 8;

pub(super) fn no_history(client: &str) -> Finding {
    Finding::from(Shortfall::NoHistory { client: client.to_owned() })
}

fn too_few_attempts(seen: u64, needed: u64) -> Shortfall {
    Shortfall::TooFew { operations: Counted::Attempts, seen, needed }
}

/// Builds the `Moment` for a failure at `at_us`, with the client's operations around that time. If `group` is given,
/// only its operations are included.
fn moment(history: &History, client: &str, at_us: u64, group: Option<&OperationGroup>) -> Moment {
    let is_selected = |attempt: &Attempt| group.is_none() || attempt.group.as_ref() == group;
    let operations = around(history, (at_us, &[]), OPERATIONS_EACH_SIDE, is_selected);
    Moment {
        at_ms: at_us / 1000,
        client: Some(client.to_owned()),
        group: group.cloned(),
        operations,
        ..Moment::default()
    }
}

/// Describes a typical failed request among those that began in `time_us`. If `group` is given, only its requests are
/// considered.
fn failure_in(history: &History, group: Option<&OperationGroup>, time_us: RangeInclusive<u64>) -> Option<String> {
    let begun = history.attempts.iter().filter(|attempt| time_us.contains(&attempt.invoked.wall_us));
    typical_failure(begun.filter(|attempt| group.is_none() || attempt.group.as_ref() == group))
}

/// The moment of the last lost write, with the writes around it. `None` if no write was lost.
fn moment_of_loss(history: &History, client: &str, anomalies: &[Anomaly]) -> Option<Moment> {
    let lost = anomalies.iter().filter(|anomaly| anomaly.kind() == AnomalyKind::Lost);
    let lost_us: Vec<u64> = lost.filter_map(Anomaly::at_us).collect();
    let last_us = *lost_us.iter().max()?;
    Some(Moment {
        at_ms: last_us / 1000,
        label: Some("the last write that was acknowledged and lost".to_owned()),
        client: Some(client.to_owned()),
        group: None,
        operations: around(history, (last_us, &lost_us), OPERATIONS_EACH_SIDE, |_| true),
        loss: Loss::from_history(history, &lost_us),
    })
}

/// Adds to a failed result the time of its lost writes, or else the time of its earliest anomaly.
fn with_anomaly_moment(result: CheckResult, history: &History, client: &str, anomalies: &[Anomaly]) -> CheckResult {
    if let Some(moment) = result.is_failed().then(|| moment_of_loss(history, client, anomalies)).flatten() {
        return result.at_moment(moment);
    }
    let first = anomalies.iter().filter_map(Anomaly::at_us).min().filter(|_| result.is_failed());
    let label = sentences::moment(anomalies).unwrap_or("failed");
    match first {
        Some(at_us) => result.at_moment(moment(history, client, at_us, None)).labelled(label),
        None => result,
    }
}

impl Writes {
    /// Checks the history. The result for writes that a replica confirmed is included only if the store has replicas.
    pub(super) fn check(&self, history: Option<&History>) -> Vec<CheckResult> {
        let [replicated, acknowledged, unknown] = self.results(history);
        self.has_replicas.then_some(replicated).into_iter().chain([acknowledged, unknown]).collect()
    }

    fn results(&self, history: Option<&History>) -> [CheckResult; 3] {
        let client = self.client.as_str();
        let Some(history) = history else {
            let kinds = [REPLICATED_WRITES, ACKNOWLEDGED_WRITES, NO_UNKNOWN_VALUES];
            return kinds.map(|kind| self.check.named(kind).inconclusive(no_history(client)));
        };
        let waited = if self.has_replicas { MIN_OPERATIONS } else { 0 };
        let mut report = writes::check(history, writes::Needs { plain: MIN_OPERATIONS, waited });
        if !self.has_replicas {
            report.ignore_confirmations();
        }
        let lost_before = report.lost_waited.len() + report.lost_plain.len();
        report.tolerate(&self.tolerated);
        let all_lost = [report.lost_waited.as_slice(), &report.lost_plain].concat();
        let [replicated, mut acknowledged] = [self.replicated(&report), self.plain(&report)].map(|result| {
            if result.is_failed() || report.insufficient.is_empty() {
                return with_anomaly_moment(result, history, client, &all_lost);
            }
            let finding = Insufficient { reasons: report.insufficient.clone() }.into();
            CheckResult { outcome: Outcome::Inconclusive, finding, ..result }
        });
        if !self.tolerated.is_empty() {
            let unsynced = lost_before - all_lost.len();
            acknowledged.metrics.push(Metric::new(names::UNSYNCED_WRITES_LOST, unsynced as f64, Unit::Writes));
        }
        [replicated, acknowledged, self.phantoms(&report)]
    }

    /// Whether the allowance applies to these lost writes. It does if all of them were acknowledged in
    /// `allowance_windows`.
    fn is_tolerated(&self, lost: &[Anomaly]) -> bool {
        !self.allowance_windows.is_empty() && lost.iter().all(|anomaly| anomaly.is_loss_of(&self.allowance_windows))
    }

    fn replicated(&self, report: &writes::Report) -> CheckResult {
        let lost = report.lost_waited.len() as u64;
        let limit = if self.is_tolerated(&report.lost_waited) { self.allowance.replicated } else { 0 };
        let examples = Anomalies::new(&report.lost_waited);
        let acknowledged = report.waited.acked;
        let losses = Losses { lost, acknowledged, allowed: Allowed::Count(limit), examples, by_replica: true };
        let outcome = if lost > limit { Outcome::Failed } else { Outcome::Passed };
        let metric = Metric::new(names::REPLICATED_WRITES_LOST, lost as f64, Unit::Writes).limit(limit as f64);
        self.check.named(REPLICATED_WRITES).with_outcome(outcome, losses).with(metric)
    }

    /// Checks the writes that no replica was asked to confirm.
    fn plain(&self, report: &writes::Report) -> CheckResult {
        let percent = report.plain.share_lost().unwrap_or(0.0) * 100.0;
        let is_tolerated = self.is_tolerated(&report.lost_plain);
        let limit = if is_tolerated { self.allowance.plain_percent } else { 0.0 };
        let is_percentage_limit = self.allowance_windows.is_empty() || (is_tolerated && limit < 100.0);
        let allowed = if is_percentage_limit { Allowed::Percent(limit) } else { Allowed::AroundFault };
        let shown =
            report.lost_plain.iter().filter(|anomaly| is_tolerated || !anomaly.is_loss_of(&self.allowance_windows));
        let examples = Anomalies::new(&shown.cloned().collect::<Vec<_>>());
        let acknowledged = report.plain.acked;
        let losses = Losses { lost: report.plain.lost, acknowledged, allowed, examples, by_replica: false };
        let outcome = if percent > limit { Outcome::Failed } else { Outcome::Passed };
        let metric = Metric::new(names::ACKNOWLEDGED_WRITES_LOST, percent, Unit::Percent);
        let metric = if limit < 100.0 { metric.limit(limit) } else { metric };
        self.check.named(ACKNOWLEDGED_WRITES).with_outcome(outcome, losses).with(metric)
    }

    fn phantoms(&self, report: &writes::Report) -> CheckResult {
        let anomalies = Anomalies::new(&report.phantoms);
        let acknowledged = report.plain.acked + report.waited.acked;
        let outcome = if anomalies.total() > 0 { Outcome::Failed } else { Outcome::Passed };
        let summary = format!("{{subject}} holds {} that no client wrote", plural(anomalies.total() as usize, "value"));
        let finding = Finding::from(HistoryChecked { acknowledged, anomalies }).summarized(summary);
        self.check.named(NO_UNKNOWN_VALUES).with_outcome(outcome, finding)
    }
}

/// Converts the conclusion of a history checker to a check result. `acknowledged` is the number of operations that were
/// checked, and `operations` describes them, as in `accepted jobs`.
fn concluded(
    check: &Check,
    (history, client): (&History, &str),
    conclusion: Conclusion,
    (acknowledged, operations): (u64, &str),
) -> CheckResult {
    match conclusion {
        Conclusion::Clean => check.passed(HistoryChecked { acknowledged, anomalies: Anomalies::default() }),
        Conclusion::Found(found) => {
            let anomalies = Anomalies::new(&found);
            let summary = sentences::anomalies_among(acknowledged, operations, &anomalies);
            let result = check.failed(Finding::from(HistoryChecked { acknowledged, anomalies }).summarized(summary));
            with_anomaly_moment(result, history, client, &found)
        }
        Conclusion::Insufficient(reasons) => check.inconclusive(Insufficient { reasons }),
    }
}

impl Messages {
    pub(super) fn check(&self, history: Option<&History>) -> CheckResult {
        let Some(history) = history else { return self.check.inconclusive(no_history(&self.client)) };
        let mut report = nats::check(history, &self.stream, MIN_OPERATIONS);
        report.tolerate(&self.tolerated);
        concluded(
            &self.check,
            (history, &self.client),
            report.conclude(),
            (report.published.acked, "messages that {subject} had acknowledged"),
        )
    }
}

impl Consumer {
    pub(super) fn check(&self, history: Option<&History>) -> CheckResult {
        let Some(history) = history else { return self.check.inconclusive(no_history(&self.client)) };
        let report = nats_consumer::check(history, &self.stream, &self.consumer, MIN_OPERATIONS, &self.tolerated);
        let forgotten = Metric::new(names::ACKNOWLEDGEMENTS_FORGOTTEN, report.forgotten as f64, Unit::Messages);
        let confirmed = (report.confirmed, "messages that a consumer of {subject} had acknowledged");
        concluded(&self.check, (history, &self.client), report.conclude(), confirmed).with(forgotten)
    }
}

impl Jobs {
    pub(super) fn check(&self, history: Option<&History>) -> Vec<CheckResult> {
        let client = self.client.as_str();
        let [lost, duplicated] = [NO_JOB_LOST, NO_JOB_DUPLICATED].map(|name| self.check.named(name));
        let Some(history) = history else {
            return vec![lost.inconclusive(no_history(client)), duplicated.inconclusive(no_history(client))];
        };
        let mut report = jobs::check(history, MIN_OPERATIONS);
        report.findings.extend(job_runs::check(history, self.faults.as_deref()));
        let accepted = report.accepted.acked;
        let left = accepted - report.accepted.lost;
        vec![
            concluded(&lost, (history, client), report.conclude_losses(), (accepted, "accepted jobs")),
            concluded(&duplicated, (history, client), report.conclude_duplicates(), (left, "accepted jobs")),
        ]
    }
}

/// The error that kept a client from reading its data back.
fn failed_dump(history: &History) -> Option<String> {
    history.observations.iter().find_map(|seen| match seen {
        Observation::DumpFailed { error, .. } => Some(error.clone()),
        _ => None,
    })
}

/// Checks the reads of the keys that a store's client overwrote and deleted. Returns `None` if there are no such keys.
/// `tolerated` holds the windows in which writes may be lost. If there are any, reads are allowed to be stale, so a
/// pass would prove little and only a failure is returned.
pub(super) fn changed_keys(
    check: &Check,
    client: &str,
    history: &History,
    consistency: Consistency,
    tolerated: &[TimeWindow],
) -> Option<CheckResult> {
    let report = shared::check_outside(history, consistency, tolerated);
    let conclusion = Conclusion::new(&report.anomalies(), &report.insufficient);
    let keys = (report.created, "changed records of {subject}");
    let result = concluded(&check.named(READS_CURRENT), (history, client), conclusion, keys);
    (result.is_failed() || (report.created > 0 && tolerated.is_empty())).then_some(result)
}

impl Records {
    fn consistency(&self) -> Consistency {
        match (self.only_final_state, self.is_linearizable) {
            (true, _) => Consistency::Eventual,
            (false, false) => Consistency::Current,
            (false, true) => Consistency::Linearizable,
        }
    }

    pub(super) fn check(&self, history: Option<&History>) -> Vec<CheckResult> {
        let Some(history) = history else {
            return vec![self.check.named(RECORDS_KEPT).inconclusive(no_history(&self.client))];
        };
        let report = records::check(history, MIN_OPERATIONS, self.only_final_state);
        let shared = shared::check(history, self.consistency());
        let list_shortfalls = [report.insufficient.as_slice(), &report.insufficient_list].concat();
        let read_shortfalls = [report.insufficient, shared.insufficient].concat();
        let acknowledged = report.acknowledged + shared.created;
        let all = (acknowledged, "acknowledged");
        let is_ordered = self.is_linearizable && shared.created > 0;
        let kinds = [
            // Each row has the kind of check, its anomalies, the number of records with an adjective that describes
            // them, and whether the check is reported even without anomalies.
            (RECORDS_KEPT, report.lost.and(shared.lost), all, true),
            (RECORDS_CURRENT, report.stale.and(shared.stale), all, !self.only_final_state),
            (RECORDS_INTACT, report.wrong.and(shared.wrong), all, true),
            // A write that was not acknowledged may be stored twice too.
            (RECORDS_ONCE, report.duplicated, (report.written, "written"), self.has_list),
            (UPDATES_KEPT, shared.lost_updates, (shared.updated, "updated"), shared.updated > 0),
            (RECORDS_STAY_DELETED, shared.undeleted, (shared.deleted, "deleted"), shared.deleted > 0),
            (RECORDS_LINEARIZABLE, shared.not_linearizable, (shared.created, "shared"), is_ordered),
        ];
        let kinds = kinds.into_iter().filter(|(_, found, _, is_judged)| *is_judged || !found.anomalies.is_empty());
        let judged = kinds.map(|(kind, found, (count, which), _)| {
            let conclusion = Conclusion::new(
                &found.anomalies,
                if kind == RECORDS_ONCE { &list_shortfalls } else { &read_shortfalls },
            );
            let records = format!("{which} records of {{subject}}");
            let result = concluded(&self.check.named(kind), (history, &self.client), conclusion, (count, &records));
            found.first_us.map_or(result.clone(), |at_us| self.with_time_and_situation(result, at_us))
        });
        let mut results: Vec<CheckResult> = judged.collect();
        if results[0].outcome == Outcome::Inconclusive {
            results[0].finding = results[0].finding.clone().example(failed_dump(history));
        }
        self.add_earlier_records(&mut results, history);
        results[0].metrics.push(Metric::new(names::RECORDS_ACKNOWLEDGED, acknowledged as f64, Unit::Writes));
        results
    }

    /// The client also reads back a sample of the records that it wrote in its earlier sessions. If any of those
    /// records is lost or wrong, this fails the matching check in `results`. A check that has already failed keeps its
    /// result, because that result has the time of the failure, which is unknown for earlier records.
    fn add_earlier_records(&self, results: &mut [CheckResult], history: &History) {
        let earlier = earlier_records::check(history);
        for (kind, anomalies) in [(RECORDS_KEPT, earlier.lost), (RECORDS_INTACT, earlier.wrong)] {
            let unfailed_result = results.iter_mut().find(|result| result.check.is(kind) && !result.is_failed());
            let Some(result) = unfailed_result.filter(|_| !anomalies.is_empty()) else { continue };
            let sample = (earlier.read, "sampled earlier records of {subject}");
            *result = concluded(&result.check, (history, &self.client), Conclusion::Found(anomalies), sample);
            result.moment = None;
        }
    }

    /// Adds the time and the situation of the first anomaly to a failed result. A lost write gets no situation here,
    /// because the history shows only when the write was acknowledged, and not when it was lost. The judge determines
    /// that situation later.
    fn with_time_and_situation(&self, mut result: CheckResult, at_us: u64) -> CheckResult {
        let is_loss = result.moment.as_ref().is_some_and(|moment| moment.loss.is_some());
        if let Some((_, situation)) = self.situations.iter().rfind(|(from_us, _)| *from_us <= at_us && !is_loss) {
            result.check.situation = Some(situation.clone());
            result.finding.summary.iter_mut().for_each(|summary| summary.push_str(", the first{during}"));
        } else {
            result.finding.summary.iter_mut().for_each(|summary| summary.push_str("{during}"));
        }
        if result.moment.is_some() { result } else { result.at(at_us / 1000) }
    }
}

impl Unavailability {
    pub(super) fn clients(&self) -> Vec<&str> {
        std::iter::once(&self.client).chain(&self.depends_on).map(String::as_str).collect()
    }

    pub(super) fn check<'h>(&self, histories: impl Fn(&str) -> Option<&'h History>) -> CheckResult {
        let Some(history) = histories(&self.client) else { return self.check.inconclusive(no_history(&self.client)) };
        let is_selected = |attempt: &Attempt| match (&self.groups, &attempt.group) {
            (None, _) => true,
            (Some(groups), Some(group)) => groups.contains(group),
            (Some(_), None) => false,
        };
        let from_us = self.window.from_us;
        let to_us = self.window.to_us;
        let is_service = |group: &OperationGroup| matches!(group, OperationGroup::Service(_));
        let by_worker = self.groups.iter().flatten().any(is_service);
        let report = match by_worker {
            true => availability::check_workers(history, from_us, to_us, is_selected),
            false => availability::check(history, from_us, to_us, 0, is_selected),
        };
        let (_, worst) = report.worst();
        let outages = availability::outages(history, self.window, by_worker, is_selected).into_iter();
        let outages = outages.flat_map(|(group, gap)| self.untolerated(gap).map(move |part| (group, part)));
        let (too_long, others): (Vec<_>, Vec<_>) = outages.partition(|(_, gap)| gap.length_us() > self.limit_us);
        let may_be_too_long = self.untolerated(worst.longest_gap).any(|gap| gap.length_us() > self.limit_us);
        // If the client was idle during a long gap, the history does not show whether the server was available, so the
        // check is inconclusive. It still fails if the client saw an outage over the limit at another time.
        if too_long.is_empty() && may_be_too_long && !report.insufficient.is_empty() {
            return self.check.inconclusive(Insufficient { reasons: report.insufficient.clone() });
        }
        if too_long.is_empty() && worst.ok + worst.failed + worst.unknown == 0 {
            return self.check.inconclusive(too_few_attempts(0, 1));
        }
        let store_histories = self.depends_on.iter().filter_map(|client| histories(client));
        let with_lookups: Vec<&History> = std::iter::once(history).chain(store_histories).collect();
        // Prefer a gap that stale DNS does not explain, so that stale DNS cannot hide a shorter gap with another cause.
        let rank = |gap: &Gap| (self.stale_name(&with_lookups, gap).is_none(), gap.length_us());
        let reported = too_long.iter().copied().max_by_key(|(_, gap)| rank(gap));
        let reported = reported.or(others.into_iter().max_by_key(|(_, gap)| gap.length_us())).unwrap_or_default();
        let longest_us = too_long.iter().map(|(_, gap)| gap.length_us()).fold(reported.1.length_us(), u64::max);
        let result = self.judge(history, reported, self.stale_name(&with_lookups, &reported.1));
        let seconds = longest_us as f64 / 1e6;
        let limit = self.limit_us as f64 / 1e6;
        self.metric.iter().map(|id| Metric::seconds(id, seconds).limit(limit)).fold(result, CheckResult::with)
    }

    /// The parts of `gap` that lie outside of the tolerated windows.
    fn untolerated(&self, gap: Gap) -> impl Iterator<Item = Gap> {
        let parts = TimeWindow { from_us: gap.from_us, to_us: gap.to_us }.without(&self.tolerated);
        parts.into_iter().map(|TimeWindow { from_us, to_us }| Gap { from_us, to_us, untried_us: 0 })
    }

    /// If the gap exceeded the limit only because of stale DNS answers, returns the DNS name and how long it was stale.
    fn stale_name<'h>(&self, histories: &[&'h History], gap: &Gap) -> Option<(&'h str, u64)> {
        let stale = histories.iter().filter_map(|history| dns::stalest(history, &self.pods, gap));
        let stale = stale.min_by_key(|stale| stale.remaining_us)?;
        (gap.length_us() > self.limit_us && stale.remaining_us <= self.limit_us).then_some((stale.name, stale.us))
    }

    fn judge(
        &self,
        history: &History,
        (group, gap): (Option<&OperationGroup>, Gap),
        stale: Option<(&str, u64)>,
    ) -> CheckResult {
        let us = gap.length_us();
        let limit_us = self.limit_us;
        let (client, reported_group) = match (&self.proxy, group) {
            // Name the proxy in the finding, since the store behind it may have been available.
            (Some(service), _) => (service.clone(), None),
            // A single client sends the requests to all Services, so name the Service instead of the client.
            (None, Some(OperationGroup::Service(name))) => (name.clone(), None),
            _ => (self.client.clone(), group.cloned()),
        };
        let finding = match stale {
            Some((name, stale_us)) => {
                Finding::from(StaleAddress { client, name: name.to_owned(), us, stale_us, limit_us })
            }
            None => Finding::from(Unavailable { client, group: reported_group, us, limit_us }),
        };
        if us <= limit_us {
            return self.check.passed(finding);
        }
        let finding = finding.example(failure_in(history, group, gap.from_us..=gap.to_us));
        let moment = moment(history, &self.client, gap.from_us.saturating_add(limit_us), group);
        let during =
            history.attempts.iter().filter(|attempt| (gap.from_us..=gap.to_us).contains(&attempt.invoked.wall_us));
        let during: Vec<&Attempt> = during.filter(|attempt| counts(attempt, group, &[])).collect();
        let finding = ruled_out_if(longest_wrong_answers_us(&during) > limit_us, finding);
        self.check.failed(finding).at_moment(moment).labelled(format!("no success for {}", seconds(limit_us)))
    }
}

/// The share of failed requests is taken from the worst period of this length, in microseconds. Over a whole scenario,
/// the many successes while other workloads are disrupted would hide a burst of failures of one Service.
const SHARE_WINDOW_US: u64 = 15_000_000;

/// Whether an attempt belongs to `group` (if given) and was not in flight during a tolerated window.
fn counts(attempt: &Attempt, group: Option<&OperationGroup>, tolerated: &[TimeWindow]) -> bool {
    let to_us = attempt.completed.unwrap_or(attempt.invoked).wall_us;
    let under_way = TimeWindow { from_us: attempt.invoked.wall_us, to_us };
    (group.is_none() || attempt.group.as_ref() == group) && !tolerated.iter().any(|window| window.overlaps(under_way))
}

impl Failures {
    /// Whether the limit is still exceeded if all failed requests are left out that a busy machine may explain.
    fn is_exceeded_by_wrong_answers(&self, history: &History, needed_for: impl Fn(u64) -> u64 + Copy) -> bool {
        let is_counted = |attempt: &Attempt| {
            counts(attempt, self.group.as_ref(), &self.tolerated) && (attempt.is_ok() || attempt.is_wrong_answer())
        };
        let availability::Share { failed, of } =
            availability::worst_share(history, self.window, SHARE_WINDOW_US, needed_for, is_counted);
        of >= needed_for(failed) && failed as f64 * 100.0 > self.limit_percent * of as f64
    }

    pub(super) fn check(&self, history: Option<&History>) -> CheckResult {
        let Some(history) = history else { return self.check.inconclusive(no_history(&self.client)) };
        let requests = |attempt: &Attempt| counts(attempt, self.group.as_ref(), &self.tolerated);
        // One failure in 50 requests exceeds a limit of 0.1%, but may be chance. So a single failure is judged only
        // among enough requests for the limit to allow one, which is 1,000 in this example.
        let significant = if self.limit_percent > 0.0 { (100.0 / self.limit_percent).ceil() as u64 } else { 0 };
        let needed_for = |failed: u64| if failed == 1 { MIN_OPERATIONS.max(significant) } else { MIN_OPERATIONS };
        let worst = availability::worst_share(history, self.window, SHARE_WINDOW_US, needed_for, requests);
        let availability::Share { failed, of: all } = worst;
        let needed = needed_for(failed);
        if all < needed {
            return self.check.inconclusive(too_few_attempts(all, needed));
        }
        let percent = failed as f64 * 100.0 / all as f64;
        let metric = Metric::new(names::FAILED_REQUESTS, percent, Unit::Percent).limit(self.limit_percent);
        let is_failed = percent > self.limit_percent;
        let lost = history
            .attempts
            .iter()
            .filter(|attempt| requests(attempt) && !attempt.is_ok())
            .map(|attempt| attempt.invoked.wall_us);
        let mut lost: Vec<u64> = lost.filter(|at_us| self.window.contains(*at_us)).collect();
        lost.sort_unstable();
        let in_short_bursts = is_failed && are_short_bursts(&lost);
        let finding =
            Finding::from(FailedRequests { failed, of: all, limit_percent: self.limit_percent, in_short_bursts });
        let example = lost
            .first()
            .zip(lost.last())
            .and_then(|(first, last)| failure_in(history, self.group.as_ref(), *first..=*last));
        let finding = finding.example(example.filter(|_| is_failed));
        let finding = ruled_out_if(is_failed && self.is_exceeded_by_wrong_answers(history, needed_for), finding);
        match lost.get(lost.len() / 2).filter(|_| is_failed) {
            Some(median_us) => self.check.failed(finding).at(median_us / 1000).with(metric),
            None if is_failed => self.check.failed(finding).with(metric),
            None => self.check.passed(finding).with(metric),
        }
    }
}

/// How long a node may keep routing connections to a terminating pod, in microseconds: kube-proxy syncs its rules at
/// most once a second (`minSyncPeriod`), and learns of the termination after the kubelet.
const ENDPOINT_PROPAGATION_US: u64 = 1_500_000;

/// Whether failures at these sorted times form bursts that each last at most [`ENDPOINT_PROPAGATION_US`].
pub(super) fn are_short_bursts(times_us: &[u64]) -> bool {
    let mut bursts = times_us.chunk_by(|one, next| next - one <= ENDPOINT_PROPAGATION_US / 2);
    bursts.all(|burst| burst[burst.len() - 1] - burst[0] <= ENDPOINT_PROPAGATION_US)
}

impl Interruptions {
    pub(super) fn check(&self, history: Option<&History>) -> CheckResult {
        let Some(history) = history else { return self.check.inconclusive(no_history(&self.client)) };
        let in_time = |attempt: &&Attempt| self.window.contains(attempt.invoked.wall_us);
        let requests = || history.attempts.iter().filter(in_time);
        let of = requests().count() as u64;
        if of < MIN_OPERATIONS {
            return self.check.inconclusive(too_few_attempts(of, MIN_OPERATIONS));
        }
        let interrupted = requests().filter(|attempt| attempt.reply == Some(Reply::Interrupted)).count() as u64;
        let finding = Finding::from(InterruptedRequests { interrupted, of, limit: self.limit });
        if interrupted > self.limit { self.check.failed(finding) } else { self.check.passed(finding) }
    }
}

impl Latency {
    pub(super) fn check(&self, history: Option<&History>) -> CheckResult {
        let Some(history) = history else { return self.check.inconclusive(no_history(&self.client)) };
        let seen = latency::sorted_micros(history, self.window, |attempt| {
            counts(attempt, self.group.as_ref(), &self.tolerated)
        });
        let requests = seen.len() as u64;
        let Some(p99_us) = quantile(&seen, 99).filter(|_| requests >= MIN_OPERATIONS) else {
            return self.check.inconclusive(too_few_attempts(requests, MIN_OPERATIONS));
        };
        let finding = Finding::from(RequestLatency { p99_us, requests, limit_us: self.limit_us });
        let metric = Metric::seconds(names::LATENCY_P99, p99_us as f64 / 1e6).limit(self.limit_us as f64 / 1e6);
        let is_failed = p99_us > self.limit_us;
        if is_failed { self.check.failed(finding).with(metric) } else { self.check.passed(finding).with(metric) }
    }
}

impl Refusals {
    /// Checks the history. An unanswered publish is as acceptable as a refused one, because NATS need not respond
    /// without a quorum.
    pub(super) fn check(&self, history: Option<&History>) -> CheckResult {
        let check = self.check.named(NOTHING_ACKNOWLEDGED);
        let Some(history) = history else { return check.inconclusive(no_history(&self.client)) };
        let is_unacknowledged = |attempt: &&Attempt| {
            matches!(&attempt.op, Operation::Publish { stream, .. } if *stream == self.stream)
                && !attempt.is_ok()
                && self.window.contains(attempt.invoked.wall_us)
        };
        let unacknowledged: Vec<&Attempt> = history.attempts.iter().filter(is_unacknowledged).collect();
        let seen = unacknowledged.len() as u64;
        let refused = unacknowledged.iter().filter(|attempt| attempt.outcome.is_without_effect()).count() as u64;
        let acked = nats::acked_without_quorum(history, &self.stream, &[self.window]);
        let finding =
            Finding::from(PublishOutcomes { refused, unanswered: seen - refused, acknowledged: acked.len() as u64 });
        if !acked.is_empty() {
            return with_anomaly_moment(check.failed(finding), history, &self.client, &acked);
        }
        if seen < REFUSALS_NEEDED {
            let operations = Counted::UnacknowledgedPublishes;
            let shortfall = Shortfall::TooFew { operations, seen, needed: REFUSALS_NEEDED };
            return check.inconclusive(shortfall);
        }
        check.passed(finding)
    }
}

impl NeedsQuorum {
    /// Checks the history. Requests that completed after the window are ignored, because the quorum may have been back
    /// by then. Requests that were refused or definitely failed are ignored too.
    pub(super) fn check(&self, history: Option<&History>) -> CheckResult {
        let Some(history) = history else { return self.check.inconclusive(no_history(&self.client)) };
        let tried = |attempt: &&Attempt| {
            let began = attempt.invoked.wall_us;
            attempt.group.as_ref() == Some(&self.group) && self.window.contains(began)
        };
        let is_in_time = |attempt: &&Attempt| attempt.completed.is_some_and(|at| at.wall_us <= self.window.to_us);
        let may_have_arrived =
            |attempt: &&Attempt| matches!(attempt.outcome, OperationOutcome::Ok | OperationOutcome::Unknown);
        let tried: Vec<&Attempt> =
            history.attempts.iter().filter(tried).filter(is_in_time).filter(may_have_arrived).collect();
        let mut succeeded = tried.iter().filter(|attempt| attempt.is_ok());
        let count = succeeded.clone().count() as u64;
        let first = succeeded.next();
        let of = tried.len() as u64;
        let requests = if self.check.is(READS_NEED_QUORUM) { "linearizable reads" } else { "writes" };
        let summary = format!("{count} of {of} {requests} of {{subject}} succeeded{{during}}; none may");
        let finding = Finding::from(MustFail { succeeded: count, of }).summarized(summary);
        match first {
            Some(first) => {
                let moment = moment(history, &self.client, first.invoked.wall_us, Some(&self.group));
                self.check.failed(finding).at_moment(moment)
            }
            None if of < REFUSALS_NEEDED => self.check.inconclusive(too_few_attempts(of, REFUSALS_NEEDED)),
            None => self.check.passed(finding),
        }
    }
}

impl Revisions {
    pub(super) fn check(&self, history: Option<&History>) -> CheckResult {
        let Some(history) = history else { return self.check.inconclusive(no_history(&self.client)) };
        let report = revisions::check(history, MIN_OPERATIONS);
        concluded(
            &self.check,
            (history, &self.client),
            report.conclude(),
            (report.acknowledged, "writes that {subject} had acknowledged"),
        )
    }
}

impl Transactions {
    pub(super) fn check(&self, history: Option<&History>) -> Vec<CheckResult> {
        let whole = self.check.named(TRANSACTIONS_WHOLE);
        let current = (!self.may_lose).then(|| self.check.named(READS_CURRENT));
        let Some(history) = history else {
            let checks = std::iter::once(whole).chain(current);
            return checks.map(|check| check.inconclusive(no_history(&self.client))).collect();
        };
        let seen = (history, self.client.as_str());
        let totals = transfers::check(history, MIN_OPERATIONS);
        let whole = concluded(&whole, seen, totals.conclude(), (totals.reads, "reads of {subject}"));
        let mut report = registers::check(history, MIN_OPERATIONS);
        if self.may_lose {
            report.tolerate_losses();
        }
        let reads =
            concluded(&self.check.named(READS_CURRENT), seen, report.conclude(), (report.reads, "reads of {subject}"));
        // If writes may be lost, reads may be stale, so this check is reported only if it fails. A failure still
        // counts, because lost writes cannot explain a read of a version that was never written.
        let reads = (!self.may_lose || reads.is_failed()).then_some(reads);
        std::iter::once(whole).chain(reads).collect()
    }
}

/// Checks the transfers and the registers in a history of the control. A history without transfers is clean, since some
/// clients only insert rows.
fn transactions(history: &History) -> Conclusion {
    if !history.attempts.iter().any(|attempt| matches!(attempt.op, Operation::Transfer { .. })) {
        return Conclusion::Clean;
    }
    match transfers::check(history, MIN_OPERATIONS).conclude() {
        Conclusion::Clean => registers::check(history, MIN_OPERATIONS).conclude(),
        conclusion => conclusion,
    }
}

/// Returns a finding if a Service was unavailable for longer than `limit_us`, or if the history has too few operations
/// to tell. Shorter gaps are accepted, because a busy machine can cause them.
fn unanswered(client: &str, history: &History, limit_us: u64) -> Option<Finding> {
    let begin = history.attempts.iter().map(|attempt| attempt.invoked.wall_us).min().unwrap_or(0);
    let end = history.attempts.iter().filter_map(|attempt| attempt.completed).map(|at| at.wall_us).max().unwrap_or(0);
    let report = availability::check(history, begin, end, MIN_OPERATIONS, |_| true);
    let (group, worst) = report.worst();
    let us = worst.longest_gap.length_us();
    if us > limit_us {
        let client = client.to_owned();
        let example = failure_in(history, group, worst.longest_gap.from_us..=worst.longest_gap.to_us);
        return Some(Finding::from(Unavailable { client, group: group.cloned(), us, limit_us }).example(example));
    }
    (!report.insufficient.is_empty()).then_some(Finding::from(Insufficient { reasons: report.insufficient }))
}

impl LoadControl {
    pub(super) fn clients(&self) -> Vec<&str> {
        self.clients.iter().map(|client| client.name.as_str()).collect()
    }

    pub(super) fn check<'h>(&self, histories: impl Fn(&str) -> Option<&'h History>) -> Control {
        let mut acknowledged = 0;
        for client in &self.clients {
            let name = &client.name;
            let not_clean = |finding| Control::NotClean { client: Some(name.clone()), finding };
            let Some(history) = histories(name) else { return not_clean(no_history(name)) };
            if let Some(finding) = self.objection(client, history) {
                return not_clean(finding);
            }
            acknowledged += history.attempts.len() as u64;
        }
        Control::Clean { finding: CleanControl { operations: acknowledged }.into() }
    }

    /// Why the history of this client is not clean.
    fn objection(&self, client: &LoadClient, history: &History) -> Option<Finding> {
        let first = match client.model {
            Model::Requests | Model::Deliveries => return unanswered(&client.name, history, self.pause_us),
            Model::Writes | Model::Transactions | Model::Revisions => {
                let waited = u64::from(client.has_replicas && client.model == Model::Writes);
                writes::check(history, writes::Needs { plain: MIN_OPERATIONS, waited }).conclude()
            }
            Model::Records => records::check(history, MIN_OPERATIONS, false).conclude(),
            Model::Jobs => jobs::check(history, MIN_OPERATIONS).conclude(),
            Model::Messages => nats::check(history, &client.stream, MIN_OPERATIONS).conclude(),
        };
        let consumes = || history.attempts.iter().any(|attempt| matches!(attempt.op, Operation::Fetch { .. }));
        let conclusion = match client.model {
            _ if !matches!(first, Conclusion::Clean) => first,
            Model::Transactions => transactions(history),
            Model::Revisions => revisions::check(history, MIN_OPERATIONS).conclude(),
            Model::Records => Conclusion::new(&shared::check(history, Consistency::Current).anomalies(), &[]),
            Model::Messages if consumes() => {
                nats_consumer::check(history, &client.stream, &self.consumer, MIN_OPERATIONS, &[]).conclude()
            }
            _ => first,
        };
        let acknowledged = history.attempts.len() as u64;
        match conclusion {
            Conclusion::Clean => None,
            Conclusion::Found(found) => Some(HistoryChecked { acknowledged, anomalies: Anomalies::new(&found) }.into()),
            Conclusion::Insufficient(reasons) => Some(Insufficient { reasons }.into()),
        }
    }
}
