//! Gives each Service of type LoadBalancer an address, as a cloud's controller does. The address is the Service's
//! cluster IP, which pods and nodes can already reach.

use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::object::{list_at, str_at};
use embedded_apimachinery::resource::SERVICES;
use embedded_apimachinery::{Api, Store};
use serde_json::{Value, json};

/// The pause after a failed write.
const RETRY: Duration = Duration::from_secs(1);

/// Assigns addresses. Never returns.
pub(crate) async fn run(api: Arc<dyn Api>, store: Arc<Store>) {
    let mut watcher = store.watch(&[SERVICES]);
    loop {
        watcher.drain();
        let mut wait = Duration::MAX;
        for service in store.list(&SERVICES, None) {
            if let Err(status) = api.modify(&SERVICES, "status", service, &assign).await {
                tracing::warn!(%status, "a load balancer has no address yet");
                wait = RETRY;
            }
        }
        let _ = tokio::time::timeout(wait, watcher.next()).await;
    }
}

/// Gives a LoadBalancer Service an address, unless it has one, for example from the deployment's own controller.
fn assign(service: &mut Value) {
    if str_at(service, "/spec/type") == "LoadBalancer" && list_at(service, "/status/loadBalancer/ingress").is_empty() {
        // With this mode, kube-proxy adds no second set of rules for the address.
        let ingress = json!([{"ip": service["spec"]["clusterIP"], "ipMode": "Proxy"}]);
        service["status"]["loadBalancer"]["ingress"] = ingress;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_load_balancer_without_an_address_gets_one() {
        for (kind, ingress, expected) in [
            ("LoadBalancer", json!(null), "10.96.0.7"),
            ("LoadBalancer", json!([{"ip": "192.0.2.1"}]), "192.0.2.1"),
            ("NodePort", json!(null), ""),
        ] {
            let spec = json!({"type": kind, "clusterIP": "10.96.0.7"});
            let mut service = json!({"spec": spec, "status": {"loadBalancer": {"ingress": ingress}}});
            assign(&mut service);
            assert_eq!(str_at(&service, "/status/loadBalancer/ingress/0/ip"), expected);
        }
    }
}
