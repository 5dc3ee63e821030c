//! External access: the addresses that controllers assigned to Ingress and Gateway hosts, and the certificates served
//! there.
//!
//! - `ingress`, `gateway`: the lookup of a host in each API

mod gateway;
mod ingress;

use crate::context::ScenarioContext;
use gauntlet_cluster::Access;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::certificate::{self, ServerCertificate};
use gauntlet_manifests::endpoint::{Endpoint, Entrance};
use gauntlet_model::contract::objective::is_over_tls;
use k8s_openapi::api::core::v1;
use k8s_openapi::api::networking::v1::Ingress;
use kube::Api;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, ListParams};
use serde_json::Value;
use std::collections::BTreeSet;
use std::net::IpAddr;

findings! {
    EndpointWithoutAddress { endpoint: String, host: String } = "endpoint-without-address"
        => format!("skipped: the endpoint {endpoint}, since no controller has published an address for {host}");
    GatewaysNotListed { resource: String } = "gateways-not-listed"
        => format!("hosts of Gateways are looked up by DNS alone: no permission to list {resource}");
}

/// Namespace and name.
type Secret = (String, String);

/// Access to a host through one Ingress or route.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct EntryPoint {
    /// The address published by the controller.
    address: Option<String>,
    /// The TLS Secrets for the host. Without any, the controller uses its default certificate.
    secrets: BTreeSet<Secret>,
    /// Why the controller does not serve the host.
    denied: Option<String>,
}

/// The cluster's Ingresses, Gateways and routes.
struct Entrances {
    ingresses: Vec<Value>,
    gateways: Vec<Value>,
    /// HTTPRoutes and GRPCRoutes.
    routes: Vec<Value>,
}

impl ScenarioContext {
    /// Resolves the addresses of Ingress and Gateway hosts. Endpoints that no controller serves get no requests.
    pub(crate) async fn find_ways_in(&mut self) -> Result<(), Error> {
        if !self.endpoints.iter().any(Endpoint::is_outside) {
            return Ok(());
        }
        let entrances = self.entrances().await?;
        let mut reached = Vec::new();
        let mut without_address = Vec::new();
        for endpoint in self.endpoints.iter() {
            if !endpoint.is_outside() {
                reached.push(endpoint.clone());
                continue;
            }
            if let Some(Entrance { service: (namespace, name), .. }) = &endpoint.entrance {
                let service = Api::<v1::Service>::namespaced(self.access().client.clone(), namespace).get(name).await;
                let service = service.with_context(|| format!("cannot read Service {namespace}/{name}"))?;
                reached.push(Endpoint { address: service.spec.and_then(|spec| spec.cluster_ip), ..endpoint.clone() });
                continue;
            }
            match choose(&entrances.entry_points(endpoint.host())) {
                Some(EntryPoint { address, secrets, denied }) => {
                    let certificate = match is_over_tls(&endpoint.url) {
                        true => expected_certificates(self.access(), &secrets).await?,
                        false => ServerCertificate::Any,
                    };
                    reached.push(Endpoint { address, certificate, denied, ..endpoint.clone() });
                }
                None => {
                    without_address.push(endpoint.clone());
                    self.remark(EndpointWithoutAddress {
                        endpoint: endpoint.name.clone(),
                        host: endpoint.host().to_owned(),
                    })
                }
            }
        }
        self.deployed_mut().live.endpoints = reached.into();
        self.deployed_mut().endpoints_without_address = without_address.into();
        Ok(())
    }

    async fn entrances(&self) -> Result<Entrances, Error> {
        let ingresses: Api<Ingress> = Api::all(self.access().client.clone());
        let ingresses = ingresses.list(&ListParams::default()).await.with_context(|| "cannot list ingresses")?;
        let ingresses =
            ingresses.items.iter().map(|ingress| serde_json::to_value(ingress).unwrap_or_default()).collect();
        let gateways = self.list_gateway_objects("Gateway").await?;
        let mut routes = Vec::new();
        if !gateways.is_empty() {
            routes = self.list_gateway_objects("HTTPRoute").await?;
            routes.extend(self.list_gateway_objects("GRPCRoute").await?);
        }
        Ok(Entrances { ingresses, gateways, routes })
    }

    /// Lists Gateway API objects. Empty if the CRD is not installed or listing is forbidden.
    async fn list_gateway_objects(&self, kind: &str) -> Result<Vec<Value>, Error> {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk("gateway.networking.k8s.io", "v1", kind));
        let api: Api<DynamicObject> = Api::all_with(self.access().client.clone(), &resource);
        match api.list(&ListParams::default()).await {
            Ok(found) => Ok(found.items.iter().map(|object| with_kind(object, kind)).collect()),
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(vec![]),
            Err(kube::Error::Api(status)) if status.code == 403 => {
                self.remark(GatewaysNotListed { resource: resource.plural.clone() });
                Ok(vec![])
            }
            Err(error) => Err(error).with_context(|| format!("cannot list {}", resource.plural)),
        }
    }
}

/// Sets `kind`, which list items lack.
fn with_kind(object: &DynamicObject, kind: &str) -> Value {
    let mut object = serde_json::to_value(object).unwrap_or_default();
    object["kind"] = kind.into();
    object
}

