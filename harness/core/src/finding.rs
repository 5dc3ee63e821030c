//! Findings: what checks observed, as data that reports turn into sentences. These parts are still text:
//!
//! - Quoted output of an API, a store or a program.
//! - Errors, also Gauntlet's own, and why a step of a restore failed: [`Finding::RestoreFailed`].
//! - The last observed state of a wait, in Gauntlet's words: every `last_seen`, [`StartupCause::NotReady`] and
//!   [`NotObserved::SymptomBefore`].
//! - Names of compared properties, which are labels such as `clients without TLS on port 4222`, and their values as a
//!   manifest, a contract or a store has them: [`PropertyValue::Literal`] and [`Finding::Value`].
//! - Labels of what was examined, such as a request, a container, a file with its size or a step of a restore.
//! - What older versions recorded.
//!
//! No code branches on Gauntlet's own wording. Some code recognizes messages of Kubernetes, such as the scheduler's.

mod not_observed;
mod property;
mod relabeling;

pub use not_observed::{NotObserved, Unserved};
pub use property::{PropertyDifference, PropertyValue};
pub use relabeling::{InvalidRegex, InvalidRelabeling};

use crate::check::Situation;
use crate::checkers::{Anomalies, Shortfall};
use crate::dataset::Difference;
use crate::dataset::damage::Damage;
use crate::duration::micros;
use crate::history::OperationGroup;
use crate::ingress::{IngressMistake, NoSilence};
use crate::lint::{LimitedUse, MistakeKind};
use crate::matrix::Cell;
use crate::proof::{Observed, Unproven};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// The observation of a check. Times are in microseconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Finding {
    /// The expected state, with no further details.
    AsExpected,
    /// A message from an API, a store or a program, or an error message.
    Message {
        text: String,
    },
    /// The condition was met after this time.
    Took {
        us: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        limit_us: Option<u64>,
    },
    /// The condition was not met before the timeout. On an overloaded host, such a result may be unknown.
    TimedOut {
        after_us: u64,
        /// The limit, if the wait was longer than it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        limit_us: Option<u64>,
        /// The last observed state.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        last_seen: Option<String>,
    },
    /// The promised and the observed value.
    Value {
        expected: String,
        found: String,
    },
    /// How many of the members agree; a majority is required.
    Majority {
        agree: u32,
        of: u32,
    },
    /// Too little was observed for a conclusion.
    Insufficient {
        reasons: Vec<Shortfall>,
    },

    /// How many of the acknowledged writes are lost.
    Losses {
        lost: u64,
        acknowledged: u64,
        allowed: Allowed,
        examples: Anomalies,
    },
    /// Anomalies in a client's history, and the number of acknowledged operations.
    History {
        acknowledged: u64,
        anomalies: Anomalies,
    },
    /// Accepted jobs that ended in a state other than the promised one, and how many finished late.
    JobsNotDone {
        of: u64,
        states: BTreeMap<String, u64>,
        late: u64,
        limit_us: u64,
    },
    /// The longest time without a successful operation while the client was trying.
    Unavailable {
        client: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        group: Option<OperationGroup>,
        us: u64,
        limit_us: u64,
    },
    /// Unavailability that exceeded the limit only because DNS was stale for `stale_us` while the name's pod was ready.
    StaleAddress {
        client: String,
        name: String,
        us: u64,
        stale_us: u64,
        limit_us: u64,
    },
    /// Requests whose connection the server closed before responding.
    CutRequests {
        cut: u64,
        of: u64,
        limit: u64,
    },
    /// Requests that failed or were not answered.
    FailedRequests {
        failed: u64,
        of: u64,
        limit_percent: f64,
        /// Too many failed, but only in bursts no longer than a Service takes to update its endpoints.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        in_short_bursts: bool,
    },
    /// The 99th percentile latency and the number of requests.
    Latency {
        p99_us: u64,
        requests: u64,
        limit_us: u64,
    },
    /// Outcomes of operations that must not be acknowledged.
    Refusals {
        refused: u64,
        /// Those that timed out or lost their connection. Where this is absent, `refused` includes them.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        unanswered: Option<u64>,
        acknowledged: u64,
    },

    /// Requests that must not succeed, and how many did.
    MustFail {
        succeeded: u64,
        of: u64,
    },

    /// Evictions requested at the same time under a disruption budget.
    Evictions {
        granted: u32,
        allowed: u32,
        replicas: u32,
        within_us: u64,
        /// The API's response to the refused eviction.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        refusal: Option<String>,
        /// Pods of other workloads that the budget counts, too.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        other_pods: Vec<String>,
    },
    /// Simultaneously open database connections, and the maximum number needed.
    Connections {
        open: u32,
        needed: u32,
        /// The database's error for the refused connection.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        refusal: Option<String>,
    },
    /// The lowest number of ready members at a moment when one began to leave.
    Members {
        ready: u32,
        of: u32,
        quorum: u32,
        /// The disruption in progress at that time; `after_us` is the time since it began.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        during: Option<Situation>,
        #[serde(default)]
        after_us: u64,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        leaving: Vec<String>,
    },
    Drained {
        evicted: usize,
        refusals: u64,
    },
    /// A disruption budget allows no eviction although all of its pods are ready.
    NoEvictionAllowed {
        budget: String,
    },
    /// Objects that the API rejected, with its messages.
    NotAccepted {
        messages: BTreeMap<String, String>,
    },
    /// The cluster's warnings, by object. Older versions also recorded other mistakes in this variant.
    Mistakes {
        messages: BTreeMap<String, String>,
    },
    /// A mistake in the manifest of the check's subject.
    InManifest {
        mistake: Box<MistakeKind>,
    },
    /// A promise is about a component that the deployment does not have.
    NotDeployed {
        component: crate::inapplicable::Component,
    },
    /// Mistakes in several manifests, by object or by host.
    InManifests {
        mistakes: BTreeMap<String, Vec<MistakeKind>>,
    },
    /// Ingress routes on which no pod responds, by address: the manifest mistake, or the last observed state.
    SilentRoutes {
        mistakes: BTreeMap<String, MistakeKind>,
        last_seen: BTreeMap<String, String>,
    },
    /// A request returned an unexpected status.
    Status {
        url: String,
        status: u16,
    },
    /// A request got no response, with the client's error.
    NoAnswer {
        url: String,
        message: String,
    },
    /// A way in which the checked Ingress does not behave as configured.
    IngressMistake {
        mistake: Box<IngressMistake>,
    },
    /// Several Ingress mistakes, by address or by host.
    IngressMistakes {
        mistakes: BTreeMap<String, Vec<IngressMistake>>,
    },
    /// How many requests of one client an Ingress refused, and how many it allows each second.
    RateLimit {
        refused: u32,
        of: u32,
        within_us: u64,
        per_second: u32,
    },
    /// How many pods answered a client that sent its cookies back, and how many answered new clients.
    SessionAffinity {
        returning: usize,
        new: usize,
    },
    /// TLS versions that the controller of an Ingress offers.
    TlsVersions {
        found: String,
        /// Nothing in the manifests configures the controller.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_default: bool,
        /// Those that are wanted, where they are others.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        wanted: Option<String>,
    },
    /// nginx is configured with the times that an Ingress names, and no connection was left silent.
    TimeoutsConfigured {
        reason: NoSilence,
    },
    /// Why a workload does not start, and the last lines of its container's log.
    NotStarted {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pod: Option<String>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        container: Option<String>,
        cause: Box<StartupCause>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        log: Vec<String>,
        /// The container exited so early that NetworkPolicies may not have admitted its pod yet.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        may_be_too_early: bool,
        /// Delays that affected the pod and may be the cause.
        #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
        delays: Box<[Delay]>,
        /// Values that Gauntlet invented for the pod and that may be the cause, as `secret/key` or a whole `secret`.
        #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
        invented: Box<[String]>,
    },
    /// Properties of objects that were compared with the contract, and those that are not as promised.
    Conformance {
        properties: Vec<String>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        differences: Vec<PropertyDifference>,
    },
    /// A container that exited without a fault, with the reason if the cluster reports one.
    ContainerEnded {
        pod: String,
        exit_code: i32,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reason: Option<String>,
    },
    /// Pods that were replaced by others.
    Replaced {
        pods: Vec<String>,
    },
    /// What became of the jobs that a fault interrupted.
    InterruptedJobs(crate::checkers::job_runs::InterruptedJobs),
    /// All pods of a workload are in this one zone.
    OneZone {
        zone: String,
    },
    /// The pods of a workload outside of the zone that has most of them, and how many are promised.
    OutsideZone {
        zone: String,
        pods: u32,
        quorum: u32,
    },
    /// An autoscaler's `selectPolicy` disables scale-down.
    ScaleDownDisabled,
    /// An autoscaler added more pods in one step than its policies allow.
    AddedTooFast {
        pods: u32,
        allowed: u32,
    },
    /// CPU limits keep pods below their autoscaler's utilization target.
    LimitedUse(LimitedUse),
    /// An autoscaler cannot get its pods' metrics, with its message.
    NotMeasured {
        message: String,
    },
    /// An autoscaler left fewer pods than its minimum.
    BelowMinimum {
        pods: u32,
        least: u32,
    },
    /// An autoscaler removed a pod before the end of its stabilization window, or although scale-down is disabled.
    RemovedTooSoon {
        after_us: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        window_us: Option<u64>,
    },
    /// An autoscaler scaled down to `pods` when its policies required at least `allowed`.
    RemovedTooFast {
        pods: u32,
        allowed: u32,
    },
    /// Servers whose certificates do not cover the names that clients use.
    NamesNotCovered {
        certificates: Vec<NameNotCovered>,
    },
    /// Pods that were ready and are not any more.
    NoLongerReady {
        pods: Vec<String>,
    },
    /// The longest time in which no pod of a Service was ready, in microseconds.
    WithoutPods {
        us: u64,
    },
    /// Failing liveness probes, which will restart the container: the cluster's messages, by pod.
    LivenessFails {
        messages: BTreeMap<String, String>,
    },
    /// Pods whose containers must not restart, and those that did.
    Restarts {
        pods: Vec<String>,
        restarted: Vec<Restart>,
    },

    /// Workloads that exist only in the previous release and whose pods still respond, by Service.
    OldPods {
        services: BTreeMap<String, Vec<String>>,
    },

    /// The member that took over from the lost one.
    TakenOver {
        by: String,
    },
    /// Members of a store that were its primary at the same time.
    Primaries {
        members: Vec<String>,
    },
    /// How many replicas confirm a primary's commits, and whether it waits for them before acknowledging.
    Confirmations {
        replicas: u32,
        are_awaited: bool,
    },
    /// The replica count of each stream.
    StreamReplicas {
        expected: u32,
        streams: BTreeMap<String, Option<u32>>,
    },

    /// Results for one source of the network matrix, and the first connections that were not as promised.
    Reachability {
        allowed: u32,
        denied: u32,
        not_judged: u32,
        unexpected: Vec<Cell>,
        more: u32,
    },

    /// How a backup Job ended, and the backup files that it left.
    BackupJob {
        end: JobEnd,
        files: LeftFiles,
    },
    /// Backup files: the timestamp in their names if the set is complete, otherwise the files found.
    BackupFiles {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        time: Option<String>,
        expected: Vec<String>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        found: Vec<String>,
    },
    /// There is no complete backup to restore from.
    NoBackup,
    /// A backup program produced no backup.
    NotSaved {
        program: String,
        cause: NotSaved,
    },
    /// The write-ahead log up to a recovery target is not archived.
    NotArchived {
        cause: NotArchived,
    },
    /// A step of the documented restore that did not work.
    RestoreFailed {
        step: usize,
        of: usize,
        action: String,
        message: String,
    },
    /// A documented command that failed, with its last output. No exit code means that it timed out.
    CommandFailed {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        exit_code: Option<i32>,
        message: String,
    },
    /// A restore reported success although that file was damaged.
    #[serde(alias = "restored-without")]
    RestoredDamaged {
        file: String,
        #[serde(default)]
        damage: Damage,
    },
    /// A store's data was fully readable although it must not be.
    DataReadable,
    /// Restored data compared with the original.
    Dataset(DatasetComparison),

    /// A volume that does not behave as promised.
    Volume {
        state: VolumeState,
    },
    /// A Deployment cannot be rolled back: it is paused, or has kept no earlier revision.
    NoRollback {
        is_paused: bool,
    },
    /// An alert that does not behave as promised.
    Alert {
        state: AlertState,
    },
    /// The Prometheus Operator rejects a monitor because of this rule. Indexes begin at 0.
    MonitorRejected {
        endpoint: usize,
        /// The endpoint's field that lists the rule: `relabelings` or `metricRelabelings`.
        field: String,
        rule: usize,
        cause: InvalidRelabeling,
    },
    /// A limit was exceeded while the host was overloaded, with its runnable tasks and CPU count.
    Overloaded {
        seen: Box<Finding>,
        runnable: u32,
        processors: u32,
    },
    /// A limit was exceeded while an update of the cluster's Service rules was overdue by this time.
    LateServiceRules {
        seen: Box<Finding>,
        us: u64,
    },
    /// Shows that the control was clean, where there is no client history.
    Observed {
        observed: Box<Observed>,
    },
    /// Why the control could not be shown to be clean.
    Unproven {
        reason: Box<Unproven>,
    },
    /// Symptoms of the contract that were looked for without their causes, and were absent.
    SymptomsAbsent {
        symptoms: Vec<String>,
    },
    /// Why the check could not reach a conclusion.
    NotObserved {
        reason: NotObserved,
    },

    /// Free text recorded by an older version of Gauntlet.
    Recorded {
        title: String,
        detail: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        summary: Option<String>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        moment: Option<String>,
    },
}

