//! Why a check could not see what it is about.

use crate::manifests::undeclared::UndeclaredPort;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Why a check has seen too little to say anything. Times are in microseconds.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum NotObserved {
    /// No pod of the workload is ready.
    NoReadyPod,
    /// The readiness of its pods was not recorded.
    PodsNotWatched,
    /// The contract names a Service that the manifests do not have.
    NoSuchService,
    /// No other member of a store said what it sees.
    NoMemberAnswered,
    /// The members of a store name replicas at these addresses, which no pod has.
    UnknownReplicas { addresses: Vec<String> },
    /// The client sent a request each `every_us` and not each `told_us`, since the machine was too busy.
    BusyMachine { every_us: u64, told_us: u64 },
    /// Probes of these pods had no answer in time, or their containers were not created, while so many tasks could run at once on so
    /// few processors. Of that time, the share in which one had to wait, and the share that the machine's host gave to others.
    BusyProcessors { pods: Vec<String>, waited_percent: u32, stolen_percent: u32, runnable: u32, processors: u32 },
    /// In a power cut disks lost what nobody had synced for that time, and a store may lose more.
    DisksLostLittle { lost_us: u64, allowed_us: u64 },
    /// The metrics of an autoscaler ask for its pods without the load, too.
    PodsStillNeeded,
    /// An autoscaler may take that long to remove pods.
    SlowScaleDown { us: u64 },
    /// An autoscaler had not added all pods that it may when waiting for them ended.
    SlowScaleUp { after_us: u64, pods: i32, most: i32 },
    /// No pod was added under load within that time, so that none could be removed.
    NoPodAdded { after_us: u64 },
    /// A job had run for that time, and may go on.
    JobRuns { job: String, us: u64 },
    /// A job still runs in whose pods a stand-in has a part: the real program may end it.
    JobWithStandIn { job: String },
    /// Services or probes ask ports that no container declares: a stand-in answers there, and the real program may not.
    UndeclaredPorts { ports: Vec<UndeclaredPort> },
    /// The contract names no endpoint of a store.
    NoEndpoint,
    /// A Service has one ready pod, so every client comes to it.
    OneReadyPod,
    /// Requests were sent too slowly to exceed a limit.
    SlowRequests { sent: u32, within_us: u64, per_second: u32 },
    /// A connection ended while it was silent, and what its client says of that. nginx would have waited.
    ConnectionEnded { url: String, message: String },
    /// What TLS clients were not told, and the errors that they had; none where nobody said anything.
    NoTlsAnswer { properties: BTreeMap<String, Option<String>> },
    /// Requests that were neither served nor refused, and what came of each.
    NotServed { requests: BTreeMap<String, String> },
    /// Somebody else signed the client certificate in this Secret, so no expired one could be made.
    ForeignAuthority { secret: String },
    /// A symptom shows without its cause, and how.
    SymptomBefore { state: String },
    /// Containers of the pod see the processes of others.
    SharedProcesses { pod: String },
    /// Containers that could not be looked at, and why.
    HiddenContainers { errors: BTreeMap<String, String> },
    /// No series under which an alert fires follows from its expression, and the contract names none.
    UnknownCause,
    /// Prometheus has no series of any metric in the expression of an alert, which is therefore off whatever happens.
    NoSeries { alert: String },
    /// Only stand-ins run that answer, and have no metrics of the programs in whose place they are.
    MetricOfStandIn { metric: String },
    /// There is no claim to try it with.
    NoClaim,
    /// The cluster has one node, and it takes two.
    OneNode,
    /// The API also refuses a pod that may mount the volume, and what it says.
    OwnerRefused { message: String },
    /// Nothing on this cluster enforces the policy.
    NoPolicyEngine { policy: String },
    /// No node that may be drained runs pods of the deployment.
    NoNodeToDrain,
    /// The provider cannot stop nodes.
    NodesStay,
    /// The images that run on this cluster have no other release.
    NoOtherRelease,
    /// Only the program of this workload knows which configuration it uses.
    ConfigurationInUse { workload: String },
    /// Nothing was there before a procedure that it could have changed.
    NothingToChange,
    /// This machine has no `promtool`.
    NoPromtool,
    /// What `promtool` said when it could not replay the cause of an alert.
    NotReplayed { message: String },
}
