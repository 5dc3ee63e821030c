//! Cookie affinity: ingress-nginx chooses a pod for a new client, and a cookie brings the client back to it. Gauntlet's
//! nginx imitates this by hashing the cookie. Does no I/O.
//!
//! Rule: kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations,
//! "Session Affinity" and "Service Upstream".

use super::table::{Annotations, Route, boolean, means_no, service_of};
use gauntlet_cluster::ready::{is_ready, port_of};
use gauntlet_findings::{Finding, Outcome, findings};
use gauntlet_manifests::{Manifest, Manifests, list, target_port};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::Value;
use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

findings! {
    SessionAffinity { returning: usize, new: usize } = "session-affinity" => described(*returning, *new);
    NoCookie { affinity: Option<String> } = "no-cookie" => {
        let found = affinity.as_deref().unwrap_or("absent");
        format!("the affinity annotation is {found}, not cookie: no cookie is set")
    };
    ServiceChoosesPod = "service-chooses-pod"
        => "service-upstream leaves the choice of a pod to the Service, which ignores cookies";
    CookieForPattern { path: String } = "cookie-for-pattern"
        => format!("clients do not send the cookie back: its path is the pattern {path}");
}

/// The default cookie name.
const DEFAULT_COOKIE: &str = "INGRESSCOOKIE";

/// Whether the annotations request affinity.
pub fn is_wanted(wanted: &Annotations) -> bool {
    wanted.get("affinity").is_some_and(|value| !means_no(value))
}

/// Why the affinity annotations have no effect.
pub fn without_effect(route: &Route) -> Option<Finding> {
    let annotations = &route.annotations;
    let affinity = annotations.get("affinity");
    if affinity.is_none_or(|kind| kind != "cookie") {
        return Some(Finding::from(NoCookie { affinity: affinity.cloned() }));
    }
    if boolean(annotations, "service-upstream") == Some(true) {
        return Some(Finding::from(ServiceChoosesPod));
    }
    let has_pattern_as_cookie_path =
        route.plain_path() != route.path && !annotations.contains_key("session-cookie-path");
    has_pattern_as_cookie_path.then(|| Finding::from(CookieForPattern { path: route.path.clone() }))
}

/// Fills in `pods` for each route that has working cookie affinity.
pub fn find_pods(routes: &mut [Route], objects: &[Value], pods: &[Arc<Pod>]) {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    for route in routes.iter_mut().filter(|route| without_effect(route).is_none()) {
        route.pods = pod_addresses(&manifests, route, pods).unwrap_or_default();
    }
}

/// The addresses of the ready pods behind a route's Service.
fn pod_addresses(manifests: &Manifests<'_>, route: &Route, pods: &[Arc<Pod>]) -> Option<Vec<String>> {
    let (host, number) = route.backend.as_ref().ok()?.rsplit_once(':')?;
    let name = host.strip_suffix(&format!(".{}.svc", route.namespace))?;
    let service = service_of(manifests, &route.namespace, &serde_json::json!({"name": name}))?;
    let number: u64 = number.parse().ok()?;
    let target = target_port(list(&service.object["spec"], "ports").find(|port| port["port"] == number)?);
    let selector = service.object["spec"]["selector"].as_object()?;
    let is_selected_pod = |pod: &&Arc<Pod>| {
        let has = |(label, value): (&String, &Value)| pod.labels().get(label).map(String::as_str) == value.as_str();
        pod.namespace().as_ref() == Some(&route.namespace) && is_ready(pod) && selector.iter().all(has)
    };
    Some(pods.iter().filter(is_selected_pod).filter_map(|pod| address(pod, target)).collect())
}

fn address(pod: &Pod, target: &Value) -> Option<String> {
    let ip: IpAddr = pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok()?;
    Some(SocketAddr::new(ip, u16::try_from(port_of(pod, target)?).ok()?).to_string())
}

fn cookie(route: &Route) -> &str {
    let is_plain =
        |name: &&str| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    route.annotations.get("session-cookie-name").map(String::as_str).filter(is_plain).unwrap_or(DEFAULT_COOKIE)
}

/// The nginx variable that identifies a client. Paths of an Ingress share the cookie.
fn client(route: &Route) -> String {
    let name = format!("client_{}_{}", route.namespace, route.ingress);
    name.replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}

/// The name of the route's nginx upstream.
pub fn upstream(route: &Route) -> Option<String> {
    let backend = route.backend.as_ref().ok().filter(|_| !route.pods.is_empty())?;
    Some(format!("{}.{}", route.ingress, backend.replace(':', ".")))
}

/// The `map` and `upstream` directives that choose a pod, for the `http` block.
pub fn balancer(route: &Route) -> Vec<String> {
    let Some(upstream) = upstream(route) else { return vec![] };
    let client = client(route);
    let cookie = cookie(route);
    let servers: String = route.pods.iter().map(|pod| format!(" server {pod};")).collect();
    vec![
        format!("  map $http_cookie ${client} {{ default $request_id; \"~(?:^|; ){cookie}=([^;]+)\" $1; }}\n"),
        format!("  upstream {upstream} {{ hash ${client} consistent;{servers} }}\n"),
    ]
}

/// The nginx directive that sets the cookie, for the route's `location` block. Every response sets the cookie again, to
/// the same value.
pub fn directive(route: &Route) -> Option<String> {
    upstream(route)?;
    let path = route.annotations.get("session-cookie-path").map_or(route.path.as_str(), String::as_str);
    Some(format!(
        "      add_header Set-Cookie \"{}=${}; Path={path}; HttpOnly\" always;\n",
        cookie(route),
        client(route)
    ))
}

