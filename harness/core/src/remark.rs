//! Remarks: what readers of a run's results need to know and no check records, as data that reports turn into sentences.

use crate::finding::{Delay, PropertyDifference};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How a system was deployed, or what was not judged. No remark affects a verdict.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Remark {
    /// The contract's own text about the overlay.
    OfOverlay { text: String },
    /// Failures of a promise were accepted until a day that has passed.
    AcceptanceEnded { promise: String, until: String },
    /// Expectations that are disabled.
    Disabled { expectations: Vec<String> },
    /// Scenarios that take long and were not selected.
    LongScenarios { scenarios: Vec<String> },

    /// Objects without a namespace refer to objects in this one.
    OtherNamespace { namespace: String },
    /// The pods need more nodes than usual.
    NodesNeeded { nodes: u8 },
    /// Secrets that were generated, as `namespace/name`, and how many custom resources of each kind lack a definition.
    IncompleteManifests { secrets: Vec<String>, undefined: BTreeMap<String, usize> },
    /// Classes that the manifests refer to and do not contain.
    ClassesCreated { of: ClassKind, names: Vec<String> },
    /// Workloads with zero replicas.
    NoReplicas { workloads: Vec<String> },
    /// Behaviour that only the real programs have. Each list but the last names workloads.
    HiddenByStandIns {
        jobs: Vec<String>,
        with_exec_probes: Vec<String>,
        with_hooks: Vec<String>,
        without_pre_stop: Vec<String>,
        sidecars: Vec<JobSidecar>,
    },
    /// Workloads that no client tests without a contract: those with only a headless Service, and stores without a
    /// persistent volume.
    NeedsContract { headless: Vec<String>, without_volume: Vec<String> },

    /// How many objects of each kind the provider omits.
    Omitted { kinds: BTreeMap<String, usize> },
    /// Settings that the nodes of this cluster ignore, each with its objects as `Kind namespace/name`.
    NotEnforced { settings: BTreeMap<String, Vec<String>> },
    /// Workloads that operators have created, as `Kind namespace/name`. They are judged like the others.
    CreatedByOperators { workloads: Vec<String> },
    /// Custom resources for which no operator has created anything, by kind and name.
    NothingCreated { resources: Vec<String> },
    /// Workloads whose pods are on other nodes than in the run that is repeated, each with its nodes then and now.
    PlacementDiffers { scenario: String, workloads: BTreeMap<String, [Vec<String>; 2]> },
    /// Scheduling constraints that were removed because no node satisfies them.
    ConstraintsRemoved { constraints: Vec<String> },
    /// Requests of pods that exceed what this machine has, rounded up.
    Shortage { cpus: Option<u64>, memory_gib: Option<u64> },
    /// The API accepted these objects, as `Kind namespace/name`, with a warning.
    ApiWarning { warning: String, objects: Vec<String> },
    /// ConfigMaps in which this run's key verifies tokens.
    OwnTokenKey { config_maps: Vec<String> },
    /// Objects of the contract that the overlay lacks or that differ in it, each with its name.
    Misfits { differences: Vec<(String, PropertyDifference)> },

    /// A container exited with an error during a fault that did not target it.
    BystanderExited { pod: String, exit_code: i32, scenario: String },
    /// No controller has published an address for the host of an endpoint.
    NoAddress { endpoint: String, host: String },
    /// A resource of the Gateway API may not be listed.
    GatewaysNotListed { resource: String },
    /// No pod was deleted before an API outage, since no Deployment has several.
    NoPodDeleted,
    /// The deleted pod was replaced before the API outage began.
    ReplacedBeforeOutage { workload: String },
    /// How many tables and sequences changed during a backup.
    ChangedDuringBackup { relations: usize },
    /// A Job failed so early that NetworkPolicies may not have admitted its pod yet.
    JobFailedEarly { job: String },
    /// A Job failed, and these delays may be the cause.
    JobDelayed { job: String, delays: Vec<Delay> },
    /// Symptoms that were not tried, since the system did not recover from an earlier one.
    SymptomsNotTried { symptoms: Vec<String> },
    /// A volume of the run could not be deleted.
    VolumeLeft { volume: String },

    /// The Secret with the credentials of an Ingress cannot be read, with the API's message.
    CredentialsUnreadable { namespace: String, secret: String, message: String },
    /// The Secret with the certificate of an Ingress cannot be read, with the API's message.
    CertificateUnreadable { secret: String, message: String },
    /// The manifests lack the Secret with the certificate of an Ingress.
    CertificateMissing { secret: String },
    /// Routes to Services without pods of the deployment.
    RoutesLeadOutside { urls: Vec<String> },
    /// The contract has no load to compare the rate limit of an Ingress with.
    RateLimitWithoutLoad { ingress: String },
    /// One client cannot exceed the rate limit of an Ingress.
    RateLimitTooHigh { ingress: String, per_second: u32 },
    /// One client cannot distinguish the limit of a Traefik Middleware from a lower one.
    MiddlewareLimitUntested { middleware: String, per_second: u32 },
    /// Kinds of Traefik middlewares without which routes were requested.
    MiddlewaresLeftOut { kinds: Vec<String> },
    /// A route of an IngressRoute was not requested.
    RouteNotRequested { ingress_route: String, reason: UntestedRoute },

    /// Free text recorded by an older version of Gauntlet.
    #[serde(untagged)]
    Recorded(String),
}

/// StorageClass, PriorityClass or RuntimeClass.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ClassKind {
    Storage,
    Priority,
    Runtime,
}

/// A container of a Job that appears to run forever.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct JobSidecar {
    pub job: String,
    pub container: String,
}

/// Why a request on a route would prove nothing about the deployment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum UntestedRoute {
    /// The rule matches on more than a host and a path.
    ComplexMatch { rule: String },
    /// The Service points outside the deployment.
    ExternalService { service: String },
    /// No installed controller creates the pods of this custom resource.
    NoController { resource: String, name: String },
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::{Event, Record};

    #[test]
    fn remarks_are_read_as_data_and_as_the_text_of_older_runs() {
        let omitted = Remark::Omitted { kinds: [("APIService".to_owned(), 1)].into() };
        for (field, remark) in [
            (r#""remark":{"kind":"omitted","kinds":{"APIService":1}}"#, omitted),
            (r#""remark":{"kind":"no-pod-deleted"}"#, Remark::NoPodDeleted),
            (r#""text":"not judged: web""#, Remark::Recorded("not judged: web".to_owned())),
        ] {
            let record = Record::new(7, Event::Remark { remark });
            let line = format!(r#"{{"schema":2,"at_ms":7,"event":"remark",{field}}}"#);
            assert_eq!(Record::from_line(&line).unwrap(), record);
            assert_eq!(Record::from_line(&record.to_line().unwrap()).unwrap(), record);
        }
    }
}
