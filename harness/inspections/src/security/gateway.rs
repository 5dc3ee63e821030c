//! An Envoy in place of the proxy that Envoy Gateway runs for a Gateway: it has that proxy's namespace and labels, the
//! paths of the Gateway's HTTPRoutes, and the JWT providers of their SecurityPolicies. Host names and TLS are left out.
//!
//! Rules: gateway.envoyproxy.io/docs/concepts/gateway_api_extensions/security-policy. A route's policy replaces that of
//! its Gateway.

use gauntlet_clients::component_pod::{ComponentPod, PodIdentity};
use gauntlet_cluster::agent_pod;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::tokens::Keys;
use gauntlet_core::Error;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::tokens::TokenCheck;
use gauntlet_core::contract::workload::OwnProgram;
use gauntlet_core::error::WithContext;
use gauntlet_core::manifests::list;
use gauntlet_engine::InspectionContext;
use k8s_openapi::api::core::v1::Service;
use kube::api::ListParams;
use kube::{Api, ResourceExt};
use serde_json::{Value, json};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

/// The port of the proxy.
pub const PORT: u16 = 10080;

/// Where Envoy Gateway runs its proxies.
const NAMESPACE: &str = "envoy-gateway-system";

/// Embedded clusters run the host's Envoy for it.
const IMAGE: &str = "envoyproxy/envoy:v1.35.0";

const STARTS_WITHIN: Duration = Duration::from_secs(90);

/// The prefix of Envoy's configuration types.
const TYPES: &str = "type.googleapis.com/envoy.extensions.filters";

/// A Gateway of the deployment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Gateway<'a> {
    namespace: &'a str,
    name: &'a str,
}

/// The contract's token checks at each Gateway. Empty where no real Envoy runs.
pub fn promised(deployment: Deployment<'_>) -> BTreeMap<Gateway<'_>, Vec<&TokenCheck>> {
    let mut images = deployment.contract.images.iter();
    let has_envoy = images.any(|image| image.program == Some(OwnProgram::Envoy) && image.stand_in().is_none());
    let mut found: BTreeMap<Gateway<'_>, Vec<&TokenCheck>> = BTreeMap::new();
    for check in deployment.tokens().filter(|_| has_envoy) {
        if let Some(name) = check.gateway.as_deref()
            && let Some(workload) = deployment.workload(check.workload.as_str())
        {
            found.entry(Gateway { namespace: workload.namespace.as_str(), name }).or_default().push(check);
        }
    }
    found
}

/// One path of an HTTPRoute.
#[derive(Debug)]
struct Route<'a> {
    path: &'a str,
    is_exact: bool,
    backend: &'a Value,
    /// `spec.jwt` of the policy that applies, or null.
    jwt: &'a Value,
}