impl Finding {
    pub fn message(text: impl Into<String>) -> Self {
        Self::Message { text: text.into() }
    }

    pub fn took(time: Duration, limit: Option<Duration>) -> Self {
        Self::Took { us: micros(time), limit_us: limit.map(micros) }
    }

    pub fn in_manifest(mistake: MistakeKind) -> Self {
        Self::InManifest { mistake: Box::new(mistake) }
    }

    /// A workload that does not start, for a cause that concerns none of its pods.
    pub fn not_started(cause: StartupCause) -> Self {
        let cause = Box::new(cause);
        Self::NotStarted {
            pod: None,
            container: None,
            cause,
            log: vec![],
            may_be_too_early: false,
            delays: [].into(),
            invented: [].into(),
        }
    }

    pub fn not_observed(reason: NotObserved) -> Self {
        Self::NotObserved { reason }
    }

    pub fn insufficient(reason: Shortfall) -> Self {
        Self::Insufficient { reasons: vec![reason] }
    }
}

/// How a volume deviates from its promise.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum VolumeState {
    /// The volume was deleted with its claim.
    Deleted,
    /// The volume outlived its claim, but a file on it is changed or missing.
    DataLost { written: String, read: Option<String> },
    /// A pod that may not mount the volume is admitted, by this policy or because the policy does not exist.
    Open { policy: String, policy_exists: bool },
    /// A pod with the volume did not run on a node on which a pod without it did.
    PodNotRunning { pod: String, after_us: u64, last_seen: String },
    /// A pod with the volume was scheduled to this node, after the volume was first used on another one.
    Moved { node: String },
    /// One pod did not read what a pod on another node had written.
    NotShared { reader: String, writer: String, after_us: u64, last_seen: String },
}

