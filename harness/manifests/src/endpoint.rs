//! Services as clients see them: their URLs and the pods behind them.

use super::certificate::ServerCertificate;
use super::workload::Workload;
use super::{Manifest, Manifests, entries, is_tcp, labels, list, target_port};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// A Service with pods behind it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Endpoint {
    /// A name that is unique in the deployment. It is the name that the contract gives, or else the Service's name,
    /// which is followed by the namespace if it is ambiguous.
    pub name: String,
    pub service: String,
    pub namespace: String,
    /// The URL that clients request. Unless the contract sets it, its scheme is `http`, `https` or `grpc` if the pods
    /// have a probe with that protocol on the same port, and `tcp` otherwise.
    pub url: String,
    /// An alternative to a `tcp://` URL, with the protocol that the port's name or number suggests. Clients use this
    /// URL instead if the server answers it before the first fault.
    pub suggested_url: Option<String>,
    /// The address of the host, if it is not a Service and cannot be resolved through DNS alone.
    pub address: Option<String>,
    /// Whether the Service has no cluster IP, so that clients find its pods through DNS.
    pub is_headless: bool,
    /// Whether the client stops at the first failed request. This is set if the address is a pod's IP, which may be
    /// reassigned to another pod.
    pub ends_at_failure: bool,
    /// The deployment's own ingress controller through which clients reach the endpoint, if any.
    pub entrance: Option<Entrance>,
    /// The certificate that the server must present if the URL uses TLS.
    pub certificate: ServerCertificate,
    /// The ingress controller's reason for not serving the host.
    pub denied: Option<String>,
    /// The expected HTTP status.
    pub expect: Option<u16>,
    /// The name of the token, defined in the contract, that clients send with each request.
    pub token: Option<String>,
    /// Whether an error response counts as a failure. This is the case if a contract names the URL, or if the request
    /// goes through an ingress controller to the path of the backend's probe.
    pub is_from_contract: bool,
    /// The id of the promise that is broken if the endpoint does not respond, if there is such a promise.
    pub promise: Option<String>,
    /// The request rate, if a contract sets one.
    pub requests_per_second: Option<u32>,
    /// Labels of the pods that answer.
    pub labels: BTreeMap<String, String>,
    /// Further labels that the Service selects and that the pods get only at run time, such as a leader label.
    pub role: BTreeMap<String, String>,
    /// The number of pods that answer.
    pub replicas: u64,
}

impl Endpoint {
    /// Whether this object is the endpoint's Service.
    fn is_of(&self, object: &Value) -> bool {
        object["kind"] == "Service"
            && object["metadata"]["name"] == self.service
            && object["metadata"]["namespace"].as_str().unwrap_or("default") == self.namespace
    }

    /// The host of the endpoint's URL.
    pub fn host(&self) -> &str {
        let rest = self.url.split("://").nth(1).unwrap_or(&self.url);
        rest.split(['/', ':']).next().unwrap_or(rest)
    }

    /// Returns a URL that also works for a client in another namespace. The short name of a headless Service is
    /// expanded to `NAME.NAMESPACE.svc`, because the client looks it up in DNS. Other URLs are unchanged, because
    /// clients reach other Services by IP address.
    pub fn resolvable_url(&self) -> String {
        let Self { service, namespace, url, .. } = self;
        match self.is_headless && self.host() == service {
            true => url.replacen(&format!("://{service}"), &format!("://{service}.{namespace}.svc"), 1),
            false => url.clone(),
        }
    }

    /// The port of the endpoint's URL.
    pub fn port(&self) -> Option<u64> {
        let (scheme, rest) = self.url.split_once("://")?;
        let stated = rest.split('/').next()?.rsplit_once(':').map(|(_, port)| port.parse().ok());
        stated.unwrap_or(match scheme {
            "http" | "h2c" | "ws" | "sse" => Some(80),
            "https" | "h2" | "wss" | "sses" => Some(443),
            _ => None,
        })
    }

