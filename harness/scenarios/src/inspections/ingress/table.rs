//! The routes of Ingresses: which host and path lead to which port of which Service. Does no I/O.

use gauntlet_checks::conformance::identity;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::{Manifest, Manifests, dns, list};
use gauntlet_model::contract::policy::Ingress;
use gauntlet_recording::Subject;
use serde_json::Value;
use std::collections::BTreeMap;

findings! {
    pub MissingBackend = "missing-backend" => "it routes to a Service or port that does not exist";
}

/// Annotations of ingress-nginx without their prefix, such as `proxy-read-timeout`.
pub type Annotations = BTreeMap<String, String>;

/// The namespace and name of an Ingress or an IngressRoute.
pub type Owner<'a> = (&'a str, &'a str);

/// One path of one Ingress.
#[derive(Debug, Clone, PartialEq)]
pub struct Route {
    pub ingress: String,
    pub namespace: String,
    /// `None` if the route matches any host.
    pub host: Option<String>,
    pub path: String,
    pub kind: PathKind,
    /// The backend as `name.namespace.svc:port`, or the reason why the route has no usable backend.
    pub backend: Result<String, Finding>,
    /// Whether its Service points outside the deployment: an ExternalName, or manually managed endpoints.
    pub leads_out: bool,
    pub annotations: Annotations,
    /// The Secret with the credentials that clients need.
    pub secret: Option<String>,
    /// Whether the controller has a certificate for its host.
    pub is_tls: bool,
    /// The addresses of the backend's pods. Set only if the route uses cookie affinity.
    pub pods: Vec<String>,
}

/// `pathType`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PathKind {
    Exact,
    Prefix,
}

/// The prefix of ingress-nginx annotations.
pub const ANNOTATIONS: &str = "nginx.ingress.kubernetes.io/";

/// Parses a boolean annotation as the controller does. Any other value counts as absent.
pub fn boolean(annotations: &Annotations, name: &str) -> Option<bool> {
    match annotations.get(name)?.as_str() {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Some(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Some(false),
        _ => None,
    }
}

/// Whether the author meant false, even if the controller cannot parse the value.
pub fn means_no(value: &str) -> bool {
    ["", "0", "f", "false", "no", "off"].contains(&value.to_lowercase().as_str())
}

/// The routes of all Ingresses that lead to a Service.
pub fn routes(objects: &[Value]) -> Vec<Route> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    manifests.by_kind("Ingress").flat_map(|ingress| ingress_routes(&manifests, ingress)).collect()
}

/// The subject of the checks of an object: its name, or `namespace/name` if several objects of its kind have that name.
pub fn subject(objects: &[Value], kind: &str, (namespace, name): Owner<'_>) -> Subject {
    let same_name = objects.iter().filter(|object| object["kind"] == kind && object["metadata"]["name"] == name);
    if same_name.count() > 1 { Subject::object(format!("{namespace}/{name}")) } else { Subject::object(name) }
}

/// Whether an entry of the contract is about this Ingress.
pub fn is_about(entry: &Ingress, objects: &[Value], ingress: Owner<'_>) -> bool {
    let all = Manifest::rendered(objects);
    identity::ingresses(&Manifests::new(&all), entry)
        .iter()
        .any(|manifest| (manifest.namespace(), manifest.name()) == ingress)
}

