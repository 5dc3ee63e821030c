//! Kinds of mistakes, as data that reports turn into sentences. They are serialized in recorded runs, so variants and
//! fields must keep their names.

use super::Creator;
use serde::{Deserialize, Serialize};

/// A mistake found in the manifests. Objects are named like `ConfigMap settings`; amounts are Kubernetes quantities.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum MistakeKind {
    /// The API rejects the object with this message.
    Refused {
        message: String,
    },
    /// The object has only `generateName`.
    MissingName,
    /// A kustomization reads this file, which is not in or below its folder.
    OutsideFile {
        file: String,
    },
    /// A mistake only if `creator` does not supply what the manifests lack.
    Unchecked {
        mistake: Box<MistakeKind>,
        creator: Creator,
    },

    /// A referenced object is missing, or is not in the intended namespace.
    MissingObject {
        reference: Reference,
        object: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        namespace: Option<String>,
    },
    /// The object's pods cannot start without these objects.
    MissingObjects {
        objects: Vec<String>,
    },
    /// A Service has no such port, by number or name.
    MissingPort {
        reference: Reference,
        service: String,
        port: String,
    },
    /// The controller cannot route to a backend: the Service or its port is missing.
    MissingBackend,
    /// A ConfigMap or a Secret has no such key.
    MissingKey {
        object: String,
        key: String,
    },
    /// A ConfigMap has no such file to mount.
    MissingFile {
        config_map: String,
        path: String,
    },
    /// The scale target's kind does not exist in this API version.
    MissingKind {
        api_version: String,
        name: String,
    },
    /// A Service has neither a selector nor endpoints.
    NoEndpoints {
        service: String,
    },
    SelectsNone,
    /// A Service targets a port name that no container of its pods declares.
    MissingTargetPort {
        port: String,
    },
    /// A policy allows ingress on a port name that no container of its pods declares.
    MissingAdmittedPort {
        port: String,
    },
    /// A policy allows egress to a port that the target pods do not declare.
    MissingPeerPort {
        port: String,
    },
    /// A probe uses a port name that its container does not declare.
    MissingProbedPort {
        probe: String,
        container: String,
        port: String,
    },
    /// A hook uses a port name that its container does not declare.
    MissingHookPort {
        hook: String,
        container: String,
        port: String,
    },

    /// The image name is invalid.
    ImageName {
        image: String,
    },
    /// An update stops all pods of a Service at once.
    UpdateStopsAll,
    /// Pods behind a Service are killed at once when they are replaced.
    NoGracePeriod,
    /// A schedule matches no date.
    NeverRuns {
        schedule: String,
    },
    /// A hook still sleeps when pods are killed.
    LongHook {
        container: String,
        seconds: u64,
        killed_after_seconds: u64,
    },
    /// Replicas on different nodes share a volume that only one node at a time can mount.
    SharedClaim {
        claim: String,
    },

    /// A budget allows so many evictions that a store loses its quorum.
    NoQuorum {
        workload: String,
        leaving: u64,
        replicas: u64,
        /// The contract's reason for the quorum size.
        because: String,
    },
    /// A budget allows no eviction with this number of pods.
    NoEviction {
        pods: u64,
    },
    /// A budget allows no eviction once an autoscaler has scaled down.
    NoEvictionAtMinimum {
        pods: u64,
    },
    /// Two budgets select pods of one workload.
    TwoBudgets {
        workload: String,
        other: String,
    },
    /// A budget selects pods of a kind that has no replicas.
    UncountedPods {
        workload: String,
    },

    /// An autoscaler adds no pods, because their limits keep them below its target.
    LimitedUse(LimitedUse),
    /// Another autoscaler scales the same workload.
    TwoAutoscalers {
        other: String,
        workload: String,
    },
    /// An autoscaler scales on a resource for which a container has no request.
    NoRequest {
        resource: String,
        container: String,
    },
    UnknownTimeZone {
        zone: String,
        meant: String,
    },
    /// KEDA rejects these replica counts.
    MinimumAboveMaximum {
        least: u64,
        most: u64,
    },
    IdleNotBelowMinimum {
        idle: u64,
        least: u64,
    },

    /// A policy allows a Service's port instead of its target port.
    PortOfService {
        service: String,
        port: u64,
        reached_on: u64,
    },
    /// Policies block all traffic to the pods of a Service.
    AdmitsNobody {
        ports: Vec<String>,
    },

    /// A quota covers a resource that a container does not specify.
    UncountedContainer {
        counted: String,
        container: String,
    },
    /// Pods need more than a quota allows.
    ExceededQuota {
        counted: String,
        allowed: String,
        wanted: String,
        /// The Job or CronJob of which `wanted` includes one pod, if the other pods fit without it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        job: Option<String>,
    },
    /// A quota holds the pods, but not the surge pod without which a rolling update cannot begin.
    NoRoomForSurge {
        counted: String,
        allowed: String,
        wanted: String,
        deployment: String,
    },
    /// A container's limit exceeds the maximum of a LimitRange.
    ExceededLimit {
        resource: String,
        allowed: String,
        container: String,
        limit: String,
    },

    /// ingress-nginx refuses a pattern with this `pathType`.
    RefusedPath {
        path: String,
        path_type: String,
    },
    /// ingress-nginx refuses a host and path that another Ingress has.
    TakenPath {
        address: String,
        ingress: String,
    },
    /// ingress-nginx knows no such `auth-type`.
    UnknownAuthType {
        auth_type: String,
    },
    /// There is an `auth-type`, and no `auth-secret`.
    NoAuthSecret {
        auth_type: String,
    },
    /// The Secret with an Ingress's credentials is missing.
    MissingCredentials {
        secret: String,
    },
    /// The Secret with an Ingress's credentials has no key `auth`.
    CredentialsWithoutKey {
        secret: String,
    },

    /// A contract names a workload that the manifests do not have.
    MissingWorkload {
        workload: String,
    },
    /// No container of a workload has the variable that sets its connection pool size.
    MissingVariable {
        workload: String,
        variable: String,
    },
    /// The pool size variable is not a number.
    VariableNotNumber {
        workload: String,
        variable: String,
        value: String,
    },
}

/// CPU limits keep pods below their autoscaler's utilization target. Both values are percentages of the requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LimitedUse {
    pub percent: u64,
    pub awaited_percent: u64,
}

/// How an object refers to another.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Reference {
    /// The referring object's pods need the target.
    Pods,
    /// A Secret is for the token of this account.
    Token,
    /// A binding has this role.
    Binding,
    /// A webhook calls the target.
    Webhook,
    /// A route forwards to the target.
    Route,
    /// An autoscaler scales the target.
    Scaling,
    /// A KEDA trigger needs the target.
    Trigger,
    /// This pod DNS name is in use and resolves only if the target exists.
    PodName(String),
    /// The init container of this name waits for the target.
    InitContainer(String),
}
