//! Lists the API permissions that every run needs, and the additional permissions that each capability needs.

use super::Need;
use gauntlet_model::Capability;
use std::collections::BTreeSet;

/// `(verbs, group, resource, subresource)`.
type Row = (&'static [&'static str], &'static str, &'static str, &'static str);

/// The verbs that a run uses on objects that it creates.
pub const OWNED: [&str; 5] = ["get", "list", "create", "patch", "delete"];

/// The permissions that every run needs.
const ALWAYS: &[Row] = &[
    // Gauntlet watches every resource that decides whether a system is healthy.
    (&["list", "watch"], "", "pods", ""),
    (&["get", "list", "watch"], "", "nodes", ""),
    (&["list", "watch"], "apps", "deployments", ""),
    (&["list", "watch"], "apps", "statefulsets", ""),
    (&["list", "watch"], "apps", "replicasets", ""),
    (&["list", "watch"], "", "replicationcontrollers", ""),
    (&["list", "watch"], "apps", "daemonsets", ""),
    (&["list", "watch"], "batch", "jobs", ""),
    (&["list", "watch"], "policy", "poddisruptionbudgets", ""),
    (&["list", "watch"], "", "events", ""),
    (&["list"], "", "limitranges", ""),
    // Gauntlet lists ServiceAccounts because a pod cannot start until its ServiceAccount exists.
    (&["list"], "", "serviceaccounts", ""),
    (&["list"], "", "persistentvolumeclaims", ""),
    // Discovery of the cluster's features.
    (&["list"], "storage.k8s.io", "storageclasses", ""),
    (&["list"], "storage.k8s.io", "csidrivers", ""),
    (&["list"], "networking.k8s.io", "ingressclasses", ""),
    // Services have the addresses that test clients and pods connect to.
    (&["get", "list"], "", "services", ""),
    // Gauntlet creates the system's namespaces and Secrets, including certificates. It also creates its own client
    // pods, and the NetworkPolicies that allow their traffic.
    (&OWNED, "", "namespaces", ""),
    (&["watch"], "", "namespaces", ""),
    (&OWNED, "", "secrets", ""),
    (&OWNED, "", "pods", ""),
    (&OWNED, "networking.k8s.io", "networkpolicies", ""),
    // Exec and port forwarding use a WebSocket, which is opened with GET. Since Kubernetes 1.35, the API server
    // requires `create` as well as `get`.
    (&["get", "create"], "", "pods", "exec"),
    (&["get", "create"], "", "pods", "portforward"),
    (&["get"], "", "pods", "log"),
    // ConfigMaps may contain credentials, which Gauntlet must know in order to redact them from its reports.
    (&["list"], "", "configmaps", ""),
];

/// Draining a node by evicting its pods.
const DRAINS: &[Row] = &[
    (&["patch"], "", "nodes", ""),
    (&["create"], "", "pods", "eviction"),
    // `kubectl drain` checks whether the pods' DaemonSets still exist.
    (&["get"], "apps", "daemonsets", ""),
];

/// Running the node agent on every node.
const AGENTS: &[Row] = &[(&OWNED, "apps", "daemonsets", "")];

/// Adding ephemeral containers to running pods, and creating probe pods. A ConfigMap is created as the owner of the
/// probe pods.
const ENTERS: &[Row] = &[
    (&["patch"], "", "pods", "ephemeralcontainers"),
    (&OWNED, "", "configmaps", ""),
    (&["get"], "batch", "cronjobs", ""),
    (&["get"], "batch", "jobs", ""),
];

/// Triggering backups manually, and deleting and restoring volumes.
const RESTORES: &[Row] = &[
    (&["get"], "batch", "cronjobs", ""),
    (&OWNED, "batch", "jobs", ""),
    (&["get", "delete"], "", "persistentvolumeclaims", ""),
    (&["get"], "apps", "statefulsets", ""),
    (&["patch"], "apps", "statefulsets", "scale"),
];

/// Creating Gauntlet's own PVCs, and patching their PersistentVolumes.
const VOLUMES: &[Row] = &[(&OWNED, "", "persistentvolumeclaims", ""), (&["get", "patch"], "", "persistentvolumes", "")];

/// What every run needs.
pub fn always() -> BTreeSet<Need> {
    needs_of(ALWAYS)
}

/// The extra permissions that a capability needs. Capabilities that do not use the Kubernetes API need none.
pub fn for_capability(capability: Capability) -> BTreeSet<Need> {
    needs_of(match capability {
        Capability::DrainNodes => DRAINS,
        Capability::CrashContainer | Capability::ShapeNetwork => AGENTS,
        Capability::EnterPods => ENTERS,
        Capability::RestoreData => RESTORES,
        Capability::MakeVolumes => VOLUMES,
        Capability::StopNode
        | Capability::LoseUnsynced
        | Capability::DelayTraffic
        | Capability::StressContainer
        | Capability::FillVolumes
        | Capability::DivertHosts
        | Capability::MapImages
        | Capability::StopApi
        | Capability::EnforcePolicies
        | Capability::LoadPods
        | Capability::MeasureProcessors => &[],
    })
}

fn needs_of(rows: &[Row]) -> BTreeSet<Need> {
    let needs = rows.iter().flat_map(|(verbs, group, resource, subresource)| {
        verbs.iter().map(|verb| Need::new(verb, group, resource, subresource))
    });
    needs.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use Capability::{CrashContainer, DrainNodes, EnterPods, MakeVolumes, RestoreData, ShapeNetwork};

    #[test]
    fn verbs_are_those_of_the_api() {
        const VERBS: [&str; 6] = ["get", "list", "watch", "create", "patch", "delete"];
        let capabilities = [DrainNodes, CrashContainer, ShapeNetwork, EnterPods, RestoreData, MakeVolumes];
        for need in capabilities.into_iter().flat_map(for_capability).chain(always()) {
            assert!(VERBS.contains(&need.verb), "{need}");
        }
    }

    #[test]
    fn optional_permissions_belong_only_to_their_capabilities() {
        for (capability, verb, group, resource, subresource) in [
            (DrainNodes, "patch", "", "nodes", ""),
            (DrainNodes, "create", "", "pods", "eviction"),
            (CrashContainer, "create", "apps", "daemonsets", ""),
            (ShapeNetwork, "create", "apps", "daemonsets", ""),
            (EnterPods, "patch", "", "pods", "ephemeralcontainers"),
            (RestoreData, "create", "batch", "jobs", ""),
            (RestoreData, "patch", "apps", "statefulsets", "scale"),
            (RestoreData, "delete", "", "persistentvolumeclaims", ""),
            (MakeVolumes, "create", "", "persistentvolumeclaims", ""),
            (MakeVolumes, "patch", "", "persistentvolumes", ""),
        ] {
            let need = Need::new(verb, group, resource, subresource);
            assert!(for_capability(capability).contains(&need), "{capability} takes {need}");
            assert!(!always().contains(&need), "{need} is not asked of every run");
        }
    }
}