/// How an alert deviates from its promise. Times are in microseconds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum AlertState {
    /// The alert is active while nothing is wrong.
    On { expression: String },
    /// Prometheus has no rule for the alert.
    NoRule,
    /// The alert reaches Alertmanager, but only with a different severity.
    OtherSeverity { severity: String, promised: String },
    /// The alert fires in a replay without its cause.
    WithoutCause { expression: String },
    /// The alert fires before its cause has lasted as long as promised.
    TooEarly { promised_us: u64 },
    /// The alert does not fire although its cause has lasted this long.
    TooLate { after_us: u64, promised_us: u64 },
}

/// A delay that affected a pod because the cluster simulates the delays of real clusters.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Delay {
    pub kind: DelayKind,
    /// The affected image, DNS name or pod.
    pub of: String,
    pub us: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum DelayKind {
    /// A container waited for its image.
    ImagePull,
    /// DNS returned a stale cached answer of this age.
    DnsCache,
    /// NetworkPolicies admitted the pod as a peer this long after its start.
    PolicyAdmission,
    /// Another pod started later than the one that failed: its node is slower, and waited this long.
    PodStart,
}

/// The allowed loss.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Allowed {
    Count(u64),
    Percent(f64),
}

/// A server whose certificate does not cover the name that clients use.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct NameNotCovered {
    /// The server's pod or address.
    pub server: String,
    pub name: String,
    /// The names that the certificate has instead.
    pub covers: Vec<String>,
}