/// The addresses of the pods that answered the requests of an affinity test.
#[derive(Debug, Default)]
pub struct Visits {
    /// The pods that answered clients without cookies.
    pub new: BTreeSet<String>,
    /// The pods that answered one client that sends its cookies back.
    pub same: BTreeSet<String>,
}

impl Visits {
    /// Affinity is proven only if new clients reach several pods while the returning client stays on one.
    pub fn judge(&self) -> (Outcome, Finding) {
        let new = self.new.len();
        let returning = self.same.len();
        let outcome = match (new, returning) {
            (_, 2..) => Outcome::Failed,
            (2.., 1) => Outcome::Passed,
            _ => Outcome::Inconclusive,
        };
        (outcome, Finding::from(SessionAffinity { returning, new }))
    }
}

/// Compares the number of pods that served a returning client with the number that served new clients.
fn described(returning: usize, new: usize) -> String {
    match (returning, new) {
        (0, _) => "it is not known which pod answered the returning client".to_owned(),
        (1, 2..) => format!("one pod answered a returning client, and {new} answered new ones"),
        (1, _) => "new clients also reached only one pod, so the cookie may have had no effect".to_owned(),
        _ => format!("{returning} pods answered one client that sent its cookies back"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspections::ingress::nginx::{Tls, configuration};
    use crate::inspections::ingress::table::routes;
    use crate::inspections::ingress::table::tests::{path, shop};
    use serde_json::json;

    fn pod(name: &str, ip: &str, is_ready: bool) -> Arc<Pod> {
        let pod = json!({
            "metadata": {"name": name, "namespace": "shop", "labels": {"app": "web", "more": "x"}},
            "spec": {"containers": [{"name": "web", "ports": [{"name": "http", "containerPort": 8080}]}]},
            "status": {
                "podIP": ip,
                "conditions": [{"type": "Ready", "status": if is_ready { "True" } else { "False" }}],
            },
        });
        Arc::new(serde_json::from_value(pod).unwrap())
    }

    fn sticky(more: &[(&str, &str)], at: &str) -> Vec<Route> {
        let mut annotations = json!({"nginx.ingress.kubernetes.io/affinity": "cookie"});
        for (name, value) in more {
            annotations[format!("nginx.ingress.kubernetes.io/{name}")] = json!(value);
        }
        let mut objects = shop(&annotations, &json!([path(at, "ImplementationSpecific", "web")]));
        objects[0]["spec"]["ports"][0]["targetPort"] = json!("http");
        let mut routes = routes(&objects);
        let pods = [pod("a", "10.0.0.1", true), pod("b", "10.0.0.2", true), pod("c", "10.0.0.3", false)];
        find_pods(&mut routes, &objects, &pods);
        routes
    }

    #[test]
    fn the_controller_chooses_among_ready_pods_by_the_cookie() {
        let routes = sticky(&[("session-cookie-name", "shop-pod")], "/");
        assert_eq!(routes[0].pods, ["10.0.0.1:8080", "10.0.0.2:8080"]);
        let text = configuration(&routes, &Tls::default());
        for part in [
            "map $http_cookie $client_shop_shop { default $request_id; \"~(?:^|; )shop-pod=([^;]+)\" $1; }",
            "upstream shop.web.shop.svc.80 { hash $client_shop_shop consistent; server 10.0.0.1:8080; \
             server 10.0.0.2:8080; }",
            "add_header Set-Cookie \"shop-pod=$client_shop_shop; Path=/; HttpOnly\" always;",
            "proxy_pass http://shop.web.shop.svc.80;",
        ] {
            assert!(text.contains(part), "{part} is not in {text}");
        }
    }

    #[test]
    fn some_annotations_leave_clients_without_their_pod() {
        let other = Finding::from(NoCookie { affinity: Some("Cookie".to_owned()) });
        let pattern = Finding::from(CookieForPattern { path: "/api/.*".to_owned() });
        for (more, at, expected) in [
            (&[][..], "/", None),
            (&[("affinity", "Cookie")], "/", Some(other)),
            (&[("service-upstream", "true")], "/", Some(Finding::from(ServiceChoosesPod))),
            (&[("service-upstream", "false")], "/", None),
            (&[("use-regex", "true")], "/api/.*", Some(pattern)),
            (&[("use-regex", "true"), ("session-cookie-path", "/api")], "/api/.*", None),
        ] {
            let routes = sticky(more, at);
            assert_eq!(without_effect(&routes[0]), expected, "{more:?}");
            assert_eq!(routes[0].pods.is_empty(), expected.is_some(), "{more:?}");
        }
    }

    #[test]
    fn affinity_shows_only_where_new_clients_come_to_several_pods() {
        let pods = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<BTreeSet<String>>();
        for (new, same, expected) in [
            (&["a", "b"][..], &["a"][..], Outcome::Passed),
            (&["a", "b"], &["a", "b"], Outcome::Failed),
            (&["a"], &["a"], Outcome::Inconclusive),
            (&["a"], &["a", "b"], Outcome::Failed),
            (&["a", "b"], &[], Outcome::Inconclusive),
        ] {
            let seen = Finding::from(SessionAffinity { returning: same.len(), new: new.len() });
            let visits = Visits { new: pods(new), same: pods(same) };
            assert_eq!(visits.judge(), (expected, seen), "{new:?} {same:?}");
        }
    }
}