impl Gateway<'_> {
    /// Starts the proxy. It has the keys `published` in place of those of the promised issuers.
    ///
    /// # Errors
    /// The outer error: the proxy could not be run. The inner one: a setting that it cannot reproduce.
    pub async fn start<'c>(
        self,
        ctx: &'c InspectionContext,
        promised: &[&TokenCheck],
        published: &str,
    ) -> Result<Result<ComponentPod<'c>, String>, Error> {
        let routes = match self.routes(ctx.deployed_objects()) {
            Ok(routes) => routes,
            Err(why) => return Ok(Err(why)),
        };
        let api: Api<Service> = Api::namespaced(ctx.access().client.clone(), self.namespace);
        let services = api.list(&ListParams::default()).await;
        let services = services.with_context(|| format!("cannot list the Services of {}", self.namespace))?;
        let addresses: BTreeMap<String, String> = services.items.iter().filter_map(cluster_ip).collect();
        let foreign = Keys::new()?.published();
        let mut keys: BTreeMap<&str, &str> =
            promised.iter().filter_map(|it| Some((it.keys.as_ref()?.as_str(), published))).collect();
        for provider in routes.iter().flat_map(|route| list(route.jwt, "providers")) {
            keys.entry(keys_address(provider)).or_insert(foreign.as_str());
        }
        let settings = json!({"envoy.json": configuration(&routes, &addresses, &keys).to_string()});
        let mut envoy = agent_pod::container("envoy", IMAGE);
        envoy["command"] =
            json!(["envoy", "-c", "/settings/envoy.json", "--concurrency", "1", "--disable-hot-restart"]);
        let listens = json!({"tcpSocket": {"port": PORT}, "periodSeconds": 1});
        ctx.note(format!("an Envoy with the routes and policies of the Gateway {} runs in its place", self.name));
        let proxy = ComponentPod::start(ctx, self.identity(), settings, vec![envoy], listens).await?;
        let why = match proxy.is_up(STARTS_WITHIN, is_ready).await {
            Ok(true) => return Ok(Ok(proxy)),
            Ok(false) => {
                let log = proxy.log("envoy").await.unwrap_or_default();
                let last = log.lines().last().unwrap_or_default();
                Error::harness(format!("the Envoy for the Gateway {} has exited: {last}", self.name))
            }
            Err(late) => late,
        };
        proxy.remove().await?;
        Err(why)
    }

    fn identity(self) -> PodIdentity {
        let labels = [
            ("app.kubernetes.io/name", "envoy"),
            ("app.kubernetes.io/component", "proxy"),
            ("gateway.envoyproxy.io/owning-gateway-namespace", self.namespace),
            ("gateway.envoyproxy.io/owning-gateway-name", self.name),
        ];
        let labels = labels.map(|(label, value)| (label.to_owned(), value.to_owned())).into();
        PodIdentity { namespace: NAMESPACE.to_owned(), labels }
    }

    /// The paths of the Gateway's routes in its own namespace, by precedence.
    fn routes(self, objects: &[Value]) -> Result<Vec<Route<'_>>, String> {
        let of_kind = |kind: &str| -> Vec<_> {
            objects.iter().filter(|it| it["kind"] == kind && it["metadata"]["namespace"] == self.namespace).collect()
        };
        let policies = of_kind("SecurityPolicy");
        let is_deployed = of_kind("Gateway").iter().any(|it| it["metadata"]["name"] == self.name);
        let is_parent = |parent: &Value| {
            let is_here = parent["namespace"].as_str().is_none_or(|namespace| namespace == self.namespace);
            is_deployed && is_here && parent["name"] == self.name
        };
        let of_gateway = policy(&policies, "Gateway", self.name)?;
        let mut routes = Vec::new();
        for route in of_kind("HTTPRoute").into_iter().filter(|it| list(&it["spec"], "parentRefs").any(is_parent)) {
            let name = route["metadata"]["name"].as_str().unwrap_or_default();
            let jwt = policy(&policies, "HTTPRoute", name)?.or(of_gateway).map_or(&Value::Null, |spec| &spec["jwt"]);
            for rule in list(&route["spec"], "rules") {
                routes.extend(rule_routes(rule, jwt)?);
            }
        }
        routes.sort_by_key(|route| Reverse((route.is_exact, route.path.len(), route.path)));
        match routes.windows(2).find(|pair| (pair[0].path, pair[0].is_exact) == (pair[1].path, pair[1].is_exact)) {
            Some(pair) => Err(format!("several routes of the Gateway have the path `{}`", pair[0].path)),
            None => Ok(routes),
        }
    }
}

/// The name and the address of a Service that is not headless.
fn cluster_ip(service: &Service) -> Option<(String, String)> {
    let address = service.spec.as_ref()?.cluster_ip.clone().filter(|address| address != "None")?;
    Some((service.name_any(), address))
}

/// Rejects fields other than `known`, since the proxy would not behave as the Gateway does.
fn has_only(object: &Value, known: &[&str]) -> Result<(), String> {
    let mut fields = object.as_object().into_iter().flatten();
    match fields.find(|(field, _)| !known.contains(&field.as_str())) {
        Some((field, _)) => Err(format!("the Envoy in place of the Gateway does not implement `{field}`")),
        None => Ok(()),
    }
}

/// The `spec` of the SecurityPolicy for an object.
fn policy<'a>(policies: &[&'a Value], kind: &str, name: &str) -> Result<Option<&'a Value>, String> {
    let mut found = None;
    for &policy in policies {
        let spec = &policy["spec"];
        if !spec["targetSelectors"].is_null() {
            return Err("a SecurityPolicy selects its targets by labels".to_owned());
        }
        let mut targets = list(spec, "targetRefs").chain([&spec["targetRef"]]);
        let Some(target) = targets.find(|it| it["kind"] == kind && it["name"] == name) else { continue };
        has_only(target, &["group", "kind", "name"])?;
        has_only(spec, &["targetRef", "targetRefs", "jwt", "cors"])?;
        for provider in list(&spec["jwt"], "providers") {
            has_only(provider, &["name", "issuer", "audiences", "remoteJWKS", "claimToHeaders"])?;
        }
        if found.replace(spec).is_some() {
            return Err(format!("several SecurityPolicies name the {kind} {name}"));
        }
    }
    Ok(found)
}

