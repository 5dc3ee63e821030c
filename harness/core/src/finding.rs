//! What checks see, as data, which reports turn into sentences. Text stands in it where there is no more than text: what an API, a
//! store or a program said, an error, and what was last seen of something that was waited for.

mod not_observed;

pub use not_observed::NotObserved;

use crate::check::Situation;
use crate::checkers::{Anomalies, Shortfall};
use crate::dataset::Difference;
use crate::dataset::damage::Damage;
use crate::duration::micros;
use crate::history::OperationGroup;
use crate::ingress::{IngressMistake, NoSilence};
use crate::lint::{LimitedUse, MistakeKind};
use crate::matrix::Cell;
use crate::proof::Observed;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// What a check saw. Times are in microseconds.
#[derive(Debug, Clone, PartialEq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Finding {
    /// What was looked for, with nothing to add.
    AsExpected,
    /// What an API, a store or a program said, or the message of an error.
    Message {
        text: String,
    },
    /// It came to be after that time.
    Took {
        us: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        limit_us: Option<u64>,
    },
    /// It had not come to be when waiting for it ended.
    TimedOut {
        after_us: u64,
        /// What was allowed, where it was waited for longer.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        limit_us: Option<u64>,
        /// What was there instead.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        last_seen: Option<String>,
    },
    /// A value and the one that is promised.
    Value {
        expected: String,
        found: String,
    },
    /// So many members of all see it so; most of them have to.
    Majority {
        agree: u32,
        of: u32,
    },
    /// Too little was seen for a conclusion.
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
    /// What a client's history holds that must not be, among so many acknowledged operations.
    History {
        acknowledged: u64,
        anomalies: Anomalies,
    },
    /// Of so many accepted jobs, those that ended in other states than the promised one, and how many were done too late.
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
    /// The same where it would have been short enough, had DNS not been wrong about a name for `stale_us` while its pod was ready.
    StaleAddress {
        client: String,
        name: String,
        us: u64,
        stale_us: u64,
        limit_us: u64,
    },
    /// Requests whose connection the server ended before it had answered.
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
        /// Too many failed, and never for longer than a Service takes to follow its pods.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        in_short_bursts: bool,
    },
    /// The time that 99 of 100 requests did not exceed, of so many.
    Latency {
        p99_us: u64,
        requests: u64,
        limit_us: u64,
    },
    /// What became of operations that must not be acknowledged.
    Refusals {
        refused: u64,
        acknowledged: u64,
    },

    /// Requests that must not succeed, and how many did.
    MustFail {
        succeeded: u64,
        of: u64,
    },

    /// Evictions that were asked for at once, under a budget.
    Evictions {
        granted: u32,
        allowed: u32,
        replicas: u32,
        within_us: u64,
        /// What the API answered to the one that it refused.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        refusal: Option<String>,
        /// Pods of other workloads that the budget counts, too.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        other_pods: Vec<String>,
    },
    /// Connections to a database that were open at once, where so many are needed at most.
    Connections {
        open: u32,
        needed: u32,
        /// What the database said to the one that it refused.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        refusal: Option<String>,
    },
    /// How few members were ready when one of them began to leave.
    Members {
        ready: u32,
        of: u32,
        quorum: u32,
        /// What was done to the cluster then, and since when.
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
    /// Objects that the API refused, and what it said.
    NotAccepted {
        messages: BTreeMap<String, String>,
    },
    /// What the cluster warns of, by object. Older versions also recorded other mistakes with it.
    Mistakes {
        messages: BTreeMap<String, String>,
    },
    /// What reading the manifests shows of the object that the check is about.
    InManifest {
        mistake: Box<MistakeKind>,
    },
    /// The same of several, by object or by host.
    InManifests {
        mistakes: BTreeMap<String, Vec<MistakeKind>>,
    },
    /// Routes of an Ingress on which no pod answers, by address: why they cannot lead to one, or what there is instead.
    SilentRoutes {
        mistakes: BTreeMap<String, MistakeKind>,
        last_seen: BTreeMap<String, String>,
    },
    /// How a request was answered that was to be answered otherwise.
    Status {
        url: String,
        status: u16,
    },
    /// A request had no answer, and what its client says of that.
    NoAnswer {
        url: String,
        message: String,
    },
    /// What the Ingress that the check is about does other than it says.
    IngressMistake {
        mistake: Box<IngressMistake>,
    },
    /// The same by address or by host.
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
        /// It ended so soon that NetworkPolicies may not have admitted its pod yet.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        may_be_too_early: bool,
        /// What was late for its pod, and may be why.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        delays: Vec<Delay>,
    },
    /// Properties of objects that were compared with the contract, and those that are not as promised.
    Conformance {
        properties: Vec<String>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        differences: Vec<PropertyDifference>,
    },
    /// A container that ended while nothing was done to it, and why where the cluster knows.
    ContainerEnded {
        pod: String,
        exit_code: i32,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reason: Option<String>,
    },
    /// Pods that are gone, and others that are there instead.
    Replaced {
        pods: Vec<String>,
    },
    /// The zone in which all pods of a workload are.
    OneZone {
        zone: String,
    },
    /// The `selectPolicy` of an autoscaler lets it remove no pods.
    ScaleDownDisabled,
    /// An autoscaler went to more pods at a time than its policies allow.
    AddedTooFast {
        pods: u32,
        allowed: u32,
    },
    /// Limits keep pods from using as much CPU as their autoscaler waits for.
    LimitedUse(LimitedUse),
    /// An autoscaler cannot tell what its pods use, and what it says of that.
    NotMeasured {
        message: String,
    },
    /// An autoscaler left fewer pods than its minimum.
    BelowMinimum {
        pods: u32,
        least: u32,
    },
    /// An autoscaler removed a pod before the end of its stabilization window, or although it may remove none.
    RemovedTooSoon {
        after_us: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        window_us: Option<u64>,
    },
    /// Servers whose certificates lack the names by which clients know them.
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
    /// Liveness probes that fail, so that the container will be restarted: what the cluster says, by pod.
    LivenessFails {
        messages: BTreeMap<String, String>,
    },
    /// Pods whose containers must not change, and those that did.
    Restarts {
        pods: Vec<String>,
        restarted: Vec<Restart>,
    },

    /// Workloads that only the release before has and whose pods still answer, by Service.
    OldPods {
        services: BTreeMap<String, Vec<String>>,
    },

    /// Who serves what the lost member served.
    TakenOver {
        by: String,
    },
    /// Members of a store that were its primary at the same time.
    Primaries {
        members: Vec<String>,
    },
    /// How many replicas confirm what a primary commits, and whether it waits for that before it acknowledges.
    Confirmations {
        replicas: u32,
        are_awaited: bool,
    },
    /// Copies that each stream has.
    StreamReplicas {
        expected: u32,
        streams: BTreeMap<String, Option<u32>>,
    },

    /// What one source of the network matrix reached, and the first connections that were not as promised.
    Reachability {
        allowed: u32,
        denied: u32,
        not_judged: u32,
        unexpected: Vec<Cell>,
        more: u32,
    },

    /// How the job of a backup ended, and what it left under names of backups.
    BackupJob {
        end: JobEnd,
        files: LeftFiles,
    },
    /// Files of a backup: the time in their names where the set is complete, else what is there.
    BackupFiles {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        time: Option<String>,
        expected: Vec<String>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        found: Vec<String>,
    },
    /// There is no complete backup to restore from.
    NoBackup,
    /// A program that was to back a store up has not done so.
    NotSaved {
        program: String,
        cause: NotSaved,
    },
    /// A step of the documented restore that did not work.
    RestoreFailed {
        step: usize,
        of: usize,
        action: String,
        message: String,
    },
    /// A command of the document that did not succeed, and the last that it said. It had not ended in its time where it has no exit code.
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
    /// A store could be read in whole, where it must not be.
    DataReadable,
    /// Data after a restore beside what was there before.
    Dataset(DatasetComparison),

    /// A volume that does not do what is promised of it.
    Volume {
        state: VolumeState,
    },
    /// A Deployment cannot be rolled back: it is paused, or has kept no earlier revision.
    NoRollback {
        is_paused: bool,
    },
    /// An alert that does not do what is promised of it.
    Alert {
        state: AlertState,
    },
    /// A limit was exceeded while so many tasks could run at once on so few processors of this machine.
    Overloaded {
        seen: Box<Finding>,
        runnable: u32,
        processors: u32,
    },
    /// What shows that all was well without a fault, where no history of a client does.
    Observed {
        observed: Box<Observed>,
    },
    /// Why nothing can be said.
    NotObserved {
        reason: NotObserved,
    },

    /// What an older version of Gauntlet recorded, in its words.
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

    pub fn not_observed(reason: NotObserved) -> Self {
        Self::NotObserved { reason }
    }

    pub fn insufficient(reason: Shortfall) -> Self {
        Self::Insufficient { reasons: vec![reason] }
    }
}

