//! The API resources that nodes and the network use. All are served as `v1`.

use std::fmt;

/// A resource: its API group (empty for the core group), its plural name and its kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct GroupResource {
    pub group: &'static str,
    pub resource: &'static str,
    pub kind: &'static str,
}

/// `leases.coordination.k8s.io`, or `pods` in the core group, as Kubernetes writes it in messages.
impl fmt::Display for GroupResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.group {
            "" => f.write_str(self.resource),
            group => write!(f, "{}.{group}", self.resource),
        }
    }
}

const fn resource(group: &'static str, resource: &'static str, kind: &'static str) -> GroupResource {
    GroupResource { group, resource, kind }
}

pub const API_SERVICES: GroupResource = resource("apiregistration.k8s.io", "apiservices", "APIService");
pub const CLUSTER_ROLES: GroupResource = resource("rbac.authorization.k8s.io", "clusterroles", "ClusterRole");
pub const CLUSTER_TRUST_BUNDLES: GroupResource =
    resource("certificates.k8s.io", "clustertrustbundles", "ClusterTrustBundle");
pub const CONFIG_MAPS: GroupResource = resource("", "configmaps", "ConfigMap");
pub const CORE_EVENTS: GroupResource = resource("", "events", "Event");
pub const ENDPOINT_SLICES: GroupResource = resource("discovery.k8s.io", "endpointslices", "EndpointSlice");
pub const LEASES: GroupResource = resource("coordination.k8s.io", "leases", "Lease");
pub const NAMESPACES: GroupResource = resource("", "namespaces", "Namespace");
pub const NETWORK_POLICIES: GroupResource = resource("networking.k8s.io", "networkpolicies", "NetworkPolicy");
pub const NODES: GroupResource = resource("", "nodes", "Node");
pub const PERSISTENT_VOLUME_CLAIMS: GroupResource = resource("", "persistentvolumeclaims", "PersistentVolumeClaim");
pub const PERSISTENT_VOLUMES: GroupResource = resource("", "persistentvolumes", "PersistentVolume");
pub const POD_CERTIFICATE_REQUESTS: GroupResource =
    resource("certificates.k8s.io", "podcertificaterequests", "PodCertificateRequest");
pub const PODS: GroupResource = resource("", "pods", "Pod");
pub const SECRETS: GroupResource = resource("", "secrets", "Secret");
pub const SERVICE_ACCOUNTS: GroupResource = resource("", "serviceaccounts", "ServiceAccount");
pub const SERVICES: GroupResource = resource("", "services", "Service");
pub const STORAGE_CLASSES: GroupResource = resource("storage.k8s.io", "storageclasses", "StorageClass");
