//! Finds ingress rules that name the port of a Service in place of its target port. Policies apply after the Service
//! has translated the port, so such a rule lets no traffic through. Does no I/O.

use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, is_tcp, list, selector, target_port};

/// A Service port that a NetworkPolicy allows, although none of the pods that the policy selects listens on that port.
/// For example, the policy allows port 80, but the Service forwards port 80 to port 8080.
#[derive(Debug, PartialEq, Eq)]
pub struct ServicePort {
    pub workload: String,
    pub service: String,
    pub port: u16,
    pub target_port: u16,
}

impl ServicePort {
    /// Explains why the connection to the target port is expected to work.
    pub fn reason(&self) -> String {
        let Self { service, port, target_port, .. } = self;
        format!("a NetworkPolicy admits it to port {port}, which the Service {service} sends to port {target_port}")
    }
}

pub fn find(manifests: &Manifests<'_>) -> Vec<ServicePort> {
    let mut found = Vec::new();
    for workload in &manifests.workloads {
        for service in manifests.services(workload) {
            for offered in list(&service.object["spec"], "ports").filter(|port| is_tcp(port)) {
                let port = offered["port"].as_u64().and_then(|port| u16::try_from(port).ok());
                let Some((port, target_port)) = port.zip(workload.port(target_port(offered))) else { continue };
                if is_only_for_service(manifests, workload, port) {
                    let service = service.name().to_owned();
                    found.push(ServicePort { workload: workload.name.to_owned(), service, port, target_port });
                }
            }
        }
    }
    found
}

/// Whether a policy for the workload names `port`, although no workload that it selects listens on that port. All
/// selected workloads count, since a policy for several workloads may name the port for any of them.
fn is_only_for_service<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>, port: u16) -> bool {
    let names_port = |policy: &&Manifest| {
        let rules = list(&policy.object["spec"], "ingress");
        selects(policy, workload)
            && rules.flat_map(|rule| list(rule, "ports")).any(|rule_port| rule_port["port"] == port)
    };
    let has_port = |other: &&Workload<'a>| manifests.ports(other).iter().any(|(_, number)| *number == port);
    let policies: Vec<&Manifest> = manifests.by_kind("NetworkPolicy").filter(names_port).collect();
    let mut listeners = manifests.workloads.iter().filter(has_port);
    !policies.is_empty() && !listeners.any(|other| policies.iter().any(|policy| selects(policy, other)))
}

fn selects(policy: &Manifest, workload: &Workload<'_>) -> bool {
    policy.namespace() == workload.namespace
        && selector::selects(&policy.object["spec"]["podSelector"], &workload.labels())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn deployment(name: &str, port: u16) -> Value {
        let labels = json!({"app": name});
        let containers = json!([{"name": name, "image": name, "ports": [{"name": "http", "containerPort": port}]}]);
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": containers}});
        let spec = json!({"selector": {"matchLabels": labels}, "template": template});
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec})
    }

    #[test]
    fn a_port_in_a_policy_is_that_of_a_service_if_none_of_its_pods_has_it() {
        let only_web = json!({"matchLabels": {"app": "web"}});
        for (pods, port, is_found) in [(&only_web, 80, true), (&only_web, 8080, false), (&json!({}), 80, false)] {
            let service = json!({"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": "http"}]});
            let policy = json!({"podSelector": pods, "ingress": [{"ports": [{"port": port}]}]});
            let all = Manifest::rendered(&[
                deployment("web", 8080),
                deployment("proxy", 80),
                json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": service}),
                json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "p"},
                    "spec": policy}),
            ]);
            assert_eq!(find(&Manifests::new(&all)).len(), usize::from(is_found), "{pods} {port}");
        }
    }
}
