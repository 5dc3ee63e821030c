//! Translates IngressRoutes, Middlewares and TraefikServices into configuration for Traefik's `file` provider. Pure.
//!
//! Rules: doc.traefik.io/traefik/routing/providers/kubernetes-crd

use super::instance::Instance;
use crate::inspections::ingress::table::{Annotations, Owner, PathKind, Route, service_of};
use crate::inspections::unimplemented::{self, Setting};
use gauntlet_manifests::selector::selects;
use gauntlet_manifests::{Manifest, Manifests, list};
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The name of a middleware that adds the response header `X-Upstream`. It comes last in every chain, so only responses
/// from a Service have that header, and responses from other middlewares do not.
const FROM_SERVICE: &str = "from-service";

/// The middlewares that Gauntlet's Traefik omits. They require credentials, restrict the source address, call other
/// services, or redirect to HTTPS, which a test request only pretends to use.
const LEFT_OUT: [&str; 9] = [
    "basicAuth",
    "digestAuth",
    "errors",
    "forwardAuth",
    "ipAllowList",
    "ipWhiteList",
    "passTLSClientCert",
    "plugin",
    "redirectScheme",
];

/// The omitted middlewares that a test request is assumed to pass, as an HTTPS request with valid credentials would.
const ASSUMED: [&str; 3] = ["basicAuth", "digestAuth", "redirectScheme"];

/// The fields of a reference to a Service that are implemented, or that do not decide whether a pod answers.
const KNOWN_SERVICE_FIELDS: [&str; 9] =
    ["kind", "name", "namespace", "port", "scheme", "weight", "sticky", "strategy", "mirrors"];

/// What is known about a rule before any request is sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RuleStatus {
    Served,
    /// Traefik would not create the route, with the reason.
    Refused(String),
    /// A request would prove nothing about the deployment, with the reason.
    Untested(UntestedRoute),
}

/// One rule of an IngressRoute.
#[derive(Debug, Clone, PartialEq)]
pub struct Rule {
    pub route: Route,
    pub status: RuleStatus,
    /// The namespaces and names of its middlewares.
    pub middlewares: Vec<(String, String)>,
    /// The rule's settings that Gauntlet's Traefik omits, and that could change the response.
    pub unimplemented: Vec<Setting>,
}

/// All rules, and the Traefik configuration that serves them.
#[derive(Debug, Default)]
pub struct Table {
    pub rules: Vec<Rule>,
    /// Kinds of middlewares omitted from the configuration.
    pub left_out: BTreeSet<String>,
    routers: Map<String, Value>,
    middlewares: Map<String, Value>,
    services: Map<String, Value>,
}

struct Reader<'a> {
    manifests: &'a Manifests<'a>,
    instance: &'a Instance,
    /// Whether a running pod in the namespace matches the selector.
    is_running: &'a dyn Fn(&str, &Value) -> bool,
    table: Table,
    /// The unimplemented settings of the rule that is being read.
    unimplemented: Vec<Setting>,
}

/// Builds the table. `is_running` returns whether a running pod in a namespace matches a Service's selector.
pub fn read(manifests: &Manifests<'_>, instance: &Instance, is_running: &dyn Fn(&str, &Value) -> bool) -> Table {
    let mut reader = Reader { manifests, instance, is_running, table: Table::default(), unimplemented: vec![] };
    for route in manifests.by_kind("IngressRoute") {
        for (index, rule) in list(&route.object["spec"], "routes").enumerate() {
            reader.rule(route, index, rule);
        }
    }
    let header = json!({"headers": {"customResponseHeaders": {"X-Upstream": "service"}}});
    reader.table.middlewares.insert(FROM_SERVICE.to_owned(), header);
    reader.table
}

/// The namespaces and names of the middlewares that a rule in the namespace `from` refers to.
pub fn middlewares_of(from: &str, rule: &Value) -> Vec<(String, String)> {
    let named = |reference: &Value| {
        let namespace = reference["namespace"].as_str().filter(|name| !name.is_empty()).unwrap_or(from);
        Some((namespace.to_owned(), reference["name"].as_str()?.to_owned()))
    };
    list(rule, "middlewares").filter_map(named).collect()
}