impl NameNotCovered {
    /// `presented` are the names of the certificate as rustls writes them, for example `DnsName("nats.shop.svc")`.
    pub fn new(server: &str, name: &str, presented: &[String]) -> Self {
        let plain = |presented: &String| {
            let inner = presented.split_once('(').and_then(|(_, rest)| rest.strip_suffix(')'));
            inner.unwrap_or(presented).trim_matches('"').to_owned()
        };
        Self { server: server.to_owned(), name: name.to_owned(), covers: presented.iter().map(plain).collect() }
    }
}

/// Why pods of a workload do not start or do not become ready.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum StartupCause {
    /// The container exits repeatedly.
    CrashLoop {
        restarts: i32,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        exit_code: Option<i32>,
    },
    /// An object that the pod refers to does not exist.
    MissingObject {
        object: String,
    },
    /// The node cannot pull the image.
    Image {
        image: String,
        /// The container's waiting reason, such as `ImagePullBackOff`; empty in results that older releases recorded.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        reason: String,
        message: String,
    },
    /// The node cannot create the container.
    ContainerNotCreated {
        message: String,
    },
    /// No eligible node has capacity for the pod.
    NotScheduled {
        message: String,
    },
    /// The pod's volume is held on another node by a ready pod of the same workload, which does not release it.
    VolumeInUse {
        claim: String,
        /// The pod that holds the volume.
        pod: String,
        /// The waiting pod is meant to replace the holder in an update.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_update: bool,
    },
    /// The API refuses the workload's pods.
    PodsRefused {
        message: String,
    },
    JobFailed {
        message: String,
    },
    /// The deadline passed; the message says what was still missing.
    NotReady {
        after_us: u64,
        message: String,
    },
}