    /// Whether clients reach the endpoint from outside, by an Ingress or Gateway host, rather than by Service name or
    /// pod address.
    pub fn is_outside(&self) -> bool {
        let host = self.host();
        let inside = format!("{}.{}", self.service, self.namespace);
        let is_service = host == self.service || host == inside || host.starts_with(&format!("{inside}."));
        !is_service && host.parse::<Ipv4Addr>().is_err()
    }
}

/// The Ingress and the ingress controller through which clients reach an endpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entrance {
    /// The name of the Ingress, which is in the endpoint's namespace.
    pub ingress: String,
    /// The namespace and name of the controller's Service.
    pub service: (String, String),
}

/// The pods of a Service, each of which is reached at an address of its own.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Members {
    pub service: String,
    pub namespace: String,
    /// Labels of the Service's pods.
    pub labels: BTreeMap<String, String>,
    /// The pods' port, by number or by name.
    pub port: Value,
}

/// The headless Services of long-running workloads. A Service is included only if it targets a TCP port that the
/// containers declare or that a probe uses.
pub fn headless(objects: &[Value]) -> Vec<Members> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let to_endpoints = |workload: &Workload<'_>, service: &Manifest| {
        let is_known = |port: &u16| {
            workload.listed_ports().iter().any(|(_, listed)| listed == port)
                || workload.probed_ports().any(|probed| probed == *port)
        };
        let mut ports = list(&service.object["spec"], "ports").filter(|port| is_tcp(port));
        Some(Members {
            service: service.name().to_owned(),
            namespace: service.namespace().to_owned(),
            labels: workload.labels().into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
            port: ports.find_map(|port| workload.port(target_port(port)).filter(is_known))?.into(),
        })
    };
    let serving = manifests.workloads.iter().filter(|workload| workload.is_serving());
    let found = serving.flat_map(|workload| {
        let services = manifests.services(workload).filter(|service| is_headless(service));
        services.filter_map(|service| to_endpoints(workload, service)).collect::<Vec<Members>>()
    });
    found.collect()
}

/// Returns, for each endpoint's Service, the labels of its pods and the target port that clients use. Headless Services
/// and external hosts are skipped. The result is used to test each pod directly: if only one of many pods does not
/// listen, too few requests through the Service fail to stand out from noise.
pub fn members(objects: &[Value], endpoints: &[Endpoint]) -> Vec<Members> {
    let mut found: Vec<Members> = Vec::new();
    for endpoint in endpoints.iter().filter(|endpoint| !endpoint.is_outside() && !endpoint.is_headless) {
        let is_endpoint_service = |object: &&Value| endpoint.is_of(object);
        let Some(spec) = objects.iter().find(is_endpoint_service).map(|service| &service["spec"]) else { continue };
        let mut ports = list(spec, "ports").filter(|port| is_tcp(port));
        let members = ports.find(|port| port["port"].as_u64() == endpoint.port()).map(|port| Members {
            service: endpoint.service.clone(),
            namespace: endpoint.namespace.clone(),
            labels: labels(&spec["selector"]),
            port: target_port(port).clone(),
        });
        // Several endpoints may use the same Service.
        found.extend(members.filter(|members| !members.labels.is_empty() && !found.contains(members)));
    }
    found
}

/// Returns an endpoint for each Service that selects long-running pods. The endpoint uses the port on which the pods
/// are probed, or else the Service's first TCP port. Headless Services come last.
pub fn endpoints(objects: &[Value]) -> Vec<Endpoint> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let mut used_names = BTreeSet::new();
    let mut services: Vec<&Manifest> = manifests.by_kind("Service").collect();
    services.sort_by_key(|service| is_headless(service));
    let services = services.into_iter().filter_map(|service| {
        let workload =
            manifests.behind(service).find(|workload| workload.is_serving() && workload.initial_replicas() > 0)?;
        let namespace = service.namespace();
        let name = service.name();
        let is_name_unused = used_names.insert(name);
        let url = url(service, workload)?;
        Some(Endpoint {
            name: if is_name_unused { name.to_owned() } else { format!("{name}.{namespace}") },
            service: name.to_owned(),
            namespace: namespace.to_owned(),
            suggested_url: suggested_url(service, &url),
            url,
            is_headless: is_headless(service),
            labels: workload.labels().into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
            replicas: workload.initial_replicas(),
            ..Endpoint::default()
        })
    });
    services.collect()
}