impl Table {
    /// The rules to request, by their IngressRoute.
    pub fn requested(&self) -> BTreeMap<Owner<'_>, Vec<&Rule>> {
        let mut routes: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for rule in self.rules.iter().filter(|rule| !matches!(rule.status, RuleStatus::Untested(_))) {
            routes.entry(rule.route.owner()).or_default().push(rule);
        }
        routes
    }

    /// Traefik's configuration file. JSON is valid YAML.
    pub fn settings(&self) -> String {
        // Traefik refuses empty sections.
        let sections = [("routers", &self.routers), ("middlewares", &self.middlewares), ("services", &self.services)];
        let http: BTreeMap<&str, &Map<String, Value>> =
            sections.into_iter().filter(|(_, section)| !section.is_empty()).collect();
        json!({"http": http}).to_string()
    }
}

impl<'a> Reader<'a> {
    /// The object that a reference at this depth leads to, if Traefik reads it.
    fn find(&self, kind: &str, namespace: &str, name: &str, depth: u8) -> Result<&'a Manifest, RuleStatus> {
        let is_read = |manifest: &&Manifest| manifest.namespace() == namespace && self.instance.knows(manifest);
        let found = self.manifests.named(kind, name).find(is_read).filter(|_| depth < MAX_DEPTH);
        found.ok_or_else(|| RuleStatus::Refused(format!("there is no {kind} {name} in {namespace}")))
    }

    fn rule(&mut self, route: &Manifest, index: usize, rule: &Value) {
        let matched = rule["match"].as_str().unwrap_or_default();
        let example = example(matched);
        let (host, path) = example.clone().unwrap_or_default();
        let middlewares = middlewares_of(route.namespace(), rule);
        let (status, backend) = match self.router(route, index, rule) {
            Err(status) => (status, String::new()),
            Ok(_) if example.is_none() => {
                (RuleStatus::Untested(UntestedRoute::ComplexMatch { rule: matched.to_owned() }), String::new())
            }
            Ok(address) => (RuleStatus::Served, address),
        };
        let route = Route {
            ingress: route.name().to_owned(),
            namespace: route.namespace().to_owned(),
            host,
            path,
            kind: PathKind::Prefix,
            backend: Ok(backend),
            leads_out: false,
            annotations: Annotations::new(),
            secret: None,
            is_tls: !route.object["spec"]["tls"].is_null(),
            pods: vec![],
        };
        let unimplemented = std::mem::take(&mut self.unimplemented);
        self.table.rules.push(Rule { route, status, middlewares, unimplemented });
    }

    /// Adds a router, and returns the address of its first backend.
    fn router(&mut self, route: &Manifest, index: usize, rule: &Value) -> Result<String, RuleStatus> {
        let namespace = route.namespace();
        self.instance.serves(route).map_err(|why| RuleStatus::Refused(why.to_string()))?;
        let mut middlewares = Vec::new();
        for reference in list(rule, "middlewares") {
            middlewares.extend(self.middleware(namespace, reference, 0)?);
        }
        middlewares.push(FROM_SERVICE.to_owned());
        let name = format!("{namespace}-{}-{index}", route.name());
        let (service, address) = self.weighted_service(&name, namespace, list(rule, "services"), 0)?;
        let mut router = json!({"rule": rule["match"], "service": service, "middlewares": middlewares});
        if !rule["priority"].is_null() {
            router["priority"] = rule["priority"].clone();
        }
        if let Some(syntax) = self.instance.rule_syntax() {
            router["ruleSyntax"] = syntax.into();
        }
        self.table.routers.insert(name, router);
        Ok(address)
    }

    /// The namespace that a reference resolves to.
    fn namespace<'v>(&self, from: &'v str, reference: &'v Value) -> Result<&'v str, RuleStatus> {
        let to = reference["namespace"].as_str().filter(|name| !name.is_empty()).unwrap_or(from);
        match to == from || self.instance.crosses_namespaces {
            true => Ok(to),
            false => {
                Err(RuleStatus::Refused(format!("Traefik routes from {from} to {to} only with `allowCrossNamespace`")))
            }
        }
    }

    /// Adds a middleware, expanding chains, and returns the added names.
    fn middleware(&mut self, from: &str, reference: &Value, depth: u8) -> Result<Vec<String>, RuleStatus> {
        let name = reference["name"].as_str().unwrap_or_default();
        let namespace = self.namespace(from, reference)?;
        let found = self.find("Middleware", namespace, name, depth)?;
        if let Some(chain) = found.object["spec"].get("chain") {
            let parts = list(chain, "middlewares").map(|part| self.middleware(namespace, part, depth + 1));
            return parts.collect::<Result<Vec<Vec<String>>, RuleStatus>>().map(|parts| parts.concat());
        }
        let spec = found.object["spec"].as_object().into_iter().flatten();
        let (left_out, kept): (Vec<_>, Vec<_>) = spec.partition(|(kind, _)| LEFT_OUT.contains(&kind.as_str()));
        let refusing = left_out.iter().filter(|(kind, _)| !ASSUMED.contains(&kind.as_str()));
        self.unimplemented.extend(refusing.map(|(kind, _)| Setting { name: (*kind).clone(), can_repair: false }));
        self.table.left_out.extend(left_out.into_iter().map(|(kind, _)| kind.clone()));
        if kept.is_empty() {
            return Ok(vec![]);
        }
        let key = format!("{namespace}-{name}");
        let kept: Map<String, Value> =
            kept.into_iter().map(|(kind, settings)| (kind.clone(), settings.clone())).collect();
        self.table.middlewares.insert(key.clone(), Value::Object(kept));
        Ok(vec![key])
    }

    /// Adds a weighted service over the references, and returns its name and the first backend's address.
    fn weighted_service<'v>(
        &mut self,
        name: &str,
        from: &str,
        references: impl Iterator<Item = &'v Value>,
        depth: u8,
    ) -> Result<(String, String), RuleStatus> {
        let mut weighted = Vec::new();
        let mut first = None;
        for reference in references {
            let (service, address) = self.service(from, reference, depth)?;
            let weight = reference["weight"].as_u64().unwrap_or(1);
            weighted.push(json!({"name": service, "weight": weight}));
            first = first.or(Some(address));
        }
        let first = first.ok_or_else(|| RuleStatus::Refused("it references no Service".to_owned()))?;
        self.table.services.insert(name.to_owned(), json!({"weighted": {"services": weighted}}));
        Ok((name.to_owned(), first))
    }

    /// Adds the referenced service, and returns its name and address.
    fn service(&mut self, from: &str, reference: &Value, depth: u8) -> Result<(String, String), RuleStatus> {
        let name = reference["name"].as_str().unwrap_or_default();
        let namespace = self.namespace(from, reference)?;
        if reference["kind"] == "TraefikService" {
            return self.traefik_service(namespace, name, depth + 1);
        }
        self.unimplemented.extend(unimplemented::fields(reference, &KNOWN_SERVICE_FIELDS));
        let missing = || RuleStatus::Refused(format!("there is no Service {name} in {namespace}"));
        let service = service_of(self.manifests, namespace, reference).ok_or_else(missing)?;
        let wanted = &reference["port"];
        let port =
            list(&service.object["spec"], "ports").find(|port| port["port"] == *wanted || port["name"] == *wanted);
        let port = port.and_then(|port| port["port"].as_u64());
        let port =
            port.ok_or_else(|| RuleStatus::Refused(format!("the Service {name} in {namespace} has no port {wanted}")))?;
        self.ensure_pods_deployed(service)?;
        let address = format!("{name}.{namespace}.svc:{port}");
        let scheme = reference["scheme"].as_str().unwrap_or(if port == 443 { "https" } else { "http" });
        let key = format!("{namespace}-{name}-{port}");
        let servers = json!({"loadBalancer": {"servers": [{"url": format!("{scheme}://{address}")}]}});
        self.table.services.insert(key.clone(), servers);
        Ok((key, address))
    }

    fn traefik_service(&mut self, namespace: &str, name: &str, depth: u8) -> Result<(String, String), RuleStatus> {
        let spec = &self.find("TraefikService", namespace, name, depth)?.object["spec"];
        match &spec["mirroring"] {
            Value::Null => self.weighted_service(
                &format!("{namespace}-{name}"),
                namespace,
                list(&spec["weighted"], "services"),
                depth,
            ),
            // Responses from mirrors are discarded.
            mirrored => self.service(namespace, mirrored, depth),
        }
    }

    /// Checks that the Service's backend pods are part of the deployment.
    fn ensure_pods_deployed(&self, service: &Manifest) -> Result<(), RuleStatus> {
        let selector = &service.object["spec"]["selector"];
        if selector.as_object().is_none_or(Map::is_empty) {
            return Err(RuleStatus::Untested(UntestedRoute::ExternalService { service: service.name().to_owned() }));
        }
        let selector = json!({"matchLabels": selector});
        let creates_pods = |object: &&&Manifest| {
            let labels = object.object["spec"]["template"]["metadata"]["labels"].as_object();
            let labels = labels.into_iter().flatten().filter_map(|(key, value)| Some((key.as_str(), value.as_str()?)));
            object.namespace() == service.namespace() && selects(&selector, &labels.collect())
        };
        let owners: Vec<&&Manifest> = self.manifests.all.iter().filter(creates_pods).collect();
        // Pods of custom resources exist only if their controller is installed.
        match owners.first() {
            Some(owner)
                if owners.iter().all(|owner| owner.group().contains('.'))
                    && !(self.is_running)(service.namespace(), &selector) =>
            {
                let resource = owner.kind().to_owned();
                let name = owner.name().to_owned();
                Err(RuleStatus::Untested(UntestedRoute::NoController { resource, name }))
            }
            _ => Ok(()),
        }
    }
}

