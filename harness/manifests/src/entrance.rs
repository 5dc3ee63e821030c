//! Endpoints that go through an ingress controller which is part of the deployment itself.

use super::endpoint::{Endpoint, Entrance};
use super::pod_template::service_account;
use super::workload::Workload;
use super::{Manifest, Manifests, list, rights};
use gauntlet_findings::built_in_check::INGRESS_ROUTES;
use serde_json::Value;

/// Creates an endpoint for each Ingress route whose ingress controller is among `objects`. A route is included only if
/// its backend is the Service of one of the `direct` endpoints. `is_real` must return false for a container that is
/// replaced by a stub, because a stubbed controller routes nothing.
pub fn endpoints(objects: &[Value], direct: &[Endpoint], is_real: impl Fn(&Value) -> bool) -> Vec<Endpoint> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let mut found: Vec<Endpoint> = Vec::new();
    for ingress in manifests.by_kind("Ingress") {
        let Some((controller, service)) = controller(&manifests, ingress, &is_real) else { continue };
        let rules = list(&ingress.object["spec"], "rules");
        for (host, path) in
            rules.flat_map(|rule| list(&rule["http"], "paths").map(|path| (rule["host"].as_str(), path)))
        {
            let is_behind = |endpoint: &&Endpoint| {
                !endpoint.is_outside()
                    && endpoint.namespace == ingress.namespace()
                    && path["backend"]["service"]["name"] == *endpoint.service
            };
            let Some(backend) = direct.iter().find(is_behind) else { continue };
            let RouteUrl { url, is_probed } = url(ingress, host, path, backend, service);
            let number = found.iter().filter(|endpoint| endpoint.service == backend.service).count() + 1;
            let name =
                format!("{}-by-ingress{}", backend.name, if number > 1 { format!("-{number}") } else { String::new() });
            let service = (service.namespace().to_owned(), service.name().to_owned());
            found.push(Endpoint {
                is_headless: false,
                name,
                url,
                is_from_contract: is_probed,
                promise: Some(INGRESS_ROUTES.id.to_owned()),
                replicas: backend.replicas.min(controller.initial_replicas()),
                entrance: Some(Entrance { ingress: ingress.name().to_owned(), service }),
                ..backend.clone()
            });
        }
    }
    found
}

/// Finds the ingress controller that serves an Ingress, and returns it with its Service. The IngressClass must be among
/// the manifests. A workload counts as a controller if RBAC allows it to watch Ingresses and it has a Service with an
/// HTTP port. If there are several, one whose name contains the name of the class is preferred.
fn controller<'a, 'm>(
    manifests: &'m Manifests<'a>,
    ingress: &Manifest,
    is_real: &impl Fn(&Value) -> bool,
) -> Option<(&'m Workload<'a>, &'a Manifest)> {
    let class =
        manifests.by_kind("IngressClass").find(|class| match ingress.object["spec"]["ingressClassName"].as_str() {
            Some(name) => class.name() == name,
            None => class.object["metadata"]["annotations"]["ingressclass.kubernetes.io/is-default-class"] == "true",
        })?;
    let watches = |workload: &&Workload<'a>| {
        let account = service_account(workload.spec());
        workload.containers().all(is_real) && rights::may_watch(manifests, (workload.namespace, account), "ingresses")
    };
    let candidates = manifests.workloads.iter().filter(watches).filter_map(|workload| {
        Some((workload, manifests.services(workload).find(|service| port(service, 80).is_some())?))
    });
    candidates.min_by_key(|(workload, _)| !workload.name.contains(class.name()))
}

/// The port of a controller's Service for HTTP (80) or HTTPS (443).
fn port(service: &Manifest, standard_port: u64) -> Option<u64> {
    let names = if standard_port == 80 { ["web", "http"] } else { ["websecure", "https"] };
    let mut ports = list(&service.object["spec"], "ports");
    ports.find(|port| port["port"] == standard_port || names.iter().any(|name| port["name"] == *name))?["port"].as_u64()
}

/// The URL through which clients reach a route of an Ingress.
struct RouteUrl {
    url: String,
    /// Whether a request to the URL must succeed. This is true if the URL has the path of the backend's probe, and the
    /// Ingress has no controller annotation, which might rewrite or reject the request.
    is_probed: bool,
}

fn url(ingress: &Manifest, host: Option<&str>, route: &Value, backend: &Endpoint, service: &Manifest) -> RouteUrl {
    let is_tls =
        list(&ingress.object["spec"], "tls").any(|tls| list(tls, "hosts").any(|listed| listed.as_str() == host));
    let secure = port(service, 443).filter(|_| is_tls).map(|port| ("https", port));
    let (scheme, port) = secure.unwrap_or(("http", port(service, 80).unwrap_or(80)));
    let host = host.filter(|host| !host.is_empty()).unwrap_or("*.example").replacen('*', "any", 1);
    let prefix = route["path"].as_str().unwrap_or("/");
    let probed = backend.url.strip_prefix("http://").and_then(|rest| rest.find('/').map(|at| &rest[at..]));
    let is_below = |path: &&str| {
        *path == prefix
            || (route["pathType"] != "Exact" && path.starts_with(&format!("{}/", prefix.trim_end_matches('/'))))
    };
    let mut annotations = ingress.object["metadata"]["annotations"].as_object().into_iter().flatten();
    let has_no_ingress_annotations = !annotations.any(|(name, _)| name.contains("ingress"));
    let probed = probed.filter(is_below);
    RouteUrl {
        url: format!("{scheme}://{host}:{port}{}", probed.unwrap_or(prefix)),
        is_probed: probed.is_some() && has_no_ingress_annotations,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::endpoint;

    const SHOP: &str = "
{kind: IngressClass, metadata: {name: edge}}
---
{kind: ClusterRole, metadata: {name: edge}, rules: [{resources: [ingresses], verbs: [list, watch]}]}
---
{kind: ClusterRoleBinding, metadata: {name: edge}, roleRef: {kind: ClusterRole, name: edge},
  subjects: [{kind: ServiceAccount, namespace: default, name: edge}]}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: edge}, spec: {template: {metadata: {labels: {app: edge}},
  spec: {serviceAccountName: edge, containers: [{name: edge, image: edge}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: edge}, spec: {selector: {app: edge}, ports: [{name: web, port: 8000}]}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 3, template: {metadata: {labels: {app: web}},
  spec: {containers: [{name: web, image: web, readinessProbe: {httpGet: {path: /api/ready, port: 80}}}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}
---
{kind: Ingress, metadata: {name: web}, spec: {ingressClassName: edge, rules: [{host: shop.example, http: {paths: [
  {path: /api, pathType: Prefix, backend: {service: {name: web}}}]}}]}}";

    #[test]
    fn requests_go_through_a_real_controller_of_the_class() {
        for (from, to, expected) in [
            ("", "", Some(("http://shop.example:8000/api/ready", true))),
            ("path: /api,", "path: /ap,", Some(("http://shop.example:8000/ap", false))),
            ("ingressClassName: edge", "ingressClassName: other", None),
            ("[ingresses]", "[pods]", None),
            ("image: edge", "image: stub", None),
        ] {
            let objects = crate::yaml::parse_all("shop", &SHOP.replace(from, to)).unwrap();
            let found = endpoints(&objects, &endpoint::endpoints(&objects), |container| container["image"] != "stub");
            assert_eq!(
                found.first().map(|endpoint| (endpoint.url.as_str(), endpoint.is_from_contract)),
                expected,
                "{to}"
            );
            assert!(found.iter().all(|endpoint| endpoint.replicas == 1), "no more than the controller has");
        }
    }
}
