//! The result model: checks, outcomes and findings, all as data with stable ids.

use crate::timeline::{Loss, Operations};
use gauntlet_findings::Outcome;
use gauntlet_findings::finding::{ExternalCause, Finding};
use gauntlet_histories::history::OperationGroup;
use gauntlet_model::Situation;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::fmt;

/// The name of a check, and the sentences that reports use for it. Each kind is declared with
/// [`check_kinds!`](crate::check_kinds!), beside the code that computes the check's result.
///
/// The sentences may have these placeholders:
///
/// | placeholder | is replaced by |
/// |---|---|
/// | `{subject}` | the name of the check's subject, or `the system` |
/// | `{clients}` | the subject's clients and a verb, such as `clients of redis are` or `the consumer is` |
/// | `{during}`, `{after}` | a space and the check's situation, if it has one |
/// | `{title}`, `{finding}` | in `failure` only: the title, and the message of the finding |
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CheckKind {
    /// The last part of the check's id. Must not change once runs have been recorded with it.
    pub name: &'static str,
    /// A sentence that says what is expected.
    pub title: &'static str,
    /// One sentence that reports a failure of the check. It is used if the finding has no summary of its own.
    pub failure: Option<&'static str>,
}

/// Creates a kind from a name alone, as tests do.
impl From<&'static str> for CheckKind {
    fn from(name: &'static str) -> Self {
        Self { name, title: name, failure: None }
    }
}