/// The paths of one rule of an HTTPRoute. They lead to its first backend.
fn rule_routes<'a>(rule: &'a Value, jwt: &'a Value) -> Result<Vec<Route<'a>>, String> {
    let mut matches: Vec<&Value> = list(rule, "matches").collect();
    if matches.is_empty() {
        matches.push(&Value::Null);
    }
    let mut routes = Vec::new();
    for matched in matches {
        has_only(matched, &["path"])?;
        let path = matched["path"]["value"].as_str().unwrap_or("/");
        let (path, is_exact) = match matched["path"]["type"].as_str() {
            None | Some("PathPrefix") => (path.trim_end_matches('/'), false),
            Some("Exact") => (path, true),
            Some(other) => return Err(format!("the Envoy in place of the Gateway does not implement `{other}`")),
        };
        routes.push(Route { path, is_exact, backend: &rule["backendRefs"][0], jwt });
    }
    Ok(routes)
}

fn keys_address(provider: &Value) -> &str {
    provider["remoteJWKS"]["uri"].as_str().unwrap_or_default()
}

impl Route<'_> {
    /// Envoy's `RouteMatch`.
    fn matcher(&self) -> Value {
        match (self.is_exact, self.path) {
            (true, path) => json!({"path": path}),
            (false, "") => json!({"prefix": "/"}),
            (false, path) => json!({"path_separated_prefix": path}),
        }
    }

    /// The route's rule for Envoy's JWT filter. Adds its providers to the filter's.
    fn jwt_rule(&self, keys: &BTreeMap<&str, &str>, providers: &mut BTreeMap<String, Value>) -> Value {
        let mut any = Vec::new();
        for provider in list(self.jwt, "providers") {
            let name = format!("provider-{}", providers.len());
            let issuer = provider["issuer"].as_str().unwrap_or_default();
            let keys = keys.get(keys_address(provider));
            let audiences: Vec<&Value> = list(provider, "audiences").collect();
            any.push(json!({"provider_name": name}));
            let to_header = |it: &Value| json!({"header_name": it["header"], "claim_name": it["claim"]});
            let headers: Vec<Value> = list(provider, "claimToHeaders").map(to_header).collect();
            let keys = json!({"inline_string": keys});
            let settings =
                json!({"issuer": issuer, "audiences": audiences, "local_jwks": keys, "claim_to_headers": headers});
            providers.insert(name, settings);
        }
        if !any.is_empty() && self.jwt["optional"] == true {
            any.push(json!({"allow_missing": {}}));
        }
        match any.as_slice() {
            [] => json!({"match": self.matcher()}),
            [only] => json!({"match": self.matcher(), "requires": only}),
            all => json!({"match": self.matcher(), "requires": {"requires_any": {"requirements": all}}}),
        }
    }
}