/// What a volume does instead of what is promised.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum VolumeState {
    /// It went with its claim.
    Deleted,
    /// It outlived its claim, and a file on it has other text than was written, or is gone.
    DataLost { written: String, read: Option<String> },
    /// A pod that may not mount it is admitted, by this policy or since there is none.
    Open { policy: String, policy_exists: bool },
}

/// What an alert does instead of what is promised. Times are in microseconds.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum AlertState {
    /// It is on while nothing is wrong.
    On { expression: String },
    /// Prometheus has no rule for it.
    NoRule,
    /// It reaches the Alertmanager, and only with another severity.
    OtherSeverity { severity: String, promised: String },
    /// It fires in a replay in which its cause is not there.
    WithoutCause { expression: String },
    /// It fires before its cause has lasted as long as promised.
    TooEarly { promised_us: u64 },
    /// Its cause has lasted for that time, and it does not fire.
    TooLate { after_us: u64, promised_us: u64 },
}

/// Something that was late for a pod, since the cluster has the delays of real ones.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct Delay {
    pub kind: DelayKind,
    /// The image or the name that it is about.
    pub of: String,
    pub us: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DelayKind {
    /// A container waited for its image.
    ImagePull,
    /// DNS answered with what it had found that long ago, and another answer would have been right.
    DnsCache,
}