/// Declares constants of type [`CheckKind`]. Each entry gives the `name`, the `title` and, optionally, the `failure`
/// sentence.
///
/// ```
/// use gauntlet_recording::{Check, Subject, check_kinds};
///
/// check_kinds! {
///     HAS_REPLICAS = "has-replicas", "{subject} has its replicas", "{subject} lacks replicas: {finding}";
/// }
///
/// let check = Check::new("web.replicas", HAS_REPLICAS, "availability").about(Subject::workload("web"));
/// assert_eq!(check.title(), "web has its replicas");
/// ```
#[macro_export]
macro_rules! check_kinds {
    ($($(#[$meta:meta])* $vis:vis $constant:ident = $name:literal, $title:literal $(, $failure:literal)?;)*) => {$(
        $(#[$meta])*
        $vis const $constant: $crate::check::CheckKind =
            $crate::check::CheckKind {
                name: $name,
                title: $title,
                failure: $crate::check_kinds!(@optional $($failure)?),
            };
    )*};
    (@optional) => { None };
    (@optional $failure:literal) => { Some($failure) };
}

/// `scenario/check`, such as `redis.failover/replica-takeover`. An id must not change once runs have been recorded with
/// it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct CheckId(String);

impl CheckId {
    pub fn new(scenario: &str, name: &str) -> Self {
        Self(format!("{scenario}/{name}"))
    }

    pub fn scenario(&self) -> &str {
        self.0.rsplit_once('/').map_or("", |(scenario, _)| scenario)
    }

    /// The check's name, shared by scenarios that check the same thing.
    pub fn name(&self) -> &str {
        self.0.rsplit_once('/').map_or(&self.0, |(_, name)| name)
    }
}

impl fmt::Display for CheckId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// What a check or a metric is about.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", content = "name", rename_all = "kebab-case")]
pub enum Subject {
    Pod(String),
    Node(String),
    Workload(String),
    /// A Kubernetes object other than a pod, a node or a workload, such as an Ingress or a PVC.
    Object(String),
    /// An entry of the contract that is no Kubernetes object, such as an alert, a symptom or a command.
    Entry(String),
    Store(String),
    /// A client, named after the store, endpoint or pipeline that it sends requests to.
    Client(String),
    /// The clients that publish to the load's stream.
    Publishers,
    /// The durable consumer of the load's stream.
    Consumer,
    /// A source of the network matrix.
    Source(String),
}

impl Subject {
    pub fn pod(name: impl Into<String>) -> Self {
        Self::Pod(name.into())
    }

    pub fn client(name: impl Into<String>) -> Self {
        Self::Client(name.into())
    }

    pub fn workload(name: impl Into<String>) -> Self {
        Self::Workload(name.into())
    }

    pub fn object(name: impl Into<String>) -> Self {
        Self::Object(name.into())
    }

    pub fn entry(name: impl Into<String>) -> Self {
        Self::Entry(name.into())
    }

    pub fn store(name: impl Into<String>) -> Self {
        Self::Store(name.into())
    }

    /// The subject's name, if it has one.
    pub fn name(&self) -> Option<&str> {
        match self {
            Self::Pod(name)
            | Self::Node(name)
            | Self::Workload(name)
            | Self::Object(name)
            | Self::Entry(name)
            | Self::Store(name)
            | Self::Client(name)
            | Self::Source(name) => Some(name),
            Self::Publishers | Self::Consumer => None,
        }
    }

    /// The subject with the name of a pod or a node blanked; other subjects are unchanged. Use it to compare runs:
    /// a fault may hit a different pod or node each time, even if the runs have the same inputs.
    pub fn role(&self) -> Self {
        match self {
            Self::Pod(_) => Self::Pod(String::new()),
            Self::Node(_) => Self::Node(String::new()),
            other => other.clone(),
        }
    }
}

/// One assertion about a promise of the contract or a built-in check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Check {
    pub id: CheckId,
    /// Id of the promise in the contract.
    pub promise: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<Subject>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub situation: Option<Situation>,
    /// A sentence that says what is expected, with the placeholders of [`CheckKind`].
    pub title: Cow<'static, str>,
    /// See [`CheckKind::failure`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Cow<'static, str>>,
}

impl Check {
    pub fn new(scenario: &str, kind: impl Into<CheckKind>, promise: &str) -> Self {
        let CheckKind { name, title, failure } = kind.into();
        let id = CheckId::new(scenario, name);
        let title = title.into();
        let failure = failure.map(Cow::from);
        Self { id, promise: promise.to_owned(), subject: None, situation: None, title, failure }
    }

    #[must_use]
    pub fn about(self, subject: Subject) -> Self {
        Self { subject: Some(subject), ..self }
    }

    /// Sets the situation during or after which the check was made.
    #[must_use]
    pub fn when(self, situation: Situation) -> Self {
        Self { situation: Some(situation), ..self }
    }

    /// Returns a check of the given kind that has the same scenario, promise, subject and situation as this one.
    #[must_use]
    pub fn named(&self, kind: impl Into<CheckKind>) -> Self {
        let subject = self.subject.clone();
        let situation = self.situation.clone();
        Self { subject, situation, ..Self::new(self.id.scenario(), kind, &self.promise) }
    }

    pub fn passed(&self, finding: impl Into<Finding>) -> CheckResult {
        self.with_outcome(Outcome::Passed, finding)
    }

    pub fn failed(&self, finding: impl Into<Finding>) -> CheckResult {
        self.with_outcome(Outcome::Failed, finding)
    }

    /// A result for a probable defect. A warning fails the run only with `--strict`.
    pub fn warning(&self, finding: impl Into<Finding>) -> CheckResult {
        self.with_outcome(Outcome::Warning, finding)
    }

    pub fn inconclusive(&self, finding: impl Into<Finding>) -> CheckResult {
        self.with_outcome(Outcome::Inconclusive, finding)
    }

    pub fn skipped(&self, why: impl Into<Finding>) -> CheckResult {
        self.with_outcome(Outcome::Skipped, why)
    }

    pub fn with_outcome(&self, outcome: Outcome, finding: impl Into<Finding>) -> CheckResult {
        let finding = finding.into();
        CheckResult {
            check: self.clone(),
            outcome,
            unconfirmed_outcome: None,
            finding,
            metrics: vec![],
            moment: None,
            recorded_ms: None,
        }
    }

    /// Whether `other` is the same check, ignoring the names of pods and nodes, which may differ from run to run.
    fn corresponds_to(&self, other: &Self) -> bool {
        (&self.id, &self.promise) == (&other.id, &other.promise)
            && self.subject.as_ref().map(Subject::role) == other.subject.as_ref().map(Subject::role)
            && self.situation.as_ref().map(Situation::role) == other.situation.as_ref().map(Situation::role)
    }

    pub fn is(&self, kind: CheckKind) -> bool {
        self.id.name() == kind.name
    }

    /// Returns the sentence that says what is expected, with its placeholders filled in.
    pub fn title(&self) -> String {
        self.fill_placeholders(&self.title)
    }

    /// The name by which messages refer to the check's subject.
    pub fn subject_name(&self) -> &str {
        match &self.subject {
            Some(Subject::Publishers) => "the publishers",
            Some(Subject::Consumer) => "the consumer",
            subject => subject.as_ref().and_then(Subject::name).unwrap_or("the system"),
        }
    }

    /// Replaces `{subject}`, `{clients}`, `{during}` and `{after}` in `sentence`. See [`CheckKind`].
    fn fill_placeholders(&self, sentence: &str) -> String {
        let clients = match &self.subject {
            Some(Subject::Publishers) => "publishers are".to_owned(),
            Some(Subject::Consumer) => "the consumer is".to_owned(),
            Some(Subject::Client(name)) => format!("clients of {name} are"),
            _ => "clients are".to_owned(),
        };
        let situation_phrase = |phrase: fn(&Situation) -> String| {
            self.situation.as_ref().map_or(String::new(), |situation| format!(" {}", phrase(situation)))
        };
        let sentence = sentence
            .replace("{during}", &situation_phrase(Situation::during))
            .replace("{after}", &situation_phrase(Situation::after));
        sentence.replace("{clients}", &clients).replace("{subject}", self.subject_name())
    }
}

/// A check with its outcome, finding and metrics.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CheckResult {
    #[serde(flatten)]
    pub check: Check,
    pub outcome: Outcome,
    /// The outcome that the check would have if the promise were confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unconfirmed_outcome: Option<Outcome>,
    pub finding: Finding,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub metrics: Vec<Metric>,
    /// When the promise failed, where that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moment: Option<Moment>,
    /// When a failed result was recorded, in milliseconds since 1970. Later events cannot have caused the failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recorded_ms: Option<u64>,
}