/// Recursion limit for Middlewares and TraefikServices that refer to each other.
const MAX_DEPTH: u8 = 8;

/// A host and a path that match a rule. `None` if the rule matches on anything else.
fn example(rule: &str) -> Option<(Option<String>, String)> {
    let mut parts = rule.split('`');
    let mut host = None;
    let mut path = None;
    while let Some(before) = parts.next() {
        let matcher = before.rsplit_once('(').map_or(before, |(before, _)| before);
        let matcher = matcher.trim_start_matches([')', ' ', '&', '|', ',', '(']);
        let Some(value) = parts.next() else {
            return matcher.is_empty().then(|| (host, path.unwrap_or_else(|| "/".to_owned())));
        };
        match matcher {
            "Host" => host = host.or(Some(value.to_owned())),
            "Path" | "PathPrefix" if !value.contains('{') => path = path.or(Some(value.to_owned())),
            // Another argument of the same matcher.
            "" => {}
            _ => return None,
        }
    }
    None
}

/// Why a request on a route would prove nothing about the deployment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum UntestedRoute {
    #[error("`{rule}` matches on more than a host and a path")]
    ComplexMatch { rule: String },
    #[error("the Service {service} points outside the deployment")]
    ExternalService { service: String },
    #[error("no installed controller creates the pods of the {resource} {name}")]
    NoController { resource: String, name: String },
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The status of a rule in `edge` and the configuration, given the namespaces of the Service and the Middleware.
    fn status(of_service: &str, of_middleware: &str, crosses_namespaces: bool) -> (RuleStatus, String) {
        let route = json!({"match": "Host(`shop.example`)", "middlewares": [{"name": "limit"}],
            "services": [{"name": "web", "namespace": of_service, "port": "http"}]});
        let objects = [
            json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web", "namespace": of_service},
                "spec": {"selector": {"app": "web"}, "ports": [{"name": "http", "port": 80}]}}),
            json!({"apiVersion": "traefik.io/v1alpha1", "kind": "Middleware",
                "metadata": {"name": "limit", "namespace": of_middleware}, "spec": {"rateLimit": {"average": 100}}}),
            json!({"apiVersion": "traefik.io/v1alpha1", "kind": "IngressRoute",
                "metadata": {"name": "shop", "namespace": "edge"}, "spec": {"routes": [route]}}),
        ];
        let manifests = Manifest::rendered(&objects);
        let instance = Instance { crosses_namespaces, ..Instance::default() };
        let table = read(&Manifests::new(&manifests), &instance, &|_, _| false);
        (table.rules[0].status.clone(), table.settings())
    }

    #[test]
    fn cross_namespace_routes_need_allow_cross_namespace() {
        let refused = |why: &str| RuleStatus::Refused(why.to_owned());
        for (service, middleware, crosses, expected) in [
            ("edge", "edge", false, RuleStatus::Served),
            ("shop", "edge", true, RuleStatus::Served),
            ("shop", "edge", false, refused("Traefik routes from edge to shop only with `allowCrossNamespace`")),
            ("edge", "shop", true, refused("there is no Middleware limit in edge")),
        ] {
            let (status, settings) = status(service, middleware, crosses);
            assert_eq!(status, expected);
            assert_eq!(settings.contains("http://web."), expected == RuleStatus::Served, "{settings}");
        }
    }

    /// Configuration for a route to a TraefikService with two Services that select a Rollout's pods.
    fn canary(is_running: bool) -> (RuleStatus, String) {
        let service = |name: &str| {
            json!({
                "kind": "Service",
                "metadata": {"name": name},
                "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]},
            })
        };
        let weighted = json!([{"name": "stable", "port": 80, "weight": 9}, {"name": "canary", "port": 80}]);
        let route = json!({"match": "Host(`a.example`)", "services": [{"kind": "TraefikService", "name": "both"}]});
        let objects = [
            service("stable"),
            service("canary"),
            json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "metadata": {"name": "web"},
                "spec": {"template": {"metadata": {"labels": {"app": "web"}}}}}),
            json!({
                "kind": "TraefikService",
                "metadata": {"name": "both"},
                "spec": {"weighted": {"services": weighted}},
            }),
            json!({"kind": "IngressRoute", "metadata": {"name": "shop"}, "spec": {"routes": [route]}}),
        ];
        let manifests = Manifest::rendered(&objects);
        let table = read(&Manifests::new(&manifests), &Instance::default(), &|_, _| is_running);
        (table.rules[0].status.clone(), table.settings())
    }

    #[test]
    fn weights_are_those_of_the_traefik_service() {
        let (status, settings) = canary(true);
        let settings: Value = serde_json::from_str(&settings).unwrap();
        let expected = json!([{"name": "default-stable-80", "weight": 9}, {"name": "default-canary-80", "weight": 1}]);
        assert_eq!(settings["http"]["services"]["default-both"]["weighted"]["services"], expected);
        assert_eq!(status, RuleStatus::Served);
    }

    #[test]
    fn route_is_untested_if_the_controller_of_its_pods_is_missing() {
        assert_eq!(
            canary(false).0,
            RuleStatus::Untested(UntestedRoute::NoController { resource: "Rollout".into(), name: "web".into() })
        );
    }

    #[test]
    fn only_host_and_path_rules_have_an_example() {
        for (rule, expected) in [
            ("Host(`a.example`)", Some((Some("a.example"), "/"))),
            ("Host(`a.example`) && (PathPrefix(`/api`) || Path(`/x`))", Some((Some("a.example"), "/api"))),
            ("Host(`a.example`, `b.example`) && Path(`/`)", Some((Some("a.example"), "/"))),
            ("PathPrefix(`/`)", Some((None, "/"))),
            ("Host(`a.example`) && Header(`x`, `y`)", None),
            ("HostRegexp(`.*`)", None),
            ("!Host(`a.example`)", None),
            ("Host(`a.example`) && Method(`POST`)", None),
        ] {
            let expected = expected.map(|(host, path)| (host.map(str::to_owned), path.to_owned()));
            assert_eq!(example(rule), expected, "{rule}");
        }
    }

    #[test]
    fn routes_with_one_name_in_two_namespaces_have_their_own_rules_and_middlewares() {
        let route = |namespace: &str| {
            let rule = json!({"match": "Host(`a.example`)", "middlewares": [{"name": "limit"}]});
            json!({
                "kind": "IngressRoute",
                "metadata": {"name": "shop", "namespace": namespace},
                "spec": {"routes": [rule]},
            })
        };
        let manifests = Manifest::rendered(&[route("a"), route("b")]);
        let table = read(&Manifests::new(&manifests), &Instance::default(), &|_, _| false);
        let requested = table.requested();
        for namespace in ["a", "b"] {
            let rules = &requested[&(namespace, "shop")];
            assert_eq!(rules.len(), 1);
            assert_eq!(rules[0].middlewares, [(namespace.to_owned(), "limit".to_owned())]);
        }
    }
}
