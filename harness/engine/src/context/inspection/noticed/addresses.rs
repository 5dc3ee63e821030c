//! Tracks the IP address of each ready pod that has its own DNS name, such as a StatefulSet's pod, during a scenario.

use crate::context::InspectionContext;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::view::Snapshot;
use gauntlet_histories::checkers::dns::PodAddress;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

/// Address changes in chronological order.
#[derive(Debug, Default)]
pub struct PodAddresses(Vec<PodAddress>);

impl PodAddresses {
    pub fn observe(&mut self, snapshot: &Snapshot, since_us: u64) {
        let has_name = |pod: &Pod| pod.spec.as_ref().is_some_and(|spec| spec.subdomain.is_some());
        for pod in snapshot.pods.iter().filter(|pod| has_name(pod)) {
            let address = pod.status.as_ref().and_then(|status| status.pod_ip.clone()).filter(|_| is_ready(pod));
            let pod = pod.name_any();
            if self.0.iter().rfind(|last| last.pod == pod).is_none_or(|last| last.address != address) {
                self.0.push(PodAddress { pod, address, since_us });
            }
        }
    }
}

impl InspectionContext {
    /// The addresses of ready StatefulSet pods since the scenario began, in chronological order.
    pub fn pod_addresses(&self) -> Vec<PodAddress> {
        self.noticed.pod_addresses.lock().0.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    #[test]
    fn a_pod_has_its_address_while_it_is_ready() {
        let mut addresses = PodAddresses::default();
        for (at_us, (ip, ready)) in (0..).zip([("a", "True"), ("a", "True"), ("b", "False"), ("b", "True")]) {
            let status = json!({"podIP": ip, "conditions": [{"type": "Ready", "status": ready}]});
            let spec = json!({"containers": [], "subdomain": "db"});
            let pod = serde_json::from_value(json!({"metadata": {"name": "db-0"}, "spec": spec, "status": status}));
            addresses.observe(&Snapshot { pods: vec![Arc::new(pod.unwrap())], ..Snapshot::default() }, at_us);
        }
        let seen: Vec<_> = addresses.0.iter().map(|change| (change.since_us, change.address.as_deref())).collect();
        assert_eq!(seen, [(0, Some("a")), (2, None), (3, Some("b"))]);
    }
}