fn ingress_routes(manifests: &Manifests<'_>, ingress: &Manifest) -> Vec<Route> {
    let annotations = ingress.object["metadata"]["annotations"].as_object().into_iter().flatten();
    let annotations: Annotations = annotations
        .filter_map(|(name, value)| Some((name.strip_prefix(ANNOTATIONS)?.to_owned(), value.as_str()?.to_owned())))
        .collect();
    let credentials = gauntlet_model::lint::credentials(ingress);
    let spec = &ingress.object["spec"];
    let leads_to =
        |path: &Value, service: &Value| match (&credentials, gauntlet_model::lint::refused_path(ingress, path)) {
            (Err(why), _) => Err(why.clone()),
            (_, Some(why)) => Err(why),
            _ => address(manifests, ingress.namespace(), service).ok_or(Finding::from(MissingBackend)),
        };
    let route = |host: &Value, path: &Value, backend: &Value| {
        let service = Some(&backend["service"]).filter(|service| !service.is_null())?;
        Some(Route {
            ingress: ingress.name().to_owned(),
            namespace: ingress.namespace().to_owned(),
            host: host.as_str().filter(|host| !host.is_empty()).map(str::to_owned),
            path: path["path"].as_str().filter(|path| !path.is_empty()).unwrap_or("/").to_owned(),
            kind: if path["pathType"] == "Exact" { PathKind::Exact } else { PathKind::Prefix },
            backend: leads_to(path, service),
            leads_out: service_of(manifests, ingress.namespace(), service)
                .is_some_and(|service| service.object["spec"]["selector"].is_null()),
            annotations: annotations.clone(),
            secret: credentials.as_ref().ok().copied().flatten().map(str::to_owned),
            is_tls: has_certificate(spec, host),
            pods: vec![],
        })
    };
    let rules =
        list(spec, "rules").flat_map(|rule| list(&rule["http"], "paths").map(move |path| (&rule["host"], path)));
    let rules = rules.filter_map(|(host, path)| route(host, path, &path["backend"]));
    rules.chain(route(&Value::Null, &Value::Null, &spec["defaultBackend"])).collect()
}

/// Whether a `tls` entry covers the host. An entry without hosts covers all.
fn has_certificate(spec: &Value, host: &Value) -> bool {
    let matches_host = |name: &Value| name.as_str().zip(host.as_str()).is_some_and(|(a, b)| dns::matches_host(a, b));
    list(spec, "tls").any(|entry| list(entry, "hosts").next().is_none() || list(entry, "hosts").any(matches_host))
}

pub fn service_of<'a>(manifests: &Manifests<'a>, namespace: &str, backend: &Value) -> Option<&'a Manifest> {
    manifests.find("Service", namespace, backend["name"].as_str()?)
}

fn address(manifests: &Manifests<'_>, namespace: &str, backend: &Value) -> Option<String> {
    let service = service_of(manifests, namespace, backend)?;
    let port = list(&service.object["spec"], "ports").find(|port| match &backend["port"]["name"] {
        Value::Null => port["port"] == backend["port"]["number"],
        name => port["name"] == *name,
    })?;
    Some(format!("{}.{namespace}.svc:{}", service.name(), port["port"].as_u64()?))
}