/// Envoy's configuration. `addresses` are those of Services by name, and `keys` the key sets by their address.
fn configuration(routes: &[Route<'_>], addresses: &BTreeMap<String, String>, keys: &BTreeMap<&str, &str>) -> Value {
    // Not 404, which would look like an answer of a backend.
    let unanswered = |matcher: Value| json!({"match": matcher, "direct_response": {"status": 503}});
    let mut table = Vec::new();
    let mut clusters = Vec::new();
    let mut rules = Vec::new();
    let mut providers = BTreeMap::new();
    for (index, route) in routes.iter().enumerate() {
        rules.push(route.jwt_rule(keys, &mut providers));
        let address = route.backend["name"].as_str().and_then(|name| addresses.get(name));
        let (Some(address), Some(port)) = (address, route.backend["port"].as_u64()) else {
            table.push(unanswered(route.matcher()));
            continue;
        };
        let name = format!("backend-{index}");
        let endpoint = json!({"endpoint": {"address": {"socket_address": {"address": address, "port_value": port}}}});
        let assignment = json!({"cluster_name": name, "endpoints": [{"lb_endpoints": [endpoint]}]});
        clusters.push(json!({"name": name, "type": "STATIC", "connect_timeout": "5s", "load_assignment": assignment}));
        table.push(json!({"match": route.matcher(), "route": {"cluster": name}}));
    }
    table.push(unanswered(json!({"prefix": "/"})));
    let filter = |name: &str, kind: &str, mut settings: Value| {
        settings["@type"] = json!(format!("{TYPES}.{name}.v3.{kind}"));
        json!({"name": format!("envoy.filters.{name}"), "typed_config": settings})
    };
    let jwt = filter("http.jwt_authn", "JwtAuthentication", json!({"providers": providers, "rules": rules}));
    let router = filter("http.router", "Router", json!({}));
    let hosts = json!([{"name": "all", "domains": ["*"], "routes": table}]);
    let http =
        json!({"stat_prefix": "gateway", "route_config": {"virtual_hosts": hosts}, "http_filters": [jwt, router]});
    let http = filter("network.http_connection_manager", "HttpConnectionManager", http);
    let address = json!({"socket_address": {"address": "0.0.0.0", "port_value": PORT}});
    let listener = json!({"name": "gateway", "address": address, "filter_chains": [{"filters": [http]}]});
    json!({"static_resources": {"listeners": [listener], "clusters": clusters}})
}

#[cfg(test)]
mod tests {
    use super::*;

    const GATEWAY: Gateway<'static> = Gateway { namespace: "shop", name: "edge" };

    fn object(kind: &str, name: &str, spec: Value) -> Value {
        json!({"kind": kind, "metadata": {"name": name, "namespace": "shop"}, "spec": spec})
    }

    fn route(name: &str, parent: &str, matched: Value) -> Value {
        let rule = json!({"matches": [matched], "backendRefs": [{"name": "web", "port": 80}]});
        object("HTTPRoute", name, json!({"parentRefs": [{"name": parent}], "rules": [rule]}))
    }

    fn secured(kind: &str, name: &str, mut spec: Value) -> Value {
        spec["targetRefs"] = json!([{"kind": kind, "name": name}]);
        object("SecurityPolicy", name, spec)
    }

    fn deployed(further: Value) -> Vec<Value> {
        let provider = json!({"name": "login", "issuer": "i", "remoteJWKS": {"uri": "https://i/keys"}});
        let policy = secured("Gateway", "edge", json!({"jwt": {"providers": [provider]}}));
        let orders = route("orders", "edge", json!({"path": {"value": "/orders/"}}));
        vec![object("Gateway", "edge", json!({})), policy, orders, further]
    }

    #[test]
    fn a_route_has_its_own_policy_or_else_that_of_the_gateway() {
        // Each path, and whether it needs a token. `None` if the proxy cannot reproduce the settings.
        for (further, expected) in [
            (route("all", "edge", json!({})), Some(vec![("/orders", true), ("", true)])),
            (route("all", "other", json!({})), Some(vec![("/orders", true)])),
            (secured("HTTPRoute", "orders", json!({"cors": {}})), Some(vec![("/orders", false)])),
            (secured("HTTPRoute", "orders", json!({"cors": {}, "mergeType": "JSONMerge"})), None),
            (secured("Gateway", "edge", json!({})), None),
            (route("again", "edge", json!({"path": {"value": "/orders"}})), None),
            (route("posts", "edge", json!({"method": "POST"})), None),
        ] {
            let objects = deployed(further);
            let routes = GATEWAY.routes(&objects).ok();
            let found = routes.map(|all| all.iter().map(|it| (it.path, !it.jwt.is_null())).collect::<Vec<_>>());
            assert_eq!(found, expected, "{}", objects[3]);
        }
    }

    #[test]
    fn envoy_requires_a_token_for_the_paths_that_it_routes() {
        let objects = deployed(Value::Null);
        let addresses = BTreeMap::from([("web".to_owned(), "10.0.0.1".to_owned())]);
        let keys = BTreeMap::from([("https://i/keys", "published")]);
        let found = configuration(&GATEWAY.routes(&objects).unwrap(), &addresses, &keys);
        let http = &found["static_resources"]["listeners"][0]["filter_chains"][0]["filters"][0]["typed_config"];
        let jwt = &http["http_filters"][0]["typed_config"];
        let table = &http["route_config"]["virtual_hosts"][0]["routes"];
        let matcher = json!({"path_separated_prefix": "/orders"});
        assert_eq!(jwt["rules"], json!([{"match": matcher, "requires": {"provider_name": "provider-0"}}]));
        assert_eq!(jwt["providers"]["provider-0"]["local_jwks"]["inline_string"], "published");
        assert_eq!(table[0], json!({"match": matcher, "route": {"cluster": "backend-0"}}));
        assert_eq!(table[1]["direct_response"]["status"], 503);
    }
}