/// One endpoint for each Service that selects pods by role. Such a Service selects the pods of one of these workloads
/// only after they get further labels at run time, such as a leader label. Only a running cluster shows whether any pod
/// gets those labels.
pub fn of_roles(manifests: &Manifests<'_>, workloads: &[&Workload<'_>]) -> Vec<Endpoint> {
    let to_endpoint = |service: &Manifest, workload: &Workload<'_>| {
        let labels = workload.labels();
        let selector = || entries(&service.object["spec"]["selector"]);
        let owned = |(key, value): (&str, &str)| (key.to_owned(), value.to_owned());
        let role: BTreeMap<_, _> =
            selector().filter(|(key, value)| labels.get(key) != Some(value)).map(owned).collect();
        let shares_labels = role.len() < selector().count() && service.namespace() == workload.namespace;
        let url = url(service, workload).filter(|_| shares_labels)?;
        let stable = labels.iter().filter(|(key, _)| !role.contains_key(**key));
        Some(Endpoint {
            name: service.name().to_owned(),
            service: service.name().to_owned(),
            namespace: service.namespace().to_owned(),
            suggested_url: suggested_url(service, &url),
            url,
            labels: stable.map(|(key, value)| owned((key, value))).collect(),
            role,
            replicas: 1,
            ..Endpoint::default()
        })
    };
    let selects_a_template = |service: &Manifest| manifests.behind(service).next().is_some();
    let services = manifests.by_kind("Service").filter(|service| !is_headless(service) && !selects_a_template(service));
    let closest_endpoint = |service: &Manifest| {
        let endpoints = workloads.iter().filter_map(|workload| to_endpoint(service, workload));
        endpoints.min_by_key(|endpoint| endpoint.role.len())
    };
    services.filter_map(closest_endpoint).collect()
}

/// Whether a Service has no cluster IP.
pub fn is_headless(service: &Manifest) -> bool {
    service.object["spec"]["clusterIP"] == "None"
}

/// Removes the endpoints of headless Services that probably exist only so that pods can find each other.
///
/// A headless Service is kept if a contract names a URL for it, or if all of these conditions are true:
///
/// - Its pods do not belong to a store, and have no other Service with a cluster IP.
/// - Its pods declare or probe the Service's port.
/// - If the pods have an earlier headless Service, this one uses another port and publishes only ready pods.
pub fn without_peer_discovery(
    mut endpoints: Vec<Endpoint>,
    objects: &[Value],
    is_of_store: impl Fn(&Endpoint) -> bool,
) -> Vec<Endpoint> {
    let declared = headless(objects);
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let mut earlier: Vec<Endpoint> = Vec::new();
    endpoints.retain(|endpoint| {
        let service = manifests.find("Service", &endpoint.namespace, &endpoint.service);
        let has_unready_pods =
            service.is_some_and(|manifest| manifest.object["spec"]["publishNotReadyAddresses"] == true);
        let leads_to_new_port = earlier
            .iter()
            .filter(|other| other.namespace == endpoint.namespace && other.labels == endpoint.labels)
            .all(|other| other.is_headless && other.port() != endpoint.port() && !has_unready_pods);
        earlier.push(endpoint.clone());
        let is_declared = declared.iter().any(|members| {
            (&members.namespace, &members.service) == (&endpoint.namespace, &endpoint.service)
                && members.port.as_u64() == endpoint.port()
        });
        !endpoint.is_headless
            || endpoint.is_from_contract
            || (leads_to_new_port && is_declared && !is_of_store(endpoint))
    });
    endpoints
}