impl Route {
    /// The namespace and name of its Ingress.
    pub fn owner(&self) -> Owner<'_> {
        (&self.namespace, &self.ingress)
    }

    /// A URL that matches the route. If the path is a regex, the URL has only the part before the first metacharacter.
    pub fn url(&self) -> String {
        let host = self.host.as_deref().unwrap_or("any.example").replacen("*.", "any.", 1);
        let path = self.plain_path();
        let path = if path.is_empty() { "/" } else { path };
        format!("http://{host}{path}")
    }

    /// The path up to its first wildcard or regex operator: `/api/` for `/api/.*`. A dot by itself is an ordinary
    /// character, as in `/favicon.ico`.
    pub fn plain_path(&self) -> &str {
        let operator = self.path.find(|character| "(*?[\\^$|".contains(character));
        match operator.into_iter().chain(self.path.find(".+")).min() {
            Some(start) => self.path[..start].trim_end_matches('.'),
            None => &self.path,
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use serde_json::json;

    /// An Ingress with these paths, and the Service `web` behind it.
    pub fn shop(annotations: &Value, paths: &Value) -> Vec<Value> {
        let service = json!({"kind": "Service", "metadata": {"name": "web", "namespace": "shop"},
            "spec": {"selector": {"app": "web"}, "ports": [{"name": "http", "port": 80}]}});
        let rule = json!({"host": "shop.example", "http": {"paths": paths}});
        let metadata = json!({"name": "shop", "namespace": "shop", "annotations": annotations});
        vec![service, json!({"kind": "Ingress", "metadata": metadata, "spec": {"rules": [rule]}})]
    }

    pub fn annotations(pairs: &[(&str, &str)]) -> Annotations {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    pub fn path(path: &str, kind: &str, service: &str) -> Value {
        json!({"path": path, "pathType": kind, "backend": {"service": {"name": service, "port": {"name": "http"}}}})
    }

    #[test]
    fn every_path_that_leads_to_a_service_is_a_route() {
        let annotations = json!({"nginx.ingress.kubernetes.io/use-regex": "true", "other.example/x": "y"});
        let paths = json!([
            path("/api(/|$)(.*)", "ImplementationSpecific", "web"),
            path("/", "Exact", "web"),
            path("/old", "Prefix", "none")
        ]);
        let routes = routes(&shop(&annotations, &paths));
        let found: Vec<(String, PathKind)> = routes.iter().map(|route| (route.url(), route.kind)).collect();
        let expected = [
            ("http://shop.example/api", PathKind::Prefix),
            ("http://shop.example/", PathKind::Exact),
            ("http://shop.example/old", PathKind::Prefix),
        ];
        assert_eq!(found, expected.map(|(url, kind)| (url.to_owned(), kind)));
        assert_eq!(routes[0].backend.as_deref(), Ok("web.shop.svc:80"));
        assert!(routes[2].backend.is_err());
        assert!(routes.iter().all(|route| !route.leads_out));
        let mut objects = shop(&annotations, &json!([path("/", "Exact", "web")]));
        objects[0]["spec"] = json!({"type": "ExternalName", "externalName": "shop.example", "ports": [{"port": 80}]});
        assert!(super::routes(&objects)[0].leads_out);
        assert_eq!(routes[0].annotations, [("use-regex".to_owned(), "true".to_owned())].into());
    }

    #[test]
    fn a_path_is_shortened_only_where_a_pattern_begins() {
        for (written, plain) in [
            ("/favicon.ico", "/favicon.ico"),
            ("/c++", "/c++"),
            ("/v1.0/(.*)", "/v1.0/"),
            ("/api/.*", "/api/"),
            ("/api/.+", "/api/"),
            ("/*", "/"),
        ] {
            let routes = routes(&shop(&Value::Null, &json!([path(written, "ImplementationSpecific", "web")])));
            assert_eq!(routes[0].plain_path(), plain, "{written}");
        }
    }

    #[test]
    fn a_host_has_a_certificate_where_an_entry_names_it_or_names_none() {
        for (tls, expected) in [
            (json!(null), false),
            (json!([{"hosts": ["other.example"], "secretName": "a"}]), false),
            (json!([{"hosts": ["other.example"]}, {"hosts": ["Shop.example"], "secretName": "a"}]), true),
            (json!([{"secretName": "a"}]), true),
        ] {
            let mut objects = shop(&Value::Null, &json!([path("/", "Exact", "web")]));
            objects[1]["spec"]["tls"] = tls.clone();
            assert_eq!(routes(&objects)[0].is_tls, expected, "{tls}");
        }
    }

    #[test]
    fn a_subject_has_the_namespace_only_where_the_name_is_not_unique() {
        let object = |kind: &str, namespace: &str, name: &str| {
            json!({
                "kind": kind,
                "metadata": {"name": name, "namespace": namespace},
            })
        };
        for (other, expected) in [
            (object("Ingress", "b", "shop"), "a/shop"),
            (object("Ingress", "b", "blog"), "shop"),
            (object("Service", "b", "shop"), "shop"),
        ] {
            let objects = [object("Ingress", "a", "shop"), other];
            assert_eq!(subject(&objects, "Ingress", ("a", "shop")), Subject::object(expected));
        }
    }

    #[test]
    fn the_host_of_an_entry_selects_among_ingresses_of_one_name() {
        let ingress = |namespace: &str| {
            let rule = json!({"host": format!("{namespace}.example")});
            json!({"kind": "Ingress", "metadata": {"name": "shop", "namespace": namespace}, "spec": {"rules": [rule]}})
        };
        let objects = [ingress("a"), ingress("b")];
        for (fields, expected) in [
            ("name: shop, host: a.example", [true, false]),
            ("name: shop, host: B.example", [false, true]),
            ("name: shop, host: c.example", [true, true]),
            ("name: shop", [true, true]),
            ("name: blog, host: a.example", [false, false]),
        ] {
            let entry: Ingress =
                gauntlet_manifests::yaml::parse("system.yaml", &format!("{{{fields}, routes: []}}")).unwrap();
            assert_eq!(
                ["a", "b"].map(|namespace| is_about(&entry, &objects, (namespace, "shop"))),
                expected,
                "{fields}"
            );
        }
    }
}