impl StartupCause {
    /// Whether a ResourceQuota refuses the pods. Only the API's message tells that from other refusals.
    pub fn is_quota(&self) -> bool {
        matches!(self, Self::PodsRefused { message } if message.contains("exceeded quota"))
    }

    /// Whether the image name is invalid, so that neither waiting nor another cluster helps.
    pub fn has_invalid_image_name(&self) -> bool {
        matches!(self, Self::Image { reason, .. } if reason == "InvalidImageName")
    }
}

/// A container that was restarted or replaced.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Restart {
    pub pod: String,
    /// The restart count before; `now` is the current count, absent if the pod no longer has the container.
    pub before: i32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub now: Option<i32>,
}

/// How a Job ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum JobEnd {
    Succeeded,
    Failed {
        message: String,
    },
    /// The Job was still running after this time.
    Running {
        after_us: u64,
    },
}

/// Why a program left no backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum NotSaved {
    /// The program failed with this output.
    Failed { exit_code: i32, message: String },
    /// The program reported success, but its file is empty.
    Empty,
    /// The program reported success, but this was printed instead of the file's size.
    UnknownSize { printed: String },
}

/// Why a write-ahead log is not archived.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum NotArchived {
    /// The server's `archive_mode` is off.
    Disabled,
    /// This file was not archived in time. `last` is the last archived file; empty if there is none.
    TimedOut { file: String, after_us: u64, last: String },
}

/// Files that were left behind.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum LeftFiles {
    Listed {
        names: Vec<String>,
    },
    /// The files could not be listed.
    Unknown {
        message: String,
    },
}

/// How a store's current data differs from the original.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct DatasetComparison {
    pub items: DatasetItems,
    /// Number of original items.
    pub total: usize,
    /// Number of missing items.
    pub missing: usize,
    /// Number of changed items.
    pub changed: usize,
    /// Number of items that did not exist before.
    #[serde(default)]
    pub added: usize,
    /// How many differ in each shard, stream or schema.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub places: BTreeMap<String, usize>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<Difference>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum DatasetItems {
    Keys,
    /// The streams that hold them are counted, too.
    MessagesAndConsumers,
    TablesAndSequences,
}

impl DatasetComparison {
    pub fn is_same(&self) -> bool {
        self.missing + self.changed + self.added == 0
    }
}

/// Summarizes the differences for progress output.
impl std::fmt::Display for DatasetComparison {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} of {} missing, {} changed", self.missing, self.total, self.changed)?;
        if self.added > 0 { write!(f, ", {} not there before", self.added) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificate_names_are_shown_without_rustls_wrappers() {
        let presented = ["DnsName(\"*.nats.shop.svc\")", "IpAddress(10.0.0.1)", "DirectoryName"].map(str::to_owned);
        let covers = NameNotCovered::new("nats-0", "nats-0.bank.svc", &presented).covers;
        assert_eq!(covers, ["*.nats.shop.svc", "10.0.0.1", "DirectoryName"]);
    }
}
