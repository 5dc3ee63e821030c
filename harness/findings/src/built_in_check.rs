//! Built-in checks that apply to every deployment. Reports show them beside the promises of a contract.

/// Behaviour that users can expect, based on the documentation of Kubernetes or of a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BuiltInCheck {
    /// The id that results carry in place of the id of a promise. It must not change once runs have been recorded with
    /// it.
    pub id: &'static str,
    /// The expected behaviour, as the sentence that reports show.
    pub says: &'static str,
    /// The rationale: what goes wrong otherwise.
    pub reason: &'static str,
    /// The title of the documentation page that the built-in check is based on.
    pub reference: &'static str,
    /// The page's full URL, or its path below `https://kubernetes.io/docs/`.
    pub page: &'static str,
}

pub const ACCEPTED: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.accepts-manifests",
    says: "The API accepts every object",
    reason: "Rejected objects are never deployed, and `kubectl apply` leaves the deployment partially applied",
    reference: "Kubernetes documentation, Kubernetes API Concepts",
    page: "reference/using-api/api-concepts/",
};

pub const REFERS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.references-resolve",
    says: "Services, Ingresses, PDBs, NetworkPolicies and autoscalers refer to objects that exist",
    reason: "A selector or a name that matches nothing is not an error in Kubernetes: \
             the object silently has no effect",
    reference: "Kubernetes documentation, Labels and Selectors",
    page: "concepts/overview/working-with-objects/labels/",
};

pub const STARTS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.starts",
    says: "Every workload starts and becomes ready",
    reason: "A rollout waits for pods to become ready, and Services send traffic only to ready pods",
    reference: "Kubernetes documentation, Pod Lifecycle, Container probes",
    page: "concepts/workloads/pods/pod-lifecycle/#container-probes",
};

pub const HELM: BuiltInCheck = BuiltInCheck {
    id: "helm.commands-succeed",
    says: "Helm can install, test and uninstall a chart",
    reason: "Helm waits for each hook, and gives up on the release if one fails or does not end",
    reference: "Helm documentation, Chart Hooks",
    page: "https://helm.sh/docs/topics/charts_hooks/",
};

pub const STAYS_READY: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.stays-ready",
    says: "Without a fault no container restarts, and no pod becomes unready or is replaced",
    reason: "Each restart drops client requests, and faults make an unstable container restart more often",
    reference: "Kubernetes documentation, Pod Lifecycle, Container restarts",
    page: "concepts/workloads/pods/pod-lifecycle/#container-restarts",
};

pub const NO_WARNING_EVENTS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.no-warning-events",
    says: "Without a fault the cluster records no repeated warning events",
    reason: "Repeated warnings indicate a problem that will not resolve by itself",
    reference: "Kubernetes documentation, Debug Running Pods",
    page: "tasks/debug/debug-application/debug-running-pod/",
};

pub const ANSWERS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.services-answer",
    says: "Every Service answers",
    reason: "A Service exists so that clients can reach its pods",
    reference: "Kubernetes documentation, Service",
    page: "concepts/services-networking/service/",
};

pub const INGRESS_ROUTES: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.ingress-routes-work",
    says: "Every route of an Ingress leads to a pod that answers",
    reason: "A route without a working backend is only noticed when an external client uses it",
    reference: "Kubernetes documentation, Ingress",
    page: "concepts/services-networking/ingress/",
};

pub const INGRESS_SETTINGS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.ingress-settings-apply",
    says: "Certificates of an Ingress match its hosts, and its annotations take effect",
    reason: "Controllers ignore annotations that they do not understand, and serve their default certificate instead \
             of an invalid one",
    reference: "Kubernetes documentation, Ingress, TLS",
    page: "concepts/services-networking/ingress/#tls",
};

pub const ADMITS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.network-policies-enforced",
    says: "NetworkPolicies block what they deny, and none of the deployment's own connections",
    reason: "A blocked connection silently times out, so a rarely used one may go unnoticed until an outage",
    reference: "Kubernetes documentation, Network Policies",
    page: "concepts/services-networking/network-policies/",
};

pub const PROTECTS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.policies-protect",
    says: "If there are NetworkPolicies, they take effect and keep unrelated pods away from stores",
    reason: "NetworkPolicies are additive, and a pod that no policy selects accepts all traffic, so one mistake \
             silently lifts a restriction",
    reference: "Kubernetes documentation, Network Policies, The two sorts of pod isolation",
    page: "concepts/services-networking/network-policies/#the-two-sorts-of-pod-isolation",
};

pub const RESTARTS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.rolling-restart",
    says: "A rolling restart of every workload completes",
    reason: "Every release, and every changed Secret, replaces all pods in this way",
    reference: "Kubernetes documentation, Performing a Rolling Update",
    page: "tutorials/kubernetes-basics/update/update-intro/",
};