/// Returns an additional endpoint for each TCP port of these endpoints' Services that no endpoint uses yet. Those ports
/// must accept connections too.
pub fn further_ports(objects: &[Value], endpoints: &[Endpoint]) -> Vec<Endpoint> {
    /// The rate is low, because these ports only get a connection check and some Services have a dozen.
    const REQUESTS_PER_SECOND: u32 = 5;
    let to_endpoints = |service: &Value| {
        let with_cluster_ip = endpoints.iter().filter(|endpoint| !endpoint.is_outside() && !endpoint.is_headless);
        let service_endpoints: Vec<&Endpoint> = with_cluster_ip.filter(|endpoint| endpoint.is_of(service)).collect();
        let is_already_tested = |port: u64| {
            service_endpoints
                .iter()
                .any(|endpoint| endpoint.url.split(['/', ' ']).any(|part| part.ends_with(&format!(":{port}"))))
        };
        let ports =
            list(&service["spec"], "ports").filter(|port| is_tcp(port)).filter_map(|port| port["port"].as_u64());
        let further = |port: u64| {
            let first = service_endpoints.first()?;
            Some(Endpoint {
                name: format!("{} (port {port})", first.service),
                url: format!("tcp://{}.{}.svc:{port}", first.service, first.namespace),
                suggested_url: None,
                expect: None,
                token: None,
                is_from_contract: false,
                requests_per_second: Some(REQUESTS_PER_SECOND),
                ..Endpoint::clone(first)
            })
        };
        ports.filter(|port| !is_already_tested(*port)).filter_map(further).collect::<Vec<Endpoint>>()
    };
    objects.iter().filter(|object| object["kind"] == "Service").flat_map(to_endpoints).collect()
}

fn url(service: &Manifest, workload: &Workload<'_>) -> Option<String> {
    let spec = &service.object["spec"];
    let ports = || list(spec, "ports").filter(|port| is_tcp(port));
    let pod_port = |port: &Value| workload.port(target_port(port));
    // Clients of a headless Service connect to a pod.
    let client_port =
        |port: &Value| if is_headless(service) { pod_port(port).map(u64::from) } else { port["port"].as_u64() };
    let host = format!("{}.{}.svc", service.name(), service.namespace());
    let probed = ports().find_map(|port| {
        let to = pod_port(port)?;
        let port = client_port(port)?;
        let gets = || workload.probes_on("httpGet", to);
        if let Some(get) = gets().find(|get| get["scheme"] != "HTTPS") {
            return Some(format!("http://{host}:{port}{}", probed_path(get)));
        }
        // A probe with `host` targets another host.
        if let Some(get) = gets().find(|get| get["host"].is_null()) {
            return Some(format!("https://{host}:{port}{}", probed_path(get)));
        }
        workload.probes_on("grpc", to).next().map(|_| format!("grpc://{host}:{port}"))
    });
    probed.or_else(|| Some(format!("tcp://{host}:{}", ports().find_map(client_port)?)))
}

/// Returns the path of an `httpGet` probe. A missing leading slash is added, as the kubelet does.
fn probed_path(get: &Value) -> String {
    let path = get["path"].as_str().unwrap_or_default();
    format!("/{}", path.strip_prefix('/').unwrap_or(path))
}