impl Entrances {
    /// The entry points for a host, from Ingresses and routes. Gateway listeners count only if no Ingress or route
    /// matches, because their certificates do not apply to a host that an Ingress serves.
    fn entry_points(&self, host: &str) -> Vec<EntryPoint> {
        let by_ingresses = self.ingresses.iter().filter_map(|ingress| ingress::entry_point(host, ingress));
        let by_routes = gateway::by_routes(host, &self.gateways, &self.routes);
        let entry_points: Vec<EntryPoint> = by_ingresses.chain(by_routes).collect();
        if entry_points.is_empty() { gateway::by_listeners(host, &self.gateways) } else { entry_points }
    }
}

/// Chooses how clients reach a host: through the first entry point that is not denied and has an address. If several
/// usable entry points share that address, clients accept the certificate of any of them. If there are no entry points,
/// clients use DNS. If no entry point is usable, returns one that is denied, or else `None`.
fn choose(entry_points: &[EntryPoint]) -> Option<EntryPoint> {
    if entry_points.is_empty() {
        return Some(EntryPoint::default());
    }
    let served = || entry_points.iter().filter(|entry_point| entry_point.denied.is_none());
    if let Some(address) = served().find_map(|entry_point| entry_point.address.clone()) {
        let at_address = served().filter(|entry_point| entry_point.address.as_ref() == Some(&address));
        let secrets = at_address.flat_map(|entry_point| entry_point.secrets.iter().cloned()).collect();
        return Some(EntryPoint { address: Some(address), secrets, denied: None });
    }
    entry_points.iter().find(|entry_point| entry_point.denied.is_some()).cloned()
}

/// The certificates in these Secrets. A missing Secret is skipped, as an ingress controller would skip it.
async fn expected_certificates(access: &Access, secrets: &BTreeSet<Secret>) -> Result<ServerCertificate, Error> {
    if secrets.is_empty() {
        return Ok(ServerCertificate::ForHost);
    }
    let mut known = Vec::new();
    for (namespace, name) in secrets {
        let api: Api<v1::Secret> = Api::namespaced(access.client.clone(), namespace);
        let found = api.get_opt(name).await.with_context(|| format!("cannot read Secret {namespace}/{name}"))?;
        let file = found.and_then(|secret| secret.data?.remove("tls.crt"));
        known.extend(file.and_then(|file| certificate::first_in(&String::from_utf8_lossy(&file.0))));
    }
    Ok(ServerCertificate::OneOf(known))
}

fn address<'a>(mut candidates: impl Iterator<Item = &'a Value>) -> Option<String> {
    candidates.find_map(|candidate| candidate.as_str().filter(|text| text.parse::<IpAddr>().is_ok())).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn entry_point(address: Option<&str>, secret: &str, denied: Option<&str>) -> EntryPoint {
        let secrets = [("shop".to_owned(), secret.to_owned())].into();
        EntryPoint { address: address.map(str::to_owned), secrets, denied: denied.map(str::to_owned) }
    }

    #[test]
    fn clients_take_a_way_that_is_served() {
        let at = Some("10.0.0.9");
        let both = EntryPoint {
            secrets: [("shop".into(), "a".into()), ("shop".into(), "b".into())].into(),
            ..entry_point(at, "a", None)
        };
        for (entry_points, expected) in [
            (vec![], Some(EntryPoint::default())),
            (vec![entry_point(at, "a", None)], Some(entry_point(at, "a", None))),
            (vec![entry_point(at, "a", None), entry_point(at, "b", None)], Some(both)),
            (
                vec![entry_point(at, "a", None), entry_point(Some("10.0.0.8"), "b", None)],
                Some(entry_point(at, "a", None)),
            ),
            (vec![entry_point(at, "a", Some("why")), entry_point(at, "b", None)], Some(entry_point(at, "b", None))),
            (
                vec![entry_point(None, "b", None), entry_point(at, "a", Some("why"))],
                Some(entry_point(at, "a", Some("why"))),
            ),
            (vec![entry_point(None, "a", None)], None),
        ] {
            assert_eq!(choose(&entry_points), expected, "{entry_points:?}");
        }
    }

    #[test]
    fn the_certificate_of_a_gateway_is_not_right_for_a_host_of_an_ingress() {
        let metadata = json!({"name": "edge", "namespace": "shop"});
        let ingress = json!({
            "metadata": metadata,
            "spec": {
                "rules": [{"host": "shop.example"}],
                "tls": [{"hosts": ["shop.example"], "secretName": "of-ingress"}],
            },
            "status": {"loadBalancer": {"ingress": [{"ip": "10.0.0.9"}]}},
        });
        let gateway = json!({
            "metadata": metadata,
            "spec": {"listeners": [{"hostname": "*.example", "tls": {"certificateRefs": [{"name": "of-gateway"}]}}]},
            "status": {"addresses": [{"value": "10.0.0.9"}]},
        });
        let route = json!({
            "metadata": metadata,
            "spec": {"hostnames": ["cart.example"], "parentRefs": [{"name": "edge"}]},
        });
        let entrances = Entrances { ingresses: vec![ingress], gateways: vec![gateway], routes: vec![route] };
        for (host, secret) in
            [("shop.example", "of-ingress"), ("cart.example", "of-gateway"), ("other.example", "of-gateway")]
        {
            let expected = entry_point(Some("10.0.0.9"), secret, None);
            assert_eq!(choose(&entrances.entry_points(host)), Some(expected), "{host}");
        }
    }
}