pub const ROLLS_BACK: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.rolls-back",
    says: "A release that does not start can be rolled back",
    reason: "A rollback is the quickest way to recover from a bad release",
    reference: "Kubernetes documentation, Deployments, Rolling Back a Deployment",
    page: "concepts/workloads/controllers/deployment/#rolling-back-a-deployment",
};

pub const UPGRADES: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.upgrades",
    says: "The deployment can be upgraded from the previous release",
    reason: "Some changes are accepted only on a fresh install, such as changed selectors, \
             and first fail in production",
    reference: "Kubernetes documentation, Deployments, Updating a Deployment",
    page: "concepts/workloads/controllers/deployment/#updating-a-deployment",
};

pub const REAPPLIES: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.reapplies",
    says: "The same release can be applied again",
    reason: "Every release applies all objects again, including the unchanged ones",
    reference: "Kubernetes documentation, Declarative Management of Kubernetes Objects",
    page: "tasks/manage-kubernetes-objects/declarative-config/",
};

pub const REPLACES: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.replaces-pods",
    says: "A pod that is lost is replaced",
    reason: "Pods are lost whenever a node fails, and must be replaced without manual intervention",
    reference: "Kubernetes documentation, Pod Lifecycle, Pod lifetime",
    page: "concepts/workloads/pods/pod-lifecycle/#pod-lifetime",
};

pub const KEEPS_DATA: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.keeps-data",
    says: "Committed data survives the replacement of a database's pods",
    reason: "Pods are replaced at any time, and their local file systems are deleted with them",
    reference: "Kubernetes documentation, Persistent Volumes",
    page: "concepts/storage/persistent-volumes/",
};

pub const DUMPS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.backup-jobs",
    says: "A CronJob that dumps a store writes a restorable dump, and fails if the dump fails",
    reason: "Kubernetes knows only the exit code of a Job, so a hidden failure is neither retried nor reported",
    reference: "Kubernetes documentation, Jobs, Handling Pod and container failures",
    page: "concepts/workloads/controllers/job/#handling-pod-and-container-failures",
};

pub const STOPS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.stops-gracefully",
    says: "Containers exit within their grace period",
    reason: "A container that ignores SIGTERM delays every rollout and drain, \
             and is then killed in the middle of its work",
    reference: "Kubernetes documentation, Pod Lifecycle, Termination of Pods",
    page: "concepts/workloads/pods/pod-lifecycle/#pod-termination",
};

pub const HAS_MEMORY: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.has-memory",
    says: "No container is OOM-killed",
    reason: "The kernel kills such a container with SIGKILL, in the middle of its work",
    reference: "Kubernetes documentation, Resource Management for Pods and Containers",
    page: "concepts/configuration/manage-resources-containers/",
};

pub const DRAINS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.drains",
    says: "Every node can be drained, and evicted pods become ready elsewhere",
    reason: "Nodes are drained for every cluster upgrade; a node that cannot be drained blocks the upgrade, \
             or loses all its pods at once",
    reference: "Kubernetes documentation, Safely Drain a Node",
    page: "tasks/administer-cluster/safely-drain-node/",
};

pub const SCALES: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.autoscales",
    says: "Autoscalers add pods under load, and the maximum number of replicas becomes ready",
    reason: "Without spare capacity or resource requests, an autoscaler cannot scale up under load",
    reference: "Kubernetes documentation, Horizontal Pod Autoscaling",
    page: "tasks/run-application/horizontal-pod-autoscale/",
};

pub const SCALES_DOWN: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.scales-down",
    says: "Autoscalers remove pods after the load, down to their minimum",
    reason: "Otherwise a single peak keeps the maximum number of replicas running",
    reference: "Kubernetes documentation, Horizontal Pod Autoscaling",
    page: "tasks/run-application/horizontal-pod-autoscale/#stabilization-window",
};

pub const SERVES: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.keeps-serving",
    says: "A Service with several replicas answers while pods are replaced",
    reason: "A workload has several replicas so that clients are still served while one pod is down",
    reference: "Kubernetes documentation, Disruptions",
    page: "concepts/workloads/pods/disruptions/",
};

pub const SPREADS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.spreads-pods",
    says: "Pods that request zone spreading run in several zones",
    reason: "Otherwise an outage of one zone stops all of the pods",
    reference: "Kubernetes documentation, Pod Topology Spread Constraints",
    page: "concepts/scheduling-eviction/topology-spread-constraints/",
};

pub const KEEPS_RECORDS: BuiltInCheck = BuiltInCheck {
    id: "http.keeps-records",
    says: "Every record that an API has acknowledged can be read back unchanged, without duplicates",
    reason: "A client that gets a 2xx response does not send its data again",
    reference: "RFC 9110, HTTP Semantics, Successful 2xx",
    page: "https://www.rfc-editor.org/rfc/rfc9110#name-successful-2xx",
};

pub const PASSES_OWN_TESTS: BuiltInCheck = BuiltInCheck {
    id: "system.passes-own-tests",
    says: "The deployment's own tests pass",
    reason: "These tests state what the system's authors require of it under faults",
    reference: "Site Reliability Engineering, Testing for Reliability",
    page: "https://sre.google/sre-book/testing-reliability/",
};