/// Suggests a URL with a specific protocol in place of `url`, because pods without an HTTP probe may still serve HTTP.
/// Applies only if `url` begins with `tcp://`, in which case it refers to the Service's first TCP port.
fn suggested_url(service: &Manifest, url: &str) -> Option<String> {
    let address = url.strip_prefix("tcp://")?;
    let port = list(&service.object["spec"], "ports").find(|port| is_tcp(port))?;
    let names = [&port["appProtocol"], &port["name"], target_port(port)].map(|name| name.as_str().unwrap_or_default());
    let names_protocol = |protocol: &str| names.iter().any(|name| name.split('-').any(|word| word == protocol));
    if names_protocol("dns") || port["port"] == 53 {
        return Some(format!("dns://{address}"));
    }
    // The path is `/robots.txt` because it is cheap to serve, whereas `/` may be expensive.
    let is_http = names_protocol("http") || names_protocol("web") || port["port"] == 80 || port["port"] == 8080;
    is_http.then(|| format!("http://{address}/robots.txt"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHOP: &str = r#"
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          ports: [{name: metrics, containerPort: 9090}, {name: http, containerPort: 3000}]
          readinessProbe: {httpGet: {path: /health, port: http}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  selector: {matchLabels: {app: db}}
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, ports: [{containerPort: 5432}]}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [{port: 9090}, {port: 80, targetPort: http}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: db, namespace: shop}, spec: {selector: {app: db}, ports: [{port: 1, targetPort: 5432}]}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: rates, namespace: shop}, spec: {selector: {matchLabels: {app: rates}}, template: {metadata: {labels: {app: rates}}, spec: {containers: [{name: rates, livenessProbe: {grpc: {port: 5000}}}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: rates, namespace: shop}, spec: {selector: {app: rates}, ports: [{port: 5000}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: db-members, namespace: shop}, spec: {clusterIP: None, selector: {app: db}, ports: [{port: 5432}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: elsewhere, namespace: shop}, spec: {type: ExternalName, externalName: example.com}}
---
{apiVersion: v1, kind: Service, metadata: {name: unused, namespace: shop}, spec: {selector: {app: unused}, ports: [{port: 80}]}}
"#;

    #[test]
    fn endpoint_url_follows_the_probe() {
        let found = endpoints(&crate::yaml::parse_all("m", SHOP).unwrap());
        let found: Vec<(&str, &str, u64)> = found.iter().map(|e| (&*e.name, &*e.url, e.replicas)).collect();
        assert_eq!(
            found,
            [
                ("web", "http://web.shop.svc:80/health", 2),
                ("db", "tcp://db.shop.svc:1", 1),
                ("rates", "grpc://rates.shop.svc:5000", 1),
                ("db-members", "tcp://db-members.shop.svc:5432", 1),
            ]
        );
    }

    #[test]
    fn a_port_without_a_probe_suggests_its_protocol() {
        for (port, expected) in [
            ("port: 1", None),
            ("port: 1, name: https", None),
            ("port: 1, name: http-api", Some("http://db.shop.svc:1/robots.txt")),
            ("port: 1, appProtocol: http", Some("http://db.shop.svc:1/robots.txt")),
            ("port: 80", Some("http://db.shop.svc:80/robots.txt")),
            ("port: 53", Some("dns://db.shop.svc:53")),
        ] {
            let text = SHOP.replace("port: 1, targetPort", &format!("{port}, targetPort"));
            let found = endpoints(&crate::yaml::parse_all("m", &text).unwrap());
            assert_eq!(found[0].suggested_url, None, "its probe shows its protocol");
            assert_eq!(found[1].suggested_url.as_deref(), expected, "{port}");
        }
    }

    #[test]
    fn a_service_has_a_role_if_it_selects_a_label_that_no_template_has() {
        for (selector, expected) in [
            ("{app: web, leader: 'true'}", vec![("unused", vec!["leader"])]),
            ("{app: unused, leader: 'true'}", vec![]),
            ("{leader: 'true'}", vec![]),
            ("{app: web}", vec![]),
        ] {
            let objects = crate::yaml::parse_all("m", &SHOP.replace("{app: unused}", selector)).unwrap();
            let manifests = Manifest::rendered(&objects);
            let manifests = Manifests::new(&manifests);
            let found = of_roles(&manifests, &Vec::from_iter(&manifests.workloads));
            let roles =
                found.iter().map(|endpoint| (&*endpoint.name, endpoint.role.keys().map(String::as_str).collect()));
            assert_eq!(roles.collect::<Vec<(&str, Vec<&str>)>>(), expected, "{selector}");
        }
    }

    #[test]
    fn the_path_of_a_probe_begins_with_one_slash() {
        for (path, expected) in [(Some("/up"), "/up"), (Some("rest/up"), "/rest/up"), (Some(""), "/"), (None, "/")] {
            assert_eq!(probed_path(&serde_json::json!({"path": path})), expected);
        }
    }

    #[test]
    fn https_probe_gives_an_https_endpoint() {
        let text = SHOP.replace("{path: /health, port: http}", "{path: /health, port: http, scheme: HTTPS}");
        let found = endpoints(&crate::yaml::parse_all("m", &text).unwrap());
        assert_eq!(found[0].url, "https://web.shop.svc:80/health");
    }

    #[test]
    fn every_port_of_a_service_is_known() {
        let objects: Vec<Value> = crate::yaml::parse_all("m", SHOP).unwrap();
        let found = further_ports(&objects, &endpoints(&objects));
        let found: Vec<(&str, &str)> = found.iter().map(|e| (&*e.name, &*e.url)).collect();
        assert_eq!(found, [("web (port 9090)", "tcp://web.shop.svc:9090")]);
    }

    #[test]
    fn headless_members_use_a_declared_port() {
        let found = |port: &str| {
            let text = SHOP.replace("ports: [{port: 5432}]", &format!("ports: [{{port: {port}}}]"));
            let found = headless(&crate::yaml::parse_all("m", &text).unwrap());
            found.into_iter().map(|endpoint| (endpoint.service, endpoint.port)).collect::<Vec<_>>()
        };
        assert_eq!(found("5432"), [("db-members".to_owned(), 5432.into())]);
        assert_eq!(found("5433"), []);
    }

    #[test]
    fn a_headless_service_is_asked_if_it_is_the_only_way_to_an_application_or_a_request_names_it() {
        let alone = SHOP.replace("spec: {selector: {app: db}, ports", "spec: {selector: {app: none}, ports");
        let undeclared = alone.replace("ports: [{port: 5432}]", "ports: [{port: 5433}]");
        for (text, is_store, is_named, expected) in [
            (alone.as_str(), false, false, true),
            (&alone, true, false, false),
            (&undeclared, false, false, false),
            (SHOP, false, false, false),
            (SHOP, true, true, true),
        ] {
            let objects: Vec<Value> = crate::yaml::parse_all("m", text).unwrap();
            let mut all = endpoints(&objects);
            all.iter_mut().for_each(|endpoint| endpoint.is_from_contract = is_named);
            let asked = without_peer_discovery(all, &objects, |_| is_store);
            assert_eq!(asked.iter().any(|endpoint| endpoint.is_headless), expected, "{is_store} {is_named}");
        }
    }

    #[test]
    fn a_second_headless_service_is_asked_if_it_leads_to_another_port_of_ready_pods() {
        let alone = SHOP.replace("spec: {selector: {app: db}, ports", "spec: {selector: {app: none}, ports");
        let alone = alone.replace("{containerPort: 5432}", "{containerPort: 5432}, {containerPort: 22}");
        for (spec, expected) in [
            ("ports: [{port: 22}]", true),
            ("ports: [{port: 5432}]", false),
            ("ports: [{port: 22}], publishNotReadyAddresses: true", false),
        ] {
            let head = "apiVersion: v1, kind: Service, metadata: {name: second, namespace: shop}";
            let text = format!("{alone}---\n{{{head}, spec: {{clusterIP: None, selector: {{app: db}}, {spec}}}}}");
            let objects: Vec<Value> = crate::yaml::parse_all("m", &text).unwrap();
            let asked = without_peer_discovery(endpoints(&objects), &objects, |_| false);
            assert_eq!(asked.iter().any(|endpoint| endpoint.name == "second"), expected, "{spec}");
        }
    }

    #[test]
    fn members_use_the_target_port() {
        let objects: Vec<Value> = crate::yaml::parse_all("m", SHOP).unwrap();
        let mut endpoints = endpoints(&objects);
        endpoints.push(Endpoint { name: "cart".to_owned(), ..endpoints[0].clone() });
        let found = members(&objects, &endpoints);
        let found: Vec<(&str, &str, &Value)> =
            found.iter().map(|endpoint| (&*endpoint.service, &*endpoint.labels["app"], &endpoint.port)).collect();
        assert_eq!(
            found,
            [("web", "web", &"http".into()), ("db", "db", &5432.into()), ("rates", "rates", &5000.into())]
        );
        for (url, port) in [
            ("http://a.b.svc/x", Some(80)),
            ("sse://a.b.svc/x", Some(80)),
            ("h2://a.b.svc/x", Some(443)),
            ("https://a:8443", Some(8443)),
            ("tcp://a:1", Some(1)),
        ] {
            assert_eq!(Endpoint { url: url.to_owned(), ..Endpoint::default() }.port(), port, "{url}");
        }
    }
}