impl CheckResult {
    #[must_use]
    pub fn with(mut self, metric: Metric) -> Self {
        self.metrics.push(metric);
        self
    }

    /// Records the time of the failure, in milliseconds since 1970.
    #[must_use]
    pub fn at(self, at_ms: u64) -> Self {
        self.at_moment(Moment { at_ms, ..Moment::default() })
    }

    #[must_use]
    pub fn at_moment(self, moment: Moment) -> Self {
        Self { moment: Some(moment), ..self }
    }

    /// Marks this result as belonging to a promise with `unconfirmed: true`, which no person has reviewed yet. A
    /// failure or a warning is reported as a warning, and any other outcome as skipped, so the result does not affect
    /// the verdict. The original outcome is kept in `unconfirmed_outcome`.
    #[must_use]
    pub fn unconfirmed(self) -> Self {
        let seen = self.seen_outcome();
        let is_failure = matches!(seen, Outcome::Failed | Outcome::Warning);
        let outcome = if is_failure { Outcome::Warning } else { Outcome::Skipped };
        Self { unconfirmed_outcome: Some(seen), outcome, ..self }
    }

    /// Turns a warning into a failure if the run is strict (`--strict`), unless the promise is unconfirmed.
    #[must_use]
    pub fn strict(self, is_strict: bool) -> Self {
        let fails = is_strict && self.confirmed_outcome() == Some(Outcome::Warning);
        let outcome = if fails { Outcome::Failed } else { self.outcome };
        Self { outcome, ..self }
    }

    /// Turns a failure or a warning into an expected failure, which does not affect the verdict.
    #[must_use]
    pub fn expected_to_fail(self) -> Self {
        let is_failure = matches!(self.confirmed_outcome(), Some(Outcome::Failed | Outcome::Warning));
        let outcome = if is_failure { Outcome::ExpectedFailure } else { self.outcome };
        Self { outcome, ..self }
    }

    /// Makes this result inconclusive, because a cause outside of the deployment may explain it. The original finding
    /// is wrapped in an `ExternalCause`. The metrics are dropped, so that other runs are not compared with them.
    #[must_use]
    pub fn inconclusive_because(self, cause: impl Into<Finding>) -> Self {
        let finding = ExternalCause { cause: cause.into(), seen: self.finding }.into();
        Self { outcome: Outcome::Inconclusive, finding, metrics: vec![], ..self }
    }

    /// Returns one sentence that says what failed. The sentence is the finding's summary or, without one, the check's
    /// `failure` sentence. Returns `None` if neither exists.
    pub fn failure(&self) -> Option<String> {
        let sentence = self.finding.summary.as_deref().or(self.check.failure.as_deref())?;
        let sentence = self.check.fill_placeholders(&sentence.replace("{title}", &self.check.title));
        Some(sentence.replace("{finding}", &self.finding.message.replace('\n', "; ")))
    }

    /// Adds a description of what happened at the moment of the failure, if that moment is known.
    #[must_use]
    pub fn labelled(mut self, label: impl Into<String>) -> Self {
        if let Some(moment) = &mut self.moment {
            moment.label = Some(label.into());
        }
        self
    }

    /// The observed outcome, even if the promise is unconfirmed.
    pub fn seen_outcome(&self) -> Outcome {
        self.unconfirmed_outcome.unwrap_or(self.outcome)
    }

    /// The outcome, or `None` if the promise is unconfirmed.
    pub fn confirmed_outcome(&self) -> Option<Outcome> {
        (!self.is_unconfirmed()).then_some(self.outcome)
    }

    pub fn is_unconfirmed(&self) -> bool {
        self.unconfirmed_outcome.is_some()
    }

