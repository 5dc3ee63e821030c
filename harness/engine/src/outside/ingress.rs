//! Access to hosts through an Ingress. Does no I/O.

use super::EntryPoint;
use gauntlet_manifests::certificate::{covers, secrets_of_ingress};
use gauntlet_manifests::list;
use serde_json::Value;

/// The entry point for a host, if a rule of the Ingress matches the host.
pub fn entry_point(host: &str, ingress: &Value) -> Option<EntryPoint> {
    let mut rules = list(&ingress["spec"], "rules").map(|rule| rule["host"].as_str().unwrap_or("*"));
    rules.find(|rule| covers(rule, host))?;
    let namespace = ingress["metadata"]["namespace"].as_str().unwrap_or("default");
    let secret = |name: &str| (namespace.to_owned(), name.to_owned());
    Some(EntryPoint {
        address: super::address(list(&ingress["status"]["loadBalancer"], "ingress").map(|entry| &entry["ip"])),
        secrets: secrets_of_ingress(ingress, host).into_iter().map(secret).collect(),
        denied: None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_ingress_leads_to_the_hosts_of_its_rules_with_the_certificates_that_it_names() {
        let ingress = json!({
            "metadata": {"name": "shop", "namespace": "shop"},
            "spec": {
                "rules": [{"host": "shop.example"}, {"host": "*.cart.example"}],
                "tls": [{"hosts": ["shop.example"], "secretName": "shop-tls"}],
            },
            "status": {"loadBalancer": {"ingress": [{"hostname": "lb.example"}, {"ip": "10.0.0.9"}]}},
        });
        for (host, expected) in
            [("shop.example", Some(vec!["shop/shop-tls"])), ("a.cart.example", Some(vec![])), ("other.example", None)]
        {
            let found = entry_point(host, &ingress);
            assert!(found.iter().all(|way| way.address.as_deref() == Some("10.0.0.9")), "{host}");
            let secrets =
                found.map(|way| way.secrets.iter().map(|(at, name)| format!("{at}/{name}")).collect::<Vec<_>>());
            assert_eq!(secrets, expected.map(|names| names.into_iter().map(str::to_owned).collect()), "{host}");
        }
        let any = json!({"spec": {"rules": [{}]}});
        assert_eq!(entry_point("shop.example", &any), Some(EntryPoint::default()));
    }
}