pub const SURVIVES_DEPENDENCIES: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.survives-dependency-outage",
    says: "A workload is not restarted while a dependency is down, and recovers by itself",
    reason: "A restart does not bring the dependency back, and all callers restart at once",
    reference: "Kubernetes documentation, Liveness, Readiness, and Startup Probes",
    page: "concepts/configuration/liveness-readiness-startup-probes/",
};

pub const BOUNDS_REQUESTS: BuiltInCheck = BuiltInCheck {
    id: "http.bounds-requests",
    says: "Requests do not hang while a dependency is slow, and latency returns to normal afterwards",
    reason: "Requests without a deadline hold threads and connections until the caller fails too",
    reference: "Site Reliability Engineering, Addressing Cascading Failures",
    page: "https://sre.google/sre-book/addressing-cascading-failures/",
};

pub const SURVIVES_DNS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.survives-dns-outage",
    says: "Workloads recover by themselves after a DNS outage",
    reason: "Cluster DNS can fail like any other workload, and pods may start during the outage",
    reference: "Kubernetes documentation, DNS for Services and Pods",
    page: "concepts/services-networking/dns-pod-service/",
};

pub const HAS_ONE_PRIMARY: BuiltInCheck = BuiltInCheck {
    id: "store.has-one-primary",
    says: "A replicated store returns to one primary, and loses no more than its settings allow",
    reason: "Two primaries accept different writes, and the writes of one primary are later discarded",
    reference: "Redis documentation, Sentinel, Consistency under partitions",
    page: "https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/#consistency-under-partitions",
};

pub const RENEWS_CERTIFICATES: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.renews-certificates",
    says: "Servers present a renewed certificate, without an interruption",
    reason: "Kubernetes updates the files of a Secret, but a server that does not reload the files keeps presenting \
             the old certificate, even after it expires",
    reference: "Kubernetes documentation, Secrets, Using Secrets as files",
    page: "concepts/configuration/secret/#using-secrets-as-files-from-a-pod",
};

pub const SURVIVES_FULL_VOLUME: BuiltInCheck = BuiltInCheck {
    id: "store.survives-full-volume",
    says: "Writes to a full volume fail with an error, and succeed again once there is free space",
    reason: "Volumes are expanded while their pods run, and no controller restarts a pod for that",
    reference: "Kubernetes documentation, Expanding Persistent Volumes Claims",
    page: "concepts/storage/persistent-volumes/#expanding-persistent-volumes-claims",
};

pub const USES_PVCS: BuiltInCheck = BuiltInCheck {
    id: "kubernetes.uses-pvcs",
    says: "A program that writes files uses its PVC",
    reason: "A PVC that is mounted beside the data directory stays empty, and the data is deleted with the pod",
    reference: "Kubernetes documentation, Volumes",
    page: "concepts/storage/volumes/",
};

pub const COMPLETE: BuiltInCheck = BuiltInCheck {
    id: "coverage.complete",
    says: "Every workload, store and backup that a selected scenario applies to can be tested",
    reason: "A store or a backup that was left out would look as if it had passed",
    reference: "Site Reliability Engineering, Testing for Reliability",
    page: "https://sre.google/sre-book/testing-reliability/",
};

/// All built-in checks.
pub const ALL: [BuiltInCheck; 35] = [
    ACCEPTED,
    REFERS,
    STARTS,
    STAYS_READY,
    NO_WARNING_EVENTS,
    HAS_MEMORY,
    ANSWERS,
    INGRESS_ROUTES,
    INGRESS_SETTINGS,
    ADMITS,
    PROTECTS,
    RESTARTS,
    ROLLS_BACK,
    UPGRADES,
    REAPPLIES,
    REPLACES,
    KEEPS_DATA,
    DUMPS,
    STOPS,
    DRAINS,
    SCALES,
    SCALES_DOWN,
    SERVES,
    SPREADS,
    HELM,
    KEEPS_RECORDS,
    PASSES_OWN_TESTS,
    SURVIVES_DEPENDENCIES,
    BOUNDS_REQUESTS,
    SURVIVES_DNS,
    HAS_ONE_PRIMARY,
    RENEWS_CERTIFICATES,
    SURVIVES_FULL_VOLUME,
    USES_PVCS,
    COMPLETE,
];

impl BuiltInCheck {
    /// The URL of the documentation page.
    pub fn url(self) -> String {
        match self.page.starts_with("https://") {
            true => self.page.to_owned(),
            false => format!("https://kubernetes.io/docs/{}", self.page),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn every_built_in_check_has_an_id_and_a_reason_of_its_own() {
        let ids: BTreeSet<&str> = ALL.iter().map(|expected| expected.id).collect();
        let reasons: BTreeSet<&str> = ALL.iter().map(|expected| expected.reason).collect();
        assert_eq!((ids.len(), reasons.len()), (ALL.len(), ALL.len()));
    }
}