/// What may be lost.
#[derive(Debug, Clone, Copy, PartialEq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Allowed {
    Count(u64),
    Percent(f64),
}

/// A server whose certificate lacks the name by which clients know it.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct NameNotCovered {
    /// Its pod or its address.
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

/// A property that is not as promised.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct PropertyDifference {
    pub property: String,
    pub expected: String,
    pub found: String,
}

/// Why pods of a workload do not start or do not become ready.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum StartupCause {
    /// The container ends again and again.
    CrashLoop {
        restarts: i32,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        exit_code: Option<i32>,
    },
    /// An object that the pod refers to does not exist.
    MissingObject {
        object: String,
    },
    /// The node cannot get the image.
    Image {
        image: String,
        /// Of the container's waiting state, such as `ImagePullBackOff`; empty in results that older releases recorded.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        reason: String,
        message: String,
    },
    /// The node cannot make the container.
    ContainerNotCreated {
        message: String,
    },
    /// No node has room for the pod, or none that it accepts.
    NotScheduled {
        message: String,
    },
    /// A ready pod of the same workload has the pod's volume on another node, where it stays.
    VolumeInUse {
        claim: String,
        /// Who has it.
        pod: String,
        /// The pod that waits is to take the other one's place in an update.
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
    /// The deadline has passed, and this is what was still missing.
    NotReady {
        after_us: u64,
        message: String,
    },
}

impl StartupCause {
    /// Whether no cluster takes the name of the image, so that neither time nor another cluster helps.
    pub fn has_invalid_image_name(&self) -> bool {
        matches!(self, Self::Image { reason, .. } if reason == "InvalidImageName")
    }
}

/// A container that is not the one that it was.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct Restart {
    pub pod: String,
    /// Restarts that its status counted before, and counts now; nothing where it has no container any more.
    pub before: i32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub now: Option<i32>,
}

/// How a Job ended.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum JobEnd {
    Succeeded,
    Failed {
        message: String,
    },
    /// It had not ended after that time.
    Running {
        after_us: u64,
    },
}

/// Why a program left no backup.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum NotSaved {
    /// It failed, and what it said.
    Failed { exit_code: i32, message: String },
    /// It reported success, and its file is empty.
    Empty,
    /// It reported success, and this stands in place of the size of its file.
    UnknownSize { printed: String },
}

/// Files that were left behind.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum LeftFiles {
    Listed {
        names: Vec<String>,
    },
    /// They could not be listed, and why.
    Unknown {
        message: String,
    },
}

/// How what a store holds differs from what it held.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct DatasetComparison {
    pub items: DatasetItems,
    /// How many there were.
    pub total: usize,
    /// How many of them are gone.
    pub missing: usize,
    /// How many of them are there and not as they were.
    pub changed: usize,
    /// How many are there besides that were not there before.
    #[serde(default)]
    pub added: usize,
    /// How many differ in each shard, stream or schema.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub places: BTreeMap<String, usize>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<Difference>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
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

/// For progress: how much is not as it was.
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
    fn names_of_certificates_are_told_as_people_write_them() {
        let presented = ["DnsName(\"*.nats.shop.svc\")", "IpAddress(10.0.0.1)", "DirectoryName"].map(str::to_owned);
        let covers = NameNotCovered::new("nats-0", "nats-0.bank.svc", &presented).covers;
        assert_eq!(covers, ["*.nats.shop.svc", "10.0.0.1", "DirectoryName"]);
    }
}