    pub fn is_failed(&self) -> bool {
        self.outcome == Outcome::Failed
    }
}

/// The moment at which a promise failed, and any client operations around it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Moment {
    /// Milliseconds since 1970.
    pub at_ms: u64,
    /// What happened at that moment, in a few words.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The client that observed the failure; `group` is set if only one operation group is affected. Absent if no
    /// client was involved, as when a pod was evicted or a container restarted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<OperationGroup>,
    #[serde(default, skip_serializing_if = "Operations::is_empty")]
    pub operations: Operations,
    /// Set if writes were lost. A history does not show when a write was lost, so the moment is the time of the last
    /// lost write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loss: Option<Loss>,
}

/// Which quantity was measured, such as `failover-time`. An id must not change once runs have been recorded with it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct MetricId(String);

impl MetricId {
    pub fn new(id: impl Into<String>) -> Self {
        Self(id.into())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::IntoStaticStr)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub enum Unit {
    #[serde(rename = "s")]
    #[strum(to_string = "s")]
    Seconds,
    #[serde(rename = "%")]
    #[strum(to_string = "%")]
    Percent,
    Writes,
    Messages,
    Pods,
    Probes,
    Connections,
}

impl Unit {
    pub fn symbol(self) -> &'static str {
        self.into()
    }
}

/// A measured number.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Metric {
    pub id: MetricId,
    /// The metric's subject, if it differs from that of its check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<Subject>,
    pub value: f64,
    pub unit: Unit,
    /// The promise's limit in the same unit, if it sets one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<f64>,
}

impl Metric {
    pub fn new(id: &str, value: f64, unit: Unit) -> Self {
        Self { id: MetricId::new(id), subject: None, value, unit, limit: None }
    }

    pub fn seconds(id: &str, value: f64) -> Self {
        Self::new(id, value, Unit::Seconds)
    }

    #[must_use]
    pub fn limit(self, limit: f64) -> Self {
        Self { limit: Some(limit), ..self }
    }

    pub fn is_over_limit(&self) -> bool {
        self.limit.is_some_and(|limit| self.value > limit)
    }
}

/// Collects the metrics of a scenario: first those of `checks`, then `others`. If several metrics have the same id and
/// subject, only the largest value, which is the worst, is kept. Pods and nodes are not told apart: for example, the
/// drain times of three nodes become one metric without a subject.
pub fn metrics(checks: &[CheckResult], others: &[Metric]) -> Vec<Metric> {
    let of_checks = checks.iter().flat_map(|result| {
        let subject = result.check.subject.as_ref();
        result.metrics.iter().map(move |metric| (metric, metric.subject.as_ref().or(subject)))
    });
    let mut worst: Vec<Metric> = Vec::new();
    for (metric, subject) in of_checks.chain(others.iter().map(|metric| (metric, metric.subject.as_ref()))) {
        // Drop the names of pods and nodes, so that their measurements are merged.
        let subject = subject.filter(|subject| subject.role() == **subject).cloned();
        match worst.iter_mut().find(|known| known.id == metric.id && known.subject == subject) {
            Some(known) if known.value >= metric.value => {}
            Some(known) => *known = Metric { subject, ..metric.clone() },
            None => worst.push(Metric { subject, ..metric.clone() }),
        }
    }
    worst
}

/// The results of one check in the old run and in the new run. A result is `None` if its run lacks the check.
pub type Pair<'a> = (Option<&'a CheckResult>, Option<&'a CheckResult>);

/// Pairs the results of two runs by check. Identical checks are paired first. The rest are paired, in order, with
/// checks that differ only in the names of pods and nodes, or in their wording.
///
/// The pairs are in the order of `new`, followed by the results that only `old` has.
pub fn pairs<'a>(old: &'a [CheckResult], new: &'a [CheckResult]) -> Vec<Pair<'a>> {
    let mut unpaired_old: Vec<&CheckResult> = old.iter().collect();
    let mut take = |is_wanted: &dyn Fn(&Check) -> bool| {
        let index = unpaired_old.iter().position(|result| is_wanted(&result.check))?;
        Some(unpaired_old.remove(index))
    };
    let exact: Vec<Option<&CheckResult>> = new.iter().map(|result| take(&|check| *check == result.check)).collect();
    let paired = new.iter().zip(exact).map(|(result, exact)| {
        let other = exact.or_else(|| take(&|check| check.corresponds_to(&result.check)));
        (other, Some(result))
    });
    let mut pairs: Vec<Pair<'a>> = paired.collect();
    pairs.extend(unpaired_old.into_iter().map(|result| (Some(result), None)));
    pairs
}

#[cfg(test)]
#[path = "check_tests.rs"]
mod tests;
