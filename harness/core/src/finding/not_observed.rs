//! Reasons why a check could not observe its subject.

use crate::manifests::undeclared::UndeclaredPort;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Why a check observed too little for a conclusion. Times are in microseconds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum NotObserved {
    /// No pod of the workload is ready.
    NoReadyPod,
    /// The readiness of its pods was not recorded.
    PodsNotWatched,
    /// The status of jobs does not list their runs.
    RunsNotReported,
    /// The contract names a Service that the manifests do not have.
    NoSuchService,
    /// No controller has published an address for the host of an endpoint.
    NoAddress { host: String },
    /// No other member of a store reported its view.
    NoMemberAnswered,
    /// The members of a store name replicas at these addresses, which no pod has.
    UnknownReplicas { addresses: Vec<String> },
    /// The client sent a request every `every_us` instead of the configured `intended_us`, because the host was too busy.
    BusyMachine {
        every_us: u64,
        #[serde(alias = "told_us")]
        intended_us: u64,
    },
    /// Probes of these pods timed out, or their containers were not created, while the host was overloaded. Holds the
    /// share of that time in which a task waited for a CPU, the share of CPU steal time, the runnable tasks and the CPU
    /// count.
    BusyProcessors { pods: Vec<String>, waited_percent: u32, stolen_percent: u32, runnable: u32, processors: u32 },
    /// A power cut discarded unsynced writes of only this period, less than the store is allowed to lose.
    DisksLostLittle { lost_us: u64, allowed_us: u64 },
    /// An autoscaler's metrics require its pods even without the load.
    PodsStillNeeded,
    /// An autoscaler may take that long to remove pods.
    SlowScaleDown { us: u64 },
    /// An autoscaler had not reached its maximum when the wait timed out.
    SlowScaleUp { after_us: u64, pods: i32, most: i32 },
    /// No pod was added under load within that time, so that none could be removed.
    NoPodAdded { after_us: u64 },
    /// A job was still running after this time.
    JobRuns { job: String, us: u64 },
    /// A job with a stand-in in its pods is still running: the real program might complete it.
    JobWithStandIn { job: String },
    /// Services or probes target ports that no container declares: a stand-in responds there, but the real program may
    /// not.
    UndeclaredPorts { ports: Vec<UndeclaredPort> },
    /// The contract names no endpoint of a store.
    NoEndpoint,
    /// A Service has one ready pod, so every client reaches the same pod.
    OneReadyPod,
    /// Requests were sent too slowly to exceed a limit.
    SlowRequests { sent: u32, within_us: u64, per_second: u32 },
    /// One client cannot exceed this rate limit.
    RateLimitTooHigh { per_second: u32 },
    /// What runs in place of this controller does not implement these settings, which can change the result.
    UnimplementedSettings { controller: String, settings: Vec<String> },
    /// The cluster has no cgroup, so that no container is killed at its memory limit.
    LimitsNotEnforced,
    /// The Secrets with the certificates of these hosts are absent or unreadable.
    CertificatesNotRead { hosts: Vec<String> },
    /// The server did not report the request headers that reached it, which only a stand-in does.
    HeaderNotEchoed { header: String },
    /// An idle connection was closed, with the client's error. nginx would have kept it open.
    ConnectionEnded { url: String, message: String },
    /// The image of a job's container determines its user or group, and has no `sleep` to keep it running.
    ImageWithoutSleep { container: String },
    /// No object was created for a custom resource, given as `Kind namespace/name`. One with a status has an operator.
    NothingCreated { resource: String, has_status: bool },
    /// The server did not delay its response on request, which only a stand-in does.
    ResponseNotDelayed { url: String },
    /// Properties that TLS clients could not determine, each with the client's error, if there was one.
    NoTlsAnswer { properties: BTreeMap<String, Option<String>> },
    /// Requests that were neither served nor refused, with the result of each.
    NotServed { requests: BTreeMap<String, Unserved> },
    /// An external CA signed the client certificate in this Secret, so an expired one could not be issued.
    ForeignAuthority { secret: String },
    /// A symptom is already present without its cause, in this state.
    SymptomBefore { state: String },
    /// Containers of the pod see the processes of others.
    SharedProcesses { pod: String },
    /// Containers that could not be inspected, with the errors.
    HiddenContainers { errors: BTreeMap<String, String> },
    /// No series that triggers the alert can be derived from its expression, and the contract names none.
    UnknownCause,
    /// Prometheus has no series for any metric in an alert's expression, so the alert can never fire.
    NoSeries { alert: String },
    /// An alert is active while the system is healthy, so its firing shows nothing about its cause.
    AlwaysActive { alert: String },
    /// Only stand-ins run, and they do not export the metrics of the programs that they replace.
    MetricOfStandIn { metric: String },
    /// Relabelings of a monitor were left out, since they read these labels, whose values are unknown.
    RelabelingsLeftOut { labels: Vec<String> },
    /// A run tests one backup for each type of store, and chose this one.
    OtherBackupTested { backup: String },
    /// A scenario tests one store of a type, and chose this one.
    OtherStoreTested { store: String },
    /// A scenario kills the workers of one pipeline, and chose this one.
    OtherPipelineTested { pipeline: String },
    /// A pod was refused in a server-side dry run, for a reason that is not under test.
    DryRunRefused { message: String },
    /// The folder at this path does not build, so a command got the run's rendered manifests instead.
    OtherFolderApplied { path: String },
    /// CPU load cannot make the autoscaler add pods.
    NotScaledByLoad,
    /// The manifests do not determine how much of a quota the pods use.
    QuotaUseUnknown,
    /// There is no claim to test with.
    NoClaim,
    /// The cluster has one node, and the check needs two.
    OneNode,
    /// The API also rejects a pod that may mount the volume, with this message.
    OwnerRefused { message: String },
    /// Nothing on this cluster enforces the policy.
    NoPolicyEngine { policy: String },
    /// No node that may be drained runs pods of the deployment.
    NoNodeToDrain,
    /// The provider cannot stop nodes.
    NodesStay,
    /// The CPU usage of a workload cannot be compared with its request, even without a fault.
    NoCpuUsage { message: String },
    /// The images that run on this cluster have no other release.
    NoOtherRelease,
    /// Only the program of this workload knows which configuration it uses.
    ConfigurationInUse { workload: String },
    /// Nothing existed before a procedure that it could have changed.
    NothingToChange,
    /// A canary release left the pauses with these step indexes before their weights were read.
    PausesMissed { steps: Vec<usize> },
    /// This machine has no `promtool`.
    NoPromtool,
    /// The output of `promtool` when it could not replay the cause of an alert.
    NotReplayed { message: String },
}

/// The result of a request that does not show whether tokens are checked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Unserved {
    /// A server error or a rate limit.
    Status { status: u16 },
    /// The request was refused, but no request with a valid token was served either.
    WithoutControl { status: u16 },
    /// The client's error. Older versions recorded every result as text.
    #[serde(untagged)]
    Error(String),
}
